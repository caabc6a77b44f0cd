/* The SSH keys and known_hosts that the supervisor has read, by node. */
#ifndef ACTOR_IDENTITY_H
#define ACTOR_IDENTITY_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/ssh/known_index.h"
#include "orchestrator/sys/ssh/ssh.h"

struct identity {
    struct identity *next;
    char (*nodes)[NAME_SIZE]; /* that have it, sorted; none: all others */
    size_t node_count;
    uint8_t *key;
    size_t key_size;
    char *certificate, *jump; /* "": none */
    char *jump_known_hosts;   /* NULL without a jump host */
    uint8_t *known_hosts;
    size_t known_hosts_size;
    uint64_t known_hosts_hash; /* A reload compares the file once for each node. */
    struct known_index *index; /* NULL: The file is empty. */
    bool owns_known_hosts;
};

struct identity *identities_copy(Ephor__SshIdentity *const *from, size_t count);
void identities_free(struct identity *list); /* wipes the keys */

/* Returns NULL if the list has no key for this node. */
const struct identity *identity_find(const struct identity *list, const char *node);
bool identity_equal(const struct identity *a, const struct identity *b); /* NULL is fine */

/* Lends the key and the lines about the host to the parameters of a connection, until the next
 * call. See known_index_select for `search`. */
void identity_fill(const struct identity *identity, struct ssh_params *params,
                   struct known_search *search);

#endif
