/* From a policy's message back to the words of the file. */
#include "orchestrator/machine/policy_settings.h"

#include "orchestrator/base/availability.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/machine/policy_message.h"
#include "orchestrator/machine/policy_replication.h"
#include "orchestrator/machine/policy_values.h"

#include <string.h>

/* ---------------------------------------------------------------- the objects' settings */

static void take_node(struct policy_settings *s, const struct policy_objects *objects, uint32_t i)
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
    struct buf *out = setting_begin(s, "checks");
    size_t at = out->size;
    for (uint32_t c = objects->node_checks[i]; c != 0; c = objects->next_check[c - 1])
        setting_element(out, at, p->checks[c - 1]->name);
    setting_end_list(out, at);
    out = setting_begin(s, "parents");
    at = out->size;
    for (size_t k = 0; k < node->n_parents; k++)
        setting_element(out, at, p->nodes[node->parents[k]]->name);
    setting_end_list(out, at);
    out = setting_begin(s, "fence");
    at = out->size;
    for (size_t k = 0; k < node->n_fences; k++)
        setting_element(out, at, p->fences[node->fences[k]]->name);
    setting_end_list(out, at);
    setting_number(s, "capacity", node->capacity);
    setting_text(s, "alias", node->alias);
}

static void take_fence(struct policy_settings *s, const Ephor__Fence *fence)
{
    setting_text(s, "agent", fence->agent);
    setting_array(s, "options", fence->options, fence->n_options);
    setting_text(s, "secret", fence->secret);
    setting_text(s, "action", fence->reboots ? "reboot" : "off");
    setting_duration(s, "timeout", fence->timeout_ms);
}

/* [ "mon,tue 08:00-18:00" ] */
static void add_hours(struct policy_settings *s, Ephor__Hours *const *list, size_t count)
{
    static const char *const days[] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
    struct buf *out = setting_begin(s, "hours");
    for (size_t i = 0; i < count; i++) {
        const Ephor__Hours *hours = list[i];
        const char *before = i == 0 ? "[ \"" : ", \"";
        for (int day = 0; day < 7; day++) {
            if ((hours->days >> day & 1) == 0)
                continue;
            buf_format(out, "%s%s", before, days[day]);
            before = ",";
        }
        buf_format(out, " %02u:%02u-%02u:%02u\"", hours->from_minute / 60, hours->from_minute % 60,
                   hours->to_minute / 60, hours->to_minute % 60);
    }
    buf_text(out, count == 0 ? "[]" : " ]");
}

/* What labels find may change without the selectors. */
static void add_select(struct policy_settings *s, const Ephor__Receiver *receiver)
{
    setting_array(s, "select", receiver->select, receiver->n_select);
    if (receiver->n_select > 0)
        buf_format(&s->text, " (%zu services, %zu nodes)", receiver->n_services, receiver->n_nodes);
}

static void take_receiver(struct policy_settings *s, const Ephor__Receiver *receiver)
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
    add_select(s, receiver);
}

