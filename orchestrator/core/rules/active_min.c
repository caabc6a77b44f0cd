/* How many members of a service work, and how many have to. */
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/membership.h"

uint32_t dependency_count_working(const struct core *core, const struct service *s)
{
    uint32_t count = 0;
    if (pool_of(core, s)->is_pool)
        return pool_count(core, s).working;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        enum state state = (enum state)core_member(core, i)->verdict;
        count += state == STATE_OK || state == STATE_WARNING;
    }
    return count;
}

/* A new member counts from its first result on, so that scaling up is no outage. */
uint32_t dependency_count_needed_without(const struct core *core, const struct service *s,
                                         uint32_t ignored)
{
    uint32_t count = 0;
    if (!dependency_has_share(s))
        return dependency_count_needed_of(s, 0);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += core_member(core, i)->is_known || core_member(core, i)->verdict != STATE_UNKNOWN;
    return dependency_count_needed_of(s, count <= ignored ? 0 : count - ignored);
}

uint32_t dependency_count_needed(const struct core *core, const struct service *s)
{
    return pool_of(core, s)->is_pool && dependency_has_share(s)
               ? pool_count(core, s).needed
               : dependency_count_needed_without(core, s, 0);
}

bool dependency_is_up(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (s->is_spread)
        return dependency_count_working(core, s) >= dependency_count_needed(core, s);
    return !ledger_is_moving(s) && s->active != NONE &&
           core_member(core, s->active)->verdict != STATE_CRITICAL;
}
