/* Logging in and out. A login that is under way is a ticket in a cookie, from which its state,
 * nonce and PKCE verifier are derived. So any controller can finish it, also without a quorum. */
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/credentials.h"
#include "orchestrator/status/login/claims.h"
#include "orchestrator/status/login/oidc.h"
#include "orchestrator/sys/id_token.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { COOKIE_SIZE = TICKET_TEXT_SIZE + 128 };

struct pending_login {
    struct deferred later;
    struct ticket attempt; /* Its subject is the path to which the browser returns. */
};

/* A ticket of NULL deletes the cookie. With SameSite=Strict, the browser would not send it when it
 * returns from the provider or follows the link in a notification. */
static void write_cookie(const struct people *people, const struct ticket_key *key,
                         const struct ticket *ticket, char cookie[COOKIE_SIZE])
{
    char text[TICKET_TEXT_SIZE] = "";
    if (ticket != NULL)
        ticket_write(key, ticket, text);
    text_format(cookie, COOKIE_SIZE, "%s=%s; Max-Age=%lld; Path=/; HttpOnly; SameSite=Lax%s",
                key == &people->sessions ? people->session_cookie : people->attempt_cookie, text,
                ticket == NULL ? 0 : (long long)(key->lifetime_ms / 1000),
                people->is_secure ? "; Secure" : "");
}

static void delete_cookie(const struct context *c, const struct ticket_key *key)
{
    char cookie[COOKIE_SIZE];
    write_cookie(&c->routes->access.people, key, NULL, cookie);
    http_add_header(c->request, "Set-Cookie", cookie);
}

static void redirect(const struct deferred *to, const char *url, const struct ticket_key *key,
                     const struct ticket *ticket)
{
    char cookie[COOKIE_SIZE];
    write_cookie(&to->routes->access.people, key, ticket, cookie);
    const char *const headers[] = {"Location",      url,        "Set-Cookie", cookie,
                                   "Cache-Control", "no-store", NULL};
    reply_count(&to->routes->counts, to->handler, 303);
    http_answer(to->request,
                &(struct http_answer){.status = 303, .type = TYPE_TEXT, .headers = headers});
}

static void refuse(const struct deferred *to, uint32_t status, const char *reason)
{
    char text[ERR_TEXT_SIZE];
    text_format(text, sizeof(text), "the login has failed: %s", reason);
    access_note_failed_login(&to->routes->access, text);
    context_refuse(to->routes, to->request, to->handler, status, "login_failed", text);
}

/* ---------------------------------------------------------------- answers of the provider */

/* The provider has identified this person, so strangers cannot fill the log with these lines. */
static void refuse_person(const struct deferred *to, const struct person *person,
                          const json_t *claims)
{
    const char *claim = to->routes->access.people.settings->groups_claim;
    char text[512] = "the login has failed: ", names[384], groups[ERR_TEXT_SIZE];
    claims_explain_refusal(claims, claim, person->name, text + strlen(text),
                           sizeof(text) - strlen(text));
    claims_quote(claims, names, sizeof(names));
    claims_quote(claims_find(claims, claim), groups, sizeof(groups));
    log_warning("login", "%s; received claims: %s; groups: %s", text, names, groups);
    context_refuse(to->routes, to->request, to->handler, 403, "login_failed", text);
}

/* The session keeps the id of its attempt, so that a logout ends both. */
static void begin_session(const struct pending_login *login, const json_t *claims)
{
    const struct people *people = &login->later.routes->access.people;
    const char *sub = claim_text(claims, "sub"), *claim = people->settings->groups_claim;
    char name[NAME_SIZE], subject[TICKET_SUBJECT_SIZE], back[URL_BASE_SIZE + TICKET_SUBJECT_SIZE];
    claims_choose_name(claims, people->settings->name_claim, name, sizeof(name));
    struct person person =
        people_describe(people, name, claims_find(claims, claim), strcmp(claim, "email") == 0);
    if (!person.has_role) {
        refuse_person(&login->later, &person, claims);
        return;
    }
    struct ticket session = {.id = login->attempt.id, .number = person.role};
    text_copy(session.subject, sizeof(session.subject), person.name);
    text_sanitize(subject, sizeof(subject), sub, strcspn(sub, "\n"));
    log_info("login", "%s logged in with the role %s (subject %s)", person.name,
             token_role_name(person.role), subject);
    url_join(back, sizeof(back), http_base(login->later.request), login->attempt.subject);
    redirect(&login->later, back, &people->sessions, &session);
}

static void on_result(void *data, const struct oidc_result *result)
{
    struct pending_login *login = data;
    if (result->err != ERR_OK)
        refuse(&login->later, result->err == ERR_DENIED ? 403 : 503, result->text);
    else if (result->claims != NULL)
        begin_session(login, result->claims);
    else
        redirect(&login->later, result->text, &login->later.routes->access.people.attempts,
                 &login->attempt);
    free(login);
}

