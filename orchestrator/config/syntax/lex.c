/* The words of a file of which no tree could be made: mistakes are found with the line at which
 * they begin (a brace that was left open is told there, and not at the end of the file), together
 * with those that people make most (text without quotes, a comma too many, a name given twice), all
 * in one pass. The few that are left are told by conf_parse(). */
#include "orchestrator/config/syntax/lex.h"

#include "orchestrator/base/charset.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/syntax/token.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum {
    NAMES_MAX = 1 << 21,   /* that are compared; those of 100,000 services fit */
    NO_OWNER = UINT32_MAX, /* of the outermost group */
};

struct name {
    uint32_t group; /* number of the bracket that it is directly in */
    uint32_t owner; /* index of the name whose value that bracket is */
    const char *text;
    size_t size;
    uint32_t line;
};

struct bracket {
    char close;
    uint32_t line;
    uint32_t group;
    uint32_t owner;
};

struct lex {
    struct conf_issues *issues;
    const struct conf_file *file;
    const char *text, *end;
    struct bracket stack[CONF_DEPTH_MAX + 1];
    uint32_t depth, groups;
    struct name *names;
    uint32_t name_count, name_capacity;
    struct conf_token before; /* the token before this one */
    bool is_ok, is_too_deep, is_strange, is_include;
};

