#include "orchestrator/core/verdicts/self_doubt.h"

#include "orchestrator/base/text.h"

bool self_doubt_can_see(const struct outward *o, char reason[TEXT_SIZE])
{
    bool is_linked = o->peers > 0 && 2 * o->peers_up >= o->peers;
    reason[0] = '\0';
    if (o->silent_nodes == 0 || 2 * o->silent_nodes < o->nodes || o->canaries_up > 0)
        return true;
    if (o->canaries > 0)
        text_format(
            reason, TEXT_SIZE,
            "it is disconnected: %u of its %u nodes stopped answering, and no canary answers",
            o->silent_nodes, o->nodes);
    else if (o->silent_nodes >= 2 && 2 * o->silent_nodes > o->nodes && !is_linked)
        text_format(reason, TEXT_SIZE,
                    "%u of its %u nodes stopped answering, and nothing confirms that this "
                    "controller is still connected",
                    o->silent_nodes, o->nodes);
    return reason[0] == '\0';
}

bool self_doubt_can_lead(const struct outward *o, const struct lone_leader *leader,
                         char reason[TEXT_SIZE])
{
    reason[0] = '\0';
    if (leader->nodes_lost == 0 || leader->nodes_up > 0 || o->canaries_up > 0)
        return true;
    if (o->canaries > 0)
        text_copy(reason, TEXT_SIZE,
                  "it is disconnected: it reaches no other node, no controller and no canary");
    else if (leader->has_standby)
        text_copy(reason, TEXT_SIZE,
                  "it has lost a controller that still runs, and no canary shows which of them is "
                  "disconnected");
    return reason[0] == '\0';
}
