/* Remote checks: what checkers ask for by the name of a check in the policy. Each node has one open
 * channel for them, apart from leases and orders, which have priority: few remote checks run at a
 * time, and their output is limited here and on the node. One that hangs is reported at its timeout
 * and not started again before the node has ended it. */
#include "orchestrator/actor/remote_check.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <unistd.h>

enum {
    WAITING_MAX = 1000, /* for one node, or for a policy */
    POLICY_MS = 2000,   /* for a policy that the checker has sooner than we */
    EXCUSE_MS = 100,
};

struct question { /* of a check in the policy, by hash */
    uint64_t hash;
    const Ephor__Check *check;
    struct actor_node *node; /* NULL: one that is only looked at */
};

/* ---------------------------------------------------------------- from the checkers */

static int by_hash(const void *a, const void *b)
{
    uint64_t left = ((const struct question *)a)->hash;
    uint64_t right = ((const struct question *)b)->hash;
    return left < right ? -1 : left > right;
}

static const struct question *find_question(const struct actor *actor, uint64_t hash)
{
    struct question key = {.hash = hash};
    return actor->question_count == 0
               ? NULL
               : bsearch(&key, actor->questions, actor->question_count, sizeof(key), by_hash);
}

static void append(struct remote_check **list, struct remote_check *remote_check)
{
    while (*list != NULL)
        list = &(*list)->next;
    remote_check->next = NULL;
    *list = remote_check;
}

/* Why the node cannot be asked now; NULL: it can, or may be soon. */
static const char *why_not(const struct actor_node *node, const struct remote_check *remote_check)
{
    if (node->phase < NODE_WARM && node->told == REACH_TOLD_DOWN)
        return node->reported_text;
    if (node->remote_checks.refusal[0] != '\0' && now_mono_ms() < node->remote_checks.again_ms)
        return node->remote_checks.refusal;
    if (!remote_check_has_lines(remote_check->check))
        return "its arguments are too long to be sent to the node, or contain a line break";
    return remote_check_count(node->remote_checks.list) >= WAITING_MAX
               ? "too many checks wait for this node"
               : NULL;
}

static void place_on(struct actor_node *node, const Ephor__Check *check,
                     struct remote_check *remote_check)
{
    remote_check->check = check;
    remote_check->is_plugin =
        check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN && remote_check->on_done == NULL;
    if (remote_check->timeout_ms != check->timeout_ms) /* A new policy does not extend the wait. */
        remote_check->due_ms = now_mono_ms() + check->timeout_ms;
    remote_check->timeout_ms = check->timeout_ms;
    const char *why = why_not(node, remote_check);
    append(&node->remote_checks.list, remote_check);
    if (why != NULL) {
        remote_check->silence = node->silence;
        remote_check_report_unasked(node->actor, remote_check, why);
        remote_check_free(&node->remote_checks.list, remote_check);
    } else {
        remote_check_go_on(node);
    }
}

/* To the node that it is about, or where those wait that no policy here knows. */
static void place(struct actor *actor, struct remote_check *remote_check)
{
    const struct question *question = find_question(actor, remote_check->question);
    if (question != NULL && question->check->kind == EPHOR__CHECK_KIND__FENCE_DEVICE) {
        text_copy(remote_check->device, sizeof(remote_check->device), question->check->argv[0]);
        text_copy(remote_check->node, sizeof(remote_check->node),
                  actor->policy->nodes[question->check->target]->name);
        remote_check->timeout_ms = question->check->timeout_ms;
        append(&actor->asked, remote_check);
        fence_devices_run(actor);
        return;
    }
    if (question == NULL || question->node == NULL) {
        append(&actor->strays, remote_check);
        if (question != NULL)
            remote_check_report_unasked(
                actor, remote_check, "commands cannot run on this node: its transport is \"none\"");
        if (remote_check_count(actor->strays) > WAITING_MAX)
            actor->strays->due_ms = 0;
        return;
    }
    place_on(question->node, question->check, remote_check);
}

static struct remote_check *new_remote_check(uint32_t checker, uint64_t question)
{
    struct remote_check *remote_check = calloc(1, sizeof(*remote_check));
    PRE(remote_check != NULL);
    remote_check->checker = checker;
    remote_check->question = question;
    buf_init(&remote_check->out, REMOTE_CHECK_OUT_MAX);
    buf_init(&remote_check->err, REMOTE_CHECK_ERR_MAX);
    return remote_check;
}

