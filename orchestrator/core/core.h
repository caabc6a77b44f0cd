/* The core is the state that all controllers share, and the one function that changes it.
 *
 * A struct core is one flat block without pointers: a head, followed by an array for each kind of
 * object in objects.h. It is sized when a policy is adopted, and no step allocates memory. Fields
 * that few objects need have arrays of their own, because pages that are never written cost no
 * memory. The core has no I/O and no clock, so the same state and the same fact give the same new
 * state and the same effects on every controller. */
#ifndef CORE_CORE_H
#define CORE_CORE_H

#include "orchestrator/core/effects.h"
#include "orchestrator/core/fact.h"
#include "orchestrator/core/ledger/standing.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/node_set.h"
#include "orchestrator/core/objects.h"
#include "orchestrator/core/real_time.h"
#include "orchestrator/core/recovery/order.h"
#include "orchestrator/core/verdicts/vantage.h"
#include "orchestrator/core/words.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct core_shape {
    uint32_t nodes, services, members, checks, vips;
    uint32_t spare_nodes, spare_checks; /* This is room for core_grow. */
    uint32_t replications, replicas;    /* These count replicated services and their members. */
    /* The ids of checks and names of services take so many bytes; 0 reserves the maximum. */
    uint32_t ids_size;
};

struct controller_state {
    char name[NAME_SIZE];
    bool is_member;   /* It is in the list of controllers. */
    bool looks;       /* It runs checks. */
    bool votes;       /* It may lead. */
    uint8_t presence; /* enum presence */
    bool is_missed;   /* The journal has reported its absence. */
    uint64_t run;     /* This identifies the run of its quorum process. */
    /* Its opinions from before this entry were dropped, so it has to report them again. */
    uint64_t forgotten_index;
    uint32_t rules;         /* It supports the rules up to this version; 0 if unreported. */
    uint32_t fresh_ms;      /* It may lead for so long without confirmation; 0 if unreported. */
    uint64_t file;          /* This is the digest of the policy in its file; 0 if unknown. */
    bool is_stopping;       /* It has announced an orderly stop. */
    uint32_t stop_lease_ms; /* See controllers_stop_lease_ms. */
    bool is_blind;   /* It has reported that it cannot check, so its opinions do not count. */
    bool is_lagging; /* It does not act, and its opinions do not count. */
    char blind_reason[TEXT_SIZE];
    char reason[TEXT_SIZE];     /* This says why it is lagging. */
    char frozen[TEXT_SIZE];     /* This is the text of its file "freeze", or "" without one. */
    uint8_t resolver;           /* This is the enum state of its name resolution. */
    char unresolved[TEXT_SIZE]; /* This name shows that state. */
    /* The next five fields are set only in a copy for a simulation; see controllers_node. */
    int32_t node;
    bool may_take_over; /* The tie-breaker of a pair lets it continue alone. */
    bool needs_fence;   /* That tie-breaker is a power-off. */
    bool uses_beacons;  /* It also notices the loss of a controller whose machine runs. */
    bool lacks_gateway; /* The gateway does not answer, so it extends no lease while alone. */
    struct dissent dissent;
    uint8_t diagnosis; /* This is the last one in the journal. */
};

/* All controllers must change their behaviour at the same entry, so the rules have versions. A
 * cluster follows core.rules, which becomes core_rules_max once every controller supports that. A
 * log begins with the rules that its first entry names, or else with core_rules_first. */
extern const uint32_t core_rules_first, core_rules_max;
enum { RULES_SAFE = 15, RULES_TWO_CLOCKS = 16, RULES_TRUTHFUL = 16, RULES_STOP_LEASE = 16 };
enum { RULES_DATA = 16, RULES_ISOLATED_LEADER = 16, RULES_FRESH_REACH = 16 };
enum { RULES_SITES = 16, RULES_DISCOVERY = 16 };
enum { RULES_STANDBY_WARNING = 16, RULES_MANY_ADDRESSES = 16, RULES_PROMISES = 16 };
enum { RULES_DECLARED_STOP = 16, RULES_SAFE_MAINTENANCE = 16, RULES_RESTRAINT = 16 };
enum { RULES_PAIR = 16 };
enum { RULES_HEALTH = 17, RULES_ALONE = 17 };
enum { RULES_NAMED = 18, RULES_PLANNER = 18, RULES_EVIDENCE = 18, RULES_PATIENCE = 18 };
enum { RULES_SCORES = 17, RULES_ISOLATION = 17, RULES_MONITOR = 17 };

