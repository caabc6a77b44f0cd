#include "orchestrator/core/verdicts/health.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/standing.h"
#include "orchestrator/core/recovery/findings.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/tally.h"

enum { PARTLY_MAX_PERCENT = 99 };

static struct health judge(enum state vote, int32_t check)
{
    if (vote == STATE_CRITICAL)
        return (struct health){.serving = SERVING_NO, .check = check};
    if (vote == STATE_UNKNOWN)
        return (struct health){.serving = SERVING_UNMEASURED, .check = check};
    return (struct health){.serving = SERVING_YES, .check = NONE};
}

static struct health judge_share(uint64_t percent, int32_t check)
{
    uint8_t limited = percent < PARTLY_MAX_PERCENT ? (uint8_t)percent : PARTLY_MAX_PERCENT;
    return percent == 0 ? judge(STATE_OK, NONE)
                        : (struct health){SERVING_PARTLY, limited, false, check};
}

struct health health_of_check(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    struct health health = judge(check_vote(check), i);
    return health_serves(health) ? judge_share(core_check_more(core, check)->failing_percent, i)
                                 : health;
}

static bool asks_like_a_client(const struct check *check)
{
    return check->is_request && !check->has_thresholds && !check->is_of_host;
}

/* A check without `failover` counts unless one with it asks as thoroughly: it may then be about a
 * second page, or the port of an exporter. A pool would even drop its member for the result. */
static bool stands_for_clients(const struct core *core, const struct check *check)
{
    if (core->rules < RULES_EVIDENCE || check->scope != SCOPE_MEMBER || !asks_like_a_client(check))
        return false;
    const struct member *m = core_member(core, check->target);
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *other = core_check(core, i);
        if (other->failover && ((other->is_request && !other->is_connection) ||
                                check->is_connection || core_node(core, m->node)->is_discovered))
            return false;
    }
    return true;
}

/* Other checks only inform, for example about a disk. One on probation may be mistyped. */
static bool measures_serving(const struct core *core, const struct check *check)
{
    if (check->probation != PROBATION_NONE && !check->keeps_power && !check->asks_holder)
        return false;
    if (check->scope == SCOPE_VIP)
        return !site_excuses_check(core, check);
    return check->failover || (check->scope == SCOPE_NODE && check->is_ping) ||
           stands_for_clients(core, check);
}

bool health_answers_clients(const struct core *core, const struct member *m)
{
    bool answers = false;
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (!asks_like_a_client(check) || !measures_serving(core, check))
            continue;
        if (!check->is_known || check_vote(check) > STATE_WARNING)
            return false;
        answers |= !check->is_connection;
    }
    return answers && m->is_known && core->rules >= RULES_EVIDENCE;
}

static bool is_failing(const struct opinion *o)
{
    return o->is_known && (o->attempts > 0 ? o->suspect : o->state) == STATE_CRITICAL;
}

bool health_has_bare_blip(const struct core *core, int32_t i, uint32_t seat)
{
    const struct check *check = core_check(core, i);
    uint32_t known = 0, failing = 0;
    if (check->scope != SCOPE_MEMBER || check_vote(check) == STATE_CRITICAL ||
        !asks_like_a_client(check) || !measures_serving(core, check) ||
        !is_failing(core_opinion(core, check, seat)))
        return false;
    for (uint32_t other = 1; other <= CONTROLLERS_MAX; other++) {
        known += core_opinion(core, check, other)->is_known;
        failing += is_failing(core_opinion(core, check, other));
    }
    return failing > 1 && failing == known / 2 + 1;
}

/* The checks of a target mostly see the same failures, so their shares are not added up. */
static struct health find_largest_share(const struct core *core, int32_t first, struct health found)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        struct health health = health_of_check(core, i);
        if (health.failing_percent > found.failing_percent &&
            measures_serving(core, core_check(core, i)))
            found = health;
    }
    return found;
}

