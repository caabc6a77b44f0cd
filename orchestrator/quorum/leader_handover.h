/* When this controller leads and another one would do so better, it hands leadership over. */
#ifndef QUORUM_LEADER_HANDOVER_H
#define QUORUM_LEADER_HANDOVER_H

#include <stdint.h>

struct quorum;

struct leader_handover {
    int64_t better_since_ms; /* another one would lead better; 0: none would */
    int64_t handed_over_ms;  /* when that was tried last */
    int64_t actor_failed_ms; /* when it was handed over because our actor did not answer */
    int64_t cut_off_ms;      /* and because this controller had lost the network */
    uint64_t cut_off_term;   /* in which that was */
};

/* Now, to the voter that is best prepared. Returns what engine_transfer does. */
int leader_handover_to_any(struct quorum *quorum);

/* To a controller that reaches more nodes, or that runs on time while this one does not. With each
 * beat. */
void leader_handover_check(struct quorum *quorum);

/* To any controller while our actor does not answer. With each beat. */
void leader_handover_check_actor(struct quorum *quorum);

#endif
