/* Sends remote checks to the actor and judges the results like those of a local plugin. If the node
 * could not be asked, the result is UNKNOWN. */
#include "checks/remote_check.h"

#include "checks/agent.h"
#include "checks/figure.h"
#include "checks/plugin.h"
#include "orchestrator/base/ocf.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum { SIGNAL_BASE = 128 }; /* a shell's status for a program that a signal ended */
enum { BUCKETS = 4096 };
enum { MONITOR_START_MS = 15000 }; /* This exceeds the longest back-off of the supervisor. */

struct remote_check {
    struct remote_check *next;
    struct remote_checks *remote_checks;
    struct check_run *run;
    uint64_t number, question;
    Ephor__CheckKind kind;
    struct plugin_limit limit;
    Ephor__Check *check; /* a copy, of figures */
    bool is_sent, is_for_monitor;
    bool was_repeated;      /* after the end of a monitor, which this check may have caused */
    struct timer *patience; /* while it is not */
};

struct remote_checks {
    struct link *link, *monitor;
    Ephor__CheckRoutes *routes;            /* NULL: The actor has sent none yet. */
    struct remote_check *buckets[BUCKETS]; /* by number */
    uint64_t last;
};

struct remote_checks *remote_checks_new(void)
{
    return calloc(1, sizeof(struct remote_checks));
}

void remote_checks_free(struct remote_checks *remote_checks)
{
    if (remote_checks != NULL)
        ephor__check_routes__free_unpacked(remote_checks->routes, NULL);
    free(remote_checks);
}

static struct remote_check **find_place(struct remote_checks *remote_checks, uint64_t number)
{
    struct remote_check **at = &remote_checks->buckets[number % BUCKETS];
    while (*at != NULL && (*at)->number != number)
        at = &(*at)->next;
    return at;
}

static void free_remote_check(struct remote_check *remote_check)
{
    *find_place(remote_check->remote_checks, remote_check->number) = remote_check->next;
    timer_free(remote_check->patience);
    if (remote_check->check != NULL)
        ephor__check__free_unpacked(remote_check->check, NULL);
    free(remote_check);
}

static void end_unasked(struct remote_check *remote_check, const char *why)
{
    struct check_run *run = remote_check->run;
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unasked", "%s", why);
    free_remote_check(remote_check);
    check_finish(run);
}

static int by_value(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return left < right ? -1 : left > right;
}

static bool is_for_monitor(const struct remote_check *remote_check)
{
    const Ephor__CheckRoutes *routes = remote_check->remote_checks->routes;
    return routes != NULL && routes->has_monitor &&
           (routes->n_questions == 0 ||
            bsearch(&remote_check->question, routes->questions, routes->n_questions,
                    sizeof(uint64_t), by_value) == NULL);
}

static void send_or_wait(struct remote_check *remote_check)
{
    const struct remote_checks *all = remote_check->remote_checks;
    Ephor__RemoteCheck message = EPHOR__REMOTE_CHECK__INIT;
    remote_check->is_for_monitor = is_for_monitor(remote_check);
    struct link *link = remote_check->is_for_monitor ? all->monitor : all->link;
    remote_check->is_sent = link != NULL;
    if (link == NULL) {
        timer_start(
            remote_check->patience,
            remote_check->is_for_monitor ? MONITOR_START_MS : remote_check->limit.timeout_ms, 0);
        return;
    }
    /* This keeps the bucket, but an answer to an earlier request no longer matches. */
    remote_check->number += UINT64_C(1) << 48;
    message.number = remote_check->number;
    message.question = remote_check->question;
    timer_stop(remote_check->patience);
    link_send(link, MESSAGE_OF(REMOTE_CHECK, remote_check, &message), -1);
}

static void send_waiting(struct remote_checks *all)
{
    for (size_t i = 0; i < BUCKETS; i++)
        for (struct remote_check *c = all->buckets[i]; c != NULL; c = c->next)
            if (c->is_for_monitor != is_for_monitor(c) ||
                (!c->is_sent && (c->is_for_monitor ? all->monitor : all->link) != NULL))
                send_or_wait(c);
}

static void replace_link(struct remote_checks *all, struct link **place, struct link *link)
{
    *place = NULL;
    for (size_t i = 0; i < BUCKETS; i++)
        for (struct remote_check *c = all->buckets[i]; c != NULL;) {
            if (!c->is_sent || c->is_for_monitor != (place == &all->monitor)) {
                c = c->next;
            } else if (c->is_for_monitor && !c->was_repeated) {
                c->was_repeated = true;
                send_or_wait(c);
            } else { /* Its end may begin others. */
                end_unasked(c, "the actor process ended in the meantime");
                c = all->buckets[i];
            }
        }
    *place = link;
    send_waiting(all);
}

void remote_checks_set_link(struct remote_checks *remote_checks, struct link *link)
{
    replace_link(remote_checks, &remote_checks->link, link);
}

void remote_checks_set_monitor(struct remote_checks *remote_checks, struct link *link)
{
    replace_link(remote_checks, &remote_checks->monitor, link);
}

void remote_checks_route(struct remote_checks *remote_checks, const Ephor__CheckRoutes *routes)
{
    ephor__check_routes__free_unpacked(remote_checks->routes, NULL);
    remote_checks->routes = message_copy(routes);
    send_waiting(remote_checks);
}

