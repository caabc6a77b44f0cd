/* The end of a session with a node. */
#include "orchestrator/actor/node.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/commands.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/actor/roll_commands.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum {
    BACK_OFF_MAX_MS = 5000,
    STEADY_MS = 5000,      /* a session that had lasted for so long */
    REFUSED_MS = 10000,    /* after a refused login, see on_ssh_close */
    SILENT_AGAIN_MS = 500, /* Dialing costs a node nothing while it does not answer. */
    DIAL_MS = 20,          /* A younger attempt has begun after the return. */
    LINEAR_MS = 1300,      /* For so long TCP repeats a line sooner than a login would end. */
};

void node_close_session(struct actor_node *node)
{
    channel_close(node->lease);
    node->lease = NULL;
    readiness_cancel(node);
    remote_checks_cancel(node);
    roll_commands_cancel(node);
    for (struct pending_order *pending = node->actor->pending; pending != NULL;
         pending = pending->next)
        if (strcmp(pending->node, node->name) == 0 && !node->is_local) /* there it goes on */
            command_cancel(pending);
    ssh_free(node->ssh);
    node->ssh = NULL;
    node->phase = NODE_WAITING;
    node->held_count = 0;
    node->since_ms = 0;
    timer_stop(node->beat);
}

void node_lost(struct actor_node *node, const char *why)
{
    if (node->since_ms > 0 && now_mono_ms() - node->since_ms >= STEADY_MS) {
        node->back_off_ms = NODE_BACK_OFF_MIN_MS;
        node->slow = 0;
    }
    node_report_reach(node, false, node->problem[0] != '\0' ? node->problem : why);
    node_close_session(node);
    int64_t wait_ms = node->refusal[0] != '\0' ? REFUSED_MS : node->back_off_ms;
    if (node->duty == DUTY_ADDRESSES && node->silence != EPHOR__CAUSE__CAUSE_NONE &&
        wait_ms > SILENT_AGAIN_MS)
        wait_ms = SILENT_AGAIN_MS;
    if (node->short_leases.until_ms > 0 && node->back_off_ms <= NODE_BACK_OFF_MIN_MS &&
        node->refusal[0] == '\0')
        wait_ms = 0; /* a short lease has no time for it */
    timer_start(node->retry, node_splay(node, wait_ms), 0);
    node->back_off_ms = node->back_off_ms == 0 ? NODE_BACK_OFF_MIN_MS : node->back_off_ms * 2;
    if (node->back_off_ms > BACK_OFF_MAX_MS)
        node->back_off_ms = BACK_OFF_MAX_MS;
}

/* A login that is under way is left alone, and so is an open session, which may run commands.
 * The session of a new leader has a short limit of its own. */
static bool is_held_up(const struct actor_node *node)
{
    if (node->phase == NODE_CONNECTING)
        return ssh_is_dialing(node->ssh) && now_mono_ms() - node->login_ms >= DIAL_MS;
    if (node->phase == NODE_OPENING || node->phase == NODE_WARM)
        return node->sent_ms > 0 && now_mono_ms() - node->sent_ms >= LINEAR_MS;
    return node->phase == NODE_WAITING;
}

void nodes_hurry(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->duty != DUTY_ADDRESSES || node->is_local || node->refusal[0] != '\0' ||
            !is_held_up(node))
            continue;
        node_close_session(node);
        node->back_off_ms = NODE_BACK_OFF_MIN_MS;
        timer_start(node->retry, 0, 0);
    }
}
