#include "orchestrator/status/notify/notice_text.h"

#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"

#include <ctype.h>
#include <string.h>

enum { SUMMARY_SIZE = 512, TITLE_TEXT_SIZE = 80 };

static const struct notice_item nothing;

static const char *const kind_names[NOTICE_KINDS + 1] = {
    "problem", "reminder", "recovery", "cut_off", "test", "move", "acknowledgement", NULL};
static const char *const condition_names[] = {
    "problem", "reminder", "recovery", "cut_off",         "test", "move", "ok",
    "warning", "critical", "unknown",  "acknowledgement", NULL};

const char *notice_kind_name(enum notice_kind kind)
{
    return (unsigned)kind < NOTICE_KINDS ? kind_names[kind] : "problem";
}

const char *const *notice_condition_names(void)
{
    return condition_names;
}

static const struct notice_item *item_of(const struct notice *notice,
                                         const struct notice_item *item)
{
    return item != NULL ? item : notice->item_count > 0 ? &notice->items[0] : &nothing;
}

/* How bad it is where no item says so: no quorum is critical, a test is fine. */
static enum state state_of(const struct notice *notice, const struct notice_item *item)
{
    if (item == NULL && notice->kind == NOTICE_RECOVERY)
        return STATE_OK;
    if (item == NULL && notice->item_count == 0)
        return notice->kind == NOTICE_CUT_OFF ? STATE_CRITICAL
               : notice->kind == NOTICE_TEST  ? STATE_OK
                                              : STATE_UNKNOWN;
    return item_of(notice, item)->state;
}

int notice_is(const struct notice *notice, const struct notice_item *item, const char *name)
{
    for (int i = 0; i < NOTICE_KINDS; i++)
        if (strcmp(name, kind_names[i]) == 0)
            return (int)notice->kind == i;
    for (int state = STATE_OK; state <= STATE_UNKNOWN; state++)
        if (strcmp(name, state_name((enum state)state)) == 0)
            return (int)state_of(notice, item) == state;
    return -1;
}

/* Objects are "web", "n1", "web on n1" and "web/n1/http"; a single name may be either. */
void notice_place(const struct notice_item *item, char service[NAME_SIZE], char node[NAME_SIZE])
{
    const char *object = item->object, *on = strstr(object, " on "), *slash = strchr(object, '/');
    text_copy(service, NAME_SIZE, item->service);
    text_copy(node, NAME_SIZE, item->node);
    if (service[0] != '\0' || node[0] != '\0')
        return;
    const char *end = on != NULL ? on : slash != NULL ? slash : object + strlen(object);
    const char *rest = on != NULL ? on + 4 : slash != NULL ? slash + 1 : "";
    text_format(service, NAME_SIZE, "%.*s", (int)(end - object), object);
    text_format(node, NAME_SIZE, "%.*s", (int)strcspn(rest, "/ "), rest);
}

void notice_link(struct notice *notice)
{
    const struct notice_item *item = item_of(notice, NULL);
    char page[sizeof(notice->url)];
    size_t size = strlen(notice->url);
    if (size == 0)
        return;
    while (size > 0 && notice->url[size - 1] == '/')
        size--;
    text_copy(page, sizeof(page), notice->url);
    if (item->service[0] != '\0')
        text_format(notice->url, sizeof(notice->url), "%.*s/services/%s", (int)size, page,
                    item->service);
    else if (item->node[0] != '\0')
        text_format(notice->url, sizeof(notice->url), "%.*s/nodes/%s", (int)size, page, item->node);
}

/* ---------------------------------------------------------------- title and details */

static void loud(char *text)
{
    for (; *text != '\0'; text++)
        *text = (char)toupper((unsigned char)*text);
}

static void one_line(char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ')
            *text = ' ';
}

/* Whole characters, and dots where there was more. */
static void cut(char *to, size_t size, const char *text)
{
    if (text_copy(to, size, text))
        return;
    text_copy(to, size - 3, text);
    text_copy(to + strlen(to), 4, "...");
}

/* Is it about the end of some problems of an incident, while others last? */
static bool is_partial(const struct notice *notice)
{
    return notice->kind == NOTICE_REMINDER && notice->ended_total > 0;
}

/* What is new: of a partial recovery, the first problem that is over. */
static const struct notice_item *news_of(const struct notice *notice)
{
    for (uint32_t i = 0; is_partial(notice) && i < notice->item_count; i++)
        if (notice->items[i].state == STATE_OK)
            return &notice->items[i];
    return item_of(notice, NULL);
}

