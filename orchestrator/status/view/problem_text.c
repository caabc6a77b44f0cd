/* Describing a finding: the failing check with its output, the last failed action, the next step.
 */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/bgp.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/diagnosis/diagnose_text.h"
#include "orchestrator/status/fleet/pool_problems.h"
#include "orchestrator/status/problems/course.h"
#include "orchestrator/status/view/lease_wait.h"
#include "orchestrator/status/view/policy_blame.h"
#include "orchestrator/status/view/problem_links.h"
#include "orchestrator/status/view/problem_partial.h"
#include "orchestrator/status/view/setup_warnings.h"
#include "orchestrator/status/view/stops.h"

#include <string.h>

__attribute__((format(printf, 2, 3))) static void set_text(struct problem *problem, const char *fmt,
                                                           ...)
{
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(problem->text, sizeof(problem->text), _(fmt), ap);
    va_end(ap);
}

static void append(struct problem *problem, const char *text)
{
    size_t used = strlen(problem->text);
    text_format_words(problem->text + used, sizeof(problem->text) - used, "%s%s",
                      used == 0 ? "" : "; ", text);
}

/* ---------------------------------------------------------------- checks */

static bool is_partial(const struct core *core, int32_t check)
{
    return partial_leads(core, core_check(core, check));
}

/* Many plugins begin with their state, which the problem already shows. */
static void drop_state_word(char text[LINE_SIZE])
{
    static const char *const words[] = {"WARNING: ", "WARNING - ", "CRITICAL: ", "CRITICAL - "};
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        size_t size = strlen(words[i]);
        if (text_starts_with(text, words[i]) && text[size] != '\0')
            memmove(text, text + size, strlen(text + size) + 1);
    }
}

/* The item that the log names is the news, so its clause comes first. If that was cut off, or
 * only another controller has seen it yet, the text stays as it is. */
static void write_latest(const struct check_more *more, const char *output, char text[LINE_SIZE])
{
    char start[TEXT_SIZE + 4];
    const char *end = output + strcspn(output, "\n");
    text_format(start, sizeof(start), "; %.*s ", (int)more->offender_size, more->text);
    bool is_first = more->offender_size == 0 || text_starts_with(output, start + 2);
    const char *at = is_first ? NULL : strstr(output, start);
    if (at != NULL && at < end) {
        const char *rest = at + 2 + strcspn(at + 2, ";\n");
        text_format_words(text, LINE_SIZE, "%.*s; %.*s%.*s", (int)(rest - at - 2), at + 2,
                          (int)(at - output), output, (int)(end - rest), rest);
    } else if (is_first) {
        text_format_words(text, LINE_SIZE, "%.*s", (int)(end - output), output);
    }
}

/* The log has the output with which the state changed. A disk goes on filling after that, so
 * measured values and the reports of other programs come from the latest result. */
const char *problem_write_output(const struct view *view, int32_t i, char text[LINE_SIZE])
{
    const struct check *check = core_check(view->core, i);
    const char *logged = core_check_more(view->core, check)->text;
    struct observed result;
    text_copy(text, LINE_SIZE,
              logged[0] == '\0' ? _(state_name((enum state)check->verdict)) : logged);
    if (view_result(view, i, &result) && result.state == check->verdict &&
        (result.is_passive || diagnose_is_measured(view->core, i)))
        write_latest(core_check_more(view->core, check), result.output, text);
    drop_state_word(text);
    return text;
}

/* "disk: / is 99% full" */
static const char *write_check(const struct view *view, int32_t i, char text[LINE_SIZE])
{
    char output[LINE_SIZE];
    if (is_partial(view->core, i))
        return problem_write_partial(view->core, i, text);
    const struct check *check = core_check(view->core, i);
    const char *name = core_check_name(view->core, check);
    /* A check that runs by itself gives its name to its node, which the problem names already. */
    bool is_named =
        check->scope == SCOPE_NODE && strcmp(name, core_node(view->core, check->target)->name) == 0;
    text_format_words(text, LINE_SIZE, "%s%s%s", is_named ? "" : name, is_named ? "" : ": ",
                      problem_write_output(view, i, output));
    return text;
}

