/* The planner chooses where each service should run, and then takes the first step that is wanted
 * and whose preconditions hold now. It has no script and no timers of its own: only commands have
 * deadlines, and a wait ends when the state changes. Whatever goes wrong on the way changes the
 * goal or a record of the ledger, and the same tables lead on from there.
 *
 * Only the leader plans. Its steps are entries of the log, which each controller's ledger accepts
 * (ledger/steps.h). The planner is therefore no part of the state machine, and needs no versions.
 *
 * - reasons*.c: why a service needs another goal. The first reason that applies wins.
 * - holds.c: what keeps it from getting one, also if an operator asks.
 * - goals.c: applies those two tables.
 * - move_steps.c: the steps towards a goal; origin.c says whether it has become needless.
 * - addresses.c: the goals of single addresses, which active/active services have.
 * - restarts.c: the steps of a restart, which changes no goal.
 * - clones.c: the stops and starts of instances that run everywhere.
 * - strays.c: the stops of instances that are active in the wrong place.
 * - order.c and supply.c: what the ties between services mean for their stops and their starts.
 *
 * Those files change nothing, so the same functions decide, explain and forecast. */
#ifndef CORE_PLAN_PLAN_H
#define CORE_PLAN_PLAN_H

#include "orchestrator/core/ledger/steps.h"

/* Where should the service be, or what does it wait for? */
void plan_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                 struct decision *d);

/* Returns why the holds refuse a request of an operator, or "". */
const char *plan_judge_request(const struct core *core, const struct fact *f, char text[LINE_SIZE]);

struct plan_list {
    struct plan_step *steps;
    uint32_t count, capacity;
    int32_t refused; /* The steps of this service are unsafe or go round in a circle; or NONE. */
};

/* Looks at the services that have changed, and changes only the marks and times that say when to
 * look again. If all that is due are notes, it lists them and returns false. Otherwise one step may
 * lead to the next, and only plan_take_steps on a copy of the state can tell. */
bool plan_look(struct core *core, struct plan_list *notes);

/* Takes steps until none is due or the list, which may be NULL, is full. Returns whether it has
 * taken any. */
bool plan_take_steps(struct core *core, struct plan_list *list, struct effects *effects);

#endif
