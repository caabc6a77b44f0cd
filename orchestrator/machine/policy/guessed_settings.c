#include "orchestrator/machine/policy/guessed_settings.h"

#include "orchestrator/base/availability.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_replication.h"

#include <stdlib.h>
#include <string.h>

static struct buf *setting_begin(struct buf *s, const char *name)
{
    buf_format(s, "\t%s=", name);
    return s;
}

static void setting_text(struct buf *s, const char *name, const char *text)
{
    buf_quote(setting_begin(s, name), text);
}

static void setting_duration(struct buf *s, const char *name, int64_t ms)
{
    char text[32];
    setting_text(s, name, text_from_duration(text, sizeof(text), ms));
}

static void setting_number(struct buf *s, const char *name, uint32_t number)
{
    buf_format(s, "\t%s=%u", name, number);
}

static void setting_bool(struct buf *s, const char *name, bool is_so)
{
    buf_text(setting_begin(s, name), is_so ? "true" : "false");
}

static void setting_element(struct buf *s, const char *name)
{
    buf_text(s, s->size > 0 && s->data[s->size - 1] == '=' ? "[ " : ", ");
    buf_quote(s, name);
}

static void setting_end_list(struct buf *s)
{
    buf_text(s, s->size > 0 && s->data[s->size - 1] == '=' ? "[]" : " ]");
}

static void setting_array(struct buf *s, const char *name, char *const *words, size_t count)
{
    setting_begin(s, name);
    for (size_t i = 0; i < count; i++)
        setting_element(s, words[i]);
    setting_end_list(s);
}

void guess_node(struct buf *s, const struct policy_objects *objects, uint32_t i)
{
    const Ephor__Policy *p = objects->policy;
    const Ephor__Node *node = p->nodes[i];
    bool has_ssh = node->transport == EPHOR__TRANSPORT__SSH;
    setting_text(s, "address", node->address);
    setting_text(s, "transport",
                 has_ssh                                      ? "ssh"
                 : node->transport == EPHOR__TRANSPORT__LOCAL ? "local"
                                                              : "none");
    setting_text(s, "guard", node->unguarded ? "none" : "auto");
    if (has_ssh) {
        setting_number(s, "promise_port",
                       node->promise_port > 0 ? node->promise_port : PROMISE_PORT);
        setting_text(s, "host_key", node->host_key);
        setting_text(s, "ssh.user", node->user);
        setting_bool(s, "ssh.sudo", node->sudo);
        setting_number(s, "ssh.port", node->port);
        setting_duration(s, "ssh.connect_timeout", node->connect_timeout_ms);
    }
    setting_begin(s, "checks");
    for (uint32_t c = objects->node_checks[i]; c != 0; c = objects->next_check[c - 1])
        setting_element(s, p->checks[c - 1]->name);
    setting_end_list(s);
    setting_begin(s, "parents");
    for (size_t k = 0; k < node->n_parents; k++)
        setting_element(s, p->nodes[node->parents[k]]->name);
    setting_end_list(s);
    setting_begin(s, "fence");
    for (size_t k = 0; k < node->n_fences; k++)
        setting_element(s, p->fences[node->fences[k]]->name);
    setting_end_list(s);
    setting_number(s, "capacity", node->capacity);
    setting_text(s, "alias", node->alias);
}

void guess_fence(struct buf *s, const Ephor__Fence *fence)
{
    setting_text(s, "agent", fence->agent);
    setting_array(s, "options", fence->options, fence->n_options);
    setting_text(s, "secret", fence->secret);
    setting_text(s, "action", fence->reboots ? "reboot" : "off");
    setting_duration(s, "timeout", fence->timeout_ms);
}

