/* The language and time zone of a page's reader. Between locale_begin and locale_end, the markers
 * of base/translate.h and the functions below use them; the view is built in between, so that its
 * texts follow too. At other times texts are English, and times are in the controller's zone. */
#ifndef STATUS_VIEW_LOCALE_H
#define STATUS_VIEW_LOCALE_H

#include "orchestrator/base/translate.h"
#include "orchestrator/base/zone.h"

#include <time.h>

enum language { LANGUAGE_EN, LANGUAGE_DE, LANGUAGE_COUNT };

enum { LOCALE_TIME_SIZE = 64 };

struct locale { /* unused bytes are zero, so that two can be compared */
    enum language language;
    char zone[ZONE_NAME_SIZE]; /* "": UTC */
};

struct locale_scope {
    struct locale_scope *outer;
    const struct catalogue *outer_catalogue;
    bool is_zone_known;
    struct zone zone;
};

const char *language_tag(enum language language);  /* "de" */
const char *language_name(enum language language); /* "Deutsch" */

/* Scopes may be nested. An unknown zone is UTC. */
void locale_begin(struct locale_scope *scope, const struct locale *locale);
void locale_end(struct locale_scope *scope);

/* Is a page being rendered, and in the zone that the reader asked for? */
bool locale_is_active(void);
bool locale_is_zone_known(void);

/* Like localtime_r, with tm_gmtoff and tm_zone. */
struct tm locale_time(int64_t wall_ms);

/* Like strftime; %Z is the zone ("CET"), and %A, %B and %b are translated. Mark formats that differ
 * by language: locale_format(text, _("%Y-%m-%d"), wall_ms). */
const char *locale_format(char text[LOCALE_TIME_SIZE], const char *format, int64_t wall_ms);

/* "2026-11-24 14:05:00 CET" */
const char *locale_date(char text[LOCALE_TIME_SIZE], int64_t wall_ms);

/* "Tuesday 14:05", on a page with the zone. */
const char *locale_weekday(char text[LOCALE_TIME_SIZE], int64_t wall_ms);

/* text_parse_wall for what a reader types: without an offset, the time is one in that zone. False
 * also if the zone is unknown. */
bool locale_parse_time(const char *zone, const char *text, int64_t *wall_ms);

#endif
