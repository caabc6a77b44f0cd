/* The split of a plugin's output. Works on the raw bytes and cleans each piece as it is kept. */
#include "checks/plugin_output.h"

#include "checks/perfdata.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum {
    PIECE_MAX = 8192,
    NOTE_SIZE = 160,
    QUOTE_MAX = 60,
    REPLACEMENT_SIZE = 3, /* U+FFFD in UTF-8 stands for one bad byte */
};

struct piece {
    const char *start;
    const char *end;
};

/* Behind the first '|' that has a '=' after it in the line, or NULL. */
static const char *perfdata_start(struct piece line)
{
    const char *bar = memchr(line.start, '|', (size_t)(line.end - line.start));
    if (bar == NULL || memchr(bar, '=', (size_t)(line.end - bar)) == NULL)
        return NULL;
    return bar + 1;
}

static struct piece first_line(const char *start, const char *end)
{
    const char *newline = memchr(start, '\n', (size_t)(end - start));
    return (struct piece){start, newline == NULL ? end : newline};
}

static struct piece trimmed(struct piece piece)
{
    while (piece.start < piece.end && strchr(" \t\r\n", *piece.start) != NULL)
        piece.start++;
    while (piece.end > piece.start && strchr(" \t\r\n", piece.end[-1]) != NULL)
        piece.end--;
    return piece;
}

/* Some plugins write the '|' also when there is nothing to put behind it. */
static struct piece without_idle_bar(struct piece line)
{
    line = trimmed(line);
    if (line.start < line.end &&
        memchr(line.start, '|', (size_t)(line.end - line.start)) == line.end - 1)
        line.end--;
    return trimmed(line);
}

/* Returns the end of a terminal's code for colours, such as ESC [ 1 ; 31 m, or `at`. */
static const char *skip_colour(const char *at, const char *end)
{
    if (end - at < 3 || at[0] != '\033' || at[1] != '[')
        return at;
    const char *last = at + 2;
    while (last < end - 1 && ((*last >= '0' && *last <= '9') || *last == ';'))
        last++;
    return *last == 'm' ? last + 1 : at;
}

static size_t copy_without_colours(char *dst, size_t dst_size, struct piece piece)
{
    size_t size = 0;
    for (const char *at = piece.start; at < piece.end && size < dst_size;) {
        const char *next = skip_colour(at, piece.end);
        if (next == at)
            dst[size++] = *next++;
        at = next;
    }
    return size;
}

/* Append the piece, cleaned, behind `separator` if there is something already. False: cut. */
static bool append(char *dst, size_t dst_size, const char *separator, struct piece piece)
{
    char plain[PIECE_MAX + 16], clean[PIECE_MAX + 8];
    size_t used = strlen(dst);
    PRE(dst_size <= PIECE_MAX);
    if (piece.start == piece.end)
        return true;
    if (used > 0 && !text_copy(dst + used, dst_size - used, separator))
        return false;
    used = strlen(dst);
    if (memchr(piece.start, '\033', (size_t)(piece.end - piece.start)) != NULL)
        piece = (struct piece){plain, plain + copy_without_colours(plain, sizeof(plain), piece)};
    /* with room for a bit more than fits, so that a cut shows in the size */
    text_sanitize(clean, dst_size + REPLACEMENT_SIZE + 1, piece.start,
                  (size_t)(piece.end - piece.start));
    return text_copy(dst + used, dst_size - used, clean);
}

/* A cut item would be a wrong number: go back to the end of the one before. */
static void drop_last_item(char *perfdata)
{
    size_t keep = 0;
    bool is_quoted = false;
    for (size_t i = 0; perfdata[i] != '\0'; i++) {
        if (perfdata[i] == '\'')
            is_quoted = !is_quoted;
        else if (perfdata[i] == ' ' && !is_quoted)
            keep = i;
    }
    perfdata[keep] = '\0';
}

static void newlines_to_spaces(char *text)
{
    for (; *text != '\0'; text++)
        if (*text == '\n' || *text == '\t')
            *text = ' ';
}

/* Where in the long text the line with the second '|' is; text ends and perfdata starts there. */
static struct piece split_long_text(const char *start, const char *end, const char **perfdata)
{
    *perfdata = end;
    for (const char *s = start; s < end;) {
        struct piece line = first_line(s, end);
        const char *found = perfdata_start(line);
        if (found != NULL) {
            *perfdata = found;
            return (struct piece){start, found - 1};
        }
        s = line.end < end ? line.end + 1 : end;
    }
    return (struct piece){start, end};
}

/* Adds a last line, for which a long text has to make room. Returns false if that cut the text. */
static bool add_note(char *text, size_t text_size, const char *note)
{
    char kept[PIECE_MAX];
    if (text_size <= NOTE_SIZE)
        return true;
    bool fits = text_copy(kept, text_size - strlen(note) - 1, text);
    if (!fits)
        text_mark_cut(kept, text_size - strlen(note) - 1);
    text_format(text, text_size, "%s%s%s", kept, kept[0] == '\0' ? "" : "\n", note);
    return fits;
}

void plugin_output_report_cut(char *text, size_t text_size, const char *perfdata)
{
    char note[NOTE_SIZE];
    text_format(note, sizeof(note),
                "(Ephor: the performance data is too long; kept only %zu bytes)", strlen(perfdata));
    add_note(text, text_size, note);
}

static bool report_invalid(char *text, size_t text_size, const char *perfdata)
{
    char note[NOTE_SIZE], quote[QUOTE_MAX + 1];
    size_t size = 0;
    const char *invalid = perfdata_find_invalid(perfdata, &size);
    if (invalid == NULL)
        return true;
    text_format(quote, sizeof(quote), "%.*s", (int)size, invalid);
    text_format(note, sizeof(note), "(Ephor: dropped invalid performance data: %s%s)", quote,
                perfdata_find_invalid(invalid + size, &size) == NULL ? "" : " and more");
    return add_note(text, text_size, note);
}

static bool split(const char *bytes, char *text, size_t text_size, char *perfdata,
                  size_t perfdata_size)
{
    const char *end = bytes + strlen(bytes);
    struct piece line = first_line(bytes, end);
    const char *long_start = line.end < end ? line.end + 1 : end;
    struct piece first_perfdata = {end, end};
    const char *found = perfdata_start(line);
    if (found != NULL) {
        first_perfdata = (struct piece){found, line.end};
        line.end = found - 1;
    }
    struct piece long_text = split_long_text(long_start, end, &found);

    text[0] = '\0';
    perfdata[0] = '\0';
    bool fits = append(text, text_size, "\n", without_idle_bar(line));
    long_text.end = trimmed(long_text).end; /* indentation is part of long text */
    if (long_text.end > long_text.start)
        fits = append(text, text_size, "\n", long_text) && fits;
    if (!fits)
        text_mark_cut(text, text_size);
    bool perfdata_fits = append(perfdata, perfdata_size, " ", trimmed(first_perfdata)) &&
                         append(perfdata, perfdata_size, " ", trimmed((struct piece){found, end}));
    newlines_to_spaces(perfdata);
    if (perfdata_fits)
        return report_invalid(text, text_size, perfdata) && fits;
    drop_last_item(perfdata);
    plugin_output_report_cut(text, text_size, perfdata);
    return false;
}

bool plugin_output_split(const char *bytes, size_t size, char *text, size_t text_size,
                         char *perfdata, size_t perfdata_size)
{
    char *masked = strndup(bytes, size);
    PRE(masked != NULL);
    mask_plugin_output(masked);
    bool fits = split(masked, text, text_size, perfdata, perfdata_size);
    free(masked);
    return fits;
}
