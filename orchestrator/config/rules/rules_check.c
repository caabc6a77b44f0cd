/* The rules of checks: each type has settings of its own, some of them required; macros must have a
 * meaning for what is looked at. */
#include "orchestrator/config/rules/rules.h"

#include "checks/kinds.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/expand/macro.h"
#include "orchestrator/config/groups/overrides.h"
#include "orchestrator/config/rules/rules_match.h"
#include "orchestrator/config/rules/rules_steps.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <string.h>

struct check_rules {
    struct conf_issues *issues;
    struct conf_doc *doc;
    unsigned flags;
    struct label_index nodes;
};

/* "a|b" as "a" or "b"; the first few do. */
static void write_types(const char *types, char *text, size_t size)
{
    size_t used = 0;
    for (int i = 0; *types != '\0' && i < 4; i++) {
        size_t word = strcspn(types, "|");
        bool is_cut = i == 3 && types[word] == '|';
        if (is_cut)
            text_format(text + used, size - used, " and others");
        else
            text_format(text + used, size - used, "%s\"%.*s\"", i == 0 ? "" : " or ", (int)word,
                        types);
        used += strlen(text + used);
        types += word + (types[word] == '|');
    }
}

/* Settings of other types, which would do nothing. A template may have some: it is for many. */
static void find_strangers(struct check_rules *rules, struct conf_value *check, const char *type)
{
    char all[CONF_TYPES_SIZE], types[CONF_PATH_SIZE];
    for (struct conf_value *child = check->first; child != NULL; child = child->next) {
        const struct conf_row *row = conf_row_find(&rules->doc->index, "checks.*", child->name);
        if (row == NULL || row->only == NULL || conf_row_is_for(row, type))
            continue;
        bool is_item_limit = row->type == CONF_TYPE_RANGE && strcmp(type, "host") == 0;
        write_types(conf_row_types(row, all), types, sizeof(types));
        conf_issue(rules->issues, child, NULL,
                   "applies to checks of type %s; this check has type \"%s\"%s", types, type,
                   is_item_limit ? "; use items = ( { match = \"/*\"; warning = \"90\"; } );" : "");
    }
}

static void check_macros_in(struct check_rules *rules, struct conf_value *value, Ephor__Scope scope,
                            const struct conf_value *args)
{
    if (value->kind == CONF_STRING && !value->is_bad)
        conf_macro_check(rules->issues, value, scope, args);
    for (struct conf_value *part = value->first; part != NULL; part = part->next)
        check_macros_in(rules, part, scope, args);
}

static void check_macros(struct check_rules *rules, struct conf_value *check, Ephor__Scope scope)
{
    const struct conf_value *all = conf_value_child(check, "args");
    for (struct conf_value *child = NULL; (child = conf_value_next(check, child)) != NULL;) {
        const struct conf_row *row = conf_row_find(&rules->doc->index, "checks.*", child->name);
        const struct conf_value *args = child == all ? NULL : all;
        if (row != NULL && (row->flags & CONF_HAS_MACROS) != 0)
            check_macros_in(rules, child, scope, args);
    }
}

bool conf_check_is_remote_check(const struct conf_scope *check)
{
    const char *type = conf_setting_text(check, "type");
    return policy_check_kind(type) == EPHOR__CHECK_KIND__NODE_FIGURE ||
           policy_check_kind(type) == EPHOR__CHECK_KIND__NODE_AGENT ||
           (strcmp(type, "plugin") == 0 && strcmp(conf_setting_text(check, "via"), "ssh") == 0);
}

/* Postfix greets new clients after 6 s (postscreen_greet_wait). */
uint32_t conf_check_timeout_ms(const struct conf_scope *scope)
{
    const struct kind_settings *kind = kinds_settings(conf_setting_text(scope, "type"));
    const struct conf_value *value = conf_setting(scope, "timeout");
    bool is_given = value == NULL || value->file != NULL;
    return !is_given && kind != NULL && kind->timeout_ms > 0 ? kind->timeout_ms
                                                             : conf_setting_u32(scope, "timeout");
}

