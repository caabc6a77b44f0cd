/* What an answer to a check was like: from the observation to the cause that opinions carry. */
#ifndef CHECKS_CAUSE_H
#define CHECKS_CAUSE_H

#include "checks/check_ops.h"
#include "orchestrator/core/words.h"

Ephor__Cause cause_of(const struct observation *observation);
enum resource cause_find_resource(const Ephor__Check *check, const struct observation *o);

#endif
