/* Options from a table. */
#include "orchestrator/ctl/options.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"

#include <getopt.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

enum { VALUE_BASE = 256, LETTERS_MAX = 3 * OPTION_COUNT + 1 }; /* of long options: no letters */

enum option_type {
    TYPE_FLAG,
    TYPE_CLEAR,
    TYPE_TEXT,
    TYPE_TEXTS,
    TYPE_LIST,
    TYPE_TERMS,
    TYPE_NUMBER,
    TYPE_REPEAT,
    TYPE_SPAN,
    TYPE_IS,
    TYPE_FORMAT,
};

static const struct option_row {
    const char *name;
    char letter; /* 0: none */
    enum option_type type;
    size_t offset;
    int64_t max;
} rows[] = {
#define OPTION(id, name, letter, type, field, max) \
    {name, letter, TYPE_##type, offsetof(struct ctl, field), max},
    OPTION_LIST(OPTION)
#undef OPTION
};

static int argument_of(enum option_type type)
{
    if (type == TYPE_REPEAT)
        return optional_argument;
    return type == TYPE_FLAG || type == TYPE_CLEAR || type == TYPE_IS ? no_argument
                                                                      : required_argument;
}

static bool read_number(const char *text, int64_t max, int64_t *number)
{
    if (text_parse_int(text, 1, max, number))
        return true;
    out_error("'%s' is not a number from 1 to %lld", text, (long long)max);
    return false;
}

/* "2h", or "forever". */
static bool read_span(const char *text, int64_t *span_ms)
{
    *span_ms = SPAN_FOREVER;
    if (strcmp(text, "forever") == 0 ||
        (text_parse_duration(text, span_ms) && *span_ms > 0 && *span_ms <= SWITCH_MAX_MS))
        return true;
    out_error("'%s' is not a time such as \"2h\", and not \"forever\"", text);
    return false;
}

static bool read_format(struct ctl *ctl, const char *text)
{
    static const char *const names[] = {"table", "wide", "csv", "tsv", "json"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(names[i], text) != 0)
            continue;
        ctl->format = (enum output_format)i;
        ctl->is_json = ctl->format == FORMAT_JSON;
        return true;
    }
    out_error("'%s' is no output: there are " OUTPUT_FORMATS, text);
    return false;
}

static bool add_text(struct texts *texts, const char *option, const char *text)
{
    if (texts->count == TEXTS_MAX) {
        out_error("--%s can be given %d times at most", option, TEXTS_MAX);
        return false;
    }
    texts->items[texts->count++] = text;
    return true;
}

static void warn_of_replaced(const struct option_row *row, const char *old, const char *value)
{
    fprintf(stderr, "warning: --%s is repeated: '%s' replaces '%s'\n", row->name, value, old);
}

/* "!ok" negates a whole list, so it cannot be a part of one. */
static bool join_text(struct ctl *ctl, const struct option_row *row, const char **list,
                      const char *text)
{
    char *joined = ctl->joined + ctl->joined_size;
    if (*list == NULL || strcmp(*list, text) == 0) {
        *list = text;
        return true;
    }
    if (row->type == TYPE_LIST && ((*list)[0] == '!' || text[0] == '!')) {
        warn_of_replaced(row, *list, text);
        *list = text;
        return true;
    }
    size_t size = strlen(*list) + strlen(text) + 2;
    if (size > sizeof(ctl->joined) - ctl->joined_size) {
        out_error("--%s is given too often", row->name);
        return false;
    }
    text_format(joined, size, "%s%c%s", *list, row->type == TYPE_LIST ? ',' : ' ', text);
    ctl->joined_size += size;
    *list = joined;
    return true;
}

static bool set_option(struct ctl *ctl, const struct option_row *row, const char *argument)
{
    void *field = (char *)ctl + row->offset;
    switch (row->type) {
    case TYPE_FLAG:
    case TYPE_CLEAR:
        *(bool *)field = row->type == TYPE_FLAG;
        return true;
    case TYPE_IS:
        *(const char **)field = row->name;
        return true;
    case TYPE_TEXT:
        *(const char **)field = argument;
        return true;
    case TYPE_TEXTS:
        return add_text(field, row->name, argument);
    case TYPE_LIST:
    case TYPE_TERMS:
        return join_text(ctl, row, field, argument);
    case TYPE_FORMAT:
        return read_format(ctl, argument);
    case TYPE_SPAN:
        return read_span(argument, field);
    case TYPE_REPEAT:
        *(int64_t *)field = 2;
        return argument == NULL || read_number(argument, row->max, field);
    case TYPE_NUMBER:
        return read_number(argument, row->max, field);
    }
    return false;
}

