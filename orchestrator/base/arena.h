/* Memory for many small things that go at once: they stand one behind the other, are never freed
 * one by one, and leave no holes between what stays. */
#ifndef BASE_ARENA_H
#define BASE_ARENA_H

#include <stddef.h>

struct arena { /* all zero: an empty one */
    struct arena_block *blocks;
};

/* All zero, aligned for pointers and 64-bit numbers. NULL: out of memory. */
void *arena_take(struct arena *arena, size_t size);

void arena_close(struct arena *arena); /* leaves an empty one */

#endif
