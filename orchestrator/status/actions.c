/* Requests that change something are taken over the local socket from root, from who started ephord
 * and from the operators: the kernel says who is at the other end. Over the network a token says
 * it. The process that does it looks at the proof again (sys/callers.h). */
#include "orchestrator/status/actions.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/status/api/acknowledge.h"
#include "orchestrator/status/api/form.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/notify/notifier.h"
#include "orchestrator/sys/now.h"

#include <jansson.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

/* ---------------------------------------------------------------- who */

static void write_author(const struct http_request *request, uid_t uid, char author[NAME_SIZE])
{
    const char *agent = http_header(request, "User-Agent");
    const struct passwd *user = getpwuid(uid);
    char name[32];
    if (user != NULL)
        text_copy(name, sizeof(name), user->pw_name);
    else
        text_format(name, sizeof(name), "uid %u", (unsigned)uid);
    text_format(author, NAME_SIZE, "%s%s", name,
                agent != NULL && text_starts_with(agent, "ephorctl") ? " via ephorctl" : "");
}

/* ---------------------------------------------------------------- what */

struct body { /* all strings belong to json */
    json_t *json;
    const char *service, *node, *reason;
    const char *object, *receiver;                   /* of attention */
    const char *name, *address, *fingerprint, *kind; /* of a controller */
    const char *digest, *replaces;                   /* of policies */
    int64_t number, for_ms, from_ms;
    bool on, trial, force, accepts_loss, is_stopped, allows_outage, fences;
};

struct field { /* with one of the three to be filled in */
    const char *name;
    bool is_required;
    size_t size_max; /* of text */
    const char **text;
    bool *flag;
    int64_t *number; /* from 1 */
};

enum { FIELDS_MAX = 6, ADDRESS_MAX = 128, FINGERPRINT_MAX = 65 };

static int take_field(const struct field *field, const json_t *value, struct errbuf *e)
{
    if (field->flag != NULL) {
        if (!json_is_boolean(value))
            return err_set(e, ERR_INVALID, "'%s' has to be true or false", field->name);
        *field->flag = json_is_true(value);
        return ERR_OK;
    }
    if (field->number != NULL) {
        if (!json_is_integer(value) || json_integer_value(value) < 1)
            return err_set(e, ERR_INVALID, "'%s' has to be a number from 1", field->name);
        *field->number = json_integer_value(value);
        return ERR_OK;
    }
    if (!json_is_string(value))
        return err_set(e, ERR_INVALID, "'%s' has to be a string", field->name);
    if (json_string_length(value) >= field->size_max)
        return err_set(e, ERR_INVALID, "'%s' is longer than %zu bytes", field->name,
                       field->size_max - 1);
    *field->text = json_string_value(value);
    return ERR_OK;
}

/* Every key must be one of the fields, every required field there. */
static int take_fields(const json_t *json, const struct field *fields, struct errbuf *e)
{
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)json, key, value)
    {
        const struct field *field = fields;
        while (field->name != NULL && strcmp(field->name, key) != 0)
            field++;
        if (field->name == NULL)
            return err_set(e, ERR_INVALID, "'%.60s' is not known here", key);
        int err = take_field(field, value, e);
        if (err != ERR_OK)
            return err;
    }
    for (const struct field *field = fields; field->name != NULL; field++)
        if (field->is_required && json_object_get(json, field->name) == NULL)
            return err_set(e, ERR_INVALID, "'%s' is missing", field->name);
    return ERR_OK;
}

static bool is_of_cluster(enum handler handler)
{
    return handler == HANDLER_CLUSTER_ADD || handler == HANDLER_CLUSTER_REMOVE ||
           handler == HANDLER_CLUSTER_PROMOTE || handler == HANDLER_CLUSTER_TRANSFER ||
           handler == HANDLER_CLUSTER_ENGINE || handler == HANDLER_CLUSTER_TAKEOVER ||
           handler == HANDLER_CLUSTER_TIE_BREAKER;
}

static bool is_of_policy(enum handler handler)
{
    return handler == HANDLER_CONFIG_APPLY || handler == HANDLER_CONFIG_ROLLBACK;
}

static bool is_of_attention(enum handler handler)
{
    return handler == HANDLER_ACKNOWLEDGE || handler == HANDLER_DOWNTIME;
}

