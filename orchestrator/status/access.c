/* Tokens are random: no number of guesses finds one. What is limited is what wrong ones cost, in
 * the log and otherwise; a right one is taken whoever else guesses behind the same address. */
#include "orchestrator/status/access.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/credentials.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

struct refusal {
    uint32_t status;
    const char *code;
    char text[LINE_SIZE];
};

/* This cannot be a setting, because an earlier ephorctl would reject the file that contains it. */
static enum policy_form read_old_ephorctl(void)
{
    static const char *const versions[POLICY_FORM_COUNT] = {
        [POLICY_FORM_CURRENT] = "0.3.0", [POLICY_FORM_0_2] = "0.2.0", [POLICY_FORM_0_1] = "0.1.0"};
    const char *version = getenv("EPHOR_OLD_EPHORCTL");
    if (version == NULL || version[0] == '\0')
        return POLICY_FORM_CURRENT;
    for (int form = 0; form < POLICY_FORM_COUNT; form++)
        if (versions[form] != NULL && strcmp(version, versions[form]) == 0)
            return (enum policy_form)form;
    log_error("http", "EPHOR_OLD_EPHORCTL='%s' is ignored: set it to 0.1.0, 0.2.0 or 0.3.0",
              version);
    return POLICY_FORM_CURRENT;
}

static void note_file(struct access *access, const Ephor__HttpAccess *http)
{
    text_copy(access->tokens_path, sizeof(access->tokens_path),
              http == NULL ? "" : http->tokens_path);
    access->tokens_stamp = http == NULL ? 0 : http->tokens_stamp;
}

void access_take_tokens(struct access *access, const Ephor__HttpAccess *http)
{
    callers_take_tokens(&access->callers, http);
    note_file(access, http);
}

void access_take(struct access *access, const Ephor__Setup *setup)
{
    callers_take(&access->callers, setup);
    note_file(access, setup->http);
    hosts_take(&access->hosts, setup);
    people_configure(&access->people, setup);
    access->read_needs_token = setup->http != NULL && setup->http->read_needs_token;
    access->takes_insecure = setup->http != NULL && setup->http->insecure_tokens;
    access->old_ephorctl = read_old_ephorctl();
}

/* Up to 0.3.0, ephorctl does not name its version, and all releases send the same requests. */
enum policy_form access_policy_form(const struct access *access, const struct http_request *request)
{
    const char *agent = http_header(request, "User-Agent");
    return agent != NULL && strcmp(agent, "ephorctl") == 0 ? access->old_ephorctl
                                                           : POLICY_FORM_CURRENT;
}

void access_add_way(char author[NAME_SIZE], const char *way)
{
    char name[NAME_SIZE + 1 - sizeof(" via page")];
    text_copy(name, sizeof(name), author);
    text_format(author, NAME_SIZE, "%s via %s", name, way);
}

int access_prove(const struct routes *routes, const struct http_request *request,
                 struct proof *proof, Ephor__Message *m)
{
    const char *header = http_header(request, "Authorization");
    ephor__caller__init(&proof->caller);
    m->caller = &proof->caller;
    int fd = http_local_connection(request);
    if (fd < 0 && header != NULL && token_from_header(header, true, proof->token))
        proof->caller.token = proof->token;
    else if (fd < 0 && header != NULL && text_starts_with(header, "Bearer "))
        /* The secret of passive results may be longer than a token. */
        proof->caller.token = strchr(header, ' ') + 1;
    struct person person;
    if (credentials_find_person(routes, request, &person) && person.has_role)
        proof->caller.login_roles = person.role + 1;
    return fd;
}

/* ---------------------------------------------------------------- wrong ones */

/* The place of this address, or that of who guessed longest ago. */
static struct guesser *find_guesser(struct access *access, const char *address)
{
    struct guesser *oldest = access->guessers;
    for (uint32_t i = 0; i < GUESSERS_MAX; i++) {
        struct guesser *g = &access->guessers[i];
        if (strcmp(g->address, address) == 0)
            return g;
        if (g->since_ms < oldest->since_ms)
            oldest = g;
    }
    *oldest = (struct guesser){.count = 0};
    text_copy(oldest->address, sizeof(oldest->address), address);
    return oldest;
}

