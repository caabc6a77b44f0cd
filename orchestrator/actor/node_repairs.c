/* Reports what ephor-node has restored by itself. A program that keeps removing an address must not
 * flood the journal, so repairs beyond a rate are counted, and reported with the latest one. */
#include "orchestrator/actor/node.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/core/core.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { BURST = 5, INTERVAL_MS = 60000 };

static void log_repairs(struct actor_node *node)
{
    struct node_repairs *r = &node->repairs;
    int64_t now_ms = now_mono_ms();
    if (r->paid_ms - now_ms > (int64_t)(BURST - 1) * INTERVAL_MS)
        return;
    r->paid_ms = (r->paid_ms > now_ms ? r->paid_ms : now_ms) + INTERVAL_MS;
    if (r->unlogged == 1)
        log_warning("lease", "%s: ephor-node has restored %s", node->name, r->text);
    else
        log_warning("lease", "%s: ephor-node has restored %s (the last of %u repairs)", node->name,
                    r->text, r->unlogged);
    r->unreported += r->unlogged;
    r->unlogged = 0;
}

/* Earlier versions do not know the fact. Without a leader, the outbox must not grow for ever. */
static void report_repairs(struct actor_node *node)
{
    struct node_repairs *r = &node->repairs;
    if (r->unlogged > 0)
        log_repairs(node);
    if (r->unreported == 0 || node->actor->rules < RULES_ALONE ||
        outbox_count_repairs(node->actor, node->name) >= BURST)
        return;
    Ephor__Repair repair = EPHOR__REPAIR__INIT;
    repair.node = node->name;
    repair.restored = r->text;
    repair.count = r->unreported;
    repair.wall_ms = &r->wall_ms;
    repair.n_wall_ms = 1;
    outbox_repair(node->actor, &repair);
    r->unreported = 0;
}

void node_note_repair(struct actor_node *node, const char *text)
{
    char clean[sizeof(node->repairs.text)] = "";
    mask_sanitize(clean, sizeof(clean), text, strlen(text));
    if (clean[0] == '\0')
        return;
    memcpy(node->repairs.text, clean, sizeof(clean));
    node->repairs.wall_ms = now_wall_ms();
    node->repairs.unlogged++;
    report_repairs(node);
}

void nodes_report_repairs(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        report_repairs(node);
}
