/* Rules 48 and 49: what follows from the findings of recovery/probe.h. */
#ifndef CORE_RECOVERY_INSTANCES_H
#define CORE_RECOVERY_INSTANCES_H

#include "orchestrator/core/rules/rule_trace.h"

/* May a service without an active member be running? */
bool instances_may_exist(const struct core *core, const struct service *s);

/* Settles the decision if the service has to wait for probes or a person, or is to be adopted. */
bool instances_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d);

/* Call this when the service gets an active member. In mode observe it reports the other ones. */
void instances_note_placement(struct core *core, int32_t service, struct effects *effects);

/* Makes the stop of this standby due if it may be active. */
void instances_prepare_stop(struct core *core, int32_t member);

/* Is this standby about to be stopped, or being probed for that? */
bool instances_is_stray(const struct core *core, int32_t member);

/* Can Ephor still probe or stop it? */
bool instances_is_in_hand(const struct core *core, int32_t member);

/* A boot concerns all services of a node at once, so rule 33 applies. A move has had its turn. */
bool instances_stop_takes_turn(const struct core *core, int32_t member);

/* Returns true, with the reason, if the requested move could start a second instance. */
bool instances_refuse_move(struct core *core, int32_t target, const struct fact *request,
                           bool is_declared, char reply[LINE_SIZE], struct effects *effects);

/* Does its active member have an address of the service that Ephor has not added? */
bool instances_is_pinned(const struct core *core, const struct service *s);

/* Returns how much speaks for this member being where the service already is. */
int instances_rank(const struct core *core, int32_t member);

enum rival {
    RIVAL_NONE,
    RIVAL_PASSING, /* A probe or a stop is about to settle it. */
    RIVAL_LASTING,
};

bool instances_is_rival(const struct core *core, int32_t member);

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

#endif
