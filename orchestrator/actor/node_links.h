/* The interfaces of a node, as its lease channel reports them: which one leads to the network of a
 * VIP, and whether it has a carrier.
 *
 * Within the controller, a VIP without a configured interface is always ADDRESS@auto. Only the
 * lines to its node have the real name, so that no wait for a lease depends on it. */
#ifndef ACTOR_NODE_LINKS_H
#define ACTOR_NODE_LINKS_H

#include "orchestrator/actor/node.h"

enum { LEASE_NAME_SIZE = ADDRESS_SIZE + INTERFACE_SIZE };

void node_links_ask(struct actor_node *node); /* on a new channel, and for a new policy */
void node_links_close(struct actor_node *node);

/* Returns whether a carrier has returned, or a MAC address has changed. */
bool node_links_read(struct actor_node *node, char *words);

/* Returns whether an earlier version has refused the question with this answer. */
bool node_links_note_unknown_line(struct actor_node *node);

/* Returns the real interface, or "auto" if none is known. The node may be NULL. */
const char *node_links_find(const struct actor_node *node, const char *address,
                            const char *interface);

/* Does the same for ADDRESS@INTERFACE, and returns `text`. */
const char *node_links_resolve(const struct actor_node *node, const char *name,
                               char text[LEASE_NAME_SIZE]);

/* Compares such a name with one that a node has sent, like strcmp. */
int node_links_compare(const char *name, const char *reported);

/* Says why no interface is known for this address, and returns `text`. */
const char *node_links_explain(const struct actor_node *node, const char *address,
                               char text[TEXT_SIZE]);

bool node_links_lack_carrier(const struct actor_node *node, const char *name); /* of a lease */

/* Lists the VIPs whose interfaces have no carrier. The caller frees the array. */
void node_links_list_unlinked(const struct actor_node *node, Ephor__Reach *reach);

#endif
