#include "tests/generated/plan/plan.h"

#define ROW(name, word, percent, needs) {word, percent, FEATURE_##needs},
const struct gen_option gen_features[FEATURE_NONE] = {GEN_FEATURE_LIST(ROW)};
#undef ROW
#define ROW(name, word, percent, needs) {word, percent, TRAIT_##needs},
const struct gen_option gen_traits[TRAIT_NONE] = {GEN_TRAIT_LIST(ROW)};
#undef ROW
#define ROW(name, word, weight, target, span, text) {word, weight, AT_##target, SPAN_##span, text},
const struct gen_event_type gen_event_types[ON_KINDS] = {GEN_EVENT_LIST(ROW)};
#undef ROW

uint32_t gen_services(const struct gen_installation *in)
{
    uint32_t bits = 0;
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        bits |= in->services[s].is_there ? GEN_BIT(s) : 0;
    return bits;
}

int32_t gen_address_count(const struct gen_service *service)
{
    return gen_is(service, TRAIT_ADDRESS) + gen_is(service, TRAIT_TWO_ADDRESSES);
}

int32_t gen_priority(const struct gen_installation *in, int32_t service, int32_t node)
{
    int32_t preferred = in->services[service].preferred;
    return preferred == GEN_NONE ? 100 : 200 - 10 * ((node + GEN_NODES - preferred) % GEN_NODES);
}

int32_t gen_machine_of(const struct gen_installation *in, int32_t controller)
{
    bool is_hosted = gen_uses(in, FEATURE_HOSTED) && controller < in->nodes;
    return is_hosted ? controller : GEN_NODES + controller;
}

/* Nodes alternate between two sites, and the third controller has a third one. */
int32_t gen_site_of(int32_t machine)
{
    return machine < GEN_NODES ? machine % 2 : (machine - GEN_NODES) % 3;
}

/* ---------------------------------------------------------------- what means nothing */

/* An option comes after the one that it needs, so one pass suffices. */
static uint32_t drop_unfounded(uint32_t bits, const struct gen_option *options, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (options[i].needs != count && (bits & GEN_BIT(options[i].needs)) == 0)
            bits &= ~GEN_BIT(i);
    return bits;
}

static const struct gen_service *find_head(const struct gen_installation *in,
                                           const struct gen_service *service)
{
    while (service->together != GEN_NONE)
        service = &in->services[service->together];
    return service;
}

static void normalize_service(const struct gen_installation *in, struct gen_service *service)
{
    const uint32_t without_discovered = GEN_BIT(TRAIT_REPLICATED) | GEN_BIT(TRAIT_FENCING_REQUIRED);
    uint32_t others = gen_services(in), meaningless = 0;
    service->members &= GEN_BIT(in->nodes) - 1;
    if (gen_is_discovered(in, in->nodes - 1) && (service->traits & without_discovered) != 0)
        service->members &= ~GEN_BIT(in->nodes - 1);
    service->members |= service->members == 0;
    service->required &= others;
    service->after &= others;
    service->apart &= others;
    if (service->together != GEN_NONE &&
        (!in->services[service->together].is_there ||
         (in->services[service->together].members & service->members) == 0))
        service->together = GEN_NONE;
    FOR_EACH_BIT (other, service->apart)
        if (find_head(in, service) == find_head(in, &in->services[other]))
            service->apart &= ~GEN_BIT(other);
    if (!gen_uses(in, FEATURE_SITES))
        meaningless |= GEN_BIT(TRAIT_SITE_ADDRESSES);
    if (service->required == 0)
        meaningless |= GEN_BIT(TRAIT_NEEDY);
    if (!gen_is_exclusive(service))
        meaningless |= GEN_BIT(TRAIT_RUNNING) | GEN_BIT(TRAIT_SELF_STARTING);
    if (gen_is(service, TRAIT_AGENT))
        meaningless |= GEN_BIT(TRAIT_RESTART);
    service->traits = drop_unfounded(service->traits & ~meaningless, gen_traits, TRAIT_NONE);
}

static bool can_happen(const struct gen_installation *in, const struct gen_event *event)
{
    const struct gen_service *service = &in->services[event->service];
    enum gen_event_kind kind = event->kind;
    if (gen_event_types[kind].target == AT_SITE && !gen_uses(in, FEATURE_SITES))
        return false;
    return (service->is_there || kind == ON_ADD) && (kind != ON_ADD || !service->is_there) &&
           (kind != ON_STALL || gen_is(service, TRAIT_REPLICATED)) &&
           (kind != ON_FENCE_FAILS || gen_uses(in, FEATURE_FENCES)) &&
           (kind != ON_NO_GATEWAY || gen_uses(in, FEATURE_GATEWAY)) &&
           (kind != ON_OMITTED || gen_uses(in, FEATURE_DISCOVERY)) &&
           (kind != ON_PARAMETER || gen_is(service, TRAIT_ACTIVE_ONLY));
}

void gen_plan_normalize(struct gen_plan *plan)
{
    struct gen_installation *in = &plan->installation;
    int32_t kept = 0;
    if (in->nodes == 1)
        in->features &= ~GEN_BIT(FEATURE_DISCOVERY);
    if (in->controllers != 2 || in->nodes < 2 || gen_uses(in, FEATURE_SITES))
        in->features &= ~GEN_BIT(FEATURE_GATEWAY);
    in->features = drop_unfounded(in->features, gen_features, FEATURE_NONE);
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        normalize_service(in, &in->services[s]);
    for (int32_t i = 0; i < plan->event_count; i++)
        if (can_happen(in, &plan->events[i]))
            plan->events[kept++] = plan->events[i];
    plan->event_count = kept;
}

/* ---------------------------------------------------------------- changes */

bool gen_installation_change(struct gen_installation *in, const struct gen_event *event)
{
    struct gen_service *service = &in->services[event->service];
    if (service->is_there == (event->kind == ON_ADD))
        return false;
    if (event->kind == ON_RETUNE)
        service->interval_ms += 100;
    else if (event->kind == ON_PRIORITY)
        service->preferred = (service->preferred + 1) % in->nodes;
    else if (event->kind == ON_PARAMETER)
        service->definition++;
    else if (event->kind == ON_ADD || event->kind == ON_REMOVE)
        service->is_there = !service->is_there;
    else
        return false;
    return true;
}
