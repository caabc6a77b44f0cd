/* Turns the observations of a job into its opinion, and reports what has changed about that. */
#include "checks/cause.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/core/words.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static const char *text_of(const struct job *job)
{
    return job->more == NULL || job->more->text == NULL ? "" : job->more->text;
}

static uint8_t match_name(const char *text, const char *name, size_t size_max)
{
    size_t size = strnlen(name, size_max);
    return strncmp(text, name, size) == 0 && text[size] == ' ' ? (uint8_t)size : 0;
}

/* Returns the size of the worst item's name if the text begins with it. A recalled result has no
 * items, but mostly begins with the same one as the text before it. A forecast begins with one of
 * the paths that the check measures. */
static uint8_t find_offender(const struct job *job, const struct observation *o, const char *text)
{
    const Ephor__Check *check = job->check;
    uint8_t size = o->item_count > 0 ? match_name(text, o->items[0].name, OBSERVATION_ITEM_SIZE)
                                     : match_name(text, text_of(job), job->more->offender_size);
    bool may_forecast = check->kind == EPHOR__CHECK_KIND__NODE_FIGURE && check->trend_s > 0 &&
                        o->state == EPHOR__STATE__STATE_WARNING;
    for (size_t i = 1; may_forecast && i < check->n_argv; i++) {
        uint8_t path_size = match_name(text, check->argv[i], OBSERVATION_ITEM_SIZE);
        size = path_size > size ? path_size : size;
    }
    return size;
}

/* The first line, and who holds the VIP. True: the line says something else than before. Without
 * memory there is none, and the opinion counts all the same. */
static bool keep_text(struct jobs *jobs, struct job *job, const struct observation *o)
{
    char text[TEXT_SIZE];
    text_format_words(text, sizeof(text), "%.*s", (int)strcspn(o->output, "\n"), o->output);
    bool is_changed = strcmp(text_of(job), text) != 0;
    size_t size = strlen(text) + 1, holder_size = strlen(o->holder) + 1;
    struct job_more *more = job_change_more(jobs, job);
    if (more == NULL)
        return is_changed;
    enum resource resource = cause_find_resource(job->check, o);
    more->offender_size = find_offender(job, o, text);
    /* The resource of a host follows from its item, which a recalled result only has in its text.
     */
    if (resource != RESOURCE_NONE || o->item_count > 0 || more->offender_size == 0)
        more->resource = (uint8_t)resource;
    free(more->text);
    more->text = malloc(size + holder_size);
    if (more->text != NULL) {
        memcpy(more->text, text, size);
        memcpy(more->text + size, o->holder, holder_size);
    }
    return is_changed;
}

static struct job *job_of(const struct report_item *item)
{
    return (struct job *)((uintptr_t)item - offsetof(struct job, report));
}

static void add_text(const struct report_item *item, Ephor__OpinionChange *change)
{
    const struct job *job = job_of(item);
    change->provisional =
        item->is_provisional && !job->is_known && item->state == STATE_OK && item->attempts == 0;
    job_add_share(job, change);
    job_add_items(job, change);
    if (job->more != NULL && job->more->began_ms != 0)
        change->age_ms = (uint32_t)MIN(now_mono_ms() - job->more->began_ms, INT32_MAX);
    if (job->more != NULL && job->more->failed_ms != 0)
        change->blip_ms = (uint32_t)MIN(now_mono_ms() - job->more->failed_ms, INT32_MAX);
    if (job->more == NULL || job->more->text == NULL)
        return;
    change->resource = job->more->resource;
    change->offender_size = job->more->offender_size;
    change->text = job->more->text;
    change->holder = change->text + strlen(change->text) + 1;
}

/* What is well needs no evidence. Only who holds a VIP is compared with the next answer. */
static void on_taken(struct report_item *item)
{
    struct job *job = job_of(item);
    if (job->more == NULL || item->state != EPHOR__STATE__STATE_OK || item->attempts > 0 ||
        job->check->kind == EPHOR__CHECK_KIND__HOLDER)
        return;
    free(job->more->text);
    job->more->text = NULL;
    job_tidy(job);
}

const struct report_ops job_report_ops = {add_text, on_taken};

