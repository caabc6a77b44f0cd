/* What a seed chooses: nodes, services, checks, receivers, old warnings and faults. */
#include "orchestrator/base/text.h"
#include "tests/problems/site.h"

#define TEXT(literal) ((char *)(uintptr_t)(literal))
#define NO_PARENT UINT32_MAX

static bool chance(struct site *site, uint32_t percent)
{
    return sim_percent(&site->random, percent);
}

static uint32_t below(struct site *site, size_t count)
{
    return (uint32_t)sim_below(&site->random, count);
}

static void add_check(struct site *site, enum site_probe probe, int32_t node, int32_t member)
{
    static const char *const names[] = {"ping", "disk", "http", "cert"};
    static char ping[] = "check_ping", other[] = "check_other";
    static char *programs[] = {ping, other, other, other};
    static const int64_t intervals_s[][2] = {{5, 30}, {30, 300}, {5, 20}, {60, 3600}};
    size_t i = site->policy.n_checks++;
    struct site_check *to = &site->probes[i];
    Ephor__Check *check = site->checks[i] = &site->check[i];
    *to = (struct site_check){.probe = probe, .node = node, .member = member};
    to->interval_s = intervals_s[probe][below(site, 2)];
    text_format(to->id, sizeof(to->id), "%s/%s/%s",
                member == NONE ? "node" : site->service[site->member[member].service].name,
                site->hosts[node].name, names[probe]);
    ephor__check__init(check);
    check->id = to->id;
    check->name = TEXT(names[probe]);
    check->argv = &programs[probe];
    check->n_argv = 1;
    check->scope = member == NONE ? EPHOR__SCOPE__NODE : EPHOR__SCOPE__MEMBER;
    check->target = (uint32_t)(member == NONE ? node : member);
    check->interval_ms = (uint32_t)to->interval_s * SECOND;
    check->timeout_ms = check->retry_ms = SECOND;
    check->fall = 1 + below(site, 3);
    check->rise = 1 + below(site, 2);
    check->failover = probe == PROBE_HTTP || chance(site, probe == PROBE_PING ? 60 : 25);
}

/* The switches come first. Returns their number. */
static uint32_t add_nodes(struct site *site)
{
    uint32_t switches = below(site, 3);
    site->policy.n_nodes = switches + 3 + below(site, 4);
    for (uint32_t i = 0; i < site->policy.n_nodes; i++) {
        struct site_node *host = &site->hosts[i];
        Ephor__Node *node = site->nodes[i] = &site->node[i];
        uint32_t parents = i < switches ? i : switches;
        text_format(host->name, sizeof(host->name), "%s%u", i < switches ? "sw" : "n", i);
        host->parent = parents > 0 && chance(site, 70) ? below(site, parents) : NO_PARENT;
        ephor__node__init(node);
        node->name = node->address = host->name;
        node->parents = &host->parent;
        node->n_parents = host->parent != NO_PARENT;
    }
    return switches;
}

static void add_vip(struct site *site, uint32_t service)
{
    static const char *const names[] = {"ip0", "ip1", "ip2"};
    static const char *const addresses[] = {"192.0.2.1", "192.0.2.2", "192.0.2.3"};
    size_t i = site->policy.n_vips++;
    Ephor__Vip *vip = site->vips[i] = &site->vip[i];
    ephor__vip__init(vip);
    vip->name = TEXT(names[i]);
    vip->address = TEXT(addresses[i]);
    vip->interface = TEXT("eth0");
    vip->service = service;
    vip->lease_ms = 3 * SECOND;
}

