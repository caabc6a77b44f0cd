/* The guard of connections that DNAT passes on. It has the same rules as nat.sh, which has the
 * reasons. The session keeps a copy of the sets "known", from which it restores them. */
#include "actions/node/guard.h"

#include "actions/node/holder_await.h"

#include <fcntl.h>

#include <linux/netfilter/nf_conntrack_common.h>

enum { BEFORE_NAT = -190, AFTER_NAT = 310, PROMISED_BATCH = 256 };

static const struct hook {
    const char *name, *type;
    uint32_t number;
    int32_t priority;
    const char *target;
} hooks[] = {
    {"request-in", "filter", NF_INET_PRE_ROUTING, BEFORE_NAT, "nat-request"},
    {"request-out", "filter", NF_INET_LOCAL_OUT, BEFORE_NAT, "nat-request"},
    {"reply-in", "filter", NF_INET_LOCAL_IN, AFTER_NAT, "nat-reply"},
    {"reply-out", "filter", NF_INET_POST_ROUTING, AFTER_NAT, "nat-reply"},
    {"new-in", "nat", NF_INET_PRE_ROUTING, BEFORE_NAT, "nat-new"},
    {"new-out", "nat", NF_INET_LOCAL_OUT, BEFORE_NAT, "nat-new"},
};

bool nat_is_possible(void)
{
    char count[NAME_SIZE];
    memory_read_line(AT_FDCWD, "/proc/sys/net/netfilter/nf_conntrack_count", count, sizeof(count));
    return count[0] > '0';
}

/* ---------------------------------------------------------------- known addresses */

static struct nft_key *keys_of(const struct nat *nat)
{
    return (struct nft_key *)nat->known.data;
}

static size_t count_known(const struct nat *nat)
{
    return nat->known.size / sizeof(struct nft_key);
}

/* Returns false if that was so already. A removed key leaves a place of the size 0. */
static bool set_known(struct nat *nat, const struct nft_key *key, bool is_known)
{
    struct nft_key *free_place = NULL;
    for (size_t i = 0; i < count_known(nat); i++) {
        struct nft_key *other = &keys_of(nat)[i];
        free_place = other->size == 0 ? other : free_place;
        if (memcmp(other, key, sizeof(*key)) == 0) {
            other->size = is_known ? key->size : 0;
            return !is_known;
        }
    }
    if (is_known && free_place != NULL)
        *free_place = *key;
    else if (is_known)
        buf_append(&nat->known, key, sizeof(*key));
    return is_known;
}

static void note_known(void *data, const struct nft_element *element)
{
    set_known(data, &element->key, true);
}

void nat_take_over(struct system *system)
{
    system->nat.state = NAT_UNGUARDED;
    system->nat.has_sets = false;
    for (enum guard_space space = SPACE_V4; space <= SPACE_V6; space++)
        nft_list_elements(&system->queries, &guard_sets[space][KNOWN], note_known, &system->nat);
}

static enum guard_space space_of(const struct nft_key *key)
{
    return key->size == 4 ? SPACE_V4 : key->size == 16 ? SPACE_V6 : SPACE_LINK_LOCAL;
}

static void note_move(struct system *system, const struct lease *lease)
{
    struct nft_key key = guard_key_of(system, &lease->address);
    if (system->nat.state == NAT_GUARDED || nat_is_possible())
        buf_append(&system->flows.keys, &key, sizeof(key));
}

/* Returns whether a request was added. */
static bool change_known(struct system *system, struct lease *lease, bool is_known, bool is_first)
{
    struct nft_key key = guard_key_of(system, &lease->address);
    const struct nft_set *set = &guard_sets[space_of(&key)][KNOWN];
    lease->is_known = is_known;
    if (set->name == NULL || (key.size == 4 && key.bytes[0] == 127) ||
        !set_known(&system->nat, &key, is_known) || !system->nat.has_sets)
        return false;
    if (is_first)
        nft_begin_transaction(&system->filter);
    nft_put_element(
        &(struct nft_change){.netlink = &system->filter, .set = set, .deletes = !is_known}, &key,
        0);
    return true;
}

/* Returns whether the rules are lacking. */
static bool commit_known(struct system *system, bool has_requests)
{
    if (has_requests && nft_commit(&system->filter) != 0)
        system->nat.state = NAT_UNGUARDED;
    return system->nat.state == NAT_UNGUARDED && system->nat.known.size > 0 &&
           system->holder.can_guard && nat_is_possible();
}

/* A bare address is never known, and a kept one only while it is away: nothing else would let it
 * pass in a VRF. */
