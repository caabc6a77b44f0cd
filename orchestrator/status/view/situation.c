/* The situation says in sentences what clients experience, and then what Ephor did. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/status/view/findings.h"
#include "orchestrator/status/view/leaderless.h"

#include <string.h>

/* ---------------------------------------------------------------- what clients experience */

/* The worst comes first. An empty service is scaled to zero or stopped on request, which is neither
 * up nor a failure. */
enum experience {
    IS_DOWN,
    IS_TWICE,
    IS_CONTESTED,
    IS_UNRELIABLE,
    FAILS_CHECK,
    IS_UNCERTAIN,
    IS_UP,
    IS_EMPTY
};

__attribute__((format(printf, 2, 3))) static void add_sentence(struct situation *to,
                                                               const char *fmt, ...)
{
    char sentence[LINE_SIZE];
    size_t used = strlen(to->text);
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(sentence, sizeof(sentence), fmt, ap);
    va_end(ap);
    text_format_words(to->text + used, sizeof(to->text) - used, "%s%s", used > 0 ? " " : "",
                      sentence);
}

static bool has_failing_check(const struct core *core, int32_t first)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next)
        if (view_check_fails(core, i) && !election_excuses_check(core, core_check(core, i)))
            return true;
    return false;
}

static bool has_working_member(const struct core *core, const struct service *s)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if ((s->is_spread || i == s->active) && health_serves(health_of_member(core, i)) &&
            !has_failing_check(core, core_member(core, i)->checks))
            return true;
    return false;
}

/* A warning also stands for an open move, and for a failing check that may not cause one. */
static enum experience judge_warning(const struct view *view, const struct service *s)
{
    const struct core *core = view->core;
    if (ledger_is_moving(s) || election_is_split(core, s))
        return IS_UNCERTAIN;
    for (int32_t i = s->vips; i != NONE && !s->is_observed; i = core_vip(core, i)->next)
        if (!view_vip_is_in_place(view, core_vip(core, i)) ||
            bgp_vip_doubt(core, core_vip(core, i)) != NULL)
            return IS_UNCERTAIN;
    return has_working_member(core, s) ? IS_UP : FAILS_CHECK;
}

int32_t view_find_conflict(const struct view *view, int32_t service)
{
    const struct core *core = view->core;
    const struct service *s = core_service(core, service);
    int32_t found = NONE;
    if (view->loss.is_lost || s->is_spread || ledger_is_moving(s) || election_is_split(core, s) ||
        !has_working_member(core, s))
        return NONE;
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (vip->phase != VIP_HELD || vip_is_missing(core, vip) ||
            core->at_ms >= vip_expiry_ms(core, vip) || route_vip_fault(core, vip) != NULL)
            return NONE;
        for (int32_t c = vip->checks; c != NONE; c = core_check(core, c)->next) {
            struct diagnosis diagnosis;
            if (core_check(core, c)->verdict != STATE_CRITICAL)
                continue;
            diagnose_check(core, c, &diagnosis);
            if (diagnosis.kind != DIAGNOSIS_TAKEN)
                return NONE;
            found = found == NONE ? c : found;
        }
    }
    return found;
}

static enum experience judge_service(const struct view *view, int32_t i)
{
    const struct service *s = core_service(view->core, i);
    enum state state = view_service_state(view, i);
    char flaps[TEXT_SIZE];
    if (stop_request_excuses(view->core, s))
        return IS_EMPTY;
    if (health_of_service(view->core, i).is_twice)
        return IS_TWICE;
    if (state == STATE_CRITICAL)
        return view_find_conflict(view, i) == NONE ? IS_DOWN : IS_CONTESTED;
    if (state == STATE_UNKNOWN)
        return IS_UNCERTAIN;
    if (view->loss.is_lost)
        return IS_UP;
    if (view_flaps(view, i, flaps))
        return IS_UNRELIABLE;
    if (state == STATE_OK)
        return !s->is_spread || has_working_member(view->core, s) ? IS_UP : IS_EMPTY;
    return health_of_service(view->core, i).serving == SERVING_PARTLY ? IS_UNRELIABLE
                                                                      : judge_warning(view, s);
}

/* Verdicts stay as they were while no controller can check. */
static bool are_verdicts_current(const struct view *view)
{
    char name[ID_SIZE], why[ERR_TEXT_SIZE];
    if (!view_is_ready(view->feed, why))
        return false;
    for (uint32_t i = 0; i < view->own_total; i++)
        if (view->findings[i].state == STATE_CRITICAL ||
            strcmp(finding_name(view, &view->findings[i], name), "checker") == 0)
            return false;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (survey_counts(view->core, seat))
            return true;
    return false;
}

