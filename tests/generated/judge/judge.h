/* The judge looks at an installation from outside. It sees the world, and what an operator sees:
 * the journal, the status and a forecast. It neither reads the state of the core nor calls its
 * functions; test_generated_judge links it without them.
 *
 * It goes on after a finding, so that the story shows the consequences. Only the first one counts.
 */
#ifndef TESTS_GENERATED_JUDGE_H
#define TESTS_GENERATED_JUDGE_H

#include "tests/generated/world/world.h"
#include "tests/sim/exceptions.h"

/* clang-format off */
/* X(NAME, "INVARIANT", "word"): the ways in which the invariants can be broken */
#define GEN_BREACH_LIST(X)                                  \
    X(TWO_HOLDERS, "ONE-HOLDER", "two-holders")             \
    X(UNGRANTED, "GRANT-FIRST", "ungranted")                \
    X(EARLY_GRANT, "WAIT-OUT", "early-grant")               \
    X(WRONG_SITE, "SITE-ADDRESS", "wrong-site")             \
    X(UNFENCED, "FENCE-FIRST", "unfenced")                  \
    X(SECOND_START, "ONE-PRIMARY", "second-start")          \
    X(STAYS_TWICE, "ONE-PRIMARY", "stays-twice")            \
    X(UNPROBED, "PROBE-FIRST", "unprobed")                  \
    X(TWO_STARTS, "ONE-RECOVERY", "two-starts")             \
    X(REPEATED, "RESUME", "repeated")                       \
    X(UNJOURNALED, "JOURNALED", "unjournaled")              \
    X(TOUCHED, "OBSERVE", "touched")                        \
    X(EARLY_START, "ORDERED", "early-start")                \
    X(EARLY_STOP, "ORDERED", "early-stop")                  \
    X(START_UNDER, "ORDERED", "start-under")                \
    X(NOT_APART, "ORDERED", "not-apart")                    \
    X(LOST_WRITES, "DATA-FIRST", "lost-writes")             \
    X(DISCARDED, "DATA-FIRST", "discarded")                 \
    X(NEEDLESS, "NEVER-WORSE", "needless")                  \
    X(TWO_OUTAGES, "NEVER-WORSE", "two-outages")            \
    X(IMPATIENT, "PATIENT", "impatient")                    \
    X(OWN_FAULT, "NO-HARM", "own-fault")                    \
    X(OBEYS_SOURCE, "SOURCE-LIMITED", "obeys-source")       \
    X(MINORITY, "QUORUM-ACTS", "minority")                  \
    X(UNPAUSED, "QUORUM-ACTS", "unpaused")                  \
    X(OVERSPENT, "BUDGET", "overspent")                     \
    X(STAYS_DOWN, "ACTS-IF-POSSIBLE", "stays-down")         \
    X(STAYS_SPLIT, "ACTS-IF-POSSIBLE", "stays-split")       \
    X(NOT_BACK, "LIVENESS", "not-back")                     \
    X(HIDDEN_OUTAGE, "TRUTHFUL", "hidden-outage")           \
    X(FALSE_OUTAGE, "TRUTHFUL", "false-outage")             \
    X(MISPREDICTED, "PREDICTED", "mispredicted")            \
    X(WRONG_AGE, "REAL-TIME", "wrong-age")                  \
    X(EARLY_END, "REAL-TIME", "early-end")                  \
    X(LATE_END, "REAL-TIME", "late-end")
/* clang-format on */

#define WORD(name, ...) BREACH_##name,
enum gen_breach { GEN_BREACH_LIST(WORD) BREACH_COUNT };
#undef WORD

enum { GEN_KIND_SIZE = 40, GEN_TEXT_SIZE = 240, GEN_CIRCUMSTANCES_SIZE = 600, GEN_REMEMBERED = 64 };

struct gen_finding {
    char kind[GEN_KIND_SIZE]; /* such as "ORDERED early-stop"; "": There is none. */
    char text[GEN_TEXT_SIZE];
    /* These words, each between blanks, name the features, the traits and ties of the service, the
     * events so far, and details of the breach. known_faults.txt selects by them. */
    char circumstances[GEN_CIRCUMSTANCES_SIZE];
};

struct gen_status { /* This is what "ephorctl status" shows on the leader. */
    bool has_leader, is_paused;
    uint32_t drained;        /* bits of nodes */
    uint32_t critical, down; /* bits of services */
    uint32_t requested;      /* A request to stop names these. */
    uint32_t stopped;        /* on request, or starting again after that */
};

struct gen_forecast { /* This is what "ephorctl simulate" says about one service. */
    bool is_down;
    int32_t node; /* It moves there, or GEN_NONE. */
    int64_t after_ms;
};

struct gen_times { /* The oldest ones are overwritten. */
    int64_t values[GEN_REMEMBERED];
    uint32_t count;
};

