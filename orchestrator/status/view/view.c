/* Collecting the view: indexes, problems in plain words, the state of everything. */
#include "orchestrator/status/view/view.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/fit.h"
#include "orchestrator/core/survey.h"
#include "orchestrator/sys/pki.h"
#include "orchestrator/sys/process.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- problems */

static struct diagnosis *add_problem(struct view *view, enum state state, const char *object,
                                     const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* Returns where its diagnosis goes: set by the caller, none by default. */
static struct diagnosis *add_problem(struct view *view, enum state state, const char *object,
                                     const char *fmt, ...)
{
    view->problem_total++;
    if (view_is_worse(state, view->state))
        view->state = state;
    if (view->problem_count == view->problems_max)
        return &view->unkept;
    struct problem *problem = &view->problems[view->problem_count++];
    char text[2 * ERR_TEXT_SIZE];
    va_list ap;
    problem->number = view->problem_total;
    problem->state = state;
    text_copy(problem->object, sizeof(problem->object), object);
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    text_copy_words(problem->text, sizeof(problem->text), text);
    return &problem->diagnosis;
}

static struct diagnosis *note_checks(struct view *view, struct diagnosis *diagnosis)
{
    if (diagnosis != &view->unkept)
        view->problems[view->problem_count - 1].is_of_checks = true;
    return diagnosis;
}

/* When there are too many, one more is only counted: to say what is wrong with thousands takes
 * long, just when people look. */
static bool is_only_counted(struct view *view, enum state state)
{
    if (view->problem_count < view->problems_max)
        return false;
    add_problem(view, state, "", "%s", "");
    return true;
}

/* Of this controller; each tells of its own. */
static void find_certificate_problem(struct view *view)
{
    const Ephor__Certificate *own = view_certificate(view->feed, view->feed->controller);
    if (own == NULL)
        return;
    int64_t days = view_days_left(own, view->now_wall_ms);
    if (own->trouble[0] != '\0' && own->ca.len == 0)
        add_problem(view, STATE_CRITICAL, "certificate", "no links to other controllers: %s",
                    own->trouble);
    else if (own->trouble[0] != '\0')
        add_problem(view, STATE_WARNING, "certificate", "the previous one stays in use: %s",
                    own->trouble);
    if (own->ca.len > 0 && days < 0)
        add_problem(view, STATE_CRITICAL, "certificate",
                    "it has expired: run 'ephorctl cluster renew'");
    else if (own->ca.len > 0 && days < PKI_WARN_DAYS)
        add_problem(view, days < PKI_ALARM_DAYS ? STATE_CRITICAL : STATE_WARNING, "certificate",
                    "it expires in %lld days: run 'ephorctl cluster renew'", (long long)days);
}

static void find_own_problems(struct view *view)
{
    const struct feed *feed = view->feed;
    char why[ERR_TEXT_SIZE];
    struct diagnosis d;
    quorum_loss_diagnose(feed, &view->loss, &d);
    if (d.kind != DIAGNOSIS_NONE && view->core != NULL)
        *add_problem(
            view, STATE_CRITICAL, "ephor",
            "there is no leader: leases are not renewed, and no service is restarted or moved") = d;
    else if (!view_is_ready(feed, why) && !view_is_observer(feed))
        add_problem(view, view->core == NULL ? STATE_UNKNOWN : STATE_CRITICAL, "ephor", "%s%s", why,
                    view->core == NULL ? "" : "; the data shown is outdated");
    struct problem storage = view_storage_problem(view);
    if (storage.state != STATE_OK)
        *add_problem(view, storage.state, storage.object, "%s", storage.text) = storage.diagnosis;
    find_certificate_problem(view);
    if (!feed->is_responsive)
        add_problem(view, STATE_WARNING, "ephor", "only observes for a while: %s", feed->calm_text);
    if (feed->has_reloaded && !feed->is_reload_ok)
        add_problem(view, STATE_WARNING, "configuration",
                    "the last reload failed, the previous configuration stays active: %s",
                    feed->reload_text);
    else if (feed->file_trouble[0] != '\0')
        add_problem(view, STATE_WARNING, "configuration",
                    "ephord would not start with the present file: %s", feed->file_trouble);
    for (uint32_t i = 0; i < feed->process_count; i++) {
        const struct process_view *p = &feed->processes[i];
        if (!p->is_up)
            add_problem(view, STATE_WARNING, process_role_name(p->role),
                        "process is not running%s%s", p->reason[0] != '\0' ? ": " : "", p->reason);
    }
}

/* Of the others; the own one is told of above. */
static void find_certificate_problems(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    struct diagnosis d;
    for (size_t i = 0; state != NULL && state->members != NULL && i < state->members->n_members;
         i++) {
        const Ephor__ClusterMember *member = state->members->members[i];
        char object[ID_SIZE];
        if (member->id == view->feed->controller || !view_diagnose_certificate(view, member, &d))
            continue;
        int64_t days = view_days_left(view_certificate(view->feed, member->id), view->now_wall_ms);
        text_format(object, sizeof(object), "certificate of %s", member->name);
        *add_problem(view, days < PKI_ALARM_DAYS ? STATE_CRITICAL : STATE_WARNING, object,
                     days < 0 ? "it has expired" : "it expires in %lld days", (long long)days) = d;
    }
}

static void find_controller_problems(struct view *view)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &view->core->controllers[seat - 1];
        char trouble[LINE_SIZE];
        if (!c->is_member)
            continue;
        struct diagnosis d;
        view_diagnose_controller(view, seat, &d);
        if (d.kind == DIAGNOSIS_CERTIFICATE)
            *add_problem(view, STATE_WARNING, c->name,
                         "the other controllers reject it: its certificate has expired") = d;
        else if (!core_controller_is_well(view->core, seat, trouble))
            *add_problem(view, STATE_WARNING, c->name, "%s", trouble) = d;
        else if (d.kind != DIAGNOSIS_NONE)
            *add_problem(view, STATE_WARNING, c->name, "%s", diagnosis_help(d.kind)) = d;
        if (core_file_differs(view->core, seat))
            add_problem(view, STATE_WARNING, c->name, "%s",
                        view_file_text(view->feed, seat, trouble));
    }
}

