/* The parts of the cluster that has only the state machine. Each has a function that does what is
 * due now, and returns when it is due again. */
#ifndef TESTS_GENERATED_CORE_CLUSTER_H
#define TESTS_GENERATED_CORE_CLUSTER_H

#include "tests/generated/cluster/cluster.h"

#define TEXT(text) ((char *)(uintptr_t)(text))

struct core_cluster {
    struct gen_judge *judge;
    struct gen_world *w;
    struct machine machine;
    struct machine twin; /* In some histories it follows the log, as if after a snapshot. */
    bool is_up;
    uint64_t term;
    int64_t down_ms, lost_ms; /* Core time stands still while the controller is down. */
    bool has_rechecks;
    uint64_t version; /* Unless the log or the world changes, nothing is due before due_ms. */
    int64_t due_ms;
};

/* Applies the fact as the next entry of the log. */
void core_cluster_take(struct core_cluster *c, Ephor__Fact *fact);

static inline bool core_cluster_reaches(const struct core_cluster *c, int32_t node)
{
    return gen_has(c->w->now.reached[0], node);
}

static inline int64_t core_cluster_earlier(int64_t a_ms, int64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* ---- core_checker.c: checks, the reach of nodes, and positions */

void core_checker_open(void); /* at each start of the controller */
int64_t core_checker_work(struct core_cluster *c);
void core_checker_note_effects(const struct core *core, const struct effects *effects);
bool core_checker_has_logged_in(const struct core_cluster *c, int32_t node);
void core_checker_read_positions(struct core_cluster *c, int32_t service, uint64_t order);

/* ---- core_actor.c: leases and orders */

void core_actor_open(void);
int64_t core_actor_work(struct core_cluster *c);

/* Returns the directory that the commands of this service name. */
int32_t core_actor_read_definition(const Ephor__Service *service);

#endif
