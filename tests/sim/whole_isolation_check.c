/* ONE-PRIMARY as clients see it: an old primary may go on running, but must not serve. */
#include "tests/sim/whole_isolation.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/replication/replication.h"
#include "tests/sim/whole_database.h"

static bool is_active(const struct whole_node *node)
{
    return !node->is_paused && node->services[0] == WHOLE_RUNS &&
           (node->whole->database == NULL || node->leads[0]);
}

static bool can_commit(const struct whole_node *node)
{
    return node->whole->database == NULL || whole_database_can_commit(node);
}

struct whole_node *whole_isolation_server(struct whole *whole)
{
    for (struct whole_node *node = whole->nodes; node < whole->nodes + whole->profile.nodes; node++)
        if (is_active(node) && can_commit(node) && !whole_warden_closes_ports(node))
            return node;
    return NULL;
}

/* Closed ports do not stop clients at a Unix socket, so they suffice only if the warden fails. */
void whole_isolation_check_now(struct whole *whole, const struct whole_truth *truth)
{
    int32_t active = truth->has_core ? truth->services[0].member : NONE;
    for (struct whole_node *node = whole->nodes; node < whole->nodes + whole->profile.nodes;
         node++) {
        whole_warden_watch(node);
        if (active != NONE && active != node->index && is_active(node) &&
            !whole_excuse(whole, EXCEPTION_DETACHED, !can_commit(node)) &&
            !whole_excuse(whole, EXCEPTION_CLOSED_PORTS,
                          node->warden.has_failed && !node->warden.has_watchdog))
            sim_broken(whole->world, "ONE-PRIMARY", "%s serves s1, which is active on n%d",
                       node->name, active + 1);
    }
}

static const char *find_trouble(const struct whole_node *node, const struct whole_node *active,
                                const struct core *core)
{
    const struct whole *whole = node->whole;
    bool is_leased = node == active && core_service(core, 0)->fencing == FENCING_LEASE;
    if (node->warden.is_expired)
        return "has an expired role";
    if (node->warden.is_armed != is_leased)
        return is_leased ? "is not armed" : "is still armed";
    if (whole->database != NULL && node != active &&
        whole->database->copies[node->index].source != active)
        return "does not follow the primary";
    if (whole->database != NULL &&
        !replication_replica(core, replication_of(core, 0), node->index)->position.is_known)
        return "has no position in the log";
    return NULL;
}

bool whole_isolation_is_well(struct whole *whole, const struct core *core, char *trouble,
                             size_t size)
{
    const struct whole_node *active = &whole->nodes[core_service(core, 0)->active];
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        const char *found = find_trouble(&whole->nodes[n], active, core);
        if (found != NULL) {
            text_format(trouble, size, "n%d %s", n + 1, found);
            return false;
        }
    }
    return true;
}
