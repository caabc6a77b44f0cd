/* Describing a finding: the failing check with its output, the last failed action, the next step.
 */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/diagnose_text.h"
#include "orchestrator/core/fit.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/replication.h"
#include "orchestrator/status/view/findings.h"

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

/* The log has the output with which the state changed. A disk goes on filling after that, so
 * measured values come from the latest result. */
static const char *write_output(const struct view *view, int32_t i, char text[LINE_SIZE])
{
    const struct check *check = core_check(view->core, i);
    const char *logged = core_check_more(view->core, check)->text;
    struct observed result;
    text_copy(text, LINE_SIZE,
              logged[0] == '\0' ? _(state_name((enum state)check->state)) : logged);
    if (diagnose_is_measured(logged) && view_result(view, i, &result) &&
        result.state == check->state && diagnose_is_measured(result.output))
        text_format_words(text, LINE_SIZE, "%.*s", (int)strcspn(result.output, "\n"),
                          result.output);
    return text;
}

/* "disk: / is 99% full" */
static const char *write_check(const struct view *view, int32_t i, char text[LINE_SIZE])
{
    char output[LINE_SIZE];
    text_format_words(text, LINE_SIZE, "%s: %s",
                      core_check_name(view->core, core_check(view->core, i)),
                      write_output(view, i, output));
    return text;
}

/* check: the one that the finding names; NONE. */
static const char *write_member(const struct view *view, int32_t member, int32_t check,
                                char text[LINE_SIZE])
{
    char own[TEXT_SIZE];
    bool is_node_down =
        core_node(view->core, core_member(view->core, member)->node)->state == STATE_CRITICAL;
    if (check != NONE && !is_node_down)
        return write_check(view, check, text);
    text_copy(text, LINE_SIZE, core_member_text(view->core, member, own));
    return text;
}

/* The core diagnoses an object by its first check that is not ok; the problem may name another. */
static void diagnose_named_check(const struct view *view, const struct finding *f,
                                 struct diagnosis *diagnosis)
{
    const struct check *check = f->check == NONE ? NULL : core_check(view->core, f->check);
    if (check != NULL && !check->failover && check->state != STATE_UNKNOWN && f->cause == NONE)
        core_diagnose_check(view->core, f->check, diagnosis);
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
    return m->state == STATE_OK ? NULL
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
    if (kind > DIAGNOSIS_HUNG) /* the diagnosis explains the failure of the command, too */
        return;
    problem->diagnosis.kind = kind == DIAGNOSIS_NONE ? DIAGNOSIS_UNKNOWN : kind;
    text_format(
        problem->diagnosis.next, sizeof(problem->diagnosis.next),
        _("fix what the failed command reports, and run it by hand; 'ephorctl why %s' shows "
          "what Ephor does next"),
        service_name(core_service(view->core, f->about.service)));
}

/* ---------------------------------------------------------------- one function for each kind */

/* "n1: http: connection refused" after the text so far. */
static void append_failing_member(const struct view *view, const struct finding *f,
                                  struct problem *problem)
{
    int32_t member = view_failing_member(view->core, f->about.service);
    char text[LINE_SIZE], line[LINE_SIZE];
    if (member == NONE || write_member(view, member, f->check, text)[0] == '\0')
        return;
    text_format_words(line, sizeof(line), "%s: %s",
                      view_node_name(view, core_member(view->core, member)->node), text);
    append(problem, line);
}

static void write_spread(const struct view *view, const struct service *s, const char *why,
                         struct problem *problem)
{
    int32_t working = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        working += core_member(view->core, i)->state <= STATE_WARNING;
    set_text(problem, "%d of %d members work", working, s->member_count);
    if (text_starts_with(why, problem->text)) /* the rule says so, too */
        set_text(problem, "%s", why);
    else
        set_text(problem, "%d of %d members work: %s", working, s->member_count, why);
}