/* Who holds a VIP is not in the table. */
void job_recall_text(struct jobs *jobs, struct job *job)
{
    struct observation o = {.reason = ""};
    struct result newest;
    if (jobs->results == NULL || job->check->kind == EPHOR__CHECK_KIND__HOLDER)
        return;
    results_look(jobs->results, job->entry, &newest);
    o.state = (Ephor__State)newest.state;
    text_copy(o.reason, sizeof(o.reason), newest.reason);
    text_copy(o.output, sizeof(o.output), newest.output);
    text_copy(o.perfdata, sizeof(o.perfdata), newest.perfdata);
    keep_text(jobs, job, &o);
}

/* In a large installation, a fact costs more than the checks that it reports. */
static bool may_wait_for_others(const struct jobs *jobs, const struct job *job)
{
    enum { MANY_JOBS = 500, SLOW_MS = 30 * REPORT_COLLECT_MS };
    return jobs->count >= MANY_JOBS && job->check->interval_ms >= SLOW_MS && !job->is_outdated &&
           !job->report.is_urgent;
}

void job_report_opinion(struct jobs *jobs, struct job *job)
{
    job->report.cause = job->cause;
    job->report.state = job->opinion;
    job->report.attempts = 0;
    job->report.is_provisional = !job->is_known;
    if (may_wait_for_others(jobs, job))
        reporter_collect(jobs->reporter, &job->report);
    else
        reporter_add(jobs->reporter, &job->report);
    log_debug("opinion", "%s is %d: %s", job->id, job->opinion, text_of(job));
}

/* If several controllers run the check, a doubt is reported at once, because together they are sure
 * sooner. It counts until it is withdrawn, so its end is reported too. */
static void report_doubt(struct jobs *jobs, struct job *job, const struct observation *o)
{
    uint16_t attempts = job->state == STATE_CRITICAL ? job->criticals : job->attempt;
    if (!job->is_known)
        return;
    if (job->attempt == 0 || !job_is_shared(job))
        attempts = 0;
    if (attempts > UINT8_MAX)
        attempts = UINT8_MAX; /* more than any check asks for */
    if (attempts == job->report.attempts && (attempts == 0 || job->state == job->report.suspect))
        return;
    keep_text(jobs, job, o);
    job->report.cause = job->cause;
    job->report.state = job->opinion;
    job->report.suspect = job->state;
    job->report.attempts = (uint8_t)attempts;
    reporter_hasten(jobs->reporter, &job->report);
    log_debug("opinion", "%s is %d, and has been %u times %d: %s", job->id, job->opinion, attempts,
              job->state, text_of(job));
}

/* It is as bad as before, but in another way, twice in a row or when the cluster asked. */
static void report_cause(struct jobs *jobs, struct job *job, const struct observation *o,
                         uint8_t cause_before)
{
    /* An action may be waiting for this repetition (core/rules/evidence.h). */
    bool is_awaited = job->is_outdated && job->state == STATE_CRITICAL && job->check->failover &&
                      job->check->scope == EPHOR__SCOPE__MEMBER;
    if (job->attempt > 0 || !job->is_known || (job->cause == job->report.cause && !is_awaited) ||
        (job->cause != cause_before && !job->is_outdated) || job->report.attempts > 0)
        return;
    keep_text(jobs, job, o);
    job->report.cause = job->cause;
    reporter_add(jobs->reporter, &job->report);
}

/* A check of the holder also reports that another node answers, although its state stays OK. */
static void report_holder(struct jobs *jobs, struct job *job, const struct observation *o)
{
    if (job->check->kind != EPHOR__CHECK_KIND__HOLDER || job->attempt > 0 || !job->is_known)
        return;
    if (keep_text(jobs, job, o))
        reporter_add(jobs->reporter, &job->report);
}

/* The text has room for only a few items, so it begins with the new one. */
static void report_items(struct jobs *jobs, struct job *job, const struct observation *o)
{
    const char *added;
    if (!job_follow_items(jobs, job, o, &added))
        return;
    struct observation named = *o;
    if (added != NULL) {
        text_copy(named.items[0].name, sizeof(named.items[0].name), added);
        text_format(named.output, sizeof(named.output), "%s is now affected, too; %s", added,
                    o->output);
    }
    keep_text(jobs, job, &named);
    job_report_opinion(jobs, job);
}

/* "Full in 9 days" must not stay in the problem's text for 9 days. */
static void report_trend(struct jobs *jobs, struct job *job, const struct observation *o,
                         const char *forecast)
{
    if (forecast == NULL || job->attempt > 0 || !job->is_known ||
        text_starts_with(text_of(job), forecast))
        return;
    if (keep_text(jobs, job, o))
        job_report_opinion(jobs, job);
}