void policy_settings_take_recovery(struct policy_settings *s, const Ephor__Policy *p)
{
    buf_clear(&s->text);
    s->count = 0;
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

void policy_settings_take_roll(struct policy_settings *s, const Ephor__Policy *p)
{
    s->count = 0;
    buf_clear(&s->text);
    setting_array(s, "commands", p->roll_commands, p->n_roll_commands);
}

void policy_settings_take_public(struct policy_settings *s, const Ephor__Policy *p)
{
    const Ephor__PublicPage *page = p->public_page;
    buf_clear(&s->text);
    s->count = 0;
    if (page == NULL)
        return;
    setting_text(s, "title", page->title);
    setting_text(s, "url", page->url);
    setting_text(s, "language", page->language);
    struct buf *out = setting_begin(s, "services");
    for (size_t i = 0; i < page->n_services; i++) {
        buf_text(out, i == 0 ? "( { service = " : ", { service = ");
        buf_quote(out, page->services[i]->service);
        buf_text(out, "; name = ");
        buf_quote(out, page->services[i]->name);
        buf_text(out, i + 1 == page->n_services ? "; } )" : "; }");
    }
}

/* { name = "value"; ... }, of words "name=value" */
static void add_params(struct policy_settings *s, const char *name, char *const *words,
                       size_t count)
{
    struct buf *out = setting_begin(s, name);
    for (size_t i = 0; i < count; i++) {
        size_t size = strcspn(words[i], "=");
        buf_format(out, "%s%.*s = ", i == 0 ? "{ " : " ", (int)size, words[i]);
        buf_quote(out, words[i] + size + (words[i][size] == '='));
        buf_text(out, ";");
    }
    buf_text(out, " }");
}

static void add_provider(struct policy_settings *s, const Ephor__Provider *provider)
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

static void take_vip(struct policy_settings *s, const struct policy_objects *objects, uint32_t i)
{
    const Ephor__Vip *vip = objects->policy->vips[i];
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

static void add_members(struct policy_settings *s, const struct policy_objects *objects, uint32_t i)
{
    const Ephor__Policy *p = objects->policy;
    struct buf *out = setting_begin(s, "members");
    uint32_t first = objects->first_member[i];
    buf_text(out, "(");
    for (size_t m = first == 0 ? p->n_members : first - 1;
         m < p->n_members && p->members[m]->service == i; m++) {
        buf_text(out, m + 1 == first ? " { node = " : ", { node = ");
        buf_quote(out, p->nodes[p->members[m]->node]->name);
        buf_format(out, "; priority = %u; ", p->members[m]->priority);
        if (p->members[m]->capacity > 1)
            buf_format(out, "capacity = %u; ", p->members[m]->capacity);
        buf_text(out, "}");
    }
    buf_text(out, " )");
}

/* Every member (or VIP) has the same ones: those of the first tell. */
static void add_service_checks(struct policy_settings *s, const struct policy_objects *objects,
                               uint32_t i)
{
    const Ephor__Policy *p = objects->policy;
    struct buf *out = setting_begin(s, "checks");
    size_t at = out->size;
    for (uint32_t c = objects->service_checks[i]; c != 0; c = objects->next_check[c - 1]) {
        const Ephor__Check *check = p->checks[c - 1];
        uint32_t first =
            check->scope == EPHOR__SCOPE__VIP ? objects->service_vips[i] : objects->first_member[i];
        if (check->target + 1 == first)
            setting_element(out, at, check->name);
    }
    setting_end_list(out, at);
}

static void add_agent(struct policy_settings *s, const Ephor__Service *service)
{
    const Ephor__Action *actions[] = {service->restart, service->start, service->stop,
                                      service->promote, service->demote};
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (actions[i] == NULL || !ocf_is_agent(actions[i]->argv, actions[i]->n_argv))
            continue;
        struct buf *out = setting_begin(s, "agent.command");
        size_t at = out->size;
        setting_element(out, at, actions[i]->argv[0]);
        for (size_t k = 0; k < actions[i]->n_params; k++)
            setting_element(out, at, actions[i]->params[k]);
        setting_end_list(out, at);
        setting_duration(s, "agent.timeout", actions[i]->timeout_ms);
        return;
    }
}

static void add_ties(struct policy_settings *s, const Ephor__Policy *p,
                     const Ephor__Service *service)
{
    static const char *const names[] = {"",         "requires", "after",
                                        "together", "apart",    "inhibited_by"};
    for (int kind = EPHOR__TIE_KIND__TIE_REQUIRES; kind <= EPHOR__TIE_KIND__TIE_INHIBITED_BY;
         kind++) {
        struct buf *out = NULL;
        size_t at = 0;
        for (size_t i = 0; i < service->n_ties; i++) {
            if ((int)service->ties[i]->kind != kind)
                continue;
            if (out == NULL) {
                out = setting_begin(s, names[kind]);
                at = out->size;
            }
            setting_element(out, at, p->services[service->ties[i]->other]->name);
        }
        if (out != NULL)
            setting_end_list(out, at);
    }
}

static void add_action(struct policy_settings *s, const char *command, const char *timeout,
                       const Ephor__Action *action)
{
    /* What a resource agent does has no command of its own in the file. */
    if (action == NULL || action->n_argv == 0 || ocf_is_agent(action->argv, action->n_argv))
        return;
    setting_array(s, command, action->argv, action->n_argv);
    setting_duration(s, timeout, action->timeout_ms);
}

static void add_replication(struct policy_settings *s, const Ephor__Replication *r)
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
}

static void take_service(struct policy_settings *s, const struct policy_objects *objects,
                         uint32_t i)
{
    static const char *const fencings[] = {"auto", "required", "none"};
    static const char *const awaited[] = {"none", "before", "after", "both"};
    const Ephor__Service *service = objects->policy->services[i];
    add_members(s, objects, i);
    add_service_checks(s, objects, i);
    struct buf *out = setting_begin(s, "vips");
    size_t at = out->size;
    for (uint32_t v = objects->service_vips[i]; v != 0; v = objects->next_vip[v - 1])
        setting_element(out, at, objects->policy->vips[v - 1]->name);
    setting_end_list(out, at);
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
    setting_duration(s, "restart_grace", service->restart_grace_ms);
    setting_duration(s, "hold_down", service->hold_down_ms);
    setting_text(s, "failback", service->failback_auto ? "auto" : "manual");
    setting_duration(s, "failback_after", service->failback_after_ms);
    setting_number(s, "moves_max", service->moves_max);
    setting_duration(s, "moves_window", service->moves_window_ms);
}

