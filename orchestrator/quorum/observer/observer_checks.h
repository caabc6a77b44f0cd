/* The checks that an observer runs: its share of those in the policy that ask for observers, and
 * its opinions. Pure but for its memory. */
#ifndef QUORUM_OBSERVER_OBSERVER_CHECKS_H
#define QUORUM_OBSERVER_OBSERVER_CHECKS_H

#include "orchestrator/base/err.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct observer_check {           /* at one check */
    struct assignment assignment; /* count 0: not from here */
    uint8_t duty;                 /* enum duty */
    bool is_urgent;               /* See struct opinion. */
    bool is_known;                /* there is an opinion */
    uint8_t state, suspect, attempts, cause;
    uint8_t failing, failing_percent;
    bool is_provisional; /* See struct opinion_change. */
    uint32_t item_count;
    uint64_t item_bits; /* See struct item_set. */
    char *text;         /* of what is not OK; NULL: none */
};

struct observer_checks {
    uint64_t policy_index; /* 0: no policy yet */
    Ephor__Policy *policy;
    uint8_t *bytes;
    size_t size;
    struct observer_check *list;
    struct observer_seats { /* the controllers with which it shares distributed checks */
        uint32_t list[CONTROLLERS_MAX];
        uint32_t count;
    } seats;
};

/* Follow this policy (copied): what is known goes over by the checks' identities, and so does what
 * is looked at until looks_choose. On an error the one before stays. */
int observer_checks_adopt(struct observer_checks *looks, uint64_t index, const uint8_t *bytes,
                          size_t size, struct errbuf *e);
void observer_checks_close(struct observer_checks *looks);

/* Takes effect with the next observer_checks_choose. True if they are other seats than before. */
bool observer_checks_set_seats(struct observer_checks *looks, const uint32_t *seats, size_t count);

/* Who is there besides this one, by id and in any order: find out which checks are this one's, and
 * its place in the turns. True if anything is otherwise now. */
bool observer_checks_choose(struct observer_checks *looks, uint32_t self, const uint32_t *present,
                            size_t count);

/* What the checkers say. False: it is of another policy, and nothing was taken. */
bool observer_checks_take(struct observer_checks *looks, const Ephor__Opinions *opinions);

/* For the checkers, for the controllers, and for the status process. What they point to is heap, or
 * borrowed from looks; give it back with looks_free_*. */
void observer_checks_assignment(const struct observer_checks *looks, Ephor__Assignment *assignment);
void observer_checks_free_assignment(Ephor__Assignment *assignment);
void observer_checks_report(const struct observer_checks *looks,
                            Ephor__Report *report); /* opinions, silent, full */
void observer_checks_free_report(Ephor__Report *report);
void observer_checks_feed(const struct observer_checks *looks, Ephor__FeedLooks *feed);
void observer_checks_free_feed(Ephor__FeedLooks *feed);

#endif
