/* Adds up the values of one minute, and assigns each series its slot in the file. No I/O. */
#ifndef STATUS_SERIES_COLLECTOR_H
#define STATUS_SERIES_COLLECTOR_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/series/series.h"
#include "orchestrator/status/view/ids.h"

enum {
    COLLECTOR_SLOTS_MAX = 1000000,
    /* A check may add so many series beyond the items of one result, so that changing labels do not
     * use up all slots. */
    COLLECTOR_NEW_MAX = 200,
};

struct series_description { /* followed by check, label, unit, warning and critical, with NULs */
    uint64_t id;
    double scale, limit; /* from the printed unit to the stored one; as in struct series_line */
    uint32_t slot, kind;
};

struct series_batch { /* one minute, for the file */
    int64_t at_s;
    struct series_point *points; /* by slot */
    uint32_t count;
    struct buf descriptions; /* of series that are new or changed, and of each once a day */
    struct buf moves;        /* struct series_move */
};
void series_batch_close(struct series_batch *batch);

struct collector {
    struct ids ids;        /* of series */
    struct tally *tallies; /* by their number in ids */
    uint32_t room;         /* of tallies */
    uint32_t *free_slots;  /* below slot_count; the lowest is last */
    uint32_t free_count, slot_count, slots_max;
    int64_t at_s;            /* the current minute */
    struct buf descriptions; /* for its batch */
    uint32_t refused;        /* values in it for which there was no slot */
};

/* ids: of the series in the file, by slot; 0: the slot is free. 0 or ERR_NOMEM; close it anyway. */
int collector_init(struct collector *c, const uint64_t *ids, uint32_t count, int64_t at_s);
void collector_close(struct collector *c);

struct collector_result {
    const char *check;
    const char *perfdata;
    int64_t wall_ms;
    int64_t duration_us; /* 0: it did not run here */
};

/* *added counts the series that this check has added. Returns false if there was no slot for a
 * value that has a limit, and whose trend could therefore matter. */
bool collector_add(struct collector *c, const struct collector_result *result, uint16_t *added);

/* Frees the slots of these series. The others keep their values. False: out of memory. */
bool collector_forget(struct collector *c, struct ids *gone);

/* Would another series be refused? */
bool collector_is_full(const struct collector *c);

/* Ends the current minute and begins the one at next_s. False: out of memory, it is lost. */
bool collector_take(struct collector *c, int64_t next_s, struct series_batch *batch);

/* A batch was lost, and with it descriptions: repeat all. */
void collector_repeat_descriptions(struct collector *c);

#endif
