/* A service may wait for minutes until the lease of an unreachable holder ends. Core time stands
 * still between entries, so only a view knows how much of that wait is left. */
#ifndef STATUS_VIEW_LEASE_WAIT_H
#define STATUS_VIEW_LEASE_WAIT_H

#include "orchestrator/status/view/view.h"

/* Writes the length of the wait, the command that ends it, and its reason. Returns false if the
 * service waits for no lease, or only for one that ends before a person could act. */
bool lease_wait_describe(const struct view *view, int32_t service, char text[LINE_SIZE]);

/* Works like core_explain, and adds that text. */
uint32_t lease_wait_explain(const struct view *view, int32_t service,
                            struct explanation list[EXPLANATIONS_MAX]);

#endif
