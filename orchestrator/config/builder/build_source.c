/* Writes the source of a policy (machine/policy/policy_source.h). The text is part of the digest,
 * so files that differ only in layout, units, templates or explicit defaults have to give the same
 * one. */
#include "checks/kinds.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "orchestrator/proto/compressed.h"

#include <limits.h>
#include <string.h>

enum { GROUP_SETTINGS_MAX = 256 };

struct writer {
    const struct conf *conf;
    const struct conf_doc *doc;
    uint16_t ranks[CONF_INDEX_SIZE]; /* the order of the rows, by their places in the index */
    struct buf text;                 /* of the current block */
    struct buf blocks;               /* the earlier ones, compressed */
    size_t size;                     /* of their text */
};

struct setting {
    const struct conf_value *value;
    uint32_t place;
};

/* `path` is what precedes the names of the settings. With NULL they are part of a value. */
static void put_group(struct writer *w, const struct conf_scope *scope, const char *path);

/* ---------------------------------------------------------------- values */

static void begin_setting(struct writer *w, const char *path, const char *name)
{
    buf_append(&w->text, path == NULL ? " " : "\t", 1);
    if (path != NULL && path[0] != '\0')
        buf_text(&w->text, path);
    buf_text(&w->text, name);
    buf_text(&w->text, path == NULL ? " = " : "=");
}

/* The source has to mean the same in any directory, and without plugins.path. */
static const char *resolve(const struct writer *w, const struct conf_scope *scope,
                           const struct conf_row *row, const struct conf_value *value)
{
    struct errbuf e;
    bool is_program = row->element == CONF_TYPE_WORD && value->order == 0 &&
                      strcmp(row->path, "checks.*.command") == 0 &&
                      !conf_check_is_remote_check(scope);
    const char *program =
        is_program ? conf_plugin_path(w->doc, value->parent, w->conf->flags, &e) : NULL;
    if (program != NULL)
        return program;
    bool is_path = row->type == CONF_TYPE_PATH || conf_word_is_path(row, value->text);
    return is_path ? conf_value_absolute(w->doc->arena, value) : value->text;
}

static void put_texts(struct writer *w, const struct conf_scope *scope, const struct conf_row *row,
                      const struct conf_value *array, bool are_applied)
{
    const char *before = "[ ";
    CONF_EACH_TEXT(text, array)
    {
        if (text->is_applied != are_applied)
            continue;
        buf_text(&w->text, before);
        buf_quote(&w->text, resolve(w, scope, row, text));
        before = ", ";
    }
    buf_text(&w->text, before[0] == '[' ? "[]" : " ]");
}

static void put_list(struct writer *w, const struct conf_row *row, const struct conf_value *list)
{
    char prefix[CONF_PREFIX_SIZE];
    struct conf_scope scope = {.doc = w->doc, .prefix = conf_row_prefix(row, prefix)};
    struct conf_value **written = list->bases;
    const char *before = " {";
    buf_text(&w->text, "(");
    for (scope.own = written != NULL ? *written : list->first; scope.own != NULL;
         scope.own = written != NULL ? *++written : scope.own->next) {
        buf_text(&w->text, before);
        put_group(w, &scope, NULL);
        buf_text(&w->text, " }");
        before = ", {";
    }
    buf_text(&w->text, " )");
}

static void put_params(struct writer *w, const struct conf_value *params)
{
    buf_text(&w->text, "{");
    CONF_EACH_TEXT(param, params)
    {
        begin_setting(w, NULL, param->name);
        buf_quote(&w->text, param->text);
        buf_text(&w->text, ";");
    }
    buf_text(&w->text, " }");
}

static void put_value(struct writer *w, const struct conf_scope *scope, const struct conf_row *row,
                      const struct conf_value *value)
{
    char duration[32];
    if (row->type == CONF_TYPE_LIST)
        put_list(w, row, value);
    else if (row->type == CONF_TYPE_PARAMS)
        put_params(w, value);
    else if (conf_value_is_sequence(value))
        put_texts(w, scope, row, value, false);
    else if (row->type == CONF_TYPE_DURATION || (row->type == CONF_TYPE_LEASE && value->number > 0))
        buf_quote(&w->text, text_from_duration(duration, sizeof(duration), value->number));
    else if (value->kind == CONF_STRING)
        buf_quote(&w->text, resolve(w, scope, row, value));
    else if (value->kind == CONF_BOOL)
        buf_text(&w->text, value->number != 0 ? "true" : "false");
    else
        buf_format(&w->text, "%lld%s", (long long)value->number,
                   value->number > INT_MAX ? "L" : "");
}

