/* Checks that somebody else runs: their results come when they come. What is scheduled here is to
 * look how old the last one is. */
#include "checks/params.h"
#include "checks/passive_order.h"
#include "checks/plugin_output.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/job.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

void job_look_at_age(struct jobs *jobs, struct job *job)
{
    struct observation o = {.state = job->check->timeout_state};
    struct job_more *more = job_change_more(jobs, job);
    char duration[32];
    int64_t now_ms = now_mono_ms();
    if (more == NULL)
        return; /* the next time */
    if (more->received_ms == 0)
        more->received_ms = now_ms; /* it has that long to say something first */
    if (job->check->fresh_ms == 0 || now_ms - more->received_ms < job->check->fresh_ms)
        return;
    text_from_duration(duration, sizeof(duration), job->check->fresh_ms);
    text_copy(o.reason, sizeof(o.reason), "stale");
    text_format(o.output, sizeof(o.output), "no result for %s", duration);
    job_learn(jobs, job, &o, 0);
}

/* Each event replaces the failing items, which makes it news (check_news.h). All controllers derive
 * the same names. With a single item, the filter of item_set.h would miss one event in a thousand.
 */
static void add_event_items(struct observation *o, int64_t time_s)
{
    enum { ITEMS = 4 };
    for (; o->state != EPHOR__STATE__STATE_OK && o->item_count < ITEMS; o->item_count++) {
        struct observation_item *item = &o->items[o->item_count];
        item->state = (uint8_t)o->state;
        text_format(item->name, sizeof(item->name), "%u %lld %llx", (unsigned)o->item_count,
                    (long long)time_s, (unsigned long long)fact_digest(o->output));
    }
}

static void set_received(struct job_more *more, int64_t received_wall_ms)
{
    int64_t age_ms = now_wall_ms() - received_wall_ms;
    more->received_ms = now_mono_ms() - (age_ms > 0 ? age_ms : 0);
}

static void on_postponed(void *data)
{
    struct jobs *jobs = data;
    Ephor__PassiveResults *results = jobs->postponed;
    jobs->postponed = NULL;
    for (size_t i = 0; i < jobs->count; i++)
        if (jobs->list[i]->more != NULL)
            jobs->list[i]->more->has_postponed = false;
    jobs->takes_postponed = true;
    jobs_take_passive(jobs, results);
    jobs->takes_postponed = false;
    ephor__passive_results__free_unpacked(results, NULL);
}

/* Only the newest opinion is reported. A failure that follows a recovery at once, as in a spool,
 * would look like the earlier one and keep its acknowledgement, so the recovery lasts until the
 * notifier, which looks once a second, has seen it. Later recoveries in that spool do not wait. */
static bool postpone(struct jobs *jobs, struct job_more *more, const Ephor__PassiveResult *result)
{
    enum { RECOVERY_MS = 2500, POSTPONED_MAX = 100000 };
    bool is_early = result->state != EPHOR__STATE__STATE_OK && more->recovered_ms != 0 &&
                    now_mono_ms() < more->recovered_ms + RECOVERY_MS;
    if ((!is_early && !more->has_postponed) ||
        (jobs->postponed != NULL && jobs->postponed->n_results == POSTPONED_MAX))
        return false;
    if (jobs->postponed_timer == NULL)
        jobs->postponed_timer = timer_new(jobs->context.loop, on_postponed, jobs);
    PRE(jobs->postponed_timer != NULL);
    if (jobs->postponed == NULL) {
        jobs->postponed = ephor__passive_results__unpack(NULL, 0, NULL);
        PRE(jobs->postponed != NULL);
        timer_start(jobs->postponed_timer, RECOVERY_MS, 0);
    }
    Ephor__PassiveResults *list = jobs->postponed;
    list->results = realloc(list->results, (list->n_results + 1) * sizeof(Ephor__PassiveResult *));
    PRE(list->results != NULL);
    list->results[list->n_results] = (Ephor__PassiveResult *)message_copy(&result->base);
    PRE(list->results[list->n_results] != NULL);
    list->n_results++;
    return more->has_postponed = true;
}

