/* The jobs of one checker: the checks of the adopted policy that are its share, each with its
 * schedule, its damped opinion and its counters. Starts what is due, writes each observation into
 * the results table, hands changed opinions to the reporter.
 * A new policy keeps the phase, counters and opinion of a check that still asks the same question
 * of the same target under the same identity; a check that asks something else starts anew. */
#ifndef CHECKER_JOBS_H
#define CHECKER_JOBS_H

#include "checks/check_ops.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/checker/reporter.h"
#include "orchestrator/checker/schedule.h"
#include "orchestrator/checker/shared_checks.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/proto/shared_bytes.h"
#include "orchestrator/sys/results.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct job;

struct relay { /* of results to other controllers: job_relay.c */
    struct timer *timer;
    bool is_started;
    struct buf batch;
    size_t next;      /* the job whose result is repeated next */
    int64_t round_ms; /* when that began with the first job */
};

struct jobs {
    struct check_context context;
    struct reporter *reporter; /* borrowed */
    struct results *results;   /* borrowed; NULL until there is a table */
    uint32_t checker_index, checker_count;
    struct schedule schedule;
    struct timer *timer;
    struct relay relay;
    struct shared_bytes *policy;   /* packed */
    struct questions *questions;   /* of its checks; NULL before the first one */
    Ephor__Policy *compared;       /* the policy unpacked, if a check here compares; else NULL */
    size_t check_count;            /* in it, here or elsewhere */
    Ephor__Assignment *assignment; /* which of them run on this controller; NULL: all, alone */
    uint64_t policy_index;
    struct job **list; /* by check number */
    size_t count;
    size_t running;                 /* runs whose callback is still to come, gone jobs included */
    void (*on_drained)(void *data); /* set by jobs_stop */
    void *on_drained_data;
    struct json_t *trends; /* the warnings, by check; NULL until a list has arrived */
    int64_t started_ms;
    Ephor__PassiveResults *postponed; /* NULL: There are none. */
    struct timer *postponed_timer;    /* NULL until it is needed */
    bool takes_postponed;
};

/* 0 or ERR_NOMEM. loop, http and reporter are borrowed. */
int jobs_init(struct jobs *jobs, struct loop *loop, struct http_client *http,
              struct reporter *reporter);

/* Free everything; nothing may be running (see jobs_stop). */
void jobs_close(struct jobs *jobs);

/* This checker's share and how many plugins may run at once. Takes effect at once. */
int jobs_set_share(struct jobs *jobs, uint32_t checker_index, uint32_t checker_count,
                   uint32_t programs_max);

/* policy is packed, and kept; assignment (which may be NULL) is borrowed. On failure the old policy
 * stays: ERR_NOMEM, ERR_CORRUPT: it cannot be read. */
int jobs_adopt(struct jobs *jobs, struct shared_bytes *policy, uint64_t policy_index,
               const Ephor__Assignment *assignment);

/* Other controllers have come or gone. Ignored if it is of another policy. 0 or ERR_NOMEM. */
int jobs_set_assignment(struct jobs *jobs, const Ephor__Assignment *assignment);

/* What the cluster says of checks, and where somebody doubts it. */
void jobs_take_verdicts(struct jobs *jobs, const Ephor__Verdicts *verdicts);

/* Somebody ran checks for us. Those that are not here are passed over. */
void jobs_take_passive(struct jobs *jobs, const Ephor__PassiveResults *results);

/* Results of checks for which this controller stands by. Others are ignored. */
void jobs_take_relayed(struct jobs *jobs, const Ephor__RelayedResults *results);

/* The trend warnings that apply from now on. */
void jobs_take_trends(struct jobs *jobs, const Ephor__Forecasts *trends);

/* A new table: write into it from now on (borrowed), what is known at once. */
void jobs_set_results(struct jobs *jobs, struct results *results);

/* A reload may have supplied what a failing check lacked, such as a secret. Those that would show
 * it only after more than a minute run again soon. jobs_set_share must follow. */
void jobs_repeat_failed(struct jobs *jobs);

/* Lists the members' checks that a restart may cure. Without a leader, opinions get nowhere. */
void jobs_send_failed(const struct jobs *jobs, struct link *quorum);

/* Hand every known opinion to the reporter. */
void jobs_report_all(struct jobs *jobs);

/* Start nothing any more, cancel what runs; on_drained follows when nothing does, possibly from
 * inside. */
void jobs_stop(struct jobs *jobs, void (*on_drained)(void *data), void *data);

#endif
