#include "orchestrator/quorum/connectivity_report.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/standing.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/vantage.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>

enum { STANDBY_MS = 5000 };  /* a controller whose disk stalls for a moment is not dead */
enum { SESSION_MS = 30000 }; /* An SSH session without a network has ended by then. */

static bool has_checkers(const struct quorum *q)
{
    for (uint32_t i = 0; i < q->checker_count && i < QUORUM_CHECKERS_MAX; i++)
        if (q->checkers[i].link == NULL)
            return false;
    return true;
}

int32_t connectivity_report_find_own_node(const struct quorum *q)
{
    Ephor__RollController self = EPHOR__ROLL_CONTROLLER__INIT;
    char host[sizeof(q->address)];
    uint16_t port;
    self.name = (char *)(uintptr_t)q->controller_name;
    self.boot = (char *)(uintptr_t)q->roll.boot;
    if (text_split_port(q->address, host, sizeof(host), &port))
        self.host = host;
    return controller_hosts_find(q->machine.core, &self);
}

/* Returns false if this controller is no lone leader. A lost SSH session counts as silence, because
 * checks over SSH only become UNKNOWN, and others may run too rarely. */
static bool describe_lone_leader(struct quorum *q, struct lone_leader *leader)
{
    const struct core *core = q->machine.core;
    int64_t *standby_ms = &q->connectivity.standby_ms;
    struct engine_status status;
    engine_status(q->engine, &status);
    if (!status.is_unanswered) {
        *standby_ms = 0;
        return false;
    }
    if (status.has_standby)
        *standby_ms = now_mono_ms();
    *leader = (struct lone_leader){.has_standby = *standby_ms != 0 &&
                                                  now_mono_ms() - *standby_ms < STANDBY_MS};
    int32_t own = connectivity_report_find_own_node(q);
    for (int32_t i = 0; i < core_node_count(core); i++) {
        if (!connectivity_report_counts(core, i))
            continue;
        enum reach reach = core_node(core, i)->reach_by[q->seat - 1];
        bool is_lost = reach == REACH_DOWN || connectivity_is_silent(&q->connectivity, (uint32_t)i);
        leader->nodes_lost += i != own && is_lost;
        leader->nodes_up += i != own && !is_lost && reach == REACH_UP;
    }
    return true;
}

static bool is_absent(const void *data, uint32_t node)
{
    const struct machine *machine = data;
    return node < machine->policy->n_nodes &&
           (discovery_absence(machine, (int32_t)node) != NULL ||
            node_is_off(core_node(machine->core, (int32_t)node)));
}

static bool is_only_listed(const void *data, uint32_t node)
{
    const struct core *core = ((const struct machine *)data)->core;
    const struct node *n = node < core->shape.nodes ? core_node(core, (int32_t)node) : NULL;
    return n != NULL && n->is_discovered && n->is_seen_only;
}

/* Has this controller's own check got a good answer from its target over the network? */
static bool is_answered(const struct quorum *q, int32_t i)
{
    const struct core *core = q->machine.core;
    const struct check *check = core_check(core, i);
    const struct opinion *opinion = core_opinion(core, check, q->seat);
    struct assignment assignment;
    return (check->is_ping || check->is_request) && check->scope != SCOPE_VIP &&
           opinion->is_known && opinion->state == STATE_OK && opinion->attempts == 0 &&
           core_runs_check(core, i, q->seat, &assignment);
}

static bool has_booted_apart(const struct quorum *q, int32_t node)
{
    uint64_t boot = core_node(q->machine.core, node)->boot;
    return boot != 0 && boot != fact_digest(q->roll.boot);
}

static bool keeps_session(const struct quorum *q, int32_t own)
{
    const struct core *core = q->machine.core;
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (i != own && has_booted_apart(q, i) &&
            core_node(core, i)->reach_by[q->seat - 1] == REACH_UP)
            return true;
    return false;
}

/* A single node may be this machine, unless that is known to be another one, or their boot ids
 * differ. Checks get twice their time, because they wait for each other when all of them time out.
 */
static bool has_witnesses(void *data, int64_t silent_ms)
{
    struct quorum *q = data;
    struct connectivity *connectivity = &q->connectivity;
    const struct core *core = q->machine.core;
    if (connectivity->detection_ms == NULL || connectivity->detection_index != core->policy_index) {
        const ProtobufCBinaryData policy = machine_policy_bytes(&q->machine);
        free(connectivity->detection_ms);
        connectivity->detection_ms = policy_detection_times_ms(&policy, core->shape.checks);
        connectivity->detection_index = core->policy_index;
    }
    int32_t own = connectivity_report_find_own_node(q), first = NONE;
    for (int32_t i = 0; connectivity->detection_ms != NULL && i < core_check_count(core); i++) {
        if (silent_ms / 2 <= connectivity->detection_ms[i] || !is_answered(q, i))
            continue;
        int32_t node = survey_node(core, core_check(core, i));
        if (node == own)
            continue;
        if (own != NONE || has_booted_apart(q, node) || (first != NONE && node != first))
            return true;
        first = node;
    }
    return silent_ms > SESSION_MS && keeps_session(q, own);
}

/* Level-triggered, too. */
void connectivity_report(struct quorum *q)
{
    char reason[TEXT_SIZE];
    struct lone_leader leader;
    struct connectivity_around around = {.has_checkers = has_checkers(q),
                                         .is_absent = is_absent,
                                         .is_only_listed = is_only_listed,
                                         .data = &q->machine,
                                         .has_witnesses = has_witnesses,
                                         .witness_data = q,
                                         .now_ms = now_mono_ms()};
    if (q->machine.core == NULL || q->is_connectivity_proposed || q->leader == 0)
        return;
    cluster_count_peers(q, &around.peers, &around.peers_up);
    if (describe_lone_leader(q, &leader))
        around.lone_leader = &leader;
    bool can_see = connectivity_judge(&q->connectivity, &around, reason);
    if (can_see == !q->machine.core->controllers[q->seat - 1].is_blind)
        return;
    Ephor__Connectivity sight = EPHOR__CONNECTIVITY__INIT;
    sight.controller = q->seat;
    sight.sees = can_see;
    sight.reason = reason;
    Ephor__Fact *fact = FACT_OF(CONNECTIVITY, connectivity, &sight);
    proposals_add_state(q, PROPOSAL_FORWARDED, fact, &q->is_connectivity_proposed);
}
