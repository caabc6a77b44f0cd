/* GET /api/v1/tokens: what this controller accepts, and what the others report of themselves. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/actions.h"
#include "orchestrator/status/api/api.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/view/setup_warnings.h"
#include "orchestrator/sys/now.h"

#include <string.h>

static size_t count_members(const struct feed *feed)
{
    return feed->state == NULL || feed->state->members == NULL ? 0
                                                               : feed->state->members->n_members;
}

static bool is_witness(const struct feed *feed)
{
    for (size_t i = 0; i < count_members(feed); i++)
        if (feed->state->members->members[i]->id == feed->controller)
            return feed->state->members->members[i]->kind == EPHOR__MEMBER_KIND__WITNESS;
    return false;
}

/* Returns why a revocation cannot reach the log now, or NULL. */
static const char *find_obstacle(const struct feed *feed, char text[ERR_TEXT_SIZE])
{
    if (!is_witness(feed) && !view_is_ready(feed, text))
        return text;
    if (!feed_is_fresh(feed))
        return "there is no leader";
    if (feed->machine.core != NULL && feed->machine.core->rules < RULES_REVOCATIONS)
        return "not all controllers have been upgraded";
    if (feed->machine.revocations.count < REVOCATIONS_MAX)
        return NULL;
    text_format(text, ERR_TEXT_SIZE, "the cluster has reached the limit of %d revoked tokens",
                REVOCATIONS_MAX);
    return text;
}

/* A witness has no log, and passes its revocations to the controllers that report the token. */
static const char *judge_state(const struct feed *feed, const struct token *token)
{
    if (revocations_have(&feed->machine.revocations, token_key(token)) ||
        (token->is_revoked && is_witness(feed) && feed_is_fresh(feed)))
        return "revoked";
    return token_state(token, now_wall_ms());
}

static void write_token(struct jsonw *w, const struct token *token, const char *state)
{
    struct token_texts texts = token_describe(token);
    jsonw_object(w, NULL);
    jsonw_text(w, "name", token->name);
    jsonw_text(w, "id", texts.id);
    jsonw_text(w, "key", texts.key);
    jsonw_text(w, "role", token_role_name(token->role));
    jsonw_text(w, "last_day", texts.last_day[0] == '\0' ? NULL : texts.last_day);
    jsonw_text(w, "state", state);
    jsonw_object_end(w);
}

static void write_controller(struct jsonw *w, const struct feed *feed,
                             const Ephor__ClusterMember *member)
{
    const Ephor__FeedState *state = feed->state;
    const Ephor__AccessReport *report = setup_find_access(state, member->id);
    bool is_connected = false;
    for (size_t i = 0; i < state->n_peers; i++)
        is_connected |= state->peers[i]->id == member->id && state->peers[i]->connected;
    jsonw_object(w, NULL);
    jsonw_text(w, "name", member->name);
    jsonw_bool(w, "connected", is_connected);
    jsonw_bool(w, "reported", report != NULL);
    jsonw_bool(w, "complete", report != NULL && !report->has_more);
    jsonw_array(w, "tokens");
    for (size_t i = 0; report != NULL && i < report->n_tokens; i++) {
        const Ephor__ReportedToken *row = report->tokens[i];
        struct token token = {.role = (enum token_role)row->role,
                              .until_wall_s = row->until_wall_s};
        text_copy(token.name, sizeof(token.name), row->name);
        token_set_key(&token, row->key);
        write_token(w, &token, judge_state(feed, &token));
    }
    jsonw_array_end(w);
    jsonw_object_end(w);
}

/* The list also has the tokens of controllers that are away or removed. */
static void write_shared(struct jsonw *w, const struct feed *feed, const char *name)
{
    const struct token_lists *all = &feed->machine.token_lists;
    jsonw_array(w, "shared");
    for (size_t i = 0; i < all->count; i++) {
        const Ephor__TokenList *list = all->lists[i];
        if (list->controller == feed->controller)
            continue;
        jsonw_object(w, NULL);
        jsonw_text(w, "name", list->name);
        jsonw_array(w, "tokens");
        for (size_t t = 0; t < list->n_tokens; t++) {
            const Ephor__Token *row = list->tokens[t];
            struct token token = {.role = row->role, .until_wall_s = row->until_wall_s};
            text_copy(token.name, sizeof(token.name), row->name);
            memcpy(token.hash, row->hash.data, TOKEN_HASH_SIZE);
            if (token_lists_share(all, i, row, feed->controller) &&
                (name == NULL || token_is_named(&token, name)))
                write_token(w, &token, judge_state(feed, &token));
        }
        jsonw_array_end(w);
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

void get_tokens(struct context *c)
{
    const struct feed *feed = c->routes->feed;
    const struct access *access = &c->routes->access;
    const char *name = http_query(c->request, "name");
    char text[ERR_TEXT_SIZE];
    if (!actions_find_author(c->routes, c->request, c->handler, TOKEN_ADMIN, text))
        return;
    requests_compare_tokens(c->routes->requests);
    buf_close(&c->body);
    buf_init(&c->body, API_BODY_LIMIT);
    struct jsonw w = jsonw_begin(&c->body);
    jsonw_text(&w, "file", access->tokens_path);
    text_format(text, sizeof(text), "%llx", (unsigned long long)access->tokens_stamp);
    jsonw_text(&w, "stamp", text);
    jsonw_text(&w, "url", feed->page_url);
    jsonw_text(&w, "obstacle", find_obstacle(feed, text));
    jsonw_array(&w, "tokens");
    for (uint32_t i = 0; i < access->callers.token_count; i++) {
        const struct token *token = &access->callers.tokens[i];
        if (!token->is_shared && (name == NULL || token_is_named(token, name)))
            write_token(&w, token, judge_state(feed, token));
    }
    jsonw_array_end(&w);
    if (feed->machine.core != NULL && feed->machine.core->rules >= RULES_SHARED_TOKENS)
        write_shared(&w, feed, name);
    jsonw_array(&w, "controllers");
    for (size_t i = 0; i < count_members(feed); i++)
        if (feed->state->members->members[i]->id != feed->controller)
            write_controller(&w, feed, feed->state->members->members[i]);
    jsonw_array_end(&w);
    jsonw_end(&w);
    context_send(c, 200, TYPE_JSON);
}
