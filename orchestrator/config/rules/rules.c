/* What the values mean to each other: references, with a guess at what was meant, and what a
 * configuration must have to make sense. Runs on what the validator left good, so that all errors
 * are told in one pass; a rule about something that is absent is silent where a bad value may be
 * the reason. */
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/config/builder/build.h"

#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/groups/login.h"
#include "orchestrator/config/groups/model_services.h"
#include "orchestrator/config/groups/quorum_engine.h"
#include "orchestrator/config/groups/role_lease.h"
#include "orchestrator/config/groups/vip_ports.h"
#include "orchestrator/config/schema/format.h"

#include <string.h>

struct rules {
    struct conf_issues *issues;
    struct conf_doc *doc;
    struct conf_value *nodes, *checks, *vips, *services; /* the maps; NULL: none */
    bool *node_used, *check_used;                        /* by order in the map */
    struct looked *looked;                               /* likewise of checks */
    bool *node_seen;                                     /* scratch of leads_to */
    const struct conf_value **vip_owner;                 /* services */
    bool has_acting;                                     /* a service in mode act */
    uint64_t instances;
    uint32_t election_ms, heartbeat_ms, engine_ms;
};

/* ---------------------------------------------------------------- references */

static const struct conf_value *array_of(const struct conf_value *group, const char *name)
{
    const struct conf_value *array = conf_value_child(group, name);
    return array != NULL && conf_value_is_sequence(array) ? array : NULL;
}

struct looked { /* what services ask of a check, looked up once */
    bool is_known, may_move, asks_agent;
    bool rests; /* it may move something, and is not asked at all times */
    int scope;
};

static const struct looked *look_at(const struct rules *rules, const struct conf_value *check)
{
    struct looked *looked = &rules->looked[check->order];
    if (looked->is_known)
        return looked;
    struct conf_scope scope = conf_scope_of(rules->doc, "checks.*", check);
    *looked = (struct looked){.is_known = true,
                              .may_move = conf_setting_bool(&scope, "failover"),
                              .asks_agent = strcmp(conf_setting_text(&scope, "type"), "agent") == 0,
                              .scope = conf_setting_choice(&scope, "scope")};
    looked->rests = looked->may_move && conf_count(conf_setting(&scope, "hours")) > 0;
    return looked;
}

/* ---------------------------------------------------------------- hours */

static bool is_acting(const struct rules *rules, const struct conf_value *service)
{
    struct conf_scope scope = conf_scope_of(rules->doc, "services.*", service);
    return conf_setting_is(&scope, "mode", "act");
}

/* Outside of its hours a check stays as it was: nothing may be done because of that. */
static void report_rest(struct rules *rules, struct conf_value *name, const char *or_else)
{
    conf_issue(rules->issues, name, NULL,
               "check '%s' has hours: outside of them its last result would move services; set "
               "failover = false there, or mode = \"observe\" for %s",
               name->text, or_else);
}

/* ---------------------------------------------------------------- the quorum's timing */

static struct conf_value *timing_value(const struct rules *rules)
{
    struct conf_scope scope = conf_scope_top(rules->doc, "quorum");
    static const char *const names[] = {"heartbeat", "election", "timing"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct conf_value *value = conf_value_child(scope.own, names[i]);
        if (value != NULL)
            return value;
    }
    return rules->doc->root;
}

/* A leader has to be heard several times before it is given up. */
static void check_timing(struct rules *rules)
{
    conf_timing(rules->doc, &rules->election_ms, &rules->heartbeat_ms);
    if (3 * rules->heartbeat_ms > rules->election_ms)
        conf_issue(rules->issues, timing_value(rules), NULL,
                   "a heartbeat of %u ms does not fit an election timeout of %u ms: set the "
                   "heartbeat to at most %u ms, or the election timeout to at least %u ms",
                   rules->heartbeat_ms, rules->election_ms, rules->election_ms / 3,
                   3 * rules->heartbeat_ms);
    if (conf_profile_is_fast(rules->doc) && conf_profile_may_hasten(rules->doc)) {
        rules->election_ms = FAST_ELECTION_MS;
        rules->heartbeat_ms = FAST_HEARTBEAT_MS;
    }
}

