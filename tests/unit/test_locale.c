/* Catalogues, time zones and the choice of a language. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/accept.h"
#include "orchestrator/status/view/locale.h"
#include "tests/harness/harness.h"

#include <stdlib.h>

static const struct locale berlin = {LANGUAGE_DE, "Europe/Berlin"};

static int64_t utc(const char *text)
{
    int64_t wall_ms = 0;
    ck_assert(text_parse_wall(text, &wall_ms));
    return wall_ms;
}

TEST(texts_are_translated_only_within_a_scope)
{
    struct locale_scope outer, inner;
    locale_begin(&outer, &berlin);
    ck_assert_str_eq(_("Monday"), "Montag");
    ck_assert_str_eq(_("not in the catalogue"), "not in the catalogue");
    ck_assert_str_eq(_(""), "");
    ck_assert_str_eq(P_("one thing", "things", 2), "things");
    locale_begin(&inner, &(struct locale){.language = LANGUAGE_EN});
    ck_assert_str_eq(_("Monday"), "Monday");
    locale_end(&inner);
    ck_assert_str_eq(_("Monday"), "Montag");
    locale_end(&outer);
    ck_assert_str_eq(_("Monday"), "Monday");
}

TEST(dates_name_their_zone)
{
    struct locale_scope scope;
    char text[LOCALE_TIME_SIZE];
    locale_begin(&scope, &berlin);
    ck_assert_str_eq(locale_date(text, utc("2026-12-24T23:30")), "25.12.2026 00:30:00 CET");
    ck_assert_str_eq(locale_format(text, "%A, %B %%A %H %Z", utc("2026-07-06T10:00")),
                     "Montag, Juli %A 12 CEST");
    locale_end(&scope);
    locale_begin(&scope, &(struct locale){.zone = "Europe/Atlantis"});
    ck_assert(!locale_is_zone_known());
    ck_assert_str_eq(locale_date(text, utc("2026-12-24T23:30")), "2026-12-24 23:30:00 UTC");
    locale_end(&scope);
}

/* Also after 2037, where the files have only a rule. */
TEST(zones_agree_with_the_c_library)
{
    static const char *const names[] = {
        "Europe/Berlin",       "Europe/Dublin",  "America/Nuuk",
        "America/Los_Angeles", "Asia/Kathmandu", "Africa/Casablanca",
        "Australia/Lord_Howe", "Etc/GMT+5",      "America/Santiago"};
    static struct zone zone;
    int64_t last_s = sizeof(time_t) > 4 ? INT64_C(2250000000) : INT32_MAX;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        ck_assert(zone_load(&zone, names[i]));
        setenv("TZ", names[i], 1);
        tzset();
        for (int64_t s = 2100000600; s < last_s; s += 1800 * 3) {
            struct tm tm;
            localtime_r(&(time_t){(time_t)s}, &tm);
            const struct zone_time *time = zone_at(&zone, s);
            if (time->offset_s != tm.tm_gmtoff || strcmp(time->abbreviation, tm.tm_zone) != 0)
                ck_abort_msg("%s at %lld: %s", names[i], (long long)s, time->abbreviation);
        }
    }
}

TEST(only_zones_of_the_database_are_read)
{
    static struct zone zone;
    ck_assert(!zone_load(&zone, "Europe/../UTC"));
    ck_assert(!zone_load(&zone, "Europe"));
    ck_assert(!zone_load(&zone, "leapseconds"));
    ck_assert_int_eq(zone_at(&zone, 0)->offset_s, 0);
}

TEST(typed_times_are_local)
{
    static const char *const cases[][2] = {
        {"2026-12-24T22:00", "2026-12-24T21:00"},  {"2026-07-01", "2026-06-30T22:00"},
        {"2026-03-29T02:30", "2026-03-29T01:30"},  {"2026-03-29T03:00", "2026-03-29T01:00"},
        {"2026-10-25T02:30", "2026-10-25T00:30"},  {"2026-10-25T03:00", "2026-10-25T02:00"},
        {"2026-12-24T22:00Z", "2026-12-24T22:00"}, {"1798149600000", "2026-12-24T22:00"}};
    int64_t wall_ms;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert(locale_parse_time("Europe/Berlin", cases[i][0], &wall_ms));
        ck_assert_msg(wall_ms == utc(cases[i][1]), "%s", cases[i][0]);
    }
    ck_assert(!locale_parse_time("Europe/Atlantis", "2026-12-24T22:00", &wall_ms));
}

static bool prefers_german(const char *header)
{
    return accept_language(header, "de") > 0 &&
           accept_language(header, "de") > accept_language(header, "en");
}

TEST(the_preferred_language_wins)
{
    ck_assert(prefers_german("de-CH"));
    ck_assert(prefers_german("fr, DE;q=0.8, en;q=0.7"));
    ck_assert(prefers_german("de, en"));
    ck_assert(!prefers_german("en-US, de"));
    ck_assert(!prefers_german("de;q=0.5, en;q=0.501"));
    ck_assert(!prefers_german("de;q=0"));
    ck_assert(!prefers_german("den, *"));
    ck_assert(!prefers_german(NULL));
}