static void add_service(struct site *site, uint32_t i, uint32_t switches)
{
    static const char *const names[] = {"db", "web", "shop"};
    uint32_t hosts = (uint32_t)site->policy.n_nodes - switches, first = below(site, hosts);
    Ephor__Service *service = site->services[i] = &site->service[i];
    bool has_certificate = chance(site, 60);
    ephor__service__init(service);
    service->name = TEXT(names[i]);
    service->moves_max = 8;
    service->moves_window_ms = service->restart_window_ms = 3600 * SECOND;
    service->restart_grace_ms = 10 * SECOND;
    if (i > 0 && chance(site, 30)) {
        ephor__tie__init(site->ties[i] = &site->tie[i]);
        site->tie[i].kind = EPHOR__TIE_KIND__TIE_INHIBITED_BY;
        site->tie[i].other = below(site, i);
        service->ties = &site->ties[i];
        service->n_ties = 1;
    }
    if (chance(site, 60))
        add_vip(site, i);
    for (uint32_t k = 0, count = 1 + chance(site, 70); k < count; k++) {
        size_t m = site->policy.n_members++;
        Ephor__Member *member = site->members[m] = &site->member[m];
        ephor__member__init(member);
        member->service = i;
        member->node = switches + (first + k) % hosts;
        member->priority = 100 - k;
        site->hosts[member->node].has_ssh = true;
        add_check(site, PROBE_HTTP, (int32_t)member->node, (int32_t)m);
        if (has_certificate)
            add_check(site, PROBE_CERTIFICATE, (int32_t)member->node, (int32_t)m);
    }
}

/* Each node has some check: its own, or that of a member. */
static void add_node_checks(struct site *site, uint32_t switches)
{
    for (uint32_t i = 0; i < site->policy.n_nodes; i++) {
        struct site_node *host = &site->hosts[i];
        bool has_disk = i >= switches && chance(site, 60);
        if (chance(site, 70) || (!has_disk && !host->has_ssh))
            add_check(site, PROBE_PING, (int32_t)i, NONE);
        if (has_disk)
            add_check(site, PROBE_DISK, (int32_t)i, NONE);
        host->has_ssh |= has_disk;
        site->node[i].transport =
            host->has_ssh ? EPHOR__TRANSPORT__SSH : EPHOR__TRANSPORT__TRANSPORT_NONE;
    }
}

static void add_receivers(struct site *site)
{
    static const char *const names[] = {"all", "pager", "team", "boss"};
    static char *select[] = {TEXT("team=one")};
    for (uint32_t i = 0; i < SITE_RECEIVERS; i++) {
        Ephor__Receiver *receiver = site->receivers[i] = &site->receiver[i];
        ephor__receiver__init(receiver);
        receiver->name = TEXT(names[i]);
        receiver->severity = i == TO_PAGER || i == TO_BOSS ? EPHOR__STATE__STATE_CRITICAL
                                                           : EPHOR__STATE__STATE_WARNING;
        receiver->after_ms = (i == TO_BOSS ? 5 * AFTER_S : AFTER_S) * SECOND;
        receiver->group_wait_ms = AFTER_S * SECOND;
    }
    site->policy.n_receivers = SITE_RECEIVERS;
    site->team_service = below(site, site->policy.n_services);
    site->receiver[TO_TEAM].select = select;
    site->receiver[TO_TEAM].n_select = site->receiver[TO_TEAM].n_services = 1;
    site->receiver[TO_TEAM].services = &site->team_service;
}

static void add_warnings(struct site *site)
{
    bool has_certificate = chance(site, 70);
    for (size_t i = 0; i < site->policy.n_checks; i++) {
        struct site_check *check = &site->probes[i];
        check->has_old_warning = check->probe == PROBE_CERTIFICATE
                                     ? has_certificate
                                     : check->probe == PROBE_DISK && chance(site, 30);
    }
    site->acknowledges_warnings = chance(site, 30);
}

/* Returns false if the installation has nothing that could fail in this way. */
static bool choose_target(struct site *site, struct fault *fault)
{
    const struct site_check *check = &site->probes[below(site, site->policy.n_checks)];
    fault->target = (int32_t)below(site, fault->kind == FAULT_POWER    ? site->policy.n_nodes
                                         : fault->kind == FAULT_MEMBER ? site->policy.n_members
                                                                       : site->policy.n_services);
    if (fault->kind != FAULT_DISK)
        return true;
    fault->target = check->node;
    return check->probe == PROBE_DISK && check->interval_s < 60;
}

