/* One file as a tree of values, read by libconfig. For each setting that it adds to a group, that
 * library looks through all others there, which takes minutes where there are thousands: the
 * members of the outermost groups are therefore given to it a few at a time. Since it stops at the
 * first mistake, conf_lex() looks at what is rarely right, and reports all of them. */
#include "orchestrator/config/syntax/parse.h"

#include "orchestrator/base/charset.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/syntax/lex.h"
#include "orchestrator/config/syntax/token.h"

#include <libconfig.h>
#include <stdlib.h>
#include <string.h>

enum { PIECE = 8 }; /* settings */

struct parse {
    struct arena *arena;
    const struct conf_file *file;
    char *piece; /* the tokens for libconfig, without comments; it has room for all */
    struct conf_tokens tokens;
    struct conf_token token; /* the next one */
    char *end;               /* of the piece */
    /* Of the values in a piece, in their order: libconfig's own lines are those behind some. */
    uint32_t *lines;
    size_t line_count, line_capacity, line_at;
    uint32_t depth;
    bool is_doubtful; /* conf_lex() has to look at it */
    const char *flaw; /* what made it fail; NULL: nothing yet */
    uint32_t flaw_line;
};

static void fail(struct parse *p, const char *flaw, uint32_t line)
{
    if (p->flaw == NULL) {
        p->flaw = flaw;
        p->flaw_line = line;
    }
}

/* What libconfig takes for something else than people mean, or where it tells too little. */
static bool is_rarely_right(const struct conf_token *token, char before)
{
    char c = *token->text;
    switch (token->kind) {
    case CONF_TOKEN_END:
        return false;
    case CONF_TOKEN_WORD:
        return c == '_' || memchr(token->text, '*', token->size) != NULL;
    case CONF_TOKEN_NUMBER:
        return token->size > 9 || strspn(token->text, "0123456789") < token->size;
    case CONF_TOKEN_STRING:
        return memchr(token->text, '\\', token->size) != NULL ||
               charset_find_flaw(token->text, token->size) != NULL;
    case CONF_TOKEN_MARK:
        return before == ',' || c == '@' || (unsigned char)c >= 0x80;
    case CONF_TOKEN_OPEN_STRING:
    case CONF_TOKEN_OPEN_COMMENT:
        break;
    }
    return true;
}

static bool separates(char c)
{
    return c == '=' || c == ':' || c == ';' || c == '{' || c == '}' || c == '[' || c == ']' ||
           c == '(' || c == ')';
}

/* In names libconfig allows '*', which is in none of ours. It stands for a dot, or before a digit.
 */
static char *encode_name(char *to, const struct conf_token *word)
{
    if (*word->text >= '0' && *word->text <= '9')
        *to++ = '*';
    for (size_t i = 0; i < word->size; i++)
        *to++ = word->text[i] == '.' ? '*' : word->text[i];
    return to;
}

static void decode_name(struct parse *p, struct conf_value *value)
{
    if (value->name == NULL || strchr(value->name, '*') == NULL)
        return;
    char *name = conf_arena_text(p->arena, value->name + (*value->name == '*'));
    for (char *star = name; (star = strchr(star, '*')) != NULL;)
        *star = '.';
    value->name = name;
}

/* A blank costs libconfig as much as a word, so the piece has only those that are needed. */
static void go_on(struct parse *p)
{
    const char *at = p->token.text, *gap = at + p->token.size;
    char before = *at, *to = p->end;
    to = p->token.kind == CONF_TOKEN_WORD ? encode_name(to, &p->token)
                                          : mempcpy(to, at, p->token.size);
    at = gap;
    const struct conf_token next = conf_tokens_next(&p->tokens);
    for (; at < next.text; at++)
        if (*at == '\n')
            *to++ = '\n';
        else if (at == gap && !separates(before) && !separates(*next.text))
            *to++ = ' ';
    p->is_doubtful = p->is_doubtful || is_rarely_right(&next, before);
    p->end = to;
    p->token = next;
}

static bool is_at(const struct parse *p, char mark)
{
    return p->token.kind == CONF_TOKEN_MARK && *p->token.text == mark;
}

/* ---------------------------------------------------------------- a piece, read by libconfig */

