#ifndef QUORUM_PEERS_PASSIVE_H
#define QUORUM_PEERS_PASSIVE_H

#include "orchestrator/quorum/quorum.h"

/* To the checkers of this controller. */
void passive_give(struct quorum *quorum, const Ephor__PassiveResults *results);

/* The same, and to the other controllers. */
void passive_spread(struct quorum *quorum, const Ephor__PassiveResults *results);

/* Gives this controller's checkers the last verdicts, which they use until a result arrives. */
void passive_restore(struct quorum *quorum);

#endif
