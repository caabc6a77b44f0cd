/* Both formats of the page, and how samples are written. The lines of samples are the same in both,
 * so that no query depends on what a scraper asked for. */
#include "orchestrator/status/metrics/metrics_samples.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/accept.h"
#include "orchestrator/sys/now.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- samples */

static bool is_plain(char c)
{
    return c >= ' ' && c < 0x7f && c != '"' && c != '\\';
}

static void write_label_value(struct buf *out, const char *value)
{
    char clean[512];
    size_t plain = 0;
    while (is_plain(value[plain]))
        plain++;
    if (value[plain] == '\0') { /* nearly always */
        buf_append(out, value, plain);
        return;
    }
    text_sanitize(clean, sizeof(clean), value, strlen(value));
    for (const char *s = clean; *s != '\0'; s++) {
        if (*s == '\n')
            buf_text(out, "\\n");
        else if (*s == '"' || *s == '\\')
            buf_format(out, "\\%c", *s);
        else
            buf_append(out, s, 1);
    }
}

void metrics_name(struct page *page, const char *suffix, const struct labels *labels)
{
    struct buf *out = page->out;
    char before = '{';
    buf_append(out, page->name, page->name_size);
    buf_append(out, suffix, strlen(suffix));
    for (int i = 0; labels != NULL && i < LABELS_MAX && labels->key[i] != NULL; i++) {
        if (labels->value[i] == NULL || labels->value[i][0] == '\0')
            continue;
        buf_append(out, &before, 1);
        buf_append(out, labels->key[i], strlen(labels->key[i]));
        buf_append(out, "=\"", 2);
        write_label_value(out, labels->value[i]);
        buf_append(out, "\"", 1);
        before = ',';
    }
    if (before == ',')
        buf_append(out, "} ", 2);
    else
        buf_append(out, " ", 1);
}

static void write_number(struct buf *out, uint64_t value)
{
    char digits[24];
    size_t at = sizeof(digits);
    do
        digits[--at] = (char)('0' + value % 10);
    while ((value /= 10) != 0);
    buf_append(out, digits + at, sizeof(digits) - at);
}

void metrics_sample(struct page *page, const struct labels *labels, uint64_t value)
{
    metrics_name(page, "", labels);
    write_number(page->out, value);
    buf_append(page->out, "\n", 1);
}

/* The shortest text that reads back to the same number. */
void metrics_sample_double(struct page *page, const struct labels *labels, double value)
{
    char text[40];
    if (value >= 0 && value < 1e15 && value == floor(value)) {
        metrics_sample(page, labels, (uint64_t)value);
        return;
    }
    for (int digits = 15; digits <= 17; digits++) {
        snprintf(text, sizeof(text), "%.*g", digits, value);
        if (strtod(text, NULL) == value)
            break;
    }
    metrics_name(page, "", labels);
    buf_text(page->out, text);
    buf_append(page->out, "\n", 1);
}

static void write_us(struct buf *out, int64_t us)
{
    char fraction[8] = ".";
    uint64_t rest = us > 0 ? (uint64_t)us % 1000000 : 0;
    size_t size = 7;
    write_number(out, us > 0 ? (uint64_t)us / 1000000 : 0);
    for (size_t i = 6; i >= 1; i--, rest /= 10)
        fraction[i] = (char)('0' + rest % 10);
    while (fraction[size - 1] == '0')
        size--;
    if (size > 1)
        buf_append(out, fraction, size);
}

void metrics_sample_us(struct page *page, const struct labels *labels, int64_t us)
{
    metrics_name(page, "", labels);
    write_us(page->out, us);
    buf_append(page->out, "\n", 1);
}

void metrics_states(struct page *page, const char *key, const char *value, enum state state)
{
    for (enum state s = STATE_OK; s <= STATE_UNKNOWN; s++) {
        struct labels labels = {{key, "state", NULL}, {value, state_name(s), NULL}};
        metrics_sample(page, &labels, s == state);
    }
}

void metrics_histogram(struct page *page, const struct labels *labels, const int64_t *bounds_ms,
                       const uint64_t *counts, uint32_t count, int64_t sum_us)
{
    struct labels with_le = {.key = {NULL}};
    uint64_t total = 0;
    int le = 0;
    if (labels != NULL)
        with_le = *labels;
    while (with_le.key[le] != NULL)
        le++;
    with_le.key[le] = "le";
    for (uint32_t i = 0; i < count; i++) {
        char bound[32] = "+Inf"; /* "1.0", never "1": both formats name the same series */
        total += counts[i];
        if (bounds_ms[i] != INT64_MAX)
            snprintf(bound, sizeof(bound), bounds_ms[i] % 1000 == 0 ? "%.1f" : "%g",
                     (double)bounds_ms[i] / 1000.0);
        with_le.value[le] = bound;
        metrics_name(page, "_bucket", &with_le);
        write_number(page->out, total);
        buf_append(page->out, "\n", 1);
    }
    metrics_name(page, "_sum", labels);
    write_us(page->out, sum_us);
    buf_append(page->out, "\n", 1);
    metrics_name(page, "_count", labels);
    write_number(page->out, total);
    buf_append(page->out, "\n", 1);
}

/* ---------------------------------------------------------------- the table */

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

/* ---------------------------------------------------------------- negotiation */

enum metrics_format metrics_choose(const char *accept)
{
    double open = accept_quality(accept, "application/openmetrics-text");
    return open > 0 && open >= accept_quality(accept, "text/plain") ? METRICS_OPEN : METRICS_TEXT;
}
