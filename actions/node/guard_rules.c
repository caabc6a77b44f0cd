/* The tables of the guard. They are the same as guard_rules and link_rules in guard.sh, which has
 * the reasons, so that either program can take over from the other one. Only the rules for shared
 * guards are added; without them those addresses are blocked. */
#include "actions/node/system.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <netinet/in.h>
#include <string.h>

#include <libnftnl/chain.h>
#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <libnftnl/set.h>
#include <libnftnl/table.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter_arp.h>
#include <linux/rtnetlink.h>

enum { REQUEST_SIZE = 2048, PRIORITY = 310 };

/* How nft prints keys; these are the numbers of its data types. */
enum { TYPE_IPV4 = 7, TYPE_IPV6 = 8, TYPE_DEVICE_AND_IPV6 = 20 << 6 | TYPE_IPV6 };

static const struct version { /* of addresses within a table */
    uint16_t family;
    uint8_t protocol;                   /* where the table sees several; else 0 */
    const char *owned, *alive, *shared; /* The last may be NULL. */
    uint32_t type, size;
    uint32_t source_offset, destination_offset;
} versions[] = {
    {NFPROTO_INET, NFPROTO_IPV4, "owned4", "alive4", "shared4", TYPE_IPV4, 4, 12, 16},
    {NFPROTO_INET, NFPROTO_IPV6, "owned6", "alive6", "shared6", TYPE_IPV6, 16, 8, 24},
    {NFPROTO_ARP, 0, "owned4", "alive4", "shared4", TYPE_IPV4, 4, 14, 24},
    {NFPROTO_IPV6, 0, "owned6", "alive6", NULL, TYPE_DEVICE_AND_IPV6, 16, 8, 24},
};

static const struct chain {
    uint16_t family;
    const char *name;
    uint32_t hook;
    int32_t priority;
    bool is_incoming, is_only_local;
} chains[] = {
    {NFPROTO_INET, "guard-in", NF_INET_PRE_ROUTING, -PRIORITY, true, true},
    {NFPROTO_INET, "guard-out", NF_INET_POST_ROUTING, PRIORITY, false, true},
    {NFPROTO_INET, "local-in", NF_INET_LOCAL_IN, -PRIORITY, true, false},
    {NFPROTO_INET, "local-out", NF_INET_LOCAL_OUT, -PRIORITY, false, false},
    {NFPROTO_ARP, "guard-in", NF_ARP_IN, -PRIORITY, true, false},
    {NFPROTO_ARP, "guard-out", NF_ARP_OUT, PRIORITY, false, false},
    {NFPROTO_IPV6, "guard-in", NF_INET_PRE_ROUTING, -PRIORITY, true, false},
    {NFPROTO_IPV6, "guard-out", NF_INET_POST_ROUTING, PRIORITY, false, false},
};

#define FOR_EACH(type, item, list) \
    for (const type *item = list; item < list + sizeof(list) / sizeof(list[0]); item++)

static struct nlmsghdr *begin_request(struct netlink *netlink, uint16_t type, uint16_t family,
                                      uint16_t flags)
{
    return nftnl_nlmsg_build_hdr(netlink_next(netlink, REQUEST_SIZE), type, family, flags, 0);
}

static void add_set(struct netlink *netlink, const struct version *version, const char *name)
{
    struct nftnl_set *set = nftnl_set_alloc();
    PRE(set != NULL);
    nftnl_set_set_str(set, NFTNL_SET_TABLE, GUARD_TABLE);
    nftnl_set_set_str(set, NFTNL_SET_NAME, name);
    nftnl_set_set_u32(set, NFTNL_SET_ID, netlink->seq);
    nftnl_set_set_u32(set, NFTNL_SET_FLAGS, NFT_SET_TIMEOUT);
    nftnl_set_set_u32(set, NFTNL_SET_KEY_TYPE, version->type);
    nftnl_set_set_u32(set, NFTNL_SET_KEY_LEN,
                      version->size + (version->family == NFPROTO_IPV6 ? 4 : 0));
    nftnl_set_nlmsg_build_payload(
        begin_request(netlink, NFT_MSG_NEWSET, version->family, NLM_F_CREATE), set);
    nftnl_set_free(set);
}

