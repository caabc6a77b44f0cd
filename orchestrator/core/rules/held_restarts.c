#include "orchestrator/core/rules/held_restarts.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/past/past.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/tally.h"
#include "orchestrator/core/verdicts/verdict.h"

/* The checks of a dependency that has crashed fail within this time, with the default timing. */
enum { DEPENDENCY_CHECK_MS = 3000 };
/* What all members need, such as a database or a name server, is often back within this time. */
enum { SHARED_BLIP_MS = 6000 };

/* ---------------------------------------------------------------- rule 40: whose turn is it? */

static bool is_untried(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member_more(core, core_member(core, i))->tries > 0)
            return false;
    return true;
}

/* Is the standby's first restart about to show whether one helps? Until its start is over, a
 * restart of the active member would serve clients no sooner, and later if the common cause ends.
 */
static bool is_on_trial(const struct core *core, int32_t standby, int32_t active,
                        struct decision *d)
{
    const struct member *m = core_member(core, standby);
    const struct member_more *more = core_member_more(core, m);
    int64_t failed_ms = core_member(core, active)->since_ms;
    if (m->since_ms + SHARED_BLIP_MS <= failed_ms)
        return false;
    if (more->tries == 0)
        return is_untried(core, m->service) && decide_can_restart(core, standby);
    bool is_earlier = more->restarts.at_ms[0] <= failed_ms;
    if (more->tries > 1 + (uint32_t)ledger_is_busy(m) ||
        (is_earlier && !more->instance.has_answered_wrongly) || more->instance.is_restart_failed)
        return false;
    int64_t end_ms = restart_pace_pause_end_ms(core, standby);
    if (ledger_is_busy(m) || !shared_cause_is_refusing(core, standby))
        return ledger_is_busy(m);
    if (end_ms > core->at_ms)
        rule_wake(d, end_ms);
    return end_ms > core->at_ms || decide_can_restart(core, standby);
}

/* Members are restarted one at a time, lest they all meet their backend cold, and only if the
 * failure lasts, as a hang has by its verdict. Where nothing listens, a restart is the only cure.
 */
static bool awaits_peer(const struct core *core, int32_t member, struct rule_trace *trace,
                        struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    char wait[32];
    if (shared_cause_is_refusing(core, member))
        return false;
    bool is_first = ledger_instance_of(core, member)->restarted_ms < m->since_ms;
    if (is_first && core->at_ms < m->since_ms + SHARED_BLIP_MS && is_untried(core, m->service) &&
        !health_answers_clients(core, m) && !shared_cause_is_hanging(core, member)) {
        rule_wake(d, m->since_ms + SHARED_BLIP_MS);
        rule_decide(d, trace, RULE_ALIKE,
                    "several members fail alike: waiting whether that passes");
        return true;
    }
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *peer = core_member(core, i);
        const char *name = core_node(core, peer->node)->name;
        int64_t end_ms = ledger_instance_of(core, i)->restarted_ms + OUTAGE_PAUSE_MS;
        if (i == member || shared_cause_of(core, peer) != RULE_ALIKE)
            continue;
        if (s->active == member && health_answers_clients(core, m)) {
            rule_decide(d, trace, RULE_ALIKE,
                        "several members fail alike, but %s answers requests: a restart on %s has "
                        "to help first",
                        core_node(core, m->node)->name, name);
            return true;
        }
        if (s->active == member && is_first && is_on_trial(core, i, member, d)) {
            rule_decide(d, trace, RULE_ALIKE,
                        "several members fail alike: the restart on %s has to help first", name);
            return true;
        }
        /* A member that refuses connections waits for no turn, so it would take them all. */
        bool is_ahead = core->rules >= RULES_PLANNER && shared_cause_is_refusing(core, i) &&
                        core_member_more(core, peer)->tries > core_member_more(core, m)->tries;
        if (core_is_active(core, i) != core_is_active(core, member) || is_ahead)
            continue;
        if (restart_pace_pause_end_ms(core, i) < end_ms)
            end_ms = restart_pace_pause_end_ms(core, i);
        if (ledger_is_busy(peer)) {
            rule_decide(d, trace, RULE_ALIKE,
                        "several members fail alike: the restart on %s has to help first", name);
        } else if (end_ms > core->at_ms) {
            rule_wake(d, end_ms);
            rule_decide(d, trace, RULE_ALIKE,
                        "several members fail alike, and the restart on %s did not help: look for "
                        "a common cause; the next restart is in %s",
                        name, rule_time_left(core, trace, end_ms, wait));
        } else if (core_member_more(core, peer)->tries < core_member_more(core, m)->tries &&
                   peer->verdict == STATE_CRITICAL && decide_can_restart(core, i)) {
            rule_decide(d, trace, RULE_ALIKE, "several members fail alike: %s is restarted first",
                        name);
        } else {
            continue;
        }
        return true;
    }
    return false;
}