/* "http fails on n1: status 500". check: the one that the finding names; NONE. node: NULL to leave
 * it out. */
static const char *write_member(const struct view *view, int32_t member, int32_t check,
                                const char *node, char text[LINE_SIZE])
{
    const struct core *core = view->core;
    const struct node *host = core_node(core, core_member(core, member)->node);
    char output[LINE_SIZE], place[2 * NAME_SIZE] = "";
    if (node != NULL)
        text_format(place, sizeof(place), _(" on %s"), node);
    if (host->verdict == STATE_CRITICAL && outage_is_open(&host->outage))
        text_format(text, LINE_SIZE, _("its node %s is down"), host->name);
    else if (host->verdict == STATE_CRITICAL)
        text_format(text, LINE_SIZE, _("its node %s is critical"), host->name);
    else if (check == NONE)
        text_format(text, LINE_SIZE, _("its checks have no result yet%s"), place);
    else if (is_partial(core, check))
        problem_write_partial(core, check, text);
    else if (core_check(core, check)->is_urgent) /* It neither fails nor only warns. */
        text_format_words(text, LINE_SIZE, "%s%s: %s",
                          core_check_name(core, core_check(core, check)), place,
                          problem_write_output(view, check, output));
    else
        text_format_words(text, LINE_SIZE,
                          view_check_fails(core, check)    ? _("%s fails%s: %s")
                          : view_check_serves(core, check) ? _("%s warns%s: %s")
                                                           : _("%s has no result%s: %s"),
                          core_check_name(core, core_check(core, check)), place,
                          problem_write_output(view, check, output));
    return text;
}

/* The core diagnoses an object by its first check that is not ok; the problem may name another. */
static void diagnose_named_check(const struct view *view, const struct finding *f,
                                 struct diagnosis *diagnosis)
{
    const struct check *check = f->is_of_check ? core_check(view->core, f->check) : NULL;
    if (check != NULL && !check_has_power(check) && check->verdict != STATE_UNKNOWN &&
        (f->cause == NONE || f->link == LINK_ALIKE))
        view_diagnose_check(view, f->check, diagnosis);
}

/* ---------------------------------------------------------------- failed actions */

/* The failure may have been what changed the state, and clocks of controllers differ. */
static int64_t since_wall_ms(const struct view *view, int64_t since_ms)
{
    enum { MARGIN_MS = 2000 };
    return view_wall_ms(view, since_ms) - MARGIN_MS;
}

static const struct failed_action *newer(const struct failed_action *a,
                                         const struct failed_action *b)
{
    return a == NULL || (b != NULL && b->wall_ms >= a->wall_ms) ? b : a;
}

/* Since the member is in its state; NULL. */
static const struct failed_action *action_of_member(const struct view *view, int32_t member)
{
    char name[ID_SIZE];
    const struct member *m = core_member(view->core, member);
    return m->verdict == STATE_OK ? NULL
                                  : failed_actions_find(&view->feed->failed_actions,
                                                        journal_member(view->core, member, name),
                                                        since_wall_ms(view, m->since_ms));
}

static const struct failed_action *action_of_service(const struct view *view, int32_t service)
{
    const struct service *s = core_service(view->core, service);
    const struct failed_action *found = failed_actions_find(
        &view->feed->failed_actions, service_name(s), since_wall_ms(view, s->state_since_ms));
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (s->active == NONE || core_is_active(view->core, i))
            found = newer(found, action_of_member(view, i));
    return found;
}

static void add_action(const struct view *view, const struct finding *f,
                       const struct failed_action *action, struct problem *problem)
{
    enum diagnosis_kind kind = problem->diagnosis.kind;
    if (action == NULL)
        return;
    text_copy(problem->failed_action, sizeof(problem->failed_action), action->text);
    if (strstr(problem->text, action->text) == NULL)
        append(problem, action->text);
    /* The diagnosis or a hint explains the failure of the command, too. */
    if (kind > DIAGNOSIS_HUNG ||
        (f->about.member != NONE && setup_hint_of_member(view->core, f->about.member)[0] != '\0'))
        return;
    problem->diagnosis.kind = kind == DIAGNOSIS_NONE ? DIAGNOSIS_UNKNOWN : kind;
    text_format(
        problem->diagnosis.next, sizeof(problem->diagnosis.next),
        _("fix what the failed command reports, and run it by hand; 'ephorctl why %s' shows "
          "what Ephor does next"),
        service_name(core_service(view->core, f->about.service)));
}

