/* Runs the kinds of ephor_check.h: brings them what came over a connection or in answers of HTTP,
 * sends what they say, keeps the time, and makes one observation of it all. */
#include "checks/check_ops.h"
#include "checks/client_cert.h"
#include "checks/kinds.h"
#include "checks/own_socket.h"
#include "checks/range.h"
#include "checks/talk_kind.h"
#include "checks/talk_run.h"

#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/stream.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <xxhash.h>

enum {
    TRIES = 4,           /* of a datagram */
    CONNECTIONS_MAX = 4, /* one after the other */
    STEP_SIZE = 1024,
    KEEP_RUNS = 3,
    KEEP_MIN_MS = 60000,
};

/* ---------------------------------------------------------------- settings */

/* ---------------------------------------------------------------- the end */

static void begin(struct talk_run *t)
{
    t->has_begun = true;
    t->kind->begin(&t->talk);
}

static int open_stream(struct talk_run *t);

static bool connects_again(struct talk_run *t)
{
    if (t->has_ended || !t->wants_another)
        return false;
    t->wants_another = t->is_secured = t->is_datagram = false;
    timer_free(t->again);
    t->again = NULL;
    stream_free(t->stream);
    t->stream = NULL;
    if (open_stream(t) == ERR_OK)
        return true;
    talk_end(&t->talk, EPHOR_UNKNOWN, "local", "this controller is out of memory");
    return false;
}

/* After each callback of the kind. True: it is over with this connection. */
static bool ends(struct talk_run *t)
{
    if (connects_again(t))
        return true;
    if (!t->has_ended)
        return false;
    talk_finish(t);
    return true;
}

static void on_reconnect(struct ephor_talk *talk)
{
    struct talk_run *t = talk_run_of(talk);
    if (t->stream == NULL || ++t->connections >= CONNECTIONS_MAX)
        talk_end(talk, EPHOR_UNKNOWN, "unsupported", "it needs too many connections");
    t->wants_another = true;
}

static enum request_phase phase_of(const struct talk_run *t)
{
    if (t->socket == NULL)
        return t->stream == NULL ? CLIENT_WAITING : stream_phase(t->stream);
    return !own_socket_is_resolved(t->socket)   ? CLIENT_RESOLVING
           : own_socket_is_connected(t->socket) ? CLIENT_WAITING
                                                : CLIENT_CONNECTING;
}

static void on_deadline(void *data)
{
    struct talk_run *t = data;
    char text[STREAM_HOST_SIZE + 40];
    text_format(text, sizeof(text), "name '%s' does not resolve in time", t->host);
    enum request_phase phase = phase_of(t);
    if (t->has_begun && t->kind->api >= 3 && t->kind->timed_out != NULL)
        t->kind->timed_out(&t->talk);
    talk_fail(t, phase == CLIENT_RESOLVING ? ERR_NOT_FOUND : ERR_TIMEOUT, text, phase);
}

static int64_t on_now(struct ephor_talk *talk)
{
    (void)talk;
    return now_wall_us();
}

static uint64_t on_random(struct ephor_talk *talk)
{
    uint64_t bits = 0;
    if (getrandom(&bits, sizeof(bits), 0) != (ssize_t)sizeof(bits))
        talk_end(talk, EPHOR_UNKNOWN, "local", "this controller has no random numbers");
    return bits;
}

static uint64_t hash_text(uint64_t seed, const char *text)
{
    return XXH3_64bits_withSeed(text, strlen(text), seed);
}

/* A check whose settings change starts with new memory. */
static uint64_t hash_check(const struct talk_run *t)
{
    uint64_t hash = hash_text(hash_text(t->id_hash, t->host), t->port);
    const char *at = t->params;
    for (size_t i = 0; i < t->n_params; i++, at += strlen(at) + 1)
        hash = hash_text(hash, at);
    return hash;
}

static void *on_keep(struct ephor_talk *talk, const char *name, size_t size)
{
    const struct talk_run *t = talk_run_of(talk);
    struct kinds *kinds = t->run->context->kinds;
    if (kinds == NULL)
        return NULL;
    uint64_t key = hash_text(name == NULL ? hash_check(t) : hash_text(0, name), t->kind->name);
    return kept_find(kinds_kept(kinds), key, size, now_mono_ms(),
                     KEEP_MIN_MS + KEEP_RUNS * (t->interval_ms + t->timeout_ms));
}

