#include "orchestrator/sys/http/http_names.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/known_names.h"

#include <string.h>

static size_t place_of(const char *url)
{
    const char *slashes = strstr(url, "//");
    size_t sum = 0;
    for (const char *at = slashes == NULL ? url : slashes + 2; *at != '\0' && *at != '/'; at++)
        sum = sum * 31 + (unsigned char)*at;
    return sum % HTTP_NAME_CACHES;
}

void http_names_use(struct http_names *names, CURL *easy, const char *url)
{
    CURLSH **cache = &names->caches[place_of(url)];
    if (*cache == NULL && (*cache = curl_share_init()) != NULL)
        curl_share_setopt(*cache, CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS);
    curl_easy_setopt(easy, CURLOPT_SHARE, *cache);
    if (names->is_disabled)
        curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
}

struct curl_slist *http_names_pin(struct curl_slist *pins, const char *host, uint16_t port,
                                  const char *addresses)
{
    const char *expires = CURL_AT_LEAST_VERSION(7, 75, 0) ? "+" : "";
    char entry[DNS_NAME_SIZE + NAME_LIST_SIZE + 16];
    if (addresses[0] == '\0' || strchr(addresses, '%') != NULL) /* libcurl rejects zones here. */
        text_format(entry, sizeof(entry), "-%s:%u", host, port);
    else
        text_format(entry, sizeof(entry), "%s%s:%u:%s", expires, host, port, addresses);
    struct curl_slist *longer = curl_slist_append(pins, entry);
    return longer == NULL ? pins : longer;
}

void http_names_close(struct http_names *names)
{
    for (size_t i = 0; i < HTTP_NAME_CACHES; i++)
        if (names->caches[i] != NULL)
            curl_share_cleanup(names->caches[i]);
}
