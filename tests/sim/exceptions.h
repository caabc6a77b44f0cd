/* The exceptions to the invariants. A judge may let a violation pass only under one of these rows,
 * each of which quotes the sentence of SECURITY.md that allows it. Every run prints how often each
 * has applied, so that none can hide a common fault. */
#ifndef TESTS_SIM_EXCEPTIONS_H
#define TESTS_SIM_EXCEPTIONS_H

#include <stdbool.h>
#include <stdint.h>

/* clang-format off */
/* X(NAME, "word", "INVARIANTS", "sentence") */
#define EXCEPTION_LIST(X)                                                                          \
    X(PAUSED_HOLDER, "paused-holder", "ONE-HOLDER",                                                \
      "A paused node resumes with the rest of its lease, until the leader's next message ends "    \
      "it within a round trip, and the new holder announces the address again.")                   \
    X(PAIR_APART, "pair-apart", "ONE-HOLDER",                                                      \
      "If an assumption of this section fails, both nodes may answer until the controllers "       \
      "reach each other.")                                                                         \
    X(UNATTENDED, "unattended", "ONE-HOLDER", \
      "If the controller of one of two holders has stopped, hangs, cannot log in to it or has "    \
      "lost its disk, its address ends when the two meet or its lease ends.")                      \
    X(HUNG_PROBE, "hung-probe", "ONE-HOLDER", \
      "Without beacons, a machine that hangs between its probe and the acquisition can add an " \
      "address that the other one has taken meanwhile.") \
    X(NO_CARRIER, "no-carrier", "ONE-HOLDER", \
      "A holder without a carrier answers no probe, so after both have gone on alone, both may " \
      "have the address when its carrier returns.") \
    X(PAIR_PRIMARIES, "pair-primaries", "ONE-PRIMARY",                                             \
      "The controller next to the old primary then goes on extending its lease, so there can be "  \
      "two primaries until they meet again and a person chooses one.")                             \
    X(TWO_COPIES, "two-copies", "ONE-PRIMARY, DATA-FIRST",                                         \
      "After `--accept-loss`, or a boot that the table excludes, each machine can serve a copy "   \
      "that lacks writes of the other one.")                                                       \
    X(PAUSED_PRIMARY, "paused-primary", "ONE-PRIMARY",                                             \
      "A lease has the assumptions of a VIP lease, so a paused primary may serve for the rest "    \
      "of its lease when it resumes.")                                                             \
    X(PAUSED_WRITES, "paused-writes", "DATA-FIRST", \
      "With asynchronous replication, its rejoin discards the writes of that time, like all " \
      "others after its last reading.") \
    X(CLOSED_PORTS, "closed-ports", "ONE-PRIMARY",                                                 \
      "Without a watchdog, an old member whose stop fails or is late goes on running behind its "  \
      "closed ports.")                                                                             \
    X(DETACHED, "detached", "ONE-PRIMARY",                                                         \
      "Detaching leaves the old primary running until Ephor reaches its node again.")              \
    X(SELF_STARTED, "self-started", "ONE-PRIMARY, NEVER-WORSE",                                    \
      "An instance that a node starts by itself runs next to the active one until Ephor has "      \
      "found and stopped it.")                                                                     \
    X(LOST_CLONE, "lost-clone", "ORDERED", \
      "An instance of a clone that cannot be reached holds no repair beneath it, unless it is " \
      "promoted. It holds a planned stop only while its checks pass, and is otherwise restarted " \
      "when its node returns. One whose stop has failed holds no start.") \
    X(DECLARED_STOPPED, "declared-stopped", "ONE-PRIMARY",                                         \
      "A member that a person has wrongly declared stopped runs until Ephor reaches its node "     \
      "again.")                                                                                    \
    X(ASYNCHRONOUS, "asynchronous", "DATA-FIRST",                                                  \
      "With asynchronous replication, a failover can lose `max_lag`, and the writes after the "    \
      "last reading of the primary.")                                                              \
    X(UNSYNCHRONIZED, "unsynchronized", "DATA-FIRST",                                              \
      "If synchronous replication is switched off and no reading shows that, a failover can "      \
      "lose the writes of that time.")                                                             \
    X(ACCEPTED_LOSS, "accepted-loss", "DATA-FIRST, ONE-PRIMARY",                                   \
      "A person who accepts a loss, or chooses between two copies, gives up the writes that the "  \
      "chosen member lacks.")                                                                      \
    X(UNNOTICED, "unnoticed", "ORDERED, NEVER-WORSE",                                              \
      "Until its checks have noticed a failure or a recovery, Ephor acts on their previous "       \
      "results.")                                                                                  \
    X(UNEXTENDED, "unextended", "NEVER-WORSE",                                                     \
      "Without promises between the nodes, even a healthy holder loses its address if no leader "  \
      "reaches it in time, as during a slow change of the leader.")                                \
    X(CUT_OFF, "cut-off", "NEVER-WORSE",                                                           \
      "A node that the controllers cannot reach counts as failed, even if clients still reach "    \
      "it.")                                                                                       \
    X(FUTILE_ATTEMPT, "futile-attempt", "NEVER-WORSE",                                             \
      "Ephor cannot always know whether a restart or a move will help, and may try one in vain, "  \
      "within its budgets.")                                                                       \
    X(UNDONE_MOVE, "undone-move", "NEVER-WORSE",                                                   \
      "If the failure of a provider shows only during a planned move, clients lose the service "   \
      "until Ephor has undone that move.")                                                         \
    X(UNSEEN, "unseen", "TRUTHFUL",                                                                \
      "The status shows what the checks get from the controllers, which can differ from what "     \
      "clients get.")                                                                              \
    X(UNMEASURED_GAP, "unmeasured-gap", "REAL-TIME",                                               \
      "If a new leader cannot measure how long there was none, as after a reboot, a pause or "     \
      "maintenance for a given time ends by the wall clocks.")                                     \
    X(OTHER_STANDBY, "other-standby", "PREDICTED",                                                 \
      "The failure analysis cannot know which standby will have the newest data, so a failover "   \
      "may promote another one than predicted.")                                                   \
    X(READ_ONLY_PRIMARY, "read-only-primary", "QUORUM-ACTS",                                       \
      "A primary that reports the position of a standby counts as failed, by the leader's "        \
      "reading alone.")                                                                            \
    X(STALEMATE, "stalemate", "ACTS-IF-POSSIBLE",                                                  \
      "While the controllers receive only each other's beacons, a service can stay on a failed "   \
      "member.")                                                                                   \
    X(STOP_LEASE, "stop-lease", "ACTS-IF-POSSIBLE", \
      "A holder that is out of reach, and may have the long lease of an orderly stop, is waited " \
      "for until that lease has ended.") \
    X(KEPT_DATABASE, "kept-database", "ACTS-IF-POSSIBLE", \
      "While a sole voter that has stopped or lost its disk still keeps a database, the other " \
      "controller does not take over.") \
    X(SET_ASIDE, "set-aside", "ACTS-IF-POSSIBLE", \
      "While a gateway is set aside, the loss of the active machine needs a person.") \
    X(STRICT_GAP, "strict-gap", "ACTS-IF-POSSIBLE, PATIENT", \
      "With `--strict`, a controller that has lost both the gateway and the other controller " \
      "waits for that controller or for a person.") \
    X(PAIR_KEEPER, "pair-keeper", "LEADER-FRESH",                                                  \
      "Either of two controllers with Raft extends leases while the other one is missing.")        \
    X(LEADERLESS_REPAIR, "leaderless-repair", "JOURNALED, LEADER-FRESH",                           \
      "Without a leader, a controller also repairs services on the node where they are.")          \
    X(TIE_BREAKER, "tie-breaker", "JOURNALED",                                                     \
      "With fence devices, a controller switches the other machine off before it can write that "  \
      "to the journal.")                                                                           \
    X(UNCOMMITTED_RELEASE, "uncommitted-release", "JOURNALED",                                     \
      "A controller without a leader follows the end of its log, so it can release an address "    \
      "before the journal shows why.")                                                             \
    X(REPEATED_COMMAND, "repeated-command", "RESUME",                                              \
      "A command whose outcome was not in the log at a takeover runs a second time.")              \
    X(SEPARATE_BUDGETS, "separate-budgets", "BUDGET",                                              \
      "Two separated controllers that reach the same node each count only their own restarts "     \
      "against `restart_budget`.")
/* clang-format on */

#define WORD(name, ...) EXCEPTION_##name,
enum exception { EXCEPTION_LIST(WORD) EXCEPTION_COUNT };
#undef WORD

struct exception_row {
    const char *word, *invariant, *sentence;
};

extern const struct exception_row exception_rows[EXCEPTION_COUNT];

struct exception_counts {
    uint64_t counts[EXCEPTION_COUNT];
};

/* Counts the exception if it applies, and returns whether it does. Call it only for what would
 * otherwise be a violation. */
static inline bool exception_applies(struct exception_counts *all, enum exception which,
                                     bool applies)
{
    all->counts[which] += applies;
    return applies;
}

void exceptions_add(struct exception_counts *sum, const struct exception_counts *more);
void exceptions_print(const struct exception_counts *all);

#endif
