/* Which address of a host to connect to. A name may have several, in both families, and not each
 * one has a server behind it: of these, the first one that accepts TCP connections (RFC 8305). */
#ifndef SYS_NET_ADDRESS_SEARCH_H
#define SYS_NET_ADDRESS_SEARCH_H

#include "orchestrator/sys/loop/loop.h"

#include <stdbool.h>
#include <stdint.h>

struct address_search;

/* TCP waits until one accepts, and pings until one answers; if all refuse, it is the one whose
 * refusal says most. Of UDP, which has no answer before there is a question, it is the first one:
 * see address_search_next. */
enum address_search_for { ADDRESS_FOR_TCP, ADDRESS_FOR_UDP, ADDRESS_FOR_PING };

/* The callback is that of loop_resolve, with ERR_AGAIN if too many names wait for the resolver.
 * Once, never from inside this call, and not after address_search_free. NULL: out of memory. */
struct address_search *address_search_start(struct loop *loop, const char *host, uint16_t port,
                                            enum address_search_for use, resolve_cb *cb,
                                            void *data);

/* The addresses are known, and one of them is being looked for. */
bool address_search_is_resolved(const struct address_search *search);

/* For UDP: the address after the one before, in turn. False: there is one only. */
bool address_search_next(struct address_search *search, const struct sockaddr **address,
                         socklen_t *size);

void address_search_free(
    struct address_search *search); /* also inside the callback; NULL is fine */

#endif
