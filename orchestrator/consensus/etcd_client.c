#include "orchestrator/consensus/etcd_client.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http_client.h"

#include <stdlib.h>
#include <string.h>

enum {
    URL_SIZE = 512,
    TOKEN_SIZE = 3072, /* a JWT fits */
    BODY_MAX = 2 * ETCD_RECORDS_MAX * ETCD_RECORD_MAX,
    LOGIN = ETCD_SLOTS,
};

struct slot {
    struct etcd_client *client;
    struct etcd_call call; /* cb NULL: it is free */
    struct http_call *http;
    uint32_t endpoint;
    struct timer *timer; /* tells of `err` */
    int err;
    struct errbuf text;
};

struct etcd_client {
    const struct backend_settings *settings;
    void *data;
    struct http_client *http;
    struct slot slots[ETCD_SLOTS + 1];
    uint32_t endpoint;
    bool is_logged_in;
    char token[TOKEN_SIZE]; /* "": none */
};

static void finish(struct slot *slot, int err, const json_t *reply, const char *text)
{
    struct etcd_client *client = slot->client;
    etcd_reply_cb *cb = slot->call.cb;
    int number = (int)(slot - client->slots);
    json_decref(slot->call.body);
    slot->call = (struct etcd_call){.cb = NULL};
    slot->http = NULL;
    slot->err = ERR_OK;
    cb(number == LOGIN ? client : client->data, number, err, reply, text);
}

static void on_timer(void *data)
{
    struct slot *slot = data;
    struct errbuf text = slot->text;
    finish(slot, slot->err, NULL, text.text);
}

static void fail_soon(struct slot *slot, int err, const char *text)
{
    slot->err = err_set(&slot->text, err, "%s", text);
    timer_start(slot->timer, 0, 0);
}

static int open_answer(const struct http_answer *answer, json_t **reply, struct errbuf *e)
{
    *reply = NULL;
    if (answer->err != ERR_OK)
        return err_set(e, answer->err == ERR_TIMEOUT ? ERR_TIMEOUT : ERR_UNREACHABLE, "%s",
                       answer->text);
    return etcd_reply_open(answer->status, answer->body, answer->body_size, reply, e);
}

static void on_answer(void *data, const struct http_answer *answer)
{
    struct slot *slot = data;
    struct etcd_client *client = slot->client;
    const struct backend_settings *settings = client->settings;
    struct errbuf e = {""};
    json_t *reply;
    int err = open_answer(answer, &reply, &e);
    if (err == ERR_STALE || err == ERR_DENIED) /* the next call logs in, maybe as another user */
        client->is_logged_in = false;
    if (err == ERR_STALE) {
        err = settings->user[0] == '\0' ? ERR_DENIED : ERR_IO;
    } else if (err != ERR_OK && err != ERR_UNSUPPORTED && slot->endpoint == client->endpoint) {
        client->endpoint = (client->endpoint + 1) % settings->endpoint_count;
    }
    err_wrap(&e, "%s", settings->endpoints[slot->endpoint]);
    finish(slot, err, reply, e.text);
    json_decref(reply);
}

/* A member without a leader would let a call wait; with that header it refuses at once. */
static int start_http(struct slot *slot, struct http_client *http, http_answer_cb *cb, void *data)
{
    struct etcd_client *client = slot->client;
    const struct backend_settings *settings = client->settings;
    const char *endpoint = settings->endpoints[client->endpoint];
    char url[URL_SIZE], headers[TOKEN_SIZE + 64];
    bool has_token = client->is_logged_in && client->token[0] != '\0';
    char *body = json_dumps(slot->call.body, JSON_COMPACT);
    if (body == NULL)
        return err_set(&slot->text, ERR_NOMEM, "out of memory");
    text_format(url, sizeof(url), "%s%sv3/%s", endpoint,
                endpoint[strlen(endpoint) - 1] == '/' ? "" : "/", slot->call.path);
    text_format(headers, sizeof(headers), "Grpc-Metadata-hasleader: true\nExpect:%s%s",
                has_token ? "\nAuthorization: " : "", has_token ? client->token : "");
    struct http_request request = {.url = url,
                                   .ca_path = settings->tls_ca,
                                   .tls_verify = true,
                                   .cert = settings->tls_cert,
                                   .key = settings->tls_key,
                                   .keepalive_s = HTTP_KEEPALIVE_S,
                                   .body = body,
                                   .body_size = strlen(body),
                                   .headers = headers,
                                   .timeout_ms = slot->call.timeout_ms,
                                   .body_max = BODY_MAX};
    slot->endpoint = client->endpoint;
    int err = http_start(&slot->http, http, &request, cb, data, &slot->text);
    explicit_bzero(body, request.body_size);
    free(body);
    return err;
}