struct left_node { /* Services have left this node after a failure (rule 29). */
    int32_t node;  /* NONE ends the list. */
    int64_t at_ms;
};

struct pause {                  /* An operator has paused one object. */
    int32_t service;            /* With NONE, the whole node is paused. */
    int32_t node;               /* With NONE, all members of the service are paused. */
    int64_t since_ms, until_ms; /* If until_ms is 0, the pause does not end by itself. */
    char author[NAME_SIZE];
    char reason[TEXT_SIZE];
};

struct fallback {               /* The default timing replaces the fast profile for a while. */
    int64_t since_ms, until_ms; /* If until_ms is 0, there is no fallback. */
    char reason[TEXT_SIZE];
};

/* This says what a sole voter has done with data. The numbers are in the log. */
enum stake { STAKE_NONE, STAKE_SERVED, STAKE_FENCED, STAKE_PROMOTED };

/* This says why services with data are held. A later reason replaces an earlier one. */
enum data_hold {
    DATA_HOLD_NONE,
    DATA_HOLD_RESTARTED, /* The partner may have switched this machine off. */
    DATA_HOLD_STALE,     /* The partner may have decided alone. */
    DATA_HOLD_RIVAL,     /* It has done so. */
};

struct parting { /* One controller of a pair decides alone; see data_hold.h. */
    uint64_t generation;
    uint64_t index;      /* The partner may lack the entries from this one on. */
    uint64_t term_index; /* Orders before this entry may predate another history. */
    int64_t proof_ms;    /* A hold awaits a proof, which is due by then; 0: it does not. */
    uint8_t partner;     /* This is its seat, or 0 once it is back or was removed. */
    uint8_t hold;        /* enum data_hold */
    uint8_t stake;       /* enum stake */
    bool is_presumed;    /* Nothing has confirmed that the partner is off. */
    bool is_accepted;    /* An operator has ended a hold. */
    bool is_serving;     /* It has served data since its controller last started. */
};

struct sites { /* See sites.h. */
    uint8_t count, controller_count;
    char names[SITES_MAX][NAME_SIZE];
    struct site_controller {
        char name[NAME_SIZE];
        uint8_t site;
    } controllers[CONTROLLERS_MAX];
};

