/* Writes samples. Their lines are the same in both formats, so that no query depends on what a
 * scraper asked for. */
#include "orchestrator/status/metrics/metrics_samples.h"
#include "orchestrator/base/text.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

/* Identities are "service/node/name", "node/NODE/name" and "vip/VIP/name"; only the last part may
 * have a '/' in it. */
struct check_names metrics_check_names(const struct page *page, int32_t i)
{
    const struct core *core = page->view->core;
    const struct check *check = core_check(core, i);
    struct check_names names = {
        .id = core_check_id(page->view->core, core_check(page->view->core, i)), .name = ""};
    const char *slash = strchr(names.id, '/');
    slash = slash == NULL ? NULL : strchr(slash + 1, '/');
    if (slash != NULL)
        names.name = slash + 1;
    if (check->scope == SCOPE_NODE) {
        names.node = core_node(core, check->target)->name;
    } else if (check->scope == SCOPE_VIP) {
        const struct vip *vip = core_vip(core, check->target);
        names.vip = vip->name;
        names.service =
            vip->service == NONE ? NULL : service_name(core_service(core, vip->service));
    } else {
        const struct member *member = core_member(core, check->target);
        names.service = service_name(core_service(core, member->service));
        names.node = core_node(core, member->node)->name;
    }
    return names;
}
