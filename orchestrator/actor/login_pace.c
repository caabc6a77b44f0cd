#include "orchestrator/actor/login_pace.h"

#include "orchestrator/machine/login_results.h"

enum { DENIALS_MAX = 2, FAILURES_SURE = 3 };

int64_t login_pace_due_ms(const struct login_pace *pace, bool has_duty, uint64_t spread)
{
    uint64_t period_ms = has_duty ? LOGIN_PERIOD_MS : LOGIN_MONITORED_PERIOD_MS;
    int64_t due_ms = pace->tested_ms + (int64_t)(period_ms - spread % (period_ms / 4));
    if (pace->failures > 0)
        due_ms = pace->tested_ms + (has_duty ? LOGIN_RETRY_MS : LOGIN_PAUSE_MS);
    int64_t forgotten_ms = pace->denials > 0 ? pace->denied_ms + LOGIN_PAUSE_MS : 0;
    return due_ms > forgotten_ms ? due_ms : forgotten_ms;
}

bool login_pace_risks_ban(const struct login_pace *pace, int64_t now_ms)
{
    return pace->denials >= DENIALS_MAX && now_ms - pace->denied_ms < LOGIN_PAUSE_MS;
}

void login_pace_note_success(struct login_pace *pace, int64_t now_ms)
{
    pace->tested_ms = now_ms;
    pace->failures = pace->weight = 0;
}

/* A denial cannot be repeated soon, so that of another controller may confirm it. */
void login_pace_note_failure(struct login_pace *pace, bool is_denied, int64_t now_ms)
{
    pace->tested_ms = now_ms;
    if (pace->failures < FAILURES_SURE)
        pace->failures++;
    if (pace->failures == FAILURES_SURE)
        pace->weight = LOGIN_WEIGHT_SURE;
    if (!is_denied)
        return;
    if (pace->weight < LOGIN_WEIGHT_SURE)
        pace->weight++;
    if (now_ms - pace->denied_ms >= LOGIN_PAUSE_MS)
        pace->denials = 0;
    pace->denials++;
    pace->denied_ms = now_ms;
}
