/* Announces addresses, and probes whether another machine has them. */
#ifndef NODE_HOLDER_PACKETS_H
#define NODE_HOLDER_PACKETS_H

#include "actions/node/holder_await.h"

/* Sets lease.packet to those of these kinds that may be sent at once. The others follow. */
void holder_announce_acquired(struct holder *holder, struct lease *lease, enum packet kinds);
void holder_request_announcement(const struct holder *holder, struct lease *lease);
void holder_begin_probe(struct lease *lease, int64_t at_ms);
bool holder_probe_has_ended(const struct holder *holder, struct lease *lease);
int64_t holder_next_packet_ms(const struct holder *holder);
enum holder_need holder_send_packets(struct holder *holder);

#endif
