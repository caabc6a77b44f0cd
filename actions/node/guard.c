/* The elements of the guard. Adding an element again does not renew its timeout, so it is deleted
 * and added in one transaction. Deleting one that has expired fails, which is why an extension
 * never creates. Where it may be missing, it is added before it is deleted. The token of
 * shared guards is the address of all zeros in the set "alive". */
#include "actions/node/system.h"

#include "orchestrator/base/text.h"

#include <endian.h>
#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include <libnftnl/common.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

enum {
    HEADER_SIZE = 128,
    ELEMENT_SIZE = 48,
    ELEMENTS_MAX = 1024, /* of a request; the length of their attribute has 16 bits */
};

enum key_kind { KEY_V4, KEY_V6, KEY_LINK_LOCAL };

enum set { OWNED, ALIVE, SHARED };

static const struct sets {
    uint16_t family;
    enum key_kind kind;
    const char *names[3]; /* by enum set */
} all_sets[] = {
    {NFPROTO_INET, KEY_V4, {"owned4", "alive4", "shared4"}},
    {NFPROTO_INET, KEY_V6, {"owned6", "alive6", "shared6"}},
    {NFPROTO_IPV6, KEY_LINK_LOCAL, {"owned6", "alive6", NULL}},
    {NFPROTO_ARP, KEY_V4, {"owned4", "alive4", "shared4"}},
};

enum { SETS = sizeof(all_sets) / sizeof(all_sets[0]) };

enum {
    OPEN = 1 << GUARD_OPEN,
    EXTEND = 1 << GUARD_EXTEND,
    OWN = 1 << GUARD_OWN,
    SHUT = 1 << GUARD_SHUT,
    FORGET = 1 << GUARD_FORGET,
    SHARE = 1 << GUARD_SHARE,
    UNSHARE = 1 << GUARD_UNSHARE,
};

static const struct operation {
    enum set set;
    uint16_t type;
    bool has_timeout;
    int changes; /* that need it */
} operations[] = {
    {OWNED, NFT_MSG_NEWSETELEM, false, OPEN | OWN | FORGET},
    {OWNED, NFT_MSG_DELSETELEM, false, OPEN | OWN | FORGET},
    {OWNED, NFT_MSG_NEWSETELEM, true, OPEN | OWN},
    {ALIVE, NFT_MSG_NEWSETELEM, false, OPEN | UNSHARE | SHUT | FORGET},
    {ALIVE, NFT_MSG_DELSETELEM, false, OPEN | UNSHARE | SHUT | FORGET | EXTEND | SHARE},
    {ALIVE, NFT_MSG_NEWSETELEM, true, OPEN | UNSHARE | EXTEND},
    {SHARED, NFT_MSG_NEWSETELEM, false, SHARE},
};

static enum key_kind kind_of(const struct node_address *address)
{
    return node_address_is_link_local(address) ? KEY_LINK_LOCAL : address->is_v6 ? KEY_V6 : KEY_V4;
}

static struct nlmsghdr *begin_request(struct system *system, uint16_t type, uint16_t family,
                                      uint16_t flags, const char *set, size_t elements)
{
    struct nlmsghdr *request =
        nftnl_nlmsg_build_hdr(netlink_next(&system->filter, HEADER_SIZE + elements * ELEMENT_SIZE),
                              type, family, flags, 0);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_TABLE, GUARD_TABLE);
    mnl_attr_put_strz(request, NFTA_SET_ELEM_LIST_SET, set);
    return request;
}

static void put_element(struct system *system, struct nlmsghdr *request, const struct lease *lease,
                        const struct operation *operation)
{
    const struct node_address *address = &lease->address;
    uint8_t key[sizeof(uint32_t) + sizeof(address->bytes)];
    size_t size = 0, address_size = address->is_v6 ? 16 : 4;
    if (node_address_is_link_local(address)) {
        uint32_t index = addresses_device_index(system, address->device);
        memcpy(key, &index, size = sizeof(index));
    }
    memcpy(key + size, address->bytes, address_size);
    struct nlattr *element = mnl_attr_nest_start(request, NFTA_LIST_ELEM);
    struct nlattr *data = mnl_attr_nest_start(request, NFTA_SET_ELEM_KEY);
    mnl_attr_put(request, NFTA_DATA_VALUE, size + address_size, key);
    mnl_attr_nest_end(request, data);
    int64_t timeout_ms = operation->set == OWNED ? lease->owned_ms : lease->guard_ms;
    if (operation->has_timeout)
        mnl_attr_put_u64(request, NFTA_SET_ELEM_TIMEOUT, htobe64((uint64_t)timeout_ms));
    mnl_attr_nest_end(request, element);
}

static void add_operation(struct system *system, const struct sets *sets,
                          const struct operation *operation, const struct lease *leases,
                          size_t total)
{
    struct nlmsghdr *request = NULL;
    struct nlattr *list = NULL;
    size_t count = 0, room = total < ELEMENTS_MAX ? total : ELEMENTS_MAX;
    for (const struct lease *lease = leases; lease < leases + total; lease++) {
        if ((operation->changes >> lease->guard_change & 1) == 0 ||
            kind_of(&lease->address) != sets->kind)
            continue;
        if (count++ % ELEMENTS_MAX == 0) {
            request = begin_request(system, operation->type, sets->family,
                                    operation->type == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0,
                                    sets->names[operation->set], room);
            list = mnl_attr_nest_start(request, NFTA_SET_ELEM_LIST_ELEMENTS);
        }
        put_element(system, request, lease, operation);
        mnl_attr_nest_end(request, list);
    }
}

