#include "orchestrator/config/groups/role_lease.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/groups/vip_ports.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/core/limits.h"

#include <string.h>

#define PREFIX "services.*.role_lease"

enum { GRACE_MS = 1000, WATCHDOG_GRACE_MS = 10000, WATCHDOG_MIN_MS = 2000 };

static bool has_role(const struct conf_scope *service)
{
    return conf_service_run(service) == EPHOR__RUN_MODE__ACTIVE_ONLY ||
           conf_setting_bool(service, "promotable") ||
           (conf_value_child(service->own, "promote") != NULL &&
            conf_value_child(service->own, "demote") != NULL);
}

static const char *address_of(struct conf_doc *doc, const struct conf_value *service)
{
    return conf_arena_format(doc->arena, ROLE_PREFIX "%.*s",
                             (int)(ADDRESS_SIZE - sizeof(ROLE_PREFIX)), service->name);
}

/* Returns the agent of the service if that gives access to storage, or NULL. */
static const char *find_storage_agent(const struct conf_value *service)
{
    static const char *const types[] = {"Filesystem", "LVM",   "drbd",          "iscsi",
                                        "iSCSI",      "Raid1", "mdraid",        "ZFS",
                                        "crypt",      "rbd",   "VirtualDomain", "Xen"};
    const struct conf_value *command = conf_action_command(conf_value_child(service, "agent"));
    const struct conf_value *agent = command == NULL ? NULL : conf_next_text(command->first);
    const char *type = agent == NULL ? NULL : strrchr(agent->text, ':');
    for (size_t i = 0; type != NULL && i < sizeof(types) / sizeof(types[0]); i++)
        if (text_starts_with(type + 1, types[i]) || strstr(type, ".mount") != NULL)
            return agent->text;
    return NULL;
}

struct role_rules {
    struct conf_issues *issues;
    struct conf_doc *doc;
    struct conf_value *owners; /* Its children are markers, and ports and watchdogs of nodes. */
    struct conf_value *service;
};

/* Returns the owner of the key if that is another one, or NULL. */
static const char *claim(struct role_rules *r, const char *node, const char *what,
                         const char *owner)
{
    const char *key = conf_arena_format(r->doc->arena, "%s:%s", node, what);
    struct conf_value *entry = conf_value_own(r->owners, key);
    if (entry != NULL)
        return strcmp(entry->text, owner) == 0 ? NULL : entry->text;
    entry = conf_value_new(r->doc->arena, CONF_STRING, key, NULL, 0);
    entry->text = owner;
    conf_value_append(r->doc->arena, r->owners, entry);
    return NULL;
}

static void check_node(struct role_rules *r, const struct conf_value *group,
                       const struct conf_value *node)
{
    struct conf_value *watchdog = conf_value_child(group, "watchdog");
    const char *other = watchdog == NULL || watchdog->is_bad
                            ? NULL
                            : claim(r, node->name, "watchdog", watchdog->text);
    if (other != NULL)
        conf_issue(r->issues, watchdog, NULL,
                   "another service uses '%s' on node '%s'; name the same device", other,
                   node->name);
    CONF_EACH_TEXT(port, conf_value_child(group, "ports"))
    {
        const char *number = conf_arena_format(r->doc->arena, "%u", conf_port_number(port));
        if (port->is_bad || !conf_rules_spare_ssh(r->issues, r->doc, port, node))
            continue;
        other = claim(r, node->name, number, r->service->name);
        if (other != NULL)
            conf_issue(r->issues, port, NULL,
                       "port %s of node '%s' belongs to service '%s'; use another one, because it "
                       "is closed on all addresses of the node",
                       number, node->name, other);
    }
}

static void check_group(struct role_rules *r, struct conf_value *group)
{
    struct conf_issues *issues = r->issues;
    struct conf_value *grace = conf_value_child(group, "grace");
    const struct conf_value *ports = conf_value_child(group, "ports");
    struct conf_value *watchdog = conf_value_child(group, "watchdog");
    const char *agent = find_storage_agent(r->service);
    if (watchdog == NULL && agent != NULL)
        conf_issue(issues, group, "watchdog",
                   "is missing; closed ports do not keep %.60s from writing to its storage: name a "
                   "device such as \"/dev/watchdog\", or use fence devices instead",
                   agent);
    else if (watchdog == NULL && (ports == NULL || (!ports->is_bad && ports->count == 0)))
        conf_issue(issues, group, "ports",
                   "is missing; list the TCP ports of the service, or name a watchdog");
    if (watchdog != NULL && !watchdog->is_bad && !lease_is_watchdog(watchdog->text))
        conf_issue(issues, watchdog, NULL, "'%.60s' is not a device such as \"/dev/watchdog\"",
                   watchdog->text);
    if (watchdog != NULL && grace != NULL && !grace->is_bad && grace->number < WATCHDOG_MIN_MS)
        conf_issue(issues, grace, NULL, "is too short for a watchdog; use at least \"2s\"");
    CONF_EACH_GROUP(member, conf_value_child(r->service, "members"))
    {
        const struct conf_value *name = conf_value_child(member, "node");
        const struct conf_value *node =
            name == NULL || name->is_bad
                ? NULL
                : conf_value_child(conf_doc_map(r->doc, "nodes"), name->text);
        if (node != NULL && !node->is_bad)
            check_node(r, group, node);
    }
}

static void check_marker(struct role_rules *r)
{
    struct lease_name marker = lease_name_of(address_of(r->doc, r->service), INTERFACE_NONE);
    const char *other = claim(r, "", marker.address, r->service->name);
    if (other != NULL)
        conf_issue(r->issues, r->service, NULL,
                   "its role happens to have the same marker (%s) as that of '%s'; begin its name "
                   "differently",
                   marker.address, other);
}

