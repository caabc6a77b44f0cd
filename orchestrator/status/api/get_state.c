/* A copy of the core's state, from which ephorctl analyses failures on its own time. */
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/machine/former_definitions.h"
#include "orchestrator/status/actions.h"
#include "orchestrator/status/context.h"

#include <stdlib.h>

static bool write_state(const struct feed *feed, struct buf *out)
{
    const struct machine *machine = &feed->machine;
    Ephor__Snapshot snapshot = EPHOR__SNAPSHOT__INIT;
    snapshot.policy_index = machine->policy_index;
    snapshot.policy_digest = (char *)(uintptr_t)machine->policy_digest;
    if (machine->written_policy != NULL) { /* A second request could find other nodes. */
        snapshot.written_policy = machine->written_policy->bytes;
        snapshot.policy = machine_policy_bytes(machine);
    }
    snapshot.roll_cluster = feed->state == NULL ? NULL : feed->state->hosts;
    snapshot.core.len = snapshot_size(machine->core);
    snapshot.core.data = malloc(snapshot.core.len);
    char *room = NULL;
    if (snapshot.core.data != NULL && former_definitions_to_snapshot(machine, &snapshot)) {
        snapshot_write(machine->core, snapshot.core.data);
        room = buf_reserve(out, ephor__snapshot__get_packed_size(&snapshot));
    }
    if (room != NULL)
        buf_commit(out, ephor__snapshot__pack(&snapshot, (uint8_t *)room));
    free(snapshot.core.data);
    free((void *)snapshot.former_definitions);
    return room != NULL;
}

void get_state(struct context *c)
{
    const struct machine *machine = &c->routes->feed->machine;
    if (!actions_are_open_to(c->routes, c->request, c->handler))
        return;
    if (machine->core == NULL)
        context_error(c, 503, "unavailable", "there is no policy yet");
    else if (!write_state(c->routes->feed, &c->body))
        context_error(c, 503, "unavailable", "the state is too large to be sent");
    else
        context_send(c, 200, "application/x-protobuf");
}