bool conf_check_fits_node(const struct conf_scope *check, const struct conf_value *node)
{
    return conf_node_transport(check->doc, node) != EPHOR__TRANSPORT__TRANSPORT_NONE ||
           !conf_check_is_remote_check(check);
}

static void check_node_path(struct check_rules *rules, struct conf_value *path)
{
    if (path->kind == CONF_STRING && !path->is_bad && path->text[0] != '/')
        conf_issue(rules->issues, path, NULL, "'%.80s' runs on the node: write its absolute path",
                   path->text);
}

/* Only controllers have a way to nodes, and only nodes can be asked. */
static void check_remote_check(struct check_rules *rules, struct conf_value *check, int scope)
{
    struct conf_value *observers = conf_value_child(check, "observers");
    if (scope == EPHOR__SCOPE__VIP)
        conf_issue(rules->issues, check, "scope", "it runs on a node, and a VIP is not a node");
    if (observers != NULL && observers->kind == CONF_STRING && strcmp(observers->text, "none") != 0)
        conf_issue(rules->issues, observers, NULL,
                   "it runs on the node, and observers have no SSH keys for nodes");
}

/* A misspelt name would silently leave the item as it is. Units have a dot in their names. */
static void check_item_pattern(struct check_rules *rules, const struct conf_value *pattern)
{
    static const char names[] = "load, memory, swap, pressure, oom, clock, systemd";
    if (pattern == NULL || pattern->kind != CONF_STRING || pattern->is_bad)
        return;
    const char *text = pattern->text;
    bool is_possible = text[0] == '/'
                           ? text[1] == '\0' || text[strlen(text) - 1] != '/'
                           : strpbrk(text, ".*?[") != NULL || text_starts_with(text, "md") ||
                                 text_has_word(names, text);
    if (!is_possible)
        conf_warn(
            rules->issues, pattern,
            "'%.80s' matches no item; there are %s, and names such as /srv, nginx.service and md0",
            text, names);
}

static void check_figure(struct check_rules *rules, struct conf_value *check, const char *type)
{
    struct conf_value *disks = conf_value_child(check, "disks");
    struct conf_value *own = conf_value_child(check, type); /* of type file and process */
    if (disks != NULL && conf_value_is_sequence(disks))
        CONF_EACH_TEXT(path, disks)
    check_node_path(rules, path);
    CONF_EACH_TEXT(pattern, conf_value_child(check, "exclude"))
    check_item_pattern(rules, pattern);
    CONF_EACH_GROUP(item, conf_value_child(check, "items"))
    check_item_pattern(rules, conf_value_child(item, "match"));
    if (own == NULL && (strcmp(type, "file") == 0 || strcmp(type, "process") == 0))
        conf_issue(rules->issues, check, type, "is missing");
    else if (own != NULL && strcmp(type, "file") == 0)
        check_node_path(rules, own);
}

static void check_command(struct check_rules *rules, struct conf_value *check, bool is_remote_check)
{
    struct conf_value *command = conf_value_child(check, "command");
    struct conf_value *resident = conf_value_child(check, "resident");
    struct errbuf e;
    if (is_remote_check && resident != NULL && !resident->is_bad && resident->number != 0)
        conf_issue(rules->issues, resident, NULL,
                   "only a program that runs on the controller can keep running");
    if (command == NULL) {
        conf_issue(rules->issues, check, "command", "is missing");
        return;
    }
    if (command->is_bad || !conf_value_is_sequence(command))
        return;
    struct conf_value *program = command->first;
    if (strchr(program->text, '$') != NULL)
        conf_issue(rules->issues, program, NULL, "'%.80s': the program cannot be a macro",
                   program->text);
    else if (is_remote_check)
        check_node_path(rules, program);
    else if (conf_plugin_path(rules->doc, command, rules->flags, &e) == NULL)
        conf_issue(rules->issues, program, NULL, "%.400s", e.text);
}

