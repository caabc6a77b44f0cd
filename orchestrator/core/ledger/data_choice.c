#include "orchestrator/core/ledger/data_choice.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/unconfirmed_stop.h"
#include "orchestrator/core/life_cycle.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

/* ONE-PRIMARY: any member may be active, so each has to be within reach or off. */
static const struct node *find_unreachable(const struct core *core, const struct service *s,
                                           int32_t chosen)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *node = core_node_of(core, i);
        if (!node_is_reached(node) && (i == chosen || !node_is_off(node)))
            return node;
    }
    return NULL;
}

/* What this history had begun was decided without knowledge of the other one. */
static void forget_recoveries(struct core *core, struct service *s, int32_t chosen)
{
    s->phase = PHASE_STEADY;
    s->deadline_ms = NEVER_MS;
    s->is_stop_failed = false;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        struct member *m = core_member(core, i);
        m->step = STEP_IDLE;
        m->wake_ms = NEVER_MS;
        unconfirmed_stop_forget(core, i);
        if (i != chosen && i != s->active && service_has_stop(s))
            core_change_member(core, m)->unconfirmed_stop_ms = core->at_ms;
    }
}

static void choose(struct core *core, int32_t chosen, const struct fact *f, struct effects *effects)
{
    int32_t service = core_member(core, chosen)->service;
    struct service *s = core_service(core, service);
    struct replication *r = replication_of(core, service);
    char why[LINE_SIZE];
    bool stays =
        s->phase == PHASE_STEADY && s->active == chosen &&
        core_member(core, chosen)->verdict != STATE_CRITICAL &&
        (r == NULL ? !s->can_promote
                   : replication_replica(core, r, chosen)->position.role == POSITION_PRIMARY);
    core_change_service(core, s)->is_contested = false;
    forget_recoveries(core, s, chosen);
    move_compare_prepare(core, service, f);
    if (r != NULL) {
        r->is_chosen = true;
        r->had_rival = false;
        memset(&r->lost, 0, sizeof(r->lost));
    }
    text_format(why, sizeof(why), "to %s: chosen by %s", f->request.node, f->request.author);
    s->target = chosen;
    if (stays)
        replication_note_promotion(core, service);
    else
        life_cycle_of(core)->begin_move(core, service, chosen, RULE_OPERATOR, why, effects);
    stale_services(core);
}

bool data_choice_answers(struct core *core, int32_t service, const struct fact *f,
                         struct effects *effects)
{
    const struct service *s = core_service(core, service);
    if (!data_hold_applies(core, service))
        return false;
    int32_t chosen = dependency_member_on(core, service, core_find_node(core, f->request.node));
    if (core->parting.hold != DATA_HOLD_NONE || !f->request.accepts_loss || chosen == NONE)
        return data_hold_refuses(core, service, effects);
    const struct node *unreachable = find_unreachable(core, s, chosen);
    if (unreachable != NULL) {
        journal_reply(effects, false,
                      "%s is unreachable: wait for it; if it is off and not your choice, run "
                      "'ephorctl fence %s --done'",
                      unreachable->name, unreachable->name);
        return true;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author,
                "chose the data of %s on %s, accepting the loss of the other copies%s%s",
                service_name(s), f->request.node, f->request.reason[0] ? ": " : "",
                f->request.reason);
    choose(core, chosen, f, effects);
    journal_reply(effects, true, "%s goes on with the data on %s", service_name(s),
                  f->request.node);
    return true;
}
