#include "orchestrator/core/rules/restart_pace.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/shared_cause.h"

enum { FIRST_PAUSE_MS = 2000, START_PAUSE_MS = 30000, BEYOND_BUDGET_MS = 5000 };
enum { DOUBLINGS_MAX = 5, QUICK_MOVES_MAX = 4 };

static const struct service_settings *settings_of(const struct core *core, int32_t member)
{
    return service_settings(core_service(core, core_member(core, member)->service));
}

static uint32_t tries_of(const struct core *core, int32_t member)
{
    return core_member_more(core, core_member(core, member))->tries;
}

/* A server may also warm up behind its open port. Errors that it had before the restart, or shares,
 * are no sign of that, and neither is any fault once a start has had all of its time. */
static bool looks_like_start(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    return shared_cause_is_refusing(core, member) ||
           (tries_of(core, member) <= 2 && shared_cause_of(core, m) == RULE_NONE &&
            !shared_cause_is_hanging(core, member) &&
            !ledger_instance_of(core, member)->has_answered_wrongly);
}

int64_t restart_pace_spare_ms(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    int64_t grace_ms = service_settings(s)->restart_grace_ms;
    bool has_not_worked = tries_of(core, member) > 1 ||
                          m->since_ms <= ledger_instance_of(core, member)->restarted_ms ||
                          (s->run == RUN_ACTIVE && m->since_ms <= s->since_ms);
    if (core->rules < RULES_EVIDENCE || m->rule != RULE_RESTART_FIRST ||
        m->verdict != STATE_CRITICAL || !has_not_worked || !looks_like_start(core, member))
        return 0;
    bool is_default = (grace_ms == DEFAULT_GRACE_MS || grace_ms == AGENT_GRACE_MS) &&
                      (service_settings(s)->written_budgets & WRITTEN_GRACE) == 0;
    return is_default ? LONGEST_START_MS : 2 * grace_ms;
}

/* Returns when the node is asked again about a start that goes on, or 0. */
static int64_t next_look_ms(const struct core *core, int32_t member)
{
    const struct member_instance *instance = ledger_instance_of(core, member);
    return instance->is_starting && core_member(core, member)->since_ms <= instance->restarted_ms
               ? instance->restarted_ms + START_PAUSE_MS
               : 0;
}

static int64_t choose_pause_ms(uint32_t tries, bool has_failed)
{
    if (has_failed)
        return tries > DOUBLINGS_MAX ? OUTAGE_PAUSE_MS : (int64_t)FIRST_PAUSE_MS << (tries - 1);
    if (tries <= 2)
        return START_PAUSE_MS + (tries - 1) * START_PAUSE_MS / 2;
    int64_t long_ms = (int64_t)tries * START_PAUSE_MS;
    bool is_power_of_two = (tries & (tries - 1)) == 0;
    if (!is_power_of_two)
        return OUTAGE_PAUSE_MS;
    return long_ms < LONGEST_START_MS ? long_ms : LONGEST_START_MS;
}

/* The tries that come before a move have no pause, and a short window asks for short pauses. */
int64_t restart_pace_pause_ms(const struct service_settings *settings, uint32_t tries,
                              bool has_failed)
{
    if (tries == 0 || tries < settings->restart_tries)
        return 0;
    int64_t pause_ms = choose_pause_ms(tries, has_failed);
    /* Quick tries would spend a hard budget before the cause ends. */
    if (settings_limit_restarts(settings) && pause_ms < START_PAUSE_MS)
        pause_ms = START_PAUSE_MS;
    int64_t most_ms = (int64_t)tries * settings->restart_window_ms / 2;
    return pause_ms < most_ms ? pause_ms : most_ms;
}

/* A move has to get its turn after the grace, however long that is. */
static int64_t end_of_pause_ms(const struct core *core, int32_t member, bool can_move)
{
    const struct member_instance *instance = ledger_instance_of(core, member);
    const struct service_settings *settings = settings_of(core, member);
    uint32_t tries = tries_of(core, member);
    if (next_look_ms(core, member) != 0)
        return next_look_ms(core, member);
    if (tries == 0 || tries < settings->restart_tries || instance->restarted_ms == 0)
        return 0;
    if (can_move)
        return instance->restarted_ms + settings->restart_grace_ms + START_PAUSE_MS;
    /* A command that has failed was no slow start, so it brings no long pause nearer. */
    if (!instance->is_restart_failed && tries >= instance->failed_tries + settings->restart_tries)
        tries -= instance->failed_tries;
    return instance->restarted_ms +
           restart_pace_pause_ms(settings, tries, instance->is_restart_failed);
}

int64_t restart_pace_pause_end_ms(const struct core *core, int32_t member)
{
    return end_of_pause_ms(core, member, false);
}

