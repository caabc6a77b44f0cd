/* Commands on nodes: restart, start, stop, promote, demote. The node remembers the last one of each
 * service, so that asking again (over a new session, or by the next leader) tells how it ended
 * instead of doing it twice. What a node says about a command is told by whoever hears it; that
 * nothing was done, only by who may act at that moment: somebody else may be doing it. */
#include "orchestrator/actor/commands.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/agent_scores.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/positions.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/sys/now.h"

#include <inttypes.h>
#include <string.h>

enum {
    UNREACHABLE_MS = 1500,
    AGAIN_MS = 200, /* until it is asked again */
    LOST_MS = 5000, /* without a way to the node after it was begun: then its end is unknown */
    NO_SUCH_PROGRAM = 127,
    OUT_OF_TIME = 124, /* as timeout(1) says it */
};

static bool is_command(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__RESTART ||
           pending->kind == EPHOR__ORDER_KIND__START || pending->kind == EPHOR__ORDER_KIND__STOP ||
           pending->kind == EPHOR__ORDER_KIND__PROMOTE ||
           pending->kind == EPHOR__ORDER_KIND__DEMOTE ||
           pending->kind == EPHOR__ORDER_KIND__REJOIN ||
           pending->kind == EPHOR__ORDER_KIND__DETACH || pending->kind == EPHOR__ORDER_KIND__ARM;
}

static bool is_end(const struct pending_order *pending)
{
    return pending->kind == EPHOR__ORDER_KIND__STOP || pending->kind == EPHOR__ORDER_KIND__DEMOTE;
}

static bool may_begin(const struct pending_order *pending)
{
    const struct actor *actor = pending->actor;
    return pending->is_repair ? actor->is_keeping && actor_may_extend(actor) : actor_may_act(actor);
}

static void end_command(struct pending_order *pending, Ephor__Result result, const char *text)
{
    channel_close(pending->channel);
    pending->channel = NULL;
    if (!pending->is_reported)
        outbox_outcome(pending->actor, pending, result, text);
    if (pending->kind == EPHOR__ORDER_KIND__PROMOTE && result == EPHOR__RESULT__RESULT_DONE)
        positions_note_promotion(pending->actor, pending->service);
}

/* Nothing more is said of it on this channel; it is asked again when that is possible. */
static void ask_again(struct pending_order *pending)
{
    channel_close(pending->channel);
    pending->channel = NULL;
    pending->again_ms = now_mono_ms() + AGAIN_MS;
    pending->lost_ms = now_mono_ms();
}

/* Nothing was done. */
static void end_undone(struct pending_order *pending, Ephor__Result result, const char *text)
{
    if (may_begin(pending))
        end_command(pending, result, text);
    else
        ask_again(pending);
}

/* Appends the KIND of order.sh. Every stop ends a role, since an earlier policy may have armed one.
 */
static void add_kind(const struct pending_order *pending, struct buf *line)
{
    const Ephor__RoleLease *role = pending->order->role;
    if (pending->is_repair) {
        buf_text(line, " repair");
    } else if (is_end(pending) && pending->ready.knows_roles) {
        buf_text(line, " ends");
    } else if (pending->order->spares_s > 0 && pending->ready.knows_roles) {
        buf_format(line, " spare %u", pending->order->spares_s);
    } else if (pending->kind == EPHOR__ORDER_KIND__ARM) {
        buf_format(line, " arm %.*s %s", (int)strcspn(pending->address, "@"), pending->address,
                   role->n_ports == 0 ? "-" : "");
        for (size_t i = 0; i < role->n_ports; i++)
            buf_format(line, "%s%u", i == 0 ? "" : ",", role->ports[i]);
        buf_format(line, " %u %s", role->grace_ms,
                   role->watchdog[0] == '\0' ? "-" : role->watchdog);
    }
}

/* Answers the node with what is to be done there. If its clock is in doubt, that waits until a
 * quorum has confirmed our leadership. To ask the node again would not help: each answer may be
 * doubted, too. */
