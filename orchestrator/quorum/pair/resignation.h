/* A controller of a pair whose disk fails or hangs cannot commit the loss of its vote. It offers to
 * give up instead, and the other one answers if it could go on. The first one then ignores the log
 * and the leases for the rest of its run, and repeats the answer; the other one takes over.
 * doc/decisions/pair.md says why a later run does no harm. */
#ifndef QUORUM_PAIR_RESIGNATION_H
#define QUORUM_PAIR_RESIGNATION_H

#include "orchestrator/quorum/quorum.h"

void resignation_work(struct quorum *q); /* at each beat */
void resignation_on_talk(struct quorum *q, uint32_t from, const Ephor__Resignation *message);

#endif
