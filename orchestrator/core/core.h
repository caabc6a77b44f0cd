/* The core: shared state and the one function that changes it.
 *
 * A struct core is one flat block without pointers: a head, then an array for each noun. It is
 * sized once, when a policy is adopted (core_size); no step allocates. What most objects never need
 * is in arrays of its own, for memory that is never written costs nothing. The same state and the
 * same fact give the same new state and the same effects on every controller. No I/O, no clock.
 *
 * Of each noun the first fields are the policy (set when it is adopted, never by a step), the rest
 * is state, or scratch where it says so: what can be worked out anew. Indexes are int32_t, NONE is
 * "none of them". What there are many of has its fields in the order that leaves no gaps. */
#ifndef CORE_CORE_H
#define CORE_CORE_H

#include "orchestrator/core/addresses/vip_state.h"
#include "orchestrator/core/diagnosis/outage.h"
#include "orchestrator/core/effects.h"
#include "orchestrator/core/fact.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/recovery/order.h"
#include "orchestrator/core/rules/budget_state.h"
#include "orchestrator/core/verdicts/vantage.h"
#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NONE = -1 };
#define NEVER_MS INT64_MAX /* a deadline that does not come */

struct opinion { /* of one controller about one check */
    int64_t since_ms;
    uint8_t state;
    bool is_known;
    uint8_t suspect;  /* with attempts > 0: what its newest answers say instead */
    uint8_t attempts; /* how many of them in a row */
    uint8_t cause;    /* enum cause, of the newest answer that was told */
    uint16_t holder;  /* the node that alone answers for a VIP, plus 1; 0: not told */
};

struct census { /* of the observers that look at one check: what they say, counted; by enum state */
    uint16_t watchers;    /* whether they are able to see or not */
    uint16_t silent;      /* able, but without an answer yet */
    uint16_t unconfirmed; /* whose newest answers contradict their opinion */
    uint16_t votes[3];    /* opinions: OK, WARNING, CRITICAL; UNKNOWN is an abstention */
    uint16_t newest[3];   /* the same by what the newest answers say */
    uint16_t answers[3];  /* that speak for each of these; of one who is sure: SETTLED */
};

struct answers { /* to one check, as bits of seats: scratch of survey.c, no state */
    uint16_t known, lost, name, local;
};

struct dissent {         /* of a controller from the others: scratch of survey.c, no state */
    int32_t asked;       /* checks that others look at, too */
    int32_t lost;        /* of these: silent or unreachable from here only */
    int32_t local, name; /* could not be asked, or whose name does not resolve, from here only */
};

struct check {
    uint32_t id;                    /* its place among the identities: core_check_id */
    int32_t target;                 /* member, node or VIP by scope */
    uint8_t scope;                  /* enum scope */
    bool failover;                  /* may it move or restart anything */
    bool confirm;                   /* may answers of several controllers do for one's `fall` */
    bool asks_holder;               /* who answers for a VIP, not what */
    uint8_t agree;                  /* enum agree */
    uint8_t vantage, vantage_count; /* enum vantage; of VANTAGE_NUMBER */
    uint8_t placement;              /* enum placement */
    uint16_t agree_count;           /* of AGREE_NUMBER */
    uint16_t observers;             /* how many of them look, too; 0: none */
    uint32_t vantage_names;         /* of VANTAGE_NAMES: bits of core.vantage_names */
    uint16_t fall, rise;
    int32_t next;  /* scratch: the next check of the same target */
    uint64_t hash; /* of the identity: the same on every controller */
    /* state; core_opinion tells what each controller thinks */
    int64_t since_ms; /* of the verdict */
    uint8_t state;    /* verdict: enum state */
    uint8_t told;     /* the last verdict that the journal tells */
    bool is_known;    /* somebody has had an opinion under this policy */
    bool has_more;    /* scratch: see core_check_more */
    uint16_t said;    /* seats that have an opinion, as bits: see core_opinion */
    struct answers answers;
    bool is_quiet;       /* scratch of survey.c: distribution_is_quiet, when it counted `answers` */
    bool auto_observers; /* policy: observers get a share of it, without a vote */
};

