/* The schedule: slots of time, from which checks come at the same cost however many there are, and
 * queues of what is due but has to wait. */
#include "orchestrator/checker/schedule.h"

#include "orchestrator/base/contract.h"

enum {
    SPREAD_MS = 10000,      /* the first runs of slow checks spread over this */
    GRAIN_MS = 100,         /* beats that are as close as this become one, */
    GRAIN_SHARE = 10,       /* or as this part of the interval; */
    PROGRAM_GRAIN_MS = 40,  /* programs would wait too long for each other */
    REMOTE_GRAIN_MS = 1000, /* These wake two processes, and each of them twice. */
    PAUSE_MS = 1000,        /* nobody looked for longer: missed runs are not made up */
    USUAL_US = 30000,       /* of a program, before any has told: an interpreter that starts */
    USUAL_SHARE = 8,        /* of the newest one in what is usual */
};

static void queue_add(struct schedule_queue *queue, struct schedule_item *item)
{
    item->next = NULL;
    item->previous = queue->last;
    if (queue->last != NULL)
        queue->last->next = item;
    else
        queue->first = item;
    queue->last = item;
}

static void queue_remove(struct schedule_queue *queue, struct schedule_item *item)
{
    if (item->previous != NULL)
        item->previous->next = item->next;
    else
        queue->first = item->next;
    if (item->next != NULL)
        item->next->previous = item->previous;
    else
        queue->last = item->previous;
    item->next = item->previous = NULL;
}

/* ---------------------------------------------------------------- times
 * Each level has slots that are SLOTS times as long as those of the level below. An item is in the
 * level of the highest digit in which its time differs from `at_ms`, so that all slots are ahead,
 * those of a lower level before those of a higher one. When its slot comes, it goes further down.
 */

static struct schedule_queue *slot_of(struct schedule *s, const struct schedule_item *item,
                                      uint64_t **taken, uint64_t *bit)
{
    int64_t due_ms = item->due_ms > s->at_ms ? item->due_ms : s->at_ms;
    uint64_t differs = (uint64_t)(due_ms ^ s->at_ms);
    int level = differs == 0 ? 0 : (63 - __builtin_clzll(differs)) / SCHEDULE_DIGIT;
    PRE(level < SCHEDULE_LEVELS);
    int slot = due_ms >> (level * SCHEDULE_DIGIT) & (SCHEDULE_SLOTS - 1);
    *taken = &s->taken[level];
    *bit = UINT64_C(1) << slot;
    return &s->slots[level][slot];
}

static void time_put(struct schedule *s, struct schedule_item *item)
{
    uint64_t *taken, bit;
    struct schedule_queue *slot = slot_of(s, item, &taken, &bit);
    if (slot->first == NULL || item->due_ms < slot->earliest_ms)
        slot->earliest_ms = item->due_ms;
    queue_add(slot, item);
    *taken |= bit;
}

static void time_add(struct schedule *s, struct schedule_item *item, int64_t due_ms)
{
    item->due_ms = due_ms;
    item->place = PLACE_TIMED;
    time_put(s, item);
}

static void time_remove(struct schedule *s, struct schedule_item *item)
{
    uint64_t *taken, bit;
    struct schedule_queue *slot = slot_of(s, item, &taken, &bit);
    queue_remove(slot, item);
    if (slot->first == NULL)
        *taken &= ~bit;
    item->place = PLACE_NOWHERE;
}

/* When the first slot begins that is not empty, and its level. INT64_MAX: all are. */
static int64_t next_slot_ms(const struct schedule *s, int *level)
{
    for (*level = 0; *level < SCHEDULE_LEVELS; (*level)++) {
        int shift = *level * SCHEDULE_DIGIT;
        if (s->taken[*level] == 0)
            continue;
        int64_t around_ms = s->at_ms >> shift >> SCHEDULE_DIGIT << SCHEDULE_DIGIT << shift;
        return around_ms | (int64_t)__builtin_ctzll(s->taken[*level]) << shift;
    }
    return INT64_MAX;
}

/* Waking up when a long slot begins would only move its items further down. */
static int64_t next_due_ms(const struct schedule *s)
{
    int level;
    int64_t slot_ms = next_slot_ms(s, &level);
    if (slot_ms == INT64_MAX || level == 0)
        return slot_ms;
    return s->slots[level][__builtin_ctzll(s->taken[level])].earliest_ms;
}

