/* s1 as a replicated database: a log of writes on each node, clients that write through v1, and the
 * commands of etc/databases/. whole_data_check.c judges DATA-FIRST by the writes that clients saw
 * acknowledged. All functions do nothing if the seed has no database. */
#ifndef TESTS_SIM_WHOLE_DATABASE_H
#define TESTS_SIM_WHOLE_DATABASE_H

#include "tests/sim/whole_model.h"
#include "tests/sim/whole_step.h"

enum { WHOLE_WRITES = 2048, WHOLE_BRANCHES = 256 };

struct whole_write {
    uint8_t branch;    /* the timeline, or the server, on which it was made */
    uint16_t number;   /* a position with at least this number for the branch includes it */
    uint8_t receivers; /* Bits of the standbys that have confirmed it. */
    bool is_of_client, is_acknowledged;
    bool is_unconfirmed; /* it was acknowledged while synchronous replication was off */
    bool is_given_up;    /* a promotion was allowed to lose it */
    bool is_dropped;     /* the primary itself has lost it */
    bool is_contested;   /* a person has let the copies diverge, and has to choose between them */
    uint64_t takeovers;  /* of the history in which it was acknowledged: whole_forks.h */
};

struct whole_copy { /* the data on one node; all of it is durable */
    uint16_t log[WHOLE_WRITES];
    uint32_t count;
    bool has[WHOLE_WRITES];
    uint32_t waiting;          /* the first entry of the log whose client may still wait */
    uint8_t branch;            /* of its own writes */
    struct whole_node *source; /* that it follows; NULL: none */
    bool is_primary;           /* by its files, which with timelines decide its role after a boot */
    bool runs_since_promotion;
    bool is_detached;
    bool stays_attached;    /* Its detach command fails. */
    bool is_stalled;        /* it receives nothing */
    bool is_unsynchronized; /* as a primary, it waits for no standby */
    uint32_t slow_percent;  /* how often it misses its turn to receive */
};

struct whole_database {
    struct whole_write writes[WHOLE_WRITES];
    uint32_t write_count, branch_count;
    uint16_t ends[WHOLE_BRANCHES]; /* without timelines: how many writes each server has made */
    struct whole_copy copies[WHOLE_NODES];
    bool was_unsynchronized; /* it happens once in a seed at most */
    bool has_gone_back;
    int64_t calm_us;
    /* What Ephor's log has: whole_data_check.c. */
    uint16_t known[WHOLE_BRANCHES]; /* the furthest position of a primary */
    bool knows_unsynchronized, denies_loss, has_primary;
    const struct whole_node *chosen; /* for the newest promotion */
    bool is_read_only;               /* the active member was a standby in the last report */
};

/* ---- whole_database.c */

void whole_database_begin(struct whole *whole);
void whole_database_boot(struct whole_node *node);
void whole_database_set_role(struct whole_node *node, bool is_primary);
bool whole_database_rejoin(struct whole_node *node, struct whole_node *primary, bool overlaps);
bool whole_database_detach(struct whole_node *node);
void whole_database_receive(struct whole_node *standby);
bool whole_database_can_commit(const struct whole_node *node);

void whole_positions_line(struct whole_node *node, struct channel *channel,
                          struct whole_inquiry *inquiry, const char *line);

/* Faults, and careless administration. */
void whole_database_set_stalled(struct whole_node *node, bool is_stalled);
void whole_database_set_unsynchronized(struct whole_node *node, bool is_unsynchronized);
uint16_t whole_database_write_locally(struct whole_node *standby);       /* returns the write */
void whole_database_go_back(struct whole_node *primary, uint32_t count); /* as from a backup */
bool whole_database_strikes(struct whole *whole); /* false: another accident may */
void whole_database_calm(struct whole *whole);    /* an administrator repairs it from now on */

/* ---- whole_data_check.c */

/* An entry is about to be applied; it has caused a row of the journal; it was applied. */
void whole_data_check_fact(struct whole *whole, const struct whole_truth *truth, uint32_t leader,
                           const Ephor__Fact *fact);
void whole_data_check_row(struct whole *whole, const struct journal_row *row);
void whole_data_check_step(struct whole *whole, const struct whole_truth *truth,
                           const struct core *core);

void whole_data_check_acknowledged(const struct whole_node *node, uint16_t write);
void whole_data_check_promoted(const struct whole_node *node);
void whole_data_check_discarded(const struct whole_node *node, uint16_t write); /* by a rejoin */

#endif
