#include "checks/kinds/patterns.h"

#include "orchestrator/base/text.h"

#include <fnmatch.h>
#include <string.h>

static bool take_line(const char **at, char line[PATTERN_SIZE])
{
    size_t size = strcspn(*at, "\n");
    if (**at == '\0')
        return false;
    text_format(line, PATTERN_SIZE, "%.*s", (int)size, *at);
    *at += size + ((*at)[size] == '\n');
    return true;
}

bool patterns_select(struct patterns *patterns, const char *name)
{
    char line[PATTERN_SIZE];
    const char *at = patterns->lines;
    bool has_including = false, is_included = false, is_excluded = false;
    for (int i = 0; i < PATTERNS_MAX && take_line(&at, line); i++) {
        bool excludes = line[0] == '!';
        /* The names of disks on Windows contain backslashes. */
        bool matches = fnmatch(line + excludes, name, FNM_NOESCAPE) == 0;
        patterns->matched |= (uint64_t)matches << i;
        has_including |= !excludes;
        is_included |= matches && !excludes;
        is_excluded |= matches && excludes;
    }
    return (is_included || !has_including) && !is_excluded;
}

bool patterns_have_name(const struct patterns *patterns, const char *name)
{
    char line[PATTERN_SIZE];
    for (const char *at = patterns->lines; take_line(&at, line);)
        if (strcmp(line, name) == 0)
            return true;
    return false;
}

bool patterns_find_unmatched(const struct patterns *patterns, char pattern[PATTERN_SIZE])
{
    const char *at = patterns->lines;
    for (int i = 0; i < PATTERNS_MAX && take_line(&at, pattern); i++)
        if (pattern[0] != '!' && (patterns->matched >> i & 1) == 0)
            return true;
    return false;
}