/* [ "mon,tue 08:00-18:00" ] */
static void add_hours(struct buf *s, Ephor__Hours *const *list, size_t count)
{
    static const char *const days[] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
    setting_begin(s, "hours");
    for (size_t i = 0; i < count; i++) {
        const Ephor__Hours *hours = list[i];
        const char *before = i == 0 ? "[ \"" : ", \"";
        for (int day = 0; day < 7; day++) {
            if ((hours->days >> day & 1) == 0)
                continue;
            buf_format(s, "%s%s", before, days[day]);
            before = ",";
        }
        buf_format(s, " %02u:%02u-%02u:%02u\"", hours->from_minute / 60, hours->from_minute % 60,
                   hours->to_minute / 60, hours->to_minute % 60);
    }
    buf_text(s, count == 0 ? "[]" : " ]");
}

void guess_receiver(struct buf *s, const Ephor__Receiver *receiver)
{
    static const char *const types[] = {"email", "webhook", "command", "alertmanager"};
    setting_text(s, "type", types[(unsigned)receiver->kind % 4]);
    setting_array(s, "to", receiver->to, receiver->n_to);
    setting_text(s, "from", receiver->from);
    setting_text(s, receiver->kind == EPHOR__RECEIVER_KIND__EMAIL ? "server" : "url",
                 receiver->url);
    setting_text(s, "template", receiver->template_);
    setting_array(s, "command", receiver->command, receiver->n_command);
    setting_text(s, "secret", receiver->secret);
    setting_duration(s, "timeout", receiver->timeout_ms);
    setting_text(s, "severity",
                 receiver->severity == EPHOR__STATE__STATE_CRITICAL ? "critical" : "warning");
    setting_duration(s, "after", receiver->after_ms);
    setting_duration(s, "group_wait", receiver->group_wait_ms);
    setting_text(s, "acknowledged", receiver->ignores_worse ? "none" : "critical");
    setting_bool(s, "moves", receiver->moves);
    setting_duration(s, "repeat", receiver->repeat_ms);
    add_hours(s, receiver->hours, receiver->n_hours);
    setting_array(s, "select", receiver->select, receiver->n_select);
}

void guess_recovery(struct buf *s, const Ephor__Policy *p)
{
    setting_duration(s, "fence_after", p->fence_after_ms);
    setting_number(s, "fences_max", p->fences_max);
    setting_duration(s, "fences_window", p->fences_window_ms);
    setting_number(s, "failed_nodes_max", p->failed_nodes_max);
    setting_duration(s, "failed_nodes_window", p->failed_nodes_window_ms);
    if (!p->fast)
        return;
    setting_text(s, "profile", "fast");
    setting_duration(s, "calm_period", p->calm_ms);
}

void guess_roll(struct buf *s, const Ephor__Policy *p)
{
    setting_array(s, "commands", p->roll_commands, p->n_roll_commands);
}

void guess_public(struct buf *s, const Ephor__Policy *p)
{
    const Ephor__PublicPage *page = p->public_page;
    if (page == NULL)
        return;
    setting_text(s, "title", page->title);
    setting_text(s, "url", page->url);
    setting_text(s, "language", page->language);
    setting_begin(s, "services");
    for (size_t i = 0; i < page->n_services; i++) {
        buf_text(s, i == 0 ? "( { service = " : ", { service = ");
        buf_quote(s, page->services[i]->service);
        buf_text(s, "; name = ");
        buf_quote(s, page->services[i]->name);
        buf_text(s, i + 1 == page->n_services ? "; } )" : "; }");
    }
}

/* { name = "value"; ... }, of words "name=value" */
static void add_params(struct buf *s, const char *name, char *const *words, size_t count)
{
    setting_begin(s, name);
    for (size_t i = 0; i < count; i++) {
        size_t size = strcspn(words[i], "=");
        buf_format(s, "%s%.*s = ", i == 0 ? "{ " : " ", (int)size, words[i]);
        buf_quote(s, words[i] + size + (words[i][size] == '='));
        buf_text(s, ";");
    }
    buf_text(s, " }");
}

static void add_provider(struct buf *s, const Ephor__Provider *provider)
{
    if (provider == NULL)
        return;
    setting_array(s, "provider.command", provider->argv, provider->n_argv);
    setting_duration(s, "provider.timeout", provider->timeout_ms);
    if (provider->n_params > 0)
        add_params(s, "provider.params", provider->params, provider->n_params);
    if (provider->secret_file[0] != '\0')
        setting_text(s, "provider.secret_file", provider->secret_file);
}

