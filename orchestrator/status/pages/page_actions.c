/* The buttons of objects, and the pages that confirm them. A confirmation stands outside of all
 * sections: a live update must not change what a person is about to confirm. */
#include "orchestrator/status/pages/page_actions.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/simulation/interruptions.h"
#include "orchestrator/status/pages/pages.h"

#include <jansson.h>
#include <string.h>

enum action { RESTART, SWITCHOVER, STOP, START, DRAIN, UNDRAIN, PAUSE, RESUME, ACTIONS };

static const struct {
    const char *path, *what, *command, *title;
} actions[ACTIONS] = {
    {"/actions/restart", "restart", "restart", N_("Restart")},
    {"/actions/switchover", "switchover", "switchover", N_("Switch over")},
    {"/actions/stop", "stop", "stop", N_("Stop service")},
    {"/actions/start", "start", "start", N_("Start service")},
    {"/actions/drain", "maintenance", "drain", N_("Drain")},
    {"/actions/undrain", "maintenance", "drain --off", N_("End maintenance")},
    {"/actions/pause", "pause", "pause", N_("Pause automatic actions")},
    {"/actions/resume", "resume", "resume", N_("Resume automatic actions")},
};

struct asked {
    enum action action;
    const char *name;      /* "": the cluster */
    int32_t service, node; /* At least one of them is NONE. */
};

/* ---------------------------------------------------------------- buttons */

static void put_action(struct page *p, enum action action, const char *name)
{
    char folder[32];
    text_format(folder, sizeof(folder), "%s%s", actions[action].path, name[0] == '\0' ? "" : "/");
    put_link(p, folder, name, _(actions[action].title));
}

/* Only the service that was asked to stop can be started, so the others link to that one. */
static void put_stop_actions(struct page *p, int32_t service)
{
    const struct core *core = p->view->core;
    const struct service *s = core_service(core, service);
    int32_t asked = stop_request_find(core, service);
    if (core->rules < RULES_PLANNER)
        return;
    if ((asked == NONE && stop_request_is_possible(s)) || stop_request_is_stuck(core, s))
        put_action(p, STOP, service_name(asked == NONE ? s : core_service(core, asked)));
    if (asked != NONE)
        put_action(p, START, service_name(core_service(core, asked)));
}

static void put_service_actions(struct page *p, int32_t service, const char *name)
{
    const struct service *s = core_service(p->view->core, service);
    const struct pause *pause = pause_of(p->view->core, service);
    if (s->is_observed)
        return;
    if (s->can_restart && !s->is_stopped)
        put_action(p, RESTART, name);
    if (s->member_count > 1 && !s->is_spread && !s->is_stopped)
        put_action(p, SWITCHOVER, name);
    put_stop_actions(p, service);
    put_action(p, pause != NULL && pause->service == service ? RESUME : PAUSE, name);
}

static void put_node_actions(struct page *p, int32_t i, const char *name)
{
    const struct node *node = core_node(p->view->core, i);
    bool is_paused = pause_on(p->view->core, i, NONE) != NULL;
    if (node->in_maintenance || node->members != NONE)
        put_action(p, node->in_maintenance ? UNDRAIN : DRAIN, name);
    /* The name would mean the service, if there is one of that name. */
    if ((is_paused || node->members != NONE) && core_find_service(p->view->core, name) == NONE)
        put_action(p, is_paused ? RESUME : PAUSE, name);
}

static void put_object_actions(struct page *p, const struct object *object, const char *name)
{
    page_form(p, "recheck", "recheck", "", p->request->path);
    put_hidden(p, "object", name);
    page_form_end(p, _("Check again now"));
    if (object->check != NONE || object->vip != NONE || object->member != NONE)
        return;
    if (object->service != NONE)
        put_service_actions(p, object->service, name);
    else
        put_node_actions(p, object->node, name);
}