/* ---------------------------------------------------------------- one function for each kind */

/* Leaves out a member that only has a warning of its own. */
static void append_failing_member(const struct view *view, const struct finding *f,
                                  struct problem *problem)
{
    int32_t i = view_failing_member(view->core, f->about.service);
    const struct member *member = i == NONE ? NULL : core_member(view->core, i);
    char text[LINE_SIZE];
    if (member != NULL && (f->check != NONE || member->verdict != STATE_WARNING))
        append(problem, write_member(view, i, f->check, view_node_name(view, member->node), text));
}

static void append_lost_vip(const struct view *view, int32_t service, struct problem *problem)
{
    int32_t i = view_lost_vip(view->core, service);
    const struct vip *vip = i == NONE ? NULL : core_vip(view->core, i);
    char text[2 * LINE_SIZE], why[LINE_SIZE];
    if (vip == NULL || route_vip_fault(view->core, vip) != NULL)
        return;
    int32_t check = vip_is_unpublished(vip) ? NONE : view_main_check(view->core, vip->checks);
    if (view->core->at_ms >= vip_expiry_ms(view->core, vip))
        text_format_words(text, sizeof(text),
                          _("its address %s has expired, because %s is unreachable over SSH (%s)"),
                          vip->address, view_node_name(view, vip->holder),
                          core_node(view->core, vip->holder)->reach_text);
    else if (vip->phase == VIP_HELD && check != NONE && core_check(view->core, check)->asks_holder)
        /* This check keeps its newest text, which may be good again before the verdict is. */
        text_format_words(text, sizeof(text),
                          view_is_improving(view, check)    ? _("its address %s is recovering: %s")
                          : view_has_no_answer(view, check) ? _("its address %s is unreachable: %s")
                                                            : _("its address %s is unreliable: %s"),
                          vip->address, problem_write_output(view, check, why));
    else if (vip->phase == VIP_HELD && check != NONE)
        text_format_words(text, sizeof(text), _("%s fails for its address %s: %s"),
                          core_check_name(view->core, core_check(view->core, check)), vip->address,
                          problem_write_output(view, check, why));
    else
        text_format_words(text, sizeof(text), _("its address %s is not in place: %s"), vip->address,
                          core_vip_help(view->core, i, why));
    append(problem, text);
}

static void append_unannounced(const struct view *view, const struct service *s,
                               struct problem *problem)
{
    for (int32_t i = s->vips; i != NONE; i = core_vip(view->core, i)->next) {
        const struct vip *vip = core_vip(view->core, i);
        const char *fault = route_vip_fault(view->core, vip),
                   *doubt = bgp_vip_doubt(view->core, vip);
        char text[2 * LINE_SIZE];
        if (fault == NULL && doubt == NULL)
            continue;
        if (carrier_is_missing(view->core,
                               dependency_member_on(view->core, vip->service, vip->holder))) {
            text_format(text, sizeof(text), _("clients cannot reach it on %s: %s"),
                        view_node_name(view, vip->holder), fault);
            append(problem, text);
            return;
        }
        text_format(text, sizeof(text), _("%s does not announce %s: %s"),
                    view_node_name(view, vip->holder), vip->address, fault != NULL ? fault : doubt);
        append(problem, text);
        text_format(text, sizeof(text), _("if that is intended, set vips.%s.bgp = false"),
                    vip->name);
        append(problem, text);
        return;
    }
}

static void write_spread(const struct view *view, const struct service *s, enum rule rule,
                         const char *why, struct problem *problem)
{
    char text[LINE_SIZE];
    int32_t working = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        working += health_serves(health_of_member(view->core, i));
    text_format(text, sizeof(text), _("%d of %d members work"), working, s->member_count);
    if (pool_of(view->core, s)->is_pool)
        pool_describe(view->core, s, text);
    if (rule != RULE_HEALTHY) /* else the rule says so, too */
        append(problem, text);
    append(problem, why);
}