/* Only a user may ask, and one thing. */
static void check_database(struct check_rules *rules, struct conf_value *check)
{
    static const char *const questions[] = {"database", "query", "role"};
    struct conf_value *tls = conf_value_child(check, "tls");
    const struct conf_value *type = conf_value_child(check, "type");
    /* PostgreSQL chooses its answer to a stranger by the name of the database. */
    size_t first = type != NULL && type->kind == CONF_STRING && strcmp(type->text, "postgres") == 0;
    for (size_t i = first; i < sizeof(questions) / sizeof(questions[0]); i++)
        if (conf_value_child(check, questions[i]) != NULL &&
            conf_value_child(check, "user") == NULL)
            conf_issue(rules->issues, check, questions[i], "needs a user to log in as");
    if (conf_value_child(check, "query") != NULL && conf_value_child(check, "role") != NULL)
        conf_issue(rules->issues, check, "query", "cannot be combined with role; use two checks");
    if (tls != NULL && tls->kind == CONF_STRING && strcmp(tls->text, "yes") == 0)
        conf_issue(rules->issues, tls, NULL,
                   "databases switch to TLS after the connection was opened; write \"start\"");
}

/* Of http the URL says whether there is TLS, of modules themselves. */
static void check_client_cert(struct check_rules *rules, const struct conf_value *check,
                              const struct ephor_kind *kind)
{
    struct conf_value *cert = conf_value_child(check, "tls_cert");
    struct conf_value *key = conf_value_child(check, "tls_key");
    const struct conf_value *tls = conf_value_child(check, "tls");
    bool has_tls = kind == NULL || kind->way == EPHOR_TLS ||
                   (tls != NULL && (tls->kind != CONF_STRING || strcmp(tls->text, "no") != 0));
    if ((cert == NULL) != (key == NULL))
        conf_issue(rules->issues, cert == NULL ? key : cert, NULL,
                   "tls_cert and tls_key belong together: set both or neither");
    else if (cert != NULL && !has_tls)
        conf_issue(rules->issues, cert, NULL,
                   "a certificate is used only with TLS: set tls = \"%s\" as well",
                   kind->starts_tls && kind->tls_port == 0 ? "start" : "yes");
}

struct verifier {
    struct kind_verifier kind; /* first: the kind sees this */
    struct conf_issues *issues;
    const struct conf_value *check;
};

static const char *on_text(const struct kind_verifier *kind, const char *name)
{
    const struct conf_value *value = conf_value_child(((const struct verifier *)kind)->check, name);
    return value == NULL ? NULL : value->kind == CONF_STRING ? value->text : "";
}

static void on_reject(const struct kind_verifier *kind, const char *name, const char *why)
{
    const struct verifier *verifier = (const struct verifier *)kind;
    struct conf_value *value = conf_value_child(verifier->check, name);
    if (value->is_bad)
        return;
    if (value->kind == CONF_STRING)
        conf_issue(verifier->issues, value, NULL, "'%.80s' %s", value->text, why);
    else
        conf_issue(verifier->issues, value, NULL, "%s", why);
}

static void check_talk(struct check_rules *rules, struct conf_value *check, const char *type)
{
    const struct ephor_kind *kind = kinds_find(type);
    const char *needs = kind != NULL                  ? kinds_settings(type)->needs
                        : strcmp(type, "module") == 0 ? "module"
                                                      : NULL;
    struct conf_value *tls = conf_value_child(check, "tls");
    if (kind != NULL && kind->port == 0 && conf_value_child(check, "port") == NULL &&
        conf_count(conf_doc_map(rules->doc, "discover")) == 0)
        conf_issue(rules->issues, check, "port", "is missing");
    if (needs != NULL && conf_value_child(check, needs) == NULL)
        conf_issue(rules->issues, check, needs, "is missing");
    if (kind != NULL && !kind->starts_tls && tls != NULL && tls->kind == CONF_STRING &&
        strcmp(tls->text, "start") == 0)
        conf_issue(rules->issues, tls, NULL, "there is no STARTTLS in checks of type \"%s\"", type);
    const struct verifier verifier = {{on_text, on_reject}, rules->issues, check};
    if (kind != NULL && kinds_settings(type)->verify != NULL)
        kinds_settings(type)->verify(&verifier.kind);
}

