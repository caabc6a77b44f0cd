#include "orchestrator/quorum/roll_work.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/votes.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>
#include <string.h>

enum {
    MEMBERS_MAX = 2 * CONTROLLERS_MAX,
    HOST_SIZE = 128,
    SILENT_MIN_MS = 1000,
    BEHIND_MAX = 200, /* entries */
    HANDOVER_AGAIN_MS = 3000,
};

void roll_work_init(struct roll_work *work)
{
    struct buf text;
    file_read("/proc/sys/kernel/random/boot_id", &file_of_system, &text, NULL);
    text_copy(work->boot, sizeof(work->boot), buf_string(&text));
    work->boot[strcspn(work->boot, "\n")] = '\0';
    file_close(&text);
}

static void on_applied(struct quorum *q, int err, uint64_t index)
{
    (void)err;
    (void)index;
    q->roll.is_proposed = false;
}

static void propose(struct quorum *q, Ephor__Fact *fact)
{
    q->roll.is_proposed = true;
    proposals_add(q, PROPOSAL_OF_LEADER, fact, NULL, 0, on_applied);
}

/* ---------------------------------------------------------------- the controllers */

struct cluster_report {
    Ephor__RollCluster cluster;
    Ephor__RollController controllers[MEMBERS_MAX], *pointers[MEMBERS_MAX];
    char hosts[MEMBERS_MAX][HOST_SIZE];
};

/* Of one that has not connected to this process, an earlier leader may have known it. */
static const char *boot_of(const struct quorum *q, const Ephor__ClusterMember *member)
{
    const Ephor__RollCluster *known = q->machine.rolling.cluster;
    const char *boot = member->id == q->controller ? q->roll.boot
                       : q->mesh != NULL           ? mesh_boot(q->mesh, member->id)
                                                   : "";
    for (size_t i = 0; boot[0] == '\0' && known != NULL && i < known->n_controllers; i++)
        if (strcmp(known->controllers[i]->name, member->name) == 0)
            boot = known->controllers[i]->boot;
    return boot;
}

static bool is_up(const struct quorum *q, const Ephor__ClusterMember *member)
{
    struct engine_peer peer;
    int64_t silent_ms = 3 * q->fresh_ms > SILENT_MIN_MS ? 3 * q->fresh_ms : SILENT_MIN_MS;
    return member->id == q->controller ||
           (engine_peer(q->engine, member->id, &peer) && peer.answered_ms > 0 &&
            now_mono_ms() - peer.answered_ms < silent_ms && !peer.is_snapshotting &&
            peer.match_index + BEHIND_MAX >= q->machine.index);
}

static void fill_report(const struct quorum *q, struct cluster_report *report)
{
    const Ephor__Membership *members = engine_members(q->engine);
    Ephor__RollCluster *cluster = &report->cluster;
    struct engine_status status;
    uint32_t votes = 0;
    ephor__roll_cluster__init(cluster);
    cluster->controllers = report->pointers;
    for (size_t i = 0; i < members->n_members && i < MEMBERS_MAX; i++) {
        const Ephor__ClusterMember *member = members->members[i];
        Ephor__RollController *c = report->pointers[i] = &report->controllers[i];
        uint16_t port;
        ephor__roll_controller__init(c);
        c->name = member->name;
        if (text_split_port(member->address, report->hosts[i], HOST_SIZE, &port))
            c->host = report->hosts[i];
        c->boot = (char *)(uintptr_t)boot_of(q, member);
        c->can_lead = member->kind == EPHOR__MEMBER_KIND__VOTER;
        c->votes = c->can_lead || member->kind == EPHOR__MEMBER_KIND__WITNESS;
        c->leads = member->id == q->controller;
        c->is_up = is_up(q, member);
        votes += c->votes != 0;
        cluster->n_controllers++;
    }
    engine_status(q->engine, &status);
    cluster->term = q->term;
    cluster->quorum = status.external != NULL ? 1 : votes / 2 + 1;
    bool may_become_pair = votes == 3 && votes_may_shrink(q);
    cluster->tie_breaker_fences = may_become_pair ? members->fences : pair_fence_can_work(q);
    cluster->has_tie_breaker = (votes == 2 || may_become_pair) && status.external == NULL &&
                               (members->gateway[0] != '\0' || cluster->tie_breaker_fences);
    cluster->uses_beacons = members->uses_beacons;
    cluster->offset_ms = now_offset_ms(now_wall_ms());
}