void guess_vip(struct buf *s, const Ephor__Vip *vip)
{
    setting_text(s, "address", vip->address);
    setting_text(s, "interface", vip->interface);
    if (vip->keep)
        setting_text(s, "lease", "keep");
    else if (vip->short_lease_ms > 0)
        setting_duration(s, "lease", vip->short_lease_ms);
    else if (vip->partnered_lease_ms > 0)
        setting_duration(s, "lease", vip->partnered_lease_ms);
    else
        setting_duration(s, "lease",
                         vip->guarded_lease_ms > 0 ? vip->guarded_lease_ms : vip->lease_ms);
    setting_bool(s, "promises", !vip->no_promises);
    setting_number(s, "load", vip->load > 0 ? vip->load : 1);
    setting_bool(s, "watch", vip->watched);
    add_provider(s, vip->provider);
}

static void add_members(struct buf *s, const struct policy_objects *objects, uint32_t i)
{
    const Ephor__Policy *p = objects->policy;
    setting_begin(s, "members");
    uint32_t first = objects->first_member[i];
    buf_text(s, "(");
    for (size_t m = first == 0 ? p->n_members : first - 1;
         m < p->n_members && p->members[m]->service == i; m++) {
        buf_text(s, m + 1 == first ? " { node = " : ", { node = ");
        buf_quote(s, p->nodes[p->members[m]->node]->name);
        buf_format(s, "; priority = %u; ", p->members[m]->priority);
        if (p->members[m]->capacity > 1)
            buf_format(s, "capacity = %u; ", p->members[m]->capacity);
        buf_text(s, "}");
    }
    buf_text(s, " )");
}

/* Every member (or VIP) has the same ones: those of the first tell. */
static void add_service_checks(struct buf *s, const struct policy_objects *objects, uint32_t i)
{
    const Ephor__Policy *p = objects->policy;
    setting_begin(s, "checks");
    for (uint32_t c = objects->service_checks[i]; c != 0; c = objects->next_check[c - 1]) {
        const Ephor__Check *check = p->checks[c - 1];
        uint32_t first =
            check->scope == EPHOR__SCOPE__VIP ? objects->service_vips[i] : objects->first_member[i];
        if (check->target + 1 == first)
            setting_element(s, check->name);
    }
    setting_end_list(s);
}

static void add_agent(struct buf *s, const Ephor__Service *service)
{
    const Ephor__Action *actions[] = {service->restart, service->start, service->stop,
                                      service->promote, service->demote};
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (actions[i] == NULL || !ocf_is_agent(actions[i]->argv, actions[i]->n_argv))
            continue;
        setting_begin(s, "agent.command");
        setting_element(s, actions[i]->argv[0]);
        for (size_t k = 0; k < actions[i]->n_params; k++)
            setting_element(s, actions[i]->params[k]);
        setting_end_list(s);
        setting_duration(s, "agent.timeout", actions[i]->timeout_ms);
        return;
    }
}

static void add_ties(struct buf *s, const Ephor__Policy *p, const Ephor__Service *service)
{
    static const char *const names[] = {"",         "requires", "after",
                                        "together", "apart",    "inhibited_by"};
    for (int kind = EPHOR__TIE_KIND__TIE_REQUIRES; kind <= EPHOR__TIE_KIND__TIE_INHIBITED_BY;
         kind++) {
        char *others[DEPENDENCIES_MAX];
        size_t count = 0;
        for (size_t i = 0; i < service->n_ties; i++)
            if ((int)service->ties[i]->kind == kind)
                others[count++] = p->services[service->ties[i]->other]->name;
        if (count > 0 && kind == EPHOR__TIE_KIND__TIE_TOGETHER)
            setting_text(s, names[kind], others[0]);
        else if (count > 0)
            setting_array(s, names[kind], others, count);
    }
}

