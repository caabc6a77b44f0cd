/* Renews the timeout of an element without a transaction. Each transaction is audited, and makes
 * tools that are reading the ruleset begin again.
 *
 * A local packet carries the key of the element. Its mark selects a rule, which sets a constant
 * timeout if the element still exists, and drops the packet. Marks are a secret of the session, and
 * do not cross a wire. IP packets must also come from a socket of root. */
#include "actions/node/system.h"

#include "actions/node/nftables.h"

#include <errno.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include <linux/netfilter_arp.h>

#define HOOK_CHAIN "renew-hook"
#define RULE_CHAIN "renew-rules"

enum {
    PRIORITY = -460, /* No firewall or connection tracking sees the packets. */
    STEPS = 16,      /* So many timeouts lie between one power of two and the next. */
    ARRIVAL_MS = 10,
    ARP_SIZE = 28,
    ARP_TARGET_OFFSET = 24,
};

static const uint32_t secret_mask = ~(uint32_t)(RENEWAL_RULES_MAX - 1);

void renewal_open(struct renewal *renewal)
{
    const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK;
    uint32_t bits = 0;
    renewal->v4_fd = socket(AF_INET, SOCK_RAW | flags, IPPROTO_RAW);
    renewal->v6_fd = socket(AF_INET6, SOCK_RAW | flags, IPPROTO_RAW);
    renewal->arp_fd = socket(AF_PACKET, SOCK_DGRAM | flags, 0);
    if (getrandom(&bits, sizeof(bits), GRND_NONBLOCK) == sizeof(bits))
        renewal->secret = (bits | 1U << 31) & secret_mask;
}

/* ---------------------------------------------------------------- rules */

void renewal_forget_rules(struct renewal *renewal, const char *table)
{
    for (struct renewal_rule *rule = renewal->rules; rule < renewal->rules + RENEWAL_RULES_MAX;
         rule++)
        if (rule->set != NULL && strcmp(rule->set->table, table) == 0)
            *rule = (struct renewal_rule){.set = NULL};
}

static struct renewal_rule *find_rule(struct renewal *renewal, const struct nft_set *set,
                                      int64_t timeout_ms)
{
    for (struct renewal_rule *rule = renewal->rules; rule < renewal->rules + RENEWAL_RULES_MAX;
         rule++)
        if (rule->set == set && rule->timeout_ms == timeout_ms)
            return rule;
    return NULL;
}

static uint32_t mark_of(const struct renewal *renewal, const struct renewal_rule *rule)
{
    return renewal->secret | (uint32_t)(rule - renewal->rules);
}

static void add_chains(const struct nft_table *table, uint32_t secret)
{
    bool is_arp = table->family == NFPROTO_ARP;
    const uint32_t origin = is_arp ? LOOPBACK_INDEX : 0;
    nft_add_chain(table, RULE_CHAIN, NULL, 0, 0);
    nft_add_chain(table, HOOK_CHAIN, "filter", is_arp ? NF_ARP_IN : NF_INET_LOCAL_OUT, PRIORITY);
    nft_flush_chain(table, HOOK_CHAIN);
    struct nftnl_rule *rule = nft_begin_rule(table, HOOK_CHAIN);
    nft_load_meta(rule, NFT_META_MARK);
    nft_apply_mask(rule, &secret_mask, sizeof(secret_mask));
    nft_match_value(rule, &secret, sizeof(secret));
    nft_load_meta(rule, is_arp ? NFT_META_IIF : NFT_META_SKUID);
    nft_match_value(rule, &origin, sizeof(origin));
    nft_add_goto(rule, RULE_CHAIN);
    nft_end_rule(table, rule);
}

static void add_rule(const struct nft_table *table, const struct renewal_rule *step, uint32_t mark)
{
    struct nftnl_rule *rule = nft_begin_rule(table, RULE_CHAIN);
    nft_load_meta(rule, NFT_META_MARK);
    nft_match_value(rule, &mark, sizeof(mark));
    nft_match_protocol(rule, step->set);
    nft_load_key(rule, step->set, true, NFT_META_OIF);
    nft_match_set(rule, step->set->name, 0); /* NO-RESURRECTION: an update alone would create it. */
    nft_load_key(rule, step->set, true, NFT_META_OIF);
    struct nftnl_expr *update = nft_add_expression(rule, "dynset");
    nftnl_expr_set_u32(update, NFTNL_EXPR_DYNSET_SREG_KEY, NFT_REG_1);
    nftnl_expr_set_u32(update, NFTNL_EXPR_DYNSET_OP, NFT_DYNSET_OP_UPDATE);
    nftnl_expr_set_u64(update, NFTNL_EXPR_DYNSET_TIMEOUT, (uint64_t)step->timeout_ms);
    nftnl_expr_set_str(update, NFTNL_EXPR_DYNSET_SET_NAME, step->set->name);
    nft_add_verdict(rule, NF_DROP);
    nft_end_rule(table, rule);
}

/* Adds rules for `count` multiples of the step. Those that the kernel rejects stay in the list, so
 * that they are not tried with each line. */
static void add_rules(struct system *system, const struct nft_set *set, int64_t step_ms, int count)
{
    struct renewal *renewal = &system->renewal;
    const struct nft_table table = {&system->filter, set->family, set->table, NULL};
    struct renewal_rule *added[STEPS];
    int done = 0;
    if (find_rule(renewal, set, count * step_ms) != NULL || find_rule(renewal, NULL, 0) == NULL)
        return;
    nft_begin_transaction(table.netlink);
    add_chains(&table, renewal->secret);
    for (; done < count && (added[done] = find_rule(renewal, NULL, 0)) != NULL; done++) {
        *added[done] = (struct renewal_rule){.set = set, .timeout_ms = (count + done) * step_ms};
        add_rule(&table, added[done], mark_of(renewal, added[done]));
    }
    bool is_installed = watch_commit_rules(system) == 0;
    while (done > 0)
        added[--done]->is_installed = is_installed;
}

