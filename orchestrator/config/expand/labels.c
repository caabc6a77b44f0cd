#include "orchestrator/config/expand/labels.h"

#include "orchestrator/base/text.h"

#include <string.h>

void conf_labels_find(const void *labels, const char *name, char value[LABEL_SIZE])
{
    const struct conf_value *label = conf_value_child(labels, name);
    if (label != NULL && label->kind == CONF_STRING)
        text_copy(value, LABEL_SIZE, label->text);
}

bool conf_labels_match(const struct selector *selector, const struct conf_value *labels)
{
    return selector_matches(selector, conf_labels_find, labels);
}

static bool label_exists(const struct conf_value *map, const char *name)
{
    CONF_EACH_GROUP(object, map)
    if (conf_value_child(conf_value_child(object, "labels"), name) != NULL)
        return true;
    return false;
}

static void find_label_or_name(const void *data, const char *name, char value[LABEL_SIZE])
{
    const struct conf_value *object = data;
    if (strcmp(object->name, name) == 0 && !label_exists(object->parent, name))
        text_copy(value, LABEL_SIZE, SELECTOR_NAMED);
    conf_labels_find(conf_value_child(object, "labels"), name, value);
}

bool conf_selector_matches(const struct selector *selector, const struct conf_value *object)
{
    return selector_matches(selector, find_label_or_name, object);
}
