/* Keeps the addresses while a pair has no leader. Nothing can be committed without this controller,
 * so a grant that stands at the end of its log stands until it votes again. It extends such grants
 * in a term in which it has voted for itself: any later leader then has a higher term, outranks it
 * on the nodes, and waits for its lines as for those of a previous leader. */
#include "orchestrator/quorum/pair/pair.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/raft/raft.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>

enum {
    HURRY_PART = 15, /* of X: between looks while leases are running out */
    LOGIN_MS = 3000, /* A controller that is back gets so long to reach the holders. */
    STAND_PAUSE_MIN_MS = 250,
    STAND_PAUSE_MAX_MS = 8000,
};

/* ---------------------------------------------------------------- the end of the log */

static void drop_ahead(struct pair *pair)
{
    if (pair->ahead != NULL)
        machine_close(pair->ahead);
    free(pair->ahead);
    pair->ahead = NULL;
    pair->is_ahead_broken = false;
}

static bool copy_machine(struct quorum *q)
{
    const struct machine *from = &q->machine;
    struct errbuf e;
    size_t size = 0;
    q->pair.ahead = malloc(sizeof(*q->pair.ahead));
    if (q->pair.ahead == NULL)
        return false;
    machine_init(q->pair.ahead);
    if (from->core == NULL)
        return true;
    uint8_t *bytes = machine_snapshot(from, &size);
    bool is_copied = bytes != NULL && machine_restore(q->pair.ahead, from->index, from->term, bytes,
                                                      size, &e) == ERR_OK;
    free(bytes);
    return is_copied;
}

static void apply_ahead(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    struct quorum *q = data;
    struct pair *pair = &q->pair;
    pair->is_ahead_broken |= pair->ahead == NULL && !copy_machine(q);
    if (!pair->is_ahead_broken)
        machine_apply(pair->ahead, index, term, bytes, size, pair->effects, NULL);
}

/* The other controller may have committed entries without this one knowing. After a restart, that
 * is true of all entries behind the snapshot. Returns false if the resulting state is not known. */
static bool look_ahead(struct quorum *q)
{
    struct pair *pair = &q->pair;
    if (pair->ahead != NULL && (pair->is_ahead_broken || pair->ahead->index <= q->machine.index))
        drop_ahead(pair);
    pair->is_ahead_broken = false;
    if (!engine_read_ahead(q->engine, quorum_newest(q)->index, apply_ahead, q) ||
        pair->is_ahead_broken)
        return false;
    const struct core *core = quorum_newest(q)->core;
    return core != NULL && core->rules <= core_rules_max;
}

/* ---------------------------------------------------------------- the election */

static void set_yield(struct quorum *q, bool yields)
{
    if (yields || q->pair.yields) /* The engine forgets it when its storage fails. */
        engine_yield(q->engine, yields);
    q->pair.yields = yields;
}

/* A controller that comes back must not win the election before it can extend the leases. It has to
 * in the end if its log is the longer one, or if a holder is dead. */
static void choose_yield(struct quorum *q, int64_t now_ms)
{
    struct pair *pair = &q->pair;
    uint32_t peers, linked;
    cluster_count_peers(q, &peers, &linked);
    pair->is_reconnecting = linked > 0 && pair->linked_ms == 0 && pair->holds_unreached > 0;
    if (linked == 0 || pair->linked_ms == 0)
        pair->linked_ms = linked == 0 ? 0 : now_ms;
    bool has_waited = pair->linked_ms != 0 && now_ms - pair->linked_ms >= LOGIN_MS;
    set_yield(q, (!pair->has_report || pair->holds_unreached > 0) && !has_waited);
}

/* A node obeys the other controller, which may have died since. If both live, they take turns, ever
 * more slowly. An epoch far ahead is that of a takeover, and is left alone. */
static void outbid(struct quorum *q, uint64_t epoch)
{
    struct pair *pair = &q->pair;
    int64_t now_ms = now_mono_ms();
    if (epoch < pair->term || epoch - pair->term > RAFT_ALONE_TERMS / 2 || now_ms < pair->stand_ms)
        return;
    if (pair->stand_pause_ms < STAND_PAUSE_MAX_MS)
        pair->stand_pause_ms =
            pair->stand_pause_ms == 0 ? STAND_PAUSE_MIN_MS : 2 * pair->stand_pause_ms;
    pair->stand_ms = now_ms + pair->stand_pause_ms;
    engine_stand(q->engine, epoch);
    timer_start(pair->timer, q->fresh_ms / HURRY_PART, 0);
}

void pair_on_lead_heard(struct quorum *q, const Ephor__LeadHeard *heard)
{
    struct pair *pair = &q->pair;
    struct engine_status status;
    if (!pair->is_leaderless)
        return;
    pair->has_report = true;
    pair->holds_reached = heard->holds_reached;
    pair->holds_unreached = heard->holds_unreached;
    pair->holds_all = heard->holds_present > 0 &&
                      heard->holds_present >= heard->holds_reached + heard->holds_unreached;
    engine_status(q->engine, &status);
    /* A candidate whose vote is still on its way to the disk needs no further term. */
    if (pair->holds_reached > 0 && !status.has_own_vote)
        engine_stand(q->engine, 0);
    else if (pair->term != 0 && status.own_term == pair->term)
        outbid(q, heard->outranked_epoch);
}

