/* The peers of a mesh, and the state and limits of the links to them. */
#ifndef QUORUM_MESH_MESH_PEER_H
#define QUORUM_MESH_MESH_PEER_H

#include "orchestrator/quorum/mesh/mesh.h"
#include "orchestrator/quorum/mesh/mesh_probe.h"
#include "orchestrator/raft/raft.h"

enum {
    MESH_HELLO_MAX_BYTES = 512,
    MESH_PATIENCE = 4, /* times mesh_params.unheard_max_ms, at most */
};

struct mesh_peer;

struct outbound {
    struct mesh_peer *peer;
    enum mesh_channel channel;
    struct tls_link *link; /* NULL: none */
    bool is_welcomed;
    struct timer *retry;
    int64_t delay_ms;
    int64_t patience_ms; /* a link whose bytes nobody acknowledges for so long is given up */
    int64_t welcomed_ms;
    char text[256];        /* why it is not connected */
    struct outbound *next; /* with a newer certificate: takes the place of this one when welcomed */
};

struct mesh_peer { /* another member */
    struct mesh *mesh;
    uint32_t id;
    uint64_t incarnation; /* 0: any, or not met yet */
    uint64_t run;         /* of the process that connected last ... */
    uint64_t run_before;  /* ... and of another one before */
    uint8_t fingerprint[TLS_FINGERPRINT_SIZE];
    char name[64];
    char host[128];
    uint16_t port;
    struct outbound *out[MESH_CHANNELS]; /* NULL: not opened from here */
    struct mesh_certificate shown;
    struct mesh_probe probe;
    char version[32]; /* from its last hello */
    char boot[40];    /* likewise */
};

struct inbound {
    struct inbound *next;
    struct mesh *mesh;
    struct tls_link *link;
    enum mesh_channel channel;
    uint32_t from; /* 0: no hello yet; of an observer: its id */
    uint64_t run;
    struct timer *deadline;
};

struct mesh {
    struct loop *loop;
    struct mesh_params params;
    const struct mesh_ops *ops;
    void *data;
    struct tls_server *server;
    int fd; /* to listen on as soon as there is a certificate; -1: none */
    bool are_hints;
    struct mesh_peer *peers[RAFT_MEMBERS_MAX];
    uint32_t peer_count;
    struct inbound *inbound;
};

/* The protocols' names by channel. */
const char *mesh_protocol(enum mesh_channel channel);

/* NULL: no such member. */
struct mesh_peer *mesh_find(const struct mesh *mesh, uint32_t id);
struct tls_limits mesh_limits(int64_t patience_ms);
void mesh_note_certificate(struct mesh_peer *peer, const struct tls_peer *tls);

#endif