/* What makes it fail comes first, then what Ephor does about it. */
static void write_service(const struct view *view, const struct finding *f, struct problem *problem)
{
    int32_t i = f->about.service, member = view_failing_member(view->core, i);
    const struct service *s = core_service(view->core, i);
    char why[LINE_SIZE], nodes[LINE_SIZE], text[2 * LINE_SIZE];
    const char *node = core_active_nodes(view->core, i, nodes);
    enum rule rule = view_service_rule(view, i, why);
    if (view_service_fails(view->core, i) && (s->is_spread || s->active != NONE) &&
        (member == NONE || !view_member_fails(view->core, member)))
        append_lost_vip(view, i, problem);
    append_unannounced(view, s, problem);
    append_failing_member(view, f, problem);
    if (lease_wait_describe(view, i, text)) {
        append(problem, text);
    } else if (election_is_split(view->core, s)) {
        struct rivalry rivals = election_find_rivals(view->core, s);
        text_format(text, sizeof(text),
                    _("%s and %s both claim to be the primary: stop one of them"),
                    core_node_of(view->core, rivals.first)->name,
                    core_node_of(view->core, rivals.second)->name);
        append(problem, text);
    } else if (s->is_spread) {
        write_spread(view, s, rule, why, problem);
    } else if (rule == RULE_SITE_WAIT || rule == RULE_SITE_BUDGET || rule == RULE_PROBE_FIRST) {
        append(problem, why);
    } else if (core_rival_problem(view->core, i, text) != STATE_OK) {
        append(problem, text);
    } else if (node == NULL || ledger_is_moving(s) || rule == RULE_NEWEST_DATA) {
        text_format_words(text, sizeof(text),
                          node == NULL          ? _("it has no active member (%s)")
                          : ledger_is_moving(s) ? _("it is being moved (%s)")
                                                : _("no standby is promoted (%s)"),
                          why[0] != '\0' ? why : core_service_phase(view->core, i));
        append(problem, text);
    } else if (problem->text[0] != '\0') {
        if (replication_problem(view->core, i, text) != NULL)
            append(problem, text);
    } else if (replication_problem(view->core, i, text) != NULL) {
        set_text(problem, "runs on %s; %s", node, text);
    } else if (fit_best(view->core, i, s->active) == NONE && !election_is_followed(view->core, s)) {
        set_text(problem, "runs on %s; no other member is fit to take over", node);
    } else {
        set_text(problem, "runs on %s; some of its members or addresses have a problem", node);
    }
}

/* While it is up, only the journal knows which check keeps failing. The node may be NULL. */
static void append_last_failure(const struct view *view, int32_t service, const char *node,
                                struct problem *problem)
{
    char prefix[ID_SIZE], text[2 * LINE_SIZE];
    text_format(prefix, sizeof(prefix), "%s/%s%s", service_name(core_service(view->core, service)),
                node == NULL ? "" : node, node == NULL ? "" : "/");
    for (uint32_t i = lines_count(view->feed->lines); i > 0; i--) {
        const struct line *line = lines_at(view->feed->lines, i - 1);
        if (line->severity != SEVERITY_ERROR || strcmp(line->event, event_name(EVENT_CHECK)) != 0 ||
            !text_starts_with(line->object, prefix))
            continue;
        text_format_words(text, sizeof(text), _("%s was last %s"), line->object, line->text);
        append(problem, text);
        text_format(problem->diagnosis.next, sizeof(problem->diagnosis.next),
                    _("find out why it keeps failing; 'ephorctl journal %s' lists the failures"),
                    line->object);
        problem->diagnosis.kind = DIAGNOSIS_UNKNOWN;
        return;
    }
}

