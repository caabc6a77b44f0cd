/* Languages, and times as their readers write them. */
#include "orchestrator/status/view/locale.h"

#include "orchestrator/base/err.h"
#include "orchestrator/base/moment.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/catalogues.h"

#include <string.h>

static const struct {
    const char *tag, *name;
    const void *catalogue;
} languages[LANGUAGE_COUNT] = {{"en", "English", NULL}, {"de", "Deutsch", catalogue_de}};

static _Thread_local struct locale_scope *current;

const char *language_tag(enum language language)
{
    return languages[language].tag;
}

const char *language_name(enum language language)
{
    return languages[language].name;
}

void locale_begin(struct locale_scope *scope, const struct locale *locale)
{
    scope->outer = current;
    scope->outer_catalogue = text_select_catalogue(languages[locale->language].catalogue);
    scope->is_zone_known = zone_load(&scope->zone, locale->zone);
    current = scope;
}

void locale_end(struct locale_scope *scope)
{
    text_select_catalogue(scope->outer_catalogue);
    current = scope->outer;
}

bool locale_is_active(void)
{
    return current != NULL;
}

bool locale_is_zone_known(void)
{
    return current != NULL && current->is_zone_known;
}

struct tm locale_time(int64_t wall_ms)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm = {.tm_zone = ""};
    if (current == NULL) {
        localtime_r(&seconds, &tm);
        return tm;
    }
    const struct zone_time *time = zone_at(&current->zone, seconds);
    seconds += time->offset_s;
    gmtime_r(&seconds, &tm);
    tm.tm_gmtoff = time->offset_s;
    tm.tm_zone = time->abbreviation;
    return tm;
}

/* NULL: the conversion is not a name. */
static const char *calendar_name(char conversion, const struct tm *tm)
{
    static const char *const days[] = {N_("Sunday"),   N_("Monday"), N_("Tuesday"), N_("Wednesday"),
                                       N_("Thursday"), N_("Friday"), N_("Saturday")};
    static const char *const months[][2] = {
        {N_("January"), N_("Jan")}, {N_("February"), N_("Feb")}, {N_("March"), N_("Mar")},
        {N_("April"), N_("Apr")},   {N_("May"), N_("May")},      {N_("June"), N_("Jun")},
        {N_("July"), N_("Jul")},    {N_("August"), N_("Aug")},   {N_("September"), N_("Sep")},
        {N_("October"), N_("Oct")}, {N_("November"), N_("Nov")}, {N_("December"), N_("Dec")}};
    if (conversion == 'A')
        return _(days[tm->tm_wday]);
    return conversion == 'B' || conversion == 'b' ? _(months[tm->tm_mon][conversion == 'b']) : NULL;
}

const char *locale_format(char text[LOCALE_TIME_SIZE], const char *format, int64_t wall_ms)
{
    struct tm tm = locale_time(wall_ms);
    char named[2 * LOCALE_TIME_SIZE] = "";
    for (size_t size; *format != '\0'; format += size) {
        size_t used = strlen(named);
        size = format[0] == '%' && format[1] != '\0' ? 2 : 1;
        const char *name = size == 2 ? calendar_name(format[1], &tm) : NULL;
        text_format(named + used, sizeof(named) - used, "%.*s",
                    (int)(name == NULL ? size : strlen(name)), name == NULL ? format : name);
    }
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* strftime has no arguments to get wrong */
    if (strftime(text, LOCALE_TIME_SIZE, named, &tm) == 0)
        text[0] = '\0';
#pragma GCC diagnostic pop
    return text;
}

const char *locale_date(char text[LOCALE_TIME_SIZE], int64_t wall_ms)
{
    return locale_format(text, _("%Y-%m-%d %H:%M:%S %Z"), wall_ms);
}

const char *locale_weekday(char text[LOCALE_TIME_SIZE], int64_t wall_ms)
{
    return locale_format(text, current == NULL ? "%A %H:%M" : "%A %H:%M %Z", wall_ms);
}

bool locale_parse_time(const char *zone_name, const char *text, int64_t *wall_ms)
{
    struct zone zone;
    struct moment moment;
    if (!text_parse_wall(text, wall_ms))
        return false;
    if (moment_parse(text, &moment) != ERR_OK || moment.has_offset) /* It needs no zone. */
        return true;
    if (!zone_load(&zone, zone_name))
        return false;
    *wall_ms = zone_to_wall(&zone, *wall_ms / 1000) * 1000;
    return true;
}
