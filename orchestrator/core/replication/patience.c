#include "orchestrator/core/replication/patience.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/shutdown.h"

uint32_t patience_of(const struct core *core, int32_t service)
{
    if (core->rules < RULES_PATIENCE || service == NONE || core->shape.replications == 0)
        return 0;
    const struct replication *r = replication_of(core, dependency_head(core, service));
    return r == NULL ? 0 : r->patience_ms;
}

static bool has_certainly_ended(const struct core *core, int32_t member,
                                const struct replica *replica)
{
    const struct node *node = core_node_of(core, member);
    return node_is_off(node) || shutdown_has_begun(node) ||
           ledger_instance_of(core, member)->is_declared || server_needs_command(replica->server);
}

bool patience_holds(const struct core *core, int32_t member, struct rule_trace *trace,
                    struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    const struct node *node = core_node_of(core, member);
    char wait[32];
    if (r == NULL || m->verdict != STATE_CRITICAL)
        return false;
    const struct replica *replica = replication_replica(core, r, member);
    if (has_certainly_ended(core, member, replica))
        return false;
    if (replica->server == SERVER_BUSY && node_is_reached(node)) {
        rule_decide(d, trace, RULE_PATIENCE, "the server on %s is alive, but %s", node->name,
                    replica->problem);
        return true;
    }
    int64_t due_ms =
        (replica->busy_ms > m->since_ms ? replica->busy_ms : m->since_ms) + r->patience_ms;
    if (core->at_ms >= due_ms)
        return false;
    rule_wake(d, due_ms);
    rule_decide(d, trace, RULE_PATIENCE, "the server on %s may recover, and has %s left for that",
                node->name, rule_time_left(core, trace, due_ms, wait));
    return true;
}
