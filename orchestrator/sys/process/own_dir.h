/* A directory that root makes for another user, in one that may belong to somebody who means harm.
 */
#ifndef SYS_PROCESS_OWN_DIR_H
#define SYS_PROCESS_OWN_DIR_H

#include "orchestrator/base/err.h"

#include <sys/types.h>

/* Open it; made with that mode if only the last part is missing. Links are followed where root
 * alone could have made them. Returns a descriptor, or an error: see e. */
int own_dir_open(const char *path, mode_t mode, struct errbuf *e);

/* Gives the directory to that user, with the files of its previous owner and with all databases,
 * which root may have copied there. Returns 0 or an error. */
int own_dir_give(int dir_fd, uid_t uid, gid_t gid);

#endif
