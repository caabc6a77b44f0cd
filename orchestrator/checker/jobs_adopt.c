/* A new policy for the jobs: first the new list is made, which may fail and then leaves everything
 * as it was; then the jobs that are not in it end, and the others take their new places. */
#include "orchestrator/checker/job.h"
#include "orchestrator/checker/urgency.h"
#include "orchestrator/machine/policy/changed_checks.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

/* Decides when and in which checker a check runs. The figures of a node have the same one: the node
 * is asked for all of them at once. Their identity is SERVICE/NODE/CHECK or node/NODE/CHECK. */
static uint64_t hash_of(const struct policy_part *check)
{
    const char *id = (const char *)check->name.data, *end = id + check->name.len;
    const char *node = memchr(id, '/', check->name.len);
    if (check->kind != EPHOR__CHECK_KIND__NODE_FIGURE || node == NULL)
        return XXH3_64bits(id, check->name.len);
    node++;
    const char *behind = memchr(node, '/', (size_t)(end - node));
    return XXH3_64bits(node, (size_t)((behind == NULL ? end : behind) - node));
}

/* Old jobs by the hash of their identity: open addressing, at most half full. */
struct job_table {
    struct job **slots;
    size_t mask;
    /* Most jobs ask the same as the one before them, under both policies. */
    const Ephor__Check *old, *fresh;
    bool is_same;
};

static int table_init(struct job_table *table, struct job **list, size_t count)
{
    size_t capacity = 16;
    while (capacity < 2 * count)
        capacity *= 2;
    table->slots = calloc(capacity, sizeof(struct job *));
    table->mask = capacity - 1;
    if (table->slots == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < count; i++) {
        size_t at = list[i]->item.hash & table->mask;
        while (table->slots[at] != NULL)
            at = (at + 1) & table->mask;
        table->slots[at] = list[i];
    }
    return ERR_OK;
}

static struct job *table_find(const struct job_table *table, uint32_t hash,
                              const ProtobufCBinaryData *id)
{
    for (size_t at = hash & table->mask; table->slots[at] != NULL; at = (at + 1) & table->mask) {
        struct job *job = table->slots[at];
        if (job->item.hash == hash && strlen(job->id) == id->len &&
            memcmp(job->id, id->data, id->len) == 0)
            return job;
    }
    return NULL;
}

static bool stays_the_same(struct job_table *table, const Ephor__Check *old,
                           const Ephor__Check *fresh)
{
    if (table->old != old || table->fresh != fresh) {
        table->old = old;
        table->fresh = fresh;
        table->is_same = old == fresh || !changed_checks_differ(old, fresh);
    }
    return table->is_same;
}

/* Does the check of this hash run here? It stays with its checker whatever number it gets: which
 * one follows from its identity (from the half of the hash that says nothing about its phase). */
static bool is_ours(const struct jobs *jobs, uint64_t hash, size_t number)
{
    return (hash >> 32) % jobs->checker_count == jobs->checker_index && number < RESULTS_SLOTS_MAX;
}

/* The place of this controller among those who run a check. `others` goes on with each call, for
 * checks are asked about in order. False: it does not run here. */
static bool find_place(const Ephor__Assignment *assignment, size_t number, size_t *others,
                       uint16_t *rank, uint16_t *watchers)
{
    *rank = 0;
    *watchers = 1;
    if (assignment == NULL)
        return true;
    while (*others < assignment->n_others && assignment->others[*others]->check < number)
        (*others)++;
    const Ephor__CheckAssignment *own =
        *others < assignment->n_others && assignment->others[*others]->check == number
            ? assignment->others[*others]
            : NULL;
    *rank = (uint16_t)(own == NULL ? assignment->rank : own->rank);
    *watchers = (uint16_t)(own == NULL ? assignment->count : own->count);
    return *watchers > 0 && *rank < *watchers;
}

