/* Under the released rules, members that fail alike take turns, and keep their last restart. */
#include "orchestrator/core/past/past.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/shared_cause.h"

struct restart_counts {
    uint32_t tried, left;
    int64_t refill_ms; /* when the budgets allow one more */
};

static void add_restarts(const struct core *core, const struct member *m,
                         struct restart_counts *sum)
{
    const struct service_settings *settings = service_settings(core_service(core, m->service));
    const struct member_more *more = core_member_more(core, m);
    uint32_t used = budget_used(&more->restarts, core->at_ms, settings->restart_window_ms);
    int64_t refill_ms =
        budget_next_ms(&more->restarts, core->at_ms, settings->restart_window_ms, used);
    sum->tried += more->tries;
    sum->left += used < settings->restart_budget ? settings->restart_budget - used : 0;
    if (refill_ms < sum->refill_ms)
        sum->refill_ms = refill_ms;
}

static struct restart_counts count_tests(const struct core *core, const struct service *s)
{
    struct restart_counts sum = {.refill_ms = NEVER_MS};
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (shared_cause_of(core, core_member(core, i)) == RULE_ALIKE)
            add_restarts(core, core_member(core, i), &sum);
    return sum;
}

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
    struct restart_counts tests = count_tests(core, s);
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

bool past_holds_alike(const struct core *core, int32_t member, struct rule_trace *trace,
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

/* A dead process is started, because the dependency may only appear to be down. If it keeps
 * exiting, its last restart is kept for the return of the dependency. */
bool past_may_start_anyway(const struct core *core, int32_t member, struct decision *d)
{
    const struct member *m = core_member(core, member);
    struct restart_counts own = {.refill_ms = NEVER_MS};
    if (!shared_cause_is_refusing(core, member))
        return false;
    add_restarts(core, m, &own);
    if (own.tried == 0 || own.left != 1 || own.refill_ms == NEVER_MS ||
        !decide_can_restart(core, member))
        return true;
    rule_wake(d, own.refill_ms);
    return false;
}

/* If the share has outlasted a restart, the pause grows with its age, and so doubles each time. */
int64_t past_next_partial_restart_ms(const struct core *core, const struct member *m, int32_t check)
{
    const struct budget *restarts = &core_member_more(core, m)->restarts;
    int64_t age_ms =
        restarts->at_ms[0] - core_check_more(core, core_check(core, check))->partial.since_ms;
    int64_t window_ms = service_settings(core_service(core, m->service))->restart_window_ms;
    return restarts->count == 0 || age_ms < 0 ? 0 : restarts->at_ms[0] + window_ms / 2 + age_ms;
}

/* A restart changes the symptom, too. One that keeps changing must not use up the budgets. */
void past_note_symptom(struct core *core, const struct opinion *old,
                       const struct opinion_change *change)
{
    const struct check *check = core_check(core, (int32_t)change->check);
    if (check->scope != SCOPE_MEMBER || !check_has_power(check) || old->state != STATE_CRITICAL ||
        change->state != STATE_CRITICAL || old->attempts > 0 || change->attempts > 0 ||
        old->cause == change->cause || old->cause == CAUSE_REFUSED ||
        change->cause == CAUSE_REFUSED)
        return;
    const struct member *m = core_member(core, check->target);
    const struct service *s = core_service(core, m->service);
    if (shared_cause_of(core, m) != RULE_ALIKE || ledger_is_busy(m))
        return;
    struct restart_counts tests = count_tests(core, s);
    if (tests.tried > 0 && tests.left > service_settings(s)->restart_budget)
        shared_cause_forget_tests(core, s);
}
