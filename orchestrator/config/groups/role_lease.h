/* services.*.role_lease: its rules, and the VIPs that stand for leased roles in the policy. */
#ifndef CONFIG_GROUPS_ROLE_LEASE_H
#define CONFIG_GROUPS_ROLE_LEASE_H

#include "orchestrator/config/builder/build.h"

void conf_rules_role_leases(struct conf_issues *issues, struct conf_doc *doc);

/* The policy must have its services, and room for one more VIP for each. */
void conf_build_role_leases(struct conf *conf, struct conf_issues *issues, Ephor__Policy *policy);

#endif
