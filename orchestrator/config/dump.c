/* The effective configuration as text: one file, with templates, `apply` and `defaults` filled in,
 * relative paths made absolute, and every setting that holds, whether said or not. Macros stay as
 * they are, so that the text can be read, and loaded again to the same expansion. */
#include "orchestrator/config/config.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"

#include <limits.h>
#include <string.h>

struct dump {
    struct buf *out;
    const struct conf_doc *doc;
    int depth;
    bool is_own_only; /* within an override: what it does not say is not said here */
};

static void dump_group(struct dump *dump, const struct conf_scope *scope);
static void dump_setting(struct dump *dump, const struct conf_scope *scope,
                         const struct conf_row *row, const char *name);

/* ---------------------------------------------------------------- words */

static void indent(struct dump *dump)
{
    for (int i = 0; i < dump->depth; i++)
        buf_text(dump->out, "  ");
}

static void end_line(struct dump *dump, const struct conf_value *value)
{
    char quote[CONF_QUOTE_SIZE];
    if (value == NULL || value->file == NULL)
        buf_text(dump->out, "  # default\n");
    else
        buf_format(dump->out, "  # %s:%u\n", conf_text_quote(value->file->name, quote),
                   value->line);
}

/* Paths are made absolute, so that the dump means the same in any directory. */
static void put_text(struct dump *dump, const struct conf_row *row, const struct conf_value *value)
{
    bool is_program = strcmp(row->path, "checks.*.command") == 0 && value->order == 0 &&
                      strchr(value->text, '/') != NULL;
    bool is_path = row->type == CONF_TYPE_PATH || row->element == CONF_TYPE_PATH ||
                   conf_word_is_path(row, value->text) || is_program;
    buf_quote(dump->out, is_path ? conf_value_absolute(dump->doc->arena, value) : value->text);
}

/* Returns what the last line shown is from: elements that a selector added have one of their own,
 * with its place. */
static const struct conf_value *put_array(struct dump *dump, const struct conf_row *row,
                                          const struct conf_value *value)
{
    const struct conf_value *from = value;
    buf_text(dump->out, "[");
    CONF_EACH_TEXT(child, value)
    {
        buf_text(dump->out, child->order == 0 ? " " : child->is_applied ? "," : ", ");
        if (child->is_applied && child->order > 0) {
            end_line(dump, from);
            indent(dump);
            buf_text(dump->out, "  ");
        }
        from = child->is_applied ? child : from;
        put_text(dump, row, child);
    }
    buf_text(dump->out, value->count == 0 ? "]" : " ]");
    return from;
}

static void dump_scalar(struct dump *dump, const struct conf_row *row, const char *name,
                        const struct conf_value *value)
{
    indent(dump);
    buf_format(dump->out, "%s = ", name);
    if (conf_value_is_sequence(value))
        value = put_array(dump, row, value);
    else if (value->kind == CONF_STRING)
        put_text(dump, row, value);
    else if (value->kind == CONF_BOOL)
        buf_text(dump->out, value->number != 0 ? "true" : "false");
    else
        buf_format(dump->out, "%lld%s", (long long)value->number,
                   value->number > INT_MAX ? "L" : "");
    buf_text(dump->out, ";");
    end_line(dump, value);
}

/* ---------------------------------------------------------------- what holds others */

static void open_group(struct dump *dump, const char *name, const struct conf_value *value)
{
    indent(dump);
    buf_format(dump->out, "%s : {", name);
    end_line(dump, value);
    dump->depth++;
}

static void close_group(struct dump *dump)
{
    dump->depth--;
    indent(dump);
    buf_text(dump->out, "};\n");
}

static void dump_map(struct dump *dump, const struct conf_row *row, const struct conf_value *map)
{
    char prefix[CONF_PREFIX_SIZE];
    conf_row_prefix(row, prefix);
    CONF_EACH_GROUP(entry, map)
    {
        struct conf_scope scope = conf_scope_of(dump->doc, prefix, entry);
        if (entry->is_standalone && strcmp(row->path, "nodes") == 0)
            continue;
        open_group(dump, entry->name, entry);
        dump_group(dump, &scope);
        close_group(dump);
    }
}

/* Selectors cannot be replaced by what they match if there are nodes to be discovered. */
static bool keeps_selectors(const struct dump *dump)
{
    return conf_count(conf_doc_map(dump->doc, "discover")) > 0;
}

