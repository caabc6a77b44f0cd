/* Disk Paxos (Gafni and Lamport) as a pure step function: events in, disk requests out. No I/O, no
 * clock, no allocation. The reasons and the faults that it tolerates: doc/decisions/disk-paxos.md.
 *
 * The value that controllers agree on is the whole log, an *image* of numbered blocks. Its bytes
 * are the caller's; this module only says which blocks to copy where. On each disk a controller
 * owns two copies of a control block and two areas for images, and writes nothing else. On each
 * disk it repeats one *round*: copy a chunk if there is one, write its control block, read all. */
#ifndef PAXOS_PAXOS_H
#define PAXOS_PAXOS_H

#include <stdbool.h>
#include <stdint.h>

#ifndef PAXOS_SLOTS
#define PAXOS_SLOTS 9 /* see paxos_slot_of */
#endif

enum {
    PAXOS_DISKS_MAX = 3,
    PAXOS_BALLOT_STEP = 10, /* the last decimal digit of a ballot is its slot plus 1 */
};

enum paxos_role { PAXOS_FOLLOWER, PAXOS_CANDIDATE, PAXOS_LEADER };

/* Images of one ballot and generation are prefixes of each other. */
struct paxos_image {
    uint64_t ballot;     /* of the leader that wrote it; 0: no image */
    uint32_t generation; /* how often that leader has replaced it */
    uint32_t blocks;
    uint64_t last_index;
    uint64_t commit; /* its entries up to this index are committed */
};

struct paxos_control {
    uint64_t sequence; /* the heartbeat; its parity selects the copy */
    uint64_t run;      /* of the process that wrote it */
    uint64_t ballot;   /* the highest that its owner has campaigned with */
    struct paxos_image image;
    uint64_t incarnation;
    uint32_t controller; /* 0: the slot is free */
    uint8_t area;        /* which holds the image */
    uint8_t role;
    bool is_valid; /* false: damaged, and all else is 0 */
};

struct paxos_controls {
    struct paxos_control copies[PAXOS_SLOTS][2];
};

enum paxos_op {
    PAXOS_IDLE,
    PAXOS_WRITE_CONTROL, /* `control`, to copy sequence % 2 of the own slot */
    PAXOS_READ_CONTROLS, /* all of them, in one request */
    PAXOS_WRITE_IMAGE,   /* blocks of the caller's image, to an own area */
    PAXOS_READ_IMAGE,    /* fails unless each block has this ballot and generation */
};

struct paxos_request {
    enum paxos_op op;
    struct paxos_control control;
    struct paxos_image image; /* its ballot names the owner of the area */
    uint32_t area, first, count;
};

enum paxos_fault {
    PAXOS_FAULT_NONE,
    PAXOS_FAULT_REQUEST,  /* a request failed */
    PAXOS_FAULT_DAMAGED,  /* both copies of a control block are invalid */
    PAXOS_FAULT_STALE,    /* the read does not show the write before it */
    PAXOS_FAULT_REVERTED, /* a ballot or an image that was there is gone */
    PAXOS_FAULT_FOREIGN,  /* the slot belongs to another controller */
    PAXOS_FAULT_TWIN,     /* another process writes the own slot; final */
};

struct paxos_disk {
    struct paxos_request request; /* the only one in flight; never abandoned */
    enum paxos_fault fault;       /* of the present or last round */
    int64_t due_ms;

    /* The own slot */
    enum { PAXOS_UNKNOWN, PAXOS_RECOVERED, PAXOS_VERIFIED } stage;
    uint64_t first_sequence;
    struct paxos_control own;    /* written last */
    struct paxos_control stable; /* the copy before it, as read back */
    bool is_shown;               /* `own` was read back */
    uint64_t written_ticket;     /* the newest when its sequence was first written */

    /* The last round that succeeded */
    int64_t answered_ms;
    uint64_t answered_ticket;
    struct paxos_control best; /* has the highest image */
    struct paxos_control top;  /* has the highest ballot of another controller */
    int64_t changed_ms;        /* when its heartbeat was last seen to move */
    uint64_t floor_ballot;
    struct paxos_image floor_image;
    bool is_unreadable; /* the blocks of `best` */

