/* What promises need of the world: datagrams between the nodes, and their accidents. */
#ifndef TESTS_SIM_WHOLE_PORTS_H
#define TESTS_SIM_WHOLE_PORTS_H

#include "tests/sim/whole.h"

struct whole_datagram {
    struct whole_datagram *next; /* in the queue of a port */
    struct whole_node *from;
    size_t size;
    char bytes[]; /* followed by a zero */
};

/* ---- whole_ports.c */

void whole_ports_choose(struct whole *whole); /* for a scenario with random faults */
void whole_ports_begin_accidents(struct whole *whole);
void whole_ports_heal(struct whole *whole);
void whole_ports_send(struct whole_node *from, struct whole_node *to, const char *bytes,
                      size_t size);

/* ---- whole_holder.c; these concern the session that has the port of the node, if one has it */

void whole_holder_receive(struct whole_node *node, struct whole_datagram *datagram);
void whole_holder_kill(struct whole_node *node);
void whole_holder_stop(struct whole_node *node, int64_t us);

/* ---- whole_promises.c */

void whole_promises_choose(struct whole *whole);
void whole_promises_run(struct whole *whole);

#endif