#define TEXT_FIELD(n, required, size, to)                                \
    (struct field)                                                       \
    {                                                                    \
        .name = n, .is_required = required, .size_max = size, .text = to \
    }
#define FLAG_FIELD(n, required, to)                    \
    (struct field)                                     \
    {                                                  \
        .name = n, .is_required = required, .flag = to \
    }

static void choose_fields(enum handler handler, struct body *body, struct field fields[FIELDS_MAX])
{
    fields[0] = TEXT_FIELD("reason", false, TEXT_SIZE, &body->reason);
    if (handler == HANDLER_FAILOVER) {
        fields[1] = TEXT_FIELD("service", true, NAME_SIZE, &body->service);
        fields[2] = TEXT_FIELD("node", false, NAME_SIZE, &body->node);
        fields[3] = FLAG_FIELD("accept_loss", false, &body->accepts_loss);
        fields[4] = FLAG_FIELD("stopped", false, &body->is_stopped);
    } else if (handler == HANDLER_MAINTENANCE) {
        fields[1] = TEXT_FIELD("node", true, NAME_SIZE, &body->node);
        fields[2] = FLAG_FIELD("on", true, &body->on);
        fields[3] = (struct field){.name = "for_ms", .number = &body->for_ms};
        fields[4] = FLAG_FIELD("allow_outage", false, &body->allows_outage);
    } else if (handler == HANDLER_FENCE) {
        fields[1] = TEXT_FIELD("node", true, NAME_SIZE, &body->node);
        fields[2] = FLAG_FIELD("done", true, &body->on);
    } else if (handler == HANDLER_PAUSE || handler == HANDLER_RESUME) {
        fields[1] = TEXT_FIELD("object", false, ID_SIZE, &body->service);
        if (handler == HANDLER_PAUSE)
            fields[2] = (struct field){.name = "for_ms", .number = &body->for_ms};
        else
            fields[2] = FLAG_FIELD("accept_loss", false, &body->accepts_loss);
    } else if (is_of_attention(handler)) {
        fields[1] = TEXT_FIELD("object", true, ID_SIZE, &body->object);
        fields[2] = FLAG_FIELD("on", false, &body->on);
        fields[3] = (struct field){.name = "for_ms", .number = &body->for_ms};
        fields[4] = (struct field){.name = "from_ms", .number = &body->from_ms};
    } else if (handler == HANDLER_NOTIFY_TEST) {
        fields[0] = TEXT_FIELD("receiver", true, NAME_SIZE, &body->receiver);
    } else if (handler == HANDLER_CLUSTER_TIE_BREAKER) {
        fields[1] = TEXT_FIELD("gateway", false, ADDRESS_MAX, &body->address);
        fields[2] = FLAG_FIELD("fence", false, &body->fences);
    } else if (is_of_cluster(handler) && handler != HANDLER_CLUSTER_TAKEOVER) {
        bool is_required = handler != HANDLER_CLUSTER_TRANSFER;
        fields[1] = TEXT_FIELD("name", is_required, NAME_SIZE, &body->name);
    } else if (is_of_policy(handler)) {
        fields[0] = TEXT_FIELD("replaces", true, DIGEST_SIZE, &body->replaces);
        fields[1] = FLAG_FIELD("trial", false, &body->trial);
        fields[2] = TEXT_FIELD("digest", true, DIGEST_SIZE, &body->digest);
        fields[3] = FLAG_FIELD("force", false, &body->force);
    }
    if (handler == HANDLER_CONFIG_ROLLBACK)
        fields[2] = (struct field){.name = "number", .number = &body->number};
    if (handler == HANDLER_CLUSTER_ADD) {
        fields[2] = TEXT_FIELD("address", false, ADDRESS_MAX, &body->address);
        fields[3] = TEXT_FIELD("fingerprint", true, FINGERPRINT_MAX, &body->fingerprint);
        fields[4] = TEXT_FIELD("kind", false, 16, &body->kind);
    }
}

/* They are no members: they have no address, and no kind that the log knows. */
static bool is_observer(const struct body *body)
{
    return strcmp(body->kind, "observer") == 0;
}