/* How often it guessed in the last minute; guesses: what is added to that. */
static uint32_t count_guesses(struct access *access, const struct http_request *request,
                              uint32_t guesses, const char *what)
{
    char address[HTTP_ADDRESS_SIZE];
    int64_t now_ms = now_mono_ms();
    http_address(request, address);
    struct guesser *g = find_guesser(access, address);
    if (g->count == 0 || now_ms - g->since_ms > GUESSES_MS) {
        g->count = 0;
        g->since_ms = now_ms;
        if (guesses > 0)
            log_warning("token", "%s showed %s", address, what);
    }
    g->count += guesses;
    return g->count;
}

static void count_guess(struct access *access, const struct http_request *request,
                        struct refusal *why)
{
    if (count_guesses(access, request, 1, "a token that is not in http.tokens_file") <= GUESSES_MAX)
        return;
    why->status = 429;
    why->code = "too_many_attempts";
    text_copy(why->text, sizeof(why->text),
              "too many wrong tokens from this address: try again in a minute");
}

/* Strangers can make logins fail, and must not fill the log. */
static bool may_warn(int64_t *last_ms)
{
    enum { PAUSE_MS = 5000 };
    if (now_mono_ms() - *last_ms < PAUSE_MS)
        return false;
    *last_ms = now_mono_ms();
    return true;
}

void access_note_failed_login(struct access *access, const char *text)
{
    if (may_warn(&access->login_warning_ms))
        log_warning("login", "%s", text);
}

/* Logs and returns why the headers of a proxy are not believed. A client with a token needs none.
 */
static const char *note_proxy_flaw(struct access *access, const struct http_request *request)
{
    const char *flaw = people_find_proxy_flaw(&access->people, request);
    char address[HTTP_ADDRESS_SIZE];
    if (flaw == NULL || credentials_find_token(access, request, true) != NULL)
        return NULL;
    http_address(request, address);
    if (may_warn(&access->proxy_warning_ms))
        log_warning("login", "%s: %s", address, flaw);
    return flaw;
}

static void note_proxy_groups(struct access *access, const struct http_request *request,
                              const char *refusal)
{
    const char *header = access->people.settings->groups_header;
    const char *groups = http_single_header(request, header);
    char text[ERR_TEXT_SIZE] = "no such header, or several";
    if (groups != NULL)
        text_sanitize_marked(text, sizeof(text), groups, strlen(groups));
    if (may_warn(&access->proxy_warning_ms))
        log_warning("login", "%s; received %s: %s", refusal, header, text);
}

/* ---------------------------------------------------------------- the token */

/* NULL: why is filled in. */
static const struct token *judge_token(struct routes *routes, const struct http_request *request,
                                       enum token_role role, bool takes_password,
                                       struct refusal *why)
{
    const char *header = http_header(request, "Authorization");
    struct access *access = &routes->access;
    if (!credentials_are_private(access, request)) {
        *why = (struct refusal){.status = 403, .code = "insecure"};
        text_copy(why->text, sizeof(why->text),
                  header == NULL
                      ? "this needs a token, which others could read on the way: use https "
                        "(http.tls_cert)"
                      : "this token was sent without encryption and is rejected: use https "
                        "(http.tls_cert), and replace the token, because others may have read it");
        return NULL;
    }
    *why = (struct refusal){.status = 401, .code = "no_token"};
    text_copy(why->text, sizeof(why->text),
              takes_password
                  ? "a token is needed: it is the password, of any user; 'ephorctl token new NAME' "
                    "makes one"
                  : "a token is needed: send the header 'Authorization: Bearer TOKEN'; 'ephorctl "
                    "token new NAME' makes one");
    if (header == NULL)
        return NULL;
    why->code = "wrong_token";
    text_copy(why->text, sizeof(why->text), "this token is not in http.tokens_file");
    const struct token *token = credentials_find_token(access, request, takes_password);
    if (token == NULL) {
        count_guess(access, request, why);
    } else if (token->is_revoked ||
               revocations_have(&routes->feed->machine.revocations, token_key(token))) {
        text_format(why->text, sizeof(why->text), "the token of %s was revoked", token->name);
        return NULL;
    } else if (token->until_wall_s != 0 && now_wall_ms() / 1000 >= token->until_wall_s) {
        text_format(why->text, sizeof(why->text),
                    "the token of %s has expired: create a new one with 'ephorctl token new'",
                    token->name);
        return NULL;
    } else if (token->role < role) {
        why->status = takes_password ? 401 : 403; /* a browser asks for another one */
        why->code = "not_allowed";
        text_format(why->text, sizeof(why->text),
                    "the token of %s has the role '%s', and this needs '%s'", token->name,
                    token_role_name(token->role), token_role_name(role));
        return NULL;
    }
    return token;
}

