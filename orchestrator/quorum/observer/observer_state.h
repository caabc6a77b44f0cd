/* The state of an observer's quorum process. */
#ifndef QUORUM_OBSERVER_OBSERVER_STATE_H
#define QUORUM_OBSERVER_OBSERVER_STATE_H

#include "orchestrator/machine/registry.h"
#include "orchestrator/quorum/clock_health.h"
#include "orchestrator/quorum/connectivity.h"
#include "orchestrator/quorum/members/certificate.h"
#include "orchestrator/quorum/mesh/mesh.h"
#include "orchestrator/quorum/observer/observer_checks.h"
#include "orchestrator/quorum/observer/observer_process.h"
#include "orchestrator/raft/raft.h"
#include "orchestrator/sys/link.h"

#include <limits.h>

enum { OBSERVER_CHECKERS_MAX = 8 };

struct told {              /* a controller, and what it knows */
    uint32_t id;           /* 0: a free place */
    uint64_t policy_index; /* of its active policy */
    bool is_told;          /* all that is seen under that policy */
    uint64_t term;         /* as it said last, and when */
    bool leads;
    int64_t received_ms;
};

struct observer_peer { /* another process of this ephord */
    struct observer_process *observer;
    struct link *link; /* NULL while there is none */
    Ephor__Role role;
};

struct observer_process {
    struct process *process;
    struct loop *loop;
    uint32_t id;
    uint32_t checker_count;
    char state_dir[PATH_MAX];
    int64_t beat_ms;
    struct mesh *mesh;
    struct certificate certificate;
    Ephor__Membership *members; /* the controllers */
    struct told told[RAFT_MEMBERS_MAX];
    uint64_t term;   /* the newest that a leader told */
    uint32_t leader; /* id of that one; 0: none yet */
    uint32_t present[OBSERVERS_MAX];
    size_t present_count;
    struct observer_checks looks;
    uint64_t policy_file; /* This is the digest of the policy, which discovery does not change. */
    struct connectivity connectivity;
    struct clock_health clock_health;
    bool sees;
    char reason[TEXT_SIZE]; /* why not */
    struct timer *beat, *report;
    struct observer_peer checkers[OBSERVER_CHECKERS_MAX], status;
};

#endif
