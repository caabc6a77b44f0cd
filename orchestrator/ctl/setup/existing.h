/* Compares the options of a repeated ephorctl setup with the configuration that exists. */
#ifndef CTL_SETUP_EXISTING_H
#define CTL_SETUP_EXISTING_H

#include "orchestrator/ctl/setup/plan.h"

/* Prints each option that the file does not follow, and returns false if there is any. What was
 * added to the file later is no difference. */
bool existing_follows_options(const struct ctl *ctl);

#endif