json_t *actions_read_json(const struct http_request *request, struct errbuf *e)
{
    json_error_t error;
    size_t size;
    const char *bytes = http_body(request, &size);
    json_t *json =
        size == 0 ? json_object() : json_loadb(bytes, size, JSON_REJECT_DUPLICATES, &error);
    if (json == NULL)
        err_set(e, ERR_INVALID, "the body is not JSON: %s (line %d)", error.text, error.line);
    return json;
}

/* json is taken. */
static int read_body(json_t *json, enum handler handler, struct body *body, struct errbuf *e)
{
    struct field fields[FIELDS_MAX] = {{.name = NULL}};
    *body = (struct body){.json = json,
                          .service = "",
                          .node = "",
                          .reason = "",
                          .object = "",
                          .receiver = "",
                          .name = "",
                          .address = "",
                          .fingerprint = "",
                          .kind = "voter",
                          .digest = "",
                          .replaces = "",
                          .on = true};
    choose_fields(handler, body, fields);
    if (!json_is_object(json))
        return err_set(e, ERR_INVALID, "the body has to be a JSON object");
    int err = take_fields(body->json, fields, e);
    bool needs_address = handler == HANDLER_CLUSTER_ADD && !is_observer(body);
    if (err == ERR_OK && needs_address && json_object_get(body->json, "address") == NULL)
        return err_set(e, ERR_INVALID, "'address' is missing");
    return err;
}

static Ephor__Verb verb_of(enum handler handler, const struct body *body)
{
    bool on = body->on, has_object = body->service[0] != '\0';
    if (handler == HANDLER_FAILOVER)
        return EPHOR__VERB__FAILOVER;
    if (handler == HANDLER_PAUSE)
        return has_object ? EPHOR__VERB__PAUSE_OBJECT : EPHOR__VERB__PAUSE;
    if (handler == HANDLER_RESUME)
        return has_object ? EPHOR__VERB__RESUME_OBJECT : EPHOR__VERB__RESUME;
    if (handler == HANDLER_FENCE)
        return on ? EPHOR__VERB__IS_OFF : EPHOR__VERB__SWITCH_OFF;
    return on ? EPHOR__VERB__MAINTENANCE_ON : EPHOR__VERB__MAINTENANCE_OFF;
}

static Ephor__ClusterVerb cluster_verb_of(enum handler handler)
{
    if (handler == HANDLER_CLUSTER_ADD)
        return EPHOR__CLUSTER_VERB__CLUSTER_ADD;
    if (handler == HANDLER_CLUSTER_ENGINE)
        return EPHOR__CLUSTER_VERB__CLUSTER_ENGINE;
    if (handler == HANDLER_CLUSTER_TAKEOVER)
        return EPHOR__CLUSTER_VERB__CLUSTER_TAKE_OVER;
    if (handler == HANDLER_CLUSTER_TIE_BREAKER)
        return EPHOR__CLUSTER_VERB__CLUSTER_TIE_BREAKER;
    if (handler == HANDLER_CLUSTER_REMOVE)
        return EPHOR__CLUSTER_VERB__CLUSTER_REMOVE;
    return handler == HANDLER_CLUSTER_PROMOTE ? EPHOR__CLUSTER_VERB__CLUSTER_PROMOTE
                                              : EPHOR__CLUSTER_VERB__CLUSTER_TRANSFER;
}

static Ephor__MemberKind kind_of(const char *text)
{
    if (strcmp(text, "voter") == 0)
        return EPHOR__MEMBER_KIND__VOTER;
    if (strcmp(text, "learner") == 0)
        return EPHOR__MEMBER_KIND__LEARNER;
    return strcmp(text, "witness") == 0 ? EPHOR__MEMBER_KIND__WITNESS
                                        : EPHOR__MEMBER_KIND__NO_MEMBER; /* refused by the quorum */
}

static void start_cluster(struct routes *routes, struct http_request *request, enum handler handler,
                          const struct body *body, char *author)
{
    Ephor__ClusterRequest m = EPHOR__CLUSTER_REQUEST__INIT;
    uint8_t fingerprint[32];
    m.verb = cluster_verb_of(handler);
    m.name = (char *)(uintptr_t)body->name;
    m.address = (char *)(uintptr_t)body->address;
    m.wanted = kind_of(body->kind);
    m.observer = handler == HANDLER_CLUSTER_ADD && is_observer(body);
    m.fences = body->fences;
    m.author = author;
    if (text_parse_hex(body->fingerprint, fingerprint, sizeof(fingerprint))) {
        m.fingerprint.data = fingerprint;
        m.fingerprint.len = sizeof(fingerprint);
    }
    requests_start_cluster(routes->requests, request, handler, &m);
}

