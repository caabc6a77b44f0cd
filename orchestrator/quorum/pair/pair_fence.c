/* Fence devices as the tie-breaker of a pair: a controller that reaches neither the other one nor
 * its node switches that node off, and goes on alone once a device has confirmed it. Only that
 * confirmation matters for safety. All other rules prevent needless power-offs; see
 * doc/decisions/pair.md. */
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/pair/pair.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { TURN_MIN_MS = 5000 };

/* The orders of the core are numbered by log entries, which never get this far. */
#define ORDER_FIRST (UINT64_C(1) << 62)

struct machine_of_pair {
    const Ephor__ClusterMember *member;
    int32_t node; /* NONE: the controller runs on none */
};

struct machines {
    struct machine_of_pair own, other;
};

static bool describe_flaw(const struct core *core, const struct machine_of_pair *machine,
                          char problem[TEXT_SIZE])
{
    if (machine->node == NONE)
        text_format(problem, TEXT_SIZE, "no node has the name or the address of controller %s",
                    machine->member->name);
    else if (core_node(core, machine->node)->fence_timeout_ms == 0)
        text_format(problem, TEXT_SIZE, "node %s has no fence devices",
                    core_node(core, machine->node)->name);
    return problem[0] != '\0';
}

/* Returns false if the tie-breaker is not in use, or with a problem if it cannot work. */
static bool find_machines(const struct quorum *q, struct machines *machines,
                          char problem[TEXT_SIZE])
{
    const Ephor__Membership *m = engine_members(q->engine);
    const struct core *core = quorum_newest(q)->core;
    *machines = (struct machines){.own = {.member = NULL}};
    problem[0] = '\0';
    if ((!roster_is_pair_for(m, q->controller) && !pair_fence_lacks_vote(m, q->controller)) ||
        !m->fences || core == NULL)
        return false;
    for (size_t i = 0; i < m->n_members; i++)
        if (m->members[i]->id == q->controller || m->members[i]->kind == EPHOR__MEMBER_KIND__VOTER)
            *(m->members[i]->id == q->controller ? &machines->own : &machines->other) =
                (struct machine_of_pair){m->members[i],
                                         controller_hosts_find_member(core, m->members[i])};
    if (machines->own.member == NULL || machines->other.member == NULL ||
        describe_flaw(core, &machines->own, problem) ||
        describe_flaw(core, &machines->other, problem))
        return false;
    if (machines->own.node == machines->other.node)
        text_copy(problem, TEXT_SIZE, "both controllers run on the same node");
    else if (core->fences_max == 0)
        text_copy(problem, TEXT_SIZE, "recovery.fences_max is 0");
    return problem[0] == '\0';
}

bool pair_fence_can_work(const struct quorum *q)
{
    struct machines machines;
    char problem[TEXT_SIZE];
    return find_machines(q, &machines, problem);
}

/* ---------------------------------------------------------------- whether, and when */

/* The active members and the addresses that a power-off would interrupt. */
static uint32_t count_duties(const struct core *core, int32_t node)
{
    uint32_t count = 0;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        count += !s->is_observed && s->active != NONE && core_member(core, s->active)->node == node;
    }
    for (int32_t i = 0; i < core_vip_count(core); i++)
        count += core_vip(core, i)->holder == node;
    return count;
}

/* Such a controller switches nothing off, so the other one need not be faster. */
static bool is_leaving(const struct core *core, const struct machine_of_pair *machine)
{
    return core->controllers[machine->member->seat - 1].is_stopping ||
           core_node(core, machine->node)->in_maintenance ||
           shutdown_has_begun(core_node(core, machine->node));
}

/* These holds apply to both machines, because one that held back alone would lose the race. */
static bool is_held_by_operator(const struct core *core, const struct machines *machines)
{
    struct decision d;
    return core->is_paused || core->controllers[machines->own.member->seat - 1].frozen[0] != '\0' ||
           core->controllers[machines->other.member->seat - 1].frozen[0] != '\0' ||
           decide_is_held(core, machines->own.node, NONE, NULL, &d) ||
           decide_is_held(core, machines->other.node, NONE, NULL, &d);
}

/* Only ephord was restarted since it gave up its vote, so this machine was not fenced meanwhile. */
static bool has_only_restarted(const struct quorum *q, const struct machines *machines)
{
    const struct core *core = quorum_newest(q)->core;
    const struct node *node = core_node(core, machines->own.node);
    return pair_fence_lacks_vote(engine_members(q->engine), q->controller) &&
           core->controllers[q->seat - 1].is_stopping && node->boot != 0 &&
           node->boot == fact_digest(q->roll.boot) && !node->in_maintenance &&
           !shutdown_has_begun(node);
}

