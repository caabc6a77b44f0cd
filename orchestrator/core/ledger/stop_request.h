/* Rule 55: `ephorctl stop` keeps a service stopped until `ephorctl start`.
 *
 * The request is only recorded here. It also covers the followers of that service and all that
 * requires it, directly or not, which `is_stopped` says of each. The planner then stops them in
 * order like any others. Such a service is not down, so it raises no alarm unless its stop fails.
 * That lasts until its next start has succeeded or failed. */
#ifndef CORE_LEDGER_STOP_REQUEST_H
#define CORE_LEDGER_STOP_REQUEST_H

#include "orchestrator/core/rules/rule_trace.h"

/* Without a command, a stop only releases the addresses. */
static inline bool stop_request_has_command(const struct service *s)
{
    return service_has_stop(s) || s->is_clone;
}

/* Returns why Ephor has no means to stop it, or NULL. */
const char *stop_request_find_refusal(const struct service *s);

static inline bool stop_request_is_possible(const struct service *s)
{
    return stop_request_find_refusal(s) == NULL;
}

/* Returns the service whose request keeps this one stopped, which may be itself, or NONE. */
int32_t stop_request_find(const struct core *core, int32_t service);

/* Settles the decision of a stopped service by rule 55. */
void stop_request_explain(const struct core *core, int32_t service, struct rule_trace *trace,
                          struct decision *d);

/* Is it stopped on request, or still starting after that? */
static inline bool stop_request_excuses(const struct core *core, const struct service *s)
{
    return s->is_stopped || core_service_more(core, s)->is_resting;
}

/* Has something else started this member of a stopped service, and does Ephor leave it running? */
bool stop_request_is_defied(const struct core *core, int32_t member);

/* Returns a member on which the requested stop has failed, is defied, or waits for an unreachable
 * node, or NONE. */
int32_t stop_request_find_stuck(const struct core *core, const struct service *s);

static inline bool stop_request_is_stuck(const struct core *core, const struct service *s)
{
    return stop_request_find_stuck(core, s) != NONE;
}

enum stop_stage {
    STOP_STAGE_NONE,
    STOP_STAGE_STOPPING, /* An instance or an address is left. */
    STOP_STAGE_STUCK,
    STOP_STAGE_STOPPED,
    STOP_STAGE_STARTING,
};

enum stop_stage stop_request_stage(const struct core *core, const struct service *s);

/* Takes the state that the service has by its members and addresses, and returns the one to show.
 */
enum state stop_request_review(struct core *core, int32_t service, enum state state);
void stop_request_note_failure(struct core *core, struct service *s);

#endif
