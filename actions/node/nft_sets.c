#include "actions/node/nft_sets.h"

#include "actions/node/nftables.h"

#include <endian.h>
#include <string.h>

#include <linux/netfilter/nfnetlink.h>

enum { HEADER_SIZE = 128, ELEMENT_SIZE = 48, ELEMENTS_MAX = 64 }; /* of a request */

/* Requests about sets and about elements use the same numbers for these attributes. */
static struct nlmsghdr *begin_request(struct netlink *netlink, const struct nft_set *set,
                                      uint16_t type, uint16_t flags, size_t elements)
{
    struct nlmsghdr *request = nftnl_nlmsg_build_hdr(
        netlink_next(netlink, HEADER_SIZE + elements * ELEMENT_SIZE), type, set->family, flags, 0);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, set->table);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, set->name);
    return request;
}

static void put_element(struct nlmsghdr *request, struct nlattr *list, const struct nft_key *key,
                        int64_t timeout_ms)
{
    struct nlattr *element = mnl_attr_nest_start(request, NFTA_LIST_ELEM);
    struct nlattr *data = mnl_attr_nest_start(request, NFTA_SET_ELEM_KEY);
    mnl_attr_put(request, NFTA_DATA_VALUE, key->size, key->bytes);
    mnl_attr_nest_end(request, data);
    if (timeout_ms > 0)
        mnl_attr_put_u64(request, NFTA_SET_ELEM_TIMEOUT, htobe64((uint64_t)timeout_ms));
    mnl_attr_nest_end(request, element);
    mnl_attr_nest_end(request, list);
}

void nft_put_element(struct nft_change *change, const struct nft_key *key, int64_t timeout_ms)
{
    if (change->count++ % ELEMENTS_MAX == 0) {
        struct nlmsghdr *request = begin_request(
            change->netlink, change->set, change->deletes ? NFT_MSG_DELSETELEM : NFT_MSG_NEWSETELEM,
            change->deletes ? 0 : NLM_F_CREATE, ELEMENTS_MAX);
        change->list = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);
    }
    put_element(change->netlink->open, change->list, key, timeout_ms);
}

void nft_flush_set(struct netlink *netlink, const struct nft_set *set)
{
    begin_request(netlink, set, NFT_MSG_DELSETELEM, 0, 0);
}

/* ---------------------------------------------------------------- reading */

struct visitor {
    nft_element_fn *visit;
    void *data;
};

static int64_t read_ms(const struct nlattr *attribute)
{
    return attribute == NULL ? 0 : (int64_t)be64toh(mnl_attr_get_u64(attribute));
}

static void visit_element(const struct visitor *visitor, const struct nlattr *nest)
{
    const struct nlattr *parts[NFTA_SET_ELEM_EXPIRATION + 1], *key[NFTA_DATA_VALUE + 1];
    netlink_nested(nest, parts, NFTA_SET_ELEM_EXPIRATION);
    struct nft_element element = {.timeout_ms = read_ms(parts[NFTA_SET_ELEM_TIMEOUT]),
                                  .left_ms = read_ms(parts[NFTA_SET_ELEM_EXPIRATION])};
    if (parts[NFTA_SET_ELEM_KEY] == NULL)
        return;
    netlink_nested(parts[NFTA_SET_ELEM_KEY], key, NFTA_DATA_VALUE);
    const struct nlattr *value = key[NFTA_DATA_VALUE];
    if (value == NULL || mnl_attr_get_payload_len(value) > sizeof(element.key.bytes))
        return;
    element.key.size = (uint8_t)mnl_attr_get_payload_len(value);
    memcpy(element.key.bytes, mnl_attr_get_payload(value), element.key.size);
    visitor->visit(visitor->data, &element);
}

static int on_elements(const struct nlmsghdr *message, void *data)
{
    const struct nlattr *attributes[NFTA_SET_ELEM_LIST_ELEMENTS + 1], *element;
    netlink_attributes(message, sizeof(struct nfgenmsg), attributes, NFTA_SET_ELEM_LIST_ELEMENTS);
    const struct nlattr *list = attributes[NFTA_SET_ELEM_LIST_ELEMENTS];
    if (list == NULL)
        return MNL_CB_OK;
    const char *end = (const char *)mnl_attr_get_payload(list) + mnl_attr_get_payload_len(list);
    for (element = mnl_attr_get_payload(list);
         mnl_attr_ok(element, (int)(end - (const char *)element)); element = mnl_attr_next(element))
        visit_element(data, element);
    return MNL_CB_OK;
}

void nft_list_elements(struct netlink *netlink, const struct nft_set *set, nft_element_fn *visit,
                       void *data)
{
    begin_request(netlink, set, NFT_MSG_GETSETELEM, NLM_F_DUMP, 0);
    netlink_list(netlink, on_elements, &(struct visitor){visit, data});
}

static void copy_element(void *data, const struct nft_element *element)
{
    *(struct nft_element *)data = *element;
}

struct nft_element nft_get_element(struct netlink *netlink, const struct nft_set *set,
                                   const struct nft_key *key)
{
    struct nft_element element = {.left_ms = 0};
    struct nlmsghdr *request = begin_request(netlink, set, NFT_MSG_GETSETELEM, 0, 1);
    put_element(request, mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS), key, 0);
    netlink_get(netlink, on_elements, &(struct visitor){copy_element, &element});
    return element;
}

static int on_set(const struct nlmsghdr *message, void *data)
{
    const struct nlattr *attributes[NFTA_SET_FLAGS + 1];
    netlink_attributes(message, sizeof(struct nfgenmsg), attributes, NFTA_SET_FLAGS);
    if (attributes[NFTA_SET_FLAGS] != NULL)
        *(uint32_t *)data = be32toh(mnl_attr_get_u32(attributes[NFTA_SET_FLAGS]));
    return MNL_CB_OK;
}

uint32_t nft_get_set_flags(struct netlink *netlink, const struct nft_set *set)
{
    uint32_t flags = 0;
    begin_request(netlink, set, NFT_MSG_GETSET, 0, 0);
    netlink_get(netlink, on_set, &flags);
    return flags;
}
