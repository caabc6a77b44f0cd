/* The leader's part of a roll (machine/roll.h): it reports the controllers, proposes steps, sends
 * orders to its actor, and hands over before its own node runs the command. */
#ifndef QUORUM_ROLL_WORK_H
#define QUORUM_ROLL_WORK_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct roll_work {
    char boot[40];    /* boot_id of this machine; "": unknown */
    bool is_proposed; /* one fact at a time */
    bool has_orders;  /* the actor's last list was not empty */
    int64_t handover_ms;
};

void roll_work_init(struct roll_work *work);

/* With each beat. */
void roll_work_run(struct quorum *quorum);

/* The controllers and their machines. Free it with ephor__roll_cluster__free_unpacked. */
Ephor__RollCluster *roll_work_describe_cluster(const struct quorum *q);

#endif
