/* Results of distributed checks, on their way from the checker that ran them to the checkers of the
 * other controllers (checker/job_relay.c). They are neither unpacked here nor written to the log.
 */
#ifndef QUORUM_PEERS_RELAY_H
#define QUORUM_PEERS_RELAY_H

#include "orchestrator/proto/ephor.pb-c.h"

/* Results are dropped while a link has this backlog, so that they never delay an opinion much. */
enum { RELAY_BACKLOG_MAX = 128 << 10 };

struct quorum;

/* From a checker of this controller. */
void relay_send(struct quorum *q, const Ephor__RelayedResults *results);

/* origin: the seat of the controller, or the id of the observer, on whose link they arrived. */
void relay_receive(struct quorum *q, uint32_t origin, const Ephor__RelayedResults *results);

#endif
