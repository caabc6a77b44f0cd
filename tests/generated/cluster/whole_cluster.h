/* The parts of the cluster that runs in the simulator of tests/sim/. */
#ifndef TESTS_GENERATED_WHOLE_CLUSTER_H
#define TESTS_GENERATED_WHOLE_CLUSTER_H

#include "tests/generated/cluster/cluster.h"
#include "tests/sim/whole_model.h"

/* Both of these set the time of the world to that of the simulator. */
struct gen_judge *whole_cluster_judge(void);
struct gen_world *whole_cluster_world(void);

extern const struct whole_model whole_generated_model;

#endif