/* In at most text_max bytes of what is wrong: a title is short, the first line says it all. */
static void summarize(const struct notice *notice, size_t text_max, char text[SUMMARY_SIZE])
{
    const struct notice_item *first = news_of(notice);
    uint32_t count = is_partial(notice) ? notice->ended_total : notice->item_total;
    uint32_t left = notice->item_total - count;
    char more[80] = "", object[64], what[LINE_SIZE];
    cut(object, sizeof(object), first->object);
    bool is_brief = text_max <= TITLE_TEXT_SIZE && first->brief[0] != '\0';
    cut(what, text_max, is_brief ? first->brief : first->text);
    if (count > 1)
        text_format(more, sizeof(more), " (and %u more)", count - 1);
    if (left > 0)
        text_format(more + strlen(more), sizeof(more) - strlen(more), "; %u %s", left,
                    left == 1 ? "problem remains" : "problems remain");
    if (notice->kind == NOTICE_TEST)
        text_format(text, SUMMARY_SIZE, "a test: notifications of %s reach you",
                    notice->controller);
    else if (notice->kind == NOTICE_CUT_OFF && notice->item_count == 0)
        text_format(text, SUMMARY_SIZE, "%s has no quorum: it makes no decisions",
                    notice->controller);
    else if (notice->kind == NOTICE_RECOVERY && notice->item_count == 0)
        text_format(text, SUMMARY_SIZE, "all problems are solved");
    else if (notice->kind == NOTICE_MOVE || first->is_predicate)
        text_format(text, SUMMARY_SIZE, "%s %s%s", object, what, more);
    else
        text_format(text, SUMMARY_SIZE, "%s: %s%s", object, what, more);
    one_line(text);
}

void notice_title(const struct notice *notice, char title[TITLE_SIZE])
{
    char state[24], summary[SUMMARY_SIZE], cluster[32];
    cut(cluster, sizeof(cluster), notice->cluster);
    text_copy(state, sizeof(state), state_name(state_of(notice, NULL)));
    if (notice->kind == NOTICE_TEST || notice->kind == NOTICE_CUT_OFF)
        text_copy(state, sizeof(state), notice->kind == NOTICE_TEST ? "test" : "cut off");
    if (notice->kind == NOTICE_MOVE)
        text_copy(state, sizeof(state), "moved");
    if (notice->kind == NOTICE_RECOVERY && item_of(notice, NULL)->is_abandoned)
        text_copy(state, sizeof(state), "closed");
    if (notice->kind == NOTICE_ACKNOWLEDGEMENT)
        text_copy(state, sizeof(state), "acknowledged");
    bool is_partly_ok = is_partial(notice) || notice->has_improved;
    if (is_partly_ok)
        text_copy(state, sizeof(state),
                  news_of(notice)->is_abandoned ? "partly closed" : "partly ok");
    loud(state);
    summarize(notice, TITLE_TEXT_SIZE, summary);
    text_format(title, TITLE_SIZE, "[%s%s] %s (%s)",
                notice->kind == NOTICE_REMINDER && !is_partly_ok ? "STILL " : "", state, summary,
                cluster);
    one_line(title);
}

static void add_since(struct buf *out, const struct notice *notice, const struct notice_item *item,
                      const char *before, const char *after)
{
    char time[32], ago[32];
    if (item->since_wall_ms <= 0 || item->since_wall_ms > notice->wall_ms)
        return;
    text_from_wall(time, sizeof(time), item->since_wall_ms);
    text_from_age(ago, sizeof(ago), notice->wall_ms - item->since_wall_ms);
    buf_format(out, "%s %.5s UTC, %s%s", before, time + 11, ago, after); /* hours and minutes */
}

/* The indentation keeps a plugin's lines apart from those of Ephor. */
static void add_output(struct buf *out, const char *output, const char *indent)
{
    if (output[0] != '\0')
        buf_format(out, "%sOutput:\n", indent);
    while (*output != '\0') {
        size_t size = strcspn(output, "\n");
        buf_format(out, "%s  %.*s\n", indent, (int)size, output);
        output += size + (output[size] == '\n');
    }
}

