/* Lines of the journal: what those have in common who look into the past. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <string.h>
#include <time.h>

enum { LINES_ASKED = 2000, DAY_MS = 24 * 3600 * 1000 };

/* "10m" or "10m ago"; "HH:MM[:SS]" of the last 24 hours; "YYYY-MM-DD HH:MM[:SS]", with a T between
 * and a Z behind it in UTC. */
static bool parse_time(const char *text, int64_t *wall_ms)
{
    static const char *const days[] = {"%Y-%m-%d %H:%M:%S", "%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M:%S",
                                       "%Y-%m-%dT%H:%M"};
    static const char *const hours[] = {"%H:%M:%S", "%H:%M"};
    int64_t now_ms = now_wall_ms(), ago_ms;
    time_t now = (time_t)(now_ms / 1000);
    struct tm tm = {0};
    char span[32];
    text_copy(span, sizeof(span), text);
    span[strcspn(span, " ")] = '\0';
    if (text_parse_duration(span, &ago_ms)) {
        *wall_ms = now_ms - ago_ms;
        return true;
    }
    for (size_t i = 0; i < sizeof(days) / sizeof(days[0]); i++) {
        tm = (struct tm){.tm_isdst = -1};
        const char *rest = strptime(text, days[i], &tm);
        bool is_utc = rest != NULL && strcmp(rest, "Z") == 0;
        if (rest == NULL || (rest[0] != '\0' && !is_utc))
            continue;
        int day = tm.tm_mday;
        *wall_ms = (int64_t)(is_utc ? timegm(&tm) : mktime(&tm)) * 1000;
        return tm.tm_mday == day; /* else that month has fewer days */
    }
    for (size_t i = 0; i < sizeof(hours) / sizeof(hours[0]); i++) {
        localtime_r(&now, &tm);
        tm.tm_sec = 0;
        const char *rest = strptime(text, hours[i], &tm);
        if (rest == NULL || rest[0] != '\0')
            continue;
        *wall_ms = (int64_t)mktime(&tm) * 1000;
        if (*wall_ms > now_ms)
            *wall_ms -= DAY_MS;
        return true;
    }
    return false;
}

bool read_time(const char *text, int64_t *wall_ms)
{
    bool is_time = parse_time(text, wall_ms);
    if (is_time && *wall_ms <= now_wall_ms())
        return true;
    if (is_time)
        out_error("'%s' is in the future", text);
    else
        out_error(
            "'%s' is not a time: write 03:12, \"2026-11-23 03:12:05\", or 10m for ten minutes ago",
            text);
    return false;
}

int ctl_get_past(const struct ctl *ctl, json_t **status, json_t **journal)
{
    char path[64];
    text_format(path, sizeof(path), "/api/v1/journal?count=%d", LINES_ASKED);
    *journal = NULL;
    int code = ctl_get(ctl, "/api/v1/status", status);
    return code == CTL_OK ? ctl_get(ctl, path, journal) : code;
}

bool line_is_of(const json_t *line, const char *event)
{
    return strcmp(json_text(line, "event"), event) == 0;
}

bool line_is_about(const json_t *line, const json_t *status, const char *name)
{
    const json_t *service = json_find(json_object_get(status, "services"), "name", name);
    const char *object = json_text(line, "object");
    return text_has_word(object, name) ||
           json_find(json_object_get(service, "vips"), "name", object) != NULL;
}
