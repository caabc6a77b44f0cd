/* The test notifications that operators ask for. */
#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/couriers.h"
#include "orchestrator/status/notify/notice_identity.h"
#include "orchestrator/sys/now.h"

void notifier_answer_attempt(struct notifier *n, struct attempt *attempt, int err, bool is_partial,
                             const char *text)
{
    struct http_request *http = attempt->http;
    char message[ERR_TEXT_SIZE];
    struct buf body;
    attempt->http = NULL;
    if (err != ERR_OK) {
        text_format(message, sizeof(message), "%s did not receive it: %.900s", attempt->receiver,
                    text[0] != '\0' ? text : err_text(err));
        reply_error(n->counts, attempt->handler, http, 500, "not_delivered", message);
        return;
    }
    text_format(message, sizeof(message), "the test notification was delivered to %s%s%.900s",
                attempt->receiver, is_partial ? ", but " : "", is_partial ? text : "");
    buf_init(&body, 16384);
    struct jsonw json = jsonw_begin(&body);
    jsonw_bool(&json, "accepted", true);
    jsonw_text(&json, "message", message);
    jsonw_end(&json);
    reply_send(n->counts, attempt->handler, http, 200, "application/json", false, &body);
    buf_close(&body);
}

void notifier_try(struct notifier *n, struct http_request *http, enum handler handler,
                  const char *name, const char *author)
{
    const Ephor__Receiver *receiver = notifier_find_receiver(n, name, &(size_t){0});
    struct attempt *attempt = &n->attempts[0];
    char text[ERR_TEXT_SIZE];
    while (attempt < &n->attempts[TRIES_MAX] && attempt->http != NULL)
        attempt++;
    if (receiver == NULL) {
        text_format(text, sizeof(text),
                    "the policy has no receiver '%.60s'; see receivers in ephor.conf(5)", name);
        reply_error(n->counts, handler, http, 409, "refused", text);
        return;
    }
    struct notice notice = notice_begin(n, NOTICE_TEST);
    notice.item_count = notice.item_total = 1;
    n->items[0] = (struct notice_item){.state = STATE_OK, .since_wall_ms = notice.wall_ms};
    text_copy(n->items[0].object, sizeof(n->items[0].object), n->feed->controller_name);
    text_format(n->items[0].text, sizeof(n->items[0].text),
                "%s sent this test notification; there is no problem", author);
    uint64_t key = notice_hash(n, name, (uint64_t)notice.wall_ms);
    notice_sign(&notice, key, key);
    if (attempt == &n->attempts[TRIES_MAX] ||
        !delivery_start(n->delivery, receiver, &notice, ++n->deliveries)) {
        reply_error(n->counts, handler, http, 503, "unavailable",
                    "too many messages are being sent; try again in a moment");
        return;
    }
    *attempt = (struct attempt){.http = http, .handler = handler, .delivery = n->deliveries};
    text_copy(attempt->receiver, sizeof(attempt->receiver), name);
}
