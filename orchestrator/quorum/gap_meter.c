#include "orchestrator/quorum/gap_meter.h"

#include "orchestrator/machine/fact_message.h"

/* Real clocks differ by a tenth of this or less. A follower that lags is corrected as slowly. */
enum { DRIFT_DIVISOR = 1000, READING_LASTS_MS = 3600000 };

/* Controllers in containers of one machine share its boot, but not always its clock. */
void gap_meter_init(struct gap_meter *meter, const char *boot, uint32_t controller)
{
    *meter = (struct gap_meter){.clock = boot[0] == '\0' ? 0 : fact_digest(boot) + controller};
}

void gap_meter_forget(struct gap_meter *meter)
{
    *meter = (struct gap_meter){.clock = meter->clock};
}

void gap_meter_note_own(struct gap_meter *meter, int64_t at_ms, int64_t mono_ms)
{
    if (!meter->is_known || mono_ms - at_ms > meter->offset_ms)
        *meter = (struct gap_meter){meter->clock, true, mono_ms - at_ms, mono_ms};
}

void gap_meter_note_entry(struct gap_meter *meter, int64_t at_ms, int64_t mono_ms)
{
    int64_t drift_ms = (mono_ms - meter->mono_ms) / DRIFT_DIVISOR;
    meter->mono_ms += drift_ms * DRIFT_DIVISOR;
    meter->offset_ms += drift_ms;
    if (meter->offset_ms > mono_ms - at_ms)
        meter->offset_ms = mono_ms - at_ms;
}

static const struct clock_reading *find_reading(const struct gap_meter *meter,
                                                const struct core *core)
{
    for (int i = 0; i < CONTROLLERS_MAX && meter->clock != 0; i++)
        if (core->gaps.readings[i].clock == meter->clock)
            return &core->gaps.readings[i];
    return NULL;
}

bool gap_meter_needs_reading(const struct gap_meter *meter, const struct core *core,
                             int64_t mono_ms)
{
    const struct clock_reading *reading = find_reading(meter, core);
    return core->rules >= RULES_REAL_TIME && meter->clock != 0 &&
           (reading == NULL || mono_ms >= reading->mono_ms + READING_LASTS_MS);
}

/* Returns false if nothing shows how far this clock was at least ahead of the last step. */
static bool find_offset(const struct gap_meter *meter, const struct core *core, int64_t *offset_ms)
{
    const struct clock_reading *reading = find_reading(meter, core);
    if (meter->clock != 0 && core->gaps.clock == meter->clock)
        *offset_ms = core->gaps.clock_offset_ms;
    else if (meter->is_known)
        *offset_ms = meter->offset_ms;
    else if (reading != NULL)
        *offset_ms =
            reading->mono_ms - reading->at_ms - (core->at_ms - reading->at_ms) / DRIFT_DIVISOR;
    else
        return false;
    return true;
}

struct age gap_meter_read(const struct gap_meter *meter, const struct core *core, int64_t mono_ms,
                          int64_t wall_ms)
{
    if (core == NULL)
        return (struct age){0, true};
    int64_t offset_ms = 0;
    bool is_known = find_offset(meter, core, &offset_ms);
    int64_t length_ms = mono_ms - offset_ms - core->at_ms;
    if (is_known && length_ms >= -1) /* A new term begins 1 ms ahead. */
        return (struct age){length_ms > 0 ? length_ms : 0, true};
    return (struct age){core->wall_ms > 0 && wall_ms > core->wall_ms ? wall_ms - core->wall_ms : 0,
                        false};
}
