/* One program, started as cheaply as the kernel allows: nothing of the parent's memory is copied,
 * and what every start needs is prepared once. The child gets a session and process group of its
 * own, the root directory, default signals, and the three given descriptors alone.
 * Used by exec.c, which knows what becomes of it. */
#ifndef SYS_PROCESS_SPAWN_H
#define SYS_PROCESS_SPAWN_H

#include <stdbool.h>
#include <sys/types.h>

struct spawner;

struct spawn {               /* everything is borrowed, and only during spawner_start */
    const char *const *argv; /* argv[0] is a path */
    const char *const *env;
    int in, out, err;    /* the child's, each above 2; in: -1 for /dev/null */
    bool is_without_raw; /* It does not inherit CAP_NET_RAW. */
    bool may_gain; /* rights, by sudo and the like; for a launcher, which then does not set: */
    bool is_bound; /* it gains none, and is restricted by ... */
    int fence;     /* ... this landlock ruleset; 0: by none */
};

/* NULL: out of memory or descriptors. The dispositions of signals are those of now: make it anew
 * when a handler was installed since. */
struct spawner *spawner_new(void);
void spawner_free(struct spawner *spawner); /* NULL is fine */

/* Returns 0, or the errno value for which there is no child. *pidfd (close-on-exec) is the
 * caller's. */
int spawner_start(const struct spawner *spawner, const struct spawn *spawn, pid_t *pid, int *pidfd);

#endif
