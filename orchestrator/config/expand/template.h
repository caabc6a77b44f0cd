/* What is said once for many: templates, and selectors that say where a check belongs and which
 * nodes are members. Both are gone before anything else looks at the tree. */
#ifndef CONFIG_EXPAND_TEMPLATE_H
#define CONFIG_EXPAND_TEMPLATE_H

#include "orchestrator/config/schema/doc.h"

/* Give each object that has `use` the templates as bases. False after an error: then it is not
 * known what objects lack. */
bool conf_template_link(struct conf_issues *issues, struct conf_doc *doc);

/* Put checks with `apply` into the lists of nodes and services, and a member in the place of each
 * node that a `select` finds (apply.c). After conf_template_link(). */
void conf_apply(struct conf_issues *issues, struct conf_doc *doc);

#endif
