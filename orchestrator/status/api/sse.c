/* Streams to browsers and to `ephorctl journal -f`. A change is told after a short wait, so that a
 * burst of facts makes one rendering. Who looks at a page gets the parts of it whose bytes changed.
 *
 * All who look at the same page share its rendering, and all of them who got the same before share
 * what is sent, so that one more costs little more than the bytes. Who is behind with reading is
 * left out, and gets what changed since when it has caught up. Hundreds of different pages are made
 * in turns, between which the process does its other work. */
#include "orchestrator/status/api/sse.h"

#include "config.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/api/reply.h"
#include "orchestrator/status/pages/page_request.h"
#include "orchestrator/sys/now.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum {
    GATHER_MS = 100,
    GATHER_MAX_MS = 5000,
    LOOK_MS = 2000,
    PING_MS = 15000,
    TURN_MS = 20,
    LAG_MAX = 64 * 1024,
    EVENT_MAX = 2 * PAGE_SIZE_MAX,
    SHARE = 5 /* of the time at most, one in so many parts goes into rendering */
};

struct sent { /* a page as it was sent last: its parts, in its order */
    uint32_t users;
    uint32_t count;
    struct sent_part {
        uint64_t id, digest;
    } parts[];
};

struct client {
    struct client *next, **link;
    struct sse *sse;
    struct http_request *request;
    bool has_page; /* else it follows the journal */
    bool is_told;  /* in this round */
    struct page_request page;
    struct sent *sent; /* shared; NULL: nothing yet */
    uint64_t last_index;
    uint32_t last_number;
};

struct sse {
    struct loop *loop;
    const struct feed *feed;
    struct client *clients;
    uint32_t count;
    struct timer *gather, *look, *ping;
    bool is_gathering; /* a round is to come, or is under way */
    bool is_telling;   /* it is */
    bool is_behind;    /* something changed since it began */
    int64_t gather_ms, spent_ms;
    struct parts *parts;
    struct buf event;
    struct buf changes; /* several events */
};

/* ---------------------------------------------------------------- sending */

static void write_event(struct buf *out, const char *name, const struct buf *data)
{
    buf_format(out, "event: %s\ndata: ", name);
    buf_append(out, buf_string(data), data->size); /* JSON: one line */
    buf_text(out, "\n\n");
}

static void send_event(struct sse *sse, struct client *client, const char *name,
                       const struct buf *data)
{
    struct buf *event = &sse->event;
    buf_clear(event);
    if (strcmp(name, "journal") == 0)
        buf_format(event, "id: %" PRIu64 "-%" PRIu32 "\n", client->last_index, client->last_number);
    write_event(event, name, data);
    if (!event->failed)
        http_stream_send(client->request, event->data, event->size);
}

/* A page of another version asks for everything anew. */
static void send_hello(struct sse *sse, struct client *client)
{
    struct buf data;
    struct jsonw w;
    buf_init(&data, 1024);
    jsonw_init(&w, &data);
    jsonw_object(&w, NULL);
    jsonw_text(&w, "version", PACKAGE_VERSION);
    jsonw_object_end(&w);
    send_event(sse, client, "hello", &data);
    buf_close(&data);
}

static void send_lines(struct sse *sse, struct client *client)
{
    const struct lines *lines = sse->feed->lines;
    uint32_t i = lines_after(lines, client->last_index, client->last_number);
    struct buf data;
    buf_init(&data, 16384);
    for (; i < lines_count(lines); i++) {
        const struct line *line = lines_at(lines, i);
        struct jsonw w;
        buf_clear(&data);
        jsonw_init(&w, &data);
        api_line_begin(&w, line);
        jsonw_object_end(&w);
        client->last_index = line->index;
        client->last_number = line->number;
        send_event(sse, client, "journal", &data);
    }
    buf_close(&data);
}

/* ---------------------------------------------------------------- parts of pages */

