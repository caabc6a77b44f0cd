/* What views say of services that an operator has stopped (core/ledger/stop_request.h). */
#ifndef STATUS_VIEW_STOPS_H
#define STATUS_VIEW_STOPS_H

#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/status/view/view.h"

/* Is it stopped, or on its way there or back, without anything that needs a person? */
bool stops_is_quiet(const struct core *core, int32_t service);

/* Returns the word for its stage in the reader's language, or NULL if it has none. */
const char *stops_word(const struct core *core, int32_t service);

/* Writes a text such as "stopped with db by ann: new disks", or "". */
const char *stops_describe(const struct core *core, int32_t service, char text[LINE_SIZE]);

/* Writes the problem of a service whose stop is stuck. */
void stops_describe_failure(const struct view *view, int32_t service, struct problem *problem);

/* Writes the headline of a cluster without problems. Returns false if no service is stopped. */
bool stops_write_headline(const struct core *core, char text[LINE_SIZE]);

#endif
