/* The map "sites", and the settings of nodes and VIPs that refer to it. */
#ifndef CONFIG_GROUPS_SITES_H
#define CONFIG_GROUPS_SITES_H

#include "orchestrator/config/builder/build.h"

/* Gives each node with a site the label "site". Call it after templates and before selectors. */
void conf_label_sites(struct conf_issues *issues, struct conf_doc *doc);

void conf_rules_sites(struct conf_issues *issues, struct conf_doc *doc);
void conf_build_sites(struct conf *conf, Ephor__Policy *policy);

#endif