/* The old job that goes on as this check, or a new one. NULL: out of memory. */
static struct job *job_for(struct job_table *table, const ProtobufCBinaryData *id, uint32_t hash,
                           const Ephor__Check *check)
{
    struct job *job = table_find(table, hash, id);
    if (job != NULL && stays_the_same(table, job->check, check)) {
        job->is_staying = true;
        return job;
    }
    job = calloc(1, sizeof(*job) + id->len + 1);
    if (job == NULL)
        return NULL;
    job->item.hash = hash;
    memcpy(job->id, id->data, id->len);
    return job;
}

struct job_place { /* what a policy says of a job that runs here */
    struct job *job;
    const Ephor__Check *check;
    uint32_t number, target;
    uint16_t rank, watchers;
};

struct adoption { /* of a policy: what is made before anything changes */
    const ProtobufCBinaryData *policy;
    const Ephor__Assignment *assignment;
    struct questions *questions;
    struct lanes lanes;
    struct job_place *work;
    struct job **list; /* of these */
    size_t count, room, check_count;
    bool compares; /* one of the list */
};

static bool make_room(struct adoption *a)
{
    if (a->count < a->room)
        return true;
    size_t room = 2 * a->room + 64;
    struct job_place *work = realloc(a->work, room * sizeof(*work));
    if (work == NULL)
        return false;
    a->work = work;
    a->room = room;
    return true;
}

/* The next job of the new list, unless the check runs elsewhere. A check without an interval is no
 * check (and cannot be adopted). */
static int add_job(const struct jobs *jobs, struct adoption *a, struct job_table *table,
                   size_t *others, const struct policy_part *part)
{
    uint16_t rank, watchers;
    size_t number = a->check_count++;
    if (part->name.data == NULL)
        return ERR_CORRUPT;
    uint64_t hash = hash_of(part);
    if (!is_ours(jobs, hash, number) ||
        !find_place(a->assignment, number, others, &rank, &watchers))
        return ERR_OK;
    const Ephor__Check *check = shared_checks_find_or_add(a->questions, &part->whole);
    if (check == NULL)
        return ERR_NOMEM;
    if (check->interval_ms == 0)
        return ERR_OK;
    struct job *job = make_room(a) ? job_for(table, &part->name, (uint32_t)hash, check) : NULL;
    if (job == NULL)
        return ERR_NOMEM;
    a->work[a->count++] =
        (struct job_place){job, check, (uint32_t)number, part->target, rank, watchers};
    a->compares |= check->kind == EPHOR__CHECK_KIND__COMPARE;
    return ERR_OK;
}

/* The new list. On failure what was made so far is in it. */
static int make_list(const struct jobs *jobs, struct adoption *a)
{
    struct job_table table = {.slots = NULL};
    struct part_walk walk = part_walk(a->policy, POLICY_CHECKS);
    struct policy_part part;
    size_t others = 0;
    int err = table_init(&table, jobs->list, jobs->count);
    while (err == ERR_OK && part_next(&walk, &part))
        err = add_job(jobs, a, &table, &others, &part);
    free(table.slots);
    if (err != ERR_OK || walk.fields.is_broken)
        return err != ERR_OK ? err : ERR_CORRUPT;
    a->list = malloc((a->count + 1) * sizeof(*a->list));
    return a->list == NULL ? ERR_NOMEM : ERR_OK;
}

/* Jobs that are not in the schedule were made for this policy. */
static bool is_new(const struct job *job)
{
    return job->item.place == PLACE_NOWHERE;
}

static void drop_work(const struct adoption *a)
{
    for (size_t i = 0; i < a->count; i++) {
        a->work[i].job->is_staying = false;
        if (is_new(a->work[i].job))
            job_free(a->work[i].job);
    }
    free(a->work);
    free(a->list);
}

static void remove_old(struct jobs *jobs)
{
    for (size_t i = 0; i < jobs->count; i++)
        if (!jobs->list[i]->is_staying)
            job_remove(jobs, jobs->list[i]);
    free(jobs->list);
}

