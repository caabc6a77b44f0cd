/* Why controllers cannot log in to nodes. Each controller reports its reason in a fact, but the
 * replicated state keeps only the leader's; the others are remembered here. */
#ifndef STATUS_VIEW_SSH_ERRORS_H
#define STATUS_VIEW_SSH_ERRORS_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { SSH_ERRORS_MAX = 1024 }; /* further ones are not remembered */

struct ssh_errors { /* all zero: none */
    struct ssh_error {
        char node[NAME_SIZE];
        uint32_t seat;
        char text[TEXT_SIZE];
    } *list;
    uint32_t count;
};

void ssh_errors_close(struct ssh_errors *errors);
void ssh_errors_note(struct ssh_errors *errors, const Ephor__Reach *reach);

/* NULL: not known. */
const char *ssh_errors_find(const struct ssh_errors *errors, const char *node, uint32_t seat);

#endif
