#include "tests/sim/exceptions.h"

#include <stdio.h>

#define ROW(name, word, invariant, sentence) {word, invariant, sentence},
const struct exception_row exception_rows[EXCEPTION_COUNT] = {EXCEPTION_LIST(ROW)};
#undef ROW

void exceptions_add(struct exception_counts *sum, const struct exception_counts *more)
{
    for (int i = 0; i < EXCEPTION_COUNT; i++)
        sum->counts[i] += more->counts[i];
}

void exceptions_print(const struct exception_counts *all)
{
    fputs("exceptions:", stdout);
    for (int i = 0; i < EXCEPTION_COUNT; i++)
        printf("%s %llu %s", i == 0 ? "" : ",", (unsigned long long)all->counts[i],
               exception_rows[i].word);
    putchar('\n');
}