static enum conf_kind kind_of(const config_setting_t *setting)
{
    switch (config_setting_type(setting)) {
    case CONFIG_TYPE_INT:
    case CONFIG_TYPE_INT64:
        return CONF_INT;
    case CONFIG_TYPE_FLOAT:
        return CONF_FLOAT;
    case CONFIG_TYPE_BOOL:
        return CONF_BOOL;
    case CONFIG_TYPE_ARRAY:
        return CONF_ARRAY;
    case CONFIG_TYPE_LIST:
        return CONF_LIST;
    case CONFIG_TYPE_GROUP:
        return CONF_GROUP;
    default:
        return CONF_STRING;
    }
}

static void append(struct parse *p, struct conf_value *parent, struct conf_value *child)
{
    if (!conf_value_append(p->arena, parent, child))
        p->is_doubtful = true; /* it is there twice */
}

static struct conf_value *convert(struct parse *p, config_setting_t *from)
{
    uint32_t line = p->lines[p->line_at < p->line_count ? p->line_at++ : 0];
    struct conf_value *value =
        conf_value_new(p->arena, kind_of(from), config_setting_name(from), p->file, line);
    decode_name(p, value);
    if (value->kind == CONF_INT) {
        value->number = config_setting_get_int64(from);
    } else if (value->kind == CONF_FLOAT) {
        value->real = config_setting_get_float(from);
    } else if (value->kind == CONF_BOOL) {
        value->number = config_setting_get_bool(from);
    } else if (value->kind == CONF_STRING) {
        const char *text = config_setting_get_string(from);
        value->text = conf_arena_text(p->arena, text == NULL ? "" : text);
    } else {
        for (int i = 0; i < config_setting_length(from); i++)
            append(p, value, convert(p, config_setting_get_elem(from, (unsigned)i)));
    }
    return value;
}

/* The settings of the piece. */
static void read_piece(struct parse *p, struct conf_value *group)
{
    config_t config;
    while (p->end > p->piece && p->end[-1] == '\n') /* An error at its end is in its last line. */
        p->end--;
    *p->end = '\0';
    config_init(&config);
    if (config_read_string(&config, p->piece) != CONFIG_TRUE)
        fail(p, config_error_text(&config), p->lines[0] + (uint32_t)config_error_line(&config) - 1);
    const config_setting_t *root = config_root_setting(&config);
    for (int i = 0; i < config_setting_length(root) && p->flaw == NULL; i++)
        append(p, group, convert(p, config_setting_get_elem(root, (unsigned)i)));
    config_destroy(&config);
    p->line_count = p->line_at = 0;
}

/* ---------------------------------------------------------------- the pieces */

static void note_line(struct parse *p, uint32_t line)
{
    if (p->line_count == p->line_capacity) {
        p->line_capacity = p->line_capacity == 0 ? 256 : 2 * p->line_capacity;
        p->lines = realloc(p->lines, p->line_capacity * sizeof(*p->lines));
        PRE(p->lines != NULL);
    }
    p->lines[p->line_count++] = line;
}

static void skip_end(struct parse *p)
{
    if (is_at(p, ';') || is_at(p, ','))
        go_on(p);
}

static void skip_value(struct parse *p);

static void skip_setting(struct parse *p)
{
    note_line(p, p->token.line);
    go_on(p);
    go_on(p); /* = or : */
    skip_value(p);
}

static void skip_value(struct parse *p)
{
    static const char open[] = "{[(", close[] = "}])";
    const char *bracket = p->token.kind == CONF_TOKEN_MARK ? strchr(open, *p->token.text) : NULL;
    bool is_string = p->token.kind == CONF_TOKEN_STRING;
    go_on(p);
    while (is_string &&
           p->token.kind == CONF_TOKEN_STRING) /* those that follow each other are one */
        go_on(p);
    if (bracket == NULL)
        return;
    char end = close[bracket - open];
    if (++p->depth > CONF_DEPTH_MAX)
        fail(p, "syntax error", p->token.line);
    while (p->flaw == NULL && !is_at(p, end) && p->token.kind != CONF_TOKEN_END) {
        if (end == '}') {
            skip_setting(p);
        } else {
            note_line(p, p->token.line);
            skip_value(p);
        }
        skip_end(p);
    }
    go_on(p);
    p->depth--;
}