/* Of a part without those within it, of which only the ids count: they are sent by themselves. */
static uint64_t digest_part(const struct parts *parts, uint32_t place, const struct buf *page)
{
    const struct part *part = &parts->list[place];
    size_t from = part->begin;
    uint64_t digest = 0;
    for (uint32_t i = place + 1; i < parts->count && parts->list[i].outer == place + 1; i++) {
        const struct part *inner = &parts->list[i];
        digest = XXH3_64bits_withSeed(page->data + from, inner->begin - from, digest);
        digest = XXH3_64bits_withSeed(inner->id, strlen(inner->id), digest);
        from = inner->end;
    }
    if (part->drift_end > 0) {
        digest = XXH3_64bits_withSeed(page->data + from, part->drift_begin - from,
                                      (uint64_t)part->drift_minute);
        from = part->drift_end;
    }
    return XXH3_64bits_withSeed(page->data + from, part->end - from, digest);
}

static void write_part(struct buf *out, const struct part *part, const struct buf *page)
{
    struct buf data, html;
    struct jsonw w;
    buf_init(&data, EVENT_MAX);
    buf_init(&html, EVENT_MAX);
    buf_append(&html, page->data + part->begin, part->end - part->begin);
    jsonw_init(&w, &data);
    jsonw_object(&w, NULL);
    jsonw_text(&w, "id", part->id);
    jsonw_text(&w, "html", buf_string(&html));
    jsonw_object_end(&w);
    if (!data.failed && !html.failed)
        write_event(out, "patch", &data);
    buf_close(&data);
    buf_close(&html);
}

static void sent_release(struct sent *sent)
{
    if (sent != NULL && --sent->users == 0)
        free(sent);
}

static void client_take_sent(struct client *client, struct sent *sent)
{
    sent->users++;
    sent_release(client->sent);
    client->sent = sent;
}

/* NULL: out of memory. */
static struct sent *digest_page(const struct parts *parts, const struct buf *page)
{
    struct sent *sent = malloc(sizeof(*sent) + parts->count * sizeof(sent->parts[0]));
    if (sent == NULL)
        return NULL;
    *sent = (struct sent){.users = 1, .count = parts->count};
    for (uint32_t i = 0; i < parts->count; i++)
        sent->parts[i] = (struct sent_part){
            .id = XXH3_64bits(parts->list[i].id, strlen(parts->list[i].id)),
            .digest = digest_part(parts, i, page),
        };
    return sent;
}

/* Was this part sent as it is? Parts mostly come in the same order. */
static bool is_known(const struct sent *before, const struct sent_part *part, uint32_t *hint)
{
    for (uint32_t n = 0; before != NULL && n < before->count; n++) {
        uint32_t i = (*hint + n) % before->count;
        if (before->parts[i].id == part->id) {
            *hint = i + 1;
            return before->parts[i].digest == part->digest;
        }
    }
    return false;
}

static void write_changes(struct buf *out, const struct sent *before, const struct sent *now,
                          const struct parts *parts, const struct buf *page)
{
    uint32_t hint = 0, whole = 0; /* the part that was just written with all within it, plus 1 */
    for (uint32_t i = 0; i < parts->count; i++) {
        const struct part *part = &parts->list[i];
        if (is_known(before, &now->parts[i], &hint) || (part->outer != 0 && part->outer == whole))
            continue;
        write_part(out, part, page);
        whole = part->outer == 0 ? i + 1 : whole;
    }
}

/* Does c wait for the same page as this one? */
static bool is_alike(const struct client *c, const struct client *first)
{
    return c->has_page && !c->is_told && memcmp(&c->page, &first->page, sizeof(c->page)) == 0;
}

/* To all who look at the same page as this one, and got the same of it before. */
static void send_changes(struct sse *sse, struct client *first, struct sent *now,
                         const struct buf *page)
{
    struct sent *before = first->sent;
    struct buf *changes = &sse->changes;
    buf_clear(changes);
    write_changes(changes, before, now, sse->parts, page);
    if (before != NULL)
        before->users++;
    for (struct client *c = first; c != NULL; c = c->next) {
        if (c->sent != before || !is_alike(c, first))
            continue;
        c->is_told = true;
        if (changes->failed || http_stream_lag(c->request) > LAG_MAX)
            continue;
        if (changes->size > 0)
            http_stream_send(c->request, changes->data, changes->size);
        client_take_sent(c, now);
    }
    sent_release(before);
}

