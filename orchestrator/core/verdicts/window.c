#include "orchestrator/core/verdicts/window.h"

#include "orchestrator/core/words.h"

enum { SHORT = 40, MEDIUM = 64, LONG = 128, MEMORY = 2048 }; /* numbers of results */

enum {
    SUSPECT_FAILURES = 4, /* among MEDIUM results */
    FIRST_FAILURES = 6,   /* among SHORT results, if none is remembered before these */
    SHORT_FAILURES = 8,
    LONG_FAILURES = 11,
    CLEAR_FAILURES = 12, /* among LONG results */
    EPISODES_MIN = 4,    /* Failures in a row are one episode. */
};

enum { QUIET_GAPS = 4, CALM_GAPS = 10, CALM_MIN = 32, FADING_PERCENT = 45, PERCENT_STEP = 20 };

enum {
    AFTER_ERROR = 24,  /* So many results are wanted after a single error, */
    BEFORE_MOVE = 96,  /* and so many for a clear share. The peers are measured meanwhile. */
    PACKETS_MAX = 3,   /* One ping counts as at most so many results, */
    RUN_COUNT_MAX = 4, /* and one failure with its repetitions as so many. */
};

enum { HELD_REPEATS = 8, FREQUENT_REPEATS = 20 };
enum { QUICK_US = 50000, SLOW_US = 1000000, FIRST_HOLD_US = 250000, LAST_HOLD_US = 4000000 };

static uint32_t clamp(int64_t number, uint32_t min, uint32_t max)
{
    if (number < min)
        return min;
    return number > max ? max : (uint32_t)number;
}

static void count_up(uint8_t *count)
{
    if (*count < UINT8_MAX)
        (*count)++;
}

static void count_down(uint8_t *count)
{
    if (*count > 0)
        (*count)--;
}

/* ---------------------------------------------------------------- the share */

struct failures {
    uint32_t count, episodes;
    uint32_t newest, oldest; /* ages, in results */
};

static struct failures count_failures(const struct window *w, uint32_t results)
{
    struct failures f = {.count = 0};
    for (uint32_t word = 0; word < 2; word++) {
        for (uint64_t bits = w->failures[word]; bits != 0; bits &= bits - 1) {
            uint32_t age = 64 * word + (uint32_t)__builtin_ctzll(bits);
            if (age >= results)
                return f;
            f.episodes += f.count == 0 || age > f.oldest + 1;
            f.newest = f.count++ == 0 ? age : f.newest;
            f.oldest = age;
        }
    }
    return f;
}

static void push(struct window *w, bool is_failure)
{
    w->failures[1] = w->failures[1] << 1 | w->failures[0] >> 63;
    w->failures[0] = w->failures[0] << 1 | is_failure;
    if (w->length > 0 && w->length < LONG)
        w->length++;
    count_down(&w->outage_memory);
    count_down(&w->share_memory);
    count_down(&w->wanted);
    if (w->slow_memory > 0)
        w->slow_memory--;
    if (is_failure) {
        w->error_memory = MEMORY;
        count_up(&w->errors);
    } else if (w->error_memory > 0 && --w->error_memory == 0) {
        w->errors = w->lost_percent = 0;
    }
}

static void forget_share(struct window *w)
{
    w->failures[0] = w->failures[1] = 0;
    w->failing = FAILING_NOT;
    w->length = w->percent = w->wanted = 0;
}

/* Until the window is full it begins with a failure, which would exaggerate the share. */
static uint8_t percent_of(const struct window *w, struct failures f)
{
    uint32_t count = f.count - (w->length < LONG);
    return (uint8_t)clamp((100 * count + w->length / 2U) / w->length, 1, 99);
}

static void look_for_beginning(struct window *w)
{
    struct failures f = count_failures(w, SHORT);
    uint32_t needed = f.count == w->errors ? FIRST_FAILURES : SHORT_FAILURES;
    if (f.count < needed || f.episodes < EPISODES_MIN) {
        f = count_failures(w, LONG);
        needed = LONG_FAILURES;
    }
    if (f.count >= needed && f.episodes >= EPISODES_MIN) {
        w->failing = FAILING_PARTLY;
        w->wanted = BEFORE_MOVE;
        w->length = (uint8_t)(f.oldest + 1);
        w->percent = percent_of(w, f);
        return;
    }
    f = count_failures(w, MEDIUM);
    bool is_news = w->failing == FAILING_NOT || w->share_memory > 0;
    if (is_news && f.count >= SUSPECT_FAILURES && f.episodes >= EPISODES_MIN - 1) {
        w->failing = FAILING_SUSPECT;
        w->share_memory = 0;
        w->wanted = LONG;
    }
}

