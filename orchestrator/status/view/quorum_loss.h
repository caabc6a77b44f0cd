/* What follows when no controller leads, as one of them can know it: the state of the log is frozen
 * then and still reports services as up whose addresses have ended with their leases. The others
 * may have a leader that this one cannot reach. */
#ifndef STATUS_VIEW_QUORUM_LOSS_H
#define STATUS_VIEW_QUORUM_LOSS_H

#include "orchestrator/diagnosis/diagnose.h"
#include "orchestrator/status/view/feed.h"

struct quorum_loss {
    bool is_lost;     /* no leader is known here, for longer than an election takes */
    bool is_kept;     /* This controller of a pair extends all leases meanwhile. */
    bool is_repaired; /* It also restores addresses and restarts services in place. */
    int64_t for_ms;   /* since then */
    uint32_t voters, reached, needed; /* controllers that vote; reached: with this one */
};

/* Does the cluster continue without this controller? Then no quorum is lost. */
bool quorum_loss_is_removed(const struct feed *feed);

void quorum_loss_read(const struct feed *feed, struct quorum_loss *loss);

/* Are too few controllers reached to elect a leader? */
bool quorum_loss_is_short(const struct quorum_loss *loss);

/* Which controllers are missing and since when, and what to do; kind NONE: there is a leader. */
void quorum_loss_diagnose(const struct feed *feed, const struct quorum_loss *loss,
                          struct diagnosis *diagnosis);

/* How long after the loss the last lease of the leader has ended, and whether that time is over. */
int64_t quorum_loss_lease_end_ms(const struct vip *vip);
bool quorum_loss_ends(const struct quorum_loss *loss, const struct vip *vip);

const Ephor__FeedPeer *quorum_loss_peer(const Ephor__FeedState *state,
                                        uint32_t id); /* NULL: none */

const char *quorum_loss_name(const Ephor__FeedState *state, uint32_t id); /* of a member */

/* Does this controller reach the one of that name? True where it does not know. */
bool quorum_loss_reaches(const struct feed *feed, const char *controller);

/* Appends the member's port to the advice, unless it is reached. Returns whether it has. */
bool quorum_loss_advise_port(const struct feed *feed, const Ephor__ClusterMember *member,
                             struct diagnosis *d);

#endif
