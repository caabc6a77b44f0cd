/* What happens to each service if one or two things fail now: the rules, played on a copy of the
 * state with the simulated orders of forecast.h. Pure: the caller owns all memory.
 *
 *     memcpy(copy, core, core_size(&core->shape));
 *     struct failure_scenario scenario = {.failures = {{FAILURE_NODE, node}}, .count = 1};
 *     failure_play(copy, &scenario, effects, outcomes);
 */
#ifndef SIMULATION_FAILURE_OUTCOME_H
#define SIMULATION_FAILURE_OUTCOME_H

#include "orchestrator/core/core.h"

enum {
    FAILURES_MAX = 2,
    FAILURE_GAP_MS = 60 * 1000,      /* from the first failure to the second */
    FAILURE_DOWN_MS = 5 * 60 * 1000, /* an outage of this length counts as "down" */
};

enum failure_kind {
    FAILURE_NODE,       /* with the nodes behind it, and the controllers on them */
    FAILURE_CONTROLLER, /* index: its seat */
    FAILURE_MEMBER,     /* a service on one node */
    FAILURE_SITE,       /* with its nodes and controllers; see site_failures.h */
    FAILURE_LINK,       /* between two sites */
};

struct failure {
    enum failure_kind kind;
    int32_t index;
};

/* X(NAME, "name", "what is assumed") */
#define FAILURE_COMMANDS_LIST(X)                                       \
    X(SUCCEED, "succeed", "commands succeed; a restart does not help") \
    X(RESTART_HELPS, "restart-helps", "a restart helps")               \
    X(STOP_FAILS, "stop-fails", "its restart and stop commands fail")  \
    X(START_FAILS, "start-fails", "the start fails on the next node")  \
    X(FENCE_FAILS, "fence-fails", "the fence devices fail")            \
    X(HOOK_FAILS, "hook-fails", "before_move fails")

/* X(NAME, "name"), worst last. ALREADY_DOWN: it did not work before the first failure. */
#define FAILURE_RESULT_LIST(X)      \
    X(UNAFFECTED, "unaffected")     \
    X(ALREADY_DOWN, "already down") \
    X(RESTARTED, "restarted")       \
    X(MOVED, "moved")               \
    X(REPEATED, "moves repeatedly") \
    X(DOWN, "down")

/* What is responsible: a setting as ephor.conf(5) names it, or a state. OBSERVED has no advice,
 * because Ephor could do nothing for the service in either mode.
 * X(NAME, "name", "what would help") */
#define FAILURE_SETTING_LIST(X)                                                                   \
    X(NONE, "", "")                                                                               \
    X(MEMBERS, "services.*.members", "add a member that fails independently")                     \
    X(CONTROLLERS, "controllers",                                                                 \
      "run three or five controllers that fail independently, or two with a working tie-breaker") \
    X(CHECKS, "services.*.checks", "add a check with failover that enough controllers run")       \
    X(OUTSIDE_CHECK, "services.*.checks",                                                         \
      "add a check that runs on the controllers, such as icmp")                                   \
    X(MODE, "services.*.mode", "set mode = \"act\"")                                              \
    X(OBSERVED, "services.*.mode", "")                                                            \
    X(MOVES_MAX, "services.*.moves_max", "raise moves_max or shorten moves_window")               \
    X(HOLD_DOWN, "services.*.hold_down", "shorten hold_down")                                     \
    X(SITE_WAIT, "services.*.site_wait", "shorten site_wait, or add a member in its site")        \
    X(SITE_MOVES_MAX, "services.*.site_moves_max", "raise site_moves_max")                        \
    X(SITE_VOTES, "sites.*.controllers", "give no site half of the votes or more")                \
    X(RESTART_GRACE, "services.*.restart_grace", "lower restart_grace or restart_tries")          \
    X(FAILBACK, "services.*.failback", "set failback = \"manual\"")                               \
    X(REQUIRES, "services.*.requires", "let the required service survive this, or use 'after'")   \
    X(TOGETHER, "services.*.together", "give both services members on the same nodes")            \
    X(APART, "services.*.apart", "add a member on a node that the other service does not use")    \
    X(HOOK, "services.*.before_move", "set awaited_hooks = \"none\" if the hook is no veto")      \
    X(CAPACITY, "nodes.*.capacity", "raise the capacity or add a member on another node")         \
    X(FENCE, "nodes.*.fence",                                                                     \
      "give the node a fence device, or a second one; or set fencing = \"lease\" and role_lease") \
    X(PARENTS, "nodes.*.parents", "set fencing = \"required\", or give the node a second parent") \
    X(REPLICATION, "services.*.replication", "add a standby, or reduce the lag of the standbys")  \
    X(SYNCHRONOUS, "services.*.replication.synchronous", "add a standby")                         \
    X(PROVIDER, "vips.*.provider", "repair the provider, or give it a server in another site")    \
    X(FENCES_MAX, "recovery.fences_max", "raise fences_max")                                      \
    X(FENCE_AFTER, "recovery.fence_after", "shorten fence_after")                                 \
    X(FAILED_NODES_MAX, "recovery.failed_nodes_max", "raise failed_nodes_max")                    \
    X(MAINTENANCE, "maintenance", "end the maintenance, or add a member on another node")         \
    X(FREEZE, "freeze", "remove the file 'freeze'")                                               \
    X(PAUSE, "pause", "run 'ephorctl resume'")                                                    \
    X(READINESS, "readiness", "fix what the node reports")                                        \
    X(STANDBY, "standby", "repair the standby")                                                   \
    X(OTHER, "rule", "see the rule in ephord(8)")

