/* Who may ask over the network, and what HTTPS is served with. */
#include "orchestrator/supervisor/secrets.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/credentials.h"
#include "orchestrator/machine/access/revocations.h"
#include "orchestrator/machine/access/token_lists.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/supervisor/file_stamp.h"
#include "orchestrator/sys/ticket.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void add_token(Ephor__HttpAccess *http, const struct token *from, bool is_revoked)
{
    Ephor__Token *to = calloc(1, sizeof(*to));
    PRE(to != NULL);
    ephor__token__init(to);
    to->name = strdup(from->name);
    to->role = from->role;
    to->revoked = is_revoked;
    to->shared = from->is_shared;
    to->until_wall_s = from->until_wall_s;
    to->hash.data = malloc(TOKEN_HASH_SIZE);
    to->hash.len = TOKEN_HASH_SIZE;
    PRE(to->name != NULL && to->hash.data != NULL);
    memcpy(to->hash.data, from->hash, TOKEN_HASH_SIZE);
    http->tokens[http->n_tokens++] = to;
}

static void log_flaw(void *data, bool is_fatal, const char *text)
{
    (void)data;
    (void)is_fatal;
    log_error("tokens", "%s", text);
}

/* A list that cannot be read locks no one out: the status process also follows the log. */
static void add_tokens(const char *state_dir, const struct token *tokens, size_t count,
                       Ephor__HttpAccess *http)
{
    struct revocations revoked = {.keys = NULL};
    struct errbuf e;
    if (revocations_load(&revoked, state_dir, &e) != ERR_OK)
        log_error("tokens", "%s", e.text);
    uint64_t *marked = calloc(count + 1, sizeof(*marked));
    PRE(marked != NULL);
    for (size_t i = 0; i < count; i++) /* A mark here also counts for another controller's line. */
        marked[i] = tokens[i].is_revoked ? token_key(&tokens[i]) : 0;
    revocations_add(&revoked, marked, count);
    free(marked);
    for (size_t i = 0; i < count; i++)
        add_token(http, &tokens[i],
                  tokens[i].is_revoked || revocations_have(&revoked, token_key(&tokens[i])));
    revocations_close(&revoked);
}

/* The path is for ephorctl, which runs in another directory. */
static void describe_file(const char *path, Ephor__HttpAccess *http)
{
    char dir[PATH_MAX], whole[PATH_MAX];
    bool is_relative = path[0] != '/' && getcwd(dir, sizeof(dir)) != NULL;
    text_format(whole, sizeof(whole), "%s%s%s", is_relative ? dir : "", is_relative ? "/" : "",
                path);
    message_set_text(&http->tokens_path, whole);
    http->tokens_stamp = file_stamp_add(0, path);
}

