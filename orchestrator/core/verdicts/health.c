#include "orchestrator/core/verdicts/health.h"

#include "orchestrator/core/verdicts/survey.h"

static enum serving serving_of(enum state state)
{
    if (state == STATE_CRITICAL)
        return SERVING_NO;
    return state == STATE_UNKNOWN ? SERVING_UNMEASURED : SERVING_YES;
}

static struct health worse_of(struct health a, struct health b)
{
    if (a.serving != b.serving)
        return a.serving > b.serving ? a : b;
    return a.failing_percent >= b.failing_percent ? a : b;
}

struct health health_of_check(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    enum serving serving = serving_of(check_vote(check));
    uint8_t percent = core_check_more(core, check)->failing_percent;
    if (serving == SERVING_YES && percent > 0)
        return (struct health){SERVING_PARTLY, percent, i};
    return (struct health){serving, 0, serving == SERVING_YES ? NONE : i};
}

static struct health health_of_checks(const struct core *core, int32_t first)
{
    struct health health = {SERVING_YES, 0, NONE};
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (core_check(core, i)->failover)
            health = worse_of(health, health_of_check(core, i));
    return health;
}

/* A check without `failover` starts no action, but its silence is evidence like any other. */
struct health health_of_node(const struct core *core, int32_t node)
{
    int32_t first = core_node(core, node)->checks;
    struct health health = health_of_checks(core, first);
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (core_check(core, i)->answers.lost != 0 && survey_ground(core, node).ssh_up == 0)
            health = worse_of(health, health_of_check(core, i));
    return health;
}

struct health health_of_member(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    struct health own = health_of_checks(core, m->checks);
    bool is_node_down = core_node(core, m->node)->verdict == STATE_CRITICAL;
    return is_node_down ? worse_of(own, health_of_node(core, m->node)) : own;
}

struct health health_of_service(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct health health = {serving_of((enum state)s->verdict), 0, NONE};
    return s->active == NONE ? health : worse_of(health_of_member(core, s->active), health);
}
