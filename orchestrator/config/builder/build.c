/* The policy: the objects of the configuration in the order in which they stand there, defaults
 * filled in, and each check once for each target with its macros replaced. The same text gives the
 * same bytes on every controller. */
#include "orchestrator/config/builder/build.h"

#include "orchestrator/base/availability.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/config/builder/check_models.h"
#include "orchestrator/config/builder/placement.h"
#include "orchestrator/config/expand/model_nodes.h"
#include "orchestrator/config/groups/discovery.h"
#include "orchestrator/config/groups/model_services.h"
#include "orchestrator/config/groups/role_lease.h"
#include "orchestrator/config/groups/sites.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/core/service_settings.h"
#include "orchestrator/machine/discovery/blanks.h"
#include "orchestrator/machine/discovery/discovered_services.h"
#include "orchestrator/machine/policy/policy_pack.h"

#include <stdlib.h>
#include <string.h>

enum { POLICY_SIZE_MAX = 256 << 20 }; /* This is 1 KiB for each possible check. */

struct implied { /* a check that is in no file */
    const char *name;
    Ephor__CheckKind kind;
    Ephor__Scope scope;
    uint32_t interval_ms, timeout_ms, retry_ms, fall, rise;
};

/* That of each VIP, that of each fence device of a node, and that of each member that has a
 * resource agent. Agents take a while, and each controller asks. */
static const struct implied watch = {
    "holder", EPHOR__CHECK_KIND__HOLDER, EPHOR__SCOPE__VIP, 5000, 1000, 500, 3, 2};
static const struct implied device = {
    "fence", EPHOR__CHECK_KIND__FENCE_DEVICE, EPHOR__SCOPE__NODE, 600000, 30000, 10000, 2, 1};
static const struct implied monitor = {
    "agent", EPHOR__CHECK_KIND__NODE_AGENT, EPHOR__SCOPE__MEMBER, 20000, 30000, 1000, 2, 1};

struct build {
    struct conf *conf;
    struct arena *arena;
    struct conf_doc *doc;
    Ephor__Policy *policy;
    const struct conf_value *nodes, *checks, *vips;
    struct conf_models models;
    /* Most services are like others, and differ in who their members are: one is built, and copied.
     */
    const Ephor__Service *plain_service;
    const Ephor__Member *plain_member; /* likewise, of those that say their node alone */
    const char *too_long;              /* the check that macros make so; NULL: none */
    uint32_t member_at;                /* index of the first member of the service at hand */
};

/* Memory for an array of that many pointers. */
static void *take_array(struct build *build, size_t count)
{
    return conf_arena_take(build->arena, (count + 1) * sizeof(void *));
}

/* "service/node/check": there are as many as checks. */
static const char *id_of(struct build *build, const char *service, const char *node,
                         const char *check)
{
    size_t first = strlen(service), second = strlen(node), third = strlen(check);
    char *id = conf_arena_take(build->arena, first + second + third + 3);
    memcpy(id, service, first);
    id[first] = '/';
    memcpy(id + first + 1, node, second);
    id[first + 1 + second] = '/';
    memcpy(id + first + second + 2, check, third);
    return id;
}

/* ---------------------------------------------------------------- nodes */

static Ephor__Node *build_node(struct build *build, const struct conf_value *from)
{
    struct conf_scope scope = conf_scope_of(build->doc, "nodes.*", from);
    struct conf_scope ssh = conf_scope_ssh(build->doc, from);
    Ephor__Node *node = conf_arena_take(build->arena, sizeof(*node));
    ephor__node__init(node);
    node->name = conf_borrow(from->name);
    conf_build_fields(&scope, "nodes", node);
    if (node->transport != EPHOR__TRANSPORT__SSH)
        return node;
    uint32_t promise_port = conf_setting_u32(&scope, "promise_port");
    node->promise_port = promise_port == PROMISE_PORT ? 0 : promise_port;
    node->host_key = conf_borrow(conf_setting_text(&scope, "host_key"));
    node->user = conf_borrow(conf_setting_text(&ssh, "user"));
    node->port = conf_setting_u32(&ssh, "port");
    node->sudo = conf_setting_bool(&ssh, "sudo");
    node->connect_timeout_ms = conf_setting_u32(&ssh, "connect_timeout");
    return node;
}

