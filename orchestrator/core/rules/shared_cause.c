#include "orchestrator/core/rules/shared_cause.h"

#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/tally.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

/* A process that exits without its dependency is seen to do so within this time. */
enum { EXIT_MS = 5000 };

enum rule shared_cause_of(const struct core *core, const struct member *m)
{
    return (enum rule)core_member_more(core, m)->shared_cause;
}

/* Does it fail although it should run, and nothing is wrong with its node? */
static bool fails_by_itself(const struct core *core, int32_t i)
{
    const struct member *m = core_member(core, i);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    bool is_down = m->verdict == STATE_CRITICAL ||
                   (m->verdict == STATE_UNKNOWN && shared_cause_of(core, m) != RULE_NONE);
    return is_down && (s->run == RUN_EVERYWHERE || s->active == i) && node_is_reached(node) &&
           !health_node_condemns(core, i) && !node->in_maintenance && !shutdown_has_begun(node);
}

/* Returns the cause that most controllers report for its failed check. */
static enum cause symptom_of(const struct core *core, const struct member *m)
{
    int32_t check = tally_worst(core, m->checks);
    enum cause most = CAUSE_NONE;
    if (check == NONE)
        return most;
    struct check_views views = survey_views(core, check);
    for (enum cause cause = CAUSE_NONE; cause < CAUSE_COUNT; cause++)
        if (survey_count(views.by_cause[cause]) > survey_count(views.by_cause[most]))
            most = cause;
    return most;
}

/* A member that has crashed or is cut off needs no such explanation, and loses no time. */
bool shared_cause_may_lack_backend(const struct core *core, int32_t member)
{
    if (core->rules < RULES_HEALTH || !fails_by_itself(core, member))
        return false;
    enum cause symptom = symptom_of(core, core_member(core, member));
    return cause_is_answer(symptom) || symptom == CAUSE_HUNG;
}

static const char *failed_check_name(const struct core *core, const struct member *m)
{
    int32_t check = tally_worst(core, m->checks);
    return check == NONE ? "" : core_check_name(core, core_check(core, check));
}

/* A restart changes the symptom for a moment. */
static bool begin_alike(const struct core *core, const struct member *a, const struct member *b)
{
    if (core->at_ms >= a->since_ms + ALIKE_MS || core->at_ms >= b->since_ms + ALIKE_MS ||
        strcmp(failed_check_name(core, a), failed_check_name(core, b)) != 0)
        return false;
    enum cause symptom = symptom_of(core, a);
    return symptom != CAUSE_NONE &&
           (symptom == symptom_of(core, b) || ledger_is_busy(a) || ledger_is_busy(b));
}

static bool has_alike(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != member && fails_by_itself(core, i) &&
            (shared_cause_of(core, m) == RULE_ALIKE || begin_alike(core, m, core_member(core, i))))
            return true;
    return false;
}

/* The checks of a member that has served all along get some time to notice the same failure. */
static int64_t refuted_ms(const struct core *core, const struct member *m)
{
    const struct service *s = core_service(core, m->service);
    int64_t at_ms = NEVER_MS;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *peer = core_member(core, i);
        if (s->run != RUN_EVERYWHERE || peer->verdict > STATE_WARNING)
            continue;
        if (peer->since_ms > m->since_ms)
            return 0;
        at_ms = m->since_ms + RETURN_MS;
    }
    return at_ms;
}

/* A standby is not left alone for a service of its own group, which may be waiting for it. A member
 * that went on serving for a while has shown that it works without the other service. */
int32_t shared_cause_find_dependency(const struct core *core, int32_t member, int64_t failed_ms)
{
    int32_t service = core_member(core, member)->service;
    const struct service *s = core_service(core, service);
    const struct tie *ties = core_service_more(core, s)->ties;
    for (int t = 0; t < DEPENDENCIES_MAX && ties[t].kind != DEPENDENCY_NONE; t++)
        if (dependency_holds_actions(core, service, ties[t]) &&
            health_of_service(core, ties[t].other).serving == SERVING_NO &&
            failed_ms < core_service(core, ties[t].other)->state_since_ms + ALIKE_MS &&
            (s->active == member ||
             dependency_head(core, ties[t].other) != dependency_head(core, service)))
            return ties[t].other;
    return NONE;
}