struct gen_record { /* of one service */
    /* Ties, as bits. Each of them includes indirect ones, and omits observed services. */
    uint32_t required, dependants, group, upstream, component;
    uint64_t events;          /* These kinds have concerned it. */
    char rule[GEN_KIND_SIZE]; /* The journal has last named this one for it: "why-restart-first". */
    bool is_served;
    int64_t served_ms; /* is_served changed then. */
    int32_t outages;   /* since the last rest */
    /* instances.c */
    int64_t active_ms; /* It was last active then, on active_node. */
    int32_t active_node;
    int32_t first_node;             /* It was active there before Ephor arrived; or GEN_NONE. */
    int64_t instance_ms[GEN_NODES]; /* It was last active there then. */
    bool is_end_known;              /* Ephor has ended that instance itself. */
    uint32_t commanded;             /* bits of nodes: A command has ended the instance there. */
    bool is_start_failed;           /* Its latest command was a start, and has failed. */
    uint32_t rivals;                /* bits of nodes: self-started while another was active */
    uint32_t failed_stops;          /* bits of nodes */
    uint32_t failed_halts;          /* the same of instances that run, but are not active */
    struct gen_times named, orders[GEN_NODES];
    /* harm.c */
    int64_t reason_ms, request_ms;
    int64_t regain_ms; /* An address that lapsed in a brief fault is due back then; or 0. */
    int32_t served_node, lapsed_node;
    struct gen_times restarts[GEN_NODES], moves;
    uint64_t restart_orders[GEN_NODES]; /* the newest that was counted */
    /* outages.c */
    uint32_t claims, unprobed, armed; /* bits of nodes */
    int32_t attempts, retries;        /* The second omits the first start. */
    int32_t vain_tries;               /* The journal says that their commands had no answer. */
    bool was_served;
    bool is_data_in_doubt;
    bool was_unseen; /* The node of its latest instance has been out of reach for long. */
    int64_t seen_ms; /* That node was reached until then. */
    int64_t added_ms, wrong_ms; /* Since wrong_ms, Ephor could have put it right. */
    enum gen_breach wrong;
    /* addresses.c */
    uint32_t unreleased; /* bits of nodes */
    /* writes.c */
    int32_t demoted_node; /* It was demoted there while it served; or GEN_NONE. */
    struct gen_reading {
        int64_t at_ms, end;
        int32_t branch;
    } readings[GEN_NODES][GEN_MACHINES]; /* the newest of each primary that could be known there */
    int64_t promoted_ms;
    /* reports.c */
    int64_t misreported_ms, unseen_ms;
    bool is_unseen; /* The status is wrong, and that is excused. */
    struct gen_forecast forecast;
};

struct gen_judge {
    struct gen_world *w;
    bool has_promises; /* The cluster lets nodes with ephor-node extend their leases. */
    bool tells_journal;
    struct exception_counts *exceptions;
    bool has_applied[EXCEPTION_COUNT]; /* Each counts once in a history. */
    struct gen_finding finding;
    uint64_t told; /* The story has these breaches, as bits. */
    struct gen_record records[GEN_SERVICES];
    struct gen_status status;
    int64_t leader_ms;     /* The status has had a leader since then. */
    bool has_restarts;     /* A controller has been off. */
    int64_t omitted_ms;    /* The source has omitted its node until then. */
    int64_t unmanned_ms;   /* No controllers could act until then. */
    bool has_lost_gateway; /* since the pair has lost its quorum */
    uint32_t actors;       /* These controllers can act together. */
    struct gen_node_record {
        uint32_t boots;
        int64_t booted_ms, reached_ms, unattended_since_ms; /* It has been so since then. */
        int64_t frozen_ms, unattended_ms, unpromised_ms, cut_off_ms; /* See gen_note_until. */
        int64_t drained_until_ms; /* The operator has asked for that; 0: There is no such end. */
        bool was_drained;         /* The status has shown that drain. */
        bool is_fenced;
    } nodes[GEN_NODES];
    int32_t fences;
    int64_t apart_ms; /* The controllers of a pair were last separated then. */
    int64_t event_ms[ON_KINDS], brief_ms, brief_end_ms;
    int32_t disturbances; /* These count the events and their ends since the last rest. */
    enum gen_event_kind first_disturbance;
    bool is_at_rest, was_paused_at_rest;
    int64_t command_ms;                             /* The latest command began then. */
    uint64_t index;                                 /* of the newest row of the journal */
    int32_t index_controller;                       /* It was the first to write that. */
    int32_t grants[GEN_CONTROLLERS][GEN_ADDRESSES]; /* by the journal of each */
    uint32_t shared;                                /* These addresses have two holders. */
    int64_t forecast_ms;                            /* It is due then; or GEN_NEVER. */
};

/* ---- judge.c: what the player and the cluster report */

