#include "orchestrator/machine/controller_hosts.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/fact_message.h"

#include <string.h>

enum host_match controller_hosts_match(const Ephor__RollController *controller,
                                       const struct node *node)
{
    if (strcmp(controller->name, node->name) == 0)
        return HOST_SAME_NAME;
    if (controller->host[0] != '\0' && strcmp(controller->host, node->address) == 0)
        return HOST_SAME_ADDRESS;
    return node->boot != 0 && node->boot == fact_digest(controller->boot) ? HOST_SAME_BOOT
                                                                          : HOST_OTHER;
}

int32_t controller_hosts_find(const struct core *core, const Ephor__RollController *controller)
{
    enum host_match best = HOST_OTHER;
    int32_t found = NONE;
    for (int32_t i = 0; i < core_node_count(core); i++) {
        enum host_match match = controller_hosts_match(controller, core_node(core, i));
        if (match > best) {
            best = match;
            found = i;
        } else if (match == best && match == HOST_SAME_BOOT) {
            found = NONE;
        }
    }
    return found;
}

void controller_hosts_locate(struct core *copy, const Ephor__RollCluster *hosts)
{
    bool fails = hosts != NULL && hosts->tie_breaker_fails;
    for (uint32_t seat = 0; seat < CONTROLLERS_MAX; seat++) {
        copy->controllers[seat].may_take_over = hosts != NULL && hosts->has_tie_breaker && !fails;
        copy->controllers[seat].lacks_gateway = fails && !hosts->tie_breaker_fences;
        copy->controllers[seat].needs_fence = hosts != NULL && hosts->tie_breaker_fences;
        copy->controllers[seat].uses_beacons = hosts != NULL && hosts->uses_beacons;
    }
    for (size_t i = 0; hosts != NULL && i < hosts->n_controllers; i++)
        for (uint32_t seat = 0; seat < CONTROLLERS_MAX; seat++)
            if (strcmp(copy->controllers[seat].name, hosts->controllers[i]->name) == 0)
                copy->controllers[seat].node =
                    controller_hosts_find(copy, hosts->controllers[i]) + 1;
}

/* A boot id is not evidence enough here, because containers share that of their host. */
int32_t controller_hosts_find_member(const struct core *core, const Ephor__ClusterMember *member)
{
    Ephor__RollController controller = EPHOR__ROLL_CONTROLLER__INIT;
    char host[TEXT_SIZE];
    uint16_t port;
    controller.name = member->name;
    if (text_split_port(member->address, host, sizeof(host), &port))
        controller.host = host;
    return controller_hosts_find(core, &controller);
}
