/* Copies ephor-node to a node, over the session of a login that works. */
#ifndef CTL_SETUP_NODE_PROGRAM_H
#define CTL_SETUP_NODE_PROGRAM_H

#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/ssh/ssh.h"

/* With `asks`, the operator decides, and is not asked if the node has the package or accepts no
 * copy. Returns false if the copy has failed; the reason was printed. */
bool node_program_copy(const struct ctl *ctl, struct loop *loop, struct ssh *ssh, const char *node,
                       bool asks);

#endif
