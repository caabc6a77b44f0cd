#include "orchestrator/status/view/labels.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"

#include <stdlib.h>
#include <string.h>

void labels_close(struct label_index *labels)
{
    free(labels->text);
    free(labels->lines);
    *labels = (struct label_index){.text = NULL};
}

/* A line is "nodes.n1", a NUL, and its labels. */
static int compare_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void labels_load(struct label_index *labels, const char *text)
{
    size_t count = 1;
    for (const char *c = text; *c != '\0'; c++)
        count += *c == '\n';
    labels_close(labels);
    labels->text = strdup(text);
    labels->lines = calloc(count, sizeof(*labels->lines));
    char *rest = labels->lines == NULL ? NULL : labels->text;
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

const char *labels_of(const struct label_index *labels, enum labelled kind, const char *name)
{
    char path[ID_SIZE], *key = path;
    if (labels->count == 0)
        return "";
    text_format(path, sizeof(path), "%s.%s", kind == LABELLED_NODE ? "nodes" : "services", name);
    char **line = bsearch(&key, labels->lines, labels->count, sizeof(key), compare_lines);
    return line == NULL ? "" : *line + strlen(*line) + 1;
}

static void find_label(const void *data, const char *name, char value[LABEL_SIZE])
{
    size_t size = strlen(name);
    for (const char *word = data; *word != '\0'; word += strspn(word, " ")) {
        size_t length = strcspn(word, " ");
        if (strncmp(word, name, size) == 0 && word[size] == '=')
            text_format(value, LABEL_SIZE, "%.*s", (int)(length - size - 1), word + size + 1);
        word += length;
    }
}

bool labels_match(const struct label_index *labels, enum labelled kind, const char *name,
                  const struct selector *selector)
{
    return selector_matches(selector, find_label, labels_of(labels, kind, name));
}
