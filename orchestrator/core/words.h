/* This is the vocabulary of the core. Each state, phase, rule and event is defined once, with the
 * name and the help text that the journal, the API, metrics and the command line use. */
#ifndef CORE_WORDS_H
#define CORE_WORDS_H

#include <stdbool.h>

/* The state of a check, member, node or service has the value of the Nagios exit code. */
enum state { STATE_OK, STATE_WARNING, STATE_CRITICAL, STATE_UNKNOWN };

/* A cause says how a check failed. Programs rely on the name; people read the label. A row is
 * X(NAME, "name", "label", "what it means"). */
#define CAUSE_LIST(X)                                                                             \
    X(NONE, "none", "no known cause", "no cause is known")                                        \
    X(WRONG, "wrong", "unexpected result", "it answered, but not as expected")                    \
    X(REFUSED, "refused", "connection refused", "nothing listens on the port")                    \
    X(HUNG, "hung", "no response", "it accepted the connection but did not answer in time")       \
    X(SILENT, "silent", "timed out", "the connection timed out without any answer")               \
    X(UNREACHABLE, "unreachable", "no route", "there is no route to it")                          \
    X(BROKEN, "broken", "connection lost", "the connection was interrupted")                      \
    X(SLOW, "slow", "slow response", "the answer was correct but late")                           \
    X(NAME, "name", "DNS failure", "its name does not resolve")                                   \
    X(CERTIFICATE, "certificate", "certificate problem",                                          \
      "its certificate is not valid or expires soon")                                             \
    X(LOCAL, "local", "check not run", "a problem on the controller kept the check from running") \
    X(LOSS, "loss", "packet loss", "some packets were lost")                                      \
    X(REPORTED, "reported", "reported by the check", "only its output tells the cause")

/* A diagnosis says what is wrong, according to the results of all controllers. Its rules are in
 * diagnosis/diagnose.h. The rows have the same form as those of causes. */
#define DIAGNOSIS_LIST(X)                                                                         \
    X(NONE, "none", "no problem", "nothing is wrong")                                             \
    X(UNKNOWN, "unknown", "cause unknown", "the observations do not point to a cause")            \
    X(WRONG, "service wrong", "service problem",                                                  \
      "the node answers, but the service does not answer as expected")                            \
    X(HUNG, "service hung", "service not responding",                                             \
      "the service accepts connections but does not answer")                                      \
    X(SLOW, "service slow", "slow service", "the service answers correctly but too late")         \
    X(DEAD, "node dead", "node down", "nothing on the node answers any controller, not even SSH") \
    X(NETWORK, "node's network", "network problem",                                               \
      "the node is only partly reachable, or only from some controllers")                         \
    X(PATH, "path from one controller", "unreachable from one controller",                        \
      "one controller cannot reach it; the others can")                                           \
    X(CUT_OFF, "controller cut off", "controller disconnected",                                   \
      "a controller is disconnected or stopped")                                                  \
    X(ILL, "controller ill", "controller problem",                                                \
      "a controller has a problem with its load, disk, DNS or programs")                          \
    X(NAME, "name resolution", "DNS failure", "no controller can resolve the name")               \
    X(CERTIFICATE, "certificate", "certificate problem",                                          \
      "the certificate is not valid or expires soon")                                             \
    X(PARENT, "parent failed", "parent failed", "all nodes through which it is reached are down") \
    X(MANY, "many at once", "widespread failure",                                                 \
      "more than half failed within seconds, probably from one common cause")                     \
    X(TAKEN, "address taken", "address conflict", "another machine answers for the address")      \
    X(QUORUM, "no quorum", "no quorum", "too few controllers are connected to elect a leader")    \
    X(SSH, "no SSH", "SSH login failed",                                                          \
      "the checks of the node get answers, but a controller cannot log in")                       \
    X(LIMIT, "over limit", "threshold exceeded",                                                  \
      "a measured value, such as disk space, is beyond its threshold")                            \
    X(REPORTED, "reported", "check failed", "a plugin or a passive result reports a problem")

