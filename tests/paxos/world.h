/* Controllers with the real core, and models of their disks, for the explorer and the simulator.
 * One block is one entry. The invariants are checked after every step:
 *
 *   AGREED     all controllers find the same entry committed at an index
 *   COMPLETE   a leader has all that it or an earlier leader has committed
 *   ELECTION   no ballot is led twice
 *   CONFIRMED  a ticket that is drawn after the election of a later leader is never confirmed
 *   DURABLE    what is committed can be loaded from a majority of the disks, by either copy
 *   OWN        a controller writes only its own slot, with one request per disk at a time
 *   LIVE       after the faults, all agree on a new entry in time (simulator only) */
#ifndef TESTS_PAXOS_WORLD_H
#define TESTS_PAXOS_WORLD_H

#include "orchestrator/paxos/paxos.h"

enum { WORLD_BLOCKS = 6, WORLD_HISTORY = 32 };

struct entry {
    uint16_t index; /* 0: damaged, or never written */
    uint16_t ballot, generation;
    uint16_t chain; /* a hash of the log up to here */
};

struct medium {
    struct paxos_controls controls;
    struct entry areas[PAXOS_SLOTS][2][WORLD_BLOCKS];
};

struct world_disk {
    struct medium now;
    uint8_t bad_copies[PAXOS_SLOTS]; /* bits: torn, damaged or overwritten by a late write */
    bool has_lost_blocks;
};

/* A request, from its start until the core is told of its end. */
struct transfer {
    struct paxos_request request;
    bool is_executed, has_failed;
    struct entry entries[WORLD_BLOCKS];
    struct paxos_controls controls;
};

struct controller {
    struct paxos core;
    struct entry image[WORLD_BLOCKS];
    struct transfer transfers[PAXOS_DISKS_MAX];
    uint64_t led_ballot, doomed_ticket;
};

struct world {
    struct paxos_params params;
    uint32_t controller_count;
    int64_t now_ms;
    struct controller controllers[PAXOS_SLOTS];
    struct world_disk disks[PAXOS_DISKS_MAX];
    struct {
        bool is_pending;
        uint32_t controller, disk;
        struct transfer transfer;
    } late;
    uint64_t elected_ballot, committed_index, committed_ballot;
    uint16_t chains[WORLD_HISTORY]; /* of the newest committed entries, by index */
    const char *broken;             /* the name of an invariant */
};

enum outcome {
    OUTCOME_OK,
    OUTCOME_FAILS,   /* without effect */
    OUTCOME_UNKNOWN, /* a write takes effect, and an error is reported */
    OUTCOME_TORN,    /* only if the other copy is good */
    OUTCOME_LATE,    /* an error is reported, and the write waits for world_land */
    OUTCOMES,
};

void world_init(struct world *world, const struct paxos_params *params, uint32_t controllers);
void world_restart(struct world *world, uint32_t controller);

/* These return false if they are not possible now, and then change nothing. */
bool world_event(struct world *world, uint32_t controller, int kind);
bool world_execute(struct world *world, uint32_t controller, uint32_t disk, enum outcome outcome);
bool world_complete(struct world *world, uint32_t controller, uint32_t disk);
/* The read of control blocks that was just executed returns these instead. */
bool world_read_stale(struct world *world, uint32_t controller, uint32_t disk,
                      const struct paxos_controls *old);
bool world_land(struct world *world);
bool world_damage_control(struct world *world, uint32_t disk, uint32_t slot, uint32_t copy);
bool world_damage_image(struct world *world, uint32_t disk, uint32_t slot, uint32_t position);

#endif
