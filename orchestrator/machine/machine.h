/* The state machine over the log: entries in, the core's state and effects out. The quorum process
 * runs it as the authority; the status process runs a second one on the same facts for its views,
 * so that they are explained by the very functions that decided. */
#ifndef MACHINE_MACHINE_H
#define MACHINE_MACHINE_H

#include "orchestrator/base/err.h"
#include "orchestrator/core/core.h"
#include "orchestrator/machine/access/revocations.h"
#include "orchestrator/machine/access/token_lists.h"
#include "orchestrator/machine/announcements.h"
#include "orchestrator/machine/discovery/source_states.h"
#include "orchestrator/machine/former_definitions.h"
#include "orchestrator/machine/history.h"
#include "orchestrator/machine/login_results.h"
#include "orchestrator/machine/notifications.h"
#include "orchestrator/machine/passive_waits.h"
#include "orchestrator/machine/policy/renumbering.h"
#include "orchestrator/machine/problem_records.h"
#include "orchestrator/machine/recent_moves.h"
#include "orchestrator/machine/recheck.h"
#include "orchestrator/machine/registry.h"
#include "orchestrator/machine/roll.h"
#include "orchestrator/machine/spent_tickets.h"
#include "orchestrator/machine/stored_files.h"
#include "orchestrator/machine/timeline.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/proto/shared_bytes.h"

enum { AUTHORS_MAX = 16 };

struct author {  /* of facts that may be sent again */
    uint32_t id; /* 0: a free place */
    uint64_t run;
    uint64_t sequence;    /* of the last one that was applied */
    uint64_t run_before;  /* what still comes of it comes too late */
    uint64_t heard_index; /* of the last entry that was its */
};

enum { ENTRY_LINES_MAX = 8192 }; /* of the journal; a move begins with two */

struct appended { /* So much of the spare room of the core is used. */
    uint32_t nodes, checks;
};

struct machine {
    struct core *core;        /* NULL until the first policy */
    Ephor__Policy *policy;    /* as adopted, but without services, members and checks: the core has
                                 what    is needed of them (or machine_service); NULL until then */
    uint32_t *service_places; /* in shared_policy: policy_service_at */
    struct shared_bytes *shared_policy;  /* all of it */
    struct shared_bytes *written_policy; /* without discovered nodes; NULL: It has no sources. */
    uint32_t written_checks; /* Its checks come first, so discovery does not renumber them. */
    struct source_states sources;
    struct shared_bytes *at_hand; /* while something is taken whose policy was left out, for it came
                                     as a file: that; else NULL */
    ProtobufCBinaryData many,
        source; /* These are parts of `shared_policy`: struct policy_counts. */
    uint64_t policy_index;
    char policy_digest[DIGEST_SIZE];
    struct appended appended;
    uint64_t previous_policy_index;
    struct renumbering previous_checks;
    struct history history;   /* its last one is the active policy */
    struct registry registry; /* who observes */
    struct problem_records problems;
    struct passive_waits passive_waits;
    bool has_renamed; /* It is about the last file that was adopted; not in snapshots. */
    struct notifications notifications; /* who was told of what */
    struct rolling rolling;             /* rolling maintenance */
    uint64_t index, term;               /* of the last entry applied */
    int64_t wall_ms;                    /* when it was proposed; 0: not known */
    struct announcements announcements;
    struct spent_tickets spent_tickets;
    struct revocations revocations;
    struct token_lists token_lists;
    struct stored_files files;
    struct timeline timeline;
    struct moves moves;
    Ephor__DroppedHistories *dropped; /* NULL: There are none. See log_forks.h for these two. */
    uint64_t changed_index;
    struct recheck recheck;
    struct login_results logins;
    struct former_definitions former_definitions;
    struct journal_line *more_lines; /* for the effects of an entry; NULL: none were needed */
    bool plans_itself;               /* It has no leader whose steps it could read from the log. */
    struct author authors[AUTHORS_MAX];
    struct author last; /* of the last entry applied; id 0: none */
};

void machine_init(struct machine *machine);
void machine_close(struct machine *machine);

/* Apply one entry. effects is overwritten. adopted (may be NULL) tells whether a new policy was
 * adopted. Entries that cannot be read change nothing and say so in effects; what its author sent
 * again changes nothing. */
void machine_apply(struct machine *machine, uint64_t index, uint64_t term, const void *bytes,
                   size_t size, struct effects *effects, bool *adopted);

/* The same of one that was unpacked; NULL: it could not be. */
void machine_take(struct machine *machine, uint64_t index, uint64_t term,
                  const Ephor__Fact *message, struct effects *effects, bool *adopted);

/* The policy in force as bytes, borrowed; none while there is none. */
ProtobufCBinaryData machine_policy_bytes(const struct machine *machine);

/* The active policy as it was proposed, without discovered and retired nodes. It is borrowed. */
ProtobufCBinaryData machine_written_policy(const struct machine *machine);

/* The number by which operators know that policy. Unlike policy_index, discovery does not change
 * it. */
static inline uint64_t machine_policy_number(const struct machine *machine)
{
    const struct history *history = &machine->history;
    return history->count == 0 ? machine->policy_index
                               : history->policies[history->count - 1].index;
}

/* The file with the bytes of the active policy, to be sent; -1: there is none. */
int machine_policy_fd(const struct machine *machine);

/* All of it unpacked, for the caller to free. NULL: there is none, or out of memory. */
Ephor__Policy *machine_policy(const struct machine *machine);

/* A service as the policy in force says it, for the caller to free. NULL: out of memory. */
Ephor__Service *machine_service(const struct machine *machine, int32_t service);

/* Returns the service with the commands for this order, for the caller to free. NULL: out of
 * memory. */
Ephor__Service *machine_service_for(const struct machine *machine, const struct order *order);

/* Judges a policy as if its entry were applied now; `refusal` has LINE_SIZE bytes. If `patch` is
 * not NULL and the rules allow it, it receives the short form for the log, which the caller frees.
 */
bool machine_may_adopt(const struct machine *machine, const Ephor__PolicyAdopted *adopted,
                       Ephor__PolicyPatch **patch, char *refusal);

/* Opinions about the previous policy still count, and so do older ones about configured checks if
 * only discovery has changed the policy since. */
bool machine_is_previous_policy(const struct machine *machine, uint64_t policy_index);

/* Returns the current number of a check of that policy, or UINT32_MAX if it is gone or unknown. */
uint32_t machine_renumber_check(const struct machine *machine, uint64_t policy_index,
                                uint32_t check);

/* Does a result that a checker stored under that policy belong to the check with this number? */
bool machine_is_same_check(const struct machine *machine, uint64_t policy_index, uint32_t check);

/* The snapshot as bytes of an Ephor__Snapshot, malloc'ed (taken by the caller). NULL: no state yet
 * or out of memory. */
uint8_t *machine_snapshot(const struct machine *machine, size_t *size);

/* The same without the policy. */
uint8_t *machine_state(const struct machine *machine, size_t *size);

/* Become what a snapshot says. */
int machine_restore(struct machine *machine, uint64_t index, uint64_t term, const void *bytes,
                    size_t size, struct errbuf *e);

/* The same of one that was unpacked; NULL: it could not be. */
int machine_become(struct machine *machine, uint64_t index, uint64_t term,
                   const Ephor__Snapshot *snapshot, struct errbuf *e);

#endif
