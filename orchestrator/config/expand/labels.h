/* The labels of nodes and services in the configuration. */
#ifndef CONFIG_EXPAND_LABELS_H
#define CONFIG_EXPAND_LABELS_H

#include "orchestrator/base/selector.h"
#include "orchestrator/config/schema/doc.h"

/* labels: the group of an object; NULL: it has none. */
bool conf_labels_match(const struct selector *selector, const struct conf_value *labels);

/* The object is a node or a service. A word that none of them has as a label can be its name. */
bool conf_selector_matches(const struct selector *selector, const struct conf_value *object);

selector_label_fn conf_labels_find; /* in the group of an object, which may be NULL */

#endif
