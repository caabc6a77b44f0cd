#include "orchestrator/core/rules/evidence.h"

#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/tally.h"
#include "orchestrator/core/verdicts/verdict.h"

enum { LATE_OPINION_MS = 1000 };

static bool is_stale(const struct core *core, const struct member *m)
{
    return core->at_ms < core_member_more(core, m)->stale_until_ms;
}

void evidence_mark_stale(struct core *core, struct member *m, bool was_cut_off)
{
    struct member_more *more = core_change_member(core, m);
    more->was_cut_off = was_cut_off || (more->was_cut_off && is_stale(core, m));
    more->stale_until_ms = core->at_ms + RETURN_MS;
    more->was_restarted = false;
}

static void expire(struct core *core, struct member *m, bool was_cut_off)
{
    const struct service *s = core_service(core, m->service);
    if (core->rules < RULES_HEALTH || (!s->can_restart && !verdict_needs_reach(core, s)))
        return;
    evidence_mark_stale(core, m, was_cut_off);
    stale_service(core, m->service);
}

void evidence_expire(struct core *core, int32_t member)
{
    expire(core, core_member(core, member), false);
}

void evidence_expire_node(struct core *core, int32_t node, bool was_cut_off)
{
    int32_t i = core_node(core, node)->members;
    for (; i != NONE; i = core_member(core, i)->next_on_node)
        if (core_member(core, i)->verdict == STATE_CRITICAL ||
            (was_cut_off && (core->rules >= RULES_PLANNER || core_is_active(core, i))))
            expire(core, core_member(core, i), was_cut_off);
}

void evidence_note_resume(struct core *core, int32_t service, int32_t node)
{
    for (int32_t i = 0; i < core_member_count(core) && core->rules >= RULES_PLANNER; i++) {
        struct member *m = core_member(core, i);
        if (m->verdict == STATE_CRITICAL && !core_is_idle(core, i) &&
            (node == NONE || m->node == node) &&
            (service == NONE ||
             dependency_head(core, m->service) == dependency_head(core, service)))
            expire(core, m, false);
    }
}

/* The results of a single controller arrive in order. */
static bool has_several_sources(const struct core *core, const struct member *m)
{
    uint32_t count = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && core->is_controller_list_known; seat++)
        count += core_sees(core, seat);
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next)
        count += core_check_more(core, core_check(core, i))->census.watchers;
    return count > 1;
}

void evidence_note_cure(struct core *core, int32_t member)
{
    struct member *m = core_member(core, member);
    if (core->rules < RULES_HEALTH || is_stale(core, m) || !has_several_sources(core, m))
        return;
    struct member_more *more = core_change_member(core, m);
    more->stale_until_ms = core->at_ms + LATE_OPINION_MS;
    more->was_restarted = true;
    more->was_cut_off = false;
}

static bool may_be_of_network(enum cause cause)
{
    return survey_is_lost(cause) || cause == CAUSE_HUNG || cause == CAUSE_BROKEN ||
           cause == CAUSE_LOSS;
}

void evidence_note_opinion(struct core *core, const struct opinion_change *change)
{
    const struct check *check = core_check(core, (int32_t)change->check);
    if (core->rules < RULES_HEALTH || check->scope != SCOPE_MEMBER || !check_has_power(check))
        return;
    struct member *m = core_member(core, check->target);
    enum state newest = change->attempts > 0 ? change->suspect : change->state;
    bool is_repeated =
        newest == STATE_CRITICAL && check_vote(check) == STATE_CRITICAL &&
        !(core_member_more(core, m)->was_cut_off && may_be_of_network(change->cause));
    /* An old result of its node's checks would condemn it as soon as another member works. */
    bool has_recovered =
        m->verdict <= STATE_WARNING && m->since_ms == core->at_ms &&
        (core->rules < RULES_EVIDENCE || core_node(core, m->node)->verdict != STATE_CRITICAL);
    /* Rules 40 and 43 read the causes, too, also those of a member that has become UNKNOWN. */
    if (m->verdict == STATE_CRITICAL || m->verdict == STATE_UNKNOWN)
        stale_service(core, m->service);
    if (!is_stale(core, m) || core_member_more(core, m)->was_restarted ||
        (!is_repeated && !has_recovered))
        return;
    struct member_more *more = core_change_member(core, m);
    /* Another controller's timeout from the time of the cut may still be on its way. */
    more->was_cut_off &= !is_repeated && has_several_sources(core, m);
    int64_t until_ms = more->was_cut_off ? core->at_ms + LATE_OPINION_MS : 0;
    if (until_ms < more->stale_until_ms)
        more->stale_until_ms = until_ms;
}

/* A verdict may also change without a new opinion, when a controller no longer counts. */
static bool has_just_expired(const struct core *core, const struct member *m)
{
    return (is_stale(core, m) && m->since_ms == core->at_ms) ||
           core_member_more(core, m)->stale_until_ms == core->at_ms + RETURN_MS;
}

/* A check through an address may have failed only because the member behind it did. */
static bool has_holder_just_recovered(const struct core *core, const struct vip *vip)
{
    int32_t i = vip->holder == NONE ? NONE : dependency_member_on(core, vip->service, vip->holder);
    return i != NONE && core_member(core, i)->since_ms == core->at_ms &&
           core_member(core, i)->verdict <= STATE_WARNING;
}

bool evidence_is_asked(const struct core *core, const struct check *check)
{
    /* A monitor loses its result with its node, and would keep its interval after the return. */
    bool is_lost = core->rules >= RULES_PLANNER && check->runs_on_node && check->is_known &&
                   check_vote(check) == STATE_UNKNOWN;
    if (core->rules < RULES_HEALTH || (check_vote(check) != STATE_CRITICAL && !is_lost))
        return false;
    if (check->scope == SCOPE_VIP)
        return has_holder_just_recovered(core, core_vip(core, check->target));
    return check->scope == SCOPE_MEMBER && has_just_expired(core, core_member(core, check->target));
}

/* Opinions wait while there is no leader, so a failure of the network arrives after its end. */
static bool is_from_before_election(const struct core *core, const struct member *m)
{
    enum { QUEUED_MS = 2000 };
    if (core->rules < RULES_HEALTH || core->at_ms >= core->leads_ms + RETURN_MS ||
        m->since_ms < core->leads_ms || m->since_ms >= core->leads_ms + QUEUED_MS ||
        !node_is_reached(core_node(core, m->node)))
        return false;
    int32_t check = tally_worst(core, m->checks);
    if (check == NONE)
        return false;
    struct check_views views = survey_views(core, check);
    for (enum cause cause = CAUSE_NONE; cause < CAUSE_COUNT; cause++)
        if (may_be_of_network(cause) && views.by_cause[cause] != 0)
            return true;
    return false;
}

bool evidence_holds(const struct core *core, int32_t member, struct rule_trace *trace,
                    struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    if (is_from_before_election(core, m)) {
        rule_wake(d, core->leads_ms + RETURN_MS);
        rule_decide(d, trace, RULE_STALE,
                    "%s did not answer while there was no leader: waiting for new results",
                    node->name);
        return true;
    }
    if (!is_stale(core, m) || node_is_unreachable(node))
        return false;
    rule_wake(d, core_member_more(core, m)->stale_until_ms);
    if (core_member_more(core, m)->was_cut_off)
        rule_decide(d, trace, RULE_STALE, "%s has just returned: checking it again first",
                    node->name);
    else
        rule_decide(d, trace, RULE_STALE,
                    "the cause of the failure on %s may have ended: checking it again first",
                    node->name);
    return true;
}
