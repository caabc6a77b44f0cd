/* What controllers say to each other beside the log. */
#include "orchestrator/quorum/members/cluster.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>

int cluster_talk(struct quorum *q, uint32_t to, const Ephor__Talk *talk)
{
    if (q->mesh == NULL)
        return ERR_AGAIN;
    size_t size = ephor__talk__get_packed_size(talk);
    uint8_t *bytes = malloc(size + 1);
    PRE(bytes != NULL);
    ephor__talk__pack(talk, bytes);
    int err = mesh_send(q->mesh, to, MESH_TALK, bytes, size);
    free(bytes);
    return err;
}

void cluster_reply(struct quorum *q, uint32_t to, const Ephor__ClusterReply *reply)
{
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    Ephor__Talk talk = EPHOR__TALK__INIT;
    if (to != 0) {
        talk.body_case = EPHOR__TALK__BODY_REPLY;
        talk.reply = (Ephor__ClusterReply *)(uintptr_t)reply;
        cluster_talk(q, to, &talk);
        return;
    }
    m.body_case = EPHOR__MESSAGE__BODY_CLUSTER_REPLY;
    m.cluster_reply = (Ephor__ClusterReply *)(uintptr_t)reply;
    link_send(q->status.link, &m, -1);
}