bool nat_follow_changes(struct system *system)
{
    bool has_requests = false;
    FOR_EACH_LEASE (&system->holder, lease) {
        if (lease->address_change == ADDRESS_STAYS || lease->cutover.is_copy)
            continue;
        bool leaves = lease->address_change == ADDRESS_DELETE;
        bool is_known = leaves ? lease->is_permanent || lease->held_kind == LEASE_GUARDED
                               : lease->kind == LEASE_GUARDED;
        if (leaves || (!lease->is_here && !lease->is_being_restored))
            note_move(system, lease);
        if (is_known ? !lease->is_known : lease->acquires && !leaves)
            has_requests |= change_known(system, lease, is_known, !has_requests);
    }
    return commit_known(system, has_requests);
}

/* A standby that has never held an address would pass its own connections to its own container. */
bool nat_follow_promises(struct system *system)
{
    bool has_requests = false;
    int count = 0;
    FOR_EACH_LEASE (&system->holder, lease) {
        if (lease->promised_to == 0 || lease->is_known || lease->is_forbidden || lease->is_foreign)
            continue;
        if (count == PROMISED_BATCH || (count == 0 && !nat_is_possible()))
            break;
        has_requests |= change_known(system, lease, true, !has_requests);
        count++;
    }
    return count > 0 && commit_known(system, has_requests);
}

/* ---------------------------------------------------------------- rules */

static void add_known(struct system *system, const struct nft_table *table, enum guard_space space)
{
    struct nft_change change = {.netlink = table->netlink, .set = &guard_sets[space][KNOWN]};
    nft_add_set(table, change.set, 0);
    nft_flush_set(table->netlink, change.set);
    for (size_t i = 0; i < count_known(&system->nat); i++)
        if (space_of(&keys_of(&system->nat)[i]) == space)
            nft_put_element(&change, &keys_of(&system->nat)[i], 0);
}

static void add_drops(const struct nft_table *table, const char *chain, bool is_request)
{
    nft_add_chain(table, chain, NULL, 0, 0);
    for (enum guard_space space = SPACE_V4; space <= SPACE_V6; space++) {
        guard_add_shared_rule(table, chain, is_request, space);
        struct nftnl_rule *rule = guard_begin_closed_rule(table, chain, is_request, space, OWNED);
        nft_add_verdict(rule, NF_DROP);
        nft_end_rule(table, rule);
        guard_add_away_rule(table, chain, is_request, space);
    }
}

static void add_exemptions(const struct nft_table *table, const char *chain)
{
    nft_add_chain(table, chain, NULL, 0, 0);
    for (enum guard_space space = SPACE_V4; space <= SPACE_V6; space++) {
        guard_add_shared_rule(table, chain, true, space);
        struct nftnl_rule *rule = guard_begin_closed_rule(table, chain, true, space, KNOWN);
        nft_match_local(rule, true, NFT_CMP_NEQ);
        nft_load_key(rule, &guard_sets[space][KNOWN], true, 0);
        struct nftnl_expr *nat = nft_add_expression(rule, "nat");
        nftnl_expr_set_u32(nat, NFTNL_EXPR_NAT_TYPE, NFT_NAT_DNAT);
        nftnl_expr_set_u32(nat, NFTNL_EXPR_NAT_FAMILY,
                           space == SPACE_V4 ? NFPROTO_IPV4 : NFPROTO_IPV6);
        nftnl_expr_set_u32(nat, NFTNL_EXPR_NAT_REG_ADDR_MIN, NFT_REG_1);
        nft_end_rule(table, rule);
    }
}

static void load_connection(struct nftnl_rule *rule, uint32_t key)
{
    struct nftnl_expr *ct = nft_add_expression(rule, "ct");
    nftnl_expr_set_u32(ct, NFTNL_EXPR_CT_KEY, key);
    nftnl_expr_set_u32(ct, NFTNL_EXPR_CT_DREG, NFT_REG_1);
}

static void add_hook(const struct nft_table *table, const struct hook *hook)
{
    const uint32_t translated = IPS_DST_NAT, none = 0;
    const uint8_t is_reply = hook->priority == AFTER_NAT;
    nft_add_chain(table, hook->name, hook->type, hook->number, hook->priority);
    struct nftnl_rule *rule = nft_begin_rule(table, hook->name);
    if (strcmp(hook->type, "filter") == 0) {
        load_connection(rule, NFT_CT_STATUS);
        nft_apply_mask(rule, &translated, sizeof(translated));
        nft_compare(rule, NFT_CMP_NEQ, &none, sizeof(none));
        load_connection(rule, NFT_CT_DIRECTION);
        nft_match_value(rule, &is_reply, sizeof(is_reply));
    }
    nft_add_goto(rule, hook->target);
    nft_end_rule(table, rule);
}

void nat_add_sets(struct system *system, const struct nft_table *table)
{
    add_known(system, table, SPACE_V4);
    add_known(system, table, SPACE_V6);
}

void nat_add_rules(const struct nft_table *table)
{
    add_drops(table, "nat-request", true);
    add_drops(table, "nat-reply", false);
    add_exemptions(table, "nat-new");
    for (size_t i = 0; i < sizeof(hooks) / sizeof(hooks[0]); i++)
        add_hook(table, &hooks[i]);
}
