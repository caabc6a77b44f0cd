/* The lists of Prometheus's file_sd and http_sd: [{"targets": ["host:port"], "labels": {}}]. */
#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/json_list.h"
#include "orchestrator/discovery/types.h"

#include <arpa/inet.h>
#include <ctype.h>

static bool is_host(const char *host)
{
    struct in6_addr bytes;
    if (strchr(host, ':') != NULL)
        return inet_pton(AF_INET6, host, &bytes) == 1;
    /* The resolver would read "10.1" and "010.0.0.1" as other addresses than were meant. */
    if (host[strspn(host, "0123456789.")] == '\0')
        return inet_pton(AF_INET, host, &bytes) == 1;
    for (const unsigned char *c = (const unsigned char *)host; *c != '\0'; c++)
        if (isascii(*c) && !isalnum(*c) && strchr("-_.", *c) == NULL)
            return false;
    return true;
}

/* Lists for the blackbox exporter have URLs, of which the host and the port count. */
static bool split_target(const char *text, char host[DNS_NAME_SIZE], uint16_t *port)
{
    char authority[DNS_NAME_SIZE];
    uint16_t given;
    *port = text_starts_with(text, "https://") ? 443 : text_starts_with(text, "http://") ? 80 : 0;
    if (*port != 0)
        text += strcspn(text, ":") + strlen("://");
    size_t size = strcspn(text, *port != 0 ? "/?#" : "");
    if (!text_format(authority, sizeof(authority), "%.*s", (int)size, text))
        return false;
    if (text_split_port(authority, host, DNS_NAME_SIZE, &given))
        *port = given;
    else if (size > 2 && authority[0] == '[' && authority[size - 1] == ']')
        text_format(host, DNS_NAME_SIZE, "%.*s", (int)size - 2, authority + 1);
    else
        text_copy(host, DNS_NAME_SIZE, authority);
    return is_host(host);
}

/* A misspelt key must not look like a group without targets. Go writes null for an empty list. */
static int check_group(json_t *group, struct errbuf *e)
{
    const json_t *list = json_object_get(group, "targets");
    const json_t *labels = json_object_get(group, "labels");
    for (void *at = json_object_iter(group); at != NULL; at = json_object_iter_next(group, at)) {
        const char *key = json_object_iter_key(at);
        if (strcmp(key, "targets") != 0 && strcmp(key, "labels") != 0)
            return err_set(e, ERR_PROTOCOL, "unknown key '%s'; use \"targets\" and \"labels\"",
                           key);
    }
    if (!json_is_array(list) && !json_is_null(list))
        return err_set(e, ERR_PROTOCOL, "expected an object with the array \"targets\"");
    if (labels != NULL && !json_is_object(labels) && !json_is_null(labels))
        return err_set(e, ERR_PROTOCOL, "\"labels\" must be an object");
    return ERR_OK;
}

static int parse_group(struct targets *targets, json_t *group, struct errbuf *e)
{
    const json_t *list = json_object_get(group, "targets");
    json_t *given = json_object_get(group, "labels");
    struct target_labels labels = {.count = 0};
    int err = check_group(group, e);
    if (err != ERR_OK)
        return err;
    const char *name = json_member_text(given, "ephor_name");
    if (name[0] == '\0')
        name = json_member_text(given, "__meta_ephor_name");
    if (name[0] != '\0' && json_array_size(list) > 1)
        return err_set(e, ERR_PROTOCOL, "ephor_name '%s' needs a group with one target", name);
    targets_add_labels(targets, &labels, given);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *text = json_string_value(json_array_get(list, i));
        char host[DNS_NAME_SIZE], id[TARGET_ID_SIZE];
        uint16_t port;
        if (text == NULL)
            return err_set(e, ERR_PROTOCOL, "target %zu of the group is not a string", i + 1);
        if (!split_target(text, host, &port))
            return err_set(e, ERR_PROTOCOL, "target '%s' is not HOST, HOST:PORT or a URL", text);
        text_format(id, sizeof(id), "%s:%u", host, port);
        targets_add(targets, name[0] != '\0' ? name : port != 0 ? id : host, host, port, &labels);
    }
    return ERR_OK;
}

int target_groups_parse(struct targets *targets, const char *text, size_t size, struct errbuf *e)
{
    return json_list_parse(targets, text, size, parse_group, e);
}
