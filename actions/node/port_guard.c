/* The table of the ports that follow leases. It is the same as that of ports.sh, which has the
 * reasons, so that either program can take over from the other one. */
#include "actions/node/system.h"

#include "actions/node/holder_ports.h"
#include "actions/node/nftables.h"

#include <endian.h>
#include <fcntl.h>
#include <unistd.h>

#define MARKER "ports" /* This file exists while the table may. */

enum { PRIORITY = 311, PROBE_PRIORITY = -110, TCP_FLAGS_OFFSET = 13 };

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

static const struct nft_set guarded_set = {NFPROTO_INET, KEY_PORT, PORTS_TABLE, "guarded"};
static const struct nft_set open_set = {NFPROTO_INET, KEY_PORT, PORTS_TABLE, "open"};

static void put_ports(struct nft_change *change, const struct port_group *group, int64_t timeout_ms)
{
    for (int i = 0; i < group->port_count; i++) {
        struct nft_key key = nft_port_key(group->ports[i]);
        nft_put_element(change, &key, timeout_ms);
    }
}

static bool is_to_be_open(const struct port_group *group)
{
    return group->open_ms > 0 && group->forbidden == 0;
}

static void set_open_ports(struct netlink *netlink, struct holder_ports *ports)
{
    struct nft_change deletion = {.netlink = netlink, .set = &open_set, .deletes = true};
    struct nft_change addition = {.netlink = netlink, .set = &open_set};
    FOR_EACH_PORT_GROUP (ports, group)
        if (group->is_open)
            put_ports(&deletion, group, 0);
    nft_flush_set(netlink, &open_set);
    FOR_EACH_PORT_GROUP (ports, group)
        if (is_to_be_open(group))
            put_ports(&addition, group, group->open_ms);
}

/* Returns false if a transaction is needed. */
static bool renew_open_ports(struct system *system)
{
    FOR_EACH_PORT_GROUP (system->holder.ports, group) {
        if (group->is_open != is_to_be_open(group))
            return false;
        for (int i = 0; group->is_open && i < group->port_count; i++) {
            struct nft_key key = nft_port_key(group->ports[i]);
            if (!renewal_extend(system, &open_set, &key, group->open_ms))
                return false;
        }
    }
    return true;
}

/* ---------------------------------------------------------------- rules */

static struct nftnl_rule *begin_tcp_rule(const struct nft_table *table, const char *chain)
{
    struct nftnl_rule *rule = nft_begin_rule(table, chain);
    nft_match_protocol(rule, &guarded_set);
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
        nft_match_local(rule, way->is_incoming, NFT_CMP_EQ);
    nft_add_goto(rule, way->closed);
    nft_end_rule(table, rule);
}

static void add_chains(const struct nft_table *table, const struct direction *way)
{
    const uint32_t loopback = LOOPBACK_INDEX;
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
    nft_match_local(rule, true, NFT_CMP_EQ);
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
    put_ports(&(struct nft_change){.netlink = table->netlink, .set = &guarded_set}, group, 0);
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
    nft_add_set(table, &guarded_set, 0);
    nft_add_set(table, &open_set, NFT_SET_TIMEOUT);
    nft_flush_set(table->netlink, &guarded_set);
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

/* When DNAT leads a client on this node to a container, only two further hooks see the port. */
void port_guard_add_strict_rules(const struct nft_table *table)
{
    nft_reset_table(table);
    nft_add_set(table, &guarded_set, 0);
    nft_add_set(table, &open_set, NFT_SET_TIMEOUT);
    for (int i = 0; i < 2; i++) {
        struct direction way = i == 0 ? incoming : outgoing;
        nft_add_chain(table, way.closed, NULL, 0, 0);
        add_hook(table, &way, true);
        add_hook(table, &way, false);
        way.routing = way.is_incoming ? "own-request" : "own-reply";
        way.routing_hook = way.is_incoming ? NF_INET_LOCAL_OUT : NF_INET_LOCAL_IN;
        add_hook(table, &way, true);
    }
    add_refusals(table);
}

/* ---------------------------------------------------------------- the transaction */

void port_guard_change(struct system *system)
{
    const struct nft_table table = {&system->filter, NFPROTO_INET, PORTS_TABLE, &system->queries};
    struct holder_ports *ports = system->holder.ports;
    if (ports->count == 0 && faccessat(system->folder_fd, MARKER, F_OK, AT_EACCESS) != 0)
        return;
    if (ports->has_rules && renew_open_ports(system))
        return;
    nft_begin_transaction(table.netlink);
    if (ports->count == 0) {
        nft_delete_table(&table);
    } else if (!ports->has_rules) {
        mknodat(system->folder_fd, MARKER, S_IFREG | S_IRUSR | S_IWUSR, 0);
        gate_judge_ports(system);
        add_rules(&table, ports);
        renewal_forget_rules(&system->renewal, PORTS_TABLE);
    }
    if (ports->count > 0)
        set_open_ports(table.netlink, ports);
    int error = ports->has_rules ? nft_commit(table.netlink) : watch_commit_rules(system);
    if (error != 0)
        text_copy(system->holder.error, sizeof(system->holder.error), strerror(error));
    else if (ports->count == 0)
        unlinkat(system->folder_fd, MARKER, 0);
}
