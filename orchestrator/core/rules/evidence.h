/* Rule 39. When something ends that may have caused the failure of a member, its checks run at
 * once, and no action begins until one of them fails again. Passive checks and earlier observers
 * do not repeat a result, so the wait ends after RETURN_MS. */
#ifndef CORE_RULES_EVIDENCE_H
#define CORE_RULES_EVIDENCE_H

#include "orchestrator/core/rules/rule_trace.h"

void evidence_expire(struct core *core, int32_t member);

/* Does that for the members of a node. If it was cut off, runs that began then may still fail. */
void evidence_expire_node(struct core *core, int32_t node, bool was_cut_off);

/* A pause or freeze of the group of this service and of this node has ended; NONE stands for all. A
 * person may just have repaired what has failed meanwhile. */
void evidence_note_resume(struct core *core, int32_t service, int32_t node);

/* Only sets the state, for a core that is still being filled. */
void evidence_mark_stale(struct core *core, struct member *member, bool was_cut_off);

/* A restart has cured this member. Slower controllers may still report results from before it. */
void evidence_note_cure(struct core *core, int32_t member);

/* Call this for each reported opinion, after the verdicts were updated. */
void evidence_note_opinion(struct core *core, const struct opinion_change *change);

/* Has the last fact made the failure of this check stale, or given it back its node? */
bool evidence_is_asked(const struct core *core, const struct check *check);

/* Settles the decision by rule 39 if the failure of this member is stale. */
bool evidence_holds(const struct core *core, int32_t member, struct rule_trace *trace,
                    struct decision *decision);

#endif