struct check_more {       /* state of those that are not simply well */
    struct census census; /* of the observers */
    char text[TEXT_SIZE]; /* evidence: the newest text that speaks for more than OK, or (of one that
                             asks who holds a VIP) the newest */
};

struct lost_checks { /* by one controller of a node's checks, and those of its members: scratch of
                    survey.c */
    int32_t asked;
    int32_t lost; /* of these: silent or unreachable */
};

struct node {
    char name[NAME_SIZE];
    char address[TEXT_SIZE];
    uint16_t port; /* of SSH */
    bool is_local;
    bool is_seen_only;            /* checks look at it, and nobody works on it */
    bool is_unguarded;            /* the policy wants no guard there */
    uint32_t fence_timeout_ms;    /* of all its fence devices together; 0: it has none */
    uint32_t capacity;            /* services that may be active on it; 0: any number */
    int32_t parents[PARENTS_MAX]; /* nodes through which it is reached; NONE ends */
    uint32_t judged_ms; /* when its checks are asked, its failure is known so much later */
    /* state */
    uint8_t state; /* verdict of its node checks; OK when it has none */
    uint8_t told;  /* the last verdict that the journal tells */
    int64_t since_ms;
    uint8_t guard;                     /* enum guard: what it can do, as the actors say */
    uint8_t reach;                     /* enum reach: can the leader's actor work on it */
    uint8_t reach_by[CONTROLLERS_MAX]; /* enum reach: can this controller's */
    int64_t reach_since_ms;
    bool has_expired;    /* it is unreachable, and its short leases have expired */
    uint8_t promising;   /* enum promising */
    uint8_t keeping;     /* enum keeping, while it is unreachable */
    bool hosts_leader;   /* The leader runs on this machine. */
    int64_t answered_ms; /* it answered the leader after this time: target_node.h */
    uint64_t ask_order;  /* it is being asked, since asked_ms; 0: it is not */
    int64_t asked_ms;
    char reach_text[TEXT_SIZE];
    char frozen[TEXT_SIZE];       /* what its file "freeze" says; "": there is none */
    uint8_t fence;                /* enum fence */
    uint8_t fence_rule;           /* why it is not begun, as the journal tells: enum rule */
    uint64_t fence_order;         /* of the running one */
    uint64_t boot;                /* digest of its boot_id when it was reached last; 0: unknown */
    int64_t fence_ms;             /* when to look again; of DONE: since when */
    uint32_t fence_tries;         /* that failed in a row */
    char fence_author[NAME_SIZE]; /* who asked for it; "": nobody did, or it is over */
    char fence_text[TEXT_SIZE];   /* how it ended last */
    bool in_maintenance;
    uint8_t roll; /* enum node_roll */
    int64_t maintenance_since_ms;
    int64_t maintenance_until_ms; /* when it ends by itself; 0: it does not */
    char maintenance_author[NAME_SIZE];
    char maintenance_reason[TEXT_SIZE];
    int64_t fallen_ms; /* scratch: when something that should run on it failed last; 0: never */
    int64_t failed_ms; /* scratch: the same of all for which it is to blame (common_cause.h) */
    uint32_t commands; /* scratch: that run there now */
    bool may_fail;     /* scratch: it counts where nodes that failed are counted */
    bool is_fallen_stale;
    bool is_parent;                                  /* scratch: others are reached through it */
    int32_t checks, members;                         /* scratch: the first of each */
    struct lost_checks lost_checks[CONTROLLERS_MAX]; /* scratch, by seats that count */
    struct node_outage outage;
    uint8_t diagnosis;   /* scratch of diagnose.c: what the journal tells as long as it lasts */
    bool is_to_diagnose; /* something was seen of it in this step */
};

