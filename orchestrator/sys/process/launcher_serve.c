/* The launcher's own side. A child is reaped only when nobody wants anything of it any more, so
 * that its number stays its own for kill(-pid). */
#include "orchestrator/sys/process/launcher_protocol.h"
#include "orchestrator/sys/process/process_end.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Headers before Linux 5.19 lack it, although the running kernel may support it. */
#ifndef LANDLOCK_ACCESS_FS_REFER
#define LANDLOCK_ACCESS_FS_REFER (1ULL << 13)
#endif

struct program {
    pid_t pid; /* 0: none */
    int pidfd; /* -1: it has ended */
};

struct service {
    int fd, epoll_fd;
    struct spawner *spawner;
    int fence; /* a landlock ruleset; 0: this kernel has none */
    struct program programs[LAUNCHES_MAX];
    char packet[PACKET_MAX];
};

/* Only a user that exists for plugins has no other processes. Under that of a service, plugins need
 * signals: "pg_ctl status" would report a running server as stopped without them. */
static bool is_user_of_plugins(void)
{
    const struct passwd *user = getpwuid(getuid());
    const char *suffix = user == NULL ? NULL : strrchr(user->pw_name, '-');
    return suffix != NULL && strcmp(suffix, "-plugins") == 0;
}

/* Programs of one user could read each other's memory and standard input, in which there may be
 * secrets. Landlock forbids that to whom it restricts at all: here in what nobody of them may do
 * anyway. From its version 6 on, it can also forbid signals to each other and to the launcher. */
static int open_fence(void)
{
    enum { SCOPE_SIGNAL = 1 << 1 };
    struct { /* This is landlock_ruleset_attr, whose last fields older headers lack. */
        uint64_t handled_access_fs, handled_access_net, scoped;
    } all = {.handled_access_fs = LANDLOCK_ACCESS_FS_MAKE_BLOCK | LANDLOCK_ACCESS_FS_REFER};
    struct landlock_path_beneath_attr rename = {.allowed_access = LANDLOCK_ACCESS_FS_REFER};
    long version = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
    if (version < 2) /* the first one forbids to rename files into other folders */
        return 0;
    if (version >= 6 && is_user_of_plugins())
        all.scoped = SCOPE_SIGNAL;
    int fence = (int)syscall(SYS_landlock_create_ruleset, &all, sizeof(all), 0);
    rename.parent_fd = open("/", O_PATH | O_CLOEXEC);
    if (fence >= 0 &&
        syscall(SYS_landlock_add_rule, fence, LANDLOCK_RULE_PATH_BENEATH, &rename, 0) != 0) {
        close(fence);
        fence = 0;
    }
    close(rename.parent_fd);
    return fence < 0 ? 0 : fence;
}

static void report(const struct service *s, uint32_t launch, const struct launch_end *end)
{
    struct launch_report report = {.launch = launch, .end = *end};
    while (send(s->fd, &report, sizeof(report), MSG_NOSIGNAL) < 0 && errno == EINTR)
        continue;
}

/* ---------------------------------------------------------------- start */

/* Pointers to the words in a packet, and a last NULL. Returns where they end; NULL: they do not. */
static const char *take_words(const char *at, const char *end, uint32_t count, const char **words)
{
    for (uint32_t i = 0; i < count; i++) {
        const char *next = memchr(at, '\0', (size_t)(end - at));
        if (next == NULL)
            return NULL;
        words[i] = at;
        at = next + 1;
    }
    words[count] = NULL;
    return at;
}

static int start(struct service *s, const struct launch_order *order, size_t size, const int *fds)
{
    const char *words[WORDS_MAX + 1], *env[WORDS_MAX + 1], *end = s->packet + size;
    struct program *program = &s->programs[order->launch];
    const struct spawn spawn = {.argv = words,
                                .env = env,
                                .out = fds[0],
                                .err = fds[1],
                                .in = order->has_input ? fds[2] : -1,
                                .is_without_raw = order->is_without_raw,
                                .is_bound = !order->may_gain,
                                .fence = s->fence};
    if (order->word_count < 1 || order->word_count > WORDS_MAX || order->env_count > WORDS_MAX)
        return E2BIG;
    const char *at = take_words(s->packet + sizeof(*order), end, order->word_count, words);
    if (at == NULL || take_words(at, end, order->env_count, env) == NULL)
        return EINVAL;
    int err = spawner_start(s->spawner, &spawn, &program->pid, &program->pidfd);
    if (err != 0) {
        program->pid = 0;
        return err;
    }
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = order->launch};
    epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, program->pidfd, &event);
    return 0;
}

