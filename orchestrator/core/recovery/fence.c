#include "orchestrator/core/recovery/fence.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/review.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/budget.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/core/verdicts/verdict.h"

#include <string.h>

static void fence_set(struct node *node, enum fence fence, int64_t at_ms)
{
    node->fence = (uint8_t)fence;
    node->fence_ms = at_ms;
    node->fence_rule = RULE_NONE;
}

void fence_begin(struct core *core, int32_t i, const struct decision *d, struct effects *effects)
{
    struct node *node = core_node(core, i);
    if (node->fence_author[0] == '\0' && !fence_is_paid(node))
        budget_spend(&core->fences, core->at_ms);
    fence_set(node, FENCE_RUNNING, core->at_ms + node->fence_timeout_ms + ORDER_SLACK_MS);
    node->fence_order = core->index;
    node->power = POWER_UNASKED;
    parting_note_fence(core, false);
    stale_node(core, i);
    journal_add(effects, SEVERITY_WARNING, EVENT_DECISION, node->name, "%s (rule %d, %s)", d->text,
                RULE_FENCE, rule_name(RULE_FENCE));
}

static void end_badly(struct core *core, int32_t i, const char *why, struct effects *effects)
{
    struct node *node = core_node(core, i);
    int64_t again_ms = FENCE_AGAIN_MS;
    for (uint32_t n = 0; n < node->fence_tries && again_ms < FENCE_AGAIN_MAX_MS; n++)
        again_ms *= 2;
    if (node->fence_author[0] == '\0')
        node->fence_tries++; /* what operators ask for costs no budget */
    node->fence_order = 0;
    node->fence_author[0] = '\0'; /* who asked for it hears that it failed */
    text_copy(node->fence_text, sizeof(node->fence_text), why);
    fence_set(node, FENCE_FAILED,
              core->at_ms + (again_ms < FENCE_AGAIN_MAX_MS ? again_ms : FENCE_AGAIN_MAX_MS));
    stale_node(core, i);
    journal_add(effects, SEVERITY_ERROR, EVENT_FENCE, node->name,
                "could not be switched off: %s; if it is off, run 'ephorctl fence %s --done'", why,
                node->name);
}

/* It is certain that nothing runs there, and that it answers for nothing. */
static void end_well(struct core *core, int32_t i, const char *how, struct effects *effects)
{
    struct node *node = core_node(core, i);
    node->fence_tries = 0;
    node->fence_order = 0;
    node->power = POWER_UNASKED;
    node->fence_author[0] = '\0';
    text_copy(node->fence_text, sizeof(node->fence_text), how);
    fence_set(node, FENCE_DONE, core->at_ms);
    parting_note_fence(core, true);
    if (!node_is_unreachable(node))
        node->reach_since_ms = core->at_ms;
    node->reach = REACH_DOWN;
    core->is_many_stale = true; /* it may be hidden now */
    text_copy(node->reach_text, sizeof(node->reach_text), "it was switched off");
    memset(node->reach_by, REACH_DOWN, sizeof(node->reach_by));
    core_mark_to_diagnose(core, node);
    verdict_refresh_silence(core, i, effects);
    journal_add(effects, SEVERITY_WARNING, EVENT_FENCE, node->name, "is off: %s", how);
    for (int32_t m = node->members; m != NONE; m = core_member(core, m)->next_on_node)
        ledger_forget_definition(core, m); /* A boot starts what is defined by then. */
    for (int32_t v = 0; v < core_vip_count(core); v++)
        if (core_vip(core, v)->holder == i && core_vip(core, v)->phase == VIP_RELEASING)
            vip_freed(core, core_vip(core, v), "was switched off", effects);
    stale_services(core);
}

/* Tell once why a node that should be off is not switched off. */
static void report_hold(struct node *node, const struct decision *d, struct effects *effects)
{
    if (node->fence_rule != d->rule) {
        journal_add(effects, SEVERITY_WARNING, EVENT_HOLD, node->name,
                    "not switched off (rule %d, %s): %s", d->rule, rule_name(d->rule), d->text);
        journal_identify(effects, d->rule, "", "");
    }
    node->fence_rule = (uint8_t)d->rule;
}

