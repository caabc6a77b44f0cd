/* Time periods of Nagios as hours of ephor.conf(5): the minutes of a week, and from them each range
 * of a day, with the days that have it. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/import.h"
#include "orchestrator/machine/hours.h"

#include <stdlib.h>
#include <string.h>

enum { RANGE_SIZE = 12, DAYS = 7, ALL_DAYS = 127, DAY_MINUTES = 1440, DEPTH_MAX = 10 };

struct week {
    bool is_in[DAYS][DAY_MINUTES]; /* from Monday on */
    const char *date;              /* the first setting that is for some dates only */
    bool is_date_in;               /* one of those has hours */
};

struct range {
    char text[RANGE_SIZE]; /* "08:00-17:30" */
    uint32_t days;         /* bits */
};

/* ---------------------------------------------------------------- what is set */

/* "8:30"; what follows, or NULL. */
static const char *read_minute(const char *text, long *minute)
{
    char *colon, *end;
    long hours = strtol(text, &colon, 10);
    if (colon == text || *colon != ':')
        return NULL;
    long minutes = strtol(colon + 1, &end, 10);
    *minute = 60 * hours + minutes;
    return hours < 0 || hours > 24 || minutes < 0 || minutes > 59 || *minute > DAY_MINUTES ? NULL
                                                                                           : end;
}

static void fill(bool minutes[DAY_MINUTES], long from, long to)
{
    for (long i = from; i < to; i++)
        minutes[i] = true;
}

/* A range that ends before it begins matches nothing in Nagios, and nobody means that. */
static void add_ranges(struct nagios *nagios, const struct nagios_definition *of, const char *list,
                       uint32_t day, struct week *week)
{
    for (list += strspn(list, ", \t"); *list != '\0'; list += strspn(list, ", \t")) {
        int size = (int)strcspn(list, ", \t");
        long from, to;
        const char *dash = read_minute(list, &from);
        const char *end = dash == NULL || *dash != '-' ? NULL : read_minute(dash + 1, &to);
        if (end != list + size) {
            nagios_note(nagios, &of->place, "'%.*s' is no range of times such as 08:00-17:00", size,
                        list);
        } else if (from > to) {
            fill(week->is_in[day], from, DAY_MINUTES);
            fill(week->is_in[(day + 1) % DAYS], 0, to);
            if (!nagios->is_icinga)
                nagios_note(
                    nagios, &of->place,
                    "time period '%.60s': %.*s continues after midnight here; Nagios never matches "
                    "it",
                    nagios_get(of, "timeperiod_name"), size, list);
        } else {
            fill(week->is_in[day], from, to);
        }
        list += size;
    }
}

/* Days of a month or year that are all of them. */
static bool is_each_day(const char *name)
{
    char text[64];
    size_t used = 0;
    for (; *name != '\0' && used + 1 < sizeof(text); name++)
        if (*name != ' ' && *name != '\t')
            text[used++] = *name;
    text[used] = '\0';
    return text_has_word("day1-31 day1-day31 day1--1 day1-day-1 january1-december31 "
                         "january1-december-1",
                         text);
}

static void take_setting(struct nagios *nagios, const struct nagios_definition *of,
                         const struct nagios_setting *setting, bool is_for_each, struct week *week)
{
    static const char *const days[DAYS] = {"monday", "tuesday",  "wednesday", "thursday",
                                           "friday", "saturday", "sunday"};
    const char *value = nagios_get(of, setting->name);
    uint32_t day = 0;
    while (day < DAYS && strcmp(setting->name, days[day]) != 0)
        day++;
    if (value == NULL || text_has_word("use timeperiod_name alias name exclude", setting->name))
        return;
    if (is_each_day(setting->name)) {
        if (is_for_each)
            memset(week->is_in, 0, sizeof(week->is_in));
        for (uint32_t i = 0; i < DAYS && is_for_each; i++)
            add_ranges(nagios, of, value, i, week);
    } else if (is_for_each) {
        return;
    } else if (day < DAYS) {
        add_ranges(nagios, of, value, day, week);
    } else {
        week->date = week->date != NULL ? week->date : setting->name;
        week->is_date_in |= !text_starts_with(value, "00:00-00:00");
    }
}

