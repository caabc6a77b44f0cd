/* Draws a plan from a seed, by swarm testing: each seed first omits some traits, ties and kinds of
 * events, and favours others, so that those which remain meet often.
 *
 * Nothing here knows which settings may be combined. A service loses those that the parser refuses.
 */
#include "tests/generated/plan/plan.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "tests/raft/sim_random.h"

#include <string.h>

enum { TRIES_MAX = 6, INSTALLATIONS_MAX = 100, AIMED_FACTOR = 5 };

struct swarm {
    struct sim_random random;
    uint32_t percents[TRAIT_NONE];
    uint64_t aimed_kinds;
    uint32_t together_percent, requires_percent, after_percent, apart_percent;
    bool is_uniform; /* All nodes are members of all services. */
};

static bool happens(struct swarm *swarm, uint32_t percent)
{
    return sim_percent(&swarm->random, percent);
}

static int32_t between(struct swarm *swarm, int32_t least, int32_t most)
{
    return (int32_t)sim_between(&swarm->random, least, most);
}

#define ONE_OF(swarm, ...)                    \
    ((const int32_t[]){__VA_ARGS__})[between( \
        swarm, 0, (int32_t)(sizeof((int32_t[]){__VA_ARGS__}) / sizeof(int32_t)) - 1)]

static uint64_t draw_subset(struct swarm *swarm, int32_t count, uint32_t percent)
{
    uint64_t bits = 0;
    for (int32_t i = 0; i < count; i++)
        bits |= happens(swarm, percent) ? UINT64_C(1) << i : 0;
    return bits;
}

static void draw_swarm(struct swarm *swarm)
{
    for (int32_t t = 0; t < TRAIT_NONE; t++)
        swarm->percents[t] = gen_traits[t].percent * (uint32_t)ONE_OF(swarm, 0, 1, 1, 1, 1, 3);
    bool has_ties = happens(swarm, 65);
    swarm->together_percent = has_ties ? (uint32_t)ONE_OF(swarm, 0, 50, 100) : 0;
    swarm->requires_percent = has_ties ? (uint32_t)ONE_OF(swarm, 0, 60, 100, 100) : 0;
    swarm->after_percent = has_ties ? (uint32_t)ONE_OF(swarm, 0, 0, 15) : 0;
    swarm->apart_percent = has_ties ? (uint32_t)ONE_OF(swarm, 0, 0, 15) : 0;
    swarm->is_uniform = happens(swarm, 65);
}

/* ---------------------------------------------------------------- the installation */

/* Ties lead to earlier services only, and most often to the previous one, as in a stack. */
static void draw_ties(struct swarm *swarm, struct gen_installation *in, int32_t s)
{
    struct gen_service *service = &in->services[s];
    if (s > 0 && happens(swarm, swarm->together_percent)) {
        int32_t other = happens(swarm, 60) ? s - 1 : between(swarm, 0, s - 1);
        int32_t head = in->services[other].together;
        service->together = head != GEN_NONE && happens(swarm, 80) ? head : other;
    }
    for (int32_t other = 0; other < s; other++) {
        if (happens(swarm, swarm->requires_percent / (other == s - 1 ? 1 : 8)))
            service->required |= GEN_BIT(other);
        else if (happens(swarm, swarm->after_percent))
            service->after |= GEN_BIT(other);
        else if (happens(swarm, swarm->apart_percent))
            service->apart |= GEN_BIT(other);
    }
}

/* The three ways to run a service are alternatives. The parser would refuse any two together. */
static uint32_t keep_one_way(uint32_t traits)
{
    uint32_t ways = GEN_BIT(TRAIT_ACTIVE_ONLY) | GEN_BIT(TRAIT_ROLES) | GEN_BIT(TRAIT_SPREAD);
    uint32_t drawn = traits & ways;
    return (traits & ~ways) | (drawn & (~drawn + 1));
}

static void draw_service(struct swarm *swarm, struct gen_installation *in, int32_t s)
{
    struct gen_service *service = &in->services[s];
    *service = (struct gen_service){.is_there = true, .together = GEN_NONE};
    for (int32_t t = 0; t < TRAIT_NONE; t++)
        service->traits |= happens(swarm, swarm->percents[t]) ? GEN_BIT(t) : 0;
    service->traits = keep_one_way(service->traits);
    service->members = (uint32_t)draw_subset(swarm, in->nodes, swarm->is_uniform ? 100 : 65);
    service->preferred = happens(swarm, 20) ? GEN_NONE : between(swarm, 0, in->nodes - 1);
    service->interval_ms = ONE_OF(swarm, 1000, 2000, 5000);
    if (gen_is(service, TRAIT_AGENT) && happens(swarm, 50))
        service->interval_ms = 20000;
    service->start_ms = between(swarm, 100, 3000);
    service->stop_ms = between(swarm, 100, 3000);
    draw_ties(swarm, in, s);
}

