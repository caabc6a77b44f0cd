/* The core: shared state and the one function that changes it.
 *
 * A struct core is one flat block without pointers: a head, then an array for each noun. It is
 * sized once, when a policy is adopted (core_size); no step allocates. What most objects never need
 * is in arrays of its own, for memory that is never written costs nothing. The same state and the
 * same fact give the same new state and the same effects on every controller. No I/O, no clock.
 *
 * objects.h describes what the arrays contain. */
#ifndef CORE_CORE_H
#define CORE_CORE_H

#include "orchestrator/core/effects.h"
#include "orchestrator/core/fact.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/objects.h"
#include "orchestrator/core/recovery/order.h"
#include "orchestrator/core/verdicts/vantage.h"
#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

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
    STRUCT_GROUP(policy, {
        char name[NAME_SIZE]; /* of the cluster */
        uint64_t policy_index;
        uint64_t policy_file; /* The digests of the controllers' files are compared with it. */
        char vantage_names[VANTAGE_NAMES_MAX][NAME_SIZE];
        uint32_t fence_after_ms; /* A node is unreachable for so long before it is fenced. */
        uint32_t fences_max, fences_window_ms;             /* of all nodes */
        uint32_t failed_nodes_max, failed_nodes_window_ms; /* rule 29; 0: any number */
        uint32_t calm_ms; /* see profile.h; 0: The profile is not fast. */
    });
    STRUCT_GROUP(state, {
        struct fallback fallback;
        struct budget fences;          /* begun by rule 23 */
        uint32_t rules;                /* the version that the cluster follows */
        bool is_controller_list_known; /* Until then, every controller that reports counts. */
        uint32_t leader;               /* its id; 0: There is none yet. */
        char leader_name[NAME_SIZE];
        int64_t leads_ms; /* when the leader began to lead */
        bool is_paused;
        int64_t paused_since_ms;
        int64_t paused_until_ms; /* when the pause ends by itself; 0: never */
        char paused_author[NAME_SIZE];
        char paused_reason[TEXT_SIZE];
        struct controller_state controllers[CONTROLLERS_MAX];
    });
    /* These lists have indexes, so a new policy takes them over entry by entry. */
    struct left_node left[BUDGET_MAX]; /* newest first */
    struct pause pauses[PAUSES_MAX];
    uint32_t pause_count;
    uint64_t index, term; /* of the last fact */
    int64_t at_ms, wall_ms;
    int64_t adopted_ms; /* when the policy was adopted */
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