static void read_week(struct nagios *nagios, const struct nagios_definition *of, struct week *week,
                      int depth)
{
    struct nagios_match match = {
        .type = NAGIOS_TIMEPERIOD, .at = of, .list = nagios_get(of, "exclude")};
    for (const struct nagios_setting *s = of->first; s != NULL; s = s->next)
        take_setting(nagios, of, s, false, week);
    for (const struct nagios_setting *s = of->first; s != NULL; s = s->next)
        take_setting(nagios, of, s, true, week); /* they count instead of days of the week */
    for (const struct nagios_definition *other;
         depth < DEPTH_MAX && (other = nagios_match_next(nagios, &match)) != NULL;) {
        struct week out = {.date = NULL};
        read_week(nagios, other, &out, depth + 1);
        for (uint32_t i = 0; i < DAYS * DAY_MINUTES; i++)
            week->is_in[i / DAY_MINUTES][i % DAY_MINUTES] &=
                !out.is_in[i / DAY_MINUTES][i % DAY_MINUTES];
        week->date = week->date != NULL ? week->date : out.date;
    }
}

/* ---------------------------------------------------------------- what comes out */

/* False: there is no place left. */
static bool add_range(struct range ranges[HOURS_MAX], uint32_t *count, uint32_t day, uint32_t from,
                      uint32_t to)
{
    char text[RANGE_SIZE];
    uint32_t i = 0;
    text_format(text, sizeof(text), "%02u:%02u-%02u:%02u", from / 60, from % 60, to / 60, to % 60);
    while (i < *count && strcmp(ranges[i].text, text) != 0)
        i++;
    if (i == HOURS_MAX)
        return false;
    *count += i == *count;
    text_copy(ranges[i].text, sizeof(ranges[i].text), text);
    ranges[i].days |= 1U << day;
    return true;
}

static bool find_ranges(const struct week *week, struct range ranges[HOURS_MAX], uint32_t *count)
{
    bool are_all = true;
    for (uint32_t day = 0; day < DAYS; day++)
        for (uint32_t from = 0, to; from < DAY_MINUTES; from = to) {
            for (to = from + 1; to < DAY_MINUTES && week->is_in[day][to] == week->is_in[day][from];)
                to++;
            if (week->is_in[day][from])
                are_all &= add_range(ranges, count, day, from, to);
        }
    return are_all;
}

/* "mon-fri", "sat,sun"; nothing for all of them. */
static void put_days(struct buf *out, uint32_t days)
{
    static const char names[] = "montuewedthufrisatsun";
    const char *comma = "";
    for (uint32_t first = 0; first < DAYS && days != ALL_DAYS; first++) {
        uint32_t last = first;
        if ((days >> first & 1) == 0)
            continue;
        while (last < 6 && (days >> (last + 1) & 1) != 0)
            last++;
        buf_format(out, "%s%.3s", comma, names + 3 * first);
        if (last > first)
            buf_format(out, "%c%.3s", last > first + 1 ? '-' : ',', names + 3 * last);
        comma = ",";
        first = last;
    }
    buf_text(out, days != ALL_DAYS ? " " : "");
}

static bool find_hours(struct nagios *nagios, const struct nagios_definition *of, struct buf *out)
{
    const char *period = nagios_get(of, "timeperiod_name");
    struct range ranges[HOURS_MAX] = {{.days = 0}};
    struct week week = {.date = NULL};
    uint32_t count = 0;
    read_week(nagios, of, &week, 0);
    if (!find_ranges(&week, ranges, &count)) {
        nagios_note(nagios, &of->place,
                    "time period '%.60s' has more than %d ranges: imported as 24x7", period,
                    HOURS_MAX);
        return true;
    }
    if (count == 0 && week.is_date_in) {
        nagios_note(nagios, &of->place, "time period '%.60s' has only dates: imported as 24x7",
                    period);
        return true;
    }
    if (week.date != NULL)
        nagios_note(
            nagios, &of->place,
            "time period '%.60s': dates are not imported, such as '%.40s'; hours have days of "
            "the week",
            period, week.date);
    if (count == 1 && ranges[0].days == ALL_DAYS && strcmp(ranges[0].text, "00:00-24:00") == 0)
        return true;
    for (uint32_t i = 0; i < count; i++) {
        buf_text(out, i == 0 ? " hours = [ \"" : ", \"");
        put_days(out, ranges[i].days);
        buf_format(out, "%s\"", ranges[i].text);
    }
    buf_text(out, count > 0 ? " ];" : "");
    return count > 0;
}

const char *nagios_hours(struct nagios *nagios, const char *period)
{
    const struct nagios_entry *entry =
        period == NULL ? NULL : nagios_find(&nagios->by_name[NAGIOS_TIMEPERIOD], period);
    struct nagios_definition *of = entry == NULL ? NULL : entry->value;
    struct buf text;
    if (of == NULL)
        return "";
    if (of->has_hours)
        return of->hours;
    buf_init(&text, NAGIOS_VALUE_MAX);
    of->has_hours = true;
    if (find_hours(nagios, of, &text))
        of->hours = conf_arena_text(&nagios->arena, buf_string(&text));
    buf_close(&text);
    return of->hours;
}
