/* When did a problem begin? A verdict passes through UNKNOWN whenever all controllers restart, and
 * rules need the time of each such change. For people and their acknowledgements it is still the
 * same problem, so its beginning is kept until another state is known. */
#ifndef CORE_VERDICTS_ONSET_H
#define CORE_VERDICTS_ONSET_H

#include "orchestrator/core/core.h"

/* Call these before the verdict changes to `next`. */
void onset_note_node(const struct core *core, struct node *node, enum state next);
void onset_note_member(struct core *core, struct member *member, enum state next);
void onset_note_service(struct core *core, struct service *service, enum state next);

/* Call this one after the verdict has changed, but before its time does. */
void onset_note_check(struct core *core, struct check *check, enum state before, bool was_urgent);

/* A check has got another id, and has no result yet. What is critical keeps its beginning. */
void onset_follow_rename(struct core *next, struct check *check, const struct core *old,
                         const struct check *former);

/* These return the core time since which the object has been in its state. */
int64_t onset_of_node(const struct node *node);
int64_t onset_of_member(const struct core *core, const struct member *member);
int64_t onset_of_service(const struct core *core, const struct service *service);
int64_t onset_of_check(const struct core *core, const struct check *check);

#endif
