#include "orchestrator/ctl/config/policy_text.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/schema/schema.h"
#include "orchestrator/machine/history.h"
#include "orchestrator/machine/policy_message.h"
#include "orchestrator/machine/policy_settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { MACROS = 4 };

static const char *const maps[POLICY_NOUNS] = {"nodes",    "checks", "vips",
                                               "services", "fences", "receivers"};
static const char *const macro_names[MACROS] = {"$ADDRESS$", "$NODE$", "$SERVICE$", "$VIP$"};

struct writer {
    struct policy_objects objects;
    struct policy_settings settings;
    struct conf_index index;
    bool is_fast;               /* the profile, which has other defaults */
    const char *macros[MACROS]; /* values to write as macros; NULL: none */
};

/* ---------------------------------------------------------------- settings */

/* "restart.timeout" of "services.*", also where its group has the settings of another one. */
static const struct conf_row *find_row(const struct writer *w, const char *prefix, const char *name)
{
    char group[POLICY_SETTING_NAME_SIZE], inner[CONF_PREFIX_SIZE];
    text_format(group, sizeof(group), "%.*s", (int)strcspn(name, "."), name);
    const struct conf_row *row = conf_row_find(&w->index, prefix, group);
    if (row == NULL)
        return conf_row_find_former(prefix, name);
    if (strchr(name, '.') == NULL)
        return row;
    return find_row(w, conf_row_prefix(row, inner), strchr(name, '.') + 1);
}

/* The policy has 0 or "" for what does not apply. */
static bool is_default(const struct conf_row *row, const char *value)
{
    if (strcmp(value, "\"\"") == 0)
        return row->fallback == NULL || (row->flags & CONF_NO_EMPTY) != 0 ||
               strcmp(row->fallback, value) == 0;
    return (row->fallback != NULL && strcmp(row->fallback, value) == 0) ||
           (row->type == CONF_TYPE_INT && row->min > 0 && strcmp(value, "0") == 0);
}

/* The size of the macro's value at this place; 0: it is not there. */
static size_t match_macro(const char *text, const char *at, const char *value, bool is_address)
{
    size_t size = value == NULL ? 0 : strlen(value);
    bool is_url_host = is_address && at - text >= 3 && memcmp(at - 3, "://", 3) == 0;
    if (size > 0 && is_url_host && at[0] == '[' && strncmp(at + 1, value, size) == 0 &&
        at[size + 1] == ']')
        return size + 2;
    return size > 0 && strncmp(at, value, size) == 0 && strspn(at + size, "0123456789") == 0 ? size
                                                                                             : 0;
}

static void put_with_macros(const struct writer *w, const char *text, struct buf *out)
{
    for (const char *at = text; *at != '\0';) {
        size_t size = 0;
        for (int i = 0; i < MACROS && size == 0; i++)
            if ((size = match_macro(text, at, w->macros[i], i == 0)) > 0)
                buf_text(out, macro_names[i]);
        if (size == 0)
            buf_format(out, *at == '$' ? "$%c" : "%c", *at);
        at += size == 0 ? 1 : size;
    }
}

/* The policy has the parameters of checks as texts, and the lines of an array in one. */
static void put_parameter(const struct conf_row *row, const char *value, struct buf *out)
{
    char duration[32];
    if (row->type == CONF_TYPE_BOOL) {
        buf_text(out, value[1] == '0' ? "false" : "true");
    } else if (row->type == CONF_TYPE_DURATION) {
        buf_format(out, "\"%s\"",
                   text_from_duration(duration, sizeof(duration), strtoll(value + 1, NULL, 10)));
    } else if (row->type == CONF_TYPE_INT) {
        buf_append(out, value + 1, strlen(value) - 2);
    } else if (row->type == CONF_TYPE_ARRAY) {
        buf_text(out, "[ ");
        for (const char *at = value; *at != '\0'; at += *at == '\\' ? 2 : 1)
            if (text_starts_with(at, "\\n"))
                buf_text(out, "\", \"");
            else
                buf_append(out, at, *at == '\\' ? 2 : 1);
        buf_text(out, " ]");
    } else {
        buf_text(out, value);
    }
}

