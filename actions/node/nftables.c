#include "actions/node/nftables.h"

#include "orchestrator/base/contract.h"

#include <libnftnl/chain.h>
#include <libnftnl/set.h>
#include <linux/rtnetlink.h>

/* nft prints keys by the numbers of its data types. */
enum { TYPE_IPV4 = 7, TYPE_IPV6 = 8, TYPE_PORT = 13, TYPE_DEVICE_AND_IPV6 = 20 << 6 | TYPE_IPV6 };

static const struct field {
    uint32_t type, size, source_offset, destination_offset;
} arp_field = {TYPE_IPV4, 4, 14, 24}, fields[] = {
                                          [KEY_V4] = {TYPE_IPV4, 4, 12, 16},
                                          [KEY_V6] = {TYPE_IPV6, 16, 8, 24},
                                          [KEY_LINK_LOCAL] = {TYPE_DEVICE_AND_IPV6, 16, 8, 24},
                                          [KEY_PORT] = {TYPE_PORT, 2, 0, 2},
};

void nft_begin_transaction(struct netlink *netlink)
{
    nftnl_batch_begin(netlink_next(netlink, NFT_REQUEST_SIZE), 0);
}

int nft_commit(struct netlink *netlink)
{
    nftnl_batch_end(netlink_next(netlink, NFT_REQUEST_SIZE), 0);
    return netlink_send(netlink);
}

struct nlmsghdr *nft_begin_request(const struct nft_table *table, uint16_t type, uint16_t flags)
{
    return nftnl_nlmsg_build_hdr(netlink_next(table->netlink, NFT_REQUEST_SIZE), type,
                                 table->family, flags, 0);
}

void nft_reset_table(const struct nft_table *table)
{
    mnl_attr_put_strz(nft_begin_request(table, NFT_MSG_NEWTABLE, NLM_F_CREATE), NFTA_TABLE_NAME,
                      table->name);
    mnl_attr_put_strz(nft_begin_request(table, NFT_MSG_DELRULE, 0), NFTA_RULE_TABLE, table->name);
}

void nft_delete_table(const struct nft_table *table)
{
    nft_reset_table(table);
    mnl_attr_put_strz(nft_begin_request(table, NFT_MSG_DELTABLE, 0), NFTA_TABLE_NAME, table->name);
}

/* When nft loads a saved ruleset, it adds the flag "dynamic" to the sets that packets renew. The
 * kernel refuses to declare a set again with other flags. */
void nft_add_set(const struct nft_table *table, const struct nft_set *set, uint32_t flags)
{
    struct nftnl_set *object = nftnl_set_alloc();
    PRE(object != NULL);
    if (table->queries != NULL)
        flags |= nft_get_set_flags(table->queries, set) & NFT_SET_EVAL;
    nftnl_set_set_str(object, NFTNL_SET_TABLE, table->name);
    nftnl_set_set_str(object, NFTNL_SET_NAME, set->name);
    nftnl_set_set_u32(object, NFTNL_SET_ID, table->netlink->seq);
    nftnl_set_set_u32(object, NFTNL_SET_FLAGS, flags);
    nftnl_set_set_u32(object, NFTNL_SET_KEY_TYPE, fields[set->kind].type);
    nftnl_set_set_u32(object, NFTNL_SET_KEY_LEN,
                      fields[set->kind].size + (set->kind == KEY_LINK_LOCAL ? 4 : 0));
    nftnl_set_nlmsg_build_payload(nft_begin_request(table, NFT_MSG_NEWSET, NLM_F_CREATE), object);
    nftnl_set_free(object);
}

void nft_flush_chain(const struct nft_table *table, const char *chain)
{
    struct nlmsghdr *request = nft_begin_request(table, NFT_MSG_DELRULE, 0);
    mnl_attr_put_strz(request, NFTA_RULE_TABLE, table->name);
    mnl_attr_put_strz(request, NFTA_RULE_CHAIN, chain);
}

void nft_add_chain(const struct nft_table *table, const char *name, const char *type, uint32_t hook,
                   int32_t priority)
{
    struct nftnl_chain *chain = nftnl_chain_alloc();
    PRE(chain != NULL);
    nftnl_chain_set_str(chain, NFTNL_CHAIN_TABLE, table->name);
    nftnl_chain_set_str(chain, NFTNL_CHAIN_NAME, name);
    if (type != NULL) {
        nftnl_chain_set_str(chain, NFTNL_CHAIN_TYPE, type);
        nftnl_chain_set_u32(chain, NFTNL_CHAIN_HOOKNUM, hook);
        nftnl_chain_set_s32(chain, NFTNL_CHAIN_PRIO, priority);
        nftnl_chain_set_u32(chain, NFTNL_CHAIN_POLICY, NF_ACCEPT);
    }
    nftnl_chain_nlmsg_build_payload(nft_begin_request(table, NFT_MSG_NEWCHAIN, NLM_F_CREATE),
                                    chain);
    nftnl_chain_free(chain);
}

/* ---------------------------------------------------------------- rules */

struct nftnl_rule *nft_begin_rule(const struct nft_table *table, const char *chain)
{
    struct nftnl_rule *rule = nftnl_rule_alloc();
    PRE(rule != NULL);
    nftnl_rule_set_str(rule, NFTNL_RULE_TABLE, table->name);
    nftnl_rule_set_str(rule, NFTNL_RULE_CHAIN, chain);
    return rule;
}

