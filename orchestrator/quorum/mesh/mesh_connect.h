/* The links that this controller opens. */
#ifndef QUORUM_MESH_MESH_CONNECT_H
#define QUORUM_MESH_MESH_CONNECT_H

#include "orchestrator/quorum/mesh/mesh_peer.h"

/* The first attempt is made after this turn of the loop. */
struct outbound *mesh_outbound_new(struct mesh_peer *peer, enum mesh_channel channel);
void mesh_outbound_free(struct outbound *out);  /* NULL is fine */
void mesh_outbound_renew(struct outbound *out); /* there is a newer certificate */
void mesh_outbound_hurry(struct outbound *out); /* See mesh_hurry. */
void mesh_outbound_wake(struct outbound *out);  /* Ends the pause between two attempts. */

#endif
