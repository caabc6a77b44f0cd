/* Rule 52: with fencing = "lease", the active role of a service is leased like an address.
 *
 * The lease is a marker VIP that is not among the service's addresses. Its holder is "armed" once
 * it has confirmed that it closes the service's ports and stops it when that lease ends. A
 * successful stop disarms the node. The service also runs on a node that cannot be armed, but then
 * the end of the lease proves nothing. */
#ifndef CORE_RECOVERY_ROLE_LEASE_H
#define CORE_RECOVERY_ROLE_LEASE_H

#include "orchestrator/core/core.h"

enum {
    ROLE_ARM_MS = 10000, /* A node has so long to confirm that it is armed. */
    ROLE_AGAIN_MS = 10000,
};

/* What may happen to the lease of a steady service? In a pause, no node is to stop it. */
enum role_duty { ROLE_PAUSED, ROLE_KEPT, ROLE_WANTED };

/* Returns NULL if the role of this service is not leased. */
static inline struct vip *role_lease_of(const struct core *core, const struct service *s)
{
    int32_t number = s->fencing == FENCING_LEASE ? core_service_more(core, s)->role_vip : 0;
    return number == 0 ? NULL : core_vip(core, number - 1);
}

/* Brings the lease one step closer to where the service is. Returns whether anything changed. */
bool role_lease_advance(struct core *core, const struct service *s, enum role_duty duty,
                        struct effects *effects);
int64_t role_lease_next_ms(const struct core *core, const struct service *s);

/* Returns false if no such order is open. */
bool role_lease_note_arming(struct core *core, const struct service *s, const struct fact *f,
                            struct effects *effects);
/* Call this before the VIP is freed. */
void role_lease_note_release(struct core *core, struct vip *vip, bool has_expired);

/* Has the target of the move been armed, or has it said that it cannot be? */
bool role_lease_is_settled(const struct core *core, const struct service *s);

/* Returns why the end of the lease would not end the role of this member, or NULL. */
const char *role_lease_find_flaw(const struct core *core, int32_t member);

/* Until then, an unreachable active member may return with its role intact. Returns 0 if nothing is
 * gained by waiting. */
int64_t role_lease_patience_end_ms(const struct core *core, const struct service *s);

/* Is the lease over, and has the node had its time to stop the service? */
bool role_lease_is_over(const struct core *core, const struct service *s);

/* The node of this member has stopped the service, and accepts no other command than a stop. */
static inline bool role_lease_has_expired(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct vip *vip = role_lease_of(core, core_service(core, m->service));
    return vip != NULL && vip->holder == m->node && vip->role.arming == ARMING_EXPIRED;
}

#endif
