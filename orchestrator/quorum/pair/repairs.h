/* While a pair has no leader, its keeper restores addresses and restarts services where they are.
 * The actor and the checkers report what is wrong, repair_rule.h decides, repair_log.h stores the
 * decision, and peers_orders.c then orders it. */
#ifndef QUORUM_PAIR_REPAIRS_H
#define QUORUM_PAIR_REPAIRS_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/quorum/pair/repair_log.h"

struct repair_restart { /* There is one at a time. */
    uint64_t order;     /* 0: There is none. */
    char service[NAME_SIZE], node[NAME_SIZE];
    int64_t begin_until_ms, end_ms;
    uint64_t actor; /* the generation of its link; another actor would repeat the command */
};

struct repairs {
    void (*send_orders)(struct quorum *q, bool always);
    struct repair_log log;
    struct repair_restart restart;
    Ephor__LeadHeard *heard; /* the last report of the actor; NULL: none in this term */
    uint64_t term;           /* in which it may repair; 0: It may not. */
    int64_t since_ms;        /* of that term */
    bool is_current;         /* see struct keeper */
    int64_t beat_ms;
    Ephor__FailedChecks *failed; /* as they were reported at failed_ms */
    int64_t failed_ms;
    uint64_t index; /* The log has ended here since index_ms. */
    int64_t index_ms;
};

void repairs_close(struct repairs *repairs);
void repairs_work(struct quorum *q); /* at each beat */
void repairs_on_lead_heard(struct quorum *q, const Ephor__LeadHeard *heard);
void repairs_on_failed_checks(struct quorum *q, const Ephor__FailedChecks *failed);

/* Returns false if the outcome is not that of a repair. */
bool repairs_on_outcome(struct quorum *q, const Ephor__Outcome *outcome);

/* These return what is to be ordered now: an acquisition, and the member to restart or NONE. */
bool repairs_restore(const struct quorum *q, int32_t vip);
int32_t repairs_find_restart(const struct quorum *q);

#endif
