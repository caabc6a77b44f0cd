/* The first block is small. The others are mapped with all their pages, which costs less than a
 * page fault for each: a large configuration is mostly the price of its memory. */
#include "orchestrator/base/arena.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

enum { FIRST_SIZE = 32 << 10, MAPPED_SIZE = 512 << 10, ALIGNMENT = 8 };

struct arena_block {
    struct arena_block *next;
    size_t size, used;
    _Alignas(ALIGNMENT) unsigned char data[];
};

static bool is_mapped(size_t size)
{
    return size > FIRST_SIZE;
}

static void *map(size_t size)
{
    void *pages =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
    return pages == MAP_FAILED ? NULL : pages;
}

/* All zero. */
static struct arena_block *new_block(size_t size)
{
    size_t whole = sizeof(struct arena_block) + size;
    struct arena_block *block = is_mapped(size) ? map(whole) : calloc(1, whole);
    if (block != NULL)
        block->size = size;
    return block;
}

void *arena_take(struct arena *arena, size_t size)
{
    struct arena_block *block = arena->blocks;
    if (size > SIZE_MAX / 2)
        return NULL;
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (block == NULL || block->size - block->used < size) {
        size_t least = block == NULL ? FIRST_SIZE : MAPPED_SIZE;
        block = new_block(size > least ? size : least);
        if (block == NULL)
            return NULL;
        block->next = arena->blocks;
        arena->blocks = block;
    }
    void *memory = block->data + block->used;
    block->used += size;
    return memory;
}

void arena_close(struct arena *arena)
{
    while (arena->blocks != NULL) {
        struct arena_block *next = arena->blocks->next;
        if (is_mapped(arena->blocks->size))
            munmap(arena->blocks, sizeof(*next) + arena->blocks->size);
        else
            free(arena->blocks);
        arena->blocks = next;
    }
}