static void add_status(struct policy_settings *s, const Ephor__Check *check)
{
    char text[32];
    text_format(text, sizeof(text),
                check->http_status_min == check->http_status_max ? "%u" : "%u-%u",
                check->http_status_min, check->http_status_max);
    setting_text(s, "status", text);
}

static void add_agree(struct policy_settings *s, const Ephor__Check *check)
{
    static const char *const words[] = {"majority", "all", "any"};
    if (check->agree == EPHOR__AGREE__AGREE_NUMBER)
        setting_number(s, "agree", check->agree_count);
    else
        setting_text(s, "agree", words[(unsigned)check->agree % 3]);
}

static void add_vantage(struct policy_settings *s, const Ephor__Policy *p,
                        const Ephor__Check *check)
{
    if (check->vantage == EPHOR__VANTAGE__VANTAGE_NUMBER) {
        setting_number(s, "vantage", check->vantage_count);
    } else if (check->vantage == EPHOR__VANTAGE__VANTAGE_NAMES) {
        struct buf *out = setting_begin(s, "vantage");
        size_t at = out->size;
        for (size_t i = 0; i < check->n_vantage_names; i++)
            setting_element(out, at, p->vantage_names[check->vantage_names[i]]);
        setting_end_list(out, at);
    } else {
        setting_text(s, "vantage",
                     check->placement == EPHOR__PLACEMENT__PLACEMENT_FIXED ? "all" : "auto");
    }
}

static void add_observers(struct policy_settings *s, const Ephor__Check *check)
{
    if (check->observers > 0 && check->observers < OBSERVERS_MAX)
        setting_number(s, "observers", check->observers);
    else if (check->auto_observers)
        setting_text(s, "observers", "auto");
    else
        setting_text(s, "observers", check->observers == 0 ? "none" : "all");
}

/* Those that only some types of checks have, and no field in the message. */
static void add_params_of(struct policy_settings *s, const Ephor__Check *check)
{
    char name[NAME_SIZE];
    if (check->module[0] != '\0')
        setting_text(s, "module", check->module);
    if (check->secret_file[0] != '\0')
        setting_text(s, "secret_file", check->secret_file);
    for (size_t i = 0; i < check->n_params; i++) {
        text_format(name, sizeof(name), "%.*s", (int)strcspn(check->params[i], "="),
                    check->params[i]);
        setting_text(s, name, check->params[i] + strcspn(check->params[i], "=") + 1);
    }
}

static void add_http(struct policy_settings *s, const Ephor__Check *check)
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
static void add_figure(struct policy_settings *s, const Ephor__Check *check)
{
    if (strcmp(check->type, "disk") == 0)
        setting_array(s, "disks", check->argv + 1, check->n_argv - 1);
    else if (check->n_argv == 2)
        setting_text(s, check->type, check->argv[1]);
}

static void add_tls(struct policy_settings *s, const Ephor__Check *check)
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

static void take_check(struct policy_settings *s, const Ephor__Policy *p, const Ephor__Check *check)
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
    add_params_of(s, check);
}

void policy_settings_take(struct policy_settings *s, const struct policy_objects *objects,
                          enum policy_noun noun, uint32_t number)
{
    buf_clear(&s->text);
    s->count = 0;
    switch (noun) {
    case POLICY_NODE:
        take_node(s, objects, number);
        break;
    case POLICY_CHECK:
        take_check(s, objects->policy, objects->policy->checks[number]);
        break;
    case POLICY_VIP:
        take_vip(s, objects, number);
        break;
    case POLICY_SERVICE:
        take_service(s, objects, number);
        break;
    case POLICY_FENCE:
        take_fence(s, objects->policy->fences[number]);
        break;
    case POLICY_RECEIVER:
        take_receiver(s, objects->policy->receivers[number]);
        break;
    case POLICY_NOUNS:
        NEVER("noun of a policy");
    }
}

void policy_settings_take_words(struct policy_settings *s, const Ephor__Check *check)
{
    buf_clear(&s->text);
    s->count = 0;
    if (is_plugin(check))
        setting_array(s, "command", check->argv, check->n_argv);
    if (check->kind == EPHOR__CHECK_KIND__TCP || check->kind == EPHOR__CHECK_KIND__TALK)
        setting_text(s, "host", check->host);
    if (check->kind == EPHOR__CHECK_KIND__HTTP) {
        setting_text(s, "url", check->url);
        setting_text(s, "vhost", check->http_host);
    }
}

bool policy_words_are_alike(const Ephor__Check *a, const Ephor__Check *b)
{
    if (a->n_argv != b->n_argv || strcmp(a->host, b->host) != 0 || strcmp(a->url, b->url) != 0 ||
        strcmp(a->http_host, b->http_host) != 0)
        return false;
    for (size_t i = 0; i < a->n_argv; i++)
        if (strcmp(a->argv[i], b->argv[i]) != 0)
            return false;
    return true;
}