static void describe_service(const struct view *view, const struct finding *f,
                             struct problem *problem)
{
    int32_t i = f->about.service;
    char why[LINE_SIZE], flaps[TEXT_SIZE];
    if (stop_request_is_stuck(view->core, core_service(view->core, i))) {
        stops_describe_failure(view, i, problem);
        return;
    }
    if (view->loss.is_lost) {
        view_service_rule(view, i, why);
        set_text(problem, "%s", why);
        view_diagnose_service(view, i, &problem->diagnosis);
        return;
    }
    bool is_flapping = view_flaps(view, i, flaps);
    bool is_up = is_flapping && view_service_state(view, i) != STATE_CRITICAL;
    if (!is_up) {
        write_service(view, f, problem);
        view_diagnose_service(view, i, &problem->diagnosis);
        diagnose_named_check(view, f, &problem->diagnosis);
        add_action(view, f, action_of_service(view, i), problem);
        pool_problems_advise(view, i, &problem->diagnosis);
    }
    if (is_flapping && finding_impact(view, f) != IMPACT_DOWN)
        append(problem, flaps);
    if (is_up)
        append_last_failure(view, i, NULL, problem);
}

static void describe_member(const struct view *view, const struct finding *f,
                            struct problem *problem)
{
    char text[LINE_SIZE];
    set_text(problem, "%s", write_member(view, f->about.member, f->check, NULL, text));
    view_diagnose_member(view, f->about.member, &problem->diagnosis);
    diagnose_named_check(view, f, &problem->diagnosis);
    add_action(view, f, action_of_member(view, f->about.member), problem);
}

static void describe_unready(const struct view *view, const struct finding *f,
                             struct problem *problem)
{
    int32_t best =
        fit_best(view->core, f->about.service, core_service(view->core, f->about.service)->active);
    char reason[TEXT_SIZE];
    core_is_ready(view->core, best, reason);
    const char *node = view_node_name(view, core_member(view->core, best)->node);
    set_text(problem, "no standby is ready; on %s, %s", node, reason);
    if (view_first_flap_ms(view->core, best) != 0)
        append_last_failure(view, f->about.service, node, problem);
}

static void describe_vip(const struct view *view, const struct finding *f, struct problem *problem)
{
    const struct vip *vip = core_vip(view->core, f->about.vip);
    const char *node = view_node_name(view, vip->holder);
    char help[LINE_SIZE];
    set_text(problem, "%s is %s%s%s: %s", vip->address, _(vip_phase_name(vip->phase)),
             node == NULL ? "" : ", ", node == NULL ? "" : node,
             core_vip_help(view->core, f->about.vip, help));
    add_action(view, f,
               failed_actions_find(&view->feed->failed_actions, vip->name,
                                   since_wall_ms(view, vip->since_ms)),
               problem);
}

/* What shows that a node is down: its own check, its session, or the check of a member. */
static const char *write_silence(const struct view *view, const struct finding *f,
                                 char text[LINE_SIZE])
{
    const struct core *core = view->core;
    int32_t check = finding_silent_check(view, f);
    if (f->check == NONE && node_is_unreachable(core_node(core, f->about.node)))
        text_format_words(text, LINE_SIZE, "SSH: %s", core_node(core, f->about.node)->reach_text);
    else if (check != NONE)
        write_check(view, check, text);
    else
        text_copy(text, LINE_SIZE, _("its checks have no result yet"));
    return text;
}

static void describe_node(const struct view *view, const struct finding *f, struct problem *problem)
{
    char text[LINE_SIZE];
    view_diagnose_node(view, f->about.node, &problem->diagnosis);
    enum diagnosis_kind kind = problem->diagnosis.kind;
    bool is_down = view_is_down(view->core, f->about.node);
    problem->is_dead_node =
        is_down && f->cause == NONE &&
        (f->check == NONE || kind == DIAGNOSIS_DEAD || kind == DIAGNOSIS_PARENT);
    problem->is_predicate = problem->is_dead_node || (is_down && f->cause != NONE);
    /* A discovered node can also be listed below its service, which is no parent. */
    int32_t parent = f->cause == NONE ? NONE : view->findings[f->cause].about.node;
    if (is_down && parent != NONE && parent != f->about.node)
        set_text(problem, "is unreachable behind %s (%s)", view_node_name(view, parent),
                 write_silence(view, f, text));
    else if (problem->is_predicate)
        set_text(problem, "is down (%s)", write_silence(view, f, text));
    else if (f->check == NONE)
        set_text(problem, "its checks have no result yet");
    else
        set_text(problem, "%s", write_check(view, f->check, text));
    diagnose_named_check(view, f, &problem->diagnosis);
}

