/* Fence devices, and how any program of this machine ended. */
#ifndef ACTOR_FENCE_DEVICES_H
#define ACTOR_FENCE_DEVICES_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/process/exec.h"

struct actor;

struct device_order {
    const Ephor__Fence *device;
    const char *node;
    const char *action; /* of its fence agent */
    int64_t timeout_ms;
    exec_done_cb *on_done;
    void *data;
};
/* An error: the agent did not begin, and on_done does not run. With ERR_INVALID, the device might
 * act on another machine than the node. */
int device_report(const struct actor *actor, const struct device_order *order, struct exec **exec,
                  struct errbuf *e);
/* Does the answer to "metadata" list no "status"? Then nothing but its own word tells how the node
 * is. */
bool device_lacks_status(const struct exec_result *metadata);

/* program_result.c: "exit 1: no such thing" */
void program_result_write(char text[TEXT_SIZE], const struct exec_result *result);

/* Resolves the host names of all devices of a new policy. */
void fence_devices_expect_hosts(const struct actor *actor);

/* Resolves those of a node that was just lost, since the resolver may have been lost with it. */
void fence_devices_renew_hosts(const struct actor *actor, const char *node);

#endif
