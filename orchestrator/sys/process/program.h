/* The programs that ephord starts, one for each process: what all of them do before their own work
 * begins. */
#ifndef SYS_PROCESS_PROGRAM_H
#define SYS_PROCESS_PROGRAM_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdint.h>

struct program {
    Ephor__Role role;
    const char *build; /* BUILD_ID: they share memory, so all have to be of one build */
    int (*main)(uint32_t instance, int control_fd);
};

enum { PROGRAM_CONTROL_FD = 3 }; /* the link to the supervisor */

enum program_status {
    PROGRAM_USAGE = 64,
    PROGRAM_NO_PERMISSION = 77,
    PROGRAM_OTHER_BUILD = 78,
};

/* Arguments: BUILD INSTANCE USER GROUP_USER, the last two as for privileges_drop. Returns the exit
 * status. */
int program_run(const struct program *program, int argc, char **argv);

#endif
