/* The forms that a text setting can have. Strict: these texts end up in commands, in lines to
 * nodes and in names of files. */
#include "orchestrator/config/schema/format.h"

#include "checks/match.h"
#include "checks/range.h"
#include "orchestrator/base/availability.h"
#include "orchestrator/base/ip_network.h"
#include "orchestrator/base/ssh_hop.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/expand/labels.h"
#include "orchestrator/machine/hours.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { HOST_SIZE = 254 };

/* Only letters, digits and these; not empty. */
static bool has_only(const char *text, const char *also)
{
    if (*text == '\0')
        return false;
    for (; *text != '\0'; text++)
        if (!isalnum((unsigned char)*text) && strchr(also, *text) == NULL)
            return false;
    return true;
}

/* The canonical form of an IP literal. */
static bool parse_ip(const char *text, char ip[ADDRESS_SIZE])
{
    unsigned char bytes[sizeof(struct in6_addr)];
    int family = strchr(text, ':') == NULL ? AF_INET : AF_INET6;
    return inet_pton(family, text, bytes) == 1 &&
           inet_ntop(family, bytes, ip, ADDRESS_SIZE) != NULL;
}

bool conf_format_is_ip(const char *text)
{
    char ip[ADDRESS_SIZE];
    return parse_ip(text, ip);
}

/* A link-local IPv6 address may name its interface: fe80::1%eth0. */
static bool is_ip_with_zone(const char *text)
{
    char ip[HOST_SIZE];
    const char *zone = strchr(text, '%');
    if (zone == NULL)
        return conf_format_is_ip(text);
    text_format(ip, sizeof(ip), "%.*s", (int)(zone - text), text);
    return strchr(ip, ':') != NULL && conf_format_is_ip(ip) && has_only(zone + 1, "-_.");
}

static bool is_host(const char *text)
{
    if (strlen(text) >= HOST_SIZE)
        return false;
    if (strchr(text, ':') != NULL)
        return is_ip_with_zone(text);
    if (has_only(text, ".") && text[strspn(text, "0123456789.")] == '\0')
        return conf_format_is_ip(text);
    return has_only(text, "-_.") && isalnum((unsigned char)text[0]) && strstr(text, "..") == NULL;
}

bool conf_format_listen(const char *text, struct conf_listen *listen)
{
    char host[HOST_SIZE];
    char ip[ADDRESS_SIZE];
    if (!text_split_port(text, host, sizeof(host), &listen->port) || !parse_ip(host, ip))
        return false;
    text_copy(listen->address, sizeof(listen->address), ip);
    return true;
}

bool conf_format_address(const char *text, char address[ADDRESS_SIZE])
{
    char ip[ADDRESS_SIZE];
    const char *slash = strchr(text, '/');
    size_t size = slash == NULL ? strlen(text) : (size_t)(slash - text);
    if (size >= sizeof(ip))
        return false;
    memcpy(ip, text, size);
    ip[size] = '\0';
    return parse_ip(ip, address);
}

bool conf_format_vip(const char *text, char address[ADDRESS_SIZE])
{
    if (conf_format_address(text, address))
        return true;
    if (!has_only(text, "-_.") || !is_host(text) || !text_copy(address, ADDRESS_SIZE, text))
        return false;
    for (char *at = address; *at != '\0'; at++)
        *at = (char)(strcmp(at, ".") == 0 ? '\0' : tolower((unsigned char)*at));
    const char *dot = strrchr(address, '.');
    return dot != NULL && isalpha((unsigned char)dot[1]);
}

bool conf_format_status(const char *text, uint32_t *min, uint32_t *max)
{
    char first[8];
    int64_t from, to;
    size_t size = strcspn(text, "-");
    text_format(first, sizeof(first), "%.*s", (int)(size < 7 ? size : 7), text);
    const char *last = text[size] == '-' ? text + size + 1 : first;
    if (!text_parse_int(first, 100, 599, &from) || !text_parse_int(last, 100, 599, &to) ||
        from > to)
        return false;
    *min = (uint32_t)from;
    *max = (uint32_t)to;
    return true;
}

static bool is_status_list(const char *text)
{
    char list[CONF_QUOTE_SIZE * 4], one[16];
    struct match_term term;
    uint32_t min, max, count = 0;
    const char *wanted = match_split(text, list, sizeof(list));
    for (const char *at = wanted; match_next(wanted, &at, &term); count++)
        if (!text_format(one, sizeof(one), "%.*s", (int)term.size, term.text) ||
            !conf_format_status(one, &min, &max))
            return false;
    return count > 0 && count <= MATCH_TERMS_MAX;
}

