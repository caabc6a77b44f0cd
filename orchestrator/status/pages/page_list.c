/* Filters and orders of lists. */
#include "orchestrator/status/pages/page_list.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- what fits */

/* One pattern of `size` bytes. Going back to the last star only is enough, and never takes long. */
static bool fits_one(const char *pattern, size_t size, const char *text)
{
    const char *end = pattern + size, *star = NULL, *again = NULL;
    while (*text != '\0') {
        if (pattern < end && *pattern == '*') {
            star = ++pattern;
            again = text;
        } else if (pattern < end && *pattern == *text) {
            pattern++;
            text++;
        } else if (star != NULL) {
            pattern = star;
            text = ++again;
        } else {
            return false;
        }
    }
    while (pattern < end && *pattern == '*')
        pattern++;
    return pattern == end;
}

bool list_fits(const char *patterns, const char *text)
{
    bool is_turned = patterns[0] == '!';
    const char *pattern = patterns + is_turned;
    if (pattern[0] == '\0')
        return true;
    for (size_t size;; pattern += size + 1) {
        size = strcspn(pattern, ",");
        if (fits_one(pattern, size, text))
            return !is_turned;
        if (pattern[size] == '\0')
            return is_turned;
    }
}

static bool has_member_on(const struct view *view, const struct service *s, const char *node)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (list_fits(node, view_node_name(view, core_member(view->core, i)->node)))
            return true;
    return node[0] == '\0';
}

static bool has_service(const struct view *view, int32_t node, const char *service)
{
    const struct core *core = view->core;
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        if (list_fits(service, service_name(core_service(core, core_member(core, i)->service))))
            return true;
    return service[0] == '\0';
}

/* ---------------------------------------------------------------- the four kinds */

static bool take_service(const struct page *p, int32_t i, struct listed *item)
{
    const struct service *s = core_service(p->view->core, i);
    *item = (struct listed){i, view_service_state(p->view, i), s->state_since_ms, service_name(s)};
    return list_fits(p->request->service, service_name(s)) &&
           has_member_on(p->view, s, p->request->node);
}

static bool take_node(const struct page *p, int32_t i, struct listed *item)
{
    const struct node *node = core_node(p->view->core, i);
    *item = (struct listed){i, view_node_state(p->view, i), node->since_ms, node->name};
    return list_fits(p->request->node, node->name) && has_service(p->view, i, p->request->service);
}

static bool take_check(const struct page *p, int32_t i, struct listed *item)
{
    const struct core *core = p->view->core;
    const struct check *check = core_check(core, i);
    int32_t service = NONE, node = NONE;
    *item = (struct listed){i, check->state, check->since_ms, core_check_id(core, check)};
    if (core_is_elsewhere(core, i))
        item->state = STATE_OK;
    if (check->scope == SCOPE_MEMBER) {
        service = core_member(core, check->target)->service;
        node = core_member(core, check->target)->node;
    } else if (check->scope == SCOPE_NODE) {
        node = check->target;
    } else {
        service = core_vip(core, check->target)->service;
        node = core_vip(core, check->target)->holder;
    }
    return list_fits(p->request->service,
                     service == NONE ? "" : service_name(core_service(core, service))) &&
           list_fits(p->request->node, node == NONE ? "" : core_node(core, node)->name);
}

static bool take_vip(const struct page *p, int32_t i, struct listed *item)
{
    const struct core *core = p->view->core;
    const struct vip *vip = core_vip(core, i);
    *item = (struct listed){i, view_vip_phase(p->view, vip) == VIP_HELD ? STATE_OK : STATE_WARNING,
                            vip->since_ms, vip->name};
    return vip->name[0] != '\0' &&
           list_fits(p->request->service,
                     vip->service == NONE ? "" : service_name(core_service(core, vip->service))) &&
           list_fits(p->request->node,
                     vip->holder == NONE ? "" : core_node(core, vip->holder)->name);
}

/* ---------------------------------------------------------------- the order */

static int compare(const struct listed *a, const struct listed *b, const char *field)
{
    if (strcmp(field, "name") == 0)
        return strcmp(a->name, b->name);
    if (strcmp(field, "since") == 0) /* what changed last comes first */
        return (a->since_ms < b->since_ms) - (a->since_ms > b->since_ms);
    if (a->state != b->state)
        return view_is_worse((enum state)a->state, (enum state)b->state) ? -1 : 1;
    return 0;
}

static int in_order(const void *a, const void *b, void *data)
{
    const struct listed *x = a, *y = b;
    const char *sort = data;
    bool is_turned = sort[0] == '-';
    int order = compare(x, y, sort + is_turned);
    if (order == 0)
        return (x->index > y->index) - (x->index < y->index);
    return is_turned ? -order : order;
}