static void report_spread(struct view *view, int32_t service, const char *why)
{
    const struct service *s = core_service(view->core, service);
    char text[2 * LINE_SIZE];
    view_spread_text(view->core, service, why, text);
    view_diagnose_service(
        view, service, note_checks(view, add_problem(view, s->state, service_name(s), "%s", text)));
}

/* What goes up and down is one problem until it has settled, also while it is up. */
static void add_flapping(struct view *view, int32_t i, const char *text)
{
    struct problem *last =
        view->problem_count == 0 ? NULL : &view->problems[view->problem_count - 1];
    const struct service *s = core_service(view->core, i);
    if (s->state == STATE_OK)
        add_problem(view, STATE_WARNING, service_name(s), "%s", text);
    else if (last != NULL && strcmp(last->object, service_name(s)) == 0)
        text_format(last->text + strlen(last->text), sizeof(last->text) - strlen(last->text),
                    "; %s", text);
}

static void find_service_problem(struct view *view, int32_t i)
{
    const struct service *s = core_service(view->core, i);
    char why[LINE_SIZE], nodes[LINE_SIZE], text[LINE_SIZE];
    const char *node = core_active_nodes(view->core, i, nodes);
    const struct member *m = s->active == NONE ? NULL : core_member(view->core, s->active);
    struct diagnosis *d;
    view_service_rule(view, i, why);
    if (view->loss.is_lost) {
        d = add_problem(view, view_service_state(view, i), service_name(s), "%s", why);
        view_diagnose_service(view, i, d);
        return;
    }
    if (s->is_spread) {
        report_spread(view, i, why);
        return;
    }
    if (node == NULL)
        d = add_problem(view, s->state, service_name(s), "has no active member: %s%s", why,
                        view_worst_text(view->core, i, text));
    else if (s->phase != PHASE_STEADY)
        d = add_problem(view, s->state, service_name(s), "is being moved: %s", why);
    else if (m->state != STATE_OK)
        d = note_checks(view, add_problem(view, s->state, service_name(s), "%s on %s: %s",
                                          view_member_state(view->core, s->active), node,
                                          view_member_text(view->core, s->active, text)));
    else
        d = add_problem(view, s->state, service_name(s), "runs on %s; %s", node,
                        fit_best(view->core, i, s->active) == NONE
                            ? "no other member is fit to take over"
                            : "some of its members or addresses have a problem");
    view_diagnose_service(view, i, d);
}

