#include "orchestrator/machine/hours.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

enum { MINUTE_MS = 60000, DAY_MINUTES = 1440, WEEK_MINUTES = 7 * DAY_MINUTES, ALL_DAYS = 127 };

/* ---------------------------------------------------------------- as text */

static const char *const day_names[] = {"monday", "tuesday",  "wednesday", "thursday",
                                        "friday", "saturday", "sunday"};

/* Returns how many letters of the name of a day follow its first three. */
static size_t count_surplus(const char *word)
{
    size_t size = 0;
    while (isalpha((unsigned char)word[size]))
        size++;
    for (int day = 0; day < 7 && size > 3; day++)
        if (strncasecmp(word, day_names[day], size) == 0)
            return size - 3;
    return 0;
}

const char *hours_normalize(const char *text, char to[HOURS_TEXT_SIZE])
{
    size_t used = 0;
    for (const char *at = text; *at != '\0';) {
        bool is_in_word = used > 0 && isalnum((unsigned char)to[used - 1]);
        size_t surplus = is_in_word ? 0 : count_surplus(at);
        if (used + 3 >= HOURS_TEXT_SIZE)
            return text;
        if (*at == ' ' && !(is_in_word && isalnum((unsigned char)at[1]))) {
            at++;
            continue;
        }
        if (!is_in_word && isdigit((unsigned char)at[0]) && at[1] == ':')
            to[used++] = '0';
        for (int i = 0; i < (surplus > 0 ? 3 : 1); i++)
            to[used++] = (char)tolower((unsigned char)*at++);
        at += surplus;
    }
    to[used] = '\0';
    return to;
}

/* 0 is Monday; -1: it is none. */
static int read_day(const char *text)
{
    for (int day = 0; day < 7; day++)
        if (strncmp(text, day_names[day], 3) == 0)
            return day;
    return -1;
}

/* "mon-fri", "sat,sun"; returns what follows, NULL if it is nothing of that. */
static const char *read_days(const char *text, uint32_t *days)
{
    for (*days = 0;; text++) {
        int first = read_day(text);
        if (first < 0)
            return NULL;
        text += 3;
        int last = *text == '-' ? read_day(text + 1) : first;
        if (last < 0)
            return NULL;
        text += *text == '-' ? 4 : 0;
        for (int day = first; day != last; day = (day + 1) % 7)
            *days |= 1U << day;
        *days |= 1U << last;
        if (*text != ',')
            return text;
    }
}

/* "08:30"; returns what follows, NULL if it is no time of a day. */
static const char *read_minute(const char *text, uint32_t *minute)
{
    uint32_t parts[2];
    for (int i = 0; i < 2; i++, text += 3) {
        if (!isdigit((unsigned char)text[0]) || !isdigit((unsigned char)text[1]) ||
            (i == 0 && text[2] != ':'))
            return NULL;
        parts[i] = (uint32_t)(10 * (text[0] - '0') + text[1] - '0');
    }
    *minute = 60 * parts[0] + parts[1];
    return parts[1] < 60 && *minute <= DAY_MINUTES ? text - 1 : NULL;
}

static bool read_minutes(const char *text, uint32_t *from, uint32_t *to)
{
    const char *rest = read_minute(text, from);
    if (rest == NULL || *rest != '-' || *from == DAY_MINUTES)
        return false;
    rest = read_minute(rest + 1, to);
    return rest != NULL && *rest == '\0' && *from != *to;
}

bool hours_read(const char *text, Ephor__Hours *hours)
{
    const char *rest = read_days(text, &hours->days);
    hours->from_minute = 0;
    hours->to_minute = DAY_MINUTES;
    if (rest == NULL) {
        hours->days = ALL_DAYS;
        return read_minutes(text, &hours->from_minute, &hours->to_minute);
    }
    return *rest == '\0' ||
           (*rest == ' ' && read_minutes(rest + 1, &hours->from_minute, &hours->to_minute));
}

/* Reads "fri 18:00", and returns what follows, or NULL. */
static const char *read_moment(const char *text, int *day, uint32_t *minute)
{
    *day = read_day(text);
    return *day >= 0 && text[3] == ' ' ? read_minute(text + 4, minute) : NULL;
}

bool hours_read_span(const char *text, Ephor__Hours *hours, uint32_t *days)
{
    int first, last;
    const char *rest = read_moment(text, &first, &hours->from_minute);
    if (rest == NULL || *rest != '-' || hours->from_minute == DAY_MINUTES)
        return false;
    rest = read_moment(rest + 1, &last, &hours->to_minute);
    if (rest == NULL || *rest != '\0')
        return false;
    hours->days = 1U << first;
    *days = (uint32_t)(last + 7 - first) % 7;
    return *days > 0 || hours->to_minute > hours->from_minute;
}

bool hours_are_whole(Ephor__Hours *const *hours, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (hours[i]->days == 0 || hours[i]->days > ALL_DAYS ||
            hours[i]->from_minute >= DAY_MINUTES || hours[i]->to_minute > DAY_MINUTES)
            return false;
    return true;
}

/* ---------------------------------------------------------------- the time */

static bool are_open(const Ephor__Hours *hours, uint32_t minute_of_week)
{
    uint32_t day = minute_of_week / DAY_MINUTES, minute = minute_of_week % DAY_MINUTES;
    uint32_t day_before = (day + 6) % 7;
    bool is_today = hours->days >> day & 1, was_yesterday = hours->days >> day_before & 1;
    if (hours->to_minute > hours->from_minute)
        return is_today && minute >= hours->from_minute && minute < hours->to_minute;
    return (is_today && minute >= hours->from_minute) ||
           (was_yesterday && minute < hours->to_minute);
}

/* Minutes until they begin. */
static uint32_t wait_for(const Ephor__Hours *hours, uint32_t minute_of_week)
{
    uint32_t least = WEEK_MINUTES;
    for (uint32_t day = 0; day < 7; day++) {
        uint32_t begin = day * DAY_MINUTES + hours->from_minute;
        uint32_t wait = (begin + WEEK_MINUTES - minute_of_week) % WEEK_MINUTES;
        if ((hours->days >> day & 1) != 0 && wait < least)
            least = wait;
    }
    return least;
}

int64_t hours_opening(Ephor__Hours *const *hours, size_t count, int64_t wall_ms, int32_t offset_ms)
{
    int64_t minutes = (wall_ms + offset_ms) / MINUTE_MS;
    /* 1970 began on a Thursday. */
    uint32_t minute = (uint32_t)((minutes + 3 * DAY_MINUTES) % WEEK_MINUTES);
    uint32_t least = WEEK_MINUTES;
    for (size_t i = 0; i < count; i++) {
        if (are_open(hours[i], minute))
            return wall_ms;
        uint32_t wait = wait_for(hours[i], minute);
        least = wait < least ? wait : least;
    }
    return count == 0 ? wall_ms : (minutes + least) * MINUTE_MS - offset_ms;
}
