/* One run of replication.verify. It uses the channel of remote checks, so that gates of earlier
 * versions can allow it with a line "check". */
#ifndef ACTOR_VERIFY_H
#define ACTOR_VERIFY_H

#include <stddef.h>

struct actor_node;
struct verify;

/* Returns NULL if the member's service has no such command. The run points into the active policy,
 * so end it before that is replaced. */
struct verify *verify_begin(struct actor_node *node, size_t member);

/* Returns NULL while it runs, "" if it has passed, and otherwise the worst finding. */
const char *verify_result(const struct verify *verify);

void verify_end(struct verify *verify); /* accepts NULL */

#endif
