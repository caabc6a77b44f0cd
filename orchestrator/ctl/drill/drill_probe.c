/* What a client of a service tries: a connection, or a request. The policy knows how its checks ask
 * the members; a client asks the same at the service's own address. */
#include "orchestrator/base/ip_network.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/drill/drill.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <string.h>
#include <xxhash.h>

static int read_wanted(struct probe *probe, const char *wanted, struct errbuf *e)
{
    uint16_t port = 0;
    bool is_url = text_starts_with(wanted, "http://") || text_starts_with(wanted, "https://");
    if (strcmp(wanted, "none") == 0)
        return ERR_OK;
    if (!text_copy(probe->name, sizeof(probe->name), wanted) ||
        (!is_url && !text_split_port(wanted, probe->host, sizeof(probe->host), &port)))
        return err_set(e, ERR_INVALID,
                       "'%.200s' is not HOST:PORT, not a URL of http or https, and not \"none\"",
                       wanted);
    text_copy(probe->url, sizeof(probe->url), wanted);
    probe->check.kind = is_url ? EPHOR__CHECK_KIND__HTTP : EPHOR__CHECK_KIND__TCP;
    probe->check.port = port;
    probe->check.http_status_min = 200;
    probe->check.http_status_max = 399;
    return ERR_OK;
}

/* The check of the address itself, or else of a member. */
static const Ephor__Check *find_check(const Ephor__Policy *policy, uint32_t vip)
{
    const Ephor__Check *found = NULL;
    for (size_t i = 0; i < policy->n_checks; i++) {
        const Ephor__Check *check = policy->checks[i];
        if (check->kind != EPHOR__CHECK_KIND__TCP && check->kind != EPHOR__CHECK_KIND__HTTP)
            continue;
        if (check->scope == EPHOR__SCOPE__VIP && check->target == vip)
            return check;
        if (found == NULL && check->scope == EPHOR__SCOPE__MEMBER &&
            policy->members[check->target]->service == policy->vips[vip]->service)
            found = check;
    }
    return found;
}