static void send_command(struct pending_order *pending)
{
    const struct actor_node *node = actor_find_node(pending->actor, pending->node);
    const Ephor__Order *order = pending->order;
    struct buf line;
    if (!may_begin(pending) || node == NULL || now_mono_ms() >= pending->deadline_ms) {
        ask_again(pending); /* commands_run knows how that ends */
        return;
    }
    if (!node_clock_is_trusted(node))
        return;
    if (pending->is_superseded) /* The node reports an earlier result, or that it is too late. */
        pending->ready.until_cs = 0;
    buf_init(&line, CHANNEL_LINE_MAX);
    buf_format(&line, "%" PRIu64 " %s %" PRId64 " %" PRIu64 " %s %u %zu %zu", pending->actor->term,
               pending->ready.boot, pending->ready.until_cs,
               pending->is_repair ? order->repair_index : pending->id, pending->service,
               (order->timeout_ms + 999) / 1000, order->n_argv, order->n_params);
    if (pending->ready.takes_cluster)
        buf_format(&line, " %016" PRIx64, pending->actor->cluster);
    add_kind(pending, &line);
    bool fits = !line.failed && channel_send(pending->channel, buf_string(&line));
    buf_close(&line);
    for (size_t i = 0; i < order->n_argv && fits; i++)
        fits = channel_send(pending->channel, order->argv[i]);
    for (size_t i = 0; i < order->n_params && fits; i++)
        fits = channel_send(pending->channel, order->params[i]);
    pending->is_sent = pending->is_asked = true;
    if (!fits)
        end_command(pending, EPHOR__RESULT__RESULT_FAILED, "the command is too long");
}

/* ready UPTIME BOOT EPOCH,roles cluster; gates of earlier versions lack one or both abilities. */
static void read_ready(struct pending_order *pending, char *rest)
{
    char *save = NULL;
    const char *uptime = strtok_r(rest, " ", &save);
    const char *boot = strtok_r(NULL, " ", &save);
    const char *epoch = boot == NULL ? NULL : strtok_r(NULL, " ", &save);
    const char *wanted = epoch == NULL ? NULL : strtok_r(NULL, " ", &save);
    struct actor_node *node = actor_find_node(pending->actor, pending->node);
    int64_t uptime_cs;
    if (boot == NULL || strlen(boot) >= BOOT_SIZE ||
        !text_parse_int(uptime, 0, INT64_MAX / 16, &uptime_cs)) {
        end_command(pending, EPHOR__RESULT__RESULT_FAILED, "the node does not speak the protocol");
        return;
    }
    if (node != NULL)
        node_clock_compare(node, uptime_cs, boot);
    pending->ready.is_received = true;
    pending->ready.takes_cluster = wanted != NULL && strcmp(wanted, "cluster") == 0;
    pending->ready.until_cs = uptime_cs + (pending->deadline_ms - now_mono_ms()) / 10;
    text_copy(pending->ready.boot, sizeof(pending->ready.boot), boot);
    pending->ready.knows_roles = pending->ready.takes_cluster && text_has_word(epoch, "roles");
    /* An earlier gate would run the stop command at once. */
    if (pending->kind == EPHOR__ORDER_KIND__ARM && !pending->ready.knows_roles)
        end_undone(pending, EPHOR__RESULT__RESULT_REFUSED,
                   "this node's gate is too old for role leases: renew it, see 'ephorctl config "
                   "gate --program'");
    else
        send_command(pending);
}

/* What the status means; NULL: it does not tell. */
static const char *meaning_of(const struct pending_order *pending, int64_t status)
{
    if (status == OUT_OF_TIME)
        return "out of time";
    return ocf_is_agent(pending->order->argv, pending->order->n_argv) ? ocf_status_name((int)status)
                                                                      : NULL;
}

