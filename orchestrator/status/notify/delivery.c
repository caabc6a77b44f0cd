/* Who waits, who is under way, and what all ways have in common. */
#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/notify/delivery_parts.h"
#include "orchestrator/status/notify/mail_domain.h"
#include "orchestrator/status/notify/notice_text.h"
#include "orchestrator/status/notify/receiver_secret.h"
#include "orchestrator/sys/now.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_MS = 30000, ANSWER_MAX = 4096, QUOTE_MAX = 200, SECRET_VALUE_MAX = 4096 };

enum { /* of recipients that were refused */
       REST_PAUSE_MIN_MS = 5000,
       REST_PAUSE_MAX_MS = 300000,
       REST_TOLD_MS = 600000, /* greylisting is over by then */
       REST_KEPT_MS = 86400000,
       RESTS_MAX = 8, /* of a receiver */
};

struct delivery {
    struct loop *loop;
    delivery_cb *done;
    void *data;
    struct timer *next; /* begins what may begin */
    struct http_client *http;
    struct mail_domain *domain;
    struct parcel *parcels; /* in the order in which they came */
    struct secret_text {
        char *path, *text;
        size_t size;
    } *secrets;
    size_t secret_count;
};

/* ---------------------------------------------------------------- secrets */

static void wipe(char *text, size_t size)
{
    if (text != NULL)
        explicit_bzero(text, size);
    free(text);
}

static void drop_secrets(struct delivery *delivery)
{
    for (size_t i = 0; i < delivery->secret_count; i++) {
        free(delivery->secrets[i].path);
        wipe(delivery->secrets[i].text, delivery->secrets[i].size);
    }
    free(delivery->secrets);
    delivery->secrets = NULL;
    delivery->secret_count = 0;
}

void delivery_set_secrets(struct delivery *delivery, Ephor__Secret *const *secrets, size_t count)
{
    drop_secrets(delivery);
    delivery->secrets = calloc(count + 1, sizeof(*delivery->secrets));
    for (size_t i = 0; delivery->secrets != NULL && i < count; i++) {
        struct secret_text *to = &delivery->secrets[delivery->secret_count];
        const ProtobufCBinaryData *bytes = &secrets[i]->bytes;
        *to = (struct secret_text){strdup(secrets[i]->path), calloc(1, bytes->len + 1), bytes->len};
        if (to->text != NULL && bytes->len > 0)
            memcpy(to->text, bytes->data, bytes->len);
        delivery->secret_count += to->path != NULL && to->text != NULL;
    }
}

/* A copy, for they may be replaced while it is needed. NULL: it cannot be had. */
static char *secret_of(const struct delivery *delivery, const char *path)
{
    for (size_t i = 0; i < delivery->secret_count; i++)
        if (strcmp(delivery->secrets[i].path, path) == 0 && delivery->secrets[i].size > 0)
            return strdup(delivery->secrets[i].text);
    return path[0] == '\0' ? strdup("") : NULL;
}

char *parcel_secret_value(const struct parcel *parcel, const char *name)
{
    struct buf value;
    buf_init(&value, SECRET_VALUE_MAX);
    if (receiver_secret(parcel->secret, name, &value) && value.size > 0)
        return value.data; /* plain malloc memory */
    buf_close(&value);
    return NULL;
}

/* ---------------------------------------------------------------- parcels */

struct loop *parcel_loop(const struct parcel *parcel)
{
    return parcel->delivery->loop;
}

const char *parcel_domain(const struct parcel *parcel)
{
    return mail_domain_name(parcel->delivery->domain);
}

static void wipe_text(char *text)
{
    wipe(text, text == NULL ? 0 : strlen(text));
}

static void parcel_free(struct parcel *parcel)
{
    if (parcel->http != NULL)
        http_drop(parcel->http);
    if (parcel->smtp != NULL)
        smtp_drop(parcel->smtp);
    if (parcel->run != NULL)
        delivery_command_drop(parcel->run);
    if (parcel->reading != NULL)
        delivery_webhook_drop(parcel->reading);
    if (parcel->text.data != NULL) /* a template may have put a secret there */
        explicit_bzero(parcel->text.data, parcel->text.size);
    buf_close(&parcel->text);
    wipe_text(parcel->secret);
    wipe_text(parcel->user);
    wipe_text(parcel->password);
    free(parcel->ca);
    free(parcel->sender);
    ephor__receiver__free_unpacked(parcel->receiver, NULL);
    free(parcel->is_refused);
    free(parcel->items);
    free(parcel);
}

