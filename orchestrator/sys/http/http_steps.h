/* What happens in a call of HTTP, step by step, for people. */
#ifndef SYS_HTTP_HTTP_STEPS_H
#define SYS_HTTP_HTTP_STEPS_H

#include <curl/curl.h>

struct http_steps {
    void (*tell)(void *data, const char *text);
    void *data;
};

/* For CURLOPT_DEBUGFUNCTION, with steps as its data: headers and curl's own words, one line each;
 * of bodies only the size, of passwords nothing. */
int http_steps_debug(CURL *easy, curl_infotype type, char *bytes, size_t size, void *steps);

#endif