static struct health judge_checks(const struct core *core, enum state verdict, int32_t first)
{
    struct health health = judge(verdict, NONE);
    for (int32_t i = first; i != NONE && verdict == STATE_WARNING; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (check_vote(check) == STATE_CRITICAL && !check->is_secondary &&
            stands_for_clients(core, check) && measures_serving(core, check))
            return judge(STATE_CRITICAL, i);
    }
    return health_serves(health) ? find_largest_share(core, first, health)
                                 : judge(verdict, tally_worst(core, first));
}

/* ---------------------------------------------------------------- nodes */

/* Where no login can show that a host lives, a request can. Each is repeated when a ping is lost.
 */
static bool answers_requests(const struct core *core, int32_t node)
{
    if (core->rules < RULES_EVIDENCE || !core_node(core, node)->is_seen_only)
        return false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i)) {
        const struct check *check = core_check(core, i);
        if (check->is_request && check->is_known && check->answers.lost == 0 &&
            check_vote(check) <= STATE_WARNING && check->answers.known != 0)
            return true;
    }
    return false;
}

int32_t health_find_lost_check(const struct core *core, int32_t node)
{
    int32_t lost = NONE;
    bool answers_ping = false;
    for (int32_t i = core_node(core, node)->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        bool is_lost = check_vote(check) == STATE_CRITICAL && check->answers.lost != 0;
        if (is_lost && check->is_ping)
            return answers_requests(core, node) ? NONE : i;
        if (is_lost && lost == NONE)
            lost = i;
        answers_ping |=
            check->is_ping && check->answers.lost == 0 && health_serves(health_of_check(core, i));
    }
    return answers_ping || (lost != NONE && answers_requests(core, node)) ? NONE : lost;
}

bool health_awaits_results(const struct core *core, int32_t node)
{
    struct ground g = survey_ground(core, node);
    if (g.hear != 0 || g.ssh_up != 0)
        return false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i))
        if (!core_check(core, i)->is_known)
            return true;
    return false;
}

/* After a restart, a blocked SSH port may be known before the checks of the members have run. */
static bool may_still_answer(const struct core *core, int32_t node)
{
    if (core->rules < RULES_EVIDENCE || core_node(core, node)->is_silent)
        return false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i)) {
        const struct check *check = core_check(core, i);
        if (check->scope == SCOPE_MEMBER && check->failover && !check->runs_on_node &&
            !check->is_passive && check_has_lost_result(check))
            return true;
    }
    return false;
}

/* This runs for every opinion, so it avoids survey_ground, which may read all checks of a node. */
bool health_judge_silence(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    int32_t asked = 0, lost = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        if (!survey_counts(core, seat))
            continue;
        if (node->reach_by[seat - 1] == REACH_UP)
            return false;
        asked += node->lost_checks[seat - 1].asked;
        lost += node->lost_checks[seat - 1].lost;
    }
    if (asked > 0)
        return (lost == asked && !may_still_answer(core, i)) ||
               health_find_lost_check(core, i) != NONE;
    struct ground g = survey_ground(core, i);
    return (survey_is_dead(&g) && !may_still_answer(core, i)) ||
           (node->is_silent && health_awaits_results(core, i));
}

bool health_is_silent(const struct core *core, int32_t node)
{
    return core->rules >= RULES_HEALTH ? core_node(core, node)->is_silent
                                       : health_judge_silence(core, node);
}

static int32_t find_failed_request(const struct core *core, const struct node *node, bool must_act)
{
    for (int32_t i = node->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (check->is_request && check_vote(check) == STATE_CRITICAL &&
            (must_act ? check_has_power(check)
                      : asks_like_a_client(check) && check->probation == PROBATION_NONE))
            return i;
    }
    return NONE;
}

/* A plugin may be all that watches a host, so only a sign of life outweighs its failure. */
static bool lives(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    bool has_answer = false;
    for (int32_t i = survey_first_check(core, node); i != NONE; i = survey_next_check(core, i)) {
        const struct check *check = core_check(core, i);
        has_answer |= (check->is_ping || check->is_request || check->runs_on_node) &&
                      check->is_known && check_vote(check) <= STATE_WARNING;
    }
    return !n->is_silent && !node_is_unreachable(n) && (has_answer || node_is_reached(n));
}

