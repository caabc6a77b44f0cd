/* Rule 47: two histories may each have had a primary, and an operator chooses one. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/recovery/move.h"
#include "orchestrator/core/recovery/move_compare.h"
#include "orchestrator/core/recovery/unconfirmed_stop.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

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

const char *data_choice_describe(const struct core *core, int32_t service, char text[LINE_SIZE])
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

bool data_choice_refuses(const struct core *core, int32_t service, struct effects *effects)
{
    struct decision d;
    if (!data_hold_decides(core, service, NULL, &d))
        return false;
    journal_reply(effects, false, "%s is held: %s", service_name(core_service(core, service)),
                  d.text);
    return true;
}

/* ONE-PRIMARY: any member may be active, so each has to be within reach or off. */
static const struct node *find_unreachable(const struct core *core, const struct service *s,
                                           int32_t chosen)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *node = core_node_of(core, i);
        if (node->reach != REACH_UP && (i == chosen || node->fence != FENCE_DONE))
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
        move_begin(core, service, chosen, RULE_OPERATOR, why, effects);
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
        return data_choice_refuses(core, service, effects);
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