/* When all nodes are there, for a parent may stand behind its child. */
static void fill_parents(struct build *build, const struct conf_value *from, Ephor__Node *node)
{
    const struct conf_value *names = conf_value_child(from, "parents");
    if (conf_count(names) == 0)
        return;
    node->parents = conf_arena_take(build->arena, names->count * sizeof(node->parents[0]));
    CONF_EACH_TEXT(name, names)
    node->parents[node->n_parents++] = conf_value_child(build->nodes, name->text)->order;
}

/* ---------------------------------------------------------------- checks */

/* Who may have the address: the members of the service at hand. */
static void fill_holder(struct build *build, Ephor__Check *check, const char *address)
{
    const Ephor__Policy *policy = build->policy;
    size_t count = policy->n_members - build->member_at;
    check->host = conf_borrow(address);
    check->nodes = take_array(build, count);
    check->node_addresses = take_array(build, count);
    for (size_t i = build->member_at; i < policy->n_members; i++) {
        const Ephor__Node *node = policy->nodes[policy->members[i]->node];
        check->nodes[check->n_nodes++] = node->name;
        check->node_addresses[check->n_node_addresses++] = node->address;
        build->models.expanded += strlen(node->name) + strlen(node->address);
    }
}

/* One check of one target, at the end of the policy's; NULL: they are too much. */
static Ephor__Check *add_check(struct build *build, const struct conf_value *from, uint32_t target,
                               const char *id, const struct conf_macros *macros)
{
    if (build->models.expanded > POLICY_SIZE_MAX || build->too_long != NULL)
        return NULL; /* told at the end */
    Ephor__Check *check = conf_models_copy(&build->models, from, macros);
    if (build->models.flaw.is_too_long)
        build->too_long = id;
    check->id = conf_borrow(id);
    check->target = target;
    build->models.expanded += strlen(id) + 64;
    if (check->kind == EPHOR__CHECK_KIND__HOLDER)
        fill_holder(build, check, macros->address);
    return build->policy->checks[build->policy->n_checks++] = check;
}

static void add_member_checks(struct build *build, const Ephor__Service *service,
                              const struct conf_value *from, const struct conf_value *check)
{
    const Ephor__Policy *policy = build->policy;
    for (uint32_t i = build->member_at; i < policy->n_members; i++) {
        const Ephor__Node *node = policy->nodes[policy->members[i]->node];
        const char *id = id_of(build, service->name, node->name, check->name);
        struct conf_macros macros = {
            .address = node->address, .node = node->name, .service = service->name};
        Ephor__Check *added = add_check(build, check, i, id, &macros);
        if (added != NULL && added->kind == EPHOR__CHECK_KIND__NODE_AGENT)
            conf_build_agent(build->conf, from, added);
    }
}

static void add_vip_checks(struct build *build, const Ephor__Service *service,
                           const struct conf_value *names, const struct conf_value *check)
{
    CONF_EACH_TEXT(name, names)
    {
        uint32_t i = conf_value_child(build->vips, name->text)->order;
        const Ephor__Vip *vip = build->policy->vips[i];
        if (lease_is_marker(vip->interface) &&
            conf_models_find(&build->models, check)->kind == EPHOR__CHECK_KIND__HOLDER)
            continue; /* No machine answers for it on any link. */
        const char *id = id_of(build, "vip", vip->name, check->name);
        struct conf_macros macros = {
            .address = vip->address, .service = service->name, .vip = vip->name};
        add_check(build, check, i, id, &macros);
    }
}

