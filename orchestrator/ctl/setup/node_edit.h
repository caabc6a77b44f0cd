/* A node and its host key in the text of a configuration file. All else stays as its author wrote
 * it. Pure. */
#ifndef CTL_SETUP_NODE_EDIT_H
#define CTL_SETUP_NODE_EDIT_H

#include "orchestrator/ctl/setup/login.h"

struct usual_login { /* the settings of the group `ssh` */
    const char *user;
    uint16_t port;
    bool uses_sudo;
};

/* The node as an entry of the map `nodes`, with those settings of ssh that are not the usual ones.
 */
void node_edit_write(struct buf *out, const struct login *node, const struct usual_login *usual,
                     const char *newline);

/* Append to out the text with the node's host key, and with the node itself if it has none of this
 * name. False: this text cannot be edited. */
bool node_edit(const struct buf *text, const struct login *node, const struct usual_login *usual,
               struct buf *out);

/* Likewise with a setting of a group at the top of the file, which is added or replaced. The value
 * is in the syntax of the file. */
bool group_edit(const struct buf *text, const char *group, const char *name, const char *value,
                struct buf *out);

#endif
