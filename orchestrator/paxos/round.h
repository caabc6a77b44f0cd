/* The rounds on one disk. Only for paxos.c, which draws the conclusions from a majority of them. */
#ifndef PAXOS_ROUND_H
#define PAXOS_ROUND_H

#include "orchestrator/paxos/paxos.h"

#define PAXOS_LONG_AGO (INT64_MIN / 2) /* durations can be added to it */

/* Start a round on an idle disk if one is due or there is work. True: it has a new request. */
bool paxos_round_start(struct paxos *paxos, struct paxos_disk *disk);

/* The request of a disk has ended; the round may go on with another. */
void paxos_round_continue(struct paxos *paxos, const struct paxos_event *event,
                          struct paxos_effects *effects);

#endif
