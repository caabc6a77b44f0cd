/* Does a node, member or service serve its clients? Rules, availability, problems and reports all
 * ask here. Whether a person has to look is another question, which the state of a check answers:
 * a certificate that expires tomorrow is critical, and its server serves. */
#ifndef CORE_VERDICTS_HEALTH_H
#define CORE_VERDICTS_HEALTH_H

#include "orchestrator/core/core.h"

enum serving { SERVING_YES, SERVING_PARTLY, SERVING_UNMEASURED, SERVING_NO }; /* from the best */

struct health {
    enum serving serving;
    uint8_t failing_percent; /* of SERVING_PARTLY */
    bool is_twice;           /* Clients are served, but a second instance endangers the data. */
    int32_t check;           /* It is the evidence; NONE if all is well, or if no check says so. */
};

struct health health_of_check(const struct core *core, int32_t check);
struct health health_of_node(const struct core *core, int32_t node);
struct health health_of_member(const struct core *core, int32_t member);
struct health health_of_service(const struct core *core, int32_t service);

static inline bool health_serves(struct health health)
{
    return health.serving == SERVING_YES || health.serving == SERVING_PARTLY;
}

bool health_has_passing_check(const struct core *core, const struct member *m);

/* Do all its requests pass, and does one of them ask for more than a connection? */
bool health_answers_clients(const struct core *core, const struct member *m);

/* Returns the state that users see of an object with this health and verdict. */
static inline enum state health_state(struct health health, enum state verdict)
{
    if (health.serving == SERVING_NO || health.is_twice)
        return STATE_CRITICAL;
    if (verdict == STATE_CRITICAL) /* Ephor may act on it, but clients are served. */
        return STATE_WARNING;
    return health.serving == SERVING_PARTLY && verdict == STATE_OK ? STATE_WARNING : verdict;
}

/* The same for its history, in which only the time without any measurement is unknown. */
static inline enum state health_recorded_state(struct health health, enum state verdict)
{
    bool is_measured = verdict == STATE_UNKNOWN && health_serves(health);
    return health_state(health, is_measured ? STATE_WARNING : verdict);
}

/* Do just enough controllers see this check fail for a majority, including this one, although it
 * has not failed for long enough to count? Only a check that speaks for clients can. */
bool health_has_bare_blip(const struct core *core, int32_t check, uint32_t seat);

/* Returns a check which shows that clients cannot use this address, or NONE. */
int32_t health_find_failed_vip_check(const struct core *core, const struct vip *vip);

/* A node is silent if no controller can log in, and one of its own checks or all checks on it get
 * no answer. Checks without `failover` count, too, so silence alone must not start an action.
 * verdict.c stores the result of health_judge_silence, and everything else asks health_is_silent.
 */
bool health_is_silent(const struct core *core, int32_t node);
bool health_judge_silence(const struct core *core, int32_t node);

/* Returns a check of the node itself that gets no answer, or NONE. A filtered port of a node that
 * answers pings does not count. */
int32_t health_find_lost_check(const struct core *core, int32_t node);

/* It had a verdict before all controllers restarted, and has had no result since. */
static inline bool check_has_lost_result(const struct check *check)
{
    return !check->is_known && check->told != STATE_UNKNOWN;
}

/* Is there no sign of life, while results are missing? A restarted controller has forgotten its
 * opinions, which does not bring a node back. */
bool health_awaits_results(const struct core *core, int32_t node);

/* The uptime of a host is also that of the site or server which its own checks ask. */
enum state health_uptime_state(const struct core *core, int32_t node);

/* Do the checks of its node make this member count as failed? If there is no better place to go to,
 * they must not keep it from serving or from being repaired. */
bool health_node_condemns(const struct core *core, int32_t member);

/* Counts the members to which a service could go from a node whose checks fail, up to `most`. */
uint32_t health_count_places(const struct core *core, const struct service *s, uint32_t most);

#endif
