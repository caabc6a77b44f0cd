/* A cluster of two voters; doc/decisions/pair.md has the safety argument.
 *   pair.c           Without a leader, a controller *keeps* the addresses: it extends their leases.
 *   pair_gateway.c   The probes of the gateway as the tie-breaker, which gateway_rule.h judges.
 *   pair_beacons.c   The same if it is not strict; beacon_rule.h judges those.
 *   pair_fence.c     Fence devices as the tie-breaker.
 *   takeover.c       One controller goes on alone.
 *   history_facts.c  The log learns of that, and of the return of the other one.
 *   abandon.c        If both went on alone, one gives up its history.
 * gateway_test.h, give_way.h, repairs.h and resignation.h describe the rest. */
#ifndef QUORUM_PAIR_PAIR_H
#define QUORUM_PAIR_PAIR_H

#include "orchestrator/consensus/roster.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/quorum/pair/gateway_test.h"
#include "orchestrator/quorum/pair/pair_beacons.h"

#include <limits.h>

struct journal_row;
struct quorum;

struct pair_fence {
    char node[NAME_SIZE];    /* on which the other controller runs; "": not known yet */
    bool is_node_doubted;    /* The actor is to notice quickly if it no longer answers. */
    bool is_node_lost;       /* as the actor has reported last */
    bool has_met;            /* The two have had a leader during this run, and since a takeover. */
    int64_t heard_ms;        /* when the other controller last sent a message */
    int64_t since_ms;        /* since when everything speaks for a power-off; 0: it does not */
    uint64_t order;          /* of the power-off that is under way; 0: none is */
    char proof[TEXT_SIZE];   /* how a device has confirmed it, until the node is back; "": none */
    char failure[TEXT_SIZE]; /* of the last attempt */
};

struct history_request { /* An operator accepts a loss, or clears the dropped histories. */
    bool is_open, is_proposed, clears;
    uint64_t sequence;
    char author[TEXT_SIZE];
};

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
    bool holds_all;    /* They have confirmed every address. */
    int64_t linked_ms; /* since when the other controller is linked again; 0: it is not */
    int64_t stand_ms, stand_pause_ms; /* when it may outbid the other controller, and next time */

    struct gateway_view gateway;
    struct pair_beacons beacons;
    int64_t probed_ms; /* when the checker was last asked */
    struct pair_fence fence;
    char problem[TEXT_SIZE]; /* why the tie-breaker does not work */
    char warning[LINE_SIZE]; /* for the list of problems, once it has lasted */
    int64_t silent_ms;       /* since when the gateway has not answered; 0: It answers. */

    uint64_t unrivalled_term;         /* of a takeover by the tie-breaker */
    uint64_t rival_term, fork_index;  /* of a history that is to be abandoned; 0: there is none */
    uint64_t alone_index;             /* the same as fork_index, or 0 if it has not decided alone */
    Ephor__DroppedHistory *abandoned; /* the report of that history */
    Ephor__DroppedHistories *unreported; /* see dropped_file.h; NULL: there are none */
    bool misses_partner;                 /* It went on alone, and has not been linked since. */
    uint64_t sure_term;                  /* up to which a sole voter knows that it has no rival */
    bool keeps_undo, is_undoing;         /* See store_undo for these three. */
    int64_t undo_since_ms; /* since when this run waits for the winner; 0: it does not */
    uint32_t partings_pending;
    bool is_return_proposed;
    struct history_request request;
    char state_dir[PATH_MAX];
};

/* ---- pair.c */
bool pair_open(struct quorum *q, const Ephor__Setup *setup); /* false: out of memory */
void pair_close(struct quorum *q);
void pair_work(struct quorum *q);  /* at each beat, and when the leadership has changed */
void pair_reset(struct quorum *q); /* The members have changed, or a snapshot has come. */
void pair_on_lead_heard(struct quorum *q, const Ephor__LeadHeard *heard);

/* ---- pair_role.c */
void pair_feed_role(const struct quorum *q, Ephor__FeedState *feed);