static void put_value(const struct writer *w, const struct conf_row *row, const char *value,
                      struct buf *out)
{
    struct buf folded;
    buf_init(&folded, POLICY_TEXT_MAX);
    if ((row->flags & CONF_HAS_MACROS) != 0)
        put_with_macros(w, value, &folded);
    else
        buf_text(&folded, value);
    if ((row->flags & CONF_PARAM) != 0 && value[0] == '"')
        put_parameter(row, buf_string(&folded), out);
    else if (row->type == CONF_TYPE_NAME && value[0] == '[') /* "together" */
        buf_append(out, value + 2, strlen(value) - 4);
    else if (row->element == CONF_TYPE_SELECTOR) /* without the number of objects that it finds */
        buf_append(out, value, (size_t)(strrchr(value, ']') + 1 - value));
    else
        buf_text(out, buf_string(&folded));
    buf_close(&folded);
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

/* Those that differ from their default; "a.b" and "a.c" as one group. type: of a check, or NULL. */
static void put_settings(const struct writer *w, const char *prefix, const char *type,
                         const char *indent, struct buf *out)
{
    char open[POLICY_SETTING_NAME_SIZE] = "", group[POLICY_SETTING_NAME_SIZE];
    static const struct conf_row module_parameter = {.type = CONF_TYPE_TEXT};
    char parameter[2 * POLICY_SETTING_NAME_SIZE];
    struct buf value;
    buf_init(&value, POLICY_TEXT_MAX);
    for (size_t i = 0; i < w->settings.count; i++) {
        const char *name = w->settings.rows[i].name;
        const struct conf_row *row = find_row(w, prefix, name);
        if (row != NULL && row->formerly != NULL && strchr(name, '.') == NULL)
            name = conf_row_name(row, prefix);
        if (row == NULL && type != NULL && strcmp(type, "module") == 0) {
            text_format(parameter, sizeof(parameter), "params.%s", name);
            name = parameter;
            row = &module_parameter;
        }
        if (row == NULL || (type != NULL && row->only != NULL && !conf_row_is_for(row, type)))
            continue;
        buf_clear(&value);
        put_value(w, row, buf_string(&w->settings.text) + w->settings.rows[i].at, &value);
        if (is_default(row, buf_string(&value)) && !(w->is_fast && conf_profile_changes(row)))
            continue;
        const char *last = strrchr(name, '.');
        text_format(group, sizeof(group), "%.*s", last == NULL ? 0 : (int)(last + 1 - name), name);
        change_group(open, group, indent, out);
        if (last == NULL)
            buf_format(out, "%s%s = %s;\n", indent, name, buf_string(&value));
        else
            buf_format(out, " %s = %s;", last + 1, buf_string(&value));
        text_copy(open, sizeof(open), group);
    }
    change_group(open, "", indent, out);
    buf_close(&value);
}

/* ---------------------------------------------------------------- checks */

/* macros: a bit for each that is to be recognised. */
static void put_target(struct writer *w, uint32_t number, unsigned macros, struct buf *out)
{
    const Ephor__Policy *p = w->objects.policy;
    const Ephor__Check *check = p->checks[number];
    const Ephor__Member *member =
        check->scope == EPHOR__SCOPE__MEMBER ? p->members[check->target] : NULL;
    const Ephor__Vip *vip = check->scope == EPHOR__SCOPE__VIP ? p->vips[check->target] : NULL;
    const Ephor__Node *node =
        vip != NULL ? NULL : p->nodes[member != NULL ? member->node : check->target];
    const char *values[MACROS] = {vip != NULL ? vip->address : node->address,
                                  node != NULL ? node->name : NULL,
                                  member != NULL ? p->services[member->service]->name
                                  : vip != NULL  ? p->services[vip->service]->name
                                                 : NULL,
                                  vip != NULL ? vip->name : NULL};
    for (int i = 0; i < MACROS; i++)
        w->macros[i] = (macros >> i & 1) != 0 ? values[i] : NULL;
    buf_clear(out);
    policy_settings_take(&w->settings, &w->objects, POLICY_CHECK, number);
    put_settings(w, "checks.*", policy_check_type(check), "    ", out);
    policy_settings_take_words(&w->settings, check);
    put_settings(w, "checks.*", policy_check_type(check), "    ", out);
}

/* targets: the numbers of all checks of one name. */
static void put_check(struct writer *w, const uint32_t *targets, size_t count, struct buf *out)
{
    struct buf first, other;
    size_t alike = 0;
    buf_init(&first, POLICY_TEXT_MAX);
    buf_init(&other, POLICY_TEXT_MAX);
    for (unsigned macros = 1; macros < 1U << MACROS && alike < count; macros += 2) {
        put_target(w, targets[0], macros, &first);
        for (alike = 1; alike < count; alike++) {
            put_target(w, targets[alike], macros, &other);
            if (strcmp(buf_string(&first), buf_string(&other)) != 0)
                break;
        }
    }
    if (alike < count) {
        buf_format(out, "    # as for %s; it differs by labels for other targets\n",
                   w->objects.policy->checks[targets[0]]->id);
        put_target(w, targets[0], 1, &first);
    }
    buf_text(out, buf_string(&first));
    buf_close(&first);
    buf_close(&other);
}

static int by_check_name(const void *a, const void *b, void *data)
{
    const Ephor__Policy *p = data;
    uint32_t left = *(const uint32_t *)a, right = *(const uint32_t *)b;
    int order = strcmp(p->checks[left]->name, p->checks[right]->name);
    return order != 0 ? order : (left > right) - (left < right);
}

static void put_checks(struct writer *w, struct buf *out)
{
    const Ephor__Policy *p = w->objects.policy;
    uint32_t *numbers = calloc(p->n_checks + 1, sizeof(*numbers));
    size_t count = 0;
    out->failed |= numbers == NULL;
    for (uint32_t i = 0; numbers != NULL && i < p->n_checks; i++)
        if (!p->checks[i]->implied)
            numbers[count++] = i;
    if (count > 0)
        qsort_r(numbers, count, sizeof(*numbers), by_check_name, (void *)(uintptr_t)p);
    for (size_t first = 0, end = 0; first < count; first = end) {
        const char *name = p->checks[numbers[first]]->name;
        while (end < count && strcmp(p->checks[numbers[end]]->name, name) == 0)
            end++;
        buf_format(out, "  %s : {\n", name);
        put_check(w, numbers + first, end - first, out);
        buf_text(out, "  };\n");
    }
    free(numbers);
}

/* ---------------------------------------------------------------- the whole */

static int by_number(const void *a, const void *b)
{
    const struct policy_object *left = a, *right = b;
    return (left->number > right->number) - (left->number < right->number);
}

/* In the order of the policy, which is part of it. */
static void put_objects(struct writer *w, enum policy_noun noun, struct buf *out)
{
    char prefix[CONF_PREFIX_SIZE];
    text_format(prefix, sizeof(prefix), "%s.*", maps[noun]);
    qsort(w->objects.sorted[noun], w->objects.counts[noun], sizeof(struct policy_object),
          by_number);
    for (size_t i = 0; i < w->objects.counts[noun]; i++) {
        const struct policy_object *object = &w->objects.sorted[noun][i];
        buf_format(out, "  %s : {\n", object->name);
        policy_settings_take(&w->settings, &w->objects, noun, object->number);
        put_settings(w, prefix, NULL, "    ", out);
        buf_text(out, "  };\n");
    }
}

void policy_text_write(const Ephor__Policy *policy, struct buf *out)
{
    struct writer w = {.is_fast = policy->fast};
    conf_index_init(&w.index);
    policy_settings_init(&w.settings);
    out->failed |= policy_objects_init(&w.objects, policy) != ERR_OK;
    buf_format(out, "name = \"%s\";\n", policy->name);
    size_t before = out->size;
    buf_text(out, "recovery : {\n");
    size_t empty = out->size;
    policy_settings_take_recovery(&w.settings, policy);
    put_settings(&w, "recovery", NULL, "  ", out);
    if (out->size == empty && !out->failed)
        buf_cut(out, before);
    else
        buf_text(out, "};\n");
    policy_settings_take_roll(&w.settings, policy);
    if (policy->n_roll_commands > 0)
        buf_format(out, "roll : {\n  commands = %s;\n};\n",
                   policy_settings_find(&w.settings, "commands"));
    if (policy->public_page != NULL) {
        buf_text(out, "public : {\n");
        policy_settings_take_public(&w.settings, policy);
        put_settings(&w, "public", NULL, "  ", out);
        buf_text(out, "};\n");
    }
    for (enum policy_noun noun = 0; noun < POLICY_NOUNS && !out->failed; noun++) {
        if (w.objects.counts[noun] == 0)
            continue;
        buf_format(out, "%s : {\n", maps[noun]);
        if (noun == POLICY_CHECK)
            put_checks(&w, out);
        else
            put_objects(&w, noun, out);
        buf_text(out, "};\n");
    }
    policy_objects_close(&w.objects);
    policy_settings_close(&w.settings);
}

bool policy_text_is_exact(const struct buf *text, const char *digest)
{
    char path[32], loaded[DIGEST_SIZE] = "";
    struct conf_report report;
    struct conf *conf = NULL;
    int fd = memfd_create("policy", MFD_CLOEXEC);
    conf_report_init(&report);
    text_format(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (fd >= 0 && write(fd, text->data, text->size) == (ssize_t)text->size)
        conf_load_flags(path, CONF_ELSEWHERE, &conf, &report);
    if (conf != NULL)
        policy_digest(conf_packed(conf), loaded);
    if (fd >= 0)
        close(fd);
    conf_free(conf);
    conf_report_close(&report);
    return strcmp(loaded, digest) == 0;
}
