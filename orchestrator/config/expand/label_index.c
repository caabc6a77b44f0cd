#include "orchestrator/config/expand/label_index.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/expand/labels.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

/* A selector may also name the flat form of a value. The value "" stands for any. */
static uint64_t hash_term(const char *name, const char *value)
{
    char flat[LABEL_SIZE];
    label_flatten(flat, value);
    return XXH3_64bits_withSeed(flat, strlen(flat), XXH3_64bits(name, strlen(name))) >> 1 | 1;
}

/* Without entries, this only counts. */
static void add_entry(struct label_index *index, uint64_t hash, struct conf_value *object)
{
    if (index->entries != NULL)
        index->entries[index->count] = (struct label_entry){hash, object};
    index->count++;
}

static void add_objects(struct label_index *index, const struct conf_value *map)
{
    CONF_EACH_GROUP(object, map)
    {
        const struct conf_value *labels = conf_value_child(object, "labels"), *label = NULL;
        add_entry(index, 0, object);
        add_entry(index, hash_term(object->name, ""), object);
        while (labels != NULL && labels->kind == CONF_GROUP &&
               (label = conf_value_next(labels, label)) != NULL) {
            char value[LABEL_SIZE];
            text_copy(value, sizeof(value), label->kind == CONF_STRING ? label->text : "");
            add_entry(index, hash_term(label->name, ""), object);
            add_entry(index, hash_term(label->name, value), object);
        }
    }
}

static int by_hash_and_order(const void *one, const void *other)
{
    const struct label_entry *a = one, *b = other;
    if (a->hash != b->hash)
        return a->hash < b->hash ? -1 : 1;
    return (a->object->order > b->object->order) - (a->object->order < b->object->order);
}

struct label_index label_index_make(struct arena *arena, const struct conf_value *map)
{
    struct label_index index = {.entries = NULL};
    add_objects(&index, map);
    index = (struct label_index){
        .entries = conf_arena_take(arena, (index.count + 1) * sizeof(*index.entries))};
    add_objects(&index, map);
    qsort(index.entries, index.count, sizeof(*index.entries), by_hash_and_order);
    return index;
}

/* Returns the first entry whose hash is at least this one. */
static const struct label_entry *find_first(const struct label_index *index, uint64_t hash)
{
    size_t low = 0, high = index->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (index->entries[middle].hash < hash)
            low = middle + 1;
        else
            high = middle;
    }
    return &index->entries[low];
}

bool label_index_has_label(const struct label_index *index, const char *name)
{
    uint64_t hash = hash_term(name, "");
    const struct label_entry *end = find_first(index, hash + 1);
    for (const struct label_entry *entry = find_first(index, hash); entry < end; entry++)
        if (conf_value_child(conf_value_child(entry->object, "labels"), name) != NULL)
            return true;
    return false;
}

/* The term that the fewest objects have provides the candidates. A missing label is "false". */
struct label_search label_search_begin(const struct label_index *index,
                                       const struct selector *selector)
{
    struct label_search search = {index, selector, index->entries, find_first(index, 1), NULL};
    for (uint32_t i = 0; i < selector->count; i++) {
        const struct selector_term *term = &selector->terms[i];
        if (term->is_not || strcmp(term->value, "false") == 0)
            continue;
        uint64_t hash = hash_term(term->name, term->value);
        const struct label_entry *first = find_first(index, hash);
        const struct label_entry *end = find_first(index, hash + 1);
        if (end - first < search.end - search.next) {
            search.next = first;
            search.end = end;
        }
    }
    return search;
}

static void find_label_or_name(const void *data, const char *name, char value[LABEL_SIZE])
{
    const struct label_search *search = data;
    if (strcmp(search->object->name, name) == 0 && !label_index_has_label(search->index, name))
        text_copy(value, LABEL_SIZE, SELECTOR_NAMED);
    conf_labels_find(conf_value_child(search->object, "labels"), name, value);
}

struct conf_value *label_search_next(struct label_search *search)
{
    for (; search->next < search->end; search->next++) {
        if (search->next->object == search->object)
            continue;
        search->object = search->next->object;
        if (selector_matches(search->selector, find_label_or_name, search))
            return search->object;
    }
    return NULL;
}
