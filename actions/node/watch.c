/* Notices what other programs do to the addresses and tables of Ephor.
 *
 * Addresses and links report their changes. The ruleset is polled instead: while any process
 * subscribes to its events, the kernel keeps a buffer for each element of a transaction, which
 * comes to more than a gigabyte for a block list of 100,000 ranges. */
#include "actions/node/system.h"

#include "actions/node/holder_ports.h"
#include "actions/node/nftables.h"

#include <errno.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>

enum {
    LOOK_MS = 250, /* Each line causes a look, too, so a holder needs no timer. */
    /* A node that has lost a lease may have clients that still send to it. Only its rules keep
     * them from a container, so it looks more often, for as long as TCP repeats a segment. */
    LAPSED_LOOK_MS = 20,
    LAPSED_MS = 15 * 60 * 1000,
    EVENTS_MAX = 1000, /* at a time */
};

static const struct nft_table tables[] = {{.family = NFPROTO_INET, .name = GUARD_TABLE},
                                          {.family = NFPROTO_ARP, .name = GUARD_TABLE},
                                          {.family = NFPROTO_IPV6, .name = GUARD_TABLE},
                                          {.family = NFPROTO_INET, .name = PORTS_TABLE},
                                          {.family = NFPROTO_INET, .name = ROLES_TABLE}};

enum { TABLES = sizeof(tables) / sizeof(tables[0]), OF_WARDEN = TABLES - 1 };

/* ---------------------------------------------------------------- addresses */

/* Returns a socket for these groups of events, or -1. The kernel filters out each renewed lifetime,
 * which it reports as a new address, and the routes of routing daemons. */
static int subscribe(uint32_t groups)
{
    enum { PROTOCOL_AT = NLMSG_HDRLEN + offsetof(struct rtmsg, rtm_protocol) };
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWADDR), 6, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWROUTE), 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_DELROUTE), 0, 5),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, PROTOCOL_AT),
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, RTPROT_STATIC, 0, 3),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTPROT_RA, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, RTPROT_DHCP, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX)};
    const struct sock_fprog filter = {sizeof(code) / sizeof(code[0]), code};
    const struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = groups};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) != 0 ||
                    bind(fd, (const struct sockaddr *)&address, sizeof(address)) != 0)) {
        close(fd);
        return -1;
    }
    return fd;
}

/* IPv4 routes that go with their link or address have no events of their own. */
void watch_open(struct watch *watch)
{
    uint32_t groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
    watch->fd = subscribe(groups);
    watch->routes_fd = subscribe(groups | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE);
}

/* Events may be lost, so they only cause a listing. Returns whether there were any. */
static bool discard_events(int fd)
{
    char byte;
    int count = 0;
    while (count < EVENTS_MAX && (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS))
        count++;
    return count > 0;
}

void watch_read_events(struct system *system, int64_t now_ms)
{
    discard_events(system->watch.fd);
    holder_note_address_event(&system->holder, now_ms);
}

bool watch_has_route_news(const struct watch *watch)
{
    return watch->routes_fd < 0 || discard_events(watch->routes_fd);
}

/* ---------------------------------------------------------------- tables */

static int on_generation(const struct nlmsghdr *message, void *data)
{
    const struct nlattr *attributes[NFTA_GEN_ID + 1];
    netlink_attributes(message, sizeof(struct nfgenmsg), attributes, NFTA_GEN_ID);
    if (attributes[NFTA_GEN_ID] != NULL)
        *(uint32_t *)data = mnl_attr_get_u32(attributes[NFTA_GEN_ID]);
    return MNL_CB_OK;
}

/* This is FNV-1a. It leaves out the headers, which have the generation. */
static int add_to_digest(const struct nlmsghdr *message, void *data)
{
    uint64_t *digest = data;
    const uint8_t *end = mnl_nlmsg_get_payload_tail(message);
    for (const uint8_t *byte = mnl_nlmsg_get_payload_offset(message, sizeof(struct nfgenmsg));
         byte < end; byte++)
        *digest = (*digest ^ *byte) * UINT64_C(1099511628211);
    return MNL_CB_OK;
}

