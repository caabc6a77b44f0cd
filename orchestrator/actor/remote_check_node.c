/* The communication of remote checks with a node. A node may be hostile, so everything that it
 * sends is limited. */
#include "orchestrator/actor/remote_check.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/agent_scores.h"
#include "orchestrator/actor/monitored_hosts.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum {
    RUNNING_MAX = 8, /* on one node */
    WORDS_SIZE_MAX = 64 << 10,
    LINE_END = 036,     /* within the node's lines */
    HELD_MS = 1000,     /* after its end, for output that something still holds */
    REFUSED_MS = 60000, /* after the node's gate refused the program */
    PROGRAM_MS = 5000,  /* for the program on the node to begin */
};

/* ---------------------------------------------------------------- answers */

void remote_check_free(struct remote_check **list, struct remote_check *remote_check)
{
    while (*list != remote_check)
        list = &(*list)->next;
    *list = remote_check->next;
    buf_close(&remote_check->out);
    buf_close(&remote_check->err);
    free(remote_check);
}

static void send_done(struct actor *actor, struct remote_check *remote_check,
                      Ephor__RemoteCheckDone *done)
{
    done->number = remote_check->number;
    Ephor__Message *m = MESSAGE_OF(REMOTE_CHECK_DONE, remote_check_done, done);
    if (!remote_check->is_told && remote_check->on_done != NULL)
        remote_check->on_done(remote_check->data, done);
    else if (!remote_check->is_told)
        link_send(actor->checkers[remote_check->checker].link, m, -1);
    remote_check->is_told = true;
}

void remote_check_report_unasked(struct actor *actor, struct remote_check *remote_check,
                                 const char *why)
{
    Ephor__RemoteCheckDone done = EPHOR__REMOTE_CHECK_DONE__INIT;
    char text[TEXT_SIZE];
    text_sanitize(text, sizeof(text), why, strlen(why));
    if (text[0] == '\0')
        text_copy(text, sizeof(text), "it was refused");
    done.unasked = text;
    done.unasked_cause = remote_check->silence;
    send_done(actor, remote_check, &done);
}

/* As text, with the NUL behind it. */
static ProtobufCBinaryData bytes_of(const struct buf *from)
{
    return (ProtobufCBinaryData){.data = (uint8_t *)from->data,
                                 .len = from->data == NULL ? 0 : strlen(from->data) + 1};
}

void remote_check_report_end(struct actor *actor, struct remote_check *remote_check, bool is_held)
{
    Ephor__RemoteCheckDone done = EPHOR__REMOTE_CHECK_DONE__INIT;
    if (remote_check->is_plugin && remote_check->out.data != NULL) /* other output is parsed */
        mask_plugin_output(remote_check->out.data);
    if (remote_check->err.data != NULL)
        mask_text(remote_check->err.data);
    done.timed_out = !remote_check->is_ended || remote_check->was_cut_off;
    done.status = remote_check->status;
    done.out = bytes_of(&remote_check->out);
    done.err = bytes_of(&remote_check->err);
    done.truncated = remote_check->out.failed;
    done.held = is_held;
    done.took_us = now_mono_us() - remote_check->begun_us;
    if (remote_check->role != EPHOR__AGENT_ROLE__ROLE_ANY && remote_check->is_ended) {
        /* one that has changed meanwhile says nothing about this answer */
        bool is_same = remote_check->role == agent_role_of(actor, remote_check->member);
        done.role = is_same ? remote_check->role : EPHOR__AGENT_ROLE__ROLE_ANY;
        agent_role_note(actor, remote_check->member, (int)remote_check->status);
        agent_scores_note_role(actor, remote_check->member);
    }
    send_done(actor, remote_check, &done);
}

static void drop_all(struct actor_node *node, const char *why)
{
    while (node->remote_checks.list != NULL) {
        node->remote_checks.list->silence = node->silence;
        remote_check_report_unasked(node->actor, node->remote_checks.list, why);
        remote_check_free(&node->remote_checks.list, node->remote_checks.list);
    }
}

/* ---------------------------------------------------------------- lines of the node */

/* A piece of output. The limits are the node's, too: more than that is dropped. */
static void keep(struct buf *to, const char *text)
{
    size_t room = to->size_max - to->size, begin = to->size;
    size_t size = strlen(text);
    buf_append(to, text, size < room ? size : room);
    for (size_t i = begin; i < to->size; i++)
        if (to->data[i] == LINE_END)
            to->data[i] = '\n';
    if (size > room)
        to->failed = true;
}

/* The node's timeout(1) may end a check before the actor notices that its time is over. It exits
 * with 124; BusyBox's, and a plugin that has to be killed, leave the signal. */