void remote_checks_ask(struct actor_node *node, const Ephor__Check *check, uint64_t question,
                       remote_check_done_fn *on_done, void *data)
{
    struct remote_check *remote_check = new_remote_check(CHECKERS_MAX, question);
    remote_check->on_done = on_done;
    remote_check->data = data;
    place_on(node, check, remote_check);
}

void remote_checks_abandon(struct actor_node *node, const void *data)
{
    for (struct remote_check *remote_check = node->remote_checks.list, *next; remote_check != NULL;
         remote_check = next) {
        next = remote_check->next;
        if (remote_check->data == data && remote_check->line == 0)
            remote_check_free(&node->remote_checks.list, remote_check);
        else if (remote_check->data == data)
            remote_check->is_told = true;
    }
}

static void on_remote_check(struct checker_link *from, const Ephor__RemoteCheck *message)
{
    struct actor *actor = from->actor;
    struct remote_check *remote_check =
        new_remote_check((uint32_t)(from - actor->checkers), message->question);
    beat_resume(actor);
    remote_check->number = message->number;
    remote_check->due_ms = now_mono_ms() + POLICY_MS;
    place(actor, remote_check);
}

static void on_message(void *data, const Ephor__Message *m, int fd)
{
    if (fd >= 0)
        close(fd);
    if (m->body_case == EPHOR__MESSAGE__BODY_REMOTE_CHECK)
        on_remote_check(data, m->remote_check);
}

/* Nobody waits any more for what this checker asked. */
static void forget(struct remote_check *list, uint32_t checker)
{
    for (struct remote_check *remote_check = list; remote_check != NULL;
         remote_check = remote_check->next)
        if (remote_check->checker == checker)
            remote_check->is_told = true;
}

static void unlink_checker(struct checker_link *checker)
{
    struct actor *actor = checker->actor;
    uint32_t number = (uint32_t)(checker - actor->checkers);
    forget(actor->strays, number);
    forget(actor->asked, number);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        forget(node->remote_checks.list, number);
    link_free(checker->link);
    checker->link = NULL;
}

static void on_close(void *data, const char *reason)
{
    log_debug("check", "no link to a checker: %s", reason);
    unlink_checker(data);
}

void remote_checks_add_checker(struct actor *actor, uint32_t instance, int fd)
{
    static const struct link_ops ops = {on_message, on_close};
    if (instance >= CHECKERS_MAX) {
        close(fd);
        return;
    }
    struct checker_link *checker = &actor->checkers[instance];
    checker->actor = actor;
    unlink_checker(checker);
    checker->link = link_new(actor->loop, fd, &ops, checker);
}

/* ---------------------------------------------------------------- time */

/* True: it is over. */
static bool is_over(struct actor_node *node, struct remote_check *remote_check, int64_t now_ms)
{
    bool is_waiting = remote_check->line == 0;
    if (now_ms < remote_check->due_ms)
        return is_waiting && remote_check->is_told;
    if (remote_check->is_ended) {
        remote_check_report_end(node->actor, remote_check, true);
        return true;
    }
    if (is_waiting && !remote_check_is_running(node, remote_check->question)) {
        remote_check_report_unasked(
            node->actor, remote_check,
            node->phase < NODE_WARM         ? "there is no SSH session to the node yet"
            : !node->remote_checks.is_ready ? "the program for checks does not start on the node"
                                            : "other checks take too long on the node");
        return true;
    }
    if (is_waiting) /* the run before hangs, and so would this one */
        remote_check->begun_us = now_mono_us() - remote_check->timeout_ms * 1000;
    remote_check_report_end(node->actor, remote_check, false);
    return is_waiting;
}

static void run_node(struct actor_node *node, int64_t now_ms)
{
    for (struct remote_check *remote_check = node->remote_checks.list, *next; remote_check != NULL;
         remote_check = next) {
        next = remote_check->next;
        if (is_over(node, remote_check, now_ms))
            remote_check_free(&node->remote_checks.list, remote_check);
    }
    if (node->remote_checks.channel != NULL && !node->remote_checks.is_ready &&
        now_ms >= node->remote_checks.again_ms)
        remote_check_give_up(node, "the program for checks does not start on the node",
                             REMOTE_CHECK_AGAIN_MS);
    remote_check_go_on(node);
}

