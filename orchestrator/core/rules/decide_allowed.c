/* May anything be done at all? */
#include "orchestrator/core/rules/decide.h"

#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/pause.h"
#include "orchestrator/core/verdicts/election.h"

/* One that is there: what is gone cannot hold the others for ever. */
static const struct controller_state *frozen_controller(const struct core *core)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        bool is_there =
            !core->is_controller_list_known || (c->is_member && c->presence != PRESENCE_ABSENT);
        if (c->frozen[0] != '\0' && is_there)
            return c;
    }
    return NULL;
}

bool decide_is_held(const struct core *core, int32_t i, int32_t service, struct rule_trace *trace,
                    struct decision *d)
{
    const struct node *node = core_node(core, i);
    const struct pause *pause = pause_on(core, i, service);
    char text[TEXT_SIZE];
    if (node->frozen[0] != '\0')
        rule_decide(d, trace, RULE_FROZEN, "%s is frozen by a file 'freeze': %s", node->name,
                    node->frozen);
    else if (pause != NULL)
        rule_decide(d, trace, RULE_PAUSED, "%s", pause_text(core, pause, text));
    return node->frozen[0] != '\0' || pause != NULL;
}

bool decide_is_vip_paused(const struct core *core, const struct vip *vip)
{
    if (core->is_paused || frozen_controller(core) != NULL ||
        pause_on(core, vip->holder, vip->service) != NULL)
        return true;
    return vip->service != NONE &&
           (core_service(core, vip->service)->is_observed || pause_of(core, vip->service) != NULL);
}

bool decide_is_allowed(const struct core *core, int32_t service, struct rule_trace *trace,
                       struct decision *d)
{
    const struct controller_state *leader =
        core->leader > 0 ? &core->controllers[core->leader - 1] : NULL;
    if (data_hold_decides(core, service, trace, d))
        return false;
    if (leader != NULL && leader->is_lagging) {
        rule_decide(d, trace, RULE_NOT_CALM, "%s only watches: %s", core->leader_name,
                    leader->reason);
        return false;
    }
    rule_pass(trace, RULE_NOT_CALM, "the leader runs normally");
    uint32_t there, awaited;
    if (!core_is_gathered(core, &there, &awaited)) {
        rule_decide(d, trace, RULE_NOT_GATHERED,
                    "%s became the leader: %u controllers have reported, waiting for %u more",
                    core->leader_name, there, awaited);
        return false;
    }
    const struct controller_state *frozen = frozen_controller(core);
    if (frozen != NULL) {
        rule_decide(d, trace, RULE_FROZEN, "%s is frozen by a file 'freeze': %s", frozen->name,
                    frozen->frozen);
        return false;
    }
    if (core->is_paused) {
        rule_decide(d, trace, RULE_PAUSED, "paused by %s%s%s", core->paused_author,
                    core->paused_reason[0] ? ": " : "", core->paused_reason);
        return false;
    }
    const struct pause *pause = service == NONE ? NULL : pause_of(core, service);
    if (pause != NULL) {
        char text[TEXT_SIZE];
        rule_decide(d, trace, RULE_PAUSED, "%s", pause_text(core, pause, text));
        return false;
    }
    rule_pass(trace, RULE_PAUSED, "not paused");
    return true;
}

/* The server itself reports that another one was elected, so the network is not to blame. */
static bool is_deposed(const struct core *core, int32_t service)
{
    const struct service *s = service == NONE ? NULL : core_service(core, service);
    return s != NULL && !s->is_tied && s->active != NONE && election_is_secondary(core, s->active);
}

bool decide_is_automatic(const struct core *core, int32_t service, struct rule_trace *trace,
                         struct decision *d)
{
    if (!decide_is_allowed(core, service, trace, d))
        return false;
    if (core->many_until_ms > core->at_ms && !is_deposed(core, service) &&
        !mass_failure_is_service(core, service)) {
        char wait[32];
        rule_decide(d, trace, RULE_MANY_AT_ONCE,
                    "checks of %u of %u nodes failed at once; Ephor waits for another %s",
                    core->many_failed, core->many_nodes,
                    rule_time_left(core, trace, core->many_until_ms, wait));
        return false;
    }
    return true;
}
