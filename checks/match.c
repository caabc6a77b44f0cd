#include "checks/match.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>

enum { HEAP_MAX_KIB = 16 << 10, STEPS_BETWEEN_CLOCKS = 256 };

/* ---------------------------------------------------------------- terms */

static struct match_term read_term(const char *text, size_t size)
{
    struct match_term term = {.is_negated = size > 0 && text[0] == '!'};
    size_t signs = term.is_negated;
    term.is_pattern = size > signs && text[signs] == '~';
    if (term.is_pattern || (size > signs && text[signs] == '='))
        signs++;
    term.text = text + signs;
    term.size = size - signs;
    return term;
}

struct match_term match_read_term(const char *element)
{
    return read_term(element, strlen(element));
}

bool match_next(const char *wanted, const char **cursor, struct match_term *term)
{
    const char *at = *cursor;
    if (*at == '\0')
        return false;
    if (match_is_list(wanted))
        *term = read_term(at + 1, strcspn(at + 1, MATCH_TERM));
    else
        *term = (struct match_term){.text = at, .size = strlen(at)};
    *cursor = term->text + term->size;
    return true;
}

const char *match_split(const char *text, char *list, size_t list_size)
{
    if (match_is_list(text) || strchr(text, ',') == NULL)
        return text;
    list[0] = '\0';
    for (const char *at = text; *(at += strspn(at, ", ")) != '\0';) {
        size_t size = strcspn(at, ","), used = strlen(list);
        while (at[size - 1] == ' ')
            size--;
        text_format(list + used, list_size - used, MATCH_TERM "=%.*s", (int)size, at);
        at += size;
    }
    return list[0] == '\0' ? text : list;
}

const char *match_describe(const char *wanted, const char *conjunction, char text[MATCH_SHOWN_SIZE])
{
    struct match_term term;
    text[0] = '\0';
    for (const char *at = wanted; match_next(wanted, &at, &term);) {
        size_t used = strlen(text);
        const char *joint = used == 0 ? "" : term.is_negated ? "and" : conjunction;
        const char *blank = used == 0 ? "" : " ";
        text_format(text + used, MATCH_SHOWN_SIZE - used, "%s%s%s%s%s%.*s", blank, joint, blank,
                    term.is_negated ? "not " : "", term.is_pattern ? "~" : "", (int)term.size,
                    term.text);
    }
    return text;
}

/* ---------------------------------------------------------------- literals */

bool match_contains(const char *literal, const char *subject, size_t size)
{
    return memmem(subject, size, literal, strlen(literal)) != NULL;
}

bool match_equals(const char *literal, const char *subject, size_t size)
{
    return strlen(literal) == size && memcmp(literal, subject, size) == 0;
}

bool match_status(const char *literal, const char *subject, size_t size)
{
    char *end;
    long status = strtol(subject, NULL, 10), min = strtol(literal, &end, 10);
    return size > 0 && status >= min && status <= (*end == '-' ? strtol(end + 1, NULL, 10) : min);
}

/* ---------------------------------------------------------------- patterns */

/* Pages may be anything but UTF-8. As for check_http, ^ and $ match at the ends of each line. */
static pcre2_code *compile(const struct match_term *term, int *error, size_t *offset)
{
    pcre2_compile_context *context = pcre2_compile_context_create(NULL);
    if (context != NULL)
        pcre2_set_newline(context, PCRE2_NEWLINE_ANYCRLF);
    pcre2_code *code =
        pcre2_compile((PCRE2_SPTR)term->text, term->size,
                      PCRE2_UTF | PCRE2_UCP | PCRE2_MATCH_INVALID_UTF | PCRE2_MULTILINE |
                          PCRE2_NEVER_BACKSLASH_C | PCRE2_AUTO_CALLOUT,
                      error, offset, context);
    pcre2_compile_context_free(context);
    return code;
}

int match_verify_term(const struct match_term *term, struct errbuf *e)
{
    PCRE2_UCHAR why[ERR_TEXT_SIZE / 2];
    int error;
    size_t offset;
    if (term->size == 0)
        return err_set(e, ERR_INVALID,
                       "has no text to compare; to require an empty one, write \"!~(?s).\"");
    if (!term->is_pattern)
        return ERR_OK;
    pcre2_code *code = compile(term, &error, &offset);
    if (code != NULL) {
        pcre2_code_free(code);
        return ERR_OK;
    }
    pcre2_get_error_message(error, why, sizeof(why));
    return err_set(e, ERR_INVALID, "is not a regular expression: %s, after %zu bytes",
                   (const char *)why, offset);
}

