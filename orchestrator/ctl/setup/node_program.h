/* Copies ephor-node and the scripts for databases to a node. These functions return false if the
 * copy has failed; the reason was printed. */
#ifndef CTL_SETUP_NODE_PROGRAM_H
#define CTL_SETUP_NODE_PROGRAM_H

#include "orchestrator/ctl/setup/login.h"

/* With `asks`, the operator decides, and is not asked if the node has the package or accepts no
 * copy. */
bool node_program_copy(const struct ctl *ctl, const struct login_session *session, bool asks);

/* Prints how to copy it, if the node lacks it and accepts a copy. */
void node_program_suggest(const struct login_session *session);

/* Installs or updates the script at this path; any other file is left alone. A copy that was edited
 * is replaced only with --force. */
bool node_program_copy_script(const struct ctl *ctl, const struct login_session *session,
                              const char *path);

/* Does that for all replicated services of the node. */
bool node_program_update_scripts(const struct ctl *ctl, const struct login_session *session,
                                 const Ephor__Policy *policy);

#endif
