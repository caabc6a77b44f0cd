#include "orchestrator/status/notify/notify_recheck.h"

#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/status/view/findings.h"

#include <stdlib.h>

int32_t notify_check_to_repeat(const struct view *view, const struct notify_problem *problem)
{
    const struct finding *f = notify_finding_of(view, problem);
    if (f == NULL || problem->course.unplanned_wall_ms == 0 || problem->rests)
        return NONE;
    return f->kind == FINDING_NODE ? finding_silent_check(view, f) : f->check;
}

/* Returns a flag for each check, which the caller frees, or NULL if memory is exhausted. */
static bool *find_passive_checks(const struct view *view)
{
    const ProtobufCBinaryData policy = machine_policy_bytes(&view->feed->machine);
    struct part_walk checks = part_walk(&policy, POLICY_CHECKS);
    struct policy_part check;
    bool *flags = calloc(view->core->shape.checks + 1, sizeof(bool));
    for (uint32_t i = 0;
         flags != NULL && i < view->core->shape.checks && part_next(&checks, &check); i++)
        flags[i] = check.kind == EPHOR__CHECK_KIND__PASSIVE;
    return flags;
}

/* Ephor cannot repeat a passive check, so waiting would only delay the message. The flags are found
 * when they are first needed. */
static bool is_passive(const struct view *view, int32_t check, bool **flags)
{
    if (*flags == NULL)
        *flags = find_passive_checks(view);
    return *flags != NULL && (*flags)[check];
}

/* A check that only other
 * controllers run gets a fixed time. */
static bool awaits_result(const struct view *view, const struct notify_problem *problem,
                          bool **passive_flags)
{
    enum { ELSEWHERE_MS = 10000, AWAITED_MS = 120000 };
    int64_t age_ms = view->now_wall_ms - problem->course.unplanned_wall_ms;
    int32_t check =
        age_ms < 0 || age_ms >= AWAITED_MS ? NONE : notify_check_to_repeat(view, problem);
    struct observed result;
    if (check == NONE || is_passive(view, check, passive_flags))
        return false;
    if (!view_result(view, check, &result))
        return age_ms < ELSEWHERE_MS;
    return result.started_wall_ms < problem->course.unplanned_wall_ms ||
           state_is_worse((enum state)core_check(view->core, check)->verdict,
                          (enum state)result.state);
}

void notify_mark_unconfirmed(struct notify_problems *problems, const struct view *view)
{
    bool *passive_flags = NULL;
    for (struct notify_problem *p = problems->list; p < problems->list + problems->count; p++)
        for (const struct notify_problem *c = p; c != NULL && !p->is_unconfirmed; c = c->cause)
            p->is_unconfirmed =
                p->course.unplanned_wall_ms != 0 && awaits_result(view, c, &passive_flags);
    free(passive_flags);
}