static Ephor__Check *add_implied(struct build *build, const struct implied *as, uint32_t target,
                                 const char *id)
{
    Ephor__Check *check = conf_arena_take(build->arena, sizeof(*check));
    ephor__check__init(check);
    check->id = conf_borrow(id);
    check->name = conf_borrow(as->name);
    check->kind = as->kind;
    check->scope = as->scope;
    check->target = target;
    check->implied = check->confirm = check->stagger = true;
    check->interval_ms = as->interval_ms;
    check->timeout_ms = as->timeout_ms;
    check->retry_ms = as->retry_ms;
    check->fall = as->fall;
    check->rise = as->rise;
    build->models.expanded += strlen(id) + 64;
    return build->policy->checks[build->policy->n_checks++] = check;
}

/* Who answers for it? One controller on the link is enough to see that several do. */
static void add_watch(struct build *build, const struct conf_value *name)
{
    uint32_t i = conf_value_child(build->vips, name->text)->order;
    const Ephor__Vip *vip = build->policy->vips[i];
    if (!vip->watched)
        return;
    Ephor__Check *check = add_implied(build, &watch, i, id_of(build, "vip", vip->name, watch.name));
    check->agree = EPHOR__AGREE__AGREE_ANY;
    fill_holder(build, check, vip->address);
}

/* Does the service run, as its resource agent sees it? */
static void add_monitors(struct build *build, const struct conf_value *service)
{
    const Ephor__Policy *policy = build->policy;
    for (uint32_t i = build->member_at; i < policy->n_members; i++) {
        const char *node = policy->nodes[policy->members[i]->node]->name;
        Ephor__Check *check =
            add_implied(build, &monitor, i, id_of(build, service->name, node, monitor.name));
        check->type = conf_borrow(monitor.name);
        check->failover = true;
        check->timeout_state = EPHOR__STATE__STATE_CRITICAL;
        conf_build_agent(build->conf, service, check);
    }
}

static bool has_text(const struct conf_value *array, const char *text)
{
    CONF_EACH_TEXT(other, array)
    if (strcmp(other->text, text) == 0)
        return true;
    return false;
}

/* Would it be switched off if it had to be? "fence", "fence2" and so on: most have one device. */
static void add_devices(struct build *build, const struct conf_value *from)
{
    const struct conf_value *names = conf_value_child(from, "fence");
    const struct conf_value *fences = conf_doc_map(build->doc, "fences");
    CONF_EACH_TEXT(name, names)
    {
        struct conf_scope scope =
            conf_scope_of(build->doc, "fences.*", conf_value_child(fences, name->text));
        const char *as = name->order == 0 ? device.name
                                          : conf_arena_format(build->arena, "%s%u", device.name,
                                                              name->order + 1);
        if (has_text(conf_value_child(from, "checks"), as))
            continue;
        Ephor__Check *check =
            add_implied(build, &device, from->order, id_of(build, "node", from->name, as));
        check->name = conf_borrow(as);
        check->type = conf_borrow(device.name);
        check->timeout_ms = conf_setting_u32(&scope, "timeout");
        check->timeout_state = EPHOR__STATE__STATE_CRITICAL;
        check->argv = take_array(build, 1);
        check->argv[check->n_argv++] = conf_borrow(name->text);
    }
}

static void add_node_checks(struct build *build, const struct conf_value *from)
{
    const Ephor__Node *node = build->policy->nodes[from->order];
    const struct conf_value *names = conf_value_child(from, "checks");
    CONF_EACH_TEXT(name, names)
    {
        const char *id = id_of(build, "node", node->name, name->text);
        struct conf_macros macros = {.address = node->address, .node = node->name};
        add_check(build, conf_value_child(build->checks, name->text), from->order, id, &macros);
    }
    add_devices(build, from);
}

/* ---------------------------------------------------------------- services */

