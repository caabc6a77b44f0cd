#include "orchestrator/machine/policy/policy_diff.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/guessed_source.h"
#include "orchestrator/machine/policy/policy_fields.h"

#include <stdlib.h>
#include <string.h>

struct diff {
    policy_change_fn *report;
    void *data;
    size_t count;
};

static void report(struct diff *diff, struct policy_change change)
{
    char name[SOURCE_PATH_SIZE + 16];
    if (change.setting != NULL && strcmp(change.setting, "#example") == 0)
        return;
    if (change.setting != NULL && change.setting[0] == '#') {
        text_format(name, sizeof(name), "selected_%s", change.setting + 1);
        change.setting = name;
    }
    diff->count++;
    diff->report(diff->data, &change);
}

static bool is_same(const struct source_object *a, const struct source_object *b)
{
    return a->end - a->path == b->end - b->path &&
           memcmp(a->path, b->path, (size_t)(a->end - a->path)) == 0;
}

static void compare_settings(struct diff *diff, const struct source_object *old,
                             const struct source_object *fresh)
{
    if (is_same(old, fresh))
        return;
    for (struct source_setting s = {.value = NULL}; source_next_setting(old, &s);) {
        const char *value = source_find_setting(fresh, s.name);
        if (value == NULL || strcmp(s.value, value) != 0)
            report(diff, (struct policy_change){POLICY_CHANGED, old->path, s.name, s.value, value});
    }
    for (struct source_setting s = {.value = NULL}; source_next_setting(fresh, &s);)
        if (source_find_setting(old, s.name) == NULL)
            report(diff, (struct policy_change){POLICY_CHANGED, old->path, s.name, NULL, s.value});
}

static int group_of(const char *path)
{
    size_t size = strcspn(path, ".");
    int i = 0;
    while (source_groups[i] != NULL && strncmp(source_groups[i], path, size) != 0)
        i++;
    return i;
}

static int by_path(const void *a, const void *b)
{
    const char *left = ((const struct source_object *)a)->path,
               *right = ((const struct source_object *)b)->path;
    int order =
        strncmp(left, right, strcspn(left, ".") + 1) == 0 ? 0 : group_of(left) - group_of(right);
    return order != 0 ? order : strcmp(left, right);
}

/* Only the objects between the first and the last difference have to be sorted. */
static void compare_objects(struct diff *diff, const struct policy_source *from,
                            const struct policy_source *to)
{
    struct source_object *a = from->objects, *a_end = a + from->count;
    struct source_object *b = to->objects, *b_end = b + to->count;
    for (; a < a_end && b < b_end && is_same(a, b); a++)
        b++;
    for (; a < a_end && b < b_end && is_same(a_end - 1, b_end - 1); a_end--)
        b_end--;
    bool differs = a < a_end;
    qsort(a, (size_t)(a_end - a), sizeof(*a), by_path);
    qsort(b, (size_t)(b_end - b), sizeof(*b), by_path);
    while (a < a_end || b < b_end) {
        int order = a == a_end ? 1 : b == b_end ? -1 : by_path(a, b);
        if (order < 0)
            report(diff, (struct policy_change){.kind = POLICY_REMOVED, .object = a++->path});
        else if (order > 0)
            report(diff, (struct policy_change){.kind = POLICY_ADDED, .object = b++->path});
        else
            compare_settings(diff, a++, b++);
    }
    if (differs && diff->count == 0)
        report(diff, (struct policy_change){POLICY_CHANGED, "", "order", "the same objects",
                                            "in another order"});
}

size_t policy_diff(const Ephor__Policy *old, const Ephor__Policy *fresh,
                   policy_change_fn *on_change, void *data)
{
    struct diff diff = {.report = on_change, .data = data};
    struct policy_source from, to;
    if (old->source.len > 0 && fresh->source.len > 0) {
        source_open(&from, &old->source, NULL);
        source_open(&to, &fresh->source, NULL);
    } else {
        source_guess(&from, old, NULL);
        source_guess(&to, fresh, NULL);
    }
    compare_objects(&diff, &from, &to);
    source_close(&from);
    source_close(&to);
    return diff.count;
}

void policy_diff_bytes(const ProtobufCBinaryData *old, const ProtobufCBinaryData *fresh,
                       policy_change_fn *on_change, void *data)
{
    struct arena arena = {.blocks = NULL};
    const Ephor__Policy from = {.source = policy_sections(old).source},
                        to = {.source = policy_sections(fresh).source};
    bool have_sources = from.source.len > 0 && to.source.len > 0;
    const Ephor__Policy *a = have_sources ? &from : policy_unpack(old, &arena);
    const Ephor__Policy *b = have_sources ? &to : policy_unpack(fresh, &arena);
    if (a != NULL && b != NULL)
        policy_diff(a, b, on_change, data);
    arena_close(&arena);
}

/* ---------------------------------------------------------------- in one line */

struct line {
    char *text;
    size_t used;
    uint32_t more;
};

enum { LINE_ROOM = 24 /* for ", and 4294967295 more" */ };

static void add_to_line(void *data, const struct policy_change *change)
{
    static const char *const signs[] = {"+", "-", ""};
    struct line *line = data;
    char words[LINE_SIZE];
    bool is_of_all = change->object[0] == '\0';
    text_format(words, sizeof(words), "%s%s%s%s%s", line->used == 0 ? "" : ", ",
                signs[change->kind], change->object,
                change->setting == NULL || is_of_all ? "" : ".",
                change->setting == NULL ? "" : change->setting);
    size_t size = strlen(words);
    if (line->more > 0 || line->used + size + LINE_ROOM >= LINE_SIZE) {
        line->more++;
        return;
    }
    memcpy(line->text + line->used, words, size + 1);
    line->used += size;
}

void policy_diff_line(const ProtobufCBinaryData *old, const ProtobufCBinaryData *fresh,
                      char text[LINE_SIZE])
{
    struct line line = {.text = text};
    bool adds_source =
        policy_sections(old).source.len == 0 && policy_sections(fresh).source.len > 0;
    text_copy(text, LINE_SIZE,
              old->len == 0 ? "the first policy"
              : adds_source ? "labels and selectors"
                            : "nothing");
    if (old->len == 0)
        return;
    policy_diff_bytes(old, fresh, add_to_line, &line);
    if (line.more > 0)
        text_format(text + line.used, LINE_SIZE - line.used, "%sand %u more",
                    line.used == 0 ? "" : ", ", line.more);
}
