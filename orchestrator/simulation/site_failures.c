#include "orchestrator/simulation/site_failures.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/controllers.h"

#include <string.h>

bool site_failure_parse(const struct core *core, const char *text, struct failure *failure)
{
    char name[ID_SIZE];
    for (uint8_t a = 1; a <= core->sites.count; a++) {
        for (uint8_t b = 1; b <= core->sites.count; b++) {
            if (a == b)
                text_format(name, sizeof(name), SITE_PREFIX "%s", site_name(core, a));
            else
                text_format(name, sizeof(name), "link/%s/%s", site_name(core, a),
                            site_name(core, b));
            *failure = site_failure(a, b);
            if (strcmp(name, text) == 0)
                return true;
        }
    }
    return false;
}

const char *site_failure_text(const struct core *core, const struct failure *failure,
                              char text[LINE_SIZE])
{
    uint32_t sites = (uint32_t)failure->index;
    const char *first = site_name(core, (uint8_t)__builtin_ctz(sites));
    if (failure->kind == FAILURE_SITE)
        text_format(text, LINE_SIZE, "site %s fails", first);
    else
        text_format(text, LINE_SIZE, "the link between %s and %s fails", first,
                    site_name(core, (uint8_t)__builtin_ctz(sites & (sites - 1))));
    return text;
}

uint32_t site_failure_seats(const struct core *core, uint32_t sites)
{
    uint32_t seats = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && sites != 0; seat++)
        if (core->controllers[seat - 1].is_member &&
            (sites & site_bit(site_of_controller(core, seat))) != 0)
            seats |= 1U << seat;
    return seats;
}

static bool is_divided_pair(const struct core *core, uint32_t sites, uint32_t failed_seats)
{
    uint32_t voters = 0, sides = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        voters += c->is_member && (c->votes || !c->looks);
        if (c->is_member && c->votes && c->presence != PRESENCE_ABSENT &&
            (failed_seats >> seat & 1) == 0)
            sides |= site_bit(site_of_controller(core, seat));
    }
    return voters == 2 && sides == sites;
}

/* A controller outside both ends of a link reaches all nodes, so it becomes the leader. Otherwise
 * the leader stays if its side has a quorum. */
uint32_t site_failure_unreached(const struct core *core, const struct failure *failure,
                                uint32_t failed_seats, bool has_external_quorum)
{
    uint32_t sites = (uint32_t)failure->index;
    if (failure->kind == FAILURE_SITE)
        return sites;
    if (controllers_elect(core, failed_seats | site_failure_seats(core, sites), true) != 0)
        return 0;
    if (!has_external_quorum && is_divided_pair(core, sites, failed_seats))
        return 0; /* Each of the two extends the leases on its side. */
    uint32_t leader = controllers_elect(core, failed_seats, true);
    uint32_t near = leader == 0 ? 0 : site_bit(site_of_controller(core, leader));
    uint32_t far = sites & ~near;
    uint32_t lost_seats = failed_seats | site_failure_seats(core, far);
    return near == 0 || controllers_elect(core, lost_seats, has_external_quorum) != 0 ? far : near;
}
