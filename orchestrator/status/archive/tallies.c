/* Periods of availability. */
#include "orchestrator/status/archive/tallies.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <time.h>

void tallies_ask_period(struct archive_ask *ask, int64_t from_ms, int64_t to_ms)
{
    uint32_t i = ask->tallies.period_count++;
    PRE(i < ARCHIVE_PERIODS_MAX);
    ask->tallies.periods[i].from_ms = from_ms;
    ask->tallies.periods[i].to_ms = to_ms;
    ask->from_ms = i == 0 || from_ms < ask->from_ms ? from_ms : ask->from_ms;
    ask->to_ms = i == 0 || to_ms > ask->to_ms ? to_ms : ask->to_ms;
}

bool tallies_read_period(const char *text, int64_t now_ms, int64_t *from_ms, int64_t *to_ms)
{
    struct tm tm = {.tm_mday = 1};
    int64_t span_ms;
    if (text_parse_duration(text, &span_ms) && span_ms > 0) {
        *from_ms = span_ms < now_ms ? now_ms - span_ms : 0;
        *to_ms = now_ms;
        return true;
    }
    const char *rest = strptime(text, "%Y-%m", &tm);
    if (rest == NULL || rest[0] != '\0')
        return false;
    *from_ms = (int64_t)timegm(&tm) * 1000;
    tm.tm_mon++;
    *to_ms = (int64_t)timegm(&tm) * 1000;
    *to_ms = *to_ms < now_ms ? *to_ms : now_ms;
    return *from_ms < *to_ms;
}

const char *tallies_month(char text[16], int64_t wall_ms, int months_back)
{
    time_t s = (time_t)(wall_ms / 1000);
    struct tm tm = {.tm_year = 0};
    gmtime_r(&s, &tm);
    int month = (tm.tm_year + 1900) * 12 + tm.tm_mon - months_back;
    text_format(text, 16, "%04d-%02d", month / 12, month % 12 + 1);
    return text;
}

void tallies_ask_name(struct archive_ask *ask, const struct core *core, const char *name)
{
    bool is_node =
        core != NULL && core_find_service(core, name) == NONE && core_find_node(core, name) != NONE;
    ask->tallies.kinds[ask->tallies.name_count] = is_node ? ARCHIVE_NODE : ARCHIVE_SERVICE;
    text_copy(ask->tallies.names[ask->tallies.name_count++], NAME_SIZE, name);
}