bool shared_cause_is_unrelated(const struct core *core, int32_t service, struct tie tie,
                               int32_t check)
{
    const struct service *other = core_service(core, tie.other);
    if (check == NONE || other->verdict != STATE_CRITICAL ||
        !dependency_holds_actions(core, service, tie) ||
        !check_has_power(core_check(core, check)) ||
        check_vote(core_check(core, check)) != STATE_CRITICAL)
        return false;
    bool refuses = survey_views(core, check).by_cause[CAUSE_REFUSED] != 0;
    return onset_of_check(core, core_check(core, check)) >=
           onset_of_service(core, other) + (refuses ? EXIT_MS : ALIKE_MS);
}

static enum rule find_cause(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    if (!fails_by_itself(core, member) || core->at_ms >= refuted_ms(core, m))
        return RULE_NONE;
    if (shared_cause_find_dependency(core, member, m->since_ms) != NONE)
        return RULE_DEPENDENCY;
    return has_alike(core, member) ? RULE_ALIKE : RULE_NONE;
}

/* To see a hang again takes a timeout, and a restart has just cured the same hang elsewhere. */
static bool needs_same_cure(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    if (core->rules < RULES_EVIDENCE || !shared_cause_is_hanging(core, member))
        return false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->verdict <= STATE_WARNING &&
            ledger_instance_of(core, i)->restarted_ms >= m->since_ms)
            return true;
    return false;
}

/* Returns whether a cause has changed. */
static bool review_members(struct core *core, const struct service *s)
{
    bool can_act = s->can_restart || verdict_needs_reach(core, s);
    bool has_changed = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct member *m = core_member(core, i);
        enum rule before = shared_cause_of(core, m);
        enum rule shared = can_act ? find_cause(core, i) : RULE_NONE;
        if (shared == before)
            continue;
        core_change_member(core, m)->shared_cause = (uint8_t)shared;
        if (before != RULE_NONE && shared != RULE_DEPENDENCY && m->verdict == STATE_CRITICAL &&
            !(before == RULE_ALIKE && needs_same_cure(core, i)))
            evidence_expire(core, i);
        /* Its restarts were bound to fail until now, and earn it no pause. */
        if (core->rules >= RULES_EVIDENCE && before == RULE_DEPENDENCY && !ledger_is_busy(m))
            core_change_member(core, m)->tries = 0;
        if (s->is_tied)
            stale_tied(core);
        has_changed = true;
    }
    return has_changed;
}

/* The end of one member's cause may end that of an earlier member. The result must not depend on
 * how often a controller reviews the service. */
void shared_cause_review(struct core *core, const struct service *s)
{
    while (core->rules >= RULES_HEALTH && review_members(core, s))
        continue;
}

int64_t shared_cause_next_ms(const struct core *core, const struct service *s)
{
    int64_t next_ms = NEVER_MS;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member *m = core_member(core, i);
        if (shared_cause_of(core, m) != RULE_NONE && refuted_ms(core, m) < next_ms)
            next_ms = refuted_ms(core, m);
    }
    return next_ms;
}

/* ---------------------------------------------------------------- rule 40: one restart as a test
 */

bool shared_cause_is_hanging(const struct core *core, int32_t member)
{
    return symptom_of(core, core_member(core, member)) == CAUSE_HUNG;
}

bool shared_cause_is_wrong_answer(const struct core *core, int32_t member)
{
    return symptom_of(core, core_member(core, member)) == CAUSE_WRONG;
}

/* Where nothing listens, a restart interrupts no client and is the only cure. */
bool shared_cause_is_refusing(const struct core *core, int32_t member)
{
    return symptom_of(core, core_member(core, member)) == CAUSE_REFUSED;
}

/* A standby that refuses connections may still be starting. */
bool shared_cause_tests_on(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    return shared_cause_of(core, m) == RULE_ALIKE && s->active != NONE &&
           shared_cause_of(core, core_member(core, s->active)) == RULE_ALIKE &&
           service_settings(s)->restart_tries > 0 && !shared_cause_is_refusing(core, member);
}

/* The members may also recover without a restart. */
void shared_cause_forget_tests(struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (shared_cause_of(core, core_member(core, i)) != RULE_ALIKE)
            continue;
        core_change_member(core, core_member(core, i))->tries = 0;
        evidence_expire(core, i);
    }
    if (s->is_tied)
        stale_tied(core);
}

void shared_cause_note_recovery(struct core *core, int64_t failed_ms)
{
    for (int32_t i = NONE; (i = stale_next_alike(core, i + 1)) != NONE;) {
        const struct service *s = core_service(core, i);
        if (s->verdict == STATE_CRITICAL && s->state_since_ms < failed_ms + ALIKE_MS &&
            failed_ms < s->state_since_ms + ALIKE_MS)
            shared_cause_forget_tests(core, s);
    }
}