/* What does not run is stopped, and leads nowhere: many agents say so instead of 0. */
static bool is_done(const struct pending_order *pending, int64_t status)
{
    return status == OCF_DONE || (status == OCF_NOT_RUNNING && is_end(pending) &&
                                  ocf_is_agent(pending->order->argv, pending->order->n_argv));
}

static void read_exit(struct pending_order *pending, const char *text)
{
    char why[TEXT_SIZE], whole[TEXT_SIZE + 32];
    int64_t status;
    if (!text_parse_int(text, 0, 255, &status))
        status = -1;
    if (pending->is_sole && !pending->is_repair)
        agent_scores_note_sole(pending->actor, pending);
    if (status == NO_SUCH_PROGRAM && ocf_is_unit(pending->order->argv[0])) {
        status = OCF_NOT_INSTALLED;
        text_copy(pending->output, sizeof(pending->output), OCF_OLD_GATE);
    }
    if (is_done(pending, status)) {
        bool has_discarded = pending->kind == EPHOR__ORDER_KIND__REJOIN &&
                             text_starts_with(pending->output, "discarded ");
        end_command(pending, EPHOR__RESULT__RESULT_DONE, has_discarded ? pending->output : "");
        return;
    }
    const char *meaning = meaning_of(pending, status);
    bool is_start =
        pending->kind == EPHOR__ORDER_KIND__START || pending->kind == EPHOR__ORDER_KIND__PROMOTE;
    text_format(why, sizeof(why), "%s%s%s", meaning == NULL ? "" : meaning,
                meaning == NULL || pending->output[0] == '\0' ? "" : ": ", pending->output);
    text_format(whole, sizeof(whole), "exit %s%s%s", text, why[0] == '\0' ? "" : ": ", why);
    bool is_declined = is_start && meaning != NULL &&
                       (status == OCF_NOT_INSTALLED || status == OCF_NOT_CONFIGURED);
    if (is_declined)
        readiness_decline(pending->actor, pending, why);
    end_command(pending,
                is_declined ? EPHOR__RESULT__RESULT_DECLINED : EPHOR__RESULT__RESULT_FAILED, whole);
}

static void read_starting(struct pending_order *pending, const char *process)
{
    char name[TEXT_SIZE / 2], text[TEXT_SIZE];
    mask_sanitize(name, sizeof(name), process, strlen(process));
    text_format(text, sizeof(text), "%s is still starting", name);
    end_undone(pending, EPHOR__RESULT__RESULT_DECLINED, text);
}

static void on_line(void *data, const char *line)
{
    struct pending_order *pending = data;
    char copy[CHANNEL_LINE_MAX + 1];
    text_copy(copy, sizeof(copy), line);
    if (text_starts_with(copy, "| "))
        mask_sanitize(pending->output, sizeof(pending->output), copy + 2, strlen(copy + 2));
    else if (text_starts_with(copy, "ready ") && !pending->ready.is_received)
        read_ready(pending, copy + 6);
    else if (strcmp(copy, "sole") == 0)
        pending->is_sole = true;
    else if (text_starts_with(copy, "exit "))
        read_exit(pending, copy + 5);
    else if (strcmp(copy, "expired") == 0)
        end_command(pending, EPHOR__RESULT__RESULT_DECLINED, "the role has expired there");
    else if (text_starts_with(copy, "starting "))
        read_starting(pending, copy + 9);
    else if (strcmp(copy, "late") == 0)
        end_undone(pending, EPHOR__RESULT__RESULT_TOO_LATE, "");
    else if (strcmp(copy, "unknown") == 0)
        end_undone(pending, EPHOR__RESULT__RESULT_UNKNOWN,
                   "it was started, and its result is unknown");
    else if (text_starts_with(copy, "refused "))
        end_undone(pending, EPHOR__RESULT__RESULT_REFUSED, copy + 8);
    else if (text_starts_with(copy, "outranked "))
        ask_again(pending); /* by whoever leads */
}

