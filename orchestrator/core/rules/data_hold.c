#include "orchestrator/core/rules/data_hold.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/data.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

static bool is_contested(const struct core *core, int32_t service)
{
    return core_service_more(core, core_service(core, service))->is_contested;
}

bool data_hold_applies(const struct core *core, int32_t service)
{
    return service != NONE &&
           (core->parting.hold != DATA_HOLD_NONE || is_contested(core, service)) &&
           service_data(core, service).is_guarded;
}

static void await_proof(const struct core *core, struct rule_trace *trace, struct decision *d)
{
    rule_wake(d, core->parting.proof_ms);
    rule_decide(d, trace, RULE_PATIENCE, "%s does not answer, and has a few seconds to return",
                core->controllers[core->parting.partner - 1].name);
}

bool data_hold_decides(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d)
{
    if (!data_hold_applies(core, service))
        return false;
    if (core->parting.hold == DATA_HOLD_NONE)
        rule_decide(d, trace, RULE_TWO_HISTORIES,
                    "two copies may have been written to: back up both, then choose one with "
                    "'ephorctl switchover %s --to NODE --accept-loss'",
                    service_name(core_service(core, service)));
    else if (core->parting.partner != 0 && core->at_ms < core->parting.proof_ms)
        await_proof(core, trace, d);
    else if (core->parting.partner != 0)
        rule_decide(
            d, trace, RULE_STALE_HISTORY,
            "%s may know of newer data: start or connect that controller; if it cannot run and "
            "you can do without its data, run 'ephorctl cluster takeover --accept-loss'",
            core->controllers[core->parting.partner - 1].name);
    else
        rule_decide(d, trace, RULE_STALE_HISTORY,
                    "a removed controller may have known of newer data: if you can do without "
                    "that, run 'ephorctl cluster takeover --accept-loss'");
    return true;
}

/* Another history would have had to stop or demote the member, or to switch its node off. */
bool data_hold_may_restore(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (!data_hold_applies(core, service) || core->parting.hold == DATA_HOLD_RIVAL ||
        is_contested(core, service) || !service_has_stop(s) || s->fencing == FENCING_NONE ||
        ledger_is_moving(s) || s->active == NONE)
        return false;
    const struct node *node = core_node_of(core, s->active);
    const struct replication *r = replication_of(core, service);
    if (node->boot_proof != BOOT_SAME || !node_is_reached(node))
        return false;
    if (r == NULL) /* Only a stop shows in the checks, and a demotion need not. */
        return s->run == RUN_ACTIVE && core_member(core, s->active)->verdict <= STATE_WARNING;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if ((replication_replica(core, r, i)->position.role == POSITION_PRIMARY) !=
            (i == s->active))
            return false;
    return r->is_read;
}

/* This is enough for whichever step is open. */
static int64_t step_limit_ms(const struct core *core, const struct service *s)
{
    const struct service_settings *settings = service_settings(s);
    const struct replication *r = replication_of(core, (int32_t)(s - core_service(core, 0)));
    const uint32_t limits_ms[] = {
        settings->before_timeout_ms,  settings->after_timeout_ms,
        settings->restart_timeout_ms, settings->start_timeout_ms,
        settings->stop_timeout_ms,    r == NULL ? 0 : r->rejoin_timeout_ms};
    int64_t longest_ms = vip_acquire_ms(core, s);
    for (size_t i = 0; i < sizeof(limits_ms) / sizeof(limits_ms[0]); i++)
        longest_ms = limits_ms[i] > longest_ms ? limits_ms[i] : longest_ms;
    return longest_ms + ORDER_SLACK_MS;
}

void data_hold_postpone(struct core *core, struct service *s, bool renews_all)
{
    int64_t until_ms = core->at_ms + step_limit_ms(core, s);
    int64_t due_ms = renews_all ? until_ms : core->at_ms;
    if (s->deadline_ms <= due_ms)
        s->deadline_ms = until_ms;
    if (core_service_more(core, s)->after_order != 0 &&
        core_service_more(core, s)->after_ms <= due_ms)
        core_change_service(core, s)->after_ms = until_ms;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct member *m = core_member(core, i);
        if (!ledger_is_busy(m))
            m->wake_ms = NEVER_MS;
        else if (m->wake_ms <= due_ms)
            m->wake_ms = until_ms;
    }
}

/* ---------------------------------------------------------------- orders */

static bool has_contested_member(const struct core *core, const struct node *node)
{
    for (int32_t i = node->members; i != NONE; i = core_member(core, i)->next_on_node)
        if (is_contested(core, core_member(core, i)->service))
            return true;
    return false;
}