/* A controller without a leader cannot know whether the others have moved the service. */
static void describe_one(const struct view *view, int32_t service, enum experience experience,
                         struct situation *to)
{
    const struct core *core = view->core;
    const struct service *s = core_service(core, service);
    if (experience == IS_UP && !view->loss.is_lost && !s->is_spread && s->active != NONE)
        add_sentence(to, _("%s is up on %s."), service_name(s),
                     core_node_of(core, s->active)->name);
    else
        add_sentence(to,
                     experience == IS_DOWN         ? _("%s is down.")
                     : experience == IS_TWICE      ? _("%s is active twice.")
                     : experience == IS_CONTESTED  ? _("%s may be unreachable.")
                     : experience == IS_UNRELIABLE ? _("%s fails at times.")
                     : experience == FAILS_CHECK   ? _("%s fails a check.")
                     : experience == IS_UNCERTAIN  ? _("It is not known whether %s works.")
                                                   : _("%s is up."),
                     service_name(s));
}

static void describe_many(uint32_t count, uint32_t total, enum experience experience,
                          struct situation *to)
{
    add_sentence(to,
                 experience == IS_DOWN         ? _("%u of %u services are down.")
                 : experience == IS_TWICE      ? _("%u of %u services are active twice.")
                 : experience == IS_CONTESTED  ? _("%u of %u services may be unreachable.")
                 : experience == IS_UNRELIABLE ? _("%u of %u services fail at times.")
                 : experience == FAILS_CHECK   ? _("%u of %u services fail a check.")
                 : experience == IS_UNCERTAIN  ? _("The state of %u of %u services is not known.")
                                               : _("%u of %u services are up."),
                 count, total);
}

struct client_impact {
    enum experience worst;
    uint32_t count, total; /* So many of the services have the worst experience. */
    int32_t service;       /* This is one of them. */
};

/* Judges all services if is_concerned is NULL. */
static struct client_impact judge_services(const struct view *view, const bool *is_concerned)
{
    struct client_impact impact = {.worst = IS_UP, .service = NONE};
    for (int32_t i = 0; i < core_service_count(view->core); i++) {
        if (is_concerned != NULL && !is_concerned[i])
            continue;
        enum experience experience = judge_service(view, i);
        impact.total++;
        if (experience > impact.worst)
            continue;
        impact.count = experience == impact.worst ? impact.count + 1 : 1;
        impact.worst = experience;
        impact.service = i;
    }
    return impact;
}

static void describe_impact(const struct view *view, struct client_impact impact,
                            struct situation *to)
{
    if (impact.count > 1)
        describe_many(impact.count, impact.total, impact.worst, to);
    else if (impact.count == 1)
        describe_one(view, impact.service, impact.worst, to);
}

void view_describe_impact(const struct view *view, const bool *is_concerned, char text[LINE_SIZE])
{
    struct situation situation = {.text = ""};
    if (are_verdicts_current(view))
        describe_impact(view, judge_services(view, is_concerned), &situation);
    text_copy(text, LINE_SIZE, situation.text);
}

/* ---------------------------------------------------------------- what Ephor did */

static bool has_failed_restart(const struct problem *problem)
{
    return text_starts_with(problem->failed_action, "restart: failed");
}

static void describe_restarts(const struct core *core, const struct service *s,
                              struct situation *to)
{
    const struct budget *restarts = &core_member_more(core, core_member(core, s->active))->restarts;
    uint32_t count = budget_used(restarts, core->at_ms, service_settings(s)->restart_window_ms);
    if (count > 1)
        add_sentence(to, _("Ephor has restarted it %u times on %s."), count,
                     core_node_of(core, s->active)->name);
}

