/* The option --ensure: a command names a state, and does nothing if that state holds already. */
#ifndef CTL_ENSURE_H
#define CTL_ENSURE_H

#include "orchestrator/ctl/ctl.h"

/* Calls `run` unless the state holds, and reports "changed" or "unchanged". */
int ensure_run(const struct ctl *ctl, int (*run)(const struct ctl *ctl));

/* Prints that word for a command that compares the states itself, if the option was given. */
void ensure_report(const struct ctl *ctl, bool has_changed);

/* `wanted` is an address, "fence" or "none". */
bool ensure_has_tie_breaker(const struct ctl *ctl, const json_t *cluster, const char *wanted);

#endif
