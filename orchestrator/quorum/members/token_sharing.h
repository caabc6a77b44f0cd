/* Makes a token of one controller work on all. This proposes the tokens of the own file, and writes
 * those of the others to SHARED_TOKENS_FILE, from where the supervisor hands them to all processes.
 * So they also work after a start without a quorum. */
#ifndef QUORUM_MEMBERS_TOKEN_SHARING_H
#define QUORUM_MEMBERS_TOKEN_SHARING_H

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct token_sharing {
    bool is_compared; /* The own tokens have not changed since they were compared with the log. */
    bool is_proposed, is_saved, has_failed;
    uint64_t changes; /* of the machine's lists, at the last look */
};

/* Call this every second, and when the own tokens have changed. */
void token_sharing_work(struct quorum *q);

#endif
