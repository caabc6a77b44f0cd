#include "orchestrator/actor/fresh_logins.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/login_attempt.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum {
    GAP_MS = 250,     /* between two handshakes, which take processor time from leases */
    PARALLEL_MAX = 4, /* Nodes that do not answer must not hold up the others. */
    PROGRAM_MS = 15000,
    OVERLOAD_MS = 10000, /* Periodic tests wait so long after the actor was too slow. */
};

/* The node is found by its name, because a new policy may remove it meanwhile. */
struct fresh_login {
    struct fresh_login *next;
    char node[NAME_SIZE];
    uint64_t asked_index;
    int64_t end_ms;
    struct login_attempt attempt;
};

static void report(struct actor_node *node)
{
    Ephor__FreshLogin result = EPHOR__FRESH_LOGIN__INIT;
    result.node = node->name;
    result.error = node->fresh.error;
    result.weight = node->fresh.pace.weight;
    result.asked_index = node->fresh.answered_index;
    result.has_duty = node->duty != DUTY_NONE;
    node->fresh.reported_ms = now_mono_ms();
    outbox_fresh_login(node->actor, &result);
}

/* These two return whether the result has to be reported. */
static bool note_success(struct actor_node *node)
{
    bool has_failed = node->fresh.error[0] != '\0';
    if (has_failed)
        log_info("login", "a new SSH login to %s works again", node->name);
    login_pace_note_success(&node->fresh.pace, now_mono_ms());
    node->fresh.error[0] = '\0';
    return has_failed;
}

/* A failure is repeated now and then, because a pair may drop the history that had it. */
static bool note_failure(struct actor_node *node, const struct login_attempt *attempt)
{
    struct node_fresh *fresh = &node->fresh;
    char error[sizeof(fresh->error)];
    uint8_t weight = fresh->pace.weight;
    text_copy_words(error, sizeof(error), attempt->cause);
    bool is_other = strcmp(error, fresh->error) != 0;
    if (is_other)
        log_warning("login", "a new SSH login to %s has failed: %s", node->name, error);
    text_copy(fresh->error, sizeof(fresh->error), error);
    login_pace_note_failure(&fresh->pace, attempt->is_denied, now_mono_ms());
    return is_other || weight != fresh->pace.weight ||
           now_mono_ms() - fresh->reported_ms >= LOGIN_PAUSE_MS;
}

static void finish(struct actor *actor, const struct fresh_login *login)
{
    struct actor_node *node = actor_find_node(actor, login->node);
    if (node == NULL || !node->fresh.is_running)
        return;
    bool works = login->attempt.outcome != LOGIN_FAILED || login->attempt.has_old_gate;
    bool is_news = works ? note_success(node) : note_failure(node, &login->attempt);
    is_news |= node->fresh.answered_index != login->asked_index;
    node->fresh.answered_index = login->asked_index;
    node->fresh.is_running = false;
    if (is_news)
        report(node);
}

static void drop(struct fresh_login **at)
{
    struct fresh_login *login = *at;
    *at = login->next;
    login_attempt_close(&login->attempt);
    free(login);
}

/* Returns how many are still running. */
static int collect(struct actor *actor)
{
    int count = 0;
    for (struct fresh_login **at = &actor->fresh_logins; *at != NULL;) {
        if (now_mono_ms() >= (*at)->end_ms)
            login_attempt_expire(&(*at)->attempt);
        if ((*at)->attempt.outcome == LOGIN_OPEN) {
            at = &(*at)->next;
            count++;
            continue;
        }
        finish(actor, *at);
        drop(at);
    }
    return count;
}

static void start(struct actor_node *node)
{
    struct actor *actor = node->actor;
    struct fresh_login *login = calloc(1, sizeof(*login));
    PRE(login != NULL);
    text_copy(login->node, sizeof(login->node), node->name);
    login->asked_index = node->fresh.asked_index;
    login->end_ms = now_mono_ms() + node->connect_timeout_ms + PROGRAM_MS;
    login->next = actor->fresh_logins;
    actor->fresh_logins = login;
    node->fresh.is_running = true;
    login_attempt_start(&login->attempt, actor->loop, actor->policy->nodes[node->number], NULL,
                        actor->identities);
}

static bool is_asked(const struct actor_node *node)
{
    return node->fresh.asked_index != node->fresh.answered_index;
}

/* A new session is as good as a test, and a request that risks a ban gets the last result. */
static void answer_without_test(struct actor_node *node, int64_t now_ms)
{
    struct node_fresh *fresh = &node->fresh;
    const char *controller = node->actor->name;
    if (fresh->session_ms != node->since_ms) {
        fresh->session_ms = node->since_ms;
        fresh->spread = XXH3_64bits_withSeed(node->name, strlen(node->name),
                                             XXH3_64bits(controller, strlen(controller)));
        if (note_success(node))
            report(node);
    }
    if (is_asked(node) && login_pace_risks_ban(&fresh->pace, now_ms)) {
        fresh->answered_index = fresh->asked_index;
        report(node);
    }
}

enum urgency { URGENCY_NONE, URGENCY_MONITORED, URGENCY_DUTY, URGENCY_ASKED };

static enum urgency find_urgency(const struct actor_node *node, int64_t now_ms)
{
    const struct login_pace *pace = &node->fresh.pace;
    int64_t overloaded_ms = node->actor->overloaded_ms;
    bool has_duty = node->duty != DUTY_NONE;
    if (is_asked(node) && (pace->failures == 0 || now_ms - pace->tested_ms >= LOGIN_ASKED_MS))
        return URGENCY_ASKED;
    /* A node that shuts down stops its sshd on purpose. */
    if (node->is_leaving || (overloaded_ms != 0 && now_ms - overloaded_ms < OVERLOAD_MS) ||
        now_ms < login_pace_due_ms(pace, has_duty, node->fresh.spread))
        return URGENCY_NONE;
    return has_duty ? URGENCY_DUTY : URGENCY_MONITORED;
}

void fresh_logins_run(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    if (collect(actor) == PARALLEL_MAX || actor->rules < RULES_ALONE ||
        now_ms < actor->fresh_logins_ms)
        return;
    actor->fresh_logins_ms = now_ms + GAP_MS;
    struct actor_node *first = NULL;
    enum urgency highest = URGENCY_NONE;
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        if (node->is_local || node->phase < NODE_WARM || node->fresh.is_running)
            continue;
        answer_without_test(node, now_ms);
        enum urgency urgency = find_urgency(node, now_ms);
        if (urgency > highest || (urgency == highest && first != NULL &&
                                  node->fresh.pace.tested_ms < first->fresh.pace.tested_ms)) {
            highest = urgency;
            first = node;
        }
    }
    if (first != NULL)
        start(first);
}

void fresh_logins_request(struct actor *actor, const Ephor__RecheckLogin *request)
{
    struct actor_node *node = actor_find_node(actor, request->node);
    if (node != NULL)
        node->fresh.asked_index = request->index;
}

void fresh_logins_close(struct actor *actor)
{
    while (actor->fresh_logins != NULL)
        drop(&actor->fresh_logins);
}
