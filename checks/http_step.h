/* The syntax of the steps of an http check, which the configuration and the checker share. */
#ifndef CHECKS_HTTP_STEP_H
#define CHECKS_HTTP_STEP_H

#include <stdbool.h>
#include <stddef.h>

enum { HTTP_STEPS_MAX = 8, HTTP_STORES_MAX = 8 /* of one step */, HTTP_NAME_SIZE = 48 };

struct http_step { /* Its settings; arrays are lines, and what is not set is "". */
    const char *url, *method, *headers, *send, *redirects, *status, *body, *store;
};

/* Reads the next step from the parameter "steps" or "logout" (params.h), and overwrites that part
 * of the text. Returns false at the end. */
bool http_step_read(char **cursor, struct http_step *step);

static inline const char *http_step_status(const struct http_step *step)
{
    return step->status[0] == '\0' ? "200-399" : step->status;
}

enum http_source {
    HTTP_FROM_JSON,
    HTTP_FROM_HEADER,
    HTTP_FROM_COOKIE,
    HTTP_FROM_FIELD,
    HTTP_SOURCES
};

struct http_store { /* "token=json:access_token" */
    char name[HTTP_NAME_SIZE];
    enum http_source source;
    char key[1024];
};

/* Parses the first line of the text. */
bool http_store_parse(const char *text, struct http_store *store);
const char *http_source_name(enum http_source source);

/* Returns true for the names of the login, which no step stores. */
bool http_name_is_built_in(const char *name);

/* Finds the next "{{name}}" or "{{name|encode}}". Returns where it begins, and moves *cursor behind
 * it; NULL: none. */
const char *http_placeholder_next(const char **cursor, char name[HTTP_NAME_SIZE]);

/* The size of scheme, host and port of a URL. */
size_t http_origin_size(const char *url);

#endif