void conf_rules_url(struct conf_issues *issues, struct conf_value *url)
{
    char quote[CONF_QUOTE_SIZE];
    size_t scheme = text_starts_with(url->text, "http://")    ? 7
                    : text_starts_with(url->text, "https://") ? 8
                                                              : 0;
    conf_text_quote(url->text, quote);
    if (scheme == 0)
        conf_issue(issues, url, NULL, "'%s' begins with neither http:// nor https://", quote);
    else if (url->text[scheme] == '\0' || strchr("/:?#", url->text[scheme]) != NULL)
        conf_issue(issues, url, NULL, "'%s' has no host", quote);
    else if (strpbrk(url->text, " \t") != NULL)
        conf_issue(issues, url, NULL, "'%s' has a blank; write %%20", quote);
}

/* A template may leave the scheme to its first argument, so each check is judged on a copy. */
static void check_url(struct check_rules *rules, struct conf_value *check, struct conf_value *url)
{
    const struct conf_value *args = conf_value_child(check, "args");
    if (text_starts_with(url->text, "$ARG1$://") && args != NULL && args->first != NULL &&
        args->first->kind == CONF_STRING) {
        struct conf_value copy = *url;
        copy.text = conf_arena_format(rules->issues->arena, "%s%s", args->first->text,
                                      url->text + strlen("$ARG1$"));
        conf_rules_url(rules->issues, &copy);
    } else if (!text_starts_with(url->text, "$URL$")) {
        conf_rules_url(rules->issues, url);
    }
}

static void check_step_urls(struct check_rules *rules, struct conf_value *check, const char *name)
{
    const struct conf_value *steps = conf_value_child(check, name);
    CONF_EACH_GROUP(step, steps)
    {
        struct conf_value *url = conf_value_child(step, "url");
        if (url != NULL && !url->is_bad && url->kind == CONF_STRING)
            check_url(rules, check, url);
    }
}

static void check_http(struct check_rules *rules, struct conf_value *check)
{
    struct conf_scope scope = conf_scope_of(rules->doc, "checks.*", check);
    struct conf_value *url = conf_value_child(check, "url");
    struct conf_value *warning = conf_setting(&scope, "tls_warning_days");
    struct conf_value *critical = conf_setting(&scope, "tls_critical_days");
    if (url == NULL)
        conf_issue(rules->issues, check, "url", "is missing");
    else if (!url->is_bad && url->kind == CONF_STRING)
        check_url(rules, check, url);
    check_step_urls(rules, check, "steps");
    check_step_urls(rules, check, "logout");
    conf_rules_steps(rules->issues, check);
    if (warning == NULL || critical == NULL || warning->number == 0 ||
        warning->number >= critical->number)
        return;
    struct conf_value *at = warning->file != NULL ? warning : critical;
    conf_issue(rules->issues, at, NULL,
               "tls_warning_days = %lld is less than tls_critical_days = %lld; the warning must "
               "come first",
               (long long)warning->number, (long long)critical->number);
}