void list_open(struct list *list, const struct page *p, enum list_kind kind, uint32_t rows_max)
{
    static bool (*const take[])(const struct page *, int32_t,
                                struct listed *) = {take_service, take_node, take_check, take_vip};
    const struct core *core = p->view->core;
    const uint32_t totals[] = {core->shape.services, core->shape.nodes, core->shape.checks,
                               core->shape.vips};
    *list = (struct list){.total = totals[kind]};
    list->items = calloc(list->total + 1, sizeof(*list->items));
    for (uint32_t i = 0; list->items != NULL && i < list->total; i++) {
        struct listed *item = &list->items[list->count];
        if (take[kind](p, (int32_t)i, item) &&
            list_fits(p->request->state, state_name((enum state)item->state)))
            list->count++;
    }
    if (list->count > 1)
        qsort_r(list->items, list->count, sizeof(*list->items), in_order,
                (void *)(uintptr_t)p->request->sort);
    list->from = p->request->from < list->count ? p->request->from : 0;
    list->until = list->count - list->from > rows_max ? list->from + rows_max : list->count;
}

void list_close(struct list *list)
{
    free(list->items);
}

/* ---------------------------------------------------------------- what is left out */

static void turn_to(struct page *p, uint32_t from, const char *text)
{
    char number[16];
    text_format(number, sizeof(number), "%u", from);
    buf_text(p->out, " ");
    put_turn(p, "from", number, text);
}

void list_report_rest(struct page *p, const struct list *list, const char *plural)
{
    uint32_t rows = list->until - list->from;
    if (rows == list->total)
        return;
    page_paragraph(p, "rest");
    if (rows == 0)
        put(p, "None of %u %s %s.", list->total, plural, list->total == 1 ? "fits" : "fit");
    else if (rows == list->count)
        put(p, "%u of %u %s.", rows, list->total, plural);
    else
        put(p, "%u to %u of %u %s.", list->from + 1, list->until, list->count, plural);
    if (page_is_html(p) && list->from > 0)
        turn_to(p, list->from > PAGE_ROWS_MAX ? list->from - PAGE_ROWS_MAX : 0, "Before");
    if (page_is_html(p) && list->until < list->count)
        turn_to(p, list->until, "More");
    page_paragraph_end(p);
}

struct option {
    const char *value, *text;
};

static void form_choice(struct page *p, const char *name, const char *title,
                        const struct option *options, const char *chosen)
{
    html_format(p->out, "<label>%s <select name=\"%s\">", title, name);
    for (; options->value != NULL; options++)
        html_format(p->out, "<option value=\"%s\"%s>%s</option>", options->value,
                    strcmp(options->value, chosen) == 0 ? " selected" : "", options->text);
    buf_text(p->out, "</select></label> ");
}

void list_form(struct page *p, const char *path, const char *field)
{
    static const struct option states[] = {{"", "any"},
                                           {"!ok", "not ok"},
                                           {"critical", "critical"},
                                           {"warning", "warning"},
                                           {"unknown", "unknown"},
                                           {NULL, NULL}};
    static const struct option orders[] = {
        {"", "worst first"}, {"since", "newest first"}, {"name", "by name"}, {NULL, NULL}};
    const char *value = strcmp(field, "node") == 0 ? p->request->node : p->request->service;
    bool is_config = strcmp(path, "/config") == 0, is_events = strcmp(path, "/events") == 0;
    bool is_past = is_events || strcmp(path, "/reports") == 0;
    if (!page_is_html(p))
        return;
    html_format(p->out,
                "<form class=\"filter\" role=\"search\" action=\"%s\"><label>Name "
                "<input id=\"filter\" name=\"%s\" value=\"%s\" placeholder=\"web*\" "
                "autocomplete=\"off\"></label> ",
                path, field, value);
    if (is_events || (!is_past && !is_config))
        form_choice(p, "state", "State", states, p->request->state);
    if (!is_past && !is_config)
        form_choice(p, "sort", "Order", orders, p->request->sort);
    if (is_past) {
        char until[LOCALE_TIME_SIZE] = ""; /* as the field wants it: to the minute */
        if (p->request->until[0] != '\0')
            locale_format(until, "%Y-%m-%dT%H:%M", p->request->until_ms);
        buf_text(p->out, "<label>");
        put(p, "Before (%s)", page_zone(p));
        html_format(p->out, " <input type=\"datetime-local\" name=\"until\" value=\"%s\"></label> ",
                    until);
    }
    page_form_choices(p, is_past);
    buf_text(p->out, "<button>Show</button></form>\n");
}