static void check_lease(struct rules *rules, struct conf_value *at, int64_t lease_ms,
                        bool has_promises)
{
    int64_t needed_ms =
        conf_shortest_lease_ms(rules->election_ms, rules->heartbeat_ms, rules->engine_ms);
    char needed[32], lease[32];
    if (lease_ms >= needed_ms || has_promises)
        return;
    needed_ms = (needed_ms + 99) / 100 * 100;
    if (rules->engine_ms > 0) {
        conf_issue(rules->issues, at, NULL,
                   "a lease of %s expires before another controller can become the leader "
                   "(quorum.engine needs up to %u ms to give up the last one): set a lease of at "
                   "least %s, here or in defaults.vip",
                   text_from_duration(lease, sizeof(lease), lease_ms), rules->engine_ms,
                   text_from_duration(needed, sizeof(needed), needed_ms));
        return;
    }
    conf_issue(
        rules->issues, at, NULL,
        "a lease of %s expires before another controller can become the leader (quorum: election "
        "%u ms, heartbeat %u ms): set a lease of at least %s, or a shorter quorum.election",
        text_from_duration(lease, sizeof(lease), lease_ms), rules->election_ms, rules->heartbeat_ms,
        text_from_duration(needed, sizeof(needed), needed_ms));
}

/* ---------------------------------------------------------------- nodes */

/* Does the way up from `at` lead to `node`? */
static bool leads_to(const struct rules *rules, const struct conf_value *at,
                     const struct conf_value *node)
{
    const struct conf_value *names = array_of(at, "parents");
    if (rules->node_seen[at->order])
        return false;
    rules->node_seen[at->order] = true;
    CONF_EACH_TEXT(name, names)
    {
        const struct conf_value *parent = conf_value_child(rules->nodes, name->text);
        if (parent != NULL && (parent == node || leads_to(rules, parent, node)))
            return true;
    }
    return false;
}

static void check_parents(struct rules *rules, struct conf_value *node)
{
    const struct conf_value *names = array_of(node, "parents");
    CONF_EACH_TEXT(name, names)
    {
        const struct conf_value *parent = conf_refer(rules->issues, name, rules->nodes, "node");
        if (parent == NULL || conf_is_repeated(rules->issues, names, name))
            continue;
        rules->node_used[parent->order] = true;
        memset(rules->node_seen, 0, conf_count(rules->nodes));
        if (parent == node)
            conf_issue(rules->issues, name, NULL, "a node is not its own parent");
        else if (leads_to(rules, parent, node))
            conf_issue(rules->issues, name, NULL,
                       "a circle: '%s' is itself reached through '%s'; remove one of the two",
                       parent->name, node->name);
    }
}

static void check_node(struct rules *rules, struct conf_value *node)
{
    check_parents(rules, node);
    const struct conf_value *names = array_of(node, "checks");
    rules->instances += conf_count(array_of(node, "fence"));
    struct conf_value *ssh = conf_value_child(node, "ssh");
    int transport = conf_node_transport(rules->doc, node);
    if (ssh != NULL && transport > EPHOR__TRANSPORT__SSH)
        conf_issue(rules->issues, ssh, NULL,
                   "belongs to transport \"ssh\"; this node has transport \"%s\"",
                   transport == EPHOR__TRANSPORT__LOCAL ? "local" : "none");
    CONF_EACH_TEXT(name, names)
    {
        struct conf_value *check = conf_refer(rules->issues, name, rules->checks, "check");
        if (check == NULL || conf_is_repeated(rules->issues, names, name))
            continue;
        rules->check_used[check->order] = true;
        if (node->parent == rules->nodes)
            rules->node_used[node->order] = true;
        rules->instances++;
        int scope = look_at(rules, check)->scope;
        if (conf_value_child(check, "scope") == NULL)
            conf_issue(rules->issues, name, NULL,
                       "check '%s' is for services, and cannot be that of a node as well; write "
                       "two checks, which can share a template",
                       name->text);
        else if (scope >= 0 && scope != EPHOR__SCOPE__NODE)
            conf_issue(rules->issues, name, NULL,
                       "check '%s' has scope %s; nodes use checks with scope node", name->text,
                       scope == EPHOR__SCOPE__VIP ? "vip" : "member");
        else if (look_at(rules, check)->rests && rules->has_acting)
            report_rest(rules, name, "all services");
        struct conf_scope settings = conf_scope_of(rules->doc, "checks.*", check);
        if (!conf_check_fits_node(&settings, node))
            conf_warn(rules->issues, name,
                      "check '%s' needs SSH and will stay UNKNOWN, because '%s' has transport "
                      "\"none\"; remove it here, or use apply, which skips such nodes",
                      name->text, node->parent == rules->nodes ? node->name : node->parent->name);
    }
}