/* More must agree than look: that check would never be critical. Observers look, too. */
static void check_agree(struct check_rules *rules, struct conf_value *check)
{
    struct conf_scope scope = conf_scope_of(rules->doc, "checks.*", check);
    struct conf_value *agree = conf_setting(&scope, "agree");
    const struct conf_value *vantage = conf_setting(&scope, "vantage");
    const char *observers = conf_setting_text(&scope, "observers");
    uint32_t needed, observing, look;
    if (agree == NULL || !conf_format_lookers(agree->text, &needed) || observers == NULL ||
        !conf_format_observers(observers, &observing))
        return;
    if (conf_check_is_remote_check(&scope))
        observing = 0;
    if (vantage != NULL && conf_value_is_sequence(vantage))
        look = vantage->count;
    else if (vantage == NULL || !conf_format_controllers(vantage->text, &look))
        look = CONTROLLERS_MAX;
    if (needed > look + observing && observing > 0)
        conf_issue(
            rules->issues, agree, NULL,
            "%u can never agree, because %u controllers and at most %u observers run the check",
            needed, look, observing);
    else if (needed > look + observing)
        conf_issue(rules->issues, agree, NULL,
                   "%u controllers can never agree, because vantage lets %u run the check", needed,
                   look);
}

static void check_check(struct check_rules *rules, struct conf_value *check)
{
    struct conf_scope settings = conf_scope_of(rules->doc, "checks.*", check);
    int scope = conf_setting_choice(&settings, "scope");
    const char *type = conf_setting_text(&settings, "type");
    Ephor__CheckKind kind = policy_check_kind(type);
    if (type[0] != '\0')
        find_strangers(rules, check, type);
    if (kind == EPHOR__CHECK_KIND__HOLDER && scope >= 0 && scope != EPHOR__SCOPE__VIP)
        conf_issue(
            rules->issues, check, "scope",
            "type \"holder\" checks which machine answers for a VIP; it needs scope = \"vip\"");
    if (kind == EPHOR__CHECK_KIND__NODE_AGENT && scope == EPHOR__SCOPE__NODE)
        conf_issue(rules->issues, check, "scope",
                   "type \"agent\" runs the agent of a service; it needs scope = \"member\"");
    if (kind == EPHOR__CHECK_KIND__PLUGIN)
        check_command(rules, check, conf_check_is_remote_check(&settings));
    else if (kind == EPHOR__CHECK_KIND__NODE_FIGURE)
        check_figure(rules, check, type);
    else if ((kind == EPHOR__CHECK_KIND__TCP || kind == EPHOR__CHECK_KIND__TALK) && type[0] != '\0')
        check_talk(rules, check, type);
    else if (kind == EPHOR__CHECK_KIND__COMPARE)
        conf_rules_compare(rules->issues, rules->doc, check);
    else if (kind == EPHOR__CHECK_KIND__HTTP)
        check_http(rules, check);
    if (strcmp(type, "mysql") == 0 || strcmp(type, "postgres") == 0)
        check_database(rules, check);
    check_client_cert(rules, check, kinds_find(type));
    if (conf_check_is_remote_check(&settings))
        check_remote_check(rules, check, scope);
    check_agree(rules, check);
    conf_rules_match(rules->issues, &settings);
    conf_rules_overrides(rules->issues, rules->doc, &rules->nodes, check);
    if (scope >= 0)
        check_macros(rules, check, (Ephor__Scope)scope);
}

void conf_rules_checks(struct conf_issues *issues, struct conf_doc *doc, unsigned flags)
{
    struct check_rules rules = {issues, doc, flags, {.entries = NULL}};
    const struct conf_value *checks = conf_doc_map(doc, "checks");
    CONF_EACH_GROUP(check, checks)
    check_check(&rules, check);
}

bool conf_row_takes_effect(const struct conf_scope *scope, const struct conf_row *row)
{
    if (row->only != NULL && !conf_row_is_for(row, conf_setting_text(scope, "type")))
        return false;
    bool is_for_controllers =
        (row->flags & CONF_IN_DEFAULTS) != 0 && (strcmp(row->path, "checks.*.observers") == 0 ||
                                                 strcmp(row->path, "checks.*.resident") == 0);
    return !is_for_controllers || !conf_check_is_remote_check(scope);
}
