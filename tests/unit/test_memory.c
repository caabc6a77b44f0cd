/* Free memory goes back to the system, whatever else comes and goes meanwhile. */
#include "orchestrator/sys/process/memory.h"
#include "tests/harness/harness.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LARGE = 8 << 20, SMALL = 4000, SMALLS = 1000, MUCH = SMALL * SMALLS / 2 };

static size_t resident(void)
{
    unsigned long all, pages = 0;
    FILE *f = fopen("/proc/self/statm", "r");
    ck_assert_ptr_nonnull(f);
    ck_assert_int_eq(fscanf(f, "%lu %lu", &all, &pages), 2);
    fclose(f);
    return pages * (size_t)sysconf(_SC_PAGESIZE);
}

static void *filled(size_t size)
{
    void *block = malloc(size);
    ck_assert_ptr_nonnull(block);
    return memset(block, 1, size);
}

/* Small blocks are needed for a moment; something stays behind them. */
static void *use_for_a_moment(void)
{
    void *blocks[SMALLS];
    for (int i = 0; i < SMALLS; i++)
        blocks[i] = filled(SMALL);
    void *stays = filled(SMALL);
    for (int i = 0; i < SMALLS; i++)
        free(blocks[i]);
    return stays;
}

TEST(free_memory_goes_back)
{
    struct memory memory = {0};
    memory_tidy(&memory);
    size_t before = resident();
    for (int i = 0; i < 3; i++) { /* it is the same memory each time */
        void *stays = use_for_a_moment();
        ck_assert_uint_gt(resident(), before + MUCH);
        memory_tidy(&memory);
        ck_assert_uint_lt(resident(), before + MUCH);
        free(stays);
    }
}

TEST(what_ends_meanwhile_hides_nothing)
{
    struct memory memory = {0};
    size_t before = resident();
    void *large = filled(LARGE);
    memory_tidy(&memory);
    void *stays = use_for_a_moment();
    free(large);
    memory_tidy(&memory);
    ck_assert_uint_lt(resident(), before + MUCH);
    free(stays);
}

static bool prepare_suite(void)
{
    memory_init();
    void *volatile first = malloc(1);
    free(first);
    return need_that(mallinfo2().arena != 0, "the heap of glibc, which a sanitizer replaces");
}

SUITE(.prepare = prepare_suite);
