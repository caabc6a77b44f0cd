/* A shop on the stage: what pages look like in life. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "tests/ctl/stage.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT(literal) ((char *)(uintptr_t)(literal))
enum { NODES = 8, SERVICES = 6, MEMBERS_MAX = 4, MORE_MAX = 50000 };

static const char *const node_names[NODES] = {
    "web1", "web2",  "web3",   "db1",
    "db2",  "mail1", "cache1", "frankfurt-rack-12-unit-07-replacement-machine"};

static const struct scene {
    const char *name;
    bool is_spread, runs_on_active, is_observed;
    int nodes[MEMBERS_MAX]; /* -1 ends */
    const char *vips[3];
    const char *checks[3];
} scenes[SERVICES] = {
    {"web",
     true,
     false,
     false,
     {0, 1, 2, -1},
     {"192.0.2.80", "192.0.2.81"},
     {"http", "certificate"}},
    {"database", false, true, false, {3, 4, -1}, {"192.0.2.100"}, {"login", "replication"}},
    {"mail", false, true, false, {5, 2, -1}, {"2001:db8:12:34::25"}, {"smtp", "imap"}},
    {"cache", false, false, false, {6, 7, -1}, {"192.0.2.110"}, {"redis"}},
    {"nightly-reports-of-the-accounting-department",
     false,
     true,
     false,
     {4, 3, -1},
     {NULL},
     {"queue"}},
    {"search", false, false, true, {1, 2, -1}, {"192.0.2.120"}, {"http"}},
};

