/* Filters and orders of lists. */
#include "orchestrator/status/pages/page_list.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/status/view/search.h"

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
    *item = (struct listed){i, view_service_state(p->view, i), onset_of_service(p->view->core, s),
                            service_name(s)};
    return list_fits(p->request->service, service_name(s)) &&
           has_member_on(p->view, s, p->request->node);
}

static bool take_node(const struct page *p, int32_t i, struct listed *item)
{
    const struct node *node = core_node(p->view->core, i);
    *item = (struct listed){i, view_node_state(p->view, i), onset_of_node(node), node->name};
    return list_fits(p->request->node, node->name) && has_service(p->view, i, p->request->service);
}

static bool take_check(const struct page *p, int32_t i, struct listed *item)
{
    const struct core *core = p->view->core;
    const struct check *check = core_check(core, i);
    int32_t service = NONE, node = NONE;
    *item = (struct listed){i, view_check_state(p->view, i), onset_of_check(p->view->core, check),
                            core_check_id(core, check)};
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
    *item = (struct listed){i, view_vip_is_in_place(p->view, vip) ? STATE_OK : STATE_WARNING,
                            vip->since_ms, vip->name};
    return vip->name[0] != '\0' &&
           list_fits(p->request->service,
                     vip->service == NONE ? "" : service_name(core_service(core, vip->service))) &&
           list_fits(p->request->node,
                     vip->holder == NONE ? "" : core_node(core, vip->holder)->name);
}

static const struct kind {
    const char *search_path;
    bool (*matches)(const struct search *search, const struct view *view, int32_t i);
    bool (*take)(const struct page *p, int32_t i, struct listed *item);
} kinds[] = {/* by enum list_kind */
             {"/services?q=", search_service, take_service}, {"/nodes?q=", search_node, take_node},
             {"/checks?q=", search_check, take_check},       {"/vips?q=", search_vip, take_vip},
             {"/nodes?q=", search_node, take_node},          {"/nodes?q=", search_node, take_node}};

static bool is_of_kind(const struct core *core, enum list_kind kind, int32_t i)
{
    return kind < LIST_SERVERS || (core_node(core, i)->members == NONE) == (kind == LIST_MONITORED);
}

static uint32_t count_all(const struct core *core, enum list_kind kind)
{
    const uint32_t totals[] = {core->shape.services, core->shape.nodes, core->shape.checks,
                               core->shape.vips,     core->shape.nodes, core->shape.nodes};
    return totals[kind];
}

uint32_t list_count(const struct core *core, enum list_kind kind)
{
    uint32_t count = 0;
    for (int32_t i = 0; kind >= LIST_SERVERS && i < core_node_count(core); i++)
        count += is_of_kind(core, kind, i);
    return kind >= LIST_SERVERS ? count : count_all(core, kind);
}

static bool has_labels(const struct view *view, enum list_kind kind, int32_t i,
                       const struct selector *selector)
{
    struct object o = OBJECT_NONE;
    *(kind == LIST_SERVICES ? &o.service
      : kind == LIST_VIPS   ? &o.vip
      : kind == LIST_CHECKS ? &o.check
                            : &o.node) = i;
    object_complete(view->core, &o);
    return labels_match_either(feed_labels(view->feed), view->core, o.service, o.node, selector);
}

/* Fills items with at most max that the address asks for; returns how many. */
static uint32_t collect(const struct page *p, enum list_kind kind, struct listed *items,
                        uint32_t max)
{
    uint32_t total = count_all(p->view->core, kind), count = 0;
    struct search search;
    struct selector selector;
    bool has_selector = selector_read(p->request->label, &selector);
    search_init(&search, p->request->search);
    for (int32_t i = 0; i < (int32_t)total && count < max; i++)
        count += is_of_kind(p->view->core, kind, i) &&
                 (search_is_empty(&search) || kinds[kind].matches(&search, p->view, i)) &&
                 (!has_selector || has_labels(p->view, kind, i, &selector)) &&
                 kinds[kind].take(p, i, &items[count]) &&
                 list_fits(p->request->state, state_name(items[count].state));
    return count;
}

bool list_has_any(const struct page *p, enum list_kind kind)
{
    struct listed item;
    return collect(p, kind, &item, 1) > 0;
}

/* ---------------------------------------------------------------- the order */

