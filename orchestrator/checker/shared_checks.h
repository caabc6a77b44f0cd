/* The checks of a policy, each unpacked once for all that ask the same question: thousands differ
 * only in their identity and in the member that they are about. */
#ifndef CHECKER_SHARED_CHECKS_H
#define CHECKER_SHARED_CHECKS_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

struct questions;

/* Unchanged checks are borrowed from the previous table, which may be NULL. Returns NULL if there
 * is no memory. */
struct questions *shared_checks_new(struct questions *previous);

/* Frees the previous table, except for what this one has borrowed. */
void shared_checks_take_over(struct questions *questions);

void shared_checks_free(struct questions *questions); /* NULL is fine; and all that it gave */

/* What a packed check asks: without identity and target. Its bytes stay where they are for as long
 * as others are taken. NULL: out of memory, or it cannot be read.
 */
const Ephor__Check *shared_checks_find_or_add(struct questions *questions,
                                              const ProtobufCBinaryData *check);

#endif
