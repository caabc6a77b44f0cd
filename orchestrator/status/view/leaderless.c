#include "orchestrator/status/view/leaderless.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/machine/controller_hosts.h"

/* The worst that was observed of a service, and where. */
struct evidence {
    enum sighting sighting;
    const struct vip *vip; /* NULL: it concerns a member */
    int32_t member;        /* NONE: it concerns an address, or no member is active */
};

static enum sighting worse(enum sighting a, enum sighting b)
{
    return a > b ? a : b;
}

/* A failure counts once it has been repeated `fall` times, and a success only if it is recent. */
static enum sighting judge_check(const struct view *view, int32_t check, int64_t from_wall_ms)
{
    struct observed result;
    if (!view_result(view, check, &result))
        return SIGHTING_UNKNOWN;
    uint8_t vote = result.state == STATE_CRITICAL && result.serves ? STATE_WARNING : result.state;
    if (vote == STATE_CRITICAL && result.attempt == 0)
        return SIGHTING_DOWN;
    return vote <= STATE_WARNING && result.started_wall_ms >= from_wall_ms ? SIGHTING_WORKS
                                                                           : SIGHTING_UNKNOWN;
}

static int64_t lost_wall_ms(const struct view *view)
{
    return view->now_wall_ms - view->loss.for_ms;
}

enum sighting leaderless_vip(const struct view *view, const struct vip *vip)
{
    bool has_ended = quorum_loss_ends(&view->loss, vip), answers = false;
    /* An answer from the time of the lease does not show that the address has outlasted it. */
    int64_t from_ms = lost_wall_ms(view) + (has_ended ? quorum_loss_lease_end_ms(vip) : 0);
    for (int32_t i = vip->checks; i != NONE; i = core_check(view->core, i)->next) {
        enum sighting sighting = judge_check(view, i, from_ms);
        if (sighting == SIGHTING_DOWN)
            return SIGHTING_DOWN;
        answers |= sighting == SIGHTING_WORKS;
    }
    if (answers || (vip->phase == VIP_HELD && vip_lease_ms(vip) == 0))
        return SIGHTING_WORKS;
    return has_ended && !partners_would_keep(view->core, vip) ? SIGHTING_EXPIRED : SIGHTING_UNKNOWN;
}

/* A filter between the machines of a pair makes all checks of the other one fail. The controller
 * there reports whether its services work. */
static bool is_behind_filter(const struct view *view, int32_t node)
{
    const Ephor__FeedState *state = view->feed->state;
    if (state == NULL || !state->hears_partner || state->members == NULL)
        return false;
    for (size_t i = 0; i < state->members->n_members; i++) {
        const Ephor__ClusterMember *other = state->members->members[i];
        if (other->id != view->feed->controller && other->wanted == EPHOR__MEMBER_KIND__VOTER &&
            !other->is_set_aside && controller_hosts_find_member(view->core, other) == node)
            return true;
    }
    return false;
}

static enum sighting judge_member(const struct view *view, const struct member *member)
{
    enum sighting worst = SIGHTING_WORKS;
    bool is_checked = false;
    for (int32_t i = member->checks; i != NONE; i = core_check(view->core, i)->next) {
        if (!check_has_power(core_check(view->core, i)))
            continue;
        is_checked = true;
        worst = worse(worst, judge_check(view, i, lost_wall_ms(view)));
    }
    if (worst == SIGHTING_DOWN && is_behind_filter(view, member->node))
        return SIGHTING_UNKNOWN;
    return is_checked ? worst : SIGHTING_UNKNOWN;
}

/* A pool without addresses works as long as active_min of its members do. */
static struct evidence judge_pool(const struct view *view, const struct service *s)
{
    uint32_t working = 0, possible = 0, needed = dependency_count_needed(view->core, s);
    struct evidence found = {SIGHTING_UNKNOWN, NULL, NONE};
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        enum sighting sighting = judge_member(view, core_member(view->core, i));
        working += sighting == SIGHTING_WORKS;
        possible += sighting != SIGHTING_DOWN;
        if (sighting == SIGHTING_DOWN)
            found.member = i;
    }
    if (possible < needed && found.member != NONE)
        found.sighting = SIGHTING_DOWN;
    else if (working >= needed && working > 0)
        found.sighting = SIGHTING_WORKS;
    return found;
}

