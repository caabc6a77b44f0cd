/* The message Lead tells the actor whether this controller leads, and until when it may act. */
#include "orchestrator/quorum/peers/peers.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/replication/duties.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <xxhash.h>

/* Is the node down, or the leader's way to it? This controller's actor is to find out for itself at
 * once, before leadership goes to one that is no better. */
static char **doubted_nodes(const struct quorum *q, size_t *count)
{
    struct core *core = q->machine.core;
    char **names = NULL;
    *count = 0;
    if (q->pair.fence.is_node_doubted && (names = calloc(1, sizeof(*names))) != NULL) {
        names[(*count)++] = (char *)(uintptr_t)q->pair.fence.node;
        return names;
    }
    if (core == NULL || core->leader == 0 || core->leader == q->seat)
        return NULL;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        struct node *node = core_node(core, i);
        if (node->is_monitored || node->reach_by[core->leader - 1] != REACH_DOWN ||
            node->reach_by[q->seat - 1] != REACH_UP)
            continue;
        if (names == NULL)
            names = calloc((size_t)core_node_count(core), sizeof(*names));
        if (names == NULL)
            return NULL;
        names[(*count)++] = node->name;
    }
    return names;
}

/* X of the lease protocol. A new leader waits for the longest one that the log knows of: what this
 * controller's file says counts once the log knows it. */
static int64_t fresh_for_ms(const struct quorum *q)
{
    const struct core *core = quorum_newest(q)->core;
    if (core == NULL || core->rules < RULES_SAFE || cluster_is_alone(q))
        return q->fresh_ms;
    uint32_t known_ms = core->controllers[q->seat - 1].fresh_ms;
    return known_ms < q->fresh_ms ? known_ms : q->fresh_ms;
}

/* The actor of a follower needs no repetition, except while it is to ask doubted nodes. */
static bool is_news(const Ephor__Lead *lead, const Ephor__Lead *last)
{
    return lead->leading || last->leading || lead->n_doubted > 0 || last->n_doubted > 0 ||
           lead->cluster != last->cluster || lead->rules != last->rules ||
           lead->longest_fresh_ms != last->longest_fresh_ms || lead->has_leader != last->has_leader;
}

/* A controller that blocks the quorum of a pair needs no confirmation for extending leases. */
static void fill_pair(const struct quorum *q, Ephor__Lead *lead)
{
    struct engine_status status;
    lead->unrivalled = lead->leading && q->term == q->pair.unrivalled_term;
    lead->probes = lead->leading && !pair_beacons_are_used(q) && takeover_may_have_rival(q);
    if (!roster_is_pair_for(engine_members(q->engine), q->controller) &&
        !pair_fence_lacks_vote(engine_members(q->engine), q->controller))
        return;
    engine_status(q->engine, &status);
    if (q->pair.is_leaderless) {
        *lead = (Ephor__Lead)EPHOR__LEAD__INIT;
        lead->keeping = true;
        lead->term = q->pair.term;
        lead->leading = lead->term != 0 && lead->term == status.own_term;
        lead->confirmed_ms = now_mono_ms();
        lead->fence_until_ms = q->pair.fence.order != 0 ? now_mono_ms() + q->fresh_ms : 0;
    }
    int64_t until_ms = pair_extend_until_ms(q, fresh_for_ms(q));
    if (lead->leading && lead->term == status.own_term && until_ms > lead->extend_until_ms)
        lead->extend_until_ms = until_ms;
}

/* Lists the nodes that are shutting down: those that have to wait, or the others. */
static char **leaving_nodes(const struct quorum *q, bool must_wait, size_t *count)
{
    const struct core *core = q->machine.core;
    char **names = NULL;
    if (core == NULL || !q->is_leading)
        return NULL;
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        if (!shutdown_drains(core, core_node(core, i)) || shutdown_must_wait(core, i) != must_wait)
            continue;
        if (names == NULL)
            names = calloc((size_t)core_node_count(core), sizeof(*names));
        if (names == NULL)
            return NULL;
        names[(*count)++] = core_node(core, i)->name;
    }
    return names;
}

/* Without a leader, the log does not know this controller's file "freeze". */
static char **paused_nodes(const struct quorum *q, size_t *count)
{
    const struct core *core = quorum_newest(q)->core;
    char **names = NULL;
    for (int32_t i = 0; core != NULL && i < core_vip_count(core); i++) {
        const struct vip *vip = core_vip(core, i);
        if (vip->holder == NONE || (q->freeze.text[0] == '\0' && !decide_is_vip_paused(core, vip)))
            continue;
        if (names == NULL)
            names = calloc((size_t)core_node_count(core), sizeof(*names));
        PRE(names != NULL);
        names[vip->holder] = core_node(core, vip->holder)->name;
    }
    for (int32_t i = 0; names != NULL && i < core_node_count(core); i++)
        if (names[i] != NULL)
            names[(*count)++] = names[i];
    return names;
}