/* The first item whose time has come; NULL: there is none. */
static struct schedule_item *time_first(struct schedule *s, int64_t now_ms)
{
    int level;
    int64_t slot_ms;
    while ((slot_ms = next_slot_ms(s, &level)) <= now_ms) {
        struct schedule_queue *slot = &s->slots[level][__builtin_ctzll(s->taken[level])];
        struct schedule_item *item = slot->first;
        s->at_ms = slot_ms;
        if (level == 0)
            return item;
        *slot = (struct schedule_queue){.first = NULL};
        s->taken[level] &= s->taken[level] - 1;
        while (item != NULL) {
            struct schedule_item *next = item->next;
            time_put(s, item);
            item = next;
        }
    }
    if (now_ms > s->at_ms)
        s->at_ms = now_ms;
    return NULL;
}

/* ---------------------------------------------------------------- places */

static void wait_add(struct schedule *s, struct schedule_item *item)
{
    queue_add(&s->queues[item->takes][item->lane], item);
    item->place = PLACE_QUEUED;
    s->queued++;
}

static void wait_remove(struct schedule *s, struct schedule_item *item)
{
    queue_remove(&s->queues[item->takes][item->lane], item);
    item->place = PLACE_NOWHERE;
    s->queued--;
}

static void count_running(struct schedule *s, const struct schedule_item *item, size_t one)
{
    s->running[item->takes] += one;
    if (item->lane == LANE_OTHER)
        s->running_other[item->takes] += one;
}

/* How long the next program waits for this one. */
static int64_t head_start_ms(const struct schedule *s, const struct schedule_item *item)
{
    bool is_paced = s->running[TAKES_PROGRAM] > BUSY_MAX;
    int64_t work_ms = item->work_us / 1000 + 1, max_ms = is_paced ? PACE_MS : YOUNG_MS;
    int64_t wanted_ms = is_paced ? 2 * work_ms : work_ms;
    return wanted_ms < max_ms ? wanted_ms : max_ms;
}

static void run_begin(struct schedule *s, struct schedule_item *item, int64_t now_ms)
{
    item->place = PLACE_RUNNING;
    count_running(s, item, 1);
    if (item->takes != TAKES_PROGRAM)
        return;
    if (item->work_us == 0)
        item->work_us = s->usual_us;
    s->work_us += item->work_us;
    s->young = item;
    s->young_until_ms = now_ms + head_start_ms(s, item);
}

static void run_end(struct schedule *s, struct schedule_item *item)
{
    count_running(s, item, (size_t)-1);
    item->place = PLACE_NOWHERE;
    if (item->takes == TAKES_PROGRAM)
        s->work_us -= item->work_us;
    if (s->young == item)
        s->young = NULL;
}

/* To wake up costs as much as a connection, or a fifth of a program, so those of a moment become
 * due together. Programs still begin one after the other. */
static int64_t with_others(const struct schedule_item *item, int64_t beat_ms)
{
    int64_t grain_ms = item->interval_ms / GRAIN_SHARE;
    int64_t grain_max_ms = item->takes == TAKES_PROGRAM ? PROGRAM_GRAIN_MS : GRAIN_MS;
    if (item->takes == TAKES_NOTHING && item->interval_ms > SPREAD_MS)
        grain_max_ms = REMOTE_GRAIN_MS;
    if (grain_ms > grain_max_ms)
        grain_ms = grain_max_ms;
    if (grain_ms == 0)
        return beat_ms;
    return (beat_ms + grain_ms - 1) / grain_ms * grain_ms;
}

/* The first beat after after_ms. */
static int64_t next_beat(const struct schedule *s, const struct schedule_item *item,
                         int64_t after_ms)
{
    int64_t interval_ms = item->interval_ms, phase_ms = item->hash % item->interval_ms;
    if (item->count > 1)
        phase_ms += interval_ms * item->rank / item->count;
    int64_t wall_ms = after_ms + s->ahead_ms;
    int64_t beats = (wall_ms - phase_ms) / interval_ms;
    int64_t beat_ms = beats * interval_ms + phase_ms;
    while (beat_ms <= wall_ms)
        beat_ms += interval_ms;
    while (beat_ms - interval_ms > wall_ms)
        beat_ms -= interval_ms;
    return with_others(item, beat_ms - s->ahead_ms);
}

/* When to run a check for the first time, or again after a pause. Slow checks do not wait for
 * their beat, which may be hours away. */
static int64_t first_run(const struct schedule *s, const struct schedule_item *item, int64_t now_ms)
{
    if (item->interval_ms <= SPREAD_MS)
        return next_beat(s, item, now_ms);
    if (item->takes == TAKES_CONNECTION) /* See with_others. */
        return (now_ms / GRAIN_MS + 1 + item->hash % (SPREAD_MS / GRAIN_MS - 1)) * GRAIN_MS;
    return now_ms + 1 + (int64_t)(item->hash % SPREAD_MS);
}

void schedule_init(struct schedule *schedule, size_t programs_max, size_t connections_max)
{
    *schedule = (struct schedule){.running_max = {programs_max, connections_max, SIZE_MAX},
                                  .usual_us = USUAL_US};
}