/* The critical ones first, so that they are among those that are kept. */
static void find_service_problems(struct view *view)
{
    char text[TEXT_SIZE];
    for (int is_critical = 1; is_critical >= 0; is_critical--) {
        for (int32_t i = 0; i < core_service_count(view->core); i++) {
            enum state state = view_service_state(view, i);
            bool flaps = view_flaps(view, i, text);
            if ((state == STATE_OK && !flaps) || (state == STATE_CRITICAL) != is_critical ||
                is_only_counted(view, state == STATE_OK ? STATE_WARNING : state))
                continue;
            if (state != STATE_OK)
                find_service_problem(view, i);
            if (flaps && !view->loss.is_lost)
                add_flapping(view, i, text);
        }
    }
}

/* The best of the others is not ready: so none is. */
static void find_unready(struct view *view)
{
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        const struct service *s = core_service(view->core, i);
        int32_t best = s->active == NONE ? NONE : fit_best(view->core, i, s->active);
        char reason[TEXT_SIZE];
        if (best != NONE && !core_is_ready(view->core, best, reason))
            add_problem(view, STATE_WARNING, service_name(s), "no standby is ready: %s: %s",
                        view_node_name(view, core_member(view->core, best)->node), reason);
    }
}

static void find_member_problems(struct view *view)
{
    for (int32_t i = 0; i < core_member_count(view->core); i++) {
        const struct member *m = core_member(view->core, i);
        const struct service *s = core_service(view->core, m->service);
        if (m->state == STATE_OK || core_is_active(view->core, i) || s->run == RUN_ACTIVE)
            continue;
        if (m->state == STATE_UNKNOWN && !m->is_known)
            continue; /* nobody has looked yet */
        if (is_only_counted(view,
                            m->state == STATE_CRITICAL ? STATE_WARNING : (enum state)m->state))
            continue;
        char object[ID_SIZE], text[LINE_SIZE];
        text_format(object, sizeof(object), "%s on %s", service_name(s),
                    view_node_name(view, m->node));
        core_diagnose_member(
            view->core, i,
            note_checks(
                view,
                add_problem(view, m->state == STATE_CRITICAL ? STATE_WARNING : (enum state)m->state,
                            object, "%s: %s", view_member_state(view->core, i),
                            view_member_text(view->core, i, text))));
    }
}

/* Nodes that were switched off, or could not be. */
static void find_fences(struct view *view)
{
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        const struct node *node = core_node(view->core, i);
        if (node->fence == FENCE_FAILED)
            add_problem(view, STATE_CRITICAL, node->name,
                        "could not be switched off, and services wait for that: %s; once it is "
                        "off, run 'ephorctl fence %s --done'",
                        node->fence_text, node->name);
        else if (node->fence != FENCE_IDLE)
            add_problem(view, STATE_WARNING, node->name, "%s%s%s",
                        fence_help((enum fence)node->fence),
                        node->fence == FENCE_DONE && node->fence_text[0] != '\0' ? ": " : "",
                        node->fence == FENCE_DONE ? node->fence_text : "");
    }
}

/* Whoever can be told is told of those who cannot. */
static void find_receiver_problems(struct view *view)
{
    const struct attention *attention = &view->feed->machine.attention;
    for (uint32_t i = 0; i < attention->receiver_count; i++) {
        const struct notified_receiver *receiver = &attention->receivers[i];
        char object[ID_SIZE];
        text_format(object, sizeof(object), "receiver %s", receiver->name);
        if (receiver->trouble[0] != '\0')
            add_problem(view, STATE_WARNING, object, "cannot be notified of problems: %s",
                        receiver->trouble);
    }
    for (uint32_t i = 0; i < NOTICE_COUNTS_MAX; i++) {
        const struct notice_count *count = &view->feed->notices[i];
        char object[ID_SIZE];
        text_format(object, sizeof(object), "receiver %s", count->receiver);
        if (count->refusal[0] != '\0')
            add_problem(view, STATE_WARNING, object, "some recipients get no notifications: %s",
                        count->refusal);
    }
}

