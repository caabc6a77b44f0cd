#include "orchestrator/core/rules/address_check.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/survey.h"

enum {
    RETRY_MS = 30000,
    HURRIED_MS = 2000, /* Checks of the member that hang, too, have reported that by then. */
    SHARE_LINGERS_MS = 300000, /* A share may outlast its cause for so long. */
};

/* Returns a check that can move the address and whose result is at least so bad, or NULL. */
static const struct check *find_check(const struct core *core, const struct vip *vip,
                                      enum serving least)
{
    for (int32_t i = vip->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if ((check->asks_holder ? vip_check_finds_nobody(core, check) : check_has_power(check)) &&
            health_of_check(core, i).serving >= least)
            return check;
    }
    return NULL;
}

static int32_t holder_of(const struct core *core, const struct vip *vip)
{
    return dependency_member_on(core, vip->service, vip->holder);
}

static bool is_partial(const struct check *check)
{
    return check_vote(check) != STATE_CRITICAL;
}

/* If the checks of the holder have a share, too, rule 38 can compare it with the other members. */
static const struct check *find_share(const struct core *core, const struct vip *vip)
{
    const struct check *check = find_check(core, vip, SERVING_PARTLY);
    if (check == NULL || core_check_more(core, check)->failing_percent == 0 ||
        check_vote(check) == STATE_UNKNOWN)
        return NULL;
    return health_of_member(core, holder_of(core, vip)).serving == SERVING_YES &&
                   health_of_node(core, vip->holder).serving != SERVING_PARTLY
               ? check
               : NULL;
}

static const struct check *find_failure(const struct core *core, const struct vip *vip)
{
    if (core->rules < RULES_HEALTH || find_check(core, vip, SERVING_PARTLY) == NULL ||
        vip->phase != VIP_HELD || core_service(core, vip->service)->is_observed ||
        holder_of(core, vip) == NONE ||
        core_member(core, holder_of(core, vip))->verdict > STATE_WARNING)
        return NULL;
    const struct check *check = find_check(core, vip, SERVING_NO);
    if (check != NULL && check->asks_holder && !node_is_reached(core_node(core, vip->holder)))
        return NULL; /* Rule 19 knows when its lease ends. */
    return check != NULL ? check : find_share(core, vip);
}

/* A further move costs nothing if no client is served and no data is at stake. */
static bool may_retry(const struct core *core, const struct vip *vip, const struct check *check)
{
    int32_t head = dependency_head(core, vip->service);
    for (int32_t s = head; s != NONE; s = dependency_next_of_group(core, head, s))
        if (service_data(core, s).has_primary)
            return false;
    return !is_partial(check) && !check->asks_holder; /* A switch may filter only the questions. */
}

/* Any member is better than one that nobody reaches, whatever it did before. */
static uint32_t penalty_of(const struct core *core, int32_t member, const struct check *check)
{
    return member == NONE || check->asks_holder ? 0 : better_member_penalty(core, member);
}

static int32_t find_other(const struct core *core, const struct vip *vip, const struct check *check)
{
    int32_t head = dependency_head(core, vip->service);
    int32_t best = fit_best(core, head, dependency_member_on(core, head, vip->holder));
    uint32_t penalty_max = may_retry(core, vip, check) ? 1 : 0; /* 1: It was left before. */
    return best != NONE && fit_is_ready(core, best) && penalty_of(core, best, check) <= penalty_max
               ? best
               : NONE;
}

