/* One target. Text is only worth something while it is new: what did not arrive is replaced by the
 * next page. Of remote write, where each sample has its time, batches wait until they are taken. */
#include "orchestrator/status/metrics/push_target.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/metrics/remote_write.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    FIRST_MS = 1000, /* so that there is something to tell */
    DELETE_MS = 1000,
    BACK_OFF_MS = 1000,
    BACK_OFF_MAX_MS = 60000,
    ANSWER_MAX = 4096,
    SAID_MAX = 200,
    TOO_MANY_REQUESTS = 429
};

static void send_next(struct push_target *t);
static void end_now(struct push_target *t);

/* Not at once: this may be an answer that the client is telling, and the client goes then. */
void push_report_end(struct push *push)
{
    if (push->targets == NULL && push->on_end != NULL)
        timer_start(push->end, 0, 0);
}

static void remove_target(struct push_target *target)
{
    struct push *push = target->push;
    struct push_target **at = &push->targets;
    while (*at != target)
        at = &(*at)->next;
    *at = target->next;
    while (target->first != NULL) {
        struct batch *batch = target->first;
        target->first = batch->next;
        free(batch);
    }
    buf_close(&target->before);
    timer_free(target->timer);
    timer_free(target->retry);
    explicit_bzero(target->about->secret, strlen(target->about->secret));
    ephor__push_target__free_unpacked(target->about, NULL);
    free(target);
    push_report_end(push);
}

static void drop_first(struct push_target *t)
{
    struct batch *batch = t->first;
    t->first = batch->next;
    if (t->first == NULL)
        t->last = NULL;
    t->waiting_bytes -= batch->size;
    free(batch);
}

/* ---------------------------------------------------------------- answers */

/* The first line of what it says, safe to print. */
static const char *first_line(const struct http_answer *answer, char text[SAID_MAX])
{
    mask_sanitize(text, SAID_MAX, answer->body, answer->body_size);
    text[strcspn(text, "\n")] = '\0';
    return text;
}

/* Told when it begins, and when it is over. */
static void report_trouble(struct push_target *t, const struct http_answer *answer, bool is_refused)
{
    char said[SAID_MAX];
    if (t->is_in_trouble)
        return;
    t->is_in_trouble = true;
    if (answer->err != ERR_OK)
        log_warning("push", "%s is unreachable; trying again: %s", t->about->name, answer->text);
    else
        log_warning("push", "%s %s: status %d %s", t->about->name,
                    is_refused ? "rejects metrics; check its url and this answer"
                               : "cannot accept metrics at the moment; trying again",
                    answer->status, first_line(answer, said));
}

static void try_later(struct push_target *t)
{
    t->back_off_ms = t->back_off_ms == 0 ? BACK_OFF_MS : 2 * t->back_off_ms;
    if (t->back_off_ms > BACK_OFF_MAX_MS)
        t->back_off_ms = BACK_OFF_MAX_MS;
    t->is_waiting = true;
    timer_start(t->retry, t->back_off_ms, 0);
}

static void on_taken(struct push_target *t)
{
    if (t->is_in_trouble)
        log_info("push", "%s accepts metrics again", t->about->name);
    t->is_in_trouble = false;
    t->back_off_ms = 0;
    t->count.ok++;
    t->count.success_wall_ms = now_wall_ms();
}

static void on_answer(void *data, const struct http_answer *answer)
{
    struct push_target *t = data;
    bool is_taken = answer->err == ERR_OK && answer->status >= 200 && answer->status < 300;
    bool may_help = !is_taken && (answer->err != ERR_OK || answer->status >= 500 ||
                                  answer->status == TOO_MANY_REQUESTS);
    t->call = NULL;
    if (is_taken)
        on_taken(t);
    else
        report_trouble(t, answer, !may_help);
    t->count.failed += may_help;
    if (!is_taken && !may_help) {
        t->count.refused++;
        t->count.dropped++;
    }
    if (may_help && t->about->kind == EPHOR__PUSH_KIND__REMOTE_WRITE) {
        try_later(t);
        return;
    }
    if (t->first != NULL)
        drop_first(t);
    if (t->is_ending)
        end_now(t);
    else
        send_next(t);
}

/* ---------------------------------------------------------------- requests */

