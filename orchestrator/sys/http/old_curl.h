/* What the libcurl of RHEL 9 (7.76) and Ubuntu 22.04 (7.81) lacks. The substitutes are compiled
 * with every version, and tested by tests/platforms/el9.sh. */
#ifndef SYS_HTTP_OLD_CURL_H
#define SYS_HTTP_OLD_CURL_H

#include <curl/curl.h>

/* CURLOPT_PREREQFUNCTION, CURLOPT_MAXLIFETIME_CONN and curl_url_strerror came together. */
#define HAS_CURL_7_80 CURL_AT_LEAST_VERSION(7, 80, 0)

/* Without it, ending a call that resolves a name blocks until the resolver's thread has ended. */
#define HAS_CURL_QUICK_EXIT CURL_AT_LEAST_VERSION(7, 87, 0)

#if !HAS_CURL_7_80
#define curl_url_strerror(code) "malformed"
#endif

/* Allows CURLPROTO_HTTP, CURLPROTO_HTTPS or both. */
static inline void http_allow_protocols(CURL *easy, long protocols)
{
#if CURL_AT_LEAST_VERSION(7, 85, 0)
    const char *name = protocols == CURLPROTO_HTTP ? "http" : "https";
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR,
                     protocols == (CURLPROTO_HTTP | CURLPROTO_HTTPS) ? "http,https" : name);
#else
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS, protocols);
#endif
}

#endif
