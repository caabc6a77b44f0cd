/* Checks as the policy has them, before they are about somebody: thousands of services have the
 * same ones, so that each is looked up and put together once, and copied for each target with its
 * macros replaced. What has none is shared. */
#include "orchestrator/config/builder/check_models.h"

#include "checks/kinds.h"
#include "checks/params.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/groups/overrides.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/machine/discovery/blanks.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <string.h>

struct conf_model {
    const struct conf_value *from;
    struct conf_model **variants; /* by the order of its overrides; NULL: not needed yet */
    Ephor__Check check;           /* with its macros */
    uint64_t expanded_params;     /* bits: those in which there are some */
};

/* Memory for an array of that many pointers. */
static void *take_array(struct conf_models *models, size_t count)
{
    return conf_arena_take(models->arena, (count + 1) * sizeof(void *));
}

void conf_models_init(struct conf_models *models, struct conf *conf, Ephor__Policy *policy)
{
    const struct conf_value *checks = conf_doc_map(&conf->doc, "checks");
    *models = (struct conf_models){.conf = conf,
                                   .arena = &conf->arena,
                                   .doc = &conf->doc,
                                   .policy = policy,
                                   .nodes = conf_doc_map(&conf->doc, "nodes"),
                                   .services = conf_doc_map(&conf->doc, "services"),
                                   .count = conf_count(checks)};
    models->list = take_array(models, models->count);
    CONF_EACH_ROW (row) {
        if ((row->flags & CONF_PARAM) == 0 || conf_row_name(row, "checks.*") == NULL)
            continue;
        PRE(models->n_params < CONF_PARAM_ROWS_MAX);
        models->params[models->n_params++] = row;
    }
}

/* ---------------------------------------------------------------- what a check says */

static void fill_agree(Ephor__Check *check, const char *text)
{
    if (conf_format_lookers(text, &check->agree_count))
        check->agree = EPHOR__AGREE__AGREE_NUMBER;
    else
        check->agree_count = 0;
    if (strcmp(text, "all") == 0)
        check->agree = EPHOR__AGREE__AGREE_ALL;
    else if (strcmp(text, "any") == 0)
        check->agree = EPHOR__AGREE__AGREE_ANY;
}

/* The place of a controller's name in the policy's list, which gets it if it is new. */
static uint32_t vantage_name(struct conf_models *models, const char *name)
{
    Ephor__Policy *policy = models->policy;
    for (uint32_t i = 0; i < policy->n_vantage_names; i++)
        if (strcmp(policy->vantage_names[i], name) == 0)
            return i;
    if (policy->vantage_names == NULL)
        policy->vantage_names = take_array(models, VANTAGE_NAMES_MAX + 1);
    if (policy->n_vantage_names > VANTAGE_NAMES_MAX)
        return VANTAGE_NAMES_MAX; /* told at the end */
    policy->vantage_names[policy->n_vantage_names] = conf_borrow(name);
    return (uint32_t)policy->n_vantage_names++;
}

static void fill_vantage(struct conf_models *models, Ephor__Check *check,
                         const struct conf_value *value)
{
    if (conf_value_is_sequence(value)) {
        check->vantage = EPHOR__VANTAGE__VANTAGE_NAMES;
        check->vantage_names =
            conf_arena_take(models->arena, value->count * sizeof(check->vantage_names[0]));
        CONF_EACH_TEXT(name, value)
        check->vantage_names[check->n_vantage_names++] = vantage_name(models, name->text);
    } else if (conf_format_controllers(value->text, &check->vantage_count)) {
        check->vantage = EPHOR__VANTAGE__VANTAGE_NUMBER;
    } else {
        check->vantage_count = 0;
        if (strcmp(value->text, "auto") == 0) /* placement.c decides for each target */
            check->placement = EPHOR__PLACEMENT__PLACEMENT_ONCE;
    }
}

