/* TCP ports that follow a lease; ports.sh has the reasons. */
#ifndef NODE_HOLDER_PORTS_H
#define NODE_HOLDER_PORTS_H

#include "actions/node/holder_await.h"
#include "orchestrator/base/ip_network.h"
#include "orchestrator/core/addresses/port_limits.h"

struct port_group { /* These ports follow the lease of one address. */
    struct node_address address;
    char word[HOLDER_WORD_SIZE];
    uint16_t probe, target; /* Both are 0 without a probe port. */
    uint8_t port_count, network_count;
    uint16_t ports[1 + GUARDED_PORTS_MAX]; /* A probe port is the first one. */
    struct ip_network networks[EXEMPT_NETWORKS_MAX];
    uint16_t forbidden; /* The gate does not allow this port, so the group is ignored; or 0. */
    bool is_open;       /* NEED_PORTS has to fail if these ports have expired since. */
    int64_t open_ms;    /* NEED_PORTS opens them for so long, or closes them with 0. */
};

struct holder_ports {
    int32_t count;
    bool has_rules;   /* Otherwise NEED_PORTS installs them, or removes them if count is 0. */
    bool has_failed;  /* Nothing is tried until the next line "ports". */
    bool may_be_open; /* This session has opened ports, and has not closed them since. */
    int tries;
    int64_t slow_ms;
    holder_stage *then;
    struct port_group groups[PORT_GROUPS_MAX];
};

#define FOR_EACH_PORT_GROUP(ports, group)                                                      \
    for (struct port_group *group = (ports)->groups; group < (ports)->groups + (ports)->count; \
         group++)

/* Reads the words of the line "ports". They take effect with the next "hold". */
void holder_read_ports(struct holder *holder, char *rest);

/* Opens the ports of the guarded leases that the node holds, and closes all others. */
enum holder_need holder_adjust_ports(struct holder *holder, holder_stage *then);

#endif
