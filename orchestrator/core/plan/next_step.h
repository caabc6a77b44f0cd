/* The tables of the planner. Each returns the next step of its kind. With ACTION_NONE, the decision
 * says what is awaited, and when to look again. */
#ifndef CORE_PLAN_NEXT_STEP_H
#define CORE_PLAN_NEXT_STEP_H

#include "orchestrator/core/ledger/steps.h"

enum { QUICK_START_MS = 4000 }; /* Addresses wait so long for a start if another member works. */

/* These are for a service without an open goal, and for one with it. */
enum action plan_goal(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d);
enum action plan_move(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d);

/* These are for an active/active service, and for one whose active member lacks an address. */
enum action plan_spread(const struct core *core, int32_t service, struct rule_trace *trace,
                        struct decision *d, int32_t *vip);
enum action plan_stray_address(const struct core *core, int32_t service, struct decision *d,
                               int32_t *vip);

enum action plan_restart(const struct core *core, int32_t member, struct decision *d);

/* Returns false unless the member has an instance in the wrong place, which can be stopped now. */
bool plan_stray(const struct core *core, int32_t member, struct decision *d, enum action *action);

/* Returns false if the instance has no reason to be stopped or started as part of a clone. */
bool plan_clone(const struct core *core, int32_t member, struct decision *d, enum action *action);

/* Is it this outdated instance's turn? Changed requirements go first, and a clone keeps one. */
bool plan_may_renew(const struct core *core, int32_t member, struct decision *d);

/* Works like decide_member, and also respects the order of services. */
void plan_decide_restart(const struct core *core, int32_t member, struct rule_trace *trace,
                         struct decision *d);

/* Does that order forbid the restart of this member now? Then this settles the decision. */
bool plan_holds_restart(const struct core *core, int32_t member, bool is_requested,
                        struct rule_trace *trace, struct decision *d);

#endif
