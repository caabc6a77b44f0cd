/* One controller of a pair goes on alone, because a person or the tie-breaker says that the other
 * machine is off. The other one stays a member without a vote, and gets its vote back like any
 * learner. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/lineage.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/pair/pair.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <xxhash.h>

struct takeover {
    struct quorum *quorum;
    Ephor__Origin origin;
    bool accepts_loss;
    bool may_be_kept; /* See Membership. */
    bool is_asked;    /* The status process waits for the answer. */
    uint64_t sequence;
    char text[LINE_SIZE];
};

static void on_alone(void *data, int err, uint64_t index)
{
    struct takeover *takeover = data;
    (void)index;
    /* An accepted loss is answered when that is in the log, too. */
    if (takeover->accepts_loss && err != ERR_OK)
        takeover->quorum->pair.request.is_open = false;
    if (takeover->is_asked && (!takeover->accepts_loss || err != ERR_OK))
        cluster_answer(takeover->quorum, 0, takeover->sequence, err == ERR_OK,
                       err == ERR_OK
                           ? takeover->text
                           : "the log could not be written; see 'ephorctl cluster status'");
    free(takeover);
}

/* Version 0.3 would change the voters without a new generation, and hold no data. */
static bool has_rules(const struct quorum *q)
{
    const struct core *core = quorum_newest(q)->core;
    return engine_members(q->engine)->n_generations > 0 ||
           (core != NULL && core->rules >= RULES_ALONE);
}

/* The run is random, and a storage that fails can bring the same place in the log back. */
void takeover_stamp(const struct quorum *q, Ephor__Membership *m, Ephor__Origin origin)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    const uint64_t unique[] = {q->proposals.run, status.last_index, (uint64_t)now_mono_ms()};
    if (has_rules(q))
        lineage_continue(m, engine_members(q->engine), XXH3_64bits(unique, sizeof(unique)) | 1,
                         origin, status.commit_index + 1);
}

/* A learner needs a partner that went on without it: one that is joining has never had a vote. */
static bool is_one_of_two(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    return roster_partner(m, q->controller) != NULL && !cluster_is_alone(q) &&
           (roster_voters(m) == 2 || m->alone_wall_ms != 0);
}

bool takeover_has_data(const struct core *core)
{
    return core == NULL || parting_concerns_data(core);
}

static bool go_alone(struct quorum *q, struct takeover how, const char *why)
{
    bool is_stale = how.origin == EPHOR__ORIGIN__ORIGIN_STALE;
    if (!is_one_of_two(q) || q->resignation.has_given_up || q->pair.rival_term != 0 ||
        (is_stale && !has_rules(q)))
        return false;
    struct takeover *takeover = malloc(sizeof(*takeover));
    Ephor__Membership *m = message_copy(engine_members(q->engine));
    PRE(takeover != NULL);
    *takeover = how;
    takeover->quorum = q;
    text_format(takeover->text, sizeof(takeover->text),
                "%s goes on alone; %s rejoins by itself when it is back%s", q->controller_name,
                roster_partner(m, q->controller)->name,
                is_stale && !how.accepts_loss && takeover_has_data(quorum_newest(q)->core)
                    ? "; it may know of newer data, so services with data wait for it, or for "
                      "'ephorctl cluster takeover --accept-loss'"
                    : "");
    roster_leave_alone(m, q->controller, now_wall_ms());
    m->may_be_kept = how.may_be_kept;
    takeover_stamp(q, m, how.origin);
    bool has_begun = engine_go_alone(q->engine, m, on_alone, takeover);
    if (has_begun)
        log_warning("pair", "%s: %s", why, takeover->text);
    else
        free(takeover);
    ephor__membership__free_unpacked(m, NULL);
    return has_begun;
}

/* ---------------------------------------------------------------- by a person */

