/* The overview for a wall display: one screen, worst first. Frozen data must never look current,
 * so the style covers the page after a while unless a reload or the script prevents that. */
#include "orchestrator/status/notify/silence_note.h"
#include "orchestrator/status/pages/pages.h"
#include "orchestrator/status/view/findings.h"

enum {
    WALL_PROBLEMS = 6,
    WALL_SERVICES = 48,
    FEW_TILES = 9,
    TILES_BELOW_PROBLEMS = 18,
    TILES_ALONE = 42
};

static const enum state worst_first[] = {STATE_CRITICAL, STATE_UNKNOWN, STATE_WARNING, STATE_OK};

/* It is not a part that lives: the script keeps it current. */
static void write_clock(struct page *p)
{
    char time[LOCALE_TIME_SIZE];
    html_format(p->out,
                "<div id=\"wall-head\"><a href=\"%s/\">%s</a><span id=\"wall-age\" data-text=\"",
                page_base(p), p->view->core == NULL ? "Ephor" : p->view->core->name);
    put(p, "Age of the data:");
    buf_text(p->out, "\">");
    put(p, "Data as of");
    html_format(p->out, "</span><span id=\"wall-clock\" data-zone=\"%s\">%s</span></div>\n",
                p->request->has_zone ? page_zone(p) : "",
                locale_format(time, "%H:%M:%S %Z", p->view->now_wall_ms));
    buf_text(p->out, "<div id=\"wall-stale\" role=\"alert\"><strong>");
    put(p, "No current data");
    buf_text(p->out, "</strong><span>");
    put(p, "This controller does not answer. The states on this screen are out of date.");
    buf_text(p->out, "</span></div>\n");
}

/* The controller answers, but its state is frozen. */
static void write_frozen(struct page *p)
{
    const struct feed *feed = p->view->feed;
    bool is_frozen = p->view->loss.is_lost || !feed->is_linked || feed->trouble[0] != '\0';
    page_section(p, "wall-frozen", is_frozen ? "" : NULL);
    if (is_frozen) {
        page_paragraph(p, "");
        put(p, "No current data: this controller has no contact with a leader.");
        page_paragraph_end(p);
    }
    page_section_end(p);
}

static void write_group(struct page *p, const struct problem *cause)
{
    const struct finding *f = cause->finding;
    char note[LINE_SIZE];
    html_format(p->out, "<li class=\"%s%s\">", state_name(f->group_state),
                f->is_group_handled ? " handled" : "");
    put_state(p, f->group_state);
    html_format(p->out, " <strong>%s</strong> <span class=\"what\">%s</span>", cause->object,
                cause->text);
    buf_text(p->out, f->is_group_handled ? " <span class=\"dim what\">" : " <span class=\"dim\">");
    if (f->is_group_handled)
        put_text(p, silence_note_problem(p->view, cause, note));
    else if (f->consequences > 0)
        put(p, P_("and %u consequence", "and %u consequences", f->consequences), f->consequences);
    buf_text(p->out, "</span></li>\n");
}

/* A row for each cause. */
static void write_problems(struct page *p)
{
    const struct view *view = p->view;
    uint32_t groups = view->group_count, shown = 0;
    page_section(p, "problems", view->problem_total == 0 ? NULL : N_("Problems"));
    buf_text(p->out, "<ul>\n");
    for (uint32_t i = 0; i < view->problem_count && shown < WALL_PROBLEMS; i++) {
        if (view->problems[i].finding->cause != NONE)
            continue;
        write_group(p, &view->problems[i]);
        shown++;
    }
    buf_text(p->out, "</ul>\n");
    page_more(p, groups, shown);
    page_section_end(p);
}

static void write_counts(struct page *p, const struct list *list)
{
    uint32_t counts[4] = {0};
    for (uint32_t i = 0; i < list->count; i++)
        counts[list->items[i].state & 3]++;
    page_paragraph(p, "counts");
    for (size_t i = 0; i < 4; i++) {
        if (counts[worst_first[i]] == 0)
            continue;
        html_format(p->out, "<span><strong>%u</strong> ", counts[worst_first[i]]);
        put_state(p, worst_first[i]);
        buf_text(p->out, "</span> ");
    }
    page_paragraph_end(p);
}

static void write_services(struct page *p)
{
    struct list list;
    const struct listing *listing = page_only_monitors(p) ? &monitored_listing : &service_listing;
    list_open(&list, p, listing->kind, WALL_SERVICES);
    uint32_t tiles = list.until - list.from;
    uint32_t room = p->view->problem_total > 0 ? TILES_BELOW_PROBLEMS : TILES_ALONE;
    page_section(p, "services", listing->title);
    write_counts(p, &list);
    html_format(p->out, "<ul class=\"tiles%s\">\n",
                tiles <= FEW_TILES ? " few"
                : tiles > room     ? " dense"
                                   : "");
    for (uint32_t i = list.from; i < list.until; i++) {
        html_format(p->out, "<li class=\"%s\"><strong>%s</strong> ",
                    state_name(list.items[i].state), list.items[i].name);
        put_state(p, list.items[i].state);
        buf_text(p->out, "</li>\n");
    }
    buf_text(p->out, "</ul>\n");
    page_more(p, list.count, list.until);
    page_section_end(p);
    list_close(&list);
}

bool page_wall(struct page *p, const char *name)
{
    (void)name;
    write_clock(p);
    write_frozen(p);
    piece_banner(p, BANNER_FULL);
    write_problems(p);
    if (p->view->core != NULL)
        write_services(p);
    return true;
}
