/* Fitness, from the inside out: the node, the member itself, what else is on the node, and those
 * that would have to come along. */
#include "orchestrator/core/rules/fit.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/restart_record.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/rules/planned_move.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/rule_trace.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/rules/tie_walk.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *name_of(const struct core *core, int32_t service)
{
    return service_name(core_service(core, service));
}

/* reason may be NULL here and below: most who ask want to know only whether it is fit. */
static bool refuse(char *reason, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static bool refuse(char *reason, const char *fmt, ...)
{
    va_list ap;
    if (reason == NULL)
        return false;
    va_start(ap, fmt);
    text_vformat_words(reason, TEXT_SIZE, _(fmt), ap);
    va_end(ap);
    return false;
}

/* ---------------------------------------------------------------- the member itself */

/* Until when it counts as flapping; 0: it does not. */
static int64_t flaps_until_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (service_settings(s)->flaps_max == 0)
        return 0;
    int64_t until_ms =
        budget_next_ms(&core_member_more(core, m)->falls, core->at_ms,
                       service_settings(s)->flaps_window_ms, service_settings(s)->flaps_max);
    return until_ms > core->at_ms ? until_ms : 0;
}

/* Until when one that could not take over is not tried again; 0: it may be. For the rest of
 * AVOID_MS others are preferred; before rules 5 it was out for all of it, also when there was no
 * other. One that refused an address of several may well take the others. */
static int64_t avoided_until_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    int64_t until_ms = core_member_more(core, m)->avoid_until_ms;
    bool may_take_others = core_service(core, m->service)->is_spread;
    bool is_unready =
        until_ms > 0 && !may_take_others && core_member_more(core, m)->unready[0] != '\0';
    until_ms += (is_unready ? AVOID_UNREADY_MS : AVOID_ALONE_MS) - AVOID_MS;
    return until_ms > core->at_ms ? until_ms : 0;
}

static bool refuse_busy(const struct member *m, const struct node *node, char *reason)
{
    return refuse(reason,
                  ledger_running(m) == COMMAND_REJOIN   ? N_("it is rejoining on %s")
                  : ledger_running(m) == COMMAND_HALT   ? N_("it is being stopped on %s")
                  : ledger_running(m) == COMMAND_DETACH ? N_("it is being detached on %s")
                                                        : N_("it is being restarted on %s"),
                  node->name);
}

/* Could something begin there, whatever its checks say? */
static bool can_begin(const struct core *core, int32_t member, bool is_return, char *reason)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    const char *unready = core_member_more(core, m)->unready;
    const struct pause *pause = pause_on(core, m->node, m->service);
    int64_t avoided_ms = avoided_until_ms(core, member);
    char text[TEXT_SIZE], wait[32];
    if (node->frozen[0] != '\0')
        return refuse(reason, "%s is frozen: %s", node->name, node->frozen);
    if (pause != NULL)
        return refuse(reason, "%s", pause_text(core, pause, text));
    if (node->in_maintenance && !is_return && !planned_move_undoes_drain(core, member))
        return refuse(reason, "%s is in maintenance", node->name);
    if (shutdown_has_begun(node))
        return refuse(reason,
                      node_is_reached(node) ? "%s is shutting down" : N_("%s was shut down"),
                      node->name);
    if (node_is_off(node) || node_is_being_fenced(node))
        return refuse(reason,
                      node_is_off(node) ? "%s was switched off" : N_("%s is being switched off"),
                      node->name);
    if (health_node_condemns(core, member))
        return refuse(reason,
                      health_serves(health_of_node(core, m->node)) ? N_("a check of node %s fails")
                                                                   : "%s is down",
                      node->name);
    if (verdict_needs_reach(core, core_service(core, m->service)) && !node_is_reached(node))
        return refuse(reason, "%s is unreachable over SSH: %s", node->name,
                      node_is_unreachable(node) ? node->reach_text : _("not reached yet"));
    if (scores_forbid(core, member, reason))
        return false;
    if (replication_is_unpromotable(core, member) && !is_return && !core_is_active(core, member))
        return refuse(reason, "%s has promote = false", node->name);
    if (avoided_ms > 0)
        return refuse(reason, "%s could not take over and is tried again within %s%s%s", node->name,
                      rule_time_left(core, NULL, avoided_ms, wait), unready[0] == '\0' ? "" : ": ",
                      unready);
    return !ledger_is_busy(m) || refuse_busy(m, node, reason);
}

