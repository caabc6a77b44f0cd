/* The policy fields of a core. */
#include "orchestrator/machine/policy/policy_message.h"

#include "orchestrator/base/network_plugins.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/machine/policy/definition.h"
#include "orchestrator/machine/policy/policy_duties.h"
#include "orchestrator/machine/policy/policy_replication.h"
#include "orchestrator/machine/policy/policy_sites.h"

#include <stdlib.h>
#include <string.h>

/* Bytes of the names of all parts of a kind, terminated. */
static uint32_t names_size(const struct packed_policy *p, uint32_t number)
{
    struct part_walk walk = part_walk(&p->bytes, number);
    struct policy_part part;
    size_t size = 0;
    while (part_next(&walk, &part))
        size += part.name.len + 1;
    return (uint32_t)size;
}

struct core_shape policy_shape(const struct packed_policy *p)
{
    struct core_shape shape = {.ids_size =
                                   names_size(p, POLICY_CHECKS) + names_size(p, POLICY_SERVICES),
                               .nodes = (uint32_t)p->few->n_nodes,
                               .services = (uint32_t)p->services,
                               .members = (uint32_t)p->members,
                               .checks = (uint32_t)p->checks,
                               .vips = (uint32_t)p->few->n_vips};
    policy_replication_shape(p->few, &shape);
    return shape;
}

static bool is_there(const Ephor__Action *action)
{
    return action != NULL && action->n_argv > 0;
}

static void fill_ties(const Ephor__Service *from, struct service_more *to)
{
    for (size_t i = 0; i < from->n_ties; i++)
        to->ties[i] = (struct tie){.kind = (uint8_t)from->ties[i]->kind,
                                   .other = (int32_t)from->ties[i]->other};
}

static void fill_steps(const Ephor__Service *from, struct service *to,
                       struct service_settings *settings)
{
    bool is_everywhere = from->run != EPHOR__RUN_MODE__ACTIVE_ONLY;
    to->fencing = (uint8_t)from->fencing;
    to->can_promote = is_everywhere && is_there(from->promote);
    to->can_demote = is_everywhere && is_there(from->demote);
    to->has_scores = to->can_promote && ocf_is_agent(from->promote->argv, from->promote->n_argv);
    to->is_clone = definition_is_clone(from);
    if (to->can_promote)
        settings->start_timeout_ms = from->promote->timeout_ms;
    if (to->can_demote)
        settings->stop_timeout_ms = from->demote->timeout_ms;
    settings->before_timeout_ms = is_there(from->before) ? from->before->timeout_ms : 0;
    settings->after_timeout_ms = is_there(from->after) ? from->after->timeout_ms : 0;
    to->awaits_after = from->after_awaited;
    to->takes_vips_first = from->vips_first;
}

static void fill_service(const Ephor__Service *from, struct core *core, int32_t i)
{
    struct service *to = core_service(core, i);
    struct service_settings settings = {
        .restart_timeout_ms = from->restart == NULL ? 0 : from->restart->timeout_ms,
        .start_timeout_ms = from->start == NULL ? 0 : from->start->timeout_ms,
        .stop_timeout_ms = from->stop == NULL ? 0 : from->stop->timeout_ms,
        .written_budgets = from->written_budgets,
    };
#define COPY(member, ...) settings.member = from->member;
    SERVICE_SETTINGS(COPY)
#undef COPY
    core_set_service_name(core, i, from->name);
    to->is_spread = from->spread;
    to->is_observed = from->observed;
    to->run = from->run == EPHOR__RUN_MODE__ACTIVE_ONLY ? RUN_ACTIVE : RUN_EVERYWHERE;
    to->can_restart = is_there(from->restart);
    to->failback_auto = from->failback_auto;
    fill_steps(from, to, &settings);
    core_set_settings(core, i, &settings);
}

static bool fill_services(const struct packed_policy *p, struct core *core)
{
    struct policy_walk walk = policy_walk(p);
    const Ephor__Service *from;
    for (int32_t i = 0; (from = policy_next_service(&walk)) != NULL; i++) {
        fill_service(from, core, i);
        if (from->n_ties > 0)
            fill_ties(from, core_change_service(core, core_service(core, i)));
    }
    return policy_walk_close(&walk);
}

