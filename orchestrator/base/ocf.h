/* What the exit statuses of OCF resource agents mean. */
#ifndef BASE_OCF_H
#define BASE_OCF_H

#include <stdbool.h>

enum ocf_status { /* those by which something is decided */
                  OCF_DONE = 0,
                  OCF_FAILED = 1,
                  OCF_INVALID_PARAMETER = 2,
                  OCF_NOT_INSTALLED = 5,
                  OCF_NOT_CONFIGURED = 6,
                  OCF_NOT_RUNNING = 7,
                  OCF_PROMOTED = 8,
                  OCF_PROMOTED_FAILED = 9,
                  OCF_DEGRADED = 190,
                  OCF_PROMOTED_DEGRADED = 191,
};

/* "not installed"; NULL: no agent says this. */
const char *ocf_status_name(int status);

/* Are these the words of a resource agent, "ocf:PROVIDER:TYPE" or "systemd:UNIT" first? */
bool ocf_is_agent(char *const *argv, unsigned long count);
bool ocf_is_unit(const char *agent);

#define OCF_OLD_GATE "the gate is too old for systemd:UNIT; see 'ephorctl config gate --program'"

#endif
