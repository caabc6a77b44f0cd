/* vantage = "auto": which checks may be distributed (core/verdicts/distribution.h), and why others
 * not. */
#ifndef CONFIG_BUILDER_PLACEMENT_H
#define CONFIG_BUILDER_PLACEMENT_H

#include "orchestrator/proto/ephor.pb-c.h"

/* Decides for each check of the finished policy that has a placement other than FIXED. */
void conf_build_placement(Ephor__Policy *policy);

#endif