/* This says how sure it is that a check fails now and then (window.h). The numbers are in the log.
 */
enum failing {
    FAILING_NOT,
    FAILING_SUSPECT, /* It may be chance, but the target does not count as better than another. */
    FAILING_PARTLY,  /* It is a problem, with a figure. */
    FAILING_CLEARLY  /* The figure is good enough to move a service. */
};

/* This says how many of the controllers that run a check must agree that it has failed. */
enum agree { AGREE_MAJORITY, AGREE_ALL, AGREE_ANY, AGREE_NUMBER };

/* The vantage of a check says which controllers run it. */
enum vantage { VANTAGE_ALL, VANTAGE_NUMBER, VANTAGE_NAMES };

/* The placement says what vantage = "auto" means for a check; see distribution.h. */
enum placement {
    PLACEMENT_FIXED,   /* The check has another vantage. */
    PLACEMENT_ONCE,    /* It cannot trigger a failover. */
    PLACEMENT_SEVERAL, /* It can trigger a failover. */
    /* With the remaining values, every controller runs the check. */
    PLACEMENT_TYPE,        /* Its type requires that. */
    PLACEMENT_LOCAL,       /* Its node is the controller itself. */
    PLACEMENT_AGREE,       /* A minority satisfies its `agree`. */
    PLACEMENT_UNCONFIRMED, /* It has confirm = false. */
    PLACEMENT_OBSERVERS,   /* Observers vote on it. */
    PLACEMENT_COMPARED,    /* Another check compares its results. */
    PLACEMENT_UNADDRESSED, /* It is a plugin without a target, such as check_load. */
    PLACEMENT_COUNT
};

/* The presence of a controller says whether it is in contact with the leader. */
enum presence { PRESENCE_UNCONFIRMED, PRESENCE_THERE, PRESENCE_ABSENT };

enum scope { SCOPE_MEMBER, SCOPE_NODE, SCOPE_VIP };
enum run_mode { RUN_EVERYWHERE, RUN_ACTIVE };
enum reach { REACH_UNKNOWN, REACH_UP, REACH_DOWN };
enum guard { GUARD_UNTOLD, GUARD_NONE, GUARD_NFT };

/* Can a node give and use promises (partners.h)? The last two are results of a test of its port. */
enum promising {
    PROMISING_UNTOLD,
    PROMISING_NONE,
    PROMISING_UNTESTED,
    PROMISING_BLOCKED,
    PROMISING_WORKS
};

/* Does an unreachable node keep its addresses by promises? UNSEEN: no partner can be asked. */
enum keeping { KEEPING_UNTOLD, KEEPING_NO, KEEPING_YES, KEEPING_UNSEEN };

/* A roll leaves a node alone, waits until its members work, or runs its command there. */
enum node_roll { NODE_ROLL_NONE, NODE_ROLL_WAITS, NODE_ROLL_COMMAND };

/* This decides whether a service may start elsewhere while its stop is unconfirmed. */
enum fencing { FENCING_AUTO, FENCING_REQUIRED, FENCING_NONE, FENCING_LEASE };

/* A service can depend on another one in these ways. */
enum dependency_kind {
    DEPENDENCY_NONE,
    DEPENDENCY_REQUIRES,
    DEPENDENCY_AFTER,
    DEPENDENCY_TOGETHER,
    DEPENDENCY_APART,
    DEPENDENCY_INHIBITED_BY
};

/* A move goes through those of these phases that it needs: PREPARING, CLEARING, STOPPING,
 * ISOLATING, FENCING, RELEASING, COMPARING, ARMING, ACQUIRING_FIRST, STARTING, ACQUIRING,
 * VERIFYING. New phases are appended to the list, because snapshots store their numbers. A row is
 * X(NAME, "name", "help"). */