void schedule_add(struct schedule *schedule, struct schedule_item *item, uint32_t hash,
                  uint32_t interval_ms, uint32_t retry_ms, int64_t now_ms)
{
    PRE(item->place == PLACE_NOWHERE && interval_ms > 0 && retry_ms > 0);
    item->hash = hash;
    item->interval_ms = interval_ms;
    item->retry_ms = retry_ms;
    time_add(schedule, item, first_run(schedule, item, now_ms));
}

void schedule_remove(struct schedule *schedule, struct schedule_item *item)
{
    switch ((enum schedule_place)item->place) {
    case PLACE_NOWHERE:
        break;
    case PLACE_TIMED:
        time_remove(schedule, item);
        break;
    case PLACE_QUEUED:
        wait_remove(schedule, item);
        break;
    case PLACE_RUNNING:
        run_end(schedule, item);
        break;
    }
}

void schedule_set_place(struct schedule_item *item, uint16_t rank, uint16_t count)
{
    item->rank = rank;
    item->count = count;
}

void schedule_set_lane(struct schedule *schedule, struct schedule_item *item,
                       enum schedule_lane lane)
{
    bool is_waiting = item->place == PLACE_QUEUED, is_running = item->place == PLACE_RUNNING;
    if (item->lane == lane)
        return;
    if (is_waiting)
        wait_remove(schedule, item);
    if (is_running)
        count_running(schedule, item, (size_t)-1);
    item->lane = (uint8_t)lane;
    if (is_running)
        count_running(schedule, item, 1);
    if (is_waiting)
        wait_add(schedule, item);
}

void schedule_set_work(struct schedule *schedule, struct schedule_item *item, int64_t work_us)
{
    PRE(item->takes == TAKES_PROGRAM && item->place == PLACE_RUNNING);
    uint32_t own_us = work_us < 1 ? 1 : work_us > UINT32_MAX ? UINT32_MAX : (uint32_t)work_us;
    schedule->work_us += own_us;
    schedule->work_us -= item->work_us;
    item->work_us = own_us;
    if (work_us > 0)
        schedule->usual_us =
            schedule->usual_us - schedule->usual_us / USUAL_SHARE + own_us / USUAL_SHARE;
}

void schedule_hasten(struct schedule *schedule, struct schedule_item *item, int64_t now_ms)
{
    if (item->place != PLACE_TIMED || item->due_ms <= now_ms)
        return;
    time_remove(schedule, item);
    time_add(schedule, item, now_ms);
    item->is_extra = true;
}

void schedule_set_pace(struct schedule *schedule, struct schedule_item *item, uint32_t interval_ms,
                       uint32_t retry_ms, bool is_moved, int64_t now_ms)
{
    PRE(interval_ms > 0 && retry_ms > 0);
    bool is_same = item->interval_ms == interval_ms && !is_moved;
    item->interval_ms = interval_ms;
    item->retry_ms = retry_ms;
    if (is_same || item->place != PLACE_TIMED)
        return;
    time_remove(schedule, item);
    time_add(schedule, item, first_run(schedule, item, now_ms));
}

/* What is due waits for a place. After a pause that is everything that should have run: each gets a
 * time of its own instead. */
static void collect_due(struct schedule *s, int64_t now_ms)
{
    struct schedule_item *item = time_first(s, now_ms);
    bool is_after_pause = item != NULL && item->due_ms < now_ms - PAUSE_MS;
    for (; item != NULL; item = time_first(s, now_ms)) {
        time_remove(s, item);
        if (is_after_pause)
            time_add(s, item, first_run(s, item, now_ms));
        else
            wait_add(s, item);
    }
}

/* How many may run at once. */
static size_t count_places(const struct schedule *s, int takes)
{
    size_t max = s->running_max[takes];
    bool is_busy = takes == TAKES_PROGRAM && s->work_us >= WORK_MAX_US;
    return is_busy && max > BUSY_MAX ? BUSY_MAX : max;
}

/* Who only informs may hang for long, and in any number: a part of the places is not for them. */
static bool has_place(const struct schedule *s, int takes, enum schedule_lane lane)
{
    size_t max = count_places(s, takes), kept = max / (max < 4 ? 2 : 4);
    size_t others = s->running_other[takes];
    if (lane == LANE_OTHER)
        return s->running[takes] < max && others < max - kept;
    return s->running[takes] < max || s->running[takes] - others < kept;
}

/* The one of the lane that could begin now, but for the program before it. */
static struct schedule_item *next_of(const struct schedule *s, int takes, enum schedule_lane lane)
{
    struct schedule_item *first = s->queues[takes][lane].first;
    return first != NULL && has_place(s, takes, lane) ? first : NULL;
}

