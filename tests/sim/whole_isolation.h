/* Failover without fence devices: the scenarios "detach" and "role_lease". Clients reach s1 at the
 * address of every machine and on the machine itself, so no VIP keeps them from an old primary. */
#ifndef TESTS_SIM_WHOLE_ISOLATION_H
#define TESTS_SIM_WHOLE_ISOLATION_H

#include "tests/sim/whole_step.h"

struct whole_methods { /* of one policy */
    bool detaches, leases;
    bool has_watchdog;
    uint32_t duration_ms, grace_ms;
};

struct whole_isolation {
    struct whole_methods policies[WHOLE_POLICIES];
    bool arming_fails;
};

/* ---- whole_isolation.c */

void whole_isolation_choose(struct whole *whole);
void whole_isolation_run(struct whole *whole);

/* ---- whole_isolation_check.c */

struct whole_node *whole_isolation_server(struct whole *whole); /* NULL: no node serves s1 */
void whole_isolation_check_now(struct whole *whole, const struct whole_truth *truth);
bool whole_isolation_is_well(struct whole *whole, const struct core *core, char *trouble,
                             size_t size);

/* ---- whole_warden.c */

/* Returns the node's answer. */
const char *whole_warden_arm(struct whole_node *node, uint64_t order, int64_t grace_ms,
                             bool has_watchdog);
void whole_warden_note_stop(struct whole_node *node, uint64_t order);
void whole_warden_note_answer(struct whole_node *node, const char *line); /* to this "hold" */
void whole_warden_watch(struct whole_node *node);                         /* after every event */
void whole_warden_kill(struct whole_node *node);
bool whole_warden_closes_ports(const struct whole_node *node);

#endif