static void add_chain(struct netlink *netlink, const struct chain *from)
{
    struct nftnl_chain *chain = nftnl_chain_alloc();
    PRE(chain != NULL);
    nftnl_chain_set_str(chain, NFTNL_CHAIN_TABLE, GUARD_TABLE);
    nftnl_chain_set_str(chain, NFTNL_CHAIN_NAME, from->name);
    nftnl_chain_set_str(chain, NFTNL_CHAIN_TYPE, "filter");
    nftnl_chain_set_u32(chain, NFTNL_CHAIN_HOOKNUM, from->hook);
    nftnl_chain_set_s32(chain, NFTNL_CHAIN_PRIO, from->priority);
    nftnl_chain_set_u32(chain, NFTNL_CHAIN_POLICY, NF_ACCEPT);
    nftnl_chain_nlmsg_build_payload(
        begin_request(netlink, NFT_MSG_NEWCHAIN, from->family, NLM_F_CREATE), chain);
    nftnl_chain_free(chain);
}

/* ---------------------------------------------------------------- rules */

static struct nftnl_expr *add_expression(struct nftnl_rule *rule, const char *name)
{
    struct nftnl_expr *expression = nftnl_expr_alloc(name);
    PRE(expression != NULL);
    nftnl_rule_add_expr(rule, expression);
    return expression;
}

static void load_meta(struct nftnl_rule *rule, uint32_t key)
{
    struct nftnl_expr *meta = add_expression(rule, "meta");
    nftnl_expr_set_u32(meta, NFTNL_EXPR_META_KEY, key);
    nftnl_expr_set_u32(meta, NFTNL_EXPR_META_DREG, NFT_REG_1);
}

static void match_value(struct nftnl_rule *rule, const void *value, uint32_t size)
{
    struct nftnl_expr *cmp = add_expression(rule, "cmp");
    nftnl_expr_set_u32(cmp, NFTNL_EXPR_CMP_SREG, NFT_REG_1);
    nftnl_expr_set_u32(cmp, NFTNL_EXPR_CMP_OP, NFT_CMP_EQ);
    nftnl_expr_set(cmp, NFTNL_EXPR_CMP_DATA, value, size);
}

static void load_address(struct nftnl_rule *rule, const struct chain *chain,
                         const struct version *version)
{
    bool has_device = version->family == NFPROTO_IPV6;
    if (has_device)
        load_meta(rule, chain->is_incoming ? NFT_META_IIF : NFT_META_OIF);
    struct nftnl_expr *payload = add_expression(rule, "payload");
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_BASE, NFT_PAYLOAD_NETWORK_HEADER);
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_OFFSET,
                       chain->is_incoming ? version->destination_offset : version->source_offset);
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_LEN, version->size);
    nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_DREG, has_device ? NFT_REG32_01 : NFT_REG_1);
}

static void match_set(struct nftnl_rule *rule, const char *set, uint32_t flags)
{
    struct nftnl_expr *lookup = add_expression(rule, "lookup");
    nftnl_expr_set_u32(lookup, NFTNL_EXPR_LOOKUP_SREG, NFT_REG_1);
    nftnl_expr_set_str(lookup, NFTNL_EXPR_LOOKUP_SET, set);
    nftnl_expr_set_u32(lookup, NFTNL_EXPR_LOOKUP_FLAGS, flags);
}

static void match_local(struct nftnl_rule *rule, const struct chain *chain)
{
    const uint32_t local = RTN_LOCAL;
    struct nftnl_expr *fib = add_expression(rule, "fib");
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_FLAGS,
                       chain->is_incoming ? NFTA_FIB_F_DADDR : NFTA_FIB_F_SADDR);
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
    nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_DREG, NFT_REG_1);
    match_value(rule, &local, sizeof(local));
}

static struct nftnl_rule *begin_rule(const struct chain *chain, const struct version *version)
{
    struct nftnl_rule *rule = nftnl_rule_alloc();
    PRE(rule != NULL);
    nftnl_rule_set_u32(rule, NFTNL_RULE_FAMILY, chain->family);
    nftnl_rule_set_str(rule, NFTNL_RULE_TABLE, GUARD_TABLE);
    nftnl_rule_set_str(rule, NFTNL_RULE_CHAIN, chain->name);
    if (version->protocol != 0) {
        load_meta(rule, NFT_META_NFPROTO);
        match_value(rule, &version->protocol, sizeof(version->protocol));
    }
    load_address(rule, chain, version);
    return rule;
}

