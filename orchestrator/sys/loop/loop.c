/* The event loop over libuv. Each handle is one allocation with its libuv handle inside, freed in
 * libuv's close callback. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/loop/loop_state.h"
#include "orchestrator/sys/process/spawn.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

struct timer {
    uv_timer_t uv;
    struct loop *loop;
    struct call call;
    int64_t slack_ms;
    struct timer *next_slack;
};

struct turn_end {
    struct loop *loop;
    struct call call;
};

struct signal_handle {
    uv_signal_t uv;
    signal_cb *cb;
    void *data;
};

struct loop *loop_new(void)
{
    struct loop *loop = calloc(1, sizeof(*loop));
    if (loop == NULL || uv_loop_init(&loop->uv) != 0) {
        free(loop);
        return NULL;
    }
    if (watches_open(&loop->watches, &loop->uv) != ERR_OK) {
        uv_loop_close(&loop->uv);
        free(loop);
        return NULL;
    }
    uv_check_init(&loop->uv, &loop->awake);
    loop->awake.data = loop;
    uv_unref((uv_handle_t *)&loop->awake);
    uv_prepare_init(&loop->uv, &loop->end);
    loop->end.data = loop;
    uv_idle_init(&loop->uv, &loop->soon);
    loop->soon.data = loop;
    loop->ends.tail = &loop->ends.first;
    loop->due.tail = &loop->due.first;
    return loop;
}

void loop_run(struct loop *loop)
{
    uv_run(&loop->uv, UV_RUN_DEFAULT);
}

void loop_stop(struct loop *loop)
{
    uv_stop(&loop->uv);
}

static void on_closed_free(uv_handle_t *uv)
{
    free(uv->data);
}

static void close_left(uv_handle_t *uv, void *arg)
{
    struct loop *loop = arg;
    if (uv_is_closing(uv))
        return;
    bool is_own = uv == (uv_handle_t *)&loop->awake || uv == (uv_handle_t *)&loop->end ||
                  uv == (uv_handle_t *)&loop->soon;
    uv_close(uv, is_own ? NULL : on_closed_free);
}

void loop_free(struct loop *loop)
{
    if (loop == NULL)
        return;
    tcp_probes_close(&loop->tcp_probes);
    if (loop->ping_lanes.close != NULL)
        loop->ping_lanes.close(&loop->ping_lanes);
    watches_close(&loop->watches);
    spawner_free(loop->spawner);
    while (loop->threads > 0)
        uv_run(&loop->uv, UV_RUN_ONCE);
    uv_walk(&loop->uv, close_left, loop);
    uv_run(&loop->uv, UV_RUN_DEFAULT);
    if (uv_loop_close(&loop->uv) != 0)
        NEVER("a loop is closed while work is under way");
    free(loop);
}

struct spawner *loop_spawner(struct loop *loop)
{
    if (loop->spawner == NULL)
        loop->spawner = spawner_new();
    return loop->spawner;
}

static void calls_add(struct calls *calls, struct call *call)
{
    call->is_waiting = true;
    call->next = NULL;
    *calls->tail = call;
    calls->tail = &call->next;
}

/* Nothing happens if it is not among them. */
static void calls_remove(struct calls *calls, struct call *call)
{
    if (!call->is_waiting)
        return;
    struct call **at = &calls->first;
    while (*at != NULL && *at != call)
        at = &(*at)->next;
    if (*at == NULL)
        return;
    *at = call->next;
    if (calls->tail == &call->next)
        calls->tail = at;
    call->is_waiting = false;
}

static void calls_run(struct calls *calls)
{
    while (calls->first != NULL) {
        struct call *call = calls->first;
        calls_remove(calls, call);
        call->cb(call->data);
    }
}

static void on_soon(uv_idle_t *uv)
{
    struct loop *loop = uv->data;
    loop->due_now = loop->due;
    loop->due = (struct calls){.tail = &loop->due.first};
    calls_run(&loop->due_now);
    if (loop->due.first == NULL)
        uv_idle_stop(uv);
}

static void on_timer(uv_timer_t *uv)
{
    struct timer *timer = uv->data;
    timer->call.cb(timer->call.data);
}

struct timer *timer_new(struct loop *loop, timer_cb *cb, void *data)
{
    struct timer *timer = calloc(1, sizeof(*timer));
    if (timer == NULL)
        return NULL;
    uv_timer_init(&loop->uv, &timer->uv);
    timer->uv.data = timer;
    timer->loop = loop;
    timer->call = (struct call){.cb = cb, .data = data};
    return timer;
}

void timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    timer_stop(timer);
    if (delay_ms <= 0 && repeat_ms == 0) {
        calls_add(&timer->loop->due, &timer->call);
        uv_idle_start(&timer->loop->soon, on_soon);
        return;
    }
    uv_update_time(timer->uv.loop);
    uv_timer_start(&timer->uv, on_timer, delay_ms < 0 ? 0 : (uint64_t)delay_ms,
                   (uint64_t)repeat_ms);
}

