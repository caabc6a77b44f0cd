#include "tests/definitions/cluster.h"

#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/machine/policy/definition.h"

enum { NODES = 3, INSTANCES_MAX = 64, TICK_MS = 500, RECORD_SIZE = 16384 };

struct fleet cluster;

static struct world {
    struct instance {
        char service[NAME_SIZE];
        int32_t node, id;
        bool runs, is_promoted;
    } instances[INSTANCES_MAX];
    size_t count;
    bool is_off[NODES], lacks_ssh[NODES];
    uint32_t boots[NODES];
    char record[RECORD_SIZE], faulty[TEXT_SIZE];
    enum fault fault;
    int64_t interval_ms, checked_ms;
    uint64_t hanging[NODES]; /* This order is in the record already. */
} world;

static void append(char text[RECORD_SIZE], const char *more)
{
    ck_assert(text_copy(text + strlen(text), RECORD_SIZE - strlen(text), more));
}

static void apply(Ephor__Fact__BodyCase kind, void *body)
{
    fleet_apply(&cluster, kind, body);
    for (uint32_t i = 0; getenv("JOURNAL") != NULL && i < cluster.effects.count; i++)
        fprintf(stderr, "%7.1f %s: %s\n", (double)cluster.at_ms / 1000,
                cluster.effects.lines[i].object, cluster.effects.lines[i].text);
}

/* ---------------------------------------------------------------- nodes */

static struct instance *find_instance(const char *service, int32_t node, int32_t id)
{
    for (struct instance *i = world.instances; i < world.instances + world.count; i++)
        if (strcmp(i->service, service) == 0 && i->node == node && i->id == id)
            return i;
    ck_assert_uint_lt(world.count, INSTANCES_MAX);
    struct instance *fresh = &world.instances[world.count++];
    *fresh = (struct instance){.node = node, .id = id};
    text_copy(fresh->service, sizeof(fresh->service), service);
    return fresh;
}

static int32_t id_of(const Ephor__Action *action)
{
    ck_assert_msg(action != NULL && action->n_argv > 0, "no command is configured");
    const char *word = action->n_params > 0 ? action->params[action->n_params - 1]
                                            : action->argv[action->n_argv - 1];
    return word[strlen(word) - 1] - '0';
}

/* Returns the instance that the monitor of a member asks about. */
static const struct instance *monitor(int32_t member)
{
    const struct member *m = core_member(cluster.machine.core, member);
    Ephor__Service *service = machine_service_for(
        &cluster.machine, &(struct order){.service = m->service, .node = m->node});
    const struct instance *instance =
        find_instance(service->name, m->node,
                      id_of(service->start->n_argv > 0 ? service->start : service->restart));
    ephor__service__free_unpacked(service, NULL);
    return instance;
}

static void name_instance(const struct instance *i, bool with_role, char text[TEXT_SIZE])
{
    char id[16] = "";
    if (i->id != 1)
        text_format(id, sizeof(id), "#%d", i->id);
    text_format(text, TEXT_SIZE, "%s%s%s n%d, ", i->service, id,
                with_role && i->is_promoted ? "*" : "", i->node + 1);
}

static const Ephor__Action *action_of(const Ephor__Service *s, const struct order *order)
{
    const struct core *core = cluster.machine.core;
    bool is_active = core_is_active(core, dependency_member_on(core, order->service, order->node));
    if (order->kind == ORDER_RESTART)
        return is_active && s->restart_active != NULL ? s->restart_active : s->restart;
    return order->kind == ORDER_START     ? s->start
           : order->kind == ORDER_STOP    ? s->stop
           : order->kind == ORDER_PROMOTE ? s->promote
                                          : s->demote;
}

static enum fault run_command(const struct order *order)
{
    Ephor__Service *service = machine_service_for(&cluster.machine, order);
    const Ephor__Action *action = action_of(service, order);
    struct instance *i = find_instance(service->name, order->node, id_of(action));
    char verb[NAME_SIZE], name[TEXT_SIZE], line[2 * TEXT_SIZE];
    text_copy(verb, sizeof(verb), action->argv[1]);
    ephor__service__free_unpacked(service, NULL);
    name_instance(i, false, name);
    text_format(line, sizeof(line), "%s %s", verb, name);
    enum fault fault = text_starts_with(line, world.faulty) ? world.fault : FAULT_NONE;
    if (fault != FAULT_HANGS || world.hanging[order->node] != order->id)
        append(world.record, line);
    if (fault == FAULT_HANGS)
        world.hanging[order->node] = order->id;
    if (order->kind == ORDER_PROMOTE && !i->runs)
        return FAULT_FAILS;
    if (fault != FAULT_NONE && fault != FAULT_FAILS_AFTER_ALL)
        return fault == FAULT_IS_USELESS ? FAULT_NONE : fault;
    i->is_promoted =
        strstr(verb, "promote") != NULL || (i->is_promoted && strcmp(verb, "start") == 0);
    if (order->kind != ORDER_DEMOTE)
        i->runs = order->kind != ORDER_STOP;
    return fault;
}

