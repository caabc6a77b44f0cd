/* The cluster as the status process shows it: members, links, progress, who was refused. */
#include "orchestrator/base/contract.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/quorum/connectivity_report.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { SILENT_ELECTIONS = 6 };

static Ephor__Certificate *new_certificate(void)
{
    Ephor__Certificate *to = malloc(sizeof(*to));
    PRE(to != NULL);
    ephor__certificate__init(to);
    return to;
}

static Ephor__Certificate *feed_certificate(const struct mesh_certificate *shown)
{
    if (shown == NULL)
        return NULL;
    Ephor__Certificate *to = new_certificate();
    to->expires_s = shown->expires_wall_s;
    to->ca.data = (uint8_t *)(uintptr_t)shown->ca;
    to->ca.len = sizeof(shown->ca);
    return to;
}

/* Returns the sole voter that withholds its log from this controller, or 0. */
static uint32_t find_left_out_by(const struct quorum *q, const struct engine_status *status)
{
    bool is_recent = now_mono_ms() - q->left_out.told_ms <= SILENT_ELECTIONS * q->fresh_ms;
    bool has_leader =
        q->is_leading || (status->leader != 0 && status->contact_ms >= q->left_out.told_ms);
    return is_recent && !has_leader ? q->left_out.by : 0;
}

/* The kernel keeps the links of a controller that hangs or has lost its disk. A candidate asks all
 * voters regularly, and a sole voter would send heartbeats. */
static bool is_silent(const struct quorum *q, const Ephor__ClusterMember *member)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    bool expects = strstr(status.role, "candidate") != NULL || q->pair.is_leaderless ||
                   roster_voters(engine_members(q->engine)) == 1;
    return expects && status.leader == 0 && status.external == NULL && q->is_storage_ok &&
           member->id != find_left_out_by(q, &status) &&
           member->kind != EPHOR__MEMBER_KIND__LEARNER && member->seat <= CONTROLLERS_MAX &&
           now_mono_ms() - q->heard_ms[member->seat] > SILENT_ELECTIONS * q->fresh_ms;
}

static Ephor__FeedPeer *feed_peer(const struct quorum *q, const Ephor__ClusterMember *member)
{
    Ephor__FeedPeer *to = malloc(sizeof(*to));
    struct engine_peer peer;
    const char *text = "";
    PRE(to != NULL);
    ephor__feed_peer__init(to);
    to->id = member->id;
    to->connected = q->mesh != NULL && mesh_is_connected(q->mesh, member->id, &text);
    if (to->connected && is_silent(q, member)) {
        to->connected = false;
        text = "no answer: it hangs, or its disk fails";
    }
    to->text = strdup(text);
    to->answered_ms = -1;
    if (q->mesh != NULL) {
        to->certificate = feed_certificate(mesh_certificate(q->mesh, member->id));
        to->version = (char *)(uintptr_t)mesh_version(q->mesh, member->id);
    }
    if (!engine_peer(q->engine, member->id, &peer))
        return to;
    to->match_index = peer.match_index;
    to->snapshotting = peer.is_snapshotting;
    if (peer.answered_ms > 0)
        to->answered_ms = now_mono_ms() - peer.answered_ms;
    return to;
}

static void add_count(Ephor__FeedState *feed, const char *reason, uint64_t count)
{
    Ephor__LinkCount *to = malloc(sizeof(*to));
    PRE(to != NULL);
    ephor__link_count__init(to);
    to->reason = (char *)(uintptr_t)reason;
    to->count = count;
    feed->refused[feed->n_refused++] = to;
}

static void feed_counts(const struct quorum *q, Ephor__FeedState *feed)
{
    struct tls_server_counts counts = mesh_counts(q->mesh);
    feed->refused = calloc(8, sizeof(feed->refused[0]));
    PRE(feed->refused != NULL);
    add_count(feed, "stranger", counts.strangers);
    add_count(feed, "bad_certificate", counts.bad_certificates);
    add_count(feed, "bad_protocol", counts.bad_protocols);
    add_count(feed, "garbage", counts.garbage);
    add_count(feed, "timeout", counts.timeouts);
    add_count(feed, "flood", counts.floods);
    add_count(feed, "too_many", counts.too_many);
}