static bool is_timeout(const struct remote_check *remote_check, int64_t status)
{
    int64_t took_ms = (now_mono_us() - remote_check->begun_us) / 1000;
    int64_t earliest_ms = remote_check->timeout_ms * 99 / 100; /* clocks differ in their rates */
    return took_ms >= earliest_ms &&
           (status == 124 || status == 128 + SIGTERM || status == 128 + SIGKILL);
}

static void on_status(struct remote_check *remote_check, const char *text)
{
    int64_t status;
    if (!text_parse_int(text, 0, 255, &status))
        return;
    remote_check->is_ended = true;
    remote_check->was_cut_off = is_timeout(remote_check, status);
    remote_check->status = (uint32_t)status;
    remote_check->due_ms = now_mono_ms() + HELD_MS;
}

static void on_all_told(struct actor_node *node, struct remote_check *remote_check)
{
    if (remote_check->is_ended)
        remote_check_report_end(node->actor, remote_check, false);
    else
        remote_check_report_unasked(node->actor, remote_check,
                                    "the node did not report the exit status");
    remote_check_free(&node->remote_checks.list, remote_check);
}

static void on_answer(struct actor_node *node, struct remote_check *remote_check, char mark,
                      const char *text)
{
    if (mark == '|') {
        keep(&remote_check->out, text);
        if (remote_check->is_ended && !remote_check->out.failed) /* A busy node is still sending. */
            remote_check->due_ms = now_mono_ms() + HELD_MS;
    } else if (mark == '!') {
        keep(&remote_check->err, text);
    } else if (mark == '^') {
        agent_scores_read(node, remote_check->member, text);
    } else if (mark == '=') {
        on_status(remote_check, text);
    } else if (mark == '.') {
        on_all_told(node, remote_check);
    } else if (mark == '?') {
        bool is_old = text_starts_with(text, "there is no resource agent systemd:");
        text = channel_explain_refusal(text);
        remote_check_report_unasked(node->actor, remote_check, is_old ? OCF_OLD_GATE : text);
        remote_check_free(&node->remote_checks.list, remote_check);
    }
}

void remote_check_give_up(struct actor_node *node, const char *why, int64_t wait_ms)
{
    channel_close(node->remote_checks.channel);
    node->remote_checks.channel = NULL;
    node->remote_checks.again_ms = now_mono_ms() + wait_ms;
    drop_all(node, why);
}

static void on_refused(struct actor_node *node, const char *why)
{
    char text[TEXT_SIZE];
    text_sanitize(text, sizeof(text), why, strlen(why));
    if (strcmp(text, node->remote_checks.refusal) != 0)
        log_warning("check", "%s does not allow checks: %s", node->name, text);
    text_copy(node->remote_checks.refusal, sizeof(node->remote_checks.refusal), text);
    remote_check_give_up(node, node->remote_checks.refusal, REFUSED_MS);
}

static void on_line(void *data, const char *line)
{
    struct actor_node *node = data;
    char *end;
    if (strcmp(line, "ready") == 0) {
        node->remote_checks.is_ready = true;
        node->remote_checks.refusal[0] = '\0';
        remote_check_go_on(node);
        return;
    }
    if (text_starts_with(line, "refused ") && !node->remote_checks.is_ready) {
        on_refused(node, line + strlen("refused "));
        return;
    }
    if (*line < '1' || *line > '9')
        return; /* the shell's own words */
    unsigned long number = strtoul(line, &end, 10);
    for (struct remote_check *remote_check = node->remote_checks.list; remote_check != NULL;
         remote_check = remote_check->next) {
        if (remote_check->line != number)
            continue;
        if (*end != '\0')
            on_answer(node, remote_check, *end, end + 1);
        if (*end == '.' || *end == '?')
            remote_check_go_on(node);
        return;
    }
}

static void on_end(void *data, const char *text)
{
    struct actor_node *node = data;
    char why[TEXT_SIZE];
    node->remote_checks.channel = NULL;
    text_format(why, sizeof(why), "the program for checks ended on the node: %s", text);
    log_debug("check", "%s: %s", node->name, why);
    remote_check_give_up(node, why, REMOTE_CHECK_AGAIN_MS);
}

/* ---------------------------------------------------------------- to the node */

/* As lines; there are checks that cannot be written so. */
bool remote_check_has_lines(const Ephor__Check *check)
{
    size_t total = 0;
    for (size_t i = 0; i < check->n_argv; i++) {
        size_t size = strlen(check->argv[i]) + 1;
        total += size;
        if (size >= CHANNEL_LINE_MAX || strchr(check->argv[i], '\n') != NULL)
            return false;
    }
    return total <= WORDS_SIZE_MAX;
}

/* A monitor has the words "agent", the service, the agent and its parameters. Until an instance is
 * restarted, the last two are those that have started it. The caller frees the array. */
