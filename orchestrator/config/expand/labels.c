#include "orchestrator/config/expand/labels.h"

#include "orchestrator/base/buf.h"
#include "orchestrator/base/text.h"

#include <string.h>

enum { LABELS_TEXT_MAX = 32 << 20 }; /* fits into a message; 600 bytes for each of 50,000 objects */

static void find_label(const void *labels, const char *name, char value[LABEL_SIZE])
{
    const struct conf_value *label = conf_value_child(labels, name);
    if (label != NULL && label->kind == CONF_STRING)
        text_copy(value, LABEL_SIZE, label->text);
}

bool conf_labels_match(const struct selector *selector, const struct conf_value *labels)
{
    return selector_matches(selector, find_label, labels);
}

static void write_object(struct buf *out, const char *map, const struct conf_value *object)
{
    const struct conf_value *labels = conf_value_child(object, "labels");
    if (labels == NULL)
        return;
    buf_format(out, "%s.%s", map, object->name);
    for (const struct conf_value *label = labels->first; label != NULL; label = label->next)
        if (label->kind == CONF_STRING && strcmp(label->text, "false") != 0)
            buf_format(out, " %s=%s", label->name, label->text);
    buf_text(out, "\n");
}

const char *conf_labels_text(struct conf_doc *doc)
{
    static const char *const maps[] = {"nodes", "services"};
    struct buf out;
    buf_init(&out, LABELS_TEXT_MAX);
    for (size_t i = 0; i < 2; i++) {
        CONF_EACH_GROUP(object, conf_doc_map(doc, maps[i]))
        write_object(&out, maps[i], object);
    }
    const char *text = conf_arena_text(doc->arena, buf_string(&out));
    buf_close(&out);
    return text;
}