static void remove_parcel(struct delivery *delivery, const struct parcel *parcel)
{
    struct parcel **at = &delivery->parcels;
    while (*at != parcel)
        at = &(*at)->next;
    *at = parcel->next;
}

static void add_parcel(struct delivery *delivery, struct parcel *parcel)
{
    struct parcel **at = &delivery->parcels;
    while (*at != NULL)
        at = &(*at)->next;
    *at = parcel;
}

void parcel_end(struct parcel *parcel, int err, bool may_help, const char *fmt, ...)
{
    struct delivery *delivery = parcel->delivery;
    char raw[ERR_TEXT_SIZE], text[ERR_TEXT_SIZE];
    uint64_t number = parcel->number;
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(raw, sizeof(raw), fmt, ap);
    va_end(ap);
    text_sanitize(text, sizeof(text), raw, strlen(raw));
    for (char *c = text; *c != '\0'; c++) /* one line, whoever wrote it */
        *c = (char)(*c == '\n' || *c == '\t' ? ' ' : *c);
    remove_parcel(delivery, parcel);
    bool is_rest = parcel->is_rest;
    if (is_rest && err != ERR_OK) {
        free(parcel->is_refused); /* all of them are left */
        parcel->is_refused = NULL;
        parcel_keep_refused(parcel, text);
    }
    parcel_free(parcel);
    timer_start(delivery->next, 0, 0);
    if (!is_rest)
        delivery->done(delivery->data, number, err, may_help, text);
}

static void begin(struct parcel *parcel)
{
    static void (*const ways[])(struct parcel *) = {
        [EPHOR__RECEIVER_KIND__EMAIL] = delivery_mail,
        [EPHOR__RECEIVER_KIND__WEBHOOK] = delivery_webhook,
        [EPHOR__RECEIVER_KIND__COMMAND] = delivery_command,
        [EPHOR__RECEIVER_KIND__ALERTMANAGER] = delivery_alertmanager};
    unsigned kind = (unsigned)parcel->receiver->kind;
    parcel->is_begun = true;
    parcel->secret = secret_of(parcel->delivery, parcel->receiver->secret);
    if (parcel->secret == NULL)
        parcel_end(parcel, ERR_NOT_FOUND, true,
                   "the secret file %.200s is empty or cannot be read on this controller; fix it "
                   "and reload",
                   parcel->receiver->secret);
    else if (kind < sizeof(ways) / sizeof(ways[0]))
        ways[kind](parcel);
    else
        parcel_end(parcel, ERR_UNSUPPORTED, false,
                   "this version does not support this type of receiver");
}

/* How many for the same receiver are under way, or wait. */
static uint32_t count(const struct delivery *delivery, const char *receiver, bool is_begun)
{
    uint32_t found = 0;
    for (const struct parcel *p = delivery->parcels; p != NULL; p = p->next)
        found += p->is_begun == is_begun && (is_begun || !p->is_rest) &&
                 strcmp(p->receiver->name, receiver) == 0;
    return found;
}

static struct parcel *next_parcel(const struct delivery *delivery)
{
    uint32_t begun = 0;
    for (const struct parcel *p = delivery->parcels; p != NULL; p = p->next)
        begun += p->is_begun;
    if (begun >= DELIVERIES_MAX)
        return NULL;
    for (struct parcel *p = delivery->parcels; p != NULL; p = p->next)
        if (!p->is_begun && p->due_ms <= now_mono_ms() &&
            count(delivery, p->receiver->name, true) < DELIVERIES_EACH_MAX)
            return p;
    return NULL;
}

static void sleep_until_due(struct delivery *delivery)
{
    int64_t due_ms = INT64_MAX, now_ms = now_mono_ms();
    for (const struct parcel *p = delivery->parcels; p != NULL; p = p->next)
        if (!p->is_begun && p->due_ms > now_ms && p->due_ms < due_ms)
            due_ms = p->due_ms;
    if (due_ms != INT64_MAX)
        timer_start(delivery->next, due_ms - now_ms, 0);
}

/* One in each turn: the callback of one that ends at once may do anything. */
static void on_next(void *data)
{
    struct delivery *delivery = data;
    struct parcel *parcel = next_parcel(delivery);
    if (parcel == NULL) {
        sleep_until_due(delivery);
        return;
    }
    timer_start(delivery->next, 0, 0);
    begin(parcel);
}

