/* The states that a search has met, as hashes of 128 bits. The table holds the hashes themselves
 * and grows with them, so that a lookup misses the cache once and a small search stays small. */
#ifndef TESTS_EXPLORER_STATE_SET_H
#define TESTS_EXPLORER_STATE_SET_H

#include <stdbool.h>
#include <stddef.h>

struct state_set { /* It is empty if all is zero. */
    struct state_hash *slots;
    size_t count, capacity;
};

/* Returns whether the state is new. */
bool state_set_add(struct state_set *set, const void *state, size_t size);

void state_set_free(struct state_set *set);

#endif
