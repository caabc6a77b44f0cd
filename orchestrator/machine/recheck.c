#include "orchestrator/machine/recheck.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/machine/login_results.h"

bool recheck_includes(const struct core *core, const struct object *object, int32_t check)
{
    struct object part = OBJECT_NONE;
    part.check = check;
    object_complete(core, &part);
    return object_is_part_of(&part, object);
}

int32_t recheck_login_node(const struct core *core, const struct object *object)
{
    bool is_node_or_member = object->check == NONE && object->vip == NONE &&
                             (object->service == NONE || object->member != NONE);
    return is_node_or_member && login_results_are_expected(core, object->node) ? object->node
                                                                               : NONE;
}

void recheck_apply(struct recheck *recheck, const struct core *core, const Ephor__Request *asked,
                   struct effects *effects)
{
    const char *name = asked->service;
    struct object object;
    uint32_t count = 0;
    if (!object_find(core, name, &object)) {
        journal_reply(effects, false,
                      "there is no service, node, VIP or check '%.100s'; a member is SERVICE/NODE",
                      name);
        return;
    }
    for (int32_t i = 0; i < core_check_count(core); i++)
        count += recheck_includes(core, &object, i);
    bool tests_login = recheck_login_node(core, &object) != NONE;
    if (count == 0 && !tests_login) {
        journal_reply(effects, false, "%s has no checks", name);
        return;
    }
    *recheck = (struct recheck){.index = core->index, .object = object};
    journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, name, "recheck requested by %s",
                asked->author);
    journal_reply(effects, true, "%s: %u %s due now%s", name, count,
                  count == 1 ? "check is" : "checks are",
                  tests_login ? ", and a test of the SSH login" : "");
}

void recheck_for_notifier(struct recheck *recheck, const struct core *core, uint64_t index,
                          const Ephor__Notification *asked)
{
    recheck->count = 0;
    for (size_t i = 0; i < asked->n_rechecks && i < RECHECKS_MAX; i++)
        if (asked->rechecks[i] < core->shape.checks &&
            core_check(core, (int32_t)asked->rechecks[i])->verdict != STATE_OK)
            recheck->checks[recheck->count++] = (int32_t)asked->rechecks[i];
    recheck->index = recheck->count > 0 ? index : 0;
}