/* With a budget of 0, only operators may use the devices. */
static void ask_for_power(struct core *core, int32_t i)
{
    struct node *node = core_node(core, i);
    int64_t affordable_ms = fence_affordable_ms(core, node);
    if (core->rules < RULES_PLANNER || node->power != POWER_UNASKED ||
        node->fence_timeout_ms == 0 || !node_is_unreachable(node) || affordable_ms <= core->at_ms ||
        affordable_ms == NEVER_MS)
        return;
    core_busy_node(core, i)->power = POWER_ASKED;
    node->fence_order = core->index;
}

static bool advance(struct core *core, int32_t i, bool may_be_wanted, struct effects *effects)
{
    struct node *node = core_node(core, i);
    struct fence_wish wish;
    struct decision d;
    switch ((enum fence)node->fence) {
    case FENCE_IDLE:
        node->fence_ms = NEVER_MS;
        may_be_wanted |= node->fence_author[0] != '\0';
        if (!may_be_wanted || !fence_is_wanted(core, i, &wish)) {
            node->fence_rule = RULE_NONE;
            node->fence_tries = 0;
            node->fence_order = 0;
            node->power = POWER_UNASKED;
            return false;
        }
        ask_for_power(core, i);
        fence_decide(core, i, NULL, &d);
        if (d.acts && wish.service != NONE && core->rules >= RULES_PLANNER) {
            stale_replan(core, wish.service); /* The planner may see that it is needless by now. */
            return false;
        }
        if (d.acts)
            fence_begin(core, i, &d, effects);
        else
            report_hold(node, &d, effects);
        if (!d.acts)
            node->fence_ms = d.wake_ms;
        return d.acts;
    case FENCE_RUNNING:
        if (core->at_ms < node->fence_ms)
            return false;
        end_badly(core, i, "no answer in time", effects);
        return true;
    case FENCE_FAILED:
        if (core->at_ms < node->fence_ms && fence_is_wanted(core, i, &wish) &&
            node->fence_author[0] == '\0')
            return false;
        if (!fence_is_wanted(core, i, &wish))
            node->fence_tries = 0;
        fence_set(node, FENCE_IDLE, NEVER_MS);
        return true;
    case FENCE_DONE:
        return false;
    case FENCE_COUNT:
        break;
    }
    NEVER("a fence that is none");
}

/* One without devices is looked at only to tell that it would have to be off. */
static bool is_to_be_looked_at(const struct node *node)
{
    return node->fence_timeout_ms > 0 || node_is_condemned(node) || node_is_unreachable(node) ||
           node->fence_rule != RULE_NONE;
}

bool fence_settle(struct core *core, struct effects *effects)
{
    enum { TRANSITIONS_MAX = 4 };
    bool moved = false;
    if (!core->is_fence_stale && core->at_ms < fence_next_ms(core))
        return false;
    core->is_fence_stale = false;
    bool may_be_wanted = fence_may_be_wanted(core);
    for (int32_t i = 0; i < core_node_count(core); i++) {
        if (!is_to_be_looked_at(core_node(core, i)))
            continue;
        for (int n = 0; advance(core, i, may_be_wanted, effects); n++) {
            PRE(n < TRANSITIONS_MAX);
            moved = true;
        }
    }
    return moved;
}

int64_t fence_next_ms(const struct core *core)
{
    int64_t next_ms = NEVER_MS;
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        const struct node *node = core_node(core, i);
        bool has_end =
            !node_is_off(node) && (node_is_condemned(node) || node->fence_timeout_ms > 0);
        if (has_end && node->fence_ms < next_ms)
            next_ms = node->fence_ms;
    }
    return next_ms;
}

/* ---------------------------------------------------------------- what others say */

bool fence_outcome(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t i = core_find_node(core, f->outcome.node);
    struct node *node = i == NONE ? NULL : core_node(core, i);
    if (node == NULL || !node_is_being_fenced(node) || node->fence_order != f->outcome.order)
        return false;
    core->is_fence_stale = true;
    if (f->outcome.result == RESULT_DONE)
        end_well(core, i, f->outcome.text, effects);
    else
        end_badly(core, i, f->outcome.text[0] ? f->outcome.text : result_name(f->outcome.result),
                  effects);
    return true;
}