void nft_end_rule(const struct nft_table *table, struct nftnl_rule *rule)
{
    nftnl_rule_nlmsg_build_payload(
        nft_begin_request(table, NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND), rule);
    nftnl_rule_free(rule);
}

struct nftnl_expr *nft_add_expression(struct nftnl_rule *rule, const char *name)
{
    struct nftnl_expr *expression = nftnl_expr_alloc(name);
    PRE(expression != NULL);
    nftnl_rule_add_expr(rule, expression);
    return expression;
}

void nft_load_meta(struct nftnl_rule *rule, uint32_t key)
{
    struct nftnl_expr *meta = nft_add_expression(rule, "meta");
    nftnl_expr_set_u32(meta, NFTNL_EXPR_META_KEY, key);
    nftnl_expr_set_u32(meta, NFTNL_EXPR_META_DREG, NFT_REG_1);
}

struct nftnl_expr *nft_load_payload(struct nftnl_rule *rule, uint32_t base, uint32_t offset,
                                    uint32_t size)
{
    struct nftnl_expr *payload = nft_add_expression(rule, "payload");
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_BASE, base);
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_OFFSET, offset);
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_LEN, size);
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_DREG, NFT_REG_1);
    return payload;
}

void nft_match_protocol(struct nftnl_rule *rule, const struct nft_set *set)
{
    static const uint8_t protocols[] = {
        [KEY_V4] = NFPROTO_IPV4, [KEY_V6] = NFPROTO_IPV6, [KEY_PORT] = IPPROTO_TCP};
    if (set->family != NFPROTO_INET)
        return;
    nft_load_meta(rule, set->kind == KEY_PORT ? NFT_META_L4PROTO : NFT_META_NFPROTO);
    nft_match_value(rule, &protocols[set->kind], 1);
}

void nft_load_key(struct nftnl_rule *rule, const struct nft_set *set, bool is_destination,
                  uint32_t device)
{
    const struct field *field = set->family == NFPROTO_ARP ? &arp_field : &fields[set->kind];
    if (set->kind == KEY_LINK_LOCAL)
        nft_load_meta(rule, device);
    struct nftnl_expr *payload = nft_load_payload(
        rule, set->kind == KEY_PORT ? NFT_PAYLOAD_TRANSPORT_HEADER : NFT_PAYLOAD_NETWORK_HEADER,
        is_destination ? field->destination_offset : field->source_offset, field->size);
    if (set->kind == KEY_LINK_LOCAL)
        nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_DREG, NFT_REG32_01);
}

void nft_apply_mask(struct nftnl_rule *rule, const void *mask, uint32_t size)
{
    static const uint8_t zeros[16];
    struct nftnl_expr *bitwise = nft_add_expression(rule, "bitwise");
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_SREG, NFT_REG_1);
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_DREG, NFT_REG_1);
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_LEN, size);
    nftnl_expr_set(bitwise, NFTNL_EXPR_BITWISE_MASK, mask, size);
    nftnl_expr_set(bitwise, NFTNL_EXPR_BITWISE_XOR, zeros, size);
}

void nft_compare(struct nftnl_rule *rule, enum nft_cmp_ops op, const void *value, uint32_t size)
{
    struct nftnl_expr *cmp = nft_add_expression(rule, "cmp");
    nftnl_expr_set_u32(cmp, NFTNL_EXPR_CMP_SREG, NFT_REG_1);
    nftnl_expr_set_u32(cmp, NFTNL_EXPR_CMP_OP, op);
    nftnl_expr_set(cmp, NFTNL_EXPR_CMP_DATA, value, size);
}

void nft_match_value(struct nftnl_rule *rule, const void *value, uint32_t size)
{
    nft_compare(rule, NFT_CMP_EQ, value, size);
}

void nft_match_set(struct nftnl_rule *rule, const char *set, uint32_t flags)
{
    struct nftnl_expr *lookup = nft_add_expression(rule, "lookup");
    nftnl_expr_set_u32(lookup, NFTNL_EXPR_LOOKUP_SREG, NFT_REG_1);
    nftnl_expr_set_str(lookup, NFTNL_EXPR_LOOKUP_SET, set);
    nftnl_expr_set_u32(lookup, NFTNL_EXPR_LOOKUP_FLAGS, flags);
}

void nft_match_local(struct nftnl_rule *rule, bool is_incoming, enum nft_cmp_ops op)
{
    const uint32_t local = RTN_LOCAL;
    struct nftnl_expr *fib = nft_add_expression(rule, "fib");
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_FLAGS,
                       is_incoming ? NFTA_FIB_F_DADDR : NFTA_FIB_F_SADDR);
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_DREG, NFT_REG_1);
    nft_compare(rule, op, &local, sizeof(local));
}

struct nftnl_expr *nft_add_verdict(struct nftnl_rule *rule, int code)
{
    struct nftnl_expr *verdict = nft_add_expression(rule, "immediate");
    nftnl_expr_set_u32(verdict, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
    nftnl_expr_set_u32(verdict, NFTNL_EXPR_IMM_VERDICT, (uint32_t)code);
    return verdict;
}

void nft_add_goto(struct nftnl_rule *rule, const char *chain)
{
    nftnl_expr_set_str(nft_add_verdict(rule, NFT_GOTO), NFTNL_EXPR_IMM_CHAIN, chain);
}
