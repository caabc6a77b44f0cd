/* The answer to ARCHIVE_TALLIES: a struct tallies, then its rows, then the outages. The API's
 * availability is computed by the same function (archive_shares.c). */
#ifndef STATUS_ARCHIVE_TALLIES_H
#define STATUS_ARCHIVE_TALLIES_H

#include "orchestrator/status/archive/past.h"

enum { OUTAGES_MAX = 100 };

struct tally { /* of one object in one period */
    struct shares shares;
    uint32_t outages;   /* without planned downtime */
    int64_t longest_ms; /* of them */
};

struct tally_row {
    char name[NAME_SIZE];
    int64_t kind; /* ARCHIVE_SERVICE or ARCHIVE_NODE */
    struct tally periods[];
};

struct outage {
    int64_t from_ms, until_ms; /* cut to the period */
    int64_t down_ms;           /* less than that if a part was planned or not monitored */
};

struct tallies {
    struct archive_tallies_ask ask;
    uint32_t row_count; /* in the order of the names that were asked for, else by kind and name */
    uint32_t outage_count;              /* that there were; the newest OUTAGES_MAX are kept */
    struct outage outages[OUTAGES_MAX]; /* outage i is at i % OUTAGES_MAX */
    bool is_cut;                        /* there was no time for all rows */
};

static inline size_t tally_row_size(const struct archive_tallies_ask *ask)
{
    return sizeof(struct tally_row) + ask->period_count * sizeof(struct tally);
}

static inline const struct tally_row *tallies_row(const struct tallies *tallies, uint32_t i)
{
    return (const void *)((const char *)(tallies + 1) + i * tally_row_size(&tallies->ask));
}

static inline int64_t tally_up_ms(const struct tally *t)
{
    return t->shares.state_ms[STATE_OK] + t->shares.state_ms[STATE_WARNING];
}

static inline int64_t tally_down_ms(const struct tally *t) /* planned or not */
{
    return t->shares.state_ms[STATE_CRITICAL];
}

/* Add a period to a question, and widen the question to contain it. */
void tallies_ask_period(struct archive_ask *ask, int64_t from_ms, int64_t to_ms);

/* Adds the service of this name to a question, or the node if there is only that. */
void tallies_ask_name(struct archive_ask *ask, const struct core *core, const char *name);

/* "30d" up to now, or a month such as "2026-11" in UTC, as far as it has passed. */
bool tallies_read_period(const char *text, int64_t now_ms, int64_t *from_ms, int64_t *to_ms);

/* The name of the month so many months before that of a moment: "2026-11". */
const char *tallies_month(char text[16], int64_t wall_ms, int months_back);

#endif