/* ---------------------------------------------------------------- packets */

static bool send_arp(int fd, const struct nft_key *key)
{
    uint8_t packet[ARP_SIZE] = {0, 1, 8, 0, ETH_ALEN, 4, 0, 0}; /* It has no operation. */
    const struct sockaddr_ll to = {.sll_family = AF_PACKET,
                                   .sll_protocol = htons(ETH_P_ARP),
                                   .sll_ifindex = LOOPBACK_INDEX,
                                   .sll_halen = ETH_ALEN};
    memcpy(packet + ARP_TARGET_OFFSET, key->bytes, key->size);
    return sendto(fd, packet, sizeof(packet), 0, (const struct sockaddr *)&to, sizeof(to)) > 0;
}

/* The address of the socket chooses the route, whatever the header says. EPERM means "dropped". */
static bool send_v4(int fd, enum nft_key_kind kind, const struct nft_key *key)
{
    const struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct {
        struct iphdr ip;
        struct tcphdr tcp;
    } packet = {
        {.version = 4, .ihl = 5, .ttl = 1, .protocol = IPPROTO_TCP, .daddr = to.sin_addr.s_addr},
        {.doff = 5, .rst = 1}};
    memcpy(kind == KEY_PORT ? (void *)&packet.tcp.dest : &packet.ip.daddr, key->bytes, key->size);
    return sendto(fd, &packet, sizeof(packet), 0, (const struct sockaddr *)&to, sizeof(to)) < 0 &&
           errno == EPERM;
}

static bool send_v6(int fd, enum nft_key_kind kind, const struct nft_key *key)
{
    struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    struct ip6_hdr packet = {.ip6_flow = htonl(6U << 28), .ip6_nxt = IPPROTO_NONE};
    memcpy(&packet.ip6_dst, key->bytes + key->size - sizeof(packet.ip6_dst),
           sizeof(packet.ip6_dst));
    if (kind == KEY_LINK_LOCAL) { /* The route to ff02::1 leads through the device of the key. */
        to.sin6_addr.s6_addr16[0] = htons(0xff02);
        memcpy(&to.sin6_scope_id, key->bytes, sizeof(to.sin6_scope_id));
    }
    return sendto(fd, &packet, sizeof(packet), 0, (const struct sockaddr *)&to, sizeof(to)) < 0 &&
           errno == EPERM;
}

static bool send_packet(struct renewal *renewal, const struct nft_set *set,
                        const struct nft_key *key, int64_t timeout_ms)
{
    const struct renewal_rule *rule = find_rule(renewal, set, timeout_ms);
    if (rule == NULL || !rule->is_installed)
        return false;
    bool is_arp = set->family == NFPROTO_ARP;
    bool is_v6 = set->kind == KEY_V6 || set->kind == KEY_LINK_LOCAL;
    int fd = is_arp ? renewal->arp_fd : is_v6 ? renewal->v6_fd : renewal->v4_fd;
    uint32_t mark = mark_of(renewal, rule);
    if (setsockopt(fd, SOL_SOCKET, SO_MARK, &mark, sizeof(mark)) != 0)
        return false;
    return is_arp  ? send_arp(fd, key)
           : is_v6 ? send_v6(fd, set->kind, key)
                   : send_v4(fd, set->kind, key);
}

/* ---------------------------------------------------------------- renewals
 * No element gets more time than the timeout with which it was added, because Linux would refuse
 * to load a ruleset that was saved then. */

/* A lost packet must only end a lease early, so packets never shorten one. If little is left,
 * earlier packets may have been lost. */
bool renewal_extend(struct system *system, const struct nft_set *set, const struct nft_key *key,
                    int64_t most_ms)
{
    struct nft_element found = nft_get_element(&system->queries, set, key);
    if (system->renewal.secret == 0 || most_ms < 2 * STEPS || found.left_ms > most_ms ||
        found.left_ms < most_ms / 3 || found.timeout_ms < most_ms - most_ms / 8)
        return false;
    int64_t timeout_ms = most_ms < found.timeout_ms ? most_ms : found.timeout_ms, step_ms = 1;
    while (timeout_ms / step_ms >= 2 * STEPS)
        step_ms *= 2;
    timeout_ms -= timeout_ms % step_ms;
    add_rules(system, set, step_ms, STEPS);
    return found.left_ms >= timeout_ms || send_packet(&system->renewal, set, key, timeout_ms);
}

/* A busy kernel leaves ARP packets to ksoftirqd, which may need this processor. */
static bool has_arrived(struct system *system, const struct nft_set *set, const struct nft_key *key,
                        int64_t timeout_ms)
{
    for (int waited_ms = 0; waited_ms < ARRIVAL_MS; waited_ms++) {
        if (nft_get_element(&system->queries, set, key).left_ms > timeout_ms - 1000)
            return true;
        poll(NULL, 0, 1);
    }
    return false;
}

bool renewal_set(struct system *system, const struct nft_set *set, const struct nft_key *key,
                 int64_t timeout_ms)
{
    if (system->renewal.secret == 0)
        return false;
    add_rules(system, set, timeout_ms, 1);
    return nft_get_element(&system->queries, set, key).timeout_ms >= timeout_ms &&
           send_packet(&system->renewal, set, key, timeout_ms) &&
           has_arrived(system, set, key, timeout_ms);
}