/* Returns the number of tokens, which is at most TOKENS_MAX. */
static size_t read_shared(const char *state_dir, struct token *tokens)
{
    static const struct file_kind kind = {.size_max = TOKENS_MAX * TOKEN_LINE_SIZE,
                                          .flags =
                                              FILE_NO_LINK | FILE_OPTIONAL | FILE_MAY_BE_EMPTY};
    char path[PATH_MAX];
    struct buf text;
    struct errbuf e;
    size_t count = 0;
    text_format(path, sizeof(path), "%s/" SHARED_TOKENS_FILE, state_dir);
    if (file_read(path, &kind, &text, &e) != ERR_OK)
        log_error("tokens", "%s", e.text);
    for (const char *line = buf_string(&text); *line != '\0' && count < TOKENS_MAX;) {
        if (token_read_line(line, &tokens[count], &e) == ERR_OK)
            tokens[count++].is_shared = true;
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    file_close(&text);
    return count;
}

Ephor__HttpAccess *secrets_read_tokens(const struct conf_local *local, size_t *total)
{
    const char *path = local->tokens_path;
    Ephor__HttpAccess *http = calloc(1, sizeof(*http));
    struct token *tokens = malloc(sizeof(*tokens) * 3 * TOKENS_MAX); /* own, marked and shared */
    size_t count = 0;
    PRE(http != NULL && tokens != NULL);
    ephor__http_access__init(http);
    if (path[0] != '\0') {
        describe_file(path, http);
        char *text = secrets_read_text("http.tokens_file", &conf_file_tokens, path, total);
        count = conf_parse_tokens(path, text, tokens, log_flaw, NULL);
        secrets_wipe_text(text);
    }
    count += read_shared(local->state_dir, tokens + count);
    http->tokens = calloc(count + 1, sizeof(http->tokens[0]));
    PRE(http->tokens != NULL);
    add_tokens(local->state_dir, tokens, count, http);
    free(tokens);
    return http;
}

static void move_secret(char **field, char *secret)
{
    message_set_text(field, secret);
    secrets_wipe_text(secret);
}

static Ephor__LoginSetup *read_login(const Ephor__LoginSetup *settings, bool serves, size_t *total)
{
    Ephor__LoginSetup *login = message_copy(settings);
    if (!serves)
        return login;
    move_secret(&login->key,
                secrets_read_text("login.key_file", &conf_file_login_key, login->key_file, total));
    move_secret(&login->client_secret,
                secrets_read_text("login.oidc.secret_file", &conf_file_client_secret,
                                  login->client_secret_file, total));
    move_secret(&login->proxy_secret,
                secrets_read_text("login.proxy.secret_file", &conf_file_login_key,
                                  login->proxy_secret_file, total));
    return login;
}

static void free_login(Ephor__LoginSetup *login)
{
    if (login == NULL)
        return;
    explicit_bzero(login->key, strlen(login->key));
    explicit_bzero(login->client_secret, strlen(login->client_secret));
    explicit_bzero(login->proxy_secret, strlen(login->proxy_secret));
    ephor__login_setup__free_unpacked(login, NULL);
}

static uint64_t hash_text(uint64_t hash, const char *text)
{
    return XXH3_64bits_withSeed(text, strlen(text), hash);
}

/* Controllers compare these. Sessions also depend on the provider and on the order of the groups:
 * see status/login/people.c. */
static void add_fingerprints(const Ephor__LoginSetup *login, Ephor__HttpAccess *http)
{
    char mac[TICKET_MAC_SIZE];
    if (login->key_file[0] != '\0') {
        struct buf key;
        int err = file_read(login->key_file, &conf_file_login_key, &key, NULL);
        ticket_derive(err == ERR_OK ? buf_string(&key) : "", "fingerprint", mac);
        file_close(&key);
        http->login_key = hash_text(0, mac);
    }
    uint64_t provider =
        hash_text(hash_text(hash_text(0, login->issuer), login->client_id), login->groups_claim);
    for (size_t i = 0; i < login->n_groups; i++) {
        uint64_t place = login->issuer[0] == '\0' ? 0 : i * TOKEN_ROLES;
        http->login_roles +=
            hash_text(provider + place + login->groups[i]->role, login->groups[i]->name);
    }
}

Ephor__HttpAccess *secrets_read_http(const struct conf_local *local, bool serves, size_t *total)
{
    Ephor__HttpAccess *http = secrets_read_tokens(local, total);
    http->read_needs_token = local->read_needs_token;
    http->insecure_tokens = local->takes_insecure_tokens;
    http->secure = local->tls_cert_path[0] != '\0';
    http->names = calloc(CONF_HTTP_NAMES_MAX, sizeof(http->names[0]));
    PRE(http->names != NULL);
    for (uint32_t i = 0; i < local->http_name_count; i++)
        http->names[http->n_names++] = (char *)(uintptr_t)local->http_names[i];
    if (local->login != NULL)
        http->login = read_login(local->login, serves, total);
    if (local->login != NULL && !serves)
        add_fingerprints(local->login, http);
    if (http->secure && serves) {
        http->cert =
            secrets_read_bytes("http.tls_cert", &conf_file_pem, local->tls_cert_path, total);
        http->key = secrets_read_bytes("http.tls_key", &conf_file_pem, local->tls_key_path, total);
    }
    return http;
}

void secrets_free_http(Ephor__HttpAccess *http)
{
    if (http == NULL)
        return;
    for (size_t i = 0; i < http->n_tokens; i++) {
        free(http->tokens[i]->name);
        free(http->tokens[i]->hash.data);
        free(http->tokens[i]);
    }
    free_login(http->login);
    free(http->tokens);
    if (http->tokens_path[0] != '\0')
        free(http->tokens_path);
    free(http->names);
    secrets_wipe(&http->cert); /* One file may hold both. */
    secrets_wipe(&http->key);
    free(http);
}
