/* VIPs that have left the policy and are still being released: as the last policy that knew them
 * had them, for their providers are to let go, too. The log remembers the last policies. */
#ifndef QUORUM_PEERS_RETIRED_H
#define QUORUM_PEERS_RETIRED_H

#include "orchestrator/machine/machine.h"

struct retired {
    uint64_t policy_index; /* in force when they were looked up; 0: never */
    Ephor__Policy *past[HISTORY_MAX];
    uint32_t past_count;
    const Ephor__Provider **providers; /* of the core's retired VIPs, in their order */
};

void retired_close(struct retired *retired);

/* The provider that has to be told that this retired VIP is gone; NULL: none. It has not when the
 * address is still in the policy under another name or on another interface: where it is then, the
 * next `acquire` says. Valid until the next policy. */
const Ephor__Provider *retired_provider(struct retired *retired, const struct machine *machine,
                                        int32_t vip);

#endif