static int find_row(int value)
{
    int i = value - VALUE_BASE;
    if (i < 0)
        for (i = 0; rows[i].letter != value; i++)
            ;
    return i;
}

/* An alias or a script may set where to connect, where files are and how to print, and the user
 * overrides that. */
static bool may_be_overridden(enum option_id id)
{
    return options_is_general(id) ||
           TAKES(HAS(OUTPUT), HAS(WATCH), HAS(LINES), HAS(CONFIG), HAS(DIR), HAS(STATE_DIR))[id];
}

/* `values` has the value of each option so far. A wrapper may set a default and append its
 * arguments, so a replaced value only causes a warning. */
static void note_value(const char *values[OPTION_COUNT], int id, const char *argument)
{
    const struct option_row *row = &rows[id];
    const char *value = row->type == TYPE_IS ? row->name : argument;
    if (value == NULL || row->type == TYPE_TEXTS || row->type == TYPE_LIST ||
        row->type == TYPE_TERMS || may_be_overridden((enum option_id)id))
        return;
    for (int i = 0; i < OPTION_COUNT; i++) {
        if (values[i] == NULL || rows[i].offset != row->offset || strcmp(values[i], value) == 0)
            continue;
        if (i == id)
            warn_of_replaced(row, values[i], value);
        else
            fprintf(stderr, "warning: --%s replaces --%s\n", row->name, rows[i].name);
        values[i] = NULL;
    }
    values[id] = value;
}

/* An error is reported as JSON also if the option for that follows the wrong one. */
static void find_json(struct ctl *ctl, int argc, char **argv, const char *letters,
                      const struct option *options)
{
    opterr = 0;
    for (int value; (value = getopt_long(argc, argv, letters, options, NULL)) != -1;) {
        int i = value == '?' ? -1 : find_row(value);
        ctl->is_json |= i == OPTION_JSON || (i == OPTION_OUTPUT && strcmp(optarg, "json") == 0);
    }
}

bool options_read(struct ctl *ctl, int argc, char **argv, bool given[OPTION_COUNT])
{
    struct option options[OPTION_COUNT + 1] = {{.name = NULL}};
    char letters[LETTERS_MAX] = "";
    const char *values[OPTION_COUNT] = {NULL};
    size_t used = 0;
    int value;
    for (int i = 0; i < OPTION_COUNT; i++) {
        options[i] = (struct option){rows[i].name, argument_of(rows[i].type), NULL, VALUE_BASE + i};
        if (rows[i].letter != '\0')
            letters[used++] = rows[i].letter;
        for (int colons = options[i].has_arg; rows[i].letter != '\0' && colons > 0; colons--)
            letters[used++] = ':'; /* one: required, two: optional */
    }
    while ((value = getopt_long(argc, argv, letters, options, NULL)) != -1) {
        int i = value == '?' ? -1 : find_row(value);
        if (i < 0 || !set_option(ctl, &rows[i], optarg)) {
            find_json(ctl, argc, argv, letters, options);
            return false;
        }
        note_value(values, i, optarg);
        given[i] = true;
    }
    if (ctl->is_json)
        ctl->format = FORMAT_JSON;
    return true;
}

bool options_need_argument(const char *word)
{
    for (int i = 0; i < OPTION_COUNT; i++) {
        bool is_long = text_starts_with(word, "--") && strcmp(word + 2, rows[i].name) == 0;
        bool is_short = word[0] == '-' && rows[i].letter != '\0' && word[1] == rows[i].letter &&
                        word[2] == '\0';
        if (is_long || is_short)
            return argument_of(rows[i].type) == required_argument;
    }
    return false;
}

const char *options_name(enum option_id id)
{
    return rows[id].name;
}

bool options_is_general(enum option_id id)
{
    return TAKES(HAS(JSON), HAS(SOCKET), HAS(SERVER), HAS(TOKEN_FILE), HAS(CA), HAS(INSECURE_HTTP),
                 HAS(NO_COLOR), HAS(HELP), HAS(VERSION))[id];
}
