/* A plan is an installation and the events that happen to it. It is a plain value: a seed draws it,
 * the shrinker simplifies it, and the same plan always has the same history. */
#ifndef TESTS_GENERATED_PLAN_H
#define TESTS_GENERATED_PLAN_H

#include "orchestrator/base/buf.h"

#include <stdbool.h>
#include <stdint.h>

enum { GEN_NONE = -1, GEN_NODES = 5, GEN_CONTROLLERS = 5, GEN_SERVICES = 8, GEN_EVENTS = 8 };
enum { GEN_MACHINES = GEN_NODES + GEN_CONTROLLERS, GEN_ADDRESSES = 3 * GEN_SERVICES };

/* The configuration has these settings, or leaves them at these defaults. */
enum {
    GEN_TIMEOUT_MS = 20000,   /* of each command */
    GEN_PATIENCE_MS = 700,    /* This is less than fall and retry allow, and less than a lease. */
    GEN_FAILBACK_MS = 30000,  /* failback_after */
    GEN_SITE_WAIT_MS = 30000, /* site_wait */
    GEN_GRACE_MS = 2000,      /* role_lease.grace */
    GEN_MAX_LAG = 50,         /* This counts writes, and clients make ten in a second. */
    GEN_RESTARTS_MAX = 2,     /* restart_budget and moves_max, where the user has written them */
    GEN_MOVES_MAX = 2,
    GEN_FENCES_MAX = 2,
};

#define GEN_BIT(number) (1U << (number))
#define GEN_EVENT_BIT(kind) (UINT64_C(1) << (kind))

/* clang-format off */
/* X(NAME, "word", percent of those that have it, the trait without which it means nothing) */
#define GEN_FEATURE_LIST(X)                                                                       \
    X(FENCES, "fences", 55, NONE)                                                                 \
    X(REBOOTS, "reboots", 50, FENCES)         /* A fence device switches its node on again. */    \
    X(HOSTED, "hosted", 50, NONE)             /* The controllers run on the nodes. */             \
    X(GATEWAY, "gateway", 80, HOSTED)         /* It is the tie-breaker of a pair. */              \
    X(SITES, "sites", 15, NONE)                                                                   \
    X(DISCOVERY, "discovery", 12, NONE)       /* The last node comes from a source. */            \
    X(PING, "ping", 30, NONE)                 /* Nodes have a check of their own. */              \
    X(SHELL, "shell", 25, NONE)               /* Nodes lack ephor-node. */                        \
    X(SLOW_ANSWERS, "slow-answers", 30, NONE)                                                     \
    X(EARLY, "early", 8, NONE)                /* The events begin before everything runs. */ \
    X(WRONG_CLOCKS, "wrong-clocks", 25, NONE) /* Wall clocks differ, and are set now and then. */

#define GEN_TRAIT_LIST(X)                                                                         \
    X(ACTIVE_ONLY, "active-only", 45, NONE)                                                       \
    X(ROLES, "roles", 55, NONE)               /* It is promoted and demoted. */                   \
    X(SPREAD, "spread", 40, NONE)                                                                 \
    X(AGENT, "agent", 45, NONE)                                                                   \
    X(MONITOR_ONLY, "monitor-only", 40, AGENT)                                                    \
    X(RESTART, "restart", 70, NONE)           /* It has a command of its own for that. */         \
    X(REPLICATED, "replicated", 75, ROLES)                                                        \
    X(SYNCHRONOUS, "synchronous", 35, REPLICATED)                                                 \
    X(DETACH, "detach", 50, SYNCHRONOUS)                                                          \
    X(LAG, "lag", 60, REPLICATED)             /* Standbys are behind, and max_lag allows that. */ \
    X(ADDRESS, "address", 70, NONE)                                                               \
    X(TWO_ADDRESSES, "two-addresses", 30, ADDRESS)                                                \
    X(SITE_ADDRESSES, "site-addresses", 50, TWO_ADDRESSES)                                        \
    X(KEEP, "keep", 10, ADDRESS)                                                                  \
    X(VIPS_FIRST, "vips-first", 15, ADDRESS)                                                      \
    X(FENCING_REQUIRED, "fencing-required", 10, NONE)                                             \
    X(ROLE_LEASE, "role-lease", 20, NONE)                                                         \
    X(FAILBACK, "failback", 25, NONE)                                                             \
    X(OBSERVED, "observed", 5, NONE)                                                              \
    X(HOOKS, "hooks", 15, NONE)                                                                   \
    X(BUDGETS, "budgets", 15, NONE)           /* The user has written them. */                    \
    X(SLOW, "slow", 30, NONE)                 /* Its stop takes most of its timeout. */           \
    X(NEEDY, "needy", 50, NONE)               /* It fails without what it requires. */            \
    X(RUNNING, "running", 15, NONE)           /* It is active somewhere when Ephor arrives. */    \
    X(SELF_STARTING, "self-starting", 10, NONE) /* It becomes active when its node boots. */

