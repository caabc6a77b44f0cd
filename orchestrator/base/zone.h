/* Time zones of the tz database. The C library knows only the one zone of the process, which the
 * hours of checks and notifications depend on; each reader of a page may have another. */
#ifndef BASE_ZONE_H
#define BASE_ZONE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    ZONE_NAME_SIZE = 48,
    ZONE_RULES_SIZE = 64,
    ZONE_ABBREVIATION_SIZE = 12,
    ZONE_CHANGES_MAX = 512
};

struct zone_time {
    int32_t offset_s; /* east of UTC */
    char abbreviation[ZONE_ABBREVIATION_SIZE];
};

struct zone_rule { /* the start or end of daylight saving time in each year */
    int month, week, weekday;
    int32_t at_s;
};

struct zone {
    uint32_t count;
    struct zone_change {
        int64_t at_s;
        struct zone_time time;
    } changes[ZONE_CHANGES_MAX];
    struct zone_time first;            /* before the first change */
    struct zone_time standard, summer; /* after the last change */
    struct zone_rule begins, ends;     /* month 0: there is no daylight saving time */
    char rules[ZONE_RULES_SIZE];       /* these four as a POSIX TZ string; "": the file has none */
};

/* "Europe/Berlin"; "" and "UTC" need no database. False: there is no such zone; it is then UTC. */
bool zone_load(struct zone *zone, const char *name);

/* From the bytes of a TZif file, with the same result. */
bool zone_parse(struct zone *zone, const unsigned char *bytes, size_t size);

/* From `rules` of another zone, with the same result. It reads no file. */
bool zone_from_rules(struct zone *zone, const char *rules);

const struct zone_time *zone_at(const struct zone *zone, int64_t wall_s);

/* The moment at which clocks there show local_s. Of a repeated time it is the first; a skipped time
 * is read with the offset before the change (RFC 5545, 3.3.5). */
int64_t zone_to_wall(const struct zone *zone, int64_t local_s);

#endif
