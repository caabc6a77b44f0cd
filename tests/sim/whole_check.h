/* What must never happen, with everything in the loop, looked after in every event. The names are
 * those of ARCHITECTURE.md:
 *
 *   ONE-HOLDER       two nodes answer for one address
 *   GRANT-FIRST      a node takes an address whose grant to it is not committed
 *   WAIT-OUT         an address is free, or granted anew, and its old holder still has it
 *   LEADER-FRESH     a line for a node is composed without leadership that is sure
 *   NO-RESURRECTION  a late or old line brings back or prolongs a lease
 *   ONE-RECOVERY     two recoveries of one object are open
 *   RESUME           an open recovery without an order or a deadline; an order with a second effect
 *   QUORUM-ACTS      an automatic action that the controllers' own answers do not agree to
 *   ONE-PRIMARY      a service is started, or leads, on two nodes
 *   DATA-FIRST       a promotion or a rejoin loses more than the policy allows, or denies a loss
 *   PREDICTED        a single fault has another outcome than the failure analysis said
 *   NO-HARM          a roll or a drain interrupts clients for longer than a move takes
 *   NEVER-WORSE      a member that serves is restarted, fenced, or left for one that is no better
 *   ACTS-IF-POSSIBLE clients wait for a member that could serve, or suffer without a notification
 *   TRUTHFUL         a primary that went back is reported as OK, or another one as gone back
 *   OBSERVE          something is done about a service that is to be observed only
 *   BUDGET           more automatic moves or restarts than the policy allows
 *   JOURNALED        something is done to a node that no journal tells
 *   ONCE             a leader proposes a fact of its own twice
 *   SAME             two state machines, or their journals, differ after the same entry
 *   LIVENESS         all is well again, and an address is not held, or an order is still pending
 *
 * and those of tests/raft/sim_check.h. What is judged by is the world's own: what nodes have, what
 * checkers were answered, what was committed; not the functions of the core that are on trial.
 *
 * Only whole_excuse lets a violation pass, under a row of exceptions.h. Any other condition of a
 * check belongs to the statement of its invariant, or to what the scenario stages. */
#ifndef TESTS_SIM_WHOLE_CHECK_H
#define TESTS_SIM_WHOLE_CHECK_H

#include "orchestrator/consensus/engine.h"
#include "tests/sim/whole.h"

struct whole_check *whole_check_new(void);
void whole_check_free(struct whole_check *check);
void whole_check_reset(struct whole_check *check);

/* ---- the state machines */

/* An entry is about to be handed on (its bytes); it was; a journal row came of it. */
void whole_check_entry(struct whole *whole, uint64_t index, uint64_t term,
                       const struct whole_blob *bytes);
void whole_check_applied(struct whole_controller *controller, uint64_t index, uint64_t chain,
                         bool is_snapshot);
void whole_check_row(struct whole_controller *controller, const struct journal_row *row);
void whole_check_named(struct whole_controller *controller, const struct journal_row *row);
void whole_check_began(struct whole_controller *controller); /* its quorum process */

/* Is this where clients of a service are sent, and nothing under way? */
bool whole_check_is_active(const struct whole *whole, int32_t service,
                           const struct whole_node *node);

/* ---- nodes */

/* The actor begins something (a noun) that only a fresh leader may. */
void whole_check_fresh(struct whole_controller *controller, const char *what);
/* The actor sends this line. */
void whole_check_composed(struct whole_controller *controller, const struct whole_node *node,
                          bool is_lease, const char *line);
/* The node has set the lifetime of an address by a line of this epoch and boot. */
void whole_check_set(struct whole_node *node, int32_t vip, uint64_t epoch, bool was_there,
                     bool acquires, const char *boot);
/* The node has an address that is not granted to it. Does an exception allow that? */
bool whole_check_excuses_holder(const struct whole_node *node, int32_t vip);
void whole_check_dropped(struct whole_node *node, int32_t vip); /* is about to be, as told */
/* `order` is 0 for the restart by a keeper. */
void whole_check_command(struct whole_node *node, int32_t service, uint64_t order, const char *verb,
                         uint64_t epoch);
void whole_check_upgrade(struct whole_node *node); /* the command of a roll begins */
/* A fence device is told to switch it off, or a hook is run for a move to it. */
void whole_check_program(struct whole *whole, const struct whole_node *node,
                         const struct pending_order *pending);

/* ---- checkers: the newest answer that one got */

void whole_check_observed(struct whole_controller *controller, uint32_t check, uint8_t state);

/* ---- clients */

struct whole_node *whole_server_of(struct whole *whole, int32_t vip); /* NULL: none answers */
bool whole_is_served(struct whole *whole, int32_t service);           /* at all of its addresses */

/* ---- after every event, and at the end */

void whole_check_now(struct whole *whole);
bool whole_check_is_well(struct whole *whole, char *trouble, size_t size);
void whole_check_tell(struct whole *whole); /* the state, into the trace */

/* whole_verdict.c: what the opinions that were committed come to, worked out anew. */
struct whole_opinion {
    bool is_known;
    uint8_t state, suspect;
    uint32_t attempts, failing_percent;
};

struct whole_board { /* of one moment of the log */
    struct whole_opinion opinions[WHOLE_CONTROLLERS + 1][WHOLE_CHECKS];
    bool is_member[WHOLE_CONTROLLERS + 1];
    uint8_t presence[WHOLE_CONTROLLERS + 1];
    uint64_t run[WHOLE_CONTROLLERS + 1];
    bool is_blind[WHOLE_CONTROLLERS + 1], is_lagging[WHOLE_CONTROLLERS + 1];
    bool is_known;
    uint32_t leader;
    /* Answers that checkers got: the newest, and how many CRITICAL ones in a row it ends. */
    uint8_t answer[WHOLE_CONTROLLERS + 1][WHOLE_CHECKS];
    uint32_t criticals[WHOLE_CONTROLLERS + 1][WHOLE_CHECKS];
    int64_t critical_us[WHOLE_CONTROLLERS + 1][WHOLE_CHECKS]; /* when the last one came; 0: never */
    int64_t answer_us[WHOLE_CONTROLLERS + 1][WHOLE_CHECKS];   /* likewise, of any state */
};

void whole_board_apply(struct whole *whole, struct whole_board *board, const Ephor__Fact *fact);
/* Does a quorum report that a share of the runs of this check fails? */
bool whole_board_fails_partly(const struct whole *whole, const struct whole_board *board,
                              uint32_t check);
bool whole_board_agrees(const struct whole *whole, const struct whole_board *board, uint32_t check,
                        char *why, size_t size);
/* Does each check run on as many controllers as its placement and its verdict require? */
bool whole_board_is_distributed(const struct whole *whole, const struct whole_board *board,
                                const struct core *core, char *trouble, size_t size);
void whole_board_tell(const struct whole *whole, const struct whole_board *board,
                      const struct core *core);

#endif
