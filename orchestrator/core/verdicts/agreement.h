/* What the controllers and observers of a check agree on. It is CRITICAL if as many of those that
 * can see the target say so as `agree` asks for, else what a majority says, and else UNKNOWN.
 *
 * With `confirm`, the newest results of all together stand for the `fall` or `rise` results of one.
 * A failure that may be a blip is the exception: it has to last for each of them. */
#ifndef CORE_VERDICTS_AGREEMENT_H
#define CORE_VERDICTS_AGREEMENT_H

#include "orchestrator/core/core.h"

enum state agreement_judge(const struct core *core, int32_t check, bool *is_known, bool *is_urgent);

/* Returns how many of them have to say that the target is down. */
uint32_t agreement_needed(const struct core *core, int32_t check);

#endif