#define PHASE_LIST(X)                                                                            \
    X(STEADY, "steady", "no action is in progress")                                              \
    X(STOPPING, "stopping", "the service is being stopped or demoted on the old node")           \
    X(RELEASING, "releasing", "the old node releases the addresses, or their lease expires")     \
    X(STARTING, "starting", "the service is being started or promoted on the new node")          \
    X(ACQUIRING, "acquiring", "the new node acquires the addresses")                             \
    X(FENCING, "fencing",                                                                        \
      "the old node is being switched off, because the service may still run there")             \
    X(PREPARING, "preparing", "the hook before the move is running")                             \
    X(CLEARING, "clearing", "the services that require it are stopped first")                    \
    X(VERIFYING, "verifying", "waiting for the checks to confirm that it works on the new node") \
    X(ACQUIRING_FIRST, "acquiring_first",                                                        \
      "the new node acquires the addresses before the service is started there")                 \
    X(COMPARING, "comparing", "the replication positions of the members are being compared")     \
    X(ISOLATING, "isolating",                                                                    \
      "it may still run on the old node: its standbys are detached, or its lease has to end")    \
    X(ARMING, "arming", "the new node acquires the lease of the active role")                    \
    X(WAITING, "placing", "it is stopped, and waits for other services")                         \
    X(READING, "comparing",                                                                      \
      "its promotion has failed, and its position shows whether it took place")

/* A node goes through these states when it is fenced. */
#define FENCE_LIST(X)                                                       \
    X(IDLE, "idle", "no action is in progress")                             \
    X(RUNNING, "running", "its fence devices are switching it off")         \
    X(FAILED, "failed", "no device could switch it off; Ephor tries again") \
    X(DONE, "off", "it was switched off and has not started since")

/* These actions concern a single member, outside of a move. */
#define STEP_LIST(X)                                                                              \
    X(IDLE, "idle", "no action is in progress")                                                   \
    X(RESTARTING, "restarting", "the restart command is running")                                 \
    X(CONFIRMING, "confirming", "the restart has finished; waiting for the checks to confirm it") \
    X(STOPPING, "stopping",                                                                       \
      "it may run here although it is active elsewhere, and is being stopped")                    \
    X(REJOINING, "rejoining", "it is being made a standby of the new primary")                    \
    X(CLEARING, "clearing", "the services that require it are stopped first")                     \
    X(DETACHING, "detaching", "it is being disconnected from the old primary")                    \
    X(HALTING, "stopping", "its instance is being stopped")

/* UNUSED is never stored: views show it in place of FREE. */
#define VIP_PHASE_LIST(X)                                                                \
    X(FREE, "free", "no node may hold it")                                               \
    X(GRANTED, "granted", "a node was granted the address and has not confirmed it yet") \
    X(HELD, "held", "its holder confirmed that it has the address")                      \
    X(LOST, "lost", "its holder reports that the address is missing")                    \
    X(RELEASING, "releasing", "its holder has to release it, or its lease expires")      \
    X(UNUSED, "unused", "it is not needed, because the service is not active in its site")

#define ORDER_KIND_LIST(X)    \
    X(HOLD, "hold")           \
    X(RELEASE, "release")     \
    X(RESTART, "restart")     \
    X(START, "start")         \
    X(STOP, "stop")           \
    X(FENCE, "fence")         \
    X(PROMOTE, "promote")     \
    X(DEMOTE, "demote")       \
    X(BEFORE, "before")       \
    X(AFTER, "after")         \
    X(ASK, "ask")             \
    X(POSITIONS, "positions") \
    X(REJOIN, "rejoin")       \
    X(PROBE, "probe")         \
    X(CUTOVER, "cutover")     \
    X(DETACH, "detach")       \
    X(ARM, "arm")             \
    X(POWER, "power")

#define RESULT_LIST(X)            \
    X(DONE, "done")               \
    X(FAILED, "failed")           \
    X(UNREACHABLE, "unreachable") \
    X(TOO_LATE, "too late")       \
    X(REFUSED, "refused")         \
    X(UNKNOWN, "unknown")         \
    X(ENDED, "lease ended")       \
    X(LOST, "lost")               \
    X(DECLINED, "declined")

/* clang-format off */
/* The numbered rules say why Ephor acts or does not; see "WHEN EPHOR ACTS" in ephord(8). A row is
 * X(number, NAME, "name", "the rule"). */
