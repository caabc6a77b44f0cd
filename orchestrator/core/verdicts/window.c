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

enum { CALM_GAPS = 10, CALM_MIN = 32, PERCENT_STEP = 20 };
enum { QUICK_US = 50000, FIRST_REPEATS_US = 10000, REPEATS_US = 100000 };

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
    if (w->outage_memory > 0)
        w->outage_memory--;
    if (w->slow_memory > 0 && --w->slow_memory == 0)
        w->slow_errors = 0;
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
    w->length = w->percent = 0;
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
        w->length = (uint8_t)(f.oldest + 1);
        w->percent = percent_of(w, f);
        return;
    }
    f = count_failures(w, MEDIUM);
    if (f.count >= SUSPECT_FAILURES && f.episodes >= EPISODES_MIN - 1)
        w->failing = FAILING_SUSPECT;
}

/* The fault is over after a calm that would be very unlikely if it went on. The share
 * predicts the gaps between random errors; outages come in longer episodes. */
static bool is_over(const struct window *w, struct failures f)
{
    return f.count == 0 || (f.episodes >= EPISODES_MIN && f.newest >= CALM_MIN &&
                            f.newest * w->percent >= CALM_GAPS * 100 &&
                            f.newest * (f.episodes - 1) >= CALM_GAPS * (f.oldest - f.newest));
}

/* Each new figure is a fact, so it is revised only with more evidence, or after a large change. */
static void follow_share(struct window *w, bool has_failed, bool has_filled)
{
    struct failures f = count_failures(w, w->length);
    if (is_over(w, f)) {
        forget_share(w);
        return;
    }
    uint8_t percent = percent_of(w, f);
    bool is_far = percent >= w->percent + PERCENT_STEP || percent + PERCENT_STEP <= w->percent;
    bool gets_clear = w->failing == FAILING_PARTLY && f.count >= CLEAR_FAILURES;
    if (gets_clear)
        w->failing = FAILING_CLEARLY;
    if (gets_clear || has_filled || (has_failed && is_far))
        w->percent = percent;
}

/* ---------------------------------------------------------------- runs of failures */

/* To repeat a timeout delays the verdict about a real failure, so that needs more than one earlier
 * case. Rule 31 relies on the time in which the checks of a node time out. */
static uint32_t count_repeats(const struct window *w, const struct sample *s)
{
    int64_t duration_us = s->duration_us > 0 ? s->duration_us : 1;
    uint32_t least = w->failing == FAILING_NOT ? 2 : 5;
    if (!s->may_repeat)
        return 0;
    if (duration_us > QUICK_US)
        return w->slow_errors >= 2 && !s->is_of_node ? least : 0;
    if (w->errors > 0)
        return clamp(REPEATS_US / duration_us, least, 12);
    return s->is_cheap ? clamp(FIRST_REPEATS_US / duration_us, 1, 5) : 0;
}

static bool add_failure(struct window *w, const struct sample *s)
{
    struct failure_run *run = &w->run;
    count_up(&run->results);
    if (!s->is_extra)
        count_up(&run->beats);
    run->is_outage |= s->is_down;
    run->is_slow |= s->duration_us > QUICK_US;
    run->is_passed_on |= s->is_down || run->results > count_repeats(w, s);
    if (run->beats >= MEDIUM) { /* What was before a long outage says nothing any more. */
        forget_share(w);
        w->outage_memory = 0;
    }
    return !run->is_passed_on;
}

/* Returns how many failures count. If a repetition has succeeded, the errors hit single requests,
 * and each result is as good a sample as any other. */
static uint32_t end_run(struct window *w, const struct sample *s)
{
    struct failure_run run = w->run;
    bool is_outage = run.is_outage || s->is_down;
    uint32_t count = run.is_passed_on ? run.beats : run.results;
    if (is_outage) /* It may have fallen between two beats, but is no single error. */
        count = w->outage_memory == 0 ? 0 : clamp(count, 2, MEDIUM);
    for (uint32_t i = 0; i < count; i++)
        push(w, true);
    if (is_outage && s->is_of_node)
        w->outage_memory = LONG;
    if (!is_outage && run.is_slow && count > 0) {
        w->slow_memory = MEMORY;
        count_up(&w->slow_errors);
    }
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

bool window_add(struct window *w, const struct sample *s)
{
    if (s->is_failure)
        return add_failure(w, s);
    bool was_full = w->length == LONG;
    bool is_repetition = w->run.results > 0 && !w->run.is_passed_on;
    bool has_failed = w->run.results > 0 && end_run(w, s) > 0;
    bool ends_outage = has_failed && s->is_down; /* It must not merge with the next one. */
    if (!s->is_extra || is_repetition || ends_outage) {
        bool is_lost = add_loss(w, s->lost_percent);
        push(w, is_lost);
        has_failed |= is_lost;
    }
    if (w->failing < FAILING_PARTLY && has_failed)
        look_for_beginning(w);
    if (w->failing >= FAILING_PARTLY)
        follow_share(w, has_failed, !was_full && w->length == LONG);
    else if (w->failing == FAILING_SUSPECT && count_failures(w, LONG).count <= 1)
        w->failing = FAILING_NOT;
    return false;
}
