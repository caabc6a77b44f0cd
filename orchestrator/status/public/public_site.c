/* Anyone on the internet may send these requests, most of all during an outage. They never reach
 * the archive, and files are rendered once for all of them. */
#include "orchestrator/status/public/public_site.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/public/public_status.h"
#include "orchestrator/status/public_assets.h"
#include "orchestrator/status/view/locale.h"
#include "orchestrator/sys/base64.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    LISTENERS_MAX = 8,
    FILE_MAX = 8 << 20,
    RENDERED_MS = 1000, /* a file is used for so long, unless the log has changed */
    DAYS_MS = 60000,
    DAYS_AGAIN_MS = 5000 /* while the history has no data yet */
};

static void write_style(const struct public_status *status, struct buf *out)
{
    (void)status;
    buf_text(out, public_css);
}

static void write_script(const struct public_status *status, struct buf *out)
{
    (void)status;
    buf_text(out, public_js);
}

static const struct file {
    const char *name, *type;
    void (*write)(const struct public_status *status, struct buf *out);
} files[] = {
    {"index.html", TYPE_HTML, public_write_html},
    {"feed.atom", "application/atom+xml; charset=utf-8", public_write_atom},
    {"status.json", TYPE_JSON, public_write_json},
    {"style.css", "text/css; charset=utf-8", write_style},
    {"app.js", "text/javascript; charset=utf-8", write_script},
};

enum { FILES = sizeof(files) / sizeof(files[0]) };

struct rendered {
    struct buf bytes;
    uint64_t index;   /* of the log */
    int64_t until_ms; /* monotonic */
};

struct public_site {
    const struct feed *feed;
    struct http_limits limits;
    struct http_server *servers[LISTENERS_MAX];
    uint32_t server_count;
    struct rendered rendered[FILES];
    struct buf days; /* a struct tallies; empty: there is none */
    struct buf logo; /* a data URL, so that an export needs no further file */
    uint64_t days_policy;
    int64_t days_due_ms; /* monotonic */
    bool is_asking;
};

static const Ephor__PublicPage *page_of(const struct public_site *site)
{
    return site->feed->machine.policy == NULL ? NULL : site->feed->machine.policy->public_page;
}

/* ---------------------------------------------------------------- daily figures */

static void on_days(void *data, const struct buf *answer, const char *trouble)
{
    struct public_site *site = data;
    const struct tallies *days = trouble == NULL ? (const void *)answer->data : NULL;
    site->is_asking = false;
    site->days_due_ms = now_mono_ms() + DAYS_MS;
    if (days == NULL || days->is_cut)
        return; /* the previous figures remain; the archive has logged its trouble */
    if (days->row_count > 0 && shares_uptime(&tallies_row(days, 0)->periods[0].shares) < 0)
        site->days_due_ms = now_mono_ms() + DAYS_AGAIN_MS;
    buf_clear(&site->days);
    buf_append(&site->days, answer->data, answer->size);
}

void public_site_refresh(struct public_site *site)
{
    _Static_assert((int)PUBLIC_SERVICES_MAX <= (int)ARCHIVE_NAMES_MAX, "one question is enough");
    const Ephor__PublicPage *page = page_of(site);
    uint64_t policy = machine_policy_number(&site->feed->machine);
    if (page == NULL || site->is_asking ||
        (policy == site->days_policy && now_mono_ms() < site->days_due_ms))
        return;
    struct archive_ask ask = {.question = ARCHIVE_TALLIES};
    int64_t now_ms = now_wall_ms();
    int64_t day_ms = (now_ms / PUBLIC_DAY_MS - PUBLIC_DAYS + 1) * PUBLIC_DAY_MS;
    tallies_ask_period(&ask, day_ms, now_ms);
    for (int day = 1; day <= PUBLIC_DAYS; day++, day_ms += PUBLIC_DAY_MS)
        tallies_ask_period(&ask, day_ms, day == PUBLIC_DAYS ? now_ms : day_ms + PUBLIC_DAY_MS);
    for (size_t i = 0; i < page->n_services && i < PUBLIC_SERVICES_MAX; i++)
        tallies_ask_name(&ask, site->feed->machine.core, page->services[i]->service);
    site->days_policy = policy;
    site->is_asking = true;
    archive_start(site->feed->archive, &ask, on_days, site);
}

/* ---------------------------------------------------------------- files */

/* NULL: out of memory. */
static const struct buf *render(struct public_site *site, const struct file *file)
{
    struct rendered *r = &site->rendered[file - files];
    struct locale locale = {.language = LANGUAGE_EN};
    struct locale_scope scope;
    if (r->index == site->feed->machine.index && now_mono_ms() < r->until_ms)
        return r->bytes.failed ? NULL : &r->bytes;
    struct public_status *status = malloc(sizeof(*status));
    if (status == NULL)
        return NULL;
    public_status_read(status, site->feed,
                       site->days.size == 0 ? NULL : (const void *)site->days.data, now_wall_ms());
    status->logo = buf_string(&site->logo);
    for (enum language i = 0; i < LANGUAGE_COUNT; i++)
        if (strcmp(status->language, language_tag(i)) == 0)
            locale.language = i;
    buf_clear(&r->bytes);
    locale_begin(&scope, &locale);
    file->write(status, &r->bytes);
    locale_end(&scope);
    free(status);
    r->index = site->feed->machine.index;
    r->until_ms = now_mono_ms() + RENDERED_MS;
    return r->bytes.failed ? NULL : &r->bytes;
}