/* Release 0.4.0 accepts this where only the agent implies the role. */
static void report_missing(struct conf_issues *issues, const struct conf_scope *scope,
                           struct conf_value *service)
{
    static const char advice[] = "fencing = \"lease\" needs the ports of the service, as in "
                                 "role_lease : { ports = [ 5432 ]; };";
    if (conf_setting(scope, "run") == NULL &&
        conf_service_run(scope) == EPHOR__RUN_MODE__ACTIVE_ONLY)
        conf_warn(issues, service, "has no role_lease, so its role is not leased; %s", advice);
    else
        conf_issue(issues, service, "role_lease", "is missing; %s", advice);
}

void conf_rules_role_leases(struct conf_issues *issues, struct conf_doc *doc)
{
    struct role_rules r = {.issues = issues,
                           .doc = doc,
                           .owners = conf_value_new(doc->arena, CONF_GROUP, NULL, NULL, 0)};
    CONF_EACH_GROUP(service, conf_doc_map(doc, "services"))
    {
        struct conf_scope scope = conf_scope_of(doc, "services.*", service);
        struct conf_value *group = conf_value_child(service, "role_lease");
        bool is_wanted = conf_setting_is(&scope, "fencing", "lease");
        if (group == NULL && is_wanted && has_role(&scope))
            report_missing(issues, &scope, service);
        if (group == NULL || group->is_bad)
            continue;
        r.service = service;
        if (!is_wanted)
            conf_issue(issues, group, NULL, "has no effect without fencing = \"lease\"");
        else if (!has_role(&scope))
            conf_issue(issues, group, NULL,
                       "needs a role that can end: set run = \"active\", or promote and demote");
        else
            check_group(&r, group);
        check_marker(&r);
    }
}

static Ephor__RoleLease *build_role(struct conf *conf, const struct conf_value *group,
                                    const Ephor__Service *service)
{
    struct conf_scope scope = conf_scope_of(&conf->doc, PREFIX, group);
    const struct conf_value *ports = conf_value_child(group, "ports");
    const struct conf_value *watchdog = conf_value_child(group, "watchdog");
    const struct conf_value *grace = conf_value_child(group, "grace");
    struct conf_value *stop = conf_value_child(group, "stop");
    Ephor__RoleLease *role = conf_arena_take(&conf->arena, sizeof(*role));
    ephor__role_lease__init(role);
    role->ports = conf_arena_take(&conf->arena, (conf_count(ports) + 1) * sizeof(uint32_t));
    CONF_EACH_TEXT(port, ports)
    {
        role->ports[role->n_ports++] = conf_port_number(port);
    }
    role->stop = stop != NULL ? conf_build_action(conf, "services.*.restart", stop)
                 : service->run == EPHOR__RUN_MODE__ACTIVE_ONLY ? service->stop
                                                                : service->demote;
    if (watchdog != NULL)
        role->watchdog = conf_borrow(watchdog->text);
    role->grace_ms = grace != NULL      ? (uint32_t)grace->number
                     : watchdog != NULL ? WATCHDOG_GRACE_MS
                                        : GRACE_MS;
    role->duration_ms = conf_setting_u32(&scope, "duration");
    if (role->duration_ms < conf->local.shortest_lease_ms) /* It has to outlast an election. */
        role->duration_ms = (conf->local.shortest_lease_ms + 99) / 100 * 100;
    return role;
}

/* A mistyped port would show only in a partition. */
static void compare_with_checks(struct conf_issues *issues, struct conf_value *ports,
                                const Ephor__Policy *policy, const Ephor__Vip *vip)
{
    uint32_t checked = 0;
    for (size_t i = 0; i < policy->n_checks && vip->role->n_ports > 0; i++) {
        const Ephor__Check *check = policy->checks[i];
        if (check->scope != EPHOR__SCOPE__MEMBER || check->port == 0 ||
            policy->members[check->target]->service != vip->service)
            continue;
        checked = check->port;
        for (size_t k = 0; k < vip->role->n_ports; k++)
            if (vip->role->ports[k] == checked)
                return;
    }
    if (checked != 0)
        conf_warn(issues, ports,
                  "lacks port %u, which the service's checks use; add it, or its clients are not "
                  "kept away when the lease ends",
                  checked);
}

void conf_build_role_leases(struct conf *conf, struct conf_issues *issues, Ephor__Policy *policy)
{
    CONF_EACH_GROUP(service, conf_doc_map(&conf->doc, "services"))
    {
        const struct conf_value *group = conf_value_child(service, "role_lease");
        if (group == NULL)
            continue;
        Ephor__Vip *vip = conf_arena_take(&conf->arena, sizeof(*vip));
        ephor__vip__init(vip);
        vip->name = conf_arena_format(&conf->arena, "%.*s.role", (int)(NAME_SIZE - sizeof(".role")),
                                      service->name);
        vip->address = conf_borrow(address_of(&conf->doc, service));
        vip->interface = conf_borrow(INTERFACE_NONE);
        vip->service = service->order;
        vip->role = build_role(conf, group, policy->services[service->order]);
        vip->guarded_lease_ms = vip->role->duration_ms;
        vip->lease_ms = (vip->guarded_lease_ms + 999) / 1000 * 1000;
        for (size_t i = 0; i < policy->n_vips; i++)
            vip->no_promises |=
                policy->vips[i]->service == vip->service && policy->vips[i]->no_promises;
        compare_with_checks(issues, conf_value_child(group, "ports"), policy, vip);
        policy->vips[policy->n_vips++] = vip;
    }
}
