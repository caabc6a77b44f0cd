#include "orchestrator/actor/node_links.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_sites.h"
#include "orchestrator/sys/net/neighbour_packet.h"

#include <stdlib.h>
#include <string.h>

enum { ROWS_MAX = 1024 };

/* A network stays known while its interface is down and has no routes. */
struct node_link {
    char interface[INTERFACE_SIZE], mac[MAC_TEXT_SIZE];
    struct ip_address network;
    int64_t length; /* of its prefix; -1: The row has no network. */
    int64_t metric; /* of the route to that network */
    enum { LINK_ABSENT, LINK_DOWN, LINK_UP } state;
};

static bool has_link(const Ephor__Vip *vip)
{
    return !lease_is_marker(vip->interface) && strcmp(vip->interface, "lo") != 0;
}

void node_links_ask(struct actor_node *node)
{
    const Ephor__Policy *policy = node->actor->policy;
    char line[LINKS_LINE_SIZE] = "links ", word[INTERFACE_SIZE + 2];
    if (policy == NULL || node->lease == NULL || node->is_watched ||
        node->links.support == LINKS_REFUSED)
        return;
    for (size_t i = 0, used; i < policy->n_vips; i++) {
        text_format(word, sizeof(word), " %s ", policy->vips[i]->interface);
        used = strlen(line);
        if (has_link(policy->vips[i]) && strstr(line, word) == NULL &&
            used + strlen(word) < sizeof(line))
            text_copy(line + used, sizeof(line) - used, word + 1);
    }
    line[strlen(line) - 1] = '\0';
    if (strchr(line, ' ') != NULL && channel_send(node->lease, line) &&
        node->links.support == LINKS_UNASKED)
        node->links.support = LINKS_ASKED;
}

bool node_links_note_unknown_line(struct actor_node *node)
{
    if (node->links.support != LINKS_ASKED)
        return false;
    node_links_close(node);
    node->links.support = LINKS_REFUSED;
    return true;
}

void node_links_close(struct actor_node *node)
{
    free(node->links.rows);
    node->links = (struct node_links){.rows = NULL};
}

/* ---------------------------------------------------------------- the report */

static bool is_same_row(const struct node_link *a, const struct node_link *b)
{
    return a->length == b->length && memcmp(&a->network, &b->network, sizeof(a->network)) == 0 &&
           strcmp(a->interface, b->interface) == 0;
}

/* Returns whether clients may know an address by an outdated MAC address. Linux answers on all
 * interfaces of a network, so the loss of any one counts. */
static bool note_row(struct node_links *links, const struct node_links *before,
                     const struct node_link *row)
{
    size_t i = 0;
    while (i < links->count && !is_same_row(&links->rows[i], row))
        i++;
    if (i == ROWS_MAX)
        return false;
    if (i == links->count) {
        struct node_link *rows = realloc(links->rows, ++links->count * sizeof(*row));
        PRE(rows != NULL);
        links->rows = rows;
    }
    links->rows[i] = *row;
    return i < before->count &&
           (before->rows[i].state != row->state || strcmp(before->rows[i].mac, row->mac) != 0);
}

/* The word is INTERFACE,up|down,MAC[,NETWORK/LENGTH/METRIC]... */
static bool read_word(struct node_links *links, const struct node_links *before, char *word)
{
    struct node_link row = {.length = -1};
    const char *interface = strsep(&word, ","), *state = strsep(&word, ",");
    if (word == NULL || !text_copy(row.interface, sizeof(row.interface), interface) ||
        !text_copy(row.mac, sizeof(row.mac), strsep(&word, ",")) ||
        strpbrk(interface, "/@") != NULL)
        return false;
    row.state = strcmp(state, "up") == 0 ? LINK_UP : LINK_DOWN;
    bool has_changed = note_row(links, before, &row);
    for (char *rest; (rest = strsep(&word, ",")) != NULL;) {
        const char *network = strsep(&rest, "/"), *length = strsep(&rest, "/");
        if (rest != NULL && neighbour_parse_address(network, &row.network) &&
            text_parse_int(length, 0, row.network.is_v6 ? 128 : 32, &row.length) &&
            text_parse_int(rest, 0, UINT32_MAX, &row.metric))
            note_row(links, before, &row);
    }
    return has_changed;
}

bool node_links_read(struct actor_node *node, char *words)
{
    struct node_links *links = &node->links, before = *links;
    bool needs_announcement = false;
    links->support = LINKS_TOLD;
    links->rows = calloc(before.count + 1, sizeof(*links->rows));
    PRE(links->rows != NULL);
    for (size_t i = 0; i < before.count; i++) {
        links->rows[i] = before.rows[i];
        /* An interface that is deleted has not got its carrier back. */
        if (before.rows[i].state != LINK_DOWN || before.rows[i].length >= 0)
            links->rows[i].state = LINK_ABSENT;
    }
    for (char *word; (word = strsep(&words, " ")) != NULL;)
        needs_announcement |= read_word(links, &before, word);
    free(before.rows);
    node->ports.is_due |= node->ports.count > 0;
    return needs_announcement;
}

