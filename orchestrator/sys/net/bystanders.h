/* Does this machine's port lead to its network at all? A port in the wrong VLAN keeps its carrier,
 * so a silent machine can only be blamed while some other one is heard. Takes CAP_NET_RAW. */
#ifndef SYS_NET_BYSTANDERS_H
#define SYS_NET_BYSTANDERS_H

#include "orchestrator/sys/net/neighbours.h"

struct bystanders; /* one for a process */

/* loop and neighbours are borrowed. NULL: out of memory. */
struct bystanders *bystanders_new(struct loop *loop, struct neighbours *neighbours);
void bystanders_free(struct bystanders *bystanders); /* NULL is fine */

/* Listens on this link for a while, and asks a few machines that the kernel knows there. However
 * many addresses are silent, there is one socket for each link, and few questions. */
void bystanders_ask(struct bystanders *bystanders, const struct segment *segment,
                    const struct ip_address *silent);

enum link_hearing { /* in the last seconds */
                    LINK_IS_SILENT,
                    LINK_IS_HEARD, /* A known machine, or one with an address of this link, has sent
                                      a packet. */
                    LINK_IS_FILTERED, /* An answer has arrived, and this machine's firewall has
                                         dropped it. */
};
enum link_hearing bystanders_judge(struct bystanders *bystanders, const struct segment *segment,
                                   const struct ip_address *silent);

#endif