/* The error names the setting with a path such as services.s2.requires[0]. */
static void drop_refused(struct swarm *swarm, struct gen_installation *in, int32_t s,
                         const char *setting)
{
    static const struct {
        const char *setting;
        enum gen_trait trait;
    } traits[] = {{"role_lease", TRAIT_ROLE_LEASE},
                  {"fencing", TRAIT_ROLE_LEASE},
                  {"vips_first", TRAIT_VIPS_FIRST},
                  {"vips[", TRAIT_SITE_ADDRESSES},
                  {"before_move", TRAIT_HOOKS},
                  {"after_move", TRAIT_HOOKS},
                  {"replication.synchronous", TRAIT_SYNCHRONOUS}};
    struct gen_service *service = &in->services[s];
    for (size_t i = 0; i < sizeof(traits) / sizeof(traits[0]); i++) {
        if (text_starts_with(setting, traits[i].setting)) {
            service->traits &= ~GEN_BIT(traits[i].trait);
            return;
        }
    }
    if (text_starts_with(setting, "together"))
        service->together = GEN_NONE;
    else if (text_starts_with(setting, "requires"))
        service->required = 0;
    else if (text_starts_with(setting, "after"))
        service->after = 0;
    else
        draw_service(swarm, in, s);
}

/* Returns false if the parser goes on refusing. */
static bool make_acceptable(struct swarm *swarm, struct gen_plan *plan)
{
    static const char prefix[] = " services.s";
    struct conf *conf = NULL;
    for (int tries = 0; tries < TRIES_MAX && conf == NULL; tries++) {
        char errors[GEN_ERRORS_SIZE];
        gen_plan_normalize(plan);
        conf = gen_config_parse(&plan->installation, errors);
        for (const char *at = strstr(errors, prefix); at != NULL; at = strstr(at + 1, prefix))
            if (at[-1] == ':' && at[strlen(prefix)] != '\0')
                drop_refused(swarm, &plan->installation, at[strlen(prefix)] - '1',
                             at + strlen(prefix) + 2);
    }
    conf_free(conf);
    return conf != NULL;
}

void gen_plan_draw_installation(struct gen_plan *plan, uint64_t seed, bool has_one_controller)
{
    struct swarm drawn = {.random = {sim_mix(seed)}}, *swarm = &drawn;
    struct gen_installation *in = &plan->installation;
    int32_t tries = 0;
    *plan = (struct gen_plan){.event_count = 0};
    do {
        PRE(tries++ < INSTALLATIONS_MAX); /* Otherwise the parser refuses what all of them have. */
        draw_swarm(swarm);
        *in = (struct gen_installation){.features = 0};
        for (int32_t f = 0; f < FEATURE_WRONG_CLOCKS; f++)
            in->features |= happens(swarm, gen_features[f].percent) ? GEN_BIT(f) : 0;
        in->controllers = ONE_OF(swarm, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 5);
        in->nodes = ONE_OF(swarm, 2, 2, 2, 3, 3, 3, 4, 5);
        if (has_one_controller) {
            in->controllers = 1;
            in->features &= ~GEN_BIT(FEATURE_HOSTED);
        }
        if (in->controllers == 2 && happens(swarm, 70)) { /* Most pairs are just two machines. */
            in->nodes = 2;
            in->features |= GEN_BIT(FEATURE_HOSTED);
        }
        int32_t count = ONE_OF(swarm, 1, 1, 1, 2, 2, 2, 3, 3, 4, 4, 5, 6, 7, 8);
        for (int32_t s = 0; s < GEN_SERVICES; s++)
            in->services[s].together = GEN_NONE;
        for (int32_t s = 0; s < count; s++)
            draw_service(swarm, in, s);
    } while (!make_acceptable(swarm, plan));
    if (happens(swarm, gen_features[FEATURE_WRONG_CLOCKS].percent)) /* No setting depends on it. */
        in->features |= GEN_BIT(FEATURE_WRONG_CLOCKS);
}

/* ---------------------------------------------------------------- the events */

/* These events try what only some installations have, so those get more of them. */
static uint64_t find_aimed_kinds(const struct gen_installation *in)
{
    static const uint64_t kinds[FEATURE_NONE] = {
        [FEATURE_GATEWAY] = GEN_EVENT_BIT(ON_FILTER) | GEN_EVENT_BIT(ON_NO_GATEWAY),
        [FEATURE_SITES] = GEN_EVENT_BIT(ON_SITE_POWER) | GEN_EVENT_BIT(ON_SITE_CUT),
        [FEATURE_DISCOVERY] = GEN_EVENT_BIT(ON_OMITTED)};
    uint64_t aimed = 0;
    FOR_EACH_BIT (feature, in->features)
        aimed |= kinds[feature];
    return aimed;
}

