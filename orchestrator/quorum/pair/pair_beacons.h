/* The gateway as a tie-breaker that is not strict. pair_gateway.c passes its work on to here. */
#ifndef QUORUM_PAIR_PAIR_BEACONS_H
#define QUORUM_PAIR_PAIR_BEACONS_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/quorum/pair/beacon_rule.h"

struct quorum;

struct pair_beacons {
    struct beacon_view view;
    int64_t rival_ms;        /* the last beacon of another owner; 0: there was none */
    int64_t searched_ms;     /* when the addresses were last asked for */
    int64_t unsettled_ms;    /* when the gateway or a rival last gave a reason to ask for them */
    int64_t stalemate_ms;    /* since when it has had a reason to give way; 0: It has none. */
    int64_t blocked_ms;      /* since when beacons are all that arrives; 0: they are not */
    int64_t takeover_ms;     /* of one that is up to date; 0: there was none in this run */
    int64_t last_but_one_ms; /* of its own beacons */
    int64_t heard_ms, outbid_ms, tested_ms;
    Ephor__Reach *own_reach; /* of its own node, which the log lacks without a leader */
    bool gives_way;
    uint32_t unanswered; /* tests since the last beacon of another controller */
    bool is_called;      /* The leader has a beacon to answer. */
    bool is_data_astray; /* An address of a service with data is not where this log has it. */
};

bool pair_beacons_are_used(const struct quorum *q);
void pair_beacons_work(struct quorum *q);
void pair_beacons_on_probed(struct quorum *q, const Ephor__LinkProbed *probed);
void pair_beacons_on_reach(struct quorum *q, const Ephor__Reach *reach);
void pair_beacons_on_deposed(struct quorum *q);
void pair_beacons_take_over(struct quorum *q);
int64_t pair_beacons_own_until_ms(const struct quorum *q); /* 0: it does not own the link */
bool pair_beacons_have_proof(const struct quorum *q);      /* that the state machine waits for */

/* Returns true if the controllers have contact, but their beacons do not arrive. */
bool pair_beacons_are_lost(const struct quorum *q);

/* Returns a warning if the reverse has lasted, or NULL. */
const char *pair_beacons_describe_block(const struct quorum *q);

/* Takes from the actor what the link does not allow. */
void pair_beacons_limit_lead(const struct quorum *q, Ephor__Lead *lead);

/* The owner of the link raises its term above the epoch that another history left on a node. */
void pair_beacons_outbid(struct quorum *q, uint64_t epoch);

#endif