static bool is_calm(const struct window *w, struct failures f)
{
    return f.newest * w->percent >= CALM_GAPS * 100;
}

/* The fault is over after a calm that would be very unlikely if it went on. The share
 * predicts the gaps between random errors; outages come in longer episodes. */
static bool is_over(const struct window *w, struct failures f)
{
    return f.count == 0 || (f.episodes >= EPISODES_MIN && f.newest >= CALM_MIN && is_calm(w, f) &&
                            f.newest * (f.episodes - 1) >= CALM_GAPS * (f.oldest - f.newest));
}

/* Each new figure is a fact, so it is revised only with more evidence, or after a large change.
 * When a shared fault ends, one member is the first to recover, and must not attract the service.
 * So it stays suspect for a while, and a high share of the others ceases to be clear before it
 * ends. */
static void follow_share(struct window *w, bool has_failed, bool has_filled)
{
    struct failures f = count_failures(w, w->length);
    if (is_over(w, f)) {
        forget_share(w);
        w->failing = FAILING_SUSPECT;
        w->share_memory = LONG - CALM_MIN;
        return;
    }
    uint8_t percent = percent_of(w, f);
    bool is_far = percent >= w->percent + PERCENT_STEP || percent + PERCENT_STEP <= w->percent;
    bool gets_most =
        w->percent < WINDOW_MOST_PERCENT && percent >= WINDOW_MOST_PERCENT + PERCENT_STEP / 4;
    bool is_fading = f.newest >= CALM_MIN / 2 && is_calm(w, f) && w->percent >= FADING_PERCENT;
    bool gets_clear =
        w->failing == FAILING_PARTLY && w->wanted == 0 && f.count >= CLEAR_FAILURES && !is_fading;
    if (gets_clear || is_fading)
        w->failing = is_fading ? FAILING_PARTLY : FAILING_CLEARLY;
    if (gets_clear || has_filled || (has_failed && (is_far || gets_most)))
        w->percent = percent;
    if (w->wanted == 0 && f.newest * w->percent >= QUIET_GAPS * 100)
        w->wanted = 1; /* It may be over, which is soon known at the faster pace. */
}

/* ---------------------------------------------------------------- runs of failures */

/* A repetition of a timeout waits only as long as a success should take. Rule 31 relies on the time
 * in which the checks of a node time out. */
static void plan_repetition(struct window *w, const struct sample *s)
{
    struct failure_run *run = &w->run;
    uint32_t limit_us = 2 * w->usual_us + QUICK_US;
    uint32_t repeats = w->failing == FAILING_NOT ? s->repeats : FREQUENT_REPEATS;
    run->is_shortened = s->may_shorten && w->slow_memory > 0 && s->duration_us > limit_us;
    run->repeat_us = run->is_shortened ? limit_us : clamp(s->duration_us, 1, UINT32_MAX);
    if (!s->may_repeat || s->is_down || run->results > repeats || run->repeat_us > SLOW_US ||
        (s->is_believed && w->errors == 0) || (s->is_of_node && run->is_slow))
        run->repeat_us = 0;
}

/* Holding the first failure keeps random errors out of the log. Holding the deciding one costs no
 * time unless the answers are too slow for their repetitions to fit between the retries. */
static bool holds_back(const struct window *w, const struct sample *s)
{
    const struct failure_run *run = &w->run;
    if (w->errors == 0 || run->repeat_us == 0 || (run->is_slow && w->slow_memory == 0) ||
        (w->failing == FAILING_NOT && run->results > HELD_REPEATS))
        return false;
    if (s->is_deciding)
        return run->held_us < LAST_HOLD_US;
    return s->is_shared && !run->is_passed_on &&
           (run->results == 1 || run->held_us + run->repeat_us <= FIRST_HOLD_US);
}

