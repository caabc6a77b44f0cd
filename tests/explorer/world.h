/* A model of the world around the core: nodes that hold addresses and run a service, an actor that
 * carries out orders, and everything that can go wrong in between. A system is a core and its
 * world in one flat block, so that it can be copied, compared and hashed.
 *
 * What the model believes of the actor and the nodes (safety.md's lease protocol, tested
 * elsewhere): a HOLD that acquires makes the node hold the address; one that extends never creates.
 * A line that is under way may arrive late, but not after a later RELEASE was confirmed on that
 * node, and not after its own date. ENDED is said only after the node's lease has certainly ended.
 * A command (restart, start, stop, promote, demote) is refused by the node after its deadline. A
 * node that is off runs nothing, answers for nothing, and does neither when it is on again. An
 * armed node stops the service as soon as it loses the role: the simulator covers the grace. */
#ifndef EXPLORER_WORLD_H
#define EXPLORER_WORLD_H

#include "orchestrator/core/core.h"

enum {
    WORLD_SERVICES = 2,
    WORLD_NODES = 3,
    WORLD_VIPS = 2,
    WORLD_WRITES = 2,
    WORLD_NOTES = 2,          /* outcomes under way; the oldest is lost beyond that */
    WORLD_SPENT = 3,          /* remembered restarts and moves: one more than any budget here */
    WORLD_START_MS = 1000000, /* core time of every state in its normal form */
    WORLD_ORDER = 100, /* log index of every state in its normal form; orders in it are lower */
};

/* What may happen in a plan; each doubles the states, roughly. */
enum {
    MAY_CUT = 1,       /* nodes get out of the actor's reach, and come back */
    MAY_DELAY = 2,     /* HOLD lines arrive late */
    MAY_REPEAT = 4,    /* outcomes arrive twice */
    MAY_FAIL = 8,      /* orders fail, or nobody knows how they ended */
    MAY_PAUSE = 16,    /* operators pause and resume */
    MAY_MAINTAIN = 32, /* maintenance of nodes */
    MAY_FAILOVER = 64, /* operators ask for a failover */
    MAY_LEAD = 128,    /* leaders change */
    MAY_LAG = 256,     /* leaders lag and only watch */
    MAY_DOUBT = 512,   /* opinions of UNKNOWN beside OK and CRITICAL */
    MAY_LOSE = 1024,   /* an address is removed from its holder by hand */
    MAY_COUNT = 2048,  /* observers look, too */
    MAY_BREAK = 4096,  /* nodes lose their power, and get it back */
    MAY_FREEZE = 8192, /* files that freeze a controller or a node */
    MAY_READY = 16384, /* nodes say that a member could not take over */
    MAY_DENY = 32768,  /* nodes cannot have addresses, or somebody else has put them there */
    MAY_EVERYTHING = 4095
};

struct plan {
    const char *name;
    int32_t nodes, vips, controllers;
    enum run_mode run;
    bool can_restart, failback_auto;
    bool is_spread;     /* active/active */
    bool has_roles;     /* promote and demote, with run = everywhere */
    bool has_fences;    /* every node can be switched off */
    bool has_hooks;     /* before and after a move */
    bool is_replicated; /* with roles; see replicas.c */
    bool detaches;
    uint32_t synchronous;
    enum fencing fencing;     /* With FENCING_LEASE, the first address is the role. */
    enum dependency_kind tie; /* there is a second service, with this tie to the first */
    uint32_t may;
    uint32_t accidents;  /* at most so many in one path; healing, orders and time are free */
    uint32_t states_max; /* fewer than others get, where the states are too many; 0: as many */
    bool is_settled;     /* begin where all is well, not from nothing */
    bool is_cut_off;   /* and then lose the active node, so that the search reaches the promotion */
    bool is_unlimited; /* no budgets: others explore them, and each time that counts is a state */
    bool is_observed;  /* it is only told what would be done */
    bool is_kept;      /* addresses stay until they are released */
    uint32_t capacity; /* of nodes, in services, of which there are two then; 0: any number */
    uint32_t flaps_max, failed_nodes_max; /* 0: any number */
};

