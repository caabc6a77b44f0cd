/* The pieces of an nftables transaction, from which guard_rules.c and port_guard.c build their
 * tables. Expressions load into the first register, and match what is there. */
#ifndef NODE_NFTABLES_H
#define NODE_NFTABLES_H

#include "actions/node/netlink.h"

#include <netinet/in.h>

#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

enum { NFT_REQUEST_SIZE = 2048 };

struct nft_table {
    struct netlink *netlink;
    uint16_t family;
    const char *name;
};

struct nlmsghdr *nft_begin_request(const struct nft_table *table, uint16_t type, uint16_t flags);

/* Creates the table if it is missing, and deletes its rules. Sets keep their elements. */
void nft_reset_table(const struct nft_table *table);
void nft_add_set(const struct nft_table *table, const char *name, uint32_t flags, uint32_t key_type,
                 uint32_t key_size);
/* A chain whose type is NULL has no hook. */
void nft_add_chain(const struct nft_table *table, const char *name, const char *type, uint32_t hook,
                   int32_t priority);

struct nftnl_rule *nft_begin_rule(const struct nft_table *table, const char *chain);
void nft_end_rule(const struct nft_table *table, struct nftnl_rule *rule); /* This frees it. */

struct nftnl_expr *nft_add_expression(struct nftnl_rule *rule, const char *name);
void nft_load_meta(struct nftnl_rule *rule, uint32_t key);
struct nftnl_expr *nft_load_payload(struct nftnl_rule *rule, uint32_t base, uint32_t offset,
                                    uint32_t size);
void nft_apply_mask(struct nftnl_rule *rule, const uint8_t *mask, uint32_t size);
void nft_match_value(struct nftnl_rule *rule, const void *value, uint32_t size);
void nft_match_set(struct nftnl_rule *rule, const char *set, uint32_t flags);
/* Matches if the destination of an incoming packet, or else its source, belongs to this node. */
void nft_match_local(struct nftnl_rule *rule, bool is_incoming);
struct nftnl_expr *nft_add_verdict(struct nftnl_rule *rule, int code);

#endif