bool fit_is_unmeasured(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return m->verdict == STATE_UNKNOWN && core_service(core, m->service)->run == RUN_EVERYWHERE;
}

static bool is_node_dead(const struct node *node)
{
    return node_is_off(node) || (node_is_unreachable(node) && node->verdict == STATE_CRITICAL);
}

/* An unreachable node may go on serving with an address that it keeps. */
static bool has_lost_holder(const struct core *core, const struct vip *vip)
{
    if (vip->holder == NONE)
        return vip->is_proven && !site_vip_is_unused(core, vip);
    const struct node *node = core_node(core, vip->holder);
    int32_t member = dependency_member_on(core, vip->service, vip->holder);
    return is_node_dead(node) ||
           (node_is_unreachable(node) &&
            (vip_patience_ms(core, vip) != NEVER_MS ||
             (member != NONE && core_member(core, member)->verdict == STATE_CRITICAL)));
}

static bool lacks_holder(const struct core *core, const struct service *s)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        if (has_lost_holder(core, core_vip(core, i)))
            return true;
    return s->vips == NONE && s->active != NONE &&
           node_is_unreachable(core_node_of(core, s->active));
}

/* Returns until when this member is a failed holder that cannot be restarted, or 0. */
static int64_t incurable_until_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (core->rules < RULES_HEALTH || m->verdict != STATE_CRITICAL || ledger_is_busy(m) ||
        s->run != RUN_EVERYWHERE || !core_is_active(core, member))
        return 0;
    int64_t next_ms = budget_next_ms(&core_member_more(core, m)->restarts, core->at_ms,
                                     service_settings(s)->restart_window_ms,
                                     s->can_restart ? service_settings(s)->restart_budget : 0);
    if (core->rules >= RULES_EVIDENCE && next_ms <= core->at_ms &&
        core_member_more(core, m)->tries > 1)
        next_ms = restart_pace_pause_end_ms(core, member);
    return next_ms > core->at_ms ? next_ms : 0;
}

