/* Files and programs of this machine, for the commands that set a controller up. */
#ifndef CTL_SETUP_SYSTEM_H
#define CTL_SETUP_SYSTEM_H

#include "orchestrator/base/file.h"

#include <limits.h>

enum system_output { SYSTEM_LOUD, SYSTEM_QUIET }; /* quiet: only its standard error is shown */

/* Run a program from PATH on this terminal, and wait. Its exit status; -1: the error was printed.
 */
int system_run(const char *const *argv, enum system_output output);

/* These kinds are for files that ephorctl copies or edits. */
extern const struct file_kind system_bytes, system_text;

/* Replace the content of a file at once. Its owner, its mode and a symbolic link to it stay. */
int system_replace(const char *path, const struct buf *bytes, struct errbuf *e);

/* Makes a file that does not exist yet, with this very mode, and the directories that it needs. */
int system_create(const char *path, mode_t mode, const struct buf *bytes, struct errbuf *e);

/* The path of `name` in the directory that contains `other`. */
const char *system_sibling(char path[PATH_MAX], const char *other, const char *name);

#endif
