#include "orchestrator/quorum/peers/relay.h"

#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"

void relay_send(struct quorum *q, const Ephor__RelayedResults *results)
{
    const Ephor__Membership *members = engine_members(q->engine);
    Ephor__Talk talk = EPHOR__TALK__INIT;
    talk.body_case = EPHOR__TALK__BODY_RELAYED_RESULTS;
    talk.relayed_results = (Ephor__RelayedResults *)(uintptr_t)results;
    for (size_t i = 0; i < members->n_members; i++) {
        const Ephor__ClusterMember *to = members->members[i];
        if (to->id != q->controller && to->kind != EPHOR__MEMBER_KIND__WITNESS &&
            mesh_backlog(q->mesh, to->id, MESH_TALK) < RELAY_BACKLOG_MAX)
            cluster_talk(q, to->id, &talk);
    }
}

void relay_receive(struct quorum *q, uint32_t origin, const Ephor__RelayedResults *results)
{
    Ephor__RelayedResults own = EPHOR__RELAYED_RESULTS__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    own.origin = origin;
    own.list = results->list;
    m.body_case = EPHOR__MESSAGE__BODY_RELAYED_RESULTS;
    m.relayed_results = &own;
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        link_send(q->checkers[i].link, &m, -1);
}
