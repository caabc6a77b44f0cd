/* A life cycle keeps the ledger up to date within an entry of the log. That of the released rules
 * (past/) also decides there. From RULES_PLANNER on, decisions come as steps of the planner. */
#ifndef CORE_LIFE_CYCLE_H
#define CORE_LIFE_CYCLE_H

#include "orchestrator/core/rules/rule_trace.h"

struct life_cycle {
    /* Each makes one transition if the state allows one, and returns whether it has. */
    bool (*advance_member)(struct core *core, int32_t member, struct effects *effects);
    bool (*advance_service)(struct core *core, int32_t service, struct effects *effects);

    /* A command or hook of a move has ended. Returns false if no such order is open. */
    bool (*take_outcome)(struct core *core, int32_t service, const struct fact *f,
                         struct effects *effects);
    void (*end_restart)(struct core *core, int32_t member, const struct fact *f,
                        struct effects *effects);
    /* The target of the open move cannot have its addresses. */
    void (*give_up)(struct core *core, int32_t service, const char *why, struct effects *effects);

    /* Operators ask for a move to this member, or for its restart. `d` learns why not. */
    bool (*holds_request)(const struct core *core, const struct fact *f, int32_t member,
                          struct decision *d);
    void (*begin_move)(struct core *core, int32_t service, int32_t target, enum rule cause,
                       const char *why, struct effects *effects);
    void (*begin_restart)(struct core *core, int32_t member);
};

const struct life_cycle *life_cycle_of(const struct core *core);

#endif