static void judge(const struct remote_check *remote_check, const Ephor__RemoteCheckDone *done)
{
    int status = (int)(done->status & 0xff);
    struct exec_result result = {
        .end = done->timed_out ? EXEC_TIMEOUT : EXEC_EXITED,
        .code = status,
        .out = done->out.len == 0 ? "" : (const char *)done->out.data,
        .out_size = done->out.len == 0 ? 0 : done->out.len - 1,
        .err = done->err.len == 0 ? "" : (const char *)done->err.data,
        .err_size = done->err.len == 0 ? 0 : done->err.len - 1,
        .is_out_truncated = done->truncated,
        .is_pipe_held = done->held,
    };
    bool is_degraded = (status == OCF_DEGRADED || status == OCF_PROMOTED_DEGRADED) &&
                       (remote_check->kind == EPHOR__CHECK_KIND__NODE_AGENT ||
                        remote_check->kind == EPHOR__CHECK_KIND__FENCE_DEVICE);
    if (!done->timed_out && !is_degraded && status > SIGNAL_BASE && status < SIGNAL_BASE + NSIG) {
        result.end = EXEC_SIGNALED;
        result.code = status - SIGNAL_BASE;
    }
    remote_check->run->observation.has_run_on_node =
        remote_check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN;
    if (remote_check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN || result.end != EXEC_EXITED)
        plugin_judge(remote_check->run, &remote_check->limit, &result);
    else if (remote_check->check != NULL)
        figure_judge(remote_check->check, &result, &remote_check->run->observation);
    else if (remote_check->kind == EPHOR__CHECK_KIND__FENCE_DEVICE)
        agent_judge_device(&result, &remote_check->run->observation);
    else
        agent_judge(&result, done->role, &remote_check->run->observation);
    if (done->timed_out) /* the node was reached */
        text_copy(remote_check->run->observation.reason, OBSERVATION_REASON_SIZE, "hung");
}

static struct plugin_limit limit_of(const Ephor__Check *check)
{
    struct plugin_limit limit = plugin_limit_of(check);
    limit.may_gain = true;
    return limit;
}

void remote_check_judge(const Ephor__Check *check, const Ephor__RemoteCheckDone *done,
                        struct observation *observation)
{
    struct check_run run = {.context = NULL};
    bool has_figures = check->kind == EPHOR__CHECK_KIND__NODE_FIGURE;
    judge(&(struct remote_check){.run = &run,
                                 .kind = check->kind,
                                 .limit = limit_of(check),
                                 .check = has_figures ? (Ephor__Check *)(uintptr_t)check : NULL},
          done);
    *observation = run.observation;
    observation->duration_us = done->took_us;
}

/* Bytes of the message as text: its last one is a NUL. */
static bool is_text(const ProtobufCBinaryData *bytes)
{
    return bytes->len == 0 || bytes->data[bytes->len - 1] == '\0';
}

void remote_checks_take(struct remote_checks *remote_checks, const Ephor__RemoteCheckDone *done)
{
    struct remote_check *remote_check = *find_place(remote_checks, done->number);
    if (remote_check == NULL || !remote_check->is_sent || !is_text(&done->out) ||
        !is_text(&done->err))
        return; /* canceled meanwhile */
    if (done->unasked[0] != '\0') {
        remote_check->run->observation.session_cause = (uint8_t)done->unasked_cause;
        end_unasked(remote_check, done->unasked);
        return;
    }
    struct check_run *run = remote_check->run;
    judge(remote_check, done);
    run->started_us = now_mono_us() - done->took_us; /* waiting for its turn is not the node's */
    free_remote_check(remote_check);
    check_finish(run);
}

static void on_patience(void *data)
{
    end_unasked(data, "the actor process, which connects to nodes, is not running");
}

/* A plugin can be run there by hand; of the others a controller has the latest answer. */
static int say_how(struct check_run *run, const Ephor__Check *check)
{
    char words[RESULTS_OUTPUT_SIZE / 2] = "";
    for (size_t i = 0, used = 0; i < check->n_argv; i++, used += strlen(words + used))
        text_format(words + used, sizeof(words) - used, " %s", check->argv[i]);
    if (check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN)
        check_set_result(
            run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
            "only the session of a running controller can check this on the node; to do it "
            "by hand, run there:%s",
            words);
    else
        check_set_result(
            run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
            "only the session of a running controller can check this on the node; for its "
            "latest result, run: ephorctl checks %s",
            check->id);
    return check_finish_later(run);
}

static int remote_check_start(struct check_run *run, const Ephor__Check *check)
{
    struct remote_checks *remote_checks = run->context->remote_checks;
    if (remote_checks == NULL)
        return say_how(run, check);
    struct remote_check *remote_check = calloc(1, sizeof(*remote_check));
    if (remote_check == NULL)
        return ERR_NOMEM;
    *remote_check = (struct remote_check){.remote_checks = remote_checks,
                                          .run = run,
                                          .number = ++remote_checks->last,
                                          .question = policy_question_hash(check),
                                          .kind = check->kind,
                                          .limit = limit_of(check)};
    remote_check->patience = timer_new(run->context->loop, on_patience, remote_check);
    if (remote_check->patience == NULL) {
        free(remote_check);
        return ERR_NOMEM;
    }
    if (check->kind == EPHOR__CHECK_KIND__NODE_FIGURE)
        remote_check->check = message_copy(check);
    *find_place(remote_checks, remote_check->number) = remote_check;
    run->impl = remote_check;
    send_or_wait(remote_check);
    return ERR_OK;
}

/* On the node it goes on until its own end. */
static void remote_check_cancel(struct check_run *run)
{
    free_remote_check(run->impl);
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_remote_check_ops = {remote_check_start, remote_check_cancel};