static const char *address_flaw(const char *text)
{
    char ip[ADDRESS_SIZE];
    const char *slash = strchr(text, '/');
    if (!conf_format_address(text, ip))
        return conf_format_vip(text, ip)
                   ? NULL
                   : "is not an IP address, or a DNS name of at most 47 bytes";
    bool is_v6 = strchr(ip, ':') != NULL;
    if (slash != NULL && strcmp(slash, is_v6 ? "/128" : "/32") != 0)
        return "has a prefix length; a VIP is one address, held as /32 or /128: leave it out";
    unsigned char bytes[sizeof(struct in6_addr)];
    inet_pton(is_v6 ? AF_INET6 : AF_INET, ip, bytes);
    bool is_multicast = is_v6 ? bytes[0] == 0xff : bytes[0] >= 224;
    if (is_multicast || strcmp(ip, "::") == 0 || strcmp(ip, "0.0.0.0") == 0)
        return "cannot be held by one node: it is not a unicast address";
    return NULL;
}

static const char *user_flaw(const char *text)
{
    if (*text == '\0' || (has_only(text, "-_.$") && *text != '-'))
        return NULL;
    return "is not the name or number of a user or group";
}

static const char *endpoint_flaw(const char *text)
{
    char host[HOST_SIZE];
    uint16_t port;
    if (text_split_port(text, host, sizeof(host), &port) && is_host(host))
        return NULL;
    return "is not a \"host:port\" such as \"10.0.0.1:7400\" or \"[fd00::1]:7400\"";
}

static const char *listen_flaw(const char *text)
{
    struct conf_listen listen;
    if (conf_format_listen(text, &listen))
        return NULL;
    return "is not an \"IP address:port\" such as \"127.0.0.1:7480\" or \"[::1]:7480\"";
}

static const char *host_flaw(const char *text)
{
    if (is_host(text))
        return NULL;
    if (*text == '[')
        return "is not a host name or IP address; write it without brackets";
    return "is not a host name or IP address";
}

bool conf_format_controllers(const char *text, uint32_t *count)
{
    *count = (uint32_t)(text[0] - '0');
    return text[0] >= '1' && text[0] <= '0' + CONTROLLERS_MAX && text[1] == '\0';
}

static bool is_count(const char *text, uint32_t max, uint32_t *count)
{
    int64_t number;
    *count = 0;
    if (text[0] == '0' || !text_parse_int(text, 1, max, &number))
        return false;
    *count = (uint32_t)number;
    return true;
}

bool conf_format_observers(const char *text, uint32_t *count)
{
    *count = strcmp(text, "all") == 0 ? OBSERVERS_MAX : 0;
    return *count > 0 || strcmp(text, "none") == 0 || strcmp(text, "auto") == 0 ||
           is_count(text, OBSERVERS_MAX, count);
}

bool conf_format_lookers(const char *text, uint32_t *count)
{
    return is_count(text, CONTROLLERS_MAX + OBSERVERS_MAX, count);
}

static const char *canary_flaw(const char *text)
{
    if (strcmp(text, "gateway") == 0 || conf_format_is_ip(text) || endpoint_flaw(text) == NULL)
        return NULL;
    return "is neither \"gateway\" nor an IP address nor a \"host:port\"";
}

static const char *agree_flaw(const char *text)
{
    uint32_t count;
    if (strcmp(text, "majority") == 0 || strcmp(text, "all") == 0 || strcmp(text, "any") == 0 ||
        conf_format_lookers(text, &count))
        return NULL;
    return "is none of \"majority\", \"all\", \"any\" and the numbers 1 to 521";
}

static const char *vantage_flaw(const char *text)
{
    uint32_t count;
    if (strcmp(text, "auto") == 0 || strcmp(text, "all") == 0 ||
        conf_format_controllers(text, &count))
        return NULL;
    return "is none of \"auto\", \"all\" and the numbers 1 to 9; put names of controllers in [ ]";
}

static const char *observers_flaw(const char *text)
{
    uint32_t count;
    if (conf_format_observers(text, &count))
        return NULL;
    return "is none of \"none\", \"auto\", \"all\" and the numbers 1 to 512";
}

static const char *selector_flaw(const char *text)
{
    struct selector selector;
    if (selector_read(text, &selector))
        return NULL;
    return "is not a selector: up to 8 labels separated by blanks, such as \"os=linux "
           "!container\", or \"*\"";
}

