#include "orchestrator/status/notify/notify_selection.h"

#include <stdlib.h>
#include <string.h>

static bool make_chains(struct selection_chains *chains, uint32_t objects, uint32_t problems)
{
    chains->first = calloc(objects + 1 + problems, sizeof(uint32_t));
    chains->next = chains->first == NULL ? NULL : chains->first + objects + 1;
    return chains->first != NULL;
}

static void add_to_chain(struct selection_chains *chains, int32_t object, uint32_t place)
{
    chains->next[place] = chains->first[object + 1];
    chains->first[object + 1] = place + 1;
}

bool notify_selection_init(struct notify_selection *selection, const struct view *view,
                           const struct notify_problems *problems)
{
    *selection =
        (struct notify_selection){.view = view,
                                  .problems = problems,
                                  .is_relevant = calloc(problems->count + 1, sizeof(bool))};
    if (selection->is_relevant == NULL ||
        !make_chains(&selection->by_node, view->core->shape.nodes, problems->count) ||
        !make_chains(&selection->by_service, view->core->shape.services, problems->count))
        return false;
    for (uint32_t i = 0; i < problems->count; i++) {
        const struct notify_problem *problem = &problems->list[i];
        if (notify_is_mute(problem) || problem->state == STATE_OK)
            continue;
        if (problem->service != NONE)
            add_to_chain(&selection->by_service, problem->service, i);
        if (problem->node != NONE || problem->service == NONE)
            add_to_chain(&selection->by_node, problem->node, i);
    }
    return true;
}

void notify_selection_close(struct notify_selection *selection)
{
    free(selection->is_relevant);
    free(selection->by_node.first);
    free(selection->by_service.first);
}

static void mark(struct notify_selection *selection, size_t place)
{
    selection->count += !selection->is_relevant[place];
    selection->is_relevant[place] = true;
}

static void mark_chain(struct notify_selection *selection, const struct selection_chains *chains,
                       int32_t object, int64_t oldest_ms)
{
    for (uint32_t i = chains->first[object + 1]; i != 0; i = chains->next[i - 1]) {
        const struct notify_problem *p = &selection->problems->list[i - 1];
        if (notify_state_since_ms(p) >= oldest_ms || p->news_wall_ms >= oldest_ms ||
            p->course.alone_wall_ms >= oldest_ms || p->course.unplanned_wall_ms >= oldest_ms)
            mark(selection, i - 1);
    }
}

/* A problem that the log has no room for would be new for ever. It is sent until a message has
 * arrived that was certainly written after it became due. */
static int64_t find_oldest_ms(const struct view *view, const Ephor__Receiver *receiver,
                              const struct notified_receiver *record)
{
    enum { MARGIN_MS = 5000 };
    if (!notifications_is_full(&view->feed->machine.notifications, view->core->rules, record))
        return INT64_MIN;
    return record->last_wall_ms - receiver->after_ms - receiver->group_wait_ms -
           receiver->timeout_ms - MARGIN_MS;
}

void notify_select(struct notify_selection *selection, const Ephor__Receiver *receiver,
                   const struct notified_receiver *record)
{
    const struct notify_problems *problems = selection->problems;
    const struct core_shape *shape = &selection->view->core->shape;
    int64_t oldest_ms = find_oldest_ms(selection->view, receiver, record);
    bool has_all = receiver->n_select == 0;
    memset(selection->is_relevant, false, problems->count);
    selection->count = 0;
    mark_chain(selection, &selection->by_node, NONE, oldest_ms);
    for (uint32_t i = 0; i < (has_all ? shape->nodes : receiver->n_nodes); i++)
        mark_chain(selection, &selection->by_node, (int32_t)(has_all ? i : receiver->nodes[i]),
                   oldest_ms);
    for (uint32_t i = 0; i < (has_all ? shape->services : receiver->n_services); i++)
        mark_chain(selection, &selection->by_service,
                   (int32_t)(has_all ? i : receiver->services[i]), oldest_ms);
    for (uint32_t i = 0; record != NULL && i < record->count; i++)
        mark(selection,
             (size_t)(notify_problems_find(problems, record->problems[i].object) - problems->list));
}
