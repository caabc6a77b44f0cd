/* The kernel decides on DNAT with the first packet of a flow, and a UDP flow lasts for as long as
 * its client sends. When an address comes or goes, its flows are therefore deleted, so that their
 * next packets are judged again.
 *
 * The table may have millions of entries. It is read in pieces, between which leases are renewed.
 */
#include "actions/node/system.h"

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

enum { PIECE_SIZE = 32768 };

static int compare_keys(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct nft_key));
}

static bool is_stale(const struct stale_flows *flows, const struct nlattr **entry)
{
    const struct nlattr *tuple[CTA_TUPLE_PROTO + 1], *ends[CTA_IP_V6_DST + 1];
    const struct nlattr *protocol[CTA_PROTO_NUM + 1];
    netlink_nested(entry[CTA_TUPLE_ORIG], tuple, CTA_TUPLE_PROTO);
    netlink_nested(tuple[CTA_TUPLE_IP], ends, CTA_IP_V6_DST);
    netlink_nested(tuple[CTA_TUPLE_PROTO], protocol, CTA_PROTO_NUM);
    if (mnl_attr_get_u8(protocol[CTA_PROTO_NUM]) != IPPROTO_UDP)
        return false;
    bool is_v6 = ends[CTA_IP_V6_DST] != NULL;
    struct nft_key key = {.size = is_v6 ? 16 : 4};
    memcpy(key.bytes, mnl_attr_get_payload(ends[is_v6 ? CTA_IP_V6_DST : CTA_IP_V4_DST]), key.size);
    return bsearch(&key, flows->keys.data, flows->searched, sizeof(key), compare_keys) != NULL;
}

/* An entry has all that identifies it, so it serves as the request for its deletion. */
static void delete_if_stale(struct system *system, const struct nlmsghdr *message)
{
    const struct nlattr *entry[CTA_TUPLE_ORIG + 1];
    netlink_attributes(message, sizeof(struct nfgenmsg), entry, CTA_TUPLE_ORIG);
    if (entry[CTA_TUPLE_ORIG] == NULL || !is_stale(&system->flows, entry))
        return;
    struct nlmsghdr *request =
        memcpy(netlink_next(&system->filter, NLMSG_ALIGN(message->nlmsg_len)), message,
               message->nlmsg_len);
    request->nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE;
    request->nlmsg_flags = NLM_F_REQUEST;
    netlink_send(&system->filter);
}

static void end_search(struct stale_flows *flows)
{
    netlink_close(&flows->table);
    buf_consume(&flows->keys, flows->searched * sizeof(struct nft_key));
    flows->searched = 0;
}

int stale_flows_search(struct stale_flows *flows)
{
    static const struct {
        struct nlmsghdr header;
        struct nfgenmsg all_families;
    } request = {.header = {.nlmsg_len = sizeof(request),
                            .nlmsg_type = NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET,
                            .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
    if (flows->searched == 0 && flows->keys.size > 0) {
        flows->searched = flows->keys.size / sizeof(struct nft_key);
        qsort(flows->keys.data, flows->searched, sizeof(struct nft_key), compare_keys);
        if (netlink_open(&flows->table, NETLINK_NETFILTER) != 0 ||
            mnl_socket_sendto(flows->table.socket, &request, sizeof(request)) < 0)
            end_search(flows);
    }
    return flows->searched > 0 ? mnl_socket_get_fd(flows->table.socket) : -1;
}

void stale_flows_read(struct system *system)
{
    _Alignas(struct nlmsghdr) char piece[PIECE_SIZE];
    int size = (int)mnl_socket_recvfrom(system->flows.table.socket, piece, sizeof(piece));
    bool is_over = size <= 0;
    for (const struct nlmsghdr *m = (void *)piece; !is_over && mnl_nlmsg_ok(m, size);
         m = mnl_nlmsg_next(m, &size)) {
        is_over = m->nlmsg_type == NLMSG_DONE || m->nlmsg_type == NLMSG_ERROR;
        if (!is_over)
            delete_if_stale(system, m);
    }
    if (is_over)
        end_search(&system->flows);
}
