#include "orchestrator/status/notify/notify_history.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/budget.h"

#include <stdlib.h>
#include <string.h>

enum {
    MARGIN_MS = 2000,    /* An action may have been what changed the state. */
    TOGETHER_MS = 60000, /* Checks with the usual intervals notice one event within this time. */
};

static void append(char text[LINE_SIZE], const char *clause)
{
    size_t used = strlen(text);
    text_format_words(text + used, LINE_SIZE - used, "%s%s", used == 0 ? "" : "; ", clause);
}

static void add_restarts(const struct view *view, int32_t member, int64_t since_wall_ms,
                         char text[LINE_SIZE])
{
    const struct member *m = core_member(view->core, member);
    const struct service *s = core_service(view->core, m->service);
    const struct budget *restarts = &core_member_more(view->core, m)->restarts;
    char clause[LINE_SIZE], times[32] = "";
    /* Earlier restarts matter if they have used up the budget, which is why this failure lasts. */
    uint32_t used =
        budget_used(restarts, view->core->at_ms, service_settings(s)->restart_window_ms);
    uint32_t count = used >= service_settings(s)->restart_budget ? used : 0;
    while (count < restarts->count && view_wall_ms(view, restarts->at_ms[count]) >= since_wall_ms)
        count++;
    if (count == 0)
        return;
    if (count > 1)
        text_format(times, sizeof(times), " %s%u times", count == BUDGET_MAX ? "at least " : "",
                    count);
    text_format(clause, sizeof(clause), "restarted %s on %s%s", service_name(s),
                view_node_name(view, m->node), times);
    append(text, clause);
}

/* Either name may be NULL. */
static void add_moves(const struct moves *moves, const char *service, const char *node,
                      int64_t since_wall_ms, char text[LINE_SIZE])
{
    const struct move *last = NULL;
    char clause[LINE_SIZE], more[32] = "";
    uint32_t count = 0;
    for (uint32_t i = moves->count; i-- > 0 && moves->list[i].wall_ms >= since_wall_ms;) {
        const struct move *move = &moves->list[i];
        if ((service == NULL || strcmp(move->service, service) == 0) &&
            (node == NULL || strcmp(move->from, node) == 0) && count++ == 0)
            last = move;
    }
    if (last == NULL)
        return;
    if (count > 1)
        text_format(more, sizeof(more), ", the last of %u moves", count);
    text_format(clause, sizeof(clause), "moved %s from %s to %s%s", last->service, last->from,
                last->to, more);
    append(text, clause);
}

static void add_of_service(const struct view *view, int32_t service, int32_t node,
                           int64_t since_wall_ms, char text[LINE_SIZE])
{
    const struct service *s = core_service(view->core, service);
    int32_t end = s->member_first + s->member_count;
    /* Flapping becomes a problem only after several failures, and the actions against them. */
    for (int32_t i = s->member_first; i < end; i++) {
        int64_t flap_ms = view_wall_ms(view, view_first_flap_ms(view->core, i));
        if (flap_ms != 0 && flap_ms < since_wall_ms)
            since_wall_ms = flap_ms;
    }
    for (int32_t i = s->member_first; i < end; i++)
        if (node == NONE || core_member(view->core, i)->node == node)
            add_restarts(view, i, since_wall_ms, text);
    add_moves(&view->feed->machine.moves, service_name(s), view_node_name(view, node),
              since_wall_ms, text);
}

void notify_history_actions(const struct view *view, int32_t service, int32_t node,
                            int64_t since_wall_ms, char text[LINE_SIZE])
{
    text[0] = '\0';
    if (service != NONE && !core_service(view->core, service)->is_observed)
        add_of_service(view, service, node, since_wall_ms - MARGIN_MS, text);
    /* Its leases expire, and its services leave, before the checks of a node have failed. */
    if (service == NONE && node != NONE)
        add_moves(&view->feed->machine.moves, NULL, view_node_name(view, node),
                  since_wall_ms - TOGETHER_MS, text);
}

int32_t notify_history_first(const struct view *view, const struct finding *finding,
                             char text[TEXT_SIZE])
{
    const struct finding *first = finding;
    uint32_t count = 1, causes = 1;
    bool is_tied = false;
    text[0] = '\0';
    if (!finding_is_service_outage(finding) || finding->cause != NONE)
        return NONE;
    for (const struct finding *f = view->findings; f < view->findings + view->problem_total; f++) {
        if (f == finding || !finding_is_service_outage(f) ||
            llabs(f->down_ms - finding->down_ms) > TOGETHER_MS)
            continue;
        count++;
        causes += &view->findings[f->root] != finding;
        if (f->down_ms <= first->down_ms) {
            is_tied = f->down_ms == first->down_ms;
            first = f;
        }
    }
    is_tied |= finding->has_head_start && !first->has_head_start &&
               finding->down_ms - first->down_ms < HEAD_START_MS;
    if (causes < 2 || is_tied)
        return NONE;
    text_format(text, TEXT_SIZE, "%s failed first of %u services",
                service_name(core_service(view->core, first->about.service)), count);
    return first->about.service;
}