void gen_judge_open(struct gen_judge *j, struct gen_world *w, struct exception_counts *exceptions);
void gen_judge_note_event(struct gen_judge *j,
                          const struct gen_fault *event); /* before it strikes */
void gen_judge_note_end(struct gen_judge *j);             /* of a fault */
void gen_judge_note_change(struct gen_judge *j);          /* of w->in */
void gen_judge_note_rest(struct gen_judge *j);
void gen_judge_note_row(struct gen_judge *j, int32_t controller, uint64_t index, const char *object,
                        const char *text);
void gen_judge_look(struct gen_judge *j, const struct gen_status *status); /* every few seconds */
bool gen_judge_waits(const struct gen_judge *j); /* for something that Ephor has to do */

/* The simulator checks the protocols itself, such as LEADER-FRESH, NO-RESURRECTION and SAME. */
void gen_judge_note_violation(struct gen_judge *j, const char *invariant, const char *text);

/* ---- judge.c: for its parts */

/* `details` are further words for the circumstances. */
__attribute__((format(printf, 5, 6))) void gen_blame(struct gen_judge *j, enum gen_breach breach,
                                                     int32_t service, const char *details,
                                                     const char *format, ...);
bool gen_excuse(struct gen_judge *j, enum exception exception, bool applies);
bool gen_is_judged(const struct gen_judge *j, int32_t service); /* Ephor is in charge of it. */
bool gen_activates(const struct gen_world *w, const struct gen_command *command);
bool gen_deactivates(const struct gen_world *w, const struct gen_command *command);
bool gen_is_reached(const struct gen_judge *j, int32_t node);   /* by all that can act */
bool gen_is_unreached(const struct gen_judge *j, int32_t node); /* by all that run */
uint32_t gen_apart(const struct gen_judge *j, int32_t service); /* in both directions, as bits */
/* Without a monitor or a position, only a successful command shows which member is promoted. */
bool gen_has_hidden_role(const struct gen_judge *j, int32_t service);
/* Nothing shows that Ephor has given it a place, and a tie or a drain may prevent that.
 */
bool gen_may_lack_place(const struct gen_judge *j, int32_t service);
int64_t gen_notice_ms(const struct gen_judge *j, int32_t service); /* Its checks need so long. */
int64_t gen_work_ms(const struct gen_judge *j,
                    int32_t service); /* to stop and start its component */

/* `*until_ms` is GEN_NEVER while a condition holds, and afterwards the time at which it ended. */
static inline void gen_note_until(const struct gen_judge *j, int64_t *until_ms, bool holds)
{
    if (holds)
        *until_ms = GEN_NEVER;
    else if (*until_ms == GEN_NEVER)
        *until_ms = j->w->now_ms;
}

static inline bool gen_is_recent(const struct gen_judge *j, int64_t until_ms, int64_t within_ms)
{
    return until_ms > j->w->now_ms - within_ms;
}

void gen_times_add(struct gen_times *times, int64_t value);
int32_t gen_times_count(const struct gen_times *times, int64_t least, int64_t most);

/* ---- the parts */

void gen_instances_review(struct gen_judge *j, int32_t service);
void gen_instances_check_command(struct gen_judge *j, const struct gen_command *command);
void gen_instances_note_end(struct gen_judge *j, const struct gen_command *command);

void gen_addresses_review(struct gen_judge *j);
void gen_addresses_look(struct gen_judge *j);
void gen_addresses_check(struct gen_judge *j, int32_t address, int32_t node, bool is_held);
void gen_addresses_note_row(struct gen_judge *j, int32_t controller, bool is_new,
                            const char *object, const char *text);

void gen_harm_review(struct gen_judge *j);
void gen_harm_note_no_leader(struct gen_judge *j);
void gen_harm_check_command(struct gen_judge *j, const struct gen_command *command);
void gen_harm_check_loss(struct gen_judge *j, int32_t address, int32_t node);
void gen_harm_look(struct gen_judge *j, int32_t service);
void gen_harm_check_fence(struct gen_judge *j, int32_t node);
void gen_harm_check_outage(struct gen_judge *j, int32_t service); /* It has just begun. */

void gen_outages_note_claims(struct gen_judge *j, int32_t service);
void gen_outages_review(struct gen_judge *j, int32_t service);
void gen_outages_look(struct gen_judge *j, int32_t service);

void gen_writes_check_command(struct gen_judge *j, const struct gen_command *command);
void gen_writes_note_reading(struct gen_judge *j, int32_t service, int32_t node,
                             int32_t controller);
void gen_writes_check_row(struct gen_judge *j, int32_t controller, int32_t service,
                          const char *text);

void gen_reports_expect(struct gen_judge *j, const struct gen_forecast *forecasts);
void gen_reports_look(struct gen_judge *j);

#endif
