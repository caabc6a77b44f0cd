/* The leader's side of ports that follow a lease (actions/scripts/ports.sh). Every member's node
 * gets the ports of its VIPs, and acquires such a VIP only after it has confirmed their rules. */
#ifndef ACTOR_LEASE_PORTS_H
#define ACTOR_LEASE_PORTS_H

#include "orchestrator/actor/node.h"

void lease_ports_adopt(struct actor *actor,
                       bool is_graft); /* once the policy and its members are known */
void lease_ports_close(struct actor_node *node);
void lease_ports_note_new_channel(struct actor_node *node);

/* This precedes each hold line. It sends the line "ports" if that is new or has failed. */
void lease_ports_send(struct actor_node *node);
void lease_ports_read_reply(struct actor_node *node, char *rest);
/* Returns false if the line that the node does not know was another one. */
bool lease_ports_note_unknown_line(struct actor_node *node);

bool lease_ports_allow(const struct actor_node *node, const struct pending_order *hold);
/* These return why the node cannot guard the ports of a grant or of a service, or NULL. */
const char *lease_ports_problem(const struct actor_node *node, const struct pending_order *hold);
const char *lease_ports_service_problem(const struct actor_node *node, uint32_t service);

#endif
