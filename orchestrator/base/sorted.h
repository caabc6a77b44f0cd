/* Arrays that are kept in order while elements are inserted, for which bsearch is not enough. */
#ifndef BASE_SORTED_H
#define BASE_SORTED_H

#include <stdbool.h>
#include <stddef.h>

/* Sets `place` to where the key is or would be inserted, and returns whether it is there. The other
 * arguments are those of bsearch. */
static inline bool sorted_find(const void *key, const void *list, size_t count, size_t size,
                               int (*compare)(const void *key, const void *element), size_t *place)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare(key, (const char *)list + middle * size) > 0)
            low = middle + 1;
        else
            high = middle;
    }
    *place = low;
    return low < count && compare(key, (const char *)list + low * size) == 0;
}

#endif
