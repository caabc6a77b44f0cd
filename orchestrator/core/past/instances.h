/* Rules 48 and 49: what follows from the findings of recovery/probe.h. */
#ifndef CORE_PAST_INSTANCES_H
#define CORE_PAST_INSTANCES_H

#include "orchestrator/core/past/past.h"

/* May a service without an active member be running? */
bool instances_may_exist(const struct core *core, const struct service *s);

/* Settles the decision if the service has to wait for probes or a person, or is to be adopted. */
bool instances_decide(const struct core *core, int32_t service, struct rule_trace *trace,
                      struct decision *d);

/* Call this when the service gets an active member. In mode observe it reports the other ones. */
void instances_note_placement(struct core *core, int32_t service, struct effects *effects);

/* Orders the stop of this standby if it may be active. Returns false while any stop there has to
 * wait for those of services that require this one. */
bool instances_prepare_stop(struct core *core, int32_t member);

/* Returns true, with the reason, if the requested move could start a second instance. */
bool instances_refuse_move(struct core *core, int32_t target, const struct fact *request,
                           bool is_declared, char reply[LINE_SIZE], struct effects *effects);

/* Does its active member have an address of the service that Ephor has not added? */
bool instances_is_pinned(const struct core *core, const struct service *s);

#endif