static struct evidence judge_members(const struct view *view, int32_t service)
{
    const struct service *s = core_service(view->core, service);
    struct evidence found = {SIGHTING_UNKNOWN, NULL, NONE};
    if (s->is_spread && s->vips == NONE)
        return judge_pool(view, s);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (!core_is_active(view->core, i))
            continue;
        enum sighting sighting = judge_member(view, core_member(view->core, i));
        if (found.member == NONE || sighting > found.sighting)
            found = (struct evidence){sighting, NULL, i};
    }
    return found;
}

static struct evidence judge_service(const struct view *view, int32_t service)
{
    const struct service *s = core_service(view->core, service);
    struct evidence found = judge_members(view, service);
    for (int32_t i = s->vips; i != NONE; i = core_vip(view->core, i)->next) {
        const struct vip *vip = core_vip(view->core, i);
        if (site_vip_is_unused(view->core, vip))
            continue;
        enum sighting sighting = leaderless_vip(view, vip);
        if (sighting > found.sighting && !(s->is_observed && sighting == SIGHTING_UNKNOWN))
            found = (struct evidence){sighting, vip, NONE};
    }
    return found;
}

/* Checks cannot end an outage that had another reason than a failing member, such as lost data. */
static bool is_still_down(const struct view *view, int32_t service, enum sighting sighting)
{
    int32_t member = view_failing_member(view->core, service);
    return health_of_service(view->core, service).serving == SERVING_NO &&
           (sighting != SIGHTING_WORKS || member == NONE ||
            health_of_member(view->core, member).serving != SERVING_NO);
}

enum state leaderless_state(const struct view *view, int32_t service)
{
    if (core_service(view->core, service)->is_stopped)
        return STATE_OK;
    enum sighting sighting = judge_service(view, service).sighting;
    if (sighting >= SIGHTING_EXPIRED || is_still_down(view, service, sighting))
        return STATE_CRITICAL;
    return sighting == SIGHTING_WORKS ? STATE_WARNING : STATE_UNKNOWN;
}

struct leaderless_counts leaderless_count(const struct view *view)
{
    struct leaderless_counts counts = {0, 0, 0};
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        enum state state = leaderless_state(view, i);
        counts.working += state == STATE_WARNING;
        counts.unknown += state == STATE_UNKNOWN;
        counts.down += state == STATE_CRITICAL;
    }
    return counts;
}

void leaderless_describe(const struct view *view, int32_t service, char text[LINE_SIZE])
{
    struct evidence e = judge_service(view, service);
    const char *self = view->feed->controller_name;
    if (e.sighting == SIGHTING_EXPIRED && e.vip != NULL)
        text_format(text, LINE_SIZE,
                    _("clients cannot reach it: its address %s expired with its lease, which only "
                      "a leader renews"),
                    e.vip->address);
    else if (e.sighting == SIGHTING_DOWN && e.vip != NULL)
        text_format(text, LINE_SIZE,
                    _("clients cannot reach it: its address %s fails its check from %s, and "
                      "without a leader it cannot move"),
                    e.vip->address, self);
    else if (e.sighting == SIGHTING_DOWN)
        text_format(text, LINE_SIZE, _("it is down on %s, and without a leader it cannot move"),
                    core_node(view->core, core_member(view->core, e.member)->node)->name);
    else if (is_still_down(view, service, e.sighting))
        text_copy(
            text, LINE_SIZE,
            _("it was down when the last leader was lost, and without a leader it cannot move"));
    else if (e.sighting == SIGHTING_WORKS)
        text_format(text, LINE_SIZE,
                    _("it still works, as checked from %s; without a leader it would not be moved"),
                    self);
    else if (e.member != NONE && is_behind_filter(view, core_member(view->core, e.member)->node))
        text_format(text, LINE_SIZE,
                    _("it is unknown whether it still works, because %s cannot connect to %s, "
                      "although that machine runs"),
                    self, core_node_of(view->core, e.member)->name);
    else if (e.vip != NULL)
        text_format(text, LINE_SIZE,
                    _("its checks succeed, but %s cannot see whether its address %s still answers; "
                      "without a leader it would not be moved"),
                    self, e.vip->address);
    else
        text_format(text, LINE_SIZE,
                    _("it is unknown whether it still works, because %s has no recent result of "
                      "its checks; without a leader it would not be moved"),
                    self);
}