#define NO_CANARY                                                                           \
    "no canary answers, so this controller cannot distinguish the loss of its own network " \
    "from that of another node, and services do not leave a disconnected node: set "        \
    "local.canaries"

/* With other engines, and for a controller that is no node, losing the network has other signs. */
static bool lacks_canary(const struct quorum *q, const struct engine_status *status)
{
    return status->external != NULL && strcmp(status->external, "disk") == 0 &&
           connectivity_lacks_canary(&q->connectivity) && !cluster_is_alone(q) &&
           q->machine.core != NULL && connectivity_report_find_own_node(q) != NONE;
}

void cluster_feed(const struct quorum *q, Ephor__FeedState *feed)
{
    const Ephor__Membership *members = engine_members(q->engine);
    struct engine_status status;
    engine_status(q->engine, &status);
    feed->leader = status.leader;
    feed->role = (char *)(uintptr_t)status.role;
    feed->term = status.term;
    feed->first_index = status.first_index;
    feed->last_index = status.last_index;
    feed->snapshot_index = status.snapshot_index;
    feed->lost_index = status.lost_index;
    if (status.external != NULL)
        feed->engine = (char *)(uintptr_t)status.external;
    if (status.warning != NULL && status.warning[0] != '\0')
        feed->engine_warning = (char *)(uintptr_t)status.warning;
    else if (lacks_canary(q, &status))
        feed->engine_warning = (char *)(uintptr_t)NO_CANARY;
    else if (q->pair.warning[0] != '\0')
        feed->engine_warning = (char *)(uintptr_t)q->pair.warning;
    else if (pair_beacons_describe_block(q) != NULL)
        feed->engine_warning = (char *)(uintptr_t)pair_beacons_describe_block(q);
    feed->hears_partner = pair_beacons_describe_block(q) != NULL;
    if (status.unused != NULL)
        feed->unused_engine = (char *)(uintptr_t)status.unused;
    feed->members = (Ephor__Membership *)(uintptr_t)members;
    feed->hosts = roll_work_describe_cluster(q);
    int64_t since_ms = engine_fresh_since(q->engine);
    feed->fresh_ms = since_ms > 0 ? now_mono_ms() - since_ms : -1;
    feed->peers = calloc(members->n_members + 1, sizeof(feed->peers[0]));
    PRE(feed->peers != NULL);
    for (size_t i = 0; i < members->n_members; i++) {
        if (members->members[i]->id != q->controller)
            feed->peers[feed->n_peers++] = feed_peer(q, members->members[i]);
    }
    self_test_feed(q, feed);
    if (q->mesh == NULL)
        return;
    takeover_feed(q, feed);
    pair_feed_role(q, feed);
    feed->left_out_by = find_left_out_by(q, &status);
    feed->awaited_partner = feed->left_out_by != 0 ? q->left_out.partner : votes_find_awaited(q);
    feed_counts(q, feed);
    observers_feed(q->observers, feed);
    feed->certificate = new_certificate();
    certificate_feed(&q->certificate, feed->certificate);
}

void cluster_feed_free(Ephor__FeedState *feed)
{
    for (size_t i = 0; i < feed->n_peers; i++) {
        free(feed->peers[i]->text);
        free(feed->peers[i]->certificate);
        free(feed->peers[i]);
    }
    for (size_t i = 0; i < feed->n_refused; i++)
        free(feed->refused[i]);
    observers_feed_free(feed);
    ephor__roll_cluster__free_unpacked(feed->hosts, NULL);
    free(feed->certificate);
    free(feed->peers);
    free(feed->self_tests);
    free(feed->refused);
}
