/* Which check and which member a problem names, and the state of a node as people have to know it.
 */
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/status/fleet/coverage.h"
#include "orchestrator/status/view/locale.h"
#include "orchestrator/status/view/view.h"

#include <string.h>

static bool is_bad(const struct check *check)
{
    return check->is_known && check->verdict != STATE_OK;
}

/* What may move something comes first, and the worst of that. Of the others the oldest: so an
 * object keeps its problem, and a check that fails later is a new one. */
static bool comes_before(const struct check *a, const struct check *b)
{
    bool has_power = check_has_power(a);
    if (has_power != check_has_power(b))
        return has_power;
    if (has_power && check_vote(a) != check_vote(b))
        return state_is_worse(check_vote(a), check_vote(b));
    bool is_worse = state_is_worse((enum state)a->verdict, (enum state)b->verdict);
    if (has_power ? a->verdict != b->verdict : a->since_ms == b->since_ms)
        return is_worse;
    return a->since_ms < b->since_ms;
}

int32_t view_main_check(const struct core *core, int32_t first)
{
    int32_t found = NONE;
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (is_bad(core_check(core, i)) && !election_excuses_check(core, core_check(core, i)) &&
            (found == NONE || comes_before(core_check(core, i), core_check(core, found))))
            found = i;
    return found;
}

static enum state state_of_member(const struct core *core, int32_t i)
{
    if (election_excuses_member(core, i))
        return STATE_OK;
    return health_state(health_of_member(core, i), (enum state)core_member(core, i)->verdict);
}

/* A service has survived the loss of an earlier member, which may well have been planned. */
static bool has_failed_later(const struct core *core, int32_t member, int32_t other)
{
    enum { SAME_EVENT_MS = 10000 };
    return onset_of_member(core, core_member(core, member)) >
           onset_of_member(core, core_member(core, other)) + SAME_EVENT_MS;
}

int32_t view_failing_member(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int32_t worst = NONE;
    enum state state = STATE_OK;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        enum state own = state_of_member(core, i);
        bool is_worse = state_is_worse(own, state) ||
                        (own == STATE_CRITICAL && own == state && has_failed_later(core, i, worst));
        if ((s->is_spread || s->active == NONE || s->active == i) && is_worse &&
            !membership_is_excused(core, i)) {
            worst = i;
            state = own;
        }
    }
    return worst;
}

bool view_is_hard_to_reach(const struct core *core, int32_t i)
{
    const struct node *node = core_node(core, i);
    struct diagnosis d;
    if (node_is_unreachable(node) && survey_has_member(core, i))
        return true;
    if (node->verdict == STATE_CRITICAL)
        return false;
    diagnose_reach(core, i, &d);
    return d.kind == DIAGNOSIS_SSH || (node->verdict == STATE_OK && d.kind != DIAGNOSIS_NONE);
}

int64_t view_back_ms(const struct core *core, const struct object *object)
{
    return object->member != NONE    ? core_member(core, object->member)->since_ms
           : object->service != NONE ? core_service(core, object->service)->back_ms
                                     : core_node(core, object->node)->outage.back_ms;
}

bool view_has_no_answer(const struct view *view, int32_t i)
{
    const struct check *check = core_check(view->core, i);
    return check->verdict == STATE_UNKNOWN ||
           (check_vote(check) == STATE_CRITICAL && check->answers.lost != 0);
}

bool view_cannot_connect(const struct view *view, int32_t i)
{
    if (health_of_check(view->core, i).serving != SERVING_NO || view_has_no_answer(view, i))
        return view_has_no_answer(view, i);
    struct check_views views = survey_views(view->core, i);
    return (views.by_cause[CAUSE_REFUSED] | views.by_cause[CAUSE_HUNG] |
            views.by_cause[CAUSE_BROKEN]) != 0 ||
           views.bad == 0;
}

bool view_is_improving(const struct view *view, int32_t i)
{
    const struct check *check = core_check(view->core, i);
    enum state verdict = (enum state)check->verdict;
    struct observed result;
    if (health_of_check(view->core, i).serving == SERVING_PARTLY)
        return false; /* Good results are a part of that problem. */
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(view->core, check, seat);
        enum state newest = vote_shown(o->attempts > 0 ? o->suspect : o->state, o->is_urgent);
        if (o->is_known && newest != STATE_UNKNOWN && state_is_worse(verdict, newest))
            return true;
    }
    return view_result(view, i, &result) && result.state != STATE_UNKNOWN &&
           state_is_worse(verdict, (enum state)result.state);
}

