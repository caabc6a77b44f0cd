/* Files of this machine that only one process gets: the actor SSH keys and what else the policy
 * names for it, the checkers the passwords of their checks, the status process what it needs to
 * tell people. */
#ifndef SUPERVISOR_SECRETS_H
#define SUPERVISOR_SECRETS_H

#include "orchestrator/config/config.h"

/* What configurations of before named. The policy in force may still be one of theirs: after a
 * rollback, or when the file's own was refused. Zeroed at first. */
struct secrets_past {
    struct secrets_path {
        Ephor__Role role;
        char *path;
    } *paths;
    size_t count;
};
void secrets_keep(struct secrets_past *past, const struct conf *conf);
void secrets_past_close(struct secrets_past *past);

/* Read them into the setup; one that cannot be read is told in the log, and empty. */
void secrets_read(const struct conf *conf, const struct secrets_past *past, Ephor__Role role,
                  Ephor__Setup *setup);

/* Only the SSH keys and known hosts. */
void secrets_read_ssh(const struct conf_local *local, Ephor__Setup *setup);

/* Wipe and free what secrets_read put there. */
void secrets_free(Ephor__Setup *setup);

/* Can the SSH keys of this configuration log in? Says on standard error which cannot. */
bool secrets_check_keys(const struct conf_local *local);

/* ---- parts of it, for secrets_http.c */

/* A file into fresh memory (free it); NULL (and a log line) if it cannot be read. A NUL is behind
 * it. */
uint8_t *secrets_read_file(const char *path, size_t *size);
void secrets_wipe(ProtobufCBinaryData *bytes); /* and free */

/* The tokens, and for who serves what TLS takes; never NULL. */
Ephor__HttpAccess *secrets_read_http(const struct conf_local *local, bool serves);
void secrets_free_http(Ephor__HttpAccess *http); /* NULL is fine */

#endif