/* ---------------------------------------------------------------- questions */

static bool covers(const struct node_link *row, const struct ip_address *address)
{
    if (row->length < 0 || row->network.is_v6 != address->is_v6)
        return false;
    size_t whole = (size_t)row->length / 8;
    int rest = (int)(row->length % 8);
    return memcmp(row->network.bytes, address->bytes, whole) == 0 &&
           (rest == 0 || (row->network.bytes[whole] ^ address->bytes[whole]) >> (8 - rest) == 0);
}

/* Of two interfaces in one network, the choice must not follow the carrier, because another one
 * would interrupt the address. All controllers have to make the same one. */
static bool is_better(const struct node_link *a, const struct node_link *b)
{
    if ((a->state == LINK_ABSENT) != (b->state == LINK_ABSENT))
        return b->state == LINK_ABSENT;
    if (a->length != b->length)
        return a->length > b->length;
    return a->metric != b->metric ? a->metric < b->metric : strcmp(a->interface, b->interface) < 0;
}

static const struct node_link *find_row(const struct actor_node *node, const char *address,
                                        const char *interface)
{
    const struct node_link *best = NULL;
    struct ip_address parsed;
    bool follows_route = lease_follows_route(interface);
    if (node == NULL || (follows_route && !neighbour_parse_address(address, &parsed)))
        return NULL;
    for (size_t i = 0; i < node->links.count; i++) {
        const struct node_link *row = &node->links.rows[i];
        if ((follows_route ? covers(row, &parsed)
                           : row->length < 0 && strcmp(row->interface, interface) == 0) &&
            (best == NULL || is_better(row, best)))
            best = row;
    }
    return best;
}

const char *node_links_find(const struct actor_node *node, const char *address,
                            const char *interface)
{
    const struct node_link *row =
        lease_follows_route(interface) ? find_row(node, address, interface) : NULL;
    return row != NULL ? row->interface : interface;
}

const char *node_links_resolve(const struct actor_node *node, const char *name,
                               char text[LEASE_NAME_SIZE])
{
    size_t size = strcspn(name, "@");
    text_copy(text, LEASE_NAME_SIZE, name);
    if (name[size] == '\0')
        return text;
    text[size] = '\0';
    const char *interface = node_links_find(node, text, name + size + 1);
    text_format(text + size, LEASE_NAME_SIZE - size, "@%s", interface);
    return text;
}

int node_links_compare(const char *name, const char *reported)
{
    size_t size = strcspn(name, "@");
    return name[size] != '\0' && lease_follows_route(name + size + 1)
               ? strncmp(name, reported, size + 1)
               : strcmp(name, reported);
}

const char *node_links_explain(const struct actor_node *node, const char *address,
                               char text[TEXT_SIZE])
{
    if (node->links.support == LINKS_REFUSED)
        text_copy(
            text, TEXT_SIZE,
            "its gate or its ephor-node is too old to find the interface of a VIP: update it");
    else
        text_format(text, TEXT_SIZE,
                    "no interface is in the network of %.*s: set 'interface' for this VIP",
                    (int)strcspn(address, "@"), address);
    return text;
}

/* A node that has lost its own address in the network has no route back to the clients. A service
 * may create a configured interface when it starts, so the absence of that says nothing. */
static bool lacks_link(const struct actor_node *node, const char *address, const char *interface)
{
    const struct node_link *row = find_row(node, address, interface);
    const struct node_link *network = find_row(node, address, INTERFACE_AUTO);
    if (row == NULL || (row->state == LINK_ABSENT && !lease_follows_route(interface)))
        return false;
    return row->state == LINK_DOWN || (network != NULL && network->state == LINK_ABSENT);
}

bool node_links_lack_carrier(const struct actor_node *node, const char *name)
{
    char text[LEASE_NAME_SIZE], *interface = text;
    text_copy(text, sizeof(text), name);
    const char *address = strsep(&interface, "@");
    return interface != NULL && lacks_link(node, address, interface);
}

void node_links_list_unlinked(const struct actor_node *node, Ephor__Reach *reach)
{
    const Ephor__Policy *policy = node->actor->policy;
    /* While a policy is adopted, the nodes have their new numbers first. They are asked again. */
    if (node->links.count == 0 || policy == NULL || node->number >= policy->n_nodes)
        return;
    for (size_t i = 0; i < policy->n_vips; i++) {
        if (!lacks_link(node, policy->vips[i]->address, policy->vips[i]->interface) ||
            !policy_sites_allow_vip(policy->vips[i], policy->nodes[node->number]))
            continue;
        if (reach->unlinked == NULL)
            reach->unlinked = calloc(policy->n_vips, sizeof(char *));
        PRE(reach->unlinked != NULL);
        reach->unlinked[reach->n_unlinked++] = policy->vips[i]->name;
    }
}
