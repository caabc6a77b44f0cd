/* Between a check and a real server: somebody who brings the answers too late, byte by byte, or
 * only half of the first one. */
#ifndef TESTS_PROXY_FIXTURE_H
#define TESTS_PROXY_FIXTURE_H

#include "tests/unit/server_fixture.h"

#include <netinet/tcp.h>
#include <poll.h>

enum { PROXY_LATE_MS = 1200, PROXY_BYTE_US = 20 };

enum pace {
    PACE_LATE,
    PACE_BYTES, /* whole, each byte by itself */
    PACE_HALF,  /* and then nothing */
    PACE_BREAK  /* half, and the connection is closed */
};

/* False: that was all. */
static inline bool proxy_bring(int fd, enum pace pace, const char *bytes, size_t size)
{
    size_t half = (size + 1) / 2;
    switch (pace) {
    case PACE_LATE:
        run_for(NULL, PROXY_LATE_MS);
        return send(fd, bytes, size, MSG_NOSIGNAL) == (ssize_t)size;
    case PACE_BYTES:
        for (size_t i = 0; i < size; i++) {
            if (send(fd, bytes + i, 1, MSG_NOSIGNAL) != 1)
                return false;
            usleep(PROXY_BYTE_US);
        }
        return true;
    case PACE_HALF:
        if (send(fd, bytes, half, MSG_NOSIGNAL) == (ssize_t)half)
            pause();
        return false;
    case PACE_BREAK:
        (void)!send(fd, bytes, half, MSG_NOSIGNAL);
        return false;
    }
    return false;
}

static inline void proxy_relay(int client, int server, enum pace pace)
{
    struct pollfd fds[] = {{.fd = client, .events = POLLIN}, {.fd = server, .events = POLLIN}};
    char bytes[4096];
    while (poll(fds, 2, -1) > 0) {
        int from = fds[0].revents != 0 ? 0 : 1;
        ssize_t size = read(fds[from].fd, bytes, sizeof(bytes));
        if (size <= 0 || (from == 0 && write(server, bytes, (size_t)size) != size) ||
            (from == 1 && !proxy_bring(client, pace, bytes, (size_t)size)))
            return;
    }
}

/* One connection after the other, in a process of its own: server_stop ends it. */
static inline pid_t proxy_start(uint16_t *port, uint16_t server_port, enum pace pace)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                                  .sin_port = htons(server_port)};
    const int on = 1;
    int listener = listen_anywhere(port), client;
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid > 0) {
        close(listener);
        return pid;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    while ((client = accept(listener, NULL, NULL)) >= 0) {
        int server = socket(AF_INET, SOCK_STREAM, 0);
        setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
        if (connect(server, (struct sockaddr *)&address, sizeof(address)) == 0)
            proxy_relay(client, server, pace);
        close(server);
        close(client);
    }
    _exit(1);
}

/* What a check says to its server at this pace. */
static inline const struct observation *observe_paced(struct observe *t, const Ephor__Check *check,
                                                      enum pace pace)
{
    Ephor__Check paced = *check;
    uint16_t port;
    pid_t pid = proxy_start(&port, (uint16_t)check->port, pace);
    paced.port = port;
    const struct observation *o = observe(t, &paced);
    server_stop(pid);
    return o;
}

#endif