static uint16_t cut(uint32_t number)
{
    return number > UINT16_MAX ? UINT16_MAX : (uint16_t)number;
}

/* True: the opinion changed. */
static bool observe(struct job *job)
{
    struct damping opinion = {.state = job->opinion,
                              .is_known = job->is_known,
                              .attempt = job->attempt,
                              .criticals = job->criticals};
    bool is_changed = opinion_observe(&opinion, job->state, job->check->fall, job->check->rise);
    job->opinion = opinion.state & 3U;
    job->is_known = opinion.is_known;
    job->attempt = cut(opinion.attempt);
    job->criticals = cut(opinion.criticals);
    return is_changed;
}

bool job_agrees(struct job *job)
{
    if (!job->has_verdict || !job->is_known || job->state != job->verdict ||
        job->opinion == job->verdict)
        return false;
    job->opinion = job->verdict;
    job->attempt = job->criticals = 0;
    return true;
}

void job_judge(struct jobs *jobs, struct job *job, const struct observation *o)
{
    uint8_t cause_before = job->cause;
    job->cause =
        strcmp(o->reason, "secondary") == 0 ? REPORT_CAUSE_SECONDARY : (uint8_t)cause_of(o);
    bool was_urgent = job->report.is_urgent;
    job->state = observation_vote(o) & 3U;
    if (job->state == STATE_WARNING)
        job->report.is_urgent = o->state == EPHOR__STATE__STATE_CRITICAL;
    if (job->is_presumed_ok && job->state != STATE_OK) { /* a doubt, which is reported at once */
        job->is_known = true;
        job->opinion = STATE_OK;
        job->report.attempts = 0;
    }
    job->is_presumed_ok = false;
    report_items(jobs, job, o);
    if (observe(job) || job_agrees(job) ||
        (job->is_known && job->attempt == 0 && job->report.is_urgent != was_urgent)) {
        keep_text(jobs, job, o);
        job_report_opinion(jobs, job);
    } else {
        report_doubt(jobs, job, o);
        report_cause(jobs, job, o, cause_before);
        report_holder(jobs, job, o);
    }
    job->is_outdated = false;
}

/* A run without a measurement leaves the opinion as it is. That would be wrong if the opinion says
 * that the target does not answer, or could cause an action. */
static bool may_abstain(const struct job *job)
{
    if (!job->is_known || job->opinion == STATE_OK)
        return true;
    return cause_is_answer((enum cause)job->report.cause) && job->state != STATE_UNKNOWN &&
           !(job->opinion == STATE_CRITICAL && job->check->failover);
}

/* A doubt ends, because quick retries could not settle it. A service would wait for the first
 * opinion of a check with `failover`, which therefore reports a provisional OK. */
static void abstain(struct jobs *jobs, struct job *job)
{
    if (!job->is_known)
        job->opinion = STATE_OK;
    job->state = job->opinion;
    job->cause = job->opinion == STATE_OK ? CAUSE_NONE : job->report.cause;
    job->attempt = job->criticals = 0;
    if (job->is_known ? job->report.attempts > 0 : job->check->failover)
        job_report_opinion(jobs, job);
}

/* A change between a warning and a critical finding keeps the vote, but needs `fall` or `rise`
 * results like any other. */
static bool doubts_urgency(const struct job *job, const struct observation *o)
{
    bool is_urgent = o->state == EPHOR__STATE__STATE_CRITICAL;
    return job->is_known && job->opinion == STATE_WARNING && job->state == STATE_WARNING &&
           observation_vote(o) == EPHOR__STATE__STATE_WARNING &&
           is_urgent != job->report.is_urgent &&
           job->attempt + 1U < (is_urgent ? job->check->fall : job->check->rise);
}

void job_learn(struct jobs *jobs, struct job *job, const struct observation *o,
               int64_t started_wall_ms)
{
    struct observation warned;
    const char *forecast = job_add_trend(jobs, job, o, &warned);
    o = forecast == NULL ? o : &warned;
    if (job_awaits_trend(jobs, job, o))
        job->state = STATE_OK;
    else if (o->abstains && may_abstain(job))
        abstain(jobs, job);
    else if (doubts_urgency(job, o))
        job->attempt++;
    else
        job_judge(jobs, job, o);
    report_trend(jobs, job, o, forecast);
    job_write_observation(jobs, job, o, started_wall_ms, 0);
    job_count_duration(jobs, job, o->duration_us);
}
