/* The JSON of "config diff" also describes what a change does to the expanded policy. */
#ifndef CTL_CONFIG_CHANGE_DETAILS_H
#define CTL_CONFIG_CHANGE_DETAILS_H

#include "orchestrator/machine/policy/policy_diff.h"

#include <jansson.h>

json_t *change_to_json(const struct policy_change *change);

/* Completes an array of the changes between the sources with `example` and `count`, with values
 * that the source omits, and with the whole lists to which selectors add. */
void changes_add_details(json_t *changes, const Ephor__Policy *old, const Ephor__Policy *fresh);

#endif