/* Returns why this controller leaves the other machine alone, or NULL. */
static const char *find_restraint(const struct quorum *q, const struct machines *machines)
{
    const struct core *core = quorum_newest(q)->core;
    uint32_t others = count_duties(core, machines->other.node);
    bool is_back = has_only_restarted(q, machines);
    if (is_back && takeover_has_data(core))
        return "it may have newer data than this controller knows of";
    if (!q->pair.fence.has_met && !is_back)
        return "this controller has not met the other one since its start";
    if (q->freeze.text[0] != '\0' || is_held_by_operator(core, machines))
        return "automatic actions are paused or frozen";
    if (q->stop.has_begun || (is_leaving(core, &machines->own) && !is_back))
        return "this machine is stopping or in maintenance";
    if (others == 0 &&
        (is_leaving(core, &machines->other) || count_duties(core, machines->own.node) == 0))
        return "nothing is active there";
    if (q->connectivity.canaries > 0 && q->connectivity.canaries_up == 0)
        return "no canary answers, so this machine may be the disconnected one";
    if (!q->clock_health.is_responsive)
        return "this controller has lagged";
    return NULL;
}

/* The machine with more to lose goes first, so that a partition interrupts as little as it can. */
static int64_t wait_ms(const struct core *core, const struct machines *machines)
{
    uint32_t own = count_duties(core, machines->own.node);
    uint32_t other = count_duties(core, machines->other.node);
    bool is_first =
        own != other ? own > other : machines->own.member->id < machines->other.member->id;
    is_first &= machines->own.member->kind == EPHOR__MEMBER_KIND__VOTER;
    int64_t turn_ms = core->fence_after_ms > TURN_MIN_MS ? core->fence_after_ms : TURN_MIN_MS;
    return core->fence_after_ms + (is_first || is_leaving(core, &machines->other) ? 0 : turn_ms);
}

/* ---------------------------------------------------------------- the order */

void pair_fence_cancel(struct quorum *q)
{
    struct pair_fence *fence = &q->pair.fence;
    bool was_ordered = fence->order != 0;
    fence->order = 0;
    fence->since_ms = 0;
    if (was_ordered)
        peers_send_orders(q, true);
}

static void begin(struct quorum *q)
{
    struct pair_fence *fence = &q->pair.fence;
    log_warning("pair", "switching %s off: neither it nor its controller has answered for %lld s",
                fence->node, (long long)(now_mono_ms() - fence->since_ms) / 1000);
    fence->order = ORDER_FIRST + (uint64_t)now_mono_ms();
    peers_send_orders(q, true);
}

bool pair_fence_on_outcome(struct quorum *q, const Ephor__Outcome *outcome)
{
    struct pair_fence *fence = &q->pair.fence;
    char text[TEXT_SIZE];
    if (outcome->order < ORDER_FIRST || outcome->order != fence->order)
        return outcome->order >= ORDER_FIRST;
    text_sanitize(text, sizeof(text), outcome->text, strlen(outcome->text));
    if (outcome->result == EPHOR__RESULT__RESULT_DONE) {
        text_format(fence->proof, sizeof(fence->proof), "%s, to break the tie", text);
    } else {
        text_format(fence->failure, sizeof(fence->failure), "%s could not be switched off: %s",
                    fence->node, text);
        log_error("pair", "%s; if it is off, run 'ephorctl cluster takeover'", fence->failure);
    }
    pair_fence_cancel(q);
    takeover_work(q);
    return true;
}

void pair_fence_on_reach(struct quorum *q, const Ephor__Reach *reach)
{
    struct pair_fence *fence = &q->pair.fence;
    if (strcmp(fence->node, reach->node) != 0)
        return;
    fence->is_node_lost = !reach->reachable;
    if (reach->reachable)
        fence->proof[0] = '\0';
}

/* Without a leader the reports of the actor do not get into the log, so they are followed here. */
static void watch_node(struct quorum *q, const struct node *node)
{
    struct pair_fence *fence = &q->pair.fence;
    if (strcmp(fence->node, node->name) == 0)
        return;
    pair_fence_cancel(q);
    text_copy(fence->node, sizeof(fence->node), node->name);
    fence->is_node_lost = node->reach_by[q->seat - 1] == REACH_DOWN;
    fence->proof[0] = '\0';
}

