#include "orchestrator/config/listen_addresses.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/pki/cluster_files.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

void conf_split_cluster_address(const char *address, struct conf_listen *at)
{
    const char *colon = strrchr(address, ':');
    int64_t port = 0;
    *at = (struct conf_listen){.port = 0};
    if (colon == NULL)
        return;
    text_parse_int(colon + 1, 1, UINT16_MAX, &port);
    at->port = (uint16_t)port;
    bool is_bracketed = address[0] == '[';
    text_format(at->address, sizeof(at->address), "%.*s", (int)(colon - address) - 2 * is_bracketed,
                address + is_bracketed);
}

/* Unlike a list of addresses, bind() also knows of ip_nonlocal_bind and of an IPv6 address that is
 * still tentative. */
bool conf_address_is_missing(const char *address)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    bool is_v4 = inet_pton(AF_INET, address, &v4.sin_addr) == 1;
    if (!is_v4 && inet_pton(AF_INET6, address, &v6.sin6_addr) != 1)
        return false;
    int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    int result = is_v4 ? bind(fd, (const struct sockaddr *)&v4, sizeof(v4))
                       : bind(fd, (const struct sockaddr *)&v6, sizeof(v6));
    bool is_missing = result != 0 && errno == EADDRNOTAVAIL;
    close(fd);
    return is_missing;
}

static bool find_in(const struct conf_listen *list, uint32_t count, const char *setting,
                    struct errbuf *e)
{
    for (uint32_t i = 0; i < count; i++) {
        if (!conf_address_is_missing(list[i].address))
            continue;
        err_set(e, ERR_NOT_FOUND, "this machine lacks the address %s of %s", list[i].address,
                setting);
        return true;
    }
    return false;
}

bool conf_find_missing_address(const struct conf_local *local, const char *cluster_address,
                               struct errbuf *e)
{
    struct conf_listen cluster;
    conf_split_cluster_address(cluster_address, &cluster);
    if (conf_address_is_missing(cluster.address)) {
        err_set(e, ERR_NOT_FOUND,
                "this machine lacks the address %s of %s/cluster.json (if the address has changed, "
                "see operations.md)",
                cluster.address, local->cluster_dir);
        return true;
    }
    return find_in(local->http, local->http_count, "http.listen", e) ||
           find_in(local->agent_check, local->agent_check_count, "http.agent_check", e) ||
           find_in(local->public_listen, local->public_listen_count, "http.public_listen", e);
}

bool conf_lacks_address(const struct conf_local *local, struct errbuf *e)
{
    struct cluster_files files;
    bool has_cluster = cluster_files_open(local->cluster_dir, &files, e) == ERR_OK;
    bool is_missing = conf_find_missing_address(local, has_cluster ? files.self.address : "", e);
    cluster_files_close(&files);
    return is_missing;
}
