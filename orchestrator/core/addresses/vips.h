/* The grant of a VIP: who may hold it, and under which lease.
 *
 *   FREE -> GRANTED -> HELD -> RELEASING -> FREE        HELD -> LOST -> GRANTED
 *
 * The lease is chosen with each grant, by what the node can do: where nft guards the address it may
 * be short, and is exact; elsewhere the address itself has a lifetime of whole seconds. */
#ifndef CORE_ADDRESSES_VIPS_H
#define CORE_ADDRESSES_VIPS_H

#include "orchestrator/core/core.h"

enum { RULES_PROVIDERS = 16 };

void vip_set(struct core *core, struct vip *vip, enum vip_phase phase);

/* To this node, which has it or nobody. Granting it anew to its holder is always safe. */
void vip_grant(struct core *core, struct vip *vip, int32_t node, struct effects *effects);

/* Would its lease be one that this node's nft ends? */
bool vip_would_guard(const struct core *core, const struct vip *vip, int32_t node);

/* Begin to take it from its holder; nothing happens if that was begun, or it is free. */
void vip_release(struct core *core, struct vip *vip, struct effects *effects);

/* How long a node, and then a provider, may take to confirm a grant of this service. */
int64_t vip_acquire_ms(const struct core *core, const struct service *s);

/* When an unconfirmed grant is abandoned; NEVER_MS if it is not. */
int64_t vip_acquire_deadline_ms(const struct core *core, const struct vip *vip);

/* Does the log track what its provider has done? */
bool vip_tracks_provider(const struct core *core, const struct vip *vip);

/* Has its provider failed to route it to the holder, for a reason that no move would remove? */
bool vip_is_unpublished(const struct vip *vip);

/* Outcomes: its holder confirmed it; it is certain that nobody holds it any more. how: "released
 * it", of the holder. */
void vip_held(struct core *core, struct vip *vip, struct effects *effects);
void vip_freed(struct core *core, struct vip *vip, const char *how, struct effects *effects);

/* Its holder says that it cannot have it. is_unable: for a reason that other nodes need not have.
 * False: that was known. */
bool vip_denied(struct core *core, struct vip *vip, bool is_unable);

/* Its holder let go of it, and has it all the same, for somebody else has put it there: nobody gets
 * it until the holder says otherwise, or is off. */
void vip_not_freed(struct core *core, struct vip *vip, const char *why, struct effects *effects);

/* Does its release need the holder's own word, or the certainty that the holder is off? */
bool vip_is_strict(const struct core *core, const struct vip *vip);
bool vip_any_is_strict(const struct core *core, int32_t service);

/* Would two nodes that hold them answer for one address? */
bool vip_is_same_address(const struct core *core, const struct vip *a, const struct vip *b);

/* Under another name or on another interface a node may still hold this address: a retired VIP
 * stands for it until its release is certain. */
bool vip_address_is_free(const struct core *core, const struct vip *vip);

/* Is the address of a retired one in the policy again, under another name or with another service?
 */
bool vip_is_back(const struct core *core, const struct vip *retired);

/* Its holder can do otherwise now, or the policy wants another lease. */
bool vip_wants_regrant(const struct core *core, const struct vip *vip);

/* Rule 15: it vanished from its holder. May it be put back, when, and do that. What ran out is also
 * while nothing happens by itself: Ephor did not extend it, and that was not asked for. */
bool vip_may_put_back(const struct vip *vip, bool is_automatic);
int64_t vip_put_back_due_ms(const struct core *core, const struct vip *vip);
void vip_put_back(struct core *core, struct vip *vip, struct effects *effects);

/* After that its leases are longer; shorter again once none ran out for a while. Returns when to
 * look again. */
int64_t vip_relax(const struct core *core, struct vip *vip);

/* The lease that it has, or would have; 0: it is kept. */
uint32_t vip_lease_ms(const struct vip *vip);

/* From when on it counts as missing. The patience must not delay the report of an outage as long
 * as it delays the failover. */
int64_t vip_missing_ms(const struct core *core, const struct vip *vip);

/* How long after its holder was out of reach its lease is over; at least 1. NEVER_MS: it is kept,
 * perhaps by promises. A move may begin then; the release still waits until the end is certain. */
int64_t vip_patience_ms(const struct core *core, const struct vip *vip);

/* Does one of its own checks say that it does not answer? */
bool vip_is_down(const struct core *core, const struct vip *vip);

/* When the lease on a holder that is out of reach has ended; NEVER_MS: it is renewed, or kept.
 * Nothing is left of the lease of a holder that is off. */
int64_t vip_expiry_ms(const struct core *core, const struct vip *vip);

/* Have clients lost it? After an outage they have until a node holds it again. */
bool vip_is_missing(const struct core *core, const struct vip *vip);

/* Should a controller whose stop leaves no leader still wait for this address to get a lease of
 * that length? It waits for no holder that is unreachable or cannot have the address. */
bool vip_awaits_stop_lease(const struct core *core, const struct vip *vip, uint32_t lease_ms);

/* Would another node have to wait longer than the policy explains? */
bool vip_may_have_stop_lease(const struct core *core, const struct vip *vip);

#endif