static int start(struct push_target *t, const char *method, const struct batch *batch,
                 int64_t timeout_ms, http_answer_cb *cb)
{
    bool is_remote = t->about->kind == EPHOR__PUSH_KIND__REMOTE_WRITE;
    struct errbuf e = {.text = ""};
    char headers[512];
    text_format(headers, sizeof(headers), "%sExpect:%s%s",
                is_remote ? "Content-Type: application/x-protobuf\n"
                            "Content-Encoding: snappy\n"
                            "X-Prometheus-Remote-Write-Version: 0.1.0\n"
                          : "Content-Type: text/plain; version=0.0.4; charset=utf-8\n",
                t->about->tenant[0] == '\0' ? "" : "\nX-Scope-OrgID: ", t->about->tenant);
    const struct http_request request = {.url = t->url,
                                         .method = method,
                                         .body = batch == NULL ? NULL : batch->bytes,
                                         .body_size = batch == NULL ? 0 : batch->size,
                                         .headers = headers,
                                         .user = t->about->user,
                                         .password = t->about->secret,
                                         .ca_path = t->about->tls_ca,
                                         .route = HTTP_PROXY,
                                         .tls_verify = true,
                                         .keepalive_s = HTTP_KEEPALIVE_S,
                                         .timeout_ms = timeout_ms,
                                         .body_max = ANSWER_MAX};
    int err = http_start(&t->call, t->push->http, &request, cb, t, &e);
    if (err != ERR_OK && !t->is_in_trouble)
        log_error("push", "%s: %s", t->about->name, e.text);
    t->is_in_trouble = t->is_in_trouble || err != ERR_OK;
    return err;
}

static void send_next(struct push_target *t)
{
    if (t->is_ending || t->is_waiting || t->call != NULL || t->first == NULL)
        return;
    const char *method = t->about->kind == EPHOR__PUSH_KIND__PUSHGATEWAY ? "PUT" : "POST";
    if (start(t, method, t->first, t->about->timeout_ms, on_answer) == ERR_OK)
        return;
    t->count.failed++;
    try_later(t);
}

static void on_retry(void *data)
{
    struct push_target *t = data;
    t->is_waiting = false;
    send_next(t);
}

/* ---------------------------------------------------------------- batches */

/* The oldest make room; that which is under way has to stay, for its answer is about it. */
static void make_room(struct push_target *t, size_t size)
{
    while (t->first != NULL && t->waiting_bytes + size > t->about->buffer_bytes) {
        struct batch *kept = t->call != NULL ? t->first : NULL;
        if (kept != NULL && kept->next == NULL)
            return;
        if (kept != NULL)
            t->first = kept->next;
        drop_first(t);
        if (kept != NULL) {
            kept->next = t->first;
            t->first = kept;
            t->last = t->last == NULL ? kept : t->last;
        }
        t->count.dropped++;
    }
}

static void add_batch(struct push_target *t, struct batch *batch)
{
    make_room(t, batch->size);
    batch->next = NULL;
    if (t->last != NULL)
        t->last->next = batch;
    else
        t->first = batch;
    t->last = batch;
    t->waiting_bytes += batch->size;
}

static struct batch *batch_new(const struct buf *body)
{
    struct batch *batch = malloc(sizeof(*batch) + body->size + 1);
    if (batch == NULL)
        return NULL;
    batch->next = NULL;
    batch->size = body->size;
    memcpy(batch->bytes, buf_string(body), body->size + 1);
    return batch;
}

/* ---------------------------------------------------------------- the end of all series */

static void on_marked(void *data, const struct http_answer *answer);

static void send_mark(struct push_target *t)
{
    if (t->first == NULL || start(t, "POST", t->first, DELETE_MS, on_marked) != ERR_OK)
        remove_target(t);
}

static void on_marked(void *data, const struct http_answer *answer)
{
    struct push_target *t = data;
    t->call = NULL;
    if (answer->err != ERR_OK || answer->status >= 300) {
        remove_target(t);
        return;
    }
    drop_first(t);
    send_mark(t);
}

static void start_making(struct push_target *t, struct buf *page);

/* Remote Write 1.0: senders MUST mark series that end. An empty page after the last one does. */
static void end_series(struct push_target *t)
{
    struct buf page;
    while (t->first != NULL)
        drop_first(t);
    if (t->count.success_wall_ms > 0 && !t->is_in_trouble) {
        buf_init(&page, METRICS_LIMIT);
        t->is_marking = true;
        start_making(t, &page);
    }
    if (!t->is_making)
        remove_target(t);
}

/* ---------------------------------------------------------------- remote write, on a thread */

struct making {
    struct push_target *target; /* not for the thread */
    char job[64], instance[64], cluster[64];
    int64_t wall_ms;
    struct buf page, before;
    struct batch *first, **end;
};

static void on_body(void *data, const struct buf *body, uint32_t series)
{
    struct making *making = data;
    struct batch *batch = batch_new(body);
    (void)series;
    if (batch == NULL)
        return;
    *making->end = batch;
    making->end = &batch->next;
}

static void make_batches(void *data)
{
    struct making *making = data;
    making->end = &making->first;
    remote_write_make(&(struct remote_write){.page = buf_string(&making->page),
                                             .before = buf_string(&making->before),
                                             .job = making->job,
                                             .instance = making->instance,
                                             .cluster = making->cluster,
                                             .wall_ms = making->wall_ms},
                      on_body, making);
}