struct note { /* an outcome under way to the log */
    uint64_t order;
    uint8_t kind, result;
    int32_t object, node;
    bool is_repeated;
};

struct spent { /* counted by the model itself, to check the budgets of the core */
    int64_t at_ms[WORLD_SPENT];
    uint32_t count;
};

struct replicas { /* sets of writes, as bits */
    uint8_t data[WORLD_NODES];
    uint8_t acknowledged;         /* by synchronous replication */
    uint8_t recorded;             /* the log knows that the primary had them */
    uint8_t primary;              /* the node that was promoted last */
    uint8_t sources[WORLD_NODES]; /* With detach, each follows this node, plus 1; 0: none. */
    uint8_t writes;               /* how many there were */
};

enum warden { WARDEN_NONE, WARDEN_ARMED, WARDEN_EXPIRED };

struct world {
    uint8_t wardens[WORLD_NODES];
    struct replicas replicas;
    bool is_cut[WORLD_NODES];               /* the actor cannot reach it */
    bool is_off[WORLD_NODES];               /* nor can anybody else */
    bool is_unable[WORLD_NODES];            /* it cannot have addresses */
    bool runs[WORLD_SERVICES][WORLD_NODES]; /* the service runs on it, or leads there */
    bool holds[WORLD_NODES][WORLD_VIPS];    /* it answers for the address */
    uint64_t late[WORLD_NODES][WORLD_VIPS]; /* id of a HOLD under way; 0 = none */
    struct note notes[WORLD_NOTES];
    uint32_t note_count;
    uint32_t accidents; /* left */
    struct spent moves[WORLD_SERVICES];
    struct spent restarts[WORLD_SERVICES * WORLD_NODES]; /* by member */
    struct spent left[WORLD_NODES]; /* because something failed there; once in a window */
};

struct system {
    struct world *world;
    struct core *core;
};

/* One thing that can happen. */
enum act {
    ACT_NONE,      /* nothing: the first state */
    ACT_TICK,      /* time goes on to the core's next deadline */
    ACT_LATER,     /* a long time passes while nothing is due */
    ACT_OPINION,   /* a: check, b: controller - 1, c: state */
    ACT_CENSUS,    /* a: check, c: what the observers say */
    ACT_REACH,     /* a: node; the actor tells what it knows about reaching it */
    ACT_CUT,       /* a: node; toggles */
    ACT_PAUSE,     /* toggles */
    ACT_MAINTAIN,  /* a: node; toggles */
    ACT_FAILOVER,  /* a: node, b: service, c: it was stopped by hand, and is declared so */
    ACT_LEAD,      /* a new leader */
    ACT_LAG,       /* toggles */
    ACT_CARRY,     /* a: pending order; c: reported result; carried out */
    ACT_FAIL,      /* a: pending order; c: result; not carried out */
    ACT_DELAY,     /* a: pending order, a HOLD; it is under way */
    ACT_ARRIVE,    /* a: node, b: VIP; what was under way arrives */
    ACT_END,       /* a: pending order, a RELEASE; the lease has certainly ended */
    ACT_EXPIRE,    /* a: node, b: VIP; the lease of a node out of reach runs out */
    ACT_REMOVE,    /* a: node, b: VIP; an operator removed the address by hand */
    ACT_DELIVER,   /* a: note */
    ACT_REPEAT,    /* a: note; delivered, and once more later */
    ACT_FORGET,    /* the actor restarts: outcomes under way are lost */
    ACT_POWER,     /* a: node; goes off, or on again */
    ACT_OFF,       /* a: node; an operator says that it is off, which is so */
    ACT_FREEZE,    /* a: node, or after them the leader; toggles */
    ACT_READY,     /* a: member; its node says that it could not take over, or could; toggles */
    ACT_DENY,      /* a: node; its network device goes, or is back */
    ACT_WRITE,     /* a: the node that the primary's write reaches */
    ACT_FOLLOW,    /* a: node; it catches up with the primary */
    ACT_POSITIONS, /* the actor reads and reports them */
};

