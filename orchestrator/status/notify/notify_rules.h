/* Which message is due to which receiver is one function of the problems, the recorded messages,
 * the receivers and the time. It has no clock, no memory and no side effects, so a new leader sends
 * exactly what the last one did not.
 *
 * A receiver is notified of a problem
 *   1  after it has been as bad as `severity` for `after`; one that ends before is never reported
 *   2  with all that begin meanwhile, in one message: for these it waits, `group_wait` at most
 *   3  at most one message in each `group_wait`, however much happens
 *   4  at once when it gets worse than was reported, but like one that begins if it is unknown or
 *      its check gets no connection; when its impact grows, it is as bad again after it got better,
 *      or has news (check_news.h), like one that begins
 *   5  again after each `repeat`, with all that lasts, as a reminder; not outside of the hours of
 *      its check, in which an unknown state is not reported either
 *   6  not while it is acknowledged, in downtime or in maintenance, or is being checked again after
 *      a repair, or adds nothing to a cause of which this receiver is notified; if it still lasts
 *      when that ends and its check has run again, then. An acknowledgement covers consequences,
 *      but not that it becomes critical, has news, or that another check fails later, unless the
 *      receiver ignores that
 *   7  not outside of `hours`; if it still lasts when they begin, then
 *   8  only if it is as bad as `severity`, and about what is selected
 *   9  when it is over, or no longer as bad as `severity`, if the receiver was notified of it,
 *      whatever silences it has got since; at once when all of an incident is over, else what is
 *      over after `group_wait`; likewise when it is no longer critical, or fewer items of a host
 *      are as bad as `severity`; also if its first message could not be delivered
 *  10  in a new incident, unless it belongs to an event of which the receiver knows
 *      (notify_incidents.c)
 *  11  not in its first seconds if it is about discovered nodes, whose source is read again then
 *  12  when it is acknowledged, if the receiver was notified of it and takes that kind
 * A receiver with a longer `after` is an escalation: it gets the problems that are not acknowledged
 * by then. */
#ifndef STATUS_NOTIFY_RULES_H
#define STATUS_NOTIFY_RULES_H

#include "orchestrator/machine/problem_records.h"
#include "orchestrator/status/notify/delivery.h"

enum dependence { /* Is a consequence news to a receiver that knows one of its causes? */
                  DEPENDENCE_NONE,  /* yes */
                  DEPENDENCE_MINOR, /* only to Alertmanager, whose routes may lead them to different
                                       people */
                  DEPENDENCE_FULL,  /* no */
                  DEPENDENCE_MUTE,  /* no, and to no other receiver either */
};

struct notify_problem {
    char object[ID_SIZE]; /* finding_key; of several problems with one key, this is the worst */
    enum state state;     /* OK: It is over, and a receiver may not know that. */
    Ephor__ProblemCourse course;
    int64_t state_wall_ms;         /* when it reached its state, as far as that is dated; else 0 */
    int64_t news_ms, news_wall_ms; /* check_news_ms, by both clocks */
    int64_t major_news_ms;         /* without warnings within a critical result */
    bool is_news_minor;            /* See struct finding. */
    int64_t earlier_news_ms;       /* of the items before those */
    struct item_tally items;
    bool is_unconfirmed;                /* No check has confirmed it since its downtime ended. */
    int32_t service, node;              /* what it is about; NONE */
    enum quiet quiet;                   /* why no receiver is notified */
    int64_t quiet_wall_ms;              /* when an operator asked for that, or 0 */
    bool is_stale;                      /* Its state only says that a passive result is overdue. */
    bool is_worse_than_known;           /* QUIET_ACKNOWLEDGED: it began or became critical since */
    const struct notify_problem *cause; /* NULL: it has none */
    enum dependence dependence;
    bool is_recovering; /* its cause was repaired, and it has not been checked since */
    bool
        is_unconnected; /* its check gets no connection, which may be due to a cause not yet seen */
    int32_t inhibited_by; /* service that is down, or NONE */
    bool rests;           /* Its check is outside of its hours. */
    int64_t reread_ms;    /* A source may report within this time that it is a scale-down. */
    bool is_notified_once;
    uint32_t source;               /* its place on the status page */
    bool spares_teams;             /* See notify_audience.h. */
    struct object concerns;        /* The teams that select this are not spared. */
    const struct machine *sources; /* Unless it is NULL, neither are those of source_audience.h. */
    int64_t sources_ms;            /* the present, in the time of that machine */
};

static inline bool notify_is_mute(const struct notify_problem *problem)
{
    return problem->dependence == DEPENDENCE_MUTE || problem->is_recovering;
}

struct notify_time {
    int64_t wall_ms;
    int32_t offset_ms; /* of the local time from UTC, for `hours` */
};

struct notify_due {
    enum notice_kind kind;
    uint64_t number;   /* of the message among those of this receiver */
    uint64_t incident; /* number of the first message about it */
    uint32_t *items;   /* places of problems, worst first; room for all, given by the caller */
    const bool *is_relevant; /* of each problem, given by the caller; NULL: all are */
    /* The caller gives a number above all that a removed receiver of this name has used. */
    uint64_t first_number;
    bool has_records;  /* The caller says whether the log has RULES_PROBLEMS. */
    bool reassigns;    /* Problems that the receiver knows leave their incidents for this one. */
    bool is_of_former; /* It is a copy for an earlier incident of its problem. */
    uint32_t count;
    uint32_t ended;       /* the last so many of them are over, for this receiver */
    bool has_improved;    /* See struct notice. */
    int64_t next_wall_ms; /* Nothing is due before; INT64_MAX: not by time alone. */
};

/* Returns whether a message is due to this receiver now. Its record is NULL if it has none. */
bool notify_next(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                 const struct notify_problem *problems, uint32_t count, struct notify_time now,
                 struct notify_due *due);

/* Does a rule keep a problem that lasts from this receiver? Alertmanager still gets what it knows,
 * because it takes an alert that is not renewed for a recovery. */
bool notify_is_withheld(const Ephor__Receiver *receiver, const struct notified_problem *told,
                        const struct notify_problem *problem);

/* Is a message pending for this receiver that says more than that the problem lasts? */
bool notify_has_news(const Ephor__Receiver *receiver, const struct notified_problem *told,
                     const struct notify_problem *problem, int64_t now_wall_ms);

/* Rules 3 and 7: the earliest time for its next message. */
int64_t notify_allowed_ms(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                          struct notify_time now);

/* Rule 6: is it acknowledged, in downtime or in maintenance, as far as this receiver goes? */
bool notify_is_handled(const Ephor__Receiver *receiver, const struct notify_problem *problem);

/* Since when it is in its state, or has been over. */
int64_t notify_state_since_ms(const struct notify_problem *problem);

/* The end of its chain of causes; itself if it has none. */
const struct notify_problem *notify_root(const struct notify_problem *problem);

/* Does it ring only for an incident that is not open, and close each one by its key? */
bool notify_is_pager(const Ephor__Receiver *receiver);

bool notify_selects_ephor(const Ephor__Receiver *receiver);

/* Rule 8, as far as `select` goes. */
bool notify_is_selected(const Ephor__Receiver *receiver, const struct notify_problem *problem);

/* Do its hours allow a message now? */
bool notify_is_open(const Ephor__Receiver *receiver, struct notify_time now);

/* Writes whether and why this receiver is notified of a problem: "ops was notified 3m ago". */
void notify_explain(const Ephor__Receiver *receiver, const struct notified_receiver *record,
                    const struct notify_problem *problem, struct notify_time now,
                    char text[LINE_SIZE]);

#endif
