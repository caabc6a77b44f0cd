/* How an http check asks: the request for its settings, and the other ways that it tries if a
 * server or a proxy rejects the first one. */
#ifndef CHECKS_HTTP_ASK_H
#define CHECKS_HTTP_ASK_H

#include "checks/check_ops.h"
#include "orchestrator/base/dns_name.h"
#include "orchestrator/sys/http/http_client.h"

enum { HTTP_VHOST_SIZE = DNS_NAME_SIZE + 6 /* with a port */ };

struct http_ways {
    bool is_forwarded;    /* The proxy has denied a tunnel, as most do for port 80. */
    bool is_digest;       /* The server has rejected Basic authentication, and offers Digest. */
    bool is_named_by_url; /* The certificate is not for the name in the header Host. */
};

/* Returns true if the check may have to ask again, and therefore needs its settings later. */
bool http_ways_may_change(const Ephor__Check *check);

/* Returns true if the answer has shown another way that is worth a try. */
bool http_ways_change(struct http_ways *ways, const Ephor__Check *check,
                      const struct http_answer *answer);

/* Returns the name by which the server is asked, or "" for that in the URL. */
const char *http_ask_name(const Ephor__Check *check, const struct http_ways *ways,
                          char room[HTTP_VHOST_SIZE]);

enum http_route http_ask_route(const Ephor__Check *check);

/* Adds method, headers, login and the like. The request borrows from the check and the context. */
void http_ask_add_params(const struct check_context *context, const Ephor__Check *check,
                         const struct http_ways *ways, struct http_request *request);

#endif
