/* The role of this controller in a pair, as operators see it. */
#include "orchestrator/consensus/roster.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/pair/pair.h"

static const char *explain_giving_way(const struct quorum *q)
{
    const Ephor__Reach *reach = q->pair.beacons.own_reach;
    if (reach != NULL && !reach->reachable)
        return "it cannot log in to its own machine: check sshd and the firewall here";
    if (reach != NULL && reach->n_unlinked > 0)
        return "the interface of an address has no carrier or no network here";
    return q->connectivity.canaries > 0 && q->connectivity.canaries_up == 0
               ? "no canary answers it: check the firewall and the network here"
               : "the other machine can do more for the services";
}

/* Returns why this controller may not even extend leases, or NULL. */
static const char *find_inability(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    if (!q->is_storage_ok || q->resignation.has_given_up)
        return "its disk does not work";
    if (q->pair.beacons.gives_way)
        return explain_giving_way(q);
    if (pair_beacons_are_used(q) && q->pair.beacons.view.outranked_ms != 0)
        return "the other controller goes on alone";
    if (cluster_is_alone(q) || (q->leader != 0 && roster_voters(m) > 1 && !q->pair.is_leaderless))
        return NULL;
    if (!roster_is_pair_for(m, q->controller))
        return "it has no vote until it has caught up with the other controller";
    return pair_extend_until_ms(q, q->fresh_ms) > now_mono_ms()
               ? NULL
               : "it has lost the gateway as well as the other controller; if that machine is off, "
                 "'ephorctl cluster takeover' helps";
}

void pair_feed_role(const struct quorum *q, Ephor__FeedState *feed)
{
    const char *inability = find_inability(q);
    feed->pair_role_reason = (char *)(uintptr_t)(inability != NULL ? inability : "");
    feed->pair_role = (char *)(uintptr_t)(inability != NULL       ? "watcher"
                                          : cluster_is_alone(q)   ? "sole voter"
                                          : q->pair.is_leaderless ? "keeper"
                                                                  : "partner");
}