/* ---------------------------------------------------------------- settings */

static void put_labels(struct writer *w, const struct conf_value *labels, const char *path)
{
    char inner[SOURCE_PATH_SIZE];
    text_format(inner, sizeof(inner), "%slabels.", path);
    for (const char *last = "";;) {
        const struct conf_value *next = NULL;
        for (const struct conf_value *v = NULL; (v = conf_value_next(labels, v)) != NULL;)
            if (strcmp(v->name, last) > 0 && (next == NULL || strcmp(v->name, next->name) < 0))
                next = v;
        if (next == NULL)
            return;
        begin_setting(w, inner, next->name);
        buf_quote(&w->text, next->text);
        last = next->name;
    }
}

/* The operator has to see what a changed label does to the objects that selectors build. */
static void put_selected(struct writer *w, const struct conf_scope *scope,
                         const struct conf_row *row, const struct conf_value *list)
{
    if (row->type == CONF_TYPE_ARRAY && list->count > 0 && list->last->is_applied) {
        begin_setting(w, "#", list->name);
        put_texts(w, scope, row, list, true);
    } else if (row->type == CONF_TYPE_LIST && list->bases != NULL) {
        const char *before = "\t#members=[ ";
        CONF_EACH_GROUP(member, list)
        {
            if (member->bases == NULL)
                continue;
            buf_text(&w->text, before);
            buf_quote(&w->text, member->first->text);
            before = ", ";
        }
        buf_text(&w->text, before[0] == ',' ? " ]" : "");
    }
}

/* The fast profile, some types of checks and discovered nodes have defaults of their own. A
 * budget is a hard limit once it is written. */
static bool is_default(const struct writer *w, const struct conf_scope *scope,
                       const struct conf_row *row, const char *value)
{
    if (row->fallback == NULL || strcmp(row->fallback, value) != 0)
        return false;
    if (strcmp(row->path, "nodes.*.transport") == 0)
        return scope->own->parent == conf_doc_map(w->doc, "nodes");
    if (strcmp(row->path, "checks.*.redirects") == 0)
        return !scope->own->is_standalone;
    if (strcmp(row->path, "services.*.allow_empty") == 0)
        return scope->own->parent == conf_doc_map(w->doc, "services");
    if (conf_row_binds_if_written(row))
        return scope->own->parent != conf_doc_map(w->doc, "services");
    const struct kind_settings *kind = strcmp(row->path, "checks.*.timeout") == 0
                                           ? kinds_settings(conf_setting_text(scope, "type"))
                                           : NULL;
    return (kind == NULL || kind->timeout_ms == 0) &&
           !(conf_profile_changes(row) && conf_profile_is_fast(w->doc));
}

static void put_inner_group(struct writer *w, const struct conf_row *row,
                            const struct conf_value *value, const char *path)
{
    char prefix[CONF_PREFIX_SIZE], inner[SOURCE_PATH_SIZE];
    const struct conf_scope scope = {
        .doc = w->doc, .prefix = conf_row_prefix(row, prefix), .own = value};
    PRE(path != NULL);
    text_format(inner, sizeof(inner), "%s%s.", path, value->name);
    if (value->kind == CONF_GROUP) {
        put_group(w, &scope, inner);
        return;
    }
    begin_setting(w, inner, "command");
    put_texts(w, &scope, row, value, false);
}

static void put_setting(struct writer *w, const struct conf_scope *scope,
                        const struct setting *setting, const char *path)
{
    const struct conf_row *row = w->doc->index.places[setting->place];
    if (row->type == CONF_TYPE_LABELS) {
        PRE(path != NULL);
        put_labels(w, setting->value, path);
    } else if (row->type == CONF_TYPE_GROUP || row->type == CONF_TYPE_ACTION) {
        put_inner_group(w, row, setting->value, path);
    } else {
        size_t start = w->text.size;
        begin_setting(w, path, setting->value->name);
        size_t value_start = w->text.size;
        put_value(w, scope, row, setting->value);
        if (!w->text.failed && is_default(w, scope, row, w->text.data + value_start))
            buf_cut(&w->text, start);
        else if (path == NULL)
            buf_text(&w->text, ";");
        put_selected(w, scope, row, setting->value);
    }
}

