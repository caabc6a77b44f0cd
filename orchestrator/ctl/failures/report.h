/* The findings of an analysis, grouped and worst first, as the JSON that ephorctl(8) describes. */
#ifndef CTL_FAILURES_REPORT_H
#define CTL_FAILURES_REPORT_H

#include "orchestrator/ctl/failures/analysis.h"

#include <jansson.h>

/* `before` is the analysis of the active policy, to mark what is new; may be NULL. The result is
 * the caller's; NULL: out of memory. */
json_t *failures_report(const struct analysis *analysis, const struct analysis *before);

#endif
