/* Webhooks: a template, filled in and posted; and Alertmanager, which wants alerts in its own form.
 * A template of one's own is read anew each time, on a worker thread: disks block. */
#include "orchestrator/base/file.h"
#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/notifications.h"
#include "orchestrator/status/notify/notice_template.h"
#include "orchestrator/status/notify/notice_text.h"
#include "orchestrator/status/notify/parcel.h"

#include <stdlib.h>
#include <string.h>

static const char generic[] = "generic"; /* all of it as JSON; no template */

static bool is_default(const char *template)
{
    return template[0] == '\0' || strcmp(template, generic) == 0;
}

static bool is_json(const char *path)
{
    size_t size = strlen(path);
    return size > 5 && strcmp(path + size - 5, ".json") == 0;
}

static int read_file(const char *path, struct buf *text, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = TEMPLATE_MAX, .flags = FILE_MAY_BE_EMPTY};
    struct errbuf flaw;
    int err = file_read(path, &kind, text, &flaw);
    if (err == ERR_OK)
        return ERR_OK;
    return err_set(e, err == ERR_NOT_FOUND ? err : ERR_IO, "template %s", flaw.text);
}

static int fail_name(struct errbuf *e, const char *name)
{
    return err_set(e, ERR_INVALID, "there is no template '%s': generic, %s, or the path of a file",
                   name, notice_template_names());
}

int delivery_template_check(const char *template, struct errbuf *e)
{
    const char *text = notice_template_shipped(template);
    struct template t = {text, true};
    struct buf file = {.data = NULL};
    if (is_default(template))
        return ERR_OK;
    if (text == NULL && strchr(template, '/') == NULL)
        return fail_name(e, template);
    int error = text != NULL ? ERR_OK : read_file(template, &file, e);
    if (text == NULL)
        t = (struct template){buf_string(&file), is_json(template)};
    int err = error != 0 ? error : notice_template_check(&t, e);
    if (error == 0 && err != ERR_OK)
        err_wrap(e, "template %s", template);
    file_close(&file);
    return err;
}

/* ---------------------------------------------------------------- webhooks */

struct reading {
    struct parcel *parcel; /* NULL: nobody waits for it any more */
    char *path;
    struct buf text;
    int error;
    struct errbuf e;
};

/* A URL with a token in it belongs into the secret file. */
static void post(struct parcel *parcel, const char *type)
{
    const char *url = parcel->receiver->url;
    char *own = url[0] == '\0' ? parcel_secret_value(parcel, "url") : NULL;
    if (url[0] == '\0' && own == NULL)
        parcel_end(parcel, ERR_INVALID, false,
                   "the URL is missing: set 'url' of the receiver, or add a line 'url=' to its "
                   "secret file");
    else
        parcel_post(parcel, own != NULL ? own : url, type);
    free(own);
}

static void post_template(struct parcel *parcel, const struct template *template)
{
    struct errbuf e = {.text = ""};
    if (notice_template_fill(template, &parcel->notice, parcel->secret, &parcel->text, &e) !=
        ERR_OK)
        parcel_end(parcel, ERR_INVALID, false, "template %s: %s", parcel->receiver->template_,
                   e.text);
    else
        post(parcel, template->is_json ? NULL : "text/plain; charset=utf-8");
}

static void on_worker(void *data)
{
    struct reading *reading = data;
    reading->error = read_file(reading->path, &reading->text, &reading->e);
}

static void on_read(void *data)
{
    struct reading *reading = data;
    struct parcel *parcel = reading->parcel;
    struct template template = {buf_string(&reading->text), is_json(reading->path)};
    if (parcel != NULL)
        parcel->reading = NULL;
    if (parcel != NULL && reading->error == 0 && !notice_template_wants(&template, &parcel->notice))
        parcel_end(parcel, ERR_OK, false, "its template has no use for it");
    else if (parcel != NULL && reading->error == 0)
        post_template(parcel, &template);
    else if (parcel != NULL)
        parcel_end(parcel, reading->error, true, "%s", reading->e.text);
    file_close(&reading->text);
    free(reading->path);
    free(reading);
}

static void drop(struct parcel *parcel)
{
    if (parcel->reading != NULL)
        parcel->reading->parcel = NULL;
}

