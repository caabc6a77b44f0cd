/* The life of a message: it waits in the queue, is sent, and may wait again for some recipients. */
#include "orchestrator/status/notify/parcel.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/secret_file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/status/notify/mail_domain.h"
#include "orchestrator/sys/now.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_MS = 30000, ANSWER_MAX = 4096, QUOTE_MAX = 200, TYPE_HEADER_MAX = 256 };

void parcel_wipe(char *text, size_t size)
{
    if (text != NULL)
        explicit_bzero(text, size);
    free(text);
}

char *parcel_secret_value(const struct parcel *parcel, const char *name)
{
    struct buf value;
    buf_init(&value, strlen(parcel->secret));
    if (secret_file_value(parcel->secret, name, &value) && value.size > 0)
        return value.data; /* plain malloc memory */
    buf_close(&value);
    return NULL;
}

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
    parcel_wipe(text, text == NULL ? 0 : strlen(text));
}

void parcel_free(struct parcel *parcel)
{
    if (parcel->http != NULL)
        http_drop(parcel->http);
    if (parcel->smtp != NULL)
        smtp_drop(parcel->smtp);
    if (parcel->drop != NULL)
        parcel->drop(parcel);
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

void parcel_remove(struct delivery *delivery, const struct parcel *parcel)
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
    for (char *c = text; *c != '\0'; c++) /* The text of a server may have several lines. */
        *c = (char)(*c == '\n' || *c == '\t' ? ' ' : *c);
    parcel_remove(delivery, parcel);
    bool is_rest = parcel->is_rest;
    delivery->asked_pause_ms = parcel->asked_pause_ms;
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

int64_t delivery_asked_pause_ms(const struct delivery *delivery)
{
    return delivery->asked_pause_ms;
}

/* At the end of those that wait. NULL: out of memory. */
struct parcel *parcel_new(struct delivery *delivery, const Ephor__Receiver *receiver,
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

void parcel_keep_recipients(Ephor__Receiver *receiver, const bool *is_kept)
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
    parcel_remove(delivery, oldest);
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
    struct parcel *rest = parcel_new(delivery, parcel->receiver, &parcel->notice, 0);
    if (rest == NULL)
        return;
    if (parcel->is_refused != NULL)
        parcel_keep_recipients(rest->receiver, parcel->is_refused);
    rest->is_rest = true;
    rest->since_ms = since_ms;
    rest->tries = parcel->tries + 1;
    rest->due_ms = now_ms + (pause_ms > REST_PAUSE_MAX_MS ? REST_PAUSE_MAX_MS : pause_ms);
    text_copy(rest->why, sizeof(rest->why), why);
}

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
    if (answer->err == ERR_OK && may_help)
        parcel->asked_pause_ms =
            1000 *
            (answer->retry_after_s < ASKED_PAUSE_MAX_S ? answer->retry_after_s : ASKED_PAUSE_MAX_S);
    if (answer->err != ERR_OK)
        parcel_end(parcel, answer->err, answer->err != ERR_INVALID || answer->is_connected, "%s",
                   answer->text);
    else if (answer->status / 100 == 2)
        parcel_end(parcel, ERR_OK, false, "%s", said);
    else if (answer->status / 100 == 3)
        parcel_end(parcel, ERR_DENIED, false, "it answers %d: it has moved, or the URL is wrong",
                   answer->status);
    else
        parcel_end(parcel, ERR_DENIED, may_help, "it%s answers %d%s%s",
                   answer->is_proxied ? " or the proxy" : "", answer->status, colon, said);
}

void parcel_post(struct parcel *parcel, const char *url, const char *type)
{
    struct errbuf e = {.text = ""};
    struct buf headers;
    buf_init(&headers, strlen(parcel->secret) + TYPE_HEADER_MAX);
    secret_file_values(parcel->secret, "header", &headers);
    if (type != NULL && strcasestr(buf_string(&headers), "Content-Type:") == NULL)
        buf_format(&headers, "Content-Type: %s\n", type);
    parcel->user = parcel_secret_value(parcel, "user");
    parcel->password = parcel_secret_value(parcel, "password");
    parcel->ca = parcel_secret_value(parcel, "ca");
    struct http_request request = {.url = url,
                                   .ca_path = parcel->ca,
                                   .route = HTTP_PROXY,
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
