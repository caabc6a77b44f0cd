/* Words on the terminal. What others wrote (plugins, operators) must not drive the terminal. */
#include "orchestrator/base/moment.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

void out_error(const char *fmt, ...)
{
    va_list ap;
    char text[ERR_TEXT_SIZE];
    fflush(stdout);
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    fputs("ephorctl: ", stderr);
    for (const char *s = text; *s != '\0'; s++)
        putc((unsigned char)*s < 0x20 ? ' ' : *s, stderr);
    putc('\n', stderr);
}

void out_text(const char *text)
{
    for (const unsigned char *s = (const unsigned char *)text; *s != '\0'; s++) {
        if (*s == '\n')
            fputs(" | ", stdout);
        else if (*s < 0x20 || *s == 0x7f)
            putchar(' ');
        else if (*s == 0xc2 && s[1] >= 0x80 && s[1] < 0xa0) /* C1 controls in UTF-8 */
            s++, putchar('?');
        else
            putchar(*s);
    }
}

void out_line(const char *fmt, ...)
{
    va_list ap;
    char *text;
    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) >= 0) {
        out_text(text);
        free(text);
    }
    va_end(ap);
    putchar('\n');
}

void out_json(const json_t *json)
{
    json_dumpf(json, stdout, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
    putchar('\n');
}

/* ---------------------------------------------------------------- states */

static const struct {
    const char *state, *word, *colour;
} states[] = {{"ok", "\xe2\x97\x8f ok", COLOUR_GREEN},
              {"warning", "\xe2\x96\xb2 warning", COLOUR_YELLOW},
              {"critical", "\xe2\x96\xa0 critical", COLOUR_RED},
              {"stopped", "\xe2\x97\x8b stopped", "\033[2m"},
              {"unknown", "? unknown", "\033[35m"}};

static size_t find_state(const char *state)
{
    size_t i = 0;
    while (i < 4 && strcmp(states[i].state, state) != 0)
        i++;
    return i;
}

const char *out_state_word(const char *state)
{
    return states[find_state(state)].word;
}

const char *out_state_colour(const char *state)
{
    return states[find_state(state)].colour;
}

void out_state(const struct ctl *ctl, const char *state)
{
    size_t i = find_state(state);
    printf("%s%s%s", ctl->has_colour ? states[i].colour : "", states[i].word,
           ctl->has_colour ? "\033[0m" : "");
}

/* ---------------------------------------------------------------- moments */

const char *out_age(const json_t *moment, char dst[32])
{
    int64_t wall_ms = out_moment_ms(moment);
    if (wall_ms == 0)
        text_copy(dst, 32, "-");
    else
        text_from_age(dst, 32, now_wall_ms() - wall_ms / 1000 * 1000);
    return dst;
}

int64_t out_moment_ms(const json_t *moment)
{
    const char *text = json_string_value(moment);
    struct moment read;
    if (text == NULL || moment_parse(text, &read) != ERR_OK || !read.has_date)
        return 0;
    return moment_wall_s(&read) * 1000 + read.ms;
}

const char *out_clock(const json_t *moment, char dst[32])
{
    return out_clock_of(out_moment_ms(moment), dst);
}

const char *out_clock_of(int64_t wall_ms, char dst[32])
{
    time_t at = (time_t)(wall_ms / 1000), now = (time_t)(now_wall_ms() / 1000);
    struct tm tm, today;
    text_copy(dst, 32, "-");
    if (wall_ms <= 0 || localtime_r(&at, &tm) == NULL)
        return dst;
    if (localtime_r(&now, &today) != NULL && today.tm_year == tm.tm_year)
        strftime(dst, 32, "%m-%d %H:%M:%S", &tm);
    else
        strftime(dst, 32, "%Y-%m-%d %H:%M:%S", &tm);
    return dst;
}

/* ---------------------------------------------------------------- JSON */

const char *json_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

bool json_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

long long json_number(const json_t *object, const char *key)
{
    return (long long)json_integer_value(json_object_get(object, key));
}

json_t *json_of_lines(const struct buf *lines)
{
    json_t *array = json_array();
    for (const char *line = buf_string(lines); *line != '\0';) {
        size_t size = strcspn(line, "\n");
        json_array_append_new(array, json_stringn(line, size));
        line += size + (line[size] == '\n');
    }
    return array;
}

json_t *json_find(const json_t *array, const char *key, const char *value)
{
    FOR_EACH_JSON (element, array) {
        if (strcmp(json_text(element, key), value) == 0)
            return element;
    }
    return NULL;
}

/* ---------------------------------------------------------------- questions */

bool has_terminal(void)
{
    return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
}

bool ask_yes(const struct ctl *ctl, const char *question)
{
    char answer[16] = "";
    if (ctl->says_yes)
        return true;
    if (!has_terminal()) {
        out_error("there is no terminal to ask on; add --yes to go ahead");
        return false;
    }
    printf("%s [y/N] ", question);
    fflush(stdout);
    if (fgets(answer, sizeof(answer), stdin) == NULL)
        return false;
    return answer[0] == 'y' || answer[0] == 'Y';
}

bool out_is_brief(const struct ctl *ctl)
{
    return ctl->format == FORMAT_TABLE && !ctl->is_json && isatty(STDOUT_FILENO);
}