struct budget {
    int64_t end_us;
    uint32_t steps;
};

/* The library's own limit begins anew at each place in the subject, so it does not bound time. */
static int on_step([[maybe_unused]] pcre2_callout_block *block, void *data)
{
    struct budget *budget = data;
    bool is_over =
        ++budget->steps % STEPS_BETWEEN_CLOCKS == 0 && now_processor_us() > budget->end_us;
    return is_over ? PCRE2_ERROR_MATCHLIMIT : 0;
}

static bool has_pattern(struct match *match, const struct match_term *term, const char *subject,
                        size_t size)
{
    int result = PCRE2_ERROR_NOMEMORY, error;
    size_t offset;
    int64_t begin_us = now_processor_us();
    struct budget budget = {begin_us + (int64_t)MATCH_WORK_MS * 1000 - match->worked_us,
                            STEPS_BETWEEN_CLOCKS - 1};
    pcre2_code *code = compile(term, &error, &offset);
    pcre2_match_data *places = pcre2_match_data_create(1, NULL);
    pcre2_match_context *context = pcre2_match_context_create(NULL);
    if (code != NULL && places != NULL && context != NULL) {
        pcre2_set_heap_limit(context, HEAP_MAX_KIB);
        pcre2_set_callout(context, on_step, &budget);
        result = pcre2_match(code, (PCRE2_SPTR)subject, size, 0, 0, places, context);
    }
    pcre2_match_context_free(context);
    pcre2_match_data_free(places);
    pcre2_code_free(code);
    match->worked_us += now_processor_us() - begin_us;
    match->has_given_up |= result < 0 && result != PCRE2_ERROR_NOMATCH;
    return result >= 0;
}

/* ---------------------------------------------------------------- matching */

static bool has_literal(const struct match *match, const struct match_term *term,
                        const char *subject, size_t size)
{
    char literal[MATCH_TERM_SIZE];
    if (term->text[term->size] == '\0')
        return match->compare(term->text, subject, size);
    return text_format(literal, sizeof(literal), "%.*s", (int)term->size, term->text) &&
           match->compare(literal, subject, size);
}

void match_see(struct match *match, const char *subject, size_t size)
{
    struct match_term term;
    const char *at = match->wanted;
    for (uint32_t bit = 1; bit != 0 && match_next(match->wanted, &at, &term); bit <<= 1) {
        if ((match->found & bit) != 0 || (term.is_pattern && match->has_given_up))
            continue;
        if (term.is_pattern ? has_pattern(match, &term, subject, size)
                            : has_literal(match, &term, subject, size))
            match->found |= bit;
    }
}

bool match_has_any(const struct match *match)
{
    struct match_term term;
    const char *at = match->wanted;
    bool wants_one = false, has_one = false;
    for (uint32_t bit = 1; bit != 0 && match_next(match->wanted, &at, &term); bit <<= 1) {
        bool is_found = (match->found & bit) != 0;
        if (term.is_negated && is_found)
            return false;
        wants_one |= !term.is_negated;
        has_one |= is_found;
    }
    return has_one || !wants_one;
}

bool match_has_all(const struct match *match, struct match_term *failed)
{
    const char *at = match->wanted;
    for (uint32_t bit = 1; bit != 0 && match_next(match->wanted, &at, failed); bit <<= 1)
        if (((match->found & bit) != 0) == failed->is_negated)
            return false;
    return true;
}

bool match_has_negation(const char *wanted)
{
    return match_is_list(wanted) && strstr(wanted, MATCH_TERM "!") != NULL;
}

bool match_accepts_status(const char *wanted, int status)
{
    const char digits[] = {(char)('0' + status / 100 % 10), (char)('0' + status / 10 % 10),
                           (char)('0' + status % 10), '\0'};
    struct match match = {.wanted = wanted, .compare = match_status};
    match_see(&match, digits, sizeof(digits) - 1);
    return match_has_any(&match);
}
