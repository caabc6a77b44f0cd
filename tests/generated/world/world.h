/* The world around Ephor: machines, the network, what runs on the nodes, its data, and clients. It
 * knows nothing of the product. A cluster (cluster.h) sends it commands and questions, the player
 * (play.c) strikes it with faults, and it reports every change to its observer. */
#ifndef TESTS_GENERATED_WORLD_H
#define TESTS_GENERATED_WORLD_H

#include "orchestrator/core/replication/server_state.h"
#include "tests/generated/plan/plan.h"

#define GEN_NEVER INT64_MAX
#define GEN_LONG_AGO (-INT64_C(1000000000))

enum { GEN_FAULTS = 128, GEN_BRANCHES = 64, GEN_WRITE_MS = 100, GEN_POSITION_SIZE = 200 };

/* ---------------------------------------------------------------- faults */

struct gen_fault {
    enum gen_event_kind kind;
    int32_t service, node, controller; /* The kind says which of them count. */
    int64_t until_ms;
    bool is_brief; /* It ends within the patience, and no other one has just ended. */
};

struct gen_conditions { /* These are the faults by object, as bits of their kinds. */
    uint64_t cluster, machines[GEN_MACHINES], controllers[GEN_CONTROLLERS];
    uint64_t instances[GEN_SERVICES][GEN_NODES];
    uint32_t links[GEN_MACHINES];      /* Each machine exchanges packets with these. */
    uint32_t reached[GEN_CONTROLLERS]; /* Each controller can log in to these nodes. */
    uint32_t blind[GEN_CONTROLLERS];   /* Its packets to these nodes are lost. */
    uint32_t running;                  /* These controllers run. */
    uint32_t quorum;                   /* These are a majority, and connected; or it is 0. */
    uint32_t open;                     /* Clients reach these nodes. */
};

/* ---------------------------------------------------------------- services */

#define GEN_VERB_LIST(X)                    \
    X(NONE, "")                             \
    X(START, "start")                       \
    X(STOP, "stop")                         \
    X(RESTART, "restart")                   \
    X(PROMOTE, "promote")                   \
    X(DEMOTE, "demote")                     \
    X(RESTART_PROMOTED, "restart-promoted") \
    X(REJOIN, "rejoin")                     \
    X(DETACH, "detach")

#define WORD(name, word) DO_##name,
enum gen_verb { GEN_VERB_LIST(WORD) DO_VERBS };
#undef WORD
extern const char *const gen_verb_words[DO_VERBS];

struct gen_command {
    enum gen_verb verb;
    int32_t service, node;
    int32_t definition;
    int32_t primary; /* A rejoin follows this node. */
    uint64_t order;  /* It is 0 if a controller without a leader has sent it. */
    uint64_t epoch;
    int status; /* It will end with this one. */
};

struct gen_copy { /* of the data, on one node */
    int32_t branch;
    int64_t end;
    int32_t source; /* It follows this node, or GEN_NONE. */
};

struct gen_branch { /* A promotion begins one. */
    int32_t parent;
    int64_t fork;
    int64_t acknowledged; /* Clients count on the writes after the fork, and up to this one. */
};

struct gen_instance {
    uint32_t definitions; /* It runs with these, as bits. */
    bool is_promoted;
    bool is_halting;      /* Its stop has begun, so it serves no more. */
    bool is_parked;       /* Its demotion has stopped it, and a promotion or a rejoin starts it. */
    bool is_self_started; /* It has become active without a command. */
    struct gen_command command;
    bool is_armed, is_expired; /* These concern the lease of its role. */
    int64_t warden_ms;         /* The warden stops it then. */
    struct gen_copy copy;
};

struct gen_world;

struct gen_observer { /* Each function is called before the change, except for on_change. */
    void (*on_command)(void *data, const struct gen_command *command);
    void (*on_command_end)(void *data, const struct gen_command *command);
    void (*on_address)(void *data, int32_t address, int32_t node, bool is_held);
    void (*on_fence)(void *data, int32_t node);
    void (*on_position)(void *data, int32_t service, int32_t node, int32_t controller);
    void (*on_change)(void *data);
    void *data;
};

struct gen_world {
    struct gen_installation in;
    uint64_t seed; /* This is what the files of the controllers say now. */
    int64_t now_ms;
    int64_t next_ms; /* The cluster has to return to the player then. */
    bool tells;      /* It prints the story. */
    uint64_t changes;
    struct gen_observer observer;
    struct gen_fault faults[GEN_FAULTS];
    int32_t fault_count;
    struct gen_conditions now, lasting; /* The second one omits the brief faults. */
    uint32_t boots[GEN_NODES];
    uint32_t failed_fences; /* The device of these nodes has been tried in vain. */
    struct gen_instance instances[GEN_SERVICES][GEN_NODES];
    /* The addresses of all services come first, and then the markers of their roles. */
    int32_t address_count, first_address[GEN_SERVICES], role_address[GEN_SERVICES];
    int32_t owners[GEN_ADDRESSES];
    uint32_t holders[GEN_ADDRESSES]; /* bits of nodes */
    struct gen_branch branches[GEN_SERVICES][GEN_BRANCHES];
    int32_t branch_counts[GEN_SERVICES];
    int64_t written_ms; /* Clients have written up to this time. */
};

