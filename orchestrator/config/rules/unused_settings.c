/* Settings that a type of check accepts, but ignores always or in some combinations. They get a
 * warning instead of a meaning, because a condition that was never tested may be wrong, and would
 * move a healthy service after an upgrade. */
#include "orchestrator/config/groups/overrides.h"
#include "orchestrator/config/rules/rules.h"

#include "checks/kinds.h"
#include "orchestrator/base/text.h"

#include <string.h>

/* ---------------------------------------------------------------- conditions */

static bool is_empty(const struct conf_row *row, const struct conf_value *value)
{
    if (value->kind == CONF_STRING && row->type != CONF_TYPE_DURATION)
        return value->text[0] == '\0';
    return value->number == 0 && value->count == 0;
}

static bool has(const struct conf_scope *scope, const char *name)
{
    const struct conf_value *value = conf_setting(scope, name);
    return value != NULL &&
           !is_empty(conf_row_find(&scope->doc->index, scope->prefix, name), value);
}

static bool has_text(const struct conf_value *value, bool (*matches)(const char *text))
{
    if (value->kind == CONF_STRING)
        return matches(value->text);
    for (const struct conf_value *part = NULL; (part = conf_value_next(value, part)) != NULL;)
        if (has_text(part, matches))
            return true;
    return false;
}

static bool inserts_arg(const char *text)
{
    return strstr(text, "$ARG") != NULL;
}

/* A macro or a placeholder at the beginning may be a whole header. */
static bool lacks_colon(const char *header)
{
    return strpbrk(header, ":;") == NULL && strchr("${", header[0]) == NULL;
}

static bool omits_args(const struct conf_scope *check)
{
    return !has_text(check->own, inserts_arg);
}

static bool has_malformed_header(const struct conf_scope *check)
{
    return has_text(conf_setting(check, "headers"), lacks_colon);
}

static bool is_plain_request(const struct conf_scope *request, const struct conf_value *args)
{
    const char *url = conf_setting_text(request, "url");
    bool has_plain_arg = conf_count(args) > 0 && strcmp(args->first->text, "http") == 0;
    return !has(request, "redirects") && (text_starts_with(url, "http://") ||
                                          (has_plain_arg && text_starts_with(url, "$ARG1$://")));
}

static bool is_https(const char *text)
{
    return text_starts_with(text, "https://");
}

static bool is_plain_http(const struct conf_scope *check)
{
    const struct conf_value *logout = conf_setting(check, "logout");
    const struct conf_value *args = conf_setting(check, "args");
    CONF_EACH_GROUP(step, conf_setting(check, "steps"))
    {
        const struct conf_scope request = conf_scope_of(check->doc, "checks.*.steps[]", step);
        if (!is_plain_request(&request, args))
            return false;
    }
    return is_plain_request(check, args) && (logout == NULL || !has_text(logout, is_https));
}

/* A module may use TLS without being asked to. */
static bool is_plain_talk(const struct conf_scope *check)
{
    const struct ephor_kind *kind = kinds_find(conf_setting_text(check, "type"));
    return kind != NULL && kind->way != EPHOR_TLS && conf_setting_is(check, "tls", "no");
}

/* Over HTTP, tls_name is also the name of the virtual host. */
static bool sends_no_name(const struct conf_scope *check)
{
    const struct ephor_kind *kind = kinds_find(conf_setting_text(check, "type"));
    return is_plain_talk(check) && kind->way != EPHOR_HTTP && !kind->is_http2;
}

static bool is_critical_first(const struct conf_scope *check)
{
    return has(check, "tls_warning_days") && conf_setting_number(check, "tls_warning_days") <=
                                                 conf_setting_number(check, "tls_critical_days");
}

static bool times_out_first(const struct conf_scope *check)
{
    return conf_setting_u32(check, "slow") >= conf_check_timeout_ms(check);
}

static bool is_head(const struct conf_scope *request)
{
    return conf_setting_is(request, "method", "HEAD");
}

static bool has_role(const struct conf_scope *check)
{
    return has(check, "role");
}

/* With failover, a service may follow an elected primary, and the ranges judge its secondaries. */
static bool wants_only_primary(const struct conf_scope *check)
{
    return !has(check, "failover") &&
           (conf_setting_is(check, "role", "master") || conf_setting_is(check, "role", "primary"));
}

static bool computes_value(const struct conf_scope *check)
{
    return has(check, "rate") || has(check, "scale") || has(check, "total_oid");
}

static bool sends_one_ping(const struct conf_scope *check)
{
    return conf_setting_number(check, "packets") == 1;
}

static bool outpaces_compared(const struct conf_scope *check)
{
    const struct conf_scope of = conf_scope_of(
        check->doc, "checks.*",
        conf_value_child(conf_doc_map(check->doc, "checks"), conf_setting_text(check, "of")));
    return conf_setting_number(check, "interval") < conf_setting_number(&of, "interval");
}