static void start_policy(struct routes *routes, struct http_request *request, enum handler handler,
                         const struct body *body, char *author)
{
    Ephor__PolicyApply apply = EPHOR__POLICY_APPLY__INIT;
    Ephor__PolicyRollback rollback = EPHOR__POLICY_ROLLBACK__INIT;
    if (handler == HANDLER_CONFIG_APPLY) {
        apply.digest = (char *)(uintptr_t)body->digest;
        apply.replaces = (char *)(uintptr_t)body->replaces;
        apply.author = author;
        apply.trial = body->trial;
        apply.force = body->force;
        requests_start_apply(routes->requests, request, handler, &apply);
    } else {
        rollback.number = (uint64_t)body->number;
        rollback.replaces = (char *)(uintptr_t)body->replaces;
        rollback.author = author;
        rollback.trial = body->trial;
        rollback.force = body->force;
        requests_start_rollback(routes->requests, request, handler, &rollback);
    }
}

/* One printable line. */
static const char *clean_reason(const struct body *body, char reason[TEXT_SIZE])
{
    text_sanitize(reason, TEXT_SIZE, body->reason, strlen(body->reason));
    reason[strcspn(reason, "\n")] = '\0';
    return reason;
}

static void start_attention(struct routes *routes, struct http_request *request,
                            enum handler handler, const struct body *body, const json_t *objects,
                            char *author)
{
    enum { LATE_MS = 600000 }; /* it may have been asked for as "now", by another clock */
    Ephor__Attention m = EPHOR__ATTENTION__INIT;
    char reason[TEXT_SIZE], text[ERR_TEXT_SIZE], begin[40];
    if (body->on && body->from_ms != 0 && body->from_ms < now_wall_ms() - LATE_MS) {
        text_format(text, sizeof(text),
                    "%s is in the past: omit the start for a downtime that begins now",
                    text_from_wall(begin, sizeof(begin), body->from_ms));
        context_refuse(routes, request, handler, 400, "bad_request", text);
        return;
    }
    m.kind = handler == HANDLER_DOWNTIME ? EPHOR__SILENCE_KIND__DOWNTIME
                                         : EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT;
    m.object = (char *)(uintptr_t)body->object;
    char *more[SILENCES_MAX];
    for (size_t i = 1; i < json_array_size(objects); i++)
        more[m.n_more_objects++] = (char *)(uintptr_t)json_string_value(json_array_get(objects, i));
    m.more_objects = more;
    m.off = !body->on;
    m.author = author;
    m.reason = (char *)(uintptr_t)clean_reason(body, reason);
    m.from_wall_ms = body->from_ms;
    m.for_ms = body->for_ms;
    requests_start_attention(routes->requests, request, handler, &m);
}

/* Clients from before the field "stopped" declare it with every failover, as the route has always
 * promised. The drill of an earlier ephorctl, which acts unattended, is known by its reason. */
static bool declares_stopped(const struct body *body)
{
    if (json_object_get(body->json, "stopped") != NULL)
        return body->is_stopped;
    return strcmp(body->reason, "drill") != 0 && !text_starts_with(body->reason, "drill: ");
}

/* Earlier rules ignore the field, and take every request for the declaration. */
static bool would_skip_stop(const struct core *core, const char *name, char why[LINE_SIZE])
{
    int32_t service = core == NULL ? NONE : core_find_service(core, name);
    if (service == NONE || core->rules >= RULES_DECLARED_STOP)
        return false;
    const char *node = decide_skippable_stop(core, dependency_head(core, service));
    if (node != NULL)
        text_format(why, LINE_SIZE,
                    "%s may still run on %s: stop it there, then run 'ephorctl failover %s "
                    "--stopped'",
                    name, node, name);
    return node != NULL;
}