static void take_result(struct jobs *jobs, struct job *job, const Ephor__PassiveResult *result)
{
    struct observation o = {.state = (Ephor__State)((unsigned)result->state % 4)};
    bool is_restored = result->time_s == PASSIVE_RESTORED_S;
    bool is_dated = is_restored && result->received_wall_ms > 0;
    int64_t received_wall_ms = is_dated ? result->received_wall_ms : now_wall_ms();
    if (is_restored && job->is_known)
        return;
    struct job_more *more = job_change_more(jobs, job);
    if (more != NULL && postpone(jobs, more, result))
        return;
    if (more != NULL) {
        int64_t now_s = now_wall_ms() / 1000;
        if (passive_is_late(result->time_s, more->found_s, now_s))
            return;
        more->found_s = passive_found_s(result->time_s, now_s);
        set_received(more, received_wall_ms);
        if (o.state == EPHOR__STATE__STATE_OK && job->is_known && job->opinion != STATE_OK &&
            job->opinion != STATE_UNKNOWN && !jobs->takes_postponed)
            more->recovered_ms = now_mono_ms();
    }
    if (is_dated && now_wall_ms() - received_wall_ms >= job->check->fresh_ms &&
        job->check->fresh_ms > 0) {
        job_look_at_age(jobs, job);
        return;
    }
    if (is_restored && result->is_only_date)
        return;
    o.is_truncated = !plugin_output_split(result->output, strlen(result->output), o.output,
                                          sizeof(o.output), o.perfdata, sizeof(o.perfdata));
    if (o.output[0] == '\0')
        text_copy(o.output, sizeof(o.output), "(it came without a text)");
    if (!is_restored && check_param(job->check, "volatile")[0] != '\0')
        add_event_items(&o, result->time_s);
    job_learn(jobs, job, &o, received_wall_ms);
}

/* As it was told then, but for its age. */
static void recall_passive(struct jobs *jobs, struct job *job, const struct result *last)
{
    struct observation o = {.state = (Ephor__State)(last->state % 4)};
    struct job_more *more = job_change_more(jobs, job);
    int64_t received_ms = last->started_wall_ms;
    int64_t opened_ms = (int64_t)last->asked_from_s * 1000; /* no result gets old before */
    if (received_ms < opened_ms)
        received_ms = opened_ms;
    if (more != NULL) {
        more->found_s = last->found_s;
        set_received(more, received_ms);
    }
    text_copy(o.reason, sizeof(o.reason), last->reason);
    text_copy(o.output, sizeof(o.output), last->output);
    job_judge(jobs, job, &o);
}

void job_recall(struct jobs *jobs, struct job *job)
{
    struct result last;
    if (jobs->results == NULL || !results_read(jobs->results, job->report.check, &last) ||
        last.policy_index != jobs->policy_index)
        return;
    job->entry = results_put(jobs->results, 0, job->report.check, &last);
    if (last.asked_from_s != 0 && job_change_more(jobs, job) != NULL)
        job->more->asked_from_s = last.asked_from_s;
    if (job->check->kind == EPHOR__CHECK_KIND__PASSIVE && last.runs > 0)
        recall_passive(jobs, job, &last);
}

struct sorted_result {
    const char *check;
    size_t place; /* The results of one check keep their order. */
};

static int compare_checks(const void *a, const void *b)
{
    const struct sorted_result *x = a, *y = b;
    return strcmp(x->check, y->check);
}

static int compare_results(const void *a, const void *b)
{
    const struct sorted_result *x = a, *y = b;
    int order = compare_checks(a, b);
    return order != 0 ? order : (x->place > y->place) - (x->place < y->place);
}

/* There may be hundreds of thousands of jobs, and after a restart as many results. Results without
 * a job are another checker's, or of another policy. */
void jobs_take_passive(struct jobs *jobs, const Ephor__PassiveResults *results)
{
    size_t count = results->n_results;
    struct sorted_result *sorted = calloc(count + 1, sizeof(*sorted));
    PRE(sorted != NULL);
    for (size_t i = 0; i < count; i++)
        sorted[i] = (struct sorted_result){results->results[i]->check, i};
    qsort(sorted, count, sizeof(*sorted), compare_results);
    for (size_t i = 0; i < jobs->count; i++) {
        struct job *job = jobs->list[i];
        if (job->check->kind != EPHOR__CHECK_KIND__PASSIVE)
            continue;
        const struct sorted_result key = {job->id, 0};
        const struct sorted_result *r = bsearch(&key, sorted, count, sizeof(key), compare_checks);
        while (r != NULL && r > sorted && compare_checks(r - 1, &key) == 0)
            r--;
        for (; r != NULL && r < sorted + count && compare_checks(r, &key) == 0; r++)
            take_result(jobs, job, results->results[r->place]);
    }
    free(sorted);
}
