/* Rule 9: a failed member is restarted first, unless its node or its limits forbid that. */
#include "orchestrator/core/rules/decide.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/tally.h"

/* Could another member do its work, if this one is not restarted again? */
static bool has_elsewhere(const struct core *core, int32_t member, struct decision *d)
{
    int32_t service = core_member(core, member)->service;
    int32_t head = dependency_head(core, service);
    const struct service *s = core_service(core, service);
    if (s->is_spread)
        return fit_best(core, service, member) != NONE;
    if (s->active != member)
        return !shared_cause_tests_on(core, member) && fit_find_origin(core, s) != member;
    int32_t best = fit_best_allowed(core, head, RULE_MOVE, d);
    if (core->rules >= RULES_NEAR)
        return best != NONE && !site_bars_move(core, best, RULE_MOVE, d);
    return best != NONE && (!site_is_other(core, best) ||
                            service_settings(core_service(core, head))->site_moves_max > 0);
}

/* A login proves that a controller talks to the right machine. The others may have no route, or
 * reach a machine with the same address. */
static bool fails_only_without_login(const struct core *core, const struct member *m)
{
    const struct node *node = core_node(core, m->node);
    uint32_t up = 0, down = 0;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        up |= (uint32_t)(node->reach_by[i] == REACH_UP) << i;
        down |= (uint32_t)(node->reach_by[i] == REACH_DOWN) << i;
    }
    if (core->rules < RULES_HEALTH || m->verdict != STATE_CRITICAL || down == 0)
        return false;
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next) {
        const struct check *check = core_check(core, i);
        if (!check_has_power(check) || check_vote(check) != STATE_CRITICAL)
            continue;
        struct check_views views = survey_views(core, i);
        if ((views.good & up) == 0 || views.bad == 0 || (views.bad & ~down) != 0)
            return false;
    }
    return true;
}

bool decide_may_hand_over(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    if (core->rules < RULES_PLANNER || s->active != member || s->vips == NONE || s->is_tied ||
        activity_moves_by_command(s) || settings_fix_tries(service_settings(s)) ||
        core_member(core, member)->verdict != STATE_CRITICAL)
        return false;
    int32_t other = fit_best(core, service, member);
    return other != NONE && fit_is_ready(core, other) && !site_is_other(core, other) &&
           !move_limits_slow_down(core, s, NULL, &(struct decision){.wake_ms = NEVER_MS});
}

static const char *find_limit(const struct core *core, const struct rule_trace *trace,
                              int32_t member, struct decision *d, char text[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    uint32_t tries_max = service_settings(core_service(core, m->service))->restart_tries;
    if (core->rules < RULES_EVIDENCE)
        return past_restart_limit(core, trace, member,
                                  core_member_more(core, m)->tries >= tries_max &&
                                      has_elsewhere(core, member, d),
                                  d, text);
    bool is_replaceable = has_elsewhere(core, member, d);
    if (is_replaceable && tries_max == 0)
        return _("restart_tries is 0");
    uint32_t tries = core_member_more(core, m)->tries;
    if (tries > 0 && tries >= tries_max && core_is_active(core, member) &&
        health_answers_clients(core, m))
        return _("it answers requests, and a restart has not helped");
    /* Its stop would first wait for it, with systemd for up to 90 s. If the addresses have not left
     * after a moment, something holds them. */
    if (shared_cause_is_hanging(core, member) && decide_may_hand_over(core, member) &&
        core->at_ms < m->since_ms + RETURN_MS) {
        rule_wake(d, m->since_ms + RETURN_MS);
        return _("it hangs, and another member can take its addresses at once");
    }
    /* Another member that becomes fit later is a reason to move first. */
    int32_t head = dependency_head(core, m->service);
    rule_wake(d, fit_again_ms(core, head));
    struct decision limits = {.wake_ms = NEVER_MS};
    bool can_move = is_replaceable && core_is_active(core, member) &&
                    !move_limits_slow_down(core, core_service(core, head), NULL, &limits);
    rule_wake(d, limits.wake_ms);
    return restart_pace_obstacle(core, trace, member, can_move, d, text);
}

/* ONE-PRIMARY: a server whose demotion was never confirmed may start as a primary again. */
static bool may_start_as_primary(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    /* A demotion may need a server that runs, and only replicated data is worth waiting for it. */
    return core->rules >= RULES_PLANNER && ledger_needs_stop(core, member) &&
           !core_service(core, m->service)->is_clone &&
           (replication_of(core, m->service) != NULL ||
            core_member_more(core, m)->failed_stops == 0);
}

const char *decide_restart_obstacle(const struct core *core, const struct rule_trace *trace,
                                    int32_t member, struct decision *d, char text[LINE_SIZE])
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    struct decision held;
    if (!s->can_restart)
        return _("no restart command is configured");
    if (ledger_move_forbids_restart(core, member))
        return _("the service is being moved");
    if (role_lease_has_expired(core, member))
        return _("the lease of its role has expired");
    if (s->run == RUN_ACTIVE && s->active != member)
        return _("it runs on the active member only");
    if (may_start_as_primary(core, member))
        return _("it has to be demoted first");
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && s->active == member;
         i++)
        if (instances_is_heir(core, i))
            return _("it already runs on another member");
    if (instances_restart_activates(core, member) &&
        instances_find_rival(core, member, NULL, &held) == RIVAL_LASTING) {
        text_copy(text, LINE_SIZE, held.text);
        return text;
    }
    if (decide_is_held(core, m->node, m->service, NULL, &held)) {
        text_copy(text, LINE_SIZE, held.text);
        return text;
    }
    if (node->in_maintenance)
        return _("its node is in maintenance");
    if (shutdown_has_begun(node) && node_is_reached(node))
        return _("its node is shutting down");
    if (health_node_condemns(core, member) &&
        (core->rules < RULES_EVIDENCE || node->is_silent || has_elsewhere(core, member, d)))
        return _("its node is down");
    if (health_node_condemns(core, member) && tally_checks(core, m->checks).state != STATE_CRITICAL)
        return _("only checks of its node fail");
    if (!node_is_reached(node)) {
        text_format(text, LINE_SIZE, _("%s is unreachable over SSH: %s"), node->name,
                    node_is_unreachable(node) ? node->reach_text : _("not reached yet"));
        return text;
    }
    bool has_served = m->has_worked && ledger_instance_of(core, member)->was_launched;
    if (s->active != member && !has_served && core->at_ms < node->reach_since_ms + RETURN_MS) {
        rule_wake(d, node->reach_since_ms + RETURN_MS);
        return _("its node returned a moment ago; waiting for new results of its checks");
    }
    if (fails_only_without_login(core, m))
        return _("it fails only for controllers that cannot log in to its node");
    return find_limit(core, trace, member, d, text);
}

bool decide_can_restart(const struct core *core, int32_t member)
{
    struct decision unused = {.wake_ms = NEVER_MS};
    char text[LINE_SIZE];
    return decide_restart_obstacle(core, NULL, member, &unused, text) == NULL;
}