static void add_faults(struct site *site)
{
    site->fault_count = chance(site, 50) ? 1 : 2 + below(site, 2);
    for (uint32_t i = 0; i < site->fault_count; i++) {
        struct fault *fault = &site->faults[i];
        do
            fault->kind =
                chance(site, 40) ? FAULT_POWER : (enum fault_kind)below(site, FAULT_KINDS);
        while (!choose_target(site, fault));
        fault->begin_s = OLD_S + 30 + (i == 0 ? 0 : below(site, 200));
        fault->end_s = fault->begin_s + 2 * (int64_t)CALM_S + below(site, 100);
        fault->boot_s = fault->kind == FAULT_POWER ? below(site, 15) : 0;
        fault->is_acknowledged = chance(site, 30);
        if (fault->end_s + 2 * (int64_t)CALM_S > site->end_s)
            site->end_s = fault->end_s + 2 * (int64_t)CALM_S;
    }
}

static int64_t any_time_s(struct site *site)
{
    return OLD_S + below(site, (size_t)(site->end_s - OLD_S - 2 * (int64_t)CALM_S));
}

/* These have their own random numbers, so that a seed keeps its installation and its faults. */
static void add_operations(struct site *site)
{
    struct sim_random of_plan = site->random;
    struct operations *o = &site->operations;
    site->random.state = sim_mix(~site->seed);
    site->receiver[TO_PAGER].kind = EPHOR__RECEIVER_KIND__WEBHOOK;
    site->receiver[TO_PAGER].template_ = TEXT("pagerduty");
    bool is_busy = chance(site, 50);
    if (is_busy && site->fault_count > 1 && chance(site, 50)) { /* The first one is old by then. */
        struct fault *late = &site->faults[1];
        late->begin_s += 200;
        late->end_s += 200;
        site->faults[0].end_s = late->end_s;
        site->end_s += 400;
    }
    if (is_busy && chance(site, 50)) {
        o->first_restart_s = any_time_s(site);
        o->restart_period_s = chance(site, 50) ? 100 + below(site, 100) : site->end_s;
    }
    if (is_busy && chance(site, 30))
        o->reload_s = any_time_s(site);
    o->renamed = (int32_t)below(site, site->policy.n_services);
    if (is_busy && chance(site, 25))
        o->rename_s = any_time_s(site);
    if (is_busy && chance(site, 35)) {
        bool is_of_node = chance(site, 60);
        o->downtime_s = any_time_s(site);
        o->downtime_end_s = o->downtime_s + 60 + below(site, 400);
        o->planned_node = is_of_node ? (int32_t)below(site, site->policy.n_nodes) : NONE;
        o->planned_service = is_of_node ? NONE : (int32_t)below(site, site->policy.n_services);
    }
    for (size_t i = 0; i < site->policy.n_vips; i++)
        if ((int32_t)site->vip[i].service == o->renamed) /* That would also move the address. */
            o->rename_s = 0;
    site->random = of_plan;
}

void site_plan(struct site *site)
{
    Ephor__Policy *policy = &site->policy;
    ephor__policy__init(policy);
    policy->version = 1;
    policy->name = TEXT("site");
    policy->nodes = site->nodes;
    policy->services = site->services;
    policy->members = site->members;
    policy->checks = site->checks;
    policy->vips = site->vips;
    policy->receivers = site->receivers;
    site->seats = chance(site, 70) ? 1 : SITE_SEATS;
    uint32_t switches = add_nodes(site);
    policy->n_services = 1 + below(site, SITE_SERVICES);
    for (uint32_t i = 0; i < policy->n_services; i++)
        add_service(site, i, switches);
    add_node_checks(site, switches);
    add_receivers(site);
    add_warnings(site);
    add_faults(site);
    add_operations(site);
}
