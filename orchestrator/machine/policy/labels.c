#include "orchestrator/machine/policy/labels.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/machine/discovery/blanks.h"
#include "orchestrator/machine/discovery/discovered_services.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/machine/policy/policy_source.h"

#include <stdlib.h>
#include <string.h>

void labels_close(struct label_index *labels)
{
    free(labels->text);
    free(labels->lines);
    *labels = (struct label_index){.text = NULL};
}

/* A line is "nodes.n1", a NUL, and its labels; or "nodes.n1.runbook", a NUL, and that note. */
static int compare_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void write_unquoted(struct buf *out, const char *value)
{
    for (const char *c = value + 1; *c != '"' && *c != '\0'; c++) {
        bool is_escaped = *c == '\\' && c[1] != '\0';
        c += is_escaped;
        buf_append(out, is_escaped && strchr("nrt", *c) != NULL ? " " : c, 1);
    }
}

/* Returns the number of lines. */
static size_t write_notes(struct buf *out, const struct source_object *object)
{
    size_t count = 0;
    for (struct source_setting s = {.value = NULL}; source_next_setting(object, &s);) {
        const char *name =
            s.name + (text_starts_with(s.name, "services.") ? strlen("services.") : 0);
        if (s.value[0] != '"' || (strcmp(name, "description") != 0 &&
                                  strcmp(name, "runbook") != 0 && strcmp(name, "alias") != 0))
            continue;
        buf_format(out, "%s.%s ", object->path, s.name);
        write_unquoted(out, s.value);
        buf_text(out, "\n");
        count++;
    }
    return count;
}

static bool write_line(struct buf *out, const struct source_object *object)
{
    size_t start = out->size;
    for (struct source_setting s = {.value = NULL}; source_next_setting(object, &s);) {
        if (!text_starts_with(s.name, "labels.") || s.value[0] != '"' ||
            strcmp(s.value, "\"false\"") == 0)
            continue;
        buf_format(out, "%s %s=", out->size == start ? object->path : "",
                   s.name + strlen("labels."));
        write_unquoted(out, s.value);
    }
    return out->size > start && buf_text(out, "\n") == 0;
}

static bool write_instance(struct buf *out, const char *group, const char *name,
                           const struct instance *instance)
{
    const char *label;
    buf_text(out, group);
    buf_text(out, name);
    for (size_t at = 0; (label = instance_next_label(instance, &at)) != NULL;) {
        buf_text(out, " ");
        buf_text(out, label);
    }
    return buf_text(out, "\n") == 0;
}

/* Returns the number of lines. */
static size_t write_discovered(struct buf *out, const Ephor__Policy *policy)
{
    size_t count = 0;
    for (size_t i = 0; i < policy->n_nodes; i++) {
        const Ephor__Node *node = policy->nodes[i];
        if (node->discovered == NULL)
            continue;
        const struct instance instance = {discovery_find_source(policy, node->discovered->source),
                                          discovery_target_of(node)};
        count += write_instance(out, "nodes.", node->name, &instance);
    }
    for (size_t i = 0; i < policy->n_discovered_services; i++) {
        const Ephor__DiscoveredService *service = policy->discovered_services[i];
        const struct instance instance = discovered_service_as_instance(policy, service);
        count += write_instance(out, "services.", service->name, &instance);
        count +=
            buf_format(out, "services.%s.model %s.services\n", service->name, service->source) == 0;
    }
    return count;
}

void labels_load(struct label_index *labels, const ProtobufCBinaryData *compressed)
{
    labels_load_policy(labels, compressed, NULL);
}

void labels_load_policy(struct label_index *labels, const ProtobufCBinaryData *compressed,
                        const Ephor__Policy *policy)
{
    struct policy_source source;
    struct buf text;
    size_t count = 1;
    buf_init(&text, 3 * (size_t)SOURCE_MAX);
    source_open(&source, compressed, NULL);
    for (size_t i = 0; i < source.count; i++)
        count += write_line(&text, &source.objects[i]);
    if (policy != NULL)
        count += write_discovered(&text, policy);
    labels_close(labels);
    labels->has_labels = count > 1;
    for (size_t i = 0; i < source.count; i++)
        count += write_notes(&text, &source.objects[i]);
    source_close(&source);
    labels->text = text.data;
    labels->lines = calloc(count, sizeof(*labels->lines));
    PRE(labels->lines != NULL && !text.failed); /* Without labels, "!db" would select everything. */
    char *rest = labels->text;
    while (rest != NULL) {
        char *line = strsep(&rest, "\n"), *blank = strchr(line, ' ');
        if (blank == NULL)
            continue;
        *blank = '\0';
        labels->lines[labels->count++] = line;
    }
    if (labels->count > 0)
        qsort(labels->lines, labels->count, sizeof(*labels->lines), compare_lines);
}

