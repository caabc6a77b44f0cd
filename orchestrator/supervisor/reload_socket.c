/* "ephord --reload PID": a reload that reports its result, which a signal cannot do. The socket is
 * abstract and named after the process, because the paths in the configuration may be the very
 * settings that are wrong. Connecting is the request. The answer is the exit status for the client
 * in one byte, followed by a text. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sysexits.h>
#include <unistd.h>

enum { WAIT_S = 60 }; /* systemd ends a reload after 90 s. */

/* Containers may share a network namespace, and with it these names, but not their process ids. */
static socklen_t make_address(pid_t pid, struct sockaddr_un *address)
{
    struct stat space = {.st_ino = 0};
    stat("/proc/self/ns/pid", &space);
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    char *name = address->sun_path + 1;
    text_format(name, sizeof(address->sun_path) - 1, "ephord/reload/%llu/%ld",
                (unsigned long long)space.st_ino, (long)pid);
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + strlen(name));
}

static struct ucred peer_of(int fd)
{
    struct ucred peer = {.pid = 0, .uid = (uid_t)-1};
    socklen_t size = sizeof(peer);
    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
    return peer;
}

/* ---------------------------------------------------------------- the supervisor's side */

static void on_client(void *data, int events)
{
    struct supervisor *s = data;
    struct reload_socket *r = &s->reload_socket;
    int fd = accept4(r->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    (void)events;
    if (fd < 0)
        return;
    uid_t uid = peer_of(fd).uid;
    if (uid != 0 && uid != geteuid()) {
        reload_answer_client(fd, EX_NOPERM, "",
                             "only root and the user who started ephord may reload it");
        return;
    }
    if (s->is_stopping) {
        reload_answer_client(fd, EX_UNAVAILABLE, "", "not reloaded, because ephord is stopping");
        return;
    }
    if (s->wait_reason[0] != '\0') {
        reload_answer_client(fd, EX_UNAVAILABLE, "not reloaded: ", s->wait_reason);
        return;
    }
    if (r->client_count == RELOAD_CLIENTS_MAX) { /* The oldest one has probably given up. */
        reload_answer_client(r->clients[0], EX_TEMPFAIL, "",
                             "the file was read again in the meantime");
        memmove(r->clients, r->clients + 1, --r->client_count * sizeof(r->clients[0]));
    }
    supervisor_apply(s, NULL);
    r->clients[r->client_count++] = fd;
    reload_socket_answer(s);
}

void reload_socket_open(struct supervisor *s)
{
    struct reload_socket *r = &s->reload_socket;
    struct sockaddr_un address;
    socklen_t size = make_address(getpid(), &address);
    r->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (r->fd >= 0 && bind(r->fd, (struct sockaddr *)&address, size) == 0 &&
        listen(r->fd, RELOAD_CLIENTS_MAX) == 0)
        r->watch = watch_new(s->loop, r->fd, on_client, s);
    if (r->watch != NULL)
        watch_set(r->watch, WATCH_READ);
    else
        log_warning("reload", "reloads cannot report their result: %s", strerror(errno));
}

void reload_socket_close(struct supervisor *s)
{
    struct reload_socket *r = &s->reload_socket;
    while (r->client_count > 0)
        close(r->clients[--r->client_count]);
    watch_free(r->watch);
    r->watch = NULL;
    if (r->fd >= 0)
        close(r->fd);
}

/* ---------------------------------------------------------------- the client's side */

/* After an upgrade without a restart, the running ephord may be of a version without the socket. */
static int send_signal(pid_t pid)
{
    if (kill(pid, SIGHUP) != 0) {
        int error = errno;
        fprintf(stderr, "ephord: cannot reload process %ld: %s\n", (long)pid, strerror(error));
        return error == EPERM ? EX_NOPERM : EX_UNAVAILABLE;
    }
    printf("process %ld received SIGHUP, but does not report the result; see its log\n", (long)pid);
    return EX_OK;
}

static int await_answer(int fd)
{
    char bytes[RELOAD_ANSWER_SIZE + 1] = "";
    struct pollfd wanted = {.fd = fd, .events = POLLIN};
    if (poll(&wanted, 1, WAIT_S * 1000) == 0) {
        fprintf(stderr,
                "ephord: the policy is not active after %d s, probably because there is no "
                "leader; it is proposed as soon as there is one\n",
                WAIT_S);
        return EX_TEMPFAIL;
    }
    if (recv(fd, bytes, RELOAD_ANSWER_SIZE, MSG_DONTWAIT) <= 0) {
        fputs("ephord: the process ended before the reload was complete\n", stderr);
        return EX_UNAVAILABLE;
    }
    if (bytes[0] == EX_OK)
        puts(bytes + 1);
    else
        fprintf(stderr, "ephord: %s\n", bytes + 1);
    return (unsigned char)bytes[0];
}

int reload_socket_request(pid_t pid)
{
    struct sockaddr_un address;
    socklen_t size = make_address(pid, &address);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool is_connected =
        fd >= 0 && connect(fd, (struct sockaddr *)&address, size) == 0 && peer_of(fd).pid == pid;
    int status = is_connected ? await_answer(fd) : send_signal(pid);
    if (fd >= 0)
        close(fd);
    return status;
}
