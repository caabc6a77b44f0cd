/* "check run" for a check that runs on its node: ephorctl logs in there itself, so that this also
 * works with a file that is not applied yet. */
#ifndef CTL_CONFIG_CHECK_ON_NODE_H
#define CTL_CONFIG_CHECK_ON_NODE_H

#include "checks/check_ops.h"
#include "orchestrator/config/config.h"

/* Returns NULL unless the check is a plugin or a figure on a node with SSH. */
const Ephor__Node *check_on_node_find(const Ephor__Policy *policy, const Ephor__Check *check);

/* Returns false, with the reason printed, if the node could not be asked. */
bool check_on_node_run(const struct conf_local *local, const Ephor__Node *node,
                       const Ephor__Check *check, struct observation *seen);

#endif
