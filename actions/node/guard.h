/* What the files of the guard share. guard.sh and nat.sh explain the sets. */
#ifndef NODE_GUARD_H
#define NODE_GUARD_H

#include "actions/node/nftables.h"
#include "actions/node/system.h"

enum guard_set { OWNED, ALIVE, SHARED, KNOWN, GUARD_SETS };
enum guard_space { SPACE_V4, SPACE_V6, SPACE_LINK_LOCAL, SPACE_ARP, GUARD_SPACES };

/* A set that a space lacks has no name. */
extern const struct nft_set guard_sets[GUARD_SPACES][GUARD_SETS];

struct nft_key guard_key_of(struct system *system, const struct node_address *address);

/* These add to a chain that looks at the destination of packets, or else at their source. The first
 * accepts what is shared. The second begins a rule for what is in the set, but not alive. */
void guard_add_shared_rule(const struct nft_table *table, const char *chain, bool is_incoming,
                           enum guard_space space);
struct nftnl_rule *guard_begin_closed_rule(const struct nft_table *table, const char *chain,
                                           bool is_incoming, enum guard_space space,
                                           enum guard_set set);
/* This drops what is known, but neither alive nor on the node. */
void guard_add_away_rule(const struct nft_table *table, const char *chain, bool is_incoming,
                         enum guard_space space);

bool nat_is_possible(void);
void nat_add_sets(struct system *system, const struct nft_table *table);
void nat_add_rules(const struct nft_table *table);

#endif
