/* Finds the objects of a selector without looking at each one, so that many selectors on many nodes
 * cost no more than what they find. */
#ifndef CONFIG_EXPAND_LABEL_INDEX_H
#define CONFIG_EXPAND_LABEL_INDEX_H

#include "orchestrator/base/selector.h"
#include "orchestrator/config/schema/doc.h"

struct label_entry {
    uint64_t hash; /* of a word that may select the object; 0: "*" */
    struct conf_value *object;
};

struct label_index { /* It lives in the arena of the document. */
    struct label_entry *entries;
    size_t count;
};

/* The map of nodes or services may be NULL. */
struct label_index label_index_make(struct arena *arena, const struct conf_value *map);

bool label_index_has_label(const struct label_index *index, const char *name);

struct label_search {
    const struct label_index *index;
    const struct selector *selector;
    const struct label_entry *next, *end;
    struct conf_value *object;
};

struct label_search label_search_begin(const struct label_index *index,
                                       const struct selector *selector);

/* Returns what conf_selector_matches() accepts, in the order of the map, and then NULL. */
struct conf_value *label_search_next(struct label_search *search);

#endif