/* The same URL at another host. */
static bool set_host(char *dst, size_t size, const char *url, const char *address)
{
    const char *host = strstr(url, "://");
    if (host == NULL)
        return false;
    host += 3;
    const char *user_end = memchr(host, '@', strcspn(host, "/?#"));
    if (user_end != NULL)
        host = user_end + 1;
    const char *rest = host + (*host == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/?#"));
    bool is_v6 = strchr(address, ':') != NULL;
    return text_format(dst, size, "%.*s%s%s%s%s", (int)(host - url), url, is_v6 ? "[" : "", address,
                       is_v6 ? "]" : "", rest);
}

static enum mechanism mechanism_of(const Ephor__Vip *vip)
{
    struct ip_network address;
    if (vip->ports != NULL && vip->ports->probe != 0)
        return BY_BALANCER;
    if (vip->provider != NULL)
        return ip_network_parse(vip->address, &address) ? BY_PROVIDER : BY_DNS;
    if (lease_is_marker(vip->interface)) /* A balancer can probe a guarded port, too. */
        return BY_BALANCER;
    return strcmp(vip->interface, "lo") == 0 ? BY_ROUTING : BY_ARP;
}

/* With the parameters site_NAME of rfc2136, a name has one address for each site. */
static bool points_at_sites(const Ephor__Provider *provider)
{
    for (size_t i = 0; i < provider->n_params; i++)
        if (text_starts_with(provider->params[i], "site_"))
            return true;
    return false;
}

/* Returns the VIP that clients use, or n_vips. A name next to other VIPs may point at one of them,
 * and then need not change. */
static uint32_t choose_vip(struct probe *probe, const Ephor__Policy *policy, const char *service,
                           const char *site)
{
    uint32_t chosen = (uint32_t)policy->n_vips, count = 0;
    for (uint32_t i = 0; i < policy->n_vips; i++) {
        if (strcmp(policy->services[policy->vips[i]->service]->name, service) != 0 ||
            policy->vips[i]->role != NULL)
            continue;
        count++;
        if (policy->vips[i]->site[0] != '\0' && strcmp(policy->vips[i]->site, site) != 0)
            continue;
        enum mechanism mechanism = mechanism_of(policy->vips[i]);
        if (chosen == policy->n_vips || (mechanism == BY_DNS && probe->mechanism != BY_DNS)) {
            chosen = i;
            probe->mechanism = mechanism;
        }
    }
    if (count == 1 && probe->mechanism == BY_DNS &&
        (site[0] == '\0' || !points_at_sites(policy->vips[chosen]->provider)))
        probe->moving_name = policy->vips[chosen]->address;
    return chosen;
}

static int choose_own(struct probe *probe, const Ephor__Policy *policy, const char *service,
                      uint32_t vip, struct errbuf *e)
{
    const Ephor__Check *check = vip == policy->n_vips ? NULL : find_check(policy, vip);
    if (check == NULL)
        return err_set(e, ERR_NOT_FOUND,
                       "%s has no address of its own on both nodes with a tcp or http check: "
                       "specify what its clients use with --probe HOST:PORT or --probe URL, "
                       "or add --probe none",
                       service);
    const char *address = policy->vips[vip]->address;
    probe->check = *check;
    text_copy(probe->host, sizeof(probe->host), address);
    if (check->kind == EPHOR__CHECK_KIND__TCP)
        text_format(probe->name, sizeof(probe->name),
                    strchr(address, ':') == NULL ? "%s:%u" : "[%s]:%u", address, check->port);
    else if (!set_host(probe->url, sizeof(probe->url), check->url, address))
        return err_set(e, ERR_INVALID, "'%.200s' is too long: name another one with --probe",
                       check->url);
    else
        text_copy(probe->name, sizeof(probe->name), probe->url);
    return ERR_OK;
}

static bool is_listed(const Ephor__Vip *vip, const struct sockaddr *address)
{
    char text[NI_MAXHOST];
    struct ip_network own, exempt;
    if (address == NULL || (address->sa_family != AF_INET && address->sa_family != AF_INET6) ||
        getnameinfo(address, sizeof(struct sockaddr_in6), text, sizeof(text), NULL, 0,
                    NI_NUMERICHOST) != 0 ||
        !ip_network_parse(text, &own))
        return false;
    for (size_t i = 0; i < vip->ports->n_exempt; i++)
        if (ip_network_parse(vip->ports->exempt[i], &exempt) && ip_network_contains(&exempt, &own))
            return true;
    return false;
}

static bool is_exempt(const Ephor__Vip *vip)
{
    struct ifaddrs *list;
    bool is_found = false;
    if (vip->ports == NULL || getifaddrs(&list) != 0)
        return false;
    for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next)
        is_found |= is_listed(vip, at->ifa_addr);
    freeifaddrs(list);
    return is_found;
}

int probe_choose(struct probe *probe, const char *wanted, const Ephor__Policy *policy,
                 const char *service, const char *site, struct errbuf *e)
{
    *probe = (struct probe){.check = EPHOR__CHECK__INIT};
    uint32_t vip = choose_vip(probe, policy, service, site);
    int err =
        wanted != NULL ? read_wanted(probe, wanted, e) : choose_own(probe, policy, service, vip, e);
    if (probe->moving_name != NULL && strstr(probe->name, probe->moving_name) == NULL)
        probe->moving_name = NULL;
    probe->is_exempt =
        probe->name[0] != '\0' && vip < policy->n_vips && is_exempt(policy->vips[vip]);
    probe->check.host = probe->host;
    probe->check.url = probe->url;
    probe->check.timeout_ms = TRY_MAX_MS;
    probe->check.keepalive = false;
    /* certificates have checks of their own, and a slow answer is one */
    probe->check.tls_verify = false;
    probe->check.tls_warning_days = probe->check.tls_critical_days = probe->check.slow_ms = 0;
    return err;
}

const char *probe_mechanism_word(const struct probe *probe)
{
    static const char *const words[] = {
        [BY_NOTHING] = "none",      [BY_ARP] = "arp",           [BY_ROUTING] = "routing",
        [BY_BALANCER] = "balancer", [BY_PROVIDER] = "provider", [BY_DNS] = "dns"};
    return words[probe->mechanism];
}

uint64_t probe_resolve(const struct probe *probe)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    uint64_t digest = 0;
    if (probe->moving_name == NULL || getaddrinfo(probe->moving_name, NULL, &hints, &list) != 0)
        return 0;
    for (const struct addrinfo *at = list; at != NULL; at = at->ai_next)
        digest += XXH3_64bits(at->ai_addr, at->ai_addrlen); /* A sum ignores their order. */
    freeaddrinfo(list);
    return digest;
}