static void propose_proof(struct quorum *q)
{
    Ephor__Request request = EPHOR__REQUEST__INIT;
    request.verb = EPHOR__VERB__IS_OFF;
    request.node = q->pair.fence.node;
    request.author = q->controller_name;
    request.reason = q->pair.fence.proof;
    proposals_add(q, PROPOSAL_OF_LEADER, FACT_OF(REQUEST, request, &request), NULL, 0, NULL);
}

/* Services need not wait for a second power-off. The core accepts this as it would from a person,
 * once the log knows that the node is unreachable. */
static void record_proof(struct quorum *q)
{
    struct pair_fence *fence = &q->pair.fence;
    int32_t node = core_find_node(q->machine.core, fence->node);
    if (node == NONE || node_is_reached(core_node(q->machine.core, node)))
        return;
    if (!node_is_off(core_node(q->machine.core, node)))
        propose_proof(q);
    fence->proof[0] = '\0';
}

/* Only messages count, because the kernel of a machine that hangs may keep its connections open. A
 * controller that has yet to apply an entry of this run and term may have missed a takeover. */
static void note_contact(struct quorum *q)
{
    struct pair_fence *fence = &q->pair.fence;
    struct engine_status status;
    engine_status(q->engine, &status);
    if (status.heard_ms != fence->heard_ms) {
        fence->heard_ms = status.heard_ms;
        fence->proof[0] = fence->failure[0] = '\0';
        pair_fence_cancel(q);
    }
    if (!roster_is_pair_for(engine_members(q->engine), q->controller))
        fence->has_met = false;
    else if (status.leader != 0 && q->machine.term == status.term && q->machine.core != NULL &&
             q->machine.core->controllers[q->seat - 1].run == q->proposals.run)
        fence->has_met = true;
}

/* The devices are still tried, and their checks raise a problem of their own. */
static void describe_failing_devices(const struct core *core, int32_t node, char problem[TEXT_SIZE])
{
    bool has_device = false;
    for (int32_t i = core_node(core, node)->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (check->asks_fence && check->verdict != STATE_CRITICAL)
            return;
        has_device |= check->asks_fence;
    }
    if (has_device)
        text_format(problem, TEXT_SIZE, "no fence device of %s answers",
                    core_node(core, node)->name);
}

static void report_problem(struct quorum *q, const char *problem)
{
    struct pair *pair = &q->pair;
    char warning[LINE_SIZE] = "";
    if (problem[0] != '\0')
        text_format(warning, sizeof(warning),
                    "the tie-breaker does not work, so a takeover needs a person: %s", problem);
    if (warning[0] != '\0' && strcmp(warning, pair->warning) != 0 && pair->fence.failure[0] == '\0')
        log_warning("pair", "%s", warning);
    text_copy(pair->problem, sizeof(pair->problem), problem);
    text_copy(pair->warning, sizeof(pair->warning), warning);
}

/* Until the log has the proof, it says that the services of the other machine work. The report that
 * this machine is unreachable usually waits ahead of it; if not, record_proof() tries again. */
void pair_fence_on_leading(struct quorum *q)
{
    if (q->pair.fence.proof[0] != '\0')
        note_contact(q);
    if (q->pair.fence.proof[0] != '\0')
        propose_proof(q);
}

void pair_fence_work(struct quorum *q)
{
    struct pair_fence *fence = &q->pair.fence;
    struct machines machines;
    char problem[TEXT_SIZE];
    note_contact(q);
    if (fence->proof[0] != '\0' && q->is_leading)
        record_proof(q);
    bool can_work = find_machines(q, &machines, problem);
    if (can_work)
        watch_node(q, core_node(quorum_newest(q)->core, machines.other.node));
    fence->is_node_doubted = can_work && q->pair.is_leaderless && fence->proof[0] == '\0';
    bool is_lost = fence->is_node_doubted && fence->is_node_lost;
    const char *restraint = is_lost ? find_restraint(q, &machines) : NULL;
    if (restraint != NULL)
        text_format(problem, sizeof(problem), "%s is not switched off: %s", fence->node, restraint);
    if (engine_members(q->engine)->fences)
        report_problem(q, problem[0] == '\0' && is_lost ? fence->failure : problem);
    if (can_work && q->pair.problem[0] == '\0') {
        describe_failing_devices(quorum_newest(q)->core, machines.own.node, q->pair.problem);
        describe_failing_devices(quorum_newest(q)->core, machines.other.node, q->pair.problem);
    }
    if (!is_lost || restraint != NULL)
        pair_fence_cancel(q);
    else if (fence->since_ms == 0)
        fence->since_ms = now_mono_ms();
    else if (fence->order == 0 &&
             now_mono_ms() - fence->since_ms >= wait_ms(quorum_newest(q)->core, &machines))
        begin(q);
}
