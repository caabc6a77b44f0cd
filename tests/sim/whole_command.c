/* The order program of actions/scripts/ on a node, and the commands that it runs. */
#include "orchestrator/base/text.h"
#include "tests/sim/whole.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"
#include "tests/sim/whole_isolation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Planted mistakes. */
#ifndef WHOLE_NODE_IGNORES_EPOCH
#define WHOLE_NODE_IGNORES_EPOCH 0
#endif
#ifndef WHOLE_NODE_FORGETS_ORDERS
#define WHOLE_NODE_FORGETS_ORDERS 0
#endif

enum { COMMAND_MAX_US = 400000, REJOIN_MAX_US = 1500000, TIMEOUT_US = 2000000, ARM_MAX_US = 50000 };

struct whole_command {
    struct whole_node *node;
    struct channel *channel;
    uint32_t lines;
    uint64_t epoch, order;
    char boot[BOOT_SIZE];
    char verb[16];
    struct whole_node *primary; /* of a rejoin */
    int32_t service;
    int64_t ready_cs, until_cs;
    bool overlaps; /* EPHOR_ORDER_OVERLAPS */
    bool is_repair;
    bool hangs; /* until its timeout, before or after it has had its effect */
    bool ends_role, has_watchdog;
    int64_t grace_ms; /* It arms the node, unless this is 0. */
    int64_t argc;
};

struct whole_command *whole_command_begin(struct whole_node *node, struct channel *channel)
{
    struct whole_command *command = whole_alloc(node->whole, sizeof(*command));
    char line[96], boot[16];
    command->node = node;
    command->channel = channel;
    command->ready_cs = whole_node_uptime_cs(node);
    whole_node_boot_id(node, boot);
    snprintf(line, sizeof(line), "ready %lld %s %llu%s cluster", (long long)command->ready_cs, boot,
             (unsigned long long)node->epoch, node->whole->isolation != NULL ? ",roles" : "");
    whole_channel_tell(channel, line);
    return command;
}

static int32_t service_of(const char *key)
{
    return key[0] == 's' ? key[1] - '1' : 0;
}

/* ... ends, or ... arm MARKER PORTS GRACE_MS WATCHDOG */
static void parse_role(struct whole_command *command, const char *line)
{
    const char *word = strstr(line, " arm ");
    for (int i = 0; i < 3 && word != NULL; i++)
        word = strchr(word + 1, ' ');
    command->grace_ms = word == NULL ? 0 : strtol(word, NULL, 10);
    command->has_watchdog = strstr(line, " /dev/") != NULL;
    command->ends_role = strstr(line, " ends") != NULL;
}

/* EPOCH BOOT UNTIL ORDER KEY TIMEOUT ARGC */
static bool parse_command(struct whole_command *command, const char *line)
{
    char copy[CHANNEL_LINE_MAX + 1];
    char *save = NULL;
    const char *words[7];
    int64_t epoch, order;
    text_copy(copy, sizeof(copy), line);
    for (int i = 0; i < 7; i++) {
        words[i] = strtok_r(i == 0 ? copy : NULL, " ", &save);
        if (words[i] == NULL)
            return false;
    }
    if (!text_parse_int(words[0], 0, INT64_MAX, &epoch) ||
        !text_parse_int(words[2], 0, INT64_MAX, &command->until_cs) ||
        !text_parse_int(words[3], 0, INT64_MAX, &order) ||
        !text_parse_int(words[6], 0, 8, &command->argc))
        return false;
    command->is_repair = strstr(line, " repair") != NULL;
    parse_role(command, line);
    command->epoch = (uint64_t)epoch;
    command->order = (uint64_t)order;
    text_copy(command->boot, sizeof(command->boot), words[1]);
    command->service = service_of(words[4]);
    return true;
}

static void report_end(struct whole_command *command, const char *line)
{
    whole_channel_tell(command->channel, line);
    whole_channel_end(command->channel);
}

