#include "orchestrator/status/passive/passive_lines.h"

#include "orchestrator/base/charset.h"
#include "orchestrator/base/text.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { ETB = 0x17, CHARACTER_MAX = 4 };

struct piece { /* of a line, without a NUL behind it */
    const char *text;
    size_t size;
};

/* Up to the next separator, which is passed over; the last piece has all that is left. */
static struct piece take_piece(struct piece *rest, char separator, bool is_last)
{
    const char *found = is_last ? NULL : memchr(rest->text, separator, rest->size);
    struct piece piece = {rest->text, found == NULL ? rest->size : (size_t)(found - rest->text)};
    size_t used = piece.size + (found != NULL);
    rest->text += used;
    rest->size -= used;
    return piece;
}

static void copy_piece(char *dst, size_t dst_size, struct piece piece)
{
    text_sanitize(dst, dst_size, piece.text, piece.size);
}

/* The last word of an output that was cut may be a part of a number. */
static void drop_last_word(char *output)
{
    char *blank = strrchr(output, ' ');
    if (blank != NULL && strchr(output, '|') != NULL)
        *blank = '\0';
}

void passive_set_output(struct passive_line *line, const char *text, const char *figures)
{
    int first = (int)strcspn(text, "\n");
    if (!text_format(line->output, sizeof(line->output), "%.*s%s%s%s", first, text,
                     figures[0] == '\0' ? "" : " | ", figures, text + first))
        drop_last_word(line->output);
}

/* As Nagios reads outputs (its parse_check_output): "\n" ends a line. */
static void copy_output(char *dst, size_t dst_size, struct piece piece)
{
    char text[PASSIVE_OUTPUT_SIZE];
    size_t size = 0;
    for (size_t i = 0; i < piece.size && size < sizeof(text); i++) {
        char next = i + 1 < piece.size ? piece.text[i + 1] : '\0';
        bool is_escape = piece.text[i] == '\\' && (next == 'n' || next == '\\');
        text[size++] = (char)(!is_escape ? piece.text[i] : next == 'n' ? '\n' : '\\');
        i += is_escape;
    }
    if (text_sanitize(dst, dst_size, text, size) + CHARACTER_MAX >= dst_size)
        drop_last_word(dst);
}

Ephor__State passive_host_state(Ephor__State code)
{
    return code == EPHOR__STATE__STATE_OK ? code : EPHOR__STATE__STATE_CRITICAL;
}

int passive_parse_state(const char *text, size_t size, Ephor__State *state, struct errbuf *e)
{
    static const char around[] = " \"'";
    char word[24];
    text_sanitize(word, sizeof(word), text, size);
    const char *code = word + strspn(word, around);
    if (*code < '0' || *code > '3' || code[1 + strspn(code + 1, around)] != '\0')
        return err_set(e, ERR_INVALID,
                       "'%s' is not a state: 0 ok, 1 warning, 2 critical, 3 unknown", word);
    *state = (Ephor__State)(*code - '0');
    return ERR_OK;
}

/* HOST, SERVICE unless it is of a host, CODE, OUTPUT. */
static int take_fields(struct piece rest, char separator, bool is_of_host,
                       struct passive_line *line, struct errbuf *e)
{
    copy_piece(line->node, sizeof(line->node), take_piece(&rest, separator, false));
    if (is_of_host)
        text_copy(line->name, sizeof(line->name), PASSIVE_HOST);
    else
        copy_piece(line->name, sizeof(line->name), take_piece(&rest, separator, false));
    struct piece code = take_piece(&rest, separator, false);
    int err = passive_parse_state(code.text, code.size, &line->state, e);
    if (is_of_host)
        line->state = passive_host_state(line->state);
    copy_output(line->output, sizeof(line->output), take_piece(&rest, separator, true));
    return err;
}

static size_t count(struct piece piece, char c)
{
    size_t n = 0;
    for (size_t i = 0; i < piece.size; i++)
        n += piece.text[i] == c;
    return n;
}

int64_t passive_time(double time_s)
{
    enum { YEAR_2000_S = 946684800 };
    return time_s >= YEAR_2000_S && time_s <= UINT32_MAX ? (int64_t)time_s : 0;
}

static int64_t take_time(struct piece piece)
{
    char text[24];
    int64_t time_s;
    text_format(text, sizeof(text), "%.*s", piece.size > 20 ? 20 : (int)piece.size, piece.text);
    return text_parse_int(text, 0, INT64_MAX, &time_s) ? passive_time((double)time_s) : 0;
}

/* ---------------------------------------------------------------- Nagios' command file */

static int take_command(struct piece rest, struct passive_line *line, struct errbuf *e)
{
    static const char of_service[] = "PROCESS_SERVICE_CHECK_RESULT";
    static const char of_host[] = "PROCESS_HOST_CHECK_RESULT";
    take_piece(&rest, '[', false);
    line->time_s = take_time(take_piece(&rest, ']', false));
    while (rest.size > 0 && *rest.text == ' ')
        take_piece(&rest, ' ', false);
    struct piece command = take_piece(&rest, ';', false);
    if (command.size == strlen(of_service) && memcmp(command.text, of_service, command.size) == 0)
        return take_fields(rest, ';', false, line, e);
    if (command.size == strlen(of_host) && memcmp(command.text, of_host, command.size) == 0)
        return take_fields(rest, ';', true, line, e);
    return err_set(e, ERR_INVALID,
                   "the command '%.*s' is not supported, only results of checks are",
                   command.size > 60 ? 60 : (int)command.size, command.text);
}

