/* The leader's part in promises between nodes (core/addresses/partners.h). It tells holders whom to
 * ask, and partners what to promise. A release by time waits until one partner has answered a line
 * without that promise, and then for one lease from the last promise that the partner may have
 * given. */
#ifndef ACTOR_LEASE_PROMISES_H
#define ACTOR_LEASE_PROMISES_H

#include "orchestrator/actor/node.h"
#include "orchestrator/base/buf.h"

struct line_peers { /* The nodes that a hold line names, by their numbers in it. */
    const struct actor_node *nodes[PEERS_MAX];
    int count;
};

/* The words of a hold line; actions/scripts/lease.sh has their form. */
void promises_add_peers(const struct actor_node *node, struct line_peers *peers, struct buf *line);
void promises_add_partners(const struct line_peers *peers, const struct pending_order *hold,
                           char *word, size_t size);
void promises_add_promised(const struct line_peers *peers, struct buf *line);

/* The lines of a node. */
void promises_note_answer(struct actor_node *node); /* to its newest hold line */
void promises_read_promised(struct actor_node *node, const char *holder);
void promises_read_keeps(struct actor_node *node, const char *holder);
void promises_read_unheard(struct actor_node *node, char *names);

/* Is it unreachable, with addresses that promises may keep? Then it has to be checked regularly. */
bool promises_may_keep(const struct actor_node *node);
void promises_check_keeping(struct actor_node *node);

void promises_forget_node(const struct actor_node *node); /* It leaves the policy. */

#endif
