/* The elements of the guard. Adding an element again does not renew its timeout, so it is deleted
 * and added in one transaction. Deleting one that has expired fails, which is why an extension
 * never creates. Where it may be missing, it is added before it is deleted. The token of
 * shared guards is the address of all zeros in the set "alive". */
#include "actions/node/guard.h"

#include "actions/node/holder_await.h"
#include "orchestrator/base/contract.h"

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
    enum guard_set set;
    enum { ADD, ADD_TIMED, DELETE } type;
    int changes; /* that need it */
} operations[] = {
    {OWNED, ADD, OPEN | OWN | FORGET},
    {OWNED, DELETE, OPEN | OWN | FORGET},
    {OWNED, ADD_TIMED, OPEN | OWN},
    {ALIVE, ADD, OPEN | UNSHARE | SHUT | FORGET},
    {ALIVE, DELETE, OPEN | UNSHARE | SHUT | FORGET | EXTEND | SHARE},
    {ALIVE, ADD_TIMED, OPEN | UNSHARE | EXTEND},
    {SHARED, ADD, SHARE},
};

static enum nft_key_kind kind_of(const struct node_address *address)
{
    return node_address_is_link_local(address) ? KEY_LINK_LOCAL : address->is_v6 ? KEY_V6 : KEY_V4;
}

static struct lease token_of(const struct share *share, bool is_v6)
{
    return (struct lease){.address = {.is_v6 = is_v6},
                          .guard_change =
                              share->change == SHARE_BEGIN ? GUARD_UNSHARE : GUARD_EXTEND,
                          .guard_ms = share->token_ms};
}

/* ---------------------------------------------------------------- by packets */

static bool renew_lease(struct system *system, const struct lease *lease)
{
    struct nft_key key = guard_key_of(system, &lease->address);
    bool is_renewed = true;
    for (enum guard_space space = 0; space < GUARD_SPACES; space++) {
        const struct nft_set *sets = guard_sets[space];
        if (sets->kind == kind_of(&lease->address))
            is_renewed &= lease->guard_change == GUARD_OWN
                              ? renewal_set(system, &sets[OWNED], &key, lease->owned_ms)
                              : renewal_extend(system, &sets[ALIVE], &key, lease->guard_ms);
    }
    return is_renewed;
}

/* Returns false if a transaction is needed. That also replaces what packets have set so far. */
static bool renew_all(struct system *system)
{
    const struct holder *holder = &system->holder;
    if (!holder->has_rules || holder->share.change == SHARE_BEGIN ||
        holder->share.change == SHARE_END)
        return false;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->guard_change == GUARD_STAYS || lease->guard_change == GUARD_SHARED)
            continue;
        if ((lease->guard_change != GUARD_EXTEND && lease->guard_change != GUARD_OWN) ||
            !renew_lease(system, lease))
            return false;
    }
    if (holder->share.change == SHARE_STAYS)
        return true;
    const struct lease v4 = token_of(&holder->share, false), v6 = token_of(&holder->share, true);
    return renew_lease(system, &v4) && renew_lease(system, &v6);
}

/* ---------------------------------------------------------------- by a transaction */

static void add_operation(struct system *system, const struct nft_set *sets,
                          const struct operation *operation, const struct lease *leases,
                          size_t total)
{
    struct nft_change change = {.netlink = &system->filter,
                                .set = &sets[operation->set],
                                .deletes = operation->type == DELETE};
    for (const struct lease *lease = leases; lease < leases + total; lease++) {
        if ((operation->changes >> lease->guard_change & 1) == 0 ||
            kind_of(&lease->address) != sets->kind)
            continue;
        struct nft_key key = guard_key_of(system, &lease->address);
        int64_t timeout_ms = operation->set == OWNED ? lease->owned_ms : lease->guard_ms;
        PRE(operation->type != ADD_TIMED || timeout_ms > 0);
        nft_put_element(&change, &key, operation->type == ADD_TIMED ? timeout_ms : 0);
    }
}

static void add_changes(struct system *system, const struct nft_set *sets,
                        const struct lease *leases, size_t total)
{
    int changes = 0;
    for (size_t i = 0; i < total; i++)
        changes |= 1 << leases[i].guard_change;
    for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++)
        if ((operations[i].changes & changes) != 0)
            add_operation(system, sets, &operations[i], leases, total);
}

static void add_share_change(struct system *system, const struct nft_set *sets)
{
    static const struct operation deletion = {ALIVE, DELETE, EXTEND};
    const struct share *share = &system->holder.share;
    const struct lease token = token_of(share, sets->kind == KEY_V6);
    if (share->change != SHARE_EXTEND)
        nft_flush_set(&system->filter, &sets[SHARED]);
    if (share->change == SHARE_END)
        add_operation(system, sets, &deletion, &token, 1);
    else
        add_changes(system, sets, &token, 1);
}

void guard_change(struct system *system)
{
    const struct holder *holder = &system->holder;
    if (renew_all(system))
        return;
    nft_begin_transaction(&system->filter);
    for (enum guard_space space = 0; space < GUARD_SPACES; space++) {
        if (holder->share.change != SHARE_STAYS && guard_sets[space][SHARED].name != NULL)
            add_share_change(system, guard_sets[space]);
        add_changes(system, guard_sets[space], holder->leases, (size_t)holder->count);
    }
    int error = nft_commit(&system->filter);
    if (error != 0)
        text_format(system->holder.error, sizeof(system->holder.error),
                    "nftables rejects a change: %s", strerror(error));
}

/* ---------------------------------------------------------------- which are open */

struct listing {
    struct system *system;
    enum guard_set set;
    int64_t token_ms; /* what is left of it */
};

static void note_element(void *data, const struct nft_element *element)
{
    static const struct node_address token;
    struct listing *listing = data;
    struct system *system = listing->system;
    struct node_address address = {.is_v6 = element->key.size >= sizeof(address.bytes)};
    const uint8_t *bytes = element->key.bytes;
    uint32_t index;
    if (element->key.size == sizeof(index) + sizeof(address.bytes)) {
        memcpy(&index, bytes, sizeof(index));
        addresses_device_name(system, index, address.device);
        bytes += sizeof(index);
    }
    memcpy(address.bytes, bytes, sizeof(address.bytes));
    if (listing->set == SHARED)
        holder_note_shared_guard(&system->holder, &address, listing->token_ms);
    else if (memcmp(address.bytes, token.bytes, sizeof(token.bytes)) == 0)
        listing->token_ms = element->left_ms;
    else
        holder_note_open_guard(&system->holder, &address, element->left_ms);
}

/* The sets of ARP have the same elements as those of IPv4. */
void guard_list_open(struct system *system)
{
    for (enum guard_space space = 0; space < SPACE_ARP; space++) {
        struct listing listing = {.system = system, .set = ALIVE};
        nft_list_elements(&system->queries, &guard_sets[space][ALIVE], note_element, &listing);
        listing.set = SHARED;
        if (listing.token_ms > 0 && guard_sets[space][SHARED].name != NULL)
            nft_list_elements(&system->queries, &guard_sets[space][SHARED], note_element, &listing);
    }
    watch_check_rules(system);
}
