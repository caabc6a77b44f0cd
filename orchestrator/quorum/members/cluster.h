/* The cluster as this controller sees it: members, links to them, what operators ask for, and what
 * a leader does by itself: admit a member's storage, and change the votes (votes.h). */
#ifndef QUORUM_MEMBERS_CLUSTER_H
#define QUORUM_MEMBERS_CLUSTER_H

#include "orchestrator/base/err.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/quorum/quorum.h"

#include <stdbool.h>
#include <stdint.h>

/* Open the links that the set-up asks for. The engine must be open. */
int cluster_open(struct quorum *quorum, const Ephor__Setup *setup, struct errbuf *e);
void cluster_close(struct quorum *quorum);
int cluster_listen(struct quorum *quorum, int fd, struct errbuf *e); /* fd is taken */

/* Certificates may be new; or have come of age or to their end (once a second). */
void cluster_reload(struct quorum *quorum, const Ephor__Setup *setup);
void cluster_watch(struct quorum *quorum);

/* The log says who is in the cluster. */
void cluster_on_members(struct quorum *quorum, const Ephor__Membership *members);

/* Passes a message to the engine, unless votes_may_exchange forbids it. */
void cluster_receive_log(struct quorum *quorum, uint32_t from, const uint8_t *bytes, size_t size);

/* A leader's duties; called when something may have come of them, and at each beat. */
void cluster_work(struct quorum *quorum);

/* An operator's request, from the status process or (from > 0) forwarded by another controller. */
void cluster_on_request(struct quorum *quorum, uint32_t from, const Ephor__ClusterRequest *request);

/* Nobody waits any more for a change of the members. */
void cluster_drop_waiting(struct quorum *quorum);

/* The answer to a request, to a controller or (to = 0) to the status process. */
void cluster_reply(struct quorum *quorum, uint32_t to, const Ephor__ClusterReply *reply);

static inline void cluster_answer(struct quorum *q, uint32_t to, uint64_t sequence, bool ok,
                                  const char *text)
{
    Ephor__ClusterReply answer = EPHOR__CLUSTER_REPLY__INIT;
    answer.sequence = sequence;
    answer.ok = ok;
    answer.text = (char *)(uintptr_t)text;
    answer.members = (Ephor__Membership *)(uintptr_t)engine_members(q->engine);
    cluster_reply(q, to, &answer);
}

/* A change has been decided: the next one that somebody waits for, then a leader's own duties. */
void cluster_go_on(struct quorum *quorum);

/* To another controller, beside the log. */
int cluster_talk(struct quorum *quorum, uint32_t to, const Ephor__Talk *talk);

bool cluster_is_alone(const struct quorum *quorum); /* no other voter */
void cluster_count_peers(const struct quorum *quorum, uint32_t *peers, uint32_t *linked);
bool cluster_is_linked(const struct quorum *quorum, uint32_t id);
bool cluster_is_witness(const struct quorum *quorum);
uint32_t cluster_seat_of(const struct quorum *quorum, uint32_t id);    /* 0: no such member */
const char *cluster_name_of(const struct quorum *quorum, uint32_t id); /* "" if unknown */

/* Members, links and counts for the status process; the arrays in `feed` are heap until
 * cluster_feed_free. */
void cluster_feed(const struct quorum *quorum, Ephor__FeedState *feed);
void cluster_feed_free(Ephor__FeedState *feed);

#endif