static void on_awake(uv_check_t *uv)
{
    const struct loop *loop = uv->data;
    for (struct timer *timer = loop->slack_timers; timer != NULL; timer = timer->next_slack)
        if (uv_is_active((uv_handle_t *)&timer->uv) &&
            uv_timer_get_due_in(&timer->uv) <= (uint64_t)timer->slack_ms)
            uv_timer_start(&timer->uv, on_timer, 0, uv_timer_get_repeat(&timer->uv));
}

void timer_set_slack(struct timer *timer, int64_t slack_ms)
{
    struct loop *loop = timer->loop;
    PRE(timer->slack_ms == 0);
    if (slack_ms <= 0)
        return;
    timer->slack_ms = slack_ms;
    timer->next_slack = loop->slack_timers;
    loop->slack_timers = timer;
    uv_check_start(&loop->awake, on_awake);
}

static void remove_slack(const struct timer *timer)
{
    struct timer **at = &timer->loop->slack_timers;
    while (*at != timer)
        at = &(*at)->next_slack;
    *at = timer->next_slack;
}

void timer_stop(struct timer *timer)
{
    uv_timer_stop(&timer->uv);
    calls_remove(&timer->loop->due, &timer->call);
    calls_remove(&timer->loop->due_now, &timer->call);
}

void timer_free(struct timer *timer)
{
    if (timer == NULL)
        return;
    timer_stop(timer);
    if (timer->slack_ms > 0)
        remove_slack(timer);
    uv_close((uv_handle_t *)&timer->uv, on_closed_free);
}

static void on_turn_end(uv_prepare_t *uv)
{
    struct loop *loop = uv->data;
    calls_run(&loop->ends);
    uv_prepare_stop(uv);
}

struct turn_end *turn_end_new(struct loop *loop, turn_end_cb *cb, void *data)
{
    struct turn_end *end = calloc(1, sizeof(*end));
    if (end == NULL)
        return NULL;
    end->loop = loop;
    end->call = (struct call){.cb = cb, .data = data};
    return end;
}

void turn_end_start(struct turn_end *end)
{
    if (end->call.is_waiting)
        return;
    calls_add(&end->loop->ends, &end->call);
    uv_prepare_start(&end->loop->end, on_turn_end);
}

void turn_end_free(struct turn_end *end)
{
    if (end == NULL)
        return;
    calls_remove(&end->loop->ends, &end->call);
    free(end);
}

static void on_signal(uv_signal_t *uv, int signo)
{
    struct signal_handle *handle = uv->data;
    handle->cb(handle->data, signo);
}

int loop_on_signal(struct loop *loop, int signo, signal_cb *cb, void *data)
{
    struct signal_handle *handle = calloc(1, sizeof(*handle));
    if (handle == NULL)
        return ERR_NOMEM;
    uv_signal_init(&loop->uv, &handle->uv);
    handle->uv.data = handle;
    handle->cb = cb;
    handle->data = data;
    int err = uv_signal_start(&handle->uv, on_signal, signo);
    spawner_free(loop->spawner); /* it has to know of the handler */
    loop->spawner = NULL;
    uv_unref((uv_handle_t *)&handle->uv);
    return err == 0 ? ERR_OK : ERR_IO;
}

struct work {
    uv_work_t uv;
    work_fn *work;
    work_fn *done;
    void *data;
};

static void on_work(uv_work_t *uv)
{
    struct work *work = uv->data;
    work->work(work->data);
}

static void on_work_done(uv_work_t *uv, int status)
{
    struct work *work = uv->data;
    PRE(status == 0);
    work->done(work->data);
    free(work);
}

int loop_work(struct loop *loop, work_fn *work_fn_, work_fn *done, void *data)
{
    struct work *work = calloc(1, sizeof(*work));
    if (work == NULL)
        return ERR_NOMEM;
    work->uv.data = work;
    work->work = work_fn_;
    work->done = done;
    work->data = data;
    if (uv_queue_work(&loop->uv, &work->uv, on_work, on_work_done) != 0) {
        free(work);
        return ERR_NOMEM;
    }
    return ERR_OK;
}

struct thread {
    uv_async_t ended;
    uv_thread_t uv;
    struct loop *loop;
    struct work work;
};

static void on_thread(void *data)
{
    struct thread *thread = data;
    thread->work.work(thread->work.data);
    uv_async_send(&thread->ended);
}

static void on_thread_ended(uv_async_t *uv)
{
    struct thread *thread = uv->data;
    const struct work work = thread->work;
    uv_thread_join(&thread->uv);
    thread->loop->threads--;
    uv_close((uv_handle_t *)uv, on_closed_free);
    work.done(work.data);
}