static inline bool gen_has(uint64_t bits, int32_t number)
{
    return number >= 0 && (bits >> number & 1) != 0;
}

static inline bool gen_runs(const struct gen_world *w, int32_t service, int32_t node)
{
    return w->instances[service][node].definitions != 0;
}

/* Such a node leaves the policy once it fails, and is then out of Ephor's hands. */
static inline bool gen_is_omitted(const struct gen_world *w, int32_t node)
{
    return gen_is_discovered(&w->in, node) && gen_has(w->now.cluster, ON_OMITTED);
}

/* ---- world.c */

/* Returns how far the wall clock of a controller is off now. */
int64_t gen_clock_error_ms(const struct gen_world *w, int32_t controller);

void gen_world_open(struct gen_world *w, const struct gen_installation *in, uint64_t seed);
__attribute__((format(printf, 2, 3))) void gen_tell(const struct gen_world *w, const char *format,
                                                    ...);

void gen_world_strike(struct gen_world *w, struct gen_fault fault);
void gen_world_repair(struct gen_world *w); /* It ends the lasting faults. */
void gen_world_cure(struct gen_world *w, enum gen_event_kind kind, int32_t service, int32_t node);

/* Ends the faults whose time is over, and lets wardens work. Returns whether a fault has ended. */
bool gen_world_advance(struct gen_world *w);
int64_t gen_world_next_ms(const struct gen_world *w);
void gen_world_changed(struct gen_world *w);

/* A fence device begins to work, and returns whether it will succeed; it has succeeded. */
bool gen_world_begin_fence(struct gen_world *w, int32_t controller, int32_t node);
void gen_world_switch_off(struct gen_world *w, int32_t node);

void gen_world_set_address(struct gen_world *w, int32_t address, int32_t node, bool is_held);
const char *gen_address_name(const struct gen_world *w, int32_t address, char name[16]);
int32_t gen_address_of(const struct gen_world *w, const char *name); /* of a service: GEN_NONE */

/* ---- commands.c */

/* The words are the arguments and parameters that config_text.c has written. */
struct gen_command gen_command_parse(const char *const *words, int32_t count);
int64_t gen_command_begin(struct gen_world *w, struct gen_command command); /* its duration */
int gen_command_end(struct gen_world *w, int32_t service, int32_t node);    /* its exit status */
void gen_instance_kill(struct gen_world *w, int32_t service, int32_t node);
void gen_instance_boot(struct gen_world *w, int32_t service, int32_t node);

/* Returns the answer of order.sh. */
const char *gen_role_arm(struct gen_world *w, int32_t service, int32_t node);
void gen_role_dismiss(struct gen_world *w, int32_t service, int32_t node);

enum gen_answer { ANSWER_OK, ANSWER_ERROR, ANSWER_REFUSED, ANSWER_HUNG, ANSWER_SILENT };
enum { GEN_MONITOR_HANGS = 124 };

/* What a controller gets from a request to the service, or with GEN_NONE from a ping. */
enum gen_answer gen_ask(const struct gen_world *w, const struct gen_conditions *c,
                        int32_t controller, int32_t service, int32_t node);
int gen_monitor(const struct gen_world *w, int32_t service, int32_t node, int32_t definition);

/* The same for a probe, whose timeout outlasts a brief hang. */
int gen_probe(const struct gen_world *w, int32_t service, int32_t node, int32_t definition);

/* ---- clients.c; `c` is w->now or w->lasting */

/* Is it started or promoted there? Of a service that runs everywhere, each instance is. */
bool gen_is_active(const struct gen_world *w, int32_t service, int32_t node);
uint32_t gen_active_nodes(const struct gen_world *w, int32_t service);
bool gen_works(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
               int32_t node);
bool gen_address_fits(const struct gen_world *w, int32_t address, int32_t node);
bool gen_serves_on(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
                   int32_t node);
bool gen_is_served(const struct gen_world *w, const struct gen_conditions *c, int32_t service);

/* Returns the node that holds its address, or on which it alone is active; or GEN_NONE. */
int32_t gen_place(const struct gen_world *w, int32_t service);

/* ---- data.c */

void gen_data_open(struct gen_world *w, int32_t service, int32_t primary);
void gen_data_write(struct gen_world *w); /* It has to precede each change. */
void gen_data_promote(struct gen_world *w, int32_t service, int32_t node);
bool gen_data_rejoin(struct gen_world *w, int32_t service, int32_t node, int32_t primary);
bool gen_data_can_commit(const struct gen_world *w, const struct gen_conditions *c, int32_t service,
                         int32_t node);

/* Returns how far the copy has the writes of this branch. */
int64_t gen_data_extent(const struct gen_world *w, int32_t service, int32_t node, int32_t branch);
int64_t gen_data_missing(const struct gen_world *w, int32_t service, int32_t node);

/* Returns the exit status of the position command. */
/* Half of the plain databases are like PostgreSQL: a demotion stops the server, and the position
 * command reads its files and reports its state. */
bool gen_data_tells_state(const struct gen_world *w, int32_t service);
enum server_state gen_data_state(const struct gen_world *w, int32_t service, int32_t node);

int gen_data_position(struct gen_world *w, int32_t controller, int32_t service, int32_t node,
                      char text[GEN_POSITION_SIZE]);

#endif