static bool fill_members(const struct packed_policy *p, struct core *core)
{
    struct policy_walk walk = policy_walk(p);
    const Ephor__Member *from;
    for (int32_t i = 0; (from = policy_next_member(&walk)) != NULL; i++) {
        struct member *to = core_member(core, i);
        struct service *s = core_service(core, (int32_t)from->service);
        to->service = (int32_t)from->service;
        to->node = (int32_t)from->node;
        to->priority = (int32_t)from->priority;
        to->capacity = from->capacity > 0 ? from->capacity : 1;
        if (s->member_count++ == 0)
            s->member_first = i;
    }
    return policy_walk_close(&walk);
}

static bool is_of_host(const Ephor__Check *check)
{
    static const char *const types[] = {"icmp", "ssh", "load", "memory", "disk", "host"};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
        if (strcmp(check->type, types[i]) == 0)
            return true;
    return check->port == 22;
}

static bool has_thresholds(const Ephor__Check *check)
{
    for (size_t i = 0; i < check->n_params; i++)
        if (strstr(check->params[i], "critical=") != NULL)
            return true;
    return strcmp(check->type, "snmp") == 0;
}

static void fill_requests(const Ephor__Check *from, struct check *to)
{
    bool is_plugin = from->kind == EPHOR__CHECK_KIND__PLUGIN;
    enum network_plugin plugin =
        is_plugin ? network_plugin_find(from->argv, from->n_argv) : NETWORK_PLUGIN_NONE;
    to->is_connection = from->kind == EPHOR__CHECK_KIND__TCP || plugin == NETWORK_PLUGIN_CONNECTION;
    to->is_request = to->is_connection || plugin == NETWORK_PLUGIN_REQUEST ||
                     from->kind == EPHOR__CHECK_KIND__HTTP ||
                     (from->kind == EPHOR__CHECK_KIND__TALK && !to->is_ping);
    to->is_passive = from->kind == EPHOR__CHECK_KIND__PASSIVE;
    to->is_opaque = to->is_passive || (is_plugin && plugin == NETWORK_PLUGIN_NONE);
}

static void fill_rules(const Ephor__Check *from, struct check *to)
{
    to->confirm = from->confirm;
    to->asks_holder = from->kind == EPHOR__CHECK_KIND__HOLDER;
    to->is_ping = from->kind == EPHOR__CHECK_KIND__TALK && strcmp(from->type, "icmp") == 0;
    to->is_of_host = is_of_host(from);
    to->is_monitor = from->kind == EPHOR__CHECK_KIND__NODE_AGENT;
    to->has_thresholds = has_thresholds(from);
    fill_requests(from, to);
    to->covers_host = strcmp(from->type, "host") == 0;
    to->asks_fence = from->kind == EPHOR__CHECK_KIND__FENCE_DEVICE;
    to->runs_on_node = policy_is_remote_check(from) && !to->asks_fence;
    to->agree = (uint8_t)from->agree;
    to->agree_count = (uint16_t)from->agree_count;
    to->vantage = (uint8_t)from->vantage;
    to->vantage_count = (uint8_t)from->vantage_count;
    for (size_t i = 0; i < from->n_vantage_names; i++)
        to->vantage_names |= UINT32_C(1) << from->vantage_names[i];
    to->observers = (uint16_t)from->observers;
    /* Earlier versions ignore a placement, so a policy cannot be refused because of it. */
    if (to->vantage == VANTAGE_ALL && (unsigned)from->placement < PLACEMENT_COUNT)
        to->placement = (uint8_t)from->placement;
    to->auto_observers = from->auto_observers && from->observers == 0 &&
                         distribution_places((enum placement)to->placement, 1) > 0;
    to->fall = from->fall < UINT16_MAX ? (uint16_t)from->fall : UINT16_MAX;
    to->rise = from->rise < UINT16_MAX ? (uint16_t)from->rise : UINT16_MAX;
    to->hash = policy_check_hash(from);
}

