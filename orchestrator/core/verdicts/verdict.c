/* The verdict of a check is what its controllers and observers agree on (agreement.h). A node has
 * the worst of its checks. A member is CRITICAL if one of its checks with `failover` is, or if its
 * node condemns it (health.h). Other checks can make at most a WARNING, and those of a VIP never
 * count for a member (rules/address_check.h). */
#include "orchestrator/core/verdicts/verdict.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/shared_cause.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/agreement.h"
#include "orchestrator/core/verdicts/check_news.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/probation.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/core/verdicts/tally.h"

#include <string.h>

void verdict_touch(struct effects *effects, uint32_t check)
{
    for (uint32_t i = 0; i < effects->touched_count; i++)
        if (effects->touched[i] == check)
            return;
    if (effects->touched_count == EFFECTS_MAX)
        effects->touched_all = true;
    else
        effects->touched[effects->touched_count++] = check;
}

void verdict_ask(const struct core *core, int32_t first, struct effects *effects)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        verdict_touch(effects, (uint32_t)i);
}

static enum severity severity_of(enum state state)
{
    return state == STATE_CRITICAL ? SEVERITY_ERROR
           : state == STATE_OK     ? SEVERITY_INFO
                                   : SEVERITY_WARNING;
}

/* Another one looks in its place: what it thought gets old. */
static void forget_replaced(struct core *core, int32_t i)
{
    struct assignment assignment;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (core_opinion(core, core_check(core, i), seat)->is_known &&
            !core_runs_check(core, i, seat, &assignment))
            *core_change_opinion(core, core_check(core, i), seat) = (struct opinion){0};
}

/* Returns the diagnosis that follows a verdict other than OK, such as " (node down)". */
static const char *word_of(const struct core *core, enum event subject, int32_t i, enum state state,
                           const struct effects *effects, char word[NAME_SIZE])
{
    word[0] = '\0';
    if (state == STATE_OK || effects == NULL || effects->is_muted || effects->diagnoser == NULL)
        return word;
    enum diagnosis_kind kind = effects->diagnoser->classify(core, subject, i);
    if (kind > DIAGNOSIS_UNKNOWN)
        text_format(word, NAME_SIZE, " (%s)", diagnosis_label(kind));
    return word;
}

/* Returns whether it is another one than before. */
static bool work_out(struct core *core, int32_t i)
{
    struct check *check = core_check(core, i);
    bool is_known, is_urgent = false;
    enum state state = agreement_judge(core, i, &is_known, &is_urgent);
    bool is_changed = state != check_vote(check) || is_known != check->is_known;
    check->is_known = is_known;
    check->is_urgent = is_urgent;
    check->verdict = (uint8_t)(is_urgent ? STATE_CRITICAL : state);
    return is_changed;
}

/* The checks of a member mostly fail and recover together. There is always room for the verdicts
 * that change. */
static void ask_siblings(const struct core *core, const struct check *check,
                         struct effects *effects)
{
    int32_t i = check->scope == SCOPE_MEMBER ? core_member(core, check->target)->checks : NONE;
    for (; i != NONE && effects->touched_count < EFFECTS_MAX / 2; i = core_check(core, i)->next)
        verdict_touch(effects, (uint32_t)i);
}

/* Single checks show whether an instance runs since a boot, whatever its verdict is. */
static void note_sign_of_life(struct core *core, const struct check *check)
{
    const struct member *m = core_member(core, check->target);
    if (core_service(core, m->service)->is_tied &&
        (ledger_instance_of(core, check->target)->booted_ms != 0 ||
         (check->is_monitor && !m->has_worked)))
        stale_tied(core);
}

