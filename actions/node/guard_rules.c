/* The tables of the guard. They are the same as guard_rules and link_rules in guard.sh, which has
 * the reasons, so that either program can take over from the other one. Only the rules for shared
 * guards are added; without them those addresses are blocked. */
#include "actions/node/guard.h"

#include "actions/node/holder_answers.h"
#include "orchestrator/base/text.h"

#include <string.h>

#include <linux/netfilter_arp.h>

enum { PRIORITY = 310 };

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

static void add_chain(const struct nft_table *table, const struct chain *chain)
{
    nft_add_chain(table, chain->name, "filter", chain->hook, chain->priority);
    for (enum guard_space space = 0; space < GUARD_SPACES; space++) {
        if (guard_sets[space][OWNED].family != table->family)
            continue;
        guard_add_shared_rule(table, chain->name, chain->is_incoming, space);
        struct nftnl_rule *rule =
            guard_begin_closed_rule(table, chain->name, chain->is_incoming, space, OWNED);
        if (chain->is_only_local)
            nft_match_local(rule, chain->is_incoming, NFT_CMP_EQ);
        nft_add_verdict(rule, NF_DROP);
        nft_end_rule(table, rule);
    }
}

static void add_table(struct system *system, uint16_t family, bool is_anew, bool has_nat)
{
    const struct nft_table table = {&system->filter, family, GUARD_TABLE,
                                    is_anew ? NULL : &system->queries};
    if (is_anew)
        nft_delete_table(&table);
    nft_reset_table(&table);
    for (enum guard_space space = 0; space < GUARD_SPACES; space++)
        for (enum guard_set set = OWNED; set <= SHARED; set++)
            if (guard_sets[space][set].family == family)
                nft_add_set(&table, &guard_sets[space][set], NFT_SET_TIMEOUT);
    for (size_t i = 0; i < sizeof(chains) / sizeof(chains[0]); i++)
        if (chains[i].family == family)
            add_chain(&table, &chains[i]);
    if (family != NFPROTO_INET)
        return;
    nat_add_sets(system, &table);
    guard_add_away_rule(&table, "local-out", false, SPACE_V6);
    if (has_nat)
        nat_add_rules(&table);
}

/* The kernel checks a transaction without an end, and then drops it. */
static int send_tables(struct system *system, enum holder_need need, bool has_nat)
{
    bool is_anew = need == NEED_GUARD_RESET;
    nft_begin_transaction(&system->filter);
    add_table(system, NFPROTO_INET, is_anew, has_nat);
    add_table(system, NFPROTO_ARP, is_anew, false);
    if (system->holder.has_link_local)
        add_table(system, NFPROTO_IPV6, is_anew, false);
    return need == NEED_GUARD_PROBE ? netlink_send(&system->filter) : watch_commit_rules(system);
}

void guard_install_rules(struct system *system, enum holder_need need)
{
    bool has_nat = nat_is_possible();
    int nat_error = send_tables(system, need, has_nat);
    int error = nat_error != 0 && has_nat ? send_tables(system, need, false) : nat_error;
    if (error != 0)
        text_format(system->holder.error, sizeof(system->holder.error),
                    "nftables does not work: %s", strerror(error));
    if (need == NEED_GUARD_PROBE)
        return;
    if (error == 0)
        renewal_forget_rules(&system->renewal, GUARD_TABLE);
    if (error == 0 && nat_error != 0)
        holder_say(&system->holder, "error nftables cannot guard DNAT: %s", strerror(nat_error));
    system->nat.has_sets = error == 0;
    system->nat.state = !has_nat ? NAT_UNGUARDED : nat_error == 0 ? NAT_GUARDED : NAT_UNSUPPORTED;
}