/* A learner never campaigns, so it remembers a leader that is long gone. */
static bool has_leader(const struct quorum *q, const struct engine_status *status)
{
    bool is_learner = engine_members(q->engine)->alone_wall_ms != 0 && !cluster_is_alone(q);
    return status->leader != 0 &&
           !(is_learner && now_mono_ms() - status->contact_ms >= 2 * q->fresh_ms);
}

const char *takeover_find_obstacle(const struct quorum *q)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    int64_t outranked_ms = q->pair.beacons.view.outranked_ms;
    if (outranked_ms != 0 && now_mono_ms() - outranked_ms < 2 * q->fresh_ms)
        return "the other controller runs and goes on alone, so a takeover would change nothing; "
               "restore the connection between the two, or switch that machine off";
    if (has_leader(q, &status))
        return "the cluster has a leader, so there is nothing to take over; to move a service, "
               "use 'ephorctl switchover'";
    if (status.lost_index == 0 && (status.external != NULL || !is_one_of_two(q)))
        return "only a controller of a pair can take over; if a majority is lost for good, see "
               "'ephorctl cluster recover'";
    if (status.lost_index != 0 ||
        (!has_rules(q) && !roster_is_pair_for(engine_members(q->engine), q->controller)))
        return "this controller has not caught up with the other one yet, and lacks decisions; "
               "start that one, or see 'ephorctl cluster recover'";
    return NULL;
}

/* The other one may have gone on alone while this one was off, had no vote, or lacked the gateway.
 */
bool takeover_may_be_stale(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const struct gateway_view *view =
        m->uses_beacons ? &q->pair.beacons.view.gateway : &q->pair.gateway;
    bool had_gap =
        m->gateway[0] != '\0' && gateway_extend_until_ms(view, q->fresh_ms) <= now_mono_ms();
    return has_rules(q) &&
           (!q->pair.fence.has_met || had_gap || !roster_is_pair_for(m, q->controller));
}

void takeover_feed(const struct quorum *q, Ephor__FeedState *feed)
{
    feed->can_take_over = takeover_find_obstacle(q) == NULL;
    feed->takeover_risks_data = feed->can_take_over && takeover_may_be_stale(q) &&
                                takeover_has_data(quorum_newest(q)->core);
}

#define OR_FORCE "; to take over anyway, as for a change of the configuration, add --force"

/* Returns why no client would be served afterwards, or NULL. A third node may always help. */
static const char *find_futility(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__Reach *reach = q->pair.beacons.own_reach;
    const struct core *core = quorum_newest(q)->core;
    if (reach == NULL || core == NULL || core_vip_count(core) == 0)
        return NULL;
    int32_t own = core_find_node(core, reach->node);
    int32_t other = controller_hosts_find_member(core, roster_partner(m, q->controller));
    for (int32_t i = 0; i < core_member_count(core); i++)
        if (core_member(core, i)->node != own && core_member(core, i)->node != other)
            return NULL;
    if (!reach->reachable)
        return "this controller cannot log in to its own machine, so a takeover would serve no "
               "client: repair its sshd, and repeat this a few seconds later" OR_FORCE;
    return reach->n_unlinked < (size_t)core_vip_count(core)
               ? NULL
               : "the interfaces of this machine's addresses have no carrier or no network, so a "
                 "takeover would serve no client: repair that first" OR_FORCE;
}

/* Raft refuses the first attempt if it has heard of a takeover that the log lacks. */
static const char *take_over_by_hand(struct quorum *q, const Ephor__ClusterRequest *r,
                                     bool accepts_loss)
{
    struct takeover how = {.origin = EPHOR__ORIGIN__ORIGIN_CONFIRMED,
                           .accepts_loss = accepts_loss,
                           .is_asked = true,
                           .sequence = r->sequence};
    const char *obstacle = takeover_find_obstacle(q);
    char why[LINE_SIZE];
    text_format(why, sizeof(why), "%s asks for a takeover", r->author);
    if (obstacle == NULL && !r->force)
        obstacle = find_futility(q);
    if (obstacle != NULL || (!takeover_may_be_stale(q) && go_alone(q, how, why)))
        return obstacle;
    how.origin = EPHOR__ORIGIN__ORIGIN_STALE;
    return go_alone(q, how, why) ? NULL
                                 : "the log cannot be written now; see 'ephorctl cluster status'";
}

