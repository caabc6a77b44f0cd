/* getaddrinfo() cannot be cancelled, so each lookup has a detached thread that shares nothing with
 * the loop. One that hangs then holds up neither the pool of libuv nor the end of the process. */
#include "orchestrator/sys/net/resolver.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    SAVE_MS = 1000,
    SAVE_AGAIN_MS = 60000,
    STORED_MAX = KNOWN_NAMES_MAX * (DNS_NAME_SIZE + NAME_LIST_SIZE),
    STACK_SIZE = 1 << 20,
};

struct lookup {
    int fd;
    enum name_answer answer;
    char host[DNS_NAME_SIZE], addresses[NAME_LIST_SIZE];
};

struct resolver {
    struct loop *loop;
    struct known_names *names;
    int sockets[2]; /* The loop reads from the first what threads write to the second. */
    int dir_fd;
    char file[16];
    struct timer *save;
    bool is_save_planned, has_warned;
    struct buf text; /* This and save_errno belong to the thread that saves, while there is one. */
    int save_errno;
};

/* ---------------------------------------------------------------- the file */

static bool load(struct resolver *r, uint32_t instance)
{
    static const struct file_kind kind = {.size_max = STORED_MAX,
                                          .flags = FILE_BINARY | FILE_MAY_BE_EMPTY | FILE_NO_LINK};
    char path[64];
    struct buf text;
    text_format(path, sizeof(path), "/proc/self/fd/%d/%u", r->dir_fd, instance);
    bool is_read = file_read(path, &kind, &text, NULL) == ERR_OK;
    if (is_read)
        known_names_read(r->names, buf_string(&text));
    file_close(&text);
    return is_read;
}

static void save(void *data)
{
    struct resolver *r = data;
    char fresh[sizeof(r->file) + 4];
    text_format(fresh, sizeof(fresh), "%s.new", r->file);
    unlinkat(r->dir_fd, fresh, 0);
    errno = r->text.failed ? ENOMEM : ENOSPC; /* A short write does not set it. */
    int fd = openat(r->dir_fd, fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool is_saved = fd >= 0 && !r->text.failed &&
                    write(fd, buf_string(&r->text), r->text.size) == (ssize_t)r->text.size &&
                    fdatasync(fd) == 0 && renameat(r->dir_fd, fresh, r->dir_fd, r->file) == 0;
    r->save_errno = is_saved ? 0 : errno;
    if (fd >= 0)
        close(fd);
}

static bool prepare_text(struct resolver *r)
{
    return r->dir_fd >= 0 && (known_names_write(r->names, &r->text) || r->save_errno != 0);
}

static void on_saved(void *data)
{
    struct resolver *r = data;
    if (r->save_errno != 0 && !r->has_warned)
        log_warning("names", "cannot store the addresses of host names in the state directory: %s",
                    strerror(r->save_errno));
    r->has_warned = r->save_errno != 0;
    timer_start(r->save, r->has_warned ? SAVE_AGAIN_MS : SAVE_MS, 0);
}

static void on_save_due(void *data)
{
    struct resolver *r = data;
    r->is_save_planned = prepare_text(r);
    if (r->is_save_planned && loop_thread(r->loop, save, on_saved, r) != ERR_OK) {
        r->save_errno = EAGAIN;
        on_saved(r);
    }
}

/* ---------------------------------------------------------------- lookups */

static void write_addresses(const struct addrinfo *at, char list[NAME_LIST_SIZE])
{
    char text[NAME_ADDRESS_SIZE];
    for (int i = 0; at != NULL && i < NAME_ADDRESSES_MAX; at = at->ai_next, i++) {
        size_t used = strlen(list);
        if (getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
            0)
            text_format(list + used, NAME_LIST_SIZE - used, "%s%s", used == 0 ? "" : ",", text);
    }
}

static void *run_lookup(void *data)
{
    struct lookup *lookup = data;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list = NULL;
    int code = getaddrinfo(lookup->host, NULL, &hints, &list);
    lookup->answer = code == EAI_NONAME || code == EAI_NODATA ? NAME_MISSING : NAME_UNANSWERED;
    if (code == 0) {
        lookup->answer = NAME_FOUND;
        write_addresses(list, lookup->addresses);
        freeaddrinfo(list);
    }
    while (send(lookup->fd, lookup, sizeof(*lookup), MSG_NOSIGNAL) < 0 && errno == EINTR)
        continue;
    close(lookup->fd);
    free(lookup);
    return NULL;
}

static bool look_up(void *data, const char *host)
{
    const struct resolver *r = data;
    pthread_attr_t attributes;
    pthread_t thread;
    struct lookup *lookup = calloc(1, sizeof(*lookup));
    if (lookup == NULL)
        return false;
    text_copy(lookup->host, sizeof(lookup->host), host);
    lookup->fd = fcntl(r->sockets[1], F_DUPFD_CLOEXEC, 3);
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_attr_setstacksize(&attributes, STACK_SIZE);
    bool runs = lookup->fd >= 0 && pthread_create(&thread, &attributes, run_lookup, lookup) == 0;
    pthread_attr_destroy(&attributes);
    if (runs)
        return true;
    if (lookup->fd >= 0)
        close(lookup->fd);
    free(lookup);
    return false;
}

/* It takes one answer in each turn, so that thousands of quick ones cannot hold the loop. */
static void on_answer(void *data, int events)
{
    struct resolver *r = data;
    struct lookup lookup;
    (void)events;
    if (recv(r->sockets[0], &lookup, sizeof(lookup), MSG_DONTWAIT) != (ssize_t)sizeof(lookup))
        return;
    known_names_answer(r->names, lookup.host, lookup.answer, lookup.addresses);
    if (!r->is_save_planned)
        timer_start(r->save, SAVE_MS, 0);
    r->is_save_planned = true;
}

/* ---------------------------------------------------------------- life */

struct resolver *resolver_new(struct loop *loop, int dir_fd, uint32_t instance, bool serves_checks)
{
    struct resolver *r = calloc(1, sizeof(*r));
    if (r == NULL || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, r->sockets) != 0) {
        if (dir_fd >= 0)
            close(dir_fd);
        free(r);
        return NULL;
    }
    r->loop = loop;
    r->dir_fd = dir_fd;
    text_format(r->file, sizeof(r->file), "%u", instance);
    buf_init(&r->text, STORED_MAX);
    r->save = timer_new(loop, on_save_due, r);
    r->names = known_names_new(loop, &(struct known_names_params){look_up, r, serves_checks});
    struct watch *answers =
        r->save == NULL || r->names == NULL ? NULL : watch_new(loop, r->sockets[0], on_answer, r);
    if (answers == NULL) {
        resolver_free(r);
        return NULL;
    }
    watch_set(answers, WATCH_READ);
    if (dir_fd >= 0 && !load(r, instance)) /* The number of checkers may have grown. */
        load(r, 0);
    loop_set_names(loop, r->names);
    return r;
}

void resolver_free(struct resolver *resolver)
{
    if (resolver == NULL)
        return;
    if (resolver->names != NULL && prepare_text(resolver))
        save(resolver);
    if (resolver->dir_fd >= 0)
        close(resolver->dir_fd);
    close(resolver->sockets[0]);
    close(resolver->sockets[1]);
    known_names_free(resolver->names);
    buf_close(&resolver->text);
    free(resolver);
}