static int64_t later(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

static int64_t failed_ms(const struct core *core, const struct check *check)
{
    return is_partial(check) ? core_check_more(core, check)->partial.since_ms : check->since_ms;
}

/* Timeouts have taken their time already, and addresses alone can move without harm. */
static bool may_hurry(const struct core *core, const struct vip *vip, const struct check *check)
{
    const struct service *s = core_service(core, vip->service);
    struct check_views views = survey_views(core, (int32_t)(check - core_check(core, 0)));
    return core->rules >= RULES_EVIDENCE && !is_partial(check) && !s->is_tied &&
           !activity_moves_by_command(s) &&
           (check->asks_holder || (views.bad & ~views.by_cause[CAUSE_HUNG]) == 0);
}

/* The checks of the member and of its address notice a crash, or its end, at different times. A
 * share may also stem from before a move or a restart. */
static int64_t confirmed_ms(const struct core *core, const struct vip *vip,
                            const struct check *check)
{
    int64_t changed_ms = later(vip->since_ms, core_member(core, holder_of(core, vip))->since_ms);
    if (check->asks_holder) /* The address may have expired while its node was out of reach. */
        changed_ms = later(changed_ms, core_node(core, vip->holder)->reach_since_ms);
    if (is_partial(check) && changed_ms > failed_ms(core, check))
        return changed_ms + SHARE_LINGERS_MS;
    return later(changed_ms + RETURN_MS,
                 failed_ms(core, check) + (may_hurry(core, vip, check) ? HURRIED_MS : RETURN_MS));
}

/* Each pause includes the age that the failure had at the last move, and so it doubles. The last
 * move of the budget is kept for a failover. */
static int64_t retry_ms(const struct core *core, const struct vip *vip, const struct check *check)
{
    const struct service *head = core_service(core, dependency_head(core, vip->service));
    const struct service_more *more = core_service_more(core, head);
    int64_t window_ms = service_settings(head)->moves_window_ms;
    uint32_t max = service_settings(head)->moves_max;
    int64_t from_ms = later(more->moved_ms, check->since_ms), age_ms = from_ms - check->since_ms;
    return later(from_ms + RETRY_MS + (age_ms < window_ms / 4 ? age_ms : window_ms / 4),
                 budget_next_ms(&more->moves, core->at_ms, window_ms, max > 1 ? max - 1 : 1));
}

static const char *find_delay(const struct core *core, const struct vip *vip,
                              const struct check *check, struct decision *d)
{
    int64_t due_ms = confirmed_ms(core, vip, check);
    if (core->at_ms < due_ms || ledger_is_busy(core_member(core, holder_of(core, vip))) ||
        (is_partial(check) && core_check_more(core, check)->partial.failing != FAILING_CLEARLY)) {
        rule_wake(d, due_ms > core->at_ms ? due_ms : NEVER_MS);
        return _("waiting for further results");
    }
    if (vip->has_moved_for_check && !may_retry(core, vip, check))
        return _("a move did not help and is not repeated; look for a cause outside the nodes");
    bool is_retry =
        vip->has_moved_for_check || penalty_of(core, find_other(core, vip, check), check) > 0;
    if (!is_retry || core->at_ms >= retry_ms(core, vip, check))
        return NULL;
    rule_wake(d, retry_ms(core, vip, check));
    return vip->has_moved_for_check
               ? _("a move did not help and is repeated later; look for a cause outside the nodes")
               : _("no other member is known to be better");
}

static const char *find_obstacle(const struct core *core, const struct vip *vip,
                                 const struct check *check, struct decision *d)
{
    const struct service *s = core_service(core, vip->service);
    const char *delay = find_delay(core, vip, check, d);
    if (delay != NULL)
        return delay;
    if (shared_cause_find_dependency(core, holder_of(core, vip), failed_ms(core, check)) != NONE)
        return _("a service that it needs is down");
    if ((vip_is_unseen(core, vip) && !check->asks_holder) || vip_is_unpublished(vip))
        return _("the address does not lead to that node alone");
    if (!node_is_reached(core_node(core, vip->holder)) &&
        (service_has_stop(s) || vip_is_strict(core, vip)))
        return _("the node is unreachable over SSH, and is not switched off for this");
    return find_other(core, vip, check) == NONE ? _("no other member is known to be better") : NULL;
}

static void describe(const struct core *core, const struct vip *vip, const struct check *check,
                     char text[LINE_SIZE])
{
    char share[TEXT_SIZE];
    if (is_partial(check))
        text_format(text, LINE_SIZE, _("check %s through %s %s, although the checks on %s pass"),
                    core_check_name(core, check), vip->address,
                    partial_write_share(core, check, share), core_node(core, vip->holder)->name);
    else
        text_format(text, LINE_SIZE, _("check %s fails through %s, although the checks on %s pass"),
                    core_check_name(core, check), vip->address, core_node(core, vip->holder)->name);
}

int32_t address_check_find_target(const struct core *core, const struct vip *vip,
                                  struct decision *d, char why[LINE_SIZE])
{
    const struct check *check = find_failure(core, vip);
    if (check == NULL || find_obstacle(core, vip, check, d) != NULL)
        return NONE;
    describe(core, vip, check, why);
    return find_other(core, vip, check);
}

int32_t address_check_find_for_group(const struct core *core, int32_t head, struct decision *d,
                                     char why[LINE_SIZE])
{
    int32_t node = core_member(core, core_service(core, head)->active)->node, best = NONE;
    for (int32_t s = head; s != NONE; s = dependency_next_of_group(core, head, s))
        for (int32_t i = core_service(core, s)->vips; i != NONE; i = core_vip(core, i)->next)
            if (best == NONE && core_vip(core, i)->holder == node)
                best = address_check_find_target(core, core_vip(core, i), d, why);
    return best;
}

bool address_check_holds(const struct core *core, const struct service *s, struct rule_trace *trace,
                         struct decision *d)
{
    char text[LINE_SIZE];
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        const struct check *check = find_failure(core, vip);
        const char *obstacle = check == NULL ? NULL : find_obstacle(core, vip, check, d);
        if (obstacle == NULL)
            continue;
        describe(core, vip, check, text);
        int64_t lasting_ms = later(failed_ms(core, check), vip->since_ms) + RETURN_MS;
        bool is_brief = core->at_ms < lasting_ms;
        if (is_brief) /* Each failover has such a moment, which the journal does not need. */
            rule_wake(d, lasting_ms);
        rule_decide(d, trace, is_brief ? RULE_WAITING : RULE_ADDRESS_CHECK, "%s: %s", text,
                    obstacle);
        return true;
    }
    return false;
}