/* What all types of checks have. */
static void fill_check(struct conf_models *models, Ephor__Check *check,
                       const struct conf_value *from)
{
    struct conf_scope scope = conf_scope_of(models->doc, "checks.*", from);
    ephor__check__init(check);
    check->name = conf_borrow(from->name);
    check->kind = policy_check_kind(conf_setting_text(&scope, "type"));
    if (check->kind == EPHOR__CHECK_KIND__PLUGIN && conf_check_is_remote_check(&scope))
        check->kind = EPHOR__CHECK_KIND__NODE_PLUGIN;
    conf_build_fields(&scope, "checks", check);
    check->timeout_ms = conf_check_timeout_ms(&scope);
    check->trend_s = (uint32_t)(conf_setting_number(&scope, "trend") / 1000);
    if (check->retry_ms > check->interval_ms)
        check->retry_ms = check->interval_ms;
    check->hours = conf_build_hours(models->arena, &scope, &check->n_hours);
    fill_agree(check, conf_setting_text(&scope, "agree"));
    fill_vantage(models, check, conf_setting(&scope, "vantage"));
    if (policy_is_remote_check(check)) /* observers have no way to nodes */
        return;
    conf_format_observers(conf_setting_text(&scope, "observers"), &check->observers);
    check->auto_observers = strcmp(conf_setting_text(&scope, "observers"), "auto") == 0;
}

/* A wrapper such as negate or env has the program among its arguments. */
static bool has_raw_sockets(const struct conf_scope *scope, const struct conf_value *command)
{
    static const char known[] =
        "check_ping check_icmp check_fping check_host check_dhcp ping ping4 "
        "ping6 fping fping6 arping traceroute mtr";
    if (!conf_setting_is(scope, "raw_sockets", "auto"))
        return conf_setting_is(scope, "raw_sockets", "yes");
    CONF_EACH_TEXT(word, command)
    {
        const char *slash = strrchr(word->text, '/');
        const char *name = slash == NULL ? word->text : slash + 1;
        if (name[0] != '\0' && strchr(name, ' ') == NULL && text_has_word(known, name))
            return true;
    }
    return false;
}

static void fill_plugin(struct conf_models *models, Ephor__Check *check,
                        const struct conf_scope *scope)
{
    struct errbuf e;
    const struct conf_value *command = conf_setting(scope, "command");
    const char *program = policy_is_remote_check(check)
                              ? command->first->text
                              : conf_plugin_path(models->doc, command, models->conf->flags, &e);
    PRE(program != NULL);
    check->timeout_state = conf_setting_is(scope, "timeout_state", "critical")
                               ? EPHOR__STATE__STATE_CRITICAL
                               : EPHOR__STATE__STATE_UNKNOWN;
    check->is_script = conf_setting_is(scope, "exit_status", "script");
    check->resident = !policy_is_remote_check(check) && conf_setting_bool(scope, "resident");
    check->new_privileges =
        !policy_is_remote_check(check) && conf_setting_bool(scope, "new_privileges");
    if (!policy_is_remote_check(check) && !has_raw_sockets(scope, command)) {
        check->params = take_array(models, 1);
        check->params[check->n_params++] = conf_borrow("raw_sockets=no");
    }
    check->argv = take_array(models, command->count);
    check->argv[check->n_argv++] = conf_borrow(program);
    CONF_EACH_TEXT(word, command)
    if (word != command->first)
        check->argv[check->n_argv++] = conf_borrow(word->text);
}

static void fill_tls(Ephor__Check *check, const struct conf_scope *scope)
{
    check->tls_verify = conf_setting_bool(scope, "tls_verify");
    check->tls_ca = conf_borrow(conf_setting_path(scope, "tls_ca"));
    check->tls_warning_days = conf_setting_u32(scope, "tls_warning_days");
    check->tls_critical_days = conf_setting_u32(scope, "tls_critical_days");
}

/* Who sends results has thought about them: each counts at once. */
static void fill_passive(Ephor__Check *check, const struct conf_scope *scope)
{
    check->fresh_ms = conf_setting_u32(scope, "fresh");
    check->timeout_state =
        conf_setting_is(scope, "stale_state", "critical")  ? EPHOR__STATE__STATE_CRITICAL
        : conf_setting_is(scope, "stale_state", "warning") ? EPHOR__STATE__STATE_WARNING
                                                           : EPHOR__STATE__STATE_UNKNOWN;
    check->fall = check->rise = 1;
}

