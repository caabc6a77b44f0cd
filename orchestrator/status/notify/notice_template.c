/* One pass from left to right. What a condition leaves out is gone through as well, without
 * writing, so that a mistake in it is found on a quiet day. */
#include "orchestrator/status/notify/notice_template.h"

#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/secret_file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/notice_text.h"

#include <jansson.h>
#include <string.h>

enum { TAG_SIZE = 64, DEPTH_MAX = 8, VALUE_MAX = DETAILS_MAX };

static const char secret_prefix[] = "secret.";

struct fill {
    const struct template *template;
    const char *at;
    const struct notice *notice;
    const char *secret; /* NULL: any value is there */
    struct buf *out;
    struct errbuf *e;
};

struct section {
    const char *name; /* it ends at {{/name}}; NULL: at the end */
    const struct notice_item *item;
    bool is_last;   /* of the items */
    bool is_silent; /* left out */
    int depth;
};

static int fail(const struct fill *f, const char *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static int fail(const struct fill *f, const char *at, const char *fmt, ...)
{
    char text[ERR_TEXT_SIZE / 2];
    int line = 1;
    va_list ap;
    for (const char *c = f->template->text; c < at; c++)
        line += *c == '\n';
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    return err_set(f->e, ERR_INVALID, "line %d: %s", line, text);
}

/* ---------------------------------------------------------------- values */

/* The known name that is most like this one; NULL: none is. */
static const char *nearest(const char *name)
{
    const char *const *lists[] = {notice_word_names(), notice_condition_names()};
    const char *best = NULL;
    size_t best_distance = 3;
    for (size_t i = 0; i < 2; i++)
        for (const char *const *word = lists[i]; *word != NULL; word++)
            if (text_distance(*word, name) < best_distance) {
                best = *word;
                best_distance = text_distance(*word, name);
            }
    return best;
}

static int fail_name(const struct fill *f, const char *at, const char *name)
{
    const char *near = nearest(name);
    return fail(f, at, "there is no '%s'%s%s%s", name, near != NULL ? "; is '" : "",
                near != NULL ? near : "; see notifications.md in Ephor's documentation",
                near != NULL ? "' meant?" : "");
}

/* 0, ERR_NOT_FOUND or ERR_LIMIT. A secret that is not there: ERR_DENIED. */
static int look_up(const struct fill *f, const struct section *in, const char *name,
                   struct buf *value)
{
    if (!text_starts_with(name, secret_prefix))
        return notice_word(f->notice, in->item, name, value);
    if (f->secret == NULL)
        return buf_text(value, "secret");
    return secret_file_value(f->secret, name + sizeof(secret_prefix) - 1, value) ? ERR_OK
                                                                                 : ERR_DENIED;
}

static const char *entity(char c)
{
    return c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : NULL;
}

enum escaping { ESCAPE_NOTHING, ESCAPE_HTML, ESCAPE_MARKDOWN, ESCAPE_CODE };

/* Returns the end of the URL that begins here, or `at`. A backslash would become part of it. */
static const char *skip_url(const char *at)
{
    bool is_url = text_starts_with(at, "https://") || text_starts_with(at, "http://");
    return is_url ? at + strcspn(at, " \t\n<[`") : at;
}

/* Entities, and at most `max` bytes with them; never a part of a character or of an entity. */
static void shape(const char *value, size_t max, enum escaping escapes, struct buf *out)
{
    size_t begin = out->size, whole = begin;
    for (const char *at = value, *url_end = value; *at != '\0';) {
        const char quoted[] = {'\\', *at, '\0'};
        const char *as = escapes == ESCAPE_HTML ? entity(*at) : NULL;
        url_end = at < url_end ? url_end : skip_url(at);
        if (escapes == ESCAPE_MARKDOWN && at == url_end && strchr("\\*_~`|[<", *at) != NULL)
            as = quoted;
        size_t size = 1;
        while (as == NULL && ((unsigned char)at[size] & 0xc0) == 0x80)
            size++;
        size_t written = as != NULL ? strlen(as) : size;
        if (out->size - begin + written > max) {
            out->size = whole;
            buf_text(out, "...");
            return;
        }
        buf_append(out, as != NULL ? as : at, written);
        at += size;
        if (out->size - begin + 3 <= max)
            whole = out->size;
    }
}

/* Markdown's fence is longer than any row of backticks in the text, which thus cannot end it. */
static void shape_as_code(const char *value, size_t max, struct buf *out)
{
    enum { FENCE_MAX = 64 };
    char fence[FENCE_MAX + 2] = "```";
    while (strlen(fence) <= FENCE_MAX && strstr(value, fence) != NULL)
        fence[strlen(fence)] = '`';
    const char *end = strstr(value, fence);
    size_t room = max - 2 * (strlen(fence) + 1) < max ? max - 2 * (strlen(fence) + 1) : 0;
    if (end != NULL && (size_t)(end - value) < room)
        room = (size_t)(end - value);
    buf_format(out, "%s\n", fence);
    shape(value, room, ESCAPE_NOTHING, out);
    buf_format(out, "\n%s", fence);
}

/* "escape", "markdown", "code" and numbers, each behind a '|'. */
static int read_filters(const struct fill *f, const char *at, char *filters, size_t *max,
                        enum escaping *escapes)
{
    for (char *rest = filters, *filter; (filter = strsep(&rest, "|")) != NULL;) {
        int64_t number;
        if (strcmp(filter, "escape") == 0)
            *escapes = ESCAPE_HTML;
        else if (strcmp(filter, "markdown") == 0)
            *escapes = ESCAPE_MARKDOWN;
        else if (strcmp(filter, "code") == 0)
            *escapes = ESCAPE_CODE;
        else if (text_parse_int(filter, 4, VALUE_MAX, &number))
            *max = (size_t)number;
        else
            return fail(f, at,
                        "'|%s' is neither '|escape' nor a number of bytes from 4 to %d, nor "
                        "'|markdown' or '|code'",
                        filter, VALUE_MAX);
    }
    return ERR_OK;
}

static void write_value(const struct fill *f, const struct buf *value)
{
    struct buf quoted;
    struct jsonw w;
    if (!f->template->is_json) {
        buf_append(f->out, buf_string(value), value->size);
        return;
    }
    buf_init(&quoted, FILLED_MAX);
    jsonw_init(&w, &quoted);
    jsonw_text(&w, NULL, buf_string(value));
    if (quoted.failed || quoted.size < 2)
        f->out->failed = true;
    else
        buf_append(f->out, quoted.data + 1, quoted.size - 2);
    buf_close(&quoted);
}

static int put_word(struct fill *f, const struct section *in, const char *at, char *tag)
{
    struct buf raw, value;
    size_t max = VALUE_MAX;
    enum escaping escapes = ESCAPE_NOTHING;
    char *filters = strchr(tag, '|');
    if (filters != NULL)
        *filters++ = '\0';
    if (filters != NULL && read_filters(f, at, filters, &max, &escapes) != ERR_OK)
        return ERR_INVALID;
    buf_init(&raw, VALUE_MAX);
    buf_init(&value, VALUE_MAX + 8);
    int err = look_up(f, in, tag, &raw);
    if (err == ERR_DENIED && !in->is_silent)
        fail(f, at, "the receiver's secret file has no line '%s=...'",
             tag + sizeof(secret_prefix) - 1);
    else if (err == ERR_NOT_FOUND)
        fail_name(f, at, tag);
    else
        err = ERR_OK;
    if (err == ERR_OK && !in->is_silent) {
        if (escapes == ESCAPE_CODE)
            shape_as_code(buf_string(&raw), max, &value);
        else
            shape(buf_string(&raw), max, escapes, &value);
        write_value(f, &value);
    }
    buf_close(&raw);
    buf_close(&value);
    return err == ERR_OK ? ERR_OK : ERR_INVALID;
}

/* ---------------------------------------------------------------- sections */

static int fill_section(struct fill *f, const struct section *in);

static int fill_items(struct fill *f, const struct section *in, const char *begin)
{
    struct section section = {.name = "items", .depth = in->depth + 1, .is_silent = in->is_silent};
    uint32_t count = in->is_silent ? 0 : f->notice->item_count;
    int err = ERR_OK;
    if (in->item != NULL)
        return fail(f, begin, "'items' is inside 'items'");
    for (uint32_t i = 0; i < count && err == ERR_OK; i++) {
        f->at = begin;
        section.item = &f->notice->items[i];
        section.is_last = i + 1 == count;
        err = fill_section(f, &section);
    }
    if (count > 0)
        return err;
    static const struct notice_item nobody;
    section.item = &nobody;
    section.is_silent = true;
    return fill_section(f, &section);
}

/* -1: there is no such thing. */
static int is_true(const struct fill *f, const struct section *in, const char *name)
{
    int truth = strcmp(name, "items") == 0 ? f->notice->item_count > 0
                                           : notice_is(f->notice, in->item, name);
    struct buf value;
    if (truth >= 0)
        return truth;
    buf_init(&value, VALUE_MAX);
    int err = look_up(f, in, name, &value);
    truth = err == ERR_NOT_FOUND ? -1 : err == ERR_OK && value.size > 0;
    buf_close(&value);
    return truth;
}

static int open_section(struct fill *f, const struct section *in, const char *at, const char *tag)
{
    const char *name = tag + 1;
    if (in->depth == DEPTH_MAX)
        return fail(f, at, "more than %d nested sections", DEPTH_MAX);
    if (tag[0] == '#' && strcmp(name, "items") == 0)
        return fill_items(f, in, f->at);
    int truth = is_true(f, in, name);
    if (truth < 0)
        return fail_name(f, at, name);
    struct section section = *in;
    section.name = name;
    section.depth++;
    section.is_silent = in->is_silent || (truth == 1) != (tag[0] == '#');
    return fill_section(f, &section);
}

/* What stands between {{ and }}, without spaces around it; f->at is behind it then. */
static int read_tag(struct fill *f, char tag[TAG_SIZE])
{
    const char *at = f->at + 2, *end = strstr(at, "}}");
    if (end == NULL)
        return fail(f, f->at, "'{{' without '}}'");
    f->at = end + 2;
    at += strspn(at, " ");
    while (end > at && end[-1] == ' ')
        end--;
    if (end <= at || end - at >= TAG_SIZE || memchr(at, '\n', (size_t)(end - at)) != NULL)
        return fail(f, at, "a name between '{{' and '}}' has at most %d bytes", TAG_SIZE - 1);
    text_format(tag, TAG_SIZE, "%.*s", (int)(end - at), at);
    return ERR_OK;
}

static int fill_tag(struct fill *f, const struct section *in, const char *at, char *tag)
{
    if (tag[0] == '#' || tag[0] == '^')
        return open_section(f, in, at, tag);
    if (strcmp(tag, ",") != 0)
        return put_word(f, in, at, tag);
    if (in->item == NULL)
        return fail(f, at, "'{{,}}' is outside of 'items'");
    if (!in->is_silent && !in->is_last)
        buf_text(f->out, ",");
    return ERR_OK;
}

/* From f->at to behind the section's end. */
static int fill_section(struct fill *f, const struct section *in)
{
    char tag[TAG_SIZE];
    int err = ERR_OK;
    for (;;) {
        const char *at = strstr(f->at, "{{");
        size_t size = at == NULL ? strlen(f->at) : (size_t)(at - f->at);
        if (!in->is_silent)
            buf_append(f->out, f->at, size);
        f->at += size;
        if (at == NULL && in->name != NULL)
            return fail(f, f->at, "'{{/%s}}' is missing", in->name);
        if (at == NULL)
            return ERR_OK;
        if (f->out->failed)
            return fail(f, at, "the message becomes longer than %d bytes", FILLED_MAX);
        err = read_tag(f, tag);
        if (err == ERR_OK && tag[0] == '/' && in->name != NULL && strcmp(tag + 1, in->name) == 0)
            return ERR_OK;
        if (err == ERR_OK && tag[0] == '/')
            return fail(f, at, "'{{%s}}' has no matching start%s%s", tag,
                        in->name != NULL ? "; open is " : "", in->name != NULL ? in->name : "");
        if (err == ERR_OK)
            err = fill_tag(f, in, at, tag);
        if (err != ERR_OK)
            return err;
    }
}

/* ---------------------------------------------------------------- the whole */

static int check_json(const struct buf *out, struct errbuf *e)
{
    json_error_t error;
    json_t *json = json_loadb(buf_string(out), out->size, 0, &error);
    if (json == NULL) {
        mask_text(error.text); /* it quotes the result, which may contain secrets */
        return err_set(e, ERR_INVALID, "the result is not valid JSON: line %d: %s", error.line,
                       error.text);
    }
    json_decref(json);
    return ERR_OK;
}

static int fill(const struct template *template, const struct notice *notice, const char *secret,
                struct buf *out, struct errbuf *e)
{
    struct fill f = {template, template->text, notice, secret, out, e};
    struct section top = {.name = NULL};
    int err = fill_section(&f, &top);
    if (err == ERR_OK && out->failed)
        err = fail(&f, f.at, "the message becomes longer than %d bytes", FILLED_MAX);
    return err != ERR_OK || !template->is_json ? err : check_json(out, e);
}

int notice_template_fill(const struct template *template, const struct notice *notice,
                         const char *secret, struct buf *out, struct errbuf *e)
{
    return fill(template, notice, secret, out, e);
}

bool notice_template_wants(const struct template *template, const struct notice *notice)
{
    return notice->kind != NOTICE_ACKNOWLEDGEMENT ||
           strstr(template->text, "acknowledgement}}") != NULL;
}

int notice_template_check(const struct template *template, struct errbuf *e)
{
    static const struct notice_item items[] = {
        {.object = "web on n1", .state = STATE_CRITICAL, .text = "says \"no\\\"\n\t<&>"},
        {.object = "n2", .state = STATE_WARNING, .text = "slow", .advice = "look at it"},
        {.object = "db", .state = STATE_OK, .text = ""}};
    int err = ERR_OK;
    for (int kind = 0; kind < NOTICE_KINDS && err == ERR_OK; kind++) {
        for (uint32_t count = 0; count <= 3 && err == ERR_OK; count++) {
            struct notice notice = {.kind = (enum notice_kind)kind,
                                    .key = "k",
                                    .incident = "i",
                                    .cluster = "c",
                                    .items = items,
                                    .item_count = count,
                                    .item_total = count};
            struct buf out;
            buf_init(&out, FILLED_MAX);
            if (notice_template_wants(template, &notice))
                err = fill(template, &notice, NULL, &out, e);
            buf_close(&out);
        }
    }
    return err;
}

/* ---------------------------------------------------------------- those that ship */

static const struct {
    const char *name, *text;
} shipped[] = {
#include "orchestrator/status/templates.h"
};

const char *notice_template_shipped(const char *name)
{
    for (size_t i = 0; i < sizeof(shipped) / sizeof(shipped[0]); i++)
        if (strcmp(shipped[i].name, name) == 0)
            return shipped[i].text;
    return NULL;
}

const char *notice_template_names(void)
{
    return TEMPLATE_NAMES;
}