/* At the end of those that wait. NULL: out of memory. */
static struct parcel *new_parcel(struct delivery *delivery, const Ephor__Receiver *receiver,
                                 const struct notice *notice, uint64_t number)
{
    struct parcel *parcel = calloc(1, sizeof(*parcel));
    uint32_t items = notice->item_count < NOTICE_ITEMS_MAX ? notice->item_count : NOTICE_ITEMS_MAX;
    struct notice_item *copy = calloc(items + 1, sizeof(*copy));
    if (parcel == NULL || copy == NULL) {
        free(parcel);
        free(copy);
        return NULL;
    }
    if (items > 0)
        memcpy(copy, notice->items, items * sizeof(*copy));
    *parcel = (struct parcel){.delivery = delivery,
                              .number = number,
                              .receiver = message_copy(receiver),
                              .notice = *notice,
                              .items = copy};
    parcel->notice.items = copy;
    parcel->notice.item_count = items;
    if (parcel->notice.item_total < items)
        parcel->notice.item_total = items;
    if (receiver->timeout_ms == 0)
        parcel->receiver->timeout_ms = TIMEOUT_MS;
    buf_init(&parcel->text, 1 << 20);
    add_parcel(delivery, parcel);
    timer_start(delivery->next, 0, 0);
    return parcel;
}

bool delivery_start(struct delivery *delivery, const Ephor__Receiver *receiver,
                    const struct notice *notice, uint64_t number)
{
    return count(delivery, receiver->name, false) < DELIVERIES_WAITING_MAX &&
           new_parcel(delivery, receiver, notice, number) != NULL;
}

/* ---------------------------------------------------------------- refused recipients */

static void keep_recipients(Ephor__Receiver *receiver, const bool *is_kept)
{
    size_t kept = 0;
    for (size_t i = 0; i < receiver->n_to; i++)
        if (is_kept[i])
            receiver->to[kept++] = receiver->to[i];
        else
            free(receiver->to[i]);
    receiver->n_to = kept;
}

/* The oldest ones go when there are too many. */
static void limit_rests(struct delivery *delivery, const char *receiver)
{
    struct parcel *oldest = NULL;
    uint32_t rests = 0;
    for (struct parcel *p = delivery->parcels; p != NULL; p = p->next) {
        if (!p->is_rest || p->is_begun || strcmp(p->receiver->name, receiver) != 0)
            continue;
        rests++;
        if (oldest == NULL || p->since_ms < oldest->since_ms)
            oldest = p;
    }
    if (rests < RESTS_MAX)
        return;
    remove_parcel(delivery, oldest);
    parcel_free(oldest);
}

void parcel_keep_refused(struct parcel *parcel, const char *why)
{
    struct delivery *delivery = parcel->delivery;
    int64_t now_ms = now_mono_ms();
    int64_t since_ms = parcel->is_rest ? parcel->since_ms : now_ms;
    uint32_t doublings = parcel->tries > 6 ? 6 : parcel->tries;
    int64_t pause_ms = (int64_t)REST_PAUSE_MIN_MS << doublings;
    if (parcel->notice.kind == NOTICE_TEST || now_ms - since_ms > REST_KEPT_MS)
        return;
    limit_rests(delivery, parcel->receiver->name);
    struct parcel *rest = new_parcel(delivery, parcel->receiver, &parcel->notice, 0);
    if (rest == NULL)
        return;
    if (parcel->is_refused != NULL)
        keep_recipients(rest->receiver, parcel->is_refused);
    rest->is_rest = true;
    rest->since_ms = since_ms;
    rest->tries = parcel->tries + 1;
    rest->due_ms = now_ms + (pause_ms > REST_PAUSE_MAX_MS ? REST_PAUSE_MAX_MS : pause_ms);
    text_copy(rest->why, sizeof(rest->why), why);
}

/* The receiver as it is now, with those recipients that the other one has, too; NULL: none. */
static Ephor__Receiver *copy_for(const Ephor__Receiver *receiver, const Ephor__Receiver *other)
{
    bool *is_kept = calloc(receiver->n_to + 1, sizeof(*is_kept));
    Ephor__Receiver *copy = message_copy(receiver);
    for (size_t i = 0; is_kept != NULL && i < receiver->n_to; i++)
        for (size_t k = 0; k < other->n_to && !is_kept[i]; k++)
            is_kept[i] = strcmp(receiver->to[i], other->to[k]) == 0;
    if (is_kept != NULL)
        keep_recipients(copy, is_kept);
    free(is_kept);
    if (copy->n_to > 0 && copy->kind == other->kind)
        return copy;
    ephor__receiver__free_unpacked(copy, NULL);
    return NULL;
}