#define RULE_LIST(X)                                                                               \
    X(0, NONE, "none", "no decision yet")                                                          \
    X(1, RECOVERY_OPEN, "recovery-open",                                                           \
      "an action in progress is completed before anything else is decided")                        \
    X(2, NOT_CALM, "not-calm",                                                                     \
      "after this controller lagged or its clock jumped, it only observes for a while")            \
    X(3, PAUSED, "paused", "there are no automatic actions while Ephor is paused")                 \
    X(4, PLACE, "place",                                                                           \
      "a service without an active member gets its best fit member, once all were checked")        \
    X(5, NO_CANDIDATE, "no-candidate", "no other member is fit: the service stays where it is")    \
    X(6, DRAIN, "drain", "a service leaves a node in maintenance when another member is fit")      \
    X(7, HEALTHY, "healthy", "the active member works and is where it should be")                  \
    X(8, UNKNOWN, "unknown-is-not-down",                                                           \
      "only CRITICAL counts: UNKNOWN and WARNING do not move a service")                           \
    X(9, RESTART_FIRST, "restart-first",                                                           \
      "a member that is down on a reachable node is restarted first, within its limits")           \
    X(10, MOVE_BUDGET, "move-budget", "the number of automatic moves in a period is limited")      \
    X(11, HOLD_DOWN, "hold-down", "a service that fails after each move waits longer each time")   \
    X(12, MOVE, "move",                                                                            \
      "when the active member stays down, the service moves to the best fit member")               \
    X(13, FAILBACK, "failback",                                                                    \
      "with automatic failback, the service returns to a preferred member that stays healthy")     \
    X(14, FAILBACK_MANUAL, "failback-manual",                                                      \
      "with manual failback, the service stays although a preferred member is fit")                \
    X(15, REGRANT, "regrant",                                                                      \
      "an address that is missing on its holder is added again, within limits")                    \
    X(16, STOP_FAILED, "stop-failed",                                                              \
      "a service that did not confirm its stop may still run: it is not started elsewhere")        \
    X(17, OPERATOR, "operator", "an operator requested it")                                        \
    X(18, WAITING, "waiting", "waiting for the first results of all members")                      \
    X(19, OUT_OF_REACH, "out-of-reach",                                                            \
      "the node has lost power, its network or SSH: the service leaves when its leases expire")    \
    X(20, NOT_GATHERED, "not-gathered",                                                            \
      "a new leader acts once most controllers have reported or are known to be down")             \
    X(21, MANY_AT_ONCE, "many-at-once",                                                            \
      "when most nodes fail at once, the leader checks again before it acts")                      \
    X(22, FROZEN, "frozen",                                                                        \
      "a file 'freeze' on a controller or node stops all automatic actions there")                 \
    X(23, FENCE, "fence",                                                                          \
      "a node on which a service may still run is switched off before it is started elsewhere")    \
    X(24, SPREAD, "spread",                                                                        \
      "the addresses of an active/active service are spread over its fit members")                 \
    X(25, REBALANCE, "rebalance",                                                                  \
      "a member that is fit again gets its share, one address at a time, after a hold-down")       \
    X(26, TOGETHER, "together",                                                                    \
      "services that belong together are active on the same node and move together")               \
    X(27, ORDERED, "ordered",                                                                      \
      "a service is started after those it requires, and stopped before them")                     \
    X(28, OBSERVE, "observe", "in mode observe, Ephor reports what it would do but does not act")  \
    X(29, NODE_BUDGET, "node-budget",                                                              \
      "the number of nodes that services may leave in a period is limited")                        \
    X(30, HOOK, "hook", "a hook before the move may refuse it")                                    \
    X(31, HIDDEN, "unreachable-is-not-down",                                                       \
      "a node behind parents that are down may be healthy: it is not switched off")                \
    X(32, DENIED, "address-denied",                                                                \
      "a service leaves a node that cannot acquire its address, if another one can")               \
    X(33, BUSY, "busy",                                                                            \
      "the number of commands and of planned moves that run at once is limited")             \
    X(34, NEWEST_DATA, "newest-data",                                                              \
      "the member with the newest data is promoted, and only if the loss is acceptable")           \
    X(35, SITE_WAIT, "site-wait",                                                                  \
      "a service prefers its site, and leaves it only after it has failed there for a while")      \
    X(36, SITE_BUDGET, "site-budget", "the number of automatic moves between sites is limited")    \
    X(37, SITE_RETURN, "site-return",                                                              \
      "when an operator ends the drain of a site, the services that have left it return") \
    X(38, BETTER_MEMBER, "better-member",                                                          \
      "a member that fails a part of its requests is left for one that is clearly better")         \
    X(39, STALE, "stale-result",                                                                   \
      "a failure whose cause may have ended is checked again before any action")                   \
    X(40, ALIKE, "failing-alike",                                                                  \
      "of members that fail alike one is restarted, and the others only if that helps")            \
    X(41, DEPENDENCY, "dependency-down",                                                           \
      "a member is not restarted while a service that it needs is down")                           \
    X(42, ADDRESS_CHECK, "address-check",                                                          \
      "a service that fails only through its address moves once")                                  \
    X(43, LAST_RESORT, "last-resort",                                                              \
      "a service without data that has lost its node may move to a member in an unknown state")    \
    X(44, LAPSES, "lease-lapses",                                                                  \
      "a service that repeatedly leaves working members gets longer leases")                       \
    X(45, UNPROVEN, "unproven-check",                                                              \
      "a new or changed check causes no action until it has passed once")                          \
    X(46, STALE_HISTORY, "stale-history",                                                          \
      "a service with data is left alone while the other controller may have moved it")            \
    X(47, TWO_HISTORIES, "two-histories",                                                          \
      "if two copies of its data may have been written to, a person chooses one")                    \
    X(48, PROBE_FIRST, "probe-first",                                                              \
      "nothing is started or promoted while another member may be active")                         \
    X(49, IN_PLACE, "in-place", "a service that already runs on one member is adopted there")    \
    X(50, CUTOVER, "cut-over",                                                                     \
      "a service stays in place while it passes between Ephor and another program")                \
    X(51, DETACH, "detach",                                                                        \
      "a synchronous primary that cannot be stopped is replaced once it has lost its standbys")    \
    X(52, ROLE_LEASE, "role-lease",                                                                \
      "a node stops a service when the lease of its role ends, and it is then started anew") \
    X(53, PROVIDER, "provider", \
      "a planned move waits while a provider fails, and is undone if clients cannot follow it") \
    X(54, UNANNOUNCED, "unannounced", \
      "a service leaves a node that has no carrier for its address, or does not announce it by BGP") \
    X(55, STOPPED, "stopped", \
      "a service that an operator has stopped stays so, with all that needs it, until a start") \
    X(56, REDEFINED, "redefined", \
      "an instance whose definition has changed is stopped with the old one and started again") \
    X(57, DRAIN_UNDONE, "drain-undone", \
      "a drained service that can be started nowhere else returns to its node") \
    X(58, PATIENCE, "patience", \
      "a replicated server gets time to recover, unless it has certainly ended")