static char *write_text(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

static char *write_text(const char *fmt, ...)
{
    char text[256];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    char *copy = strdup(text);
    PRE(copy != NULL);
    return copy;
}

/* Room for one more, made by init. */
#define ADD(policy, noun, type, list, count)                                                \
    static Ephor__##type *add_##noun(Ephor__Policy *policy)                                 \
    {                                                                                       \
        Ephor__##type *added = malloc(sizeof(*added));                                      \
        PRE(added != NULL);                                                                 \
        ephor__##noun##__init(added);                                                       \
        if ((policy->count & (policy->count + 1)) == 0)                                     \
            policy->list = realloc(policy->list, (2 * policy->count + 2) * sizeof(void *)); \
        PRE(policy->list != NULL);                                                          \
        policy->list[policy->count++] = added;                                              \
        return added;                                                                       \
    }
ADD(policy, node, Node, nodes, n_nodes)
ADD(policy, service, Service, services, n_services)
ADD(policy, member, Member, members, n_members)
ADD(policy, check, Check, checks, n_checks)
ADD(policy, vip, Vip, vips, n_vips)
ADD(policy, receiver, Receiver, receivers, n_receivers)
#undef ADD

static Ephor__Action *new_action(void)
{
    static char *argv[] = {TEXT("/bin/true")};
    Ephor__Action *action = malloc(sizeof(*action));
    PRE(action != NULL);
    ephor__action__init(action);
    action->argv = argv;
    action->n_argv = 1;
    action->timeout_ms = 5000;
    return action;
}

static void fill_check(Ephor__Policy *p, Ephor__Scope scope, uint32_t target, char *id)
{
    Ephor__Check *check = add_check(p);
    check->id = id;
    check->name = strrchr(id, '/') + 1;
    check->scope = scope;
    check->target = target;
    check->interval_ms = check->timeout_ms = 1000;
    check->fall = check->rise = 1;
    check->failover = scope != EPHOR__SCOPE__VIP && strcmp(check->name, "certificate") != 0;
}

static void fill_service(Ephor__Policy *p, const struct scene *scene, const char *name)
{
    Ephor__Service *service = add_service(p);
    uint32_t number = (uint32_t)p->n_services - 1;
    service->name = TEXT(name);
    service->run =
        scene->runs_on_active ? EPHOR__RUN_MODE__ACTIVE_ONLY : EPHOR__RUN_MODE__EVERYWHERE;
    service->spread = scene->is_spread;
    service->observed = scene->is_observed;
    service->restart = new_action();
    service->start = scene->runs_on_active ? new_action() : NULL;
    service->stop = scene->runs_on_active ? new_action() : NULL;
    service->restart_tries = 1;
    service->restart_budget = 3;
    service->restart_window_ms = service->moves_window_ms = 3600000;
    service->restart_grace_ms = 5000;
    service->hold_down_ms = 1000;
    service->moves_max = 4;
    for (size_t i = 0; scene->vips[i] != NULL; i++) {
        Ephor__Vip *vip = add_vip(p);
        vip->name = write_text("%s-ip%zu", name, i + 1);
        vip->address = TEXT(scene->vips[i]);
        vip->interface = TEXT("eth0");
        vip->service = number;
        vip->lease_ms = 3000;
    }
    for (size_t i = 0; i < MEMBERS_MAX && scene->nodes[i] >= 0; i++) {
        Ephor__Member *member = add_member(p);
        member->service = number;
        member->node = (uint32_t)scene->nodes[i];
        member->priority = (int32_t)(100 - 10 * i) > 0 ? (uint32_t)(100 - 10 * i) : 1;
        for (size_t c = 0; c < 3 && scene->checks[c] != NULL; c++)
            fill_check(
                p, EPHOR__SCOPE__MEMBER, (uint32_t)p->n_members - 1,
                write_text("%s/%s/%s", name, p->nodes[member->node]->name, scene->checks[c]));
    }
}

/* Who is told at once of what is critical. */
static void fill_receiver(Ephor__Policy *p)
{
    static char *command[] = {TEXT("/bin/true")};
    Ephor__Receiver *receiver = add_receiver(p);
    receiver->name = TEXT("oncall");
    receiver->kind = EPHOR__RECEIVER_KIND__COMMAND;
    receiver->command = command;
    receiver->n_command = 1;
    receiver->timeout_ms = 5000;
    receiver->severity = EPHOR__STATE__STATE_CRITICAL;
}

const Ephor__Policy *stage_shop(uint32_t more)
{
    static Ephor__Policy policy;
    ephor__policy__init(&policy);
    policy.version = 1;
    policy.name = TEXT("shop");
    for (uint32_t i = 0; i < NODES; i++) {
        Ephor__Node *node = add_node(&policy);
        node->name = TEXT(node_names[i]);
        node->address = write_text("192.0.2.%u", i + 11);
    }
    for (size_t i = 0; i < SERVICES; i++)
        fill_service(&policy, &scenes[i], scenes[i].name);
    for (uint32_t i = 0; i < more && i < MORE_MAX; i++) {
        struct scene scene = {.nodes = {(int)(i % 7), (int)((i + 1) % 7), -1}, .checks = {"tcp"}};
        fill_service(&policy, &scene, write_text("customer-%05u", i + 1));
    }
    for (uint32_t i = 0; i < NODES; i++)
        fill_check(&policy, EPHOR__SCOPE__NODE, i, write_text("node/%s/ping", node_names[i]));
    fill_receiver(&policy);
    return &policy;
}

static void fill_tie(Ephor__Service *service, Ephor__TieKind kind, uint32_t other)
{
    Ephor__Tie *tie = malloc(sizeof(*tie));
    service->ties = realloc(service->ties, (service->n_ties + 1) * sizeof(void *));
    PRE(tie != NULL && service->ties != NULL);
    ephor__tie__init(tie);
    tie->kind = kind;
    tie->other = other;
    service->ties[service->n_ties++] = tie;
}

static void fill_public_page(Ephor__Policy *p)
{
    static const char *const names[] = {"Online shop", "Customer accounts", "E-mail", NULL,
                                        NULL,          "Product search"};
    static Ephor__PublicService services[SERVICES], *list[SERVICES];
    static Ephor__PublicPage page;
    ephor__public_page__init(&page);
    page.title = TEXT("Example Shop status");
    page.services = list;
    for (size_t i = 0; i < SERVICES; i++) {
        if (names[i] == NULL)
            continue;
        ephor__public_service__init(&services[i]);
        services[i].service = p->services[i]->name;
        services[i].name = TEXT(names[i]);
        list[page.n_services++] = &services[i];
        p->services[i]->availability_target_ppm = i == 0 ? 999500 : 999000;
    }
    p->public_page = &page;
}

const Ephor__Policy *stage_shop_complete(uint32_t more)
{
    enum { WEB, DATABASE, MAIL, CACHE, REPORTS, SEARCH };
    static uint32_t switches[] = {NODES, NODES + 1};
    Ephor__Policy *p = (Ephor__Policy *)(uintptr_t)stage_shop(more);
    for (uint32_t i = 0; i < 2; i++) {
        Ephor__Node *node = add_node(p);
        node->name = write_text("switch%u", i + 1);
        node->address = write_text("192.0.2.%u", i + 1);
    }
    for (uint32_t i = 0; i < NODES; i++) {
        p->nodes[i]->parents = &switches[i == 3 || i == 4];
        p->nodes[i]->n_parents = 1;
    }
    fill_tie(p->services[WEB], EPHOR__TIE_KIND__TIE_INHIBITED_BY, DATABASE);
    fill_tie(p->services[SEARCH], EPHOR__TIE_KIND__TIE_INHIBITED_BY, CACHE);
    fill_tie(p->services[MAIL], EPHOR__TIE_KIND__TIE_AFTER, DATABASE);
    fill_tie(p->services[REPORTS], EPHOR__TIE_KIND__TIE_REQUIRES, DATABASE);
    fill_public_page(p);
    return p;
}

static void fill_rack_node(Ephor__Policy *p, uint32_t number)
{
    static uint32_t switches[] = {NODES, NODES + 1};
    Ephor__Node *node = add_node(p);
    uint32_t index = (uint32_t)p->n_nodes - 1;
    node->name = write_text("app%02u", number + 1);
    node->address = write_text("10.1.%u.%u", number / 200, 1 + number % 200);
    node->parents = &switches[number % 2];
    node->n_parents = 1;
    fill_check(p, EPHOR__SCOPE__NODE, index, write_text("node/%s/ping", node->name));
    fill_check(p, EPHOR__SCOPE__NODE, index, write_text("node/%s/disk", node->name));
    p->checks[p->n_checks - 1]->failover = false;
}

const Ephor__Policy *stage_shop_racks(uint32_t more)
{
    enum { FIRST = NODES + 2, DATABASE = 1, CACHE = 3, TEAMS = 9 };
    static const char *const teams[TEAMS] = {"cart", "blog",  "wiki",   "billing", "login",
                                             "chat", "stock", "images", "help"};
    static const char *const parts[] = {"web", "api", "db", "queue"};
    Ephor__Policy *p = (Ephor__Policy *)(uintptr_t)stage_shop_complete(0);
    uint32_t nodes = 22 + more;
    for (uint32_t i = NODES; i < FIRST; i++) {
        p->nodes[i]->transport = EPHOR__TRANSPORT__TRANSPORT_NONE;
        fill_check(p, EPHOR__SCOPE__NODE, i, write_text("node/%s/ping", p->nodes[i]->name));
    }
    for (uint32_t i = 0; i < nodes; i++)
        fill_rack_node(p, i);
    for (uint32_t i = 0; i < 34 + more; i++) {
        struct scene scene = {
            .nodes = {(int)(FIRST + i % nodes), (int)(FIRST + (i + 1 + i % 3 / 2) % nodes), -1},
            .checks = {"http"}};
        fill_service(p, &scene,
                     write_text("%s-%s%.0u", teams[i / 4 % TEAMS], parts[i % 4], i / (4 * TEAMS)));
        if (i >= 12 || i % 4 != 1)
            continue;
        fill_tie(p->services[p->n_services - 1], EPHOR__TIE_KIND__TIE_INHIBITED_BY, DATABASE);
        fill_tie(p->services[p->n_services - 1], EPHOR__TIE_KIND__TIE_INHIBITED_BY, CACHE);
    }
    return p;
}

const Ephor__Policy *stage_shop_large(uint32_t more)
{
    Ephor__Policy *p = (Ephor__Policy *)(uintptr_t)stage_shop_complete(more);
    for (uint32_t i = SERVICES; i < p->n_services; i++) {
        p->services[i]->promote = new_action();
        if (i % 7 != 2)
            continue;
        Ephor__Vip *vip = add_vip(p);
        vip->name = write_text("%s-ip", p->services[i]->name);
        vip->address = write_text("10.0.%u.%u", i / 200, 1 + i % 200);
        vip->interface = TEXT("eth0");
        vip->service = i;
        vip->lease_ms = 3000;
    }
    for (size_t i = 0; i < p->n_checks; i++)
        if (strcmp(p->checks[i]->name, "tcp") == 0)
            p->checks[i]->kind = EPHOR__CHECK_KIND__PASSIVE;
    return p;
}
