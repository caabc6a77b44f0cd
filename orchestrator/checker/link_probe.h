/* The questions of the gateway tie-breaker (quorum/pair/gateway_rule.h): do the gateway, the other
 * controller and the VIPs answer ARP or NDP? The checker asks, because that takes CAP_NET_RAW. */
#ifndef CHECKER_LINK_PROBE_H
#define CHECKER_LINK_PROBE_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/net/neighbours.h"

struct link_probe;

typedef void link_probe_cb(void *data, Ephor__LinkProbed *result);

/* loop and neighbours are borrowed. NULL: out of memory. */
struct link_probe *link_probe_new(struct loop *loop, struct neighbours *neighbours,
                                  link_probe_cb *cb, void *data);
void link_probe_free(struct link_probe *probe); /* NULL is fine */

/* The callback runs after request->wait_ms. A request during that time is ignored. After a request
 * with a beacon, it also runs for each beacon of that cluster. */
void link_probe_start(struct link_probe *probe, const Ephor__LinkProbe *request);

#endif
