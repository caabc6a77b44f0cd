/* The model of the staged scenarios: what commands do to s1 and s2, what their checks get, and
 * fence devices that really take the power from a node. */
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/text.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"
#include "tests/sim/whole_health.h"
#include "tests/sim/whole_isolation.h"
#include "tests/sim/whole_model.h"
#include "tests/sim/whole_switching.h"

#include <string.h>

enum { COMMAND_MAX_US = 400000, REJOIN_MAX_US = 1500000, TIMEOUT_US = 2000000, ARM_MAX_US = 50000 };
enum { FENCE_FAILS = 30, HOOK_FAILS = 15, POWER_MIN_US = 1000000, POWER_MAX_US = 9000000 };
enum { AGENT_WAITS_US = 15000000 };

/* ---- commands */

static const char *verb_of(const struct whole_command *command)
{
    return command->words[0] + (text_starts_with(command->words[0], "ocf:") ? 4 : 0);
}

/* False: it fails. A member that leads goes on to do so through a restart. */
static bool do_verb(const struct whole_command *command)
{
    struct whole_node *node = command->node;
    int32_t service = command->service;
    const char *verb = verb_of(command);
    bool is_promotion = strcmp(verb, "promote") == 0;
    if (is_promotion && node->services[service] != WHOLE_RUNS)
        return false;
    if (strcmp(verb, "rejoin") == 0)
        return whole_database_rejoin(node, whole_node_of(node->whole, command->words[1]),
                                     command->overlaps);
    whole_trace(node->whole, "%s: %s of s%d", node->name, verb, service + 1);
    if (strcmp(verb, "detach") == 0)
        return whole_database_detach(node);
    if (strcmp(verb, "demote") == 0 && node->whole->isolation != NULL)
        node->services[service] = WHOLE_RUNS; /* The scripts start a halted server as a standby. */
    node->is_self_started[service] &= strcmp(verb, "stop") != 0 && strcmp(verb, "demote") != 0;
    if (is_promotion || strcmp(verb, "demote") == 0) {
        node->leads[service] = is_promotion;
        whole_database_set_role(node, is_promotion);
    } else {
        bool runs = strcmp(verb, "stop") != 0 && !node->is_broken[service];
        node->services[service] = runs ? WHOLE_RUNS : WHOLE_DEAD;
    }
    return true;
}

/* Where healthy services may be restarted, these are down meanwhile. A database without timelines
 * comes back read-only. */
static void interrupt_service(const struct whole_command *command)
{
    struct whole_node *node = command->node;
    enum whole_scenario scenario = node->whole->profile.scenario;
    if (scenario != WHOLE_ROLLS && scenario != WHOLE_DATABASES && scenario != WHOLE_HEALTH &&
        node->whole->isolation == NULL)
        return;
    node->services[command->service] = WHOLE_DEAD;
    whole_database_boot(node);
}

static bool hangs(struct whole *whole)
{
    return whole->isolation != NULL && !whole->is_responsive &&
           sim_percent(&whole->world->random, 8);
}

static int64_t begin_command(struct whole_command *command)
{
    struct whole *whole = command->node->whole;
    const char *verb = verb_of(command);
    if (command->grace_ms != 0)
        return hangs(whole) ? TIMEOUT_US : sim_between(&whole->world->random, 0, ARM_MAX_US);
    whole_check_command(command->node, command->service, command->is_repair ? 0 : command->order,
                        verb, command->epoch);
    if (strcmp(verb, "restart") == 0)
        interrupt_service(command);
    int64_t most_us = strcmp(verb, "rejoin") == 0 ? REJOIN_MAX_US : COMMAND_MAX_US;
    command->hangs = hangs(whole);
    return command->hangs ? TIMEOUT_US : sim_between(&whole->world->random, 1000, most_us);
}

static int end_command(struct whole_command *command)
{
    struct whole *whole = command->node->whole;
    int status = sim_percent(&whole->world->random, whole->is_responsive ? 0 : 8) ? 1 : 0;
    if (command->hangs)
        status = sim_percent(&whole->world->random, 50);
    if (status == 0 && !do_verb(command))
        status = 1;
    if (command->hangs)
        status = 124;
    if (status == 0 && command->ends_role)
        whole_warden_note_stop(command->node, command->order);
    return status;
}

static const char *arm(const struct whole_command *command)
{
    return whole_warden_arm(command->node, command->order, command->grace_ms,
                            command->has_watchdog);
}

static bool has_role_expired(const struct whole_node *node, int32_t service)
{
    (void)service;
    return node->warden.is_expired;
}

/* ---- checks */

static bool is_reached(const struct whole_controller *c, const struct whole_node *node)
{
    return !whole_path_is_cut(c, node, true) && !whole_path_is_cut(c, node, false) &&
           !node->is_down && !node->is_paused;
}

/* Where clients are sent it has to lead. */
static bool plays_its_part(const struct whole *whole, const struct whole_node *node,
                           int32_t service)
{
    return !whole->profile.has_roles[service] || node->leads[service] ||
           (whole->profile.is_replicated && !whole->profile.checks_role) ||
           whole->profile.is_observed[service] || !whole_check_is_active(whole, service, node);
}

/* An id is "s1/n2/c", "node/n2/c" or "vip/v1/c". All services of a crowd fare like the first one.
 */
