/* Decides which controller the node obeys. */
#ifndef NODE_HOLDER_LEADER_H
#define NODE_HOLDER_LEADER_H

#include "actions/node/holder_await.h"

/* Reports a changed freeze or owner, and sets holder.epoch. */
void holder_read_memory(struct holder *holder);

enum standing { STANDING_LEADS, STANDING_TAKES_OVER, STANDING_OUTRANKED };

/* May this session change the node in the epoch of the line? If not, `why` has the reason. */
enum standing holder_standing(const struct holder *holder, char why[LINE_SIZE]);
/* This follows NEED_MEMORY or NEED_LOCKED_MEMORY between lines. */
bool holder_still_leads(struct holder *holder);

#endif