static bool add_failure(struct window *w, const struct sample *s, bool is_beat)
{
    struct failure_run *run = &w->run;
    count_up(&run->results);
    if (is_beat)
        count_up(&run->beats);
    run->is_outage |= s->is_down;
    run->is_slow |= s->duration_us > QUICK_US;
    if (run->beats >= MEDIUM) { /* What was before a long outage says nothing any more. */
        forget_share(w);
        w->outage_memory = 0;
    }
    plan_repetition(w, s);
    if (run->is_passed_on && !run->is_held && s->is_early)
        return !s->is_down;
    run->is_held = holds_back(w, s);
    run->is_passed_on |= !run->is_held;
    run->held_us += run->is_held ? run->repeat_us : 0;
    return run->is_held;
}

bool window_wants_repetition(const struct window *w, int64_t spare_us)
{
    return w->run.repeat_us > 0 && (w->run.is_held || 2 * (int64_t)w->run.repeat_us <= spare_us);
}

/* A few packets say little, so each one counts while the loss is being measured. */
static uint32_t count_results(const struct window *w, const struct sample *s)
{
    return w->wanted > 0 && w->outage_memory == 0 ? clamp(s->packets, 1, PACKETS_MAX) : 1;
}

static void follow_up(struct window *w)
{
    if (w->failing == FAILING_NOT && w->wanted < AFTER_ERROR)
        w->wanted = AFTER_ERROR;
}

/* Returns how many failures count. If a repetition has succeeded, the errors hit single requests,
 * and each result is as good a sample as any other. */
static uint32_t end_run(struct window *w, const struct sample *s, bool is_repetition)
{
    struct failure_run run = w->run;
    bool is_outage = run.is_outage || s->is_down;
    uint32_t count =
        is_repetition ? clamp(run.results, 1, RUN_COUNT_MAX) : run.beats * count_results(w, s);
    if (is_outage) /* It may have fallen between two beats, but is no single error. */
        count = w->outage_memory == 0 ? 0 : clamp(count, 2, MEDIUM);
    for (uint32_t i = 0; i < count; i++)
        push(w, true);
    if (is_outage && s->is_of_node)
        w->outage_memory = LONG;
    if (!is_outage && run.is_slow && count > 0)
        w->slow_memory = MEMORY;
    w->run = (struct failure_run){.results = 0};
    return count;
}

/* Returns whether the lost packets amount to another failure. */
static bool add_loss(struct window *w, uint8_t percent)
{
    uint32_t sum = (uint32_t)w->lost_percent + percent;
    if (percent > 0)
        w->error_memory = MEMORY;
    w->lost_percent = (uint8_t)(sum % 100);
    return sum >= 100;
}

/* A single late answer raises the usual duration only a little. */
static void note_duration(struct window *w, const struct sample *s)
{
    uint32_t max_us = w->usual_us == 0 ? SLOW_US : clamp(2 * (int64_t)w->usual_us, 1, SLOW_US);
    w->usual_us = clamp(s->duration_us, 1, max_us);
}

bool window_add(struct window *w, const struct sample *s)
{
    bool is_beat = !s->is_extra || (window_is_hurried(w) && !s->is_down);
    if (s->is_failure)
        return add_failure(w, s, is_beat);
    bool was_full = w->length == LONG;
    bool is_repetition = w->run.results > 0 && (w->run.is_held || s->is_early);
    bool has_failed = w->run.results > 0 && end_run(w, s, is_repetition) > 0;
    bool ends_outage = has_failed && s->is_down; /* It must not merge with the next one. */
    note_duration(w, s);
    if (has_failed || s->lost_percent > 0)
        follow_up(w);
    for (uint32_t i = is_beat || is_repetition || ends_outage ? count_results(w, s) : 0; i > 0;
         i--) {
        bool is_lost = add_loss(w, s->lost_percent);
        push(w, is_lost);
        has_failed |= is_lost;
    }
    if (w->failing < FAILING_PARTLY && has_failed)
        look_for_beginning(w);
    if (w->failing >= FAILING_PARTLY)
        follow_share(w, has_failed, !was_full && w->length == LONG);
    else if (w->failing == FAILING_SUSPECT && w->share_memory == 0 &&
             count_failures(w, LONG).count <= 1)
        w->failing = FAILING_NOT;
    return false;
}

void window_compare(struct window *w)
{
    if (w->failing < FAILING_PARTLY)
        w->wanted = LONG;
}
