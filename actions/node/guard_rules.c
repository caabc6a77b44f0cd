/* The tables of the guard. They are the same as guard_rules and link_rules in guard.sh, which has
 * the reasons, so that either program can take over from the other one. Only the rules for shared
 * guards are added; without them those addresses are blocked. */
#include "actions/node/system.h"

#include "actions/node/nftables.h"
#include "orchestrator/base/text.h"

#include <string.h>

#include <linux/netfilter_arp.h>

enum { PRIORITY = 310 };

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

static void add_set(const struct nft_table *table, const struct version *version, const char *name)
{
    nft_add_set(table, name, NFT_SET_TIMEOUT, version->type,
                version->size + (version->family == NFPROTO_IPV6 ? 4 : 0));
}

static void load_address(struct nftnl_rule *rule, const struct chain *chain,
                         const struct version *version)
{
    bool has_device = version->family == NFPROTO_IPV6;
    uint32_t offset = chain->is_incoming ? version->destination_offset : version->source_offset;
    if (has_device)
        nft_load_meta(rule, chain->is_incoming ? NFT_META_IIF : NFT_META_OIF);
    struct nftnl_expr *payload =
        nft_load_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, offset, version->size);
    if (has_device)
        nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_DREG, NFT_REG32_01);
}

static struct nftnl_rule *begin_rule(const struct nft_table *table, const struct chain *chain,
                                     const struct version *version)
{
    struct nftnl_rule *rule = nft_begin_rule(table, chain->name);
    if (version->protocol != 0) {
        nft_load_meta(rule, NFT_META_NFPROTO);
        nft_match_value(rule, &version->protocol, sizeof(version->protocol));
    }
    load_address(rule, chain, version);
    return rule;
}

/* Accept what is shared while the token is alive. */
static void add_shared_rule(const struct nft_table *table, const struct chain *chain,
                            const struct version *version)
{
    static const uint8_t zeros[16];
    struct nftnl_rule *rule = begin_rule(table, chain, version);
    nft_match_set(rule, version->shared, 0);
    load_address(rule, chain, version);
    nft_apply_mask(rule, zeros, version->size);
    nft_match_set(rule, version->alive, 0);
    nft_add_verdict(rule, NF_ACCEPT);
    nft_end_rule(table, rule);
}

/* Drop what is owned, but not alive. */
static void add_rules(const struct nft_table *table, const struct chain *chain,
                      const struct version *version)
{
    if (version->shared != NULL)
        add_shared_rule(table, chain, version);
    struct nftnl_rule *rule = begin_rule(table, chain, version);
    nft_match_set(rule, version->owned, 0);
    load_address(rule, chain, version);
    nft_match_set(rule, version->alive, NFT_LOOKUP_F_INV);
    if (chain->is_only_local)
        nft_match_local(rule, chain->is_incoming);
    nft_add_verdict(rule, NF_DROP);
    nft_end_rule(table, rule);
}

static void add_table(struct netlink *netlink, uint16_t family)
{
    const struct nft_table table = {netlink, family, GUARD_TABLE};
    nft_reset_table(&table);
    FOR_EACH (struct version, version, versions) {
        if (version->family != family)
            continue;
        add_set(&table, version, version->owned);
        add_set(&table, version, version->alive);
        if (version->shared != NULL)
            add_set(&table, version, version->shared);
    }
    FOR_EACH (struct chain, chain, chains) {
        if (chain->family != family)
            continue;
        nft_add_chain(&table, chain->name, "filter", chain->hook, chain->priority);
        FOR_EACH (struct version, version, versions)
            if (version->family == family)
                add_rules(&table, chain, version);
    }
}

/* The kernel checks a transaction without an end, and then drops it. */
void guard_install_rules(struct system *system, bool is_trial)
{
    struct netlink *netlink = &system->filter;
    nftnl_batch_begin(netlink_next(netlink, NFT_REQUEST_SIZE), 0);
    add_table(netlink, NFPROTO_INET);
    add_table(netlink, NFPROTO_ARP);
    if (system->holder.has_link_local)
        add_table(netlink, NFPROTO_IPV6);
    if (!is_trial)
        nftnl_batch_end(netlink_next(netlink, NFT_REQUEST_SIZE), 0);
    int error = netlink_send(netlink);
    if (error != 0)
        text_format(system->holder.error, sizeof(system->holder.error),
                    "nftables does not work: %s", strerror(error));
}