struct member {
    int32_t service;
    int32_t node;
    int32_t priority;
    uint32_t capacity; /* its share of the addresses, beside that of the others */
    /* state */
    uint8_t state;
    uint8_t told;                 /* the last verdict that the journal tells */
    bool is_known;                /* all of its failover checks have been answered */
    uint8_t step;                 /* enum step */
    uint8_t rule;                 /* what was last decided about it: enum rule */
    bool has_more;                /* scratch: see core_member_more */
    bool was_down;                /* it is UNKNOWN, and was CRITICAL before */
    int32_t checks, next_on_node; /* scratch */
    int64_t since_ms;             /* of the state */
    int64_t wake_ms;              /* when to look at it again; of an open step, its deadline */
};

struct member_more { /* state of those with a history */
    struct budget restarts;
    uint32_t tries;              /* restarts in this incident */
    uint8_t failed_stops;        /* in a row, up to FAILED_STOPS_MAX */
    uint64_t order;              /* of the newest restart, or of the stop of a leftover */
    struct budget falls;         /* when it went down: does it flap? */
    int64_t avoid_until_ms;      /* it failed to take over: not a candidate until then */
    int64_t unconfirmed_stop_ms; /* when it is to be stopped (unconfirmed_stop.h); 0: never */
    char unready[TEXT_SIZE];     /* why it could not take over, as its node says; "": it could */
};

struct tie {
    uint8_t kind;  /* enum dependency_kind; DEPENDENCY_NONE ends a list */
    int32_t other; /* service */
};

struct service_settings { /* of the policy, shared by all services that have the same */
    uint32_t active_min;  /* fewer working members than this are CRITICAL */
    uint32_t flaps_max, flaps_window_ms; /* one that falls so often is not ready; 0: any number */
    uint32_t before_timeout_ms, after_timeout_ms; /* of the hooks of a move; 0: there is none */
    uint32_t restart_timeout_ms, start_timeout_ms, stop_timeout_ms;
    uint32_t restart_tries, restart_budget, restart_window_ms, restart_grace_ms;
    uint32_t hold_down_ms;
    uint32_t failback_after_ms;
    uint32_t moves_max, moves_window_ms;
};

struct service {
    int32_t name_at, settings_at; /* see service_name and service_settings */
    int32_t member_first, member_count;
    uint8_t run;                  /* enum run_mode */
    bool is_spread;               /* active/active: its addresses are on all fit members */
    bool is_observed;             /* nothing is done, and what would be is told */
    bool can_promote, can_demote; /* with run = everywhere, by start_ and stop_timeout_ms */
    uint8_t fencing;              /* enum fencing */
    bool awaits_after;            /* a move is not over before the hook behind it */
    bool takes_vips_first;        /* it is started where its addresses are already */
    bool can_restart;
    bool failback_auto;
    /* state */
    uint8_t phase;        /* enum phase */
    uint8_t cause;        /* rule that began the open move */
    uint8_t rule;         /* what was last decided: enum rule */
    uint8_t state;        /* for views: verdict of the service */
    bool is_stop_failed;  /* from may still run: see rule 16 */
    bool is_tied;         /* scratch: it has ties, or others have some with it */
    bool has_followers;   /* scratch: others are `together` with it */
    bool is_apart;        /* scratch: it is `apart` from another one */
    bool has_more;        /* scratch: see core_service_more */
    int32_t active;       /* member */
    int32_t from, target; /* members, of the open move */
    int32_t vips;         /* scratch: the first */
    int64_t since_ms;     /* of the phase */
    int64_t deadline_ms;  /* of the phase; NEVER_MS while steady or releasing */
    uint64_t order;       /* of the open start or stop */
    int64_t placing_ms;   /* when it was first seen without an active member */
    int64_t wake_ms;      /* when to decide again */
    int64_t state_since_ms;
    int64_t back_ms; /* scratch: when it last ceased to be critical; 0: never */
};

