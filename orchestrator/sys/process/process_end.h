/* How a child has ended, which remains to be reaped. */
#ifndef SYS_PROCESS_PROCESS_END_H
#define SYS_PROCESS_PROCESS_END_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct process_end {
    int code, status; /* as in siginfo_t */
    int64_t work_us;  /* of the processor */
};

bool process_end_read(pid_t pid, struct process_end *end); /* false: it has not */

#endif
