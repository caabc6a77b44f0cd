/* A question about each machine stays open, so that its answers to others on this host are heard,
 * too. One name is resolved at a time. */
#include "orchestrator/sys/net/macs.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/known_names.h"
#include "orchestrator/sys/now.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <stdlib.h>
#include <string.h>

enum {
    AGAIN_MS = 5000,
    MACS_MAX = 4,         /* of one machine: it answers on each of its interfaces there */
    MACHINES_MAX = 10000, /* as many nodes as there may be; then the oldest are forgotten */
    HOST_SIZE = 256,
    PROOFS_MAX = 256, /* holders of addresses; then the oldest are forgotten */
};

struct machine { /* as it is known on one segment */
    char host[HOST_SIZE];
    int segment;
    uint8_t list[MACS_MAX][MAC_SIZE]; /* the newest first */
    size_t count;
    bool is_this_one;
    int64_t asked_ms;
    struct question question;
    struct machine *next;
};

struct resolution { /* outlives the macs: it cannot be called off */
    struct macs *macs;
    char host[HOST_SIZE];
};

struct macs {
    struct loop *loop;
    struct neighbours *neighbours;
    struct machine *machines; /* the newest first */
    size_t count;
    struct resolution *resolution;
    struct proof {
        uint8_t mac[MAC_SIZE];
        int64_t at_ms;
    } proofs[PROOFS_MAX];
};

static bool is_of(const struct machine *machine, const uint8_t mac[MAC_SIZE])
{
    for (size_t i = 0; i < machine->count; i++)
        if (memcmp(machine->list[i], mac, MAC_SIZE) == 0)
            return true;
    return false;
}

static void on_answer(void *data, const uint8_t mac[MAC_SIZE])
{
    struct machine *machine = data;
    if (is_of(machine, mac))
        return;
    memmove(machine->list[1], machine->list[0], sizeof(machine->list) - MAC_SIZE);
    memcpy(machine->list[0], mac, MAC_SIZE);
    machine->count += machine->count < MACS_MAX;
}

static struct machine *find(const struct macs *macs, int segment, const char *host)
{
    struct machine *machine = macs->machines;
    while (machine != NULL && (machine->segment != segment || strcmp(machine->host, host) != 0))
        machine = machine->next;
    return machine;
}

static void forget(struct macs *macs, struct machine **at)
{
    struct machine *machine = *at;
    *at = machine->next;
    neighbours_end(macs->neighbours, &machine->question);
    free(machine);
    macs->count--;
}

static void forget_oldest(struct macs *macs)
{
    struct machine **at = &macs->machines;
    while ((*at)->next != NULL)
        at = &(*at)->next;
    forget(macs, at);
}

static struct machine *add(struct macs *macs, int segment, const char *host)
{
    struct machine *machine = calloc(1, sizeof(*machine));
    if (machine == NULL)
        return NULL;
    if (macs->count == MACHINES_MAX)
        forget_oldest(macs);
    text_copy(machine->host, sizeof(machine->host), host);
    machine->segment = segment;
    machine->question = (struct question){.names_us = true, .cb = on_answer, .data = machine};
    machine->next = macs->machines;
    macs->machines = machine;
    macs->count++;
    return machine;
}

/* ---------------------------------------------------------------- names */

static void take_address(struct machine *machine, const struct sockaddr *from)
{
    struct ip_address *to = &machine->question.address;
    memset(to, 0, sizeof(*to));
    to->is_v6 = from->sa_family == AF_INET6;
    if (to->is_v6)
        memcpy(to->bytes, &((const struct sockaddr_in6 *)(const void *)from)->sin6_addr, 16);
    else
        memcpy(to->bytes, &((const struct sockaddr_in *)(const void *)from)->sin_addr, 4);
}

static void on_resolved(void *data, int err, const struct sockaddr *address, socklen_t size)
{
    struct resolution *resolution = data;
    struct macs *macs = resolution->macs;
    (void)size;
    for (struct machine *m = macs == NULL ? NULL : macs->machines; m != NULL; m = m->next)
        if (err == ERR_OK && strcmp(m->host, resolution->host) == 0)
            take_address(m, address);
    if (macs != NULL)
        macs->resolution = NULL;
    free(resolution);
}

