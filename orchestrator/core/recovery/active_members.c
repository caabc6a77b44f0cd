/* Where a service is active, and what is going on with it, in a word. */
#include "orchestrator/core/rules/dependencies.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/activity.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"

#include <stdio.h>

bool core_is_idle(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct node *node = core_node(core, m->node);
    bool is_standby =
        s->run == RUN_ACTIVE && s->active != NONE && s->active != member && !ledger_is_moving(s);
    return (is_standby || stop_request_excuses(core, s) ||
            ledger_instance_of(core, member)->is_halted) &&
           m->verdict == STATE_CRITICAL && node->verdict != STATE_CRITICAL &&
           !node_is_unreachable(node);
}

bool core_is_active(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    for (int32_t i = s->vips; i != NONE && s->is_spread; i = core_vip(core, i)->next)
        if (core_vip(core, i)->holder == m->node)
            return true;
    return s->active == member ||
           (s->is_spread && s->vips == NONE && m->is_known && m->verdict != STATE_CRITICAL);
}

const char *core_active_nodes(const struct core *core, int32_t service, char text[LINE_SIZE])
{
    const struct service *s = core_service(core, service);
    char all[LINE_SIZE + NAME_SIZE + 2]; /* room for the name that no longer fits */
    size_t used = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (core_is_active(core, i) && used < LINE_SIZE)
            used += (size_t)snprintf(all + used, sizeof(all) - used, "%s%s", used > 0 ? ", " : "",
                                     core_node_of(core, i)->name);
    if (used > 0)
        text_copy_words(text, LINE_SIZE, all);
    return used == 0 ? NULL : text;
}

const char *core_service_phase(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    if (ledger_is_moving(s))
        return ledger_move_name(s);
    if (s->is_stopped && s->active == NONE)
        return activity_has_commands(core, s) ? N_("stopping") : N_("stopped");
    if (s->is_spread)
        return N_("steady");
    if (ledger_is_moving(core_service(core, dependency_head(core, service))))
        return N_("following");
    if (s->active == NONE)
        return N_("placing");
    const struct member *m = core_member(core, s->active);
    return ledger_is_busy(m) ? ledger_member_name(m) : N_("steady");
}