static void add_action(struct buf *s, const char *command, const char *timeout,
                       const Ephor__Action *action)
{
    /* What a resource agent does has no command of its own in the file. */
    if (action == NULL || action->n_argv == 0 || ocf_is_agent(action->argv, action->n_argv))
        return;
    setting_array(s, command, action->argv, action->n_argv);
    setting_duration(s, timeout, action->timeout_ms);
}

static void add_replication(struct buf *s, const Ephor__Replication *r)
{
    if (r == NULL)
        return;
    add_action(s, "replication.position.command", "replication.position.timeout", r->position);
    add_action(s, "replication.rejoin.command", "replication.rejoin.timeout", r->rejoin);
    add_action(s, "replication.verify.command", "replication.verify.timeout", r->verify);
    buf_format(setting_begin(s, "replication.max_lag"), "%llu", (unsigned long long)r->max_lag);
    setting_number(s, "replication.synchronous", r->synchronous);
    setting_duration(s, "replication.interval", r->interval_ms);
    setting_duration(s, "replication.catch_up", r->catch_up_ms);
    add_action(s, "replication.maintain.command", "replication.maintain.timeout", r->maintain);
    if (r->patience_ms != 0)
        setting_duration(s, "replication.patience", r->patience_ms);
}

void guess_service(struct buf *s, const struct policy_objects *objects, uint32_t i)
{
    static const char *const fencings[] = {"auto", "required", "none"};
    static const char *const awaited[] = {"none", "before", "after", "both"};
    const Ephor__Service *service = objects->policy->services[i];
    add_members(s, objects, i);
    add_service_checks(s, objects, i);
    setting_begin(s, "vips");
    for (uint32_t v = objects->service_vips[i]; v != 0; v = objects->next_vip[v - 1])
        setting_element(s, objects->policy->vips[v - 1]->name);
    setting_end_list(s);
    setting_bool(s, "vips_first", service->vips_first);
    setting_text(s, "run", service->run == EPHOR__RUN_MODE__ACTIVE_ONLY ? "active" : "everywhere");
    add_action(s, "restart.command", "restart.timeout", service->restart);
    add_action(s, "start.command", "start.timeout", service->start);
    add_action(s, "stop.command", "stop.timeout", service->stop);
    add_action(s, "promote.command", "promote.timeout", service->promote);
    add_action(s, "demote.command", "demote.timeout", service->demote);
    add_action(s, "before_move.command", "before_move.timeout", service->before);
    add_action(s, "after_move.command", "after_move.timeout", service->after);
    setting_text(s, "awaited_hooks", awaited[!service->before_beside + 2 * service->after_awaited]);
    add_agent(s, service);
    add_replication(s, policy_replication_of(objects->policy, i));
    setting_bool(s, "promotable", service->restart_active != NULL);
    add_ties(s, objects->policy, service);
    setting_text(s, "mode", service->observed ? "observe" : "act");
    setting_text(s, "active", service->spread ? "all" : "one");
    setting_number(s, "active_min", service->active_min > 0 ? service->active_min : 1);
    setting_text(s, "fencing", fencings[(unsigned)service->fencing % 3]);
    setting_number(s, "flaps_max", service->flaps_max);
    setting_duration(s, "flaps_window", service->flaps_window_ms);
    char target[AVAILABILITY_TEXT_SIZE];
    if (service->availability_target_ppm != 0)
        setting_text(s, "availability_target",
                     availability_target(target, service->availability_target_ppm));
    setting_number(s, "restart_tries", service->restart_tries);
    setting_number(s, "restart_budget", service->restart_budget);
    setting_duration(s, "restart_window", service->restart_window_ms);
    bool has_agent =
        service->restart != NULL && ocf_is_agent(service->restart->argv, service->restart->n_argv);
    if (service->restart_grace_ms != (has_agent ? AGENT_GRACE_MS : DEFAULT_GRACE_MS))
        setting_duration(s, "restart_grace", service->restart_grace_ms);
    setting_duration(s, "hold_down", service->hold_down_ms);
    setting_text(s, "failback", service->failback_auto ? "auto" : "manual");
    setting_duration(s, "failback_after", service->failback_after_ms);
    setting_number(s, "moves_max", service->moves_max);
    setting_duration(s, "moves_window", service->moves_window_ms);
}

