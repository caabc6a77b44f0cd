/* The DNS caches of an HTTP client. After every call libcurl looks through its whole cache, which
 * also holds plain addresses; with 5000 hosts that adds half to the cost of a call. So the hosts
 * are spread over many small caches. */
#ifndef SYS_HTTP_HTTP_NAMES_H
#define SYS_HTTP_HTTP_NAMES_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>

enum { HTTP_NAME_CACHES = 128 };

struct http_names { /* zeroed at first */
    CURLSH *caches[HTTP_NAME_CACHES];
    bool is_disabled;
};

/* Let the call use the cache of the URL's host; libcurl's own if memory is short. */
void http_names_use(struct http_names *names, CURL *easy, const char *url);

/* Returns `pins` with an entry for CURLOPT_RESOLVE, which gives the host a list of addresses of
 * known_names.h. An empty list makes libcurl resolve the host again. */
struct curl_slist *http_names_pin(struct curl_slist *pins, const char *host, uint16_t port,
                                  const char *addresses);

/* After all handles that used it. */
void http_names_close(struct http_names *names);

#endif
