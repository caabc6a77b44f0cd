/* From a request to a page. */
#include "orchestrator/status/pages/page_request.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/accept.h"
#include "orchestrator/status/pages/page.h"

#include <string.h>

static const char *query(const struct http_request *request, const char *key)
{
    const char *value = http_query(request, key);
    return value == NULL ? "" : value;
}

static enum page_format accepted(const struct http_request *request)
{
    static const struct {
        const char *type;
        enum page_format format;
    } types[] = {{"text/html", PAGE_HTML}, {"application/json", PAGE_JSON}, {"text/csv", PAGE_CSV}};
    const char *accept = http_header(request, "Accept");
    for (size_t i = 0; accept != NULL && i < sizeof(types) / sizeof(types[0]); i++)
        if (strstr(accept, types[i].type) != NULL)
            return types[i].format;
    return PAGE_TEXT;
}

static bool read_format(const char *text, enum page_format *format)
{
    static const char *const names[] = {"html", "txt", "json", "csv"};
    for (enum page_format i = PAGE_HTML; i <= PAGE_CSV; i++)
        if (strcmp(text, names[i]) == 0) {
            *format = i;
            return true;
        }
    return false;
}

static void read_language(struct page_request *page, const struct http_request *request)
{
    double best = 0;
    for (enum language i = 0; i < LANGUAGE_COUNT && !page->has_language; i++) {
        double quality = accept_language(http_header(request, "Accept-Language"), language_tag(i));
        page->has_language = strcmp(query(request, "lang"), language_tag(i)) == 0;
        if (page->has_language || quality > best)
            page->locale.language = i;
        best = quality > best ? quality : best;
    }
}

static void read_zone(struct page_request *page, const struct http_request *request)
{
    const char *cookie = http_cookie(request, "ephor_tz");
    page->has_zone = query(request, "tz")[0] != '\0';
    text_copy(page->locale.zone, sizeof(page->locale.zone),
              page->has_zone || cookie == NULL ? query(request, "tz") : cookie);
}

bool page_request_locale(const struct http_request *request, struct locale *locale)
{
    struct page_request page;
    page_request_read(&page, request, http_path(request));
    *locale = page.locale;
    return page.format == PAGE_HTML || page.format == PAGE_TEXT;
}

bool page_request_read(struct page_request *page, const struct http_request *request,
                       const char *path)
{
    const char *format = query(request, "format"), *theme = query(request, "theme");
    int64_t from = 0;
    memset(page, 0, sizeof(*page));
    text_copy(page->path, sizeof(page->path), path);
    text_copy(page->state, sizeof(page->state), query(request, "state"));
    text_copy(page->service, sizeof(page->service), query(request, "service"));
    text_copy(page->node, sizeof(page->node), query(request, "node"));
    text_copy(page->range, sizeof(page->range), query(request, "range"));
    text_copy(page->graph, sizeof(page->graph), query(request, "graph"));
    text_copy(page->label, sizeof(page->label), query(request, "label"));
    text_copy(page->search, sizeof(page->search), query(request, "q"));
    text_copy(page->sort, sizeof(page->sort), query(request, "sort"));
    text_copy(page->period, sizeof(page->period), query(request, "period"));
    if (strcmp(theme, "dark") == 0 || strcmp(theme, "light") == 0)
        text_copy(page->theme, sizeof(page->theme), theme);
    read_language(page, request);
    read_zone(page, request);
    /* Not by the cookie: an address means the same moment for each reader. */
    if (locale_parse_time(query(request, "tz"), query(request, "until"), &page->until_ms))
        text_copy(page->until, sizeof(page->until), query(request, "until"));
    if (text_parse_int(query(request, "from"), 0, INT32_MAX, &from))
        page->from = (uint32_t)from;
    page->is_rechecked = strcmp(query(request, "rechecked"), "1") == 0;
    page->is_compact = strcmp(query(request, "compact"), "1") == 0;
    page->is_wall = strcmp(query(request, "view"), "wall") == 0;
    if (page_take_ending(page->path, &page->format))
        return true;
    page->format = accepted(request);
    return format[0] == '\0' || read_format(format, &page->format);
}

bool page_take_ending(char *path, enum page_format *format)
{
    static const struct {
        const char *ending;
        enum page_format format;
    } endings[] = {{".json", PAGE_JSON}, {".csv", PAGE_CSV}, {".txt", PAGE_TEXT}};
    size_t size = strlen(path);
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        size_t ending = strlen(endings[i].ending);
        if (size <= ending + 1 || strcmp(path + size - ending, endings[i].ending) != 0)
            continue;
        path[size - ending] = '\0';
        *format = endings[i].format;
        return true;
    }
    return false;
}

int64_t page_until(const struct page_request *request)
{
    return request->until[0] == '\0' ? INT64_MAX : request->until_ms;
}
