/* The quorum's links: proposals in; policy, orders, leadership and feeds out. */
#include "orchestrator/quorum/peers/passive.h"
#include "orchestrator/quorum/quorum.h"

#include "orchestrator/base/log.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/connectivity_report.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/outage_watch.h"
#include "orchestrator/quorum/peers/message_permissions.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/peers/relay.h"
#include "orchestrator/quorum/peers/replies.h"

#include <string.h>
#include <unistd.h>

void peers_init(struct quorum *q)
{
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        q->checkers[i] = (struct peer){.quorum = q, .role = EPHOR__ROLE__CHECKER, .instance = i};
    q->actor = (struct peer){.quorum = q, .role = EPHOR__ROLE__ACTOR};
    q->status = (struct peer){.quorum = q, .role = EPHOR__ROLE__STATUS};
}

static void take_checker_state(struct quorum *q, const Ephor__CheckerState *state)
{
    if (state->late_ms > 0)
        proposals_note_lag(q, state->late_ms, "its checker lagged by");
    connectivity_on_checker(&q->connectivity, state);
    connectivity_report(q);
}

static void take_lead_heard(struct quorum *q, const Ephor__LeadHeard *heard)
{
    q->leads_unheard = 0;
    if (heard->overload[0] != '\0')
        fast_timing_note_overload(q, heard->overload);
    q->resignation.obeyed_term = heard->obeyed_term;
    pair_on_lead_heard(q, heard);
    pair_beacons_outbid(q, heard->outranked_epoch);
    repairs_on_lead_heard(q, heard);
}

static void take_link_probed(struct quorum *q, const Ephor__LinkProbed *probed)
{
    pair_gateway_on_probed(q, probed);
    pair_gateway_take_over(q);
    peers_renew_lead(q);
}

/* Others may well look at this machine and call it the node. */
static int32_t node_of_check(const void *data, uint32_t check)
{
    const struct core *core = data;
    const struct check *c = core_check(core, (int32_t)check);
    if (!c->failover || c->scope == SCOPE_VIP)
        return NONE;
    return c->scope == SCOPE_NODE ? c->target : core_member(core, c->target)->node;
}

static uint64_t hash_of_check(const void *core, uint32_t check)
{
    return core_check(core, (int32_t)check)->hash;
}

static struct connectivity_view view_of(const struct core *core)
{
    return (struct connectivity_view){.policy_index = core->policy_index,
                                      .checks = core->shape.checks,
                                      .nodes = core->shape.nodes,
                                      .node_of = node_of_check,
                                      .hash_of = core->has_sources ? hash_of_check : NULL,
                                      .data = core};
}

void peers_renumber_answers(struct quorum *q)
{
    const struct connectivity_view view = view_of(q->machine.core);
    connectivity_renumber(&q->connectivity, &view);
}

/* What it is about to say to all. */
static void take_opinions(struct quorum *q, const Ephor__Opinions *opinions)
{
    if (q->machine.core == NULL)
        return;
    const struct connectivity_view view = view_of(q->machine.core);
    connectivity_on_opinions(&q->connectivity, &view, opinions);
    connectivity_report(q);
}

/* The search reads all nodes, and only matters for those that may hold an address. */
static void note_own_host(const struct quorum *q, Ephor__Reach *reach)
{
    const struct core *core = q->machine.core;
    int32_t node = core == NULL ? NONE : core_find_node(core, reach->node);
    reach->own_host = node != NONE && !core_node(core, node)->is_monitored &&
                      connectivity_report_find_own_node(q) == node;
}

/* Only to this controller's checkers: each has its own history. */
static void forward_trends(struct quorum *q, Ephor__Forecasts *trends)
{
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        link_send(q->checkers[i].link, MESSAGE_OF(FORECASTS, forecasts, trends), -1);
}

static void take_proposal(struct peer *peer, const Ephor__Propose *propose)
{
    struct quorum *q = peer->quorum;
    Ephor__Fact *fact = propose->fact;
    if (peer->role == EPHOR__ROLE__CHECKER)
        take_opinions(q, fact->opinions);
    if (fact->body_case == EPHOR__FACT__BODY_REACH) {
        note_own_host(q, fact->reach);
        pair_fence_on_reach(q, fact->reach);
        pair_beacons_on_reach(q, fact->reach);
    }
    /* The outcome of a tie-breaker or a repair is no fact, because the core has not ordered it. */
    if (fact->body_case == EPHOR__FACT__BODY_OUTCOME &&
        (pair_fence_on_outcome(q, fact->outcome) || repairs_on_outcome(q, fact->outcome)))
        reply_to_proposal(peer->link, propose->sequence, ERR_OK, "");
    else
        proposals_add(q, PROPOSAL_FORWARDED, fact, peer, propose->sequence, NULL);
}

