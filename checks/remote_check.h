/* Remote checks, which run on the node itself: the checker's side. The actor runs them over its SSH
 * sessions. A checker can only name a check of the policy; the actor takes the command from its own
 * copy. */
#ifndef CHECKS_REMOTE_CHECK_H
#define CHECKS_REMOTE_CHECK_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/link.h"

struct observation;
struct remote_checks;

/* NULL: out of memory. */
struct remote_checks *remote_checks_new(void);
void remote_checks_free(
    struct remote_checks *remote_checks); /* nothing may run any more; NULL is fine */

/* The way to the actor (borrowed); NULL: it is lost, and so is what was under way. Without one new
 * remote checks wait for a while. */
void remote_checks_set_link(struct remote_checks *remote_checks, struct link *link);

/* The same for the monitor (actor/monitored_hosts.h). A new one repeats what was under way. */
void remote_checks_set_monitor(struct remote_checks *remote_checks, struct link *link);

/* Checks that are under way are repeated if the other process has their node now. */
void remote_checks_route(struct remote_checks *remote_checks, const Ephor__CheckRoutes *routes);

/* What the actor brought back. */
void remote_checks_take(struct remote_checks *remote_checks, const Ephor__RemoteCheckDone *done);

/* Judges an answer that the caller has fetched itself. */
void remote_check_judge(const Ephor__Check *check, const Ephor__RemoteCheckDone *done,
                        struct observation *observation);

#endif
