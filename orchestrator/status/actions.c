/* Requests that change something are taken over the local socket from root, from who started ephord
 * and from the operators: the kernel says who is at the other end. Over the network a token says
 * it. The process that does it looks at the proof again (sys/callers.h). */
#include "orchestrator/status/actions.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/machine/hours.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/status/api/acknowledge.h"
#include "orchestrator/status/api/form.h"
#include "orchestrator/status/context.h"
#include "orchestrator/status/notify/notifier.h"
#include "orchestrator/status/public/announce.h"
#include "orchestrator/sys/now.h"

#include <jansson.h>
#include <pwd.h>
#include <stddef.h>
#include <stdlib.h>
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

enum field_type { TYPE_OF_TEXT, TYPE_OF_FLAG, TYPE_OF_NUMBER, TYPE_OF_NAMES };

#define MEMBER_TEXT const char *
#define MEMBER_FLAG bool
#define MEMBER_NUMBER int64_t
#define MEMBER_NAMES const json_t *

struct body { /* All strings belong to json. */
    json_t *json;
#define FIELD(type, key, size) MEMBER_##type key;
    REQUEST_FIELD_LIST(FIELD)
#undef FIELD
};

enum {
#define FIELD(type, key, size) FIELD_##key,
    REQUEST_FIELD_LIST(FIELD)
#undef FIELD
        FIELD_COUNT
};

#define HAS(key) (UINT64_C(1) << FIELD_##key)
_Static_assert(FIELD_COUNT <= 64, "each field has a bit");

static const struct field {
    const char *key;
    enum field_type type;
    size_t size_max; /* of a text or an array */
    size_t offset;   /* in struct body */
} fields[] = {
#define FIELD(type, key, size) {#key, TYPE_OF_##type, size, offsetof(struct body, key)},
    REQUEST_FIELD_LIST(FIELD)
#undef FIELD
};

/* A request whose sender and body have been checked. */
struct action {
    struct routes *routes;
    struct http_request *request;
    enum handler handler;
    int verb;
    char author[NAME_SIZE];
    struct body body;
    json_t *objects; /* of an acknowledgement or a downtime; NULL: there is only body.object */
};

/* A row of REQUEST_LIST. */
struct action_kind {
    enum token_role role;
    void (*start)(struct action *a);
    int verb;
    uint64_t required, optional;
};

static bool are_names(const json_t *array, size_t max)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        const char *name = json_string_value(json_array_get(array, i));
        if (name == NULL || !text_is_dotted_name(name))
            return false;
    }
    return json_array_size(array) > 0 && json_array_size(array) <= max;
}

static int take_field(const struct field *field, const json_t *value, struct body *body,
                      struct errbuf *e)
{
    void *to = (char *)body + field->offset;
    if (field->type == TYPE_OF_FLAG) {
        if (!json_is_boolean(value))
            return err_set(e, ERR_INVALID, "'%s' has to be true or false", field->key);
        *(bool *)to = json_is_true(value);
        return ERR_OK;
    }
    if (field->type == TYPE_OF_NUMBER) {
        if (!json_is_integer(value) || json_integer_value(value) < 1)
            return err_set(e, ERR_INVALID, "'%s' has to be a number from 1", field->key);
        *(int64_t *)to = json_integer_value(value);
        return ERR_OK;
    }
    if (field->type == TYPE_OF_NAMES) {
        if (!are_names(value, field->size_max))
            return err_set(e, ERR_INVALID, "'%s' has to be an array of 1 to %zu names", field->key,
                           field->size_max);
        *(const json_t **)to = value;
        return ERR_OK;
    }
    if (!json_is_string(value))
        return err_set(e, ERR_INVALID, "'%s' has to be a string", field->key);
    if (json_string_length(value) >= field->size_max)
        return err_set(e, ERR_INVALID, "'%s' is longer than %zu bytes", field->key,
                       field->size_max - 1);
    *(const char **)to = json_string_value(value);
    return ERR_OK;
}

/* Returns NULL if it is not among the allowed ones. */
static const struct field *find_field(const char *key, uint64_t allowed)
{
    for (int i = 0; i < FIELD_COUNT; i++)
        if ((allowed >> i & 1) != 0 && strcmp(fields[i].key, key) == 0)
            return &fields[i];
    return NULL;
}