/* So that nobody forgets them. */
static void find_freezes(struct view *view)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &view->core->controllers[seat - 1];
        if (c->frozen[0] != '\0' && (c->is_member || !view->core->is_board_known))
            add_problem(view, STATE_WARNING, c->name, "frozen by a file 'freeze': %s", c->frozen);
    }
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        const struct node *node = core_node(view->core, i);
        if (node->frozen[0] != '\0')
            add_problem(view, STATE_WARNING, node->name, "frozen by a file 'freeze': %s",
                        node->frozen);
    }
    for (uint32_t i = 0; i < view->core->pause_count; i++) {
        const struct pause *pause = &view->core->pauses[i];
        char name[ID_SIZE];
        add_problem(view, STATE_WARNING, core_pause_object(view->core, pause, name),
                    "paused by %s%s%s", pause->author, pause->reason[0] ? ": " : "", pause->reason);
    }
}

static void find_node_problems(struct view *view)
{
    for (int32_t i = 0; i < core_node_count(view->core); i++) {
        const struct node *node = core_node(view->core, i);
        struct diagnosis d;
        char text[LINE_SIZE];
        if (node->state != STATE_OK && is_only_counted(view, (enum state)node->state))
            continue;
        view_diagnose_node(view, i, &d);
        if (node->state != STATE_OK)
            *note_checks(view, add_problem(view, (enum state)node->state, node->name, "%s",
                                           view_node_text(view->core, i, text))) = d;
        if (d.kind == DIAGNOSIS_SSH)
            *add_problem(view, STATE_WARNING, node->name, "unreachable over SSH %s", d.evidence) =
                d;
        else if (node->reach == REACH_DOWN && survey_has_member(view->core, i))
            *add_problem(view, STATE_WARNING, node->name, "unreachable over SSH: %s",
                         node->reach_text) = d;
        else if (node->state == STATE_OK && d.kind != DIAGNOSIS_NONE)
            *add_problem(view, STATE_WARNING, node->name, "%s", diagnosis_help(d.kind)) = d;
    }
}

static void find_vip_problems(struct view *view)
{
    for (int32_t i = 0; i < core_vip_count(view->core); i++) {
        const struct vip *vip = core_vip(view->core, i);
        const char *node = view_node_name(view, vip->holder);
        char help[LINE_SIZE];
        if (vip->is_retired)
            add_problem(view, STATE_WARNING, vip->name,
                        "%s was removed from the policy but is still on %s", vip->address,
                        node == NULL ? "its old node" : node);
        else if (vip->phase != VIP_HELD && !view->loss.is_lost &&
                 !core_service(view->core, vip->service)->is_observed)
            add_problem(view,
                        vip->denied_ms > 0 || vip->is_foreign ? STATE_CRITICAL : STATE_WARNING,
                        vip->name, "%s is %s%s%s: %s", vip->address, vip_phase_name(vip->phase),
                        node == NULL ? "" : ", ", node == NULL ? "" : node,
                        core_vip_help(view->core, i, help));
    }
    for (int32_t i = 0; i < core_vip_count(view->core); i++) {
        char nodes[LINE_SIZE];
        if (core_vip(view->core, i)->service != NONE &&
            view_vip_holders(view, core_vip(view->core, i), nodes) > 1)
            view_diagnose_vip(view, i,
                              add_problem(view, STATE_CRITICAL, core_vip(view->core, i)->name,
                                          "%s is on %s", core_vip(view->core, i)->address, nodes));
    }
    for (int32_t i = 0; i < core_check_count(view->core); i++) {
        const struct check *check = core_check(view->core, i);
        if (check->scope == SCOPE_VIP && check->state != STATE_OK && check->is_known &&
            !is_only_counted(view, (enum state)check->state))
            core_diagnose_check(view->core, i,
                                add_problem(view, (enum state)check->state,
                                            core_check_id(view->core, check), "%s: %s",
                                            state_name((enum state)check->state),
                                            core_check_more(view->core, check)->text));
    }
}

