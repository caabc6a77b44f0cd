#include "actions/node/nftables.h"

#include "orchestrator/base/contract.h"

#include <libnftnl/chain.h>
#include <libnftnl/set.h>
#include <linux/rtnetlink.h>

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

void nft_add_set(const struct nft_table *table, const char *name, uint32_t flags, uint32_t key_type,
                 uint32_t key_size)
{
    struct nftnl_set *set = nftnl_set_alloc();
    PRE(set != NULL);
    nftnl_set_set_str(set, NFTNL_SET_TABLE, table->name);
    nftnl_set_set_str(set, NFTNL_SET_NAME, name);
    nftnl_set_set_u32(set, NFTNL_SET_ID, table->netlink->seq);
    nftnl_set_set_u32(set, NFTNL_SET_FLAGS, flags);
    nftnl_set_set_u32(set, NFTNL_SET_KEY_TYPE, key_type);
    nftnl_set_set_u32(set, NFTNL_SET_KEY_LEN, key_size);
    nftnl_set_nlmsg_build_payload(nft_begin_request(table, NFT_MSG_NEWSET, NLM_F_CREATE), set);
    nftnl_set_free(set);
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

void nft_apply_mask(struct nftnl_rule *rule, const uint8_t *mask, uint32_t size)
{
    static const uint8_t zeros[16];
    struct nftnl_expr *bitwise = nft_add_expression(rule, "bitwise");
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_SREG, NFT_REG_1);
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_DREG, NFT_REG_1);
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_LEN, size);
    nftnl_expr_set(bitwise, NFTNL_EXPR_BITWISE_MASK, mask, size);
    nftnl_expr_set(bitwise, NFTNL_EXPR_BITWISE_XOR, zeros, size);
}

void nft_match_value(struct nftnl_rule *rule, const void *value, uint32_t size)
{
    struct nftnl_expr *cmp = nft_add_expression(rule, "cmp");
    nftnl_expr_set_u32(cmp, NFTNL_EXPR_CMP_SREG, NFT_REG_1);
    nftnl_expr_set_u32(cmp, NFTNL_EXPR_CMP_OP, NFT_CMP_EQ);
    nftnl_expr_set(cmp, NFTNL_EXPR_CMP_DATA, value, size);
}

void nft_match_set(struct nftnl_rule *rule, const char *set, uint32_t flags)
{
    struct nftnl_expr *lookup = nft_add_expression(rule, "lookup");
    nftnl_expr_set_u32(lookup, NFTNL_EXPR_LOOKUP_SREG, NFT_REG_1);
    nftnl_expr_set_str(lookup, NFTNL_EXPR_LOOKUP_SET, set);
    nftnl_expr_set_u32(lookup, NFTNL_EXPR_LOOKUP_FLAGS, flags);
}

void nft_match_local(struct nftnl_rule *rule, bool is_incoming)
{
    const uint32_t local = RTN_LOCAL;
    struct nftnl_expr *fib = nft_add_expression(rule, "fib");
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_FLAGS,
                       is_incoming ? NFTA_FIB_F_DADDR : NFTA_FIB_F_SADDR);
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_DREG, NFT_REG_1);
    nft_match_value(rule, &local, sizeof(local));
}

struct nftnl_expr *nft_add_verdict(struct nftnl_rule *rule, int code)
{
    struct nftnl_expr *verdict = nft_add_expression(rule, "immediate");
    nftnl_expr_set_u32(verdict, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
    nftnl_expr_set_u32(verdict, NFTNL_EXPR_IMM_VERDICT, (uint32_t)code);
    return verdict;
}
