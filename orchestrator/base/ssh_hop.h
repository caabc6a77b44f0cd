/* A jump host as ssh -J takes it: [USER@]HOST[:PORT]. */
#ifndef BASE_SSH_HOP_H
#define BASE_SSH_HOP_H

#include "orchestrator/base/text.h"

#include <stdint.h>
#include <string.h>

enum { SSH_HOST_SIZE = 256, SSH_USER_SIZE = 64, SSH_PORT = 22 };

struct ssh_hop {
    char user[SSH_USER_SIZE]; /* "": that of the node */
    char host[SSH_HOST_SIZE];
    uint16_t port;
};

static inline bool ssh_hop_parse(const char *text, struct ssh_hop *hop)
{
    const char *at = strrchr(text, '@'), *host = at == NULL ? text : at + 1;
    bool is_bare_v6 = host[0] != '[' && strchr(host, ':') != strrchr(host, ':');
    if (!text_format(hop->user, sizeof(hop->user), "%.*s", at == NULL ? 0 : (int)(at - text), text))
        return false;
    if (!is_bare_v6 && text_split_port(host, hop->host, sizeof(hop->host), &hop->port))
        return true;
    hop->port = SSH_PORT;
    return text_copy(hop->host, sizeof(hop->host), host);
}

#endif