/* ---------------------------------------------------------------- figures */

static void on_item(struct ephor_talk *talk, const char *name, enum ephor_state state)
{
    struct talk_run *t = talk_run_of(talk);
    char masked[PERFDATA_ITEM_SIZE];
    text_copy(masked, sizeof(masked), name);
    mask_text_with(masked, talk_setting(talk, "password"));
    if (!t->has_ended)
        observation_add_item(&t->run->observation, masked, (Ephor__State)((unsigned)state % 4));
}

static void on_serves(struct ephor_talk *talk)
{
    talk_run_of(talk)->serves = true;
}

static void on_abstain(struct ephor_talk *talk)
{
    talk_run_of(talk)->abstains = true;
}

static void add_violation(struct violations *list, const char *text)
{
    size_t used = strlen(list->text);
    list->count++;
    if (text_format(list->text + used, sizeof(list->text) - used, "%s; ", text))
        return;
    list->text[used] = '\0';
    list->omitted++;
}

static void on_measure(struct ephor_talk *talk, const char *label, double value, const char *unit,
                       const char *warning, const char *critical)
{
    struct talk_run *t = talk_run_of(talk);
    size_t used = strlen(t->figures);
    bool is_critical = range_breaks(critical, value);
    char item[PERFDATA_ITEM_SIZE];
    if (text_format(item, sizeof(item), " %s=%.15g%s;%s;%s", label, value, unit, warning,
                    critical) &&
        used + strlen(item) < sizeof(t->figures))
        memcpy(t->figures + used, item, strlen(item) + 1);
    else
        t->run->has_dropped_figures = true;
    if (t->has_ended || (!is_critical && !range_breaks(warning, value)))
        return;
    check_format_violation(item, sizeof(item), label, value, unit,
                           is_critical ? critical : warning);
    add_violation(is_critical ? &t->critical : &t->warning, item);
    on_item(talk, label, is_critical ? EPHOR_CRITICAL : EPHOR_WARNING);
}

/* ---------------------------------------------------------------- streams and datagrams */

static void send_again(struct talk_run *t)
{
    if (t->kind->api >= 2 && t->kind->begins_again)
        begin(t);
    else
        stream_send(t->stream, t->datagram, t->datagram_size);
}

/* Of datagrams also when another address of the name is asked. */
static void on_open(void *data)
{
    struct talk_run *t = data;
    if (t->is_datagram && t->datagram != NULL)
        send_again(t);
    else
        begin(t);
    ends(t);
}

static void on_again(void *data)
{
    struct talk_run *t = data;
    if (!stream_next_address(t->stream))
        send_again(t);
    ends(t);
}

/* Until the kind says something else: what comes may be the answer to another question. Without
 * memory it is sent once. */
static void repeat_datagram(struct talk_run *t, const void *bytes, size_t size)
{
    char *copy = realloc(t->datagram, size);
    if (copy == NULL)
        return;
    memcpy(copy, bytes, size);
    t->datagram = copy;
    t->datagram_size = size;
    if (t->again == NULL)
        t->again = timer_new(t->run->context->loop, on_again, t);
    if (t->again != NULL)
        timer_start(t->again, t->timeout_ms / TRIES, t->timeout_ms / TRIES);
}

static size_t on_input(void *data, const char *bytes, size_t size)
{
    struct talk_run *t = data;
    size_t used = t->kind->take(&t->talk, bytes, size);
    return ends(t) ? 0 : used;
}

static void on_stream_end(void *data, int err, const char *text)
{
    struct talk_run *t = data;
    size_t size;
    const char *bytes = stream_unused(t->stream, &size);
    if (err == ERR_CLOSED && stream_is_connected(t->stream) && t->kind->closed != NULL)
        t->kind->closed(&t->talk, bytes, size);
    if (!ends(t))
        talk_fail(t, err, text, stream_phase(t->stream));
}

