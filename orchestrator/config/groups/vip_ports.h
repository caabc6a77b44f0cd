/* vips.*.ports: its rules, and its part of the policy. */
#ifndef CONFIG_GROUPS_VIP_PORTS_H
#define CONFIG_GROUPS_VIP_PORTS_H

#include "orchestrator/config/builder/build.h"

/* Returns 0 for NULL. */
uint32_t conf_port_number(const struct conf_value *port);

/* Returns false after it has reported that Ephor logs in to the node on this port. */
bool conf_rules_spare_ssh(struct conf_issues *issues, struct conf_doc *doc, struct conf_value *port,
                          const struct conf_value *node);

void conf_rules_vip_ports(struct conf_issues *issues, struct conf_doc *doc);

/* Returns NULL if the VIP has no ports. */
Ephor__VipPorts *conf_build_vip_ports(struct conf *conf, const struct conf_value *vip);

#endif