/* Continues a sentence about a service that is not up. */
static void describe_action(const struct view *view, int32_t i, enum experience experience,
                            struct situation *to)
{
    const struct core *core = view->core;
    const struct service *s = core_service(core, i);
    if (experience == IS_CONTESTED)
        add_sentence(
            to, _("Another machine answers for its address %s."),
            core_vip(core, core_check(core, view_find_conflict(view, i))->target)->address);
    if (s->is_observed || s->is_spread)
        return;
    struct ledger_goal goal = ledger_goal(s);
    if (experience == IS_DOWN && (s->rule == RULE_NEWEST_DATA || data_hold_applies(core, i))) {
        add_sentence(to, _("Ephor waits, because data could be lost."));
    } else if (goal.progress != GOAL_SETTLED && goal.member != NONE) {
        add_sentence(to,
                     goal.origin == NONE || goal.origin == goal.member
                         ? _("Ephor is starting it on %s.")
                         : _("Ephor is moving it to %s."),
                     core_node_of(core, goal.member)->name);
    } else if (experience == IS_UNRELIABLE && s->active != NONE) {
        describe_restarts(core, s, to);
    } else if (experience == IS_DOWN && s->active != NONE) {
        const char *node = core_node_of(core, s->active)->name;
        enum command_kind running = ledger_running(core_member(core, s->active));
        if (running == COMMAND_RESTART || running == COMMAND_CONFIRM)
            add_sentence(to, _("Ephor is restarting it on %s."), node);
        else if (core->is_paused)
            add_sentence(to, _("It stays on %s, because automatic actions are paused."), node);
        else if (s->member_count > 1 && fit_best(core, i, s->active) == NONE)
            add_sentence(to, _("No other node can take over from %s."), node);
    }
}

static bool is_failed_member(const struct view *view, const struct finding *f)
{
    return f->kind == FINDING_MEMBER && view_member_fails(view->core, f->about.member);
}

static bool is_unreliable_member(const struct view *view, const struct finding *f)
{
    return f->kind == FINDING_MEMBER &&
           health_of_member(view->core, f->about.member).serving == SERVING_PARTLY;
}

static bool is_unreachable_node(const struct view *view, const struct finding *f)
{
    return f->kind == FINDING_REACH && node_is_unreachable(core_node(view->core, f->about.node));
}

/* A problem that began after a planned move, or after its node had returned, did not cause it. */
static bool had_other_cause(const struct view *view, const struct move *move,
                            const struct problem *problem)
{
    int64_t back_ms = core_node(view->core, problem->finding->about.node)->outage.back_ms;
    return move->wall_ms < problem->since_wall_ms &&
           (cause_has(move->cause, MOVE_IS_ROUTINE) ||
            (back_ms != 0 && view_wall_ms(view, back_ms) > move->wall_ms));
}

/* Returns a service other than `except` that is up after it has left this failed node or member, or
 * NONE. */
static int32_t find_moved(const struct view *view, const struct problem *problem, int32_t except)
{
    enum { MARGIN_MS = 60000 }; /* A slow check may date the problem later than the move. */
    const struct moves *moves = &view->feed->machine.moves;
    const struct finding *f = problem->finding;
    bool is_of_node = problem->is_dead_node || is_unreachable_node(view, f);
    if (!is_of_node && !is_failed_member(view, f) && !is_unreliable_member(view, f))
        return NONE;
    for (uint32_t k = moves->count;
         k-- > 0 && moves->list[k].wall_ms >= problem->since_wall_ms - MARGIN_MS;) {
        const struct move *move = &moves->list[k];
        if (strcmp(move->from, view_node_name(view, f->about.node)) != 0 ||
            had_other_cause(view, move, problem))
            continue;
        int32_t i = core_find_service(view->core, move->service);
        if (i == NONE || i == except || (!is_of_node && i != f->about.service))
            continue;
        const struct service *s = core_service(view->core, i);
        bool has_no_place = s->is_clone && s->has_users && s->vips == NONE && !s->can_promote;
        if (!s->is_spread && !has_no_place && s->active != NONE &&
            judge_service(view, i) == IS_UP &&
            strcmp(move->to, core_node_of(view->core, s->active)->name) == 0)
            return i;
    }
    return NONE;
}

static void describe_move(const struct view *view, const struct problem *problem, int32_t service,
                          struct situation *to)
{
    const char *from = view_node_name(view, problem->finding->about.node);
    describe_one(view, service, IS_UP, to);
    if (is_unreachable_node(view, problem->finding))
        add_sentence(to, _("It moved from %s, which is unreachable over SSH."), from);
    else if (is_unreliable_member(view, problem->finding))
        add_sentence(to, _("It moved from %s, where some requests fail."), from);
    else if (!problem->is_dead_node)
        add_sentence(to,
                     has_failed_restart(problem)
                         ? _("It moved from %s, where it could not be restarted.")
                         : _("It moved from %s, where it does not work."),
                     from);
    else if (find_moved(view, problem, service) == NONE)
        add_sentence(to, _("It moved from %s, which is down."), from);
    else
        add_sentence(to, _("It moved with other services from %s, which is down."), from);
}

