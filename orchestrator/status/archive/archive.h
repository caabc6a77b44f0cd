/* What was the case: results of checks, states of everything, holders of addresses. What pages show
 * at once is in memory; the rest is asked for. Each controller keeps what it saw, and completes
 * the history of services from machine/timeline.h. */
#ifndef STATUS_ARCHIVE_H
#define STATUS_ARCHIVE_H

#include "orchestrator/core/core.h"
#include "orchestrator/status/view/lines.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    PAST_RESULTS = 60,  /* of each check, for the bar */
    PAST_SPANS = 48,    /* of each object, for the timeline */
    BEHIND_MS = 900000, /* for which a clock that has jumped is not believed */
};

enum archive_kind {
    ARCHIVE_SERVICE,
    ARCHIVE_NODE,
    ARCHIVE_VIP, /* OK: somebody holds it; CRITICAL: nobody does */
    ARCHIVE_CHECK,
    ARCHIVE_MEMBER,
    ARCHIVE_KINDS
};
enum archive_period { ARCHIVE_DAY, ARCHIVE_WEEK, ARCHIVE_MONTH, ARCHIVE_PERIODS };

struct archive;
struct buf;
struct effects;
struct loop;
struct machine;
struct results;

struct past_result { /* of one run here; of several that were too quick to tell apart, the worst */
    int64_t wall_ms;
    uint32_t duration_ms;
    uint8_t state; /* enum state */
};

struct past_span { /* in which nothing changed */
    int64_t from_wall_ms;
    int64_t until_wall_ms;  /* 0: it lasts */
    uint8_t state;          /* enum state */
    char holder[NAME_SIZE]; /* the node on which a service was active, or that held a VIP; "" */
};

struct archive *archive_new(void); /* NULL: out of memory */
void archive_free(struct archive *archive);

/* Keep it in dir/archive.db as well, from now on; nothing is looked at before the file was read. A
 * second time only the limits change. lines are borrowed for life. What goes wrong with the file is
 * logged, told by archive_health, and tried again. */
struct archive_limits {
    int64_t keep_ms;         /* changes of states, journal, results by the hour */
    int64_t keep_results_ms; /* results by five minutes */
    int64_t size_max;        /* bytes of the file */
};
int archive_keep(struct archive *archive, struct loop *loop, const struct lines *lines,
                 const char *dir, const struct archive_limits *limits);

/* Whoever waits for an answer gets one, and what is not written yet is: the loop must run, or be
 * freed, until that is done. */
void archive_end(struct archive *archive);

struct archive_health {
    bool is_kept; /* there is to be a file */
    bool is_ok;
    char trouble[256]; /* "": there is none */
    int64_t bytes;
};
void archive_health(const struct archive *archive, struct archive_health *health);

/* By how much the history is ahead of the clock. While that is positive, no availability is
 * recorded. archive may be NULL. */
int64_t archive_lead_ms(const struct archive *archive);

enum archive_question {
    ARCHIVE_HISTORY, /* what changed, with the journal; as JSON */
    ARCHIVE_SHARES,  /* how long everything was what; as JSON */
    ARCHIVE_TALLIES, /* the same of services in several periods: tallies.h */
    ARCHIVE_LINES,   /* of the journal: a struct archive_found, records behind it, their texts */
};

enum { ARCHIVE_PERIODS_MAX = 96, ARCHIVE_NAMES_MAX = 100 };

struct archive_tallies_ask {
    struct {
        int64_t from_ms, to_ms; /* within those of the question */
    } periods[ARCHIVE_PERIODS_MAX];
    uint32_t period_count;
    char names[ARCHIVE_NAMES_MAX][NAME_SIZE]; /* none: all services and nodes */
    uint8_t kinds[ARCHIVE_NAMES_MAX];         /* of the names: ARCHIVE_SERVICE or ARCHIVE_NODE */
    uint32_t name_count;
    bool wants_outages; /* of the first period */
};

/* A question that only the file can answer. cb runs once, with the answer or with why there is
 * none; also from inside this call. */
struct archive_ask {
    enum archive_question question;
    char object[ID_SIZE];   /* "": everything that changed, or the shares of all services */
    enum archive_kind kind; /* of the shares of all: nodes instead of services */
    char after[ID_SIZE];    /* of all: only those behind this one, by name */
    int64_t from_ms, to_ms; /* wall clock */
    uint32_t count;         /* of changes, of journal lines, of services */
    uint32_t skip;          /* lines newer than those that are wanted */
    uint64_t index;         /* > 0: lines from this entry on, and what led to it, to the end */
    struct line_wish wish;  /* which lines */
    struct archive_tallies_ask tallies;
};

struct archive_found {
    int64_t begins_ms; /* the oldest line that is kept; 0: there is none */
    uint32_t count;    /* of those that follow, the oldest first */
    bool is_cut;       /* there may be more: it took too long */
};
typedef void archive_cb(void *data, const struct buf *answer, const char *trouble);
void archive_start(struct archive *archive, const struct archive_ask *ask, archive_cb *cb,
                   void *data);

void archive_take_lines(struct archive *archive); /* those that are new in the journal */

/* One fact of that moment was applied, or a state was read (effects NULL: all may have changed).
 * What comes late, because this controller catches up or began anew, was not seen; fact_wall_ms is
 * 0 if it is known already. machine may be NULL. */
void archive_take_fact(struct archive *archive, const struct machine *machine,
                       const struct effects *effects, int64_t fact_wall_ms, int64_t wall_ms);

/* To be called every second. machine is NULL if it may be outdated. results may be NULL. */
void archive_look(struct archive *archive, const struct machine *machine,
                  const struct results *results, int64_t wall_ms);

/* The newest results of a check, the oldest first; how many. archive may be NULL: nothing is known.
 */
uint32_t archive_results(const struct archive *archive, int32_t check,
                         struct past_result dst[PAST_RESULTS]);

/* The newest spans of an object (its index in the core), the oldest first; how many. */
uint32_t archive_spans(const struct archive *archive, enum archive_kind kind, int32_t object,
                       struct past_span dst[PAST_SPANS]);

/* How much of the time, of that which is known, it was not CRITICAL: 0 to 1; negative: nothing is
 * known of this period. */
double archive_uptime(const struct archive *archive, enum archive_kind kind, int32_t object,
                      enum archive_period period);

#endif
