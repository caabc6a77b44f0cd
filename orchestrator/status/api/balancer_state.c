/* One word for a load balancer. */
#include "orchestrator/status/api/balancer_state.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/status/view/stops.h"

/* Writes what is missing. */
static int32_t find_service(const struct core *core, const char *name, char why[LINE_SIZE])
{
    int32_t service = core == NULL ? NONE : core_find_service(core, name);
    if (core == NULL)
        text_copy(why, LINE_SIZE, "no data yet");
    else if (service == NONE)
        text_format(why, LINE_SIZE, "there is no service '%.100s'", name);
    return service;
}

static void report_maintenance(const struct node *node, char why[LINE_SIZE])
{
    text_format(why, LINE_SIZE, "%s is in maintenance%s%s", node->name,
                node->maintenance_reason[0] != '\0' ? ": " : "", node->maintenance_reason);
}

static bool is_alone(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != member && core_is_active(core, i) && health_serves(health_of_member(core, i)) &&
            membership_takes_traffic(core, i))
            return false;
    return true;
}

/* A member serves until its own turn, because the services that stop before it may need it. */
static bool is_stopped_there(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return core_service(core, m->service)->is_stopped &&
           (!core_is_active(core, member) || ledger_instance_of(core, member)->is_halted ||
            ledger_running(m) == COMMAND_HALT);
}

/* Maintenance takes nobody's last member away. */
static enum balancer_state judge_active(const struct core *core, int32_t member,
                                        char why[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (is_stopped_there(core, member)) {
        stops_describe(core, m->service, why);
        return BALANCER_MAINTENANCE;
    }
    if (!membership_takes_traffic(core, member)) {
        text_format(why, LINE_SIZE, "it is %s", membership_name(membership_of(core, member)));
        return m->has_served ? BALANCER_DRAIN : BALANCER_DOWN;
    }
    if (core_node(core, m->node)->in_maintenance && !is_alone(core, member)) {
        report_maintenance(core_node(core, m->node), why);
        return BALANCER_DRAIN;
    }
    if (!ledger_is_moving(s) || ledger_goal(s).origin != member)
        return BALANCER_UP;
    text_format(why, LINE_SIZE, "%s is being moved away: %s", service_name(s), ledger_move_help(s));
    return BALANCER_DRAIN;
}

bool balancer_is_blind(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (health_serves(health_of_member(core, i)) && membership_takes_traffic(core, i) &&
            (core_is_active(core, i) || election_is_followed(core, s)))
            return false;
    return true;
}

/* A verdict that has always been UNKNOWN has no date. */
static bool may_still_serve(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return health_of_member(core, member).serving == SERVING_UNMEASURED && m->is_known &&
           m->since_ms > 0 && !m->was_down && core_is_active(core, member) &&
           !(core_service(core, m->service)->is_spread && core_node(core, m->node)->in_maintenance);
}

bool balancer_is_up(const struct core *core, int32_t member, bool is_blind)
{
    char why[LINE_SIZE];
    return (health_serves(health_of_member(core, member)) ||
            (is_blind && may_still_serve(core, member))) &&
           core_is_active(core, member) && judge_active(core, member, why) == BALANCER_UP;
}

enum balancer_state balancer_state_of_member(const struct core *core, const char *service,
                                             const char *node, char why[LINE_SIZE])
{
    char nodes[LINE_SIZE];
    why[0] = '\0';
    int32_t i = find_service(core, service, why);
    if (i == NONE)
        return BALANCER_UNKNOWN;
    int32_t place = core_find_node(core, node);
    int32_t member = place == NONE ? NONE : dependency_member_on(core, i, place);
    if (member == NONE) {
        text_format(why, LINE_SIZE, "%.60s has no member on '%.100s'", service, node);
        return BALANCER_UNKNOWN;
    }
    const struct member *m = core_member(core, member);
    char text[TEXT_SIZE];
    bool is_active = core_is_active(core, member);
    if (!is_active && core_node(core, place)->in_maintenance) {
        report_maintenance(core_node(core, place), why);
        return BALANCER_MAINTENANCE;
    }
    if (is_stopped_there(core, member))
        return judge_active(core, member, why);
    struct health health = health_of_member(core, member);
    if (!health_serves(health) &&
        !(may_still_serve(core, member) && balancer_is_blind(core, core_service(core, i)))) {
        enum state state = health_state(health, (enum state)m->verdict);
        text_format(why, LINE_SIZE, "%s: %s", state_name(state),
                    state == m->verdict ? core_member_text(core, member, text)
                                        : "its node is down");
        return BALANCER_DOWN;
    }
    if (is_active)
        return judge_active(core, member, why);
    const char *others = core_active_nodes(core, i, nodes);
    text_format(why, LINE_SIZE, "it works but is not active: %.300s is",
                others == NULL ? "none" : others);
    return BALANCER_DOWN;
}

uint32_t balancer_weight(const struct core *core, const char *service, const char *node)
{
    int32_t number = core_find_service(core, service);
    int32_t member = dependency_member_on(core, number, core_find_node(core, node));
    const struct service *s = core_service(core, number);
    uint32_t own = core_member(core, member)->capacity;
    uint32_t most = own;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->capacity > most)
            most = core_member(core, i)->capacity;
    uint32_t share = most == 0 ? 100 : own * 100 / most;
    return share == 0 ? 1 : share; /* 0 would be a drain */
}

enum balancer_state balancer_state_of_service(const struct core *core, const char *service,
                                              char why[LINE_SIZE])
{
    why[0] = '\0';
    int32_t i = find_service(core, service, why);
    if (i == NONE)
        return BALANCER_UNKNOWN;
    const struct service *s = core_service(core, i);
    if (stop_request_excuses(core, s)) {
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++)
            if (balancer_is_up(core, m, false))
                return BALANCER_UP;
        stops_describe(core, i, why);
        return BALANCER_MAINTENANCE;
    }
    if (health_serves(health_of_service(core, i)))
        return BALANCER_UP;
    bool is_open = s->verdict == STATE_UNKNOWN ||
                   (s->is_spread && s->vips == NONE && balancer_is_blind(core, s));
    for (int32_t m = 0; is_open && m < s->member_count; m++)
        if (may_still_serve(core, s->member_first + m))
            return BALANCER_UP;
    text_format(why, LINE_SIZE, "%s%s", state_name((enum state)s->verdict),
                s->active == NONE && !s->is_spread ? ": it has no active member" : "");
    return BALANCER_DOWN;
}
