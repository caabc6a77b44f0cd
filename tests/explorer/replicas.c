/* The data of a replicated service: each node has a set of at most WORLD_WRITES writes, as bits.
 * Its position names each of them as a stream, so that copies can diverge. A standby follows the
 * primary as long as it has nothing that the primary lacks, also when Ephor cannot reach either. */
#include "tests/explorer/replicas.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"

#include <string.h>

void replicas_init(struct system sys, const struct plan *plan)
{
    for (int32_t n = 1; n < plan->nodes && plan->detaches; n++)
        sys.world->replicas.sources[n] = 1;
    if (plan->is_replicated)
        *replication_at(sys.core, 0) =
            (struct replication){.synchronous = plan->synchronous,
                                 .interval_ms = 1000,
                                 .position_timeout_ms = 500,
                                 .catch_up_ms = REPLICAS_CATCH_UP_MS,
                                 .detach_timeout_ms = plan->detaches ? 1000 : 0,
                                 .rejoin_timeout_ms = 1000};
}

bool replicas_can_follow(const struct world *world, const struct plan *plan, int32_t node)
{
    const struct replicas *r = &world->replicas;
    return !world->is_off[node] && !world->is_off[r->primary] && !world->runs[0][node] &&
           (!plan->detaches || r->sources[node] == r->primary + 1) &&
           (r->data[node] & ~r->data[r->primary]) == 0;
}

void replicas_follow(struct world *world, int32_t node)
{
    world->replicas.data[node] = world->replicas.data[world->replicas.primary];
}

void replicas_rejoin(struct system sys, int32_t node)
{
    replicas_follow(sys.world, node);
    if (replication_of(sys.core, 0)->detach_timeout_ms > 0)
        sys.world->replicas.sources[node] = (uint8_t)(sys.world->replicas.primary + 1);
}

bool replicas_is_isolated(const struct world *world, const struct plan *plan, int32_t node)
{
    uint32_t followers = 0;
    for (int32_t n = 0; n < plan->nodes; n++)
        followers += world->replicas.sources[n] == node + 1;
    return plan->detaches && followers < plan->synchronous;
}

void replicas_write(struct world *world, const struct plan *plan, int32_t standby)
{
    struct replicas *r = &world->replicas;
    r->data[r->primary] |= (uint8_t)(1U << r->writes++);
    replicas_follow(world, standby);
    for (int32_t n = 0; n < plan->nodes && plan->synchronous > 1 && standby != r->primary; n++)
        if (replicas_can_follow(world, plan, n))
            replicas_follow(world, n);
    uint32_t copies = 0;
    for (int32_t n = 0; n < plan->nodes; n++)
        copies += n != r->primary && r->data[n] == r->data[r->primary];
    if (plan->synchronous > 0 && copies >= plan->synchronous)
        r->acknowledged |= r->data[standby];
}

void replicas_promote(struct world *world, int32_t node)
{
    world->replicas.primary = (uint8_t)node;
    world->replicas.sources[node] = 0;
    world->replicas.recorded &= world->replicas.data[node];
}

void replicas_fill_report(struct system sys, struct fact *fact, struct replicas_report *report)
{
    const struct service *s = core_service(sys.core, 0);
    struct replicas *r = &sys.world->replicas;
    for (int32_t n = 0; n < s->member_count; n++) {
        bool is_silent = world_is_silent(sys.world, n), is_primary = sys.world->runs[0][n];
        text_format(report->texts[n], sizeof(report->texts[n]), "%s 0%s%s%s",
                    is_primary ? "primary" : "standby", r->data[n] & 1 ? " a/:1" : "",
                    r->data[n] & 2 ? " b/:1" : "",
                    s->fencing == FENCING_LEASE ? "\nboots=standby" : "");
        report->members[n] =
            (struct member_position){.node = core_node(sys.core, n)->name,
                                     .position = is_silent ? "" : report->texts[n],
                                     .problem = is_silent ? "silent" : "",
                                     .written = is_primary && !is_silent ? report->texts[n] : ""};
        if (is_primary && !is_silent && s->active == n)
            r->recorded = r->data[n];
    }
    fact->positions.controller = sys.core->leader;
    fact->positions.service = service_name(s);
    fact->positions.order = ledger_awaited(s) == COMMAND_COMPARE ? s->order : 0;
    fact->positions.members = report->members;
    fact->positions.count = (uint32_t)s->member_count;
}

bool replicas_has_reported_standby(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, 0);
    return r != NULL && replication_replica(core, r, member)->position.role == POSITION_STANDBY;
}

/* How old the primary's position is does not matter here: tests/unit/test_core_promotion.c. */
void replicas_form(struct core *core, int64_t now_ms)
{
    struct replication *r = replication_of(core, 0);
    if (r == NULL)
        return;
    int64_t shift_ms = WORLD_START_MS - now_ms;
    r->seen_ms = WORLD_START_MS;
    r->reading = r->serving = (struct instant){0};
    r->cut_off_ms = 0;
    r->promoted_ms = 0;
    if (r->no_writes_ms != 0)
        r->no_writes_ms = r->no_writes_ms + r->interval_ms + NO_WRITES_SLACK_MS <= now_ms
                              ? 1
                              : r->no_writes_ms + shift_ms;
    r->detach_again_ms = r->detach_again_ms > now_ms ? r->detach_again_ms + shift_ms : 0;
    r->retry_ms = r->retry_ms > now_ms ? WORLD_START_MS + PLANNED_AGAIN_MS : 0;
    if (core_service(core, 0)->phase == PHASE_STEADY)
        r->is_planned = r->is_pinned = r->is_confirmed = false;
    for (int32_t i = 0; i < core_member_count(core); i++) {
        struct replica *replica = replication_replica(core, r, i);
        memset(replica->problem, 0, sizeof(replica->problem));
        if (replica->troubled_ms != 0)
            replica->troubled_ms = replica->troubled_ms + r->patience_ms + REJOIN_AGAIN_MS <= now_ms
                                       ? 1
                                       : replica->troubled_ms + shift_ms;
        replica->rejoin_end_ms = 0;
        if (replica->rejoin_ms != 0)
            replica->rejoin_ms = replica->rejoin_ms <= now_ms ? 1 : replica->rejoin_ms + shift_ms;
    }
}

/* max_lag is 0. A planned move is one that an operator asked for while the primary worked. */
const char *replicas_find_loss(struct system before, struct system now, const struct plan *plan)
{
    const struct service *s = core_service(now.core, 0);
    const struct replicas *r = &now.world->replicas;
    if (!plan->is_replicated || s->phase != PHASE_STARTING ||
        core_service(before.core, 0)->phase == PHASE_STARTING)
        return NULL;
    uint8_t lacks = (uint8_t)~r->data[s->target];
    if ((r->acknowledged & lacks) != 0)
        return "an acknowledged write";
    if (plan->synchronous == 0 && (r->recorded & lacks) != 0)
        return "a write that was recorded";
    bool is_planned = s->cause == RULE_OPERATOR && replication_of(now.core, 0)->is_planned;
    return is_planned && (r->data[s->from] & lacks) != 0 ? "a write, in a planned move" : NULL;
}
