#include "orchestrator/actor/identity.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

static uint8_t *copy_bytes(const ProtobufCBinaryData *bytes)
{
    uint8_t *copy = calloc(1, bytes->len + 1);
    PRE(copy != NULL);
    if (bytes->len > 0)
        memcpy(copy, bytes->data, bytes->len);
    return copy;
}

/* The list begins with the latest identity, which has this number, counted from 1. */
static void set_known_hosts(struct identity *list, size_t number, const Ephor__SshIdentity *from)
{
    if (from->known_hosts_of == 0) {
        list->owns_known_hosts = true;
        list->known_hosts = copy_bytes(&from->known_hosts);
        list->known_hosts_size = from->known_hosts.len;
        list->known_hosts_hash = XXH3_64bits(list->known_hosts, list->known_hosts_size);
        list->index = known_index_new((const char *)list->known_hosts, list->known_hosts_size);
        return;
    }
    const struct identity *owner = list;
    for (; number > from->known_hosts_of; number--)
        owner = owner->next;
    PRE(owner->owns_known_hosts);
    list->index = owner->index;
    list->known_hosts = owner->known_hosts;
    list->known_hosts_size = owner->known_hosts_size;
    list->known_hosts_hash = owner->known_hosts_hash;
}

static void set_jump(struct identity *identity, const char *jump)
{
    struct ssh_hop hop;
    identity->jump = strdup(jump);
    PRE(identity->jump != NULL);
    if (jump[0] != '\0' && ssh_hop_parse(jump, &hop))
        identity->jump_known_hosts =
            strdup(known_index_select(identity->index, hop.host, hop.port, NULL));
}

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

struct identity *identities_copy(Ephor__SshIdentity *const *from, size_t count)
{
    struct identity *list = NULL;
    for (size_t i = 0; i < count; i++) {
        struct identity *identity = calloc(1, sizeof(*identity));
        PRE(identity != NULL);
        identity->nodes = calloc(from[i]->n_nodes + 1, sizeof(identity->nodes[0]));
        PRE(identity->nodes != NULL);
        for (; identity->node_count < from[i]->n_nodes; identity->node_count++)
            text_copy(identity->nodes[identity->node_count], NAME_SIZE,
                      from[i]->nodes[identity->node_count]);
        qsort(identity->nodes, identity->node_count, NAME_SIZE, by_name);
        identity->key = copy_bytes(&from[i]->key);
        identity->key_size = from[i]->key.len;
        identity->next = list;
        list = identity;
        identity->certificate = (char *)copy_bytes(&from[i]->certificate);
        set_known_hosts(list, i + 1, from[i]);
        set_jump(identity, from[i]->jump);
    }
    return list;
}

void identities_free(struct identity *list)
{
    while (list != NULL) {
        struct identity *identity = list;
        list = identity->next;
        explicit_bzero(identity->key, identity->key_size);
        free(identity->key);
        free(identity->certificate);
        free(identity->jump);
        free(identity->jump_known_hosts);
        if (identity->owns_known_hosts) {
            known_index_free(identity->index);
            free(identity->known_hosts);
        }
        free(identity->nodes);
        free(identity);
    }
}

const struct identity *identity_find(const struct identity *list, const char *node)
{
    const struct identity *other = NULL;
    for (const struct identity *i = list; i != NULL; i = i->next) {
        if (i->node_count > 0 && bsearch(node, i->nodes, i->node_count, NAME_SIZE, by_name) != NULL)
            return i->key_size > 0 ? i : NULL;
        if (i->node_count == 0 && i->key_size > 0)
            other = i;
    }
    return other;
}

bool identity_equal(const struct identity *a, const struct identity *b)
{
    if (a == b || a == NULL || b == NULL)
        return a == b;
    /* A renewed certificate is no reason to end a session. */
    return a->key_size == b->key_size && strcmp(a->jump, b->jump) == 0 &&
           a->known_hosts_size == b->known_hosts_size && memcmp(a->key, b->key, a->key_size) == 0 &&
           a->known_hosts_hash == b->known_hosts_hash;
}

void identity_fill(const struct identity *identity, struct ssh_params *params,
                   struct known_search *search)
{
    params->key = identity->key;
    params->key_size = identity->key_size;
    params->certificate = identity->certificate;
    params->jump = identity->jump;
    params->jump_known_hosts = identity->jump_known_hosts;
    params->known_hosts = known_index_select(identity->index, params->host, params->port, search);
    params->known_hosts_size = strlen(params->known_hosts);
}