static void write_service(const struct view *view, const struct finding *f, struct problem *problem)
{
    int32_t i = f->about.service;
    const struct service *s = core_service(view->core, i);
    char why[LINE_SIZE], nodes[LINE_SIZE], text[LINE_SIZE];
    const char *node = core_active_nodes(view->core, i, nodes);
    enum rule rule = view_service_rule(view, i, why);
    if (s->is_spread || node == NULL || s->phase != PHASE_STEADY) {
        if (s->is_spread)
            write_spread(view, s, why, problem);
        else if (node == NULL)
            set_text(problem, "has no active member: %s", why);
        else
            set_text(problem, "is being moved: %s", why);
        append_failing_member(view, f, problem);
    } else if (rule == RULE_NEWEST_DATA) {
        set_text(problem, "%s on %s, and no standby is promoted: %s", _(state_name(f->state)), node,
                 why);
        append_failing_member(view, f, problem);
    } else if (core_member(view->core, s->active)->state != STATE_OK) {
        set_text(problem, "%s on %s: %s", _(state_name(f->state)), node,
                 write_member(view, s->active, f->check, text));
        if (replication_is_urgent(view->core, i))
            append(problem, replication_problem(view->core, i, text));
    } else if (replication_problem(view->core, i, text) != NULL) {
        set_text(problem, "runs on %s; %s", node, text);
    } else if (fit_best(view->core, i, s->active) == NONE) {
        set_text(problem, "runs on %s; no other member is fit to take over", node);
    } else {
        set_text(problem, "runs on %s; some of its members or addresses have a problem", node);
    }
}

static void describe_service(const struct view *view, const struct finding *f,
                             struct problem *problem)
{
    int32_t i = f->about.service;
    char why[LINE_SIZE], flaps[TEXT_SIZE];
    if (view->loss.is_lost) {
        view_service_rule(view, i, why);
        set_text(problem, "%s", why);
        view_diagnose_service(view, i, &problem->diagnosis);
        return;
    }
    if (view_service_state(view, i) != STATE_OK) {
        write_service(view, f, problem);
        view_diagnose_service(view, i, &problem->diagnosis);
        diagnose_named_check(view, f, &problem->diagnosis);
        add_action(view, f, action_of_service(view, i), problem);
    }
    if (view_flaps(view, i, flaps)) /* one problem until it has settled, also while it is up */
        append(problem, flaps);
}

static void describe_member(const struct view *view, const struct finding *f,
                            struct problem *problem)
{
    enum state own = (enum state)core_member(view->core, f->about.member)->state;
    char text[LINE_SIZE];
    set_text(problem, "%s: %s", _(state_name(view_is_worse(f->state, own) ? f->state : own)),
             write_member(view, f->about.member, f->check, text));
    core_diagnose_member(view->core, f->about.member, &problem->diagnosis);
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
    set_text(problem, "no standby is ready: %s: %s",
             view_node_name(view, core_member(view->core, best)->node), reason);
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

static void describe_node(const struct view *view, const struct finding *f, struct problem *problem)
{
    char text[LINE_SIZE];
    if (f->check == NONE)
        set_text(problem, "its checks have no result yet");
    else
        set_text(problem, "%s", write_check(view, f->check, text));
    view_diagnose_node(view, f->about.node, &problem->diagnosis);
    diagnose_named_check(view, f, &problem->diagnosis);
}

static void describe_reach(const struct view *view, const struct finding *f,
                           struct problem *problem)
{
    const struct node *node = core_node(view->core, f->about.node);
    struct diagnosis *d = &problem->diagnosis;
    view_diagnose_reach(view, f->about.node, d);
    if (d->kind == DIAGNOSIS_SSH)
        set_text(problem, "unreachable over SSH %s", d->evidence);
    else if (node->reach == REACH_DOWN && node->members != NONE)
        set_text(problem, "unreachable over SSH: %s", node->reach_text);
    else
        set_text(problem, "%s", diagnosis_help(d->kind));
}

static void describe_check(const struct view *view, const struct finding *f,
                           struct problem *problem)
{
    char output[LINE_SIZE];
    core_diagnose_check(view->core, f->about.check, &problem->diagnosis);
    if (f->kind == FINDING_DISSENT)
        set_text(problem, "%s", diagnosis_help(problem->diagnosis.kind));
    else
        set_text(problem, "%s: %s",
                 _(state_name((enum state)core_check(view->core, f->check)->state)),
                 write_output(view, f->check, output));
}

void finding_describe(const struct view *view, const struct finding *f, struct problem *problem)
{
    static void (*const describe[])(const struct view *, const struct finding *,
                                    struct problem *) = {
        [FINDING_SERVICE] = describe_service, [FINDING_VIP] = describe_vip,
        [FINDING_NODE] = describe_node,       [FINDING_REACH] = describe_reach,
        [FINDING_UNREADY] = describe_unready, [FINDING_MEMBER] = describe_member,
        [FINDING_CHECK] = describe_check,     [FINDING_DISSENT] = describe_check};
    if (f->kind == FINDING_NOTE) {
        *problem = view->notes[f->note];
    } else {
        *problem = (struct problem){.state = f->state};
        finding_name(view, f, problem->object);
        problem->since_wall_ms = view_wall_ms(view, finding_since_ms(view, f));
        describe[f->kind](view, f, problem);
    }
    problem->finding = f;
}
