/* Translates the results of libcurl, whose meaning depends on the phase of the call. */
#ifndef SYS_HTTP_HTTP_ERRORS_H
#define SYS_HTTP_HTTP_ERRORS_H

#include "orchestrator/sys/http/http_phases.h"

int http_error_of(const struct http_phases *phases, CURLcode code); /* 0 or ERR_* */
const char *http_error_words(const struct http_phases *phases, CURLcode code,
                             const char *said_by_curl);

#endif