/* The format is described in checks/params.h. */
static const char *list_text(struct arena *arena, const struct conf_row *row,
                             const struct conf_value *list)
{
    char prefix[CONF_PREFIX_SIZE];
    const char *text = "";
    conf_row_prefix(row, prefix);
    CONF_EACH_GROUP(group, list)
    {
        CONF_EACH_ROW (part) {
            const char *name = conf_row_name(part, prefix);
            const struct conf_value *value = name == NULL ? NULL : conf_value_child(group, name);
            if (value != NULL && (part->flags & CONF_MATCH) != 0) {
                text = conf_arena_format(arena, "%s%s=%s\n", text, name,
                                         conf_value_match(arena, part->type, value));
                continue;
            }
            if (value != NULL && value->kind == CONF_STRING)
                text = conf_arena_format(arena, "%s%s=%s\n", text, name, value->text);
            else if (value != NULL && value->kind == CONF_INT)
                text =
                    conf_arena_format(arena, "%s%s=%lld\n", text, name, (long long)value->number);
            CONF_EACH_TEXT(line, value)
            text = conf_arena_format(arena, "%s%s=%s\n", text, name, line->text);
        }
        text = conf_arena_format(arena, "%s\n", text);
    }
    return text;
}

/* An array as lines, a duration in milliseconds, a path from the root, everything else as it is
 * written. */
const char *conf_param_text(struct arena *arena, const struct conf_row *row,
                            const struct conf_value *value)
{
    const char *text = "";
    if (row->type == CONF_TYPE_LIST)
        return list_text(arena, row, value);
    if ((row->flags & CONF_MATCH) != 0)
        return conf_value_match(arena, row->type, value);
    if (row->type == CONF_TYPE_PATH)
        return conf_value_absolute(arena, value);
    if (value->kind == CONF_STRING && row->type != CONF_TYPE_DURATION)
        return value->text;
    if (!conf_value_is_sequence(value))
        return conf_arena_format(arena, "%lld", (long long)value->number);
    CONF_EACH_TEXT(line, value)
    text = conf_arena_format(arena, "%s%s%s", text, text[0] == '\0' ? "" : "\n", line->text);
    return text;
}

/* A switch or number that is off by itself. In a text of the user's, "0" and "no" are words. */
static bool is_off(const struct conf_row *row, const char *text)
{
    bool is_word =
        row->type != CONF_TYPE_BOOL && row->type != CONF_TYPE_INT && row->type != CONF_TYPE_CHOICE;
    return !is_word && row->fallback != NULL && (strcmp(text, "0") == 0 || strcmp(text, "no") == 0);
}

/* What has no field of its own goes by name. What is off is left out. */
static void fill_params(struct conf_models *models, struct conf_model *model,
                        const struct conf_scope *scope)
{
    Ephor__Check *check = &model->check;
    const char *type = conf_setting_text(scope, "type");
    const struct conf_value *own = conf_setting(scope, "params");
    check->params = take_array(models, CONF_PARAM_ROWS_MAX + conf_count(own));
    for (size_t i = 0; i < models->n_params; i++) {
        const struct conf_row *row = models->params[i];
        const char *name = conf_row_name(row, "checks.*");
        const struct conf_value *value =
            conf_row_is_for(row, type) ? conf_setting(scope, name) : NULL;
        const char *text = value == NULL ? "" : conf_param_text(models->arena, row, value);
        if (text[0] == '\0' || is_off(row, text))
            continue;
        if ((row->flags & CONF_HAS_MACROS) != 0 && strchr(text, '$') != NULL)
            model->expanded_params |= UINT64_C(1) << check->n_params;
        check->params[check->n_params++] = conf_arena_format(
            models->arena, "%s=%s", row->formerly == NULL ? name : row->formerly, text);
    }
    CONF_EACH_TEXT(param, own)
    check->params[check->n_params++] =
        conf_arena_format(models->arena, "%s=%s", param->name, param->text);
}