int loop_thread(struct loop *loop, work_fn *work, work_fn *done, void *data)
{
    struct thread *thread = calloc(1, sizeof(*thread));
    if (thread == NULL || uv_async_init(&loop->uv, &thread->ended, on_thread_ended) != 0) {
        free(thread);
        return ERR_NOMEM;
    }
    thread->ended.data = thread;
    thread->loop = loop;
    thread->work = (struct work){.work = work, .done = done, .data = data};
    if (uv_thread_create(&thread->uv, on_thread, thread) != 0) {
        uv_close((uv_handle_t *)&thread->ended, on_closed_free);
        return ERR_NOMEM;
    }
    loop->threads++;
    return ERR_OK;
}

struct resolve {
    uv_getaddrinfo_t uv;
    struct loop *loop;
    resolve_cb *cb;
    resolve_all_cb *all_cb; /* in place of it */
    void *data;
};

static void on_resolved(uv_getaddrinfo_t *uv, int status, struct addrinfo *list)
{
    struct resolve *resolve = uv->data;
    resolve->loop->resolving--;
    if (resolve->all_cb != NULL)
        resolve->all_cb(resolve->data, status != 0 || list == NULL ? ERR_NOT_FOUND : ERR_OK, list);
    else if (status != 0 || list == NULL)
        resolve->cb(resolve->data, ERR_NOT_FOUND, NULL, 0);
    else
        resolve->cb(resolve->data, ERR_OK, list->ai_addr, list->ai_addrlen);
    if (list != NULL)
        uv_freeaddrinfo(list);
    free(resolve);
}

/* "fe80::1%eth0": the zone is an interface, by its name or number (RFC 4007, section 11). */
static bool parse_v6(const char *host, struct sockaddr_in6 *v6)
{
    char address[INET6_ADDRSTRLEN];
    const char *zone = strchr(host, '%');
    if (zone == NULL)
        return inet_pton(AF_INET6, host, &v6->sin6_addr) == 1;
    v6->sin6_scope_id = if_nametoindex(zone + 1);
    if (v6->sin6_scope_id == 0)
        v6->sin6_scope_id = (uint32_t)strtoul(zone + 1, NULL, 10);
    return v6->sin6_scope_id != 0 &&
           text_format(address, sizeof(address), "%.*s", (int)(zone - host), host) &&
           inet_pton(AF_INET6, address, &v6->sin6_addr) == 1;
}

socklen_t loop_parse_address(const char *host, uint16_t port, struct sockaddr_storage *address)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    if (inet_pton(AF_INET, host, &v4.sin_addr) == 1) {
        memcpy(address, &v4, sizeof(v4));
        return sizeof(v4);
    }
    if (parse_v6(host, &v6)) {
        memcpy(address, &v6, sizeof(v6));
        return sizeof(v6);
    }
    return 0;
}

struct literal {
    uv_timer_t uv; /* only closed: the next turn tells of that, also when the loop goes */
    struct sockaddr_storage address;
    socklen_t size;
    resolve_cb *cb;
    void *data;
};

static void on_literal(uv_handle_t *uv)
{
    struct literal *literal = uv->data;
    literal->cb(literal->data, ERR_OK, (const struct sockaddr *)&literal->address, literal->size);
    free(literal);
}

static int report_literal(struct loop *loop, const struct literal *from)
{
    struct literal *literal = malloc(sizeof(*literal));
    if (literal == NULL)
        return ERR_NOMEM;
    *literal = *from;
    uv_timer_init(&loop->uv, &literal->uv);
    literal->uv.data = literal;
    uv_close((uv_handle_t *)&literal->uv, on_literal);
    return ERR_OK;
}

static int start_resolving(const struct resolve *from, const char *host, uint16_t port)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct loop *loop = from->loop;
    char service[8];
    if (loop->resolving >= RESOLVES_MAX)
        return ERR_AGAIN;
    struct resolve *resolve = malloc(sizeof(*resolve));
    if (resolve == NULL)
        return ERR_NOMEM;
    *resolve = *from;
    resolve->uv.data = resolve;
    text_format(service, sizeof(service), "%u", (unsigned)port);
    if (uv_getaddrinfo(&loop->uv, &resolve->uv, on_resolved, host, service, &hints) != 0) {
        free(resolve);
        return ERR_INVALID;
    }
    loop->resolving++;
    return ERR_OK;
}

int loop_resolve(struct loop *loop, const char *host, uint16_t port, resolve_cb *cb, void *data)
{
    struct literal literal = {.cb = cb, .data = data};
    literal.size = loop_parse_address(host, port, &literal.address);
    if (literal.size > 0)
        return report_literal(loop, &literal);
    return start_resolving(&(struct resolve){.loop = loop, .cb = cb, .data = data}, host, port);
}

int loop_resolve_all(struct loop *loop, const char *host, uint16_t port, resolve_all_cb *cb,
                     void *data)
{
    return start_resolving(&(struct resolve){.loop = loop, .all_cb = cb, .data = data}, host, port);
}

struct known_names *loop_names(const struct loop *loop)
{
    return loop == NULL ? NULL : loop->names;
}

void loop_set_names(struct loop *loop, struct known_names *names)
{
    loop->names = names;
}
