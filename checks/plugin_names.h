/* Plugins resolve names themselves. While the name of a node does not resolve, they get its last
 * address instead. A plugin may need the name, for a certificate or a virtual host, so its failure
 * then counts only if it has passed with the address before, or cannot connect to it. */
#ifndef CHECKS_PLUGIN_NAMES_H
#define CHECKS_PLUGIN_NAMES_H

#include "checks/check_ops.h"

/* Starts a plugin by run->ops, and returns what they return. */
int plugin_names_start(struct check_run *run, const Ephor__Check *check);

#endif