static void on_message(void *data, const Ephor__Message *m, int fd)
{
    struct peer *peer = data;
    struct errbuf e = {.text = ""};
    int err = message_check_permission(&peer->quorum->callers, peer->role, m, fd, &e);
    if (fd >= 0)
        close(fd);
    if (err != ERR_OK) {
        log_error("request", "a request of the %s process was rejected: %s",
                  process_role_name(peer->role), e.text);
        reply_with_refusal(peer->link, m, ERR_DENIED, e.text);
        return;
    }
    if (m->body_case == EPHOR__MESSAGE__BODY_CLUSTER_REQUEST)
        cluster_on_request(peer->quorum, 0, m->cluster_request);
    if (m->body_case == EPHOR__MESSAGE__BODY_POLICY_ROLLBACK)
        policy_proposals_roll_back(peer->quorum, m->policy_rollback);
    if (m->body_case == EPHOR__MESSAGE__BODY_READ)
        linearizable_reads_add(peer->quorum, peer, m->read->sequence);
    if (m->body_case == EPHOR__MESSAGE__BODY_PASSIVE_RESULTS)
        passive_spread(peer->quorum, m->passive_results);
    if (m->body_case == EPHOR__MESSAGE__BODY_RELAYED_RESULTS)
        relay_send(peer->quorum, m->relayed_results);
    if (m->body_case == EPHOR__MESSAGE__BODY_FORECASTS)
        forward_trends(peer->quorum, m->forecasts);
    if (m->body_case == EPHOR__MESSAGE__BODY_FAILED_CHECKS)
        repairs_on_failed_checks(peer->quorum, m->failed_checks);
    if (m->body_case == EPHOR__MESSAGE__BODY_CHECKER_STATE)
        take_checker_state(peer->quorum, m->checker_state);
    if (m->body_case == EPHOR__MESSAGE__BODY_LEAD_HEARD)
        take_lead_heard(peer->quorum, m->lead_heard);
    if (m->body_case == EPHOR__MESSAGE__BODY_LINK_PROBED)
        take_link_probed(peer->quorum, m->link_probed);
    if (m->body_case == EPHOR__MESSAGE__BODY_HOSTS_RETURNED)
        outage_watch_on_returned(peer->quorum, m->hosts_returned);
    if (m->body_case == EPHOR__MESSAGE__BODY_LOGIN_RESULT)
        login_tests_on_actor(peer->quorum, m->login_result);
    if (m->body_case == EPHOR__MESSAGE__BODY_PROPOSE)
        take_proposal(peer, m->propose);
}

static void on_close(void *data, const char *reason)
{
    struct peer *peer = data;
    struct quorum *q = peer->quorum;
    log_warning("link", "the %s process has ended: %s", process_role_name(peer->role), reason);
    link_free(peer->link);
    peer->link = NULL;
    if (peer->role == EPHOR__ROLE__CHECKER)
        connectivity_report(q);
}

static struct peer *peer_of(struct quorum *q, Ephor__Role role, uint32_t instance)
{
    if (role == EPHOR__ROLE__CHECKER && instance < QUORUM_CHECKERS_MAX)
        return &q->checkers[instance];
    if (role == EPHOR__ROLE__ACTOR)
        return &q->actor;
    return role == EPHOR__ROLE__STATUS ? &q->status : NULL;
}

void peers_connect(struct quorum *q, Ephor__Role role, uint32_t instance, int fd)
{
    static const struct link_ops ops = {on_message, on_close};
    struct peer *peer = peer_of(q, role, instance);
    if (peer == NULL)
        return;
    link_free(peer->link);
    peer->generation++;
    peer->link = link_new(q->loop, fd, &ops, peer);
    if (role == EPHOR__ROLE__STATUS) {
        peers_send_journal(q);
        peers_send_snapshot(q);
        peers_send_state(q);
    } else {
        peers_send_policy_to(q, peer);
    }
    if (role == EPHOR__ROLE__ACTOR) {
        peers_send_lead(q);
        peers_send_orders(q, true);
    }
    if (role == EPHOR__ROLE__CHECKER) {
        connectivity_report(q);
        passive_restore(q);
    }
}

void peers_close(struct quorum *q)
{
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        link_free(q->checkers[i].link);
    link_free(q->actor.link);
    link_free(q->status.link);
}