static int compare(const struct listed *a, const struct listed *b, const char *field)
{
    if (strcmp(field, "name") == 0)
        return strcmp(a->name, b->name);
    if (strcmp(field, "since") == 0) /* what changed last comes first */
        return (a->since_ms < b->since_ms) - (a->since_ms > b->since_ms);
    if (a->state != b->state)
        return state_is_worse((enum state)a->state, (enum state)b->state) ? -1 : 1;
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
    *list = (struct list){.kind = kind, .total = list_count(p->view->core, kind)};
    list->items = calloc(list->total + 1, sizeof(*list->items));
    if (list->items != NULL)
        list->count = collect(p, kind, list->items, list->total);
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

void list_table(struct page *p, const struct listing *listing, uint32_t rows_max)
{
    struct list list;
    list_open(&list, p, listing->kind, rows_max);
    page_table(p, listing->id, listing->title, listing->columns);
    for (uint32_t i = list.from; i < list.until; i++)
        listing->write_row(p, list.items[i].index);
    page_table_end(p);
    list_report_rest(p, &list, listing->plural);
    list_close(&list);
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
    bool is_search = strcmp(p->request->path, "/search") == 0;
    if (rows == (is_search ? list->count : list->total))
        return;
    page_paragraph(p, "rest");
    if (rows == 0)
        put(p, P_("None of %u %s fits.", "None of %u %s fit.", list->total), list->total,
            _(plural));
    else if (rows == list->count)
        put(p, "%u of %u %s.", rows, list->total, _(plural));
    else
        put(p, "%u to %u of %u %s.", list->from + 1, list->until, list->count, _(plural));
    if (page_is_html(p) && is_search) {
        buf_text(p->out, " ");
        put_link(p, kinds[list->kind].search_path, p->request->search, _("Show all"));
    } else if (page_is_html(p)) {
        if (list->from > 0)
            turn_to(p, list->from > PAGE_ROWS_MAX ? list->from - PAGE_ROWS_MAX : 0, N_("Previous"));
        if (list->until < list->count)
            turn_to(p, list->until, N_("More"));
    }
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
                    strcmp(options->value, chosen) == 0 ? " selected" : "", _(options->text));
    buf_text(p->out, "</select></label> ");
}

static void form_text(struct page *p, const char *name, const char *title, const char *value,
                      const char *example)
{
    html_format(p->out,
                "<label>%s <input name=\"%s\" value=\"%s\" placeholder=\"%s\" "
                "autocomplete=\"off\" autocapitalize=\"none\"></label> ",
                title, name, value, example);
}

/* Lists of objects are searched; the filters by pattern appear while the address has them. */
static void form_names(struct page *p, bool is_of_objects)
{
    const struct page_request *r = p->request;
    if (!is_of_objects) {
        form_text(p, "service", _("Name"), r->service, "web*");
        return;
    }
    form_text(p, "q", _("Contains"), r->search, "");
    if (r->label[0] != '\0')
        form_text(p, "label", _("Label"), r->label, "");
    if (r->service[0] != '\0')
        form_text(p, "service", _("Service"), r->service, "");
    if (r->node[0] != '\0')
        form_text(p, "node", _("Node"), r->node, "");
}

static void form_until(struct page *p)
{
    char until[LOCALE_TIME_SIZE] = ""; /* as the field wants it: to the minute */
    if (p->request->until[0] != '\0')
        locale_format(until, "%Y-%m-%dT%H:%M", p->request->until_ms);
    buf_text(p->out, "<label>");
    put(p, "Before (%s)", page_zone(p));
    html_format(p->out, " <input type=\"datetime-local\" name=\"until\" value=\"%s\"></label> ",
                until);
}

void list_form(struct page *p, const char *path)
{
    static const struct option states[] = {{"", N_("any")},
                                           {"!ok", N_("not ok")},
                                           {"critical", N_("critical")},
                                           {"warning", N_("warning")},
                                           {"unknown", N_("unknown")},
                                           {NULL, NULL}};
    static const struct option orders[] = {{"", N_("worst first")},
                                           {"since", N_("newest first")},
                                           {"name", N_("by name")},
                                           {NULL, NULL}};
    bool is_events = strcmp(path, "/events") == 0;
    bool is_past = is_events || strcmp(path, "/reports") == 0;
    bool is_of_objects = !is_past && strcmp(path, "/config") != 0;
    if (!page_is_html(p))
        return;
    html_format(p->out, "<form class=\"filter\" aria-label=\"%s\" action=\"%s%s\">", _("Filter"),
                page_base(p), path);
    form_names(p, is_of_objects);
    if (is_events || is_of_objects)
        form_choice(p, "state", _("State"), states, p->request->state);
    if (is_of_objects)
        form_choice(p, "sort", _("Order"), orders, p->request->sort);
    if (is_past)
        form_until(p);
    page_form_choices(p, is_past);
    html_format(p->out, "<button>%s</button></form>\n", _("Show"));
}
