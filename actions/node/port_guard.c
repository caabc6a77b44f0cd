/* The table of the ports that follow leases. It is the same as that of ports.sh, which has the
 * reasons, so that either program can take over from the other one. */
#include "actions/node/system.h"

#include "actions/node/holder_ports.h"
#include "actions/node/nftables.h"

#include <endian.h>
#include <fcntl.h>
#include <unistd.h>

#define MARKER "ports" /* This file exists while the table may. */

enum { PRIORITY = 311, PROBE_PRIORITY = -110, TYPE_PORT = 13, TCP_FLAGS_OFFSET = 13 };

static const struct direction {
    bool is_incoming;
    const char *closed, *routing, *local; /* These are the names of its chains. */
    uint32_t routing_hook, local_hook, device_key;
    uint32_t port_offset, peer4_offset, peer6_offset;
} incoming =
    {true,         "closed-in", "guard-in", "local-in", NF_INET_PRE_ROUTING, NF_INET_LOCAL_IN,
     NFT_META_IIF, 2,           12,         8},
  outgoing = {false,
              "closed-out",
              "guard-out",
              "local-out",
              NF_INET_POST_ROUTING,
              NF_INET_LOCAL_OUT,
              NFT_META_OIF,
              0,
              16,
              24};

/* ---------------------------------------------------------------- elements */

static struct nlmsghdr *begin_elements(const struct nft_table *table, uint16_t type,
                                       const char *set)
{
    struct nlmsghdr *request =
        nft_begin_request(table, type, type == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, table->name);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, set);
    return request;
}

static void flush_set(const struct nft_table *table, const char *set)
{
    begin_elements(table, NFT_MSG_DELSETELEM, set);
}

static void put_ports(struct nlmsghdr *request, const struct port_group *group, int64_t timeout_ms)
{
    struct nlattr *list = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);
    for (int i = 0; i < group->port_count; i++) {
        struct nlattr *element = mnl_attr_nest_start(request, NFTA_LIST_ELEM);
        struct nlattr *key = mnl_attr_nest_start(request, NFTA_SET_ELEM_KEY);
        mnl_attr_put_u16(request, NFTA_DATA_VALUE, htobe16(group->ports[i]));
        mnl_attr_nest_end(request, key);
        if (timeout_ms > 0)
            mnl_attr_put_u64(request, NFTA_SET_ELEM_TIMEOUT, htobe64((uint64_t)timeout_ms));
        mnl_attr_nest_end(request, element);
    }
    mnl_attr_nest_end(request, list);
}

static void set_open_ports(const struct nft_table *table, struct holder_ports *ports)
{
    FOR_EACH_PORT_GROUP (ports, group)
        if (group->is_open)
            put_ports(begin_elements(table, NFT_MSG_DELSETELEM, "open"), group, 0);
    flush_set(table, "open");
    FOR_EACH_PORT_GROUP (ports, group)
        if (group->open_ms > 0 && group->forbidden == 0)
            put_ports(begin_elements(table, NFT_MSG_NEWSETELEM, "open"), group, group->open_ms);
}

/* ---------------------------------------------------------------- rules */

static struct nftnl_rule *begin_tcp_rule(const struct nft_table *table, const char *chain)
{
    const uint8_t tcp = IPPROTO_TCP;
    struct nftnl_rule *rule = nft_begin_rule(table, chain);
    nft_load_meta(rule, NFT_META_L4PROTO);
    nft_match_value(rule, &tcp, sizeof(tcp));
    return rule;
}

static void load_port(struct nftnl_rule *rule, const struct direction *way)
{
    nft_load_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, way->port_offset, sizeof(uint16_t));
}

static void match_port(struct nftnl_rule *rule, const struct direction *way, uint16_t port)
{
    const uint16_t value = htobe16(port);
    load_port(rule, way);
    nft_match_value(rule, &value, sizeof(value));
}

static void add_hook(const struct nft_table *table, const struct direction *way, bool is_routing)
{
    const char *chain = is_routing ? way->routing : way->local;
    nft_add_chain(table, chain, "filter", is_routing ? way->routing_hook : way->local_hook,
                  way->is_incoming ? -PRIORITY : PRIORITY);
    struct nftnl_rule *rule = begin_tcp_rule(table, chain);
    load_port(rule, way);
    nft_match_set(rule, "guarded", 0);
    for (int i = 0; i < 2; i++) {
        load_port(rule, way);
        nft_match_set(rule, "open", NFT_LOOKUP_F_INV);
    }
    if (is_routing)
        nft_match_local(rule, way->is_incoming);
    nftnl_expr_set_str(nft_add_verdict(rule, NFT_GOTO), NFTNL_EXPR_IMM_CHAIN, way->closed);
    nft_end_rule(table, rule);
}

static void add_chains(const struct nft_table *table, const struct direction *way)
{
    const uint32_t loopback = 1; /* It has this index in every network namespace. */
    nft_add_chain(table, way->closed, NULL, 0, 0);
    struct nftnl_rule *rule = nft_begin_rule(table, way->closed);
    nft_load_meta(rule, way->device_key);
    nft_match_value(rule, &loopback, sizeof(loopback));
    nft_add_verdict(rule, NF_ACCEPT);
    nft_end_rule(table, rule);
    add_hook(table, way, true);
    add_hook(table, way, false);
}