/* False: it fails. A member that leads goes on to do so through a restart. */
static bool do_verb(const struct whole_command *command)
{
    struct whole_node *node = command->node;
    int32_t service = command->service;
    const char *verb = command->verb;
    bool is_promotion = strcmp(verb, "promote") == 0;
    if (is_promotion && node->services[service] != WHOLE_RUNS)
        return false;
    if (command->primary != NULL)
        return whole_database_rejoin(node, command->primary, command->overlaps);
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

static void on_command_end(struct whole_call *call)
{
    struct whole_command *command = call->data;
    struct whole_node *node = command->node;
    struct whole_done *done = &node->done[command->service];
    int status =
        sim_percent(&call->whole->world->random, call->whole->is_responsive ? 0 : 8) ? 1 : 0;
    char line[32];
    if (command->hangs)
        status = sim_percent(&call->whole->world->random, 50);
    if (status == 0 && !do_verb(command))
        status = 1;
    if (command->hangs)
        status = 124;
    if (status == 0 && command->ends_role)
        whole_warden_note_stop(node, command->order);
    if (done->order == command->order && !command->is_repair)
        done->status = status;
    done->end_cs = whole_node_uptime_cs(node);
    snprintf(line, sizeof(line), "exit %d", status);
    report_end(command, line);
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

static void carry_out(struct whole_command *command);

static void on_lock(struct whole_call *call)
{
    carry_out(call->data);
}

static bool hangs(struct whole *whole)
{
    return whole->isolation != NULL && !whole->is_responsive &&
           sim_percent(&whole->world->random, 8);
}

static void on_arm(struct whole_call *call)
{
    struct whole_command *command = call->data;
    report_end(command, whole_node_uptime_cs(call->node) >= command->until_cs
                            ? "late"
                            : whole_warden_arm(call->node, command->order, command->grace_ms,
                                               command->has_watchdog));
}

/* One order at a time for each key, apart from arming. */
static void carry_out(struct whole_command *command)
{
    struct whole_node *node = command->node;
    struct whole *whole = node->whole;
    struct whole_done *done = &node->done[command->service];
    int64_t *busy_us = &node->busy_us[command->service];
    uint64_t last = command->epoch < done->epoch + WHOLE_FORGETS_EPOCHS ? done->order : 0;
    char text[64], boot[16];
    whole_node_boot_id(node, boot);
    if (*busy_us > whole->world->now_us && command->grace_ms == 0) {
        whole_call_in(whole, *busy_us - whole->world->now_us, NULL, node, on_lock, command);
    } else if (whole_node_is_claimed(node)) {
        report_end(command, "refused it belongs to another cluster");
    } else if (strcmp(command->boot, boot) != 0) {
        report_end(command, "refused the node was restarted");
    } else if (command->epoch < node->epoch && !WHOLE_NODE_IGNORES_EPOCH) {
        snprintf(text, sizeof(text), "outranked %llu the epoch is old",
                 (unsigned long long)node->epoch);
        report_end(command, text);
    } else if (command->grace_ms != 0) {
        whole_call_in(whole,
                      hangs(whole) ? TIMEOUT_US : sim_between(&whole->world->random, 0, ARM_MAX_US),
                      NULL, node, on_arm, command);
    } else if (node->warden.is_expired && !command->ends_role) {
        report_end(command, "refused the role has expired");
    } else if (last > command->order) {
        report_end(command, "refused a newer order was carried out");
    } else if (last == command->order && !command->is_repair && !WHOLE_NODE_FORGETS_ORDERS) {
        snprintf(text, sizeof(text), "exit %d", done->status);
        report_end(command, done->status < 0 ? "unknown" : text);
    } else if (whole_node_uptime_cs(node) >= command->until_cs) {
        whole->totals->late++;
        report_end(command, "late");
    } else {
        command->overlaps = done->end_cs > command->ready_cs;
        if (!command->is_repair)
            *done =
                (struct whole_done){.order = command->order, .epoch = command->epoch, .status = -1};
        whole->totals->commands++;
        whole_check_command(node, command->service, command->is_repair ? 0 : command->order,
                            command->verb, command->epoch);
        if (strcmp(command->verb, "restart") == 0)
            interrupt_service(command);
        int64_t most_us = command->primary != NULL ? REJOIN_MAX_US : COMMAND_MAX_US;
        command->hangs = hangs(whole);
        *busy_us =
            whole->world->now_us +
            (command->hangs ? TIMEOUT_US : sim_between(&whole->world->random, 1000, most_us));
        whole_call_in(whole, *busy_us - whole->world->now_us, NULL, node, on_command_end, command);
    }
}

void whole_command_line(struct whole_command *command, const char *line)
{
    if (command->lines++ == 0) {
        if (!parse_command(command, line))
            report_end(command, "refused malformed numbers");
        return;
    }
    if (command->lines == 2)
        text_copy(command->verb, sizeof(command->verb),
                  text_starts_with(line, "ocf:") ? line + 4 : line);
    if (command->lines == 3)
        command->primary = whole_node_of(command->node->whole, line);
    if (command->lines == command->argc + 1)
        carry_out(command);
}