static const char *find_line(const struct label_index *labels, const char *group, const char *name,
                             const char *ending)
{
    char path[ID_SIZE], *key = path;
    if (labels->count == 0)
        return "";
    text_format(path, sizeof(path), "%s.%s%s", group, name, ending);
    char **line = bsearch(&key, labels->lines, labels->count, sizeof(key), compare_lines);
    return line == NULL ? "" : *line + strlen(*line) + 1;
}

const char *labels_of(const struct label_index *labels, enum labelled kind, const char *name)
{
    return find_line(labels, kind == LABELLED_NODE ? "nodes" : "services", name, "");
}

const char *labels_find_alias(const struct label_index *labels, const char *group, const char *name)
{
    return find_line(labels, group, name, ".alias");
}

static void find_label(const char *words, const char *name, char value[LABEL_SIZE])
{
    size_t size = strlen(name);
    for (const char *word = words; *word != '\0'; word += strspn(word, " ")) {
        size_t length = strcspn(word, " ");
        if (strncmp(word, name, size) == 0 && word[size] == '=')
            text_format(value, LABEL_SIZE, "%.*s", (int)(length - size - 1), word + size + 1);
        word += length;
    }
}

static bool is_label(const struct label_index *labels, const char *name)
{
    char value[LABEL_SIZE] = "";
    for (size_t i = 0; i < labels->count && value[0] == '\0'; i++)
        find_label(labels->lines[i] + strlen(labels->lines[i]) + 1, name, value);
    return value[0] != '\0';
}

struct selected {
    const struct label_index *labels;
    const char *name, *words;
};

static void find_label_or_name(const void *data, const char *name, char value[LABEL_SIZE])
{
    const struct selected *object = data;
    if (strcmp(object->name, name) == 0 && !object->labels->ignores_names &&
        !is_label(object->labels, name))
        text_copy(value, LABEL_SIZE, SELECTOR_NAMED);
    find_label(object->words, name, value);
}

bool labels_match(const struct label_index *labels, enum labelled kind, const char *name,
                  const struct selector *selector)
{
    return selector_matches(selector, find_label_or_name,
                            &(struct selected){labels, name, labels_of(labels, kind, name)});
}

bool labels_match_either(const struct label_index *labels, const struct core *core, int32_t service,
                         int32_t node, const struct selector *selector)
{
    return (node != NONE &&
            labels_match(labels, LABELLED_NODE, core_node(core, node)->name, selector)) ||
           (service != NONE && labels_match(labels, LABELLED_SERVICE,
                                            service_name(core_service(core, service)), selector));
}

static void add_notes(const struct label_index *labels, const char *group, const char *name,
                      struct notes *notes)
{
    const char *model = find_line(labels, group, name, ".model");
    if (model[0] != '\0') { /* A discovered service has the notes of its source's model. */
        group = "discover";
        name = model;
    }
    if (notes->description[0] == '\0')
        notes->description = find_line(labels, group, name, ".description");
    if (notes->runbook[0] == '\0')
        notes->runbook = find_line(labels, group, name, ".runbook");
}

struct notes labels_find_notes(const struct label_index *labels, const struct core *core,
                               const struct object *object, int32_t check)
{
    struct notes notes = {"", ""};
    struct object whole = *object;
    if (core == NULL || labels->count == 0)
        return notes;
    object_complete(core, &whole);
    check = whole.check != NONE ? whole.check : check;
    if (check != NONE)
        add_notes(labels, "checks", core_check_name(core, core_check(core, check)), &notes);
    if (whole.service != NONE)
        add_notes(labels, "services", service_name(core_service(core, whole.service)), &notes);
    else if (whole.node != NONE)
        add_notes(labels, "nodes", core_node(core, whole.node)->name, &notes);
    return notes;
}