/* Omits what an earlier item of the message has said. */
static void add_notes(struct buf *out, const struct notice *notice, const struct notice_item *item,
                      const char *indent)
{
    bool has_description = item->description[0] != '\0', has_runbook = item->runbook[0] != '\0';
    for (uint32_t i = 0; i < notice->item_count && &notice->items[i] != item; i++) {
        has_description &= strcmp(notice->items[i].description, item->description) != 0;
        has_runbook &= strcmp(notice->items[i].runbook, item->runbook) != 0;
    }
    if (item->actions[0] != '\0' &&
        (item == news_of(notice) || strcmp(item->actions, news_of(notice)->actions) != 0))
        buf_format(out, "%sWhat Ephor did: %s\n", indent, item->actions);
    if (has_runbook)
        buf_format(out, "%sRunbook: %s\n", indent, item->runbook);
    if (has_description)
        buf_format(out, "%sAbout: %s\n", indent, item->description);
}

/* said: the advice that was given last. */
static void add_item(struct buf *out, const struct notice *notice, const struct notice_item *item,
                     const char *said)
{
    char state[24];
    text_copy(state, sizeof(state), item->is_abandoned ? "closed" : state_name(item->state));
    loud(state);
    buf_format(out, item->is_predicate ? "%s %s %s" : "%s %s: %s", state, item->object, item->text);
    if (item->state != STATE_OK || notice->kind == NOTICE_MOVE)
        add_since(out, notice, item, " (since", ")");
    buf_text(out, "\n");
    if (item->advice[0] != '\0' && strcmp(item->advice, said) != 0)
        buf_format(out, "  %s\n", item->advice);
    if (item == news_of(notice))
        return;
    add_notes(out, notice, item, "  ");
    add_output(out, item->output, "  ");
}

/* For a phone: what is wrong, what to do, the list, the link. One problem needs no list. */
static void write_details(const struct notice *notice, struct buf *out)
{
    const struct notice_item *first = news_of(notice);
    bool has_list =
        notice->item_count > 1 || notice->kind == NOTICE_MOVE || strlen(first->text) >= LINE_SIZE;
    bool has_advice = first->advice[0] != '\0' && first->state != STATE_OK;
    char summary[SUMMARY_SIZE];
    summarize(notice, LINE_SIZE, summary);
    buf_format(out, "%s\n", summary);
    if (notice->impact[0] != '\0')
        buf_format(out, "For clients: %s\n", notice->impact);
    if (has_advice)
        buf_format(out, "What to do: %s\n", first->advice);
    add_notes(out, notice, first, "");
    if (!has_list && first->state != STATE_OK)
        add_since(out, notice, first, "Since", " ago\n");
    if (notice->ack_url[0] != '\0') /* It precedes the list, which chats cut off. */
        buf_format(out, "Acknowledge: %s\n", notice->ack_url);
    add_output(out, first->output, "");
    if (has_list && notice->item_count > 0)
        buf_text(out, "\n");
    for (uint32_t i = 0; has_list && i < notice->item_count; i++)
        add_item(out, notice, &notice->items[i],
                 i > 0        ? notice->items[i - 1].advice
                 : has_advice ? first->advice
                              : "");
    if (notice->item_total > notice->item_count && notice->item_count > 0)
        buf_format(out, "... and %u more\n", notice->item_total - notice->item_count);
    buf_format(out, "\nCluster %s, sent by controller %s\n", notice->cluster, notice->controller);
    if (notice->url[0] != '\0')
        buf_format(out, "%s\n", notice->url);
}

/* ---------------------------------------------------------------- the words */

typedef void word_fn(const struct notice *notice, const struct notice_item *item, struct buf *out);

#define WORD(name) \
    static void word_##name(const struct notice *n, const struct notice_item *i, struct buf *out)
#define UNUSED(x) (void)(x)

static void add_time(struct buf *out, int64_t wall_ms)
{
    char time[32];
    buf_text(out, text_from_wall(time, sizeof(time), wall_ms));
}

static void add_place(struct buf *out, const struct notice_item *item, bool is_node)
{
    char service[NAME_SIZE], node[NAME_SIZE];
    notice_place(item, service, node);
    buf_text(out, is_node ? node : service);
}