/* All but the password. */
static void on_step(void *data, const char *text)
{
    struct talk_run *t = data;
    const struct check_context *context = t->run->context;
    char copy[STEP_SIZE];
    text_copy(copy, sizeof(copy), text);
    mask_text_with(copy, talk_setting(&t->talk, "password"));
    context->on_step(context->step_data, copy);
}

static int open_stream(struct talk_run *t)
{
    static const struct stream_ops quiet = {on_open, on_input, on_stream_end, NULL};
    static const struct stream_ops loud = {on_open, on_input, on_stream_end, on_step};
    const struct check_context *context = t->run->context;
    struct stream_params params = {
        .host = t->host,
        .port = (uint16_t)strtoul(t->port, NULL, 10),
        .is_datagram = t->is_datagram,
        .accepts_any_sender = t->kind->api >= 4 && t->kind->accepts_any_sender,
        .is_tcp_probe = t->kind->take == NULL,
        .is_http2 = t->kind->api >= 3 && t->kind->is_http2,
        .is_secure = t->tls == TLS_YES,
        .trust = t->tls == TLS_NO ? NULL : context->trust,
        .name = t->tls_name,
        .ca_path = t->ca_path,
        .tls_verify = t->tls_verify,
        .cert = check_secret_of(context, talk_param(t, "tls_cert")),
        .key = check_secret_of(context, talk_param(t, "tls_key")),
        .in_max = IN_MAX,
    };
    t->stream = stream_open(context->loop, &params, context->on_step == NULL ? &quiet : &loud, t);
    return t->stream == NULL ? ERR_NOMEM : ERR_OK;
}

static void on_secure(struct ephor_talk *talk)
{
    struct talk_run *t = talk_run_of(talk);
    if (t->has_ended || t->stream == NULL || t->is_secured)
        return;
    t->is_secured = true;
    stream_secure(t->stream);
}

/* ---------------------------------------------------------------- a socket of the kind's own */

static void on_address(void *data)
{
    struct talk_run *t = data;
    begin(t);
    ends(t);
}

static void on_ready(void *data, int events)
{
    struct talk_run *t = data;
    t->kind->ready(&t->talk, events);
    ends(t);
}

static void on_socket_end(void *data, int err, const char *text)
{
    talk_fail(data, err, text, CLIENT_WAITING);
}

static void on_watch(struct ephor_talk *talk, int fd, int events)
{
    struct talk_run *t = talk_run_of(talk);
    int err = t->has_ended || t->socket == NULL ? ERR_OK : own_socket_watch(t->socket, fd, events);
    if (err == ERR_LIMIT)
        talk_end(talk, EPHOR_CRITICAL, "protocol", "the answer is too long");
    else if (err != ERR_OK)
        talk_end(talk, EPHOR_UNKNOWN, "local", "its socket cannot be watched");
}

static void on_certificate(struct ephor_talk *talk, const void *ssl)
{
    if (ssl != NULL)
        talk_run_of(talk)->certificate = server_certificate_read(ssl);
}

static int open_socket(struct talk_run *t)
{
    static const struct own_socket_ops quiet = {on_address, on_ready, on_socket_end, NULL};
    static const struct own_socket_ops loud = {on_address, on_ready, on_socket_end, on_step};
    const struct check_context *context = t->run->context;
    t->socket = own_socket_new(context->loop, t->host, (uint16_t)strtoul(t->port, NULL, 10), IN_MAX,
                               context->on_step == NULL ? &quiet : &loud, t);
    return t->socket == NULL ? ERR_NOMEM : ERR_OK;
}

/* ---------------------------------------------------------------- sending */

static void on_send(struct ephor_talk *talk, const void *bytes, size_t size)
{
    struct talk_run *t = talk_run_of(talk);
    if (t->has_ended || size == 0 || t->socket != NULL)
        return;
    if (t->kind->way == EPHOR_HTTP)
        talk_ask_http(t, bytes, size);
    else if (stream_send(t->stream, bytes, size) == ERR_LIMIT)
        talk_end(talk, EPHOR_UNKNOWN, "local", "the server does not read the whole request");
    if (t->is_datagram)
        repeat_datagram(t, bytes, size);
}

