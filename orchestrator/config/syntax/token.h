/* The words of a configuration file, split as libconfig does, each with its line. In addition, a
 * name can have dots and begin with a digit, as host names do. */
#ifndef CONFIG_SYNTAX_TOKEN_H
#define CONFIG_SYNTAX_TOKEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum conf_token_kind {
    CONF_TOKEN_END,
    CONF_TOKEN_MARK, /* one character: = : ; , { } [ ] ( ) and anything strange */
    CONF_TOKEN_WORD,
    CONF_TOKEN_NUMBER, /* begins like one */
    CONF_TOKEN_STRING, /* with its quotes */
    CONF_TOKEN_OPEN_STRING,
    CONF_TOKEN_OPEN_COMMENT,
};

struct conf_token {
    enum conf_token_kind kind;
    const char *text;
    size_t size;
    uint32_t line; /* of its first byte */
};

struct conf_tokens {
    const char *at, *end;
    uint32_t line;
    const char *blank; /* the first one that is no plain blank; NULL: there is none */
    uint32_t blank_line;
    uint32_t long_string_line; /* the first string that goes over several lines, 0 = none */
};

void conf_tokens_init(struct conf_tokens *tokens, const char *text, size_t size);

/* After an open string or comment there is only the end. */
struct conf_token conf_tokens_next(struct conf_tokens *tokens);

/* "true" or "false" in any case: a value, and no name. */
bool conf_token_is_truth(const struct conf_token *token);

#endif
