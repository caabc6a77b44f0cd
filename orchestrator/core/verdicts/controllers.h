/* The list of controllers: which controllers there are, which of them have come forward, and whose
 * opinions count. What the log's membership says comes in as a fact of the leader; that a
 * controller is there, as a fact of its own. */
#ifndef CORE_VERDICTS_CONTROLLERS_H
#define CORE_VERDICTS_CONTROLLERS_H

#include "orchestrator/core/core.h"

void controllers_apply(struct core *core, const struct fact *fact, struct effects *effects);
void controllers_apply_presence(struct core *core, const struct fact *fact,
                                struct effects *effects);
void controllers_apply_leader(struct core *core, const struct fact *fact, struct effects *effects);
void controllers_apply_connectivity(struct core *core, const struct fact *fact,
                                    struct effects *effects);
void controllers_apply_lag(struct core *core, const struct fact *fact, struct effects *effects);
void controllers_apply_freeze(struct core *core, const struct fact *f, struct effects *effects);
void controllers_apply_reach(struct core *core, const struct fact *fact, struct effects *effects);

/* Is it one of CONTROLLERS_MAX? Says so if not. */
bool controllers_have_seat(uint32_t controller, struct effects *effects);

/* The node on which a controller runs, or NONE. The log has only its name: a copy for a simulation
 * also gets what its address and its boot id reveal (machine/controller_hosts.h). */
int32_t controllers_node(const struct core *core, uint32_t seat);

/* Has the leader lost its network and all other controllers? Only an external engine keeps such a
 * controller in the lead. */
bool controllers_is_leader_isolated(const struct core *core);

/* A voter whose actor can work on every node that the leader's can, and on more; 0: none. */
uint32_t core_better_leader(const struct core *core);

/* Does the controller on `seat` reach each node that the other one reaches? */
bool core_reaches_all_of(const struct core *core, uint32_t seat, uint32_t other);

/* On how many nodes can this controller's actor work? */
uint32_t controllers_nodes_reached(const struct core *core, uint32_t seat);

/* The reach of a monitored host may be half a minute old, so it proves nothing about others. */
static inline bool core_has_prompt_reach(const struct core *core, const struct node *node)
{
    return !node->is_monitored || core->rules < RULES_MONITOR;
}

/* The voter that reaches most nodes, apart from the leader. 0: one is as good as another. */
uint32_t controllers_successor(const struct core *core);

/* The name of a seat, for the journal: into text if it is not known. */
const char *controllers_name(const struct core *core, uint32_t seat, char text[NAME_SIZE]);

/* The seat that would lead after those in `failed_seats` (bits 1 to 9) have failed. Returns 0 if no
 * quorum would be left; one controller is enough with an external engine or a tie-breaker. */
uint32_t controllers_elect(const struct core *core, uint32_t failed_seats, bool is_one_enough);

/* A controller whose orderly stop leaves no leader asks for long leases. They are granted until it
 * is back, or until a leader finds it absent. Returns 0 if none has asked. */
uint32_t controllers_stop_lease_ms(const struct core *core);

/* Since when is this node unreachable? A leader that has just started has not tried it yet. */
int64_t controllers_lost_node_ms(const struct core *core, const struct node *node);

#endif
