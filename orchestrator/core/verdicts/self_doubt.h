/* Self-doubt: a controller that sees everything fail at once asks first whether it sees at all.
 * Pure: what it goes by is brought in. */
#ifndef CORE_VERDICTS_SELF_DOUBT_H
#define CORE_VERDICTS_SELF_DOUBT_H

#include "orchestrator/core/limits.h"

#include <stdbool.h>
#include <stdint.h>

struct outward {           /* what a controller can tell of its own eyes */
    uint32_t nodes;        /* of which it has had answers */
    uint32_t silent_nodes; /* that give it no sign of life any more, from any check */
    uint32_t canaries;     /* that have answered it before: others prove nothing */
    uint32_t canaries_up;
    uint32_t peers; /* other controllers */
    uint32_t peers_up;
};

/* What a leader knows to which no other controller answers, and which an external engine keeps in
 * the lead. */
struct lone_leader {
    uint32_t nodes_up, nodes_lost; /* by SSH and by checks, without the node on which it runs */
    bool has_standby;              /* another controller still reaches the engine */
};

/* Can it believe what it sees? Writes why not. It cannot if
 * - half of its nodes are silent, and no canary answers any more; or
 * - more than half of them are, and at least two, and nothing vouches for it: there are no
 * canaries, and it is not linked to most of its peers. Canaries that are silent alone prove
 * nothing: a gateway may die while all nodes are in reach. */
bool self_doubt_can_see(const struct outward *outward, char reason[TEXT_SIZE]);

/* The same for a lone leader. It cannot if it reaches no other node and no canary, unless it never
 * had a canary and the other controllers have left the engine too: then they are dead. */
bool self_doubt_can_lead(const struct outward *outward, const struct lone_leader *leader,
                         char reason[TEXT_SIZE]);

#endif