static int32_t service_of(const struct whole *whole, const char *id)
{
    if (id[0] == 'v')
        return (id[5] - '1') % whole->profile.services;
    return whole->crowd != NULL || id[0] == 'n' ? 0 : id[1] - '1';
}

static void observe(struct whole_controller *c, const Ephor__Check *check, struct observation *o)
{
    struct whole *whole = c->whole;
    const char *id = check->id;
    bool is_node = id[0] == 'n';
    int32_t service = service_of(whole, id);
    const struct whole_node *node = id[0] == 'v' ? whole_server_of(whole, id[5] - '1')
                                                 : whole_node_of(whole, strchr(id, '/') + 1);
    enum whole_service_state state = is_node || node == NULL ? WHOLE_RUNS : node->services[service];
    bool answers = node != NULL && is_reached(c, node);
    o->duration_us = 2 * whole->profile.path_us + sim_between(&whole->world->random, 0, 2000);
    o->state = EPHOR__STATE__STATE_CRITICAL;
    if (whole->health != NULL && node != NULL &&
        whole->health->ailments[service].is_unmeasured[node->index]) {
        o->state = EPHOR__STATE__STATE_UNKNOWN;
        text_copy(o->reason, sizeof(o->reason), "resolve");
    } else if (!answers && whole->profile.has_remote_checks) {
        o->state = EPHOR__STATE__STATE_UNKNOWN;
        text_copy(o->reason, sizeof(o->reason), "unasked");
    } else if (!answers || state == WHOLE_HUNG) {
        text_copy(o->reason, sizeof(o->reason), state == WHOLE_HUNG ? "hung" : "timeout");
        o->duration_us = 1000 * (int64_t)check->timeout_ms;
    } else if (state == WHOLE_DEAD || whole_warden_closes_ports(node)) {
        text_copy(o->reason, sizeof(o->reason), "refused");
    } else if (!is_node && !plays_its_part(whole, node, service)) {
        text_copy(o->reason, sizeof(o->reason), "read only");
    } else {
        o->state = EPHOR__STATE__STATE_OK;
        if (whole->health != NULL && !is_node)
            whole_health_observe(c, check, node, service, o);
    }
    if (!whole->is_responsive &&
        sim_percent(&whole->world->random, 1)) { /* out of files, perhaps */
        o->state = EPHOR__STATE__STATE_UNKNOWN;
        text_copy(o->reason, sizeof(o->reason), "local");
    }
    text_copy(o->output, sizeof(o->output), o->reason);
}

static void read_check_line(struct whole_node *node, struct channel *channel,
                            struct whole_inquiry *inquiry, const char *line)
{
    if (node->whole->profile.has_monitors)
        whole_monitor_line(node, channel, inquiry, line);
    else
        whole_positions_line(node, channel, inquiry, line);
}

/* ---- fence devices and hooks */

static void on_power(struct whole_call *call)
{
    struct whole_node *node = call->data;
    if (!node->is_down)
        return;
    whole_trace(call->whole, "%s is started again", node->name);
    whole_node_boot(node);
}

/* This also happens if the controller that told the device is gone by now. */
static void on_switch(struct whole_call *call)
{
    struct whole_node *node = call->data;
    struct sim_random *random = &call->whole->world->random;
    whole_node_crash(node);
    whole_call_in(call->whole, sim_between(random, POWER_MIN_US, POWER_MAX_US), NULL, NULL,
                  on_power, node);
}

static int64_t run_program(struct whole_controller *c, const struct pending_order *pending,
                           Ephor__Result *result)
{
    struct whole *whole = c->whole;
    struct sim_random *random = &whole->world->random;
    struct whole_node *node = whole_node_of(whole, pending->node);
    bool is_fence = pending->kind == EPHOR__ORDER_KIND__FENCE;
    int64_t takes_us = sim_between(random, 1000, is_fence ? 2000000 : 500000);
    bool fails = !whole->is_responsive && sim_percent(random, is_fence ? FENCE_FAILS : HOOK_FAILS);
    const struct actor_node *known = actor_find_node(pending->actor, pending->node);
    bool is_refused = is_fence && known != NULL && known->claimed[0] != '\0';
    fails |= is_refused;
    fails |=
        (pending->actor->is_keeping || whole->forks != NULL) && whole_controller_is_unplugged(c);
    *result = fails ? EPHOR__RESULT__RESULT_FAILED : EPHOR__RESULT__RESULT_DONE;
    if (is_refused)
        *result = EPHOR__RESULT__RESULT_REFUSED;
    whole->totals->fences += is_fence;
    whole->totals->hooks += !is_fence;
    whole_check_program(whole, node, pending);
    if (!is_fence || fails)
        return takes_us;
    node->doomed_us = whole->world->now_us + takes_us;
    whole_call_in(whole, takes_us, NULL, NULL, on_switch, node);
    return takes_us + (whole->profile.has_slow_agents ? sim_between(random, 0, AGENT_WAITS_US) : 0);
}

const struct whole_model whole_staged_model = {.begin_command = begin_command,
                                               .end_command = end_command,
                                               .arm = arm,
                                               .has_role_expired = has_role_expired,
                                               .note_lease_line = whole_warden_note_answer,
                                               .needs_readiness = whole_needs_readiness,
                                               .read_check_line = read_check_line,
                                               .observe = observe,
                                               .run_program = run_program,
                                               .note_row = whole_check_named,
                                               .check_now = whole_check_now};