/* X(NAME, "word", weight, what it concerns, how long it may last, "what happens") */
#define GEN_EVENT_LIST(X)                                                                         \
    X(CRASH, "crash", 12, INSTANCE, INSTANT, "crashes")                                           \
    X(HANG, "hang", 5, INSTANCE, BRIEF, "hangs")                                                  \
    X(ERRORS, "errors", 8, INSTANCE, BRIEF, "answers with errors")                                \
    X(BREAK, "break", 8, INSTANCE, LONG, "crashes, and cannot be started")                        \
    X(START_FAILS, "start-fails", 7, STANDBY, HIDDEN, "would fail to start")                      \
    X(START_HANGS, "start-hangs", 2, STANDBY, HIDDEN, "would hang in its start")                  \
    X(STOP_FAILS, "stop-fails", 7, INSTANCE, HIDDEN, "would fail to stop")                        \
    X(STOP_HANGS, "stop-hangs", 3, INSTANCE, HIDDEN, "would hang in its stop")                    \
    X(STALL, "stall", 2, STANDBY, LONG, "receives no writes")                                     \
    X(POWER, "power", 18, NODE, LONG, "loses power")                                              \
    X(CABLE, "cable", 8, NODE, BRIEF, "loses its network")                                        \
    X(FREEZE, "freeze", 2, NODE, BRIEF, "is paused, with its clock")                              \
    X(SSH, "ssh", 2, NODE, BRIEF, "does not answer SSH")                                          \
    X(FENCE_FAILS, "fence-fails", 2, NODE, HIDDEN, "has a broken fence device")                   \
    X(BLIND, "blind", 2, PATH, BRIEF, "is not reached by one controller")                         \
    X(SITE_POWER, "site-power", 6, SITE, LONG, "loses power")                                     \
    X(SITE_CUT, "site-cut", 6, SITE, BRIEF, "is cut off from the other sites")                    \
    X(FILTER, "filter", 6, CLUSTER, BRIEF, "a packet filter separates all machines")              \
    X(NO_GATEWAY, "no-gateway", 1, CLUSTER, BRIEF, "the gateway does not answer")                 \
    X(OMITTED, "omitted", 6, CLUSTER, LONG, "the source omits its node")                          \
    X(KILL, "kill", 5, CONTROLLER, LONG, "is killed")                                             \
    X(STOP, "stop", 4, CONTROLLER, LONG, "is stopped")                                            \
    X(SWITCHOVER, "switchover", 8, SERVICE, INSTANT, "is switched over")                          \
    X(RESTART, "restart-request", 4, SERVICE, INSTANT, "is restarted on request")                 \
    X(HALT, "stop-request", 4, SERVICE, INSTANT, "is stopped on request for a while")             \
    X(DRAIN, "drain", 9, NODE, LONG, "is drained")                                                \
    X(PAUSE, "pause", 2, CLUSTER, LONG, "Ephor is paused")                                        \
    X(RETUNE, "retune", 2, SERVICE, INSTANT, "gets another interval")                             \
    X(PRIORITY, "priority", 2, SERVICE, INSTANT, "gets other priorities")                         \
    X(PARAMETER, "parameter", 4, SERVICE, INSTANT, "gets another directory")                      \
    X(ADD, "add", 2, SERVICE, INSTANT, "is added to the configuration")                           \
    X(REMOVE, "remove", 2, SERVICE, INSTANT, "is removed from the configuration")
/* clang-format on */

#define WORD(name, ...) FEATURE_##name,
enum gen_feature { GEN_FEATURE_LIST(WORD) FEATURE_NONE };
#undef WORD
#define WORD(name, ...) TRAIT_##name,
enum gen_trait { GEN_TRAIT_LIST(WORD) TRAIT_NONE };
#undef WORD
#define WORD(name, ...) ON_##name,
enum gen_event_kind { GEN_EVENT_LIST(WORD) ON_KINDS };
_Static_assert(ON_KINDS < 64, "sets of events are the bits of a uint64_t");
#undef WORD

struct gen_option { /* a row of the first two lists */
    const char *word;
    uint32_t percent, needs;
};

enum gen_target {
    AT_INSTANCE, /* mostly the active one */
    AT_STANDBY,  /* an instance, but mostly not the active one */
    AT_NODE,
    AT_PATH,
    AT_SITE,
    AT_CLUSTER,
    AT_CONTROLLER,
    AT_SERVICE,
};

