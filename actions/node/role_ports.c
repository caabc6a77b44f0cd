/* The warden's table. The kernel closes the ports of a role when their elements in "open" expire.
 */
#include "actions/node/roles.h"

#include "actions/node/nftables.h"
#include "orchestrator/sys/now.h"

#include <errno.h>

enum {
    SLACK_MS = 20,   /* The kernel counts in ticks. The margin E has room for this. */
    EARLY_PART = 16, /* An element is renewed if it lacks more than this part of the lease. */
    TRIES_MAX = 3,
};

static const struct nft_set guarded_set = {NFPROTO_INET, KEY_PORT, ROLES_TABLE, "guarded"};
static const struct nft_set open_set = {NFPROTO_INET, KEY_PORT, ROLES_TABLE, "open"};

static int64_t open_ms(const struct node_role *role)
{
    int64_t left_ms = role->until_ms - now_mono_ms();
    return role->file == ROLE_FILE_ARMED && left_ms > 0 ? left_ms : 0;
}

static void add_element(struct system *system, const struct nft_set *set, const struct nft_key *key,
                        int64_t timeout_ms)
{
    nft_put_element(&(struct nft_change){.netlink = &system->filter, .set = set}, key, timeout_ms);
}

/* The whole table is replaced, because a saved ruleset may have brought back old elements. */
int role_ports_install(struct system *system, struct node_roles *roles)
{
    const struct nft_table table = {&system->filter, NFPROTO_INET, ROLES_TABLE, NULL};
    system->holder.has_rules = false;
    FOR_EACH_ROLE (roles, role)
        system->holder.has_rules |= role->port_count > 0;
    if (!system->holder.has_rules)
        return watch_delete_role_table(system);
    nft_begin_transaction(table.netlink);
    nft_delete_table(&table);
    port_guard_add_strict_rules(&table);
    FOR_EACH_ROLE (roles, role) {
        int64_t left_ms = open_ms(role);
        for (int i = 0; i < role->port_count; i++) {
            struct nft_key key = nft_port_key(role->ports[i]);
            add_element(system, &guarded_set, &key, 0);
            if (left_ms > 0)
                add_element(system, &open_set, &key, left_ms);
        }
    }
    renewal_forget_rules(&system->renewal, ROLES_TABLE);
    return watch_commit_rules(system);
}

/* guard.c explains the order of the requests. */
static int replace_element(struct system *system, const struct nft_key *key, int64_t timeout_ms,
                           bool may_open)
{
    struct nft_change deletion = {.netlink = &system->filter, .set = &open_set, .deletes = true};
    nft_begin_transaction(&system->filter);
    if (may_open)
        add_element(system, &open_set, key, 0);
    nft_put_element(&deletion, key, 0);
    if (timeout_ms > 0)
        add_element(system, &open_set, key, timeout_ms);
    return nft_commit(&system->filter);
}

/* A timeout starts when the kernel receives it, so it is read back after each change. */
static int shorten_port(struct system *system, const struct node_role *role,
                        const struct nft_key *key)
{
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        int64_t found_ms = nft_get_element(&system->queries, &open_set, key).left_ms;
        int64_t left_ms = open_ms(role);
        if (found_ms == 0 || (left_ms > 0 && found_ms <= left_ms + SLACK_MS))
            return 0;
        replace_element(system, key, left_ms, false);
    }
    return ETIMEDOUT;
}

int role_ports_shorten(struct system *system, const struct node_role *role)
{
    int first = 0;
    for (int i = 0; i < role->port_count; i++) {
        struct nft_key key = nft_port_key(role->ports[i]);
        int error = shorten_port(system, role, &key);
        first = first != 0 ? first : error;
    }
    return first;
}

int role_ports_follow(struct system *system, const struct node_role *role)
{
    int error = 0;
    for (int i = 0; i < role->port_count && error == 0; i++) {
        struct nft_key key = nft_port_key(role->ports[i]);
        int64_t found_ms = nft_get_element(&system->queries, &open_set, &key).left_ms;
        int64_t left_ms = open_ms(role);
        if (found_ms < left_ms - left_ms / EARLY_PART - SLACK_MS &&
            !renewal_extend(system, &open_set, &key, left_ms))
            error = replace_element(system, &key, open_ms(role), true);
    }
    return error != 0 ? error : role_ports_shorten(system, role);
}