#define EVENT_LIST(X)                                                                              \
    X(POLICY, "policy")                                                                            \
    X(LEADER, "leader")                                                                            \
    X(CHECK, "check")                                                                              \
    X(MEMBER, "member")                                                                            \
    X(NODE, "node")                                                                                \
    X(REACH, "reach")                                                                              \
    X(DECISION, "decision")                                                                        \
    X(HOLD, "hold")                                                                                \
    X(ORDER, "order")                                                                              \
    X(OUTCOME, "outcome")                                                                          \
    X(VIP, "vip")                                                                                  \
    X(SERVICE, "service")                                                                          \
    X(OPERATOR, "operator")                                                                        \
    X(SIGHT, "sight")                                                                              \
    X(CALM, "calm")                                                                                \
    X(PROFILE, "profile")                                                                          \
    X(CONTROLLER, "controller")                                                                    \
    X(REFUSED, "refused")                                                                          \
    X(FREEZE, "freeze")                                                                            \
    X(FENCE, "fence")                                                                              \
    X(DIAGNOSIS, "diagnosis")                                                                      \
    X(READY, "ready")                                                                              \
    X(ROLL, "roll")                                                                                \
    X(NOTICE, "notice") \
    X(DISCOVERY, "discovery") \
    X(INCIDENT, "incident")