/* ---------------------------------------------------------------- services */

static void check_members(struct rules *rules, const struct conf_value *service,
                          const struct conf_value **seen)
{
    const struct conf_value *members = array_of(service, "members");
    CONF_EACH_GROUP(member, members)
    {
        struct conf_value *name = conf_value_child(member, "node");
        if (name == NULL || name->kind != CONF_STRING || name->is_bad)
            continue;
        struct conf_value *node = conf_refer(rules->issues, name, rules->nodes, "node");
        if (node == NULL)
            continue;
        if (seen[node->order] == service)
            conf_issue(rules->issues, name, NULL, "node '%s' is a member already", name->text);
        seen[node->order] = service;
        rules->node_used[node->order] = true;
    }
}

static void check_vips_of(struct rules *rules, struct conf_value *service)
{
    const struct conf_value *names = array_of(service, "vips");
    CONF_EACH_TEXT(name, names)
    {
        struct conf_value *vip = conf_refer(rules->issues, name, rules->vips, "VIP");
        if (vip == NULL || conf_is_repeated(rules->issues, names, name))
            continue;
        const struct conf_value *owner = rules->vip_owner[vip->order];
        if (owner != NULL)
            conf_issue(rules->issues, name, NULL, "VIP '%s' belongs to service '%s' (%s:%u)",
                       name->text, owner->name, owner->file->name, owner->line);
        else
            rules->vip_owner[vip->order] = service;
    }
}

/* A service stays where one of its addresses stays. */
static void check_kept(struct rules *rules, const struct conf_value *service)
{
    const struct conf_value *names = array_of(service, "vips");
    uint32_t kept = 0, leased = 0;
    CONF_EACH_TEXT(name, names)
    {
        const struct conf_value *vip = conf_value_child(rules->vips, name->text);
        struct conf_scope scope = conf_scope_of(rules->doc, "vips.*", vip);
        const struct conf_value *lease = vip == NULL ? NULL : conf_setting(&scope, "lease");
        kept += lease != NULL && lease->number == 0;
        leased += lease != NULL && lease->number > 0;
    }
    if (kept > 0 && leased > 0)
        conf_warn(rules->issues, names,
                  "some have lease = \"keep\" and some do not: when the node becomes unreachable, "
                  "the others expire but no other node acquires them");
}

/* Returns whether one of the checks may move the service. */
static bool check_checks_of(struct rules *rules, struct conf_value *service)
{
    const struct conf_value *names = array_of(service, "checks");
    uint32_t vips = conf_count(array_of(service, "vips"));
    uint32_t members = conf_count(array_of(service, "members"));
    bool has_agent = conf_value_child(service, "agent") != NULL, may_move = false;
    bool is_asked = has_agent; /* by a check that is in no file */
    struct conf_value *resting = NULL;
    CONF_EACH_TEXT(name, names)
    {
        struct conf_value *check = conf_refer(rules->issues, name, rules->checks, "check");
        if (check == NULL || conf_is_repeated(rules->issues, names, name))
            continue;
        int scope = look_at(rules, check)->scope;
        conf_rules_compared(rules->issues, rules->doc, names, name, check);
        rules->check_used[check->order] = true;
        rules->instances += scope == EPHOR__SCOPE__VIP ? vips : members;
        may_move = may_move || look_at(rules, check)->may_move;
        is_asked = is_asked && !look_at(rules, check)->asks_agent;
        if (look_at(rules, check)->rests && scope == EPHOR__SCOPE__MEMBER)
            resting = name;
        if (scope == EPHOR__SCOPE__NODE)
            conf_issue(rules->issues, name, NULL,
                       "check '%s' has scope node; add it to the checks of nodes instead",
                       name->text);
        else if (scope == EPHOR__SCOPE__VIP && vips == 0)
            conf_issue(rules->issues, name, NULL,
                       "check '%s' has scope vip, but this service has no VIPs", name->text);
        else if (look_at(rules, check)->asks_agent && !has_agent)
            conf_issue(rules->issues, name, NULL,
                       "check '%s' runs the resource agent, but this service has no agent",
                       name->text);
    }
    if (resting != NULL && is_acting(rules, service))
        report_rest(rules, resting, "the service");
    rules->instances += is_asked ? members : 0;
    return may_move || is_asked;
}