void piece_actions(struct page *p, const struct object *object, const char *name)
{
    if (!page_is_html(p) || !p->view->feed->has_tokens || object->seat > 0)
        return;
    page_section(p, "actions", "");
    if (name[0] != '\0') {
        put_object_actions(p, object, name);
    } else {
        if (!page_only_monitors(p) || p->view->core->is_paused)
            put_action(p, p->view->core->is_paused ? RESUME : PAUSE, name);
        if (p->view->feed->machine.policy->public_page != NULL)
            put_link(p, "/announcements", "", _("Announcements"));
    }
    if (p->request->is_rechecked)
        page_note(p, "dim", "The checks were started. Their results appear on this page.");
    page_section_end(p);
}

/* ---------------------------------------------------------------- the address */

static bool find_object(const struct core *core, struct asked *a)
{
    bool is_of_node = a->action == DRAIN || a->action == UNDRAIN;
    bool is_of_any = a->action == PAUSE || a->action == RESUME;
    if (a->name[0] == '\0')
        return is_of_any;
    if (!is_of_node)
        a->service = core_find_service(core, a->name);
    if (is_of_node || (is_of_any && a->service == NONE))
        a->node = core_find_node(core, a->name);
    return a->service != NONE || a->node != NONE;
}

static bool read_asked(const struct core *core, const char *path, struct asked *a)
{
    for (enum action i = 0; i < ACTIONS; i++) {
        if (!text_starts_with(path, actions[i].path))
            continue;
        const char *rest = path + strlen(actions[i].path);
        *a = (struct asked){i, rest + (*rest == '/'), NONE, NONE};
        return (*rest == '/' || *rest == '\0') && find_object(core, a);
    }
    return false;
}

static bool is_of_stop(enum action action)
{
    return action == STOP || action == START;
}

/* A restart names its node, so that it does not follow a service that moves before the click. */
static const char *chosen_node(const struct core *core, const struct page_request *r,
                               const struct asked *a)
{
    if (a->action != RESTART || r->node[0] != '\0')
        return a->service == NONE || is_of_stop(a->action) ? "" : r->node;
    const struct service *s = core_service(core, a->service);
    if (s->member_count == 0)
        return "";
    return core_node_of(core, s->active != NONE ? s->active : s->member_first)->name;
}

static bool is_simulated(enum action action)
{
    return action == RESTART || action == SWITCHOVER || action == DRAIN || is_of_stop(action);
}

bool page_action_wish(const struct core *core, const struct page_request *request,
                      struct action_wish *wish)
{
    struct asked a;
    if (!read_asked(core, request->path, &a) || !is_simulated(a.action))
        return false;
    const char *node = chosen_node(core, request, &a);
    wish->kind = a.action == RESTART ? FORECAST_RESTART
                 : a.action == STOP  ? FORECAST_STOP
                 : a.action == START ? FORECAST_START
                 : a.action == DRAIN ? FORECAST_MAINTENANCE
                                     : FORECAST_FAILOVER;
    text_format(wish->text, sizeof(wish->text), "%s%s%s", a.name, node[0] == '\0' ? "" : "@", node);
    return true;
}

/* ---------------------------------------------------------------- the preview */

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

static void write_steps(struct page *p, const json_t *lines)
{
    static const struct heading columns[] = {{"after", N_("After")},
                                             {"object", N_("What")},
                                             {"text", N_("What will happen")},
                                             {NULL, NULL}};
    uint32_t count = 0;
    page_markup(p, "<details class=\"consequences\" data-name=\"steps\">");
    if (page_is_html(p))
        html_format(p->out, "<summary>%s</summary>\n", _("Step by step"));
    page_table(p, "steps", "What will happen", columns);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        if (strcmp(text_of(line, "event"), "diagnosis") == 0 || count++ >= PAGE_ROWS_MAX)
            continue;
        page_row(p, "", 0, "");
        put(page_cell(p), "%.2f s", json_number_value(json_object_get(line, "after_ms")) / 1000);
        put_object(page_cell(p), text_of(line, "object"));
        put_text(page_cell(p), text_of(line, "text"));
    }
    page_table_end(p);
    page_more(p, count, PAGE_ROWS_MAX);
    page_markup(p, "</details>\n");
}

