#include "orchestrator/core/verdicts/distribution.h"

enum { SEVERAL_MIN = 3 };

/* The finalizer of MurmurHash3: every bit of the input changes half of those of the output. */
static uint64_t mix(uint64_t x)
{
    x ^= x >> 33;
    x *= UINT64_C(0xff51afd7ed558ccd);
    x ^= x >> 33;
    x *= UINT64_C(0xc4ceb9fe1a85ec53);
    return x ^ (x >> 33);
}

/* Highest random weight, or rendezvous, hashing. */
uint64_t core_weight(uint64_t hash, uint32_t who)
{
    return mix(hash ^ mix(who));
}

/* Unlike `presence`, is_missed outlasts a change of the leader, which must not move any check. A
 * controller that lagged keeps its share: moving load under overload would spread the overload. */
static bool has_share(const struct controller_state *c)
{
    return c->is_member && c->looks && !c->is_missed && !c->is_blind;
}

uint32_t distribution_seats(const struct core *core, uint32_t seats[CONTROLLERS_MAX])
{
    uint32_t count = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (has_share(&core->controllers[seat - 1]))
            seats[count++] = seat;
    return count;
}

/* At least half of the controllers, so that every majority that would see a failure includes one
 * that runs the check. */
uint32_t distribution_places(enum placement placement, uint32_t controllers)
{
    uint32_t half = (controllers + 1) / 2;
    if (placement == PLACEMENT_SEVERAL)
        return half > SEVERAL_MIN ? half : SEVERAL_MIN;
    return placement == PLACEMENT_ONCE ? 1 : 0;
}

/* core_weight is a bijection of `id`: there are no ties. */
uint32_t distribution_rank(uint64_t hash, uint32_t id, const uint32_t *ids, size_t count)
{
    uint64_t own = core_weight(hash, id);
    uint32_t rank = 0;
    for (size_t i = 0; i < count; i++)
        rank += core_weight(hash, ids[i]) > own;
    return rank;
}

static bool is_suspicious(const struct opinion *o)
{
    return o->is_known && (o->state != STATE_OK || o->attempts > 0 || o->failing != FAILING_NOT);
}

static bool is_escalated(const struct core *core, const struct check *check, const uint32_t *seats,
                         uint32_t count)
{
    const struct census *census = &core_check_more(core, check)->census;
    if ((check->is_known && check->verdict != STATE_OK) || census->unconfirmed > 0 ||
        census->votes[STATE_WARNING] > 0 || census->votes[STATE_CRITICAL] > 0 ||
        census->failing[0] > 0)
        return true;
    for (uint32_t i = 0; i < count; i++)
        if (is_suspicious(core_opinion(core, check, seats[i])))
            return true;
    return false;
}

/* An observer that abstains or has lost its network leaves its place to a controller. */
static uint32_t count_observers(const struct census *census)
{
    return (uint32_t)census->silent + census->votes[STATE_OK] + census->votes[STATE_WARNING] +
           census->votes[STATE_CRITICAL];
}

bool distribution_find(const struct core *core, const struct check *check, struct distribution *to)
{
    uint32_t seats[CONTROLLERS_MAX];
    if ((check->placement != PLACEMENT_ONCE && check->placement != PLACEMENT_SEVERAL) ||
        core->rules < RULES_SAFE || !core->is_controller_list_known)
        return false;
    uint32_t count = distribution_seats(core, seats);
    uint32_t places = distribution_places((enum placement)check->placement, count);
    uint32_t observers = count_observers(&core_check_more(core, check)->census);
    if (count == 0 || (observers == 0 && places >= count))
        return false;
    *to = (struct distribution){.places = places,
                                .observers = observers < places ? observers : places,
                                .is_escalated = is_escalated(core, check, seats, count)};
    if (places > count + to->observers)
        to->places = count + to->observers;
    for (uint32_t i = 0; i < count && to->observers < places; i++) {
        uint32_t rank = to->observers + distribution_rank(check->hash, seats[i], seats, count);
        to->seats |= rank < places ? 1U << seats[i] : 0;
        if (rank == 0)
            to->primary = seats[i];
    }
    return true;
}

enum duty distribution_duty(const struct core *core, const struct check *check, uint32_t seat)
{
    struct distribution d;
    if (!distribution_find(core, check, &d))
        return DUTY_NONE;
    if ((d.seats >> seat & 1) != 0)
        return seat == d.primary ? DUTY_PRIMARY : DUTY_ASSIGNED;
    /* These checks show a controller that its network is back (quorum/connectivity.h). */
    bool is_probing = core->controllers[seat - 1].is_blind && check->failover;
    return d.is_escalated || is_probing ? DUTY_CONFIRMING : DUTY_STANDBY;
}

bool distribution_is_quiet(const struct core *core, const struct check *check)
{
    struct distribution d;
    return distribution_find(core, check, &d) && !d.is_escalated;
}

bool distribution_has_observers(const struct core *core, const struct check *check)
{
    return check->observers > 0 || (check->auto_observers && core->rules >= RULES_SAFE);
}

bool distribution_is_ok(const struct core *core, const struct check *check,
                        const struct distribution *distribution)
{
    uint32_t ok = core_check_more(core, check)->census.votes[STATE_OK];
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        ok += (distribution->seats >> seat & 1) != 0 && core_opinion(core, check, seat)->is_known;
    return 2 * ok > distribution->places;
}