/* Put a job to work as the policy says, which may be the first one of this process. */
static void settle(struct jobs *jobs, const struct job_place *to, const struct lanes *lanes,
                   bool is_first, int64_t now_ms)
{
    struct job *job = to->job;
    const Ephor__Check *check = to->check;
    uint32_t retry_ms = check->retry_ms > 0 ? check->retry_ms : check->interval_ms;
    uint16_t place = check->stagger ? to->rank : 0;
    bool is_moved = place != job->item.rank || to->watchers != job->item.count;
    job->is_staying = false;
    job->has_verdict = false;
    job->check = check;
    job->report.check = to->number;
    job->target = to->target;
    schedule_set_place(&job->item, place, to->watchers);
    schedule_set_lane(&jobs->schedule, &job->item, urgency_find(lanes, check, job->target));
    if (is_new(job)) {
        job->state = STATE_UNKNOWN;
        job->item.takes = (uint8_t)job_takes(job);
        schedule_add(&jobs->schedule, &job->item, job->item.hash, check->interval_ms, retry_ms,
                     now_ms);
        if (is_first)
            job_recall(jobs, job);
    } else {
        schedule_set_pace(&jobs->schedule, &job->item, check->interval_ms, retry_ms, is_moved,
                          now_ms);
        if (jobs->results != NULL)
            results_move(jobs->results, job->entry, to->number, jobs->policy_index);
    }
}

/* The core carries over by name what it was told, so that a new policy needs to hear only what was
 * not acknowledged yet. The same policy once more asks for everything: somebody has forgotten it.
 */
static void note_untold(struct jobs *jobs, bool is_new)
{
    for (size_t i = 0; i < jobs->count; i++) {
        struct job *job = jobs->list[i];
        const struct report_item *report = &job->report;
        job->is_untold = !is_new || report->is_waiting || report->is_sent;
    }
}

static void report_untold(struct jobs *jobs)
{
    for (size_t i = 0; i < jobs->count; i++) {
        struct job *job = jobs->list[i];
        if (job->is_untold && job->is_known)
            reporter_add(jobs->reporter, &job->report);
        job->is_untold = false;
    }
}

/* Without the duties, which the jobs keep. */
static Ephor__Assignment *copy_assignment(const Ephor__Assignment *assignment)
{
    Ephor__Assignment places = *assignment;
    places.duties.len = 0;
    return message_copy(&places);
}

/* The jobs that are not in the new list end, the others take their new places. */
static void exchange(struct jobs *jobs, const struct adoption *a, uint64_t policy_index)
{
    uint64_t old_index = jobs->policy_index;
    int64_t now_ms = now_mono_ms();
    note_untold(jobs, policy_index != old_index);
    reporter_reset(jobs->reporter, policy_index);
    remove_old(jobs);
    jobs->list = a->list;
    jobs->count = a->count;
    jobs->check_count = a->check_count;
    jobs->policy_index = jobs->context.policy_index = policy_index;
    for (size_t i = 0; i < a->count; i++) {
        a->list[i] = a->work[i].job;
        settle(jobs, &a->work[i], &a->lanes, old_index == 0, now_ms);
    }
    free(a->work);
    if (old_index == 0 && jobs->results != NULL)
        results_forget_former(jobs->results);
    shared_checks_take_over(a->questions);
    jobs->questions = a->questions;
}

/* What is needed of the policy besides the checks that run here. */
static int read_policy(struct adoption *a, Ephor__Policy **compared)
{
    if (!urgency_read(&a->lanes, a->policy))
        return ERR_NOMEM;
    if (!a->compares)
        return ERR_OK;
    *compared = policy_unpack(a->policy, NULL);
    return *compared == NULL ? ERR_NOMEM : ERR_OK;
}

