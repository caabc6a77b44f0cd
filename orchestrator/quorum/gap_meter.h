/* How long has core time stood still before this controller's term? Wall clocks may be set or
 * differ, so the answer comes from its monotonic clock, by the distance between that and core time.
 *
 * An entry that this controller has proposed was stamped after that, which bounds the distance from
 * below. Further entries only correct the drift of the two clocks. All times are arguments. */
#ifndef QUORUM_GAP_METER_H
#define QUORUM_GAP_METER_H

#include "orchestrator/core/core.h"

struct gap_meter {
    uint64_t clock; /* This identifies the monotonic clock beyond one process; 0 if nothing does. */
    bool is_known;
    int64_t offset_ms; /* An entry was stamped no earlier than its core time plus this. */
    int64_t mono_ms;   /* Drift is corrected up to this time. */
};

/* `boot` is the id of this machine's boot, or "". */
void gap_meter_init(struct gap_meter *meter, const char *boot, uint32_t controller);

/* The state was replaced by a snapshot, possibly of another history. */
void gap_meter_forget(struct gap_meter *meter);

/* The entry of this core time was proposed here at `mono_ms`. */
void gap_meter_note_own(struct gap_meter *meter, int64_t at_ms, int64_t mono_ms);

/* The entry of this core time has been applied at `mono_ms`. */
void gap_meter_note_entry(struct gap_meter *meter, int64_t at_ms, int64_t mono_ms);

/* The log keeps a reading of each clock, because a restart loses the meter. Is that of this one
 * missing, or so old that drift would blur it? */
bool gap_meter_needs_reading(const struct gap_meter *meter, const struct core *core,
                             int64_t mono_ms);

/* Returns the time since the last step of the core, which may be NULL. */
struct age gap_meter_read(const struct gap_meter *meter, const struct core *core, int64_t mono_ms,
                          int64_t wall_ms);

#endif