static void on_made(void *data)
{
    struct making *making = data;
    struct push_target *t = making->target;
    t->is_making = false;
    t->before = making->page;
    buf_close(&making->before);
    for (struct batch *batch = making->first, *next; batch != NULL; batch = next) {
        next = batch->next;
        add_batch(t, batch);
    }
    free(making);
    if (t->is_marking)
        send_mark(t);
    else if (t->is_ending)
        end_series(t);
    else
        send_next(t);
}

/* Takes the page. */
static void start_making(struct push_target *t, struct buf *page)
{
    struct making *making = calloc(1, sizeof(*making));
    if (making != NULL) {
        *making = (struct making){
            .target = t, .wall_ms = now_wall_ms(), .page = *page, .before = t->before};
        text_copy(making->job, sizeof(making->job), t->about->job);
        text_copy(making->instance, sizeof(making->instance), t->instance);
        text_copy(making->cluster, sizeof(making->cluster), t->about->cluster);
        t->is_making = loop_work(t->push->loop, make_batches, on_made, making) == ERR_OK;
    }
    if (t->is_making) {
        buf_init(&t->before, METRICS_LIMIT); /* it is the thread's now */
        return;
    }
    free(making);
    buf_close(page);
}

/* ---------------------------------------------------------------- life */

static void on_interval(void *data)
{
    struct push_target *t = data;
    bool is_remote = t->about->kind == EPHOR__PUSH_KIND__REMOTE_WRITE;
    struct buf page;
    if (t->is_ending) {
        end_now(t);
        return;
    }
    if (t->is_making || (!is_remote && t->call != NULL))
        return;
    buf_init(&page, METRICS_LIMIT);
    t->push->page(t->push->data, &page);
    if (page.failed) {
        buf_close(&page);
        return;
    }
    if (is_remote) {
        start_making(t, &page);
        return;
    }
    struct batch *batch = batch_new(&page);
    buf_close(&page);
    while (t->first != NULL) /* it is old */
        drop_first(t);
    if (batch != NULL)
        add_batch(t, batch);
    send_next(t);
}

struct push_target *push_target_new(struct push *push, const Ephor__PushTarget *about,
                                    const char *instance)
{
    struct push_target *t = calloc(1, sizeof(*t));
    if (t == NULL)
        return NULL;
    t->push = push;
    t->about = message_copy(about);
    t->timer = timer_new(push->loop, on_interval, t);
    t->retry = timer_new(push->loop, on_retry, t);
    if (t->about == NULL || t->timer == NULL || t->retry == NULL) {
        timer_free(t->timer);
        timer_free(t->retry);
        ephor__push_target__free_unpacked(t->about, NULL);
        free(t);
        return NULL;
    }
    text_copy(t->instance, sizeof(t->instance), instance);
    size_t size = strlen(about->url);
    while (size > 0 && about->url[size - 1] == '/')
        size--;
    if (about->kind == EPHOR__PUSH_KIND__PUSHGATEWAY) /* names have nothing to escape */
        text_format(t->url, sizeof(t->url), "%.*s/metrics/job/%s/cluster/%s/instance/%s", (int)size,
                    about->url, about->job, about->cluster, instance);
    else
        text_copy(t->url, sizeof(t->url), about->url);
    buf_init(&t->before, METRICS_LIMIT);
    int64_t first_ms = about->interval_ms < FIRST_MS ? about->interval_ms : FIRST_MS;
    timer_start(t->timer, first_ms, about->interval_ms);
    return t;
}

static void on_deleted(void *data, const struct http_answer *answer)
{
    struct push_target *t = data;
    t->call = NULL;
    if (answer->err != ERR_OK || answer->status >= 300)
        log_warning("push", "%s keeps the metrics of this controller: deleting them failed",
                    t->about->name);
    remove_target(t);
}

/* A Pushgateway never forgets by itself: figures of a controller that is gone would look alive. */
static void end_now(struct push_target *t)
{
    timer_stop(t->timer);
    if (t->call != NULL)
        http_drop(t->call);
    t->call = NULL;
    bool is_known = t->count.success_wall_ms > 0;
    if (t->about->kind == EPHOR__PUSH_KIND__PUSHGATEWAY && is_known &&
        start(t, "DELETE", NULL, DELETE_MS, on_deleted) == ERR_OK)
        return;
    t->call = NULL;
    if (t->about->kind != EPHOR__PUSH_KIND__REMOTE_WRITE)
        remove_target(t);
    else if (!t->is_making)
        end_series(t);
}

/* What is on its way to a Pushgateway could arrive behind the word to forget it. */
void push_target_end(struct push_target *t)
{
    t->is_ending = true;
    timer_stop(t->retry);
    if (t->about->kind == EPHOR__PUSH_KIND__PUSHGATEWAY && t->call != NULL)
        timer_start(t->timer, DELETE_MS, 0);
    else
        end_now(t);
}
