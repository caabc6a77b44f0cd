/* The sites of a policy. */
#ifndef MACHINE_POLICY_POLICY_SITES_H
#define MACHINE_POLICY_POLICY_SITES_H

#include "orchestrator/core/core.h"
#include "orchestrator/machine/policy/policy_walk.h"

int policy_sites_validate(const Ephor__Policy *policy, struct errbuf *e);
void policy_sites_fill(const Ephor__Policy *policy, struct sites *sites);

/* May this node hold the address? */
bool policy_sites_allow_vip(const Ephor__Vip *vip, const Ephor__Node *node);

#endif
