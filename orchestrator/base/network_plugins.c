#include "orchestrator/base/network_plugins.h"

#include <stdbool.h>
#include <string.h>

static bool is_among(const char *path, const char *const *names)
{
    const char *slash = strrchr(path, '/');
    while (*names != NULL && strcmp(*names, slash == NULL ? path : slash + 1) != 0)
        names++;
    return *names != NULL;
}

enum network_plugin network_plugin_find(char *const *argv, size_t count)
{
    static const char *const wrappers[] = {"sudo", "env", "nice", "timeout", NULL};
    static const char *const of_host[] = {
        "check_fping",    "check_host", "check_icmp", "check_ntp_peer",
        "check_ntp_time", "check_ping", "check_ssh",  NULL};
    static const char *const connections[] = {"check_tcp", "check_udp", NULL};
    static const char *const requests[] = {
        "check_clamd", "check_curl", "check_dig",    "check_dns",   "check_ftp",
        "check_http",  "check_imap", "check_jabber", "check_ldap",  "check_ldaps",
        "check_mysql", "check_nntp", "check_nntps",  "check_pgsql", "check_pop",
        "check_simap", "check_smtp", "check_spop",   "check_ssmtp", NULL};
    for (size_t i = 0; i < count && (i == 0 || is_among(argv[0], wrappers)); i++) {
        if (strstr(argv[i], "check_") == NULL)
            continue;
        if (is_among(argv[i], of_host))
            return NETWORK_PLUGIN_OF_HOST;
        if (is_among(argv[i], connections))
            return NETWORK_PLUGIN_CONNECTION;
        if (is_among(argv[i], requests))
            return NETWORK_PLUGIN_REQUEST;
    }
    return NETWORK_PLUGIN_NONE;
}
