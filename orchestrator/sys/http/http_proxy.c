#include "orchestrator/sys/http/http_proxy.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/escapes.h"
#include "orchestrator/base/ip_network.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum variable { FOR_HTTP, FOR_HTTPS, FOR_ALL, EXCEPTIONS, VARIABLES };

static const char *const names[VARIABLES][2] = {{"http_proxy", "HTTP_PROXY"},
                                                {"https_proxy", "HTTPS_PROXY"},
                                                {"all_proxy", "ALL_PROXY"},
                                                {"no_proxy", "NO_PROXY"}};

/* A proxy would reach something else at these. Many programs understand no networks, so the usual
 * addresses are also named. */
static const char always_direct[] =
    "localhost,127.0.0.1,::1,0.0.0.0,169.254.169.254,127.0.0.0/8,169.254.0.0/16";

static const char *read_variable(enum variable variable)
{
    const char *value = getenv(names[variable][0]);
    if (value == NULL)
        value = getenv(names[variable][1]);
    return value == NULL ? "" : value;
}

/* ---------------------------------------------------------------- hosts */

struct host {
    char name[256];
    int64_t port; /* 0: none */
};

/* Reads "name", "name:port", "[IPv6]:port" or a bare IPv6 address. */
static bool parse_host(const char *text, size_t size, struct host *host)
{
    bool has_brackets = size > 0 && text[0] == '[';
    host->port = 0;
    if (!text_format(host->name, sizeof(host->name), "%.*s", (int)size - has_brackets,
                     text + has_brackets))
        return false;
    char *end = strchrnul(host->name, has_brackets ? ']' : ':');
    const char *port = end + (*end == ']');
    if (*end == ':' && strchr(end + 1, ':') != NULL)
        return true;
    if (*port != '\0' && (*port != ':' || !text_parse_int(port + 1, 1, UINT16_MAX, &host->port)))
        return false;
    end -= end > host->name && end[-1] == '.';
    *end = '\0';
    return end > host->name;
}

static bool matches(const struct host *host, const struct host *entry)
{
    struct ip_network address, network;
    if (entry->port != 0 && entry->port != host->port)
        return false;
    if (strcmp(entry->name, "*") == 0)
        return true;
    if (ip_network_parse(host->name, &address))
        return ip_network_parse_any(entry->name, &network) &&
               ip_network_contains(&network, &address);
    const char *domain = entry->name + strspn(entry->name, "*.");
    if (strlen(domain) > strlen(host->name))
        return false;
    const char *end = host->name + strlen(host->name) - strlen(domain);
    return strcasecmp(end, domain) == 0 && (end == host->name || end[-1] == '.');
}

static bool is_listed(const struct host *host, const char *list)
{
    static const char separators[] = ",; \t\r\n";
    for (const char *at = list; *at != '\0'; at += strspn(at, separators)) {
        struct host entry;
        size_t size = strcspn(at, separators);
        if (parse_host(at, size, &entry) && matches(host, &entry))
            return true;
        at += size;
    }
    return false;
}

bool http_proxy_is_bypassed(const char *url, const char *no_proxy)
{
    struct host host;
    const char *slashes = strstr(url, "://"), *at = slashes == NULL ? url : slashes + 3;
    const char *login_end = memrchr(at, '@', strcspn(at, "/?#"));
    at = login_end == NULL ? at : login_end + 1;
    if (!parse_host(at, strcspn(at, "/?#"), &host))
        return false;
    host.name[strcspn(host.name, "%")] = '\0'; /* The zone is no part of an address. */
    if (host.port == 0)
        host.port = url_is_https(url) ? 443 : 80;
    return is_listed(&host, always_direct) || is_listed(&host, "fe80::/10") ||
           is_listed(&host, no_proxy);
}

/* ---------------------------------------------------------------- proxies */