static const struct file *find_file(const char *name)
{
    for (const struct file *file = files; file < files + FILES; file++)
        if (strcmp(name[0] == '\0' ? "index.html" : name, file->name) == 0)
            return file;
    return NULL;
}

static void refuse(struct http_request *request, uint32_t status, const char *text)
{
    static const char *const headers[] = {
        "Cache-Control", "no-store", "X-Content-Type-Options", "nosniff", "Allow",
        "GET, HEAD",     NULL};
    http_answer(request,
                &(struct http_answer){status, TYPE_TEXT, headers, text, strlen(text), false});
}

/* Credentials, cookies and the query are never read. */
static void answer_public(void *data, struct http_request *request)
{
    static const char *const headers[] = {
        "Cache-Control",
        "public, max-age=10",
        "Content-Security-Policy",
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src data:; "
        "connect-src 'self'; base-uri 'none'; form-action 'none'",
        "Access-Control-Allow-Origin",
        "*",
        "X-Content-Type-Options",
        "nosniff",
        NULL};
    struct public_site *site = data;
    const char *path = http_path(request);
    const struct file *file = path[0] == '/' ? find_file(path + 1) : NULL;
    const struct buf *bytes;
    if (http_method(request) != HTTP_GET)
        refuse(request, 405, "Method not allowed\n");
    else if (file == NULL)
        refuse(request, 404, "Not found\n");
    else if (page_of(site) == NULL || (bytes = render(site, file)) == NULL)
        refuse(request, 503, "The status is not available at the moment\n");
    else
        http_answer(request, &(struct http_answer){200, file->type, headers, bytes->data,
                                                   bytes->size, false});
}

void get_public(struct context *c)
{
    struct public_site *site = c->routes->public_site;
    const struct file *file = find_file(c->rest);
    const struct buf *bytes;
    if (page_of(site) == NULL)
        context_not_found(c, "there is no public page; see 'public' in ephor.conf(5)");
    else if (c->handler == HANDLER_PUBLIC) /* its links are relative */
        reply_redirect(&c->routes->counts, c->handler, c->request, "/public/");
    else if (file == NULL)
        context_not_found(c, "there is nothing at this path");
    else if ((bytes = render(site, file)) == NULL)
        context_error(c, 503, "out_of_memory", "out of memory");
    else
        reply_send(&c->routes->counts, c->handler, c->request, 200, file->type, false, bytes);
}

/* ---------------------------------------------------------------- beginning and end */

struct public_site *public_site_new(const struct feed *feed)
{
    struct public_site *site = calloc(1, sizeof(*site));
    if (site == NULL)
        return NULL;
    site->feed = feed;
    site->limits = http_limits_default;
    site->limits.turn_ms = 5; /* operators and notifications share this process */
    site->limits.body_max = 1024;
    site->limits.cookie_room = 0;
    site->limits.serves_any_host = true; /* a proxy passes on the public name */
    site->limits.answers_max = 32 << 20;
    buf_init(&site->logo, FILE_MAX);
    buf_init(&site->days, FILE_MAX);
    for (size_t i = 0; i < FILES; i++)
        buf_init(&site->rendered[i].bytes, FILE_MAX);
    return site;
}

void public_site_set_logo(struct public_site *site, const Ephor__Setup *setup)
{
    buf_clear(&site->logo);
    if (setup->logo.len == 0)
        return;
    buf_format(&site->logo, "data:%s;base64,", setup->logo_type);
    base64_encode(&site->logo, setup->logo.data, setup->logo.len);
}

void public_site_listen(struct public_site *site, struct loop *loop, int fd)
{
    struct errbuf e = {.text = "there are too many sockets"};
    struct http_server *server = NULL;
    if (site->server_count < LISTENERS_MAX)
        server = http_server_new(loop, fd, &site->limits, answer_public, site, &e);
    else
        close(fd);
    if (server == NULL)
        log_error("listen", "http.public_listen: %s", e.text);
    else
        site->servers[site->server_count++] = server;
}

void public_site_free(struct public_site *site)
{
    if (site == NULL)
        return;
    for (uint32_t i = 0; i < site->server_count; i++)
        http_server_free(site->servers[i]);
    for (size_t i = 0; i < FILES; i++)
        buf_close(&site->rendered[i].bytes);
    buf_close(&site->logo);
    buf_close(&site->days);
    free(site);
}