static void read_template(struct parcel *parcel, const char *path)
{
    struct reading *reading = calloc(1, sizeof(*reading));
    if (reading != NULL)
        *reading = (struct reading){.parcel = parcel, .path = strdup(path)};
    if (reading != NULL && reading->path != NULL &&
        loop_work(parcel_loop(parcel), on_worker, on_read, reading) == ERR_OK) {
        parcel->reading = reading;
        parcel->drop = drop;
        return;
    }
    if (reading != NULL)
        free(reading->path);
    free(reading);
    parcel_end(parcel, ERR_NOMEM, true, "%s", err_text(ERR_NOMEM));
}

void delivery_webhook(struct parcel *parcel)
{
    const char *name = parcel->receiver->template_;
    struct template template = {notice_template_shipped(name), true};
    struct errbuf e = {.text = ""};
    if (is_default(name)) {
        notice_json(&parcel->notice, NOTICE_ITEMS_MAX, &parcel->text);
        post(parcel, NULL);
    } else if (template.text != NULL) {
        post_template(parcel, &template);
    } else if (strchr(name, '/') == NULL) {
        parcel_end(parcel, fail_name(&e, name), false, "%s", e.text);
    } else {
        read_template(parcel, name);
    }
}

/* ---------------------------------------------------------------- Alertmanager */

#define ALERT_KEPT_MS (INT64_C(24) * 3600 * 1000)
#define ALERT_KEPT_MIN_MS (INT64_C(15) * 60 * 1000)
#define EVENT_KEPT_MS (INT64_C(5) * 60 * 1000)
#define CLOCKS_DIFFER_MS (INT64_C(10) * 60 * 1000)

enum { RENEWALS = 4, FURTHER_ALERTS = 4096 /* may begin before a renewal */ };

/* Not a problem, so no message ends it. */
static bool is_event(enum notice_kind kind)
{
    return kind == NOTICE_TEST || kind == NOTICE_MOVE;
}

/* An alert ends by itself unless it is renewed, also if the message of its end is lost. All of them
 * have to fit in between, a message in each group_wait. */
static int64_t alert_kept_ms(const Ephor__Receiver *receiver, const struct notice *notice)
{
    enum notice_kind kind = notice->kind;
    int64_t messages = (notice->open_total + FURTHER_ALERTS) / NOTICE_ITEMS_MAX + 1;
    int64_t kept_ms =
        RENEWALS * (int64_t)receiver->repeat_ms + messages * (int64_t)receiver->group_wait_ms;
    if (is_event(kind))
        return EVENT_KEPT_MS;
    if (receiver->repeat_ms == 0 || kind == NOTICE_CUT_OFF) /* nobody renews it */
        return ALERT_KEPT_MS;
    return kept_ms < ALERT_KEPT_MIN_MS ? ALERT_KEPT_MIN_MS : kept_ms;
}

/* An end that is still to come by Alertmanager's clock would be taken for a later one: the alert
 * would fire on until its former end (types/types.go, Alert.Merge, 0.27). */
static void write_times(struct jsonw *w, const struct notice *notice,
                        const struct notice_item *item, int64_t kept_ms)
{
    char time[32];
    int64_t end_ms = notice->wall_ms + (kept_ms > 0 ? kept_ms : -CLOCKS_DIFFER_MS);
    int64_t latest_ms = kept_ms > 0 ? notice->wall_ms - 1 : end_ms - 1;
    int64_t since_ms = item->since_wall_ms > 0 && item->since_wall_ms < latest_ms
                           ? item->since_wall_ms
                           : latest_ms;
    jsonw_text(w, "startsAt", text_from_wall(time, sizeof(time), since_ms));
    jsonw_text(w, "endsAt", text_from_wall(time, sizeof(time), end_ms));
}