void takeover_on_request(struct quorum *q, const Ephor__ClusterRequest *r)
{
    struct history_request *request = &q->pair.request;
    struct engine_status status;
    bool clears = r->verb == EPHOR__CLUSTER_VERB__CLUSTER_CLEAR_DROPPED;
    bool needs_fact = (clears || r->accept_loss) && has_rules(q);
    const char *refusal = NULL;
    engine_status(q->engine, &status);
    if (needs_fact && request->is_open)
        refusal = "another such request is in progress; try again in a moment";
    else if (clears && !needs_fact)
        refusal = "dropped decisions are listed only once all controllers have this version";
    else if (!clears && !(needs_fact && has_leader(q, &status)))
        refusal = take_over_by_hand(q, r, needs_fact);
    if (refusal != NULL) {
        cluster_answer(q, 0, r->sequence, false, refusal);
    } else if (needs_fact) {
        *request =
            (struct history_request){.is_open = true, .clears = clears, .sequence = r->sequence};
        text_copy(request->author, sizeof(request->author), r->author);
    }
}

/* ---------------------------------------------------------------- by a tie-breaker */

bool takeover_begin(struct quorum *q, enum takeover_cause cause, const char *why)
{
    Ephor__Origin origin = cause == TAKEOVER_AS_STAND_IN  ? EPHOR__ORIGIN__ORIGIN_STALE
                           : cause == TAKEOVER_BY_GATEWAY ? EPHOR__ORIGIN__ORIGIN_PRESUMED
                                                          : EPHOR__ORIGIN__ORIGIN_CONFIRMED;
    bool may_be_kept =
        cause == TAKEOVER_BY_CONSENT && engine_members(q->engine)->gateway[0] == '\0';
    return go_alone(q, (struct takeover){.origin = origin, .may_be_kept = may_be_kept}, why);
}

static void take_over_by_fence(struct quorum *q)
{
    char why[LINE_SIZE];
    const Ephor__Membership *m = engine_members(q->engine);
    bool is_stale = pair_fence_lacks_vote(m, q->controller);
    if (q->pair.fence.proof[0] == '\0' || !q->pair.is_leaderless ||
        (!roster_is_pair_for(m, q->controller) && !is_stale))
        return;
    text_format(why, sizeof(why), "%s is off", q->pair.fence.node);
    Ephor__Origin origin = is_stale ? EPHOR__ORIGIN__ORIGIN_STALE : EPHOR__ORIGIN__ORIGIN_CONFIRMED;
    go_alone(q, (struct takeover){.origin = origin}, why);
}

/* The other controller needs longer than this to find an address vacant and restore it. */
static bool has_hung(const struct quorum *q)
{
    enum { HANG_MS = 1000 };
    return now_mono_ms() - q->clock_health.due_ms > HANG_MS;
}

/* A person may have let the other one take over while this machine was off, or the reverse. A sole
 * voter gets a further term only from a start, or from another history. */
bool takeover_may_have_rival(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    return (m->alone_wall_ms != 0 &&
            (lineage_is_stale(m) || q->term > q->pair.sure_term || has_hung(q))) ||
           beacon_expects_leftovers(&q->pair.beacons.view, now_mono_ms());
}

void takeover_work(struct quorum *q)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    if (!cluster_is_alone(q))
        q->pair.sure_term = UINT64_MAX;
    else if (has_hung(q) || q->pair.sure_term == UINT64_MAX)
        q->pair.sure_term = has_hung(q) ? 0 : status.term;
    take_over_by_fence(q);
}
