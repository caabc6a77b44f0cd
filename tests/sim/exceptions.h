/* The exceptions to the invariants. A judge may let a violation pass only under one of these rows,
 * each of which quotes the sentence of SECURITY.md that allows it. Every run prints how often each
 * has applied, so that none can hide a common fault. */
#ifndef TESTS_SIM_EXCEPTIONS_H
#define TESTS_SIM_EXCEPTIONS_H

#include <stdbool.h>
#include <stdint.h>

/* clang-format off */
/* X(NAME, "word", "INVARIANT", "sentence") */
#define EXCEPTION_LIST(X)                                                                          \
    X(PAUSED_HOLDER, "paused-holder", "ONE-HOLDER",                                                \
      "A paused node resumes with the rest of its lease, until the leader's next message ends "    \
      "it within a round trip, and the new holder announces the address again.")                   \
    X(PAIR_APART, "pair-apart", "ONE-HOLDER",                                                      \
      "If an assumption in the table fails, both nodes may answer until the controllers reach "    \
      "each other.")                                                                               \
    X(PAIR_PRIMARIES, "pair-primaries", "ONE-PRIMARY",                                             \
      "The controller next to the old primary then goes on extending its lease, so there can be "  \
      "two primaries until they meet again and a person chooses one.")                             \
    X(PAUSED_PRIMARY, "paused-primary", "ONE-PRIMARY",                                             \
      "A lease has the assumptions of a VIP lease, so a paused primary may serve for the rest "    \
      "of its lease when it resumes.")                                                             \
    X(CLOSED_PORTS, "closed-ports", "ONE-PRIMARY",                                                 \
      "Without a watchdog, an old member whose stop fails or is late goes on running behind its "  \
      "closed ports.")                                                                             \
    X(DETACHED, "detached", "ONE-PRIMARY",                                                         \
      "Detaching leaves the old primary running until Ephor reaches its node again.")              \
    X(SELF_STARTED, "self-started", "ONE-PRIMARY",                                                 \
      "An instance that a node starts by itself runs next to the active one until Ephor has "      \
      "found and stopped it.")                                                                     \
    X(ASYNCHRONOUS, "asynchronous", "DATA-FIRST",                                                  \
      "With asynchronous replication, a failover can lose `max_lag`, and the writes after the "    \
      "last reading of the primary.")                                                              \
    X(UNNOTICED, "unnoticed", "ORDERED",                                                           \
      "Until its checks have noticed a failure, Ephor acts as if the service still worked.")       \
    X(UNEXTENDED, "unextended", "NEVER-WORSE",                                                     \
      "The leader keeps extending it; otherwise the node's kernel ends it.")                       \
    X(CUT_OFF, "cut-off", "NEVER-WORSE",                                                           \
      "A node that the controllers cannot reach counts as failed, even if clients still reach "    \
      "it.")                                                                                       \
    X(UNSEEN, "unseen", "TRUTHFUL",                                                                \
      "The status shows what the checks get from the controllers, which can differ from what "     \
      "clients get.")                                                                              \
    X(LEADERLESS_REPAIR, "leaderless-repair", "JOURNALED",                                         \
      "Without a leader, a controller also repairs services on the node where they are.")          \
    X(TIE_BREAKER, "tie-breaker", "JOURNALED",                                                     \
      "A tie-breaker, the gateway or fence devices, decides which one may.")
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