static void fill_settings(Ephor__Service *service, const struct conf_scope *scope)
{
    conf_build_fields(scope, "services", service);
    if (conf_setting(scope, "restart_grace") == NULL)
        service->restart_grace_ms =
            conf_value_child(scope->own, "agent") != NULL ? AGENT_GRACE_MS : DEFAULT_GRACE_MS;
    const struct conf_value *target = conf_setting(scope, "availability_target");
    if (target != NULL)
        availability_parse_target(target->text, &service->availability_target_ppm);
}

static Ephor__Member *build_member(struct build *build, const struct conf_value *from)
{
    bool is_plain = from->count == 1 && from->bases == NULL;
    Ephor__Member *member = conf_arena_take(build->arena, sizeof(*member));
    if (is_plain && build->plain_member != NULL) {
        *member = *build->plain_member;
        return member;
    }
    struct conf_scope scope = conf_scope_of(build->doc, "services.*.members[]", from);
    ephor__member__init(member);
    member->priority = conf_setting_u32(&scope, "priority");
    member->capacity = conf_setting_u32(&scope, "capacity");
    if (is_plain)
        build->plain_member = member;
    return member;
}

static void add_members(struct build *build, const struct conf_value *from)
{
    const struct conf_value *members = conf_value_child(from, "members");
    CONF_EACH_GROUP(own, members)
    {
        Ephor__Member *member = build_member(build, own);
        member->service = from->order;
        member->node = conf_value_child(build->nodes, conf_value_child(own, "node")->text)->order;
        build->policy->members[build->policy->n_members++] = member;
    }
}

/* One of its own that asks the same, or has the same name, stands for an implied one. */
static void add_service_checks(struct build *build, const Ephor__Service *service,
                               const struct conf_value *from, const struct conf_value *vips)
{
    const struct conf_value *names = conf_value_child(from, "checks");
    bool has_own = false, has_monitor = conf_value_child(from, "agent") == NULL;
    CONF_EACH_TEXT(name, names)
    {
        const struct conf_value *check = conf_value_child(build->checks, name->text);
        const Ephor__Check *model = conf_models_find(&build->models, check);
        if (model->scope != EPHOR__SCOPE__VIP) {
            add_member_checks(build, service, from, check);
            has_monitor = has_monitor || strcmp(check->name, monitor.name) == 0 ||
                          model->kind == EPHOR__CHECK_KIND__NODE_AGENT;
            continue;
        }
        add_vip_checks(build, service, vips, check);
        has_own = has_own || strcmp(check->name, watch.name) == 0 ||
                  model->kind == EPHOR__CHECK_KIND__HOLDER;
    }
    CONF_EACH_TEXT(name, vips)
    if (!has_own)
        add_watch(build, name);
    if (!has_monitor)
        add_monitors(build, from);
}

/* from: NULL for one that says nothing of itself. */
static bool is_written_as(const struct conf_scope *scope, const char *name, uint32_t value)
{
    const struct conf_value *setting = conf_setting(scope, name);
    return setting != NULL && setting->file != NULL && conf_setting_u32(scope, name) == value;
}

static Ephor__Service *build_service(struct build *build, const struct conf_value *from)
{
    struct conf_scope scope = conf_scope_of(build->doc, "services.*", from);
    Ephor__Service *service = conf_arena_take(build->arena, sizeof(*service));
    ephor__service__init(service);
    service->run = (Ephor__RunMode)conf_service_run(&scope);
    fill_settings(service, &scope);
    if (from == NULL || from->parent == conf_doc_map(build->doc, "services"))
        service->written_budgets =
            (is_written_as(&scope, "restart_grace", DEFAULT_GRACE_MS) ||
                     is_written_as(&scope, "restart_grace", AGENT_GRACE_MS)
                 ? WRITTEN_GRACE
                 : 0) |
            (is_written_as(&scope, "restart_tries", DEFAULT_TRIES) ? WRITTEN_TRIES : 0) |
            (is_written_as(&scope, "restart_budget", DEFAULT_RESTARTS) ? WRITTEN_RESTARTS : 0) |
            (is_written_as(&scope, "moves_max", DEFAULT_MOVES) ? WRITTEN_MOVES : 0) |
            (is_written_as(&scope, "site_moves_max", DEFAULT_SITE_MOVES) ? WRITTEN_SITE_MOVES : 0);
    conf_build_steps(build->conf, from, service);
    return service;
}

