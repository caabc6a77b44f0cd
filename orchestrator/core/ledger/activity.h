/* What is under way with a service, and when it is to be looked at again. */
#ifndef CORE_LEDGER_ACTIVITY_H
#define CORE_LEDGER_ACTIVITY_H

#include "orchestrator/core/core.h"

/* Do all its moves run commands on nodes? */
bool activity_moves_by_command(const struct service *service);

/* Is a planned move under way that only hands addresses over? */
bool activity_is_handover(const struct service *service);

/* Does its move run commands on nodes, and does this member? */
bool activity_is_move_by_command(const struct service *service);
bool activity_is_command(const struct member *member);

/* Does the service run commands now, and does it wait for its turn (rule 33)? */
bool activity_has_commands(const struct core *core, const struct service *service);
bool activity_awaits_turn(const struct core *core, const struct service *service);

/* Does it move, restart a member or run a hook? */
bool activity_is_open(const struct core *core, const struct service *service);

/* The next moment at which time alone goes on with the service; then with its members, too. */
int64_t activity_next_ms(const struct core *core, const struct service *service);
int64_t activity_next_of_all_ms(const struct core *core, const struct service *service);

#endif