/* The other parameters are there already. */
static void fill_http(struct arena *arena, Ephor__Check *check, const struct conf_scope *scope)
{
    const char *status = conf_value_match(arena, CONF_TYPE_STATUS, conf_setting(scope, "status"));
    check->url = conf_borrow(conf_setting_text(scope, "url"));
    check->http_host = conf_borrow(conf_setting_text(scope, "vhost"));
    if (!conf_format_status(status, &check->http_status_min, &check->http_status_max))
        check->params[check->n_params++] = conf_arena_format(arena, "status=%s", status);
    check->http_body =
        conf_borrow(conf_value_match(arena, CONF_TYPE_TEXT, conf_setting(scope, "body")));
    fill_tls(check, scope);
    check->keepalive = conf_setting_bool(scope, "keepalive");
    check->secret_file = conf_borrow(conf_setting_path(scope, "secret_file"));
}

static void fill_talk(Ephor__Check *check, const struct conf_scope *scope)
{
    check->type = conf_borrow(conf_setting_text(scope, "type"));
    check->host = conf_borrow(conf_setting_text(scope, "host"));
    check->port = conf_setting_u32(scope, "port");
    check->module = conf_borrow(conf_setting_text(scope, "module"));
    check->secret_file = conf_borrow(conf_setting_path(scope, "secret_file"));
    fill_tls(check, scope);
}

static void fill_model(struct conf_models *models, struct conf_model *model,
                       const struct conf_scope *scope)
{
    Ephor__Check *check = &model->check;
    switch (check->kind) {
    case EPHOR__CHECK_KIND__PLUGIN:
    case EPHOR__CHECK_KIND__NODE_PLUGIN:
        fill_plugin(models, check, scope);
        break;
    case EPHOR__CHECK_KIND__TCP:
    case EPHOR__CHECK_KIND__TALK:
        fill_talk(check, scope);
        fill_params(models, model, scope);
        break;
    case EPHOR__CHECK_KIND__HTTP:
        fill_params(models, model, scope);
        fill_http(models->arena, check, scope);
        break;
    case EPHOR__CHECK_KIND__PASSIVE:
        fill_passive(check, scope);
        fill_params(models, model, scope);
        break;
    case EPHOR__CHECK_KIND__HOLDER: /* differs for each VIP */
        break;
    case EPHOR__CHECK_KIND__NODE_AGENT: /* and this for each service */
        check->type = conf_borrow(conf_setting_text(scope, "type"));
        check->timeout_state = EPHOR__STATE__STATE_CRITICAL;
        break;
    case EPHOR__CHECK_KIND__COMPARE: /* what it compares may not be there yet */
        fill_params(models, model, scope);
        break;
    case EPHOR__CHECK_KIND__NODE_FIGURE:
        check->type = conf_borrow(conf_setting_text(scope, "type"));
        fill_params(models, model, scope);
        conf_build_figure(models->arena, scope, check);
        break;
    case EPHOR__CHECK_KIND__FENCE_DEVICE: /* in no file */
    case _EPHOR__CHECK_KIND_IS_INT_SIZE:
        NEVER("kind of a check");
    }
}

static struct conf_model *make_model(struct conf_models *models, const struct conf_value *from)
{
    struct conf_scope scope = conf_scope_of(models->doc, "checks.*", from);
    struct conf_model *model = conf_arena_take(models->arena, sizeof(*model));
    model->from = from;
    model->variants = take_array(models, conf_count(conf_value_child(from, "overrides")));
    fill_check(models, &model->check, from);
    fill_model(models, model, &scope);
    return model;
}

static const struct conf_model *model_of(struct conf_models *models, const struct conf_value *from)
{
    if (models->list[from->order] == NULL)
        models->list[from->order] = make_model(models, from);
    return models->list[from->order];
}

static const struct conf_model *model_on(struct conf_models *models, const struct conf_value *from,
                                         const char *node)
{
    const struct conf_model *model = model_of(models, from);
    const struct conf_value *override =
        node == NULL ? NULL : conf_override_find(from, conf_value_child(models->nodes, node));
    if (override == NULL)
        return model;
    if (model->variants[override->order] == NULL)
        model->variants[override->order] =
            make_model(models, conf_override_apply(models->arena, from, override));
    return model->variants[override->order];
}

const Ephor__Check *conf_models_find(struct conf_models *models, const struct conf_value *from)
{
    return &model_of(models, from)->check;
}

/* ---------------------------------------------------------------- one target */