/* The first two restarts promise more than a member that is not measured at all. */
static bool has_worse_holder(const struct core *core, const struct member *m)
{
    const struct service *s = core_service(core, m->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (incurable_until_ms(core, i) > 0 ||
            (core_is_active(core, i) && core_member(core, i)->verdict == STATE_CRITICAL &&
             health_answers_clients(core, m)))
            return true;
    return false;
}

/* A database that elects its primary has a check that only one member passes, and no commands. */
static bool may_elect(const struct core *core, const struct service *s)
{
    return core->rules >= RULES_HEALTH && s->run == RUN_EVERYWHERE && s->member_count > 1 &&
           !s->can_restart && !s->can_promote;
}

static bool is_seen_to_serve(const struct core *core, const struct member *m)
{
    return m->verdict <= STATE_WARNING && !probation_hides_result(core, m->checks);
}

void fit_note_peers(struct core *core, const struct service *s)
{
    int32_t end = s->member_first + s->member_count, serving = 0, failing = 0;
    if (!may_elect(core, s))
        return;
    for (int32_t i = s->member_first; i < end; i++) {
        serving += is_seen_to_serve(core, core_member(core, i));
        failing += core_member(core, i)->verdict == STATE_CRITICAL;
    }
    for (int32_t i = s->member_first; i < end; i++) {
        struct member *m = core_member(core, i);
        if (m->verdict == STATE_CRITICAL)
            m->had_peer = false;
        else if ((serving > 1 || failing > 0) && is_seen_to_serve(core, m))
            m->had_peer = serving > 1;
    }
}

/* Without a result, nothing shows that such a member is the primary. */
static bool needs_result(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return may_elect(core, core_service(core, m->service)) && !m->had_peer;
}

/* A result that is merely missing, as after the restart of a controller, has no cause. */
static bool reports_cause(const struct core *core, const struct member *m)
{
    for (int32_t i = m->checks; i != NONE; i = core_check(core, i)->next)
        for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
            if (check_has_power(core_check(core, i)) &&
                core_opinion(core, core_check(core, i), seat)->cause != CAUSE_NONE)
                return true;
    return false;
}

int32_t fit_find_origin(const struct core *core, const struct service *s)
{
    if (core->rules < RULES_HEALTH || !ledger_was_moved_by(s, RULE_MOVE) || s->active == NONE ||
        !fit_is_unmeasured(core, s->active))
        return NONE;
    const struct member *m = core_member(core, s->active);
    return m->since_ms < s->since_ms && reports_cause(core, m) && s->from != s->active &&
                   !service_data(core, m->service).has_primary && !health_answers_clients(core, m)
               ? s->from
               : NONE;
}

/* A plugin that has failed on both says nothing about which is better, so the requests decide. */
static bool answers_better(const struct core *core, const struct member *m)
{
    const struct service *s = core_service(core, m->service);
    int32_t holder = s->active != NONE ? s->active : s->from;
    if (holder == NONE || m->verdict != STATE_CRITICAL || !health_answers_clients(core, m))
        return false;
    const struct member *h = core_member(core, holder);
    return h->verdict == STATE_CRITICAL && h->since_ms < m->since_ms + ALIKE_MS &&
           m->since_ms < h->since_ms + ALIKE_MS &&
           (lacks_holder(core, s) || !health_answers_clients(core, h));
}

/* Rule 43: an address on a member that may not work is no worse than none, but a promotion is. */
static bool is_last_resort(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool moves_addresses =
        s->vips != NONE || s->has_followers || dependency_head(core, m->service) != m->service;
    if (core->rules < RULES_HEALTH || service_data(core, m->service).has_primary ||
        needs_result(core, member) || !moves_addresses)
        return false;
    return answers_better(core, m) ||
           (fit_is_unmeasured(core, member) && !m->was_down &&
            (lacks_holder(core, s) || (m->is_known && has_worse_holder(core, m))));
}

/* No other member could be promoted next to it. Once it has that place, it can be stopped in order,
 * or moved. */
static bool already_leads(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct replication *r = replication_of(core, service);
    return core->rules >= RULES_PLANNER && r != NULL &&
           core_service(core, service)->active == NONE &&
           replication_replica(core, r, member)->position.role == POSITION_PRIMARY;
}

static bool stands_alone(const struct core *core, int32_t member, char *reason)
{
    const struct member *m = core_member(core, member);
    bool is_everywhere = core_service(core, m->service)->run == RUN_EVERYWHERE;
    char text[TEXT_SIZE];
    if (!can_begin(core, member, already_leads(core, member), reason))
        return false;
    if (ledger_instance_of(core, member)->is_halted)
        return refuse(reason, "it is stopped on %s", core_node_of(core, member)->name);
    int32_t base = dependency_find_failed_base(core, member);
    if (base != NONE)
        return refuse(reason, "it requires %s, which does not work on %s",
                      name_of(core, core_member(core, base)->service),
                      core_node_of(core, member)->name);
    if (m->verdict <= STATE_WARNING && needs_result(core, member) &&
        probation_hides_result(core, m->checks) && !core_is_active(core, member))
        return refuse(reason, "a changed check has not passed on %s yet",
                      core_node_of(core, member)->name);
    if (!is_everywhere || (m->verdict != STATE_CRITICAL && m->verdict != STATE_UNKNOWN) ||
        is_last_resort(core, member) || already_leads(core, member) ||
        (replication_rests(core, member) &&
         (!core_is_active(core, member) || ledger_is_moving(core_service(core, m->service)))))
        return true;
    return reason != NULL && refuse(reason, "%s", verdict_explain_member(core, member, text));
}

/* ---------------------------------------------------------------- its node, and the others */

static uint32_t size_of_set(const struct core *core, int32_t head)
{
    uint32_t size = 1;
    for (int32_t i = NONE; (i = dependency_next_follower(core, head, i)) != NONE;)
        size++;
    return size;
}

/* It was running before Ephor has placed its service. That counts only for `apart`, because only
 * tied services are looked at again when it changes. */
static bool is_found(const struct core *core, int32_t member)
{
    return core->rules >= RULES_PLANNER &&
           core_service(core, core_member(core, member)->service)->active == NONE &&
           (probe_of(core, member)->instance == INSTANCE_FOUND || already_leads(core, member));
}

/* Its node has just returned, and its stop is about to be sent. */
static bool is_left_over(const struct core *core, int32_t member)
{
    return core->rules >= RULES_PLANNER && ledger_needs_stop(core, member) &&
           core_member_more(core, core_member(core, member))->failed_stops == 0;
}

static bool has_room(const struct core *core, int32_t member, bool may_displace, char *reason);

/* A dependant stops anyway while this service is down, so it gives up the last node for it, or any
 * node if the data decides. */
static bool gives_way(const struct core *core, int32_t other, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    if (core->rules < RULES_PLANNER || !service_has_stop(core_service(core, other)) ||
        (core_service(core, other)->is_clone && !core_service(core, other)->can_promote) ||
        pause_of(core, other) != NULL || tie_walk_find_first(core, other, service) == NONE ||
        (s->active != NONE && core_member(core, s->active)->verdict != STATE_CRITICAL &&
         !node_is_unreachable(core_node_of(core, s->active))))
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (replication_of(core, service) == NULL && i != s->active &&
            stands_alone(core, i, NULL) && has_room(core, i, false, NULL))
            return false;
    return true;
}

static bool has_room(const struct core *core, int32_t member, bool may_displace, char *reason)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    if ((node->capacity == 0 && !core_service(core, m->service)->is_apart) ||
        already_leads(core, member))
        return true;
    int32_t head = dependency_head(core, m->service);
    uint32_t others = 0;
    for (int32_t i = node->members; i != NONE; i = core_member(core, i)->next_on_node) {
        int32_t other = core_member(core, i)->service;
        bool is_in_the_way = (is_found(core, i) || is_left_over(core, i)) &&
                             !is_found(core, member) &&
                             dependency_is_apart(core, m->service, other);
        if (other == m->service || !(dependency_is_on(core, other, m->node) || is_in_the_way))
            continue;
        if (may_displace && dependency_is_apart(core, m->service, other) &&
            gives_way(core, other, member))
            continue;
        if (dependency_is_apart(core, m->service, other))
            return refuse(reason, "it must be apart from %s, which is active on %s",
                          name_of(core, other), node->name);
        others += dependency_head(core, other) != head;
    }
    if (node->capacity == 0 || others + size_of_set(core, head) <= node->capacity)
        return true;
    return refuse(reason, "%s is full: %u of %u services", node->name, others, node->capacity);
}