int32_t view_lost_vip(const struct core *core, int32_t service)
{
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (vip_is_missing(core, vip) || vip_is_down(core, vip) || vip->denied_ms > 0 ||
            vip->is_foreign)
            return i;
    }
    return NONE;
}

/* Has this controller seen all checks of a list pass since the leader was lost? */
static bool have_recovered(const struct view *view, int32_t first)
{
    if (!view->loss.is_lost)
        return false;
    for (int32_t i = first; i != NONE; i = core_check(view->core, i)->next)
        if (view_check_state(view, i) != STATE_OK)
            return false;
    return first != NONE;
}

enum state view_node_state(const struct view *view, int32_t i)
{
    const struct node *node = core_node(view->core, i);
    enum state state = view_is_down(view->core, i) ? STATE_CRITICAL : (enum state)node->verdict;
    for (int32_t c = node->checks; c != NONE && state != STATE_OK;) {
        const struct check *check = core_check(view->core, c);
        if (is_bad(check) && state_is_worse((enum state)check->verdict, state))
            state = (enum state)check->verdict;
        c = check->next;
    }
    if (state != STATE_OK && !have_recovered(view, node->checks))
        return state;
    if (view->loss.is_lost || !coverage_has_measured_node(view->core, i))
        return STATE_UNKNOWN;
    bool is_impaired =
        node_is_condemned(node) || node->frozen[0] != '\0' || view_is_hard_to_reach(view->core, i);
    return is_impaired ? STATE_WARNING : STATE_OK;
}

enum state view_member_state(const struct view *view, int32_t i)
{
    enum state state = state_of_member(view->core, i);
    if (have_recovered(view, core_member(view->core, i)->checks))
        return STATE_UNKNOWN;
    bool is_measured = coverage_has_measured_node(view->core, core_member(view->core, i)->node);
    return (view->loss.is_lost || !is_measured) && state == STATE_OK ? STATE_UNKNOWN : state;
}

/* Is its last good result from before its node went down? */
static bool is_outdated(const struct view *view, int32_t i)
{
    const struct check *check = core_check(view->core, i);
    struct observed result;
    if (check->verdict != STATE_OK || check->scope == SCOPE_VIP)
        return false;
    const struct node *node = core_node(view->core, survey_node(view->core, check));
    return outage_is_open(&node->outage) &&
           (!view_result(view, i, &result) || result.state != STATE_OK ||
            result.started_wall_ms < view_wall_ms(view, node->outage.down_ms));
}

enum state view_result_state(const struct view *view, int32_t check, const struct observed *result)
{
    bool is_expected = election_excuses_check(view->core, core_check(view->core, check)) &&
                       strcmp(result->reason, "secondary") == 0;
    return is_expected ? STATE_OK : (enum state)result->state;
}

enum state view_check_state(const struct view *view, int32_t i)
{
    enum state state = election_check_state(view->core, core_check(view->core, i));
    struct observed result;
    if (!view->loss.is_lost)
        return is_outdated(view, i) ? STATE_UNKNOWN : state;
    /* A result from before the loss, or one that another controller relayed, may be old. */
    if (view_result(view, i, &result) && result.state <= STATE_UNKNOWN &&
        result.started_wall_ms >= view->now_wall_ms - view->loss.for_ms)
        return view_result_state(view, i, &result);
    return state == STATE_OK ? STATE_UNKNOWN : state;
}

enum reach view_node_reach(const struct view *view, int32_t i)
{
    if (!view->loss.is_lost)
        return (enum reach)core_node(view->core, i)->reach;
    const struct channel *channel = feed_channel(view->feed, i);
    return channel == NULL ? REACH_UNKNOWN : channel->is_up ? REACH_UP : REACH_DOWN;
}

bool view_is_fit(const struct view *view, int32_t i, char reason[TEXT_SIZE])
{
    char since[LOCALE_TIME_SIZE];
    bool is_fit = core_is_fit(view->core, i, reason);
    if (!is_fit || !view->loss.is_lost)
        return is_fit;
    locale_weekday(since, view->now_wall_ms - view->loss.for_ms);
    text_format(reason, TEXT_SIZE, _("its state is not known: there is no leader since %s"), since);
    return false;
}

int64_t view_state_since(const struct view *view, enum state shown, enum state verdict,
                         int64_t verdict_since_ms)
{
    return shown == verdict || !view->loss.is_lost ? view_wall_ms(view, verdict_since_ms)
                                                   : view->now_wall_ms - view->loss.for_ms;
}