/* ---------------------------------------------------------------- rule 41: which failed first? */

/* Has this service just failed in a way that calls for new results of the other one? A service that
 * is to start first may have ended at the same moment, whatever the symptom. */
static bool asks(const struct core *core, int32_t service, struct tie tie)
{
    const struct service *s = core_service(core, service);
    bool is_earlier = tie.kind == DEPENDENCY_AFTER && core->rules >= RULES_PLANNER;
    if (!is_earlier && !dependency_holds_actions(core, service, tie))
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->since_ms == core->at_ms &&
            (is_earlier ? s->active == i && core_member(core, i)->verdict == STATE_CRITICAL
                        : shared_cause_may_lack_backend(core, i)))
            return true;
    return false;
}

static bool has_dependency(const struct core *core, int32_t service)
{
    const struct tie *ties = core_service_more(core, core_service(core, service))->ties;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++)
        if (dependency_holds_actions(core, service, ties[t]))
            return true;
    return false;
}

/* Its clients are served, so there is time to see whether the plugin fails on the others, too. */
static bool needs_comparison(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    if (s->active != member || s->member_count == 1 || m->verdict != STATE_CRITICAL ||
        !health_answers_clients(core, m))
        return false;
    if (node->verdict != STATE_CRITICAL)
        return s->run == RUN_EVERYWHERE;
    const struct check *check = core_check(core, tally_worst(core, node->checks));
    return (check->is_opaque || (check->runs_on_node && core->rules >= RULES_EVIDENCE)) &&
           node_is_reached(node);
}

static bool asks_standbys(const struct core *core, const struct service *s)
{
    return s->active != NONE && core_member(core, s->active)->since_ms == core->at_ms &&
           needs_comparison(core, s->active);
}

/* Its node has failed for a while, and another one has only just recovered. */
static bool may_recover_too(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    const struct node *node = core_node_of(core, member);
    return core->rules >= RULES_EVIDENCE && s->active == member &&
           node->verdict == STATE_CRITICAL && node->since_ms < core->at_ms &&
           asks_standbys(core, s);
}

static void ask_standbys(const struct core *core, const struct service *s, struct effects *effects)
{
    int32_t own = may_recover_too(core, s->active) ? core_node_of(core, s->active)->checks : NONE;
    for (; own != NONE && effects->touched_count < EFFECTS_MAX / 2;
         own = core_check(core, own)->next)
        if (check_vote(core_check(core, own)) == STATE_CRITICAL)
            verdict_touch(effects, (uint32_t)own);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (i == s->active || effects->touched_count >= EFFECTS_MAX / 2)
            continue;
        verdict_ask(core, core_member(core, i)->checks, effects);
        verdict_ask(core, core_node_of(core, i)->checks, effects);
    }
}

static bool is_asked_as_standby(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    return s->active != member && asks_standbys(core, s);
}

void held_restarts_ask(const struct core *core, int32_t service, struct effects *effects)
{
    const struct tie *ties = core_service_more(core, core_service(core, service))->ties;
    if (asks_standbys(core, core_service(core, service)))
        ask_standbys(core, core_service(core, service), effects);
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++) {
        const struct service *s = core_service(core, ties[t].other);
        if (!asks(core, service, ties[t]))
            continue;
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
            if (core_is_active(core, i) && effects->touched_count < EFFECTS_MAX / 2)
                verdict_ask(core, core_member(core, i)->checks, effects);
    }
}

