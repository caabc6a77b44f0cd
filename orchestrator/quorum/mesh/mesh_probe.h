/* A stateful firewall lets established links live on, so only a new connection shows that a port
 * is closed. The other controller does not see the probe, whatever its version. */
#ifndef QUORUM_MESH_MESH_PROBE_H
#define QUORUM_MESH_MESH_PROBE_H

#include "orchestrator/quorum/mesh/mesh.h"

struct mesh_probe {
    struct address_search *search;
    struct tcp_probe *tcp;
    int error;     /* This is the errno of the latest probe. */
    int closed_by; /* This is the same, once enough of them have failed. */
    uint32_t failures;
    uint32_t rounds, silent_rounds; /* They count from the latest probe and the latest frame. */
    uint64_t run;                   /* The failures concern this process of the member. */
};

/* Each call is a round, which lasts a few seconds. Returns
 * the errno with which several probes in a row have failed although the member is running, or 0. */
int mesh_probe_port(struct mesh *mesh, uint32_t id);
void mesh_probe_stop(struct mesh_probe *probe);

/* This is the pure part of a round. Returns whether the next probe is due. */
bool mesh_probe_count_round(struct mesh_probe *probe, uint64_t run);

#endif
