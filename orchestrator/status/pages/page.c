/* From an address to a page: its frame, and who writes what is in it. */
#include "orchestrator/status/pages/page.h"

#include "config.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/pages/page_login.h"
#include "orchestrator/status/pages/pages.h"

#include <string.h>

static const struct entry {
    const char *path;  /* that ends in '/': of one thing whose name follows */
    const char *title; /* in the navigation; NULL: it is not there */
    page_fn *write;
    enum { ENTRY_LIVE, ENTRY_REPORT, ENTRY_FORM } kind;
} entries[] = {
#define ENTRY(unused, name, text, path, answer, write, title, kind) \
    {path, title, write, ENTRY_##kind},
    PAGE_LIST(ENTRY, )
#undef ENTRY
};

enum { ENTRIES = sizeof(entries) / sizeof(entries[0]) };

static const struct entry *find_entry(const char *path, const char **name)
{
    for (const struct entry *e = entries; e < entries + ENTRIES; e++) {
        size_t size = strlen(e->path);
        bool is_folder = size > 1 && e->path[size - 1] == '/';
        *name = path + (is_folder ? size : 0);
        if (is_folder ? text_starts_with(path, e->path) && (*name)[0] != '\0'
                      : strcmp(path, e->path) == 0)
            return e;
    }
    return NULL;
}

bool page_asks_older(const struct view *view, const struct page_request *request,
                     struct archive_ask *ask)
{
    *ask = (struct archive_ask){.question = ARCHIVE_LINES, .to_ms = page_until(request)};
    if (view->core == NULL)
        return false;
    if (text_starts_with(request->path, "/reports"))
        return reports_ask_older(view, request, ask);
    return strcmp(request->path, "/events") == 0 && events_ask_older(request, ask);
}

/* ---------------------------------------------------------------- head and foot */

static void write_logo(struct buf *out)
{
    buf_text(out, "<svg viewBox=\"0 0 20 20\" aria-hidden=\"true\"><circle cx=\"10\" cy=\"3\" "
                  "r=\"2.6\"/><circle cx=\"17\" cy=\"8\" r=\"2.6\"/><circle cx=\"14.4\" cy=\"16\" "
                  "r=\"2.6\"/><circle cx=\"5.6\" cy=\"16\" r=\"2.6\"/><circle cx=\"3\" cy=\"8\" "
                  "r=\"2.6\"/></svg>");
}

static void write_title(const struct page *p, const char *title)
{
    const struct view *view = p->view;
    const char *cluster = view->core == NULL ? "" : view->core->name;
    html_format(p->out, "<title>");
    if (view->new_count > 0)
        html_format(p->out, "(%u!) ", view->new_count);
    html_format(p->out, "%s%s%s%sEphor</title>\n", cluster, cluster[0] != '\0' ? " - " : "", title,
                title[0] != '\0' ? " - " : "");
}

static bool has_parents(const struct core *core)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_node(core, i)->parents[0] != NONE)
            return true;
    return false;
}

/* A page that has nothing to show here keeps its address, but has no tab. */
static bool has_tab(const struct page *p, const struct entry *e)
{
    const struct core *core = p->view->core;
    if (core == NULL)
        return e->write != page_sources;
    if (e->write == page_sources)
        return core->has_sources;
    if (strcmp(e->path, "/vips") == 0)
        return core->shape.vips > 0;
    if (e->write == page_map)
        return !page_only_monitors(p) || has_parents(core);
    if (e->write == page_cluster)
        return !page_only_monitors(p) || page_has_controllers(p);
    return strcmp(e->path, "/services") != 0 || !page_only_monitors(p);
}

static const char *tab_title(const struct page *p, const struct entry *e)
{
    return strcmp(e->path, "/nodes") == 0 && page_only_monitors(p) ? _("Sites and hosts")
                                                                   : _(e->title);
}

static void write_navigation(struct page *p, const struct entry *open)
{
    html_format(p->out, "<nav aria-label=\"%s\">", _("Pages"));
    for (const struct entry *e = entries; e < entries + ENTRIES; e++) {
        bool is_open = open != NULL && strcmp(e->path, open->path) == 0;
        if (e->title == NULL || (!is_open && !has_tab(p, e)))
            continue;
        bool is_within = open != NULL && open != e && e->path[1] != '\0' &&
                         text_starts_with(open->path, e->path);
        html_format(p->out, "<a href=\"%s%s", page_base(p), e->path);
        page_keep_choices(p, false);
        buf_text(p->out, "\"");
        if (e == open || is_within)
            html_format(p->out, " aria-current=\"%s\"", e == open ? "page" : "true");
        html_format(p->out, ">%s</a>", tab_title(p, e));
    }
    buf_text(p->out, "</nav>\n");
}

static void write_search(struct page *p, const struct entry *open)
{
    html_format(p->out,
                "<form class=\"search\" role=\"search\" action=\"%s/search\"><input id=\"q\" "
                "type=\"search\" name=\"q\" value=\"%s\" aria-label=\"%s\" placeholder=\"%s\" "
                "autocomplete=\"off\" autocapitalize=\"none\" spellcheck=\"false\">",
                page_base(p), open != NULL && open->write == page_search ? p->request->search : "",
                _("Search"), _("Search names, addresses, labels"));
    page_form_choices(p, false);
    buf_text(p->out, "</form>\n");
}

