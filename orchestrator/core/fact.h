/* A fact: an entry of the replicated log as the core sees it. Facts are the only thing that
 * changes shared state. Time comes in with them: at_ms is core time, which the leader continues
 * from where the log left it; it never runs backwards (the core clamps it) and stands still while
 * there is no leader (real_time.h). wall_ms is for people only and decides nothing. */
#ifndef CORE_FACT_H
#define CORE_FACT_H

#include "orchestrator/core/addresses/route_state.h"
#include "orchestrator/core/verdicts/item_set.h"
#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stdint.h>

enum fact_kind {
    FACT_OPINIONS,
    FACT_TICK,
    FACT_OUTCOME,
    FACT_LEADER,
    FACT_REQUEST,
    FACT_CONNECTIVITY,
    FACT_REACH,
    FACT_CALM,
    FACT_CONTROLLER_LIST,
    FACT_PRESENCE,
    FACT_CENSUS,
    FACT_FREEZE,
    FACT_OVERLOAD,
    FACT_READY,
    FACT_POSITIONS,
    FACT_HISTORY,
    FACT_STEPS,
};

/* X(name, its name in the enum Verb of the messages). FENCE switches a node off; FENCED declares
 * that it is off. */
#define VERB_LIST(X)                    \
    X(FAILOVER, FAILOVER)               \
    X(PAUSE, PAUSE)                     \
    X(RESUME, RESUME)                   \
    X(MAINTENANCE_ON, MAINTENANCE_ON)   \
    X(MAINTENANCE_OFF, MAINTENANCE_OFF) \
    X(FENCE, SWITCH_OFF)                \
    X(FENCED, IS_OFF)                   \
    X(PAUSE_OBJECT, PAUSE_OBJECT)       \
    X(RESUME_OBJECT, RESUME_OBJECT)     \
    X(RESTART, RESTART_MEMBER)          \
    X(RECHECK, RECHECK)                 \
    X(ADOPT, ADOPT)                     \
    X(HAND_BACK, HAND_BACK)             \
    X(STOP, STOP_SERVICE)               \
    X(START, START_SERVICE)

enum { RULES_RESTART_RECHECK = 16 };

#define WORD(name, sent) VERB_##name,
enum verb { VERB_LIST(WORD) VERB_COUNT };
#undef WORD

struct opinion_change {
    uint32_t check;
    enum state state;
    const char *text;
    enum state suspect; /* what the newest answers say, while they contradict the opinion */
    uint32_t attempts;  /* how many of them in a row; 0: they do not */
    enum cause cause;   /* of the newest answer */
    const char *holder; /* the node that alone answers for a VIP; "" or NULL: not told */
    bool is_reported;   /* Its cause stands for CAUSE_REPORTED. */
    bool is_secondary;
    bool is_urgent; /* See struct opinion for these two. */
    uint32_t failing_percent;
    uint32_t failing, failure_cause; /* See struct partial for these three. */
    const char *failure;
    bool is_renumbered; /* It was formed under an earlier policy. */
    struct item_set items;
    uint32_t resource, offender_size; /* See struct check_more. */
    bool is_provisional; /* The target answers, but its first measurement is pending. */
};

struct seat {      /* one place of the list of controllers, by controller id - 1 */
    bool is_taken; /* by a member of the cluster */
    bool looks;    /* it runs checks: it is no witness */
    bool votes;    /* it may lead: neither a learner nor a witness */
    const char *name;
};

struct census_change { /* of what all observers say about one check; see struct census */
    uint32_t check;
    uint32_t watchers, silent, unconfirmed, urgent;
    uint32_t votes[3], newest[3], answers[3]; /* by enum state: OK, WARNING, CRITICAL */
    uint32_t failing[3], failing_percent;
    struct item_set items; /* The last report that had any named them, with this state. */
    uint32_t item_state;
};

/* An agent's promotion score of N is SCORE_ZERO + N. A negative one counts as withdrawn. */
enum { SCORE_UNSET, SCORE_WITHDRAWN, SCORE_ZERO };
enum copies { COPIES_UNKNOWN, COPIES_SOLE, COPIES_REPLICATED }; /* of a member's newest data */

struct member_ready { /* of the member of this service on one node, as that node says */
    const char *service;
    const char *text;    /* why it could not take over; "": it could */
    bool is_of_setup;    /* the text is what replication.verify has found */
    bool has_address;    /* See struct member_probe. */
    bool is_hint;        /* See struct member_more for these two. */
    const char *warning; /* NULL: It is unchanged. */
    enum bgp_state bgp;
    bool is_of_agent; /* The report has only the following. */
    bool has_led;     /* Its monitor has said that it is promoted. */
    uint32_t score;
    enum copies copies;
};

struct member_position { /* what the position command of one member printed: position.h */
    const char *node;
    const char *position;
    const char *problem; /* why there is none; "": there is */
    const char *written; /* a recent one that it printed while it was not a standby; "": none */
    int64_t written_age_ms;
    uint32_t server;    /* enum server_state */
    const char *remark; /* the reason that the command gives for that state; may be NULL */
    bool is_excluded;   /* The primary accepts no confirmation from it. */
};