static void check_service(struct rules *rules, struct conf_value *service,
                          const struct conf_value **seen)
{
    check_members(rules, service, seen);
    check_vips_of(rules, service);
    check_kept(rules, service);
    rules->has_acting = rules->has_acting || is_acting(rules, service);
    bool may_move = check_checks_of(rules, service);
    const struct conf_value *checks = array_of(service, "checks"); /* perhaps a template's */
    if (service->is_bad || (checks != NULL && checks->is_bad))
        return;
    if (conf_count(checks) == 0 && !may_move)
        conf_warn(rules->issues, service, "has no checks; its state is never known");
    else if (!may_move)
        conf_warn(rules->issues, service,
                  "none of its checks has failover = true; it is never restarted or moved");
}

/* ---------------------------------------------------------------- VIPs */

static bool read_address(const struct conf_value *object, char text[ADDRESS_SIZE])
{
    const struct conf_value *address = conf_value_child(object, "address");
    return address != NULL && !address->is_bad && address->kind == CONF_STRING &&
           conf_format_vip(address->text, text);
}

/* Note whose it is: `owners` has a child for each address, whose text is a name. */
static void note_owner(const struct rules *rules, struct conf_value *owners, const char *address,
                       const char *name)
{
    struct conf_value *owner = conf_value_new(rules->doc->arena, CONF_STRING, address, NULL, 0);
    owner->text = name;
    conf_value_append(rules->doc->arena, owners, owner);
}

static void check_marker(struct rules *rules, const struct conf_value *vip, struct conf_value *vips,
                         const char *address)
{
    struct lease_name marker = lease_name_of(address, INTERFACE_NONE);
    const struct conf_value *before = conf_value_own(vips, marker.address);
    if (before == NULL)
        note_owner(rules, vips, marker.address, vip->name);
    else
        conf_issue(rules->issues, conf_value_child(vip, "address"), NULL,
                   "%s happens to have the same marker (%s) as VIP '%s'; choose another name, or "
                   "for an IP address the interface \"lo\"",
                   address, marker.address, before->text);
}

static void check_address(struct rules *rules, struct conf_value *vip, struct conf_value *vips,
                          const struct conf_value *nodes)
{
    struct conf_value *address = conf_value_child(vip, "address");
    struct conf_scope scope = conf_scope_of(rules->doc, "vips.*", vip);
    const char *interface = conf_setting_text(&scope, "interface");
    char own[ADDRESS_SIZE + INTERFACE_SIZE];
    if (!read_address(vip, own))
        return;
    bool is_marker = interface != NULL && lease_is_marker(interface);
    if (!is_marker && !conf_format_is_ip(own))
        conf_issue(rules->issues, address, NULL,
                   "'%s' is not an IP address; a DNS name needs interface = \"none\"", own);
    if (is_marker && conf_value_own(vips, own) == NULL)
        check_marker(rules, vip, vips, own);
    if (text_is_link_local(own) && interface != NULL && lease_follows_route(interface))
        conf_issue(rules->issues, address, NULL,
                   "%s is link-local, so it could be on any interface; name one with 'interface'",
                   own);
    if (text_is_link_local(own) && interface != NULL) { /* every link has its own */
        size_t size = strlen(own);
        text_format(own + size, sizeof(own) - size, "%%%s", interface);
    }
    const struct conf_value *before = conf_value_own(vips, own);
    const struct conf_value *node = conf_value_own(nodes, own);
    if (before != NULL)
        conf_issue(rules->issues, address, NULL, "%s is the address of VIP '%s' already", own,
                   before->text);
    else if (node != NULL)
        conf_issue(rules->issues, address, NULL,
                   "%s is the address of node '%s'; a VIP needs one of its own", own, node->text);
    if (before == NULL)
        note_owner(rules, vips, own, vip->name);
}

