/* What a client of a service tries: a connection, or a request. The policy knows how its checks ask
 * the members; a client asks the same at the service's own address. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/drill/drill.h"

#include <string.h>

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

static int choose_own(struct probe *probe, const Ephor__Policy *policy, const char *service,
                      struct errbuf *e)
{
    uint32_t vip = 0;
    while (vip < policy->n_vips &&
           (strcmp(policy->services[policy->vips[vip]->service]->name, service) != 0 ||
            policy->vips[vip]->site[0] != '\0')) /* The drill may leave that site. */
        vip++;
    const Ephor__Check *check = vip == policy->n_vips ? NULL : find_check(policy, vip);
    if (check == NULL)
        return err_set(e, ERR_NOT_FOUND,
                       "%s has no address of its own with a tcp or http check: specify what its "
                       "clients use with --probe HOST:PORT or --probe URL, or add --probe none",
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

int probe_choose(struct probe *probe, const char *wanted, const Ephor__Policy *policy,
                 const char *service, struct errbuf *e)
{
    *probe = (struct probe){.check = EPHOR__CHECK__INIT};
    int err =
        wanted != NULL ? read_wanted(probe, wanted, e) : choose_own(probe, policy, service, e);
    probe->check.host = probe->host;
    probe->check.url = probe->url;
    probe->check.timeout_ms = TRY_MAX_MS;
    probe->check.keepalive = false;
    /* certificates have checks of their own, and a slow answer is one */
    probe->check.tls_verify = false;
    probe->check.tls_warning_days = probe->check.tls_critical_days = probe->check.slow_ms = 0;
    return err;
}
