/* An operator's failover, with its refusals. */
#include "orchestrator/core/rules/requests.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/data_choice.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/life_cycle.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/promotion.h"
#include "orchestrator/core/replication/scores.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/core/state/stale.h"

/* The member to which an operator's failover goes, or NONE with the refusal in `reply`. */
static int32_t failover_target(const struct core *core, int32_t service, const char *node_name,
                               char reply[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    char reason[TEXT_SIZE];
    if (node_name[0] == '\0') {
        int32_t best = fit_best(core, service, s->active);
        if (best == NONE)
            text_format(reply, LINE_SIZE,
                        "no other member of %s is fit; 'ephorctl why %s' shows the reasons",
                        service_name(s), service_name(s));
        return best;
    }
    int32_t i = dependency_member_on(core, service, core_find_node(core, node_name));
    if (i == NONE)
        text_format(reply, LINE_SIZE, "%s has no member on a node '%s'", service_name(s),
                    node_name);
    else if (i == s->active)
        text_format(reply, LINE_SIZE, "%s is already active on %s", service_name(s), node_name);
    else if (!core_is_fit(core, i, reason))
        text_format(reply, LINE_SIZE, "%s is not fit, because %s", node_name, reason);
    else
        return i;
    return NONE;
}

/* ONE-PRIMARY: only a person's declaration replaces the stop. Without one, a stop that has failed
 * is tried again, and a move that cannot even try it is refused. */
static bool lacks_declaration(const struct core *core, int32_t service, const struct fact *f,
                              char reply[LINE_SIZE])
{
    const char *node = decide_skippable_stop(core, service);
    const char *name = service_name(core_service(core, service));
    if (core->rules < RULES_DECLARED_STOP || f->request.is_stopped || node == NULL ||
        !decide_is_stuck(core, service))
        return false;
    text_format(reply, LINE_SIZE,
                "%s may still run on %s, which is unreachable: stop it there, then run 'ephorctl "
                "switchover %s --stopped'",
                name, node, name);
    return true;
}

static bool is_held(const struct core *core, const struct fact *f, int32_t target,
                    char reply[LINE_SIZE])
{
    struct decision d = {.wake_ms = NEVER_MS};
    bool waits = life_cycle_of(core)->holds_request(core, f, target, &d);
    if (waits)
        text_copy(reply, LINE_SIZE, d.text);
    return waits;
}

/* The API's default says nothing about an instance whose node can be asked and whose checks pass.
 */
static bool declares(const struct core *core, int32_t service, const struct fact *f)
{
    int32_t active = core_service(core, service)->active;
    return f->request.is_stopped && decide_skippable_stop(core, service) != NULL &&
           (!f->request.is_assumed || node_is_unreachable(core_node_of(core, active)) ||
            probe_read_checks(core, active) == SIGNS_FAIL);
}

/* A declaration covers the whole group. Its stops are still sent wherever that is possible. */
static void declare_group(struct core *core, int32_t head, const struct fact *f,
                          struct effects *effects)
{
    for (int32_t i = head; i != NONE; i = dependency_next_of_group(core, head, i)) {
        const struct service *s = core_service(core, i);
        if (!declares(core, i, f))
            continue;
        core_change_member(core, core_member(core, s->active))->instance.is_declared = true;
        journal_add(
            effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
            node_is_unreachable(core_node_of(core, s->active))
                ? "the stop on %s is skipped: declared stopped by %s"
                : "if the stop on %s fails again, the move continues: declared stopped by %s",
            core_node_of(core, s->active)->name, f->request.author);
    }
}

static void apply_declaration(struct core *core, int32_t service, const struct fact *f,
                              struct effects *effects)
{
    struct service *s = core_service(core, service);
    const char *node = decide_skippable_stop(core, service);
    if (core->rules >= RULES_PLANNER)
        declare_group(core, service, f, effects);
    if (core->rules < RULES_DECLARED_STOP || core->rules >= RULES_PLANNER || node == NULL)
        return;
    if (f->request.is_stopped)
        journal_add(effects, SEVERITY_WARNING, EVENT_SERVICE, service_name(s),
                    "the stop on %s is skipped: declared stopped by %s", node, f->request.author);
    else
        ledger_forget_failed_stop(s);
}

static bool refuses_frozen(const struct core *core, const struct service *s,
                           struct effects *effects)
{
    const struct node *from =
        s->active == NONE ? NULL : core_node(core, core_member(core, s->active)->node);
    if (from != NULL && from->frozen[0] != '\0' && !node_is_unreachable(from)) {
        journal_reply(effects, false, "%s is frozen by a file 'freeze' there (%s): remove it first",
                      from->name, from->frozen);
        return true;
    }
    return false;
}

static bool refuses_any_move(const struct core *core, int32_t i, struct effects *effects)
{
    const struct service *s = core_service(core, i);
    if (cutover_of(core, s)->stage != CUTOVER_NONE) {
        journal_reply(effects, false, "%s is not moved until 'ephorctl adopt %s' has ended",
                      service_name(s), service_name(s));
        return true;
    }
    if (s->is_spread || s->is_observed) {
        journal_reply(effects, false,
                      s->is_spread
                          ? "%s is active on all its members: 'ephorctl drain NODE' moves its "
                            "addresses away from one"
                          : "%s is only observed (mode = \"observe\"): Ephor does not act on it",
                      service_name(s));
        return true;
    }
    if (s->is_stopped) {
        journal_reply(effects, false, "%s is stopped on request; 'ephorctl start' ends that",
                      service_name(s));
        return true;
    }
    if (ledger_is_moving(s) ||
        (s->active != NONE && ledger_is_busy(core_member(core, s->active)))) {
        journal_reply(effects, false, "a recovery of %s is in progress (%s); try again in a moment",
                      service_name(s), core_service_phase(core, i));
        return true;
    }
    return false;
}

void request_failover(struct core *core, const struct fact *f, struct effects *effects)
{
    char reply[LINE_SIZE];
    int32_t i = core_find_service(core, f->request.service);
    if (i == NONE) {
        journal_reply(effects, false, "there is no service '%s'", f->request.service);
        return;
    }
    if (data_choice_answers(core, i, f, effects) ||
        data_hold_refuses(core, dependency_head(core, i), effects))
        return;
    i = dependency_head(core, i); /* those that belong together move as one */
    struct service *s = core_service(core, i);
    if (refuses_any_move(core, i, effects))
        return;
    int32_t accepted = f->request.accepts_loss
                           ? dependency_member_on(core, i, core_find_node(core, f->request.node))
                           : NONE;
    scores_accept_loss(core, s, accepted);
    int32_t target = failover_target(core, i, f->request.node, reply);
    target = promotion_for_request(core, i, target, f, reply);
    scores_accept_loss(core, s, NONE);
    if (target == NONE || lacks_declaration(core, i, f, reply)) {
        journal_add(effects, SEVERITY_INFO, EVENT_REFUSED, service_name(s),
                    "failover requested by %s: %s", f->request.author, reply);
        journal_reply(effects, false, "%s", reply);
        return;
    }
    if (refuses_frozen(core, s, effects))
        return;
    /* A person who was asked about the active member has said nothing about the others. */
    bool is_declared = f->request.is_stopped && decide_skippable_stop(core, i) == NULL &&
                       (!f->request.is_assumed || core->rules < RULES_PLANNER);
    if (is_held(core, f, target, reply) ||
        instances_refuse_move(core, target, f, is_declared, reply, effects)) {
        journal_reply(effects, false, "%s is not moved: %s", service_name(s), reply);
        return;
    }
    const char *to = core_node(core, core_member(core, target)->node)->name;
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author,
                "failover of %s to %s%s%s%s", service_name(s), to,
                f->request.accepts_loss ? ", accepting a loss of data" : "",
                f->request.reason[0] ? ": " : "", f->request.reason);
    text_format(reply, sizeof(reply), "to %s: requested by %s", to, f->request.author);
    apply_declaration(core, i, f, effects);
    scores_accept_loss(core, s, accepted);
    move_compare_prepare(core, i, f);
    life_cycle_of(core)->begin_move(core, i, target, RULE_OPERATOR, reply, effects);
    stale_service(core, i);
    journal_reply(effects, true, "moving %s to %s", service_name(s), to);
}
