#include "orchestrator/sys/http/http_trust.h"

#include "orchestrator/base/file.h"

#include <string.h>
#include <strings.h>
#include <xxhash.h>

static bool may_verify(const struct http_request *request)
{
    bool is_plain = strncasecmp(request->url, "http:", 5) == 0 && request->redirects_max == 0;
    return request->tls_verify && !is_plain;
}

X509_STORE *http_trust_use(struct tls_trust *trust, CURL *easy, const struct http_request *request)
{
    if (!may_verify(request))
        return NULL;
    const curl_version_info_data *built_in = curl_version_info(CURLVERSION_NOW);
    bool has_file = request->ca_path != NULL && request->ca_path[0] != '\0';
    const char *file = has_file ? request->ca_path : built_in->cainfo;
    X509_STORE *store = file == NULL ? NULL : tls_trust_store(trust, file);
    if (store == NULL) {
        if (has_file)
            curl_easy_setopt(easy, CURLOPT_CAINFO, file_path_for_library(file));
        return NULL;
    }
    if (built_in->capath != NULL) /* only read on demand, and added once */
        X509_STORE_load_path(store, built_in->capath);
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN); /* an intermediate CA is enough */
    curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    /* Never read. It keeps libcurl from reusing a connection that other CAs have verified. */
    curl_easy_setopt(easy, CURLOPT_CAPATH, file);
    return store;
}

static uint64_t add_text(uint64_t hash, const char *text)
{
    return XXH3_64bits_withSeed(text == NULL ? "" : text, text == NULL ? 0 : strlen(text), hash);
}

/* A changed file gives another store. With a virtual host, only the URL has the address. */
uint64_t http_trust_hash(const X509_STORE *cas, const struct http_request *request)
{
    uint64_t hash = add_text((uintptr_t)cas + request->tls_verify, request->ca_path);
    return add_text(add_text(hash, request->cert), request->url);
}
