/* Before a controller stops, it announces that in its presence. If the others do better without its
 * vote (members/votes.h), it waits until they have withdrawn it. If no leader would be left, it
 * also asks for long leases (local.stop_lease), and waits until the holders have confirmed them.
 * The supervisor limits that wait. */
#ifndef QUORUM_ORDERLY_STOP_H
#define QUORUM_ORDERLY_STOP_H

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct orderly_stop {
    uint32_t configured_lease_ms; /* 0: It asks for none. */
    uint32_t lease_ms;            /* that it asks for; 0: none */
    int64_t begun_ms;
    bool has_begun, is_prepared;
};

/* Answers the supervisor once the stop is prepared. It runs before presence_work, with each entry
 * and each beat. */
void orderly_stop_work(struct quorum *quorum);

#endif