struct action {
    uint8_t act, a, b, c;
    bool is_accident;
};

enum crowd { /* what two observers say of a check */
             CROWD_AWAY,
             CROWD_SILENT,
             CROWD_OK,
             CROWD_DOUBT, /* OK, and CRITICAL by one answer each */
             CROWD_CRITICAL,
             CROWD_COUNT
};

enum { ACTIONS_MAX = 160, ORDERS_MAX = 16, BYTES_MAX = 32768 /* of canonical_bytes */ };

struct owed {
    struct order orders[ORDERS_MAX];
    uint32_t count;
};

/* ---- world.c */

size_t world_size(const struct plan *plan); /* bytes of a system's block */

/* The system in a block of world_size bytes. */
struct system world_system(void *block, const struct plan *plan);

int32_t world_services(const struct plan *plan);

/* Does a service of this plan run, or lead, on one node only? */
bool world_has_runner(const struct plan *plan);

/* Can nobody reach this node? */
bool world_is_silent(const struct world *world, int32_t node);

/* Does a file freeze this node, or after the nodes the leader? */
bool world_is_frozen(const struct core *core, int32_t i);

/* Make the first state: a policy, nothing known yet. */
void world_init(struct system sys, const struct plan *plan, struct effects *effects);

void world_owed(const struct core *core, struct owed *owed);

/* Everything that can happen now. Returns how many. */
uint32_t world_actions(struct system sys, const struct plan *plan,
                       struct action actions[ACTIONS_MAX]);

/* ---- act.c */

/* Let it happen. */
void act_do(struct system sys, const struct plan *plan, struct action action,
            struct effects *effects);

/* Facts by themselves, for the calm schedule. */
void act_tick(struct system sys, int64_t at_ms, struct effects *effects);
void act_opinion(struct system sys, uint32_t controller, uint32_t check, enum state state,
                 struct effects *effects);
void act_census(struct system sys, uint32_t check, enum crowd crowd, struct effects *effects);
bool act_is_said(const struct core *core, uint32_t check, enum crowd crowd); /* already */
void act_reach(struct system sys, int32_t node, bool is_up, struct effects *effects);
void act_freeze(struct system sys, int32_t i, bool is_frozen, struct effects *effects);
void act_request(struct system sys, enum verb verb, int32_t service, int32_t node,
                 struct effects *effects);
void act_calm(struct system sys, bool is_responsive, struct effects *effects);

/* Say what it is, for people. */
void act_tell(struct system sys, struct action action, char *text, size_t size);

/* ---- canonical.c */

/* Bring the system to its normal form: times relative, orders renamed, what no decision reads any
 * more forgotten. Two states of one normal form behave alike. */
void canonical_form(struct system sys, const struct plan *plan);

/* The bytes that identify a system in normal form; returns how many. */
size_t canonical_bytes(struct system sys, const struct plan *plan, uint8_t *bytes, size_t size);

/* ---- invariants.c */

struct violation {
    const char *name; /* NULL: none */
    char text[160];
};

/* What must be true of the step from before to now; and of a state and of doing nothing in it,
 * which need be looked at once for all steps that lead to it. */
void invariants_check_step(struct system before, struct system now, struct action action,
                           const struct plan *plan, void *scratch, struct violation *violation);
void invariants_check_state(struct system now, const struct plan *plan, void *scratch,
                            struct violation *violation);

/* Faults stop and everything is carried out. Returns whether all is well within the bound. */
bool liveness_calm(struct system sys, const struct plan *plan, struct effects *effects);

/* LIVENESS: from here, when faults stop, every VIP is held and the service active within a bound.
 * scratch: a block of world_size bytes. */
void liveness_check(struct system now, const struct plan *plan, void *scratch,
                    struct violation *violation);

#endif