void delivery_adopt(struct delivery *delivery, Ephor__Receiver *const *receivers, size_t count)
{
    for (struct parcel *p = delivery->parcels, *next; p != NULL; p = next) {
        Ephor__Receiver *fresh = NULL;
        next = p->next;
        if (!p->is_rest || p->is_begun)
            continue;
        for (size_t i = 0; i < count && fresh == NULL; i++)
            if (strcmp(receivers[i]->name, p->receiver->name) == 0)
                fresh = copy_for(receivers[i], p->receiver);
        if (fresh == NULL) {
            remove_parcel(delivery, p);
            parcel_free(p);
            continue;
        }
        fresh->timeout_ms = p->receiver->timeout_ms;
        ephor__receiver__free_unpacked(p->receiver, NULL);
        p->receiver = fresh;
    }
}

const char *delivery_refusal(const struct delivery *delivery, const char *receiver)
{
    for (const struct parcel *p = delivery->parcels; p != NULL; p = p->next)
        if (p->is_rest && now_mono_ms() - p->since_ms >= REST_TOLD_MS &&
            strcmp(p->receiver->name, receiver) == 0)
            return p->why;
    return "";
}

/* ---------------------------------------------------------------- HTTP, for two of the ways */

/* What the other side says about it, for people: the first line. */
static void on_answer(void *data, const struct http_answer *answer)
{
    struct parcel *parcel = data;
    char said[QUOTE_MAX];
    size_t size = strcspn(answer->body, "\r\n");
    parcel->http = NULL;
    mask_sanitize(said, sizeof(said), answer->body,
                  size < answer->body_size ? size : answer->body_size);
    const char *colon = said[0] != '\0' ? ": " : "";
    bool may_help = answer->status == 429 || answer->status == 408 || answer->status >= 500;
    if (answer->err != ERR_OK)
        parcel_end(parcel, answer->err, answer->err != ERR_INVALID || answer->is_connected, "%s",
                   answer->text);
    else if (answer->status / 100 == 2)
        parcel_end(parcel, ERR_OK, false, "%s", said);
    else if (answer->status / 100 == 3)
        parcel_end(parcel, ERR_DENIED, false, "it answers %d: it has moved, or the URL is wrong",
                   answer->status);
    else
        parcel_end(parcel, ERR_DENIED, may_help, "it answers %d%s%s", answer->status, colon, said);
}

void parcel_post(struct parcel *parcel, const char *url, const char *type)
{
    struct errbuf e = {.text = ""};
    struct buf headers;
    buf_init(&headers, 64 << 10);
    receiver_secret_lines(parcel->secret, "header", &headers);
    if (type != NULL && strcasestr(buf_string(&headers), "Content-Type:") == NULL)
        buf_format(&headers, "Content-Type: %s\n", type);
    parcel->user = parcel_secret_value(parcel, "user");
    parcel->password = parcel_secret_value(parcel, "password");
    parcel->ca = parcel_secret_value(parcel, "ca");
    struct http_request request = {.url = url,
                                   .ca_path = parcel->ca,
                                   .tls_verify = true,
                                   .method = "POST",
                                   .body = buf_string(&parcel->text),
                                   .body_size = parcel->text.size,
                                   .headers = buf_string(&headers),
                                   .user = parcel->user,
                                   .password = parcel->user != NULL ? parcel->password : NULL,
                                   .timeout_ms = parcel->receiver->timeout_ms,
                                   .body_max = ANSWER_MAX};
    int err = http_start(&parcel->http, parcel->delivery->http, &request, on_answer, parcel, &e);
    if (headers.data != NULL)
        explicit_bzero(headers.data, headers.size);
    buf_close(&headers);
    if (err != ERR_OK)
        parcel_end(parcel, err, err == ERR_NOMEM, "%s", e.text);
}

/* ---------------------------------------------------------------- life */

struct delivery *delivery_new(struct loop *loop, delivery_cb *done, void *data)
{
    struct delivery *delivery = calloc(1, sizeof(*delivery));
    if (delivery == NULL)
        return NULL;
    *delivery = (struct delivery){.loop = loop,
                                  .done = done,
                                  .data = data,
                                  .next = timer_new(loop, on_next, delivery),
                                  .http = http_client_new(loop),
                                  .domain = mail_domain_new(loop)};
    if (delivery->domain != NULL && delivery->next != NULL && delivery->http != NULL)
        return delivery;
    delivery_free(delivery);
    return NULL;
}

void delivery_free(struct delivery *delivery)
{
    if (delivery == NULL)
        return;
    while (delivery->parcels != NULL) {
        struct parcel *parcel = delivery->parcels;
        delivery->parcels = parcel->next;
        parcel_free(parcel);
    }
    drop_secrets(delivery);
    http_client_free(delivery->http);
    mail_domain_free(delivery->domain);
    timer_free(delivery->next);
    free(delivery);
}