/* Is this the name of a group in the outermost one? Its members may be many. */
static bool is_outer_group(const struct parse *p, const struct conf_value *in)
{
    struct conf_tokens ahead = p->tokens;
    if (in->name != NULL)
        return false;
    conf_tokens_next(&ahead);
    return *conf_tokens_next(&ahead).text == '{';
}

static void read_settings(struct parse *p, struct conf_value *group);

static void read_outer_group(struct parse *p, struct conf_value *root)
{
    const char *name = conf_arena_format(p->arena, "%.*s", (int)p->token.size, p->token.text);
    struct conf_value *group = conf_value_new(p->arena, CONF_GROUP, name, p->file, p->token.line);
    if (conf_token_is_truth(&p->token))
        fail(p, "syntax error", group->line);
    go_on(p);
    if (!is_at(p, '=') && !is_at(p, ':'))
        fail(p, "syntax error", group->line);
    go_on(p);
    go_on(p);
    read_settings(p, group);
    if (!is_at(p, '}'))
        fail(p, "syntax error", p->token.line);
    go_on(p);
    append(p, root, group);
}

static void read_settings(struct parse *p, struct conf_value *group)
{
    while (p->flaw == NULL && p->token.kind == CONF_TOKEN_WORD) {
        p->end = p->piece;
        if (is_outer_group(p, group)) {
            read_outer_group(p, group);
            skip_end(p);
            continue;
        }
        for (int i = 0; i < PIECE && p->token.kind == CONF_TOKEN_WORD && !is_outer_group(p, group);
             i++) {
            skip_setting(p);
            skip_end(p);
        }
        if (p->flaw == NULL)
            read_piece(p, group);
    }
}

/* ---------------------------------------------------------------- the whole */

/* Line number `line` of the text, without the white space around it. */
static void line_of(const char *text, uint32_t line, char out[CONF_QUOTE_SIZE])
{
    char raw[CONF_QUOTE_SIZE];
    for (uint32_t i = 1; i < line && (text = strchr(text, '\n')) != NULL; i++)
        text++;
    if (text == NULL)
        text = "";
    text += strspn(text, " \t\r\n");
    text_format(raw, sizeof(raw), "%.*s", (int)strcspn(text, "\r\n"), text);
    conf_text_quote(raw, out);
}

/* conf_lex() found nothing wrong. */
static void report_flaw(const struct parse *p, struct conf_issues *issues, const char *text,
                        uint32_t long_string_line)
{
    char quote[CONF_QUOTE_SIZE];
    if (long_string_line != 0 && long_string_line <= p->flaw_line) {
        conf_issue_at(
            issues, p->file, long_string_line,
            "the string opened here continues in the next line; is its closing quote missing?");
        return;
    }
    line_of(text, p->flaw_line, quote);
    conf_issue_at(issues, p->file, p->flaw_line, "%s at or before '%s'", p->flaw, quote);
}

static void warn_of_blank(const struct parse *p, struct conf_issues *issues, const char *text,
                          size_t size)
{
    char name[CHARSET_NAME_SIZE];
    const char *at = p->tokens.blank;
    charset_name(at, (size_t)(text + size - at), name);
    conf_warn_at(issues, p->file, p->tokens.blank_line,
                 "column %u: %s, as copied from a web page, is treated as a blank",
                 charset_column(text, at), name);
}

struct conf_value *conf_parse(struct conf_issues *issues, const struct conf_file *file,
                              const char *text, size_t size)
{
    struct parse p = {.arena = issues->arena, .file = file};
    struct conf_value *root = conf_value_new(p.arena, CONF_GROUP, NULL, file, 1);
    uint32_t long_string_line;
    p.piece = p.end = malloc(2 * size + 1);
    PRE(p.piece != NULL);
    p.token.text = text;
    p.is_doubtful = strlen(text) != size; /* there is a NUL byte in it */
    conf_tokens_init(&p.tokens, text, size);
    go_on(&p);
    read_settings(&p, root);
    if (p.token.kind != CONF_TOKEN_END)
        fail(&p, "syntax error", p.token.line);
    free(p.lines);
    free(p.piece);
    if ((p.is_doubtful || p.flaw != NULL) && !conf_lex(issues, file, text, size, &long_string_line))
        return NULL;
    if (p.flaw != NULL)
        report_flaw(&p, issues, text, long_string_line);
    else if (p.tokens.blank != NULL)
        warn_of_blank(&p, issues, text, size);
    return p.flaw == NULL ? root : NULL;
}