struct service_more {
    struct tie ties[DEPENDENCIES_MAX]; /* policy */
    uint32_t provider_ms; /* likewise: how long the slowest provider of its addresses takes */
    /* state */
    struct budget moves;
    int64_t moved_ms;        /* last move; 0 = never */
    int32_t after_member;    /* where the last move had gone, while its hook runs */
    int32_t better;          /* member that has been fit since better_since_ms */
    uint64_t after_order;    /* of the hook after the last move while it runs; 0: it does not */
    int64_t after_ms;        /* its deadline */
    int64_t better_since_ms; /* 0: none is better */
};

struct core_shape {
    uint32_t nodes, services, members, checks, vips;
    uint32_t replications, replicas; /* services with replication.h, and their members */
    uint32_t ids_size; /* bytes of checks' identities and services' names; 0: what they may need */
};

struct controller_state {
    char name[NAME_SIZE];
    bool is_member;   /* of the cluster, as the list of controllers says */
    bool looks;       /* it runs checks */
    bool votes;       /* it may lead */
    uint8_t presence; /* enum presence */
    bool is_missed;   /* the journal tells that it is absent */
    uint64_t run;     /* of its quorum process */
    uint64_t
        forgotten_index;    /* what it had said before this entry is forgotten: it says it again */
    uint32_t rules;         /* the newest that it knows; 0: it has not said */
    uint32_t fresh_ms;      /* it may lead for so long unconfirmed; 0: it has not said */
    uint64_t file;          /* digest of the policy in its file; 0: none, or it has not said */
    bool is_stopping;       /* It has announced an orderly stop. */
    uint32_t stop_lease_ms; /* see controllers_stop_lease_ms */
    bool is_blind;          /* it said that it cannot see; its opinions do not count */
    bool is_lagging;        /* it lagged: it does not act, and its opinions do not count */
    char blind_reason[TEXT_SIZE];
    char reason[TEXT_SIZE]; /* why it is not calm */
    char frozen[TEXT_SIZE]; /* what its file "freeze" says; "": there is none */
    int32_t node;           /* only in a copy for a simulation: see controllers_node */
    bool may_take_over;     /* likewise: by the tie-breaker of a pair */
    bool needs_fence;       /* likewise: that tie-breaker is a power-off */
    struct dissent dissent;
    uint8_t diagnosis; /* as in struct node */
};

/* Decisions may change only at the same entry everywhere. So changed ones have a number: a cluster
 * follows core.rules, which becomes core_rules_max once every controller knows that. It begins with
 * the first ones that were ever released. */
extern const uint32_t core_rules_first, core_rules_max;
enum { RULES_SAFE = 15, RULES_TWO_CLOCKS = 16, RULES_TRUTHFUL = 16, RULES_STOP_LEASE = 16 };
enum { RULES_DATA = 16, RULES_ISOLATED_LEADER = 16, RULES_FRESH_REACH = 16 };
enum { RULES_STANDBY_WARNING = 16, RULES_MANY_ADDRESSES = 16, RULES_PROMISES = 16 };
enum { RULES_DECLARED_STOP = 16, RULES_SAFE_MAINTENANCE = 16, RULES_RESTRAINT = 16 };
enum { RULES_PAIR = 16 };

struct left_node { /* that services left because something failed there: rule 29 */
    int32_t node;  /* NONE ends the list */
    int64_t at_ms;
};

struct pause {                  /* of one object by an operator */
    int32_t service;            /* NONE: of a node */
    int32_t node;               /* NONE: of all members of the service */
    int64_t since_ms, until_ms; /* until_ms: when it ends by itself; 0: it does not */
    char author[NAME_SIZE];
    char reason[TEXT_SIZE];
};

struct fallback {               /* from the fast profile to the default timing */
    int64_t since_ms, until_ms; /* until_ms 0: there is none */
    char reason[TEXT_SIZE];
};

