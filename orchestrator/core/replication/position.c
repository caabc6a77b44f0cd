#include "orchestrator/core/replication/position.h"

#include "orchestrator/base/text.h"

#include <string.h>

struct word { /* not terminated */
    const char *at;
    size_t size;
};

/* ---------------------------------------------------------------- reading */

static bool is_word(struct word word, const char *text)
{
    return word.size == strlen(text) && memcmp(word.at, text, word.size) == 0;
}

/* FNV-1a. Hashes are stored in snapshots, so this must not change. */
static uint64_t hash_word(struct word word)
{
    uint64_t hash = UINT64_C(14695981039346656037);
    for (size_t i = 0; i < word.size; i++)
        hash = (hash ^ (uint8_t)word.at[i]) * UINT64_C(1099511628211);
    return hash;
}

/* Removes and returns what is before the last such character; empty if there is none. */
static struct word cut_head(struct word *word, char separator)
{
    size_t size = word->size;
    while (size > 0 && word->at[size - 1] != separator)
        size--;
    struct word head = {word->at, size > 0 ? size - 1 : 0};
    *word = (struct word){word->at + size, word->size - size};
    return head;
}

static bool parse_number(struct word word, uint64_t max, uint64_t *number)
{
    *number = 0;
    for (size_t i = 0; i < word.size; i++) {
        uint64_t digit = (uint64_t)(word.at[i] - '0');
        if (digit > 9 || *number > (max - digit) / 10)
            return false;
        *number = *number * 10 + digit;
    }
    return word.size > 0;
}

static const char *parse_part(struct word word, int parts_max, struct position *p)
{
    struct word branch = cut_head(&word, ':');
    struct word stream = cut_head(&branch, '/');
    struct position_part part = {.stream = hash_word(stream), .branch = hash_word(branch)};
    if (!parse_number(word, INT64_MAX, &part.end))
        return "a word is not a position";
    for (int i = 0; i < p->count; i++)
        if (p->parts[i].stream == part.stream && p->parts[i].branch == part.branch)
            return "it names a branch twice";
    if (p->count == parts_max)
        return "it has too many parts";
    p->parts[p->count++] = part;
    p->is_known = true;
    return NULL;
}

static const char *parse_word(struct word word, int parts_max, struct position *p)
{
    struct word value = word;
    uint64_t number;
    if (is_word(word, "primary") || is_word(word, "standby")) {
        p->role = is_word(word, "primary") ? POSITION_PRIMARY : POSITION_STANDBY;
    } else if (is_word(word, "unit=bytes") || is_word(word, "unit=transactions")) {
        p->unit = is_word(word, "unit=bytes") ? POSITION_BYTES : POSITION_TRANSACTIONS;
    } else if (is_word(word, "empty")) {
        p->is_known = true;
    } else if (is_word(cut_head(&value, '='), "synchronous")) {
        if (!parse_number(value, UINT8_MAX, &number))
            return "synchronous= needs a number";
        p->has_synchronous = true;
        p->synchronous = (uint8_t)number;
    } else {
        return parse_part(word, parts_max, p);
    }
    return NULL;
}

/* Returns false at the end of the line. */
static bool next_word(const char **text, struct word *word)
{
    word->at = *text + strspn(*text, " \t\r");
    word->size = strcspn(word->at, " \t\r\n");
    *text = word->at + word->size;
    return word->size > 0;
}

static const char *parse_first_line(const char *text, int parts_max, struct position *p)
{
    const char *problem = NULL;
    memset(p, 0, sizeof(*p));
    for (struct word word; problem == NULL && next_word(&text, &word);)
        problem = parse_word(word, parts_max, p);
    if (problem == NULL && !p->is_known)
        problem = "it has no number";
    if (problem != NULL)
        memset(p, 0, sizeof(*p));
    return problem;
}

static void parse_second_line(const char *text, struct position *p)
{
    for (struct word value; next_word(&text, &value);) {
        struct word key = cut_head(&value, '=');
        uint64_t number;
        if (is_word(key, "confirming") && parse_number(value, UINT8_MAX, &number)) {
            p->has_confirming = true;
            p->confirming = (uint8_t)number;
        } else if (is_word(key, "unapplied") && parse_number(value, INT64_MAX, &number)) {
            p->unapplied = number;
        } else if (is_word(key, "writable")) {
            p->refuses_writes = is_word(value, "0");
        }
    }
}

/* Returns the value of a word of the second line, which is empty if there is none. */
static struct word find_value(const char *text, const char *key)
{
    text += strcspn(text, "\n");
    text += *text == '\n';
    for (struct word value; next_word(&text, &value);)
        if (is_word(cut_head(&value, '='), key))
            return value;
    return (struct word){text, 0};
}

bool position_boots_as_standby(const char *text)
{
    return is_word(find_value(text, "boots"), "standby");
}

bool position_find_origin(const char *text, char word[TEXT_SIZE], struct position *origin)
{
    struct word value = find_value(text, "continues");
    text_sanitize(word, TEXT_SIZE, value.at, value.size);
    return value.size < TEXT_SIZE && position_parse(word, origin) == NULL;
}