static void end_rule(struct netlink *netlink, struct nftnl_rule *rule, uint32_t code)
{
    uint16_t family = (uint16_t)nftnl_rule_get_u32(rule, NFTNL_RULE_FAMILY);
    struct nftnl_expr *verdict = add_expression(rule, "immediate");
    nftnl_expr_set_u32(verdict, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
    nftnl_expr_set_u32(verdict, NFTNL_EXPR_IMM_VERDICT, code);
    nftnl_rule_nlmsg_build_payload(
        begin_request(netlink, NFT_MSG_NEWRULE, family, NLM_F_CREATE | NLM_F_APPEND), rule);
    nftnl_rule_free(rule);
}

/* Accept what is shared while the token is alive. */
static void add_shared_rule(struct netlink *netlink, const struct chain *chain,
                            const struct version *version)
{
    static const uint8_t zeros[16];
    struct nftnl_rule *rule = begin_rule(chain, version);
    match_set(rule, version->shared, 0);
    load_address(rule, chain, version);
    struct nftnl_expr *bitwise = add_expression(rule, "bitwise");
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_SREG, NFT_REG_1);
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_DREG, NFT_REG_1);
    nftnl_expr_set_u32(bitwise, NFTNL_EXPR_BITWISE_LEN, version->size);
    nftnl_expr_set(bitwise, NFTNL_EXPR_BITWISE_MASK, zeros, version->size);
    nftnl_expr_set(bitwise, NFTNL_EXPR_BITWISE_XOR, zeros, version->size);
    match_set(rule, version->alive, 0);
    end_rule(netlink, rule, NF_ACCEPT);
}

/* Drop what is owned, but not alive. */
static void add_rules(struct netlink *netlink, const struct chain *chain,
                      const struct version *version)
{
    if (version->shared != NULL)
        add_shared_rule(netlink, chain, version);
    struct nftnl_rule *rule = begin_rule(chain, version);
    match_set(rule, version->owned, 0);
    load_address(rule, chain, version);
    match_set(rule, version->alive, NFT_LOOKUP_F_INV);
    if (chain->is_only_local)
        match_local(rule, chain);
    end_rule(netlink, rule, NF_DROP);
}

static void add_table(struct netlink *netlink, uint16_t family)
{
    mnl_attr_put_strz(begin_request(netlink, NFT_MSG_NEWTABLE, family, NLM_F_CREATE),
                      NFTA_TABLE_NAME, GUARD_TABLE);
    mnl_attr_put_strz(begin_request(netlink, NFT_MSG_DELRULE, family, 0), NFTA_RULE_TABLE,
                      GUARD_TABLE);
    FOR_EACH (struct version, version, versions) {
        if (version->family != family)
            continue;
        add_set(netlink, version, version->owned);
        add_set(netlink, version, version->alive);
        if (version->shared != NULL)
            add_set(netlink, version, version->shared);
    }
    FOR_EACH (struct chain, chain, chains) {
        if (chain->family != family)
            continue;
        add_chain(netlink, chain);
        FOR_EACH (struct version, version, versions)
            if (version->family == family)
                add_rules(netlink, chain, version);
    }
}

/* The kernel checks a transaction without an end, and then drops it. */
void guard_install_rules(struct system *system, bool is_trial)
{
    struct netlink *netlink = &system->filter;
    nftnl_batch_begin(netlink_next(netlink, REQUEST_SIZE), 0);
    add_table(netlink, NFPROTO_INET);
    add_table(netlink, NFPROTO_ARP);
    if (system->holder.has_link_local)
        add_table(netlink, NFPROTO_IPV6);
    if (!is_trial)
        nftnl_batch_end(netlink_next(netlink, REQUEST_SIZE), 0);
    int error = netlink_send(netlink);
    if (error != 0)
        text_format(system->holder.error, sizeof(system->holder.error),
                    "nftables does not work: %s", strerror(error));
}
