/* Linked into a program that choose_sample.py compiles with -fsanitize-coverage=trace-pc and at a
 * fixed address. At the exit, it prints the address of each block that was executed. */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum { ADDRESS_MAX = 1 << 24, BLOCKS_MAX = 1 << 17 };

static bool is_seen[ADDRESS_MAX];
static uintptr_t blocks[BLOCKS_MAX];
static size_t count;

void __sanitizer_cov_trace_pc(void);

void __sanitizer_cov_trace_pc(void)
{
    uintptr_t address = (uintptr_t)__builtin_return_address(0);
    if (is_seen[address % ADDRESS_MAX] || count == BLOCKS_MAX)
        return;
    is_seen[address % ADDRESS_MAX] = true;
    blocks[count++] = address;
}

__attribute__((destructor)) static void print_blocks(void)
{
    fputs("blocks", stdout);
    for (size_t i = 0; i < count; i++)
        printf(" %zx", (size_t)blocks[i]);
}
