/* How a fence agent learns which node is meant. The configuration warns by the same rule by which
 * the actor refuses a device. */
#ifndef BASE_FENCE_TARGET_H
#define BASE_FENCE_TARGET_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"

struct fence_target {
    const char *agent;   /* its name or path */
    const char *options; /* lines of "name=value" */
    const char *node;
    bool is_shared; /* Another node lists the same device. */
};

/* Appends the lines that name the node to `input`, which may be NULL. Returns ERR_INVALID if the
 * agent might act on another machine. The reason quotes no value, since those may be secret. */
int fence_target_write(const struct fence_target *target, struct buf *input, struct errbuf *e);

#endif
