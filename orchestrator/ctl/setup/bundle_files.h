/* What a new controller needs besides its certificates: the configuration, the SSH key and
 * known_hosts. They follow in its bundle as comments, "# file NAME MODE HEX", which earlier
 * versions skip. Only these three names exist, so a bundle cannot write anywhere else. */
#ifndef CTL_SETUP_BUNDLE_FILES_H
#define CTL_SETUP_BUNDLE_FILES_H

#include "orchestrator/ctl/ctl.h"

/* Append those of the running controller; print on standard error what has to be copied by hand. */
void bundle_files_pack(const struct ctl *ctl, struct buf *bundle);

/* Write those that are missing, next to the configuration. False: the error was printed. */
bool bundle_files_unpack(const char *bundle, const char *config);

#endif