void address_check_note_left(struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    struct member_more *own = core_change_member(core, core_member(core, member));
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != member)
            own->left_until_ms = later(own->left_until_ms, fit_left_until_ms(core, i) + 1);
}

void address_check_note_move(struct core *core, int32_t head)
{
    address_check_note_left(core, core_service(core, head)->from);
    for (int32_t s = head; s != NONE; s = dependency_next_of_group(core, head, s))
        for (int32_t i = core_service(core, s)->vips; i != NONE; i = core_vip(core, i)->next)
            if (find_check(core, core_vip(core, i), SERVING_PARTLY) != NULL)
                core_vip(core, i)->has_moved_for_check = true;
}

const char *address_check_problem(const struct core *core, const struct service *s,
                                  char text[LINE_SIZE])
{
    if (!ledger_was_moved_by(s, RULE_ADDRESS_CHECK) || s->from == NONE || s->from == s->active ||
        core_member_more(core, core_member(core, s->from))->left_until_ms <= core->at_ms)
        return NULL;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (core_vip(core, i)->has_moved_for_check)
            return NULL;
    text_format(
        text, LINE_SIZE,
        _("it has left %s, where it failed through its address although the checks there passed"),
        core_node_of(core, s->from)->name);
    return text;
}

void address_check_review(struct core *core, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        struct vip *vip = core_vip(core, i);
        if (vip->has_moved_for_check && find_check(core, vip, SERVING_PARTLY) == NULL)
            vip->has_moved_for_check = false;
    }
}
