/* Counts the comparisons of texts, which shows a search through all names on any machine. One file
 * of a program includes this, and the program is linked with $(COUNT_COMPARISONS). */
#ifndef TESTS_HARNESS_COMPARISONS_H
#define TESTS_HARNESS_COMPARISONS_H

#include <stdint.h>

static int64_t comparisons;

int __real_strcmp(const char *a, const char *b);
int __wrap_strcmp(const char *a, const char *b);

int __wrap_strcmp(const char *a, const char *b)
{
    comparisons++;
    return __real_strcmp(a, b);
}

#endif
