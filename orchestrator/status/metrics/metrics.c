/* The page of metrics in both of its formats. */
#include "orchestrator/status/metrics/metrics_samples.h"

#include "orchestrator/status/accept.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum needs { NEEDS_NOTHING, NEEDS_CORE };
enum type { TYPE_GAUGE, TYPE_COUNTER, TYPE_HISTOGRAM, TYPE_INFO };

static const struct family {
    const char *name; /* without a function: a heading */
    enum type type;
    enum needs needs;
    const char *labels, *help;
    void (*write)(struct page *page);
} families[] = {
#define FAMILY(name, type, labels, needs, help) \
    {#name, TYPE_##type, NEEDS_##needs, labels, help, metric_##name},
#define SECTION(title) {.name = (title)},
    FAMILY_LIST(FAMILY, SECTION)
#undef FAMILY
#undef SECTION
};
enum { FAMILY_COUNT = sizeof(families) / sizeof(families[0]), LAST_SIZE = 1024 };

/* OpenMetrics has names for infos, and tells of a family without what its type adds to the name. */
static void write_head(const struct family *family, enum metrics_format format, struct buf *out)
{
    static const char *const types[] = {"gauge", "counter", "histogram", "info"};
    static const char *const suffixes[] = {"", "_total", "", "_info"};
    static const char *const units[] = {"seconds", "bytes", "ratio"};
    const char *type = types[family->type];
    if (format == METRICS_TEXT) {
        buf_format(out, "# HELP %s %s\n# TYPE %s %s\n", family->name, family->help, family->name,
                   family->type == TYPE_INFO ? "gauge" : type);
        return;
    }
    int size = (int)(strlen(family->name) - strlen(suffixes[family->type]));
    buf_format(out, "# TYPE %.*s %s\n", size, family->name, type);
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        int unit = (int)strlen(units[i]);
        if (size > unit && strncmp(family->name + size - unit, units[i], (size_t)unit) == 0)
            buf_format(out, "# UNIT %.*s %s\n", size, family->name, units[i]);
    }
    buf_format(out, "# HELP %.*s %s\n", size, family->name, family->help);
}

static void write_family(struct page *page, size_t i, enum metrics_format format)
{
    const struct family *family = &families[i];
    struct buf *out = page->out;
    if (family->write == NULL || (family->needs == NEEDS_CORE && page->view->core == NULL))
        return;
    page->name = family->name;
    page->name_size = strlen(family->name);
    size_t before = out->size;
    write_head(family, format, out);
    family->write(page);
    size_t room = i + 1 == FAMILY_COUNT ? 0 : LAST_SIZE; /* the last one says what is missing */
    if (!out->failed && out->size + room <= out->size_max)
        return;
    buf_cut(out, before); /* it has no room; smaller ones may */
    page->left_out++;
}

bool metrics_continue(const struct metrics *metrics, enum metrics_format format,
                      struct metrics_cursor *cursor, int64_t end_ms, struct buf *out)
{
    bool is_first = cursor->page == NULL;
    if (is_first && (cursor->page = calloc(1, sizeof(*cursor->page))) == NULL) {
        out->failed = true;
        return true;
    }
    struct page *page = cursor->page;
    page->from = metrics;
    page->view = metrics->view;
    page->out = out;
    for (int i = 0; is_first && i < PERFDATA_FAMILIES; i++)
        buf_init(&page->perfdata[i], METRICS_LIMIT);
    if (is_first && metrics->view->core != NULL)
        metrics_read_results(page);
    do
        write_family(page, cursor->family++, format);
    while (cursor->family < FAMILY_COUNT && now_mono_ms() < end_ms);
    if (cursor->family == FAMILY_COUNT && format == METRICS_OPEN)
        buf_text(out, "# EOF\n");
    return cursor->family == FAMILY_COUNT;
}

void metrics_cursor_close(struct metrics_cursor *cursor)
{
    if (cursor->page == NULL)
        return;
    for (int i = 0; i < PERFDATA_FAMILIES; i++)
        buf_close(&cursor->page->perfdata[i]);
    free(cursor->page->figures);
    free(cursor->page);
}

void metrics_write(const struct metrics *metrics, enum metrics_format format, struct buf *out)
{
    struct metrics_cursor cursor = {.page = NULL};
    metrics_continue(metrics, format, &cursor, INT64_MAX, out);
    metrics_cursor_close(&cursor);
}

void metrics_document(struct buf *out)
{
    static const char *const types[] = {"gauge", "counter", "histogram", "info"};
    for (size_t i = 0; i < FAMILY_COUNT; i++) {
        const struct family *family = &families[i];
        if (family->write == NULL) {
            buf_format(out,
                       "\n### %s\n\n| family | type | labels | meaning |\n"
                       "| --- | --- | --- | --- |\n",
                       family->name);
            continue;
        }
        buf_format(out, "| `%s` | %s | ", family->name, types[family->type]);
        for (const char *at = family->labels; *at != '\0'; at += *at == ' ') {
            size_t size = strcspn(at, " ");
            buf_format(out, "`%.*s` ", (int)size, at);
            at += size;
        }
        buf_format(out, "| %s |\n", family->help);
    }
}

enum metrics_format metrics_choose(const char *accept)
{
    double open = accept_quality(accept, "application/openmetrics-text");
    return open > 0 && open >= accept_quality(accept, "text/plain") ? METRICS_OPEN : METRICS_TEXT;
}
