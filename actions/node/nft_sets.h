/* The sets of nftables, their keys and their elements. */
#ifndef NODE_NFT_SETS_H
#define NODE_NFT_SETS_H

#include "actions/node/netlink.h"

enum nft_key_kind { KEY_V4, KEY_V6, KEY_LINK_LOCAL, KEY_PORT };

struct nft_set {
    uint16_t family;
    enum nft_key_kind kind;
    const char *table, *name;
};

struct nft_key { /* The index of a device precedes a link-local address. */
    uint8_t size, bytes[20];
};

static inline struct nft_key nft_port_key(uint16_t port)
{
    return (struct nft_key){sizeof(port), {(uint8_t)(port >> 8), (uint8_t)port}};
}

struct nft_element {
    struct nft_key key;
    int64_t timeout_ms, left_ms; /* Both are 0 if it does not expire. */
};

/* This adds or deletes elements within a transaction, in as many requests as they need. No other
 * request may come between its elements. */
struct nft_change {
    struct netlink *netlink;
    const struct nft_set *set;
    bool deletes;
    size_t count;
    struct nlattr *list;
};

void nft_put_element(struct nft_change *change, const struct nft_key *key, int64_t timeout_ms);
void nft_flush_set(struct netlink *netlink, const struct nft_set *set);

/* These send their requests at once. What cannot be read counts as missing, and is all zeros. */
typedef void nft_element_fn(void *data, const struct nft_element *element);
void nft_list_elements(struct netlink *netlink, const struct nft_set *set, nft_element_fn *visit,
                       void *data);
struct nft_element nft_get_element(struct netlink *netlink, const struct nft_set *set,
                                   const struct nft_key *key);
uint32_t nft_get_set_flags(struct netlink *netlink, const struct nft_set *set);

#endif
