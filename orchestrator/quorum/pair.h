/* A cluster of two voters; doc/decisions/pair.md has the safety argument.
 *   pair.c           Without a leader, a controller *keeps* the addresses: it extends their leases.
 *   pair_gateway.c   The probes of the tie-breaker, which gateway_rule.h judges.
 *   takeover.c       One controller goes on alone, and what happens if both did.
 * All of it applies only while Membership.is_pair is set, which cluster.c sees to. */
#ifndef QUORUM_PAIR_H
#define QUORUM_PAIR_H

#include "orchestrator/machine/machine.h"
#include "orchestrator/quorum/gateway_rule.h"

#include <limits.h>

struct quorum;

struct pair {
    struct timer *timer;
    bool is_leaderless;      /* and the actor knows which addresses are to be kept */
    uint64_t term;           /* in which this controller keeps them; 0: it does not */
    struct machine *ahead;   /* the state at the end of the log; NULL: that is the committed one */
    struct effects *effects; /* of its entries; they are not used */
    bool is_ahead_broken;    /* Memory ran out for it. */
    uint64_t policy_index;   /* that the actor has while is_leaderless */
    uint64_t orders_index;   /* of the state whose orders it has */
    bool yields;             /* as the engine was told */
    bool is_reconnecting;    /* for the next Lead */
    bool has_report;         /* of the actor, about the holders: */
    uint32_t holds_reached, holds_unreached;
    int64_t linked_ms; /* since when the other controller is linked again; 0: it is not */
    int64_t stand_ms, stand_pause_ms; /* when it may outbid the other controller, and next time */

    struct gateway_view gateway;
    int64_t probed_ms; /* when the checker was last asked */
    char gateway_problem[TEXT_SIZE];
    char gateway_warning[LINE_SIZE]; /* for the list of problems, once it has lasted */

    uint64_t unrivalled_term;        /* of a takeover by the tie-breaker */
    uint64_t rival_term, fork_index; /* of a history that is to be abandoned; 0: there is none */
    char state_dir[PATH_MAX];
};

/* ---- pair.c */
bool pair_open(struct quorum *q, const Ephor__Setup *setup); /* false: out of memory */
void pair_close(struct quorum *q);
void pair_work(struct quorum *q);  /* at each beat, and when the leadership has changed */
void pair_reset(struct quorum *q); /* The members have changed, or a snapshot has come. */
void pair_on_lead_heard(struct quorum *q, const Ephor__LeadHeard *heard);

/* ---- pair_gateway.c */
void pair_gateway_work(struct quorum *q);
void pair_gateway_on_probed(struct quorum *q, const Ephor__LinkProbed *probed);

/* When a controller that blocks the quorum has to stop extending leases, unless it is asked again.
 */
int64_t pair_extend_until_ms(const struct quorum *q, int64_t fresh_ms);

/* ---- takeover.c */
void takeover_on_request(struct quorum *q, const Ephor__ClusterRequest *request);
void takeover_work(struct quorum *q);  /* at each beat, and after each probe */
void takeover_close(struct quorum *q); /* after the engine */

#endif