void remote_checks_run(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        run_node(node, now_ms);
    while (actor->strays != NULL && now_ms >= actor->strays->due_ms) {
        remote_check_report_unasked(actor, actor->strays,
                                    "the actor process has no policy with this check");
        remote_check_free(&actor->strays, actor->strays);
    }
}

void remote_checks_excuse(struct actor_node *node)
{
    int64_t soon_ms = now_mono_ms() + EXCUSE_MS;
    for (struct remote_check *remote_check = node->remote_checks.list; remote_check != NULL;
         remote_check = remote_check->next)
        if (remote_check->due_ms < soon_ms)
            remote_check->due_ms = soon_ms;
}

/* ---------------------------------------------------------------- the policy */

static struct actor_node *node_of(const struct actor *actor, const Ephor__Check *check,
                                  struct actor_node *const *nodes)
{
    return nodes[check->scope == EPHOR__SCOPE__MEMBER ? actor->findings[check->target].node
                                                      : check->target];
}

static void list_questions(struct actor *actor)
{
    const Ephor__Policy *policy = actor->policy;
    struct actor_node **nodes = calloc(policy->n_nodes + 1, sizeof(struct actor_node *));
    actor->remote_check_checks = policy_take_checks(
        &actor->policy_bytes, policy_is_remote_check_kind, &actor->question_count);
    actor->questions = calloc(actor->question_count + 1, sizeof(struct question));
    PRE(nodes != NULL && actor->remote_check_checks != NULL && actor->questions != NULL);
    for (size_t i = 0; i < policy->n_nodes; i++)
        nodes[i] = actor_find_node(actor, policy->nodes[i]->name);
    for (size_t i = 0; i < actor->question_count; i++) {
        const Ephor__Check *check = actor->remote_check_checks[i];
        actor->questions[i] =
            (struct question){policy_question_hash(check), check, node_of(actor, check, nodes)};
    }
    free(nodes);
    qsort(actor->questions, actor->question_count, sizeof(struct question), by_hash);
}

static void forget_questions(struct actor *actor)
{
    policy_free_checks(actor->remote_check_checks, actor->question_count);
    free(actor->questions);
    actor->remote_check_checks = NULL;
    actor->questions = NULL;
    actor->question_count = 0;
}

static void renumber_member(const struct actor *actor, struct remote_check *remote_check)
{
    const struct question *question = find_question(actor, remote_check->question);
    if (question != NULL && question->check->kind == EPHOR__CHECK_KIND__NODE_AGENT)
        remote_check->member = question->check->target;
    else
        remote_check->role = EPHOR__AGENT_ROLE__ROLE_ANY;
}

/* What waits is looked up again: its words are those of the new policy. */
void remote_checks_adopt(struct actor *actor)
{
    struct remote_check *waiting = actor->strays;
    actor->strays = NULL;
    forget_questions(actor);
    if (actor->policy != NULL)
        list_questions(actor);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        for (struct remote_check **at = &node->remote_checks.list; *at != NULL;) {
            struct remote_check *remote_check = *at;
            if (remote_check->line != 0 || remote_check->on_done != NULL) {
                renumber_member(actor, remote_check);
                at = &remote_check->next;
                continue;
            }
            *at = remote_check->next;
            append(&waiting, remote_check);
        }
    while (waiting != NULL) {
        struct remote_check *remote_check = waiting;
        waiting = remote_check->next;
        place(actor, remote_check);
    }
}

void remote_checks_cancel(struct actor_node *node)
{
    char why[TEXT_SIZE];
    text_format(why, sizeof(why), "the SSH session with the node ended%s%s",
                node->told == REACH_TOLD_DOWN ? ": " : "",
                node->told == REACH_TOLD_DOWN ? node->reported_text : "");
    if (node->remote_checks.channel != NULL || node->remote_checks.list != NULL)
        remote_check_give_up(node, why, 0);
    node->remote_checks.refusal[0] = '\0';
}

void remote_checks_close(struct actor *actor)
{
    for (uint32_t i = 0; i < CHECKERS_MAX; i++) {
        link_free(actor->checkers[i].link);
        actor->checkers[i].link = NULL;
    }
    while (actor->strays != NULL)
        remote_check_free(&actor->strays, actor->strays);
    fence_devices_close(actor);
    forget_questions(actor);
}