/* The clock, units, arrays and mounts only have a state. */
static bool has_no_figure(const struct conf_scope *item)
{
    const char *match = conf_setting_text(item, "match"), *aspect = strrchr(match, ' ');
    if (aspect != NULL)
        return strcmp(aspect, " mount") == 0;
    return strpbrk(match, "/*?[") == NULL &&
           (strchr(match, '.') != NULL || text_starts_with(match, "md") ||
            text_has_word("clock systemd", match));
}

/* ---------------------------------------------------------------- rules */

#define RANGES "warning critical"
#define EXPIRY "tls_warning_days tls_critical_days"
#define TRUST "tls_verify tls_ca " EXPIRY

enum { NEEDS_MAX = 3 };

/* The first rule that matches explains why a setting has no effect. */
static const struct rule {
    const char *types; /* of checks, or names of their lists; NULL: all */
    const char *settings;
    const char *without[NEEDS_MAX];               /* It matches only if all of these are empty, */
    bool (*when)(const struct conf_scope *scope); /* and if this is NULL or returns true. */
    const char *why;
} rules[] = {
    {"http", "expect", {"json"}, .why = "without json; to search the page, rename it to body"},
    {"http",
     RANGES,
     {"json"},
     .why = "without json; to limit the response time, use slow and timeout"},
    {"http", "headers", .when = has_malformed_header,
     .why = "where the colon is missing; write \"Name: value\""},
    {"http", "send", .when = is_head, .why = "with method = \"HEAD\"; use \"POST\""},
    {"http", "body json", .when = is_head,
     .why = "but to fail the check, because HEAD transfers no body; use method = \"GET\""},
    {"http", TRUST " tls_cert tls_key http2", .when = is_plain_http,
     .why = "without TLS; use a URL with https://, or set redirects to reach one"},
    {NULL, "args", .when = omits_args, .why = "without a macro; insert it with $ARG1$"},
    {"plugin", "new_privileges raw_sockets", .when = conf_check_is_remote_check,
     .why = "with via = \"ssh\", where the node decides about privileges; remove it"},

    {"dns ntp snmp", TRUST " tls_name", .why = "because this type has no TLS; remove it"},
    {"prometheus", EXPIRY, .why = "in this type; check the certificate with type = \"http\""},
    {NULL, TRUST, .when = is_plain_talk, .why = "without TLS; set tls as well"},
    {NULL, "tls_name", .when = sends_no_name, .why = "without TLS; set tls as well"},
    {NULL, "tls_ca", {"tls_verify"}, .why = "with tls_verify = false; remove one of them"},
    {NULL, "tls_warning_days", .when = is_critical_first,
     .why = "because the check is CRITICAL by then; lower tls_critical_days"},

    {"ftp imap kafka mysql pop3 postgres",
     "secret_file",
     {"user"},
     .why = "without a login; set user as well"},
    {"redis", "user", {"secret_file"}, .why = "without a password; set secret_file as well"},
    {"redis",
     RANGES,
     {"role"},
     .why = "without role; to limit the lag of a replica, set role = \"any\""},
    {"mysql postgres", "expect " RANGES, {"user"}, .why = "without a login; set user and query"},
    {"mysql postgres", "expect", .when = has_role,
     .why = "with role; use a second check with query"},
    {"mysql postgres redis", RANGES, .when = wants_only_primary,
     .why = "because a primary has no lag; remove it, or set role = \"any\""},
    {"snmp", "expect", .when = computes_value,
     .why = "on the result of rate, scale or total_oid, only on the raw value; use critical"},
    {"icmp", RANGES, .when = sends_one_ping,
     .why = "because the loss of the only ping is always CRITICAL; raise packets"},
    {"items", RANGES, .when = has_no_figure, .why = "because this item has no value; use state"},
    {"items",
     "match",
     {"warning", "critical", "state"},
     .why = "alone; add warning, critical or state"},

    {"passive", "timeout slow",
     .why = "because Ephor does not run a passive check; to limit the age of results, use fresh"},
    {"passive", "retry fall rise confirm",
     .why = "because each passive result counts at once; remove it"},
    {"passive", "observers",
     .why = "on passive results, which only controllers receive; remove it"},
    {"passive", "stale_state", {"fresh"}, .why = "because results never expire; set fresh"},
    {"compare", "timeout slow retry confirm vantage observers",
     .why = "because a comparison only reads results; set it in the compared check"},
    {"compare", "interval", .when = outpaces_compared,
     .why = "because the compared check runs less often; shorten the interval there"},
    {NULL, "slow", .when = times_out_first,
     .why = "because the check times out first; raise timeout"},
};

static bool rule_matches(const struct rule *rule, const struct conf_scope *scope, const char *type,
                         const char *name)
{
    if (!text_has_word(rule->settings, name) ||
        (rule->types != NULL && !text_has_word(rule->types, type)))
        return false;
    for (size_t i = 0; i < NEEDS_MAX && rule->without[i] != NULL; i++)
        if (has(scope, rule->without[i]))
            return false;
    return rule->when == NULL || rule->when(scope);
}

