/* The settings of this controller that are not part of the policy. */
#include "orchestrator/config/builder/build.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/groups/login.h"
#include "orchestrator/config/groups/quorum_engine.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/config/schema/format.h"

#include <string.h>
#include <unistd.h>

static void copy_path(struct conf_issues *issues, const struct conf_scope *scope, const char *name,
                      char *to, size_t to_size)
{
    const char *path = conf_setting_path(scope, name);
    if (!text_copy(to, to_size, path))
        conf_issue(issues, conf_setting(scope, name), NULL, "%.300s is longer than %zu bytes", path,
                   to_size - 1);
}

static void build_users(struct conf *conf)
{
    static const struct {
        const char *name;
        Ephor__Role role;
    } roles[] = {{"checker", EPHOR__ROLE__CHECKER},
                 {"quorum", EPHOR__ROLE__QUORUM},
                 {"actor", EPHOR__ROLE__ACTOR},
                 {"status", EPHOR__ROLE__STATUS},
                 {"plugins", EPHOR__ROLE__LAUNCHER}};
    struct conf_scope scope = conf_scope_top(&conf->doc, "local");
    struct conf_scope users = {
        .doc = &conf->doc, .prefix = "local.users", .own = conf_value_child(scope.own, "users")};
    for (size_t i = 0; i < sizeof(roles) / sizeof(roles[0]); i++) {
        const struct conf_value *user = conf_setting(&users, roles[i].name);
        conf->local.has_user[roles[i].role] = user != NULL;
        text_copy(conf->local.users[roles[i].role], sizeof(conf->local.users[0]),
                  user != NULL ? user->text : conf_setting_text(&scope, "user"));
    }
}

static void build_canaries(struct conf *conf)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "local");
    const struct conf_value *canaries = conf_setting(&scope, "canaries");
    struct conf_local *local = &conf->local;
    CONF_EACH_TEXT(name, canaries)
    text_copy(local->canaries[local->canary_count++], sizeof(local->canaries[0]), name->text);
}

static void build_operators(struct conf *conf)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "local");
    const struct conf_value *operators = conf_setting(&scope, "operators");
    struct conf_local *local = &conf->local;
    CONF_EACH_TEXT(name, operators)
    text_copy(local->operators[local->operator_count++], sizeof(local->operators[0]), name->text);
    text_copy(local->operator_group, sizeof(local->operator_group),
              conf_setting_text(&scope, "operator_group"));
}

static void build_http_access(struct conf *conf, struct conf_issues *issues,
                              const struct conf_scope *scope)
{
    struct conf_local *local = &conf->local;
    const struct conf_value *agents = conf_setting(scope, "agent_check");
    copy_path(issues, scope, "tokens_file", local->tokens_path, sizeof(local->tokens_path));
    copy_path(issues, scope, "tls_cert", local->tls_cert_path, sizeof(local->tls_cert_path));
    copy_path(issues, scope, "tls_key", local->tls_key_path, sizeof(local->tls_key_path));
    local->read_needs_token = conf_setting_is(scope, "read", "token");
    local->takes_insecure_tokens = conf_setting_bool(scope, "insecure_tokens");
    const struct conf_value *names = conf_setting(scope, "names");
    CONF_EACH_TEXT(name, names)
    text_copy(local->http_names[local->http_name_count++], sizeof(local->http_names[0]),
              name->text);
    CONF_EACH_TEXT(address, agents)
    conf_format_listen(address->text, &local->agent_check[local->agent_check_count++]);
    CONF_EACH_TEXT(address, conf_setting(scope, "public_listen"))
    conf_format_listen(address->text, &local->public_listen[local->public_listen_count++]);
}

static bool is_loopback(const struct conf_listen *at)
{
    return text_starts_with(at->address, "127.") || strcmp(at->address, "::1") == 0;
}

/* From other machines it would come in the clear, and is not taken. */
static void judge_passive(const struct conf_local *local, struct conf_issues *issues,
                          const struct conf_scope *scope)
{
    bool is_open = false;
    for (uint32_t i = 0; i < local->http_count; i++)
        is_open |= !is_loopback(&local->http[i]);
    if (is_open && local->passive_secret_path[0] != '\0' && local->tls_cert_path[0] == '\0' &&
        !local->takes_insecure_tokens)
        conf_warn(issues, conf_setting(scope, "passive_secret_file"),
                  "results from other machines are refused without https, since others could read "
                  "the secret: set http.tls_cert, or http.insecure_tokens = true");
}

static void build_http(struct conf *conf, struct conf_issues *issues)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "http");
    const struct conf_value *listen = conf_setting(&scope, "listen");
    text_copy(conf->local.page_url, sizeof(conf->local.page_url), conf_setting_text(&scope, "url"));
    copy_path(issues, &scope, "passive_secret_file", conf->local.passive_secret_path,
              sizeof(conf->local.passive_secret_path));
    CONF_EACH_TEXT(address, listen)
    conf_format_listen(address->text, &conf->local.http[conf->local.http_count++]);
    build_http_access(conf, issues, &scope);
    judge_passive(&conf->local, issues, &scope);
    conf_build_logo(conf, issues);
}