static struct nft_table table_on(struct netlink *netlink, size_t number)
{
    return (struct nft_table){netlink, tables[number].family, tables[number].name, NULL};
}

/* Returns 0 if the table is missing. One that was loaded from a saved copy has another handle. */
static uint64_t read_digest(struct system *system, size_t number)
{
    const struct nft_table table = table_on(&system->queries, number);
    uint64_t digest = 0;
    mnl_attr_put_strz(nft_begin_request(&table, NFT_MSG_GETTABLE, 0), NFTA_TABLE_NAME, table.name);
    if (netlink_get(table.netlink, add_to_digest, &digest) != 0)
        return 0;
    mnl_attr_put_strz(nft_begin_request(&table, NFT_MSG_GETRULE, NLM_F_DUMP), NFTA_RULE_TABLE,
                      table.name);
    netlink_list(table.netlink, add_to_digest, &digest);
    return digest;
}

bool watch_note_rules(struct system *system)
{
    struct watch *watch = &system->watch;
    const struct nft_table any = {.netlink = &system->queries};
    uint32_t generation = watch->generation;
    uint64_t digest = watch->digest;
    nft_begin_request(&any, NFT_MSG_GETGEN, 0);
    netlink_get(any.netlink, on_generation, &watch->generation);
    if (watch->generation == generation)
        return false;
    watch->digest = 0;
    for (size_t i = 0; i < TABLES; i++)
        if ((i == OF_WARDEN) == watch->is_of_warden)
            watch->digest += (i + 1) * read_digest(system, i);
    return watch->digest != digest;
}

/* The second condition covers a flush right after a change of this session. */
void watch_check_rules(struct system *system)
{
    const struct holder *holder = &system->holder;
    bool needs_rules = system->watch.is_of_warden || holder->has_rules ||
                       system->nat.known.size > 0 || holder->ports->count > 0;
    if ((watch_note_rules(system) && needs_rules) ||
        (holder->has_rules && system->watch.digest == 0))
        holder_note_damaged_rules(&system->holder);
}

int watch_commit_rules(struct system *system)
{
    watch_check_rules(system);
    int error = nft_commit(&system->filter);
    if (error == 0)
        watch_note_rules(system);
    return error;
}

static int delete_table(struct system *system, size_t number)
{
    const struct nft_table table = table_on(&system->filter, number);
    if (read_digest(system, number) == 0)
        return 0;
    nft_begin_transaction(table.netlink);
    nft_delete_table(&table);
    return nft_commit(table.netlink);
}

int watch_delete_tables(struct system *system)
{
    int error = 0;
    for (size_t i = 0; i < TABLES && error == 0; i++)
        error = delete_table(system, i);
    return error;
}

int watch_delete_role_table(struct system *system)
{
    return delete_table(system, OF_WARDEN);
}

bool watch_has_role_table(struct system *system)
{
    return read_digest(system, OF_WARDEN) != 0;
}

/* ---------------------------------------------------------------- when to look */

bool watch_is_urgent(const struct system *system, int64_t now_ms)
{
    const struct holder *holder = &system->holder;
    bool relies_on_rules = system->nat.state == NAT_GUARDED || holder->ports->count > 0;
    return holder->is_leader && relies_on_rules && holder->repair.lapsed_ms > 0 &&
           now_ms - holder->repair.lapsed_ms < LAPSED_MS;
}

int64_t watch_next_ms(const struct system *system, int64_t now_ms)
{
    if (!system->holder.is_leader)
        return INT64_MAX;
    return system->watch.looked_ms + (watch_is_urgent(system, now_ms) ? LAPSED_LOOK_MS : LOOK_MS);
}

void watch_look(struct system *system, int64_t now_ms)
{
    if (!system->holder.is_leader || now_ms - system->watch.looked_ms < LAPSED_LOOK_MS)
        return;
    system->watch.looked_ms = now_ms;
    watch_check_rules(system);
}
