/* The other nodes, and the datagrams that the holder exchanges with them. */
#ifndef NODE_HOLDER_PEERS_H
#define NODE_HOLDER_PEERS_H

#include "actions/node/holder_await.h"

void holder_forget_peers(struct holder *holder); /* before the words of a line */
bool holder_read_peer(struct holder *holder, char *word);
bool holder_read_partners(const struct holder *holder, struct lease *lease, char *list);
bool holder_read_promised(struct holder *holder, struct lease *lease, const char *number);

struct datagram { /* that is being written */
    const struct holder_peer *to;
    bool is_answer;
    size_t size, head_size;
    char bytes[HOLDER_DATAGRAM_SIZE];
};

void datagram_begin(const struct holder *holder, struct datagram *datagram,
                    const struct holder_peer *to, bool is_answer);
/* Sends the datagram first if it is full. */
void datagram_add(const struct holder *holder, struct datagram *datagram, const char *word);
void datagram_send(const struct holder *holder, struct datagram *datagram);

enum datagram_kind { DATAGRAM_INVALID, DATAGRAM_REQUEST, DATAGRAM_ANSWER };

/* Sets promises.request, also for an answer. */
enum datagram_kind datagram_read(struct holder *holder, char *bytes, size_t size);

#endif