struct core {
    struct core_shape shape;
    char name[NAME_SIZE]; /* of the cluster */
    uint64_t policy_index;
    uint64_t policy_file; /* its digest, to be compared with those of the controllers' files */
    char vantage_names[VANTAGE_NAMES_MAX][NAME_SIZE];
    uint32_t fence_after_ms; /* a node is out of reach for so long before it is fenced */
    uint32_t fences_max, fences_window_ms; /* of all nodes */
    /* Nodes that may be left: rule 29; 0: any number. */
    uint32_t failed_nodes_max, failed_nodes_window_ms;
    uint32_t calm_ms; /* see profile.h; 0: the profile is not fast */
    /* state */
    struct fallback fallback;
    struct budget fences;              /* begun by rule 23 */
    struct left_node left[BUDGET_MAX]; /* newest first */
    uint32_t rules;                    /* that are followed */
    bool is_controller_list_known;     /* who the controllers are; until then everybody who speaks
                                          counts */
    uint64_t index;                    /* of the last fact */
    uint64_t term;
    uint32_t leader; /* controller id, 0 = none yet */
    char leader_name[NAME_SIZE];
    int64_t at_ms;
    int64_t wall_ms;
    int64_t adopted_ms; /* the policy */
    int64_t leads_ms;   /* when the leader began to lead */
    bool is_paused;
    int64_t paused_since_ms;
    int64_t paused_until_ms; /* when it ends by itself; 0: it does not */
    char paused_author[NAME_SIZE];
    char paused_reason[TEXT_SIZE];
    struct pause pauses[PAUSES_MAX];
    uint32_t pause_count;
    struct controller_state controllers[CONTROLLERS_MAX];
    /* scratch, no state (stale.h); nodes that failed at once, and until when that holds */
    bool is_stale, is_many_stale;
    bool is_fence_stale;
    bool is_muted; /* a copy for a simulation: no journal and no diagnoses, which decide nothing */
    _Atomic bool is_abandoned; /* such a copy: another thread wants the simulation to end */
    uint32_t many_failed, many_nodes;
    int64_t many_until_ms; /* 0: they did not */
    bool is_many_held;     /* everything was decided while that held */
    uint8_t diagnosis;     /* as in struct node */
    bool is_to_diagnose;   /* something was seen since diagnosed_ms */
    int64_t diagnosed_ms;
    uint32_t moves;     /* that began, for whoever counts them */
    uint32_t commands;  /* that run now */
    uint32_t handovers; /* addresses that planned moves hand over now */
    size_t service_offset, member_offset, check_offset, vip_offset, node_offset;
    size_t service_more_offset, member_more_offset, check_more_offset, opinion_offset, id_offset;
    size_t settings_offset, replication_offset, replica_offset;
    uint32_t settings_end; /* of those that are in use */
    uint32_t ids_end;      /* of those that were set */
    size_t mark_offset;    /* of services to be decided about anew, and of busy ones: stale.h */
    int64_t due_ms;        /* before it, no service that is as it was has to be looked at */
    size_t name_offset;    /* of the tables by which names are found; see names.h */
    bool has_names;
};

