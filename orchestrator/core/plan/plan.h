/* The planner chooses where each service should run, and then takes the first step that is wanted
 * and whose preconditions hold now. It has no script and no timers of its own: only commands have
 * deadlines, and a wait ends when the state changes. Whatever goes wrong on the way changes the
 * goal or a record of the ledger, and the same tables lead on from there.
 *
 * - reasons.c: why a service needs another goal. The first reason that applies wins.
 * - holds.c: what keeps it from getting one, also if an operator asks.
 * - goals.c: applies those two tables.
 * - move_steps.c: the steps towards a goal.
 * - restarts.c: the steps of a restart, which changes no goal.
 * - order.c: what the ties between services mean for all of these.
 *
 * These functions change nothing, so the same ones decide, explain and forecast. */
#ifndef CORE_PLAN_PLAN_H
#define CORE_PLAN_PLAN_H

#include "orchestrator/core/ledger/steps.h"
#include "orchestrator/core/life_cycle.h"

/* It has the steps of the planner accepted by the ledger, within the entry that has caused them. */
extern const struct life_cycle plan_life_cycle;

/* These return the next step for a service without an open goal, for one with it, and for a member.
 * With ACTION_NONE, the decision says what is awaited, and when to look again. */
enum action plan_goal(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d);
enum action plan_move(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d);
enum action plan_restart(const struct core *core, int32_t member, struct decision *d);

/* Works like decide_member, and also respects the order of services. */
void plan_decide_restart(const struct core *core, int32_t member, struct rule_trace *trace,
                         struct decision *d);

/* Does that order forbid the restart of this member now? Then this settles the decision. */
bool plan_holds_restart(const struct core *core, int32_t member, bool is_requested,
                        struct rule_trace *trace, struct decision *d);

#endif