/* Adds the settings that take effect from this group, in the order of their rows. */
static size_t add_settings(const struct writer *w, const struct conf_scope *scope,
                           const struct conf_value *group, struct setting *list, size_t count)
{
    for (const struct conf_value *v = NULL;
         group != NULL && (v = conf_value_next(group, v)) != NULL;) {
        uint32_t place = conf_row_place(&w->doc->index, scope->prefix, v->name);
        const struct conf_row *row = w->doc->index.places[place];
        if ((row->flags & CONF_NOT_IN_SOURCE) != 0 || !conf_row_takes_effect(scope, row) ||
            (group != scope->own && conf_value_child(scope->own, v->name) != NULL))
            continue;
        PRE(count < GROUP_SETTINGS_MAX);
        size_t at = count++;
        for (; at > 0 && w->ranks[list[at - 1].place] > w->ranks[place]; at--)
            list[at] = list[at - 1];
        list[at] = (struct setting){v, place};
    }
    return count;
}

static void put_group(struct writer *w, const struct conf_scope *scope, const char *path)
{
    struct setting list[GROUP_SETTINGS_MAX];
    size_t count =
        add_settings(w, scope, scope->other, list, add_settings(w, scope, scope->own, list, 0));
    for (size_t i = 0; i < count; i++)
        put_setting(w, scope, &list[i], path);
}

/* ---------------------------------------------------------------- objects */

static void end_block(struct writer *w)
{
    const ProtobufCBinaryData text = bytes_of_buf(&w->text);
    w->size += w->text.failed ? SOURCE_MAX : text.len;
    compressed_append(&w->blocks, &text, NULL);
    buf_clear(&w->text);
}

static void put_objects(struct writer *w, const struct conf_row *map)
{
    char prefix[CONF_PREFIX_SIZE];
    struct conf_scope scope = conf_scope_of(w->doc, conf_row_prefix(map, prefix), NULL);
    bool are_nodes = strcmp(map->path, "nodes") == 0;
    CONF_EACH_GROUP(object, conf_doc_map(w->doc, map->path))
    {
        if (w->size >= SOURCE_MAX)
            return;
        if (are_nodes && object->is_standalone)
            continue;
        if (object->order == 0 || policy_begins_block(object->name))
            end_block(w);
        buf_append(&w->text, prefix, strlen(prefix) - 1);
        buf_text(&w->text, object->name);
        scope.own = object;
        put_group(w, &scope, "");
        const struct conf_value *node = are_nodes ? object : conf_model_node(object);
        if (node != NULL && conf_node_transport(w->doc, node) == EPHOR__TRANSPORT__SSH) {
            const struct conf_scope ssh = conf_scope_ssh(w->doc, node);
            put_group(w, &ssh, are_nodes ? "ssh." : "node.ssh.");
        }
        buf_text(&w->text, "\n");
    }
}

bool conf_build_source(struct conf *conf, Ephor__Policy *policy)
{
    struct writer w = {.conf = conf, .doc = &conf->doc};
    uint16_t rank = 0;
    CONF_EACH_ROW (row)
        for (size_t i = 0; i < CONF_INDEX_SIZE; i++)
            w.ranks[i] = w.doc->index.places[i] == row ? rank++ : w.ranks[i];
    buf_init(&w.text, SOURCE_MAX);
    buf_init(&w.blocks, 4 * (size_t)SOURCE_MAX);
    buf_format(&w.text, "\tname=\"%s\"\n", policy->name);
    for (const char *const *group = source_groups + 1; *group != NULL; group++) {
        const struct conf_row *row = conf_row_find(&w.doc->index, "", *group);
        const struct conf_scope scope = conf_scope_top(w.doc, *group);
        if (row->type == CONF_TYPE_MAP) {
            put_objects(&w, row);
            continue;
        }
        buf_text(&w.text, *group);
        put_group(&w, &scope, "");
        buf_text(&w.text, "\n");
    }
    end_block(&w);
    policy->source.len = w.blocks.size;
    policy->source.data =
        memcpy(conf_arena_take(&conf->arena, w.blocks.size), w.blocks.data, w.blocks.size);
    buf_close(&w.text);
    buf_close(&w.blocks);
    return w.size < SOURCE_MAX;
}