/* ---------------------------------------------------------------- requests of the browser */

static struct oidc_attempt derive_attempt(const struct routes *routes, const struct ticket *ticket)
{
    struct oidc_attempt attempt = {.state = ""};
    char text[TICKET_TEXT_SIZE], secret[TICKET_MAC_SIZE];
    ticket_write(&routes->access.people.attempts, ticket, text);
    ticket_derive(routes->access.people.attempts.secret, text, secret);
    ticket_derive(secret, "state", attempt.state);
    ticket_derive(secret, "nonce", attempt.nonce);
    ticket_derive(secret, "verifier", attempt.verifier);
    url_join(attempt.redirect_uri, sizeof(attempt.redirect_uri), routes->feed->page_url,
             route_path(HANDLER_CALLBACK));
    return attempt;
}

static void ask_provider(struct context *c, const struct ticket *ticket, const char *code)
{
    struct oidc_attempt attempt = derive_attempt(c->routes, ticket);
    struct pending_login *login = malloc(sizeof(*login));
    if (login == NULL) {
        context_error(c, 503, "out_of_memory", "out of memory");
        return;
    }
    *login = (struct pending_login){{c->routes, c->request, c->handler}, *ticket};
    oidc_start(c->routes->oidc, c->routes->access.people.settings, &attempt, code, on_result,
               login);
}

/* Returns false after it has answered. */
static bool can_log_in(struct context *c)
{
    if (c->routes->access.people.has_oidc)
        return access_takes_tickets(c->routes, c->request, c->handler);
    context_refuse(c->routes, c->request, c->handler, 404, "not_found",
                   "logins need login.oidc and a usable login.key_file: see logins.md in Ephor's "
                   "documentation");
    return false;
}

void get_login(struct context *c)
{
    struct ticket attempt = {.id = ticket_new_id(now_wall_ms()), .number = ticket_random()};
    if (!text_copy(attempt.subject, sizeof(attempt.subject),
                   url_local_path(http_query(c->request, "back"))))
        text_copy(attempt.subject, sizeof(attempt.subject), "/");
    if (http_query(c->request, "token") != NULL) {
        if (access_ask_for_token(c->routes, c->request, c->handler))
            reply_redirect(&c->routes->counts, c->handler, c->request, attempt.subject);
    } else if (can_log_in(c)) {
        ask_provider(c, &attempt, NULL);
    }
}

/* Returns why the request is not the end of a login that this browser began, or NULL. */
static const char *find_attempt(const struct context *c, struct ticket *ticket)
{
    const struct people *people = &c->routes->access.people;
    const char *state = http_query(c->request, "state"), *issuer = http_query(c->request, "iss");
    if (ticket_read(&people->attempts, http_cookie(c->request, people->attempt_cookie),
                    now_wall_ms(), ticket) != ERR_OK)
        return "this browser has not begun it at http.url within the last 10 minutes";
    struct oidc_attempt attempt = derive_attempt(c->routes, ticket);
    if (state == NULL || !ticket_secrets_match(state, attempt.state))
        return "this browser has begun another one";
    if (issuer != NULL && strcmp(issuer, people->settings->issuer) != 0) /* RFC 9207 */
        return "the answer comes from another issuer";
    return spent_tickets_have(&c->routes->feed->machine.spent_tickets, ticket->id)
               ? "its session has ended"
               : NULL;
}

void get_login_callback(struct context *c)
{
    const struct deferred to = {c->routes, c->request, c->handler};
    const char *code = http_query(c->request, "code"), *error = http_query(c->request, "error");
    char text[TEXT_SIZE] = "the provider sent no code";
    struct ticket attempt;
    if (!can_log_in(c))
        return;
    const char *flaw = find_attempt(c, &attempt);
    if (flaw != NULL) {
        refuse(&to, 403, flaw);
        return;
    }
    delete_cookie(c, &c->routes->access.people.attempts);
    if (error != NULL)
        text_format(text, sizeof(text), "the provider answered '%.*s'",
                    (int)strspn(error, "abcdefghijklmnopqrstuvwxyz_"), error);
    if (code == NULL)
        refuse(&to, 403, text);
    else
        ask_provider(c, &attempt, code);
}

/* The browser forgets the session even if the cluster cannot record its end. */
void post_logout(struct context *c)
{
    Ephor__Logout logout = EPHOR__LOGOUT__INIT;
    struct person person;
    if (!access_is_same_origin(c->routes, c->request, c->handler))
        return;
    delete_cookie(c, &c->routes->access.people.sessions);
    if (!credentials_find_person(c->routes, c->request, &person) || person.session == 0) {
        reply_redirect(&c->routes->counts, c->handler, c->request, "/");
        return;
    }
    logout.ticket = person.session;
    requests_start_fact(c->routes->requests, c->request, c->handler,
                        FACT_OF(LOGOUT, logout, &logout));
}
