/* A copy of the state machine of ephord, on which ephorctl tries a policy. */
#ifndef CTL_CONFIG_CLUSTER_STATE_H
#define CTL_CONFIG_CLUSTER_STATE_H

#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/machine.h"

struct cluster_state {
    struct api_answer state, policy;
    Ephor__Snapshot *snapshot;
};

/* `c` is zeroed before, and closed in any case. ERR_DENIED and ERR_REFUSED: ephord has answered,
 * but does not provide its state to this user, or not at all. */
int cluster_state_fetch(const struct ctl *ctl, struct cluster_state *c, struct errbuf *e);
int cluster_state_restore(const struct cluster_state *c, struct machine *machine, struct errbuf *e);
void cluster_state_close(struct cluster_state *c);

#endif
