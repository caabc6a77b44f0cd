/* The real status process inside a test, configured by the real supervisor code. The test replaces
 * its loop, its clocks, the other processes, and what the kernel says about a client. So a row of
 * plain values tests a guard together with its setting and its call. */
#ifndef TESTS_ACCESS_CONTROLLER_H
#define TESTS_ACCESS_CONTROLLER_H

#include "orchestrator/base/text.h"
#include "orchestrator/status/api/routes.h"
#include "tests/harness/harness.h"

#include <string.h>

/* The configuration may name the file "NAME.secret", which then contains SECRET(NAME). */
#define SECRET(name) "7f3a9c1e-" name "-5b8d2f60a4c7e9135b8d2f60"

/* The tokens are "read", "operate", "admin", and "dated", an admin's that lasts for one day. */
#define TOKENS "tokens_file = \"tokens\";"
#define BEARER(token) "Authorization: Bearer " token "\r\n"
#define SAME_ORIGIN "Sec-Fetch-Site: same-origin\r\n"

#define GROUPS "read = [\"staff\"]; operate = [\"ops\"]; admin = [\"admins\"];"
#define PROXY "proxy : { secret_file = \"proxy.secret\"; };"
#define PROXY_SECRET(secret) "X-Ephor-Proxy-Secret: " secret "\r\n"
#define PERSON(groups) "X-Forwarded-User: ann\r\nX-Forwarded-Groups: " groups "\r\n"
#define BY_PROXY(groups) PROXY_SECRET(SECRET("proxy")) PERSON(groups)

enum { PASSED_ON = 1, ONE_DAY_MS = 86400000 };

struct visit {
    const char *line;    /* "GET /" */
    const char *headers; /* Each ends with CR LF. */
    const char *body;
    const char *host;     /* NULL: localhost */
    const char *listener; /* NULL: "http"; or "ctl", "public" */
    const char *to;       /* the address of the listener; NULL: 0.0.0.0 */
    const char *from;     /* the address of the client; NULL: 127.0.0.1 */
    uid_t uid;            /* These identify the client of "ctl". */
    gid_t gid, second_gid;
};

extern struct test_controller {
    int64_t passed_ms; /* Tests advance both clocks with it. */
    struct routes *routes;
    char answer[8192];    /* the beginning of the last one, with its headers */
    Ephor__Message *sent; /* what the last visit has passed on; NULL: nothing */
    int client;           /* the connection of the last visit */
} controller;

/* The first call starts the process, with a service "web" on the node "n1". Later calls reload. */
__attribute__((format(printf, 1, 2))) void controller_configure(const char *fmt, ...);

/* Returns what the supervisor has sent to a process. */
const Ephor__Setup *controller_setup(Ephor__Role role);

/* Returns the status of the answer, PASSED_ON if the request went to another process that accepts
 * its proof, or 0 if it waits for something else. */
int controller_visit(struct visit visit);
#define VISIT(...) controller_visit((struct visit){.line = __VA_ARGS__})

void controller_commit(Ephor__Fact *fact);

/* Fires each periodic timer once. */
void controller_tick(void);

#endif