/* ---------------------------------------------------------------- keeping */

static void stop_keeping(struct quorum *q)
{
    struct pair *pair = &q->pair;
    set_yield(q, false);
    pair_fence_cancel(q);
    drop_ahead(pair);
    if (!pair->is_leaderless)
        return;
    pair->is_leaderless = pair->has_report = pair->holds_all = pair->is_reconnecting = false;
    pair->term = pair->orders_index = 0;
    pair->holds_reached = pair->holds_unreached = 0;
    pair->linked_ms = pair->stand_ms = pair->stand_pause_ms = 0;
    peers_send_lead(q);
    /* An earlier policy would only be replaced again by the entries that are about to be applied.
     */
    if (pair->policy_index < q->machine.policy_index)
        peers_send_policy_to(q, &q->actor);
}

static void keep(struct quorum *q, uint64_t term)
{
    struct pair *pair = &q->pair;
    const struct machine *newest = quorum_newest(q);
    bool is_first = !pair->is_leaderless;
    bool is_news = is_first || term != pair->term || newest->index != pair->orders_index;
    if (is_first)
        pair->policy_index = q->machine.policy_index;
    if (term != 0 && pair->term == 0)
        log_info("pair", "there is no leader: extending leases in term %llu",
                 (unsigned long long)term);
    pair->is_leaderless = true;
    pair->term = term;
    pair->orders_index = newest->index;
    if (pair->policy_index != newest->policy_index)
        peers_send_policy_to(q, &q->actor);
    pair->policy_index = newest->policy_index;
    choose_yield(q, now_mono_ms());
    if (is_first) /* The actor has to know what kind of orders follow. */
        peers_send_lead(q);
    if (is_news)
        peers_send_orders(q, true);
    peers_send_lead(q);
    pair->is_reconnecting = false;
}

/* The node of a partner that returns may hold addresses for another history, until a line comes. */
static void welcome_partner(struct quorum *q)
{
    struct pair *pair = &q->pair;
    uint32_t peers, linked;
    /* A sole voter extends leases even without a disk. */
    bool sends_lines = q->is_leading || q->last_lead.leading;
    if (!sends_lines || (!pair->misses_partner && engine_members(q->engine)->alone_wall_ms == 0))
        return;
    cluster_count_peers(q, &peers, &linked);
    pair->is_reconnecting = pair->misses_partner && linked > 0;
    pair->misses_partner = linked == 0;
    if (pair->is_reconnecting)
        peers_send_lead(q);
    pair->is_reconnecting = false;
}

void pair_work(struct quorum *q)
{
    struct engine_status status;
    const Ephor__Membership *m = engine_members(q->engine);
    bool may_keep = roster_is_pair_for(m, q->controller);
    if ((!may_keep && !pair_fence_lacks_vote(m, q->controller)) || q->is_leading ||
        q->resignation.has_given_up) {
        stop_keeping(q);
        welcome_partner(q);
        return;
    }
    engine_status(q->engine, &status);
    bool follows = status.leader != 0 && status.leader != q->controller;
    int64_t left_ms = follows ? status.contact_ms + q->fresh_ms - now_mono_ms() : 0;
    if (left_ms <= 0 && look_ahead(q))
        keep(q, may_keep ? status.own_term : 0);
    else
        stop_keeping(q);
    if (left_ms > 0 && left_ms < q->fresh_ms / 2)
        timer_start(q->pair.timer, left_ms, 0);
    else if (may_keep && q->pair.is_leaderless && q->pair.term == 0 &&
             (!q->pair.has_report || q->pair.holds_reached > 0))
        timer_start(q->pair.timer, q->fresh_ms / HURRY_PART, 0);
}

void pair_reset(struct quorum *q)
{
    stop_keeping(q);
    q->pair.probed_ms = 0;
    if (roster_is_pair_for(engine_members(q->engine), q->controller))
        timer_start(q->pair.timer, 0, 0);
}

static void on_timer(void *data)
{
    pair_work(data);
}

bool pair_open(struct quorum *q, const Ephor__Setup *setup)
{
    text_copy(q->pair.state_dir, sizeof(q->pair.state_dir), setup->state_dir);
    q->pair.timer = timer_new(q->loop, on_timer, q);
    q->pair.effects = calloc(1, sizeof(*q->pair.effects));
    return q->pair.timer != NULL && q->pair.effects != NULL;
}

void pair_close(struct quorum *q)
{
    drop_ahead(&q->pair);
    timer_free(q->pair.timer);
    free(q->pair.effects);
    ephor__reach__free_unpacked(q->pair.beacons.own_reach, NULL);
}
