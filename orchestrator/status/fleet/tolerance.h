/* Failed members of a pool that still meets its active_min stay visible, but notify no receiver. */
#ifndef STATUS_FLEET_TOLERANCE_H
#define STATUS_FLEET_TOLERANCE_H

#include "orchestrator/status/view/view.h"

/* Marks such findings as QUIET_TOLERATED, and lowers them to warnings. */
void tolerance_judge(struct view *view);

#endif
