/* What a new controller needs besides its certificates. It follows in the bundle as comments, which
 * earlier versions skip. The lines "# file NAME MODE HEX" have the SSH key, known_hosts and the key
 * of logins. The last line, "# files HEX", is a compressed FileSet with the configuration and the
 * files that it names. A bundle can write only below the directory of the configuration. */
#ifndef CTL_SETUP_BUNDLE_FILES_H
#define CTL_SETUP_BUNDLE_FILES_H

#include "orchestrator/ctl/ctl.h"

enum { BUNDLE_SIZE_MAX = 32 << 20 };

/* Append those of the running controller; print on standard error what has to be copied by hand. */
void bundle_files_pack(const struct ctl *ctl, struct buf *bundle);

/* Ends the bundle before its FileSet, which can be large, and returns that. NULL: It has none. */
char *bundle_files_detach(char *bundle);

/* Write those that are missing, next to the configuration. False: the error was printed. */
bool bundle_files_unpack(const char *bundle, const char *set, const char *config);

#endif