/* Does a person or a token with this role ask? Writes the name, or why not. */
static bool judge(struct routes *routes, const struct http_request *request, enum token_role role,
                  bool takes_password, char name[NAME_SIZE], struct refusal *why)
{
    struct person person;
    if (!credentials_find_person(routes, request, &person)) {
        const struct token *token = judge_token(routes, request, role, takes_password, why);
        text_copy(name, NAME_SIZE, token == NULL ? "" : token->name);
        const char *flaw = note_proxy_flaw(&routes->access, request);
        if (flaw != NULL && credentials_are_private(&routes->access, request))
            text_copy(why->text, sizeof(why->text), flaw);
        return token != NULL;
    }
    text_copy(name, NAME_SIZE, person.name);
    *why = (struct refusal){.status = 403, .code = "not_allowed"};
    text_format(why->text, sizeof(why->text), "%s has the role '%s', and this needs '%s'",
                person.name, person.has_role ? token_role_name(person.role) : "none",
                token_role_name(role));
    bool is_allowed = person.has_role && person.role >= role;
    if (!is_allowed && person.session == 0)
        note_proxy_groups(&routes->access, request, why->text);
    return is_allowed;
}

/* The browser's dialog for a password would hide the page that offers the login. */
static void refuse(struct routes *routes, struct http_request *request, enum handler handler,
                   const struct refusal *why, bool takes_password)
{
    bool offers_login =
        why->status == 401 && routes->access.people.has_oidc && handler != HANDLER_LOGIN &&
        http_header(request, "Authorization") == NULL &&
        (context_wants_html(request) || http_header(request, "Sec-Fetch-Site") != NULL);
    if (why->status == 401)
        http_add_header(request, "WWW-Authenticate",
                        takes_password && !offers_login ? "Basic realm=\"ephor\", charset=\"UTF-8\""
                                                        : "Bearer realm=\"ephor\"");
    context_refuse(routes, request, handler, why->status, why->code,
                   offers_login ? N_("log in to continue") : why->text);
}

bool access_ask_for_token(struct routes *routes, struct http_request *request, enum handler handler)
{
    struct refusal why;
    if (judge_token(routes, request, TOKEN_READ, true, &why) != NULL)
        return true;
    refuse(routes, request, handler, &why, true);
    return false;
}

bool access_takes_tickets(struct routes *routes, struct http_request *request, enum handler handler)
{
    const char *obstacle = people_find_obstacle(&routes->feed->machine);
    if (!credentials_are_private(&routes->access, request))
        context_refuse(routes, request, handler, 403, "insecure",
                       "others could read logins and links on the way: use https (http.tls_cert)");
    else if (obstacle != NULL)
        context_refuse(routes, request, handler, 503, "unavailable", obstacle);
    else
        return true;
    return false;
}

bool access_may_follow(void *data, const struct http_request *request)
{
    struct refusal why;
    char name[NAME_SIZE];
    return http_local_connection(request) >= 0 ||
           judge(data, request, TOKEN_READ, true, name, &why);
}

/* People choose it, so that it can be guessed: who has tried too often has to wait, also with the
 * right one. */
enum secret access_knows_passive_secret(struct access *access, const struct http_request *request)
{
    static const char scheme[] = "Bearer ";
    const char *given = http_header(request, "Authorization");
    if (access->callers.passive_secret[0] == '\0' || given == NULL ||
        !text_starts_with(given, scheme))
        return SECRET_NONE;
    if (!credentials_are_private(access, request))
        return SECRET_IN_THE_CLEAR;
    if (count_guesses(access, request, 0, "") >= GUESSES_MAX)
        return SECRET_TOO_OFTEN;
    if (callers_know_passive_secret(&access->callers, given + strlen(scheme)))
        return SECRET_RIGHT;
    return SECRET_WRONG;
}

