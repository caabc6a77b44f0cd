#include "orchestrator/sys/process/launcher.h"

#include "orchestrator/sys/loop/loop_state.h"
#include "orchestrator/sys/process/launcher_protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

enum { FORGET_MS = 20 }; /* how long that order waits for a start to travel with */

struct launch {
    launch_end_cb *on_end;
    void *data;
    bool is_used, is_told;
};

struct packet { /* that waits until the socket has room: the system limits how much it takes */
    struct packet *next;
    int fds[3];
    size_t fd_count, size;
    char bytes[];
};

struct launcher {
    struct loop *loop;
    int fd;
    struct watch *watch;
    struct timer *gone, *forget;
    uint32_t forgotten; /* as in struct launch_order */
    void (*on_gone)(void *data);
    void *data;
    struct packet *first, **last;
    uint32_t next; /* where to look for a free place */
    struct launch launches[LAUNCHES_MAX];
};

static void call_back(struct launcher *launcher, uint32_t i, const struct launch_end *end)
{
    struct launch *launch = &launcher->launches[i];
    if (!launch->is_used || launch->is_told)
        return;
    launch->is_told = true;
    launch->is_used = end->error == 0; /* until it is forgotten */
    launch->on_end(launch->data, end);
}

static void on_gone(void *data)
{
    struct launcher *launcher = data;
    static const struct launch_end lost = {.error = ECONNRESET};
    for (uint32_t i = 0; i < LAUNCHES_MAX; i++)
        call_back(launcher, i, &lost);
    launcher->on_gone(launcher->data);
}

/* ---------------------------------------------------------------- packets */

static int send_now(const struct launcher *launcher, struct iovec *parts, size_t count,
                    const int *fds, size_t fd_count)
{
    union {
        char bytes[CMSG_SPACE(3 * sizeof(int))];
        struct cmsghdr align;
    } control = {.bytes = ""};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = count};
    if (fd_count > 0) {
        message.msg_control = control.bytes;
        message.msg_controllen = CMSG_SPACE(fd_count * sizeof(int));
        struct cmsghdr *c = CMSG_FIRSTHDR(&message);
        c->cmsg_level = SOL_SOCKET;
        c->cmsg_type = SCM_RIGHTS;
        c->cmsg_len = CMSG_LEN(fd_count * sizeof(int));
        memcpy(CMSG_DATA(c), fds, fd_count * sizeof(int));
    }
    return sendmsg(launcher->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? errno : 0;
}

static void drop_first(struct launcher *launcher)
{
    struct packet *packet = launcher->first;
    launcher->first = packet->next;
    if (launcher->first == NULL)
        launcher->last = &launcher->first;
    for (size_t i = 0; i < packet->fd_count; i++)
        close(packet->fds[i]);
    free(packet);
}

static int send_later(struct launcher *launcher, const struct iovec *parts, size_t count,
                      const int *fds, size_t fd_count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++)
        size += parts[i].iov_len;
    struct packet *packet = malloc(sizeof(*packet) + size);
    if (packet == NULL)
        return ENOMEM;
    *packet = (struct packet){.fd_count = fd_count, .size = size};
    char *at = packet->bytes;
    for (size_t i = 0; i < count; at += parts[i++].iov_len)
        memcpy(at, parts[i].iov_base, parts[i].iov_len);
    for (size_t i = 0; i < fd_count; i++)
        packet->fds[i] = fcntl(fds[i], F_DUPFD_CLOEXEC, 3);
    *launcher->last = packet;
    launcher->last = &packet->next;
    watch_set(launcher->watch, WATCH_READ | WATCH_WRITE);
    return 0;
}

static int send_packet(struct launcher *launcher, struct iovec *parts, size_t count, const int *fds,
                       size_t fd_count)
{
    int err = launcher->first != NULL ? EAGAIN : send_now(launcher, parts, count, fds, fd_count);
    return err == EAGAIN ? send_later(launcher, parts, count, fds, fd_count) : err;
}

static void send_waiting(struct launcher *launcher)
{
    while (launcher->first != NULL) {
        struct packet *packet = launcher->first;
        struct iovec part = {.iov_base = packet->bytes, .iov_len = packet->size};
        if (send_now(launcher, &part, 1, packet->fds, packet->fd_count) == EAGAIN)
            return;
        drop_first(launcher);
    }
    watch_set(launcher->watch, WATCH_READ);
}

/* ---------------------------------------------------------------- reports */

static void take_report(struct launcher *launcher)
{
    struct launch_report report;
    ssize_t size = recv(launcher->fd, &report, sizeof(report), MSG_DONTWAIT);
    if (size == (ssize_t)sizeof(report) && report.launch < LAUNCHES_MAX) {
        call_back(launcher, report.launch, &report.end);
    } else if (size >= 0 || (errno != EAGAIN && errno != EINTR)) {
        watch_set(launcher->watch, WATCH_NONE);
        timer_start(launcher->gone, 0, 0);
    }
}

