/* Starts programs for a process of another user. Nobody but root may become somebody else, so a
 * small process of the user whom the programs are to have starts them. Both sides are of one build,
 * and talk in packets over a pair of sockets; descriptors go along. Used by exec.c for the loop
 * that has one; orchestrator/ephor_launcher.c serves. */
#ifndef SYS_PROCESS_LAUNCHER_H
#define SYS_PROCESS_LAUNCHER_H

#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/process/spawn.h"

#include <stdint.h>

enum { LAUNCHES_MAX = 4096 }; /* programs at once */

struct launch_end {
    int error;        /* why it could not be started, an errno value; 0: it has ended */
    int code, status; /* as in siginfo_t */
    int64_t work_us;  /* of the processor */
};

typedef void launch_end_cb(void *data, const struct launch_end *end);

struct launcher;

/* From now on it starts all programs of this loop. fd is taken. on_gone: its process has ended; all
 * that it had started was told as an error before. NULL: out of memory. */
struct launcher *launcher_new(struct loop *loop, int fd, void (*on_gone)(void *data), void *data);
void launcher_free(struct launcher *launcher); /* NULL is fine */

/* Returns its number, or a negative errno value. on_end is told once, never from in here. */
int launcher_start(struct launcher *launcher, const struct spawn *spawn, launch_end_cb *on_end,
                   void *data);

/* To all processes of its group. */
void launcher_signal(struct launcher *launcher, int launch, int signo);

/* Its end was told, and its group is left alone from now on. */
void launcher_forget(struct launcher *launcher, int launch);

/* The other side: until the socket is closed. Returns the exit status. */
int launcher_serve(int fd);

#endif