/* ---- pair_gateway.c */
enum { PROBED_VIPS_MAX = 8 };
void pair_gateway_work(struct quorum *q);
void pair_gateway_take_over(struct quorum *q); /* at each beat, and after each probe */
void pair_gateway_on_probed(struct quorum *q, const Ephor__LinkProbed *probed);

/* When a controller that blocks the quorum has to stop extending leases, unless it is asked again.
 */
int64_t pair_extend_until_ms(const struct quorum *q, int64_t fresh_ms);

/* ---- pair_fence.c */
void pair_fence_work(struct quorum *q); /* at each beat */
void pair_fence_on_leading(struct quorum *q);
void pair_fence_cancel(struct quorum *q);
bool pair_fence_can_work(const struct quorum *q);
void pair_fence_on_reach(struct quorum *q, const Ephor__Reach *reach);

/* Such a controller keeps no address, but may have to switch the sole voter off. */
static inline bool pair_fence_lacks_vote(const Ephor__Membership *m, uint32_t controller)
{
    const Ephor__ClusterMember *partner = roster_partner(m, controller);
    return m->fences && m->alone_wall_ms != 0 && partner != NULL &&
           partner->kind == EPHOR__MEMBER_KIND__VOTER;
}

/* Returns false if the outcome belongs to an order of the core. */
bool pair_fence_on_outcome(struct quorum *q, const Ephor__Outcome *outcome);

/* ---- takeover.c */
enum takeover_cause {
    TAKEOVER_BY_CONSENT,  /* The other controller has given up; see resignation.h. */
    TAKEOVER_BY_GATEWAY,  /* The other controller cannot have decided anything alone. */
    TAKEOVER_AS_STAND_IN, /* It may have, so this log may be stale. */
};

bool takeover_has_data(const struct core *core); /* of any service; true without a state */

/* Goes on alone. Returns false if the log does not allow that now. */
bool takeover_begin(struct quorum *q, enum takeover_cause cause, const char *why);

/* Returns why a person cannot take over here, or NULL. */
const char *takeover_find_obstacle(const struct quorum *q);

/* Would a takeover by a person hold the services with data? */
bool takeover_may_be_stale(const struct quorum *q);

/* May a node hold an address for another history? Beacons give a better answer. */
bool takeover_may_have_rival(const struct quorum *q);

/* Begins a generation in members that are about to be proposed, if their voters are new. */
void takeover_stamp(const struct quorum *q, Ephor__Membership *m, Ephor__Origin origin);

void takeover_feed(const struct quorum *q, Ephor__FeedState *feed); /* for the advice */
void takeover_on_request(struct quorum *q, const Ephor__ClusterRequest *request);
void takeover_work(struct quorum *q); /* at each beat */

/* ---- history_facts.c */
int history_facts_open(struct quorum *q, struct errbuf *e); /* after the engine */
void history_facts_work(struct quorum *q);                  /* at each beat, and after each entry */

/* In a new term, this has to come before any other proposal. */
void history_facts_part(struct quorum *q, bool is_new_term);

/* Has the core yet to learn that this controller leads alone? Data is held until then. */
bool history_facts_are_pending(const struct quorum *q);

/* ---- abandon.c */
enum { /* A weight is one of the first four, plus what the history has at stake. */
       WEIGHT_LEARNER = 1,
       WEIGHT_VOTER,
       WEIGHT_SOLE_VOTER,
       WEIGHT_STAND_IN,
       WEIGHT_CHANGES = 8,
       WEIGHT_STAKE = 16, /* times enum stake */
       WEIGHT_SHARED = 128,
};

/* Of two histories, the one with the greater weight wins, and then the lower id. */
uint32_t takeover_weight(const struct quorum *q);

/* Lists a decision in the report. Entries are still committed while the process ends. */
void abandon_note_row(void *quorum, const struct journal_row *row);

void abandon_open(struct quorum *q);
void abandon_work(struct quorum *q);  /* at each beat */
void abandon_close(struct quorum *q); /* after the engine */

#endif
