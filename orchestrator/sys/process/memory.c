#include "orchestrator/sys/process/memory.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

enum {
    LARGE_SIZE = 128 << 10, /* a block of its own, which goes back at once when it is freed */
    UNUSED_MAX = 64 << 10,  /* not worth while to look through all of it */
    PAGES_AT_ONCE = 4096,
};

void memory_init(void)
{
    mallopt(M_MMAP_THRESHOLD, LARGE_SIZE); /* else it grows with what is freed */
    mallopt(M_ARENA_MAX, 1);               /* the pool's threads hardly ever allocate */
    /* Else one byte that is written takes two MiB, and large states are mostly untouched. */
    prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
}

/* How many of these pages take memory. */
static size_t count_resident(char *begin, size_t pages, size_t page_size)
{
    unsigned char is_resident[PAGES_AT_ONCE];
    size_t count = 0;
    for (size_t first = 0; first < pages; first += PAGES_AT_ONCE) {
        size_t some = pages - first < PAGES_AT_ONCE ? pages - first : PAGES_AT_ONCE;
        if (mincore(begin + first * page_size, some * page_size, is_resident) != 0)
            return 0;
        for (size_t i = 0; i < some; i++)
            count += is_resident[i] & 1;
    }
    return count;
}

/* Of the heap: memory that nobody uses. What was given back to the system counts as free for libc
 * ever after, and may have been used and freed again: only the system knows. */
static size_t unused_bytes(void)
{
    struct mallinfo2 heap = mallinfo2();
    size_t page_size = (size_t)sysconf(_SC_PAGESIZE), pages = heap.arena / page_size;
    char *end = sbrk(0);
    end -= (uintptr_t)end % page_size;
    size_t resident = count_resident(end - pages * page_size, pages, page_size) * page_size;
    return resident > heap.uordblks ? resident - heap.uordblks : 0;
}

/* Some of it stays unused for ever, between what is in use. */
void memory_tidy(struct memory *memory)
{
    size_t unused = unused_bytes();
    if (unused > memory->unused + UNUSED_MAX) {
        malloc_trim(0);
        memory->unused = unused_bytes();
    } else if (unused < memory->unused) {
        memory->unused = unused;
    }
}
