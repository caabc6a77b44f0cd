/* What libssh2 keeps for one session. A node decides how much that is, since packets that nobody
 * asks for wait as long as the session lives: beyond a limit the session gets no more. */
#ifndef SYS_SSH_SSH_MEMORY_H
#define SYS_SSH_SSH_MEMORY_H

#include "orchestrator/base/buf.h"

#include <libssh2.h>
#include <stdbool.h>
#include <stddef.h>

enum { SSH_MEMORY_MAX = 32 << 20 }; /* all channels with full windows need 18 MB */

enum { SSH_BANNER_SIZE = 200 };

struct ssh_memory {
    size_t size;
    bool is_full;    /* something was refused: end the session */
    bool is_drained; /* The socket was empty, and is not read until the owner clears this. */
    char *
        banner; /* If it is set, it gets the last banner that is freed, in SSH_BANNER_SIZE bytes. */
    struct buf hello; /* what the server says, as long as there is room; close it */
};

/* A session that does not block and takes from memory, which has to live as long. NULL: no memory.
 */
LIBSSH2_SESSION *ssh_memory_session(struct ssh_memory *memory);

#endif
