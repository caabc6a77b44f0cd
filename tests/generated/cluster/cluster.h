/* Ephor, as the player sees it. Two programs implement this, each with one cluster at a time:
 *
 *   core_cluster.c   the state machine alone, with a sketch of one controller's actor and checker
 *   whole_cluster.c  the real processes of one to five controllers, in the simulator of tests/sim/
 *
 * The first is much faster. If they disagree, the second is right. */
#ifndef TESTS_GENERATED_CLUSTER_H
#define TESTS_GENERATED_CLUSTER_H

#include "orchestrator/machine/machine.h"
#include "tests/generated/judge/judge.h"

enum { GEN_POLICIES = 6 };

struct gen_cluster_type {
    const char *name;
    bool has_one_controller, has_promises;
    uint32_t histories; /* So many seeds share an installation, whose parsing takes time. */
    uint32_t seeds;     /* It plays so many by default. */
    int64_t look_ms;    /* The operator reads the status this often. */
};
extern const struct gen_cluster_type gen_cluster_type;

/* The cluster works on the judge's world, and passes its journal on. Policies are copied. */
void gen_cluster_open(struct gen_judge *judge, const ProtobufCBinaryData *policy, uint64_t seed,
                      bool has_trace);
void gen_cluster_close(void);
void gen_cluster_run(void);    /* It advances the time of the world to its next_ms. */
void gen_cluster_follow(void); /* The faults of the world have changed. */
bool gen_cluster_has_failed(void);

/* These concern the leader. Without one, the first two return GEN_NONE and NULL. */
int32_t gen_cluster_leader(void);
const struct machine *gen_cluster_machine(void);
void gen_cluster_propose(Ephor__Fact *fact);
void gen_cluster_offer(const ProtobufCBinaryData *policy, int number); /* Its digest is "dN". */
void gen_cluster_distribute(int number); /* All controllers now have that policy in their files. */
struct core *gen_cluster_copy_state(void); /* for a forecast; the caller frees it */

/* ---- operator.c: what ephorctl does */

struct gen_status gen_operator_read_status(void);
void gen_operator_tell_why(const struct gen_world *w);
bool gen_operator_simulate_power_loss(int32_t node, struct gen_forecast forecasts[GEN_SERVICES]);
void gen_operator_request(enum verb verb, int32_t service, int32_t node, int64_t for_ms);
bool gen_operator_is_adopted(int number);

/* This stands in for the status process, which reads the source of the discovered node. */
void gen_operator_read_source(const struct gen_world *w);

#endif
