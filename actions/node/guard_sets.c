/* The sets of the guard, and the rules that look an address up in them. */
#include "actions/node/guard.h"

#include <string.h>

const struct nft_set guard_sets[GUARD_SPACES][GUARD_SETS] = {
    [SPACE_V4] = {{NFPROTO_INET, KEY_V4, GUARD_TABLE, "owned4"},
                  {NFPROTO_INET, KEY_V4, GUARD_TABLE, "alive4"},
                  {NFPROTO_INET, KEY_V4, GUARD_TABLE, "shared4"},
                  {NFPROTO_INET, KEY_V4, GUARD_TABLE, "known4"}},
    [SPACE_V6] = {{NFPROTO_INET, KEY_V6, GUARD_TABLE, "owned6"},
                  {NFPROTO_INET, KEY_V6, GUARD_TABLE, "alive6"},
                  {NFPROTO_INET, KEY_V6, GUARD_TABLE, "shared6"},
                  {NFPROTO_INET, KEY_V6, GUARD_TABLE, "known6"}},
    [SPACE_LINK_LOCAL] = {{NFPROTO_IPV6, KEY_LINK_LOCAL, GUARD_TABLE, "owned6"},
                          {NFPROTO_IPV6, KEY_LINK_LOCAL, GUARD_TABLE, "alive6"}},
    [SPACE_ARP] = {{NFPROTO_ARP, KEY_V4, GUARD_TABLE, "owned4"},
                   {NFPROTO_ARP, KEY_V4, GUARD_TABLE, "alive4"},
                   {NFPROTO_ARP, KEY_V4, GUARD_TABLE, "shared4"}},
};

struct nft_key guard_key_of(struct system *system, const struct node_address *address)
{
    struct nft_key key = {.size = 0};
    if (node_address_is_link_local(address)) {
        uint32_t index = addresses_device_index(system, address->device);
        memcpy(key.bytes, &index, key.size = sizeof(index));
    }
    memcpy(key.bytes + key.size, address->bytes, sizeof(address->bytes));
    key.size = (uint8_t)(key.size + (address->is_v6 ? 16 : 4));
    return key;
}

/* The rule matches what is in the set, and then has the address in its register. */
static struct nftnl_rule *begin_rule(const struct nft_table *table, const char *chain,
                                     bool is_incoming, const struct nft_set *set)
{
    uint32_t device = is_incoming ? NFT_META_IIF : NFT_META_OIF;
    struct nftnl_rule *rule = nft_begin_rule(table, chain);
    nft_match_protocol(rule, set);
    nft_load_key(rule, set, is_incoming, device);
    nft_match_set(rule, set->name, 0);
    nft_load_key(rule, set, is_incoming, device);
    return rule;
}

void guard_add_shared_rule(const struct nft_table *table, const char *chain, bool is_incoming,
                           enum guard_space space)
{
    static const uint8_t token[16];
    if (guard_sets[space][SHARED].name == NULL)
        return;
    struct nftnl_rule *rule = begin_rule(table, chain, is_incoming, &guard_sets[space][SHARED]);
    nft_apply_mask(rule, token, space == SPACE_V6 ? 16 : 4);
    nft_match_set(rule, guard_sets[space][ALIVE].name, 0);
    nft_add_verdict(rule, NF_ACCEPT);
    nft_end_rule(table, rule);
}

struct nftnl_rule *guard_begin_closed_rule(const struct nft_table *table, const char *chain,
                                           bool is_incoming, enum guard_space space,
                                           enum guard_set set)
{
    struct nftnl_rule *rule = begin_rule(table, chain, is_incoming, &guard_sets[space][set]);
    nft_match_set(rule, guard_sets[space][ALIVE].name, NFT_LOOKUP_F_INV);
    return rule;
}

void guard_add_away_rule(const struct nft_table *table, const char *chain, bool is_incoming,
                         enum guard_space space)
{
    struct nftnl_rule *rule = guard_begin_closed_rule(table, chain, is_incoming, space, KNOWN);
    nft_match_local(rule, is_incoming, NFT_CMP_NEQ);
    nft_add_verdict(rule, NF_DROP);
    nft_end_rule(table, rule);
}
