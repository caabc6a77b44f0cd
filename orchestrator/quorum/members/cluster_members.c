/* Questions about the members of the cluster. */
#include "orchestrator/quorum/members/cluster.h"

#include "orchestrator/consensus/roster.h"
#include "orchestrator/quorum/quorum.h"

bool cluster_is_alone(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    size_t others = 0;
    for (size_t i = 0; i < m->n_members; i++)
        others += m->members[i]->kind != EPHOR__MEMBER_KIND__LEARNER &&
                  m->members[i]->id != q->controller;
    return others == 0 && m->n_members > 0;
}

void cluster_count_peers(const struct quorum *q, uint32_t *peers, uint32_t *linked)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const char *text;
    *peers = *linked = 0;
    for (size_t i = 0; i < m->n_members && q->mesh != NULL; i++) {
        if (m->members[i]->id == q->controller)
            continue;
        (*peers)++;
        *linked += mesh_is_connected(q->mesh, m->members[i]->id, &text);
    }
}

bool cluster_is_linked(const struct quorum *q, uint32_t id)
{
    const char *text;
    return q->mesh != NULL && mesh_is_connected(q->mesh, id, &text);
}

uint32_t cluster_seat_of(const struct quorum *q, uint32_t id)
{
    const Ephor__ClusterMember *member = roster_find(engine_members(q->engine), id);
    if (member == NULL)
        return 0;
    return member->seat != 0 ? member->seat : member->id; /* of a log that knew no seats */
}

const char *cluster_name_of(const struct quorum *q, uint32_t id)
{
    const Ephor__ClusterMember *member = roster_find(engine_members(q->engine), id);
    return member == NULL ? "" : member->name;
}

bool cluster_is_witness(const struct quorum *q)
{
    const Ephor__ClusterMember *self = roster_find(engine_members(q->engine), q->controller);
    return self != NULL && self->wanted == EPHOR__MEMBER_KIND__WITNESS;
}