/* The script has no texts of its own: it reads them from the attributes. The region for screen
 * readers is outside all parts, because they miss a change that replaces the region itself. */
static void write_tools(struct page *p)
{
    static const char *const states[][2] = {
        {"live", N_("live")},
        {"connecting", N_("connecting")},
        {"paused", N_("page is frozen")},
        {"old", N_("data is %s s old")},
        {"still", N_("earlier lines, not live")},
        {"none", N_("not live")},
    };
    buf_text(p->out, "<div class=\"tools\"><span id=\"live\"");
    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++)
        html_format(p->out, " data-%s=\"%s\"", states[i][0], _(states[i][1]));
    html_format(p->out,
                ">%s</span> <span id=\"announce\" class=\"unseen\" role=\"status\" "
                "aria-live=\"polite\"></span>"
                "<button id=\"hold\" type=\"button\" data-pause=\"%s\" data-resume=\"%s\" "
                "hidden>%s</button> "
                "<button id=\"theme\" type=\"button\" hidden>%s</button> "
                "<button id=\"help\" type=\"button\" hidden>%s</button> ",
                p->view->feed->is_linked ? _("as of page load")
                                         : _("as of the time of the last contact"),
                _("Freeze page"), _("Unfreeze"), _("Freeze page"), _("Light or dark"), _("Keys"));
    put_visitor(p);
    buf_text(p->out, "</div>\n");
}

static void write_head(struct page *p, const struct page_assets *assets, const struct entry *open,
                       const char *title)
{
    const struct page_request *r = p->request;
    html_format(p->out, "<!doctype html>\n<html lang=\"%s\"", language_tag(r->locale.language));
    if (page_base(p)[0] != '\0')
        html_format(p->out, " data-base=\"%s\"", page_base(p));
    if (!r->has_zone && open != NULL) /* the script may choose another */
        html_format(p->out, " data-zone=\"%s\"", r->locale.zone);
    if (r->is_wall) /* :has() would make the browser restyle the page after each update */
        html_format(p->out, " data-view=\"%s\"", open == entries ? "wall" : "large");
    if (r->visitor != NULL && r->visitor->cannot_act)
        buf_text(p->out, " data-reader");
    if (r->theme[0] != '\0')
        html_format(p->out, " data-theme=\"%s\"", r->theme);
    buf_text(p->out, "><head><meta charset=\"utf-8\"><meta name=\"viewport\" "
                     "content=\"width=device-width, initial-scale=1\">\n");
    write_title(p, title);
    buf_text(p->out, "<link rel=\"icon\" id=\"icon\" href=\"");
    page_icon(p->view, p->out);
    html_format(p->out,
                "\">\n<link rel=\"stylesheet\" href=\"%s/style.css?v=%s\">"
                "<script src=\"%s/app.js?v=%s\"></script>",
                page_base(p), assets->style_tag, page_base(p), assets->script_tag);
    bool is_report = open != NULL && open->kind == ENTRY_REPORT;
    if (open != NULL && open->kind == ENTRY_LIVE)
        buf_text(p->out, "<noscript><meta http-equiv=\"refresh\" content=\"15\"></noscript>");
    buf_text(p->out, "</head>\n");
    html_format(p->out, "<body class=\"%s%s\" data-version=\"%s\"%s>\n",
                r->is_compact ? "compact " : "", r->is_wall ? "wall" : "", PACKAGE_VERSION,
                p->view->older != NULL || is_report ? " data-still" : "");
    html_format(p->out,
                "<a class=\"skip\" href=\"#main\">%s</a>\n<header><a class=\"brand\" href=\"%s/",
                _("Skip to content"), page_base(p));
    page_keep_choices(p, false);
    buf_text(p->out, "\">");
    write_logo(p->out);
    html_format(p->out, "Ephor</a> <span class=\"cluster\">%s</span>\n",
                p->view->core == NULL ? "" : p->view->core->name);
    write_search(p, open);
    write_tools(p);
    write_navigation(p, open);
    buf_text(p->out, "</header>\n<main id=\"main\" tabindex=\"-1\">\n");
}

static void write_keys(struct buf *out)
{
    static const char *const keys[][2] = {
        {"/", N_("search")},        {"j, k", N_("next or previous row")},
        {"Enter", N_("open it")},   {"p", N_("problems only, or everything")},
        {"t", N_("light or dark")}, {"o, s, n, e", N_("overview, services, nodes, events")},
        {"?", N_("this list")},
    };
    html_format(out, "<dialog id=\"keys\" aria-label=\"%s\"><h2>%s</h2><dl>", _("Keys"), _("Keys"));
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
        html_format(out, "<div><dt><kbd>%s</kbd></dt><dd>%s</dd></div>", keys[i][0], _(keys[i][1]));
    html_format(out,
                "</dl><form method=\"dialog\"><button>%s</button> <button id=\"keys-off\" "
                "type=\"button\" data-on=\"%s\" data-off=\"%s\"></button></form></dialog>\n",
                _("Close"), _("Turn keys on"), _("Turn keys off"));
}

