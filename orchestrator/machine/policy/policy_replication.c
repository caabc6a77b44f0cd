#include "orchestrator/machine/policy/policy_replication.h"

#include "orchestrator/core/replication/patience.h"
#include "orchestrator/core/replication/replication.h"

const Ephor__Replication *policy_replication_of(const Ephor__Policy *policy, size_t service)
{
    for (size_t i = 0; i < policy->n_replications; i++)
        if (policy->replications[i]->service == service)
            return policy->replications[i];
    return NULL;
}

static bool has_command(const Ephor__Action *action)
{
    return action != NULL && action->n_argv > 0;
}

int policy_replication_validate(const struct packed_policy *policy, struct errbuf *e)
{
    const Ephor__Policy *p = policy->few;
    struct field_walk walk = field_walk(&policy->bytes);
    struct field member;
    bool has_member = p->n_replications > 0 && field_find(&walk, POLICY_MEMBERS, &member);
    for (size_t i = 0; i < p->n_replications; i++) {
        const Ephor__Replication *r = p->replications[i];
        uint32_t members = 0;
        for (; has_member && field_value(&member.data, MEMBER_SERVICE) <= r->service;
             has_member = field_find(&walk, POLICY_MEMBERS, &member))
            members += field_value(&member.data, MEMBER_SERVICE) == r->service;
        if (members != r->members || members > REPLICAS_MAX || r->synchronous >= members ||
            !has_command(r->position) || r->interval_ms == 0 || r->patience_ms > LEASE_MAX_MS)
            return err_set(e, ERR_INVALID, "replication %zu is incomplete or out of order", i);
    }
    return ERR_OK;
}

void policy_replication_shape(const Ephor__Policy *policy, struct core_shape *shape)
{
    shape->replications = (uint32_t)policy->n_replications;
    for (size_t i = 0; i < policy->n_replications; i++)
        shape->replicas += policy->replications[i]->members;
}

void policy_replication_fill(const Ephor__Policy *policy, struct core *core)
{
    int32_t replicas = 0;
    for (uint32_t i = 0; i < policy->n_replications; i++) {
        const Ephor__Replication *from = policy->replications[i];
        struct replication *to = replication_at(core, i);
        to->service = (int32_t)from->service;
        to->replica_first = replicas;
        to->max_lag = from->max_lag;
        to->synchronous = from->synchronous;
        to->interval_ms = from->interval_ms;
        to->position_timeout_ms = from->position->timeout_ms;
        to->catch_up_ms = from->catch_up_ms;
        to->patience_ms = from->patience_ms != 0 ? from->patience_ms : DEFAULT_PATIENCE_MS;
        to->unpromotable = from->unpromotable;
        to->rejoin_timeout_ms = has_command(from->rejoin) ? from->rejoin->timeout_ms : 0;
        to->detach_timeout_ms = has_command(from->detach) ? from->detach->timeout_ms : 0;
        replicas += (int32_t)from->members;
    }
}