static void report_page(struct sse *sse, struct client *first, const struct view *view)
{
    static const struct page_assets none = {"", ""};
    static const struct buf nothing;
    struct buf page;
    buf_init(&page, PAGE_SIZE_MAX);
    bool is_there = page_write(view, &first->page, &none, sse->parts, &page) && !page.failed;
    struct sent *now = is_there ? digest_page(sse->parts, &page) : NULL;
    for (struct client *c = first; c != NULL; c = c->next) {
        if (!is_alike(c, first))
            continue;
        if (now != NULL)
            send_changes(sse, c, now, &page);
        else if (!is_there && http_stream_lag(c->request) <= LAG_MAX)
            send_event(sse, c, "gone", &nothing);
    }
    sent_release(now);
    buf_close(&page);
}

/* To the clients that share the locale of this one, and with it the texts of a view. */
static void report_locale(struct sse *sse, struct client *first, int64_t end_ms)
{
    struct locale_scope scope;
    struct view view;
    locale_begin(&scope, &first->page.locale);
    bool has_view = view_init(&view, sse->feed, now_wall_ms()) == ERR_OK;
    view.is_patch = true;
    for (struct client *c = first; c != NULL && (c == first || now_mono_ms() < end_ms);
         c = c->next) {
        if (c->is_told || memcmp(&c->page.locale, &first->page.locale, sizeof(struct locale)) != 0)
            continue;
        if (c->has_page && has_view)
            report_page(sse, c, &view);
        else if (!c->has_page && http_stream_lag(c->request) <= LAG_MAX)
            send_lines(sse, c);
        c->is_told = true;
    }
    view_close(&view);
    locale_end(&scope);
}

/* Tell for a while. False: some are left. */
static bool report_some(struct sse *sse, int64_t end_ms)
{
    struct client *c = sse->clients;
    for (; c != NULL && (c->is_told || now_mono_ms() < end_ms); c = c->next)
        if (!c->is_told)
            report_locale(sse, c, end_ms);
    return c == NULL;
}

/* ---------------------------------------------------------------- timers */

static void begin_round(struct sse *sse)
{
    sse->is_telling = true;
    sse->is_behind = false;
    sse->spent_ms = 0;
    for (struct client *c = sse->clients; c != NULL; c = c->next)
        c->is_told = false;
}

static void end_round(struct sse *sse)
{
    int64_t wait_ms = SHARE * sse->spent_ms;
    sse->is_telling = sse->is_gathering = false;
    sse->gather_ms = wait_ms < GATHER_MS       ? GATHER_MS
                     : wait_ms > GATHER_MAX_MS ? GATHER_MAX_MS
                                               : wait_ms;
    if (sse->is_behind)
        sse_changed(sse);
}

static void on_gathered(void *data)
{
    struct sse *sse = data;
    int64_t began_ms = now_mono_ms();
    if (!sse->is_telling)
        begin_round(sse);
    bool is_over = report_some(sse, began_ms + TURN_MS);
    int64_t turn_ms = now_mono_ms() - began_ms;
    sse->spent_ms += turn_ms;
    if (is_over)
        end_round(sse);
    else
        timer_start(sse->gather, turn_ms, 0); /* as long for all others */
}

/* The results of checks change without a fact. */
static void on_look(void *data)
{
    sse_changed(data);
}

static void on_ping(void *data)
{
    struct sse *sse = data;
    struct buf nothing;
    buf_init(&nothing, 16);
    buf_text(&nothing, "{}");
    for (struct client *c = sse->clients; c != NULL; c = c->next)
        send_event(sse, c, "ping", &nothing);
    buf_close(&nothing);
}

void sse_changed(struct sse *sse)
{
    sse->is_behind = true;
    if (sse->is_gathering || sse->clients == NULL)
        return;
    sse->is_gathering = true;
    timer_start(sse->gather, sse->gather_ms, 0);
}

/* ---------------------------------------------------------------- clients */

static void on_client_closed(void *data, struct http_request *request)
{
    struct client *client = data;
    (void)request;
    *client->link = client->next;
    if (client->next != NULL)
        client->next->link = client->link;
    client->sse->count--;
    sent_release(client->sent);
    free(client);
}

