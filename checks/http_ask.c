#include "checks/http_ask.h"

#include "checks/params.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { UNAUTHORIZED = 401, FORBIDDEN = 403 };

/* Returns the value of the header Host if TLS should name it, too; it ends with its line. The steps
 * of a login have headers of their own. */
static const char *find_host_header(const Ephor__Check *check)
{
    static const char name[] = "Host:";
    if (check->n_params == 0 || check->http_host[0] != '\0' || !url_is_https(check->url) ||
        check_param(check, "steps")[0] != '\0')
        return "";
    for (const char *at = check_param(check, "headers"); *at != '\0';
         at += strcspn(at, "\n"), at += *at == '\n')
        if (strncasecmp(at, name, strlen(name)) == 0)
            return at + strlen(name) + strspn(at + strlen(name), " \t");
    return "";
}

const char *http_ask_name(const Ephor__Check *check, const struct http_ways *ways,
                          char room[HTTP_VHOST_SIZE])
{
    char name[HTTP_VHOST_SIZE], encoded[DNS_NAME_SIZE];
    const char *vhost = ways->is_named_by_url ? "" : find_host_header(check);
    if (vhost[0] == '\0' && dns_name_is_ascii(check->http_host))
        return check->http_host;
    vhost = vhost[0] == '\0' ? check->http_host : vhost;
    /* libcurl encodes an international name in a URL, but not in a Host header. */
    const char *port = vhost + strcspn(vhost, ": \t\r\n");
    text_format(name, sizeof(name), "%.*s", (int)(port - vhost), vhost);
    text_format(room, HTTP_VHOST_SIZE, "%s%.*s", dns_name_encode(name, encoded),
                (int)strcspn(port, " \t\r\n"), port);
    return room;
}

enum http_route http_ask_route(const Ephor__Check *check)
{
    return strcmp(check_param(check, "proxy"), "1") == 0 ? HTTP_TUNNEL : HTTP_DIRECT;
}

void http_ask_add_params(const struct check_context *context, const Ephor__Check *check,
                         const struct http_ways *ways, struct http_request *request)
{
    const char *send = check_param(check, "send");
    request->method = check_param(check, "method");
    request->headers = check_param(check, "headers");
    request->user = check_param(check, "user");
    request->password = check_secret_of(context, check->secret_file);
    request->is_digest = ways->is_digest;
    request->cert = check_secret_of(context, check_param(check, "tls_cert"));
    request->key = check_secret_of(context, check_param(check, "tls_key"));
    request->redirects_max = (uint32_t)strtoul(check_param(check, "redirects"), NULL, 10);
    request->route = ways->is_forwarded ? HTTP_PROXY : http_ask_route(check);
    request->http2 = strcmp(check_param(check, "http2"), "1") == 0;
    if (send[0] != '\0') {
        request->body = send;
        request->body_size = strlen(send);
    }
}

static bool sends_login(const Ephor__Check *check)
{
    return check_param(check, "user")[0] != '\0' && check_param(check, "steps")[0] == '\0';
}

bool http_ways_may_change(const Ephor__Check *check)
{
    return http_ask_route(check) != HTTP_DIRECT || sends_login(check) ||
           find_host_header(check)[0] != '\0';
}

/* No server has seen such a request. */
static bool is_tunnel_denied(const struct http_answer *answer)
{
    return answer->is_proxied && answer->err == ERR_IO && answer->status == FORBIDDEN &&
           answer->final_url[0] == '\0';
}

/* Basic authentication comes first, because many servers never ask for a login. A proxy in front of
 * a site may have a certificate for its own name only. */
bool http_ways_change(struct http_ways *ways, const Ephor__Check *check,
                      const struct http_answer *answer)
{
    bool *way = NULL;
    if (is_tunnel_denied(answer))
        way = &ways->is_forwarded;
    else if (answer->status == UNAUTHORIZED && answer->offers_digest && sends_login(check))
        way = &ways->is_digest;
    else if (answer->err != ERR_OK && answer->phase <= CLIENT_SECURING &&
             (answer->err == ERR_INVALID || strstr(answer->text, "subject name") != NULL ||
              strstr(answer->text, "unrecognized name") != NULL) &&
             find_host_header(check)[0] != '\0')
        way = &ways->is_named_by_url;
    if (way == NULL || *way)
        return false;
    *way = true;
    return true;
}