static void on_ready(void *data, int events)
{
    if (events & WATCH_WRITE)
        send_waiting(data);
    if (events & WATCH_READ)
        take_report(data);
}

static void send_forgotten(void *data);

struct launcher *launcher_new(struct loop *loop, int fd, void (*on_gone_cb)(void *data), void *data)
{
    struct launcher *launcher = calloc(1, sizeof(*launcher));
    if (launcher == NULL) {
        close(fd);
        return NULL;
    }
    launcher->loop = loop;
    launcher->fd = fd;
    launcher->last = &launcher->first;
    launcher->on_gone = on_gone_cb;
    launcher->data = data;
    launcher->watch = watch_new(loop, fd, on_ready, launcher);
    launcher->gone = timer_new(loop, on_gone, launcher);
    launcher->forget = timer_new(loop, send_forgotten, launcher);
    if (launcher->watch == NULL || launcher->gone == NULL || launcher->forget == NULL) {
        launcher_free(launcher);
        return NULL;
    }
    watch_set(launcher->watch, WATCH_READ);
    loop->launcher = launcher;
    return launcher;
}

void launcher_free(struct launcher *launcher)
{
    if (launcher == NULL)
        return;
    launcher->loop->launcher = NULL;
    while (launcher->first != NULL)
        drop_first(launcher);
    watch_free(launcher->watch);
    timer_free(launcher->gone);
    timer_free(launcher->forget);
    close(launcher->fd);
    free(launcher);
}

/* ---------------------------------------------------------------- orders */

static uint32_t add_words(struct iovec *parts, uint32_t used, const char *const *words,
                          uint32_t *count)
{
    for (*count = 0; words[*count] != NULL; ++*count) {
        if (used == WORDS_MAX)
            return WORDS_MAX + 1;
        parts[used++] = (struct iovec){.iov_base = (void *)(uintptr_t)words[*count],
                                       .iov_len = strlen(words[*count]) + 1};
    }
    return used;
}

static int find_place(struct launcher *launcher)
{
    for (uint32_t i = 0; i < LAUNCHES_MAX; i++) {
        uint32_t place = (launcher->next + i) % LAUNCHES_MAX;
        if (launcher->launches[place].is_used)
            continue;
        launcher->next = place + 1;
        return (int)place;
    }
    return -EAGAIN;
}

int launcher_start(struct launcher *launcher, const struct spawn *spawn, launch_end_cb *on_end,
                   void *data)
{
    struct iovec parts[WORDS_MAX + 1];
    const int fds[] = {spawn->out, spawn->err, spawn->in};
    int place = find_place(launcher);
    if (place < 0)
        return place;
    struct launch_order order = {.launch = (uint32_t)place,
                                 .verb = ORDER_START,
                                 .forgotten = launcher->forgotten,
                                 .has_input = spawn->in >= 0,
                                 .is_without_raw = spawn->is_without_raw,
                                 .may_gain = spawn->may_gain};
    parts[0] = (struct iovec){.iov_base = &order, .iov_len = sizeof(order)};
    uint32_t used = add_words(parts, 1, spawn->argv, &order.word_count);
    if (used <= WORDS_MAX)
        used = add_words(parts, used, spawn->env, &order.env_count);
    if (used > WORDS_MAX)
        return -E2BIG;
    int err = send_packet(launcher, parts, used, fds, order.has_input ? 3 : 2);
    if (err != 0)
        return err == EMSGSIZE ? -E2BIG : -err;
    launcher->forgotten = 0;
    timer_stop(launcher->forget);
    launcher->launches[place] = (struct launch){.on_end = on_end, .data = data, .is_used = true};
    return place;
}

static void give_order(struct launcher *launcher, int launch, enum order_verb verb, int signo)
{
    struct launch_order order = {.launch = (uint32_t)launch, .verb = verb, .signo = signo};
    struct iovec part = {.iov_base = &order, .iov_len = sizeof(order)};
    send_packet(launcher, &part, 1, NULL, 0); /* if that fails, it has ended */
}

void launcher_signal(struct launcher *launcher, int launch, int signo)
{
    if (launcher->launches[launch].is_used)
        give_order(launcher, launch, ORDER_SIGNAL, signo);
}

static void send_forgotten(void *data)
{
    struct launcher *launcher = data;
    if (launcher->forgotten != 0)
        give_order(launcher, (int)launcher->forgotten - 1, ORDER_FORGET, 0);
    launcher->forgotten = 0;
}

/* An order of its own would wake the launcher once more for each program. */
void launcher_forget(struct launcher *launcher, int launch)
{
    if (!launcher->launches[launch].is_used)
        return;
    launcher->launches[launch].is_used = false;
    send_forgotten(launcher);
    launcher->forgotten = (uint32_t)launch + 1;
    timer_start(launcher->forget, FORGET_MS, 0);
}
