/* Faults in which the result of a check and the experience of clients differ. The scenario "health"
 * stages one at a time and judges Ephor by its clients; "gray" adds them to the random faults. */
#ifndef TESTS_SIM_WHOLE_HEALTH_H
#define TESTS_SIM_WHOLE_HEALTH_H

#include "checks/check_ops.h"
#include "orchestrator/status/notify/notify_problems.h"
#include "tests/sim/whole.h"

enum { POLICY_WITH_TYPO = 1 };

struct whole_ailments { /* of one service; a restart cures only is_stuck */
    uint32_t error_percent[WHOLE_NODES];
    uint32_t load_error_percent;   /* These errors hit the member that has the clients. */
    uint32_t link_error_percent;   /* Only c1 gets these errors, and only from n1. */
    bool drops_large[WHOLE_NODES]; /* Real requests fail, and the member's small check passes. */
    bool is_unmeasured[WHOLE_NODES];
    bool is_stuck[WHOLE_NODES];
    int64_t backend_back_us;
    bool is_backend_down;
    bool has_cache; /* It still works without the service that it needs. */
    bool certificate_expires;
};

struct whole_terms { /* What Ephor cannot avoid in a situation, because it has to try or to wait. */
    uint32_t futile_restarts, futile_moves;
    int64_t lost_s;  /* by leases that end, in addition to what a fixed address loses */
    int64_t help_s;  /* until clients have the best member; 0: as after a clean failure */
    bool is_cut_off; /* The futile moves leave a node that only the controllers cannot reach. */
};

struct whole_clients {     /* They use the last service. */
    const char *situation; /* NULL: Nothing is judged. */
    struct whole_terms terms;
    const struct whole_node *first, *last; /* of the nodes that had the address */
    uint32_t futile_restarts, futile_moves;
    uint32_t results[WHOLE_NODES]; /* of the checks of each member, during the situation */
    int64_t lost_ms, fixed_lost_ms, waited_ms, unnoticed_ms;
    bool is_notified;
    struct notify_problems problems;
};

struct whole_health {
    struct whole_ailments ailments[WHOLE_SERVICES];
    bool has_pings;       /* The checks of nodes have failover = false. */
    bool has_typo;        /* Nothing listens on the port that POLICY_WITH_TYPO checks. */
    uint32_t interval_ms; /* of all checks; 0: as in the other scenarios */
    uint32_t timeout_ms;  /* likewise */
    struct whole_clients clients;
};

/* ---- whole_health.c */

void whole_health_fill_policy(struct whole *whole, Ephor__Policy *policy, int number);

/* Returns the share of requests that this member would fail if it ran and had the clients. */
uint32_t whole_health_error_percent(const struct whole_node *node, int32_t service);

/* Changes the good result of a check of this node as the ailments require. */
void whole_health_observe(const struct whole_controller *controller, const Ephor__Check *check,
                          const struct whole_node *node, int32_t service, struct observation *o);

void whole_health_cure(struct whole *whole);

void whole_gray_choose(struct whole *whole);
void whole_gray_begin(struct whole *whole);

/* ---- whole_situations.c */

void whole_situation_choose(struct whole *whole);
void whole_situation_run(struct whole *whole);

/* ---- whole_clients.c: NEVER-WORSE and ACTS-IF-POSSIBLE */

/* Returns the node that serves them. */
struct whole_node *whole_clients_begin(struct whole *whole, const char *situation,
                                       struct whole_terms terms);
void whole_clients_run(struct whole *whole, int64_t ms);
void whole_clients_end(struct whole *whole);
void whole_clients_check_command(const struct whole_node *node, int32_t service, const char *verb);
void whole_clients_check_fence(const struct whole_node *node);

/* Runs until a person is notified of a fault that clients do not feel yet. */
void whole_clients_await_notice(struct whole *whole);

/* ---- whole_receiver.c */

/* Is a first message due for a receiver with the default settings? `problems` has those of the
 * previous call, and has to be closed after the last one. */
bool whole_receiver_is_due(struct whole *whole, struct notify_problems *problems);

#endif