static int adopt(struct jobs *jobs, struct shared_bytes *policy, uint64_t policy_index,
                 const Ephor__Assignment *assignment)
{
    Ephor__Assignment *own = assignment == NULL ? NULL : copy_assignment(assignment);
    struct adoption a = {.policy = &policy->bytes,
                         .assignment = own,
                         .questions = shared_checks_new(jobs->questions)};
    Ephor__Policy *compared = NULL;
    int err = a.questions == NULL ? ERR_NOMEM : make_list(jobs, &a);
    if (err == ERR_OK)
        err = read_policy(&a, &compared);
    if (err != ERR_OK) {
        drop_work(&a);
        urgency_close(&a.lanes);
        shared_checks_free(a.questions);
        ephor__policy__free_unpacked(compared, NULL);
        ephor__assignment__free_unpacked(own, NULL);
        return err;
    }
    exchange(jobs, &a, policy_index);
    urgency_close(&a.lanes);
    ephor__policy__free_unpacked(jobs->compared, NULL);
    shared_bytes_keep(policy); /* first: it may be the one of before */
    shared_bytes_drop(jobs->policy);
    jobs->policy = policy;
    jobs->context.policy = jobs->compared = compared;
    ephor__assignment__free_unpacked(jobs->assignment, NULL);
    jobs->assignment = own;
    report_untold(jobs);
    return ERR_OK;
}

static bool is_same_assignment(const Ephor__Assignment *a, const Ephor__Assignment *b)
{
    if (a->rank != b->rank || a->count != b->count || a->n_others != b->n_others)
        return false;
    for (size_t i = 0; i < a->n_others; i++)
        if (a->others[i]->check != b->others[i]->check ||
            a->others[i]->rank != b->others[i]->rank || a->others[i]->count != b->others[i]->count)
            return false;
    return true;
}

static bool is_in_force(const struct jobs *jobs, const struct shared_bytes *policy,
                        uint64_t policy_index, const Ephor__Assignment *assignment)
{
    bool has_same_assignment = jobs->assignment == NULL || assignment == NULL
                                   ? jobs->assignment == assignment
                                   : is_same_assignment(jobs->assignment, assignment);
    return jobs->questions != NULL && jobs->policy_index == policy_index && has_same_assignment &&
           shared_bytes_equal(jobs->policy, policy);
}

/* The log has forgotten what it was told under the policy in force. */
static void report_again(struct jobs *jobs)
{
    note_untold(jobs, false);
    reporter_reset(jobs->reporter, jobs->policy_index);
    for (size_t i = 0; i < jobs->count; i++)
        jobs->list[i]->has_verdict = false;
    report_untold(jobs);
}

int jobs_adopt(struct jobs *jobs, struct shared_bytes *policy, uint64_t policy_index,
               const Ephor__Assignment *assignment)
{
    int err = ERR_OK;
    if (is_in_force(jobs, policy, policy_index, assignment))
        report_again(jobs);
    else
        err = adopt(jobs, policy, policy_index, assignment);
    if (err == ERR_OK && assignment != NULL)
        jobs_take_duties(jobs, &assignment->duties);
    jobs_start_due(jobs);
    return err;
}

int jobs_set_share(struct jobs *jobs, uint32_t checker_index, uint32_t checker_count,
                   uint32_t programs_max)
{
    uint32_t old_index = jobs->checker_index;
    uint32_t old_count = jobs->checker_count;
    int err = ERR_OK;
    jobs->schedule.running_max[TAKES_PROGRAM] = programs_max == 0 ? 1 : programs_max;
    jobs->checker_index = checker_index;
    jobs->checker_count = checker_count == 0 ? 1 : checker_count;
    if (jobs->questions == NULL)
        return ERR_OK;
    if (jobs->checker_index != old_index || jobs->checker_count != old_count)
        err = adopt(jobs, jobs->policy, jobs->policy_index, jobs->assignment);
    if (err != ERR_OK) {
        jobs->checker_index = old_index;
        jobs->checker_count = old_count;
    }
    jobs_start_due(jobs);
    return err;
}

int jobs_set_assignment(struct jobs *jobs, const Ephor__Assignment *assignment)
{
    int err = ERR_OK;
    if (jobs->questions == NULL || assignment->policy_index != jobs->policy_index)
        return ERR_OK;
    if (jobs->assignment == NULL || !is_same_assignment(jobs->assignment, assignment))
        err = adopt(jobs, jobs->policy, jobs->policy_index, assignment);
    jobs_take_duties(jobs, &assignment->duties);
    jobs_start_due(jobs);
    return err;
}