/* Of one VIP, or of defaults. */
static void check_provider(struct rules *rules, const struct conf_value *group)
{
    struct conf_value *provider = conf_value_child(group, "provider");
    struct conf_value *command = conf_action_command(provider);
    char quote[CONF_QUOTE_SIZE];
    if (command != NULL && command->first->text[0] != '/')
        conf_issue(
            rules->issues, command->first, NULL,
            "'%s' is not an absolute path; every controller needs the program at the same path",
            conf_text_quote(command->first->text, quote));
    else if (provider != NULL && provider->kind == CONF_GROUP && group->parent != rules->vips &&
             conf_value_child(provider, "command") == NULL)
        conf_issue(rules->issues, provider, "command", "is missing");
}

static void check_vip(struct rules *rules, struct conf_value *vip)
{
    struct conf_scope scope = conf_scope_of(rules->doc, "vips.*", vip);
    struct conf_value *lease = conf_setting(&scope, "lease");
    rules->instances += conf_setting_bool(&scope, "watch");
    if (lease != NULL && lease->number % 10 != 0)
        conf_issue(rules->issues, lease, NULL,
                   "'%s' is not a multiple of 10ms, the unit in which nodes count leases",
                   lease->text);
    else if (lease != NULL && lease->number > 0)
        check_lease(rules, lease->file == NULL ? vip : lease, lease->number,
                    conf_lease_may_rely_on_promises(rules->doc, &scope));
    if (rules->vip_owner[vip->order] == NULL &&
        (rules->services == NULL || !rules->services->is_bad))
        conf_issue(rules->issues, vip, NULL,
                   "belongs to no service; add it to the vips of the service that uses it");
}

static void check_vips(struct rules *rules)
{
    struct arena *arena = rules->doc->arena;
    struct conf_value *vips = conf_value_new(arena, CONF_GROUP, NULL, NULL, 0);
    struct conf_value *nodes = conf_value_new(arena, CONF_GROUP, NULL, NULL, 0);
    char address[ADDRESS_SIZE];
    check_provider(rules, conf_value_child(conf_doc_map(rules->doc, "defaults"), "vip"));
    CONF_EACH_GROUP(node, rules->nodes)
    if (read_address(node, address))
        note_owner(rules, nodes, address, node->name);
    CONF_EACH_GROUP(vip, rules->vips)
    {
        check_address(rules, vip, vips, nodes);
        check_vip(rules, vip);
        check_provider(rules, vip);
    }
    conf_rules_role_leases(rules->issues, rules->doc);
    conf_rules_vip_ports(rules->issues, rules->doc);
}

/* ---------------------------------------------------------------- the whole */

static void check_listen(struct rules *rules)
{
    const struct conf_value *listen =
        array_of(conf_value_child(rules->doc->root, "http"), "listen");
    const struct conf_value *agents =
        array_of(conf_value_child(rules->doc->root, "http"), "agent_check");
    CONF_EACH_TEXT(address, listen)
    conf_is_repeated(rules->issues, listen, address);
    CONF_EACH_TEXT(agent, agents)
    conf_is_repeated(rules->issues, agents, agent);
}

/* Settings that have no meaning without another one. */
static void check_access(struct rules *rules)
{
    struct conf_value *http = conf_value_child(rules->doc->root, "http");
    struct conf_value *cert = conf_value_child(http, "tls_cert");
    struct conf_value *key = conf_value_child(http, "tls_key");
    struct conf_value *read = conf_value_child(http, "read");
    const struct conf_value *login = conf_doc_map(rules->doc, "login");
    if ((cert == NULL) != (key == NULL))
        conf_issue(rules->issues, cert == NULL ? key : cert, NULL,
                   "tls_cert and tls_key belong together: set both or neither");
    if (read != NULL && !read->is_bad && strcmp(read->text, "token") == 0 &&
        conf_value_child(http, "tokens_file") == NULL && conf_value_child(login, "oidc") == NULL &&
        conf_value_child(login, "proxy") == NULL)
        conf_issue(rules->issues, read, NULL,
                   "no client could read anything over the network: set tokens_file as well");
}

