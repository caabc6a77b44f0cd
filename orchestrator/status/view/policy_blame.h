/* Names the policy with which a check began to fail, and the way back. */
#ifndef STATUS_VIEW_POLICY_BLAME_H
#define STATUS_VIEW_POLICY_BLAME_H

#include "orchestrator/status/view/view.h"

/* Both do nothing for other checks, and for NONE. */
void policy_blame_in_text(const struct view *view, int32_t check, struct problem *problem);
void policy_blame_in_advice(const struct view *view, int32_t check, struct diagnosis *diagnosis);

#endif