/* ---------------------------------------------------------------- the beginning */

/* The texts of a check, one after the other: the policy may go while this runs. */
static size_t texts_size(const Ephor__Check *check)
{
    size_t size = strlen(check->host) + strlen(check->tls_ca) + strlen(check->secret_file) + 3;
    for (size_t i = 0; i < check->n_params; i++)
        size += strlen(check->params[i]) + 1;
    return size;
}

static char *put_text(char **at, const char *text)
{
    char *put = *at;
    size_t size = strlen(text) + 1;
    memcpy(put, text, size);
    *at += size;
    return put;
}

/* The host keeps its final dot, which stops the resolver from appending search domains. */
static void encode_names(struct talk_run *t)
{
    const char *name = talk_param(t, "tls_name");
    t->host = dns_name_encode(t->host, t->host_room);
    name = dns_name_encode_bare(name[0] == '\0' ? t->host : name, t->tls_name_room);
    t->tls_name = name == t->host ? "" : name;
}

static void keep_settings(struct talk_run *t, const Ephor__Check *check, char *at)
{
    t->host = put_text(&at, check->host);
    t->ca_path = put_text(&at, check->tls_ca);
    t->secret_file = put_text(&at, check->secret_file);
    t->params = at;
    t->n_params = check->n_params;
    for (size_t i = 0; i < check->n_params; i++)
        put_text(&at, check->params[i]);
    encode_names(t);
    t->timeout_ms = check->timeout_ms;
    t->interval_ms = check->interval_ms;
    t->id_hash = hash_text(0, check->id);
    t->warning_days = check->tls_warning_days;
    t->critical_days = check->tls_critical_days;
    t->tls_verify = check->tls_verify;
    const char *tls = talk_param(t, "tls");
    t->tls = t->kind->way == EPHOR_TLS || strcmp(tls, "yes") == 0 ? TLS_YES
             : strcmp(tls, "start") == 0                          ? TLS_START
                                                                  : TLS_NO;
    bool is_tls_port = t->tls == TLS_YES && t->kind->tls_port != 0;
    uint32_t usual = is_tls_port ? t->kind->tls_port : t->kind->port;
    text_format(t->port, sizeof(t->port), "%u", check->port == 0 ? usual : check->port);
}

static struct talk_run *talk_new(struct check_run *run, const Ephor__Check *check,
                                 const struct ephor_kind *kind)
{
    static const struct ephor_talk_ops ops = {
        talk_setting, on_send,   on_secure, on_measure,     talk_end, on_now,    on_reconnect,
        on_watch,     on_random, on_keep,   on_certificate, on_item,  on_serves, on_abstain};
    struct talk_run *t = calloc(1, sizeof(*t) + kind->own_size + texts_size(check));
    if (t == NULL)
        return NULL;
    t->talk = (struct ephor_talk){.ops = &ops, .own = t->own};
    t->run = run;
    t->kind = kind;
    t->is_datagram = kind->way == EPHOR_DATAGRAM;
    keep_settings(t, check, (char *)t->own + kind->own_size);
    t->timer = timer_new(run->context->loop, on_deadline, t);
    if (t->timer != NULL)
        return t;
    free(t);
    return NULL;
}

static int talk_start(struct check_run *run, const Ephor__Check *check)
{
    const struct ephor_kind *kind = talk_find_kind(run, check);
    if (kind == NULL || !client_cert_is_there(run, check))
        return check_finish_later(run);
    struct talk_run *t = talk_new(run, check, kind);
    if (t == NULL)
        return ERR_NOMEM;
    run->impl = t;
    timer_start(t->timer, t->timeout_ms, 0);
    if (kind->way != EPHOR_HTTP) {
        int err = kind->way == EPHOR_OWN ? open_socket(t) : open_stream(t);
        if (err != ERR_OK)
            talk_free(t);
        return err;
    }
    begin(t);
    if (t->has_asked && !t->has_ended)
        return ERR_OK;
    talk_free(t);
    return check_finish_later(run);
}

static void talk_cancel(struct check_run *run)
{
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    talk_free(run->impl);
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_talk_ops = {talk_start, talk_cancel};