/* The list has one allocation: its pointers, and behind them its messages. */
static Ephor__ReplicationDuty **list_replication_duties(const struct quorum *q, bool acts,
                                                        size_t *count)
{
    const struct core *core = q->machine.core;
    *count = core == NULL || core->rules < RULES_PATIENCE ? 0 : core->shape.replications;
    size_t size = sizeof(Ephor__ReplicationDuty *) + sizeof(Ephor__ReplicationDuty);
    Ephor__ReplicationDuty **list = *count == 0 ? NULL : calloc(*count, size);
    PRE(list != NULL || *count == 0);
    for (uint32_t i = 0; i < *count; i++) {
        const struct replication *r = replication_at(core, i);
        struct replication_duties duties = replication_duties(core, r, acts);
        list[i] = (Ephor__ReplicationDuty *)(void *)(list + *count) + i;
        ephor__replication_duty__init(list[i]);
        list[i]->service = (char *)(uintptr_t)service_name(core_service(core, r->service));
        list[i]->active = duties.active;
        list[i]->hurries = duties.hurries;
        list[i]->maintained = duties.maintained;
    }
    return list;
}

static bool is_distant(const struct quorum *q)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    return status.is_distant;
}

static void send_lead(struct quorum *q, bool is_forced)
{
    Ephor__Lead lead = EPHOR__LEAD__INIT;
    int64_t since_ms = engine_fresh_since(q->engine);
    lead.leading = since_ms > 0;
    lead.has_leader = engine_leader(q->engine) != 0;
    lead.term = q->term;
    lead.fresh_until_ms = lead.extend_until_ms = since_ms > 0 ? since_ms + fresh_for_ms(q) : 0;
    if (lead.leading)
        fast_timing_fill_lead(q, since_ms, &lead);
    /* No other controller can have led meanwhile, so nothing waits for a confirmation. */
    lead.confirmed_ms = since_ms > 0 && cluster_is_alone(q) ? INT64_MAX : since_ms;
    lead.is_distant = lead.leading && is_distant(q);
    fill_pair(q, &lead);
    lead.reconnect = q->pair.is_reconnecting;
    pair_beacons_limit_lead(q, &lead);
    lead.cluster = q->change_is_pending ? 0 : engine_members(q->engine)->cluster;
    lead.doubted = doubted_nodes(q, &lead.n_doubted);
    lead.leaving = leaving_nodes(q, true, &lead.n_leaving);
    lead.dismissed = leaving_nodes(q, false, &lead.n_dismissed);
    lead.paused = lead.leading ? paused_nodes(q, &lead.n_paused) : NULL;
    lead.replications =
        list_replication_duties(q, lead.leading && !lead.keeping, &lead.n_replications);
    lead.rules = q->machine.core == NULL ? 0 : q->machine.core->rules;
    lead.longest_fresh_ms = q->machine.core == NULL ? 0 : core_longest_fresh_ms(q->machine.core);
    uint64_t actives = 0;
    for (size_t i = 0; i < lead.n_replications; i++)
        actives = XXH3_64bits_withSeed(&lead.replications[i]->active, sizeof(uint32_t), actives);
    if (is_forced || is_news(&lead, &q->last_lead) || actives != q->last_actives)
        link_send(q->actor.link, MESSAGE_OF(LEAD, lead, &lead), -1);
    free(lead.doubted);
    free(lead.leaving);
    free(lead.dismissed);
    free(lead.paused);
    free(lead.replications);
    lead.replications = NULL;
    lead.doubted = lead.leaving = lead.dismissed = lead.paused = NULL;
    q->last_lead = lead;
    q->last_actives = actives;
    q->leads_unheard = lead.leading ? q->leads_unheard + 1 : 0;
}

void peers_send_lead(struct quorum *q)
{
    send_lead(q, true);
}

void peers_send_new_pauses(struct quorum *q)
{
    const struct core *core = q->machine.core;
    size_t count = 0;
    if (core != NULL && q->last_lead.leading && (core->is_paused || core->pause_count > 0))
        free(paused_nodes(q, &count));
    if (count > q->last_lead.n_paused)
        send_lead(q, true);
}

void peers_renew_lead(struct quorum *q)
{
    send_lead(q, false);
}