static void add_changes(struct system *system, const struct sets *sets, const struct lease *leases,
                        size_t total)
{
    int changes = 0;
    for (size_t i = 0; i < total; i++)
        changes |= 1 << leases[i].guard_change;
    for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++)
        if ((operations[i].changes & changes) != 0)
            add_operation(system, sets, &operations[i], leases, total);
}

static void add_share_change(struct system *system, const struct sets *sets)
{
    static const struct operation deletion = {ALIVE, NFT_MSG_DELSETELEM, false, EXTEND};
    const struct share *share = &system->holder.share;
    const struct lease token = {.address = {.is_v6 = sets->kind == KEY_V6},
                                .guard_change =
                                    share->change == SHARE_BEGIN ? GUARD_UNSHARE : GUARD_EXTEND,
                                .guard_ms = share->token_ms};
    if (share->change != SHARE_EXTEND) /* A deletion without elements empties the set. */
        begin_request(system, NFT_MSG_DELSETELEM, sets->family, 0, sets->names[SHARED], 0);
    if (share->change == SHARE_END)
        add_operation(system, sets, &deletion, &token, 1);
    else
        add_changes(system, sets, &token, 1);
}

void guard_change(struct system *system)
{
    const struct holder *holder = &system->holder;
    nftnl_batch_begin(netlink_next(&system->filter, HEADER_SIZE), 0);
    for (const struct sets *sets = all_sets; sets < all_sets + SETS; sets++) {
        if (holder->share.change != SHARE_STAYS && sets->names[SHARED] != NULL)
            add_share_change(system, sets);
        add_changes(system, sets, holder->leases, (size_t)holder->count);
    }
    nftnl_batch_end(netlink_next(&system->filter, HEADER_SIZE), 0);
    int error = netlink_send(&system->filter);
    if (error != 0)
        text_format(system->holder.error, sizeof(system->holder.error),
                    "nftables rejects a change: %s", strerror(error));
}

/* ---------------------------------------------------------------- which are open */

struct listing {
    struct system *system;
    enum set set;
    int64_t token_ms; /* what is left of it */
};

static void note_element(struct listing *listing, const struct nlattr *element)
{
    static const struct node_address token;
    struct system *system = listing->system;
    const struct nlattr *parts[NFTA_SET_ELEM_EXPIRATION + 1], *key[NFTA_DATA_VALUE + 1];
    struct node_address address = {.is_v6 = false};
    uint32_t index;
    netlink_nested(element, parts, NFTA_SET_ELEM_EXPIRATION);
    const struct nlattr *left = parts[NFTA_SET_ELEM_EXPIRATION];
    int64_t left_ms = left == NULL ? 0 : (int64_t)be64toh(mnl_attr_get_u64(left));
    if (parts[NFTA_SET_ELEM_KEY] == NULL)
        return;
    netlink_nested(parts[NFTA_SET_ELEM_KEY], key, NFTA_DATA_VALUE);
    if (key[NFTA_DATA_VALUE] == NULL)
        return;
    const uint8_t *bytes = mnl_attr_get_payload(key[NFTA_DATA_VALUE]);
    size_t size = mnl_attr_get_payload_len(key[NFTA_DATA_VALUE]);
    if (size == sizeof(index) + sizeof(address.bytes)) {
        memcpy(&index, bytes, sizeof(index));
        addresses_device_name(system, index, address.device);
        bytes += sizeof(index);
    }
    address.is_v6 = size >= sizeof(address.bytes);
    memcpy(address.bytes, bytes, address.is_v6 ? sizeof(address.bytes) : size);
    if (listing->set == SHARED)
        holder_note_shared_guard(&system->holder, &address, listing->token_ms);
    else if (memcmp(address.bytes, token.bytes, sizeof(token.bytes)) == 0)
        listing->token_ms = left_ms;
    else
        holder_note_open_guard(&system->holder, &address, left_ms);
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
        note_element(data, element);
    return MNL_CB_OK;
}

static void list_set(struct listing *listing, const struct sets *sets)
{
    begin_request(listing->system, NFT_MSG_GETSETELEM, sets->family, NLM_F_DUMP,
                  sets->names[listing->set], 0);
    netlink_list(&listing->system->filter, on_elements, listing);
}

/* A set that cannot be read counts as empty. That of ARP has the same elements as that of IPv4. */
void guard_list_open(struct system *system)
{
    for (const struct sets *sets = all_sets; sets->family != NFPROTO_ARP; sets++) {
        struct listing listing = {.system = system, .set = ALIVE};
        list_set(&listing, sets);
        listing.set = SHARED;
        if (listing.token_ms > 0 && sets->names[SHARED] != NULL)
            list_set(&listing, sets);
    }
}
