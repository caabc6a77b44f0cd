/* What the files behind notify_rules.h share: notify_rules.c judges one problem, notify_next.c
 * gathers the next message, and notify_incidents.c chooses its incident. */
#ifndef STATUS_NOTIFY_LOOK_H
#define STATUS_NOTIFY_LOOK_H

#include "orchestrator/status/notify/notify_rules.h"
#include "orchestrator/status/view/view.h"

#include <string.h>

#define NEVER INT64_MAX

enum {
    CLOCKS_DIFFER_MS = 60000, /* of controllers that led one after the other */
    ALONE_MS = 30000,         /* Checks notice a repair one after the other. */
};

enum news { NEWS_NONE, NEWS_NEW, NEWS_WORSE, NEWS_REMINDER }; /* about a problem that lasts */

struct look { /* at all problems, for one receiver */
    const Ephor__Receiver *receiver;
    const struct notified_receiver *record;
    const struct notify_problem *problems;
    uint32_t count;
    int64_t now_ms;
    struct notify_due *due;
};

static inline int64_t max_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static inline int64_t min_of(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* A date that is far ahead is from before the clock was set back, and so counts as long ago. */
static inline int64_t past(int64_t wall_ms, int64_t now_ms)
{
    return wall_ms > now_ms + CLOCKS_DIFFER_MS ? 0 : wall_ms;
}

static inline bool is_bad_enough(const Ephor__Receiver *receiver, enum state state)
{
    return state != STATE_OK && !state_is_worse((enum state)(receiver->severity & 3), state);
}

static inline int64_t news_ms_for(const Ephor__Receiver *receiver,
                                  const struct notify_problem *problem)
{
    return is_bad_enough(receiver, STATE_WARNING) ? problem->news_ms : problem->major_news_ms;
}

/* Returns when its acknowledgement, downtime or maintenance last ended, or 0. */
static inline int64_t notify_resumed_ms(const struct notify_problem *problem)
{
    return max_of(problem->course.unacked_wall_ms, problem->course.unplanned_wall_ms);
}

/* Returns the record of a problem, also if its message was missed, or NULL. */
static inline const struct notified_problem *look_record(const struct look *look, uint32_t i)
{
    return notifications_notified(look->record, look->problems[i].object);
}

/* Returns it only if the receiver knows the problem. */
static inline const struct notified_problem *look_known(const struct look *look, uint32_t i)
{
    const struct notified_problem *told = look_record(look, i);
    return told == NULL || told->is_missed ? NULL : told;
}

/* Returns the first relevant problem from this place on. */
static inline uint32_t look_skip(const struct look *look, uint32_t i)
{
    const bool *flags = look->due->is_relevant;
    if (flags == NULL)
        return i;
    const bool *next = memchr(flags + i, 1, look->count - i);
    return next == NULL ? look->count : (uint32_t)(next - flags);
}

/* Returns which message is pending about a problem that lasts. It is due at `due_ms`, which is
 * NEVER if time alone changes nothing. */
enum news notify_judge(const Ephor__Receiver *receiver, const struct notified_problem *told,
                       const struct notify_problem *problem, int64_t now_ms, int64_t *due_ms);

/* Rule 9: returns when a better state has lasted long enough to be reported, or NEVER. */
int64_t notify_eased_ms(const Ephor__Receiver *receiver, const struct notify_problem *problem,
                        int64_t now_ms);

/* Rule 10: sets the incident of a message with news, whose items are sorted. */
void notify_choose_incident(const struct look *look);

#endif
