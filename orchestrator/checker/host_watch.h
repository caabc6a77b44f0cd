/* Notices when silent hosts answer again, for quorum/outage_watch.h. A host on a link of this
 * machine is asked by ARP or NDP, and any other one is pinged. The answer of a neighbour also
 * completes its entry in the kernel, which asks only once a second. */
#ifndef CHECKER_HOST_WATCH_H
#define CHECKER_HOST_WATCH_H

#include "orchestrator/proto/ephor.pb-c.h"
#include "orchestrator/sys/net/neighbours.h"

struct host_watch;

typedef void host_watch_cb(void *data, Ephor__Hosts *returned);

/* Returns NULL if memory runs out. */
struct host_watch *host_watch_new(struct loop *loop, struct neighbours *neighbours,
                                  host_watch_cb *cb, void *data);
void host_watch_free(struct host_watch *watch); /* NULL is fine */

/* Watches these hosts and no others. A host is silent if it has not answered by the next call.
 * Switches limit the rate of ARP, so the silent hosts take turns, one for each call. */
void host_watch_ask(struct host_watch *watch, const Ephor__Hosts *hosts);

#endif
