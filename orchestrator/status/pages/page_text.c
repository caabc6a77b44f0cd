/* Tables and paragraphs for a terminal of 80 columns. What is too wide goes on below. */
#include "orchestrator/status/pages/page_writer.h"

#include <string.h>

enum { WIDTH = 80, GAP = 2, COLUMNS_MAX = 16, NARROW = 8, WIDE_MAX = 400 };
enum { WORD_MAX = 24 }; /* a longer word does not widen its column for all rows */

static size_t count_letters(const char *text, size_t size)
{
    size_t letters = 0;
    for (size_t i = 0; i < size; i++)
        letters += ((unsigned char)text[i] & 0xc0) != 0x80;
    return letters;
}

/* How many bytes of text go into a line of `width` letters. It breaks only at spaces, since the
 * start of a name or address may be another valid one; a word that is too wide exceeds the line. */
static size_t take_line(const char *text, size_t width)
{
    size_t end = strcspn(text, " \n"), letters = count_letters(text, end);
    while (text[end] == ' ') {
        size_t size = 1 + strcspn(text + end + 1, " \n");
        letters += count_letters(text + end, size);
        if (letters > width)
            break;
        end += size;
    }
    return end;
}

static size_t longest_word(const char *text)
{
    size_t longest = 0;
    for (size_t size; *text != '\0'; text += size + (text[size] != '\0')) {
        size = strcspn(text, " \n");
        longest = count_letters(text, size) > longest ? count_letters(text, size) : longest;
    }
    return longest;
}

static const char *skip_break(const char *text)
{
    return text + (*text == ' ' || *text == '\n');
}

void text_paragraph(struct buf *out, const char *text)
{
    while (*text != '\0') {
        size_t size = take_line(text, WIDTH);
        buf_append(out, text, size);
        buf_text(out, "\n");
        text = skip_break(text + size);
    }
}

/* Takes from the widest columns until the table fits, or each is at its floor. */
static void narrow(size_t *widths, const size_t *floors, uint32_t columns)
{
    size_t total = 0;
    for (uint32_t i = 0; i < columns; i++)
        total += widths[i] > 0 ? widths[i] + GAP : 0;
    for (; total > WIDTH + GAP; total--) {
        size_t *widest = NULL;
        for (uint32_t i = 0; i < columns; i++)
            if (widths[i] > NARROW && (floors == NULL || widths[i] > floors[i]) &&
                (widest == NULL || widths[i] > *widest))
                widest = &widths[i];
        if (widest == NULL)
            return;
        (*widest)--;
    }
}

/* The widths that the cells would like to have, then those for which there is room. */
static void measure(const struct buf *cells, uint32_t columns, bool has_head, size_t *widths)
{
    size_t floors[COLUMNS_MAX] = {0};
    uint32_t i = 0;
    const char *end = cells->data + cells->size;
    for (const char *cell = cells->data; cell < end; cell += strlen(cell) + 1, i++) {
        size_t width = count_letters(cell, take_line(cell, WIDE_MAX)), word = longest_word(cell);
        if ((i >= columns || !has_head) && width > widths[i % columns])
            widths[i % columns] = width;
        if (word > floors[i % columns] && word <= WORD_MAX)
            floors[i % columns] = word;
    }
    const char *title = cells->data;
    for (i = 0; has_head && i < columns; i++, title += strlen(title) + 1)
        if (widths[i] > 0 && widths[i] < count_letters(title, strlen(title)))
            widths[i] = count_letters(title, strlen(title));
    narrow(widths, floors, columns);
    narrow(widths, NULL, columns);
}

/* A word that is wider than its column moves the cells that it covers to the next line. At the
 * right edge it starts further left, once there is room. */
static void print_row(struct buf *out, const char **cells, uint32_t columns, const size_t *widths)
{
    for (bool has_more = true; has_more;) {
        size_t used = 0, column = 0;
        has_more = false;
        for (uint32_t i = 0; i < columns; i++) {
            if (widths[i] == 0)
                continue;
            size_t size = take_line(cells[i], widths[i]), letters = count_letters(cells[i], size);
            size_t start = column + letters <= WIDTH ? column
                           : letters < WIDTH         ? WIDTH - letters
                                                     : 0;
            column += widths[i] + GAP;
            if (size == 0 || used == 0 || start >= used + GAP) {
                if (size > 0) {
                    buf_format(out, "%*s%.*s", (int)(start - used), "", (int)size, cells[i]);
                    used = start + letters;
                }
                cells[i] = skip_break(cells[i] + size);
            }
            has_more = has_more || *cells[i] != '\0';
        }
        buf_text(out, "\n");
    }
}

void text_table(struct buf *out, const struct buf *cells, uint32_t columns, bool has_head)
{
    size_t widths[COLUMNS_MAX] = {0};
    const char *row[COLUMNS_MAX];
    uint32_t i = 0;
    if (cells->size == 0 || cells->failed || columns == 0 || columns > COLUMNS_MAX)
        return;
    measure(cells, columns, has_head, widths);
    const char *end = cells->data + cells->size;
    for (const char *cell = cells->data; cell < end; cell += strlen(cell) + 1) {
        row[i++] = cell;
        if (i == columns) {
            print_row(out, row, columns, widths);
            i = 0;
        }
    }
}
