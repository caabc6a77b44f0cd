#include "orchestrator/core/rules/address_check.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vip_visibility.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/verdicts/health.h"

/* Returns a check that can move the address and whose result is at least so bad, or NULL. */
static const struct check *find_check(const struct core *core, const struct vip *vip,
                                      enum serving least)
{
    for (int32_t i = vip->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (check_has_power(check) && !check->asks_holder &&
            health_of_check(core, i).serving >= least)
            return check;
    }
    return NULL;
}

static int32_t holder_of(const struct core *core, const struct vip *vip)
{
    return dependency_member_on(core, vip->service, vip->holder);
}

static const struct check *find_failure(const struct core *core, const struct vip *vip)
{
    const struct check *check = find_check(core, vip, SERVING_NO);
    bool applies = core->rules >= RULES_HEALTH && check != NULL && vip->phase == VIP_HELD &&
                   !core_service(core, vip->service)->is_observed && holder_of(core, vip) != NONE &&
                   core_member(core, holder_of(core, vip))->verdict <= STATE_WARNING;
    return applies ? check : NULL;
}

static int32_t find_other(const struct core *core, const struct vip *vip)
{
    int32_t head = dependency_head(core, vip->service);
    int32_t best = fit_best(core, head, dependency_member_on(core, head, vip->holder));
    return best != NONE && fit_is_ready(core, best) && better_member_penalty(core, best) == 0
               ? best
               : NONE;
}

static int64_t later(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* The checks of the member and of its address notice a crash, or its end, at different times. */
static const char *find_obstacle(const struct core *core, const struct vip *vip,
                                 const struct check *check, struct decision *d)
{
    const struct service *s = core_service(core, vip->service);
    const struct member *m = core_member(core, holder_of(core, vip));
    int64_t due_ms = later(later(check->since_ms, vip->since_ms), m->since_ms) + RETURN_MS;
    if (vip->has_moved_for_check && core->at_ms >= vip->since_ms + RETURN_MS)
        return _("a move did not help and is not repeated; look for a cause outside the nodes");
    if (core->at_ms < due_ms || vip->has_moved_for_check || m->step != STEP_IDLE) {
        due_ms = vip->has_moved_for_check ? vip->since_ms + RETURN_MS : due_ms;
        rule_wake(d, due_ms > core->at_ms ? due_ms : NEVER_MS);
        return _("waiting for further results");
    }
    if (shared_cause_find_dependency(core, holder_of(core, vip)) != NONE)
        return _("a service that it needs is down");
    if (vip_is_unseen(core, vip) || vip_is_unpublished(vip))
        return _("the address does not lead to that node alone");
    if (core_node(core, vip->holder)->reach != REACH_UP &&
        (service_has_stop(s) || vip_is_strict(core, vip)))
        return _("the node is unreachable over SSH, and is not switched off for this");
    return find_other(core, vip) == NONE ? _("no other member is known to be better") : NULL;
}

static void describe(const struct core *core, const struct vip *vip, const struct check *check,
                     char text[LINE_SIZE])
{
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
    return find_other(core, vip);
}

static int32_t next_in_group(const struct core *core, int32_t head, int32_t i)
{
    return dependency_next_follower(core, head, i == head ? NONE : i);
}

int32_t address_check_find_for_group(const struct core *core, int32_t head, struct decision *d,
                                     char why[LINE_SIZE])
{
    int32_t node = core_member(core, core_service(core, head)->active)->node, best = NONE;
    for (int32_t s = head; s != NONE; s = next_in_group(core, head, s))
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
        bool is_brief = core->at_ms < later(check->since_ms, vip->since_ms) + RETURN_MS;
        if (is_brief) /* Each failover has such a moment, which the journal does not need. */
            rule_wake(d, later(check->since_ms, vip->since_ms) + RETURN_MS);
        rule_decide(d, trace, is_brief ? RULE_WAITING : RULE_ADDRESS_CHECK, "%s: %s", text,
                    obstacle);
        return true;
    }
    return false;
}

void address_check_note_move(struct core *core, int32_t head)
{
    for (int32_t s = head; s != NONE; s = next_in_group(core, head, s))
        for (int32_t i = core_service(core, s)->vips; i != NONE; i = core_vip(core, i)->next)
            if (find_check(core, core_vip(core, i), SERVING_NO) != NULL)
                core_vip(core, i)->has_moved_for_check = true;
}

const char *address_check_problem(const struct core *core, const struct service *s,
                                  char text[LINE_SIZE])
{
    if (s->cause != RULE_ADDRESS_CHECK || s->from == NONE || s->from == s->active ||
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
        if (vip->has_moved_for_check && find_check(core, vip, SERVING_UNMEASURED) == NULL)
            vip->has_moved_for_check = false;
    }
}
