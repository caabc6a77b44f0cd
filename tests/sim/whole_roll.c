/* Rolling maintenance: what actions/scripts/roll.sh and the command do on a node, and what an
 * operator requests. */
#include "orchestrator/base/text.h"
#include "tests/sim/whole.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"

#include <stdio.h>
#include <string.h>

enum { POLL_US = 500000, FAILS_PERCENT = 10, SHUTDOWN_US = 700000, TIMEOUT_MS = 30000 };

/* ---- the command */

static void on_boot(struct whole_call *call)
{
    struct whole_node *node = call->data;
    if (!node->is_down)
        return;
    whole_trace(call->whole, "%s has rebooted", node->name);
    whole_node_boot(node);
}

static void on_shutdown(struct whole_call *call)
{
    whole_node_crash(call->node);
    whole_call_in(call->whole, call->whole->profile.upgrade_us, NULL, NULL, on_boot, call->node);
}

static void set_services(struct whole_node *node, enum whole_service_state state)
{
    for (int32_t s = 0; s < node->whole->profile.services; s++)
        if (whole_node_own(node, s) == WHOLE_RUNS && !node->is_broken[s])
            node->services[s] = state;
}

static void on_upgraded(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct whole_node *node = call->node;
    node->upgrade.is_running = false;
    node->upgrade.status =
        !whole->is_responsive && sim_percent(&whole->world->random, FAILS_PERCENT);
    whole_trace(whole, "%s: the command of the roll ends with %d", node->name,
                node->upgrade.status);
    if (whole->profile.upgrade == UPGRADE_RESTARTS)
        set_services(node, WHOLE_RUNS);
    if (whole->profile.upgrade == UPGRADE_REBOOTS && node->upgrade.status == 0)
        whole_call_in(whole, SHUTDOWN_US, NULL, node, on_shutdown, NULL);
}

static void begin_upgrade(struct whole_node *node)
{
    struct whole *whole = node->whole;
    enum whole_upgrade_kind kind = whole->profile.upgrade;
    whole_trace(whole, "%s: the command of the roll begins", node->name);
    whole->totals->upgrades++;
    whole_check_upgrade(node);
    node->upgrade.is_running = true;
    if (kind == UPGRADE_RESTARTS)
        set_services(node, WHOLE_DEAD);
    if (kind == UPGRADE_STALLS)
        whole_database_set_stalled(node, true);
    whole_call_in(whole, kind == UPGRADE_REBOOTS ? POLL_US : whole->profile.upgrade_us, NULL, node,
                  on_upgraded, NULL);
}

/* ---- the program */

struct whole_roll {
    struct whole_node *node;
    struct channel *channel;
    bool has_order;
    int64_t epoch, until_cs, id;
    char boot[BOOT_SIZE];
};

struct whole_roll *whole_roll_begin(struct whole_node *node, struct channel *channel)
{
    struct whole_roll *roll = whole_alloc(node->whole, sizeof(*roll));
    char line[64], boot[16];
    roll->node = node;
    roll->channel = channel;
    whole_node_boot_id(node, boot);
    snprintf(line, sizeof(line), "ready %lld %s", (long long)whole_node_uptime_cs(node), boot);
    whole_channel_tell(channel, line);
    return roll;
}

/* EPOCH BOOT UNTIL BEGAN-ID CLUSTER */
static bool parse_order(struct whole_roll *roll, const char *line)
{
    char copy[CHANNEL_LINE_MAX + 1];
    char *save = NULL;
    const char *words[5];
    text_copy(copy, sizeof(copy), line);
    for (int i = 0; i < 5; i++) {
        words[i] = strtok_r(i == 0 ? copy : NULL, i == 3 ? "-" : " ", &save);
        if (words[i] == NULL)
            return false;
    }
    text_copy(roll->boot, sizeof(roll->boot), words[1]);
    return text_parse_int(words[0], 0, INT64_MAX, &roll->epoch) &&
           text_parse_int(words[2], 0, INT64_MAX, &roll->until_cs) &&
           text_parse_int(words[4], 0, INT64_MAX, &roll->id);
}

static void finish(struct whole_roll *roll, const char *line)
{
    whole_channel_tell(roll->channel, line);
    whole_channel_end(roll->channel);
}

