#include "orchestrator/sys/callers.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

void callers_take_tokens(struct callers *callers, const Ephor__HttpAccess *http)
{
    free(callers->tokens);
    callers->token_count = 0;
    callers->tokens = calloc(http->n_tokens + 1, sizeof(*callers->tokens));
    PRE(callers->tokens != NULL);
    for (size_t i = 0; i < http->n_tokens; i++) {
        const Ephor__Token *from = http->tokens[i];
        struct token *to = &callers->tokens[callers->token_count];
        if (from->hash.len != TOKEN_HASH_SIZE || from->role >= TOKEN_ROLES)
            continue;
        *to = (struct token){.role = (enum token_role)from->role,
                             .until_wall_s = from->until_wall_s,
                             .is_revoked = from->revoked,
                             .is_shared = from->shared};
        text_copy(to->name, sizeof(to->name), from->name);
        memcpy(to->hash, from->hash.data, TOKEN_HASH_SIZE);
        callers->token_count++;
    }
}

static void take_login(struct callers *callers, const Ephor__LoginSetup *login)
{
    callers->has_links = login->link_lifetime_ms > 0;
    for (size_t i = 0; i < login->n_groups; i++)
        if (login->groups[i]->role >= callers->login_roles)
            callers->login_roles = login->groups[i]->role + 1;
}

void callers_take(struct callers *callers, const Ephor__Setup *setup)
{
    callers_close(callers);
    callers->gid = setup->operator_gid;
    for (size_t i = 0; i < setup->n_operator_uids && i < CALLERS_MAX; i++)
        callers->uids[callers->uid_count++] = setup->operator_uids[i];
    for (size_t i = 0; i < setup->n_process_uids && i < CALLERS_PROCESSES_MAX; i++)
        callers->process_uids[callers->process_count++] = setup->process_uids[i];
    text_copy(callers->socket_path, sizeof(callers->socket_path), setup->socket_path);
    text_copy(callers->passive_secret, sizeof(callers->passive_secret), setup->passive_secret);
    if (setup->http != NULL)
        callers_take_tokens(callers, setup->http);
    if (setup->http != NULL && setup->http->login != NULL)
        take_login(callers, setup->http->login);
}

static bool has_uid(const uid_t *uids, uint32_t count, uid_t uid)
{
    for (uint32_t i = 0; i < count; i++)
        if (uids[i] == uid)
            return true;
    return false;
}

/* The supplementary groups that the peer had when it connected. */
static bool peer_has_group(int fd, gid_t gid)
{
    socklen_t size = 0;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &size) == 0 || errno != ERANGE)
        return false;
    gid_t *groups = malloc(size);
    bool has = false;
    if (groups != NULL && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &size) == 0)
        for (size_t i = 0; i < size / sizeof(groups[0]); i++)
            has = has || groups[i] == gid;
    free(groups);
    return has;
}

bool callers_have_user(const struct callers *callers, uid_t uid, gid_t gid, int fd)
{
    if (uid == 0 || has_uid(callers->uids, callers->uid_count, uid))
        return true;
    return callers->gid != 0 && !has_uid(callers->process_uids, callers->process_count, uid) &&
           (gid == callers->gid || peer_has_group(fd, callers->gid));
}

/* All are looked at, so that the time says nothing. */
const struct token *callers_find_token(const struct callers *callers, const char *text)
{
    uint8_t hash[TOKEN_HASH_SIZE];
    const struct token *found = NULL;
    token_hash(text, hash);
    for (uint32_t i = 0; i < callers->token_count; i++)
        if (token_is(&callers->tokens[i], hash))
            found = &callers->tokens[i];
    return found;
}

bool callers_know_passive_secret(const struct callers *callers, const char *text)
{
    const char *secret = callers->passive_secret;
    unsigned char differs = strlen(text) != strlen(secret);
    for (size_t i = 0; text[i] != '\0' && secret[i] != '\0'; i++)
        differs |= (unsigned char)(text[i] ^ secret[i]);
    return secret[0] != '\0' && differs == 0;
}

/* Is it somebody who has connected to our socket, and is still there? To be connected to anything
 * else of root's proves nothing. */
static int judge_connection(const struct callers *callers, int fd, bool waits, struct errbuf *e)
{
    struct sockaddr_un own = {.sun_path = ""};
    struct ucred peer;
    socklen_t own_size = sizeof(own), peer_size = sizeof(peer);
    char byte;
    if (getsockname(fd, (struct sockaddr *)&own, &own_size) != 0 || own.sun_family != AF_UNIX ||
        strncmp(own.sun_path, callers->socket_path, sizeof(own.sun_path)) != 0 ||
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_size) != 0)
        return err_set(e, ERR_DENIED, "it did not come over the local socket");
    if (waits && recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0)
        return err_set(e, ERR_DENIED, "the client has disconnected");
    if (!callers_have_user(callers, peer.uid, peer.gid, fd))
        return err_set(e, ERR_DENIED, "user id %u is not an operator", (unsigned)peer.uid);
    return ERR_OK;
}

int callers_judge(const struct callers *callers, const Ephor__Caller *caller, int fd,
                  enum token_role role, bool waits, struct errbuf *e)
{
    if (fd >= 0)
        return judge_connection(callers, fd, waits, e);
    if (caller != NULL && role < caller->login_roles && role < callers->login_roles)
        return ERR_OK;
    const struct token *token = caller == NULL ? NULL : callers_find_token(callers, caller->token);
    if (token == NULL || token->is_revoked)
        return err_set(e, ERR_DENIED, "the request has no valid token");
    if (token->role < role ||
        (token->until_wall_s != 0 && now_wall_ms() / 1000 >= token->until_wall_s))
        return err_set(e, ERR_DENIED, "the token of %s does not allow it", token->name);
    return ERR_OK;
}
