/* Which controller runs on which node. Rolls, simulations and the test for a lost network all ask
 * here. */
#ifndef MACHINE_CONTROLLER_HOSTS_H
#define MACHINE_CONTROLLER_HOSTS_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

/* What both have in common, weakest first. Containers can share the boot id of their host. */
enum host_match { HOST_OTHER, HOST_SAME_BOOT, HOST_SAME_ADDRESS, HOST_SAME_NAME };

enum host_match controller_hosts_match(const Ephor__RollController *controller,
                                       const struct node *node);

/* Returns the node that matches best, or NONE if none does or several have its boot id. */
int32_t controller_hosts_find(const struct core *core, const Ephor__RollController *controller);
int32_t controller_hosts_find_member(const struct core *core, const Ephor__ClusterMember *member);

/* Prepares a copy of the state for controllers_node. `hosts` may be NULL. */
void controller_hosts_locate(struct core *copy, const Ephor__RollCluster *hosts);

#endif