/* Who gets a free place: services must not wait for what only informs, and who only informs must
 * not wait for ever. */
static struct schedule_item *choose(struct schedule *s, int takes, int64_t now_ms)
{
    struct schedule_item *first = next_of(s, takes, LANE_FAILOVER);
    struct schedule_item *other = next_of(s, takes, LANE_OTHER);
    if (first == NULL || other == NULL)
        return first == NULL ? other : first;
    if (now_ms - other->due_ms < STARVED_MS || ++s->passed < STARVED_SHARE)
        return first;
    s->passed = 0;
    return other;
}

struct schedule_item *schedule_take(struct schedule *schedule, int64_t now_ms, int64_t *late_ms)
{
    collect_due(schedule, now_ms);
    if (schedule->young != NULL && now_ms >= schedule->young_until_ms)
        schedule->young = NULL;
    for (int takes = 0; takes < TAKES_COUNT; takes++) {
        bool must_wait = takes == TAKES_PROGRAM && schedule->young != NULL;
        struct schedule_item *item = must_wait ? NULL : choose(schedule, takes, now_ms);
        if (item == NULL)
            continue;
        wait_remove(schedule, item);
        run_begin(schedule, item, now_ms);
        *late_ms = now_ms - item->due_ms;
        item->due_ms = now_ms;
        return item;
    }
    return NULL;
}

void schedule_finish(struct schedule *schedule, struct schedule_item *item, int64_t now_ms,
                     bool is_contradicted)
{
    PRE(item->place == PLACE_RUNNING);
    run_end(schedule, item);
    /* The wall clock may have been slewed back over this beat. */
    int64_t done_ms = item->due_ms + item->interval_ms / 8;
    int64_t due_ms = next_beat(schedule, item, now_ms > done_ms ? now_ms : done_ms);
    item->is_extra = is_contradicted && now_ms + item->retry_ms < due_ms;
    if (item->is_extra)
        due_ms = now_ms + item->retry_ms;
    /* A beat must not shorten the time that `fall` results stand for. */
    if (is_contradicted && due_ms < item->due_ms + item->retry_ms)
        due_ms = item->due_ms + item->retry_ms;
    time_add(schedule, item, due_ms);
}

void schedule_skip(struct schedule *schedule, struct schedule_item *item, int64_t now_ms)
{
    PRE(item->place == PLACE_RUNNING);
    run_end(schedule, item);
    int64_t due_ms = next_beat(schedule, item, now_ms);
    time_add(schedule, item, due_ms < now_ms + SKIP_MS ? due_ms : now_ms + SKIP_MS);
}

int64_t schedule_wait_ms(const struct schedule *schedule, int64_t now_ms)
{
    int64_t next_ms = next_due_ms(schedule);
    for (int takes = 0; takes < TAKES_COUNT; takes++) {
        if (next_of(schedule, takes, LANE_FAILOVER) == NULL &&
            next_of(schedule, takes, LANE_OTHER) == NULL)
            continue;
        if (takes != TAKES_PROGRAM || schedule->young == NULL)
            return 0;
        if (schedule->young_until_ms < next_ms)
            next_ms = schedule->young_until_ms;
    }
    if (next_ms == INT64_MAX)
        return -1;
    return next_ms > now_ms ? next_ms - now_ms : 0;
}

int64_t schedule_late_ms(const struct schedule *schedule, enum schedule_lane lane, int64_t now_ms)
{
    int64_t late_ms = 0;
    for (int takes = 0; takes < TAKES_COUNT; takes++) {
        const struct schedule_item *first = schedule->queues[takes][lane].first;
        if (first != NULL && now_ms - first->due_ms > late_ms)
            late_ms = now_ms - first->due_ms;
    }
    return late_ms;
}

enum results_lack schedule_lack(const struct schedule *schedule)
{
    const struct schedule_item *oldest = NULL;
    for (int takes = 0; takes < TAKES_COUNT; takes++)
        for (int lane = 0; lane < LANES; lane++) {
            const struct schedule_item *first = schedule->queues[takes][lane].first;
            if (first != NULL && (oldest == NULL || first->due_ms < oldest->due_ms))
                oldest = first;
        }
    if (oldest == NULL || oldest->takes == TAKES_NOTHING)
        return RESULTS_LACK_NOTHING;
    if (oldest->takes == TAKES_CONNECTION)
        return RESULTS_LACK_CONNECTIONS;
    bool is_full = !has_place(schedule, TAKES_PROGRAM, oldest->lane) &&
                   count_places(schedule, TAKES_PROGRAM) == schedule->running_max[TAKES_PROGRAM];
    return is_full ? RESULTS_LACK_PROGRAMS : RESULTS_LACK_PROCESSOR;
}