bool fit_has_room(const struct core *core, int32_t member, char *reason)
{
    return has_room(core, member, true, reason);
}

/* Nothing has tried to run this follower, or it lacks a service that it requires. Its checks
 * then say nothing about its node. */
static bool awaits_start(const struct core *core, int32_t member)
{
    int32_t service = core_member(core, member)->service;
    if (core->rules < RULES_PLANNER)
        return false;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;)
        if ((!dependency_is_up(core, i) || core_service(core, i)->verdict == STATE_CRITICAL) &&
            can_begin(core, member, false, NULL))
            return true;
    if (role_lease_has_expired(core, member)) /* Its node has closed its ports. */
        return true;
    return core_service(core, service)->is_clone &&
           (ledger_is_halting(core, member) || ledger_is_unstarted(core, member));
}

static bool can_come_along(const struct core *core, int32_t head_member, char *reason)
{
    const struct member *m = core_member(core, head_member);
    for (int32_t i = NONE; (i = dependency_next_follower(core, m->service, i)) != NONE;) {
        int32_t own = dependency_member_on(core, i, m->node);
        char why[TEXT_SIZE];
        text_copy(why, sizeof(why), _("it has no member there"));
        if (core_service(core, i)->is_stopped ||
            (own != NONE && (awaits_start(core, own) || stands_alone(core, own, why)) &&
             fit_has_room(core, own, why)))
            continue;
        return refuse(reason, "%s could not move with it to %s, since %s", name_of(core, i),
                      core_node(core, m->node)->name, why);
    }
    return true;
}

bool core_is_fit(const struct core *core, int32_t member, char *reason)
{
    if (reason != NULL)
        reason[0] = '\0';
    return stands_alone(core, member, reason) && fit_has_room(core, member, reason) &&
           (already_leads(core, member) || can_come_along(core, member, reason));
}

bool fit_can_return(const struct core *core, int32_t member)
{
    return can_begin(core, member, true, NULL) && fit_has_room(core, member, NULL);
}

const char *fit_explain_none(const struct core *core, const struct service *s, int32_t except,
                             char text[LINE_SIZE])
{
    text[0] = '\0';
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        char reason[TEXT_SIZE];
        if (i == except || core_is_fit(core, i, reason))
            continue;
        size_t used = strlen(text);
        text_format(text + used, LINE_SIZE - used, "%s%s", used > 0 ? _(", and ") : "", reason);
    }
    return text;
}