static bool is_relapse(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct budget *falls = &core_member_more(core, m)->falls;
    int64_t restarted_ms = ledger_instance_of(core, member)->restarted_ms;
    return tries_of(core, member) == 0 && falls->count > 1 && falls->at_ms[1] <= restarted_ms &&
           m->since_ms < falls->at_ms[1] + OUTAGE_PAUSE_MS;
}

static int64_t affordable_ms(const struct core *core, int32_t member, bool can_move)
{
    const struct member *m = core_member(core, member);
    const struct service_settings *settings = settings_of(core, member);
    int64_t next_ms = budget_next_ms(&core_member_more(core, m)->restarts, core->at_ms,
                                     settings->restart_window_ms, settings->restart_budget);
    if (settings_limit_restarts(settings) || m->verdict != STATE_CRITICAL)
        return next_ms;
    int64_t due_ms = m->since_ms;
    if (can_move || !shared_cause_is_refusing(core, member))
        due_ms += BEYOND_BUDGET_MS;
    if (can_move && is_relapse(core, member))
        return due_ms;
    return due_ms < next_ms ? due_ms : next_ms;
}

const char *restart_pace_obstacle(const struct core *core, const struct rule_trace *trace,
                                  int32_t member, bool can_move, struct decision *d,
                                  char text[LINE_SIZE])
{
    const struct service_settings *settings = settings_of(core, member);
    int64_t budget_ms = affordable_ms(core, member, can_move);
    int64_t pause_ms = end_of_pause_ms(core, member, can_move);
    char wait[32];
    if (budget_ms == NEVER_MS)
        return _("the policy allows no restarts");
    if (budget_ms <= core->at_ms && pause_ms <= core->at_ms)
        return NULL;
    rule_wake(d, budget_ms > pause_ms ? budget_ms : pause_ms);
    if (budget_ms > pause_ms && can_move && is_relapse(core, member) &&
        !settings_limit_restarts(settings))
        return _("it has failed again soon after its last restart");
    if (budget_ms > pause_ms)
        text_format(text, LINE_SIZE,
                    _("all %u restarts of the period are used; the next one is possible in %s"),
                    settings->restart_budget, rule_time_left(core, trace, budget_ms, wait));
    else if (next_look_ms(core, member) != 0)
        text_format(text, LINE_SIZE, _("it is still starting; Ephor looks again in %s"),
                    rule_time_left(core, trace, pause_ms, wait));
    else
        text_format(text, LINE_SIZE, _("try %u has not helped; the next one is in %s"),
                    tries_of(core, member), rule_time_left(core, trace, pause_ms, wait));
    return text;
}

bool restart_pace_is_early(const struct core *core, int32_t member)
{
    return core_service(core, core_member(core, member)->service)->can_restart &&
           tries_of(core, member) < settings_of(core, member)->restart_budget &&
           restart_pace_pause_end_ms(core, member) > core->at_ms;
}

/* Every member has been critical since before these moves, so none of them has helped. */
static uint32_t count_futile_moves(const struct core *core, const struct service *s)
{
    const struct budget *moves = &core_service_more(core, s)->moves;
    int64_t down_ms = core->at_ms - service_settings(s)->moves_window_ms + 1;
    uint32_t count = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_member(core, i)->since_ms > down_ms)
            down_ms = core_member(core, i)->since_ms;
    while (count < moves->count && moves->at_ms[count] >= down_ms)
        count++;
    return count;
}

/* Did these moves begin after a restart whose command had succeeded, but which did not help? */
static bool was_restarted_first(const struct core *core, const struct service *s, uint32_t moves)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct member_instance *instance = ledger_instance_of(core, i);
        if (instance->restarted_ms >= core_member(core, i)->since_ms &&
            instance->restarted_ms <= core_service_more(core, s)->moves.at_ms[moves - 1] &&
            instance->restarted_ms != 0 && !instance->is_restart_failed)
            return true;
    }
    return false;
}

int64_t restart_pace_start_end_ms(const struct core *core, int32_t member)
{
    const struct service *s = core_service(core, core_member(core, member)->service);
    if (core->rules < RULES_EVIDENCE || s->run != RUN_ACTIVE || ledger_has_failed_stop(s) ||
        !node_is_reached(core_node_of(core, member)))
        return 0;
    if (next_look_ms(core, member) > core->at_ms)
        return next_look_ms(core, member);
    uint32_t futile = count_futile_moves(core, s);
    uint32_t tried = futile + (futile > 0 && was_restarted_first(core, s, futile));
    if (tried < (uint32_t)s->member_count && futile < QUICK_MOVES_MAX)
        return 0;
    const int64_t *moved_ms = core_service_more(core, s)->moves.at_ms;
    int64_t fewer_ms = moved_ms[futile - 1] + service_settings(s)->moves_window_ms;
    int64_t end_ms = moved_ms[0] + choose_pause_ms(futile > 1 ? futile - 1 : 1, false);
    return end_ms < fewer_ms ? end_ms : fewer_ms;
}