struct health health_of_node(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    if (n->verdict != STATE_CRITICAL && health_is_silent(core, node))
        return judge(STATE_CRITICAL, health_find_lost_check(core, node));
    if (n->verdict == STATE_CRITICAL && core->rules >= RULES_EVIDENCE && lives(core, node) &&
        find_failed_request(core, n, true) == NONE)
        return judge(STATE_WARNING, NONE);
    return judge_checks(core, (enum state)n->verdict, n->checks);
}

enum state health_uptime_state(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    struct health health = health_of_node(core, node);
    return find_failed_request(core, n, false) != NONE
               ? STATE_CRITICAL
               : health_state(health, (enum state)n->verdict);
}

/* A standby without data proves by its own checks whether it could serve. Of one that is stopped,
 * only its last run tells. */
static bool is_usable(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    return node->verdict != STATE_CRITICAL && !node->is_silent &&
           (s->run != RUN_ACTIVE || ledger_instance_of(core, member)->failed_ms == 0) &&
           (s->run != RUN_EVERYWHERE || s->can_promote ||
            tally_checks(core, m->checks).state != STATE_CRITICAL);
}

bool health_node_condemns(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    const struct node *node = core_node_of(core, member);
    if (node->verdict != STATE_CRITICAL || core->rules < RULES_EVIDENCE || node->is_silent)
        return node->verdict == STATE_CRITICAL;
    return core_member(core, member)->checks == NONE || health_count_places(core, s, 1) > 0;
}

uint32_t health_count_places(const struct core *core, const struct service *s, uint32_t most)
{
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && count < most; i++)
        count += is_usable(core, i);
    return count;
}

/* ---------------------------------------------------------------- members */

bool health_has_passing_check(const struct core *core, const struct member *m)
{
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next)
        if (health_serves(health_of_check(core, i)))
            return true;
    return false;
}

/* Does a request to one of its addresses show that the service works? */
static bool answers_at_address(const struct core *core, const struct service *s)
{
    for (int32_t v = s->vips; v != NONE; v = core_vip(core, v)->next)
        for (int32_t i = core_vip(core, v)->checks; i != NONE; i = core_check(core, i)->next)
            if (core_check(core, i)->is_request && health_serves(health_of_check(core, i)))
                return true;
    return false;
}

/* A service leaves a node that has stopped answering before its own checks have run again. */
static bool may_be_dead(const struct core *core, const struct member *m)
{
    return core_node(core, m->node)->is_silent ||
           (ledger_is_moving(core_service(core, m->service)) &&
            health_find_lost_check(core, m->node) != NONE);
}

/* A passing check outweighs the silence of the node, because a firewall may drop only pings. */
struct health health_of_member(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    bool is_node_down = (node->verdict == STATE_CRITICAL && m->verdict == STATE_CRITICAL) ||
                        (node->is_silent && !health_has_passing_check(core, m));
    enum state own = is_node_down ? tally_checks(core, m->checks).state : STATE_CRITICAL;
    if (own <= STATE_WARNING && core->rules >= RULES_EVIDENCE && !may_be_dead(core, m) &&
        (health_has_passing_check(core, m) ||
         (core_is_active(core, member) &&
          answers_at_address(core, core_service(core, m->service)))))
        return judge_checks(core, own, m->checks);
    if (own != STATE_CRITICAL)
        return core->rules >= RULES_EVIDENCE && !node->is_silent
                   ? judge(STATE_CRITICAL, tally_worst(core, node->checks))
                   : health_of_node(core, m->node);
    bool is_measured = m->verdict == STATE_UNKNOWN && health_answers_clients(core, m);
    return judge_checks(core, is_measured ? STATE_OK : (enum state)m->verdict, m->checks);
}

/* ---------------------------------------------------------------- services */

