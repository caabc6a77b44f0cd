/* Selects topics or rows of a table by their names. */
#ifndef CHECKS_KINDS_PATTERNS_H
#define CHECKS_KINDS_PATTERNS_H

#include <stdbool.h>
#include <stdint.h>

enum { PATTERNS_MAX = 64, PATTERN_SIZE = 256 };

struct patterns {
    const char *lines; /* Each is a shell pattern, and excludes names if it begins with '!'. */
    uint64_t matched;  /* This has one bit for each line. */
};

/* If no pattern includes names, all are selected that none excludes. */
bool patterns_select(struct patterns *patterns, const char *name);

/* Is one of the patterns exactly this name? */
bool patterns_have_name(const struct patterns *patterns, const char *name);

/* Finds the first including pattern that has matched no name so far. */
bool patterns_find_unmatched(const struct patterns *patterns, char pattern[PATTERN_SIZE]);

#endif