static Ephor__Service *copy_plain_service(struct build *build)
{
    if (build->plain_service == NULL)
        build->plain_service = build_service(build, NULL);
    Ephor__Service *service = conf_arena_take(build->arena, sizeof(*service));
    *service = *build->plain_service;
    return service;
}

static void add_service(struct build *build, const struct conf_value *from)
{
    Ephor__Service *service =
        conf_service_is_plain(from) ? copy_plain_service(build) : build_service(build, from);
    service->name = conf_borrow(from->name);
    build->policy->services[build->policy->n_services++] = service;
    build->member_at = (uint32_t)build->policy->n_members;
    add_members(build, from);
    const struct conf_value *vips = conf_value_child(from, "vips");
    CONF_EACH_TEXT(name, vips)
    build->policy->vips[conf_value_child(build->vips, name->text)->order]->service = from->order;
    size_t first = build->policy->n_checks;
    add_service_checks(build, service, from, vips);
    conf_build_compare(build->policy, first, (uint32_t)build->policy->n_members - build->member_at);
}

/* ---------------------------------------------------------------- discovered nodes */

/* The checks of a pattern are built like all others, in a policy whose only node is the model.
 * `from` is the service of the member, or else a single check. That of a node has no `service`. */
static void fill_pattern(struct build *build, Ephor__Source *source, Ephor__Pattern *pattern,
                         Ephor__Service *service, const struct conf_value *from)
{
    Ephor__Policy *whole = build->policy, part = *whole;
    Ephor__Member *member = &(Ephor__Member)EPHOR__MEMBER__INIT;
    const struct conf_macros macros = {.address = BLANK_ADDRESS, .node = BLANK_NODE};
    part.nodes = &source->node;
    part.services = &service;
    part.members = &member;
    part.n_members = 1;
    part.checks = pattern->checks = take_array(build, conf_count(conf_value_child(from, "checks")));
    part.n_checks = build->member_at = 0;
    build->policy = &part;
    if (pattern->member != NULL)
        add_service_checks(build, service, from, NULL);
    else if (service != NULL)
        add_member_checks(build, service, NULL, from);
    else
        add_check(build, from, 0, id_of(build, "node", BLANK_NODE, from->name), &macros);
    build->policy = whole;
    conf_build_placement(&part);
    for (size_t i = 0; i < part.n_checks; i++)
        if (part.checks[i]->kind != EPHOR__CHECK_KIND__COMPARE)
            pattern->checks[pattern->n_checks++] = part.checks[i];
    size_t count = source->n_patterns++;
    if ((count & (count - 1)) == 0) { /* The array is full at each power of two. */
        Ephor__Pattern **longer = take_array(build, 2 * count);
        source->patterns =
            count == 0 ? longer : memcpy(longer, source->patterns, count * sizeof(void *));
    }
    source->patterns[count] = pattern;
}

static Ephor__Pattern *new_pattern(struct build *build, const struct conf_value *model,
                                   const struct conf_value *selectors)
{
    Ephor__Pattern *pattern = conf_arena_take(build->arena, sizeof(*pattern));
    ephor__pattern__init(pattern);
    pattern->select = conf_model_selectors(build->arena, model, selectors, &pattern->n_select);
    return pattern;
}