#define CORE_ARRAY(noun, type, plural)                                                     \
    static inline struct type *core_##noun(const struct core *core, int32_t i)             \
    {                                                                                      \
        return (struct type *)(void *)((char *)(uintptr_t)core + core->noun##_offset) + i; \
    }                                                                                      \
    static inline int32_t core_##noun##_count(const struct core *core)                     \
    {                                                                                      \
        return (int32_t)core->shape.plural;                                                \
    }
CORE_ARRAY(node, node, nodes)
CORE_ARRAY(service, service, services)
CORE_ARRAY(member, member, members)
CORE_ARRAY(check, check, checks)
CORE_ARRAY(vip, vip, vips)
#undef CORE_ARRAY

/* What only few services, members or checks have, and what the controller in a seat (1 to
 * CONTROLLERS_MAX) thinks of a check: as a new one has it where nothing was said, without a
 * look at memory that would be there only for that. */
const struct service_more *core_service_more(const struct core *core,
                                             const struct service *service);
const struct member_more *core_member_more(const struct core *core, const struct member *member);
const struct check_more *core_check_more(const struct core *core, const struct check *check);
const struct opinion *core_opinion(const struct core *core, const struct check *check,
                                   uint32_t seat);

/* The same, to write to. */
struct service_more *core_change_service(struct core *core, struct service *service);
struct member_more *core_change_member(struct core *core, struct member *member);
struct check_more *core_change_check(struct core *core, struct check *check);
struct opinion *core_change_opinion(struct core *core, struct check *check, uint32_t seat);

/* What many services may share stands elsewhere in the block: so many bytes from the service
 * itself, which may not be copied alone. */
static inline const char *service_name(const struct service *service)
{
    return service->name_at == 0 ? "" : (const char *)service + service->name_at;
}
static inline struct service_settings *service_settings(const struct service *service)
{
    return (struct service_settings *)(void *)((char *)(uintptr_t)service + service->settings_at);
}

/* Is it stopped, or demoted, on the node that it leaves, and started, or promoted, on the new one?
 */
static inline bool service_has_stop(const struct service *service)
{
    return service->run == RUN_ACTIVE || service->can_demote;
}

static inline bool service_has_start(const struct service *service)
{
    return service->run == RUN_ACTIVE || service->can_promote;
}

/* "web/web1/http", and what is behind its last slash: the name of its definition. */
static inline const char *core_check_id(const struct core *core, const struct check *check)
{
    return (const char *)core + core->id_offset + check->id;
}
const char *core_check_name(const struct core *core, const struct check *check);

/* ---- making a state */

/* Bytes of a state of this shape. */
size_t core_size(const struct core_shape *shape);

/* Make an empty state in block (of core_size bytes, taken as the caller's for life): all zero but
 * for offsets, indexes set to NONE and deadlines to NEVER_MS. The caller fills in the policy
 * fields. */
struct core *core_init(void *block, const struct core_shape *shape);

/* The same of a block that is all zero already, as calloc gives it: most of it stays untouched. */
struct core *core_init_zeroed(void *block, const struct core_shape *shape);

/* Once for each check, at most ID_SIZE - 1 bytes; and for each service, NAME_SIZE - 1. */
void core_set_check_id(struct core *core, int32_t check, const char *id);
void core_set_service_name(struct core *core, int32_t service, const char *name);

/* Once for each service: a copy, or those of one before it that are the same. */
void core_set_settings(struct core *core, int32_t service, const struct service_settings *settings);

/* The policy fields are filled in: from now on names are found by hash. Without it every search
 * looks at all of them. Of VIPs, those without a name (room for retired ones) are left out. */
void core_index_names(struct core *core);

/* How many VIPs of old are still held and not (identically: same address, interface and service
 * name) in fresh: they need room as retired VIPs at the end of the new state. */
uint32_t core_retiring(const struct core *old, const struct core *fresh);

/* Turn `fresh` (a new state with the policy filled in and room for core_retiring more VIPs behind
 * its own; index of the policy's entry in `index`) into the successor of old: state goes over by
 * name, retired VIPs are released. old may be NULL (the first policy). The result is ready for
 * steps; lines go to effects. Returns false and changes nothing if a node that still holds an
 * address is gone from the policy; `refusal` (LINE_SIZE bytes) then says what to do. */
bool core_adopt(struct core *fresh, const struct core *old, uint64_t index, int64_t at_ms,
                int64_t wall_ms, struct effects *effects, char *refusal);

/* Would core_adopt take it? The same refusals, and nothing is changed. */
bool core_may_adopt(const struct core *fresh, const struct core *old, char *refusal);

/* ---- the step */

/* Apply one fact. A malformed or stale fact changes nothing but time, and effects say so.
 * effects is overwritten. */
void core_step(struct core *core, const struct fact *fact, struct effects *effects);

/* The next step looks at everything, not only at what changes: the state was changed otherwise. */
void core_mark_all_stale(struct core *core);

/* When the leader has to propose the next tick, in core time; NEVER_MS = not by itself. */
int64_t core_next_deadline(const struct core *core);

/* The same or sooner, without a look at all services. */
int64_t core_next_look(const struct core *core);

/* ---- who looks from where */

/* Does somebody's newest answer contradict the verdict, or was its target moved or started just
 * now, so that all should look at once? */
bool core_is_doubted(const struct core *core, int32_t check);

/* Can none of those who looked tell anything, since it is on no link of theirs? That is no problem.
 */
bool core_is_elsewhere(const struct core *core, int32_t check);

/* Do the opinions of this seat count at present? */
bool core_sees(const struct core *core, uint32_t seat);

/* Is all well with the controller in this seat, so that what it sees counts? Writes what is not. */
bool core_controller_is_well(const struct core *core, uint32_t seat, char trouble[LINE_SIZE]);

/* Have enough controllers come forward since the leader changed (rule 20)? Both counts may be
 * NULL. */
bool core_is_gathered(const struct core *core, uint32_t *there, uint32_t *awaited);

/* Is the policy in the file of this seat's controller another one than that in force? */
bool core_file_differs(const struct core *core, uint32_t seat);

/* How long any controller may act as the leader after a quorum confirmed it; 0: nobody said. */
uint32_t core_longest_fresh_ms(const struct core *core);

/* What the observers say of a check by their newest answers: "3 of 200 say CRITICAL, 190 OK, 7
 * cannot tell"; "" if none look. */
void core_census_text(const struct census *census, char text[LINE_SIZE]);

/* ---- orders: all that is owed now, re-derivable at any time */

/* Call emit for each order now owed; only the leader's actor may carry them out. HOLD to DEMOTE,
 * and ASK, are for the node, but for FENCE, which is about it; BEFORE and AFTER are hooks, run by
 * the leader. */
typedef void core_order_fn(void *data, const struct order *order);
void core_orders(const struct core *core, core_order_fn *emit, void *data);

/* ---- questions that views ask */

int32_t core_find_node(const struct core *core, const char *name); /* NONE if there is none */
int32_t core_find_service(const struct core *core, const char *name);
int32_t core_find_vip(const struct core *core, const char *name);
int32_t core_find_check(const struct core *core, const char *id);

/* The phase for people: the move's, else "following" while that of its head goes on, else "placing"
 * when there is no active member, else the restart step of that one, or "steady". */
const char *core_service_phase(const struct core *core, int32_t service);

/* "web", "n1", "web/n1": what is paused. */
const char *core_pause_object(const struct core *core, const struct pause *pause,
                              char name[ID_SIZE]);

/* What goes on with an address, and if its holder cannot let go of it, what would help. */
const char *core_vip_help(const struct core *core, int32_t vip, char text[LINE_SIZE]);

/* Why is it so, and what would happen next: the gates of the rules one by one, in the order in
 * which they were looked at, from the same function that decides. */
struct explanation {
    enum rule rule;
    bool decides; /* this one settled it */
    char text[LINE_SIZE];
};
enum { EXPLANATIONS_MAX = 32 };
uint32_t core_explain(const struct core *core, int32_t service,
                      struct explanation explanations[EXPLANATIONS_MAX]);

/* What made this member not OK: the check and its evidence, or its node; "" if it is. */
const char *core_member_text(const struct core *core, int32_t member, char text[TEXT_SIZE]);

/* Does this member serve: is it the active one, or one of those that have an address? */
bool core_is_active(const struct core *core, int32_t member);

/* Does it not run, as it should be: one of a service that runs on its active member only? */
bool core_is_idle(const struct core *core, int32_t member);

/* The nodes of all that do: "n1", "n1, n3"; NULL if there are none. */
const char *core_active_nodes(const struct core *core, int32_t service, char text[LINE_SIZE]);

/* Is this member fit to take over? Writes the reason if not ("" if it is); reason may be NULL. */
bool core_is_fit(const struct core *core, int32_t member, char *reason);

/* Does nothing speak against it? If its node says that it could not, or it flaps (`reason`), it
 * takes over only if there is no other. */
bool core_is_ready(const struct core *core, int32_t member, char reason[TEXT_SIZE]);

#endif
