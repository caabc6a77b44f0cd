/* The state of everything. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/page_pieces.h"
#include "orchestrator/status/view/findings.h"

static bool is_all_handled(const struct view *view)
{
    return view->problem_total > 0 && view->new_count == 0;
}

enum state page_tone(const struct view *view)
{
    return is_all_handled(view) ? STATE_UNKNOWN : view->new_state;
}

/* Handled problems are grey like the unknown, but get a tick instead of its question mark. */
static const char *banner_mark(const struct view *view)
{
    return is_all_handled(view) ? "\xe2\x9c\x93" : html_state_shape(view->new_state);
}

void page_icon(const struct view *view, struct buf *out)
{
    static const char *const shapes[] = {
        "%3Ccircle cx='8' cy='8' r='7' fill='%2315803d'/%3E",
        "%3Cpath d='M8 1l8 14H0z' fill='%23b45309'/%3E",
        "%3Cpath d='M1 1h14v14H1z' fill='%23b91c1c'/%3E",
        "%3Cpath d='M8 0l8 8-8 8-8-8z' fill='%236b7280'/%3E",
    };
    html_format(out,
                "data:image/svg+xml,%%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'"
                "%%3E%s%%3C/svg%%3E",
                shapes[page_tone(view) & 3]);
}

/* Of the controllers that vote, so many are there. */
static void put_quorum(struct page *p)
{
    const struct quorum_loss *loss = &p->view->loss;
    uint32_t voters = 0, there = 0;
    if (loss->is_lost && loss->voters > 1) {
        put(p, ", %u of %u controllers are reachable, %u are needed", loss->reached, loss->voters,
            loss->needed);
        return;
    }
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &p->view->core->controllers[seat - 1];
        if (!c->is_member || !c->votes)
            continue;
        voters++;
        there += c->presence != PRESENCE_ABSENT;
    }
    if (voters > 1)
        put(p, ", %u of %u controllers are up", there, voters);
}

bool page_has_controllers(const struct page *p)
{
    const Ephor__FeedState *state = p->view->feed->state;
    return (state != NULL && state->n_peers > 0) || p->view->feed->machine.registry.count > 0;
}

static void put_leader(struct page *p)
{
    const char *leader = feed_leader(p->view->feed);
    if (leader == NULL)
        put(p, "There is no leader");
    else
        put(p, "%s leads%s", leader,
            p->view->feed->is_leading ? "" : _(" (as known to this controller)"));
    put_quorum(p);
    put_text(p, ". ");
}

static void put_service_count(struct page *p)
{
    const struct core_shape *shape = &p->view->core->shape;
    put(p, P_("%u service", "%u services", shape->services), shape->services);
    uint32_t addresses = 0;
    for (int32_t i = 0; i < core_vip_count(p->view->core); i++)
        addresses += core_vip(p->view->core, i)->role_grace_ms == 0;
    put(p, P_(" and %u address", " and %u addresses", addresses), addresses);
    put(p, P_(" on %u node", " on %u nodes", shape->nodes), shape->nodes);
}

static void say_facts(struct page *p, const char *counts)
{
    const struct core *core = p->view->core;
    const struct core_shape *shape = &core->shape;
    page_paragraph(p, "");
    if (counts[0] != '\0') {
        put_strong(p, counts);
        put_text(p, ". ");
    }
    if (!page_only_monitors(p) || page_has_controllers(p) || feed_leader(p->view->feed) == NULL)
        put_leader(p);
    if (page_only_monitors(p))
        put_monitored_count(p);
    else
        put_service_count(p);
    put(p, P_(", %u check", ", %u checks", shape->checks), shape->checks);
    put(p, ".");
    page_paragraph_end(p);
}

static void say_paused(struct page *p)
{
    const struct core *core = p->view->core;
    if (!core->is_paused)
        return;
    page_paragraph(p, "note");
    put(p, "\xe2\x80\x96 Paused by %s", core->paused_author);
    if (core->paused_reason[0] != '\0')
        put(p, " (%s)", core->paused_reason);
    put(p, ", for ");
    put_time(p, view_wall_ms(p->view, core->paused_since_ms));
    put_until(p, core->paused_until_ms);
    put(p, ": no automatic actions. ");
    put_code(p, "ephorctl resume");
    put(p, " ends it.");
    page_paragraph_end(p);
}

/* Data that is not current is reported in full on every page. */
static const char *banner_text(const struct view *view, enum banner kind, char text[LINE_SIZE])
{
    char why[ERR_TEXT_SIZE];
    if (kind != BANNER_COUNT || view->new_count == 0 || view->core == NULL || view->loss.is_lost ||
        !view_is_ready(view->feed, why))
        return view->headline;
    text_format(text, LINE_SIZE,
                P_("%u new problem in the whole cluster", "%u new problems in the whole cluster",
                   view->new_count),
                view->new_count);
    return text;
}

static void banner_begin(struct page *p, bool is_full, bool is_count, const char *text,
                         const char *counts)
{
    const struct view *view = p->view;
    const char *name = view->core == NULL ? "Ephor" : view->core->name;
    page_part(p, "banner");
    html_format(p->out,
                "<section id=\"banner\" class=\"banner%s %s\" aria-label=\"%s\" data-title=\"",
                is_full    ? ""
                : is_count ? " small count"
                           : " small",
                state_name(page_tone(view)), _("State"));
    if (view->new_count > 0)
        html_format(p->out, "(%u!) ", view->new_count);
    html_format(p->out, "%s\" data-icon=\"", name);
    page_icon(view, p->out);
    buf_text(p->out, is_full ? "\"><h1>" : "\">");
    if (!is_full) {
        html_format(p->out, "<a href=\"%s/", page_base(p));
        page_keep_choices(p, false);
        buf_text(p->out, "\">");
    }
    html_format(p->out, "<i aria-hidden=\"true\">%s</i> %s", banner_mark(view), text);
    buf_text(p->out, is_full ? "</h1>\n" : "</a>\n");
    if (!is_full && counts[0] != '\0')
        html_format(p->out, "<p>%s</p>\n", counts);
    p->has_heading = is_full;
}

void piece_banner(struct page *p, enum banner kind)
{
    char count[LINE_SIZE];
    const char *text = banner_text(p->view, kind, count);
    bool is_full = kind == BANNER_FULL;
    struct situation situation = {.text = ""};
    if ((kind != BANNER_COUNT || p->view->loss.is_lost) && (page_is_html(p) || is_full))
        view_describe_situation(p->view, &situation);
    if (situation.text[0] != '\0')
        text = situation.text;
    if (page_is_html(p)) {
        banner_begin(p, is_full, text == count, text, situation.counts);
    } else if (p->request->format == PAGE_TEXT) {
        page_paragraph(p, "");
        put(p, "%s %s", banner_mark(p->view), text);
        page_paragraph_end(p);
    }
    if (is_full && view_is_observer(p->view->feed)) {
        page_paragraph(p, "");
        put(p, "An observer decides nothing; the pages of the controllers show the state of the "
               "cluster. Below are its own results.");
        page_paragraph_end(p);
    } else if (is_full && p->view->core != NULL) {
        say_facts(p, situation.counts);
        say_paused(p);
    }
    if (page_is_html(p)) {
        buf_text(p->out, "</section>\n");
        page_part_end(p);
    }
}