static void add_member_patterns(struct build *build, Ephor__Source *source,
                                const struct conf_value *model, const struct conf_value *service)
{
    const struct conf_value *members = conf_value_child(service, "members");
    if (!members->may_grow || !conf_model_may_join(build->doc, model, service))
        return;
    for (struct conf_value **written = members->bases; *written != NULL; written++) {
        Ephor__Pattern *pattern = new_pattern(build, model, conf_value_own(*written, "select"));
        if (pattern->n_select == 0)
            continue;
        pattern->member = build_member(build, *written);
        pattern->member->service = service->order;
        pattern->member->node = 0;
        fill_pattern(build, source, pattern, build->policy->services[service->order], service);
    }
}

static void add_service_patterns(struct build *build, Ephor__Source *source,
                                 const struct conf_value *node, const struct conf_value *model)
{
    Ephor__Service *service = build_service(build, model);
    Ephor__Pattern *pattern = new_pattern(build, node, NULL);
    service->name = conf_borrow(BLANK_SERVICE);
    source->services = conf_build_model_service(build->conf, model, service);
    pattern->select = conf_build_model_select(build->arena, model, &pattern->n_select);
    pattern->member = build_member(build, conf_value_new(build->arena, CONF_GROUP, NULL, NULL, 0));
    pattern->member->service = SERVICE_OF_MODEL;
    fill_pattern(build, source, pattern, service, model);
    CONF_EACH_GROUP(check, build->checks)
    {
        const struct conf_scope scope = conf_scope_of(build->doc, "checks.*", check);
        pattern = new_pattern(build, node, conf_value_child(check, "apply"));
        if (pattern->n_select > 0 && conf_setting_is(&scope, "scope", "member") &&
            !conf_setting_is(&scope, "type", "agent") && conf_check_fits_node(&scope, node) &&
            !has_text(conf_value_child(model, "checks"), check->name))
            fill_pattern(build, source, pattern, service, check);
    }
}

static Ephor__Source *build_source(struct build *build, const struct conf_value *from)
{
    const struct conf_value *model = conf_model_node(from);
    Ephor__Source *source = conf_build_discovery(build->conf, from);
    source->node = build_node(build, model);
    source->node->name = conf_borrow(BLANK_NODE);
    source->node->address = conf_borrow(BLANK_ADDRESS);
    fill_parents(build, model, source->node);
    CONF_EACH_GROUP(service, conf_doc_map(build->doc, "services"))
    add_member_patterns(build, source, model, service);
    if (conf_model_service(from) != NULL)
        add_service_patterns(build, source, model, conf_model_service(from));
    CONF_EACH_GROUP(check, build->checks)
    {
        const struct conf_scope scope = conf_scope_of(build->doc, "checks.*", check);
        bool is_named = has_text(conf_value_child(model, "checks"), check->name);
        Ephor__Pattern *pattern =
            new_pattern(build, model, is_named ? NULL : conf_value_child(check, "apply"));
        if (is_named || (pattern->n_select > 0 && conf_setting_is(&scope, "scope", "node") &&
                         conf_check_fits_node(&scope, model)))
            fill_pattern(build, source, pattern, NULL, check);
    }
    return source;
}

/* ---------------------------------------------------------------- the whole */

/* How many members there are, and how many checks of targets. */
static void count(const struct build *build, const struct conf_value *services, size_t *members,
                  size_t *checks)
{
    *members = *checks = 0;
    CONF_EACH_GROUP(service, services)
    {
        size_t own = conf_count(conf_value_child(service, "members"));
        size_t vips = conf_count(conf_value_child(service, "vips"));
        *members += own;
        *checks += (own + vips) * conf_count(conf_value_child(service, "checks")) + vips;
        *checks += conf_value_child(service, "agent") == NULL ? 0 : own;
    }
    CONF_EACH_GROUP(node, build->nodes)
    *checks +=
        conf_count(conf_value_child(node, "checks")) + conf_count(conf_value_child(node, "fence"));
}