const char *position_parse(const char *text, struct position *p)
{
    const char *problem = parse_first_line(text, POSITION_PARTS_MAX, p);
    const char *line_end = strchr(text, '\n');
    if (problem == NULL && line_end != NULL)
        parse_second_line(line_end + 1, p);
    return problem;
}

const char *position_parse_rules_15(const char *text, struct position *p)
{
    return parse_first_line(text, POSITION_PARTS_MAX < 16 ? POSITION_PARTS_MAX : 16, p);
}

/* ---------------------------------------------------------------- comparing */

/* Is this the part that tells how far its stream has come? */
static bool is_head(const struct position *p, int part)
{
    const struct position_part *own = &p->parts[part];
    for (int i = 0; i < p->count; i++)
        if (p->parts[i].stream == own->stream &&
            (p->parts[i].end > own->end || (i < part && p->parts[i].end == own->end)))
            return false;
    return true;
}

static bool has_stream(const struct position *p, uint64_t stream)
{
    for (int i = 0; i < p->count; i++)
        if (p->parts[i].stream == stream)
            return true;
    return false;
}

/* Up to where both agree on a stream. False: they share no branch of it. */
static bool find_common(const struct position *a, const struct position *b, uint64_t stream,
                        uint64_t *common)
{
    bool is_found = false;
    for (const struct position_part *x = a->parts; x < a->parts + a->count; x++) {
        for (const struct position_part *y = b->parts; y < b->parts + b->count; y++) {
            if (x->stream != stream || y->stream != stream || x->branch != y->branch)
                continue;
            uint64_t end = x->end < y->end ? x->end : y->end;
            *common = end > *common ? end : *common;
            is_found = true;
        }
    }
    return is_found;
}

uint64_t position_missing(const struct position *have, const struct position *want)
{
    uint64_t missing = 0;
    bool is_related = want->count == 0;
    if (!have->is_known || !want->is_known)
        return POSITION_UNKNOWN;
    for (int i = 0; i < want->count; i++) {
        const struct position_part *head = &want->parts[i];
        uint64_t common = 0;
        if (!is_head(want, i))
            continue;
        if (find_common(have, want, head->stream, &common))
            is_related = true;
        else if (has_stream(have, head->stream))
            return POSITION_UNKNOWN;
        missing += head->end - common;
        if (missing > INT64_MAX)
            missing = INT64_MAX;
    }
    /* Numbers say nothing about what a copy with another history lacks: it may be empty. */
    return is_related ? missing : POSITION_UNKNOWN;
}

bool position_has_diverged(const struct position *a, const struct position *b)
{
    return a->is_known && b->is_known && position_missing(a, b) > 0 && position_missing(b, a) > 0;
}

/* ---------------------------------------------------------------- cutting */

/* Ends a part at this point, or removes it if nothing of it is left. */
static void cut_part(struct position *p, int part, uint64_t end)
{
    if (end > 0) {
        p->parts[part].end = end;
        return;
    }
    p->count--;
    memmove(&p->parts[part], &p->parts[part + 1], (size_t)(p->count - part) * sizeof(p->parts[0]));
    memset(&p->parts[p->count], 0, sizeof(p->parts[0]));
}

static uint64_t common_end(const struct position *a, const struct position *b, uint64_t stream)
{
    uint64_t common = 0;
    find_common(a, b, stream, &common);
    return common;
}

void position_keep_common(struct position *p, const struct position *other)
{
    if (position_missing(other, p) == POSITION_UNKNOWN)
        memset(p, 0, sizeof(*p));
    for (int i = p->count; i-- > 0;) {
        uint64_t common = common_end(p, other, p->parts[i].stream);
        if (p->parts[i].end > common)
            cut_part(p, i, common);
    }
}

void position_find_surplus(const struct position *p, const struct position *primary,
                           struct position *surplus)
{
    memset(surplus, 0, sizeof(*surplus));
    for (const struct position_part *x = p->parts; x < p->parts + p->count; x++) {
        uint64_t common = common_end(p, primary, x->stream);
        if (x->end > common)
            surplus->parts[surplus->count++] = (struct position_part){x->stream, x->branch, common};
    }
}

bool position_drop_surplus(struct position *p, const struct position *surplus,
                           const struct position *primary)
{
    bool has_surplus = false;
    for (const struct position_part *x = surplus->parts; x < surplus->parts + surplus->count; x++) {
        if (common_end(primary, primary, x->stream) > x->end)
            continue;
        for (int i = p->count; i-- > 0;) {
            const struct position_part *own = &p->parts[i];
            if (own->stream == x->stream && own->branch == x->branch && own->end > x->end) {
                cut_part(p, i, x->end);
                has_surplus = true;
            }
        }
    }
    return has_surplus;
}

const char *position_amount(enum position_unit unit, uint64_t amount,
                            char text[POSITION_AMOUNT_SIZE])
{
    static const char *const units[] = {"", " byte", " transaction"};
    text_format(text, POSITION_AMOUNT_SIZE, "%llu%s%s", (unsigned long long)amount, units[unit],
                unit == POSITION_NO_UNIT || amount == 1 ? "" : "s");
    return text;
}
