/* With --json, a command that fails without printing a document gets one from its error messages.
 * The streams are observed, so this also covers the messages of getopt and of future commands. */
#ifndef CTL_OUTPUT_JSON_ERRORS_H
#define CTL_OUTPUT_JSON_ERRORS_H

#include <stdbool.h>
#include <stdio.h>

enum { OBSERVED_SIZE = 4096 };

struct json_errors {
    struct observed_stream {
        FILE *real;               /* NULL: It is not observed. */
        char tail[OBSERVED_SIZE]; /* the last bytes that were written */
        size_t size;
    } output, errors;
};

void json_errors_begin(struct json_errors *observed);

/* Restores the streams, and prints the document if this exit status calls for one. Further calls do
 * nothing. */
void json_errors_end(struct json_errors *observed, int code);

#endif