/* Returns false unless a check of a node or member states the problem. */
static bool describe_check(const struct view *view, const struct finding *f, struct situation *to)
{
    const struct core *core = view->core;
    if (f->check == NONE || f->kind == FINDING_NOTE || f->kind == FINDING_DISSENT ||
        f->speaks_for_members)
        return false;
    const struct check *check = core_check(core, f->check);
    bool is_outage = f->kind == FINDING_SERVICE && view_check_fails(core, f->check);
    if ((check->scope != SCOPE_NODE && check->scope != SCOPE_MEMBER) ||
        (f->kind == FINDING_SERVICE && !f->is_of_check && !is_outage))
        return false;
    const char *name = core_check_name(core, check),
               *node = view_node_name(view, survey_node(core, check));
    char subject[LINE_SIZE], output[LINE_SIZE], quote[WORST_SIZE];
    if (check->scope == SCOPE_NODE && strcmp(name, node) == 0) /* It runs by itself. */
        text_copy(subject, sizeof(subject), name);
    else if (check->scope == SCOPE_NODE)
        text_format(subject, sizeof(subject), _("The check %s on %s"), name, node);
    else
        text_format(subject, sizeof(subject), _("The check %s of %s on %s"), name,
                    service_name(core_service(core, core_member(core, check->target)->service)),
                    node);
    text_copy_words(quote, sizeof(quote), problem_write_output(view, f->check, output));
    if (partial_leads(core, check))
        add_sentence(to, _("%s fails at times."), subject);
    else
        add_sentence(to, _("%s reports \"%s\"."), subject, quote);
    return true;
}

/* The output of a failed command is left to the list of problems. */
static void describe_problem(const struct view *view, const struct problem *problem,
                             struct situation *to)
{
    const struct finding *f = problem->finding;
    const struct service *s =
        is_failed_member(view, f) ? core_service(view->core, f->about.service) : NULL;
    const char *action = problem->failed_action[0] == '\0' ? NULL : strstr(problem->text, "; ");
    char worst[WORST_SIZE], flaw[LINE_SIZE];
    if (problem->is_dead_node)
        add_sentence(to, _("The node %s is down."), problem->object);
    else if (s != NULL && !s->is_spread)
        add_sentence(to, _("The standby of %s on %s does not work."), service_name(s),
                     view_node_name(view, f->about.node));
    else if (is_unreachable_node(view, f))
        add_sentence(to, _("The node %s is unreachable over SSH."), problem->object);
    else if (f->kind == FINDING_UNREADY)
        add_sentence(to, _("No standby of %s is ready."),
                     service_name(core_service(view->core, f->about.service)));
    else if (f->kind == FINDING_SERVICE && f->check == NONE &&
             replication_problem(view->core, f->about.service, flaw) != NULL)
        add_sentence(to, _("The replication of %s needs attention."), problem->object);
    else if (!describe_check(view, f, to))
        add_sentence(to, "%s",
                     headline_write_problem(problem,
                                            action == NULL ? strlen(problem->text)
                                                           : (size_t)(action - problem->text),
                                            worst));
}

static void describe_with_leader(const struct view *view, struct situation *to)
{
    const struct problem *first = &view->problems[0];
    struct client_impact impact = judge_services(view, NULL);
    bool is_explained = view->new_count == 0;
    int32_t moved = is_explained ? NONE : find_moved(view, first, NONE);
    if (impact.worst != IS_UP || moved == NONE)
        describe_impact(view, impact, to);
    if (impact.count == 1 && impact.worst != IS_UP) {
        describe_action(view, impact.service, impact.worst, to);
        is_explained |= first->finding->about.service == impact.service ||
                        (first->finding->kind == FINDING_NOTE && impact.worst == IS_DOWN &&
                         data_hold_applies(view->core, impact.service));
    }
    if (moved != NONE)
        describe_move(view, first, moved, to);
    else if (!is_explained)
        describe_problem(view, first, to);
}

static void describe_without_leader(const struct view *view, struct situation *to)
{
    describe_impact(view, judge_services(view, NULL), to);
    add_sentence(to,
                 view->loss.is_repaired ? _("%s, so Ephor cannot move services.")
                                        : _("%s, so Ephor cannot restart or move services."),
                 quorum_loss_is_short(&view->loss) ? _("There is no quorum")
                                                   : _("No controller leads"));
}

void view_describe_situation(const struct view *view, struct situation *situation)
{
    situation->text[0] = situation->counts[0] = '\0';
    if (view->problem_count == 0 || view->core == NULL)
        return;
    if (view->loss.is_lost)
        describe_without_leader(view, situation);
    else if (are_verdicts_current(view))
        describe_with_leader(view, situation);
    if (situation->text[0] != '\0')
        headline_write_counts(view, situation->counts);
}
