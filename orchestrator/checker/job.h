/* One job, for the files of this folder that make up struct jobs (jobs.h) only. There may be
 * hundreds of thousands: what many have in common, or need only now and then, is elsewhere. */
#ifndef CHECKER_JOB_H
#define CHECKER_JOB_H

#include "orchestrator/checker/jobs.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/opinion.h"
#include "orchestrator/core/verdicts/window.h"

struct job {
    struct schedule_item item;
    struct report_item report;
    const Ephor__Check *check;   /* of jobs->questions: without its identity and target */
    struct job_more *more;       /* NULL: nothing */
    uint32_t entry;              /* in the results table, with all that is counted; 0: none yet */
    uint32_t target;             /* of the check */
    uint16_t attempt, criticals; /* these and the opinion: struct damping */
    uint16_t silent_beats;       /* while it is dormant: since the last relayed result */
    uint16_t durations;          /* the place of its name in results_checker.durations */
    uint8_t cause;               /* of the last observation; the report has the one told */
    uint8_t opinion : 2;
    uint8_t state : 2;   /* of the last observation */
    uint8_t verdict : 2; /* of the cluster, as it told last */
    bool is_known : 1;   /* the opinion */
    bool has_verdict : 1;
    bool is_staying : 1, is_untold : 1; /* while a policy is taken up: jobs_adopt.c */
    uint8_t duty : 3;                   /* enum duty */
    bool is_dormant : 1;                /* it stands by, and receives results */
    bool is_presumed_ok : 1; /* it was OK when it was taken over, and has not run since */
    bool is_outdated : 1;    /* the cluster has asked for its next run, which counts at once */
    uint8_t early_runs : 3;  /* that are left after a start: see job_follow_start */
    char id[];               /* of the check */
};

struct job_more { /* what most jobs need only while they run */
    struct jobs *jobs;
    struct job *job;         /* NULL: its policy has gone */
    struct check_run *run;   /* NULL: it does not run */
    struct job_items *items; /* NULL: None fails. */
    int64_t started_wall_ms;
    int64_t received_ms; /* PASSIVE: when the last result came; 0: not looked at yet */
    char *text;          /* what is told of its opinion, and behind its end who holds a VIP, as the
                            newest answer says; NULL: neither */
    uint8_t resource, offender_size; /* of the text: see struct check_more */
    uint32_t asked_from_s;           /* see struct result */
    uint32_t found_s;     /* PASSIVE: when the last result was found, by its sender's clock */
    int64_t recovered_ms; /* PASSIVE: when a result last ended a failure */
    bool has_postponed;   /* PASSIVE: Later results wait in jobs.postponed. */
    bool is_overtaken;    /* During this run, the cluster has asked for a new result. */
    bool is_superseded;   /* During this run, the cluster has agreed that the target works again. */
    uint8_t vote;         /* of the newest run */
    int64_t began_ms;  /* What the next report tells has been so since then; 0: It is not known. */
    int64_t failed_ms; /* The failures before the newest results began then; 0: There were none. */
    int64_t first_error_ms, last_error_ms; /* of the errors that the window is following */
    struct window window;
    int64_t retry_due_ms;          /* while the current or next run is a repetition; otherwise 0 */
    struct observation *timed_out; /* It is being repeated with a shorter timeout; or NULL. */
    uint8_t failure_cause;         /* of the last failure in the window */
    char failure[FAILURE_SIZE];
};

/* job.c: to be written to. NULL: out of memory. */
struct job_more *job_change_more(struct jobs *jobs, struct job *job);
void job_more_free(struct job_more *more);
void job_tidy(struct job *job); /* Frees job.more if it has nothing worth keeping. */

/* job.c: it does not run. What is in the results table stays. */
void job_free(struct job *job);

/* job.c: the result of its run, if there is one, is not wanted. */
void job_cancel_run(struct job *job);

/* job.c: it is not asked any more. */
void job_remove(struct jobs *jobs, struct job *job);

/* jobs.c: start what is due, sleep until the next. */
void jobs_start_due(struct jobs *jobs);

/* job_trends.c: is it too early to report this first OK? A trend warning must not recover only
 * because the checker was restarted. */
bool job_awaits_trend(const struct jobs *jobs, const struct job *job, const struct observation *o);

/* job_trends.c: the trend warning for this observation, and in `warned` the observation with it.
 * NULL: there is none. */
const char *job_add_trend(const struct jobs *jobs, const struct job *job,
                          const struct observation *o, struct observation *warned);

/* job_hours.c: is it outside of its hours? What is known of it stays as it is, but for that. */
bool job_rests(struct jobs *jobs, struct job *job);

/* job_hours.c: when the hours of a check begin, by the local time of then; now_ms: it is within
 * them.
 */
int64_t job_opening(const Ephor__Check *check, int64_t now_ms);

