#include "orchestrator/machine/problem_records.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/sorted.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

void problem_records_close(struct problem_records *records)
{
    for (uint32_t i = 0; i < records->count; i++)
        ephor__problem_record__free_unpacked(records->list[i], NULL);
    free((void *)records->list);
    *records = (struct problem_records){.list = NULL};
}

static int by_key(const void *key, const void *record)
{
    return strcmp(key, (*(Ephor__ProblemRecord *const *)record)->key);
}

static bool find_place(const struct problem_records *records, const char *key, size_t *place)
{
    return sorted_find(key, (const void *)records->list, records->count,
                       sizeof(Ephor__ProblemRecord *), by_key, place);
}

const Ephor__ProblemRecord *problem_records_find(const struct problem_records *records,
                                                 const char *key)
{
    size_t i;
    return find_place(records, key, &i) ? records->list[i] : NULL;
}

static bool has_valid_times(const Ephor__ProblemCourse *c)
{
    const int64_t times[] = {c->raised_ms,       c->since_wall_ms,     c->ended_wall_ms,
                             c->worse_wall_ms,   c->better_wall_ms,    c->alone_wall_ms,
                             c->items_wall_ms,   c->unplanned_wall_ms, c->unacked_wall_ms,
                             c->excused_wall_ms, c->down_wall_ms,      c->longest_ms};
    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++)
        if (times[i] < 0 || times[i] > TIME_MAX_MS)
            return false;
    return true;
}

static bool is_valid(const Ephor__ProblemRecord *record)
{
    const Ephor__ProblemCourse *c = record->course;
    return c != NULL && record->key[0] != '\0' && strlen(record->key) < ID_SIZE &&
           strlen(record->cause) < ID_SIZE && strlen(record->successor) < NAME_SIZE &&
           strlen(record->service) < NAME_SIZE && strlen(record->node) < NAME_SIZE &&
           strlen(record->check) < ID_SIZE && c->state <= STATE_UNKNOWN &&
           c->impact <= IMPACT_DOWN && c->gravity <= GRAVITY_DOWN && c->peak <= GRAVITY_DOWN &&
           c->end <= END_MERGED && c->quiet <= QUIET_TOLERATED && c->subsumed <= SUBSUMED_FOR_ALL &&
           has_valid_times(c);
}

/* A controller that went on without the memory would differ from the others. */
static void reserve(struct problem_records *records, size_t more)
{
    records->list = (Ephor__ProblemRecord **)reallocarray(
        (void *)records->list, records->count + more + 1, sizeof(Ephor__ProblemRecord *));
    PRE(records->list != NULL);
}

/* The journal has the changes of all states, but would not say why these problems are gone. */
static void journal_end(const Ephor__ProblemRecord *record, struct effects *effects)
{
    const Ephor__ProblemCourse *c = record->course;
    char age[32];
    bool is_of_service = strcmp(record->key, record->service) == 0;
    if (c->state != STATE_OK || (c->subsumed != SUBSUMED_NOT && !is_of_service))
        return;
    text_from_age(age, sizeof(age), c->ended_wall_ms - c->since_wall_ms);
    if (c->end == END_REMOVED || (c->end == END_UNMEASURED && is_of_service))
        journal_add(effects, SEVERITY_INFO, EVENT_NOTICE, record->key,
                    "%s; its problem had lasted for %s",
                    c->end == END_REMOVED ? PROBLEM_REMOVED : PROBLEM_UNMEASURED, age);
    else if (c->end == END_RENAMED)
        journal_add(effects, SEVERITY_INFO, EVENT_NOTICE, record->key,
                    PROBLEM_RENAMED " %s; its problem had lasted for %s", record->successor, age);
}

static void store(struct problem_records *records, const Ephor__ProblemRecord *record,
                  struct effects *effects)
{
    size_t i;
    bool is_known = find_place(records, record->key, &i);
    Ephor__ProblemRecord **place = &records->list[i];
    if (is_known) {
        if ((*place)->course->state != STATE_OK)
            journal_end(record, effects);
        ephor__problem_record__free_unpacked(*place, NULL);
    } else if (records->count < PROBLEM_RECORDS_MAX) {
        memmove((void *)(place + 1), (void *)place,
                (records->count++ - i) * sizeof(Ephor__ProblemRecord *));
        if (records->count == PROBLEM_RECORDS_MAX)
            journal_add(effects, SEVERITY_WARNING, EVENT_NOTICE, record->key,
                        "is the last of %d problems that can be recorded; further ones are "
                        "notified, but a new leader may restart their delays",
                        PROBLEM_RECORDS_MAX);
    } else {
        return;
    }
    *place = message_copy(record);
}

static void forget_ended(struct problem_records *records, const struct notifications *notifications,
                         int64_t before_wall_ms)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < records->count; i++) {
        Ephor__ProblemRecord *record = records->list[i];
        if (record->course->state == STATE_OK && record->course->ended_wall_ms < before_wall_ms &&
            notifications_find_notified(notifications, record->key) == NULL)
            ephor__problem_record__free_unpacked(record, NULL);
        else
            records->list[kept++] = record;
    }
    records->count = kept;
}

void problem_records_store(struct problem_records *records,
                           const struct notifications *notifications, const Ephor__Notification *m,
                           int64_t wall_ms, struct effects *effects)
{
    bool is_crowded = records->count + m->n_problems > PROBLEM_RECORDS_MAX;
    forget_ended(records, notifications, is_crowded ? INT64_MAX : wall_ms - PROBLEM_KEPT_MS);
    reserve(records, m->n_problems);
    for (size_t i = 0; i < m->n_problems; i++)
        if (is_valid(m->problems[i]))
            store(records, m->problems[i], effects);
}

bool problem_records_restore(struct problem_records *records, const Ephor__Snapshot *snapshot)
{
    Ephor__ProblemRecord *const *list = snapshot->problems;
    *records = (struct problem_records){.list = NULL};
    for (size_t i = 0; i < snapshot->n_problems; i++)
        if (i >= PROBLEM_RECORDS_MAX || !is_valid(list[i]) ||
            (i > 0 && strcmp(list[i - 1]->key, list[i]->key) >= 0))
            return false;
    if (snapshot->n_problems > 0)
        reserve(records, snapshot->n_problems);
    for (size_t i = 0; i < snapshot->n_problems; i++)
        records->list[records->count++] = message_copy(list[i]);
    return true;
}