enum gen_span {
    SPAN_INSTANT,
    SPAN_BRIEF,  /* It may also end within the patience. */
    SPAN_LONG,   /* It lasts for seconds at least. */
    SPAN_HIDDEN, /* It shows only when a command runs, and lasts until the repair. */
};

struct gen_event_type {
    const char *word;
    uint32_t weight;
    enum gen_target target;
    enum gen_span span;
    const char *text;
};

extern const struct gen_option gen_features[FEATURE_NONE], gen_traits[TRAIT_NONE];
extern const struct gen_event_type gen_event_types[ON_KINDS];

struct gen_service {
    uint32_t is_there; /* It is in the configuration. A bool would leave padding for memcmp. */
    uint32_t traits;
    uint32_t members;  /* bits of nodes */
    int32_t preferred; /* The priorities fall from this node on; GEN_NONE: They are equal. */
    int32_t together;  /* a service, or GEN_NONE */
    uint32_t required, after, apart; /* bits of services */
    int32_t definition;              /* It identifies the instance, as a directory does. */
    int32_t interval_ms, start_ms, stop_ms;
};

struct gen_installation {
    uint32_t features;
    int32_t nodes, controllers;
    struct gen_service services[GEN_SERVICES];
};

enum { GEN_LASTING = -1, GEN_REPEAT_MS = 20000 };

struct gen_event {
    enum gen_event_kind kind;
    int32_t service;
    int32_t step;       /* Its node is so many members after the one on which the service is. */
    int32_t controller; /* It counts from the leader on, modulo their number. */
    int32_t after_ms;   /* since the previous event */
    int32_t for_ms;     /* With GEN_LASTING, it is repaired when everything has come to rest. */
    int32_t repeats;    /* It happens so many more times, GEN_REPEAT_MS apart. */
};

struct gen_plan {
    uint64_t seed;
    struct gen_installation installation;
    struct gen_event events[GEN_EVENTS];
    int32_t event_count;
};

static inline bool gen_uses(const struct gen_installation *in, enum gen_feature feature)
{
    return (in->features & GEN_BIT(feature)) != 0;
}

static inline bool gen_is(const struct gen_service *service, enum gen_trait trait)
{
    return (service->traits & GEN_BIT(trait)) != 0;
}

static inline bool gen_is_discovered(const struct gen_installation *in, int32_t node)
{
    return gen_uses(in, FEATURE_DISCOVERY) && node == in->nodes - 1;
}

/* The parser allows no fence device for a discovered node. */
static inline bool gen_has_fence(const struct gen_installation *in, int32_t node)
{
    return gen_uses(in, FEATURE_FENCES) && !gen_is_discovered(in, node);
}

/* Is only one of its instances allowed to be active? */
static inline bool gen_is_exclusive(const struct gen_service *service)
{
    return gen_is(service, TRAIT_ACTIVE_ONLY) || gen_is(service, TRAIT_ROLES);
}

#define FOR_EACH_BIT(i, bits)                                                         \
    for (int64_t i##_rest = (int64_t)(bits); i##_rest != 0; i##_rest &= i##_rest - 1) \
        for (int32_t i = __builtin_ctzll((uint64_t)i##_rest); i >= 0; i = -1)

/* ---- plan.c */

uint32_t gen_services(const struct gen_installation *in); /* as bits */
int32_t gen_address_count(const struct gen_service *service);
int32_t gen_priority(const struct gen_installation *in, int32_t service, int32_t node);

/* Nodes are the first machines. Controllers that run on none have one each after them. */
int32_t gen_machine_of(const struct gen_installation *in, int32_t controller);
int32_t gen_site_of(int32_t machine);

/* Removes what means nothing, such as ties to missing services, or a site's events without sites.
 */
void gen_plan_normalize(struct gen_plan *plan);

/* Returns false if the event is no change of the configuration, or not a possible one. */
bool gen_installation_change(struct gen_installation *in, const struct gen_event *event);

/* ---- draw.c */

/* Its configuration passes "ephorctl config check". One controller has a machine of its own. */
void gen_plan_draw_installation(struct gen_plan *plan, uint64_t seed, bool has_one_controller);
void gen_plan_draw_events(struct gen_plan *plan, uint64_t seed);

/* ---- config_text.c */

void gen_config_write(const struct gen_installation *in, struct buf *text);

enum { GEN_ERRORS_SIZE = 8192 };
struct conf;

/* Returns NULL if the parser refuses it. */
struct conf *gen_config_parse(const struct gen_installation *in, char errors[GEN_ERRORS_SIZE]);

#endif
