/* What a check expects of statuses, bodies, JSON values, DNS records and arguments of processes.
 * That is one literal text, or a list of terms, each of them behind MATCH_TERM:
 *
 *   text     a literal, which each type compares in its own way
 *   ~regex   a pattern of PCRE2, which may match anywhere
 *   !term    either of these must not match
 *   =text    a literal that may begin with '!', '~' or '=' */
#ifndef CHECKS_MATCH_H
#define CHECKS_MATCH_H

#include "orchestrator/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MATCH_TERM "\x1f" /* No text of a configuration has control characters. */

enum {
    MATCH_TERMS_MAX = 32,
    MATCH_TERM_SIZE = 4097,
    MATCH_WORK_MS = 200, /* of processor time, for all patterns of one match */
    MATCH_SHOWN_SIZE = 256,
};

struct match_term {
    const char *text; /* without the signs before it; it has no NUL at its end */
    size_t size;
    bool is_negated, is_pattern;
};

/* Compares a literal with a subject. */
typedef bool match_literal_fn(const char *literal, const char *subject, size_t size);
match_literal_fn match_contains, match_equals, match_status;

struct match {
    const char *wanted; /* borrowed; "" accepts everything */
    match_literal_fn *compare;
    uint32_t found;    /* one bit for each term that a subject has matched */
    int64_t worked_us; /* by the patterns */
    bool has_given_up; /* A pattern needed too much time or memory, so nothing is known. */
};

/* Notes which terms match one more subject. */
void match_see(struct match *match, const char *subject, size_t size);

/* For one value: did no negated term match, and one of the others, if there are any? */
bool match_has_any(const struct match *match);

/* For a text or a set: did no negated term match, and all others? Otherwise *failed is the first
 * term that is to blame. */
bool match_has_all(const struct match *match, struct match_term *failed);

/* Is there a negated term? The beginning of a text cannot meet it. */
bool match_has_negation(const char *wanted);

/* Is this status accepted? A literal is "200" or "200-399". */
bool match_accepts_status(const char *wanted, int status);

static inline bool match_is_list(const char *wanted)
{
    return wanted[0] == MATCH_TERM[0];
}

/* Reads the term at *cursor, which begins as `wanted`. Returns false at the end. */
bool match_next(const char *wanted, const char **cursor, struct match_term *term);

/* Reads one element of a list in the configuration. */
struct match_term match_read_term(const char *element);

/* Makes a list of literals out of "a, b". A text without a comma is returned as it is. */
const char *match_split(const char *text, char *list, size_t list_size);

/* Returns ERR_INVALID if the term is empty or no pattern, and says why. */
int match_verify_term(const struct match_term *term, struct errbuf *e);

/* Writes the terms as users do, with the conjunction ("or", "and") between them. */
const char *match_describe(const char *wanted, const char *conjunction,
                           char text[MATCH_SHOWN_SIZE]);

/* What a result says if has_given_up. */
#define MATCH_GAVE_UP "a pattern needs too much time or memory for this text; simplify it"

#endif
