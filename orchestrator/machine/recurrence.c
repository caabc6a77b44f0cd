#include "orchestrator/machine/recurrence.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/hours.h"

enum { DAY_S = 86400, THURSDAY = 3 /* 1970 began on one. */ };

bool recurrence_set(struct recurrence *r, const char *hours, const char *zone, const char *rules)
{
    Ephor__Hours read;
    struct zone parsed;
    *r = (struct recurrence){.cached_ms = 0};
    return hours[0] == '\0' || (hours_read(hours, &read) && zone_from_rules(&parsed, rules) &&
                                text_copy(r->hours, sizeof(r->hours), hours) &&
                                text_copy(r->zone, sizeof(r->zone), zone) &&
                                text_copy(r->zone_rules, sizeof(r->zone_rules), rules));
}

/* When the clocks skip its start, it begins that much later and keeps its length. */
static struct occurrence on_day(const Ephor__Hours *hours, const struct zone *zone, int64_t day)
{
    int64_t from_s = day * DAY_S + 60 * (int64_t)hours->from_minute;
    int64_t until_s =
        (day + (hours->to_minute <= hours->from_minute)) * DAY_S + 60 * (int64_t)hours->to_minute;
    int64_t begin_s = zone_to_wall(zone, from_s);
    int64_t skipped_s = begin_s + zone_at(zone, begin_s)->offset_s - from_s;
    return (struct occurrence){1000 * begin_s, 1000 * zone_to_wall(zone, until_s + skipped_s)};
}

struct occurrence recurrence_next(const struct recurrence *r, int64_t wall_ms)
{
    if (wall_ms >= r->cached_ms && wall_ms < r->cached.until_ms)
        return r->cached;
    Ephor__Hours hours;
    struct zone zone;
    bool is_valid = hours_read(r->hours, &hours) && zone_from_rules(&zone, r->zone_rules);
    PRE(is_valid);
    /* The local date may be a day behind, and its hours may have begun the evening before. */
    for (int64_t day = wall_ms / 1000 / DAY_S - 2;; day++) {
        if ((hours.days >> (day % 7 + 7 + THURSDAY) % 7 & 1) == 0)
            continue;
        struct occurrence next = on_day(&hours, &zone, day);
        if (next.until_ms > wall_ms)
            return next;
    }
}

void recurrence_cache(struct recurrence *r, int64_t wall_ms)
{
    if (r->hours[0] == '\0' || (wall_ms >= r->cached_ms && wall_ms < r->cached.until_ms))
        return;
    r->cached = recurrence_next(r, wall_ms);
    r->cached_ms = wall_ms;
}