/* clang-format off */
WORD(kind) { UNUSED(i); buf_text(out, notice_kind_name(n->kind)); }
WORD(title) { char t[TITLE_SIZE]; UNUSED(i); notice_title(n, t); buf_text(out, t); }
WORD(summary) { char t[SUMMARY_SIZE]; UNUSED(i); summarize(n, LINE_SIZE, t); buf_text(out, t); }
WORD(details) { UNUSED(i); write_details(n, out); }
WORD(state) { buf_text(out, state_name(state_of(n, i))); }
WORD(object) { buf_text(out, item_of(n, i)->object); }
WORD(service) { add_place(out, item_of(n, i), false); }
WORD(node) { add_place(out, item_of(n, i), true); }
WORD(text) { buf_text(out, item_of(n, i)->text); }
WORD(output) { buf_text(out, item_of(n, i)->output); }
WORD(advice) { buf_text(out, item_of(n, i)->advice); }
WORD(actions) { buf_text(out, item_of(n, i)->actions); }
WORD(description) { buf_text(out, item_of(n, i)->description); }
WORD(runbook) { buf_text(out, item_of(n, i)->runbook); }
WORD(since) { add_time(out, item_of(n, i)->since_wall_ms); }
WORD(count) { UNUSED(i); buf_format(out, "%u", n->item_total); }
WORD(cluster) { UNUSED(i); buf_text(out, n->cluster); }
WORD(controller) { UNUSED(i); buf_text(out, n->controller); }
WORD(url) { UNUSED(i); buf_text(out, n->url); }
WORD(ack_url) { UNUSED(i); buf_text(out, n->ack_url); }
WORD(time) { UNUSED(i); add_time(out, n->wall_ms); }
WORD(key) { UNUSED(i); buf_text(out, n->key); }
WORD(incident) { UNUSED(i); buf_text(out, n->incident); }
/* clang-format on */

/* As most who are told know it; unknown is a reason to look, not to be woken. */
WORD(severity)
{
    enum state state = state_of(n, i);
    buf_text(out, state == STATE_CRITICAL ? "critical" : state == STATE_OK ? "info" : "warning");
}

#define WORD_LIST(X) \
    X(kind)          \
    X(title)         \
    X(summary)       \
    X(details)       \
    X(state)         \
    X(severity)      \
    X(object)        \
    X(service)       \
    X(node)          \
    X(text)          \
    X(output)        \
    X(advice)        \
    X(actions)       \
    X(description)   \
    X(runbook)       \
    X(since)         \
    X(count)         \
    X(cluster)       \
    X(controller)    \
    X(url)           \
    X(ack_url)       \
    X(time)          \
    X(key)           \
    X(incident)
#define WORD_NAME(name) #name,
#define WORD_FN(name) word_##name,

static const char *const names[] = {WORD_LIST(WORD_NAME) NULL};
static word_fn *const words[] = {WORD_LIST(WORD_FN)};

const char *const *notice_word_names(void)
{
    return names;
}

int notice_word(const struct notice *notice, const struct notice_item *item, const char *name,
                struct buf *out)
{
    for (size_t i = 0; names[i] != NULL; i++) {
        if (strcmp(names[i], name) != 0)
            continue;
        words[i](notice, item, out);
        return out->failed ? ERR_LIMIT : ERR_OK;
    }
    return ERR_NOT_FOUND;
}

/* ---------------------------------------------------------------- JSON */

static void json_words(struct jsonw *w, const struct notice *notice, const struct notice_item *item,
                       const char *const *wanted)
{
    for (; *wanted != NULL; wanted++) {
        struct buf value;
        buf_init(&value, DETAILS_MAX);
        notice_word(notice, item, *wanted, &value);
        jsonw_text(w, *wanted, buf_string(&value));
        buf_close(&value);
    }
}

void notice_json(const struct notice *notice, uint32_t item_max, struct buf *out)
{
    static const char *const of_all[] = {"kind",     "title",    "summary",    "state",
                                         "severity", "cluster",  "url",        "time",
                                         "key",      "incident", "controller", NULL};
    static const char *const of_each[] = {"object",  "service", "node",  "state",       "severity",
                                          "text",    "advice",  "since", "description", "runbook",
                                          "actions", "output",  NULL};
    struct jsonw w;
    jsonw_init(&w, out);
    jsonw_object(&w, NULL);
    json_words(&w, notice, NULL, of_all);
    if (notice->ack_url[0] != '\0')
        jsonw_text(&w, "ack_url", notice->ack_url);
    jsonw_int(&w, "count", notice->item_total);
    jsonw_array(&w, "items");
    for (uint32_t i = 0; i < notice->item_count && i < item_max; i++) {
        jsonw_object(&w, NULL);
        json_words(&w, notice, &notice->items[i], of_each);
        jsonw_object_end(&w);
    }
    jsonw_array_end(&w);
    jsonw_object_end(&w);
}