static Ephor__Check make_former_monitor(const Ephor__Check *check, const Ephor__Action *agent)
{
    Ephor__Check monitor = *check;
    monitor.argv = calloc(3 + agent->n_params, sizeof(char *));
    PRE(monitor.argv != NULL);
    monitor.argv[0] = check->argv[0];
    monitor.argv[1] = check->argv[1];
    monitor.argv[2] = agent->argv[0];
    monitor.n_argv = 3;
    for (size_t i = 0; i < agent->n_params; i++)
        monitor.argv[monitor.n_argv++] = agent->params[i];
    return monitor;
}

/* As under Pacemaker, the monitor is a probe where the service should not run. An earlier gate
 * answers this line with a refusal that concerns no check. */
static bool send_interval(struct actor_node *node, const Ephor__Check *check)
{
    char line[32];
    text_format(line, sizeof(line), "000 %u 0", (check->interval_ms + 999) / 1000);
    return agent_role_of(node->actor, check->target) == EPHOR__AGENT_ROLE__ROLE_STOPPED ||
           channel_send(node->remote_checks.channel, line);
}

static bool send_words(struct actor_node *node, const struct remote_check *remote_check)
{
    const Ephor__Check *check = remote_check->check;
    const Ephor__Action *agent = check->kind == EPHOR__CHECK_KIND__NODE_AGENT && check->n_argv > 2
                                     ? agent_find_former(node->actor, check->target)
                                     : NULL;
    Ephor__Check former = {.argv = NULL};
    char line[64];
    if (agent != NULL && agent->n_argv > 0) {
        former = make_former_monitor(check, agent);
        check = remote_check_has_lines(&former) ? &former : check;
    }
    text_format(line, sizeof(line), "%u %lld %zu", remote_check->line,
                (long long)(remote_check->timeout_ms + 999) / 1000, check->n_argv);
    bool fits = (check->kind != EPHOR__CHECK_KIND__NODE_AGENT ||
                 (send_interval(node, check) && agent_scores_prepare(node, check->target))) &&
                channel_send(node->remote_checks.channel, line);
    for (size_t i = 0; i < check->n_argv && fits; i++)
        fits = channel_send(node->remote_checks.channel, check->argv[i]);
    free(former.argv);
    return fits;
}

/* False: the node takes no more, and the channel is gone. */
static bool begin(struct actor_node *node, struct remote_check *remote_check)
{
    node->remote_checks.last = node->remote_checks.last % 1000000000 + 1;
    remote_check->line = node->remote_checks.last;
    if (!send_words(node, remote_check)) {
        remote_check_give_up(node, "the node does not read the checks that it is sent",
                             REMOTE_CHECK_AGAIN_MS);
        return false;
    }
    if (remote_check->check->kind == EPHOR__CHECK_KIND__NODE_AGENT) {
        remote_check->member = remote_check->check->target;
        remote_check->role = agent_role_of(node->actor, remote_check->member);
    }
    remote_check->check = NULL;
    remote_check->begun_us = now_mono_us();
    remote_check->due_ms = now_mono_ms() + remote_check->timeout_ms;
    return true;
}

bool remote_check_is_running(const struct actor_node *node, uint64_t question)
{
    for (const struct remote_check *remote_check = node->remote_checks.list; remote_check != NULL;
         remote_check = remote_check->next)
        if (remote_check->line != 0 && remote_check->question == question)
            return true;
    return false;
}

size_t remote_check_count(const struct remote_check *list)
{
    size_t count = 0;
    for (; list != NULL; list = list->next)
        count++;
    return count;
}

static size_t count_running(const struct actor_node *node)
{
    size_t count = 0;
    for (const struct remote_check *remote_check = node->remote_checks.list; remote_check != NULL;
         remote_check = remote_check->next)
        count += remote_check->line != 0;
    return count;
}

static void open_channel(struct actor_node *node)
{
    static const struct channel_ops ops = {on_line, on_end};
    node->remote_checks.is_ready = false;
    node->remote_checks.channel = channel_open(node->actor->loop, node->ssh, CHANNEL_CHECK,
                                               channel_check_program, &ops, node);
    node->remote_checks.again_ms =
        now_mono_ms() + PROGRAM_MS + (node->actor->is_monitor ? MONITOR_SILENT_MS : 0);
}

void remote_check_go_on(struct actor_node *node)
{
    size_t running = count_running(node);
    if (node->remote_checks.list == NULL || node->phase < NODE_WARM)
        return;
    if (node->remote_checks.channel == NULL) {
        if (now_mono_ms() >= node->remote_checks.again_ms)
            open_channel(node);
        return;
    }
    for (struct remote_check *remote_check = node->remote_checks.list, *next; remote_check != NULL;
         remote_check = next) {
        next = remote_check->next;
        if (running >= RUNNING_MAX || !node->remote_checks.is_ready)
            return;
        if (remote_check->line != 0 || remote_check_is_running(node, remote_check->question))
            continue;
        if (!begin(node, remote_check))
            return;
        running++;
    }
}