static void refresh_check(struct core *core, int32_t i, struct effects *effects)
{
    struct check *check = core_check(core, i);
    uint8_t before = check->verdict;
    bool was_urgent = check->is_urgent;
    bool has_share = partial_lower(core, check);
    if (check->vantage == VANTAGE_NUMBER)
        forget_replaced(core, i);
    /* The answers that a doubt needs depend on the verdict, so a new verdict is judged again. */
    for (int round = 0; work_out(core, i) && round < 2; round++)
        continue;
    if (has_share) {
        partial_raise(core, i, agreement_needed(core, i));
        if (partial_has_begun(core, check)) /* Its peers are to be measured. */
            verdict_touch(effects, (uint32_t)i);
    }
    if (distribution_is_quiet(core, check))
        forget_replaced(core, i);
    check_news_note_verdict(core, i);
    if (check->verdict != before || check->is_urgent != was_urgent)
        onset_note_check(core, check, (enum state)before, was_urgent);
    if (check->is_secondary != election_judge_check(core, i)) {
        check->is_secondary = !check->is_secondary;
        check->since_ms = core->at_ms;
    }
    if (check->verdict != before || check->is_urgent != was_urgent) {
        verdict_touch(effects, (uint32_t)i);
        check->since_ms = core->at_ms;
        if (check->scope == SCOPE_MEMBER && core->rules >= RULES_PLANNER)
            note_sign_of_life(core, check);
        if (before == STATE_CRITICAL || check->verdict == STATE_CRITICAL ||
            (check->told == STATE_CRITICAL && check->is_known)) /* It recovered during a restart. */
            ask_siblings(core, check, effects);
    }
}

static void report_check(struct core *core, int32_t i, const char *answer, struct effects *effects)
{
    struct check *check = core_check(core, i);
    enum state state = check->is_secondary ? STATE_OK : (enum state)check->verdict;
    const char *text = core_check_more(core, check)->text;
    char word[NAME_SIZE];
    if (!check->is_known || state == check->told)
        return;
    if (state == STATE_OK && answer != NULL)
        text = answer;
    bool is_expected = state != STATE_OK && site_excuses_check(core, check);
    if (is_expected)
        text = "as expected, because the address is unused";
    journal_add(effects, is_expected ? SEVERITY_INFO : severity_of(state), EVENT_CHECK,
                core_check_id(core, check), "%s (was %s)%s%s%s", state_name(state),
                state_name((enum state)check->told), text[0] ? ": " : "", text,
                word_of(core, EVENT_CHECK, i, state, effects, word));
    check->told = (uint8_t)state;
}

static void report_node(struct core *core, int32_t i, struct effects *effects)
{
    struct node *node = core_node(core, i);
    enum state state = (enum state)node->verdict;
    char word[NAME_SIZE];
    /* A restart takes the results of a silent node, which does not make it well. */
    bool is_masked = core->rules >= RULES_EVIDENCE && node->is_silent && state == STATE_OK;
    if (state == node->told || is_masked || !tally_checks(core, node->checks).is_known)
        return;
    journal_add(effects, severity_of(state), EVENT_NODE, node->name, "is %s (was %s)%s",
                state_name(state), state_name((enum state)node->told),
                word_of(core, EVENT_NODE, i, state, effects, word));
    node->told = (uint8_t)state;
}

static void refresh_members_of(struct core *core, int32_t node, struct effects *effects);

void verdict_refresh_silence(struct core *core, int32_t i, struct effects *effects)
{
    struct node *node = core_node(core, i);
    if (core->rules < RULES_HEALTH || health_judge_silence(core, i) == node->is_silent ||
        !core_is_gathered(core, NULL, NULL))
        return;
    core->silent_nodes -= node->is_silent;
    node->is_silent = !node->is_silent;
    core->silent_nodes += node->is_silent;
    if (!node->is_silent)
        mass_failure_note_return(core, i);
    core_mark_to_diagnose(core, node);
    stale_node(core, i);
    stale_behind(core, i);
    core->is_fence_stale |= core->rules >= RULES_PLANNER;
    if (core->rules >= RULES_EVIDENCE && !node->is_silent && node->verdict == STATE_OK)
        report_node(core, i, effects); /* The silence has held this back. */
    if (core->rules >= RULES_EVIDENCE && core->critical_nodes > 0)
        refresh_members_of(core, i, effects);
}

static bool refresh_node(struct core *core, int32_t i, struct effects *effects)
{
    struct node *node = core_node(core, i);
    struct tally tally = tally_checks(core, node->checks);
    bool is_changed = tally.state != node->verdict;
    if (core->rules < RULES_EVIDENCE)
        verdict_refresh_silence(core, i, effects);
    if (is_changed) {
        if (node->verdict == STATE_CRITICAL) {
            evidence_expire_node(core, i, true);
            if (tally.state != STATE_UNKNOWN)
                shared_cause_note_recovery(core, node->since_ms);
            mass_failure_note_return(core, i);
        }
        core->critical_nodes -= node->verdict == STATE_CRITICAL;
        core->critical_nodes += tally.state == STATE_CRITICAL;
        onset_note_node(core, node, tally.state);
        node->verdict = (uint8_t)tally.state;
        node->since_ms = core->at_ms;
        stale_node(core, i);
        stale_behind(core, i);
    }
    verdict_refresh_silence(core, i, effects);
    report_node(core, i, effects);
    return is_changed;
}

