/* Rolling maintenance: a command runs on one node after another, each drained before and healthy
 * afterwards. The state is an Ephor__Roll and changes only by facts. It names nodes and services,
 * so a new policy needs no conversion.
 *
 *   waiting -> draining -> [handover] -> command -> [rebooting] -> verifying -> settling ->
 *   returning -> done
 *
 * The leader proposes a step fact whenever roll_decide finds something to do, and every controller
 * decides again when it applies that fact. A step asks the core for at most one thing, with the
 * request that an operator would send.
 *
 * roll_state.c (questions), roll_obstacles.c (what a node waits for) and roll_decide.c are pure;
 * roll_requests.c and roll.c change the state. */
#ifndef MACHINE_ROLL_H
#define MACHINE_ROLL_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum {
    ROLL_COMMAND_SIZE = 1001,
    ROLL_OUTPUT_SIZE = 1500, /* the last lines of a command */
    ROLL_NODES_MAX = 10000,
    ROLL_TIMEOUT_MS = 3600 * 1000, /* defaults */
    ROLL_SETTLE_MS = 30 * 1000,
    ROLL_TIMEOUT_MAX_MS = 7 * 24 * 3600 * 1000,
    ROLL_PATIENCE_MS = 5 * 60 * 1000, /* for a drain, and for a node that can be spared */
    ROLL_START_MS = 30 * 1000,        /* a command starts within this time, or never */
};

#define ROLL_IS(roll, name) ((roll)->state == EPHOR__ROLL_STATE__ROLL_##name)
#define ROLL_PHASE(name) EPHOR__ROLL_PHASE__ROLL_##name
#define ROLL_RESULT(name) EPHOR__ROLL_RESULT__ROLL_##name
#define ROLL_VERB(name) EPHOR__ROLL_VERB__ROLL_##name

struct rolling {
    Ephor__Roll *roll;           /* the newest one; NULL: there was none */
    Ephor__RollCluster *cluster; /* NULL: no leader has reported it */
};

struct roll_view { /* all that decisions depend on; borrowed */
    const Ephor__Roll *roll;
    const Ephor__RollCluster *cluster; /* NULL: the present leader has not reported it */
    const struct core *core;
    const Ephor__Policy *policy;
    int64_t at_ms, wall_ms;
};

enum roll_action {
    ROLL_WAIT,
    ROLL_ENTER,    /* the node enters `phase` */
    ROLL_HALT,     /* it stays in its phase, with a problem */
    ROLL_MAINTAIN, /* its maintenance has ended too early */
    ROLL_RETURN,   /* `service` moves back to it */
    ROLL_BLOCK,    /* no node can be begun */
    ROLL_UNBLOCK,
    ROLL_STOP, /* it was blocked for too long */
    ROLL_FINISH,
};

struct roll_decision {
    enum roll_action action;
    Ephor__RollNode *node; /* NULL: it is about the whole roll */
    Ephor__RollPhase phase;
    int32_t service;
    bool is_problem;      /* the roll stops */
    char text[LINE_SIZE]; /* the problem, or what it waits for */
};

/* All that can lead to a command does. */
static inline bool roll_verb_needs_admin(Ephor__RollVerb verb)
{
    return verb != ROLL_VERB(PAUSE) && verb != ROLL_VERB(CANCEL);
}

/* ---- roll.c */
bool rolling_takes(const Ephor__Fact *fact);
void rolling_apply(struct rolling *rolling, struct core *core, const Ephor__Policy *policy,
                   uint64_t index, uint64_t term, const Ephor__Fact *fact, struct effects *effects);
bool rolling_is_valid(const Ephor__Snapshot *snapshot);
void rolling_restore(struct rolling *rolling, const Ephor__Snapshot *snapshot); /* a valid one */
void rolling_close(struct rolling *rolling);

/* ---- roll_requests.c */
bool roll_plan_is_invalid(const Ephor__RollPlan *plan, char why[LINE_SIZE]);

/* Why this request is refused whatever its nodes are; false: it is not. */
bool roll_refuses_plan(const struct roll_view *view, const Ephor__RollRequest *request,
                       char why[LINE_SIZE]);

/* Earlier rules accept requests that can lead to a second primary, and every controller has to
 * apply them alike. So these are refused before they are proposed. */
bool roll_needs_newer_rules(const struct core *core, Ephor__RollVerb verb, char why[LINE_SIZE]);

/* The roll that a request to start would make, for ephor__roll__free_unpacked. NULL: see why. */
Ephor__Roll *roll_new(const struct roll_view *view, const Ephor__RollRequest *request,
                      char why[LINE_SIZE]);

/* ---- roll_decide.c */
void roll_decide(const struct roll_view *view, struct roll_decision *decision);

/* Of one node that is in progress. */
void roll_decide_node(const struct roll_view *view, Ephor__RollNode *node,
                      struct roll_decision *decision);

/* Earlier rules would skip a stop in this step, so the leader does not propose it. */
bool roll_step_is_withheld(const struct roll_view *view, const struct roll_decision *decision);

/* Is an order pending for this node? `order` borrows its name. */
bool roll_order_of(const struct roll_view *view, const Ephor__RollNode *node,
                   Ephor__RollOrder *order);

/* The controller to which the leader has to hand over now; NULL: none. */
const char *roll_next_leader(const struct roll_view *view);

/* ---- roll_obstacles.c: each returns true with the reason */
/* A roll with this node is not started. */
bool roll_refuses_node(const struct roll_view *view, int32_t node, char why[LINE_SIZE]);

/* Has its service too few members to commit without this one? It gives no reason. */
bool roll_member_blocks_commits(const struct core *core, int32_t member);

/* Its turn cannot begin now. */
bool roll_cannot_begin(const struct roll_view *view, int32_t node, char why[LINE_SIZE]);

/* ---- roll_state.c */
struct roll_view roll_view_of(const struct rolling *rolling, const struct core *core,
                              const Ephor__Policy *policy, uint64_t term, int64_t at_ms,
                              int64_t wall_ms);
const char *roll_state_name(Ephor__RollState state);
const char *roll_phase_name(Ephor__RollPhase phase);
uint32_t roll_count(const Ephor__Roll *roll, Ephor__RollPhase phase);
bool roll_node_is_in_progress(const Ephor__RollNode *node);

/* Does it advance, or wait for an operator? roll may be NULL. */
bool roll_is_open(const Ephor__Roll *roll);

/* Working time, estimated from the nodes that are done; -1: unknown. */
int64_t roll_remaining_ms(const Ephor__Roll *roll, int64_t at_ms);

/* Would this controller be lost with the node? */
bool roll_is_hosted(const struct roll_view *view, const Ephor__RollController *controller,
                    int32_t node);
bool roll_hosts_leader(const struct roll_view *view, int32_t node);

/* Is this member active, or does its node hold an address of the service? */
bool roll_member_serves(const struct core *core, int32_t member);

/* Can its service not do without it, however healthy the other members are? */
bool roll_member_is_essential(const struct core *core, int32_t member);

#endif