int32_t health_find_failed_vip_check(const struct core *core, const struct vip *vip)
{
    for (int32_t i = vip->checks; i != NONE; i = core_check(core, i)->next)
        if (check_vote(core_check(core, i)) == STATE_CRITICAL &&
            measures_serving(core, core_check(core, i)))
            return i;
    return NONE;
}

static bool has_clients(const struct core *core, const struct service *s, int32_t member)
{
    const struct member *m = core_member(core, member);
    return !pool_of(core, s)->has_serving || (m->has_served && membership_is_wanted(core, m));
}

static int32_t find_failed_check(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if ((s->active == NONE || s->active == i) && !health_serves(health_of_member(core, i)) &&
            has_clients(core, s, i))
            return health_of_member(core, i).check;
    int32_t check = NONE;
    for (int32_t i = s->vips; i != NONE && check == NONE; i = core_vip(core, i)->next)
        check = health_find_failed_vip_check(core, core_vip(core, i));
    return check;
}

/* With NONE for the node, this adds up all addresses. */
static uint64_t sum_load(const struct core *core, const struct service *s, int32_t node)
{
    uint64_t load = 0;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (node == NONE || core_vip(core, i)->holder == node)
            load += core_vip(core, i)->load;
    return load;
}

/* Clients follow the addresses, also to a failed member. Without addresses, a load balancer divides
 * them among the members that serve. */
static struct health judge_spread(const struct core *core, const struct service *s)
{
    bool has_vips = s->vips != NONE && !s->is_observed;
    uint64_t failing = 0, all = 0;
    int32_t check = NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (!has_clients(core, s, i))
            continue;
        struct health health = health_of_member(core, i);
        uint64_t percent = has_vips && health.serving == SERVING_NO ? 100 : health.failing_percent;
        uint64_t weight = has_vips && percent > 0 ? sum_load(core, s, m->node) : m->capacity;
        all += health_serves(health) ? m->capacity : 0;
        failing += percent * weight;
        if (check == NONE && failing > 0)
            check = health.check;
    }
    if (has_vips && failing > 0)
        all = sum_load(core, s, NONE);
    return judge_share(all == 0 ? 0 : (failing + all / 2) / all, check);
}

static bool serves_twice(const struct core *core, const struct service *s)
{
    int32_t count = 0;
    if (core->rules < RULES_PLANNER || s->is_observed || ledger_is_moving(s) ||
        (s->active != NONE && (!health_serves(health_of_member(core, s->active)) ||
                               role_lease_has_expired(core, s->active))))
        return false;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->phase != VIP_HELD && !site_vip_is_unused(core, core_vip(core, i)))
            return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += (i == s->active || findings_show_active(core, i)) &&
                 health_serves(health_of_member(core, i));
    return count > 1 && (s->active == NONE || find_failed_check(core, s) == NONE);
}

/* A check that cannot run leaves the verdicts unknown, but takes nothing from what requests show.
 */
static bool is_seen_to_serve(const struct core *core, const struct service *s)
{
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        count += core_is_active(core, i) && core_member(core, i)->verdict == STATE_UNKNOWN &&
                 health_serves(health_of_member(core, i));
    return count > 0 && (!ledger_is_moving(s) || ledger_progress(s) >= GOAL_SERVING) &&
           find_failed_check(core, s) == NONE;
}

/* The verdict of a service already combines its active member, its addresses and its data. */
struct health health_of_service(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct health health = judge((enum state)s->verdict, NONE);
    if (s->verdict == STATE_CRITICAL && serves_twice(core, s))
        return (struct health){.serving = SERVING_YES, .is_twice = true, .check = NONE};
    if (s->verdict == STATE_UNKNOWN && is_seen_to_serve(core, s))
        health = judge(STATE_OK, NONE);
    if (!health_serves(health))
        return judge((enum state)s->verdict, find_failed_check(core, s));
    if (core->rules < RULES_HEALTH)
        return health;
    if (s->is_spread)
        health = judge_spread(core, s);
    else if (s->active != NONE)
        health = find_largest_share(core, core_member(core, s->active)->checks, health);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        health = find_largest_share(core, core_vip(core, i)->checks, health);
    return health;
}
