/* What an entry of the log has done to the state: transitions that must not be. */
#ifndef TESTS_SIM_WHOLE_STEP_H
#define TESTS_SIM_WHOLE_STEP_H

#include "tests/sim/whole_check.h"

enum { WHOLE_SPENT = 64, WHOLE_MEMBERS = WHOLE_SERVICES * WHOLE_NODES };

struct whole_vip_truth {
    uint8_t phase; /* VIP_FREE ... */
    int32_t holder;
    uint64_t order;
    bool is_foreign; /* its holder could not let go of it: somebody else put it there */
};

struct whole_spent { /* when, in core time; never forgotten */
    int64_t at_ms[WHOLE_SPENT];
    uint32_t count;
};

struct whole_truth { /* the state after the newest entry that anybody has applied */
    uint64_t index;
    uint64_t policy_index, previous_policy_index, policy_number;
    bool has_core, is_paused;
    struct whole_request request; /* of a person, in the entry that is applied; else all false */
    struct whole_vip_truth vips[WHOLE_VIPS];
    struct {
        uint8_t phase, cause;
        uint64_t order;
        int32_t active;      /* its node, while steady; NONE */
        int32_t member;      /* that is active, in any phase; NONE */
        bool is_stop_failed; /* or its node could not be asked: an operator has to see to it */
        bool accepts_loss;   /* a person did, for the last move */
        struct whole_spent moves;
    } services[WHOLE_SERVICES];
    struct {
        uint8_t step;
        uint64_t order;
        /* Its node was switched off, or a person said that it is stopped there, and Ephor still has
         * to stop it. */
        bool is_leftover;
        bool is_declared;     /* It is a leftover for the second reason. */
        bool has_failed_stop; /* The core forgets that as soon as it switches the node off. */
        struct whole_spent restarts;
    } members[WHOLE_MEMBERS];
    struct {
        uint64_t order; /* the newest to switch it off */
        uint8_t state;  /* enum fence */
    } fences[WHOLE_NODES];
    struct whole_spent fenced;
};

/* The machine is the first to come to its state. */
void whole_step_check(struct whole *whole, struct whole_truth *truth,
                      const struct whole_board *board, const struct machine *machine);

#endif
