/* A file of tokens, and the ephord that reads it. These functions print their errors. */
#ifndef CTL_TOKENS_TOKEN_FILE_H
#define CTL_TOKENS_TOKEN_FILE_H

#include "orchestrator/ctl/ctl.h"

#include <limits.h>

enum { TOKEN_WAIT_MS = 20000 };

struct token_file {
    struct ctl ctl; /* with the path of the configuration */
    char config[PATH_MAX], path[PATH_MAX];
    const char *name;  /* The daemon is asked only about this name or id; NULL: about all. */
    struct conf *conf; /* NULL: --out or the daemon has named the file. */
    json_t *daemon;    /* its last answer; NULL: see e */
    bool is_stopped;   /* No daemon listens. */
    struct errbuf e;
};

/* Takes the file of --out, of --config, of the daemon, or of the usual configuration. */
int token_file_open(struct token_file *file, const struct ctl *ctl, const char *name);
int token_file_load_config(struct token_file *file);
void token_file_close(struct token_file *file);

void token_file_ask(struct token_file *file); /* It silently renews file->daemon. */
bool token_file_is_used(const struct token_file *file);
bool token_file_is_shared(const struct token_file *file); /* Its tokens work on all controllers. */
bool token_file_is_read(const struct token_file *file);   /* in its present state */
int token_file_await_reading(struct token_file *file);

/* Keeps other commands from changing the file, and creates it if necessary. Returns a descriptor
 * with these flags of open(), which holds the lock until it is closed, or -1. */
int token_file_lock(const char *path, int flags);

/* Returns the tokens with this name or id, or all for NULL, and appends the other lines to `others`
 * unless that is NULL. Returns NULL after an error. */
json_t *token_file_select(const char *path, const char *name, struct buf *others);

int revoke_tokens(const struct ctl *ctl);

#endif
