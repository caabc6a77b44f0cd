/* An address that is missing because the leader cannot log in looks like a network problem. */
#ifndef DIAGNOSIS_LOCKOUT_H
#define DIAGNOSIS_LOCKOUT_H

#include "orchestrator/diagnosis/diagnose_text.h"

/* The check of the concern gets no answer. If a failed login explains that, this replaces kind and
 * evidence, and points the concern at that node and the leader. */
void lockout_diagnose(const struct core *core, struct concern *concern,
                      struct diagnosis *diagnosis);

#endif
