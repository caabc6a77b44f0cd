#include "orchestrator/machine/policy/policy_source.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/compressed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const source_groups[] = {"",       "recovery", "roll",     "public", "nodes",
                                     "checks", "vips",     "services", "fences", "receivers",
                                     "sites",  "discover", NULL};

void source_open_text(struct policy_source *source, char *text, const struct source_filter *filter)
{
    size_t lines = 0;
    for (const char *at = text; at != NULL && (at = strchr(at, '\n')) != NULL; at++)
        lines++;
    *source = (struct policy_source){.text = text,
                                     .objects = calloc(lines + 1, sizeof(*source->objects))};
    PRE(source->objects != NULL);
    for (char *line = text, *end; lines-- > 0; line = end + 1) {
        end = strchr(line, '\n');
        *end = '\0';
        for (char *tab = line; (tab = strchr(tab, '\t')) != NULL;)
            *tab++ = '\0';
        const struct source_object object = {line, end};
        if (filter == NULL || filter->wants(filter->data, source_object_name(&object)))
            source->objects[source->count++] = object;
    }
}

void source_open(struct policy_source *source, const ProtobufCBinaryData *compressed,
                 const struct source_filter *filter)
{
    source_open_text(source, (char *)compressed_read(compressed, NULL).data, filter);
}

void source_close(struct policy_source *source)
{
    free(source->text);
    free(source->objects);
    *source = (struct policy_source){.count = 0};
}

const char *source_object_name(const struct source_object *object)
{
    const char *dot = strchr(object->path, '.');
    return dot == NULL ? object->path : dot + 1;
}

bool source_next_setting(const struct source_object *object, struct source_setting *setting)
{
    const char *at = setting->value == NULL ? object->path : setting->value;
    at += strlen(at);
    if (at == object->end)
        return false;
    size_t size = strcspn(++at, "=");
    setting->value = at + size + (at[size] == '=');
    size = size < sizeof(setting->name) ? size : sizeof(setting->name) - 1;
    memcpy(setting->name, at, size);
    setting->name[size] = '\0';
    return true;
}

const char *source_find_setting(const struct source_object *object, const char *name)
{
    for (struct source_setting s = {.value = NULL}; source_next_setting(object, &s);)
        if (strcmp(s.name, name) == 0)
            return s.value;
    return NULL;
}

static void label_node(const struct source_object *object, Ephor__Node *node)
{
    for (struct source_setting s = {.value = NULL}; source_next_setting(object, &s);) {
        if (!text_starts_with(s.name, "labels.") || s.value[0] != '"')
            continue;
        char **labels = realloc(node->labels, (node->n_labels + 1) * sizeof(char *));
        PRE(labels != NULL);
        node->labels = labels;
        int size = asprintf(&labels[node->n_labels++], "%s=%.*s", s.name + strlen("labels."),
                            (int)strcspn(s.value + 1, "\""), s.value + 1);
        PRE(size > 0);
    }
}

void source_label_nodes(const ProtobufCBinaryData *compressed, Ephor__Policy *policy)
{
    struct policy_source source;
    bool has_provider = false;
    for (size_t i = 0; i < policy->n_vips; i++)
        has_provider |= policy->vips[i]->provider != NULL;
    if (!has_provider)
        return;
    source_open(&source, compressed, NULL);
    for (size_t i = 0, node = 0; i < source.count && node < policy->n_nodes; i++)
        if (text_starts_with(source.objects[i].path, "nodes."))
            label_node(&source.objects[i], policy->nodes[node++]);
    source_close(&source);
}
