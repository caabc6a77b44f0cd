/* An outage is a time without a leader, or in which an address has no holder that the leader
 * reaches. Clients may then be waiting for the network, so its return must not be left to the
 * back-offs of links, logins and the kernel. The checker watches the hosts that could end the
 * outage. Nothing is sent at other times, and no decision depends on the answers. */
#ifndef QUORUM_OUTAGE_WATCH_H
#define QUORUM_OUTAGE_WATCH_H

#include "orchestrator/proto/ephor.pb-c.h"

struct quorum;

void outage_watch_work(struct quorum *q); /* at each beat */
void outage_watch_on_returned(struct quorum *q, Ephor__Hosts *returned);
void outage_watch_on_beacon(struct quorum *q); /* the first one after a silence */

#endif