    /* The own ballot */
    bool has_promised, has_accepted;
    uint64_t accepted_index;
    struct paxos_image target; /* is being copied to `area`, or has been */
    uint32_t area, copied, scrubbed;
    int64_t scrub_due_ms;
};

struct paxos_params {
    uint32_t controller;
    uint64_t incarnation;
    uint64_t run;          /* random for each start */
    uint32_t disks;        /* 1 to PAXOS_DISKS_MAX */
    uint32_t chunk_blocks; /* per request, so that heartbeats go on during a long copy */
    int64_t timeout_ms;    /* a leader or a disk that is silent for so long is taken for dead */
    int64_t heartbeat_ms, scrub_ms;
};

/* Callers may read everything and change nothing. It holds no pointers and can be copied. */
struct paxos {
    struct paxos_params params;
    enum paxos_role role;
    uint64_t ballot, highest_ballot;
    bool is_established; /* leads, and all that it adopted is committed */
    bool has_twin;
    struct paxos_image held; /* what the caller has in memory; last_index only while leading */
    uint64_t ticket;
    int64_t now_ms, progress_ms;
    struct paxos_disk disks[PAXOS_DISKS_MAX];
};

struct paxos_event {
    enum {
        PAXOS_TICK,
        PAXOS_DONE,     /* the request of `disk` has ended */
        PAXOS_CAMPAIGN, /* safe at any time, but deposes a leader: see paxos_holder */
        PAXOS_APPEND,   /* leader: the caller's image has grown to `blocks` and `last_index` */
        PAXOS_REPLACE,  /* leader: it has the same log in other blocks, after a snapshot */
        PAXOS_CONFIRM,  /* draw a ticket, and start rounds at once */
        PAXOS_RESIGN,   /* stop leading or campaigning; others need not wait for the timeout */
    } kind;
    int64_t now_ms; /* never decreases; not negative */
    uint32_t disk;
    bool has_failed;
    const struct paxos_controls *controls; /* after PAXOS_READ_CONTROLS */
    uint32_t blocks;
    uint64_t last_index;
};

/* To be carried out in this order. */
struct paxos_effects {
    enum paxos_fault fault;       /* so far, of the round whose request has ended */
    bool keeps_blocks;            /* append the blocks that were just read to the image in memory */
    bool drops_image;             /* empty that image; in any case cut it to held.blocks */
    bool starts[PAXOS_DISKS_MAX]; /* start the `request` of these disks */
};

void paxos_init(struct paxos *paxos, const struct paxos_params *params);
void paxos_step(struct paxos *paxos, const struct paxos_event *event,
                struct paxos_effects *effects);

/* When the next PAXOS_TICK is due. */
int64_t paxos_deadline_ms(const struct paxos *paxos);

/* The newest ticket after which a majority of the disks has been read. If this controller still
 * leads, no later leader had been elected when that ticket was drawn. */
uint64_t paxos_confirmed_ticket(const struct paxos *paxos);

/* The other controller that leads or campaigns, as far as is known; 0: none. */
uint32_t paxos_holder(const struct paxos *paxos);

/* Has this disk, or a majority, completed a round within timeout_ms? */
bool paxos_disk_answers(const struct paxos *paxos, const struct paxos_disk *disk);
bool paxos_has_quorum(const struct paxos *paxos);

static inline uint32_t paxos_slot_of(uint32_t controller)
{
    return (controller - 1) % PAXOS_SLOTS;
}

static inline uint32_t paxos_slot_of_ballot(uint64_t ballot)
{
    return (uint32_t)(ballot % PAXOS_BALLOT_STEP) - 1;
}

/* The copy that counts, but for its ballot. It is invalid only if both are. */
const struct paxos_control *paxos_newer(const struct paxos_control copies[2]);

/* The higher ballot of the two, which a late write can have put in either. */
uint64_t paxos_ballot_of(const struct paxos_control copies[2]);

bool paxos_same_lineage(const struct paxos_image *a, const struct paxos_image *b);
bool paxos_is_older(const struct paxos_image *a, const struct paxos_image *b);

#endif
