/* Files and programs of this machine, for the commands that set a controller up. */
#ifndef CTL_SETUP_SYSTEM_H
#define CTL_SETUP_SYSTEM_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"

#include <limits.h>

enum system_output { SYSTEM_LOUD, SYSTEM_QUIET }; /* quiet: only its standard error is shown */

/* Run a program from PATH on this terminal, and wait. Its exit status; -1: the error was printed.
 */
int system_run(const char *const *argv, enum system_output output);

/* A file's bytes as they are, or decoded to UTF-8. Close the buffer in any case. */
int system_read_bytes(const char *path, struct buf *bytes, struct errbuf *e);
int system_read_text(const char *path, struct buf *text, struct errbuf *e);
void system_close_text(struct buf *text); /* wipes it: it may be a key */

/* Replace the content of a file at once. Its owner, its mode and a symbolic link to it stay. */
int system_replace(const char *path, const struct buf *bytes, struct errbuf *e);

/* The path of `name` in the directory that contains `other`. */
const char *system_sibling(char path[PATH_MAX], const char *other, const char *name);

#endif