/* A failure counts where the member should work, and is neither moved nor in maintenance. A verdict
 * that was UNKNOWN for a while, as when a controller is paused, is still the same failure. */
static void note_fall(struct core *core, int32_t i, enum state before)
{
    struct member *member = core_member(core, i);
    const struct service *s = core_service(core, member->service);
    bool is_needed = s->run == RUN_EVERYWHERE || s->active == i;
    if (core->rules >= RULES_RESTRAINT) {
        is_needed &= !member->was_down && !core_node(core, member->node)->in_maintenance &&
                     !shutdown_has_begun(core_node(core, member->node));
        member->was_down = before == STATE_CRITICAL && member->verdict == STATE_UNKNOWN;
    }
    if (s->is_clone && core->rules >= RULES_PLANNER) /* What was not started has not failed. */
        is_needed &= member->has_worked;
    if (member->verdict == STATE_CRITICAL && is_needed && !ledger_is_moving(s) &&
        !ledger_is_busy(member))
        budget_spend(&core_change_member(core, member)->falls, core->at_ms);
}

/* The check that explains the state of a member. NULL: its node does, or nothing is wrong. */
static const struct check *find_deciding_check(const struct core *core, const struct member *member)
{
    struct tally tally = tally_checks(core, member->checks);
    bool is_node_down = health_node_condemns(core, (int32_t)(member - core_member(core, 0)));
    if (tally.worst == NONE || (is_node_down && tally.state != STATE_CRITICAL))
        return NULL;
    return core_check(core, tally.worst);
}

const char *core_member_text(const struct core *core, int32_t i, char text[TEXT_SIZE])
{
    const struct node *node = core_node(core, core_member(core, i)->node);
    const struct check *check = find_deciding_check(core, core_member(core, i));
    text[0] = '\0';
    if (check != NULL)
        text_format(text, TEXT_SIZE, "%s: %s", core_check_name(core, check),
                    check->is_known ? core_check_more(core, check)->text : _("not checked yet"));
    else if (health_node_condemns(core, i) && tally_worst(core, node->checks) != NONE &&
             health_serves(health_of_node(core, core_member(core, i)->node)))
        text_format(text, TEXT_SIZE, _("check %s of node %s fails"),
                    core_check_name(core, core_check(core, tally_worst(core, node->checks))),
                    node->name);
    else if (health_node_condemns(core, i))
        text_format(text, TEXT_SIZE, _("node %s is down"), node->name);
    return text;
}

/* The failure of a standby does not affect clients, so it is no error and begins no incident. */
static enum severity severity_of_member(const struct core *core, int32_t i)
{
    const struct member *member = core_member(core, i);
    const struct service *s = core_service(core, member->service);
    bool is_standby =
        (s->is_spread ? s->vips != NONE : s->active != NONE) && !core_is_active(core, i);
    if (election_is_secondary(core, i) && s->active != i)
        return SEVERITY_INFO;
    return core->rules >= RULES_STANDBY_WARNING && is_standby && member->verdict == STATE_CRITICAL
               ? SEVERITY_WARNING
               : severity_of((enum state)member->verdict);
}

const char *verdict_explain_member(const struct core *core, int32_t i, char text[TEXT_SIZE])
{
    const struct member *member = core_member(core, i);
    const char *node = core_node(core, member->node)->name;
    const struct check *check = find_deciding_check(core, member);
    if (check == NULL) {
        if (core_member_text(core, i, text)[0] == '\0')
            text_format(text, TEXT_SIZE, _("its state on %s is %s"), node,
                        _(state_name((enum state)member->verdict)));
        return text;
    }
    const char *output = core_check_more(core, check)->text;
    if (check->is_known)
        text_format_words(text, TEXT_SIZE, _("check %s is %s on %s%s%s"),
                          core_check_name(core, check), _(state_name((enum state)check->verdict)),
                          node, output[0] == '\0' ? "" : ": ", output);
    else
        text_format_words(text, TEXT_SIZE, _("check %s has no result on %s yet"),
                          core_check_name(core, check), node);
    return text;
}