static void describe_repaired(const struct view *view, const struct finding *f,
                              struct problem *problem)
{
    (void)view;
    (void)f;
    set_text(problem, "works again; what failed with it is being checked again");
}

static void describe_reach(const struct view *view, const struct finding *f,
                           struct problem *problem)
{
    const struct node *node = core_node(view->core, f->about.node);
    struct diagnosis *d = &problem->diagnosis;
    view_diagnose_reach(view, f->about.node, d);
    if (f->state == STATE_CRITICAL && d->next[0] == '\0')
        text_copy(d->next, sizeof(d->next),
                  _("nothing on it is watched: try 'ssh' by hand, and look at its console if that "
                    "hangs"));
    if (d->kind == DIAGNOSIS_SSH)
        set_text(problem, "unreachable over SSH %s", d->evidence);
    else if (node_is_unreachable(node))
        set_text(problem, "unreachable over SSH: %s", node->reach_text);
    else
        set_text(problem, "%s", diagnosis_help(d->kind));
}

static void describe_check(const struct view *view, const struct finding *f,
                           struct problem *problem)
{
    char output[LINE_SIZE];
    view_diagnose_check(view, f->about.check, &problem->diagnosis);
    if (f->kind == FINDING_DISSENT)
        set_text(problem, "%s", diagnosis_help(problem->diagnosis.kind));
    else if (is_partial(view->core, f->check))
        set_text(problem, "%s",
                 partial_write_text(view->core, core_check(view->core, f->check), output));
    else
        set_text(problem, "%s", problem_write_output(view, f->check, output));
}

/* The figure follows an outage of the same check, and another warning follows the figure. */
static void append_share(const struct view *view, int32_t check, struct problem *problem)
{
    const struct core *core = view->core;
    const struct check_more *more =
        check == NONE ? NULL : core_check_more(core, core_check(core, check));
    char text[LINE_SIZE];
    if (more != NULL && more->failing_percent > 0 && !more->partial.is_raised)
        append(problem, is_partial(core, check) ? problem_write_output(view, check, text)
                                                : problem_write_partial(core, check, text));
}

static int64_t find_recorded_begin(const struct view *view, const struct finding *f)
{
    char key[ID_SIZE];
    const Ephor__ProblemRecord *record =
        problem_records_find(&view->feed->machine.problems, finding_key(view, f, key));
    return record == NULL || record->course->state == STATE_OK ? 0 : record->course->since_wall_ms;
}

void finding_describe(const struct view *view, const struct finding *f, struct problem *problem)
{
    static void (*const describe[])(const struct view *, const struct finding *,
                                    struct problem *) = {
        [FINDING_SERVICE] = describe_service,  [FINDING_VIP] = describe_vip,
        [FINDING_NODE] = describe_node,        [FINDING_REACH] = describe_reach,
        [FINDING_UNREADY] = describe_unready,  [FINDING_MEMBER] = describe_member,
        [FINDING_CHECK] = describe_check,      [FINDING_DISSENT] = describe_check,
        [FINDING_REPAIRED] = describe_repaired};
    if (f->kind == FINDING_NOTE) {
        *problem = view->notes[f->note];
    } else {
        *problem = (struct problem){.state = f->state};
        finding_name(view, f, problem->object);
        problem->since_wall_ms = view_wall_ms(view, finding_since_ms(view, f));
        describe[f->kind](view, f, problem);
        policy_blame_in_text(view, f->check, problem);
        if (!finding_flaps(view, f) && finding_impact(view, f) != IMPACT_DOWN)
            append_share(view, f->check, problem);
        links_advise_certificate(view, f, &problem->diagnosis);
    }
    problem->finding = f;
    if (problem->since_wall_ms == 0 || (f->down_ms == NEVER_MS && finding_flaps(view, f)))
        problem->since_wall_ms = find_recorded_begin(view, f);
}
