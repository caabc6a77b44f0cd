#include "orchestrator/quorum/catch_up.h"

#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"

/* A command that follows 'systemctl start' should find a leader, if one can be elected. */
enum { LEADER_MS = 3000 };

void catch_up_begin(struct catch_up *catch_up)
{
    *catch_up = (struct catch_up){.is_running = true, .leader_until_ms = now_mono_ms() + LEADER_MS};
}

void catch_up_work(struct quorum *q)
{
    struct catch_up *c = &q->catch_up;
    struct engine_status status;
    if ((!c->is_running && c->leader_until_ms == 0) || q->machine.core == NULL)
        return;
    engine_status(q->engine, &status);
    if (c->index == 0)
        c->index = status.commit_index;
    if (status.applied_index < c->index && !q->is_leading)
        return;
    if (c->is_running) {
        c->is_running = false;
        peers_send_policy(q);
    }
    bool follows =
        q->leader != 0 && q->leader != q->controller && status.applied_index >= status.commit_index;
    if (q->is_leading || follows || now_mono_ms() >= c->leader_until_ms) {
        c->leader_until_ms = 0;
        policy_proposals_propose(q);
    }
}