/* ---------------------------------------------------------------- orders */

static size_t take_fds(struct msghdr *message, int fds[3])
{
    size_t count = 0;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c != NULL; c = CMSG_NXTHDR(message, c))
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_RIGHTS) {
            count = (c->cmsg_len - CMSG_LEN(0)) / sizeof(int);
            memcpy(fds, CMSG_DATA(c), count * sizeof(int));
        }
    return count;
}

static void forget(struct program *program)
{
    if (program->pid > 0)
        waitpid(program->pid, NULL, WNOHANG);
    program->pid = 0;
}

static void obey(struct service *s, size_t size, const int *fds, size_t fd_count)
{
    struct launch_order order;
    memcpy(&order, s->packet, sizeof(order));
    if (order.launch >= LAUNCHES_MAX)
        return;
    if (order.forgotten > 0 && order.forgotten <= LAUNCHES_MAX)
        forget(&s->programs[order.forgotten - 1]);
    struct program *program = &s->programs[order.launch];
    if (order.verb == ORDER_START && program->pid == 0 && fd_count == (order.has_input ? 3 : 2)) {
        int err = start(s, &order, size, fds);
        if (err != 0)
            report(s, order.launch, &(struct launch_end){.error = err});
    } else if (order.verb == ORDER_SIGNAL && program->pid > 0) {
        kill(-program->pid, order.signo);
    } else if (order.verb == ORDER_FORGET) {
        forget(program);
    }
}

/* False: nobody is at the other end any more. */
static bool take_order(struct service *s)
{
    union {
        char bytes[CMSG_SPACE(3 * sizeof(int))];
        struct cmsghdr align;
    } control;
    struct iovec part = {.iov_base = s->packet, .iov_len = sizeof(s->packet)};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof(control.bytes)};
    int fds[3] = {-1, -1, -1};
    ssize_t size = recvmsg(s->fd, &message, MSG_CMSG_CLOEXEC);
    if (size <= 0)
        return size < 0 && errno == EINTR;
    size_t fd_count = take_fds(&message, fds);
    if ((size_t)size >= sizeof(struct launch_order))
        obey(s, (size_t)size, fds, fd_count);
    for (size_t i = 0; i < fd_count; i++)
        close(fds[i]);
    return true;
}

/* ---------------------------------------------------------------- ends */

static void on_end(struct service *s, uint32_t launch)
{
    struct program *program = &s->programs[launch];
    struct process_end end;
    if (program->pidfd < 0 || !process_end_read(program->pid, &end))
        return;
    close(program->pidfd); /* which ends the watch, too */
    program->pidfd = -1;
    report(s, launch,
           &(struct launch_end){.code = end.code, .status = end.status, .work_us = end.work_us});
}

int launcher_serve(int fd)
{
    struct service *s = calloc(1, sizeof(*s));
    struct rlimit files;
    if (s == NULL)
        return EXIT_FAILURE;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    s->fd = fd;
    s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    s->spawner = spawner_new();
    s->fence = open_fence();
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = LAUNCHES_MAX};
    epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, fd, &event);
    while (s->spawner != NULL) {
        int count = epoll_wait(s->epoll_fd, &event, 1, -1);
        if (count == 1 && event.data.u32 < LAUNCHES_MAX)
            on_end(s, event.data.u32);
        else if (count == 1 && !take_order(s))
            break;
    }
    for (uint32_t i = 0; i < LAUNCHES_MAX; i++) /* nobody reads what they print */
        if (s->programs[i].pid > 0)
            kill(-s->programs[i].pid, SIGTERM);
    spawner_free(s->spawner);
    free(s);
    return EXIT_SUCCESS;
}
