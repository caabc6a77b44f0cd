#include "orchestrator/core/real_time.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/core.h"

#include <string.h>

/* ---------------------------------------------------------------- gaps */

static struct age add(struct age a, struct age b)
{
    int64_t ms = a.ms + b.ms;
    return (struct age){ms < TIME_MAX_MS ? ms : TIME_MAX_MS, a.is_known && b.is_known};
}

static int64_t shift_of(const struct time_gap *gap)
{
    int64_t shift_ms = gap[1].offset_ms - gap[0].offset_ms;
    return shift_ms < 0 ? -shift_ms : shift_ms;
}

/* The gap that moves dates the least is added to the next one. Ages then only grow. The newest
 * gaps stay as they are, because rules depend on them. */
static void make_room(struct time_gaps *gaps)
{
    struct time_gap *least = gaps->list;
    for (struct time_gap *gap = least + 1; gap < gaps->list + GAPS_MAX * 3 / 4; gap++)
        if (shift_of(gap) < shift_of(least))
            least = gap;
    least[1].length = add(least[0].length, least[1].length);
    gaps->count--;
    memmove(least, least + 1, (size_t)(gaps->list + gaps->count - least) * sizeof(*least));
}

void real_time_bring_closer(int64_t *until_ms, int64_t by_ms)
{
    if (*until_ms > 0)
        *until_ms = *until_ms > by_ms ? *until_ms - by_ms : 1;
}

static void bring_deadlines_closer(struct core *core, int64_t by_ms)
{
    real_time_bring_closer(&core->paused_until_ms, by_ms);
    for (uint32_t i = 0; i < core->pause_count; i++)
        real_time_bring_closer(&core->pauses[i].until_ms, by_ms);
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        real_time_bring_closer(&core_node(core, i)->maintenance_until_ms, by_ms);
        real_time_bring_closer(&core_node(core, i)->excused_until_ms, by_ms);
    }
    for (int32_t i = 0; i < core_service_count(core) && core->sites.count > 0; i++)
        if (core_service(core, i)->has_more)
            real_time_bring_closer(
                &core_change_service(core, core_service(core, i))->site.return_until_ms, by_ms);
}

int64_t real_time_note_gap(struct core *core, struct age length)
{
    struct time_gaps *gaps = &core->gaps;
    if (gaps->count == GAPS_MAX)
        make_room(gaps);
    gaps->list[gaps->count++] = (struct time_gap){core->at_ms, core->wall_ms - core->at_ms, length};
    if (core->rules < RULES_REAL_TIME)
        return 0;
    bring_deadlines_closer(core, length.ms);
    return length.ms;
}

/* ---------------------------------------------------------------- ages */

struct age age_of_instant(const struct core *core, struct instant instant, int64_t until_ms)
{
    const struct time_gaps *gaps = &core->gaps;
    struct age age = {until_ms - instant.at_ms + instant.before_ms, true};
    for (uint32_t i = 0; i < gaps->count && core->rules >= RULES_REAL_TIME; i++)
        if (gaps->list[i].at_ms >= instant.at_ms && gaps->list[i].at_ms < until_ms)
            age = add(age, gaps->list[i].length);
    return age;
}

struct age age_of_entry(const struct core *core, int64_t at_ms)
{
    return age_of_instant(core, (struct instant){at_ms, 0}, core->at_ms);
}

struct instant instant_of_age(const struct core *core, struct age age)
{
    int64_t ms = age_may_exceed(age, TIME_MAX_MS) ? TIME_MAX_MS : age.ms;
    return (struct instant){core->at_ms, ms > 0 ? ms : 0};
}

const char *age_text(struct age age, char text[32])
{
    return age.is_known ? text_from_age(text, 32, age.ms) : _("an unknown time");
}

/* ---------------------------------------------------------------- dates */

/* If the clocks before and after a measured gap contradict its length, one of them was wrong. The
 * later one is believed, so that the present minus a date remains the age. */
int64_t real_time_date(const struct core *core, int64_t at_ms)
{
    enum { DIFFER_MAX_MS = 10000 }; /* An entry may wait for almost so long before it is stamped. */
    int64_t offset_ms = core->wall_ms - core->at_ms, set_ms = 0;
    if (at_ms <= 0 || core->wall_ms <= 0)
        return 0;
    for (uint32_t i = core->gaps.count; i-- > 0 && core->gaps.list[i].at_ms >= at_ms;) {
        const struct time_gap *gap = &core->gaps.list[i];
        int64_t error_ms = offset_ms - gap->length.ms - (gap->offset_ms + set_ms);
        if (gap->length.is_known && (error_ms > DIFFER_MAX_MS || error_ms < -DIFFER_MAX_MS))
            set_ms += error_ms;
        offset_ms = gap->offset_ms + set_ms;
    }
    return at_ms + offset_ms;
}

int64_t real_time_now(const struct core *core, int64_t wall_ms)
{
    return core->at_ms + wall_ms - core->wall_ms;
}
