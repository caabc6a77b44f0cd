/* A ring of journal lines, ordered by (index, number). */
#include "orchestrator/status/view/lines.h"

#include "orchestrator/base/err.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { TEXTS_SIZE = EVENT_NAME_SIZE + ID_SIZE + LINE_SIZE };

struct kept {
    struct line line;
    char texts[];
};

struct lines {
    uint32_t first, count, capacity;
    struct kept *ring[];
};

/* ---------------------------------------------------------------- texts, one behind the other */

/* How many bytes they take. */
static size_t join_texts(char to[TEXTS_SIZE], const struct line *line)
{
    const char *const texts[] = {line->event, line->object, line->text};
    const size_t sizes[] = {EVENT_NAME_SIZE, ID_SIZE, LINE_SIZE};
    size_t size = 0;
    for (int i = 0; i < 3; i++) {
        text_copy(to + size, sizes[i], texts[i]);
        size += strlen(to + size) + 1;
    }
    return size;
}

static void split_texts(struct line *line, const char *texts)
{
    line->event = texts;
    line->object = line->event + strlen(line->event) + 1;
    line->text = line->object + strlen(line->object) + 1;
}

void line_record(struct buf *records, struct buf *texts, const struct line *line)
{
    char joined[TEXTS_SIZE];
    struct line_record record = {.index = line->index,
                                 .term = line->term,
                                 .wall_ms = line->wall_ms,
                                 .number = line->number,
                                 .severity = line->severity,
                                 .texts_at = texts->size};
    size_t size = join_texts(joined, line);
    if (buf_append(texts, joined, size) == ERR_OK)
        buf_append(records, &record, sizeof(record));
}

struct line line_recorded(const struct line_record *record, const char *texts)
{
    struct line line = {.index = record->index,
                        .number = record->number,
                        .term = record->term,
                        .wall_ms = record->wall_ms,
                        .severity = (enum severity)record->severity};
    split_texts(&line, texts + record->texts_at);
    return line;
}

/* ---------------------------------------------------------------- the ring */

struct lines *lines_new(uint32_t capacity)
{
    struct lines *lines = calloc(1, sizeof(*lines) + capacity * sizeof(struct kept *));
    if (lines != NULL)
        lines->capacity = capacity;
    return lines;
}

void lines_free(struct lines *lines)
{
    if (lines != NULL)
        lines_clear(lines);
    free(lines);
}

static struct kept **place_of(struct lines *lines, uint32_t i)
{
    return &lines->ring[(lines->first + i) % lines->capacity];
}

static void drop_oldest(struct lines *lines)
{
    free(*place_of(lines, 0));
    lines->first = (lines->first + 1) % lines->capacity;
    lines->count--;
}

void lines_clear(struct lines *lines)
{
    while (lines->count > 0)
        drop_oldest(lines);
}

/* Out of memory it is left out. */
static void keep(struct lines *lines, const struct line *line)
{
    char joined[TEXTS_SIZE];
    size_t size = join_texts(joined, line);
    struct kept *kept = malloc(sizeof(*kept) + size);
    if (kept == NULL)
        return;
    kept->line = *line;
    memcpy(kept->texts, joined, size);
    split_texts(&kept->line, kept->texts);
    if (lines->count == lines->capacity)
        drop_oldest(lines);
    *place_of(lines, lines->count++) = kept;
}

uint32_t lines_count(const struct lines *lines)
{
    return lines->count;
}

const struct line *lines_at(const struct lines *lines, uint32_t i)
{
    return &lines->ring[(lines->first + i) % lines->capacity]->line;
}

static bool is_after(const struct line *line, uint64_t index, uint32_t number)
{
    return line->index > index || (line->index == index && line->number > number);
}

void lines_add(struct lines *lines, const struct line *line)
{
    if (lines->count > 0) {
        const struct line *newest = lines_at(lines, lines->count - 1);
        if (!is_after(line, newest->index, newest->number))
            return;
    }
    keep(lines, line);
}

void lines_load(struct lines *lines, const struct line_record *list, uint32_t count,
                const char *texts)
{
    lines_clear(lines);
    for (uint32_t i = 0; i < count; i++) {
        struct line line = line_recorded(&list[i], texts);
        keep(lines, &line);
    }
}

void lines_add_effects(struct lines *lines, uint64_t index, uint64_t term, int64_t wall_ms,
                       const struct effects *effects, uint32_t first)
{
    for (uint32_t i = first; i < effects->count && i < first + LINES_MAX; i++) {
        const struct journal_line *from = effects_line(effects, i);
        struct line line = {.index = index,
                            .number = i,
                            .term = term,
                            .wall_ms = wall_ms,
                            .severity = from->severity,
                            .event = event_name(from->event),
                            .object = from->object,
                            .text = from->text};
        lines_add(lines, &line);
    }
}

void lines_add_message(struct lines *lines, const Ephor__JournalLine *m)
{
    struct line line = {.index = m->index,
                        .number = m->line,
                        .term = m->term,
                        .wall_ms = m->wall_ms,
                        .event = m->event,
                        .object = m->object,
                        .text = m->text};
    line.severity = m->severity <= SEVERITY_INFO ? (enum severity)m->severity : SEVERITY_INFO;
    lines_add(lines, &line);
}

uint32_t lines_after(const struct lines *lines, uint64_t index, uint32_t number)
{
    uint32_t low = 0, high = lines->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (is_after(lines_at(lines, middle), index, number))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

bool line_is_about(const struct line *line, const char *object)
{
    return object[0] == '\0' || text_has_word(line->object, object) ||
           text_has_word(line->text, object);
}

/* ---------------------------------------------------------------- wishes */

void line_wish_add(struct line_wish *wish, const char *word)
{
    size_t size = strlen(word) + 1;
    if (size > WORDS_SIZE - wish->used)
        return;
    memcpy(wish->words + wish->used, word, size);
    wish->used += size;
}

const char *line_wish_next(const struct line_wish *wish, const char *word)
{
    word = word == NULL ? wish->words : word + strlen(word) + 1;
    return word < wish->words + wish->used ? word : NULL;
}

static bool is_about_words(const struct line_wish *wish, const struct line *line)
{
    for (const char *word = NULL; (word = line_wish_next(wish, word)) != NULL;)
        if (line_is_about(line, word))
            return true;
    return false;
}

void line_wish_about(struct line_wish *wish, const char *object)
{
    *wish = (struct line_wish){.fits = is_about_words, .needs_clue = object[0] != '\0'};
    line_wish_add(wish, object);
}
