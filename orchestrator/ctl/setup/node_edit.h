/* A node and its host key in the text of a configuration file. All else stays as its author wrote
 * it. Pure. */
#ifndef CTL_SETUP_NODE_EDIT_H
#define CTL_SETUP_NODE_EDIT_H

#include "orchestrator/ctl/setup/login.h"

/* The node as an entry of the map `nodes`; its port only if that is not `usual_port`. */
void node_edit_write(struct buf *out, const struct login *node, uint16_t usual_port,
                     const char *newline);

/* Append to out the text with the node's host key, and with the node itself if it has none of this
 * name. False: this text cannot be edited. */
bool node_edit(const struct buf *text, const struct login *node, uint16_t usual_port,
               struct buf *out);

#endif