static void on_poll(struct whole_call *call)
{
    struct whole_roll *roll = call->data;
    const struct whole_upgrade *upgrade = &roll->node->upgrade;
    if (!whole_channel_is_alive(roll->channel))
        return;
    if (upgrade->id != (uint64_t)roll->id || upgrade->is_void) {
        finish(roll, "absent");
    } else if (upgrade->is_running) {
        whole_channel_tell(roll->channel, "running");
        whole_call_in(call->whole, POLL_US, NULL, roll->node, on_poll, roll);
    } else {
        finish(roll, upgrade->status == 0 ? "exit 0" : "exit 1");
    }
}

static void carry_out(struct whole_roll *roll)
{
    struct whole_node *node = roll->node;
    bool is_new = node->upgrade.id < (uint64_t)roll->id;
    char boot[16];
    whole_node_boot_id(node, boot);
    if (strcmp(boot, roll->boot) != 0) {
        whole_channel_end(roll->channel);
        return;
    }
    if (is_new && node->upgrade.is_running) {
        finish(roll, "refused an earlier command is still running");
        return;
    }
    if (is_new) {
        bool may_start =
            (uint64_t)roll->epoch >= node->epoch && whole_node_uptime_cs(node) < roll->until_cs;
        node->upgrade = (struct whole_upgrade){.id = (uint64_t)roll->id, .is_void = !may_start};
        if (may_start)
            begin_upgrade(node);
    }
    whole_call_in(node->whole, 0, NULL, node, on_poll, roll);
}

void whole_roll_line(struct whole_roll *roll, const char *line)
{
    if (roll->has_order)
        carry_out(roll);
    else if (parse_order(roll, line))
        roll->has_order = true;
    else
        finish(roll, "refused malformed numbers");
}

/* ---- the operator */

static void request(struct whole_controller *controller, Ephor__RollVerb verb,
                    Ephor__RollPlan *plan, char *node)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__RollRequest message = EPHOR__ROLL_REQUEST__INIT;
    char author[] = "ann";
    message.verb = verb;
    message.author = author;
    message.plan = plan;
    message.nodes = &node;
    message.n_nodes = node != NULL;
    fact.body_case = EPHOR__FACT__BODY_ROLL_REQUEST;
    fact.roll_request = &message;
    whole_propose(controller, &fact);
}

void whole_roll_start(struct whole_controller *controller, uint32_t parallel, int64_t settle_ms)
{
    Ephor__RollPlan plan = EPHOR__ROLL_PLAN__INIT;
    char command[] = "upgrade";
    plan.command = command;
    plan.reboots = controller->whole->profile.upgrade == UPGRADE_REBOOTS;
    plan.parallel = parallel;
    plan.timeout_ms = TIMEOUT_MS;
    plan.settle_ms = settle_ms;
    request(controller, ROLL_VERB(START), &plan, NULL);
}

void whole_roll_operate(struct whole_controller *controller)
{
    static const Ephor__RollVerb verbs[] = {ROLL_VERB(PAUSE), ROLL_VERB(SKIP), ROLL_VERB(CANCEL)};
    struct whole *whole = controller->whole;
    struct sim_random *random = &whole->world->random;
    if (!whole_controller_is_usable(controller))
        return;
    const Ephor__Roll *roll = whole_machine_of(controller)->rolling.roll;
    if (!roll_is_open(roll)) {
        uint32_t parallel = (uint32_t)sim_between(random, 1, 2);
        whole_roll_start(controller, parallel, sim_between(random, 0, 1500));
    } else if (!ROLL_IS(roll, RUNNING)) {
        request(controller, sim_percent(random, 70) ? ROLL_VERB(RESUME) : ROLL_VERB(RETRY), NULL,
                NULL);
    } else if (sim_percent(random, 15)) {
        Ephor__RollVerb verb = verbs[sim_below(random, 3)];
        request(controller, verb, NULL, whole_some_node(whole)->name);
    }
}

/* A cancelled roll has to end by itself. */
void whole_roll_end(struct whole_controller *controller)
{
    const Ephor__Roll *roll = whole_machine_of(controller)->rolling.roll;
    if (roll_is_open(roll) && !ROLL_IS(roll, CANCELLED))
        request(controller, ROLL_VERB(CANCEL), NULL, NULL);
}