static bool carry_out(const struct order *order)
{
    const struct core *core = cluster.machine.core;
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    enum fault fault = FAULT_NONE;
    char text[TEXT_SIZE];
    if (order->kind == ORDER_FENCE) {
        text_format(text, sizeof(text), "fence n%d, ", order->node + 1);
        append(world.record, text);
        fault = text_starts_with(text, world.faulty) ? world.fault : FAULT_NONE;
        if (fault == FAULT_NONE)
            cluster_crash(NULL, core_node(core, order->node)->name);
        world.is_off[order->node] |= fault == FAULT_NONE;
    } else if (world.is_off[order->node] || world.lacks_ssh[order->node] ||
               (order->kind == ORDER_HOLD && !order->acquire))
        return false;
    outcome.kind = (Ephor__OrderKind)order->kind;
    outcome.order = order->id;
    outcome.object = outcome.node = core_node(core, order->node)->name;
    if (order->vip != NONE) {
        outcome.object = core_vip(core, order->vip)->name;
    } else if (order->kind == ORDER_PROBE) {
        const struct instance *i = monitor(dependency_member_on(core, order->service, order->node));
        bool is_active = core_service(core, order->service)->can_promote ? i->is_promoted : i->runs;
        outcome.text = FLEET_TEXT(is_active ? PROBE_ACTIVE : "");
    } else if (order->kind != ORDER_ASK && order->kind != ORDER_FENCE) {
        fault = run_command(order);
    }
    if (order->vip == NONE && order->service != NONE)
        outcome.object = FLEET_TEXT(service_name(core_service(core, order->service)));
    outcome.result =
        fault == FAULT_NONE ? EPHOR__RESULT__RESULT_DONE : EPHOR__RESULT__RESULT_FAILED;
    if (fault != FAULT_HANGS)
        apply(EPHOR__FACT__BODY_OUTCOME, &outcome);
    return fault != FAULT_HANGS;
}

struct orders {
    struct order list[INSTANCES_MAX];
    size_t count;
};

static void collect(void *data, const struct order *order)
{
    struct orders *orders = data;
    ck_assert_uint_lt(orders->count, INSTANCES_MAX);
    orders->list[orders->count++] = *order;
}

/* Orders that are open together are carried out together, as the actor would. */
static void carry_out_all(void)
{
    struct orders orders = {.count = 0};
    core_orders(cluster.machine.core, collect, &orders);
    for (size_t i = 0; i < orders.count; i++)
        carry_out(&orders.list[i]);
}

static void run_checks(void)
{
    const struct core *core = cluster.machine.core;
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__OpinionChange changes[INSTANCES_MAX], *pointers[INSTANCES_MAX];
    world.checked_ms = cluster.at_ms;
    opinions.controller = 1;
    opinions.policy_index = core->policy_index;
    opinions.changes = pointers;
    for (int32_t i = 0; i < core_check_count(core); i++) {
        const struct check *check = core_check(core, i);
        if (check->scope != SCOPE_MEMBER)
            continue;
        const struct instance *instance = monitor(check->target);
        Ephor__OpinionChange *change = pointers[opinions.n_changes] = &changes[opinions.n_changes];
        opinions.n_changes++;
        ephor__opinion_change__init(change);
        change->check = (uint32_t)i;
        change->state = instance->runs && !world.is_off[instance->node]
                            ? EPHOR__STATE__STATE_OK
                            : EPHOR__STATE__STATE_CRITICAL;
    }
    apply(EPHOR__FACT__BODY_OPINIONS, &opinions);
}

static void report_reach(int32_t node)
{
    Ephor__Reach reach = EPHOR__REACH__INIT;
    char boot[16];
    text_format(boot, sizeof(boot), "boot-%u", world.boots[node]);
    reach.controller = 1;
    reach.node = core_node(cluster.machine.core, node)->name;
    reach.reachable = !world.is_off[node] && !world.lacks_ssh[node];
    reach.boot = boot;
    apply(EPHOR__FACT__BODY_REACH, &reach);
}

/* ---------------------------------------------------------------- for tests */

const char *cluster_text(const char *services)
{
    static char text[RECORD_SIZE];
    text_format(
        text, sizeof(text),
        "name = \"test\"; ssh : { key = \"/key\"; known_hosts = \"/hosts\"; };\n"
        "nodes : { n1 : { address = \"192.0.2.1\"; }; n2 : { address = \"192.0.2.2\"; };"
        " n3 : { address = \"192.0.2.3\"; }; };\n"
        "checks : { monitor : { type = \"agent\"; }; port : { type = \"tcp\"; port = 80; }; };\n"
        "%sservices : { %s };\n",
        strstr(services, "\"front\"") == NULL
            ? ""
            : "vips : { front : { address = \"192.0.2.9\"; interface = \"eth0\"; }; };\n",
        services);
    return text;
}

void cluster_open_with_rules(const char *services, uint32_t rules)
{
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    world = (struct world){.count = 0};
    machine_init(&cluster.machine);
    cluster.machine.plans_itself = true;
    cluster.at_ms = 1000000;
    ck_assert_msg(fleet_adopt(&cluster, cluster_text(services)), "%s", cluster.refusal);
    cluster.machine.core->rules = rules;
    leader.controller = 1;
    leader.name = FLEET_TEXT("c1");
    apply(EPHOR__FACT__BODY_LEADER, &leader);
    for (int32_t i = 0; i < NODES; i++)
        report_reach(i);
}

