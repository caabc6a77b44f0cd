/* Who may ask over the network, and what HTTPS is served with. */
#include "orchestrator/supervisor/secrets.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/pki/pki_file.h"
#include "orchestrator/sys/token.h"

#include <stdlib.h>
#include <string.h>

static void add_token(Ephor__HttpAccess *http, const struct token *from)
{
    Ephor__Token *to = calloc(1, sizeof(*to));
    PRE(to != NULL);
    ephor__token__init(to);
    to->name = strdup(from->name);
    to->role = from->role;
    to->until_wall_s = from->until_wall_s;
    to->hash.data = malloc(TOKEN_HASH_SIZE);
    to->hash.len = TOKEN_HASH_SIZE;
    PRE(to->name != NULL && to->hash.data != NULL);
    memcpy(to->hash.data, from->hash, TOKEN_HASH_SIZE);
    http->tokens[http->n_tokens++] = to;
}

/* A bad line is told, and costs nobody else the token. */
static void read_tokens(const char *path, Ephor__HttpAccess *http)
{
    size_t size;
    char *text = (char *)secrets_read_file(path, &size);
    int number = 1;
    http->tokens = calloc(TOKENS_MAX, sizeof(http->tokens[0]));
    PRE(http->tokens != NULL);
    for (const char *line = text; line != NULL && *line != '\0'; number++) {
        struct errbuf e = {.text = ""};
        struct token token;
        int err = token_read_line(line, &token, &e);
        if (err == ERR_OK && http->n_tokens == TOKENS_MAX)
            err = err_set(&e, ERR_LIMIT, "there are more than %d tokens", TOKENS_MAX);
        if (err == ERR_OK)
            add_token(http, &token);
        else if (err != ERR_NOT_FOUND)
            log_error("tokens", "%s:%d: %s; this line is left out", path, number, e.text);
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    free(text);
}

/* A secret that others can read or guess stays empty, which turns its feature off. */
static void read_login_secret(const char *path, size_t length_min, char **secret)
{
    ProtobufCBinaryData bytes;
    struct errbuf e;
    if (path[0] == '\0')
        return;
    if (pki_file_is_secret(path, &e) != ERR_OK) {
        log_error("login", "%s; this secret is not used", e.text);
        return;
    }
    bytes.data = secrets_read_file(path, &bytes.len);
    size_t length = bytes.len == 0 ? 0 : strcspn((char *)bytes.data, "\r\n");
    while (length > 0 && bytes.data[length - 1] <= ' ')
        length--;
    if (length >= length_min) {
        bytes.data[length] = '\0';
        message_set_text(secret, (char *)bytes.data);
    } else {
        log_error("login",
                  "%s:1: the secret has %zu characters, and needs at least %zu; it is not used",
                  path, length, length_min);
    }
    secrets_wipe(&bytes);
}

static Ephor__LoginSetup *read_login(const Ephor__LoginSetup *settings, bool serves)
{
    enum { RANDOM_MIN = 32 };
    Ephor__LoginSetup *login = message_copy(settings);
    if (serves) {
        read_login_secret(login->key_file, RANDOM_MIN, &login->key);
        read_login_secret(login->client_secret_file, 1, &login->client_secret);
        read_login_secret(login->proxy_secret_file, RANDOM_MIN, &login->proxy_secret);
    }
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

Ephor__HttpAccess *secrets_read_http(const struct conf_local *local, bool serves)
{
    Ephor__HttpAccess *http = calloc(1, sizeof(*http));
    PRE(http != NULL);
    ephor__http_access__init(http);
    http->read_needs_token = local->read_needs_token;
    http->insecure_tokens = local->takes_insecure_tokens;
    http->secure = local->tls_cert_path[0] != '\0';
    if (local->tokens_path[0] != '\0')
        read_tokens(local->tokens_path, http);
    http->names = calloc(CONF_HTTP_NAMES_MAX, sizeof(http->names[0]));
    PRE(http->names != NULL);
    for (uint32_t i = 0; i < local->http_name_count; i++)
        http->names[http->n_names++] = (char *)(uintptr_t)local->http_names[i];
    if (local->login != NULL)
        http->login = read_login(local->login, serves);
    if (http->secure && serves) {
        http->cert.data = secrets_read_file(local->tls_cert_path, &http->cert.len);
        http->key.data = secrets_read_file(local->tls_key_path, &http->key.len);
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
    free(http->names);
    free(http->cert.data);
    secrets_wipe(&http->key);
    free(http);
}
