/* The life cycle of rules 14 to 17: each service runs a script of phases, and each member one of
 * steps. Stored logs and controllers of earlier releases depend on its exact results, so nothing in
 * this folder may change what it does; tests/past/ compares it with the releases.
 *
 * This is the only header of the folder that other code may include, and only the core may. */
#ifndef CORE_PAST_PAST_H
#define CORE_PAST_PAST_H

#include "orchestrator/core/rules/rule_trace.h"

/* ---- facts */

/* Carry every restart, move, grant and fence as far as the state allows, and decide anew where
 * nothing is under way. core->index is the id of the orders that this creates. */
void recovery_settle(struct core *core, struct effects *effects);

/* How an order ended. */
void recovery_outcome(struct core *core, const struct fact *fact, struct effects *effects);

/* An operator moves a service. */
void request_failover(struct core *core, const struct fact *fact, struct effects *effects);

/* An operator restarts a member: that on the node of the request, or the active one. */
void restart_request(struct core *core, const struct fact *fact, struct effects *effects);

/* Rule 49: the target becomes the active member without any command. */
void move_adopt(struct core *core, int32_t service, const struct decision *d,
                struct effects *effects);

/* The provider refuses this holder. A drain tries another ready member; all else is undone. */
void way_back_note_refusal(const struct core *core, struct vip *vip);

/* The service is to run there now. */
void unconfirmed_stop_forget(struct core *core, int32_t member);

/* ---- questions */

/* Where should this service be? For a service whose phase is steady. It acts: move the service to
 * target, or with NONE stop it where it is. */
void decide_service(const struct core *core, int32_t service, struct rule_trace *trace,
                    struct decision *decision);

/* May its active member's node neither be asked nor be switched off, so that it has to stay? */
bool decide_is_stuck(const struct core *core, int32_t service);

/* The node on which a failover would skip the stop if a person declared the service stopped: the
 * stop has failed there, or the node can neither be reached nor be switched off. NULL: none. */
const char *decide_skippable_stop(const struct core *core, int32_t service);

/* Returns how much speaks for this member being where the service already is. */
int instances_rank(const struct core *core, int32_t member);

enum rival {
    RIVAL_NONE,
    RIVAL_PASSING, /* A probe or a stop is about to settle it. */
    RIVAL_LASTING,
};

/* May a member be active that is neither the target nor the active one? The worst one settles the
 * decision. */
enum rival instances_find_rival(const struct core *core, int32_t target, struct rule_trace *trace,
                                struct decision *d);

/* Would a restart of this member start or promote the service there? */
bool instances_restart_activates(const struct core *core, int32_t member);

/* Does the service already run on this standby, which is to replace the failed active member? */
bool instances_is_heir(const struct core *core, int32_t member);

/* Returns STATE_OK unless a standby may be active, and Ephor cannot change that. */
enum state instances_problem(const struct core *core, int32_t service, char text[LINE_SIZE]);

/* Returns the service whose restart waits for the stop of this one, or NONE. */
int32_t restart_order_find_waiting(const struct core *core, int32_t service);

/* Do the fields of its move fit together? In a damaged snapshot they may not. */
bool move_is_whole(const struct core *core, const struct service *s);

#endif