static void on_end(void *data, const char *text)
{
    struct pending_order *pending = data;
    pending->channel = NULL;
    if (!pending->is_sent && now_mono_ms() - pending->since_ms > UNREACHABLE_MS)
        end_undone(pending, EPHOR__RESULT__RESULT_UNREACHABLE, text);
    else
        ask_again(pending);
}

void command_cancel(struct pending_order *pending)
{
    if (pending->channel != NULL)
        ask_again(pending);
}

static void begin_command(struct pending_order *pending, struct actor_node *node)
{
    static const struct channel_ops ops = {on_line, on_end};
    if (pending->order->n_argv == 0 ||
        (pending->kind == EPHOR__ORDER_KIND__ARM && pending->order->role == NULL)) {
        end_command(pending, EPHOR__RESULT__RESULT_REFUSED, "no command is configured");
        return;
    }
    pending->is_asked = pending->ready.is_received = false;
    pending->channel = channel_open(pending->actor->loop, node->ssh, CHANNEL_ORDER,
                                    channel_order_program, &ops, pending);
    if (pending->channel == NULL) /* all channels are busy: tried again by the beat */
        log_debug("order", "%s: no free channel yet", pending->node);
}

/* It does not run, and cannot be begun now: is that the end of it? */
static void wait_for_node(struct pending_order *pending, const struct actor_node *node)
{
    int64_t now_ms = now_mono_ms();
    if (pending->is_sent && now_ms - pending->lost_ms > LOST_MS)
        end_command(pending, EPHOR__RESULT__RESULT_UNKNOWN, "the connection was lost");
    else if (!pending->is_sent && (node == NULL || now_ms - pending->since_ms > UNREACHABLE_MS))
        end_command(pending, EPHOR__RESULT__RESULT_UNREACHABLE, node_trouble(node));
}

/* Its time is over. */
static void end_late(struct pending_order *pending)
{
    bool has_waited = pending->channel != NULL && !channel_is_open(pending->channel);
    if (pending->is_sent)
        end_command(pending, EPHOR__RESULT__RESULT_UNKNOWN, "no answer in time");
    else
        end_command(pending, EPHOR__RESULT__RESULT_TOO_LATE,
                    has_waited ? "no free session: raise MaxSessions in the node's sshd_config"
                               : "");
}

/* With MaxSessions 2, the lease and the checks would keep both sessions for ever. Where another
 * command has one, that becomes free by itself. */
static void make_room(const struct pending_order *pending)
{
    struct actor_node *node = actor_find_node(pending->actor, pending->node);
    if (node == NULL || node->remote_checks.channel == NULL ||
        !channel_is_open(node->remote_checks.channel) || !channel_lacks_session(pending->channel))
        return;
    for (const struct pending_order *p = pending->actor->pending; p != NULL; p = p->next)
        if (p->channel != NULL && channel_is_open(p->channel) && strcmp(p->node, node->name) == 0)
            return;
    remote_check_give_up(node, "a command needs its SSH session: raise MaxSessions to 4",
                         REMOTE_CHECK_AGAIN_MS);
}

void commands_run(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    for (struct pending_order *pending = actor->pending; pending != NULL && actor_may_extend(actor);
         pending = pending->next) {
        bool is_late = now_ms >= pending->deadline_ms;
        if (!is_command(pending) || !may_begin(pending) || pending->is_reported ||
            now_ms < pending->again_ms || (pending->channel != NULL && pending->is_asked))
            continue;
        if (pending->channel != NULL && !is_late) {
            if (pending->ready.is_received)
                send_command(pending);
            else
                make_room(pending);
            continue;
        }
        struct actor_node *node = actor_find_node(actor, pending->node);
        if (is_late || (pending->is_repair && pending->is_sent)) /* The node would repeat it. */
            end_late(pending);
        else if (node != NULL && node->phase == NODE_OPEN &&
                 (pending->is_for_any_boot || node_boot_is_logged(node)))
            begin_command(pending, node);
        else
            wait_for_node(pending, node);
    }
}
