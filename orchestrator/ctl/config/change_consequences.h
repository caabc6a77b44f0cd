#ifndef CTL_CONFIG_CHANGE_CONSEQUENCES_H
#define CTL_CONFIG_CHANGE_CONSEQUENCES_H

#include "orchestrator/ctl/ctl.h"

/* Returns which services a policy would restart, stop or leave running, and prints that unless JSON
 * is wanted. Returns JSON's null if it cannot be found out. */
json_t *report_consequences(const struct ctl *ctl, const Ephor__Policy *active,
                            const ProtobufCBinaryData *policy);

/* Prints the checks that may act on an existing service, and did not before. */
void report_new_powers(const Ephor__Policy *active, const Ephor__Policy *fresh);

#endif
