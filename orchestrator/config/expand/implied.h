/* What a file need not say, because it follows from the rest. Afterwards the tree is as if the
 * file had said it. */
#ifndef CONFIG_EXPAND_IMPLIED_H
#define CONFIG_EXPAND_IMPLIED_H

#include "orchestrator/config/schema/doc.h"

/* Adds the types and scopes of checks, and the addresses of nodes that have a host name as their
 * name. It marks the *standalone* checks: those that have an address of their own, and that nothing
 * uses. It comes after conf_template_link(). */
void conf_imply_settings(struct conf_doc *doc);

/* Gives each standalone check a node with its name. This comes after conf_apply(), so that no
 * selector adds a ping to a web site. */
void conf_imply_nodes(struct conf_doc *doc);

#endif
