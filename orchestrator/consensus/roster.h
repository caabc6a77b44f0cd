/* Who is in the cluster, with names, addresses and keys, as the log's configuration entries tell.
 * The core knows ids and kinds only; this is the rest. */
#ifndef CONSENSUS_ROSTER_H
#define CONSENSUS_ROSTER_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The membership in force and the one before it, as in the core; heap, owned here. */
struct roster {
    uint64_t index, index_before; /* of the entries that brought them */
    Ephor__Membership *now, *before;
};

/* Returns the members before any configuration entry: a founder is alone, and a controller that
 * joins has none. The caller frees the result. */
Ephor__Membership *roster_first(uint32_t controller, const char *name, bool joins);

const Ephor__ClusterMember *roster_find(const Ephor__Membership *m, uint32_t id);
const Ephor__ClusterMember *roster_find_name(const Ephor__Membership *m, const char *name);

uint32_t roster_voters(const Ephor__Membership *m); /* and witnesses */

/* Whether this controller may act as one of a pair; see quorum/pair/pair.h. */
bool roster_is_pair_for(const Ephor__Membership *m, uint32_t controller);

/* Returns the other controller of a pair, even if one of the two has no vote at present. Returns
 * NULL for a third member, and whenever the other members could be a majority. */
const Ephor__ClusterMember *roster_partner(const Ephor__Membership *m, uint32_t controller);

/* Makes this controller the sole voter, whose partner may return. */
void roster_leave_alone(Ephor__Membership *m, uint32_t controller, int64_t wall_ms);

/* Both are taken; `before` may be NULL: the same. */
void roster_init(struct roster *roster, uint64_t index, Ephor__Membership *now);
void roster_close(struct roster *roster);

/* A configuration entry was appended: its membership is taken. */
void roster_adopt(struct roster *roster, uint64_t index, Ephor__Membership *m);

/* The newest configuration entry was truncated. */
void roster_revert(struct roster *roster);

/* The one in force at that index; NULL: it is not known any more. */
const Ephor__Membership *roster_at(const struct roster *roster, uint64_t index,
                                   uint64_t *membership_index);

/* Returns the gateway that an operator has chosen, also while it is set aside; or "". */
static inline char *roster_gateway(const Ephor__Membership *m)
{
    return m->gateway[0] != '\0' ? m->gateway : m->failed_gateway;
}

#endif
