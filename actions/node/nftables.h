/* The pieces of an nftables transaction, from which guard_rules.c and port_guard.c build their
 * tables. Expressions load into the first register, and match what is there. */
#ifndef NODE_NFTABLES_H
#define NODE_NFTABLES_H

#include "actions/node/nft_sets.h"

#include <netinet/in.h>

#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

enum { NFT_REQUEST_SIZE = 2048 };
enum { LOOPBACK_INDEX = 1 }; /* It is the same in every network namespace. */

struct nft_table {
    struct netlink *netlink;
    uint16_t family;
    const char *name;
    struct netlink *queries; /* If the table may have sets already, they are looked up here. */
};

void nft_begin_transaction(struct netlink *netlink);
int nft_commit(struct netlink *netlink); /* It returns 0 or an errno. */

struct nlmsghdr *nft_begin_request(const struct nft_table *table, uint16_t type, uint16_t flags);

/* Creates the table if it is missing, and deletes its rules. Sets keep their elements. */
void nft_reset_table(const struct nft_table *table);
void nft_delete_table(const struct nft_table *table); /* It need not exist. */
void nft_add_set(const struct nft_table *table, const struct nft_set *set, uint32_t flags);
void nft_flush_chain(const struct nft_table *table, const char *chain);
/* A chain whose type is NULL has no hook. */
void nft_add_chain(const struct nft_table *table, const char *name, const char *type, uint32_t hook,
                   int32_t priority);

struct nftnl_rule *nft_begin_rule(const struct nft_table *table, const char *chain);
void nft_end_rule(const struct nft_table *table, struct nftnl_rule *rule); /* This frees it. */

struct nftnl_expr *nft_add_expression(struct nftnl_rule *rule, const char *name);
void nft_load_meta(struct nftnl_rule *rule, uint32_t key);
struct nftnl_expr *nft_load_payload(struct nftnl_rule *rule, uint32_t base, uint32_t offset,
                                    uint32_t size);
/* These match packets that have a key for the set, and load it from their destination or source.
 * `device` is NFT_META_IIF or NFT_META_OIF. */
void nft_match_protocol(struct nftnl_rule *rule, const struct nft_set *set);
void nft_load_key(struct nftnl_rule *rule, const struct nft_set *set, bool is_destination,
                  uint32_t device);
void nft_apply_mask(struct nftnl_rule *rule, const void *mask, uint32_t size);
void nft_compare(struct nftnl_rule *rule, enum nft_cmp_ops op, const void *value, uint32_t size);
void nft_match_value(struct nftnl_rule *rule, const void *value, uint32_t size);
void nft_match_set(struct nftnl_rule *rule, const char *set, uint32_t flags);
/* Does the destination of an incoming packet, or else its source, belong to this node? */
void nft_match_local(struct nftnl_rule *rule, bool is_incoming, enum nft_cmp_ops op);
struct nftnl_expr *nft_add_verdict(struct nftnl_rule *rule, int code);
void nft_add_goto(struct nftnl_rule *rule, const char *chain);

#endif