static void write_foot(struct page *p)
{
    const char *zone = p->request->locale.zone;
    buf_text(p->out, "</main>\n<footer><p>");
    put(p, "Ephor %s on %s, made at ", PACKAGE_VERSION, p->view->feed->controller_name);
    put_date(p, p->view->now_wall_ms);
    put_text(p, ". ");
    if (zone[0] != '\0' && !locale_is_zone_known())
        put(p, "The time zone '%s' is unknown on this controller; times are in UTC.", zone);
    else
        put(p, "Time zone: %s.", page_zone(p));
    buf_text(p->out, "</p><p>");
    put(p, "This page as ");
    put_turn(p, "format", "json", "JSON");
    buf_text(p->out, ", ");
    put_turn(p, "format", "txt", "text");
    buf_text(p->out, ", ");
    put_turn(p, "format", "csv", "CSV");
    html_format(p->out, ". <a href=\"%s/api/v1/status\">API</a> <a href=\"%s/metrics\">%s</a>",
                page_base(p), page_base(p), _("Metrics"));
    for (enum language i = 0; i < LANGUAGE_COUNT; i++) {
        if (i == p->request->locale.language)
            continue;
        html_format(p->out, " <span lang=\"%s\">", language_tag(i));
        put_turn(p, "lang", language_tag(i), language_name(i));
        buf_text(p->out, "</span>");
    }
    buf_text(p->out, "</p></footer>\n");
    write_keys(p->out);
    buf_text(p->out, "</body></html>\n");
}

/* ---------------------------------------------------------------- in all formats */

/* What every JSON page begins with. */
static void write_json_head(struct page *p)
{
    const struct view *view = p->view;
    char iso[40];
    jsonw_object(&p->json, NULL);
    jsonw_text(&p->json, "cluster", view->core == NULL ? NULL : view->core->name);
    jsonw_text(&p->json, "at", view_iso_time(view->now_wall_ms, iso));
    jsonw_text(&p->json, "state", state_name(view->state));
    jsonw_text(&p->json, "headline", view->headline);
    jsonw_int(&p->json, "problem_count", view->problem_total);
}

static const char *title_of(const struct entry *entry, const char *name)
{
    if (entry->title != NULL)
        return entry->path[1] == '\0' ? "" : _(entry->title);
    if (entry->write == page_announcements)
        return _("Announcements");
    const char *slash =
        entry->write == page_forecast || entry->write == page_action ? strchr(name, '/') : NULL;
    return slash == NULL ? name : slash + 1;
}

static bool write_content(struct page *p, const struct entry *entry, const char *name)
{
    if (entry->write != page_overview)
        piece_banner(p, name == p->request->path ? BANNER_LINE : BANNER_COUNT);
    if (p->view->core != NULL || entry->write == page_overview)
        return entry->write(p, name);
    page_paragraph(p, "");
    put(p, "There is no policy yet.");
    page_paragraph_end(p);
    return true;
}

bool page_write(const struct view *view, const struct page_request *request,
                const struct page_assets *assets, struct parts *parts, struct buf *out)
{
    const char *name;
    const struct entry *entry = find_entry(request->path, &name);
    struct page p;
    if (entry == NULL)
        return false;
    if (parts != NULL)
        parts->count = 0;
    page_open(&p, view, request, parts, out);
    if (request->format == PAGE_HTML)
        write_head(&p, assets, entry, title_of(entry, name));
    else if (request->format == PAGE_JSON)
        write_json_head(&p);
    bool is_found = write_content(&p, entry, name);
    if (!is_found)
        buf_clear(out);
    else if (request->format == PAGE_HTML)
        write_foot(&p);
    else if (request->format == PAGE_JSON) {
        jsonw_object_end(&p.json);
        buf_text(out, "\n");
    }
    page_close(&p);
    return is_found;
}

void page_alone(const struct view *view, const struct page_request *request,
                const struct page_assets *assets, const char *title, page_body_fn *body,
                const void *data, struct buf *out)
{
    struct page p;
    page_open(&p, view, request, NULL, out);
    write_head(&p, assets, NULL, _(title));
    body(&p, data);
    write_foot(&p);
    page_close(&p);
}

void page_error(const struct view *view, const struct page_request *request,
                const struct page_assets *assets, uint32_t status, const char *message,
                struct buf *out)
{
    struct page p;
    page_open(&p, view, request, NULL, out);
    write_head(&p, assets, NULL, _(message));
    html_format(out, "<section class=\"banner unknown\"><h1>%u</h1><p>%s</p><p>", status,
                _(message));
    if (status != 404)
        put_login_choices(&p);
    put_link(&p, "/", "", _("To the overview"));
    buf_text(out, "</p></section>\n");
    write_foot(&p);
    page_close(&p);
}