bool held_restarts_is_asked(const struct core *core, const struct check *check)
{
    bool has_failed = check_vote(check) == STATE_CRITICAL;
    int32_t member = check->scope == SCOPE_NODE ? core_node(core, check->target)->members : NONE;
    for (; member != NONE; member = core_member(core, member)->next_on_node)
        if (has_failed ? may_recover_too(core, member) : is_asked_as_standby(core, member))
            return true;
    if (check->scope != SCOPE_MEMBER || has_failed)
        return false;
    if (is_asked_as_standby(core, check->target))
        return true;
    int32_t service = core_member(core, check->target)->service;
    const struct service *s = core_service(core, service);
    for (int32_t i = 0; (s->is_needed || s->is_tied) && i < core_service_count(core); i++) {
        const struct tie *ties = core_service_more(core, core_service(core, i))->ties;
        for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++)
            if (ties[t].other == service && asks(core, i, ties[t]))
                return true;
    }
    return false;
}

static bool awaits_dependencies(const struct core *core, int32_t member, struct rule_trace *trace,
                                struct decision *d)
{
    const struct member *m = core_member(core, member);
    if (!has_dependency(core, m->service) || core->at_ms >= m->since_ms + DEPENDENCY_CHECK_MS ||
        !shared_cause_may_lack_backend(core, member))
        return false;
    rule_wake(d, m->since_ms + DEPENDENCY_CHECK_MS);
    rule_decide(d, trace, RULE_STALE,
                "it has failed on %s: checking the services that it needs first",
                core_node_of(core, member)->name);
    return true;
}

/* Another member whose checks have begun to fail, too, will be known to fail alike in a moment. */
static bool has_suspect_peer(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (core->rules < RULES_EVIDENCE || s->run != RUN_EVERYWHERE ||
        !shared_cause_may_lack_backend(core, member))
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *peer = core_member(core, i);
        for (int32_t c = peer->checks; c != NONE && peer->verdict <= STATE_WARNING;
             c = core_check(core, c)->next)
            for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
                const struct opinion *o = core_opinion(core, core_check(core, c), seat);
                if (check_has_power(core_check(core, c)) && o->attempts > 0 &&
                    o->suspect == STATE_CRITICAL)
                    return true;
            }
    }
    return false;
}

static bool awaits_standbys(const struct core *core, int32_t member, struct rule_trace *trace,
                            struct decision *d)
{
    const struct member *m = core_member(core, member);
    if (core->at_ms >= m->since_ms + DEPENDENCY_CHECK_MS ||
        (!needs_comparison(core, member) && !has_suspect_peer(core, member)))
        return false;
    rule_wake(d, m->since_ms + DEPENDENCY_CHECK_MS);
    rule_decide(d, trace, RULE_STALE, "it has failed on %s: checking the other members first",
                core_node_of(core, member)->name);
    return true;
}

bool held_restarts_include(const struct core *core, int32_t member, struct rule_trace *trace,
                           struct decision *d)
{
    const struct member *m = core_member(core, member);
    enum rule shared = shared_cause_of(core, m);
    if (shared != RULE_DEPENDENCY && awaits_standbys(core, member, trace, d))
        return true;
    /* A move to a member that is stopped is a restart in another place. */
    if (core_service(core, m->service)->run != RUN_ACTIVE && !decide_can_restart(core, member))
        return false;
    bool is_past = core->rules < RULES_EVIDENCE;
    if (shared != RULE_DEPENDENCY)
        return awaits_dependencies(core, member, trace, d) ||
               (shared == RULE_ALIKE &&
                (is_past ? past_holds_alike : awaits_peer)(core, member, trace, d));
    /* A dead process is started, because the dependency may only appear to be down. */
    if (is_past ? past_may_start_anyway(core, member, d) : shared_cause_is_refusing(core, member))
        return false;
    int32_t needed = shared_cause_find_dependency(core, member, m->since_ms);
    if (needed == NONE) /* The head of its group asks before shared_cause_review has run. */
        d->rule = RULE_WAITING;
    else
        rule_decide(d, trace, RULE_DEPENDENCY, "a restart on %s cannot help while %s is down",
                    core_node_of(core, member)->name, service_name(core_service(core, needed)));
    return true;
}