static uint32_t weigh(const struct swarm *swarm, int32_t kind)
{
    return gen_event_types[kind].weight *
           ((swarm->aimed_kinds & GEN_EVENT_BIT(kind)) != 0 ? AIMED_FACTOR : 1);
}

static enum gen_event_kind draw_kind(struct swarm *swarm, uint64_t kinds)
{
    uint32_t total = 0;
    FOR_EACH_BIT (kind, kinds)
        total += weigh(swarm, kind);
    uint64_t at = sim_below(&swarm->random, total);
    FOR_EACH_BIT (kind, kinds) {
        if (at < weigh(swarm, kind))
            return (enum gen_event_kind)kind;
        at -= weigh(swarm, kind);
    }
    return ON_CRASH;
}

/* The more settings a service has, the more can go wrong with it. */
static int32_t draw_target(struct swarm *swarm, const struct gen_installation *in, int32_t services)
{
    int32_t a = between(swarm, 0, services - 1), b = between(swarm, 0, services - 1);
    return __builtin_popcount(in->services[a].traits) > __builtin_popcount(in->services[b].traits)
               ? a
               : b;
}

static int32_t draw_duration(struct swarm *swarm, enum gen_span span)
{
    if (span == SPAN_INSTANT)
        return 0;
    if (span == SPAN_BRIEF && happens(swarm, 35))
        return between(swarm, 100, GEN_PATIENCE_MS);
    if (span == SPAN_HIDDEN || happens(swarm, 55))
        return GEN_LASTING;
    return between(swarm, 2000, happens(swarm, 60) ? 15000 : 120000);
}

static struct gen_event draw_event(struct swarm *swarm, const struct gen_installation *in,
                                   int32_t services, uint64_t kinds)
{
    struct gen_event event = {.kind = draw_kind(swarm, kinds)};
    const struct gen_event_type *type = &gen_event_types[event.kind];
    event.service = event.kind == ON_ADD || event.kind == ON_REMOVE
                        ? services - 1
                        : draw_target(swarm, in, services);
    if (happens(swarm, type->target == AT_STANDBY ? 85 : 20))
        event.step = happens(swarm, 70) ? 1 : between(swarm, 1, GEN_NODES - 1);
    event.controller = happens(swarm, 60) ? 0 : between(swarm, 1, GEN_CONTROLLERS - 1);
    event.after_ms = between(swarm, 0, ONE_OF(swarm, 1000, 15000, 120000, 120000));
    event.for_ms = draw_duration(swarm, type->span);
    bool is_short = event.kind == ON_CRASH || (event.for_ms > 0 && event.for_ms <= GEN_PATIENCE_MS);
    event.repeats = is_short && happens(swarm, 30) ? 5 : 0;
    return event;
}

static void add_event(struct gen_plan *plan, struct gen_event event)
{
    if (plan->event_count < GEN_EVENTS)
        plan->events[plan->event_count++] = event;
    gen_plan_normalize(plan);
}

/* A fault that lasts often does its harm only when a service has to move, so a reason for that
 * follows. */
void gen_plan_draw_events(struct gen_plan *plan, uint64_t seed)
{
    const uint64_t all = GEN_EVENT_BIT(ON_KINDS) - 1;
    const uint64_t moving =
        GEN_EVENT_BIT(ON_POWER) | GEN_EVENT_BIT(ON_BREAK) | GEN_EVENT_BIT(ON_DRAIN);
    struct gen_installation *in = &plan->installation;
    struct swarm swarm = {.random = {sim_mix(~seed)}, .aimed_kinds = find_aimed_kinds(in)};
    int32_t services = __builtin_popcount(gen_services(in));
    uint64_t kinds =
        draw_subset(&swarm, ON_KINDS, (uint32_t)ONE_OF(&swarm, 15, 30, 60)) | swarm.aimed_kinds;
    int32_t count = ONE_OF(&swarm, 1, 1, 1, 2, 2, 2, 3, 4, 5, GEN_EVENTS);
    plan->seed = seed;
    for (int tries = 0; plan->event_count < count; tries++) {
        struct gen_event event =
            draw_event(&swarm, in, services, kinds == 0 || tries > 2 * GEN_EVENTS ? all : kinds);
        /* No service is tied to the last one, so the configuration is also valid without it. */
        if (event.kind == ON_ADD && plan->event_count == 0 && services > 1)
            in->services[event.service].is_there = false;
        add_event(plan, event);
        if (event.for_ms == GEN_LASTING && (moving & GEN_EVENT_BIT(event.kind)) == 0 &&
            happens(&swarm, 70))
            add_event(plan, draw_event(&swarm, in, services, moving));
    }
}