static char *expand(struct conf_models *models, const char *text, const struct conf_macros *macros)
{
    if (strchr(text, '$') == NULL) {
        models->expanded += strlen(text) + 1;
        return conf_borrow(text);
    }
    struct conf_macros all = *macros;
    all.nodes = models->nodes;
    all.services = models->services;
    all.flaw = &models->flaw;
    char *expanded = conf_macro_expand(models->arena, text, &all);
    models->expanded += strlen(expanded) + 1;
    return expanded;
}

/* The program itself has none. */
static void expand_words(struct conf_models *models, Ephor__Check *check,
                         const struct conf_macros *macros)
{
    char **words = check->argv;
    size_t first = 1;
    while (first < check->n_argv && strchr(words[first], '$') == NULL)
        models->expanded += strlen(words[first++]) + 1;
    if (first >= check->n_argv)
        return;
    check->argv = take_array(models, check->n_argv);
    memcpy(check->argv, words, first * sizeof(words[0]));
    for (size_t i = first; i < check->n_argv; i++)
        check->argv[i] = expand(models, words[i], macros);
}

static void expand_params(struct conf_models *models, Ephor__Check *check, uint64_t which,
                          const struct conf_macros *macros)
{
    char **params = check->params;
    if (which != 0) {
        check->params = take_array(models, check->n_params);
        memcpy(check->params, params, check->n_params * sizeof(params[0]));
    }
    for (size_t i = 0; i < check->n_params; i++)
        if (i < CONF_PARAM_ROWS_MAX && (which & UINT64_C(1) << i) != 0)
            check->params[i] = expand(models, params[i], macros);
        else
            models->expanded += strlen(params[i]) + 1;
}

/* The port of a target is that of its service, so the checks of the node keep their default. */
static void fill_port(struct conf_models *models, Ephor__Check *check,
                      const struct conf_macros *macros)
{
    const struct ephor_kind *kind = check->port == 0 ? kinds_find(check->type) : NULL;
    bool is_discovered = macros->node != NULL && strcmp(macros->node, BLANK_NODE) == 0;
    if (kind != NULL && is_discovered && (kind->port == 0 || check->scope == EPHOR__SCOPE__MEMBER))
        check->port = kind->port == 0 ? BLANK_PORT : BLANK_PORT_IF_ANY;
    else if (kind != NULL && kind->port == 0)
        models->without_port = check->name;
}

Ephor__Check *conf_models_copy(struct conf_models *models, const struct conf_value *from,
                               const struct conf_macros *of_target)
{
    const struct conf_model *model = model_on(models, from, of_target->node);
    Ephor__Check *check = conf_arena_take(models->arena, sizeof(*check));
    struct conf_macros macros = *of_target;
    macros.args = conf_value_child(model->from, "args");
    *check = model->check;
    if (check->kind == EPHOR__CHECK_KIND__PLUGIN || check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN)
        expand_words(models, check, &macros);
    if (check->kind == EPHOR__CHECK_KIND__TCP || check->kind == EPHOR__CHECK_KIND__TALK)
        fill_port(models, check, &macros);
    check->host = expand(models, check->host, &macros);
    check->url = expand(models, check->url, &macros);
    check->http_host = expand(models, check->http_host, &macros);
    if (check->http_host[0] == '\0' && strncmp(check->url, BLANK_URL, strlen(BLANK_URL)) == 0)
        check->http_host = conf_borrow(BLANK_VHOST);
    expand_params(models, check, model->expanded_params, &macros);
    return check;
}

void conf_models_list_secrets(const struct conf_models *models)
{
    struct conf_local *local = &models->conf->local;
    local->check_secrets =
        conf_arena_take(models->arena, (CHECK_SECRET_FILES * models->count + 1) * sizeof(char *));
    for (uint32_t i = 0; i < models->count; i++) {
        const Ephor__Check *check = models->list[i] == NULL ? NULL : &models->list[i]->check;
        if (check == NULL)
            continue;
        for (size_t j = 0; j < CHECK_SECRET_FILES; j++)
            if (check_secret_path(check, j)[0] != '\0')
                local->check_secrets[local->check_secret_count++] = check_secret_path(check, j);
    }
}