static void report_member(const struct core *core, int32_t i, struct effects *effects)
{
    const struct member *member = core_member(core, i);
    enum state state = (enum state)member->verdict;
    char name[ID_SIZE], word[NAME_SIZE], text[TEXT_SIZE];
    const char *link = core_member_text(core, i, text)[0] == '\0'  ? ""
                       : find_deciding_check(core, member) == NULL ? " because "
                                                                   : " according to check ";
    journal_add(effects, severity_of_member(core, i), EVENT_MEMBER, journal_member(core, i, name),
                "is %s (was %s)%s%s%s", state_name(state), state_name(member->told), link, text,
                word_of(core, EVENT_MEMBER, i, state, effects, word));
}

void verdict_note_run(struct core *core, int32_t i, bool has_failed)
{
    struct member *member = core_member(core, i);
    int64_t failed_ms = has_failed ? core->at_ms : 0;
    if (core->rules >= RULES_EVIDENCE && service_has_start(core_service(core, member->service)) &&
        member->checks != NONE && ledger_instance_of(core, i)->failed_ms != failed_ms)
        core_change_member(core, member)->instance.failed_ms = failed_ms;
}

static void refresh_member(struct core *core, int32_t i, struct effects *effects)
{
    struct member *member = core_member(core, i);
    const struct service *s = core_service(core, member->service);
    struct tally tally = tally_checks(core, member->checks);
    enum state state = health_node_condemns(core, i) ? STATE_CRITICAL : tally.state;
    if (state != member->verdict || member->is_known != tally.is_known)
        stale_service(core, member->service);
    member->is_known = tally.is_known;
    if (state != member->verdict) {
        int64_t fall_ms = mass_failure_fall_ms(core, i);
        enum state before = (enum state)member->verdict;
        onset_note_member(core, member, state);
        member->verdict = (uint8_t)state;
        member->since_ms = core->at_ms;
        core->is_fence_stale |= s->is_tied && core->rules >= RULES_PLANNER;
        mass_failure_changed(core, i, fall_ms);
        note_fall(core, i, before);
        if (state <= STATE_WARNING ||
            (tally.state == STATE_CRITICAL && s->active == i && !ledger_is_moving(s)))
            verdict_note_run(core, i, state == STATE_CRITICAL);
    }
    if (tally.is_known && state != member->told) {
        report_member(core, i, effects);
        member->told = (uint8_t)state;
    }
}

/* The first and the last good place of a service decide about its members on failing nodes. */
void verdict_refresh_member(struct core *core, int32_t member, struct effects *effects)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    bool was_down = core_member(core, member)->verdict == STATE_CRITICAL;
    refresh_member(core, member, effects);
    /* One entry can bring several places back, so none of them looks like the first. */
    bool is_back = was_down && core_member(core, member)->verdict != STATE_CRITICAL;
    if (core->rules < RULES_EVIDENCE || core->critical_nodes == 0 ||
        (!is_back && health_count_places(core, s, 2) > 1))
        return;
    stale_service(core, core_member(core, member)->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_node_of(core, i)->verdict == STATE_CRITICAL)
            refresh_member(core, i, effects);
}

static void refresh_members_of(struct core *core, int32_t node, struct effects *effects)
{
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        verdict_refresh_member(core, i, effects);
}

/* ---------------------------------------------------------------- the whole */

static void refresh_target(struct core *core, const struct check *check, struct effects *effects)
{
    if (check->scope == SCOPE_VIP) {
        stale_service(core, core_vip(core, check->target)->service);
    } else if (check->scope == SCOPE_MEMBER) {
        verdict_refresh_silence(core, survey_node(core, check), effects);
        int32_t service = core_member(core, check->target)->service;
        /* Any check may be a sign of life, or show that a secondary no longer works. */
        if (core->rules >= RULES_EVIDENCE || core_node_of(core, check->target)->is_silent ||
            election_is_followed(core, core_service(core, service)))
            stale_service(core, service);
        verdict_refresh_member(core, check->target, effects);
    } else if (refresh_node(core, check->target, effects)) {
        refresh_members_of(core, check->target, effects);
    } else if (core->rules >= RULES_EVIDENCE &&
               core_node(core, check->target)->verdict == STATE_CRITICAL) {
        stale_node(core, check->target); /* Why it fails decides whether its members may serve. */
    }
}