/* Returns its size as some have to be given it: written out. */
static size_t pack(struct conf *conf)
{
    size_t written_out;
    ProtobufCBinaryData bytes = policy_pack_sized(conf->policy, &written_out);
    conf->packed = shared_bytes_new(&bytes);
    free(bytes.data);
    PRE(conf->packed != NULL);
    return written_out;
}

void conf_build_policy(struct conf_issues *issues, struct conf *conf)
{
    struct conf_scope top = conf_scope_top(&conf->doc, "");
    const struct conf_value *services = conf_doc_map(&conf->doc, "services");
    struct build build = {.conf = conf, .arena = &conf->arena, .doc = &conf->doc};
    size_t members, checks;
    Ephor__Policy *policy = conf_arena_take(build.arena, sizeof(*policy));
    ephor__policy__init(policy);
    build.policy = policy;
    build.nodes = conf_doc_map(&conf->doc, "nodes");
    build.checks = conf_doc_map(&conf->doc, "checks");
    build.vips = conf_doc_map(&conf->doc, "vips");
    conf_models_init(&build.models, conf, policy);
    count(&build, services, &members, &checks);
    policy->version = 1;
    policy->name = conf_borrow(conf_setting_text(&top, "name"));
    policy->nodes = take_array(&build, conf_count(build.nodes));
    policy->vips = take_array(&build, conf_count(build.vips) + conf_count(services));
    policy->services = take_array(&build, conf_count(services));
    policy->members = take_array(&build, members);
    policy->checks = take_array(&build, checks);
    CONF_EACH_GROUP(node, build.nodes)
    policy->nodes[policy->n_nodes++] = build_node(&build, node);
    CONF_EACH_GROUP(node, build.nodes)
    fill_parents(&build, node, policy->nodes[node->order]);
    CONF_EACH_GROUP(vip, build.vips)
    policy->vips[policy->n_vips++] = conf_build_vip(conf, vip);
    CONF_EACH_GROUP(service, services)
    add_service(&build, service);
    CONF_EACH_GROUP(node, build.nodes)
    add_node_checks(&build, node);
    policy->sources = take_array(&build, conf_count(conf_doc_map(build.doc, "discover")));
    CONF_EACH_GROUP(source, conf_doc_map(build.doc, "discover"))
    policy->sources[policy->n_sources++] = build_source(&build, source);
    conf_build_placement(policy);
    conf_build_recovery(conf, policy);
    conf_build_sites(conf, policy);
    conf_build_replications(conf, policy);
    conf_build_role_leases(conf, issues, policy);
    conf_build_receivers(conf, policy);
    conf_build_public(conf, policy);
    conf->policy = policy;
    conf_models_list_secrets(&build.models);
    if (policy->n_vantage_names > VANTAGE_NAMES_MAX)
        conf_issue(issues, conf->doc.root, "checks",
                   "their vantage settings name more than %d controllers", VANTAGE_NAMES_MAX);
    if (build.models.flaw.label[0] != '\0')
        conf_issue(issues, conf->doc.root, "checks",
                   "one uses $LABEL:%s$, but there is no such label on %s", build.models.flaw.label,
                   build.models.flaw.target);
    if (build.models.without_port != NULL)
        conf_issue(issues, conf_value_child(build.checks, build.models.without_port), "port",
                   "is missing; only discovered nodes bring their own");
    if (build.too_long != NULL)
        conf_issue(issues, conf->doc.root, "checks",
                   "with its macros filled in, a text of '%s' is longer than %d KiB",
                   build.too_long, CONF_EXPANDED_MAX >> 10);
    if (build.models.expanded > POLICY_SIZE_MAX || !conf_build_source(conf, policy) ||
        pack(conf) > POLICY_SIZE_MAX)
        conf_issue(issues, conf->doc.root, "checks",
                   "with all targets and macros filled in they are larger than %d MiB",
                   POLICY_SIZE_MAX >> 20);
}
