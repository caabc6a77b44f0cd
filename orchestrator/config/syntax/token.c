/* The words of a configuration file. */
#include "orchestrator/config/syntax/token.h"

#include "orchestrator/base/charset.h"

#include <string.h>

void conf_tokens_init(struct conf_tokens *tokens, const char *text, size_t size)
{
    *tokens = (struct conf_tokens){.at = text, .end = text + size, .line = 1};
}

/* What a byte can be, as bits: each one of a file is asked. */
enum { WHITE = 1, LETTER = 2, DIGIT = 4, DASH = 8 };

static const unsigned char classes[256] = {
    [' '] = WHITE,  ['\t' ... '\r'] = WHITE, ['a' ... 'z'] = LETTER, ['A' ... 'Z'] = LETTER,
    ['*'] = LETTER, ['_'] = LETTER,          ['0' ... '9'] = DIGIT,  ['-'] = DASH,
};

static bool is(char c, unsigned class)
{
    return (classes[(unsigned char)c] & class) != 0;
}

static bool is_at(const struct conf_tokens *t, const char *what)
{
    size_t size = strlen(what);
    return (size_t)(t->end - t->at) >= size && memcmp(t->at, what, size) == 0;
}

static void step(struct conf_tokens *t)
{
    if (*t->at == '\n')
        t->line++;
    t->at++;
}

/* Over one block comment; false if it is not closed. */
static bool skip_block(struct conf_tokens *t)
{
    t->at += 2;
    while (t->at < t->end && !is_at(t, "*/"))
        step(t);
    if (t->at == t->end)
        return false;
    t->at += 2;
    return true;
}

/* Over white space and comments; false if a comment is not closed. open gets where it begins. */
static bool skip_blank(struct conf_tokens *t, struct conf_token *open)
{
    while (t->at < t->end) {
        if (is(*t->at, WHITE)) {
            step(t);
        } else if (*t->at == '#' || (*t->at == '/' && is_at(t, "//"))) {
            while (t->at < t->end && *t->at != '\n')
                t->at++;
        } else if (*t->at == '/' && is_at(t, "/*")) {
            *open = (struct conf_token){CONF_TOKEN_OPEN_COMMENT, t->at, 2, t->line};
            if (!skip_block(t))
                return false;
        } else {
            size_t size =
                (unsigned char)*t->at < 0x80 ? 0 : charset_blank(t->at, (size_t)(t->end - t->at));
            if (size == 0)
                break;
            t->blank_line = t->blank == NULL ? t->line : t->blank_line;
            t->blank = t->blank == NULL ? t->at : t->blank;
            t->at += size;
        }
    }
    return true;
}

static struct conf_token read_string(struct conf_tokens *t)
{
    struct conf_token token = {CONF_TOKEN_STRING, t->at, 0, t->line};
    t->at++;
    while (t->at < t->end && *t->at != '"') {
        if (*t->at == '\\' && t->end - t->at > 1)
            t->at++;
        step(t);
    }
    if (t->at == t->end) {
        token.kind = CONF_TOKEN_OPEN_STRING;
        return token;
    }
    t->at++;
    token.size = (size_t)(t->at - token.text);
    if (t->line != token.line && t->long_string_line == 0)
        t->long_string_line = token.line;
    return token;
}

static bool is_number_start(const struct conf_tokens *t)
{
    char c = *t->at;
    char next = t->end - t->at > 1 ? t->at[1] : '\0';
    return is(c, DIGIT) || ((c == '-' || c == '+' || c == '.') && (is(next, DIGIT) || next == '.'));
}

/* No value is followed by these, so the token before them is a name. */
static bool is_before_value(const struct conf_tokens *t)
{
    const char *at = t->at;
    while (at < t->end && is(*at, WHITE))
        at++;
    return at < t->end && (*at == ':' || *at == '=');
}

struct conf_token conf_tokens_next(struct conf_tokens *t)
{
    struct conf_token open;
    if (!skip_blank(t, &open))
        return open;
    struct conf_token token = {CONF_TOKEN_END, t->at, 0, t->line};
    if (t->at == t->end)
        return token;
    if (*t->at == '"')
        return read_string(t);
    if (is(*t->at, LETTER)) {
        const char *at = t->at;
        while (at < t->end && (is(*at, LETTER | DIGIT | DASH) || *at == '.'))
            at++;
        t->at = at;
        token.kind = CONF_TOKEN_WORD;
    } else if (is_number_start(t)) {
        while (t->at < t->end &&
               (is(*t->at, LETTER | DIGIT | DASH) || *t->at == '.' || *t->at == '+'))
            t->at++;
        token.kind =
            is(*token.text, DIGIT) && is_before_value(t) ? CONF_TOKEN_WORD : CONF_TOKEN_NUMBER;
    } else {
        token.kind = CONF_TOKEN_MARK;
        t->at++;
    }
    token.size = (size_t)(t->at - token.text);
    return token;
}

bool conf_token_is_truth(const struct conf_token *token)
{
    return (token->size == 4 && strncasecmp(token->text, "true", 4) == 0) ||
           (token->size == 5 && strncasecmp(token->text, "false", 5) == 0);
}