bool fit_is_again(const struct core *core, int32_t member)
{
    return can_begin(core, member, false, NULL) &&
           (core->rules >= RULES_EVIDENCE || flaps_until_ms(core, member) == 0) &&
           fit_has_room(core, member, NULL) && can_come_along(core, member, NULL);
}

/* ---------------------------------------------------------------- readiness */

bool core_is_ready(const struct core *core, int32_t member, char reason[TEXT_SIZE])
{
    const struct member *m = core_member(core, member);
    char wait[32];
    const struct replication *r = replication_of(core, m->service);
    text_copy(reason, TEXT_SIZE, core_member_more(core, m)->unready);
    if (reason[0] == '\0' && route_fault(core, member) != NULL)
        text_copy(reason, TEXT_SIZE, route_fault(core, member));
    if (reason[0] == '\0' && flaps_until_ms(core, member) > 0)
        text_format(reason, TEXT_SIZE, _("it flaps: down %u times; excluded for up to %s"),
                    budget_used(&core_member_more(core, m)->falls, core->at_ms,
                                service_settings(core_service(core, m->service))->flaps_window_ms),
                    rule_time_left(core, NULL, flaps_until_ms(core, member), wait));
    if (reason[0] == '\0' && r != NULL)
        text_copy_words(reason, TEXT_SIZE, replication_replica(core, r, member)->setup);
    return reason[0] == '\0' && !scores_forbid(core, member, reason) &&
           !replication_is_behind(core, member, reason);
}

/* The checks of a stopped standby fail in any case. */
static bool is_doubtful(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return core->rules >= RULES_HEALTH && core_service(core, m->service)->run == RUN_EVERYWHERE &&
           (is_last_resort(core, member) || probation_find_failing(core, m->checks) != NONE);
}

bool fit_is_prepared(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    char reason[TEXT_SIZE];
    for (int32_t i = NONE; (i = dependency_next_follower(core, m->service, i)) != NONE;) {
        int32_t own = dependency_member_on(core, i, m->node);
        if (own != NONE && (!core_is_ready(core, own, reason) || is_doubtful(core, own)))
            return false;
    }
    return core_is_ready(core, member, reason) && !is_doubtful(core, member);
}

bool fit_is_ready(const struct core *core, int32_t member)
{
    return fit_is_prepared(core, member) &&
           core_member_more(core, core_member(core, member))->avoid_until_ms <= core->at_ms;
}

int64_t fit_again_ms(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    int64_t again_ms = NEVER_MS;
    for (int32_t i = NONE; (i = dependency_next_follower(core, service, i)) != NONE;) {
        int64_t own_ms = fit_again_ms(core, i);
        again_ms = own_ms < again_ms ? own_ms : again_ms;
    }
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        int64_t avoid_ms = avoided_until_ms(core, i);
        int64_t flap_ms = flaps_until_ms(core, i);
        int64_t left_ms = core_member_more(core, core_member(core, i))->left_until_ms;
        int64_t curable_ms = incurable_until_ms(core, i); /* Rule 43 ends then. */
        int64_t failed_ms = ledger_instance_of(core, i)->failed_ms;
        if (failed_ms != 0 && failed_ms + REMEMBERED_MS > core->at_ms &&
            failed_ms + REMEMBERED_MS < again_ms)
            again_ms = failed_ms + REMEMBERED_MS;
        if (curable_ms > 0 && curable_ms < again_ms)
            again_ms = curable_ms;
        if (left_ms > core->at_ms && left_ms < again_ms)
            again_ms = left_ms;
        if (avoid_ms == 0) /* as ready as the others */
            avoid_ms = core_member_more(core, core_member(core, i))->avoid_until_ms;
        if (avoid_ms > core->at_ms && avoid_ms < again_ms)
            again_ms = avoid_ms;
        if (flap_ms > 0 && flap_ms < again_ms)
            again_ms = flap_ms;
    }
    return again_ms;
}

int64_t fit_waiting_end_ms(const struct core *core, const struct service *s)
{
    return s->placing_ms + (core->rules < RULES_MANY_ADDRESSES ? EARLIER_PLACING_MS : PLACING_MS);
}