/* A power-off that was decided before the hold could hit the primary of another history. */
bool data_hold_covers(const struct core *core, const struct order *order)
{
    bool is_earlier = order->id < core->parting.term_index;
    if (order->kind == ORDER_FENCE)
        return is_earlier && (core->parting.hold != DATA_HOLD_NONE ||
                              has_contested_member(core, core_node(core, order->node)));
    return data_hold_applies(core, order->service) &&
           (order->kind != ORDER_HOLD || !data_hold_may_restore(core, order->service));
}

bool data_hold_restrict(const struct core *core, struct order *order)
{
    if (order->service == NONE || !service_data(core, order->service).is_guarded)
        return order->kind != ORDER_FENCE;
    order->acquire = order->is_missed = false;
    return order->vip != NONE;
}

/* ---------------------------------------------------------------- rejoins */

/* SSH can work while the partner is down or cut off, so its report cannot be relied on to come
 * first. Only a member that has nothing of its own may rejoin before that. */
bool data_hold_spares(const struct core *core, int32_t member)
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    if ((core->parting.partner == 0 && !r->had_rival) || r->is_chosen)
        return false;
    const struct position *own = &replication_replica(core, r, member)->position;
    return !r->is_read || own->role == POSITION_PRIMARY || position_missing(&r->seen, own) > 0;
}

int32_t data_hold_find_spared(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    const struct replication *r = replication_of(core, service);
    if (r->rejoin_timeout_ms == 0 || ledger_is_moving(s) || data_hold_applies(core, service))
        return NONE;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (i != s->active && replication_replica(core, r, i)->rejoin_ms != 0 &&
            node_is_reached(core_node_of(core, i)) && data_hold_spares(core, i))
            return i;
    return NONE;
}

/* ---------------------------------------------------------------- texts */

/* Returns the most that any readable copy lacks of this one. */
static uint64_t measure_surplus(const struct core *core, const struct replication *r,
                                const struct position *own)
{
    const struct service *s = core_service(core, r->service);
    uint64_t most = 0;
    bool is_compared = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct position *other = &replication_replica(core, r, i)->position;
        if (other == own || !other->is_known)
            continue;
        uint64_t missing = position_missing(other, own);
        most = missing > most ? missing : most;
        is_compared = true;
    }
    return is_compared ? most : POSITION_UNKNOWN;
}

static void describe_copy(const struct core *core, int32_t member, char text[TEXT_SIZE])
{
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    const struct position *own = r == NULL ? NULL : &replication_replica(core, r, member)->position;
    const char *name = core_node_of(core, member)->name;
    uint64_t surplus = own == NULL ? POSITION_UNKNOWN : measure_surplus(core, r, own);
    char amount[POSITION_AMOUNT_SIZE];
    if (surplus == POSITION_UNKNOWN)
        text_format(text, TEXT_SIZE, _("the data on %s cannot be compared"), name);
    else
        text_format(text, TEXT_SIZE, _("%s has %s that another copy lacks"), name,
                    position_amount(own->unit, surplus, amount));
}

const char *data_hold_describe_copies(const struct core *core, int32_t service,
                                      char text[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    text[0] = '\0';
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        char copy[TEXT_SIZE];
        size_t used = strlen(text);
        describe_copy(core, i, copy);
        text_format(text + used, LINE_SIZE - used, "%s%s", used > 0 ? "; " : "", copy);
    }
    return text;
}

bool data_hold_refuses(const struct core *core, int32_t service, struct effects *effects)
{
    struct decision d;
    if (!data_hold_decides(core, service, NULL, &d))
        return false;
    journal_reply(effects, false, "%s is held: %s", service_name(core_service(core, service)),
                  d.text);
    return true;
}

void data_hold_accept_loss(struct core *core, const struct fact *f, struct effects *effects)
{
    int32_t service = core_find_service(core, f->request.service);
    struct replication *r = replication_of(core, service);
    bool is_spared = r != NULL && data_hold_find_spared(core, service) != NONE;
    if (r == NULL || (!r->lost.is_known && !is_spared))
        return;
    r->is_chosen |= is_spared;
    r->had_rival = false;
    memset(&r->lost, 0, sizeof(r->lost));
    stale_service(core, service);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author,
                "accepted the loss of data of %s%s%s", f->request.service,
                f->request.reason[0] ? ": " : "", f->request.reason);
    journal_reply(effects, true, "resumed %s: the loss is accepted, and members may rejoin",
                  f->request.service);
}
