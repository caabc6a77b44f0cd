/* Waits for an address on which ephord has to listen, such as one that DHCP brings late. No other
 * process runs meanwhile, so a copy of a controller that boots with another address stays harmless.
 */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/listen_addresses.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TRY_EVERY_MS = 100, CLIENTS_MAX = 8, ANSWER_SIZE = 4096 };

struct address_wait {
    struct supervisor *supervisor;
    int ctl_fd;
    int clients[CLIENTS_MAX]; /* They stay open, because they may still be sending their request. */
    size_t client_count;
};

/* Sockets that systemd passes in replace http.listen. */
static bool find_missing(const struct supervisor *s, struct errbuf *e)
{
    struct conf_local local = *conf_local(s->conf);
    for (int i = 0; i < s->notify.listen_count; i++)
        if (strcmp(s->notify.listen[i].name, "http") == 0)
            local.http_count = 0;
    return conf_find_missing_address(&local, s->has_cluster ? s->cluster.self.address : "", e);
}

/* Returns false if nothing is missing any longer. */
static bool report_missing(struct supervisor *s)
{
    struct errbuf e;
    char text[ERR_TEXT_SIZE];
    if (!find_missing(s, &e))
        return false;
    text_format(text, sizeof(text),
                "ephord is waiting, because %s; add the address, or correct it and restart ephord",
                e.text);
    if (strcmp(text, s->wait_reason) == 0)
        return true;
    text_copy(s->wait_reason, sizeof(s->wait_reason), text);
    log_warning("listen", "%s", text);
    /* Without READY=1 the boot would wait too, and systemd would end ephord after a while. */
    notify_send(&s->notify, "READY=1\nSTATUS=%s", text);
    return true;
}

static void on_try(void *data)
{
    struct supervisor *s = data;
    if (!report_missing(s))
        loop_stop(s->loop);
}

static void send_reason(int fd, const char *reason)
{
    struct buf answer;
    struct jsonw w;
    buf_init(&answer, ANSWER_SIZE);
    buf_format(&answer, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\n"
                        "Connection: close\r\n\r\n");
    jsonw_init(&w, &answer);
    jsonw_object(&w, NULL);
    jsonw_object(&w, "error");
    jsonw_text(&w, "code", "unavailable");
    jsonw_text(&w, "message", reason);
    jsonw_object_end(&w);
    jsonw_object_end(&w);
    send(fd, buf_string(&answer), answer.size, MSG_NOSIGNAL | MSG_DONTWAIT);
    shutdown(fd, SHUT_WR);
    buf_close(&answer);
}

/* Each request of ephorctl gets the same answer, so the supervisor, which is root, reads none. */
static void on_client(void *data, int events)
{
    struct address_wait *wait = data;
    int fd = accept4(wait->ctl_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    (void)events;
    if (fd < 0)
        return;
    send_reason(fd, wait->supervisor->wait_reason);
    int *place = &wait->clients[wait->client_count % CLIENTS_MAX];
    if (wait->client_count++ >= CLIENTS_MAX)
        close(*place);
    *place = fd;
}

static void run_wait(struct address_wait *wait)
{
    struct supervisor *s = wait->supervisor;
    struct timer *timer = timer_new(s->loop, on_try, s);
    struct watch *watch = watch_new(s->loop, wait->ctl_fd, on_client, wait);
    PRE(timer != NULL && watch != NULL);
    timer_start(timer, TRY_EVERY_MS, TRY_EVERY_MS);
    watch_set(watch, WATCH_READ);
    reload_socket_open(s);
    if (report_missing(s))
        loop_run(s->loop);
    reload_socket_close(s);
    watch_free(watch);
    timer_free(timer);
}

int address_wait_run(struct supervisor *s, struct errbuf *e)
{
    struct errbuf missing;
    struct address_wait wait = {.supervisor = s};
    if (!find_missing(s, &missing))
        return ERR_OK;
    wait.ctl_fd = listeners_open_ctl(s, e);
    if (wait.ctl_fd < 0)
        return ERR_IO;
    run_wait(&wait);
    for (size_t i = 0; i < wait.client_count && i < CLIENTS_MAX; i++)
        close(wait.clients[i]);
    close(wait.ctl_fd);
    s->wait_reason[0] = '\0';
    if (s->is_stopping)
        return ERR_OK;
    log_info("listen", "this machine has all addresses now");
    notify_send(&s->notify, "STATUS=starting");
    return ERR_OK;
}