/* As in a .pub file; a comment may follow. */
static const char *host_key_flaw(const char *text)
{
    const char *key = text + strcspn(text, " ");
    if (text[0] == '\0' || ((text_starts_with(text, "ssh-") || text_starts_with(text, "ecdsa-")) &&
                            text_starts_with(key + strspn(key, " "), "AAAA")))
        return NULL;
    return "is not a host key such as \"ssh-ed25519 AAAA...\", without a host name or fingerprint; "
           "'ephorctl node add' fetches it";
}

static const char *link_flaw(const char *text)
{
    bool is_web = text_starts_with(text, "https://") || text_starts_with(text, "http://");
    if (text[0] == '\0' || (is_web && strpbrk(text, " \t\n") == NULL))
        return NULL;
    return "is not a URL that begins with https:// or http://; write a blank as %20";
}

static const char *jump_flaw(const char *text)
{
    struct ssh_hop hop;
    bool is_valid = text[0] == '\0' || (strpbrk(text, ", ") == NULL && ssh_hop_parse(text, &hop) &&
                                        host_flaw(hop.host) == NULL);
    return is_valid ? NULL
                    : "is not one jump host, such as \"gate.example\" or \"ops@192.0.2.1:2222\"";
}

const char *conf_format_flaw(enum conf_type type, const char *text)
{
    uint32_t from;
    struct range range;
    struct ip_network network;
    int64_t port;
    Ephor__Hours hours;
    if (type == CONF_TYPE_SELECTOR)
        return selector_flaw(text);
    if (type == CONF_TYPE_LABEL && (!selector_is_value(text) || strchr(text, '%') != NULL))
        return "is not the value of a label: at most 63 letters, digits and any of -_.:/@+";
    if (type == CONF_TYPE_LINK)
        return link_flaw(text);
    if (type == CONF_TYPE_HOST_KEY)
        return host_key_flaw(text);
    if (type == CONF_TYPE_ADDRESS)
        return address_flaw(text);
    if (type == CONF_TYPE_USER)
        return user_flaw(text);
    if (type == CONF_TYPE_CANARY)
        return canary_flaw(text);
    if (type == CONF_TYPE_AGREE)
        return agree_flaw(text);
    if (type == CONF_TYPE_VANTAGE)
        return vantage_flaw(text);
    if (type == CONF_TYPE_OBSERVERS)
        return observers_flaw(text);
    if (type == CONF_TYPE_ENDPOINT)
        return endpoint_flaw(text);
    if (type == CONF_TYPE_LISTEN)
        return listen_flaw(text);
    if (type == CONF_TYPE_HOST)
        return host_flaw(text);
    if (type == CONF_TYPE_JUMP)
        return jump_flaw(text);
    if (type == CONF_TYPE_NAME && !text_is_name(text))
        return "is not a name: at most 47 letters, digits, '-' and '_', the first a letter";
    if (type == CONF_TYPE_DOTTED_NAME && !text_is_dotted_name(text))
        return "is not a name: at most 47 letters, digits, '-', '_' and inner dots, and no number";
    if (type == CONF_TYPE_INTERFACE && (!has_only(text, "-_.") || *text == '-'))
        return "is not the name of a network interface";
    if (type == CONF_TYPE_PORT && !text_parse_int(text, 1, UINT16_MAX, &port))
        return "is not a port from 1 to 65535";
    if (type == CONF_TYPE_NETWORK && !ip_network_parse(text, &network))
        return "is not an IP address or a network such as \"192.0.2.0/28\"";
    if (type == CONF_TYPE_RANGE && !range_parse(text, &range))
        return "is not a range such as \"10\", \"5:20\", \"~:0\" or \"@10:20\"";
    if (type == CONF_TYPE_PERCENT && !availability_parse_target(text, &from))
        return "is not a percentage such as \"99.9%\": above 0, up to 100, at most four decimals";
    if (type == CONF_TYPE_STATUS && !is_status_list(text))
        return "is not a status or range such as \"200\" or \"200-399\", within 100-599";
    char normal[HOURS_TEXT_SIZE];
    if (type == CONF_TYPE_HOURS && !hours_read(hours_normalize(text, normal), &hours))
        return "is not a time of the week: write \"mon-fri 08:00-18:00\", \"sat,sun\" or "
               "\"22:00-06:00\"";
    return NULL;
}
