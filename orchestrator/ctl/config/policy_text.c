#include "orchestrator/ctl/config/policy_text.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/machine/policy/guessed_source.h"
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <string.h>

const struct conf_row *policy_text_find_row(const struct conf_index *index, const char *object,
                                            const char *setting)
{
    char prefix[CONF_PREFIX_SIZE], name[SOURCE_PATH_SIZE];
    text_format(prefix, sizeof(prefix), "%.*s%s", (int)strcspn(object, "."), object,
                strchr(object, '.') != NULL ? ".*" : "");
    for (;; setting += strcspn(setting, ".") + 1) {
        text_format(name, sizeof(name), "%.*s", (int)strcspn(setting, "."), setting);
        const struct conf_row *row = conf_row_find(index, prefix, name);
        if (row == NULL || strchr(setting, '.') == NULL)
            return row;
        conf_row_prefix(row, prefix);
    }
}

/* A guessed source has all defaults, and 0 or "" for what does not apply. */
static bool is_redundant(const Ephor__Policy *policy, const struct conf_index *index,
                         const struct source_object *object, const struct source_setting *s)
{
    const struct conf_row *row =
        policy->source.len > 0 ? NULL : policy_text_find_row(index, object->path, s->name);
    if (row == NULL || (policy->fast && conf_profile_changes(row)))
        return false;
    const char *quoted = row->only == NULL ? NULL : source_find_setting(object, "type");
    char type[NAME_SIZE] = "";
    if (quoted != NULL)
        text_format(type, sizeof(type), "%.*s", (int)strcspn(quoted + 1, "\""), quoted + 1);
    return !conf_row_is_for(row, type) ||
           (row->fallback != NULL && strcmp(row->fallback, s->value) == 0) ||
           (strcmp(s->value, "\"\"") == 0 &&
            (row->fallback == NULL || (row->flags & CONF_NO_EMPTY) != 0)) ||
           (strcmp(s->value, "0") == 0 && row->type == CONF_TYPE_INT && row->min > 0);
}

/* Close and open groups from one path such as "replication.position." to another; "": none. */
static void change_group(const char *from, const char *to, const char *indent, struct buf *out)
{
    size_t common = 0;
    for (size_t i = 0; from[i] != '\0' && from[i] == to[i]; i++)
        common = from[i] == '.' ? i + 1 : common;
    for (const char *c = from + common; *c != '\0'; c++)
        buf_text(out, *c == '.' ? " };" : "");
    buf_text(out, common == 0 && from[0] != '\0' ? "\n" : "");
    for (const char *c = to + common; *c != '\0'; c += strcspn(c, ".") + 1)
        buf_format(out, "%s%.*s : {", c == to ? indent : " ", (int)strcspn(c, "."), c);
}

/* Settings such as "a.b" and "a.c" become one group. */
static void put_settings(const Ephor__Policy *policy, const struct conf_index *index,
                         const struct source_object *object, const char *indent, struct buf *out)
{
    char open[SOURCE_PATH_SIZE] = "", group[SOURCE_PATH_SIZE];
    for (struct source_setting s = {.value = NULL}; source_next_setting(object, &s);) {
        if (is_redundant(policy, index, object, &s))
            continue;
        const char *last = strrchr(s.name, '.');
        text_format(group, sizeof(group), "%.*s", last == NULL ? 0 : (int)(last + 1 - s.name),
                    s.name);
        change_group(open, group, indent, out);
        if (strcmp(s.name, "#example") == 0)
            buf_format(out, "%s# as for %s; it differs by labels for other targets\n", indent,
                       s.value);
        else if (s.name[0] == '#')
            buf_format(out, "%s# selected %s: %s\n", indent, s.name + 1, s.value);
        else if (last == NULL)
            buf_format(out, "%s%s = %s;\n", indent, s.name, s.value);
        else
            buf_format(out, " %s = %s;", last + 1, s.value);
        text_copy(open, sizeof(open), group);
    }
    change_group(open, "", indent, out);
}

/* Writes one group at the top of the file, unless it is empty. Returns the first object after it.
 */
static const struct source_object *put_group(const Ephor__Policy *policy,
                                             const struct conf_index *index,
                                             const struct source_object *first, struct buf *out)
{
    const struct source_object *object = first;
    size_t length = strcspn(first->path, "."), start = out->size;
    buf_format(out, "%.*s : {\n", (int)length, first->path);
    size_t empty = out->size;
    if (first->path[length] == '\0')
        put_settings(policy, index, object++, "  ", out);
    for (; object->path != NULL && strncmp(object->path, first->path, length + 1) == 0; object++) {
        buf_format(out, "  %s : {\n", source_object_name(object));
        put_settings(policy, index, object, "    ", out);
        buf_text(out, "  };\n");
    }
    if (out->size == empty && !out->failed)
        buf_cut(out, start);
    else
        buf_text(out, "};\n");
    return object;
}

void policy_text_write(const Ephor__Policy *policy, struct buf *out)
{
    struct policy_source source;
    struct conf_index index;
    conf_index_init(&index);
    if (policy->source.len > 0)
        source_open(&source, &policy->source, NULL);
    else
        source_guess(&source, policy, NULL);
    for (const struct source_object *object = source.objects; object->path != NULL;)
        if (object->path[0] == '\0')
            put_settings(policy, &index, object++, "", out);
        else
            object = put_group(policy, &index, object, out);
    source_close(&source);
}

bool policy_text_is_exact(const struct buf *text, const char *digest)
{
    char loaded[DIGEST_SIZE] = "", released[DIGEST_SIZE] = "";
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    conf_load_text(text, &conf, &report);
    if (conf != NULL)
        policy_digest(conf_packed(conf), loaded);
    if (conf != NULL && !digest_matches(loaded, digest))
        policy_digest_in_form(conf_packed(conf), POLICY_FORM_0_4, released);
    conf_free(conf);
    conf_report_close(&report);
    return digest_matches(loaded, digest) || digest_matches(released, digest);
}
