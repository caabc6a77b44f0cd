/* The results table: the latest observation of every check, in shared memory. The supervisor makes
 * it once (a sparse memory file), checkers write it, and read what others found where that is
 * compared; the status process maps it read-only. Plain observations cost the log nothing that way.
 * It is read by the number of a check in the policy at `policy_index`; readers skip results of
 * another policy. Who runs the check has an entry for it, which stays its own when the number
 * changes, and none before the check has run. Each entry is guarded by a sequence count:
 * results_read copies it and fails only while a writer is in it for longer than a few tries. */
#ifndef SYS_RESULTS_H
#define SYS_RESULTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    RESULTS_SLOTS_MAX = 1 << 18, /* checks: 50,000 services with five each */
    RESULTS_OUTPUT_SIZE = 8192,  /* Nagios accepts as much. */
    RESULTS_PERFDATA_SIZE = 8192,
    RESULTS_CHECKERS_MAX = 8,
    RESULTS_LATENESS_BUCKETS = 8, /* upper bounds in results_lateness_ms, the last one infinite */
    RESULTS_DURATION_BUCKETS = 9, /* likewise, in results_duration_ms */
    RESULTS_NAMES_MAX = 1024,     /* of checks; the last place is for all others */
};

extern const int64_t results_lateness_ms[RESULTS_LATENESS_BUCKETS]; /* 1 5 10 50 100 500 1000 inf */
extern const int64_t results_duration_ms[RESULTS_DURATION_BUCKETS];

struct result {
    uint64_t policy_index;
    uint8_t state;     /* Nagios code 0-3 of the last observation */
    bool serves;       /* although the state is CRITICAL */
    bool is_truncated; /* output was longer than we keep */
    char reason[32];   /* "" or "timeout" "bad-exit" "signal:SEGV" "not-found" ... */
    int64_t started_wall_ms;
    int64_t duration_us;   /* kept up to an hour */
    uint32_t asked_from_s; /* by the wall clock. Ahead: it is outside of its hours until then; else
                              when they began last; 0: it was never outside */
    uint32_t found_s;      /* of a passive result; see checks/passive_order.h */
    uint64_t runs;         /* these are kept up to UINT32_MAX */
    uint64_t runs_by_state[4]; /* OK: all others */
    uint64_t timeouts;
    uint32_t origin;  /* 0: it ran here; else the seat of a controller or the id of an observer */
    uint32_t attempt; /* contradicting observations in a row */
    char output[RESULTS_OUTPUT_SIZE];     /* text, UTF-8 */
    char perfdata[RESULTS_PERFDATA_SIZE]; /* as the plugin wrote it */
};

#define RESULTS_OTHER_NAMES "(others)"

struct results_durations { /* of all runs of the checks of one name */
    char name[48];         /* "": there are no more */
    uint64_t counts[RESULTS_DURATION_BUCKETS];
    int64_t sum_us;
};

/* What checks that are due wait for. */
enum results_lack {
    RESULTS_LACK_NOTHING,
    RESULTS_LACK_PROCESSOR,
    RESULTS_LACK_PROGRAMS,    /* as many run as may */
    RESULTS_LACK_CONNECTIONS, /* likewise */
    RESULTS_LACKS,
};

struct results_checker { /* one for each checker process */
    uint64_t lateness_counts[RESULTS_LATENESS_BUCKETS];
    int64_t lateness_sum_us;
    uint64_t lateness_count;
    uint32_t running;
    uint32_t queued;
    uint32_t late_failover_ms; /* by how much the next ones that wait are late now: those that */
    uint32_t late_other_ms;    /* services are moved for, and the others */
    uint32_t lack;             /* enum results_lack */
    struct results_durations durations[RESULTS_NAMES_MAX];
};

struct results; /* a mapping */

/* A new memory file, or a negative error. The fd is the caller's. */
int results_create(void);

/* Map the table; fd stays the caller's. NULL on failure. */
struct results *results_open(int fd, bool writable);
void results_close(struct results *results);

/* All zero: it has not run. */
bool results_read(const struct results *results, uint32_t check, struct result *result);

/* For whoever writes now and then: into the entry that this mapping has for the check. */
void results_write(struct results *results, uint32_t check, const struct result *result);

/* Into an entry of one's own; 0: a new one. Returns which, 0: there is no room. A newer policy may
 * have given the number to another check already, whose result readers go on to see. */
uint32_t results_put(struct results *results, uint32_t entry, uint32_t check,
                     const struct result *result);

/* What is in an entry of one's own; all zero for 0. */
void results_look(const struct results *results, uint32_t entry, struct result *result);

/* The same with empty texts: reading long ones takes a system call. */
void results_look_numbers(const struct results *results, uint32_t entry, struct result *result);

/* The check of this entry goes on under another policy; or nobody needs it any more. 0 is fine. */
void results_move(struct results *results, uint32_t entry, uint32_t check, uint64_t policy_index);
void results_drop(struct results *results, uint32_t entry);

/* This process is the checker of that number: before it writes. And: what the ones before it left
 * has been looked at, and makes room. */
void results_set_checker(struct results *results, uint32_t index);
void results_forget_former(struct results *results);

/* The numbers alone, for whoever looks at all checks again and again. *sequence: of the last
 * glance, 0 at first; false at once if nothing was written since. */
struct glance {
    uint64_t policy_index;
    int64_t started_wall_ms;
    uint32_t duration_us, runs, runs_by_state[4];
    uint8_t state;
};
bool results_glance(const struct results *results, uint32_t check, uint32_t *sequence,
                    struct glance *glance);

/* The statistics block of checker number `index`; the writer owns it. */
struct results_checker *results_checker(struct results *results, uint32_t index);

#endif