static int read_body(json_t *json, const struct action_kind *kind, struct body *body,
                     struct errbuf *e)
{
    const char *key;
    json_t *value;
    *body = (struct body){.json = json, .kind = "voter", .on = true};
    if (!json_is_object(json))
        return err_set(e, ERR_INVALID, "the body has to be a JSON object");
    json_object_foreach(json, key, value)
    {
        const struct field *field = find_field(key, kind->required | kind->optional);
        int err = field == NULL ? err_set(e, ERR_INVALID, "'%.60s' is not known here", key)
                                : take_field(field, value, body, e);
        if (err != ERR_OK)
            return err;
    }
    for (int i = 0; i < FIELD_COUNT; i++) {
        void *member = (char *)body + fields[i].offset;
        if ((kind->required >> i & 1) != 0 && json_object_get(json, fields[i].key) == NULL)
            return err_set(e, ERR_INVALID, "'%s' is missing", fields[i].key);
        if (fields[i].type == TYPE_OF_TEXT && *(const char **)member == NULL)
            *(const char **)member = "";
    }
    return ERR_OK;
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

/* ---------------------------------------------------------------- the message for each */

static void refuse(const struct action *a, uint32_t status, const char *text)
{
    context_refuse(a->routes, a->request, a->handler, status,
                   status == 400 ? "bad_request" : "refused", text);
}

/* Messages have no const strings, although sending them changes nothing. */
static char *lend(const char *text)
{
    return (char *)(uintptr_t)text;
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

static bool is_observer(const struct body *body)
{
    return strcmp(body->kind, "observer") == 0;
}

static void start_cluster(struct action *a)
{
    const struct body *body = &a->body;
    Ephor__ClusterRequest m = EPHOR__CLUSTER_REQUEST__INIT;
    uint8_t fingerprint[32];
    m.verb = (Ephor__ClusterVerb)a->verb;
    m.name = lend(body->name);
    m.address = lend(body->gateway[0] != '\0' ? body->gateway : body->address);
    m.wanted = kind_of(body->kind);
    m.observer = is_observer(body);
    m.force = body->force;
    m.accept_loss = body->accept_loss;
    m.fences = body->fence;
    m.strict = body->strict;
    m.author = a->author;
    if (text_parse_hex(body->fingerprint, fingerprint, sizeof(fingerprint))) {
        m.fingerprint.data = fingerprint;
        m.fingerprint.len = sizeof(fingerprint);
    }
    requests_start_cluster(a->routes->requests, a->request, a->handler, &m);
}

/* No controller connects to an observer, so it needs no address. */
static void start_add(struct action *a)
{
    if (!is_observer(&a->body) && json_object_get(a->body.json, "address") == NULL)
        refuse(a, 400, "'address' is missing");
    else
        start_cluster(a);
}

/* Controllers of all versions compare `replaces` literally when they apply the entry, so the digest
 * of an earlier ephorctl must not reach the log. That comparison also catches a policy that this
 * process has not seen yet. */
static const char *translate_replaces(const struct action *a)
{
    const struct machine *machine = &a->routes->feed->machine;
    if (machine->core == NULL)
        return a->body.replaces;
    const ProtobufCBinaryData active = machine_written_policy(machine);
    enum policy_form form = access_policy_form(&a->routes->access, a->request);
    return policy_has_fetched_digest(&active, form, a->body.replaces) ? machine->policy_digest
                                                                      : a->body.replaces;
}

static void start_apply(struct action *a)
{
    Ephor__PolicyApply m = EPHOR__POLICY_APPLY__INIT;
    m.digest = lend(a->body.digest);
    m.replaces = lend(translate_replaces(a));
    m.author = a->author;
    m.trial = a->body.trial;
    m.force = a->body.force;
    m.overwrite = a->body.overwrite;
    requests_start_apply(a->routes->requests, a->request, a->handler, &m);
}

static void start_rollback(struct action *a)
{
    Ephor__PolicyRollback m = EPHOR__POLICY_ROLLBACK__INIT;
    m.number = (uint64_t)a->body.number;
    m.replaces = lend(translate_replaces(a));
    m.author = a->author;
    m.trial = a->body.trial;
    m.force = a->body.force;
    requests_start_rollback(a->routes->requests, a->request, a->handler, &m);
}

static void start_notify_test(struct action *a)
{
    notifier_try(a->routes->notifier, a->request, a->handler, a->body.receiver, a->author);
}

/* One printable line. */
static char *clean_reason(const struct body *body, char reason[TEXT_SIZE])
{
    text_sanitize(reason, TEXT_SIZE, body->reason, strlen(body->reason));
    reason[strcspn(reason, "\n")] = '\0';
    return reason;
}

/* Returns false after it has refused the request. */
static bool require_rules(const struct action *a, uint32_t rules)
{
    const struct core *core = a->routes->feed->machine.core;
    if (core == NULL || core->rules >= rules)
        return true;
    refuse(a, 409, "this is possible once all controllers have been upgraded");
    return false;
}

/* The message borrows from `zone`. Returns false after it has refused the request. */
static bool add_recurrence(const struct action *a, struct zone *zone, Ephor__SilenceRequest *m)
{
    char text[LINE_SIZE];
    m->zone = lend(a->body.zone[0] == '\0' ? "UTC" : a->body.zone);
    m->zone_rules = zone->rules;
    if (recurrence_rules(m->hours) == 0)
        text_format(text, sizeof(text),
                    "'%s' is not a time of the week: write \"sun 02:00-04:00\", \"sat,sun\", "
                    "\"22:00-06:00\", \"fri 18:00-mon 06:00\" or \"second tue\"",
                    a->body.hours);
    else if (!zone_load(zone, m->zone))
        text_format(text, sizeof(text),
                    "the time zone '%s' is unknown on this controller: use a name such as "
                    "Europe/Berlin, or install tzdata",
                    m->zone);
    else
        return require_rules(a, recurrence_rules(m->hours));
    refuse(a, 400, text);
    return false;
}

static void start_silence(struct action *a)
{
    enum { LATE_MS = 600000 }; /* it may have been asked for as "now", by another clock */
    const struct body *body = &a->body;
    Ephor__SilenceRequest m = EPHOR__SILENCE_REQUEST__INIT;
    char reason[TEXT_SIZE], text[ERR_TEXT_SIZE], begin[40];
    if (body->on && body->from_ms != 0 && body->from_ms < now_wall_ms() - LATE_MS) {
        text_format(text, sizeof(text),
                    "%s is in the past: omit the start for a downtime that begins now",
                    text_from_wall(begin, sizeof(begin), body->from_ms));
        refuse(a, 400, text);
        return;
    }
    struct zone zone = {.count = 0};
    char hours[HOURS_TEXT_SIZE];
    m.hours = lend(hours_normalize(body->hours, hours));
    if (body->hours[0] != '\0' && !add_recurrence(a, &zone, &m))
        return;
    m.kind = (Ephor__SilenceKind)a->verb;
    m.object = lend(body->object);
    char **more = (char **)calloc(json_array_size(a->objects) + 1, sizeof(*more));
    if (more == NULL) {
        refuse(a, 503, err_text(ERR_NOMEM));
        return;
    }
    for (size_t i = 1; i < json_array_size(a->objects); i++)
        more[m.n_more_objects++] = lend(json_string_value(json_array_get(a->objects, i)));
    m.more_objects = more;
    m.off = !body->on;
    m.author = a->author;
    m.reason = clean_reason(body, reason);
    m.from_wall_ms = body->from_ms;
    m.for_ms = body->for_ms;
    requests_start_silence(a->routes->requests, a->request, a->handler, &m);
    free((void *)more);
}

/* Clients from before the field "stopped" declare it with every failover, as the route has always
 * promised. The drill of an earlier ephorctl, which acts unattended, is known by its reason. The
 * promise does not cover members that could not be probed. */
static bool declares_stopped(const struct core *core, const struct body *body)
{
    int32_t i = core == NULL ? NONE : core_find_service(core, body->service);
    char text[LINE_SIZE];
    if (json_object_get(body->json, "stopped") != NULL)
        return body->stopped;
    i = i == NONE ? NONE : dependency_head(core, i);
    if (i != NONE &&
        (core_service(core, i)->active == NONE || core_rival_problem(core, i, text) != STATE_OK))
        return false;
    return strcmp(body->reason, "drill") != 0 && !text_starts_with(body->reason, "drill: ");
}

/* Earlier rules ignore the field, and take every request for the declaration. */
static bool would_skip_stop(const struct core *core, const char *name, char why[LINE_SIZE])
{
    int32_t service = core == NULL ? NONE : core_find_service(core, name);
    if (service == NONE || core->rules >= RULES_DECLARED_STOP)
        return false;
    const char *node = core_skippable_stop(core, dependency_head(core, service));
    if (node != NULL)
        text_format(why, LINE_SIZE,
                    "%s may still run on %s: stop it there, then run 'ephorctl switchover %s "
                    "--stopped'",
                    name, node, name);
    return node != NULL;
}

static void start_request(struct action *a)
{
    const struct body *body = &a->body;
    Ephor__Request m = EPHOR__REQUEST__INIT;
    char reason[TEXT_SIZE];
    m.verb = (Ephor__Verb)a->verb;
    m.service = lend(body->object[0] != '\0' ? body->object : body->service);
    m.node = lend(body->node);
    m.author = a->author;
    m.reason = clean_reason(body, reason);
    m.for_ms = body->for_ms;
    m.stopped = body->stopped;
    m.assumed = body->stopped && json_object_get(body->json, "stopped") == NULL;
    m.accept_loss = body->accept_loss;
    m.allow_outage = body->allow_outage;
    m.done = body->done && m.verb != EPHOR__VERB__IS_OFF;
    requests_start(a->routes->requests, a->request, a->handler, &m);
}

static void start_new_verb(struct action *a)
{
    if (require_rules(a, RULES_RESTART_RECHECK))
        start_request(a);
}

static void start_stop(struct action *a)
{
    if (require_rules(a, RULES_PLANNER))
        start_request(a);
}

static void start_cutover(struct action *a)
{
    if (require_rules(a, RULES_CUTOVER))
        start_request(a);
}

static void start_accept(struct action *a)
{
    Ephor__AcceptAbsence m = EPHOR__ACCEPT_ABSENCE__INIT;
    char *nodes[REQUEST_NAMES_MAX];
    for (; m.n_nodes < json_array_size(a->body.nodes); m.n_nodes++)
        nodes[m.n_nodes] = lend(json_string_value(json_array_get(a->body.nodes, m.n_nodes)));
    m.nodes = nodes;
    m.source = lend(a->body.source);
    m.author = a->author;
    if (require_rules(a, RULES_DISCOVERY))
        requests_start_fact(a->routes->requests, a->request, a->handler,
                            FACT_OF(ACCEPT_ABSENCE, accept_absence, &m));
}

static void start_failover(struct action *a)
{
    char why[LINE_SIZE];
    a->body.stopped = declares_stopped(a->routes->feed->machine.core, &a->body);
    if (!a->body.stopped && would_skip_stop(a->routes->feed->machine.core, a->body.service, why))
        refuse(a, 409, why);
    else
        start_request(a);
}

static void start_pause(struct action *a)
{
    if (a->body.object[0] != '\0')
        a->verb =
            a->verb == EPHOR__VERB__PAUSE ? EPHOR__VERB__PAUSE_OBJECT : EPHOR__VERB__RESUME_OBJECT;
    start_request(a);
}

static void start_maintenance(struct action *a)
{
    a->verb = a->body.on ? EPHOR__VERB__MAINTENANCE_ON : EPHOR__VERB__MAINTENANCE_OFF;
    start_request(a);
}

static void start_fence(struct action *a)
{
    a->verb = a->body.done ? EPHOR__VERB__IS_OFF : EPHOR__VERB__SWITCH_OFF;
    start_request(a);
}

/* ---------------------------------------------------------------- from a request to its message */

static const struct action_kind kinds[HANDLER_COUNT] = {
#define KIND(X, name, text, path, ...) [HANDLER_##name] = {__VA_ARGS__},
    REQUEST_LIST(KIND, _)
#undef KIND
};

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

bool actions_are_open_to(struct routes *routes, struct http_request *request, enum handler handler)
{
    char author[NAME_SIZE];
    return actions_find_author(routes, request, handler, TOKEN_OPERATE, author);
}

/* json is taken; NULL: see e. */
static void start(struct action *a, json_t *json, struct errbuf *e)
{
    const struct action_kind *kind = &kinds[a->handler];
    int err = json == NULL ? ERR_INVALID : ERR_OK;
    a->verb = kind->verb;
    if (kind->start == start_silence && json_is_object(json)) {
        err = acknowledge_expand(a->routes->feed, json, a->handler == HANDLER_ACKNOWLEDGE, e);
        a->objects = json_incref(json_object_get(json, "objects"));
        json_object_del(json, "objects");
    }
    if (err == ERR_OK && read_body(json, kind, &a->body, e) == ERR_OK)
        kind->start(a);
    else
        refuse(a, err == ERR_NOT_FOUND ? 409 : 400, e->text);
    json_decref(a->objects);
    json_decref(json);
}

void actions_start(struct routes *routes, struct http_request *request, enum handler handler)
{
    struct action a = {.routes = routes, .request = request, .handler = handler};
    struct errbuf e = {.text = ""};
    if (actions_find_author(routes, request, handler, kinds[handler].role, a.author))
        start(&a, actions_read_json(request, &e), &e);
}

void actions_start_form(struct routes *routes, struct http_request *request)
{
    struct action a = {.routes = routes, .request = request, .handler = HANDLER_FORM};
    struct errbuf e = {.text = ""};
    if (!actions_find_author(routes, request, a.handler, TOKEN_OPERATE, a.author))
        return;
    json_t *json = form_read(request, &a.handler, &e);
    if (json != NULL && a.handler == HANDLER_ANNOUNCE)
        announce_start(routes, request, a.author, json);
    else
        start(&a, json, &e);
}

void post_announce(struct context *c)
{
    struct errbuf e = {.text = ""};
    char author[NAME_SIZE];
    if (!actions_find_author(c->routes, c->request, c->handler, TOKEN_OPERATE, author))
        return;
    json_t *json = actions_read_json(c->request, &e);
    if (json == NULL)
        context_error(c, 400, "bad_request", e.text);
    else
        announce_start(c->routes, c->request, author, json);
}