/* clang-format on */

enum phase {
#define WORD(name, ...) PHASE_##name,
    PHASE_LIST(WORD)
#undef WORD
        PHASE_COUNT
};
enum fence {
#define WORD(name, ...) FENCE_##name,
    FENCE_LIST(WORD)
#undef WORD
        FENCE_COUNT
};
enum step {
#define WORD(name, ...) STEP_##name,
    STEP_LIST(WORD)
#undef WORD
};
enum vip_phase {
#define WORD(name, ...) VIP_##name,
    VIP_PHASE_LIST(WORD)
#undef WORD
};
enum order_kind {
#define WORD(name, ...) ORDER_##name,
    ORDER_KIND_LIST(WORD)
#undef WORD
        ORDER_KIND_COUNT
};
enum order_result {
#define WORD(name, ...) RESULT_##name,
    RESULT_LIST(WORD)
#undef WORD
};
enum rule {
#define WORD(number, name, ...) RULE_##name = number,
    RULE_LIST(WORD)
#undef WORD
        RULE_COUNT
};
enum event {
#define WORD(name, ...) EVENT_##name,
    EVENT_LIST(WORD)
#undef WORD
};
enum cause {
#define WORD(name, ...) CAUSE_##name,
    CAUSE_LIST(WORD)
#undef WORD
        CAUSE_COUNT
};
/* The check has had its result in time, and finds fault with it. */
static inline bool cause_is_answer(enum cause cause)
{
    return cause == CAUSE_WRONG || cause == CAUSE_REPORTED;
}
enum diagnosis_kind {
#define WORD(name, ...) DIAGNOSIS_##name,
    DIAGNOSIS_LIST(WORD)
#undef WORD
        DIAGNOSIS_COUNT
};
/* What has crossed a threshold. The numbers are in the log. */
enum resource {
    RESOURCE_UNSTATED, /* by a plugin, a passive result or an earlier release */
    RESOURCE_NONE,
    RESOURCE_DISK,
    RESOURCE_MEMORY,
    RESOURCE_LOAD,
    RESOURCE_PROCESSES,
    RESOURCE_FILE,
    RESOURCE_TREND, /* another value that is forecast to cross one */
    RESOURCE_MOUNT,
    RESOURCE_UNIT,
    RESOURCE_CLOCK,
    RESOURCE_RAID,
    RESOURCE_OOM,
    RESOURCE_COUNT
};
enum severity { SEVERITY_ERROR, SEVERITY_WARNING, SEVERITY_INFO };

const char *state_name(enum state state);
/* The order, from the worst, is CRITICAL, UNKNOWN, WARNING, OK. */
bool state_is_worse(enum state a, enum state b);
const char *phase_name(enum phase phase);
const char *phase_help(enum phase phase);
const char *step_name(enum step step);
const char *step_help(enum step step);
const char *fence_name(enum fence fence);
const char *fence_help(enum fence fence);
const char *vip_phase_name(enum vip_phase phase);
const char *vip_phase_help(enum vip_phase phase);
const char *order_kind_name(enum order_kind kind);
const char *result_name(enum order_result result);
const char *rule_name(enum rule rule);
const char *rule_help(enum rule rule);
const char *event_name(enum event event);
const char *cause_name(enum cause cause);
const char *cause_label(enum cause cause);
const char *cause_help(enum cause cause);
const char *diagnosis_name(enum diagnosis_kind kind);
const char *diagnosis_label(enum diagnosis_kind kind);
const char *diagnosis_help(enum diagnosis_kind kind);
const char *severity_name(enum severity severity);

/* These return the label for a name in an answer of the API, or the name if it is unknown. */
const char *cause_label_of(const char *name);
const char *diagnosis_label_of(const char *name);

#endif
