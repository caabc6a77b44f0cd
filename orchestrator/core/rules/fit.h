/* Who is fit to take over a service, and who is the best of them; core_is_fit is in core.h. */
#ifndef CORE_RULES_FIT_H
#define CORE_RULES_FIT_H

#include "orchestrator/core/core.h"

struct decision;

enum { REMEMBERED_MS = 600000 }; /* A member that has failed is chosen last for so long. */

/* Does nothing speak against a fit member? One whose node says that it, or what would come along,
 * could not take over, or that could not a moment ago, comes after all others. */
bool fit_is_ready(const struct core *core, int32_t member);
bool fit_is_prepared(const struct core *core, int32_t member); /* whatever has failed earlier */

/* Should its checks say whether it works, but do not? It is then fit only by rule 43. */
bool fit_is_unmeasured(const struct core *core, int32_t member);

/* Could what is down on its active member begin there once more? Like core_is_fit, but for what its
 * own checks say. */
bool fit_is_again(const struct core *core, int32_t member);

/* Could a move be undone by a start there? Maintenance and its stopped instance do not forbid that.
 */
bool fit_can_return(const struct core *core, int32_t member);

/* Do the capacity of its node and `apart` allow it there? `reason` may be NULL. */
bool fit_has_room(const struct core *core, int32_t member, char *reason);

/* Writes why each member but `except` is not fit. */
const char *fit_explain_none(const struct core *core, const struct service *s, int32_t except,
                             char text[LINE_SIZE]);

/* Returns the fit member with the highest priority (the first of equals), without `except`, or
 * NONE. Members in the site of the service come first. */
int32_t fit_best(const struct core *core, int32_t service, int32_t except);

/* Does the same with a preference for this site, or for none. */
int32_t fit_best_near(const struct core *core, int32_t service, int32_t except, uint8_t site);

/* Like fit_best without the active member, for a service that has failed. While the best one is in
 * a site to which it may not move, one of its own site is chosen, although that is not ready. */
int32_t fit_best_allowed(const struct core *core, int32_t service, enum rule cause,
                         struct decision *d);

/* Returns the ready member for an address that its holder does not announce (rule 54), or NONE. */
int32_t fit_best_announcer(const struct core *core, const struct vip *vip);

/* What a node says about its members: could they take over? */
void fit_apply_ready(struct core *core, const struct fact *f, struct effects *effects);

/* When time alone may change whether a member of this service is fit; NEVER_MS if it cannot. */
int64_t fit_again_ms(const struct core *core, int32_t service);

/* Until when a service without an active member waits for the first results of its members. */
int64_t fit_waiting_end_ms(const struct core *core, const struct service *s);

/* Updates member.had_peer. That changes only for members with results, whose fitness it does not
 * affect. */
void fit_note_peers(struct core *core, const struct service *service);

/* Returns when it or a follower has failed on its node within REMEMBERED_MS, or 0. */
int64_t fit_recent_failure_ms(const struct core *core, int32_t member);

/* Returns until when rule 38 or 42 avoids this member, or 0. */
int64_t fit_left_until_ms(const struct core *core, int32_t member);

/* Returns the failed member that the service has left for one that is still not measured, or NONE.
 */
int32_t fit_find_origin(const struct core *core, const struct service *service);

#endif
