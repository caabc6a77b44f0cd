/* Tokens: what programs of people show to the API. A file has a line for each: name, role, the
 * SHA-256 of the token, and the last day on which it holds, if there is one. The token itself is
 * in no file of ours. A line that begins with "#revoked " revokes its token in the whole cluster;
 * earlier versions take it for a comment. */
#ifndef SYS_TOKEN_H
#define SYS_TOKEN_H

#include "orchestrator/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    TOKEN_TEXT_SIZE = 72, /* "ephor_" and 64 hexadecimal digits, with room for the end */
    TOKEN_HASH_SIZE = 32,
    TOKEN_NAME_SIZE = 48,
    TOKEN_LINE_SIZE = 192,
    TOKENS_MAX = 20000, /* Each node may have its own for passive results. */
};

enum token_role { TOKEN_READ, TOKEN_OPERATE, TOKEN_ADMIN, TOKEN_ROLES };

struct token {
    char name[TOKEN_NAME_SIZE];
    enum token_role role;
    uint8_t hash[TOKEN_HASH_SIZE];
    int64_t until_wall_s; /* it holds before this moment; 0: for ever */
    bool is_revoked;
    bool is_shared; /* It is in the file of another controller. */
};

struct token_texts {
    char id[9], key[17];
    char last_day[32]; /* "": It does not expire. */
};

/* The cluster knows a token by the first 63 bits of its hash. The last bit of a key is always set,
 * so that the zeros of a damaged file are no key. */
uint64_t token_key(const struct token *token);
void token_set_key(struct token *token, uint64_t key);

struct token_texts token_describe(const struct token *token);
bool token_is_named(const struct token *token, const char *name_or_id);

/* Returns "valid", "expired" or "revoked here". */
const char *token_state(const struct token *token, int64_t wall_ms);

const char *token_role_name(enum token_role role);
bool token_role_parse(const char *text, enum token_role *role);

/* A new one from 32 random bytes: the text, and its hash in *token. */
int token_make(char text[TOKEN_TEXT_SIZE], struct token *token, struct errbuf *e);

void token_hash(const char *text, uint8_t hash[TOKEN_HASH_SIZE]);

/* In a time that does not say how much of it is the same. */
bool token_is(const struct token *token, const uint8_t hash[TOKEN_HASH_SIZE]);

/* What the header Authorization shows: "Bearer TOKEN", or with takes_password also the password of
 * "Basic", as browsers send it. False: none. */
bool token_from_header(const char *header, bool takes_password, char text[TOKEN_TEXT_SIZE]);

/* A line of the file, with or without its end. ERR_NOT_FOUND: there is none on it, it is empty or a
 * comment (#); ERR_INVALID: see e. */
int token_read_line(const char *line, struct token *token, struct errbuf *e);

/* Without a line end. */
void token_write_line(const struct token *token, char line[TOKEN_LINE_SIZE]);

#endif