static void dump_list(struct dump *dump, const struct conf_row *row, const char *name,
                      const struct conf_value *list)
{
    char prefix[CONF_PREFIX_SIZE];
    conf_row_prefix(row, prefix);
    indent(dump);
    buf_format(dump->out, "%s = (", name);
    end_line(dump, list);
    dump->depth++;
    struct conf_value **written = keeps_selectors(dump) ? list->bases : NULL;
    for (const struct conf_value *element = written != NULL ? *written : list->first, *next;
         element != NULL; element = next) {
        next = written != NULL ? *++written : element->next;
        struct conf_scope scope = conf_scope_of(dump->doc, prefix, element);
        indent(dump);
        buf_text(dump->out, "{");
        end_line(dump, element);
        dump->depth++;
        dump_group(dump, &scope);
        dump->depth--;
        indent(dump);
        buf_text(dump->out, next == NULL ? "}\n" : "},\n");
    }
    dump->depth--;
    indent(dump);
    buf_text(dump->out, ");\n");
}

/* ---------------------------------------------------------------- settings */

static void dump_inner_group(struct dump *dump, const struct conf_scope *outer,
                             const struct conf_row *row, const char *name)
{
    char prefix[CONF_PREFIX_SIZE];
    const struct conf_value *own = conf_value_child(outer->own, name);
    struct conf_scope scope = {
        .doc = dump->doc, .prefix = conf_row_prefix(row, prefix), .own = own};
    struct dump inner = *dump;
    inner.is_own_only = row->like != NULL;
    if (own == NULL && dump->depth > 0)
        return;
    open_group(&inner, name, own);
    dump_group(&inner, &scope);
    close_group(&inner);
}

static void dump_params(struct dump *dump, const char *name, const struct conf_value *params)
{
    open_group(dump, name, params);
    for (struct conf_value *param = NULL; (param = conf_value_next(params, param)) != NULL;) {
        indent(dump);
        buf_format(dump->out, "%s = ", param->name);
        buf_quote(dump->out, param->text);
        buf_text(dump->out, ";");
        end_line(dump, param);
    }
    close_group(dump);
}

/* Always as a group, so that the timeout is seen. */
static void dump_action(struct dump *dump, const struct conf_row *row, const char *name,
                        struct conf_value *value)
{
    char prefix[CONF_PREFIX_SIZE];
    const struct conf_value *command = conf_action_command(value);
    struct conf_scope scope = conf_scope_of(dump->doc, conf_row_prefix(row, prefix), value);
    open_group(dump, name, value);
    indent(dump);
    buf_text(dump->out, "command = [");
    CONF_EACH_TEXT(word, command)
    {
        buf_text(dump->out, word->order == 0 ? " " : ", ");
        buf_quote(dump->out, word->text);
    }
    buf_text(dump->out, " ];");
    end_line(dump, command);
    CONF_EACH_ROW (part) {
        const char *own = conf_row_name(part, prefix);
        if (own != NULL && strcmp(own, "command") != 0)
            dump_setting(dump, &scope, part, own);
    }
    close_group(dump);
}

/* Some types of check have a default of their own. */
static void dump_default_timeout(struct dump *dump, const struct conf_scope *scope)
{
    char text[32];
    indent(dump);
    buf_format(dump->out, "timeout = \"%s\";",
               text_from_duration(text, sizeof(text), conf_check_timeout_ms(scope)));
    end_line(dump, NULL);
}

static void dump_setting(struct dump *dump, const struct conf_scope *scope,
                         const struct conf_row *row, const char *name)
{
    if (row->type == CONF_TYPE_GROUP) {
        dump_inner_group(dump, scope, row, name);
        return;
    }
    struct conf_value *value =
        dump->is_own_only ? conf_value_child(scope->own, name) : conf_setting(scope, name);
    if (value == NULL)
        return;
    if (row->type == CONF_TYPE_MAP) {
        open_group(dump, name, value);
        dump_map(dump, row, value);
        close_group(dump);
    } else if (row->type == CONF_TYPE_LIST) {
        dump_list(dump, row, name, value);
    } else if (row->type == CONF_TYPE_ACTION) {
        dump_action(dump, row, name, value);
    } else if (row->type == CONF_TYPE_PARAMS || row->type == CONF_TYPE_LABELS) {
        dump_params(dump, name, value);
    } else if (value->file == NULL && strcmp(row->path, "checks.*.timeout") == 0) {
        dump_default_timeout(dump, scope);
    } else if (value->file == NULL && conf_row_binds_if_written(row)) {
        indent(dump); /* Written, it would be a hard limit. */
        buf_format(dump->out, "# %s = %lld;", name, (long long)value->number);
        end_line(dump, value);
    } else {
        dump_scalar(dump, row, name, value);
    }
}

