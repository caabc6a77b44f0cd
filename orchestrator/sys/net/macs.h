/* The MACs of machines of which an address is known: they are asked for it on the link in question,
 * and what they answer, then or later, is remembered. */
#ifndef SYS_NET_MACS_H
#define SYS_NET_MACS_H

#include "orchestrator/sys/net/neighbours.h"

struct macs; /* one for a process */

/* loop and neighbours are borrowed. NULL: out of memory. */
struct macs *macs_new(struct loop *loop, struct neighbours *neighbours);
void macs_free(struct macs *macs); /* NULL is fine */

/* Ask the machine at `host` (a name or an address) for its MAC there, unless that was done a moment
 * ago. The answer takes a moment; for a name, the next time. */
void macs_learn(struct macs *macs, const struct segment *segment, const char *host);

/* Is it one of that machine's? */
enum mac_owner { MAC_ITS_OWN, MAC_ANOTHERS, MAC_NOT_KNOWN /* it has never answered there */ };
enum mac_owner macs_owner(const struct macs *macs, const struct segment *segment, const char *host,
                          const uint8_t mac[MAC_SIZE]);

/* A switch may answer broadcasts from its cache, so only an answer to a unicast proves life. These
 * remember the last one of a MAC; 0 means that it has never given one. */
void macs_note_proof(struct macs *macs, const uint8_t mac[MAC_SIZE]);
int64_t macs_proof_ms(const struct macs *macs, const uint8_t mac[MAC_SIZE]);

#endif
