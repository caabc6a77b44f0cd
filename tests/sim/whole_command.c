/* The order program of actions/scripts/ on a node. The model says what its commands do. */
#include "orchestrator/base/text.h"
#include "tests/sim/whole_model.h"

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

struct whole_command *whole_command_begin(struct whole_node *node, struct channel *channel)
{
    struct whole_command *command = whole_alloc(node->whole, sizeof(*command));
    char line[96], boot[16];
    command->node = node;
    command->channel = channel;
    command->ready_cs = whole_node_uptime_cs(node);
    whole_node_boot_id(node, boot);
    snprintf(line, sizeof(line), "ready %lld %s %llu,roles cluster", (long long)command->ready_cs,
             boot, (unsigned long long)node->epoch);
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

/* EPOCH BOOT UNTIL ORDER KEY TIMEOUT ARGC PARAMC */
static bool parse_command(struct whole_command *command, const char *line)
{
    char copy[CHANNEL_LINE_MAX + 1];
    char *save = NULL;
    const char *words[8];
    int64_t epoch, order, argc, paramc;
    text_copy(copy, sizeof(copy), line);
    for (int i = 0; i < 8; i++) {
        words[i] = strtok_r(i == 0 ? copy : NULL, " ", &save);
        if (words[i] == NULL)
            return false;
    }
    if (!text_parse_int(words[0], 0, INT64_MAX, &epoch) ||
        !text_parse_int(words[2], 0, INT64_MAX, &command->until_cs) ||
        !text_parse_int(words[3], 0, INT64_MAX, &order) ||
        !text_parse_int(words[6], 1, WHOLE_COMMAND_WORDS, &argc) ||
        !text_parse_int(words[7], 0, WHOLE_COMMAND_WORDS - argc, &paramc))
        return false;
    command->word_count = (int32_t)(argc + paramc);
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

static void on_command_end(struct whole_call *call)
{
    struct whole_command *command = call->data;
    struct whole_node *node = command->node;
    struct whole_done *done = &node->done[command->service];
    int status = call->whole->model->end_command(command);
    char line[32];
    if (done->order == command->order && !command->is_repair)
        done->status = status;
    done->end_cs = whole_node_uptime_cs(node);
    snprintf(line, sizeof(line), "exit %d", status);
    report_end(command, line);
}

static void carry_out(struct whole_command *command);

static void on_lock(struct whole_call *call)
{
    carry_out(call->data);
}

static void on_arm(struct whole_call *call)
{
    struct whole_command *command = call->data;
    report_end(command, whole_node_uptime_cs(call->node) >= command->until_cs
                            ? "late"
                            : call->whole->model->arm(command));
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
        whole_call_in(whole, whole->model->begin_command(command), NULL, node, on_arm, command);
    } else if (whole->model->has_role_expired(node, command->service) && !command->ends_role) {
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
        *busy_us = whole->world->now_us + whole->model->begin_command(command);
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
    if (command->lines - 1 > (uint32_t)command->word_count)
        return;
    command->words[command->lines - 2] = line;
    if (command->lines - 1 == (uint32_t)command->word_count)
        carry_out(command);
}
