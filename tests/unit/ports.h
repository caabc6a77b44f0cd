/* Ports for the servers that tests start. tests/ports.py does the same for Python. */
#ifndef TESTS_PORTS_H
#define TESTS_PORTS_H

#include <check.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Below the ports that the kernel gives to whoever connects. */
enum { TEST_PORTS_FIRST = 10000, TEST_PORTS_COUNT = 10000 };

#define TEST_PORT_CLAIM "ephor-test-port-"

/* Whether free_port has left this descriptor open. */
static inline bool port_is_claim(int fd)
{
    struct sockaddr_un name = {.sun_family = AF_UNSPEC};
    socklen_t size = sizeof(name);
    return getsockname(fd, (struct sockaddr *)&name, &size) == 0 && name.sun_family == AF_UNIX &&
           memcmp(name.sun_path + 1, TEST_PORT_CLAIM, strlen(TEST_PORT_CLAIM)) == 0;
}

static inline bool port_is_unused(uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_unused = bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0;
    close(fd);
    return is_unused;
}

/* A port where nobody listens, and that no other test gets while this one runs. The claim is an
 * abstract Unix socket with the port in its name; it stays open until the process ends. */
static inline uint16_t free_port(void)
{
    for (int i = 0; i < TEST_PORTS_COUNT; i++) {
        int port = TEST_PORTS_FIRST + (getpid() * 16 + i) % TEST_PORTS_COUNT;
        struct sockaddr_un name = {.sun_family = AF_UNIX};
        int length =
            snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, TEST_PORT_CLAIM "%d", port);
        socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
        int claim = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (bind(claim, (struct sockaddr *)&name, size) == 0 && port_is_unused((uint16_t)port))
            return (uint16_t)port;
        close(claim);
    }
    ck_abort_msg("no port is free");
    return 0;
}

#endif
