/* The quorum process of controller n1, which has just lost n2 and with it the leader. Each
 * controller runs on the node of its name. The engine, the links and the clock are mocks. */
#ifndef TESTS_PAIR_PAIR_FIXTURE_H
#define TESTS_PAIR_PAIR_FIXTURE_H

#include "orchestrator/quorum/quorum.h"

enum { START_MS = 100000, X_MS = 300, TERM = 7 };
enum { OWN, OTHER }; /* These index nodes, members and controllers. */

struct pair_world {
    int64_t now_ms;
    int64_t fresh_since_ms;
    Ephor__Membership members;
    Ephor__ClusterMember controllers[2];
    struct engine_status status;
    bool is_storage_broken;
    /* The quorum process has caused the rest. */
    bool is_stale; /* The takeover holds services with data. */
    bool has_gone_alone;
    void *waiting_takeover;      /* The mock never commits it. */
    Ephor__Lead lead;            /* the last one that it sent to the actor */
    uint8_t beacon[BEACON_SIZE]; /* of the last probe */
    size_t probed_vips, beacon_count;
    char refusal[LINE_SIZE];
};

extern struct pair_world world;
extern struct quorum quorum;

void pair_setup(void);
void pair_teardown(void);
void pair_use_gateway(void);

#endif
