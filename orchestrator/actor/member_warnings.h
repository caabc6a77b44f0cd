/* Readiness also finds flaws with which a member may still serve: an address without a route back,
 * a service that needs ip_nonlocal_bind, and an outdated script for a database. They are shown, and
 * decide nothing. The state of BGP comes the same way, for rule 54. The lines are described in
 * actions/scripts/ready.sh. */
#ifndef ACTOR_MEMBER_WARNINGS_H
#define ACTOR_MEMBER_WARNINGS_H

#include "orchestrator/actor/readiness.h"
#include "orchestrator/core/addresses/route_state.h"

/* These three concern the member of the node's open inquiry. The first writes its line "end". */
void member_warning_ask(struct actor_node *node, const Ephor__Service *service, bool has_provider,
                        bool is_replicated, bool asks_bgp, char line[CHANNEL_LINE_MAX]);
void member_warning_read(struct actor_node *node, const char *line); /* It ignores other lines. */
void member_warning_conclude(struct actor_node *node);               /* The node has answered. */

/* The node has given no answer, and this warning stands for it. The state of BGP stays as it was.
 */
void member_warning_replace(struct actor_node *node, const char *text, bool is_certain);

/* Adds a flaw that needs no second inquiry, unless it is "". Call it just before the conclusion. */
void member_warning_add_certain(struct actor_node *node, const char *text);

/* Makes the next inquiry begin soon, because its answer would differ. */
void member_warning_hurry(struct actor_node *node);

/* Returns the message, which borrows its text, or NULL while a warning is not confirmed. */
Ephor__MemberWarning *member_warning_report(const struct finding *finding,
                                            Ephor__MemberWarning *message);

enum bgp_state member_warning_bgp(const struct finding *finding);

#endif
