/* TZif files of version 2 and later (RFC 8536), with the POSIX TZ string at their end. */
#include "orchestrator/base/zone.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

enum { HEADER_SIZE = 44, TYPE_SIZE = 6, FILE_MAX = 16384, HOUR_S = 3600, DAY_S = 86400 };

static bool set_utc(struct zone *zone, bool result)
{
    zone->count = 0;
    zone->first = zone->standard = (struct zone_time){0, "UTC"};
    zone->begins.month = 0;
    text_copy(zone->rules, sizeof(zone->rules), "UTC0");
    return result;
}

/* ---------------------------------------------------------------- the TZ string */

static bool skip(const char **at, char c)
{
    bool is_there = **at == c;
    *at += is_there;
    return is_there;
}

static int read_digits(const char **at)
{
    int number = 0;
    for (int i = 0; i < 3 && isdigit((unsigned char)**at); i++)
        number = number * 10 + *(*at)++ - '0';
    return number;
}

/* [+-]h[:m[:s]] */
static int32_t read_clock(const char **at)
{
    int sign = !skip(at, '+') && skip(at, '-') ? -1 : 1;
    int32_t seconds = read_digits(at) * HOUR_S;
    for (int unit = 60; unit > 0 && skip(at, ':'); unit /= 60)
        seconds += read_digits(at) * unit;
    return sign * seconds;
}

/* "CET-1", "<+0545>-5:45"; the offset counts westwards and may be omitted. */
static bool read_time(const char **at, struct zone_time *time, int32_t default_s)
{
    bool is_quoted = skip(at, '<');
    size_t size = strspn(*at, is_quoted ? LETTERS "0123456789+-" : LETTERS);
    text_format(time->abbreviation, sizeof(time->abbreviation), "%.*s", (int)size, *at);
    *at += size;
    if (size == 0 || (is_quoted && !skip(at, '>')))
        return false;
    time->offset_s = **at == ',' ? default_s : -read_clock(at);
    return true;
}

/* ",M3.5.0/2"; current zones do not use the forms with a day of the year. */
static bool read_rule(const char **at, struct zone_rule *rule)
{
    if (!skip(at, ',') || !skip(at, 'M'))
        return false;
    rule->month = read_digits(at);
    rule->week = skip(at, '.') ? read_digits(at) : 0;
    rule->weekday = skip(at, '.') ? read_digits(at) : 7;
    rule->at_s = skip(at, '/') ? read_clock(at) : 2 * HOUR_S;
    return rule->month >= 1 && rule->month <= 12 && rule->week >= 1 && rule->week <= 5 &&
           rule->weekday <= 6;
}

static bool read_rules(struct zone *zone, const char *at)
{
    if (!text_copy(zone->rules, sizeof(zone->rules), at) || !read_time(&at, &zone->standard, 0))
        return false;
    return *at == '\0' || (read_time(&at, &zone->summer, zone->standard.offset_s + HOUR_S) &&
                           read_rule(&at, &zone->begins) && read_rule(&at, &zone->ends));
}

bool zone_from_rules(struct zone *zone, const char *rules)
{
    set_utc(zone, true);
    return (read_rules(zone, rules) && abs(zone->standard.offset_s) < DAY_S &&
            (zone->begins.month == 0 || abs(zone->summer.offset_s) < DAY_S)) ||
           set_utc(zone, false);
}

/* Without a usable one, the last change stays valid. */
static void read_footer(struct zone *zone, const unsigned char *bytes, size_t size)
{
    char text[128];
    text_format(text, sizeof(text), "%.*s", (int)size, (const char *)bytes);
    char *end = text[0] == '\n' ? strchr(text + 1, '\n') : NULL;
    if (end != NULL)
        *end = '\0';
    if (end != NULL && read_rules(zone, text + 1))
        return;
    zone->rules[0] = '\0';
    zone->begins.month = 0;
    zone->standard = zone->count > 0 ? zone->changes[zone->count - 1].time : zone->first;
}

/* ---------------------------------------------------------------- the file */

struct block { /* a header and its data */
    size_t changes, types, letters, size;
};

static uint64_t read_big_endian(const unsigned char *bytes, size_t size)
{
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++)
        number = number << 8 | bytes[i];
    return number;
}

static bool read_header(struct block *block, const unsigned char *bytes, size_t size,
                        size_t time_size)
{
    size_t n[6]; /* UT indicators, standard indicators, leap seconds, changes, types, letters */
    if (size < HEADER_SIZE || memcmp(bytes, "TZif", 4) != 0 || bytes[4] < '2')
        return false;
    for (size_t i = 0; i < 6; i++)
        if ((n[i] = (size_t)read_big_endian(bytes + 20 + 4 * i, 4)) > FILE_MAX)
            return false;
    *block = (struct block){n[3], n[4], n[5],
                            HEADER_SIZE + n[0] + n[1] + n[2] * (time_size + 4) +
                                n[3] * (time_size + 1) + n[4] * TYPE_SIZE + n[5]};
    return block->size <= size;
}

