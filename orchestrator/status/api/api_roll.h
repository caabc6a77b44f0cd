/* Rolling maintenance as JSON. */
#ifndef STATUS_API_API_ROLL_H
#define STATUS_API_API_ROLL_H

#include "orchestrator/base/jsonw.h"
#include "orchestrator/status/view/view.h"

/* "roll" of the status: the open one, with its nodes in progress; otherwise null. */
void api_write_roll(struct jsonw *w, const struct view *view);

/* What view->roll, which is not started, would do. */
void api_roll_preview(const struct roll_view *view, struct buf *out);

#endif
