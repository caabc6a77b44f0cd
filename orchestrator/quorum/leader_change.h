/* Another controller leads: what is on its way to the leader is sent to that one. */
#ifndef QUORUM_LEADER_CHANGE_H
#define QUORUM_LEADER_CHANGE_H

#include <stdint.h>

struct quorum;

/* Look whether somebody else leads by now. */
void leader_change_look(struct quorum *quorum);

/* Also remembers when the previous leader was lost, from which on availability counts as down. */
void leader_change_note(struct quorum *q, uint32_t leader, uint64_t term);

#endif
