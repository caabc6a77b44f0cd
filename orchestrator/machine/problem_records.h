/* One record for each problem: when it began, how grave it is and has been, what caused it, and why
 * it ended. The leader derives the changes (status/problems/course.h) and proposes whole records,
 * so the state machine only stores them, and a better rule needs no new version. A new leader
 * continues where the last one stopped, which keeps the deadlines of notifications. Who was
 * notified of a problem, and who acknowledged it, is in notifications.h under the same key. */
#ifndef MACHINE_PROBLEM_RECORDS_H
#define MACHINE_PROBLEM_RECORDS_H

#include "orchestrator/machine/notifications.h"

enum {
    PROBLEM_RECORDS_MAX = 200000,
    /* A record is kept so long after its end, and until its receivers know of that. */
    PROBLEM_KEPT_MS = 3600000,
};

enum problem_impact { IMPACT_UNMEASURED, IMPACT_ATTENTION, IMPACT_PARTLY, IMPACT_DOWN };

/* The state orders problems, and the impact orders the critical ones. */
enum problem_gravity {
    GRAVITY_NONE,
    GRAVITY_WARNING,
    GRAVITY_UNKNOWN,
    GRAVITY_CRITICAL,
    GRAVITY_PARTLY,
    GRAVITY_DOWN,
};

enum problem_end {
    END_RECOVERED,
    END_STOPPED,    /* An operator has stopped its service. */
    END_UNMEASURED, /* Its check was removed, or does not apply where the service runs now. */
    END_REMOVED,
    END_RENAMED,
    END_MERGED, /* It lasts, but another problem describes it. */
};

/* A journal line that begins like this says that a problem has ended without a recovery. */
#define PROBLEM_REMOVED "is no longer monitored"
#define PROBLEM_UNMEASURED "is no longer checked"
#define PROBLEM_RENAMED "is now monitored as"

/* For how many receivers does a cause say all that there is to say? */
enum problem_subsumed { SUBSUMED_NOT, SUBSUMED_FOR_SOME, SUBSUMED_FOR_ALL };

/* Failures at such a time do not count towards flapping. */
static inline bool problem_is_excused(const Ephor__ProblemCourse *course)
{
    return course->state == STATE_CRITICAL && course->quiet == QUIET_DOWNTIME;
}

struct problem_records {         /* all zero: empty */
    Ephor__ProblemRecord **list; /* by key */
    uint32_t count;
};

void problem_records_close(struct problem_records *records);

/* Returns NULL if there is none. */
const Ephor__ProblemRecord *problem_records_find(const struct problem_records *records,
                                                 const char *key);

/* Stores the records of an entry, and forgets those that ended long ago. Effects may be NULL. */
void problem_records_store(struct problem_records *records,
                           const struct notifications *notifications, const Ephor__Notification *m,
                           int64_t wall_ms, struct effects *effects);

/* Returns false, and leaves the records empty, if those of the snapshot are invalid. */
bool problem_records_restore(struct problem_records *records, const Ephor__Snapshot *snapshot);

#endif