struct history_change { /* See data_hold.h. */
    enum { HISTORY_PARTING, HISTORY_REUNION, HISTORY_DROPPED, HISTORY_ACCEPTED } kind;
    uint64_t generation; /* of a parting or a reunion */
    const char *name;    /* of the operator who accepts a loss */
    /* of a parting */
    uint64_t index, run;
    uint32_t controller, partner; /* seats */
    bool is_stale, is_presumed, has_rival, uses_beacons, is_proven;
    /* of a dropped history */
    uint32_t stake;
    bool was_serving;
};

struct plan_step;

/* All pointers are borrowed for the step. Strings are never NULL. */
struct fact {
    enum fact_kind kind;
    uint64_t index; /* of the log entry; also the id of the orders that it creates */
    uint64_t term;
    int64_t at_ms;
    int64_t wall_ms;
    union {
        struct {
            uint32_t controller;
            uint64_t policy_index;
            const struct opinion_change *changes;
            uint32_t count;
        } opinions;
        struct {
            enum order_kind kind;
            uint64_t order;
            const char *object; /* service, VIP or, of a FENCE, the node */
            const char *node;
            enum order_result result;
            const char *text;
            uint32_t more_count; /* further orders with the same outcome */
            const uint64_t *more_orders;
            char *const *more_objects;
            enum provider_news news;
        } outcome;
        struct {
            uint32_t controller;
            const char *name;
        } leader;
        struct {
            enum verb verb;
            const char *service; /* of PAUSE_OBJECT and RESUME_OBJECT: the object */
            const char *node, *author, *reason;
            int64_t for_ms; /* PAUSE, PAUSE_OBJECT, MAINTENANCE_ON: until it ends by itself; 0: it
                               does not */
            bool accepts_loss; /* FAILOVER, RESUME_OBJECT: rule 34 */
            bool is_stopped; /* FAILOVER: a person declares that (rule 16); automation never does */
            bool is_assumed; /* The API has made that declaration by default. */
            bool allows_outage; /* MAINTENANCE_ON: also of a needed synchronous standby */
            bool is_done;       /* ADOPT, HAND_BACK: a person vouches for the other program */
            const char *hold; /* The planner refuses it for this reason; "" or NULL: It does not. */
        } request;
        struct {
            uint32_t controller;
            bool sees;
            const char *reason;
        } connectivity;
        struct {
            uint32_t controller; /* whose actor says it; 0: the leader's */
            const char *node;
            bool reachable;
            uint8_t guard; /* enum guard */
            const char *text;
            const char *frozen; /* what the file says that freezes it; "": it is not frozen */
            uint64_t boot;      /* digest of its boot_id; 0: it is not known */
            bool has_expired;   /* its short leases have */
            uint8_t promising;  /* enum promising */
            uint8_t keeping;    /* enum keeping */
            bool is_own_host;   /* That controller runs on it. */
            bool is_leaving;    /* It is shutting down. */
            const char *const *unlinked; /* See carrier_apply. */
            uint32_t unlinked_count;
        } reach;
        struct {
            uint32_t controller;
            bool calm;
            const char *reason;
        } calm;
        struct {
            uint32_t controller;
            const char *text; /* of its file; "": there is none */
        } freeze;
        struct {
            uint32_t controller;
            const char *reason;
        } overload;
        struct {
            uint32_t controller; /* whose actor has asked: only the leader's counts */
            const char *node;
            const struct member_ready *members;
            uint32_t count;
        } ready;
        struct {
            uint32_t controller; /* whose actor has asked: only the leader's counts */
            const char *service;
            uint64_t order; /* for which they were read; 0: by the regular checks */
            int64_t age_ms;
            const struct member_position *members;
            uint32_t count;
            uint64_t term; /* The ages were measured in this term; 0 means unknown. */
        } positions;
        struct {
            const struct seat *seats; /* CONTROLLERS_MAX of them */
        } controller_list;
        struct {
            uint32_t controller;
            bool is_there;  /* it says so itself; false: the leader has not heard it for too long */
            uint64_t run;   /* of its quorum process: another one has to look anew */
            uint32_t rules; /* the newest rules that it knows */
            uint32_t fresh_ms; /* it may lead for so long unconfirmed */
            uint64_t file;     /* digest of the policy in its file; 0: none */
            const char *text;
            bool is_stopping;
            uint32_t stop_lease_ms;
            const char *unresolved; /* NULL: It says nothing about its resolver. */
            enum state resolver;
        } presence;
        struct {
            uint64_t policy_index;
            const struct census_change *changes;
            uint32_t count;
        } census;
        struct history_change history;
        struct {
            uint64_t index; /* The planner has read the state after this entry. */
            uint32_t count;
            bool (*read)(const void *source, uint32_t i, struct plan_step *step);
            const void *source;
        } steps;
    };
};

#endif