static void check_pushes(struct rules *rules)
{
    CONF_EACH_GROUP(push, conf_doc_map(rules->doc, "push"))
    {
        struct conf_value *url = conf_value_child(push, "url");
        if (url != NULL && !url->is_bad && url->kind == CONF_STRING)
            conf_rules_url(rules->issues, url);
    }
}

/* One that may be "". */
static void check_url(struct rules *rules, const char *group, const char *name)
{
    struct conf_value *url = conf_value_child(conf_value_child(rules->doc->root, group), name);
    if (url != NULL && !url->is_bad && url->kind == CONF_STRING && url->text[0] != '\0')
        conf_rules_url(rules->issues, url);
}

static void warn_unused(struct rules *rules)
{
    if (rules->doc->root->is_bad)
        return;
    CONF_EACH_GROUP(check, rules->checks)
    if (!rules->check_used[check->order] && conf_count(array_of(check, "apply")) == 0)
        conf_warn(rules->issues, check, "no service and no node uses this check%s",
                  conf_value_child(rules->nodes, check->name) != NULL
                      ? "; add it to the checks of the node with its name"
                      : "");
    CONF_EACH_GROUP(node, rules->nodes)
    if (!rules->node_used[node->order])
        conf_warn(rules->issues, node, "no service runs on this node, and it has no checks");
}

void conf_rules(struct conf_issues *issues, struct conf_doc *doc, unsigned flags)
{
    struct arena *arena = doc->arena;
    struct rules rules = {.issues = issues,
                          .doc = doc,
                          .nodes = conf_doc_map(doc, "nodes"),
                          .checks = conf_doc_map(doc, "checks"),
                          .vips = conf_doc_map(doc, "vips"),
                          .services = conf_doc_map(doc, "services")};
    uint32_t nodes = conf_count(rules.nodes);
    rules.node_used = conf_arena_take(arena, nodes + 1);
    rules.node_seen = conf_arena_take(arena, nodes + 1);
    rules.check_used = conf_arena_take(arena, conf_count(rules.checks) + 1);
    rules.looked = conf_arena_take(arena, (conf_count(rules.checks) + 1) * sizeof(*rules.looked));
    rules.vip_owner =
        conf_arena_take(arena, (conf_count(rules.vips) + 1) * sizeof(*rules.vip_owner));
    const struct conf_value **seen = conf_arena_take(arena, (nodes + 1) * sizeof(*seen));
    check_timing(&rules);
    conf_rules_engine(issues, doc);
    rules.engine_ms = conf_engine_delay_ms(doc);
    check_listen(&rules);
    check_pushes(&rules);
    check_access(&rules);
    conf_rules_login(issues, doc, flags);
    check_url(&rules, "http", "url");
    check_url(&rules, "public", "url");
    conf_rules_public(issues, doc);
    check_url(&rules, "notify", "heartbeat_url");
    conf_rules_checks(issues, doc, flags);
    conf_rules_recovery(issues, doc, flags);
    conf_rules_receivers(issues, doc);
    CONF_EACH_GROUP(service, rules.services)
    check_service(&rules, service, seen);
    conf_rules_discovery(issues, doc);
    conf_rules_model_services(issues, doc);
    CONF_EACH_GROUP(source, conf_doc_map(doc, "discover"))
    if (conf_model_service(source) != NULL)
        check_checks_of(&rules, conf_model_service(source));
    CONF_EACH_NODE_AND_MODEL (node, doc)
        check_node(&rules, node);
    check_vips(&rules);
    if (rules.instances > INSTANCES_MAX)
        conf_issue(issues, doc->root, "checks",
                   "there are %llu checks for all targets together; at most %d are possible",
                   (unsigned long long)rules.instances, INSTANCES_MAX);
    warn_unused(&rules);
    if ((flags & CONF_ELSEWHERE) == 0)
        conf_rules_files(issues, doc);
}