/* ---------------------------------------------------------------- other people's pages */

/* Is it no page of somebody else that makes a browser ask this? Programs do not say where they come
 * from; for a form, to which a browser adds the password by itself, that is not enough. */
static bool is_of_here(const struct routes *routes, const struct http_request *request)
{
    const char *site = http_header(request, "Sec-Fetch-Site");
    const char *origin = http_header(request, "Origin");
    const char *host = http_header(request, "Host");
    if (site != NULL)
        return strcmp(site, "same-origin") == 0 || strcmp(site, "none") == 0;
    if (origin == NULL)
        return !context_is_form(request);
    if (url_has_origin(routes->feed->page_url, origin)) /* nginx replaces the Host. */
        return true;
    const char *name = strstr(origin, "://");
    return name != NULL && host != NULL && strcasecmp(name + strlen("://"), host) == 0;
}

bool access_is_same_origin(struct routes *routes, struct http_request *request,
                           enum handler handler)
{
    if (is_of_here(routes, request))
        return true;
    context_refuse(routes, request, handler, 403, "other_origin",
                   "this request comes from a page of another site, which is not allowed");
    return false;
}

bool access_is_given(struct routes *routes, struct http_request *request, enum handler handler,
                     enum token_role role, char author[NAME_SIZE])
{
    struct access *access = &routes->access;
    struct refusal why;
    bool is_form = context_is_form(request);
    char name[NAME_SIZE] = "";
    if (!access_is_same_origin(routes, request, handler))
        return false;
    if (access->callers.token_count == 0 && access->callers.login_roles == 0) {
        context_refuse(routes, request, handler, 403, "local_only",
                       "use ephorctl on this machine for this; over the network it needs a token, "
                       "and no tokens are configured (http.tokens_file)");
        return false;
    }
    if (!judge(routes, request, role, is_form, author == NULL ? name : author, &why)) {
        refuse(routes, request, handler, &why, is_form);
        return false;
    }
    if (author != NULL)
        access_add_way(author, is_form ? "page" : "api");
    return true;
}

/* A wrong secret may be a token, which access_is_given counts if it is unknown, or a header that an
 * operator's proxy passes on. Every other refusal also reveals that the guess was wrong. */
void access_note_wrong_secret(struct routes *routes, const struct http_request *request)
{
    struct access *access = &routes->access;
    struct person person;
    if (access->callers.token_count == 0 || !is_of_here(routes, request) ||
        (credentials_find_person(routes, request, &person) && person.role < TOKEN_OPERATE))
        count_guesses(access, request, 1, "a secret that is not that of http.passive_secret_file");
}

/* What says no more than that somebody is there, style and script of the page, and the routes that
 * check a ticket themselves. */
static bool is_for_all(enum handler handler)
{
    return handler == HANDLER_HEALTH || handler == HANDLER_READY || handler == HANDLER_LEADER ||
           handler == HANDLER_STYLE || handler == HANDLER_SCRIPT || handler == HANDLER_LOGIN ||
           handler == HANDLER_CALLBACK || handler == HANDLER_ACK_LINK;
}

bool access_may_read(struct routes *routes, struct http_request *request, enum handler handler)
{
    struct refusal why;
    uid_t uid;
    gid_t gid;
    pid_t pid;
    if (is_for_all(handler) || http_peer(request, &uid, &gid, &pid))
        return true;
    if (!routes->access.read_needs_token &&
        hosts_have(&routes->access.hosts, http_header(request, "Host"))) {
        note_proxy_flaw(&routes->access, request);
        return true;
    }
    if (!routes->access.read_needs_token) {
        context_refuse(routes, request, handler, 421, "wrong_host",
                       "this host name is not configured for this machine and could belong to a "
                       "foreign page: add it to http.names");
        return false;
    }
    char name[NAME_SIZE];
    if (judge(routes, request, TOKEN_READ, true, name, &why))
        return true;
    refuse(routes, request, handler, &why, true);
    return false;
}

bool access_may_preview(struct routes *routes, struct http_request *request, enum handler handler)
{
    struct refusal why;
    char name[NAME_SIZE];
    if (http_local_connection(request) >= 0 ||
        judge(routes, request, TOKEN_OPERATE, true, name, &why))
        return true;
    refuse(routes, request, handler, &why, true);
    return false;
}
