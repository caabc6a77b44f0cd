#include "orchestrator/core/addresses/cutover.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/move_limits.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

enum {
    ANSWER_MS = 10000,
    /* A program that restarts is absent for a moment, and one that starts deletes what an earlier
     * run has left. Nodes look for the programs once a second. */
    SETTLE_MS = 2000,
};

struct service *cutover_next(const struct core *core, uint64_t group, const struct service *after)
{
    int32_t i = after == NULL ? 0 : (int32_t)(after - core_service(core, 0)) + 1;
    while (i < core_service_count(core) && cutover_of(core, core_service(core, i))->group != group)
        i++;
    return i < core_service_count(core) ? core_service(core, i) : NULL;
}

/* Returns the open cut-over that covers this address, or NULL. */
static const struct cutover *cutover_of_vip(const struct core *core, const struct vip *vip)
{
    if (vip->service == NONE || vip->role_grace_ms != 0 ||
        !cutover_is_open(core, core_service(core, vip->service)))
        return NULL;
    const struct cutover *c = cutover_of(core, core_service(core, vip->service));
    return c->node == NONE || site_allows_vip(core, vip, c->node) ? c : NULL;
}

static bool covers(const struct core *core, const struct cutover *c, const struct vip *vip)
{
    const struct cutover *own = cutover_of_vip(core, vip);
    return own != NULL && own->group == c->group;
}

void cutover_attach(struct core *core, struct service *s, struct cutover cutover)
{
    cutover.is_configured_observed = s->is_observed;
    core_change_service(core, s)->cutover = cutover;
    s->is_observed = true;
}

/* ---------------------------------------------------------------- what the nodes have reported */

struct reports {           /* Each field names an example, or is NULL. */
    const char *silent;    /* This node has not carried out its task. */
    const char *running;   /* Keepalived or Pacemaker runs on this node, a standby if possible. */
    const char *enabled;   /* One of them starts there at boot. */
    const char *elsewhere; /* This standby has an address. */
    const char *lacking;   /* The active node has this address from no program. */
    const char *unheld;    /* It has no lease of this address. */
    const char *observed;  /* The policy of this service has mode = "observe". */
    bool is_unconfirmed, has_any, lacks_rival, is_down; /* These are about the active node. */
};

static void note_member(const struct core *core, const struct cutover *c, const struct vip *vip,
                        int32_t place, struct reports *r)
{
    int32_t member = core_service(core, vip->service)->member_first + place;
    const struct node *node = core_node_of(core, member);
    bool has[SIGN_COUNT], is_active = core_member(core, member)->node == c->node;
    if (node_is_off(node))
        return;
    for (int i = 0; i < SIGN_COUNT; i++)
        has[i] = (vip->signs[i] >> place & 1) != 0;
    if (!has[SIGN_DONE] || node_is_unreachable(node))
        r->silent = node->name;
    if (has[SIGN_RUNNING] && (r->running == NULL || !is_active))
        r->running = node->name;
    if (has[SIGN_ENABLED])
        r->enabled = node->name;
    if (has[SIGN_FOREIGN] && !is_active)
        r->elsewhere = node->name;
    if (!is_active)
        return;
    r->is_unconfirmed |= !has[SIGN_DONE];
    r->lacks_rival |= !has[SIGN_RUNNING];
    if (vip->phase != VIP_HELD)
        r->unheld = vip->address;
    if (vip->phase == VIP_HELD || has[SIGN_FOREIGN])
        r->has_any = true;
    else
        r->lacking = vip->address;
}

static struct reports collect_reports(const struct core *core, const struct cutover *c)
{
    struct reports r = {.silent = NULL};
    FOR_EACH_IN_GROUP (core, c->group, s) {
        if (cutover_of(core, s)->is_configured_observed)
            r.observed = service_name(s);
        r.is_down |= s->active != NONE && core_member(core, s->active)->verdict == STATE_CRITICAL;
        for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
            for (int32_t m = 0; m < s->member_count && covers(core, c, core_vip(core, i)); m++)
                note_member(core, c, core_vip(core, i), m, &r);
    }
    return r;
}