void cluster_open(const char *services)
{
    cluster_open_with_rules(services, core_rules_max);
}

void cluster_start(const char *services)
{
    cluster_open(services);
    cluster_run(60000);
    cluster.at_ms += 3600000; /* The first start has used up some budgets. */
    ck_assert_str_eq(cluster_run(1000), "");
}

void cluster_close(void)
{
    machine_close(&cluster.machine);
}

const char *cluster_apply(const char *services)
{
    static char said[RECORD_SIZE];
    char line[2 * LINE_SIZE];
    said[0] = '\0';
    ck_assert_msg(fleet_adopt(&cluster, cluster_text(services)), "%s", cluster.refusal);
    for (uint32_t i = 0; i < cluster.effects.count; i++) {
        const struct journal_line *l = &cluster.effects.lines[i];
        text_format(line, sizeof(line), "%s %s\n", l->object, l->text);
        if (l->event == EVENT_POLICY && strcmp(l->object, "test") != 0)
            append(said, line);
    }
    return said;
}

const char *cluster_run(int64_t ms)
{
    static char record[RECORD_SIZE];
    for (int64_t end_ms = cluster.at_ms + ms; cluster.at_ms < end_ms;) {
        carry_out_all();
        cluster.at_ms += TICK_MS;
        if (cluster.at_ms >= world.checked_ms + world.interval_ms)
            run_checks();
        else
            apply(EPHOR__FACT__BODY_TICK, &(Ephor__Tick)EPHOR__TICK__INIT);
    }
    text_copy(record, sizeof(record), world.record);
    world.record[0] = '\0';
    return record;
}

static int by_name(const void *a, const void *b)
{
    const struct instance *left = a, *right = b;
    int order = strcmp(left->service, right->service);
    return order != 0 ? order : (left->node - right->node) * 10 + left->id - right->id;
}

const char *cluster_instances(void)
{
    static char text[RECORD_SIZE];
    char name[TEXT_SIZE];
    text[0] = '\0';
    qsort(world.instances, world.count, sizeof(world.instances[0]), by_name);
    for (const struct instance *i = world.instances; i < world.instances + world.count; i++) {
        name_instance(i, true, name);
        append(text, i->runs ? name : "");
    }
    return text;
}

void cluster_set_fault(const char *command, enum fault fault)
{
    text_copy(world.faulty, sizeof(world.faulty), command);
    world.fault = fault;
}

void cluster_add_fence_devices(void)
{
    for (int32_t i = 0; i < NODES; i++)
        core_node(cluster.machine.core, i)->fence_timeout_ms = 1000;
}

void cluster_set_interval(int64_t ms)
{
    world.interval_ms = ms;
}

void cluster_crash(const char *service, const char *node)
{
    for (struct instance *i = world.instances; i < world.instances + world.count; i++)
        if (i->node == node[1] - '1' && (service == NULL || strcmp(i->service, service) == 0))
            i->runs = i->is_promoted = false;
}

void cluster_start_by_hand(const char *service, const char *node)
{
    find_instance(service, node[1] - '1', 1)->runs = true;
}

void cluster_power_off(const char *node)
{
    cluster_crash(NULL, node);
    world.is_off[node[1] - '1'] = true;
    report_reach(node[1] - '1');
}

void cluster_power_on(const char *node)
{
    world.is_off[node[1] - '1'] = false;
    world.boots[node[1] - '1']++;
    report_reach(node[1] - '1');
}

void cluster_cut(const char *node, bool is_cut)
{
    world.is_off[node[1] - '1'] = is_cut;
    report_reach(node[1] - '1');
}

void cluster_cut_ssh(const char *node, bool is_cut)
{
    world.lacks_ssh[node[1] - '1'] = is_cut;
    report_reach(node[1] - '1');
}

void cluster_ask(Ephor__Verb verb, const char *service, const char *node)
{
    Ephor__Request request = EPHOR__REQUEST__INIT;
    request.verb = verb;
    request.service = FLEET_TEXT(service);
    request.node = FLEET_TEXT(node);
    request.author = FLEET_TEXT("ann");
    apply(EPHOR__FACT__BODY_REQUEST, &request);
    ck_assert_msg(cluster.effects.is_accepted, "%s", cluster.effects.reply);
}

void cluster_restore(void)
{
    struct errbuf e = {.text = ""};
    size_t size, again_size;
    uint64_t index = cluster.machine.index;
    uint8_t *bytes = machine_snapshot(&cluster.machine, &size);
    machine_close(&cluster.machine);
    cluster.machine.plans_itself = true;
    ck_assert_msg(machine_restore(&cluster.machine, index, 1, bytes, size, &e) == ERR_OK, "%s",
                  e.text);
    uint8_t *again = machine_snapshot(&cluster.machine, &again_size);
    ck_assert(size == again_size && memcmp(bytes, again, size) == 0);
    free(bytes);
    free(again);
}
