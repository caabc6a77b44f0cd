/* The single failures of Ephor's own parts that would interrupt a healthy service (NO-HARM): of a
 * controller or its machine, of an external engine, or of SSH to a holder. Status and the failure
 * analysis name them beforehand, and also the services that would wait for a person. */
#ifndef MACHINE_WEAK_POINTS_H
#define MACHINE_WEAK_POINTS_H

#include "orchestrator/machine/machine.h"

enum { WEAK_POINTS_MAX = 4 };

struct weak_point {
    uint32_t services;        /* how many it concerns */
    char text[3 * LINE_SIZE]; /* the failures, some of the services, and the first one's reason */
};

/* `hosts` may be NULL. `engine` is the name of the external one, or NULL for Raft. Returns how many
 * were written. */
uint32_t weak_points_find(const struct machine *machine, const Ephor__RollCluster *hosts,
                          const char *engine, struct weak_point points[WEAK_POINTS_MAX]);

/* Returns whether this unpacked policy lets a service wait for a person after the loss of a node.
 */
bool weak_points_find_in_policy(const Ephor__Policy *policy, struct weak_point *point);

#endif