/* Returns whether pinned addresses have to stay so, and then writes the operator's next step. */
static bool find_obstacle(const struct core *core, const struct cutover *c, const struct reports *r,
                          char text[LINE_SIZE])
{
    const struct node *node = core_node(core, c->node);
    bool doubts = !c->is_declared;
    const char *silent = node_is_unreachable(node) ? node->name : doubts ? r->silent : NULL;
    if (silent != NULL)
        text_format(text, LINE_SIZE,
                    _("waiting for %s; if it is off, run 'ephorctl fence %s --done'"), silent,
                    silent);
    else if (!c->is_return && doubts && r->running != NULL)
        text_format(text, LINE_SIZE, _("stop Keepalived, or Pacemaker in maintenance mode, on %s"),
                    r->running);
    else if (!c->is_return && doubts && r->enabled != NULL)
        text_format(text, LINE_SIZE,
                    _("disable Keepalived or Pacemaker on %s, where it starts at boot"),
                    r->enabled);
    else if (r->elsewhere != NULL && (!c->is_return || doubts || r->has_any))
        text_format(text, LINE_SIZE,
                    _("Ephor blocks the address on %s: stop what has added it, or delete it"),
                    r->elsewhere);
    else if (c->is_return && doubts && r->lacks_rival)
        text_format(text, LINE_SIZE, _("start Keepalived, or Pacemaker in maintenance mode, on %s"),
                    node->name);
    else if (c->is_return && r->lacking != NULL && r->elsewhere == NULL)
        text_format(text, LINE_SIZE, _("let the other program add %s on %s"), r->lacking,
                    node->name);
    else if (!c->is_return && r->observed != NULL)
        text_format(text, LINE_SIZE,
                    _("remove mode = \"observe\" from %s, and run 'ephorctl config apply'"),
                    r->observed);
    else
        return false;
    return true;
}

bool cutover_decides(const struct core *core, int32_t service, struct rule_trace *trace,
                     struct decision *d)
{
    const struct service *s = core_service(core, service);
    const struct cutover *c = cutover_of(core, s);
    char text[LINE_SIZE];
    if (c->stage == CUTOVER_RETURNED)
        rule_pass(trace, RULE_CUTOVER,
                  "it was handed back, and is only observed until 'ephorctl adopt %s'",
                  service_name(s));
    if (!cutover_is_open(core, s))
        return false;
    struct reports r = collect_reports(core, c);
    bool may_wait = c->stage == CUTOVER_PINNED ||
                    (c->stage > CUTOVER_PINNED && node_is_unreachable(core_node(core, c->node)));
    if (!may_wait || !find_obstacle(core, c, &r, text))
        text_copy(text, sizeof(text), _("waiting for the nodes to confirm the next step"));
    rule_decide(d, trace, RULE_CUTOVER, "%s", text);
    return true;
}

const char *cutover_word(const struct core *core, const struct service *s)
{
    const struct cutover *c = cutover_of(core, s);
    char text[LINE_SIZE];
    if (!cutover_is_open(core, s))
        return c->stage == CUTOVER_RETURNED ? "returned" : NULL;
    if (c->stage != CUTOVER_PINNED)
        return c->stage < CUTOVER_PINNED ? "preparing" : "ending";
    struct reports r = collect_reports(core, c);
    if (r.silent != NULL)
        return "preparing";
    return !find_obstacle(core, c, &r, text) ? "ending" : c->is_return ? "returning" : "adopting";
}

/* ---------------------------------------------------------------- stages */

void cutover_enter(struct core *core, uint64_t group, enum cutover_stage stage)
{
    FOR_EACH_IN_GROUP (core, group, s) {
        struct cutover *c = &core_change_service(core, s)->cutover;
        c->stage = (uint8_t)stage;
        c->order = core->index;
        c->changed_ms = core->at_ms;
        for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
            memset(core_vip(core, i)->signs, 0, sizeof(core_vip(core, i)->signs));
        if (stage == CUTOVER_RETURNED)
            c->node = NONE;
        if (stage == CUTOVER_NONE) {
            s->is_observed = c->is_configured_observed;
            *c = (struct cutover){.stage = CUTOVER_NONE};
        }
    }
    stale_services(core); /* Ties with an observed service do not count. */
}

