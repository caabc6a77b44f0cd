/* Results of passive checks, told to any controller, are for the checkers of all: each has its
 * opinion of them as of everything else. Only a result that was long awaited costs an entry
 * of the log (machine/passive_waits.h). */
#include "orchestrator/quorum/peers/passive.h"

#include "checks/passive_order.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"

#include <stdlib.h>

void passive_give(struct quorum *q, const Ephor__PassiveResults *results)
{
    Ephor__Message *m =
        MESSAGE_OF(PASSIVE_RESULTS, passive_results, (Ephor__PassiveResults *)(uintptr_t)results);
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        link_send(q->checkers[i].link, m, -1);
}

/* The leader would notice this some seconds later. A job that reports and then reboots the machine
 * would be missed too early. */
static void end_waits(struct quorum *q, const Ephor__PassiveResults *results)
{
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    Ephor__PassiveWait list[PASSIVE_WAITS_OF_ENTRY], *pointers[PASSIVE_WAITS_OF_ENTRY];
    m.waits = pointers;
    for (size_t i = 0; i < results->n_results && m.n_waits < PASSIVE_WAITS_OF_ENTRY; i++) {
        if (passive_waits_find(&q->machine.passive_waits, results->results[i]->check) == 0)
            continue;
        ephor__passive_wait__init(pointers[m.n_waits] = &list[m.n_waits]);
        list[m.n_waits++].check = results->results[i]->check;
    }
    if (m.n_waits > 0)
        proposals_add(q, PROPOSAL_FORWARDED, FACT_OF(NOTIFICATION, notification, &m), NULL, 0,
                      NULL);
}

/* Who cannot be told now finds that it has heard nothing, and says so. */
void passive_spread(struct quorum *q, const Ephor__PassiveResults *results)
{
    const Ephor__Membership *members = engine_members(q->engine);
    Ephor__Talk *talk =
        TALK_OF(PASSIVE_RESULTS, passive_results, (Ephor__PassiveResults *)(uintptr_t)results);
    passive_give(q, results);
    end_waits(q, results);
    for (size_t i = 0; members != NULL && i < members->n_members; i++)
        if (members->members[i]->id != q->controller)
            cluster_talk(q, members->members[i]->id, talk);
}

static bool is_passive(Ephor__CheckKind kind)
{
    return kind == EPHOR__CHECK_KIND__PASSIVE;
}

/* The log knows the age of a result only roughly, so no action may depend on the check. Earlier
 * rules do not know it at all, and so an OK must not be one that expires. */
static bool can_restore(const struct core *core, const struct check *check, uint32_t fresh_ms)
{
    bool is_observed = check->scope == SCOPE_MEMBER &&
                       core_service(core, core_member(core, check->target)->service)->is_observed;
    return (is_observed || !check->failover) && check->told != STATE_UNKNOWN &&
           (check->told != STATE_OK || fresh_ms == 0 || core->rules >= RULES_PROBLEMS);
}

void passive_restore(struct quorum *q)
{
    const struct core *core = q->machine.core;
    /* Until the log mentions this run, the state may be an old one. */
    if (core == NULL || q->seat == 0 || core->controllers[q->seat - 1].run != q->proposals.run)
        return;
    const ProtobufCBinaryData policy = machine_policy_bytes(&q->machine);
    size_t count = 0;
    Ephor__Check **checks = policy_take_checks(&policy, is_passive, &count);
    Ephor__PassiveResults results = EPHOR__PASSIVE_RESULTS__INIT;
    Ephor__PassiveResult *list = calloc(count + 1, sizeof(*list));
    results.results = calloc(count + 1, sizeof(Ephor__PassiveResult *));
    for (size_t i = 0; checks != NULL && list != NULL && results.results != NULL && i < count;
         i++) {
        int32_t number = core_find_check(core, checks[i]->id);
        if (number == NONE)
            continue;
        const struct check *check = core_check(core, number);
        const char *text = check->told == STATE_OK ? "" : core_check_more(core, check)->text;
        ephor__passive_result__init(&list[i]);
        list[i].check = checks[i]->id;
        list[i].state = (Ephor__State)check->told;
        list[i].output = (char *)(uintptr_t)(text[0] != '\0' ? text : "(as before the restart)");
        list[i].time_s = PASSIVE_RESTORED_S;
        list[i].received_wall_ms = passive_waits_find(&q->machine.passive_waits, checks[i]->id);
        list[i].is_only_date = !can_restore(core, check, checks[i]->fresh_ms);
        if (!list[i].is_only_date || list[i].received_wall_ms != 0)
            results.results[results.n_results++] = &list[i];
    }
    if (results.n_results > 0)
        passive_give(q, &results);
    free(results.results);
    free(list);
    policy_free_checks(checks, count);
}