Ephor__RollCluster *roll_work_describe_cluster(const struct quorum *q)
{
    struct cluster_report report;
    fill_report(q, &report);
    report.cluster.tie_breaker_fails =
        report.cluster.has_tie_breaker &&
        (report.cluster.tie_breaker_fences ? q->pair.problem[0] != '\0'
                                           : q->pair.warning[0] != '\0' && q->pair.silent_ms != 0);
    return message_copy(&report.cluster);
}

/* Returns whether the log has it already. */
static bool report_cluster(struct quorum *q)
{
    struct cluster_report report;
    fill_report(q, &report);
    if (q->machine.rolling.cluster != NULL &&
        message_equals(&report.cluster, q->machine.rolling.cluster))
        return true;
    if (!q->roll.is_proposed)
        propose(q, FACT_OF(ROLL_CLUSTER, roll_cluster, &report.cluster));
    return false;
}

static void hand_over(struct quorum *q, const char *name)
{
    const Ephor__Membership *members = engine_members(q->engine);
    if (name == NULL || now_mono_ms() < q->roll.handover_ms)
        return;
    q->roll.handover_ms = now_mono_ms() + HANDOVER_AGAIN_MS;
    log_info("leader", "transferring leadership to %s: a roll has reached this machine", name);
    for (size_t i = 0; i < members->n_members; i++) {
        if (strcmp(members->members[i]->name, name) == 0) {
            engine_transfer(q->engine, members->members[i]->id);
            return;
        }
    }
}

/* ---------------------------------------------------------------- orders and steps */

static void send_orders(struct quorum *q, const struct roll_view *view)
{
    Ephor__RollOrders orders = EPHOR__ROLL_ORDERS__INIT;
    size_t count = roll_is_open(view->roll) ? view->roll->n_nodes : 0;
    if (q->actor.link == NULL || (count == 0 && !q->roll.has_orders))
        return;
    Ephor__RollOrder *list = malloc((count + 1) * sizeof(*list));
    orders.orders = malloc((count + 1) * sizeof(orders.orders[0]));
    PRE(list != NULL && orders.orders != NULL);
    for (size_t i = 0; i < count; i++) {
        orders.orders[orders.n_orders] = &list[orders.n_orders];
        orders.n_orders += roll_order_of(view, view->roll->nodes[i], &list[orders.n_orders]);
    }
    orders.term = q->term;
    if (orders.n_orders > 0) {
        orders.began_wall_ms = view->roll->began_wall_ms;
        orders.command = view->roll->plan->command;
    }
    if (orders.n_orders > 0 || q->roll.has_orders)
        link_send(q->actor.link, MESSAGE_OF(ROLL_ORDERS, roll_orders, &orders), -1);
    q->roll.has_orders = orders.n_orders > 0;
    free(orders.orders);
    free(list);
}

void roll_work_run(struct quorum *q)
{
    const struct machine *machine = &q->machine;
    struct roll_decision decision;
    Ephor__Tick tick = EPHOR__TICK__INIT;
    if (!q->is_leading || machine->core == NULL || machine->core->rules < RULES_SAFE ||
        machine->term != q->term)
        return;
    bool is_wanted = machine->policy->n_roll_commands > 0 || roll_is_open(machine->rolling.roll) ||
                     q->roll.has_orders;
    if (!is_wanted || !report_cluster(q))
        return;
    const struct roll_view view = roll_view_of(&machine->rolling, machine->core, machine->policy,
                                               q->term, quorum_at_ms(q), now_wall_ms());
    const char *next_leader = roll_next_leader(&view);
    send_orders(q, &view);
    roll_decide(&view, &decision);
    if (decision.action == ROLL_WAIT)
        hand_over(q, next_leader);
    else if (!q->roll.is_proposed && !roll_step_is_withheld(&view, &decision))
        propose(q, FACT_OF(ROLL_STEP, roll_step, &tick));
}