/* The sentence in the preview is English, so it is written again in the reader's language. */
static void put_interruption(struct page *p, const json_t *json)
{
    char text[INTERRUPTION_TEXT_SIZE];
    const struct interruption interruption = {
        .count = (uint32_t)json_integer_value(json_object_get(json, "count")),
        .duration_ms = json_integer_value(json_object_get(json, "duration_ms")),
        .was_down = json_is_true(json_object_get(json, "was_down")),
        .is_down = json_is_true(json_object_get(json, "stays_down")),
        .is_partial = json_is_true(json_object_get(json, "partial")),
        .awaits_provider = json_is_true(json_object_get(json, "awaits_provider")),
        .required = json_string_value(json_object_get(json, "requires"))};
    put_strong(p, interruption_describe(&interruption, text_of(json, "service"), text));
    put_text(p, " ");
    page_markup(p, "<br>");
}

static void write_interruptions(struct page *p, const json_t *interruptions)
{
    size_t count = json_array_size(interruptions);
    page_paragraph(p, "answer");
    for (size_t i = 0; i < count && i < PAGE_ROWS_MAX; i++)
        put_interruption(p, json_array_get(interruptions, i));
    put_text(p, count == 0 ? _("No service that works now is interrupted.")
                           : _("Open connections may break."));
    page_paragraph_end(p);
    page_more(p, (uint32_t)count, PAGE_ROWS_MAX);
}

static void write_outcome(struct page *p, const json_t *service)
{
    const char *name = text_of(service, "name"), *active = text_of(service, "active");
    const char *state = _(text_of(service, "state")), *reason = text_of(service, "reason");
    page_paragraph(p, "answer");
    bool is_stopped = text_of(service, "stopped_with")[0] != '\0';
    if (is_stopped && strcmp(text_of(service, "stop_means"), "demote") == 0)
        put(p, "%s has no stop command, so it would only be demoted.", name);
    else if (is_stopped && strcmp(text_of(service, "stop_means"), "release") == 0)
        put(p, "%s has no stop command, so only its addresses would be released.", name);
    else if (is_stopped)
        put(p, "%s would be stopped, and raise no alarm.", name);
    else if (active[0] == '\0')
        put(p, "%s would be %s and have no active member (%s).", name, state, reason);
    else
        put(p, "%s would be %s and active on %s (%s).", name, state, active, reason);
    put_text(p, " ");
    if (active[0] != '\0' && !json_is_true(json_object_get(service, "has_spare")))
        put_strong(p, _("No other member would be fit to take over after that."));
    page_paragraph_end(p);
}

/* Returns false if the action would be refused. */
static bool write_preview(struct page *p, const json_t *preview, enum action action)
{
    const json_t *lines = json_object_get(preview, "lines");
    const json_t *services = json_object_get(preview, "services");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        if (strcmp(text_of(line, "event"), "refused") == 0) {
            page_note(p, "answer", "Ephor would refuse this: %s", text_of(line, "text"));
            return false;
        }
    }
    if (!json_is_true(json_object_get(preview, "ends")))
        page_note(p, "answer", "The simulation did not come to an end.");
    else if (!is_of_stop(action))
        write_interruptions(p, json_object_get(preview, "interruptions"));
    for (size_t i = 0; i < json_array_size(services) && i < PAGE_ROWS_MAX; i++)
        write_outcome(p, json_array_get(services, i));
    page_more(p, (uint32_t)json_array_size(services), PAGE_ROWS_MAX);
    write_steps(p, lines);
    return true;
}

/* For the actions that need no simulation. */
static void write_meaning(struct page *p, const struct asked *a)
{
    const struct core *core = p->view->core;
    uint32_t count = 0;
    if (a->action == UNDRAIN)
        page_note(p, "answer",
                  "Services may run on this node again, and its problems are notified.");
    else if (a->action == PAUSE)
        page_note(p, "answer",
                  "Nothing here is restarted or moved automatically, whatever fails. Checks and "
                  "notifications continue.");
    else
        page_note(p, "answer", "What has failed may be restarted or moved at once.");
    for (int32_t i = 0; a->node == NONE && i < core_service_count(core); i++) {
        enum state state = view_service_state(p->view, i);
        if (state == STATE_OK || (a->service != NONE && a->service != i) ||
            count++ >= PAGE_ROWS_MAX)
            continue;
        page_paragraph(p, "");
        put_state(p, state);
        put_text(p, " ");
        put_service(p, i);
        page_paragraph_end(p);
    }
    page_more(p, count, PAGE_ROWS_MAX);
}