/* Most see it well, some do not; unless it is told of its node or of a controller already. */
static void find_dissent(struct view *view)
{
    struct diagnosis check, node;
    for (int32_t i = 0; i < core_check_count(view->core); i++) {
        const struct check *c = core_check(view->core, i);
        if (c->state != STATE_OK)
            continue;
        core_diagnose_check(view->core, i, &check);
        if (check.kind == DIAGNOSIS_NONE || check.kind == DIAGNOSIS_CUT_OFF ||
            check.kind == DIAGNOSIS_ILL)
            continue;
        int32_t target = c->scope == SCOPE_NODE     ? c->target
                         : c->scope == SCOPE_MEMBER ? core_member(view->core, c->target)->node
                                                    : NONE;
        node.kind = DIAGNOSIS_NONE;
        if (target != NONE)
            core_diagnose_node(view->core, target, &node);
        if (node.kind == DIAGNOSIS_NONE)
            *add_problem(view, STATE_WARNING, core_check_id(view->core, c), "%s",
                         diagnosis_help(check.kind)) = check;
    }
}

static void find_common_problem(struct view *view)
{
    struct diagnosis d;
    core_diagnose_all(view->core, &d);
    if (d.kind != DIAGNOSIS_NONE)
        *add_problem(view, STATE_CRITICAL, view->core->name, "%s", diagnosis_help(d.kind)) = d;
}

/* ---- of an observer */

static uint32_t count_linked(const Ephor__FeedState *state)
{
    uint32_t linked = 0;
    for (size_t i = 0; i < state->n_peers; i++)
        linked += state->peers[i]->connected ? 1 : 0;
    return linked;
}

static const char *name_of_member(const Ephor__FeedState *state, uint32_t id)
{
    for (size_t i = 0; state->members != NULL && i < state->members->n_members; i++)
        if (state->members->members[i]->id == id)
            return state->members->members[i]->name;
    return "a controller";
}

static void find_looks_problems(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    const Ephor__FeedLooks *looks = state->looks;
    bool is_alone = count_linked(state) == 0;
    for (size_t i = 0; i < state->n_peers; i++)
        if (!state->peers[i]->connected)
            add_problem(view, is_alone ? STATE_CRITICAL : STATE_WARNING,
                        name_of_member(state, state->peers[i]->id), "is not connected: %s",
                        state->peers[i]->text);
    if (looks->policy_index == 0)
        add_problem(view, STATE_UNKNOWN, "observer",
                    "it has not received the policy from a leader yet");
    if (!looks->sees)
        add_problem(view, STATE_WARNING, "observer", "its results do not count: %s", looks->reason);
    for (size_t i = 0; i < looks->n_wrong; i++)
        add_problem(view, (enum state)looks->wrong[i]->state, looks->wrong[i]->check, "%s: %s",
                    state_name((enum state)looks->wrong[i]->state), looks->wrong[i]->text);
}

static void write_looks_headline(struct view *view)
{
    const Ephor__FeedState *state = view->feed->state;
    const Ephor__FeedLooks *looks = state->looks;
    uint32_t checks = looks->silent;
    for (size_t i = 0; i < looks->n_states; i++)
        checks += looks->states[i];
    text_format(view->headline, sizeof(view->headline),
                "An observer: it runs %u check%s for %u of %zu controllers; %u of them %s ok",
                checks, checks == 1 ? "" : "s", count_linked(state), state->n_peers,
                looks->n_states > 0 ? looks->states[STATE_OK] : 0,
                looks->n_states > 0 && looks->states[STATE_OK] == 1 ? "is" : "are");
}

static int by_state(const void *a, const void *b)
{
    const struct problem *x = a, *y = b;
    if (x->state != y->state)
        return view_is_worse(x->state, y->state) ? -1 : 1;
    return x->number < y->number ? -1 : 1;
}

static void write_loss_headline(struct view *view)
{
    uint32_t down = 0, total = view->core->shape.services;
    for (uint32_t i = 0; i < total; i++)
        down += view_service_state(view, (int32_t)i) == STATE_CRITICAL;
    const char *what = quorum_loss_is_short(&view->loss) ? "No quorum" : "No controller leads";
    if (down == 0)
        text_format(view->headline, sizeof(view->headline),
                    "%s: no service is restarted or moved; services may still be up", what);
    else
        text_format(view->headline, sizeof(view->headline),
                    "%s: %u of %u service%s %s down, and no service is restarted or moved", what,
                    down, total, total == 1 ? "" : "s", down == 1 ? "is" : "are");
}