enum failure_commands {
#define WORD(name, ...) COMMANDS_##name,
    FAILURE_COMMANDS_LIST(WORD)
#undef WORD
        FAILURE_COMMANDS_COUNT
};
enum failure_result {
#define WORD(name, ...) OUTCOME_##name,
    FAILURE_RESULT_LIST(WORD)
#undef WORD
        FAILURE_RESULT_COUNT
};
enum failure_setting {
#define WORD(name, ...) BLAME_##name,
    FAILURE_SETTING_LIST(WORD)
#undef WORD
        FAILURE_SETTING_COUNT
};

struct failure_scenario {
    struct failure failures[FAILURES_MAX];
    uint32_t count;
    enum failure_commands commands;
    bool has_external_quorum; /* quorum.engine is not Raft: one controller is enough */
};

struct failure_outcome { /* of one service */
    enum failure_result result;
    int32_t node;     /* MOVED: where to; NONE for active/active */
    int64_t after_ms; /* total outage. Checks are taken to fail at once, commands to take 1 s. */
    uint32_t outages;
    enum rule rule;               /* that restarts it, moves it, or leaves it down */
    enum failure_setting setting; /* of DOWN, ALREADY_DOWN and REPEATED */
    bool is_unavoidable;          /* no member, no quorum or no fence device is left */
    char reason[LINE_SIZE];       /* with a setting: in the words of the rule */
    struct {                      /* scratch */
        int64_t down_ms, waited_ms;
        int32_t origin, unstartable; /* members */
        uint32_t place;
        bool is_down, was_up, has_stop_failed, has_hook_failed;
        bool is_self_reliant; /* Its site is cut off, but it needs nothing from outside. */
    } track;
};

struct failure_summary {
    bool is_complete;  /* false: the step limit was reached; do not rely on the outcomes */
    uint32_t commands; /* bits of enum failure_commands that would have made a difference */
};

/* Play the scenario on `copy`, which is changed. outcomes has one element for each service. */
struct failure_summary failure_play(struct core *copy, const struct failure_scenario *scenario,
                                    struct effects *scratch, struct failure_outcome *outcomes);

const char *failure_result_name(enum failure_result result);
const char *failure_commands_name(enum failure_commands commands);
const char *failure_commands_help(enum failure_commands commands);
const char *failure_setting_name(enum failure_setting setting);
const char *failure_setting_help(enum failure_setting setting);

/* "node n1 fails, then web fails on n2, and the fence devices fail" */
const char *failure_scenario_text(const struct core *core, const struct failure_scenario *scenario,
                                  char text[LINE_SIZE]);

#endif
