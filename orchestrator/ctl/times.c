/* The times in options such as --at and --since. Without an offset they are in the local zone. */
#include "orchestrator/base/moment.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { MINUTE_MS = 60000 };

/* Days are counted in the calendar, because one with a clock change has 23 or 25 hours. */
static int64_t on_day(const struct moment *moment, struct tm day, int days_later)
{
    day.tm_mday += days_later;
    day.tm_hour = moment->tm.tm_hour;
    day.tm_min = moment->tm.tm_min;
    day.tm_sec = moment->tm.tm_sec;
    day.tm_isdst = -1;
    return (moment->has_offset ? (int64_t)timegm(&day) - moment->offset_s : mktime(&day)) * 1000;
}

/* The direction is 1 or -1: a duration or a time without a date then lies in the future or past. */
static int parse_time(const char *text, int direction, int64_t *wall_ms)
{
    int64_t now_ms = now_wall_ms(), span_ms;
    time_t now = (time_t)(now_ms / 1000);
    struct moment moment;
    struct tm today;
    if (text_parse_duration(text, &span_ms)) {
        *wall_ms = now_ms + direction * span_ms;
        return ERR_OK;
    }
    int err = moment_parse(text, &moment);
    if (err != ERR_OK)
        return err;
    if (moment.has_date) {
        *wall_ms = on_day(&moment, moment.tm, 0);
        return ERR_OK;
    }
    if (moment.has_offset)
        gmtime_r(&(time_t){now + moment.offset_s}, &today);
    else
        localtime_r(&now, &today);
    *wall_ms = on_day(&moment, today, 0);
    if ((*wall_ms > now_ms) != (direction > 0))
        *wall_ms = on_day(&moment, today, direction);
    return ERR_OK;
}

bool read_time(const char *text, int64_t *wall_ms)
{
    char first_word[32];
    int64_t span_ms;
    text_copy(first_word, sizeof(first_word), text);
    first_word[strcspn(first_word, " ")] = '\0';
    bool is_span = text_parse_duration(first_word, &span_ms); /* as in "10m ago" */
    if (parse_time(is_span ? first_word : text, -1, wall_ms) != ERR_OK)
        out_error(
            "'%s' is not a time: write 03:12, \"2026-11-23 03:12:05\", or 10m for ten minutes ago",
            text);
    else if (*wall_ms > now_wall_ms())
        out_error("'%s' is in the future", text);
    else
        return true;
    return false;
}

bool read_begin(const char *text, int64_t *wall_ms)
{
    int err = parse_time(text, 1, wall_ms);
    if (err == ERR_NOT_FOUND)
        out_error("'%s' is no date: that month has fewer days", text);
    else if (err != ERR_OK)
        out_error("'%s' is no time to begin: write 22:00, \"2026-12-24 22:00\", or 2h for in two "
                  "hours",
                  text);
    else if (*wall_ms + MINUTE_MS <= now_wall_ms())
        out_error("%s is in the past: leave out --at to begin now", text);
    else
        return true;
    return false;
}

/* The name is in TZ, or in the target of /etc/localtime; see localtime(5). */
bool find_local_zone(char *name, size_t size)
{
    char path[PATH_MAX] = "";
    const char *given = getenv("TZ");
    given = given == NULL ? "/etc/localtime" : given + (given[0] == ':');
    if (given[0] == '/' && strstr(given, "zoneinfo/") == NULL &&
        readlink(given, path, sizeof(path) - 1) > 0)
        given = path;
    const char *folder = strstr(given, "zoneinfo/");
    tzset();
    if (strcmp(tzname[0], "UTC") == 0)
        given = "UTC";
    else if (folder != NULL)
        given = folder + strlen("zoneinfo/");
    if (given[0] != '/' && text_copy(name, size, given))
        return true;
    out_error("the name of the local time zone is unknown: set TZ, such as TZ=Europe/Berlin");
    return false;
}