/* Behind which line the client wants to go on: "INDEX-NUMBER", or the newest one. */
static void set_start(struct sse *sse, struct client *client, const char *last_id)
{
    const struct lines *lines = sse->feed->lines;
    uint32_t count = lines_count(lines);
    char *end = NULL;
    if (last_id != NULL) {
        client->last_index = strtoull(last_id, &end, 10);
        client->last_number = *end == '-' ? (uint32_t)strtoul(end + 1, NULL, 10) : 0;
        /* an id of a log that is gone (a fresh state directory): begin anew */
        if (count == 0 || client->last_index <= lines_at(lines, count - 1)->index)
            return;
        client->last_index = client->last_number = 0;
    } else if (count > 0) {
        client->last_index = lines_at(lines, count - 1)->index;
        client->last_number = lines_at(lines, count - 1)->number;
    }
}

/* It says so by its type, or by its topic. */
bool sse_is_wanted(const struct http_request *request)
{
    const char *accept = http_header(request, "Accept");
    return http_query(request, "topic") != NULL ||
           (accept != NULL && strstr(accept, "text/event-stream") != NULL);
}

/* Over the local socket there is room even when the network takes all it may. */
static bool has_room(const struct sse *sse, const struct http_request *request)
{
    uid_t uid;
    gid_t gid;
    pid_t pid;
    bool is_local = http_peer(request, &uid, &gid, &pid);
    return sse->count < (is_local ? SSE_CLIENTS_MAX : SSE_CLIENTS_MAX - SSE_LOCAL_MIN);
}

bool sse_add(struct sse *sse, struct http_request *request)
{
    const char *topic = http_query(request, "topic"), *page = http_query(request, "page");
    struct client *client = has_room(sse, request) ? calloc(1, sizeof(*client)) : NULL;
    if (client == NULL)
        return false;
    client->sse = sse;
    client->request = request;
    client->has_page = topic == NULL || strcmp(topic, "journal") != 0;
    page_request_read(&client->page, request, page == NULL ? "/" : page);
    client->page.format = PAGE_HTML;
    set_start(sse, client, http_header(request, "Last-Event-ID"));
    if (!http_stream_start(request, "text/event-stream", reply_headers, on_client_closed, client)) {
        free(client);
        return true; /* the request is gone */
    }
    client->next = sse->clients;
    client->link = &sse->clients;
    if (client->next != NULL)
        client->next->link = &client->next;
    sse->clients = client;
    sse->count++;
    static const char retry[] = "retry: 2000\n\n";
    http_stream_send(request, retry, sizeof(retry) - 1);
    send_hello(sse, client);
    sse_changed(sse);
    return true;
}

void sse_review(struct sse *sse,
                bool (*is_permitted)(void *data, const struct http_request *request), void *data)
{
    for (struct client *c = sse->clients; c != NULL; c = c->next)
        if (!is_permitted(data, c->request))
            http_stream_end(c->request);
}

uint32_t sse_count(const struct sse *sse)
{
    return sse->count;
}

/* ---------------------------------------------------------------- life */

struct sse *sse_new(struct loop *loop, const struct feed *feed)
{
    struct sse *sse = calloc(1, sizeof(*sse));
    if (sse == NULL)
        return NULL;
    sse->loop = loop;
    sse->feed = feed;
    buf_init(&sse->event, EVENT_MAX + 1024);
    buf_init(&sse->changes, 2 * EVENT_MAX);
    sse->gather_ms = GATHER_MS;
    sse->parts = malloc(sizeof(*sse->parts));
    sse->gather = timer_new(loop, on_gathered, sse);
    sse->look = timer_new(loop, on_look, sse);
    sse->ping = timer_new(loop, on_ping, sse);
    PRE(sse->parts != NULL && sse->gather != NULL && sse->look != NULL && sse->ping != NULL);
    timer_set_slack(sse->look, LOOK_MS / 8);
    timer_start(sse->look, LOOK_MS, LOOK_MS);
    timer_start(sse->ping, PING_MS, PING_MS);
    return sse;
}

void sse_free(struct sse *sse)
{
    if (sse == NULL)
        return;
    PRE(sse->clients == NULL);
    timer_free(sse->gather);
    timer_free(sse->look);
    timer_free(sse->ping);
    buf_close(&sse->event);
    buf_close(&sse->changes);
    free(sse->parts);
    free(sse);
}
