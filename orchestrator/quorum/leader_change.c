#include "orchestrator/quorum/leader_change.h"

#include "orchestrator/base/log.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/peers/peers.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

void leader_change_note(struct quorum *q, uint32_t leader, uint64_t term)
{
    if (q->leader != 0 && (q->leader != leader || q->leader_term != term))
        q->presence.led_until_wall_ms = now_wall_ms();
    q->leader = leader;
    q->leader_term = term;
}

/* Who leads may be another one now: what is on its way goes to that one. */
void leader_change_look(struct quorum *q)
{
    struct engine_status status;
    uint32_t leader = engine_leader(q->engine);
    engine_status(q->engine, &status);
    /* The same one in another term has lost what it had been given and not committed. */
    if (leader == q->leader && (leader == 0 || status.term == q->leader_term))
        return;
    leader_change_note(q, leader, status.term);
    const char *name = cluster_name_of(q, leader); /* who joins knows no names yet */
    if (leader != q->controller && name[0] != '\0')
        log_info("leader", "%s leads", name);
    observers_on_leader(q->observers);
    proposals_restart(q);
    linearizable_reads_restart(q);
    policy_proposals_propose(q);
    presence_work(q);
    peers_send_state(q);
}