static bool may_be_lost(const Ephor__Check *check)
{
    return check->kind == EPHOR__CHECK_KIND__PLUGIN || check->kind == EPHOR__CHECK_KIND__TCP ||
           check->kind == EPHOR__CHECK_KIND__HTTP || check->kind == EPHOR__CHECK_KIND__TALK;
}

/* Asked again and again until `fall` answers say so, each of which may take all of its time. */
static void fill_judged(const Ephor__Check *from, struct node *node)
{
    uint64_t ms = (uint64_t)from->fall * ((uint64_t)from->timeout_ms + from->retry_ms);
    ms = ms < JUDGED_MAX_MS - JUDGED_SLACK_MS ? ms + JUDGED_SLACK_MS : JUDGED_MAX_MS;
    uint32_t *judged_ms = from->failover ? &node->judged_ms : &node->silence_judged_ms;
    if (ms > *judged_ms)
        *judged_ms = (uint32_t)ms;
}

/* The paths are those of Patroni. */
static bool wants_primary(const Ephor__Check *check)
{
    static const char *const paths[] = {"/primary", "/master", "/leader", "/read-write"};
    const char *path = strrchr(check->url, '/');
    for (size_t i = 0; path != NULL && i < sizeof(paths) / sizeof(paths[0]); i++)
        if (strcmp(path, paths[i]) == 0)
            return true;
    for (size_t i = 0; i < check->n_params; i++)
        if (strcmp(check->params[i], "role=primary") == 0 ||
            strcmp(check->params[i], "role=master") == 0)
            return true;
    return false;
}

