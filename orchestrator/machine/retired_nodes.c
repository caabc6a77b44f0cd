#include "orchestrator/machine/retired_nodes.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/proto/compressed.h"

#include <string.h>

/* Two sessions would contend for the addresses of a machine that only has a new name. */
static bool is_renamed(const struct core *fresh, const struct node *node)
{
    for (int32_t i = 0; i < core_node_count(fresh); i++) {
        const struct node *other = core_node(fresh, i);
        if ((other->is_local && node->is_local) ||
            (strcmp(other->address, node->address) == 0 && other->port == node->port))
            return true;
    }
    return false;
}

enum holding { HOLDS_NOTHING, HOLDS_ADDRESS, HOLDS_FENCED_ADDRESS };

static enum holding holding_of(const struct core *core, int32_t node)
{
    enum holding holding = HOLDS_NOTHING;
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        const struct vip *vip = core_vip(core, i);
        if (vip->holder != node)
            continue;
        if (vip->service != NONE && core_service(core, vip->service)->fencing == FENCING_REQUIRED)
            return HOLDS_FENCED_ADDRESS;
        holding = HOLDS_ADDRESS;
    }
    return holding;
}

/* FENCE-FIRST: a node that may have to be switched off is not retired, so core_adopt refuses the
 * policy. */
static bool has_to_stay(const struct machine *machine, const struct core *fresh, int32_t i)
{
    const struct node *node = core_node(machine->core, i);
    if (core_find_node(fresh, node->name) != NONE)
        return false;
    enum holding holding = holding_of(machine->core, i);
    return (holding == HOLDS_ADDRESS ||
            (holding != HOLDS_NOTHING && machine->policy->nodes[i]->retired)) &&
           !is_renamed(fresh, node);
}

/* Two messages in a row are one message with the elements of both. */
static void append_node(struct buf *out, Ephor__Node node)
{
    Ephor__Policy more = EPHOR__POLICY__INIT;
    Ephor__Node *nodes[] = {&node};
    node.retired = true;
    node.discovered = NULL;
    node.n_parents = node.n_fences = 0;
    more.nodes = nodes;
    more.n_nodes = 1;
    char *room = buf_reserve(out, ephor__policy__get_packed_size(&more));
    PRE(room != NULL);
    buf_commit(out, ephor__policy__pack(&more, (uint8_t *)room));
}

struct shared_bytes *retired_nodes_append(const struct machine *machine, const struct core *fresh,
                                          const ProtobufCBinaryData *policy)
{
    struct buf out;
    if (machine->core == NULL || machine->core->rules < RULES_RETIRED_NODES)
        return NULL;
    buf_init(&out, 2 * (size_t)UNCOMPRESSED_MAX);
    for (int32_t i = 0; i < core_node_count(machine->core); i++) {
        if (!has_to_stay(machine, fresh, i))
            continue;
        if (out.size == 0)
            buf_append(&out, policy->data, policy->len);
        append_node(&out, *machine->policy->nodes[i]);
    }
    if (out.size == 0)
        return NULL;
    const ProtobufCBinaryData bytes = bytes_of_buf(&out);
    struct shared_bytes *longer = shared_bytes_new(&bytes);
    PRE(longer != NULL);
    buf_close(&out);
    return longer;
}

const char *retired_nodes_find_idle(const struct machine *machine)
{
    const Ephor__Policy *policy = machine->policy;
    for (size_t i = policy == NULL ? 0 : policy->n_nodes; i-- > 0 && policy->nodes[i]->retired;)
        if (holding_of(machine->core, (int32_t)i) == HOLDS_NOTHING)
            return policy->nodes[i]->name;
    return NULL;
}

void retired_nodes_report(const struct machine *machine, struct effects *effects)
{
    const Ephor__Policy *policy = machine->policy;
    for (size_t i = policy->n_nodes; i-- > 0 && policy->nodes[i]->retired;)
        journal_add(
            effects, SEVERITY_INFO, EVENT_POLICY, policy->nodes[i]->name,
            "was removed from the policy; it is listed until it certainly holds no address");
}