static void finish(struct core *core, uint64_t group, enum cutover_stage stage, const char *text,
                   struct effects *effects)
{
    FOR_EACH_IN_GROUP (core, group, s) {
        journal_add(effects, SEVERITY_INFO, EVENT_SERVICE, service_name(s), "%s", text);
        /* The other program may have started or promoted a standby meanwhile. */
        probe_forget(core, (int32_t)(s - core_service(core, 0)));
        move_limits_forget(core, s);
    }
    cutover_enter(core, group, stage);
}

/* The other program has stopped or demoted the services, so they are placed like new ones. */
static void finish_vacant(struct core *core, uint64_t group, struct effects *effects)
{
    FOR_EACH_IN_GROUP (core, group, s)
        ledger_forget_place(s);
    core_mark_all_stale(core);
    finish(core, group, CUTOVER_NONE, "no member has an address to adopt", effects);
}

/* This is only possible before the pin. */
static void cancel(struct core *core, const struct cutover *c, const char *node, const char *why,
                   struct effects *effects)
{
    FOR_EACH_IN_GROUP (core, c->group, s)
        journal_add(effects, SEVERITY_ERROR, EVENT_REFUSED, service_name(s),
                    "the cut-over is cancelled: %s: %s", node, why);
    cutover_enter(core, c->group, c->was_returned ? CUTOVER_RETURNED : CUTOVER_NONE);
}

static bool advance_preparing(struct core *core, const struct cutover *c, const struct reports *r,
                              struct effects *effects)
{
    bool is_lost = c->node != NONE && node_is_unreachable(core_node(core, c->node));
    bool is_vacant = !r->has_any && (r->lacking != NULL || c->node == NONE);
    if (r->silent != NULL && !is_lost && core->at_ms < c->changed_ms + ANSWER_MS)
        return false;
    if (r->silent != NULL)
        cancel(core, c, r->silent, "it does not answer", effects);
    else if (r->elsewhere != NULL)
        cancel(core, c, r->elsewhere,
               "it has an address of the service, but is not its active node; if it has just "
               "moved, try again in 15 seconds",
               effects);
    else if (is_vacant && !c->is_return && (r->running == NULL || c->is_declared))
        finish_vacant(core, c->group, effects);
    else if (is_vacant || r->lacking != NULL)
        cancel(core, c, r->lacking != NULL ? r->lacking : "its address", "no member has it",
               effects);
    else
        cutover_enter(core, c->group,
                      c->stage == CUTOVER_CHECKING ? CUTOVER_BLOCKING : CUTOVER_PINNED);
    return true;
}

/* The pin takes the place of the leases. Its end is confirmed later than theirs. */
static bool end_leases(struct core *core, const struct cutover *c, struct effects *effects)
{
    bool has_ended = false;
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        struct vip *vip = core_vip(core, i);
        if (!covers(core, c, vip))
            continue;
        vip->is_proven = false;
        if (vip->holder == NONE)
            continue;
        vip_freed(core, vip, "keeps it without a lease during the cut-over", effects);
        has_ended = true;
    }
    return has_ended;
}

static bool advance_pinned(struct core *core, const struct cutover *c, const struct reports *r,
                           struct effects *effects)
{
    char text[LINE_SIZE];
    if (!r->is_unconfirmed && end_leases(core, c, effects))
        return true;
    /* The other program has failed over for a good reason, so the pin would cause an outage. */
    bool yields = r->is_down && r->elsewhere != NULL && r->running != NULL && !r->is_unconfirmed;
    if (!yields && (find_obstacle(core, c, r, text) || (c->is_return && r->is_unconfirmed) ||
                    core->at_ms < c->changed_ms + SETTLE_MS))
        return false;
    cutover_enter(core, c->group, yields || c->is_return ? CUTOVER_UNPINNING : CUTOVER_ACQUIRING);
    return true;
}

static bool advance_acquiring(struct core *core, const struct cutover *c, const struct reports *r,
                              struct effects *effects)
{
    if (r->unheld == NULL && !r->is_unconfirmed) {
        finish(core, c->group, CUTOVER_NONE, "is adopted: Ephor manages it", effects);
        return true;
    }
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        struct vip *vip = core_vip(core, i);
        if (covers(core, c, vip) && (vip->phase == VIP_FREE || vip->phase == VIP_LOST))
            vip_grant(core, vip, c->node, effects);
    }
    return false;
}