static void add_status(struct buf *s, const Ephor__Check *check)
{
    char text[32];
    text_format(text, sizeof(text),
                check->http_status_min == check->http_status_max ? "%u" : "%u-%u",
                check->http_status_min, check->http_status_max);
    setting_text(s, "status", text);
}

static void add_agree(struct buf *s, const Ephor__Check *check)
{
    static const char *const words[] = {"majority", "all", "any"};
    if (check->agree == EPHOR__AGREE__AGREE_NUMBER)
        setting_number(s, "agree", check->agree_count);
    else
        setting_text(s, "agree", words[(unsigned)check->agree % 3]);
}

static void add_vantage(struct buf *s, const Ephor__Policy *p, const Ephor__Check *check)
{
    if (check->vantage == EPHOR__VANTAGE__VANTAGE_NUMBER) {
        setting_number(s, "vantage", check->vantage_count);
    } else if (check->vantage == EPHOR__VANTAGE__VANTAGE_NAMES) {
        setting_begin(s, "vantage");
        for (size_t i = 0; i < check->n_vantage_names; i++)
            setting_element(s, p->vantage_names[check->vantage_names[i]]);
        setting_end_list(s);
    } else {
        setting_text(s, "vantage",
                     check->placement == EPHOR__PLACEMENT__PLACEMENT_FIXED ? "all" : "auto");
    }
}

static void add_observers(struct buf *s, const Ephor__Check *check)
{
    if (check->observers > 0 && check->observers < OBSERVERS_MAX)
        setting_number(s, "observers", check->observers);
    else if (check->auto_observers)
        setting_text(s, "observers", "auto");
    else
        setting_text(s, "observers", check->observers == 0 ? "none" : "all");
}

/* The policy has all parameters as texts, and the lines of an array in one. */
static void add_param(struct buf *s, const char *name, const char *word, const char *value)
{
    if (strstr(" packets redirects lag_max ", word) != NULL) {
        buf_format(s, "\t%s=%lld", name, strtoll(value, NULL, 10));
    } else if (strcmp(name, "http2") == 0) {
        setting_bool(s, name, value[0] != '0');
    } else if (strcmp(name, "headers") == 0) {
        setting_begin(s, name);
        for (const char *line = value; *line != '\0'; line += *line == '\n') {
            buf_text(s, line == value ? "[ " : ", ");
            buf_quote_part(s, line, strcspn(line, "\n"));
            line += strcspn(line, "\n");
        }
        setting_end_list(s);
    } else {
        setting_text(s, strcmp(name, "told_as") == 0 ? "alias" : name, value);
    }
}

static void add_params_of(struct buf *s, const Ephor__Check *check, bool have_macros)
{
    char name[2 * NAME_SIZE], word[2 * NAME_SIZE + 2];
    for (size_t i = 0; i < check->n_params; i++) {
        const char *param = check->params[i];
        int size = (int)strcspn(param, "=");
        text_format(word, sizeof(word), " %.*s ", size, param);
        bool is_own =
            check->module[0] != '\0' && strstr(" tls tls_name tls_cert tls_key ", word) == NULL;
        text_format(name, sizeof(name), "%s%.*s", is_own ? "params." : "", size, param);
        text_format(word, sizeof(word), " %s ", name);
        if (have_macros == (strstr(" query base database user tls_name headers ", word) != NULL))
            add_param(s, name, word, param + size + (param[size] == '='));
    }
}

static void add_http(struct buf *s, const Ephor__Check *check)
{
    add_status(s, check);
    setting_text(s, "body", check->http_body);
    setting_bool(s, "keepalive", check->keepalive);
}

