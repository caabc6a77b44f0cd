/* What clients get. They reach every node that has power and a cable, and use all addresses of a
 * service that belong to the site in which it is. */
#include "tests/generated/world/world.h"

bool gen_is_active(const struct gen_world *w, int32_t service, int32_t node)
{
    return gen_runs(w, service, node) && (w->instances[service][node].is_promoted ||
                                          !gen_is(&w->in.services[service], TRAIT_ROLES));
}

uint32_t gen_active_nodes(const struct gen_world *w, int32_t service)
{
    uint32_t nodes = 0;
    for (int32_t n = 0; n < w->in.nodes; n++)
        nodes |= gen_is_active(w, service, n) ? GEN_BIT(n) : 0;
    return nodes;
}

static bool is_sound(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
                     int32_t node)
{
    const struct gen_instance *instance = &w->instances[service][node];
    return instance->definitions != 0 && !instance->is_expired &&
           (c->instances[service][node] & (GEN_EVENT_BIT(ON_HANG) | GEN_EVENT_BIT(ON_ERRORS))) == 0;
}

static bool is_available(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
                         int32_t user)
{
    FOR_EACH_BIT (n, gen_active_nodes(w, service))
        if (gen_has(c->links[user], n) && is_sound(w, c, service, n) &&
            !w->instances[service][n].is_halting)
            return true;
    return false;
}

bool gen_works(const struct gen_world *w, const struct gen_conditions *c, int32_t s, int32_t node)
{
    const struct gen_service *service = &w->in.services[s];
    if (!is_sound(w, c, s, node))
        return false;
    /* A standby needs nothing. */
    if (gen_is(service, TRAIT_NEEDY) && gen_is_active(w, s, node))
        FOR_EACH_BIT (required, service->required)
            if (!is_available(w, c, required, node))
                return false;
    return true;
}

bool gen_address_fits(const struct gen_world *w, int32_t address, int32_t node)
{
    int32_t s = w->owners[address];
    return !gen_is(&w->in.services[s], TRAIT_SITE_ADDRESSES) || address == w->role_address[s] ||
           gen_site_of(node) == address - w->first_address[s];
}

static bool answers(const struct gen_world *w, const struct gen_conditions *c, int32_t s,
                    int32_t node)
{
    return gen_has(c->open, node) && gen_is_active(w, s, node) &&
           !w->instances[s][node].is_halting && gen_works(w, c, s, node) &&
           gen_data_can_commit(w, c, s, node);
}

bool gen_serves_on(const struct gen_world *w, const struct gen_conditions *c, int32_t s,
                   int32_t node)
{
    const struct gen_service *service = &w->in.services[s];
    int32_t held = 0, fitting = 0;
    for (int32_t a = w->first_address[s]; a < w->first_address[s] + gen_address_count(service);
         a++) {
        held += gen_has(w->holders[a], node);
        fitting += gen_address_fits(w, a, node);
    }
    bool has_addresses = held == fitting || (held > 0 && gen_is(service, TRAIT_SPREAD));
    return has_addresses && answers(w, c, s, node);
}

bool gen_is_served(const struct gen_world *w, const struct gen_conditions *c, int32_t s)
{
    const struct gen_service *service = &w->in.services[s];
    uint32_t servers = 0;
    FOR_EACH_BIT (n, service->members)
        servers |= gen_serves_on(w, c, s, n) ? GEN_BIT(n) : 0;
    for (int32_t i = 0; i < gen_address_count(service) && gen_is(service, TRAIT_SPREAD); i++)
        if ((w->holders[w->first_address[s] + i] & servers) == 0)
            return false;
    return servers != 0;
}

int32_t gen_place(const struct gen_world *w, int32_t s)
{
    const struct gen_service *service = &w->in.services[s];
    uint32_t nodes = gen_is_exclusive(service) ? gen_active_nodes(w, s) : 0;
    for (int32_t i = 0; i < gen_address_count(service) && !gen_is_exclusive(service); i++)
        nodes |= w->holders[w->first_address[s] + i];
    return __builtin_popcount(nodes) == 1 ? __builtin_ctz(nodes) : GEN_NONE;
}