void verdict_on_opinion(struct core *core, int32_t check, struct effects *effects)
{
    bool was_quiet = core_check(core, check)->is_quiet;
    if (core_is_gathered(core, NULL, NULL))
        refresh_check(core, check, effects);
    survey_check(core, check);
    /* Health also follows the answers, which change even while the verdicts have to stay. */
    if (core->rules >= RULES_EVIDENCE && !core_is_gathered(core, NULL, NULL) &&
        core_check(core, check)->scope != SCOPE_VIP)
        stale_node(core, survey_node(core, core_check(core, check)));
    if (core_check(core, check)->is_quiet != was_quiet) /* checkers start or stop running it */
        verdict_touch(effects, (uint32_t)check);
}

void verdict_report(struct core *core, int32_t check, const char *answer, struct effects *effects)
{
    if (!core_is_gathered(core, NULL, NULL))
        return;
    report_check(core, check, answer, effects);
    if (probation_review(core, check, effects)) {
        const struct member *m = core_member(core, core_check(core, check)->target);
        const struct service *s = core_service(core, m->service);
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
            refresh_member(core, i, effects);
    }
    refresh_target(core, core_check(core, check), effects);
}

/* Until rule 20 is satisfied every verdict stays as it was: it would be that of a few. */
void verdict_refresh(struct core *core, struct effects *effects)
{
    bool is_gathered = core_is_gathered(core, NULL, NULL);
    for (int32_t i = 0; i < core_check_count(core) && core->is_stale && is_gathered; i++)
        refresh_check(core, i, effects);
    if (core->is_stale)
        survey_refresh(core);
    effects->controller_list_changed |= core->is_stale && core->rules >= RULES_SAFE;
    if (core->is_stale && is_gathered) {
        for (int32_t i = 0; i < core_check_count(core); i++) {
            report_check(core, i, NULL, effects);
            probation_review(core, i, effects);
        }
        for (int32_t i = 0; i < core_node_count(core); i++)
            refresh_node(core, i, effects);
        /* Whether a failing node condemns a member depends on the later members, too. */
        int rounds = core->rules >= RULES_EVIDENCE && core->critical_nodes > 0 ? 2 : 1;
        for (int32_t i = 0; i < rounds * core_member_count(core); i++)
            refresh_member(core, i % core_member_count(core), effects);
    }
    mass_failure_refresh(core);
}

void verdict_forget(struct core *core, uint32_t controller)
{
    core->controllers[controller - 1].forgotten_index = core->index;
    for (int32_t i = 0; i < core_check_count(core); i++)
        if (core_opinion(core, core_check(core, i), controller)->is_known)
            *core_change_opinion(core, core_check(core, i), controller) = (struct opinion){0};
}

/* Each of these outages may be shorter than the delay of a receiver, although together they cost
 * clients a large share of their requests. */
static uint32_t count_quick_falls(const struct budget *falls, const struct service *s,
                                  int64_t at_ms)
{
    int64_t gap_ms = service_settings(s)->flaps_window_ms / FLAPS_QUICK_DIVISOR;
    uint32_t count = 0;
    while (count < falls->count && at_ms - falls->at_ms[count] < gap_ms)
        at_ms = falls->at_ms[count++];
    bool is_series =
        count > service_settings(s)->flaps_max / 2 && falls->at_ms[0] - at_ms >= gap_ms / 2;
    return is_series ? count : 0;
}

uint32_t verdict_flaps(const struct core *core, const struct service *s, int64_t at_ms)
{
    if (s->active == NONE || service_settings(s)->flaps_max == 0)
        return 0;
    return verdict_count_flaps(core, s,
                               &core_member_more(core, core_member(core, s->active))->falls, at_ms);
}

uint32_t verdict_count_flaps(const struct core *core, const struct service *s,
                             const struct budget *falls, int64_t at_ms)
{
    uint32_t count = falls->count == 0 ? 0
                                       : budget_used(falls, falls->at_ms[0],
                                                     (int64_t)service_settings(s)->flaps_window_ms);
    bool is_settled =
        count > 0 && at_ms - falls->at_ms[0] >= service_settings(s)->flaps_window_ms / 2;
    if (count >= service_settings(s)->flaps_max)
        return is_settled ? 0 : count;
    return core->rules >= RULES_HEALTH ? count_quick_falls(falls, s, at_ms) : 0;
}