/* The login ends at the last '@', because people often do not encode their password. */
bool http_proxy_parse(const char *text, struct http_proxy *proxy)
{
    static const char *const schemes[] = {"http://", "socks5://", "socks5h://"};
    const char *scheme = strstr(text, "://") == NULL ? schemes[0] : NULL;
    const char *login = text + strspn(text, " \t");
    struct host host;
    for (size_t i = 0; scheme == NULL && i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        if (strncasecmp(login, schemes[i], strlen(schemes[i])) == 0) {
            scheme = schemes[i];
            login += strlen(scheme);
        }
    }
    const char *login_end = strrchr(login, '@'), *at = login_end == NULL ? login : login_end + 1;
    size_t size = strcspn(at, "/ \t\r\n");
    return text_format(proxy->login, sizeof(proxy->login), "%.*s",
                       login_end == NULL ? 0 : (int)(login_end - login), login) &&
           scheme != NULL && parse_host(at, size, &host) &&
           text_format(proxy->url, sizeof(proxy->url), "%s%.*s", scheme, (int)size, at);
}

/* The error pages of proxies repeat the request, and programs print their variables. */
static void mask_password(const struct http_proxy *proxy)
{
    char decoded[HTTP_PROXY_LOGIN_SIZE];
    const char *colon = strchr(proxy->login, ':');
    const char *password = colon == NULL ? proxy->login : colon + 1;
    mask_add(proxy->login, strlen(proxy->login));
    mask_add(password, strlen(password));
    size_t size = escapes_decode(ESCAPES_URL, password, strlen(password), decoded, NULL);
    mask_add(decoded, size);
}

int http_proxy_choose(const char *url, bool is_required, struct http_proxy *proxy, struct errbuf *e)
{
    enum variable own = url_is_https(url) ? FOR_HTTPS : FOR_HTTP;
    enum variable variable = read_variable(own)[0] != '\0' ? own : FOR_ALL;
    const char *text = read_variable(variable);
    proxy->url[0] = proxy->login[0] = '\0';
    if ((text[0] == '\0' && !is_required) || http_proxy_is_bypassed(url, read_variable(EXCEPTIONS)))
        return ERR_OK;
    if (text[0] == '\0')
        return err_set(e, ERR_INVALID,
                       "no proxy is known: set the variable %s, or add the host to no_proxy",
                       names[own][0]);
    if (!http_proxy_parse(text, proxy))
        return err_set(e, ERR_INVALID,
                       "the variable %s must be http://[USER:PASSWORD@]HOST:PORT, or begin with "
                       "socks5:// or socks5h://",
                       names[variable][0]);
    mask_password(proxy);
    return ERR_OK;
}

/* ---------------------------------------------------------------- other programs */

/* Programs differ in which spelling they read. */
static char **add_variable(char **line, enum variable variable, const char *first)
{
    const char *value = read_variable(variable);
    for (size_t i = 0; i < 2; i++) {
        int size = asprintf(line++, "%s=%s%s%s", names[variable][i], first,
                            first[0] != '\0' && value[0] != '\0' ? "," : "", value);
        PRE(size > 0);
    }
    return line;
}

void http_proxy_env_init(struct http_proxy_env *env)
{
    const char *exceptions = read_variable(EXCEPTIONS);
    char **line = env->lines;
    for (enum variable variable = FOR_HTTP; variable <= FOR_ALL; variable++) {
        struct http_proxy proxy;
        if (read_variable(variable)[0] == '\0' || strcmp(exceptions, "*") == 0)
            continue;
        if (http_proxy_parse(read_variable(variable), &proxy))
            mask_password(&proxy);
        else
            mask_add_url(read_variable(variable));
        line = add_variable(line, variable, "");
    }
    if (line > env->lines)
        line = add_variable(line, EXCEPTIONS,
                            text_starts_with(exceptions, always_direct) ? "" : always_direct);
    *line = NULL;
}

void http_proxy_env_close(struct http_proxy_env *env)
{
    for (char **line = env->lines; *line != NULL; line++)
        free(*line);
}
