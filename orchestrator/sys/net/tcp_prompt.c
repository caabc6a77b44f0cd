#include "orchestrator/sys/net/tcp_prompt.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

/* Linux uses linear timeouts only after the initial slow start, which BBR does not end on a loss.
 * Reno is in every kernel, and needs no privilege. */
static void avoid_bbr(int fd)
{
    char name[16] = "";
    socklen_t size = sizeof(name) - 1;
    if (getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &size) == 0 &&
        strstr(name, "bbr") != NULL)
        setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "reno", sizeof("reno"));
}

void tcp_make_prompt(int fd)
{
    const int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, &on, sizeof(on));
    avoid_bbr(fd);
}