static void start(struct slot *slot)
{
    slot->err = start_http(slot, slot->client->http, on_answer, slot);
    if (slot->err != ERR_OK)
        timer_start(slot->timer, 0, 0);
}

static bool keep_token(struct etcd_client *client, const json_t *reply)
{
    const char *token = json_string_value(json_object_get(reply, "token"));
    return token != NULL && strpbrk(token, "\r\n") == NULL &&
           text_copy(client->token, sizeof(client->token), token);
}

/* A user may be configured before authentication is enabled. */
static void on_login(void *data, int login, int err, const json_t *reply, const char *text)
{
    struct etcd_client *client = data;
    client->token[0] = '\0';
    if (err == ERR_OK && !keep_token(client, reply)) {
        err = ERR_PROTOCOL;
        text = "the login returned no usable token";
    }
    client->is_logged_in = err == ERR_OK || err == ERR_UNSUPPORTED;
    for (struct slot *slot = client->slots; slot < client->slots + login; slot++) {
        if (slot->call.cb == NULL || slot->http != NULL || slot->err != ERR_OK)
            continue;
        if (client->is_logged_in)
            start(slot);
        else
            fail_soon(slot, err, text);
    }
}

static void log_in(struct etcd_client *client)
{
    const struct backend_settings *settings = client->settings;
    struct slot *slot = &client->slots[LOGIN];
    if (slot->call.cb != NULL)
        return;
    slot->call = (struct etcd_call){
        .path = "auth/authenticate",
        .body = json_pack("{s:s, s:s}", "name", settings->user, "password", settings->password),
        .timeout_ms = settings->session_ms / 2,
        .cb = on_login};
    if (slot->call.body == NULL)
        fail_soon(slot, ERR_DENIED, "the password in quorum.secret_file is not UTF-8");
    else
        start(slot);
}

void etcd_client_call(struct etcd_client *client, int number, const struct etcd_call *call)
{
    struct slot *slot = &client->slots[number];
    PRE(slot->call.cb == NULL);
    slot->call = *call;
    if (client->is_logged_in || client->settings->user[0] == '\0')
        start(slot);
    else
        log_in(client);
}

bool etcd_client_is_busy(const struct etcd_client *client, int slot)
{
    return client->slots[slot].call.cb != NULL;
}

void etcd_client_refuse(struct etcd_client *client, int number, int err, etcd_reply_cb *cb)
{
    struct slot *slot = &client->slots[number];
    PRE(slot->call.cb == NULL);
    slot->call.cb = cb;
    fail_soon(slot, err, err_text(err));
}

static void drop_calls(struct etcd_client *client)
{
    for (struct slot *slot = client->slots; slot <= client->slots + LOGIN; slot++) {
        if (slot->http != NULL)
            http_drop(slot->http);
        json_decref(slot->call.body);
        timer_free(slot->timer);
        *slot = (struct slot){.client = client};
    }
}

static void on_last_answer(void *data, const struct http_answer *answer)
{
    (void)answer;
    loop_stop(data);
}

/* On a loop of its own: the process's loop may never run again. */
void etcd_client_call_last(struct etcd_client *client, const struct etcd_call *call)
{
    struct slot slot = {.client = client, .call = *call};
    struct loop *loop = loop_new();
    struct http_client *http = loop == NULL ? NULL : http_client_new(loop);
    drop_calls(client);
    if (http != NULL && start_http(&slot, http, on_last_answer, loop) == ERR_OK)
        loop_run(loop);
    json_decref(call->body);
    http_client_free(http);
    if (loop != NULL)
        loop_free(loop);
}

struct etcd_client *etcd_client_new(struct loop *loop, const struct backend_settings *settings,
                                    void *data)
{
    struct etcd_client *client = calloc(1, sizeof(*client));
    if (client == NULL)
        return NULL;
    client->settings = settings;
    client->data = data;
    client->http = http_client_new(loop);
    bool is_whole = client->http != NULL;
    for (struct slot *slot = client->slots; slot <= client->slots + LOGIN; slot++) {
        slot->client = client;
        slot->timer = timer_new(loop, on_timer, slot);
        is_whole = is_whole && slot->timer != NULL;
    }
    if (is_whole)
        return client;
    etcd_client_free(client);
    return NULL;
}

void etcd_client_free(struct etcd_client *client)
{
    if (client == NULL)
        return;
    drop_calls(client);
    http_client_free(client->http);
    explicit_bzero(client->token, sizeof(client->token));
    free(client);
}