static void found(struct lex *lex, uint32_t line, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static void found(struct lex *lex, uint32_t line, const char *fmt, ...)
{
    char text[CONF_PATH_SIZE + CONF_QUOTE_SIZE];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    lex->is_ok = false;
    conf_issue_at(lex->issues, lex->file, line, "%s", text);
}

static bool is_mark(const struct conf_token *token, char c)
{
    return token->kind == CONF_TOKEN_MARK && *token->text == c;
}

/* ---------------------------------------------------------------- the text as bytes */

static void find_bytes(struct lex *lex, const char *text, size_t size)
{
    const char *zero = memchr(text, '\0', size);
    if (zero == NULL)
        return;
    uint32_t line = 1;
    for (const char *c = text; c < zero; c++)
        line += *c == '\n';
    found(lex, line, "there is a NUL byte here; this is not a text file");
}

/* A string or comment without an end confuses everything after it, so nothing else is said. */
static void find_unclosed(struct lex *lex, struct conf_tokens tokens)
{
    struct conf_token token;
    do {
        token = conf_tokens_next(&tokens);
    } while (token.kind < CONF_TOKEN_OPEN_STRING && token.kind != CONF_TOKEN_END);
    if (token.kind == CONF_TOKEN_OPEN_COMMENT)
        found(lex, token.line, "the comment opened here is not closed");
    else if (token.kind == CONF_TOKEN_OPEN_STRING)
        found(lex, tokens.long_string_line != 0 ? tokens.long_string_line : token.line,
              "the string opened here is not closed");
}

/* The first character that cannot be there; others are of the same sort as a rule. */
static void find_character(struct lex *lex, const char *at, uint32_t line)
{
    char name[CHARSET_NAME_SIZE];
    if (lex->is_strange)
        return;
    lex->is_strange = true;
    uint32_t column = charset_column(lex->text, at);
    charset_name(at, (size_t)(lex->end - at), name);
    if (charset_find_flaw(at, (size_t)(lex->end - at)) == at)
        found(lex, line,
              "column %u: %s; save the file as UTF-8, as with 'iconv -f latin1 -t utf-8'", column,
              name);
    else if (strstr(name, "quote") != NULL)
        found(lex, line, "column %u: %s; texts begin and end with a plain \"", column, name);
    else
        found(lex, line, "column %u: %s outside of quotes; names have A-Z, a-z, 0-9, '-' and '_'",
              column, name);
}

/* ---------------------------------------------------------------- names */

static void add_name(struct lex *lex, const struct conf_token *token)
{
    const struct bracket *in = &lex->stack[lex->depth - 1];
    if (in->close != '}' || lex->name_count == NAMES_MAX)
        return;
    if (lex->name_count == lex->name_capacity) {
        uint32_t capacity = lex->name_capacity == 0 ? 256 : 2 * lex->name_capacity;
        struct name *names = realloc(lex->names, capacity * sizeof(*names));
        if (names == NULL)
            return; /* what comes later is not compared */
        lex->names = names;
        lex->name_capacity = capacity;
    }
    lex->names[lex->name_count++] =
        (struct name){in->group, in->owner, token->text, token->size, token->line};
}

static bool is_same(const struct name *x, const struct name *y)
{
    return x->group == y->group && x->size == y->size && memcmp(x->text, y->text, x->size) == 0;
}

static uint32_t hash_of(const struct name *name)
{
    uint32_t hash = name->group * 0x9e3779b1U;
    for (size_t i = 0; i < name->size; i++)
        hash = (hash ^ (unsigned char)name->text[i]) * 0x01000193U;
    return hash ^ hash >> 15;
}

static void path_of(const struct lex *lex, const struct name *name, char path[CONF_PATH_SIZE])
{
    path[0] = '\0';
    if (name->owner != NO_OWNER)
        path_of(lex, &lex->names[name->owner], path);
    size_t used = strlen(path);
    text_format(path + used, CONF_PATH_SIZE - used, "%s%.*s", used == 0 ? "" : ".", (int)name->size,
                name->text);
}

/* By a table with open addressing, at most half full: there may be a million. */
static void find_duplicates(struct lex *lex)
{
    uint32_t mask = 15;
    while (mask < 2 * lex->name_count)
        mask = 2 * mask + 1;
    const struct name **table = calloc((size_t)mask + 1, sizeof(*table));
    if (table == NULL)
        return;
    for (uint32_t i = 0; i < lex->name_count; i++) {
        const struct name *name = &lex->names[i];
        uint32_t at = hash_of(name) & mask;
        while (table[at] != NULL && !is_same(table[at], name))
            at = (at + 1) & mask;
        if (table[at] != NULL) {
            char path[CONF_PATH_SIZE];
            path_of(lex, name, path);
            found(lex, name->line, "%s: is already set in line %u; merge the two, or remove one",
                  path, table[at]->line);
        } else {
            table[at] = name;
        }
    }
    free(table);
}

/* ---------------------------------------------------------------- brackets */

static void open_bracket(struct lex *lex, const struct conf_token *token, char close)
{
    const struct bracket *in = &lex->stack[lex->depth - 1];
    uint32_t owner = in->owner;
    if (lex->name_count > 0 && lex->names[lex->name_count - 1].group == in->group)
        owner = lex->name_count - 1;
    if (lex->depth > CONF_DEPTH_MAX) {
        found(lex, token->line, "more than %d nested brackets", CONF_DEPTH_MAX);
        lex->is_too_deep = true;
        return;
    }
    lex->stack[lex->depth++] = (struct bracket){close, token->line, ++lex->groups, owner};
}

static char opening(char close)
{
    return close == '}' ? '{' : close == ']' ? '[' : '(';
}

static void close_bracket(struct lex *lex, const struct conf_token *token, char close)
{
    const struct bracket *in = &lex->stack[lex->depth - 1];
    if (lex->depth == 1)
        found(lex, token->line, "'%c' closes nothing", close);
    else if (in->close != close)
        found(lex, token->line, "'%c' cannot close the '%c' of line %u", close, opening(in->close),
              in->line);
    else if (close != '}' && is_mark(&lex->before, ','))
        found(lex, lex->before.line, "there must be no ',' before '%c'; remove it", close);
    if (lex->depth > 1)
        lex->depth--;
}

static void look_at_mark(struct lex *lex, const struct conf_token *token)
{
    char c = *token->text;
    if (c == '=' || c == ':') {
        if (lex->before.kind == CONF_TOKEN_WORD)
            add_name(lex, &lex->before);
    } else if (c == '{' || c == '[' || c == '(') {
        open_bracket(lex, token, c == '{' ? '}' : c == '[' ? ']' : ')');
    } else if (c == '}' || c == ']' || c == ')') {
        close_bracket(lex, token, c);
    } else if (c == ';' && is_mark(&lex->before, ';')) {
        found(lex, token->line, "this ';' is not needed; remove it");
    } else if (c == '@') {
        lex->is_include = true;
        found(lex, token->line,
              "'@include' is not supported; write: include = [ \"conf.d/*.conf\" ];");
    } else if ((unsigned char)c >= 0x80) {
        find_character(lex, token->text, token->line);
    }
}

/* ---------------------------------------------------------------- words and numbers */

static bool is_value_expected(const struct lex *lex)
{
    const struct bracket *in = &lex->stack[lex->depth - 1];
    if (is_mark(&lex->before, '=') || is_mark(&lex->before, ':'))
        return true;
    return in->close != '}' && lex->before.kind == CONF_TOKEN_MARK;
}

static void look_at_word(struct lex *lex, const struct conf_token *token)
{
    char quote[CONF_QUOTE_SIZE];
    bool is_truth = conf_token_is_truth(token);
    text_format(quote, 64, "%.*s", (int)token->size, token->text);
    if (is_value_expected(lex)) {
        if (!is_truth)
            found(lex, token->line, "text is written in quotes: \"%s\"", quote);
    } else if (is_truth) {
        found(lex, token->line, "'%s' is a value and cannot be a name", quote);
    } else if (*token->text == '_') {
        found(lex, token->line, "'%s': a name begins with a letter", quote);
    } else if (memchr(token->text, '*', token->size) != NULL) {
        found(lex, token->line, "'%s': a name cannot have a '*'", quote);
    }
}

static bool has_only(const char *text, const char *allowed)
{
    return *text != '\0' && text[strspn(text, allowed)] == '\0';
}

static bool is_hexadecimal(const char *text)
{
    return text_starts_with(text, "0x") || text_starts_with(text, "0X");
}

/* What is a number, without its suffix L or LL in `text`. */
static bool is_number(const char *text)
{
    char *end;
    if (is_hexadecimal(text))
        return has_only(text + 2, "0123456789abcdefABCDEF");
    if (!has_only(text, "0123456789.eE+-"))
        return false;
    strtod(text, &end);
    return end != text && *end == '\0';
}

static void look_at_number(struct lex *lex, const struct conf_token *token)
{
    char text[64], digits[64];
    text_format(text, sizeof(text), "%.*s", (int)token->size, token->text);
    text_copy(digits, sizeof(digits), text);
    size_t size = strlen(digits);
    while (size > 1 && digits[size - 1] == 'L' && strlen(text) - size < 2)
        digits[--size] = '\0';
    bool is_long = size < strlen(text);
    if (lex->stack[lex->depth - 1].close == '}' && !is_value_expected(lex)) {
        found(lex, token->line, "'%s': a name begins with a letter", text);
    } else if (!is_number(digits)) {
        found(lex, token->line, "'%s' is not a number; text is written in quotes: \"%s\"", text,
              text);
    } else if (is_hexadecimal(digits) || strpbrk(digits, ".eE") == NULL) {
        const char *start = digits + strspn(digits, "+-");
        unsigned long long number = strtoull(start, NULL, is_hexadecimal(digits) ? 16 : 10);
        long long max = is_long ? INT64_MAX : INT_MAX;
        if (number > (unsigned long long)max)
            found(lex, token->line, "%s: the largest number is %lld", text, max);
    }
}

static uint32_t line_at(const struct conf_token *token, const char *at)
{
    uint32_t line = token->line;
    for (const char *c = token->text; c < at; c++)
        line += *c == '\n';
    return line;
}

static void look_at_string(struct lex *lex, const struct conf_token *token)
{
    const char *flaw = charset_find_flaw(token->text, token->size);
    bool is_told = lex->is_include; /* this is its file */
    lex->is_include = false;
    if (flaw != NULL)
        find_character(lex, flaw, line_at(token, flaw));
    if (lex->before.kind != CONF_TOKEN_STRING && !is_value_expected(lex) && !is_told)
        found(lex, token->line,
              "this text belongs to no setting; is a '=' or ',' missing? Names have no quotes");
    for (size_t i = 0; i + 3 < token->size; i++) {
        if (token->text[i] != '\\')
            continue;
        if ((token->text[i + 1] == 'x' || token->text[i + 1] == 'X') && token->text[i + 2] == '0' &&
            token->text[i + 3] == '0')
            found(lex, token->line, "there is no '\\x00' in a string");
        i++;
    }
}

static void look_at_tokens(struct lex *lex, struct conf_tokens *tokens)
{
    lex->stack[lex->depth++] = (struct bracket){'}', 1, 0, NO_OWNER};
    lex->before = (struct conf_token){.kind = CONF_TOKEN_MARK, .text = "{", .size = 1, .line = 1};
    for (;;) {
        struct conf_token token = conf_tokens_next(tokens);
        if (token.kind == CONF_TOKEN_END || lex->is_too_deep)
            break;
        if (token.kind == CONF_TOKEN_MARK)
            look_at_mark(lex, &token);
        else if (token.kind == CONF_TOKEN_WORD)
            look_at_word(lex, &token);
        else if (token.kind == CONF_TOKEN_NUMBER)
            look_at_number(lex, &token);
        else
            look_at_string(lex, &token);
        lex->before = token;
    }
    for (uint32_t i = 1; i < lex->depth && !lex->is_too_deep; i++)
        found(lex, lex->stack[i].line, "the '%c' opened here is not closed",
              opening(lex->stack[i].close));
}

bool conf_lex(struct conf_issues *issues, const struct conf_file *file, const char *text,
              size_t size, uint32_t *long_string_line)
{
    struct lex lex = {
        .issues = issues, .file = file, .text = text, .end = text + size, .is_ok = true};
    struct conf_tokens tokens;
    *long_string_line = 0;
    find_bytes(&lex, text, size);
    conf_tokens_init(&tokens, text, size);
    if (lex.is_ok)
        find_unclosed(&lex, tokens);
    if (!lex.is_ok)
        return false;
    look_at_tokens(&lex, &tokens);
    find_duplicates(&lex);
    free(lex.names);
    if (!lex.is_ok && tokens.long_string_line != 0)
        found(&lex, tokens.long_string_line,
              "the string opened here continues in the next line; is its closing quote missing?");
    *long_string_line = tokens.long_string_line;
    return lex.is_ok;
}
