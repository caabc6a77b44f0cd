/* A TCP server for questions of one line, each with an answer of one line on a connection of its
 * own. Strangers may send anything, slowly, or nothing at all. */
#ifndef SYS_NET_LINE_SERVER_H
#define SYS_NET_LINE_SERVER_H

#include "orchestrator/sys/loop/loop.h"

enum {
    LINE_SERVER_LINE_SIZE = 160,
    LINE_SERVER_ANSWER_SIZE = 256,
    LINE_SERVER_CLIENTS_MAX = 64, /* at once; the oldest has to go for one more */
    LINE_SERVER_LIMIT_MS = 5000,  /* for the whole question */
    LINE_SERVER_ADDRESS_SIZE = 46
};

struct line_server;

/* line is without its end. Write the answer without one; "": close without a word. */
typedef void line_server_cb(void *data, const char *address, const char *line,
                            char answer[LINE_SERVER_ANSWER_SIZE]);

/* fd listens, does not block, and is taken. NULL: out of memory, and fd is closed. */
struct line_server *line_server_new(struct loop *loop, int fd, line_server_cb *cb, void *data);
void line_server_free(struct line_server *server); /* NULL is fine */

#endif
