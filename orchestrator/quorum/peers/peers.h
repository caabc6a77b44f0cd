/* The other processes of this ephord: their links (peers.c), and what is sent over them
 * (peers_feeds.c, peers_orders.c). */
#ifndef QUORUM_PEERS_PEERS_H
#define QUORUM_PEERS_PEERS_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct peer;
struct quorum;

void peers_init(struct quorum *quorum);
void peers_close(struct quorum *quorum);
void peers_connect(struct quorum *quorum, Ephor__Role role, uint32_t instance, int fd);
void peers_send_lead(struct quorum *quorum);
void peers_send_new_pauses(struct quorum *q); /* A script may delete an address at once. */
void peers_renew_lead(struct quorum *q);      /* A follower sends it only if it has changed. */
void peers_send_orders(struct quorum *quorum, bool always);
void peers_send_former_agents(struct quorum *quorum); /* with the roles, if there are any */
void peers_send_roles(struct quorum *quorum);         /* to the actor, if they changed */
void peers_send_policy(struct quorum *quorum);        /* to checkers and actor */
void peers_send_graft(struct quorum *q);              /* The same after a change by discovery. */
void peers_send_policy_to(struct quorum *quorum, struct peer *peer);
void peers_send_journal(struct quorum *quorum);    /* to status: its newest lines */
void peers_send_assignment(struct quorum *quorum); /* to checkers: who runs what, if it changed */
void peers_send_verdicts(struct quorum *quorum);   /* to checkers: what the last entry touched */
void peers_send_snapshot(struct quorum *quorum);   /* to status: the whole state */
void peers_send_state(struct quorum *quorum);      /* to status */

/* To status, the newest entry: as its bytes, or as the fact by which the policy in force came. */
void peers_send_fact(struct quorum *quorum, const void *bytes, size_t size);
void peers_send_adopted(struct quorum *quorum, const Ephor__Fact *fact);

/* Carries the answers of the own checkers over to the policy that discovery has just made. */
void peers_renumber_answers(struct quorum *q);

#endif
