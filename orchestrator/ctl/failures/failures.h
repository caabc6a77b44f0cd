/* The failure analysis of "config check --failures", "config diff" and "config apply". */
#ifndef CTL_FAILURES_FAILURES_H
#define CTL_FAILURES_FAILURES_H

#include "orchestrator/ctl/ctl.h"

enum { FAILURES_CHECK_MS = 30000, FAILURES_CHANGE_MS = 10000 }; /* without --time-limit */

/* The report for this configuration, as the caller's JSON; with "error" if there is none. It takes
 * at most the time limit and a moment, and cannot fail the command: it runs in a child process. */
json_t *failures_analyse(const struct ctl *ctl, const struct conf *conf, int64_t usual_limit_ms);

/* ---- print.c */

/* The whole report, on standard output. */
void failures_print(const struct ctl *ctl, const json_t *report);

/* What matters before a change, on standard error: scripts read the changes from the output. */
void failures_print_brief(const struct ctl *ctl, const json_t *report);

/* Is it complete, and without a finding that a setting causes? */
bool failures_are_harmless(const json_t *report);

#endif