static void build_metrics(struct conf *conf, struct conf_issues *issues)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "metrics");
    struct conf_local *local = &conf->local;
    local->perfdata_series_max = conf_setting_u32(&scope, "perfdata_series_max");
    local->perfdata_thresholds = conf_setting_bool(&scope, "thresholds");
    CONF_EACH_GROUP(from, conf_doc_map(&conf->doc, "push"))
    {
        struct conf_scope group = conf_scope_of(&conf->doc, "push.*", from);
        struct conf_push *push = &local->pushes[local->push_count++];
        push->kind = (Ephor__PushKind)conf_setting_choice(&group, "type");
        push->interval_ms = conf_setting_u32(&group, "interval");
        push->timeout_ms = conf_setting_u32(&group, "timeout");
        push->buffer_mib = conf_setting_u32(&group, "buffer_mib");
        text_copy(push->name, sizeof(push->name), from->name);
        text_copy(push->url, sizeof(push->url), conf_setting_text(&group, "url"));
        text_copy(push->job, sizeof(push->job), conf_setting_text(&group, "job"));
        text_copy(push->tenant, sizeof(push->tenant), conf_setting_text(&group, "tenant"));
        text_copy(push->user, sizeof(push->user), conf_setting_text(&group, "user"));
        copy_path(issues, &group, "secret_file", push->secret_path, sizeof(push->secret_path));
        copy_path(issues, &group, "tls_ca", push->tls_ca, sizeof(push->tls_ca));
    }
}

static void build_history(struct conf *conf)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "history");
    conf->local.history =
        (struct conf_history){.keep_ms = conf_setting_number(&scope, "keep"),
                              .keep_results_ms = conf_setting_number(&scope, "keep_results"),
                              .size_max = conf_setting_number(&scope, "max_mib") << 20};
    conf->local.history.series_max = conf_setting_u32(&scope, "max_series");
    conf->local.history.series_size_max = conf_setting_number(&scope, "max_series_mib") << 20;
    text_format(conf->local.history.dir, sizeof(conf->local.history.dir), "%s/history",
                conf->local.state_dir);
}

static void build_notify(struct conf *conf)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "notify");
    struct conf_local *local = &conf->local;
    text_copy(local->heartbeat_url, sizeof(local->heartbeat_url),
              conf_setting_text(&scope, "heartbeat_url"));
    local->heartbeat_interval_ms = conf_setting_u32(&scope, "heartbeat_interval");
    local->heartbeat_by_leader = conf_setting_is(&scope, "heartbeat_by", "leader");
}

/* ---------------------------------------------------------------- SSH */

static void add_ssh(struct conf *conf, const struct conf_scope *scope, const char *node)
{
    conf->local.ssh[conf->local.ssh_count++] =
        (struct conf_ssh){.node = node,
                          .key_path = conf_setting_path(scope, "key"),
                          .jump = conf_setting_text(scope, "jump"),
                          .known_hosts_path = conf_setting_path(scope, "known_hosts")};
}

/* The default entry is there only if a node needs it, for its files need not exist otherwise. */
static void build_ssh(struct conf *conf)
{
    const struct conf_value *nodes = conf_doc_map(&conf->doc, "nodes");
    size_t count = nodes == NULL ? 0 : nodes->count;
    bool has_default = false;
    conf->local.ssh = conf_arena_take(&conf->arena, (count + 1) * sizeof(*conf->local.ssh));
    CONF_EACH_NODE_AND_MODEL (node, &conf->doc) {
        struct conf_scope scope = conf_scope_ssh(&conf->doc, node);
        bool is_own = conf_value_child(scope.own, "key") != NULL ||
                      conf_value_child(scope.own, "jump") != NULL ||
                      conf_value_child(scope.own, "known_hosts") != NULL;
        if (conf_node_transport(&conf->doc, node) != EPHOR__TRANSPORT__SSH ||
            (!is_own && has_default))
            continue;
        has_default = has_default || !is_own;
        add_ssh(conf, &scope, is_own ? node->name : "");
    }
}

/* ---------------------------------------------------------------- the controller */

static void build_name(struct conf *conf)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "local");
    struct conf_value *name = conf_setting(&scope, "controller_name");
    char host[256] = "";
    if (name != NULL) {
        text_copy(conf->local.controller_name, sizeof(conf->local.controller_name), name->text);
        return;
    }
    gethostname(host, sizeof(host) - 1);
    host[strcspn(host, ".")] = '\0';
    text_copy(conf->local.controller_name, sizeof(conf->local.controller_name),
              text_is_name(host) ? host : "local");
}

void conf_build_local(struct conf_issues *issues, struct conf *conf)
{
    struct conf_scope scope = conf_scope_top(&conf->doc, "local");
    struct conf_local *local = &conf->local;
    copy_path(issues, &scope, "state_dir", local->state_dir, sizeof(local->state_dir));
    copy_path(issues, &scope, "cluster_dir", local->cluster_dir, sizeof(local->cluster_dir));
    copy_path(issues, &scope, "modules_dir", local->modules_dir, sizeof(local->modules_dir));
    copy_path(issues, &scope, "socket", local->ctl_socket, sizeof(local->ctl_socket));
    build_users(conf);
    build_operators(conf);
    build_canaries(conf);
    local->log_level = (unsigned)conf_setting_choice(&scope, "log_level");
    local->checkers = conf_setting_u32(&scope, "checkers");
    local->checks_running_max = conf_setting_u32(&scope, "checks_running_max");
    local->stop_lease_ms = conf_setting_u32(&scope, "stop_lease");
    build_http(conf, issues);
    local->login = conf_build_login(&conf->doc);
    build_metrics(conf, issues);
    build_history(conf);
    build_notify(conf);
    build_ssh(conf);
    build_name(conf);
    conf_build_engine(issues, &conf->doc, &local->engine);
    conf_timing(&conf->doc, &local->election_ms, &local->heartbeat_ms);
    local->shortest_lease_ms = conf_shortest_lease_ms(local->election_ms, local->heartbeat_ms,
                                                      conf_engine_delay_ms(&conf->doc));
    local->has_fast_profile = conf_profile_is_fast(&conf->doc);
    local->has_fast_elections = conf_profile_may_hasten(&conf->doc);
}