/* ---------------------------------------------------------------- Checkmk's local checks */

/* "80;90" or "5:80;2:90" behind a value: is it as bad as that? A plain number is an upper limit. */
static bool breaks(double value, const char *level)
{
    char *end;
    double first = strtod(level, &end);
    if (end == level)
        return false;
    if (*end != ':')
        return value >= first;
    double second = strtod(end + 1, &end);
    return value < first || value >= second;
}

/* NAME=VALUE;WARN;CRIT;MIN;MAX with '|' between them: the worst that their levels say. */
static Ephor__State judge_figures(const char *figures)
{
    Ephor__State worst = EPHOR__STATE__STATE_OK;
    for (const char *at = figures; at != NULL; at = strchr(at, '|')) {
        at += *at == '|';
        const char *value = at + strcspn(at, "=|;");
        const char *warning = value + strcspn(value, ";|");
        const char *critical = *warning == ';' ? warning + 1 + strcspn(warning + 1, ";|") : warning;
        if (*value != '=')
            continue;
        double number = strtod(value + 1, NULL);
        if (*critical == ';' && breaks(number, critical + 1))
            return EPHOR__STATE__STATE_CRITICAL;
        if (*warning == ';' && breaks(number, warning + 1))
            worst = EPHOR__STATE__STATE_WARNING;
    }
    return worst;
}

/* "cached(TIME,SECONDS) " before a line says that it was not worked out just now. */
static int64_t take_cached(struct piece *rest)
{
    static const char cached[] = "cached(";
    if (rest->size <= strlen(cached) || memcmp(rest->text, cached, strlen(cached)) != 0)
        return 0;
    take_piece(rest, '(', false);
    int64_t time_s = take_time(take_piece(rest, ',', false));
    take_piece(rest, ' ', false);
    return time_s;
}

static bool is_local(struct piece rest)
{
    take_cached(&rest);
    struct piece code = take_piece(&rest, ' ', false);
    return code.size == 1 ||
           (code.size > 0 && code.size <= 3 && !isalpha((unsigned char)*code.text));
}

/* CODE SERVICE FIGURES TEXT; SERVICE may stand in quotes, FIGURES may be "-". */
static int take_local(struct piece rest, const char *node, struct passive_line *line,
                      struct errbuf *e)
{
    char figures[PASSIVE_OUTPUT_SIZE], text[PASSIVE_OUTPUT_SIZE];
    line->time_s = take_cached(&rest);
    struct piece code = take_piece(&rest, ' ', false);
    bool is_quoted = rest.size > 0 && *rest.text == '"';
    if (is_quoted)
        take_piece(&rest, '"', false);
    copy_piece(line->name, sizeof(line->name), take_piece(&rest, is_quoted ? '"' : ' ', false));
    if (is_quoted)
        take_piece(&rest, ' ', false);
    copy_piece(figures, sizeof(figures), take_piece(&rest, ' ', false));
    copy_output(text, sizeof(text), take_piece(&rest, ' ', true));
    text_copy(line->node, sizeof(line->node), node);
    bool has_figures = strcmp(figures, "-") != 0;
    bool is_judged = code.size == 1 && *code.text == 'P';
    int err = is_judged ? ERR_OK : passive_parse_state(code.text, code.size, &line->state, e);
    if (is_judged)
        line->state = judge_figures(has_figures ? figures : "");
    for (char *c = figures; *c != '\0'; c++)
        *c = *c == '|' ? ' ' : *c;
    passive_set_output(line, text, has_figures ? figures : "");
    return err;
}

/* ---------------------------------------------------------------- lines */

static int take_line(struct piece piece, const char *node, struct passive_line *line,
                     struct errbuf *e)
{
    int err;
    if (*piece.text == '[')
        err = take_command(piece, line, e);
    else if (memchr(piece.text, '\t', piece.size) != NULL)
        err = take_fields(piece, '\t', count(piece, '\t') < 3, line, e);
    else if (is_local(piece))
        err = take_local(piece, node, line, e);
    else
        err = err_set(e, ERR_INVALID,
                      "unknown format: separate node, check, state and output by tabs, or see "
                      "checks.md in Ephor's documentation");
    if (err == ERR_OK && line->node[0] == '\0')
        err = err_set(e, ERR_INVALID, "it does not name the node: add ?node=NAME");
    if (err == ERR_OK && line->name[0] == '\0')
        err = err_set(e, ERR_INVALID, "it does not name the check");
    return err;
}

/* Files that were concatenated have a byte order mark each. */
static void skip_blanks(struct piece *piece)
{
    for (size_t size = 1; size > 0 && piece->size > 0;) {
        size = *piece->text == ' ' ? 1 : charset_blank(piece->text, piece->size);
        piece->text += size;
        piece->size -= size;
    }
}

int passive_next(const char **at, const char *end, const char *node, struct passive_line *line,
                 struct errbuf *e)
{
    while (*at < end) {
        const char *stop = *at;
        while (stop < end && *stop != '\n' && *stop != ETB)
            stop++;
        struct piece piece = {*at, (size_t)(stop - *at)};
        *at = stop + (stop < end);
        while (piece.size > 0 && piece.text[piece.size - 1] == '\r')
            piece.size--;
        skip_blanks(&piece);
        if (piece.size == 0)
            continue;
        line->node[0] = line->name[0] = line->output[0] = '\0';
        line->state = EPHOR__STATE__STATE_UNKNOWN;
        line->time_s = 0;
        int err = take_line(piece, node, line, e);
        return err == ERR_OK ? 1 : err;
    }
    return 0;
}