/* kept_ms 0: it is over. */
static void write_alert(struct jsonw *w, const struct notice *notice,
                        const struct notice_item *item, const char *severity, int64_t kept_ms)
{
    char service[NAME_SIZE], node[NAME_SIZE], number[12];
    uint32_t edition = kept_ms > 0 ? item->edition : item->edition_before;
    notice_place(item, service, node);
    /* By the usual inhibit rule, any critical alert would hide each warning that lacks a service,
     * too. */
    if (service[0] == '\0' && edition > 0 && strcmp(severity, "warning") == 0)
        text_copy(service, sizeof(service), "(none)");
    jsonw_object(w, NULL);
    jsonw_object(w, "labels");
    jsonw_text(w, "alertname",
               notice->kind == NOTICE_TEST   ? "EphorTest"
               : notice->kind == NOTICE_MOVE ? "EphorMove"
                                             : "EphorProblem");
    jsonw_text(w, "severity", severity);
    jsonw_text(w, "cluster", notice->cluster);
    jsonw_text(w, "object", item->object);
    /* Nagstamon shows only one of the alerts that have the same name and instance. */
    jsonw_text(w, "instance", item->object);
    if (service[0] != '\0')
        jsonw_text(w, "service", service);
    if (node[0] != '\0')
        jsonw_text(w, "node", node);
    if (edition > 1 && text_format(number, sizeof(number), "%u", edition))
        jsonw_text(w, "edition", number);
    jsonw_object_end(w);
    jsonw_object(w, "annotations");
    jsonw_text(w, "summary", item->text);
    jsonw_text(w, "description", item->advice);
    if (item->actions[0] != '\0')
        jsonw_text(w, "actions", item->actions);
    if (item->output[0] != '\0')
        jsonw_text(w, "output", item->output);
    if (item->description[0] != '\0')
        jsonw_text(w, "about", item->description);
    if (item->runbook[0] != '\0')
        jsonw_text(w, "runbook_url", item->runbook);
    jsonw_object_end(w);
    write_times(w, notice, item, kept_ms);
    if (notice->url[0] != '\0')
        jsonw_text(w, "generatorURL", notice->url);
    jsonw_object_end(w);
}

static const char *severity_of(enum state state)
{
    return state == STATE_CRITICAL ? "critical" : "warning";
}

/* To Alertmanager, another severity is another alert. It passes on the end of one that it never had
 * as a recovery, so only the alert that it was last sent is ended. */
static void write_alerts(const struct notice *notice, const Ephor__Receiver *receiver,
                         struct buf *out)
{
    int64_t kept_ms = alert_kept_ms(receiver, notice);
    struct notice_item alone = {.state = notice->kind == NOTICE_CUT_OFF ? STATE_CRITICAL
                                                                        : STATE_WARNING};
    bool is_alone = notice->item_count == 0;
    struct jsonw w;
    text_copy(alone.object, sizeof(alone.object), notice->controller);
    text_copy(alone.node, sizeof(alone.node), notice->controller);
    notice_title(notice, alone.text);
    jsonw_init(&w, out);
    jsonw_array(&w, NULL);
    for (uint32_t i = 0; i < notice->item_count + is_alone; i++) {
        const struct notice_item *item = is_alone ? &alone : &notice->items[i];
        bool is_over =
            notice->kind == NOTICE_RECOVERY || (item->state == STATE_OK && !is_event(notice->kind));
        if (!is_over)
            write_alert(&w, notice, item, severity_of(item->state), kept_ms);
        if (item->before != STATE_OK &&
            (is_over || item->edition != item->edition_before ||
             (item->before == STATE_CRITICAL) != (item->state == STATE_CRITICAL)))
            write_alert(&w, notice, item, severity_of(item->before), 0);
    }
    jsonw_array_end(&w);
}

void delivery_alertmanager(struct parcel *parcel)
{
    static const char path[] = "/api/v2/alerts";
    const char *url = parcel->receiver->url;
    char whole[1024];
    size_t size = strlen(url);
    while (size > 0 && url[size - 1] == '/')
        size--;
    bool has_path = size >= sizeof(path) - 1 &&
                    strncmp(url + size - (sizeof(path) - 1), path, sizeof(path) - 1) == 0;
    if (!text_format(whole, sizeof(whole), "%.*s%s", (int)size, url, has_path ? "" : path)) {
        parcel_end(parcel, ERR_INVALID, false, "the URL is too long");
        return;
    }
    write_alerts(&parcel->notice, parcel->receiver, &parcel->text);
    parcel_post(parcel, whole, NULL);
}
