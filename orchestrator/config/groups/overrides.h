/* The `overrides` of a check: settings that differ on some nodes. */
#ifndef CONFIG_GROUPS_OVERRIDES_H
#define CONFIG_GROUPS_OVERRIDES_H

#include "orchestrator/config/expand/label_index.h"
#include "orchestrator/config/schema/doc.h"

/* The first check that has overrides fills `nodes`, which the caller zeroes. */
void conf_rules_overrides(struct conf_issues *issues, const struct conf_doc *doc,
                          struct label_index *nodes, const struct conf_value *check);

/* Returns the first override of the check that selects the node, or NULL. The node may be NULL. */
const struct conf_value *conf_override_find(const struct conf_value *check,
                                            const struct conf_value *node);

/* Returns the check as it is on the nodes of this override. */
const struct conf_value *conf_override_apply(struct arena *arena, const struct conf_value *check,
                                             const struct conf_value *override);

#endif
