/* Carries out a "hold" line that was found valid. */
#ifndef NODE_HOLDER_HOLD_H
#define NODE_HOLDER_HOLD_H

#include "actions/node/holder_await.h"

enum holder_need holder_hold(struct holder *holder);
/* Only extends the guards to lease.until_ms, and answers nothing. */
enum holder_need holder_extend(struct holder *holder);

#endif
