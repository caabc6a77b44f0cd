#include "orchestrator/core/position.h"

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

static const char *parse_part(struct word word, struct position *p)
{
    struct word branch = cut_head(&word, ':');
    struct word stream = cut_head(&branch, '/');
    struct position_part part = {.stream = hash_word(stream), .branch = hash_word(branch)};
    if (!parse_number(word, INT64_MAX, &part.end))
        return "a word is not a position";
    for (int i = 0; i < p->count; i++)
        if (p->parts[i].stream == part.stream && p->parts[i].branch == part.branch)
            return "it names a branch twice";
    if (p->count == POSITION_PARTS_MAX)
        return "it has too many parts";
    p->parts[p->count++] = part;
    p->is_known = true;
    return NULL;
}

static const char *parse_word(struct word word, struct position *p)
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
        return parse_part(word, p);
    }
    return NULL;
}

const char *position_parse(const char *text, struct position *p)
{
    const char *problem = NULL;
    memset(p, 0, sizeof(*p));
    while (problem == NULL) {
        text += strspn(text, " \t\r");
        struct word word = {text, strcspn(text, " \t\r\n")};
        if (word.size == 0)
            break;
        problem = parse_word(word, p);
        text += word.size;
    }
    if (problem == NULL && !p->is_known)
        problem = "it has no number";
    if (problem != NULL)
        memset(p, 0, sizeof(*p));
    return problem;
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

const char *position_amount(enum position_unit unit, uint64_t amount,
                            char text[POSITION_AMOUNT_SIZE])
{
    static const char *const units[] = {"", " byte", " transaction"};
    text_format(text, POSITION_AMOUNT_SIZE, "%llu%s%s", (unsigned long long)amount, units[unit],
                unit == POSITION_NO_UNIT || amount == 1 ? "" : "s");
    return text;
}