/* Returns NULL if the setting has an effect. Only a template can supply one of another type, and
 * the builder reads a few of those for any type. */
static const char *explain(const struct conf_scope *scope, const char *type, const char *name)
{
    if (!conf_row_is_for(conf_row_find(&scope->doc->index, scope->prefix, name), type) &&
        !text_has_word("args trend module params", name))
        return "in the types of checks that use this template; remove it";
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
        if (rule_matches(&rules[i], scope, type, name))
            return rules[i].why;
    return NULL;
}

/* ---------------------------------------------------------------- warnings */

struct audit {
    struct conf_issues *issues;
    bool **is_used; /* by the order of a template, and of a setting in it */
};

static bool *find_mark(const struct audit *audit, const struct conf_value *inherited)
{
    bool **marks = &audit->is_used[inherited->parent->order];
    if (*marks == NULL)
        *marks = conf_arena_take(audit->issues->arena, inherited->parent->count * sizeof(bool));
    return &(*marks)[inherited->order];
}

/* A template serves many checks, so it is enough that one of them uses a setting. */
static void mark_inherited(const struct audit *audit, const struct conf_scope *check)
{
    for (const struct conf_value *v = NULL; (v = conf_value_next(check->own, v)) != NULL;)
        if (v->parent != check->own && !*find_mark(audit, v))
            *find_mark(audit, v) =
                explain(check, conf_setting_text(check, "type"), v->name) == NULL;
}

/* Samples and dumps spell out the defaults, and checks repeat them to cancel an inherited value. */
static bool asks_for_nothing(const struct conf_scope *scope, const struct conf_value *value)
{
    const struct conf_scope usual = {.doc = scope->doc, .prefix = scope->prefix};
    const struct conf_value *fallback = conf_setting(&usual, value->name);
    if (!has(&usual, value->name) || (value->kind == CONF_INT && value->number == 0))
        return !has(scope, value->name);
    if (value->kind == CONF_STRING && fallback->kind == CONF_STRING)
        return strcmp(value->text, fallback->text) == 0;
    return !conf_value_is_sequence(value) && value->number == fallback->number;
}

static void warn_in_group(const struct audit *audit, const struct conf_scope *scope,
                          const char *type)
{
    char quote[CONF_QUOTE_SIZE], prefix[CONF_PREFIX_SIZE];
    for (const struct conf_value *v = NULL; (v = conf_value_next(scope->own, v)) != NULL;) {
        const struct conf_row *row = conf_row_find(&scope->doc->index, scope->prefix, v->name);
        bool is_used = v->parent != scope->own && *find_mark(audit, v);
        const char *why = is_used ? NULL : explain(scope, type, v->name);
        bool may_be_secret = text_has_word("send url", v->name);
        if (why != NULL && !asks_for_nothing(scope, v))
            conf_warn(audit->issues, v, "%s has no effect %s",
                      may_be_secret || v->count > 0 ? "it" : conf_value_quote(v, quote), why);
        if (strcmp(v->name, "overrides") == 0)
            continue;
        CONF_EACH_GROUP(group, v)
        {
            const struct conf_scope part =
                conf_scope_of(scope->doc, conf_row_prefix(row, prefix), group);
            warn_in_group(audit, &part, v->name);
        }
    }
}

/* Each is judged as part of the check that results from it. */
static void warn_in_overrides(const struct audit *audit, const struct conf_scope *check)
{
    CONF_EACH_GROUP(override, conf_value_child(check->own, "overrides"))
    {
        struct conf_scope variant = *check;
        variant.own = conf_override_apply(audit->issues->arena, check->own, override);
        for (const struct conf_value *v = override->first; v != NULL; v = v->next) {
            const char *why = strcmp(v->name, "select") == 0
                                  ? NULL
                                  : explain(&variant, conf_setting_text(check, "type"), v->name);
            if (why != NULL && !asks_for_nothing(&variant, v))
                conf_warn(audit->issues, v, "it has no effect %s", why);
        }
        CONF_EACH_GROUP(item, conf_value_child(override, "items"))
        {
            const struct conf_scope part = conf_scope_of(check->doc, "checks.*.items[]", item);
            warn_in_group(audit, &part, "items");
        }
    }
}

void conf_warn_unused_settings(struct conf_issues *issues, const struct conf_doc *doc)
{
    size_t templates = conf_count(conf_value_child(conf_doc_map(doc, "templates"), "checks"));
    const struct audit audit = {issues,
                                conf_arena_take(issues->arena, (templates + 1) * sizeof(bool *))};
    struct conf_scope scope = conf_scope_of(doc, "checks.*", NULL);
    CONF_EACH_GROUP(check, conf_doc_map(doc, "checks"))
    {
        scope.own = check;
        mark_inherited(&audit, &scope);
    }
    CONF_EACH_GROUP(check, conf_doc_map(doc, "checks"))
    {
        scope.own = check;
        warn_in_group(&audit, &scope, conf_setting_text(&scope, "type"));
        warn_in_overrides(&audit, &scope);
    }
}
