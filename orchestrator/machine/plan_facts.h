/* The steps of the planner on their way into the log.
 *
 * One step often leads to the next without any news from outside. The leader finds such a chain by
 * taking the steps on a copy of its state, so that the whole chain costs one commit. */
#ifndef MACHINE_PLAN_FACTS_H
#define MACHINE_PLAN_FACTS_H

#include "orchestrator/core/plan/plan.h"
#include "orchestrator/proto/ephor.pb-c.h"

struct plan_draft {
    Ephor__PlanSteps message;
    int32_t refused; /* See struct plan_list. */
    struct plan_step steps[PLAN_STEPS_MAX];
    Ephor__PlanStep messages[PLAN_STEPS_MAX], *list[PLAN_STEPS_MAX];
};

/* Returns what the leader has to propose, which the caller frees, or NULL if nothing is due. Of the
 * state it changes only what plan_look does. */
struct plan_draft *plan_facts_draft(struct core *core);

/* Gives a request the answer of the planner, which the fact then borrows from `text`. */
void plan_facts_judge(const struct core *core, Ephor__Fact *fact, char text[LINE_SIZE]);

#endif
