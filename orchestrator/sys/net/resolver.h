/* Connects the known names of a process to the resolver of the system, and to their file. */
#ifndef SYS_NET_RESOLVER_H
#define SYS_NET_RESOLVER_H

#include "orchestrator/sys/net/known_names.h"

struct resolver;

/* Gives the loop its names. The file is named after `instance`, in the directory dir_fd, which is
 * taken; with -1 nothing is stored. Returns NULL without memory or descriptors. */
struct resolver *resolver_new(struct loop *loop, int dir_fd, uint32_t instance, bool serves_checks);

/* Stores the last changes. Call it after loop_free; NULL is fine. */
void resolver_free(struct resolver *resolver);

#endif