static void start_request(struct routes *routes, struct http_request *request, enum handler handler,
                          const struct body *body, char *author)
{
    Ephor__Request m = EPHOR__REQUEST__INIT;
    char reason[TEXT_SIZE], why[LINE_SIZE];
    m.stopped = handler == HANDLER_FAILOVER && declares_stopped(body);
    if (handler == HANDLER_FAILOVER && !m.stopped &&
        would_skip_stop(routes->feed->machine.core, body->service, why)) {
        context_refuse(routes, request, handler, 409, "refused", why);
        return;
    }
    m.verb = verb_of(handler, body);
    m.service = (char *)(uintptr_t)body->service;
    m.node = (char *)(uintptr_t)body->node;
    m.author = author;
    m.reason = (char *)(uintptr_t)clean_reason(body, reason);
    m.for_ms = body->for_ms;
    m.accept_loss = body->accepts_loss;
    m.allow_outage = body->allows_outage;
    requests_start(routes->requests, request, handler, &m);
}

bool actions_find_author(struct routes *routes, struct http_request *request, enum handler handler,
                         enum token_role role, char author[NAME_SIZE])
{
    char text[ERR_TEXT_SIZE];
    uid_t uid;
    gid_t gid;
    pid_t pid;
    if (!http_peer(request, &uid, &gid, &pid))
        return access_is_given(routes, request, handler, role, author);
    if (callers_have_user(&routes->access.callers, uid, gid, http_local_connection(request))) {
        write_author(request, uid, author);
        return true;
    }
    text_format(text, sizeof(text),
                "user id %u is not an operator; see local.operators in the configuration",
                (unsigned)uid);
    context_refuse(routes, request, handler, 403, "not_an_operator", text);
    return false;
}

static bool find_author(struct routes *routes, struct http_request *request, enum handler handler,
                        char author[NAME_SIZE])
{
    bool needs_admin = is_of_cluster(handler) || is_of_policy(handler);
    return actions_find_author(routes, request, handler, needs_admin ? TOKEN_ADMIN : TOKEN_OPERATE,
                               author);
}

bool actions_are_open_to(struct routes *routes, struct http_request *request, enum handler handler)
{
    char author[NAME_SIZE];
    return find_author(routes, request, handler, author);
}

/* json is taken; NULL: see e. */
static void start(struct routes *routes, struct http_request *request, enum handler handler,
                  json_t *json, struct errbuf *e, char author[NAME_SIZE])
{
    struct body body = {.json = NULL};
    json_t *objects = NULL;
    int err = json == NULL ? ERR_INVALID : ERR_OK;
    if (is_of_attention(handler) && json_is_object(json)) {
        err = acknowledge_expand(routes->feed, json, handler == HANDLER_ACKNOWLEDGE, e);
        objects = json_incref(json_object_get(json, "objects"));
        json_object_del(json, "objects");
    }
    if (err == ERR_NOT_FOUND)
        context_refuse(routes, request, handler, 409, "refused", e->text);
    else if (err != ERR_OK || read_body(json, handler, &body, e) != ERR_OK)
        context_refuse(routes, request, handler, 400, "bad_request", e->text);
    else if (is_of_cluster(handler))
        start_cluster(routes, request, handler, &body, author);
    else if (is_of_policy(handler))
        start_policy(routes, request, handler, &body, author);
    else if (is_of_attention(handler))
        start_attention(routes, request, handler, &body, objects, author);
    else if (handler == HANDLER_NOTIFY_TEST)
        notifier_try(routes->notifier, request, handler, body.receiver, author);
    else
        start_request(routes, request, handler, &body, author);
    json_decref(objects);
    json_decref(json);
}

void actions_start(struct routes *routes, struct http_request *request, enum handler handler)
{
    struct errbuf e = {.text = ""};
    char author[NAME_SIZE];
    if (find_author(routes, request, handler, author))
        start(routes, request, handler, actions_read_json(request, &e), &e, author);
}

void actions_start_form(struct routes *routes, struct http_request *request)
{
    struct errbuf e = {.text = ""};
    char author[NAME_SIZE];
    enum handler handler = HANDLER_FORM;
    if (!find_author(routes, request, handler, author))
        return;
    json_t *json = form_read(request, &handler, &e);
    start(routes, request, handler, json, &e, author);
}