/* ---------------------------------------------------------------- the confirmation */

/* These are links, so that the button always confirms the node of the preview. */
static void write_nodes(struct page *p, const struct asked *a)
{
    const struct core *core = p->view->core;
    const struct service *s = core_service(core, a->service);
    page_paragraph(p, "nodes");
    put_text(p, a->action == RESTART ? _("On node:") : _("Choose the node:"));
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const char *node = core_node_of(core, i)->name;
        put_text(p, " ");
        if (strcmp(node, chosen_node(core, p->request, a)) == 0) {
            put_strong(p, node);
        } else if (a->action == RESTART || i != s->active) {
            char folder[2 * ID_SIZE];
            text_format(folder, sizeof(folder), "%s?node=", p->request->path);
            put_link(p, folder, node, node);
        }
    }
    page_paragraph_end(p);
}

/* A switchover names the node of its preview, so that a second click does not move it back. */
static const char *confirmed_node(const struct page *p, const struct asked *a)
{
    const json_t *services = json_object_get(p->view->preview, "services");
    const char *node = chosen_node(p->view->core, p->request, a);
    for (size_t i = 0; node[0] == '\0' && i < json_array_size(services); i++)
        if (strcmp(text_of(json_array_get(services, i), "name"), a->name) == 0)
            node = text_of(json_array_get(services, i), "active");
    return node;
}

static void write_form(struct page *p, const struct asked *a)
{
    const char *folder = a->service != NONE ? "/services/" : a->node != NONE ? "/nodes/" : "/";
    page_form(p, "ask", actions[a->action].what, folder, a->name);
    if (a->action == PAUSE || a->action == RESUME) {
        put_hidden(p, "object", a->name);
    } else if (a->service != NONE) {
        put_hidden(p, "service", a->name);
        if (!is_of_stop(a->action))
            put_hidden(p, "node", confirmed_node(p, a));
    } else {
        put_hidden(p, "node", a->name);
        put_hidden(p, "on", a->action == DRAIN ? "1" : "0");
    }
    put_comment(p);
    if (a->action == PAUSE || a->action == DRAIN)
        put_length(p, a->action == PAUSE ? "1h" : "4h");
    html_format(p->out, "<button>%s</button> ", _(actions[a->action].title));
    put_link(p, folder, a->name, _("Cancel"));
    buf_text(p->out, "</form>\n");
}

static void write_confirmation(struct page *p, const struct asked *a)
{
    if (feed_leader(p->view->feed) == NULL ||
        (is_simulated(a->action) && p->view->preview == NULL)) {
        page_note(p, "answer", "Without a leader, Ephor restarts and moves nothing.");
        return;
    }
    if (!is_simulated(a->action))
        write_meaning(p, a);
    else if (a->service != NONE && !is_of_stop(a->action))
        write_nodes(p, a);
    if ((!is_simulated(a->action) || write_preview(p, p->view->preview, a->action)) &&
        page_is_html(p))
        write_form(p, a);
}

bool page_action(struct page *p, const char *name)
{
    char text[LINE_SIZE];
    struct asked a;
    (void)name;
    if (!read_asked(p->view->core, p->request->path, &a))
        return false;
    text_format(text, sizeof(text), "%s: %s", a.name[0] == '\0' ? p->view->core->name : a.name,
                _(actions[a.action].title));
    page_section(p, "action", text);
    page_section_end(p);
    text_format(text, sizeof(text), "ephorctl %s %s", actions[a.action].command, a.name);
    page_markup(p, "<div class=\"confirm\">\n");
    if (page_has_forms(p, text))
        write_confirmation(p, &a);
    page_markup(p, "</div>\n");
    return true;
}
