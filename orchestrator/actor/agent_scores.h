/* The monitors of promotable agents report their scores, and the leader logs those that change. See
 * actions/scripts/agent.sh for the node's side, and core/replication/scores.h for the rule. */
#ifndef ACTOR_AGENT_SCORES_H
#define ACTOR_AGENT_SCORES_H

#include "orchestrator/actor/node.h"

/* Precedes the request for a monitor. Returns false if the channel is full. */
bool agent_scores_prepare(struct actor_node *node, size_t member);

/* Takes "SCORE COPIES" from that monitor. */
void agent_scores_read(struct actor_node *node, size_t member, const char *text);

/* A command has found the member promoted, and without a current replica. */
void agent_scores_note_sole(struct actor *actor, const struct pending_order *command);

/* Call this after a monitor has ended, which may have shown the role of the member. */
void agent_scores_note_role(struct actor *actor, size_t member);

#endif