bool cutover_advance(struct core *core, int32_t service, struct effects *effects)
{
    struct service *s = core_service(core, service);
    const struct cutover c = *cutover_of(core, s);
    const struct reports r = collect_reports(core, &c);
    int64_t due_ms = c.changed_ms + (c.stage < CUTOVER_PINNED ? ANSWER_MS : SETTLE_MS);
    s->rule = RULE_CUTOVER;
    s->wake_ms = due_ms > core->at_ms ? due_ms : NEVER_MS;
    for (int32_t i = 0; i < s->member_count; i++)
        core_member(core, s->member_first + i)->wake_ms = NEVER_MS;
    if (c.stage < CUTOVER_PINNED)
        return advance_preparing(core, &c, &r, effects);
    if (node_is_off(core_node(core, c.node))) {
        bool has_rival =
            c.is_return || c.stage == CUTOVER_UNPINNING || (r.running != NULL && !c.is_declared);
        end_leases(core, &c, effects);
        finish(core, c.group, has_rival ? CUTOVER_RETURNED : CUTOVER_NONE,
               "the cut-over ends, because its node is off", effects);
        return true;
    }
    if (c.stage == CUTOVER_PINNED)
        return advance_pinned(core, &c, &r, effects);
    if (c.stage == CUTOVER_ACQUIRING)
        return advance_acquiring(core, &c, &r, effects);
    if (!r.is_unconfirmed)
        finish(core, c.group, CUTOVER_RETURNED, "is handed back: Ephor only observes it", effects);
    return !r.is_unconfirmed;
}

/* ---------------------------------------------------------------- orders and reports */

static enum cutover_task task_of(const struct cutover *c, int32_t node)
{
    if (node != c->node)
        return c->stage == CUTOVER_CHECKING ? TASK_LOOK : TASK_BLOCK;
    if (c->stage == CUTOVER_UNPINNING)
        return TASK_UNPIN;
    return c->stage == CUTOVER_PINNED      ? TASK_PIN
           : c->stage == CUTOVER_ACQUIRING ? TASK_TAKE
                                           : TASK_LOOK;
}

void cutover_orders(const struct core *core, core_order_fn *emit, void *data)
{
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        const struct cutover *c = cutover_of_vip(core, core_vip(core, i));
        if (c == NULL)
            continue;
        const struct service *s = core_service(core, core_vip(core, i)->service);
        struct order order = {.kind = ORDER_CUTOVER,
                              .id = c->order,
                              .service = core_vip(core, i)->service,
                              .vip = i,
                              .heir = NONE,
                              .deadline_ms = NEVER_MS};
        for (int32_t m = s->member_first; m < s->member_first + s->member_count; m++) {
            order.node = core_member(core, m)->node;
            order.task = (uint8_t)task_of(c, order.node);
            emit(data, &order);
        }
    }
}

void cutover_note_report(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t found = core_find_vip(core, f->outcome.object);
    const struct cutover *c = found == NONE ? NULL : cutover_of_vip(core, core_vip(core, found));
    if (c == NULL || c->order != f->outcome.order)
        return;
    struct vip *vip = core_vip(core, found);
    int32_t member =
        dependency_member_on(core, vip->service, core_find_node(core, f->outcome.node));
    bool is_done = f->outcome.result == RESULT_DONE;
    if (member == NONE)
        return;
    uint32_t bit = 1U << (member - core_service(core, vip->service)->member_first);
    for (enum cutover_sign i = 0; i < SIGN_COUNT; i++) {
        bool has = is_done && strstr(f->outcome.text, cutover_sign_name(i)) != NULL;
        vip->signs[i] = has ? vip->signs[i] | bit : vip->signs[i] & ~bit;
    }
    FOR_EACH_IN_GROUP (core, c->group, s) {
        core_change_service(core, s)->cutover.changed_ms = core->at_ms;
        stale_service(core, (int32_t)(s - core_service(core, 0)));
    }
    if (!is_done && c->stage < CUTOVER_PINNED)
        cancel(core, c, f->outcome.node, f->outcome.text, effects);
    else if (!is_done)
        journal_add(effects, SEVERITY_ERROR, EVENT_OUTCOME, vip->name, "cut-over on %s: %s",
                    f->outcome.node, f->outcome.text);
}