static void add_exemption(const struct nft_table *table, const struct direction *way, uint16_t port,
                          const struct ip_network *network)
{
    const uint8_t protocol = network->is_v6 ? NFPROTO_IPV6 : NFPROTO_IPV4;
    uint32_t size = network->is_v6 ? 16 : 4;
    struct nftnl_rule *rule = begin_tcp_rule(table, way->closed);
    match_port(rule, way, port);
    nft_load_meta(rule, NFT_META_NFPROTO);
    nft_match_value(rule, &protocol, sizeof(protocol));
    nft_load_payload(rule, NFT_PAYLOAD_NETWORK_HEADER,
                     network->is_v6 ? way->peer6_offset : way->peer4_offset, size);
    if (network->length < 8 * size)
        nft_apply_mask(rule, network->mask, size);
    nft_match_value(rule, network->bytes, size);
    nft_add_verdict(rule, NF_ACCEPT);
    nft_end_rule(table, rule);
}

static void add_probe(const struct nft_table *table, const struct port_group *group)
{
    struct nftnl_rule *rule = begin_tcp_rule(table, "probe-in");
    match_port(rule, &incoming, group->probe);
    nft_match_local(rule, true);
    struct nftnl_expr *target = nft_add_expression(rule, "immediate");
    nftnl_expr_set_u32(target, NFTNL_EXPR_IMM_DREG, NFT_REG_1);
    nftnl_expr_set_u16(target, NFTNL_EXPR_IMM_DATA, htobe16(group->target));
    struct nftnl_expr *nat = nft_add_expression(rule, "nat");
    nftnl_expr_set_u32(nat, NFTNL_EXPR_NAT_TYPE, NFT_NAT_DNAT);
    nftnl_expr_set_u32(nat, NFTNL_EXPR_NAT_FAMILY, NFPROTO_INET);
    nftnl_expr_set_u32(nat, NFTNL_EXPR_NAT_REG_PROTO_MIN, NFT_REG_1);
    nft_end_rule(table, rule);
}

static void add_group(const struct nft_table *table, const struct port_group *group)
{
    put_ports(begin_elements(table, NFT_MSG_NEWSETELEM, "guarded"), group, 0);
    if (group->probe != 0)
        add_probe(table, group);
    for (int i = group->probe != 0; i < group->port_count; i++) {
        for (int k = 0; k < group->network_count; k++) {
            add_exemption(table, &incoming, group->ports[i], &group->networks[k]);
            add_exemption(table, &outgoing, group->ports[i], &group->networks[k]);
        }
    }
}

/* Incoming packets are answered with a reset, and nothing else goes out. */
static void add_refusals(const struct nft_table *table)
{
    const uint8_t reset = 0x04, none = 0;
    struct nftnl_rule *rule = begin_tcp_rule(table, incoming.closed);
    nftnl_expr_set_u32(nft_add_expression(rule, "reject"), NFTNL_EXPR_REJECT_TYPE,
                       NFT_REJECT_TCP_RST);
    nft_end_rule(table, rule);
    rule = begin_tcp_rule(table, outgoing.closed);
    nft_load_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_OFFSET, sizeof(reset));
    nft_apply_mask(rule, &reset, sizeof(reset));
    nft_match_value(rule, &none, sizeof(none));
    nft_add_verdict(rule, NF_DROP);
    nft_end_rule(table, rule);
}

static void add_rules(const struct nft_table *table, struct holder_ports *ports)
{
    bool has_probes = false;
    nft_reset_table(table);
    nft_add_set(table, "guarded", 0, TYPE_PORT, sizeof(uint16_t));
    nft_add_set(table, "open", NFT_SET_TIMEOUT, TYPE_PORT, sizeof(uint16_t));
    flush_set(table, "guarded");
    add_chains(table, &incoming);
    add_chains(table, &outgoing);
    FOR_EACH_PORT_GROUP (ports, group)
        has_probes |= group->probe != 0 && group->forbidden == 0;
    if (has_probes)
        nft_add_chain(table, "probe-in", "nat", NF_INET_PRE_ROUTING, PROBE_PRIORITY);
    FOR_EACH_PORT_GROUP (ports, group)
        if (group->forbidden == 0)
            add_group(table, group);
    add_refusals(table);
}

/* ---------------------------------------------------------------- the transaction */

void port_guard_change(struct system *system)
{
    const struct nft_table table = {&system->filter, NFPROTO_INET, GUARD_TABLE "-ports"};
    struct holder_ports *ports = system->holder.ports;
    if (ports->count == 0 && faccessat(system->folder_fd, MARKER, F_OK, AT_EACCESS) != 0)
        return;
    nftnl_batch_begin(netlink_next(table.netlink, NFT_REQUEST_SIZE), 0);
    if (ports->count == 0) {
        nft_reset_table(&table);
        mnl_attr_put_strz(nft_begin_request(&table, NFT_MSG_DELTABLE, 0), NFTA_TABLE_NAME,
                          table.name);
    } else if (!ports->has_rules) {
        mknodat(system->folder_fd, MARKER, S_IFREG | S_IRUSR | S_IWUSR, 0);
        gate_judge_ports(system);
        add_rules(&table, ports);
    }
    if (ports->count > 0)
        set_open_ports(&table, ports);
    nftnl_batch_end(netlink_next(table.netlink, NFT_REQUEST_SIZE), 0);
    int error = netlink_send(table.netlink);
    if (error != 0)
        text_copy(system->holder.error, sizeof(system->holder.error), strerror(error));
    else if (ports->count == 0)
        unlinkat(system->folder_fd, MARKER, 0);
}