static void resolve(struct macs *macs, const char *host)
{
    if (macs->resolution != NULL)
        return;
    struct resolution *resolution = calloc(1, sizeof(*resolution));
    if (resolution == NULL)
        return;
    resolution->macs = macs;
    text_copy(resolution->host, sizeof(resolution->host), host);
    if (loop_resolve(macs->loop, host, 0, on_resolved, resolution) == ERR_OK)
        macs->resolution = resolution;
    else
        free(resolution);
}

/* ---------------------------------------------------------------- what is asked of this file */

/* Its address, as far as it is known by now. */
static bool find_address(struct macs *macs, struct machine *machine)
{
    static const struct ip_address none = {.is_v6 = false};
    struct ip_address literal;
    char first[NAME_ADDRESS_SIZE];
    const char *known = known_names_use(loop_names(macs->loop), machine->host, NAME_FRESH_MS);
    bool has_first = known != NULL && name_list_next(&known, first);
    if (neighbour_parse_address(has_first ? first : machine->host, &literal))
        machine->question.address = literal;
    else if (known == NULL)
        resolve(macs, machine->host);
    return memcmp(&machine->question.address, &none, sizeof(none)) != 0;
}

void macs_learn(struct macs *macs, const struct segment *segment, const char *host)
{
    struct machine *machine = find(macs, segment->index, host);
    struct segment own;
    if (machine == NULL)
        machine = add(macs, segment->index, host);
    bool is_asked =
        machine != NULL && machine->asked_ms > 0 && now_mono_ms() < machine->asked_ms + AGAIN_MS;
    if (machine == NULL || is_asked || !find_address(macs, machine))
        return;
    machine->asked_ms = now_mono_ms();
    segment_find(&machine->question.address, &own);
    machine->is_this_one = own.has_address;
    if (own.has_address)
        on_answer(machine, segment->mac);
    else
        neighbours_ask(macs->neighbours, &machine->question, segment);
}

/* A second interface in the same network answers for the machine's addresses, too. */
static bool is_local(const uint8_t mac[MAC_SIZE])
{
    struct ifaddrs *all;
    bool is_found = false;
    if (getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        const struct sockaddr_ll *link = (const void *)i->ifa_addr;
        is_found |= link != NULL && link->sll_family == AF_PACKET && link->sll_halen == MAC_SIZE &&
                    memcmp(link->sll_addr, mac, MAC_SIZE) == 0;
    }
    freeifaddrs(all);
    return is_found;
}

enum mac_owner macs_owner(const struct macs *macs, const struct segment *segment, const char *host,
                          const uint8_t mac[MAC_SIZE])
{
    const struct machine *machine = find(macs, segment->index, host);
    if (machine == NULL || machine->count == 0)
        return MAC_NOT_KNOWN;
    return is_of(machine, mac) || (machine->is_this_one && is_local(mac)) ? MAC_ITS_OWN
                                                                          : MAC_ANOTHERS;
}

/* Returns the place of this MAC, or else the oldest one. */
static size_t find_proof(const struct macs *macs, const uint8_t mac[MAC_SIZE])
{
    size_t oldest = 0;
    for (size_t i = 0; i < PROOFS_MAX; i++) {
        if (memcmp(macs->proofs[i].mac, mac, MAC_SIZE) == 0)
            return i;
        oldest = macs->proofs[i].at_ms < macs->proofs[oldest].at_ms ? i : oldest;
    }
    return oldest;
}

void macs_note_proof(struct macs *macs, const uint8_t mac[MAC_SIZE])
{
    struct proof *proof = &macs->proofs[find_proof(macs, mac)];
    memcpy(proof->mac, mac, MAC_SIZE);
    proof->at_ms = now_mono_ms();
}

int64_t macs_proof_ms(const struct macs *macs, const uint8_t mac[MAC_SIZE])
{
    const struct proof *proof = &macs->proofs[find_proof(macs, mac)];
    return memcmp(proof->mac, mac, MAC_SIZE) == 0 ? proof->at_ms : 0;
}

struct macs *macs_new(struct loop *loop, struct neighbours *neighbours)
{
    struct macs *macs = calloc(1, sizeof(*macs));
    if (macs != NULL)
        *macs = (struct macs){.loop = loop, .neighbours = neighbours};
    return macs;
}

void macs_free(struct macs *macs)
{
    if (macs == NULL)
        return;
    while (macs->machines != NULL)
        forget(macs, &macs->machines);
    if (macs->resolution != NULL)
        macs->resolution->macs = NULL;
    free(macs);
}