static bool read_type(const struct block *block, const unsigned char *types, size_t index,
                      struct zone_time *time)
{
    if (index >= block->types)
        return false;
    const unsigned char *type = types + index * TYPE_SIZE;
    if (type[5] >= block->letters)
        return false;
    time->offset_s = (int32_t)read_big_endian(type, 4);
    text_format(time->abbreviation, sizeof(time->abbreviation), "%.*s",
                (int)(block->letters - type[5]),
                (const char *)types + block->types * TYPE_SIZE + type[5]);
    return time->offset_s > -2 * DAY_S && time->offset_s < 2 * DAY_S;
}

bool zone_parse(struct zone *zone, const unsigned char *bytes, size_t size)
{
    struct block old, block;
    set_utc(zone, true);
    if (!read_header(&old, bytes, size, 4) ||
        !read_header(&block, bytes + old.size, size - old.size, 8) ||
        block.changes > ZONE_CHANGES_MAX)
        return false;
    const unsigned char *times = bytes + old.size + HEADER_SIZE;
    const unsigned char *indexes = times + 8 * block.changes, *types = indexes + block.changes;
    if (!read_type(&block, types, 0, &zone->first))
        return set_utc(zone, false);
    for (; zone->count < block.changes; zone->count++) {
        struct zone_change *change = &zone->changes[zone->count];
        change->at_s = (int64_t)read_big_endian(times + 8 * zone->count, 8);
        if (!read_type(&block, types, indexes[zone->count], &change->time))
            return set_utc(zone, false);
    }
    read_footer(zone, bytes + old.size + block.size, size - old.size - block.size);
    return true;
}

static bool read_file(const char *name, struct buf *content)
{
    char path[PATH_MAX];
    const char *folder = getenv("TZDIR"); /* The C library uses this folder, too. */
    if (folder == NULL || folder[0] == '\0')
        folder = "/usr/share/zoneinfo";
    return text_format(path, sizeof(path), "%s/%s", folder, name) &&
           file_read(path, &file_of_system, content, NULL) == ERR_OK;
}

/* Browsers report old names such as Asia/Calcutta, whose files Debian 13 does not install. The
 * source of the database has a line "L TARGET NAME" for each of them; see zic(8). */
static bool read_link_target(const char *name, struct buf *content)
{
    struct buf source = {.data = NULL};
    bool is_read = false;
    read_file("tzdata.zi", &source);
    for (char *rest = source.data; !is_read && rest != NULL;) {
        char *line = strsep(&rest, "\n");
        char *link = text_starts_with(line, "L ") ? strchr(line + 2, ' ') : NULL;
        if (link == NULL)
            continue;
        *link++ = '\0';
        is_read = strcmp(link, name) == 0 && read_file(line + 2, content);
    }
    file_close(&source);
    return is_read;
}

bool zone_load(struct zone *zone, const char *name)
{
    struct buf file = {.data = NULL};
    if (name[0] == '\0' || strcmp(name, "UTC") == 0)
        return set_utc(zone, true);
    if (!isupper((unsigned char)name[0]) || name[strspn(name, LETTERS "0123456789/_+-")] != '\0')
        return set_utc(zone, false); /* without dots, a name cannot leave the folder */
    if (!read_file(name, &file) && !read_link_target(name, &file))
        return set_utc(zone, false);
    bool is_parsed = zone_parse(zone, (const unsigned char *)file.data, file.size);
    file_close(&file);
    return is_parsed;
}

/* ---------------------------------------------------------------- conversions */

/* In local time. Week 5 is the last one of the month. */
static int64_t rule_moment(const struct zone_rule *rule, int year)
{
    struct tm first = {.tm_year = year, .tm_mon = rule->month - 1, .tm_mday = 1};
    struct tm next = {.tm_year = year, .tm_mon = rule->month, .tm_mday = 1};
    int64_t day_s = timegm(&first);
    day_s += (int64_t)((rule->weekday - first.tm_wday + 7) % 7 + 7 * (rule->week - 1)) * DAY_S;
    return (day_s >= timegm(&next) ? day_s - 7 * DAY_S : day_s) + rule->at_s;
}

static bool is_summer(const struct zone *zone, int64_t wall_s)
{
    time_t local = (time_t)(wall_s + zone->standard.offset_s);
    struct tm tm;
    if (zone->begins.month == 0 || gmtime_r(&local, &tm) == NULL)
        return false;
    int64_t begins_s = rule_moment(&zone->begins, tm.tm_year) - zone->standard.offset_s;
    int64_t ends_s = rule_moment(&zone->ends, tm.tm_year) - zone->summer.offset_s;
    return begins_s < ends_s ? wall_s >= begins_s && wall_s < ends_s
                             : wall_s >= begins_s || wall_s < ends_s;
}

const struct zone_time *zone_at(const struct zone *zone, int64_t wall_s)
{
    uint32_t i = zone->count;
    while (i > 0 && zone->changes[i - 1].at_s > wall_s)
        i--;
    if (i == zone->count)
        return is_summer(zone, wall_s) ? &zone->summer : &zone->standard;
    return i == 0 ? &zone->first : &zone->changes[i - 1].time;
}

int64_t zone_to_wall(const struct zone *zone, int64_t local_s)
{
    int32_t before_s = zone_at(zone, local_s - DAY_S)->offset_s;
    int32_t after_s = zone_at(zone, local_s + DAY_S)->offset_s;
    bool is_after = zone_at(zone, local_s - before_s)->offset_s != before_s &&
                    zone_at(zone, local_s - after_s)->offset_s == after_s;
    return local_s - (is_after ? after_s : before_s);
}
