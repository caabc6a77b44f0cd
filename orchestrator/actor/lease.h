/* Leases of addresses, over the lease channel of each node: lease_channel.c (the channel),
 * lease_sender.c (lines to the node), lease_reply.c (lines of the node), lease_expiry.c (when
 * leases have ended), lease_short.h (the fast profile), announce_address.c (of addresses, to their
 * links). */
#ifndef ACTOR_LEASE_H
#define ACTOR_LEASE_H

#include "orchestrator/actor/node.h"

struct grant { /* when the lease that hold lines gave this address has certainly ended */
    struct grant *next;
    char node[NAME_SIZE];
    char address[ADDRESS_SIZE + INTERFACE_SIZE];
    int64_t end_ms;    /* the latest of all lines: each may have been the last to arrive */
    bool is_confirmed; /* by the node: what leaders before this one promised is over */
};

/* ---- lease_channel.c: of a ready session; check ends what is silent, and releases whose time is
 * over. */
bool lease_channel_open(struct actor_node *node);
/* Replaces watch.sh by the lease loop, in the same session, if the node needs that now. */
void lease_channel_upgrade(struct actor_node *node);
void lease_channel_check(struct actor *actor);

/* Report the releases whose leases have ended. Returns when the next one does, or INT64_MAX. */
int64_t leases_report_ended(struct actor *actor);

/* ---- lease_sender.c */
/* ask: for the time there, which needs no authority; first, if what was heard last is too old to
 * date a lease. beat: a hold line if we may, a question otherwise; arm: the next one, by its phase.
 * resume: our leadership was confirmed, or an heir is prepared, for which lines may have waited. */
bool lease_sender_introduce(struct actor_node *node); /* the first lines on a channel */
void lease_sender_ask(struct actor_node *node);
void lease_sender_ask_first(struct actor_node *node);
void lease_sender_arm(struct actor_node *node);
void lease_sender_beat(struct actor_node *node);
void lease_sender_beat_all(struct actor *actor); /* something is new for many of them */
void lease_sender_resume(struct actor *actor);
void lease_sender_lengthen(struct actor *actor); /* short leases that may not be used any more */
void lease_sender_doubt(struct actor_node *node, bool is_doubted);
/* Tells the nodes that are shutting down whether they have to wait. */
void lease_sender_answer_leaving(struct actor *actor, const Ephor__Lead *lead);
void lease_sender_pause(struct actor_node *node, bool is_paused); /* It needs ephor-node. */
bool lease_sender_is_silent(const struct actor_node *node);       /* for too long */
bool node_takes_address(const struct actor_node *node);           /* does it take one now? */
bool lease_can_repeat(const struct actor_node *node); /* Does it know the line "repeat"? */

/* ---- lease_reply.c */
void lease_reply_parse(struct actor_node *node, const char *line);

/* HOLD, RELEASE: the node's part is done, with this result. */
struct outcomes;
void lease_reply_done(struct outcomes *outcomes, struct pending_order *pending,
                      Ephor__Result result);

/* ---- lease_expiry.c, the ends of leases (WAIT-OUT) */
/* A line is about to promise one for so long; the node did as it was told, so that what it was told
 * before does not count any more, and no line under way promises more than the order's own lease.
 */
void leases_promise(struct actor_node *node, const struct pending_order *pending,
                    uint32_t lease_ms);
void leases_confirm(struct actor_node *node, const struct pending_order *pending);
bool leases_were_promised(const struct actor_node *node, const char *address); /* by this leader */
int64_t leases_end_ms(const struct pending_order *release); /* INT64_MAX: not by time alone */
void leases_close(struct actor *actor);

/* ---- announce_address.c */
void announce_now(struct actor_node *node, struct pending_order *pending);
void announce_missed(struct pending_order *pending, bool is_missed); /* as the order says now */

/* The node is back. If it stood still, it answered for what it had held when it woke. */
void announce_returned(const struct actor_node *node, bool was_away);
void announce_changed_link(const struct actor_node *node); /* Its carrier or its MAC is new. */
void announce_again(const struct actor *actor); /* Another history has announced them, too. */

#endif
