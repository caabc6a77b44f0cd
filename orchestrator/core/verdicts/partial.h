/* Partial failures: the share of failed results (window.h) on which the vantage points agree. It
 * needs as many of them as a failure does, so the bad link of one is not the target's fault.
 *
 * The verdict of such a check is raised from OK to WARNING, with the figure as its text. It is then
 * shown, notified and acknowledged like any other warning. */
#ifndef CORE_VERDICTS_PARTIAL_H
#define CORE_VERDICTS_PARTIAL_H

#include "orchestrator/core/core.h"

/* Takes the share from a controller's report. */
void partial_take_opinion(struct core *core, struct check *check, struct opinion *opinion,
                          const struct opinion_change *change);

/* Restores the verdict on which the controllers have voted. Returns false if no share is reported
 * or agreed, in which case partial_raise need not follow the next vote. */
bool partial_lower(struct core *core, struct check *check);

/* Finds the share that `needed` vantage points reach, and raises the verdict accordingly. */
void partial_raise(struct core *core, int32_t check, uint32_t needed);

/* Is the share the worst that this check reports for clients? It then comes before any warning. */
bool partial_leads(const struct core *core, const struct check *check);

/* Is this check critical only because of its share? */
bool partial_is_only_urgency(const struct core *core, const struct check *check);

/* Has the last fact given this check a share? */
bool partial_has_begun(const struct core *core, const struct check *check);

/* Returns check_vote as it would be without a share. Checkers compare their results with it. */
enum state partial_plain_vote(const struct core *core, const struct check *check);

/* Writes "fails 31 % of requests" or "loses 30 % of its packets". */
const char *partial_write_share(const struct core *core, const struct check *check,
                                char text[TEXT_SIZE]);

/* Writes the same, followed by the output of a recent failure. */
const char *partial_write_text(const struct core *core, const struct check *check,
                               char text[TEXT_SIZE]);

#endif