/* A deposed primary needs some seconds to step down, and then the check has to notice that. */
static void fill_election(const Ephor__Check *from, struct core *core, struct check *to)
{
    enum { STEP_DOWN_MS = 10000 };
    struct service_more *more =
        core_change_service(core, core_service(core, core_member(core, to->target)->service));
    uint64_t ms =
        to->fall * ((uint64_t)from->timeout_ms + from->retry_ms) + from->interval_ms + STEP_DOWN_MS;
    to->wants_primary = true;
    more->may_share_role |= strcmp(from->type, "mysql") == 0 || strcmp(from->type, "mongodb") == 0;
    if (ms > more->handover_ms)
        more->handover_ms = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

static bool fill_checks(const struct packed_policy *p, struct core *core, int32_t first)
{
    struct policy_walk walk = policy_walk(p);
    const Ephor__Check *from;
    for (int32_t i = first; (from = policy_next_check(&walk)) != NULL; i++) {
        struct check *to = core_check(core, i);
        core_set_check_id(core, i, from->id);
        to->scope = (uint8_t)from->scope;
        to->failover = from->failover;
        to->target = (int32_t)from->target;
        fill_rules(from, to);
        if (to->scope == SCOPE_MEMBER && to->failover && wants_primary(from))
            fill_election(from, core, to);
        if (to->scope == SCOPE_NODE && (to->failover || may_be_lost(from)))
            fill_judged(from, core_node(core, to->target));
    }
    return policy_walk_close(&walk);
}

/* One device after the other may be tried. */
static uint32_t fence_timeout_ms(const Ephor__Policy *p, const Ephor__Node *node)
{
    uint32_t timeout_ms = 0;
    for (size_t i = 0; i < node->n_fences; i++)
        timeout_ms += p->fences[node->fences[i]]->timeout_ms + FENCE_ENDS_MS;
    return timeout_ms;
}

static void fill_nodes(const Ephor__Policy *p, struct core *core, size_t first)
{
    for (size_t i = first; i < p->n_nodes; i++) {
        struct node *to = core_node(core, (int32_t)i);
        text_copy(to->name, sizeof(to->name), p->nodes[i]->name);
        text_copy(to->address, sizeof(to->address), p->nodes[i]->address);
        to->port = (uint16_t)p->nodes[i]->port;
        to->is_local = p->nodes[i]->transport == EPHOR__TRANSPORT__LOCAL;
        to->is_discovered = p->nodes[i]->discovered != NULL;
        to->is_seen_only = p->nodes[i]->transport == EPHOR__TRANSPORT__TRANSPORT_NONE;
        to->is_monitored = policy_is_monitored(p->nodes[i], false);
        to->is_unguarded = p->nodes[i]->unguarded;
        to->fence_timeout_ms = fence_timeout_ms(p, p->nodes[i]);
        to->site = site_find(core, p->nodes[i]->site);
        to->capacity = p->nodes[i]->capacity;
        for (size_t k = 0; k < p->nodes[i]->n_parents; k++)
            to->parents[k] = (int32_t)p->nodes[i]->parents[k];
    }
}

/* Appended nodes are no members, so they need no such step. */
static void fill_needed_nodes(const struct packed_policy *policy, struct core *core)
{
    struct node_use *uses = policy_list_uses(&policy->bytes, policy->few);
    for (size_t i = 0; i < policy->few->n_nodes; i++)
        core_node(core, (int32_t)i)->is_monitored &= !uses[i].is_needed;
    free(uses);
}

static void fill_provider(const Ephor__Vip *vip, struct core *core, struct service *to)
{
    uint32_t ms = vip->provider == NULL ? 0 : vip->provider->timeout_ms + ORDER_SLACK_MS;
    if (ms > core_service_more(core, to)->provider_ms)
        core_change_service(core, to)->provider_ms = ms;
}

static void fill_vips(const Ephor__Policy *p, struct core *core)
{
    for (size_t i = 0; i < p->n_vips; i++) {
        struct vip *to = core_vip(core, (int32_t)i);
        text_copy(to->name, sizeof(to->name), p->vips[i]->name);
        text_copy(to->address, sizeof(to->address), p->vips[i]->address);
        text_copy(to->interface, sizeof(to->interface), p->vips[i]->interface);
        to->service = (int32_t)p->vips[i]->service;
        to->lease_ms = p->vips[i]->lease_ms;
        to->guarded_lease_ms = p->vips[i]->guarded_lease_ms;
        to->short_lease_ms = p->vips[i]->short_lease_ms;
        to->site = site_find(core, p->vips[i]->site);
        to->load = p->vips[i]->load > 0 ? p->vips[i]->load : 1;
        to->partnered_lease_ms = p->vips[i]->partnered_lease_ms;
        to->has_no_promises = p->vips[i]->no_promises;
        to->role_grace_ms = p->vips[i]->role == NULL ? 0 : p->vips[i]->role->grace_ms;
        to->is_kept = p->vips[i]->keep;
        to->has_provider = p->vips[i]->provider != NULL;
        to->provider_site =
            to->has_provider ? site_find(core, p->vips[i]->provider->site) : NO_SITE;
        fill_provider(p->vips[i], core, core_service(core, to->service));
    }
}

bool policy_fill_appended(const struct packed_policy *policy, struct core *core,
                          const struct core_shape *before)
{
    fill_nodes(policy->few, core, before->nodes);
    return fill_checks(policy, core, (int32_t)before->checks);
}

bool policy_fill(const struct packed_policy *policy, struct core *core)
{
    const Ephor__Policy *p = policy->few;
    text_copy(core->name, sizeof(core->name), p->name);
    core->fence_after_ms = p->fence_after_ms;
    core->fences_max = p->fences_max;
    core->fences_window_ms = p->fences_window_ms;
    core->failed_nodes_max = p->failed_nodes_max;
    core->failed_nodes_window_ms = p->failed_nodes_window_ms;
    core->has_sources = p->n_sources > 0;
    core->calm_ms = p->fast ? p->calm_ms : 0;
    for (size_t i = 0; i < p->n_vantage_names; i++)
        text_copy(core->vantage_names[i], NAME_SIZE, p->vantage_names[i]);
    policy_sites_fill(p, &core->sites);
    fill_nodes(p, core, 0);
    if (!fill_services(policy, core) || !fill_members(policy, core) ||
        !fill_checks(policy, core, 0))
        return false;
    fill_vips(p, core);
    fill_needed_nodes(policy, core);
    policy_replication_fill(p, core);
    return true;
}