static const char *state_setting(Ephor__State state)
{
    return state == EPHOR__STATE__STATE_UNKNOWN   ? "unknown"
           : state == EPHOR__STATE__STATE_WARNING ? "warning"
                                                  : "critical";
}

/* What a node is asked: "disk", "/", "/var". */
static void add_figure(struct buf *s, const Ephor__Check *check)
{
    if (strcmp(check->type, "disk") == 0)
        setting_array(s, "disks", check->argv + 1, check->n_argv - 1);
    else if (check->n_argv == 2)
        setting_text(s, check->type, check->argv[1]);
}

static void add_tls(struct buf *s, const Ephor__Check *check)
{
    setting_bool(s, "tls_verify", check->tls_verify);
    setting_text(s, "tls_ca", check->tls_ca);
    setting_number(s, "tls_warning_days", check->tls_warning_days);
    setting_number(s, "tls_critical_days", check->tls_critical_days);
}

static bool is_plugin(const Ephor__Check *check)
{
    return check->kind == EPHOR__CHECK_KIND__PLUGIN ||
           check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN;
}

void guess_check(struct buf *s, const Ephor__Policy *p, const Ephor__Check *check)
{
    static const char *const scopes[] = {"member", "node", "vip"};
    setting_text(s, "type", policy_check_type(check));
    setting_text(s, "scope", scopes[(unsigned)check->scope % 3]);
    setting_duration(s, "interval", check->interval_ms);
    setting_duration(s, "timeout", check->timeout_ms);
    setting_duration(s, "slow", check->slow_ms);
    if (check->trend_s > 0)
        setting_duration(s, "trend", check->trend_s * INT64_C(1000));
    setting_duration(s, "retry", check->retry_ms);
    setting_number(s, "fall", check->fall);
    setting_number(s, "rise", check->rise);
    add_agree(s, check);
    add_vantage(s, p, check);
    add_observers(s, check);
    setting_bool(s, "confirm", check->confirm);
    setting_bool(s, "stagger", check->stagger);
    setting_bool(s, "failover", check->failover);
    add_hours(s, check->hours, check->n_hours);
    if (check->kind == EPHOR__CHECK_KIND__NODE_FIGURE)
        add_figure(s, check);
    if (is_plugin(check)) {
        setting_text(s, "via", check->kind == EPHOR__CHECK_KIND__PLUGIN ? "local" : "ssh");
        setting_text(s, "timeout_state", state_setting(check->timeout_state));
        setting_text(s, "exit_status", check->is_script ? "script" : "nagios");
        setting_bool(s, "resident", check->resident);
        setting_bool(s, "new_privileges", check->new_privileges);
    }
    if (check->kind == EPHOR__CHECK_KIND__PASSIVE) {
        setting_duration(s, "fresh", check->fresh_ms);
        setting_text(s, "stale_state", state_setting(check->timeout_state));
    }
    if (check->kind == EPHOR__CHECK_KIND__TCP || check->kind == EPHOR__CHECK_KIND__TALK)
        setting_number(s, "port", check->port);
    if (check->kind == EPHOR__CHECK_KIND__HTTP)
        add_http(s, check);
    if (check->kind == EPHOR__CHECK_KIND__HTTP || check->kind == EPHOR__CHECK_KIND__TALK)
        add_tls(s, check);
    if (check->module[0] != '\0')
        setting_text(s, "module", check->module);
    if (check->secret_file[0] != '\0')
        setting_text(s, "secret_file", check->secret_file);
    add_params_of(s, check, false);
}

void guess_words(struct buf *s, const Ephor__Check *check)
{
    if (is_plugin(check))
        setting_array(s, "command", check->argv, check->n_argv);
    if (check->kind == EPHOR__CHECK_KIND__TCP || check->kind == EPHOR__CHECK_KIND__TALK)
        setting_text(s, "host", check->host);
    if (check->kind == EPHOR__CHECK_KIND__HTTP) {
        setting_text(s, "url", check->url);
        setting_text(s, "vhost", check->http_host);
    }
    add_params_of(s, check, true);
}