/* job_opinion.c: an observation of a run that began then; 0: of none, but of what is known. */
void job_learn(struct jobs *jobs, struct job *job, const struct observation *o,
               int64_t started_wall_ms);

/* job_opinion.c: the part of it that is about the opinion. */
void job_judge(struct jobs *jobs, struct job *job, const struct observation *o);

/* job_items.c: runs before the opinion follows job.state. Returns true if the opinion has other
 * items now. `added` is then a new one with which the output does not begin, or NULL. */
bool job_follow_items(struct jobs *jobs, struct job *job, const struct observation *o,
                      const char **added);
bool job_doubts_items(const struct job *job);
void job_add_items(const struct job *job, Ephor__OpinionChange *change);

/* job_window.c: Returns the timeout of the next run. */
uint32_t job_timeout_ms(const struct job *job);

/* job_window.c: Returns the result that a run stands for. If a repetition with a shorter timeout
 * has no success, that is the failure which it has repeated. */
const struct observation *job_result_of(const struct job *job, const struct observation *o);

/* job_window.c: Counts the result of a run. Returns true if it is a failure that is not to be
 * judged. */
bool job_holds_back(struct jobs *jobs, struct job *job, const struct observation *o);

/* job_window.c: After schedule_finish, moves the next run forward if the window wants that. A NULL
 * result ends the repetitions. This invalidates the result of job_result_of. */
void job_follow_up(struct jobs *jobs, struct job *job, const struct observation *o);

/* job_window.c: Measures the share of failures, because a service may move to this target. */
void job_compare(struct jobs *jobs, struct job *job);

/* job_window.c: Do the results of several controllers add up to `fall` and `rise`? */
bool job_is_shared(const struct job *job);

/* job_window.c: Adds the share of failed results to a report. */
void job_add_share(const struct job *job, Ephor__OpinionChange *change);

/* jobs_passive.c: is the last result still good? */
void job_look_at_age(struct jobs *jobs, struct job *job);

/* jobs_passive.c: this process is new. What the one before it found is still the newest result, and
 * nobody may tell it again what that one was told. */
void job_recall(struct jobs *jobs, struct job *job);

extern const struct report_ops job_report_ops;

/* job_opinion.c: the opinion changed; tell it. */
void job_report_opinion(struct jobs *jobs, struct job *job);

/* job_opinion.c: tell the newest answer with it. */
void job_recall_text(struct jobs *jobs, struct job *job);

/* job_opinion.c: take over the verdict if the newest answer says the same. True: the opinion
 * changed. */
bool job_agrees(struct job *job);

/* jobs.c: A monitor that has just begun to pass may only have seen a process that is about to fail.
 * So its next runs follow after 1, 2, 4 and 8 seconds. */
void job_follow_start(struct jobs *jobs, struct job *job, bool had_failed, int64_t now_ms);

/* job.c: by the number of its check. NULL: it does not run here. */
struct job *jobs_find(const struct jobs *jobs, uint32_t number);

/* job_duty.c: what a run of it takes. */
enum schedule_takes job_takes(const struct job *job);

/* job_duty.c: of a job in the schedule: start or stop running it, as the duty requires. */
void job_set_duty(struct jobs *jobs, struct job *job, enum duty duty);

/* job_duty.c: the same for all jobs, as an assignment lists them. */
void jobs_take_duties(struct jobs *jobs, const ProtobufCBinaryData *duties);

/* job_duty.c: a check of rates runs even while it stands by. Otherwise it would have no earlier
 * reading when it is to confirm a failure. */
bool job_needs_readings(const struct job *job);

/* job_duty.c: make it dormant, without an opinion. */
void job_suspend(struct jobs *jobs, struct job *job);

/* job_duty.c: the beat of a dormant job. */
void job_wait_for_result(struct jobs *jobs, struct job *job);

enum { RELAY_BATCH_SIZE = 32 << 10 }; /* So many bytes of results are sent without a delay. */

/* job_relay.c: 0 or ERR_NOMEM; start once a job is the primary; send its result soon. */
int jobs_init_relay(struct jobs *jobs);
void jobs_start_relay(struct jobs *jobs);
void job_relay_result(struct jobs *jobs, const struct job *job, struct result *result);

/* job_results.c: an observation into the table (origin: see struct result); or, without a new one,
 * from when on it is asked. */
void job_write_observation(struct jobs *jobs, struct job *job, const struct observation *o,
                           int64_t started_wall_ms, uint32_t origin);
void job_write_hours(struct jobs *jobs, struct job *job);

/* job_results.c: the statistics of this checker. */
void jobs_count_start(struct jobs *jobs, int64_t late_ms);
void jobs_count_running(struct jobs *jobs);
void job_count_duration(struct jobs *jobs, struct job *job, int64_t duration_us);

#endif
