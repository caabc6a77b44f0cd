#include "orchestrator/core/rules/held_restarts.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/verdicts/verdict.h"

/* The checks of a dependency that has crashed fail within this time, with the default timing. */
enum { DEPENDENCY_CHECK_MS = 3000 };

/* ---------------------------------------------------------------- rule 40: whose turn is it? */

/* With the default window, the pauses are 20, 40, 80 and then 150 seconds. */
static int64_t test_pause_ms(const struct service *s, uint32_t tried)
{
    int64_t window_ms = service_settings(s)->restart_window_ms;
    return tried > 3 ? window_ms / 4 : (window_ms << tried) / 60;
}

/* Some causes leave the members in need of a restart when they end, so the test is repeated. The
 * last restart of the budgets is kept for a sign that the cause has ended. */
static bool awaits_test(const struct core *core, const struct service *s, bool refuses,
                        struct rule_trace *trace, struct decision *d)
{
    struct restart_counts tests = shared_cause_count_tests(core, s);
    int64_t pause_ms =
        refuses ? service_settings(s)->restart_window_ms / 20 : test_pause_ms(s, tests.tried);
    int64_t next_ms = core->at_ms;
    const char *tested = NULL;
    char wait[32];
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        const struct member_more *more = core_member_more(core, m);
        int64_t again_ms = more->restarts.at_ms[0] + pause_ms;
        if (more->shared_cause != RULE_ALIKE)
            continue;
        if (ledger_is_busy(m)) {
            rule_decide(d, trace, RULE_ALIKE,
                        "several members fail alike: the restart on %s has to help first",
                        core_node_of(core, i)->name);
            return true;
        }
        if (!refuses && tests.left == 1 && tests.refill_ms != NEVER_MS &&
            tests.refill_ms > again_ms)
            again_ms = tests.refill_ms;
        if (more->tries > 0 && again_ms > next_ms) {
            next_ms = again_ms;
            tested = core_node_of(core, i)->name;
        }
    }
    if (tested == NULL)
        return false;
    rule_wake(d, next_ms);
    rule_decide(d, trace, RULE_ALIKE,
                "several members fail alike, and the restart on %s did not help: look for a common "
                "cause; the next restart is in %s",
                tested, rule_time_left(core, trace, next_ms, wait));
    return true;
}

/* The standbys take turns, and an active member follows when their budgets are spent. */
static uint64_t turn_of(const struct core *core, int32_t member)
{
    return (uint64_t)core_is_active(core, member) << 32 |
           core_member_more(core, core_member(core, member))->tries;
}

static bool holds_alike(const struct core *core, int32_t member, struct rule_trace *trace,
                        struct decision *d)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    bool refuses = shared_cause_is_refusing(core, member);
    if (refuses && core_member_more(core, m)->tries < service_settings(s)->restart_tries)
        return false;
    if (awaits_test(core, s, refuses, trace, d))
        return true;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *peer = core_member(core, i);
        if (shared_cause_of(core, peer) != RULE_ALIKE || peer->verdict != STATE_CRITICAL ||
            turn_of(core, i) >= turn_of(core, member) || !decide_can_restart(core, i) ||
            (refuses && !shared_cause_is_refusing(core, i)))
            continue;
        rule_decide(d, trace, RULE_ALIKE, "several members fail alike: %s is restarted first",
                    core_node_of(core, i)->name);
        return true;
    }
    return false;
}

/* ---------------------------------------------------------------- rule 41: which failed first? */

static bool has_just_failed(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->since_ms == core->at_ms && shared_cause_may_lack_backend(core, i))
            return true;
    return false;
}

/* Returns the next dependency from the tie `*at` on, or NONE. */
static int32_t next_dependency(const struct core *core, int32_t service, int *at)
{
    const struct tie *ties = core_service_more(core, core_service(core, service))->ties;
    while (*at < DEPENDENCIES_MAX && ties[*at].kind != DEPENDENCY_NONE)
        if (dependency_holds_actions(core, service, ties[(*at)++]))
            return ties[*at - 1].other;
    return NONE;
}

void held_restarts_ask(const struct core *core, int32_t service, struct effects *effects)
{
    int32_t needed;
    for (int at = 0; (needed = next_dependency(core, service, &at)) != NONE;) {
        const struct service *s = core_service(core, needed);
        if (!has_just_failed(core, core_service(core, service)))
            return;
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
            if (core_is_active(core, i) && effects->touched_count < EFFECTS_MAX / 2)
                verdict_ask(core, core_member(core, i)->checks, effects);
    }
}

bool held_restarts_is_asked(const struct core *core, const struct check *check)
{
    if (check->scope != SCOPE_MEMBER || check_vote(check) == STATE_CRITICAL)
        return false;
    int32_t service = core_member(core, check->target)->service, needed;
    for (int32_t i = 0; core_service(core, service)->is_needed && i < core_service_count(core); i++)
        for (int at = 0; (needed = next_dependency(core, i, &at)) != NONE;)
            if (needed == service && has_just_failed(core, core_service(core, i)))
                return true;
    return false;
}

static bool awaits_dependencies(const struct core *core, int32_t member, struct rule_trace *trace,
                                struct decision *d)
{
    const struct member *m = core_member(core, member);
    int at = 0;
    if (next_dependency(core, m->service, &at) == NONE ||
        core->at_ms >= m->since_ms + DEPENDENCY_CHECK_MS ||
        !shared_cause_may_lack_backend(core, member))
        return false;
    rule_wake(d, m->since_ms + DEPENDENCY_CHECK_MS);
    rule_decide(d, trace, RULE_STALE,
                "it has failed on %s: checking the services that it needs first",
                core_node_of(core, member)->name);
    return true;
}

/* A dead process is started, because the dependency may only appear to be down. If it keeps
 * exiting, its last restart is kept for the return of the dependency. */
static bool may_start_anyway(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    struct restart_counts own = {.refill_ms = NEVER_MS};
    if (!shared_cause_is_refusing(core, member))
        return false;
    shared_cause_add_restarts(core, m, &own);
    if (own.tried == 0 || own.left != 1 || own.refill_ms == NEVER_MS ||
        !decide_can_restart(core, member))
        return true;
    rule_wake(d, own.refill_ms);
    return false;
}

bool held_restarts_include(const struct core *core, int32_t member, struct rule_trace *trace,
                           struct decision *d)
{
    const struct member *m = core_member(core, member);
    enum rule shared = shared_cause_of(core, m);
    /* A move to a member that is stopped is a restart in another place. */
    if (core_service(core, m->service)->run != RUN_ACTIVE && !decide_can_restart(core, member))
        return false;
    if (shared != RULE_DEPENDENCY)
        return awaits_dependencies(core, member, trace, d) ||
               (shared == RULE_ALIKE && holds_alike(core, member, trace, d));
    if (may_start_anyway(core, member, d))
        return false;
    int32_t needed = shared_cause_find_dependency(core, member, m->since_ms);
    if (needed == NONE) /* The head of its group asks before shared_cause_review has run. */
        d->rule = RULE_WAITING;
    else
        rule_decide(d, trace, RULE_DEPENDENCY, "a restart on %s cannot help while %s is down",
                    core_node_of(core, member)->name, service_name(core_service(core, needed)));
    return true;
}
