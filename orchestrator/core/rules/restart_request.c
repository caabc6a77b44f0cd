/* An operator's restart, with its refusals. */
#include "orchestrator/core/rules/requests.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/life_cycle.h"
#include "orchestrator/core/recovery/instances.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/stale.h"

/* Pauses and budgets restrain only the rules. ONE-PRIMARY: a restart also starts what was stopped,
 * so it is refused wherever the service must not run. Returns NULL if nothing forbids it. */
static const char *find_obstacle(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    struct decision d = {.wake_ms = NEVER_MS};
    if (!s->can_restart)
        return "no restart command is configured";
    if (s->is_observed)
        return "it is only observed (mode = \"observe\")";
    if (s->is_stopped)
        return "it is stopped on request; 'ephorctl start' ends that";
    if (ledger_is_moving(s) || ledger_is_busy(m))
        return "a recovery is in progress; try again in a moment";
    if (s->run == RUN_ACTIVE && s->active != member)
        return "it runs on the active member only";
    if (ledger_has_failed_stop(s) || ledger_find_leftover(core, s) != NONE ||
        role_lease_has_expired(core, member))
        return "a stop of the service has not been confirmed";
    if (instances_restart_activates(core, member) &&
        instances_find_rival(core, member, NULL, &d) != RIVAL_NONE)
        return "it may be active on another member; 'ephorctl why' shows where";
    if (node->frozen[0] != '\0')
        return "its node is frozen by a file 'freeze'";
    if (node->in_maintenance)
        return "its node is in maintenance";
    if (!node_is_reached(node) || node_is_condemned(node))
        return "its node is unreachable over SSH, or is being switched off";
    if (!command_limit_has_room(core, m->node, NULL, &d))
        return "too many commands are running; try again in a moment";
    return NULL;
}

/* Returns NONE after it has replied why there is none. */
static int32_t find_requested(const struct core *core, const struct fact *f,
                              struct effects *effects)
{
    const char *name = f->request.service, *node = f->request.node;
    int32_t service = core_find_service(core, name);
    if (service == NONE) {
        journal_reply(effects, false, "there is no service '%s'", name);
        return NONE;
    }
    const struct service *s = core_service(core, service);
    int32_t member = node[0] != '\0'
                         ? dependency_member_on(core, service, core_find_node(core, node))
                     : s->member_count == 1 ? s->member_first
                     : s->is_spread         ? NONE
                                            : s->active;
    if (member == NONE && node[0] != '\0')
        journal_reply(effects, false, "%s has no member on a node '%s'", name, node);
    else if (member == NONE && s->is_stopped)
        journal_reply(effects, false, "%s is stopped on request; 'ephorctl start' ends that", name);
    else if (member == NONE)
        journal_reply(effects, false, "%s has no single active member: name the node", name);
    return member;
}

void restart_request(struct core *core, const struct fact *f, struct effects *effects)
{
    char name[ID_SIZE];
    int32_t member = find_requested(core, f, effects);
    if (member == NONE || data_hold_refuses(core, core_member(core, member)->service, effects))
        return;
    const char *obstacle = find_obstacle(core, member);
    struct decision held = {.wake_ms = NEVER_MS};
    if (obstacle == NULL && life_cycle_of(core)->holds_request(core, f, member, &held))
        obstacle = held.text;
    journal_member(core, member, name);
    if (obstacle != NULL) {
        journal_reply(effects, false, "%s cannot be restarted: %s", name, obstacle);
        return;
    }
    struct member *m = core_member(core, member);
    life_cycle_of(core)->begin_restart(core, member);
    stale_note(core, m->service);
    stale_service(core, m->service);
    stale_tied(core);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, name, "restart requested by %s%s%s",
                f->request.author, f->request.reason[0] ? ": " : "", f->request.reason);
    journal_reply(effects, true, "restarting %s%s", name,
                  ledger_running(m) == COMMAND_CLEAR && core_service(core, m->service)->has_users
                      ? " and the services that require it"
                      : "");
}