/* The usual power-off follows, so this answer alone lets no service start. */
bool fence_note_power(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t i = core_find_node(core, f->outcome.node);
    struct node *node = i == NONE ? NULL : core_node(core, i);
    if (node == NULL || node->power != POWER_ASKED || node->fence_order != f->outcome.order)
        return false;
    core->is_fence_stale = true;
    node->fence_order = 0;
    node->power = f->outcome.result == RESULT_DONE ? POWER_OFF : POWER_ON;
    if (node->power == POWER_OFF)
        journal_add(effects, SEVERITY_INFO, EVENT_FENCE, node->name,
                    "does not count for recovery.fences_max: %s", f->outcome.text);
    else
        journal_add(effects, SEVERITY_WARNING, EVENT_HOLD, node->name,
                    "not switched off (rule %d, %s): recovery.fences_max is used up, and it may "
                    "still be on (%s); to go on, run 'ephorctl fence %s'",
                    RULE_FENCE, rule_name(RULE_FENCE), f->outcome.text, node->name);
    return true;
}

/* A node that restarts while it is being switched off was off: its agent may come back later than
 * the node, and another leader would switch it off once more. */
void fence_note_boot(struct core *core, int32_t i, const struct fact *f, struct effects *effects)
{
    struct node *node = core_node(core, i);
    uint64_t boot = f->reach.boot;
    /* A controller that has lost the node, or whose report is late, may name an earlier boot. */
    bool is_old = core->rules >= RULES_ALONE && (!f->reach.reachable || boot == node->former_boot);
    bool is_new = node->boot != 0 && node->boot != boot && !is_old;
    if (node_is_being_fenced(node) && is_new)
        end_well(core, i, "it has restarted", effects);
    parting_note_boot(core, i, boot, effects);
    if (is_new && core->rules >= RULES_ALONE)
        node->former_boot = node->boot;
    if (is_new) {
        ledger_withdraw_starts(core, i, effects);
        probe_note_boot(core, i, effects);
    }
    if (is_new || node->boot == 0)
        node->boot = boot;
}

void fence_came_back(struct core *core, int32_t i, struct effects *effects)
{
    struct node *node = core_node(core, i);
    core->is_fence_stale = true;
    if (!node_is_off(node))
        return;
    fence_set(node, FENCE_IDLE, NEVER_MS);
    stale_node(core, i);
    journal_add(effects, SEVERITY_INFO, EVENT_FENCE, node->name, "is back after it was off");
}

/* Why not; "" if it can be done. */
static const char *refusal_of(const struct node *node, bool is_done, char text[LINE_SIZE])
{
    text[0] = '\0';
    if (is_done && node_is_reached(node))
        text_format(text, LINE_SIZE, "%s answers: it is not off", node->name);
    else if (!is_done && node->fence_timeout_ms == 0)
        text_format(text, LINE_SIZE, "%s has no fence devices", node->name);
    else if (node_is_off(node))
        text_format(text, LINE_SIZE, "%s is already off", node->name);
    else if (!is_done && node_is_being_fenced(node))
        text_format(text, LINE_SIZE, "%s is already being switched off", node->name);
    return text;
}

void fence_request(struct core *core, const struct fact *f, struct effects *effects)
{
    bool is_done = f->request.verb == VERB_FENCED;
    int32_t i = core_find_node(core, f->request.node);
    char text[LINE_SIZE];
    if (i == NONE) {
        journal_reply(effects, false, "there is no node '%s'", f->request.node);
        return;
    }
    struct node *node = core_node(core, i);
    const char *refusal = refusal_of(node, is_done, text);
    if (refusal[0] != '\0') {
        journal_reply(effects, false, "%s", refusal);
        return;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author, "%s %s%s%s",
                is_done ? "confirms that it is off:" : "requests a power-off:", node->name,
                f->request.reason[0] ? ": " : "", f->request.reason);
    core->is_fence_stale = true;
    if (is_done) {
        text_format(text, sizeof(text), "confirmed by %s", f->request.author);
        end_well(core, i, text, effects);
        journal_reply(effects, true, "%s counts as off, until it answers again", node->name);
    } else {
        text_copy(node->fence_author, sizeof(node->fence_author), f->request.author);
        journal_reply(effects, true, "switching %s off", node->name);
    }
}
