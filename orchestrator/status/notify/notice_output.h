/* The text of a problem has only the first line of a result, and many plugins say in the others
 * what fails. So messages also carry the whole output, and mark where they have cut it. */
#ifndef STATUS_NOTIFY_NOTICE_OUTPUT_H
#define STATUS_NOTIFY_NOTICE_OUTPUT_H

#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/status/view/view.h"

/* Does nothing if the check is NONE or ok, or if the text already has all of its output. */
void notice_output_write(const struct view *view, int32_t check, struct notice_item *item);

/* Cuts the outputs to NOTICE_OUTPUTS_KIB. The first ones stay whole, and each keeps a beginning. */
void notice_output_limit(struct notice_item *items, uint32_t count);

#endif
