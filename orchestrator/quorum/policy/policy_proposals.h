/* Policies that are offered to the log, one at a time: that of this controller's file, and earlier
 * ones that an operator restores. Each is validated here and by the leader before it is proposed,
 * and names the policy that it replaces, so that it cannot replace another one. */
#ifndef QUORUM_POLICY_POLICY_PROPOSALS_H
#define QUORUM_POLICY_POLICY_PROPOSALS_H

#include "orchestrator/core/limits.h"
#include "orchestrator/machine/history.h"
#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/proto/shared_bytes.h"

#include <stdbool.h>
#include <stdint.h>

struct quorum;

struct unmarked_file { /* An earlier release has applied it, without marking its written budgets. */
    struct shared_bytes *policy; /* NULL: There is none. */
    char digest[DIGEST_SIZE], applied_digest[DIGEST_SIZE];
};

struct policy_proposals {
    struct unmarked_file unmarked;
    Ephor__PolicyOffer *waiting;   /* the file's: for leadership, or for the one on its way */
    struct shared_bytes *policy;   /* its */
    struct shared_bytes *proposed; /* the newest that was proposed; NULL: none is on its way */
    Ephor__PolicyAdopted *tested;  /* waits for its login tests; NULL: none does */
    bool is_trial;                 /* of that one */
    bool is_under_way;
    bool is_kept;               /* what waits is under way, and is proposed again if that fails */
    bool is_rollback;           /* the one on its way is not the file's */
    uint64_t sequence;          /* of who waits for it */
    char refusal[LINE_SIZE];    /* the leader's */
    uint32_t shortest_lease_ms; /* by this controller's engine and timing */
};

/* What the supervisor read, with its policy in a file (fd, taken) or, with fd < 0, in the message;
 * and what an operator wants back. Both are told PolicyReply. */
void policy_proposals_read(struct quorum *quorum, const Ephor__PolicyOffer *offer, int fd);
void policy_proposals_roll_back(struct quorum *quorum, const Ephor__PolicyRollback *wanted);

/* Somebody leads, or another policy is in force: propose what waits. */
void policy_proposals_propose(struct quorum *quorum);

/* Call this after each entry. The leader completes the active policy by itself: it marks the
 * budgets that its file sets, and drops retired nodes (machine/retired_nodes.h). */
void policy_proposals_work(struct quorum *quorum);

/* The leader did not propose what was forwarded. */
void policy_proposals_on_refused(struct quorum *quorum, uint32_t from,
                                 const Ephor__ForwardRefused *refused);

/* Another controller asks about this one's file, or answers: see file_survey.h. */
void policy_proposals_on_file_digest(struct quorum *quorum, uint32_t from,
                                     const Ephor__FileDigest *talk);

/* A policy that the log says, to be dropped: the file that the supervisor has, if it is that one.
 */
struct shared_bytes *policy_proposals_share(const struct quorum *quorum,
                                            const ProtobufCBinaryData *policy);

void policy_proposals_close(struct quorum *quorum);

#endif