static void dump_group(struct dump *dump, const struct conf_scope *scope)
{
    CONF_EACH_ROW (row) {
        const char *name = conf_row_name(row, scope->prefix);
        if (name != NULL &&
            ((row->flags & CONF_FOR_OTHERS) == 0 ||
             (row->element == CONF_TYPE_SELECTOR && keeps_selectors(dump))) &&
            conf_row_takes_effect(scope, row))
            dump_setting(dump, scope, row, name);
    }
}

void conf_dump(const struct conf *conf, struct buf *out)
{
    struct dump dump = {.out = out, .doc = &conf->doc};
    struct conf_scope top = conf_scope_top(&conf->doc, "");
    dump_group(&dump, &top);
}

/* ---------------------------------------------------------------- the table */

static void print_range(const struct conf_row *row, struct buf *out)
{
    char min[32], max[32];
    if (row->type == CONF_TYPE_INT || row->type == CONF_TYPE_SHARE)
        buf_format(out, ", %lld to %lld", (long long)row->min, (long long)row->max);
    else if (row->type == CONF_TYPE_DURATION || row->type == CONF_TYPE_LEASE)
        buf_format(out, ", %s to %s", text_from_duration(min, sizeof(min), row->min),
                   text_from_duration(max, sizeof(max), row->max));
    else if (row->type == CONF_TYPE_MAP || row->type == CONF_TYPE_LIST)
        buf_format(out, ", at most %lld", (long long)row->max);
    else if (row->type == CONF_TYPE_ARRAY)
        buf_format(out, " of at most %lld, each %s", (long long)row->max,
                   conf_type_text(row->element));
    else if (row->type == CONF_TYPE_TEXT || row->type == CONF_TYPE_WORD ||
             row->type == CONF_TYPE_LINK || row->type == CONF_TYPE_HOST_KEY)
        buf_format(out, " of at most %lld byte%s", (long long)row->max, row->max == 1 ? "" : "s");
}

/* "a" or "b" */
static void print_choices(const char *choices, struct buf *out)
{
    for (const char *choice = choices; *choice != '\0';) {
        size_t size = strcspn(choice, "|");
        buf_format(out, "%s\"%.*s\"", choice == choices ? "" : " or ", (int)size, choice);
        choice += size + (choice[size] == '|');
    }
}

static void print_types(const struct conf_row *row, struct buf *out)
{
    char types[CONF_TYPES_SIZE];
    buf_format(out, "; for %s of type ",
               text_starts_with(row->path, "discover.") ? "sources" : "checks");
    print_choices(conf_row_types(row, types), out);
}

/* A group in `defaults` accepts only some settings of its kind of object. */
static void print_inherited_settings(const struct conf_row *group, struct buf *out)
{
    if (!text_starts_with(group->path, "defaults.")) {
        buf_format(out, "; with the settings of %s", group->like);
        return;
    }
    const char *separator = ": ";
    buf_format(out, "; with the settings of %s that can have defaults", group->like);
    CONF_EACH_ROW (row) {
        const char *name = conf_row_name(row, group->like);
        if (name != NULL && (row->flags & CONF_IN_DEFAULTS) != 0) {
            buf_format(out, "%s%s", separator, name);
            separator = ", ";
        }
    }
}

static void print_paragraphs(const char *text, struct buf *out)
{
    while (*text != '\0') {
        size_t size = strcspn(text, "\n");
        buf_format(out, "    %.*s\n", (int)size, text);
        text += size + (text[size] == '\n');
    }
}

static void print_row(const struct conf_row *row, struct buf *out)
{
    buf_format(out, "%s\n    ", row->path);
    if (row->choices != NULL)
        print_choices(row->choices, out);
    else
        buf_text(out, conf_type_text(row->type));
    print_range(row, out);
    if ((row->flags & CONF_MATCH) != 0)
        buf_text(out, ", or an array [ ] of terms");
    if (row->fallback != NULL)
        buf_format(out, "; default %s", row->fallback);
    else if ((row->flags & CONF_REQUIRED) != 0)
        buf_text(out, "; required");
    if ((row->flags & CONF_HAS_MACROS) != 0 &&
        (row->type == CONF_TYPE_TEXT || row->type == CONF_TYPE_ARRAY))
        buf_text(out, "; with macros");
    if (row->formerly != NULL)
        buf_format(out, "; alias %s", row->formerly);
    if (row->only != NULL)
        print_types(row, out);
    if (row->like != NULL)
        print_inherited_settings(row, out);
    buf_text(out, "\n");
    print_paragraphs(row->help, out);
}

void conf_print_schema(struct buf *out)
{
    CONF_EACH_ROW (row)
        print_row(row, out);
}