struct core {
    struct core_shape shape;
    STRUCT_GROUP(policy, {
        char name[NAME_SIZE]; /* This is the name of the cluster. */
        uint64_t policy_index;
        uint64_t policy_file; /* The digests of the controllers' files are compared with it. */
        char vantage_names[VANTAGE_NAMES_MAX][NAME_SIZE];
        struct sites sites;
        uint32_t fence_after_ms; /* A node is unreachable for so long before it is fenced. */
        uint32_t fences_max, fences_window_ms;             /* They limit all nodes together. */
        uint32_t failed_nodes_max, failed_nodes_window_ms; /* See rule 29; 0 is no limit. */
        bool has_sources;                                  /* of discovered nodes */
        uint32_t calm_ms; /* See profile.h. It is 0 unless the profile is fast. */
    });
    STRUCT_GROUP(state, {
        struct fallback fallback;
        struct parting parting;
        struct time_gaps gaps;
        uint64_t directed_index;       /* Steps that were planned before this entry are void. */
        struct budget fences;          /* Rule 23 has begun these. */
        uint32_t rules;                /* The cluster follows this version. */
        bool is_controller_list_known; /* Until then, every controller that reports counts. */
        uint32_t leader;               /* This is its id, or 0 before the first election. */
        char leader_name[NAME_SIZE];
        int64_t leads_ms; /* The leader began to lead at this time. */
        bool is_paused;
        int64_t paused_since_ms;
        int64_t paused_until_ms; /* With 0, the pause does not end by itself. */
        char paused_author[NAME_SIZE];
        char paused_reason[TEXT_SIZE];
        struct controller_state controllers[CONTROLLERS_MAX];
    });
    /* These lists have indexes, so a new policy takes them over entry by entry. */
    struct left_node left[BUDGET_MAX]; /* The newest comes first. */
    struct pause pauses[PAUSES_MAX];
    uint32_t pause_count;
    uint64_t index, term; /* They identify the last fact. */
    int64_t at_ms, wall_ms;
    int64_t adopted_ms; /* The policy was adopted at this time. */
    /* The rest is not part of snapshots; see stale.h, and mass_failure.h for "many". */
    bool is_stale, is_many_stale;
    bool is_fence_stale;
    bool is_muted;             /* This copy for a simulation writes no journal and no diagnoses. */
    _Atomic bool is_abandoned; /* Another thread wants that simulation to end. */
    uint32_t many_failed, many_nodes;
    int64_t many_until_ms; /* It is 0 unless most nodes have failed at once. */
    bool is_many_held;     /* The latest decisions were made during such a failure. */
    uint8_t diagnosis;     /* This is the last one in the journal. */
    bool is_to_diagnose;   /* Something was observed since diagnosed_ms. */
    int64_t diagnosed_ms;
    struct node_set busy_nodes, nodes_to_diagnose;
    uint32_t critical_nodes, silent_nodes;
    uint32_t moves;     /* So many moves have begun. */
    uint32_t commands;  /* So many commands are running. */
    uint32_t handovers; /* Planned moves are handing over so many addresses. */
    size_t service_offset, member_offset, check_offset, vip_offset, node_offset;
    size_t service_more_offset, member_more_offset, check_more_offset, opinion_offset, id_offset;
    size_t settings_offset, replication_offset, replica_offset;
    uint32_t settings_end; /* So many settings are in use. */
    uint32_t ids_end;      /* So many bytes of ids are in use. */
    size_t mark_offset;    /* The marks of stale and busy services are here; see stale.h. */
    int64_t due_ms;        /* No unchanged service needs a decision before this time. */
    int64_t plan_due_ms;   /* The same holds for the planner. */
    size_t name_offset;    /* The hash tables of names are here; see names.h. */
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

/* Most nodes of a large installation are only monitored. A step need not look at them, because they
 * have no member, child, fence device, order or maintenance. This returns the next other one. */
static inline int32_t core_next_busy_node(const struct core *core, int32_t from)
{
    return node_set_next(&core->busy_nodes, from, core_node_count(core));
}

/* Returns a node that is about to get one of those. */
static inline struct node *core_busy_node(struct core *core, int32_t i)
{
    node_set_add(&core->busy_nodes, i);
    return core_node(core, i);
}

static inline void core_mark_to_diagnose(struct core *core, struct node *node)
{
    node->is_to_diagnose = true;
    node_set_add(&core->nodes_to_diagnose, (int32_t)(node - core_node(core, 0)));
}

static inline struct node *core_node_of(const struct core *core, int32_t member)
{
    return core_node(core, core_member(core, member)->node);
}

/* These return the rarely used fields of an object, and the opinion of the controller in a seat (1
 * to CONTROLLERS_MAX). For a record that was never written they return the defaults, without
 * touching its memory. */
const struct service_more *core_service_more(const struct core *core,
                                             const struct service *service);
const struct member_more *core_member_more(const struct core *core, const struct member *member);
const struct check_more *core_check_more(const struct core *core, const struct check *check);
const struct opinion *core_opinion(const struct core *core, const struct check *check,
                                   uint32_t seat);

/* These return the same records for writing. */
struct service_more *core_change_service(struct core *core, struct service *service);
struct member_more *core_change_member(struct core *core, struct member *member);
struct check_more *core_change_check(struct core *core, struct check *check);
struct opinion *core_change_opinion(struct core *core, struct check *check, uint32_t seat);

/* The name and the settings of a service lie elsewhere in the block, at an offset from the service
 * itself. A struct service must therefore not be copied alone. */
static inline const char *service_name(const struct service *service)
{
    return service->name_at == 0 ? "" : (const char *)service + service->name_at;
}
static inline struct service_settings *service_settings(const struct service *service)
{
    return (struct service_settings *)(void *)((char *)(uintptr_t)service + service->settings_at);
}

/* Does a move stop or demote the service on the old node, and start or promote it on the new
 * one? */
static inline bool service_has_stop(const struct service *service)
{
    return service->run == RUN_ACTIVE || service->can_demote;
}

static inline bool service_has_start(const struct service *service)
{
    return service->run == RUN_ACTIVE || service->can_promote;
}

/* Returns the state on which the controllers have agreed. They vote on whether the target serves,
 * so a critical finding about one that does counts as a warning. */
static inline enum state check_vote(const struct check *check)
{
    return check->is_urgent ? STATE_WARNING : (enum state)check->verdict;
}

/* May a failure of this check make its target critical, and so cause a restart or a move? */
static inline bool check_has_power(const struct check *check)
{
    return check->failover && (check->probation == PROBATION_NONE || check->keeps_power);
}

/* A provisional OK lets a service start. It neither ends a problem nor proves a changed check. */
static inline bool check_accepts_provisional(const struct core *core, const struct check *check)
{
    return core->rules < RULES_HEALTH || (check_has_power(check) && check->told != STATE_WARNING &&
                                          check->told != STATE_CRITICAL);
}

/* The reverse of check_vote: returns the state that users see for an opinion or a doubt. */
static inline enum state vote_shown(uint8_t vote, bool is_urgent)
{
    return vote == STATE_WARNING && is_urgent ? STATE_CRITICAL : (enum state)vote;
}

/* Returns how many observers have this state, as users see it, in their newest results. */
static inline uint32_t census_shown(const struct census *census, enum state state)
{
    uint32_t warnings = census->newest[STATE_WARNING];
    uint32_t urgent = census->urgent < warnings ? census->urgent : warnings;
    if (state == STATE_WARNING)
        return warnings - urgent;
    return census->newest[state] + (state == STATE_CRITICAL ? urgent : 0);
}

/* Removes the text, and what is known about it. */
void check_clear_text(struct check_more *more);

/* The id of a check is like "web/web1/http". Its name is the part after the last slash. */
static inline const char *core_check_id(const struct core *core, const struct check *check)
{
    return (const char *)core + core->id_offset + check->id;
}
const char *core_check_name(const struct core *core, const struct check *check);

/* ---- making a state */

/* Returns the number of bytes that a state of this shape needs. */
size_t core_size(const struct core_shape *shape);

/* Makes an empty state in the caller's block of core_size bytes. Indexes are NONE and deadlines are
 * NEVER_MS. The caller then fills in the policy fields. */
struct core *core_init(void *block, const struct core_shape *shape);

/* Does the same with a block from calloc, and leaves most of its pages untouched. */
struct core *core_init_zeroed(void *block, const struct core_shape *shape);

/* Call these once for each object. An id must fit into ID_SIZE, and a name into NAME_SIZE. */
void core_set_check_id(struct core *core, int32_t check, const char *id);
void core_set_service_name(struct core *core, int32_t service, const char *name);

/* Call this once for each service. Services with equal settings may share one copy. */
void core_set_settings(struct core *core, int32_t service, const struct service_settings *settings);

/* Builds the hash tables of names once the policy is filled in; until then, searches are linear.
 * VIPs without a name, which are room for retired ones, are left out. */
void core_index_names(struct core *core);

/* Counts the VIPs of `old` that are still held, and that `fresh` does not have with the same
 * address, interface and service. They need room as retired VIPs at the end of the new state. */
uint32_t core_retiring(const struct core *old, const struct core *fresh);

/* Makes `fresh` the successor of `old`, which is NULL for the first policy. `fresh` has the policy
 * of the entry `index` filled in, and room for core_retiring more VIPs. State is carried over by
 * name, and retired VIPs are released. If the policy is refused, this returns false, changes
 * nothing, and writes advice to `refusal`, which has LINE_SIZE bytes. */
bool core_adopt(struct core *fresh, const struct core *old, uint64_t index, int64_t at_ms,
                int64_t wall_ms, struct effects *effects, char *refusal);

/* Returns whether core_adopt would accept the policy, and changes nothing. */
bool core_may_adopt(const struct core *fresh, const struct core *old, char *refusal);

/* A policy that only appends nodes and their checks needs no new state. core_grow takes them from
 * the spare room, the caller fills in their policy fields, and core_adopt_appended is then a step
 * like a tick. `before` is the earlier shape. */
void core_grow(struct core *core, uint32_t nodes, uint32_t checks);
void core_adopt_appended(struct core *core, const struct core_shape *before,
                         const struct fact *tick, struct effects *effects);

/* Copies a state into a block of core_size bytes from calloc, and leaves unused records untouched.
 */
struct core *core_copy(void *block, const struct core *core);

/* ---- the step */

/* Applies one fact, and overwrites the effects. A malformed or outdated fact only advances the
 * time. */
void core_step(struct core *core, const struct fact *fact, struct effects *effects);

/* Makes the decisions that follow from a change of the state outside a step. Unless the steps of
 * the planner come from the log (effects.is_logged), this and core_step also plan and take them. */
void core_settle(struct core *core, struct effects *effects);

/* Makes the next step evaluate every object. Call it after changing the state outside a step. */
void core_mark_all_stale(struct core *core);

/* Returns the core time at which the leader has to propose the next tick, or NEVER_MS. */
int64_t core_next_deadline(const struct core *core);

/* Returns that time or an earlier one, usually without reading every service. */
int64_t core_next_look(const struct core *core);

/* ---- controllers and their opinions */

/* Should all controllers run the check at once? They should if a newest result contradicts the
 * verdict, or if the target has just been moved or started. */
bool core_is_doubted(const struct core *core, int32_t check);

/* Is the check's address on no link of any controller that ran it, or in a site in which its
 * service is not? That is not a failure. */
bool core_is_elsewhere(const struct core *core, int32_t check);

/* Do the opinions of this seat count at present? */
bool core_sees(const struct core *core, uint32_t seat);

/* Is the controller in this seat healthy, so that its opinions count? If not, this writes why. */
bool core_controller_is_well(const struct core *core, uint32_t seat, char trouble[LINE_SIZE]);

/* Have enough controllers reported since the leader changed (rule 20)? The counts may be NULL. */
bool core_is_gathered(const struct core *core, uint32_t *there, uint32_t *awaited);

/* Does the file of the controller in this seat differ from the active policy? */
bool core_file_differs(const struct core *core, uint32_t seat);

/* Returns the longest time for which any controller may act as the leader after a quorum has
 * confirmed it, or 0 if none has reported its time. */
uint32_t core_longest_fresh_ms(const struct core *core);

/* Writes the newest results of the observers, such as "3 of 200 report critical, 190 ok, 7 report
 * no state". The text is empty if no observer runs the check. */
void core_census_text(const struct census *census, char text[LINE_SIZE]);

/* ---- pending orders, which can be derived from the state at any time */

/* Calls `emit` for each pending order. Only the leader's actor may carry them out. It runs FENCE
 * and the hooks BEFORE and AFTER itself, and sends the others to the node. */
typedef void core_order_fn(void *data, const struct order *order);
void core_orders(const struct core *core, core_order_fn *emit, void *data);

/* ---- questions that views ask */

/* These return the index of the object, or NONE if there is no such object. */
int32_t core_find_node(const struct core *core, const char *name);
int32_t core_find_service(const struct core *core, const char *name);
int32_t core_find_vip(const struct core *core, const char *name);
int32_t core_find_check(const struct core *core, const char *id);

/* Returns the phase that views show. The first that applies wins: the phase of a move, "following"
 * while the head of its group moves, "stopped" on request, "placing" without an active member, the
 * step of that member, and "steady". */
const char *core_service_phase(const struct core *core, int32_t service);

/* Returns the name of the paused object, such as "web", "n1" or "web/n1". */
const char *core_pause_object(const struct core *core, const struct pause *pause,
                              char name[ID_SIZE]);

/* Describes the phase of an address, with advice if its holder cannot release it. */
const char *core_vip_help(const struct core *core, int32_t vip, char text[LINE_SIZE]);

/* core_explain lists the rules for a service in the order of their evaluation, and returns their
 * number. It calls the function that decides, so the explanation cannot differ from the
 * decision. */
struct explanation {
    enum rule rule;
    bool decides; /* This rule made the decision. */
    char text[LINE_SIZE];
};
enum { EXPLANATIONS_MAX = 32 };
uint32_t core_explain(const struct core *core, int32_t service,
                      struct explanation explanations[EXPLANATIONS_MAX]);

/* Returns why a member is not OK: a check and its output, or its node. Otherwise it returns "". */
const char *core_member_text(const struct core *core, int32_t member, char text[TEXT_SIZE]);

/* Does this member serve: is it the active one, or one of those that have an address? */
bool core_is_active(const struct core *core, int32_t member);

/* Is this member stopped on purpose: as a standby, on request, or for a service that it needs? */
bool core_is_idle(const struct core *core, int32_t member);

/* Returns the nodes of the active members, such as "n1, n3", or NULL if there are none. */
const char *core_active_nodes(const struct core *core, int32_t service, char text[LINE_SIZE]);

/* Is this member fit to take over? If not, this writes why to `reason`, which may be NULL. */
bool core_is_fit(const struct core *core, int32_t member, char *reason);

/* Returns false with a reason if the member flaps, or if its node reports that it could not take
 * over. Such a member is chosen only if there is no other. */
bool core_is_ready(const struct core *core, int32_t member, char reason[TEXT_SIZE]);

#endif