static void write_headline(struct view *view)
{
    uint32_t bad = 0, total = view->core == NULL ? 0 : view->core->shape.services;
    char why[ERR_TEXT_SIZE];
    for (uint32_t i = 0; i < total; i++)
        bad += view_service_state(view, (int32_t)i) != STATE_OK;
    if (view_is_observer(view->feed))
        write_looks_headline(view);
    else if (view->core == NULL)
        text_copy(view->headline, sizeof(view->headline), "No data yet");
    else if (view->loss.is_lost)
        write_loss_headline(view);
    else if (!view_is_ready(view->feed, why))
        text_format_words(view->headline, sizeof(view->headline), "Outdated data: %s", why);
    else if (bad > 0)
        text_format(view->headline, sizeof(view->headline), "%u of %u service%s need%s attention",
                    bad, total, total == 1 ? "" : "s", bad == 1 ? "s" : "");
    else if (view->problem_total > 0)
        text_format(view->headline, sizeof(view->headline), "%s up, with %u problem%s",
                    total == 1 ? "The service is" : "All services are", view->problem_total,
                    view->problem_total == 1 ? "" : "s");
    else
        text_copy(view->headline, sizeof(view->headline),
                  total == 1 ? "The service is up" : "All services are up");
}

/* ---------------------------------------------------------------- life */

static int index_checks(struct view *view)
{
    const struct core *core = view->core;
    view->member_check = malloc((core->shape.members + 1) * sizeof(int32_t));
    view->next_check = malloc((core->shape.checks + 1) * sizeof(int32_t));
    if (view->member_check == NULL || view->next_check == NULL)
        return ERR_NOMEM;
    for (int32_t i = 0; i < core_member_count(core); i++)
        view->member_check[i] = NONE;
    for (int32_t i = core_check_count(core) - 1; i >= 0; i--) {
        const struct check *check = core_check(core, i);
        if (check->scope != SCOPE_MEMBER)
            continue;
        view->next_check[i] = view->member_check[check->target];
        view->member_check[check->target] = i;
    }
    return ERR_OK;
}

int view_init(struct view *view, const struct feed *feed, int64_t now_wall_ms)
{
    return view_init_large(view, feed, now_wall_ms, PROBLEMS_MAX);
}

int view_init_large(struct view *view, const struct feed *feed, int64_t now_wall_ms,
                    uint32_t problems_max)
{
    *view = (struct view){.feed = feed,
                          .lines = feed->lines,
                          .core = feed->machine.core,
                          .now_wall_ms = now_wall_ms,
                          .problems_max = problems_max};
    quorum_loss_read(feed, &view->loss);
    view->problems = calloc(problems_max, sizeof(*view->problems));
    if (view->problems == NULL || (view->core != NULL && index_checks(view) != ERR_OK)) {
        view_close(view);
        return ERR_NOMEM;
    }
    if (problems_max == 0)
        return ERR_OK;
    find_own_problems(view);
    view->own_total = view->problem_total;
    if (view_is_observer(feed))
        find_looks_problems(view);
    if (view->core != NULL) {
        if (view->core->is_paused)
            add_problem(view, STATE_WARNING, "ephor", "paused by %s%s%s: no automatic actions",
                        view->core->paused_author, view->core->paused_reason[0] ? ", " : "",
                        view->core->paused_reason);
        find_freezes(view);
        find_certificate_problems(view);
        find_controller_problems(view);
        find_receiver_problems(view);
        find_common_problem(view);
        find_service_problems(view);
        find_vip_problems(view);
        find_fences(view);
        find_node_problems(view);
        find_unready(view);
        find_member_problems(view);
        find_dissent(view);
    }
    qsort(view->problems, view->problem_count, sizeof(*view->problems), by_state);
    write_headline(view);
    return ERR_OK;
}

void view_close(struct view *view)
{
    free(view->problems);
    free(view->member_check);
    free(view->next_check);
    view->problems = NULL;
    view->member_check = view->next_check = NULL;
}
