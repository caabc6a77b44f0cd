/* The first line is what a check expects, or a path in JSON; the rest is what a server answers. */
#include "checks/json_value.h"
#include "checks/match.h"
#include "orchestrator/base/foreign_json.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_match(const char *wanted, const char *answer, size_t size)
{
    char list[64], shown[MATCH_SHOWN_SIZE];
    struct match match = {.wanted = match_split(wanted, list, sizeof(list)),
                          .compare = match_contains};
    struct match_term term = match_read_term(wanted);
    struct errbuf e;
    match_verify_term(&term, &e);
    match_see(&match, answer, size);
    if (match_has_all(&match, &term) && !match_has_any(&match))
        abort();
    match_describe(match.wanted, "and", shown);
    match_accepts_status(match.wanted, 200);
}

/* What Jansson reads by itself must stay as it is. */
static void try_json(const char *path, const char *answer, size_t size)
{
    char value[64];
    json_error_t error;
    json_auto_t *strict = json_loadb(answer, size, JSON_DECODE_ANY, NULL);
    json_auto_t *whole = foreign_json_read(answer, size, JSON_DECODE_ANY, NULL);
    json_auto_t *first = foreign_json_read(answer, size, JSON_DISABLE_EOF_CHECK, &error);
    if ((strict != NULL && !json_equal(strict, whole)) || (size_t)error.position > size ||
        (first != NULL && error.position == 0))
        abort();
    struct match match = {.wanted = MATCH_TERM "1" MATCH_TERM "!x", .compare = match_equals};
    json_value_match(answer, size, path, value, sizeof(value), &match);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data, *end = size == 0 ? NULL : memchr(text, '\n', size);
    char *first = end == NULL ? NULL : strndup(text, (size_t)(end - text));
    if (first == NULL)
        return 0;
    size_t rest = size - (size_t)(end + 1 - text);
    try_match(first, end + 1, rest);
    try_json(first, end + 1, rest);
    free(first);
    return 0;
}
