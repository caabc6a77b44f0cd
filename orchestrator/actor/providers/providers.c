/* Providers are programs that update a cloud, a router or DNS, where announcements of the node have
 * no effect. The lease alone decides which node holds an address; the provider follows it.
 *   - `acquire` runs when a node has confirmed a new grant, and is repeated until it succeeds.
 *   - `status` runs when this controller begins to lead, soon after each change, and periodically.
 *     An address that leads elsewhere is acquired again.
 *   - `release` runs when a node has released an address that left the policy. It does not run in a
 *     move, where a late release could undo the acquisition.
 *
 * The log learns of `acquire` by these results:
 *   DONE      It has succeeded.
 *   DECLINED  It cannot succeed for this node, so another one should be tried.
 *   UNKNOWN   It has not succeeded in time, and would not for another node.
 *   FAILED    It has not succeeded in time, and a program of the first contract cannot say why.
 *
 * It also gets news (enum provider_news), by which it holds planned moves and journals repairs.
 *
 * Only a fresh leader starts programs, one at a time for each address. A request of an earlier
 * leader may still arrive late: EPHOR_EPOCH lets the remote side refuse it, and `status` finds it.
 */
#include "orchestrator/actor/providers/providers.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/providers/provider_call.h"
#include "orchestrator/actor/providers/provider_validation.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/publication.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    RUNNING_MAX = 32, /* Half of these programs are reserved for changes. */
    AGAIN_MIN_MS = 500,
    AGAIN_MAX_MS = 15000,
    PROGRESS_MS = 1000, /* An operation in progress is polled so often. */
    SETTLE_MS = 5000,   /* The first `status` follows a change after this time. */
    WATCH_MS = 30000,
    TRY_MIN_MS = 1000,  /* A change gets this time even if the deadline of its move is nearer. */
    CONFIRM_MS = 1000,  /* A failed `status` is repeated once before the log learns of it. */
    FAILING_MS = 10000, /* Planned moves wait for its next success. */
    UNDO_MS = 5000,     /* Clients wait no longer for retries if the move can be undone. */
    EXIT_ELSEWHERE = 7,
};

enum provider_verb { REST, ACQUIRE, RELEASE, STATUS };
static const char *const verbs[] = {"", "acquire", "release", "status"};

struct provider {
    Ephor__Order *order; /* This copy has the program. */
    uint64_t account;
    struct provider_run *run; /* This is NULL between calls. */
    enum provider_verb verb;  /* It is called next, or is running. */
    int64_t due_ms;
    int64_t until_ms;       /* A failure is reported then; 0: never, or it has been. */
    int64_t move_until_ms;  /* The log abandons the move soon after this; 0: never. */
    int64_t pause_ms;       /* This follows the next failure. */
    bool is_paced;          /* The next call waits for its account. */
    Ephor__Result result;   /* The node has done its part with this result. */
    Ephor__Result reported; /* This failure was reported since the last success; DONE: none. */
    int64_t began_ms;       /* The node has confirmed the address then. */
    bool has_status;        /* The program has shown that it implements `status`. */
    bool is_suspect;        /* The latest `status` has failed. */
    bool is_displaced;      /* It is being repaired. */
    bool is_accepted;       /* The API has accepted a change. */
    char problem[TEXT_SIZE];
    char operation[PROVIDER_OPERATION_SIZE];
};

static int64_t later(int64_t a_ms, int64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* ---------------------------------------------------------------- outcomes */

static void rest_until(struct provider *p, enum provider_verb verb, int64_t pause_ms)
{
    p->verb = verb;
    p->due_ms = now_mono_ms() + pause_ms;
    p->until_ms = 0;
    p->pause_ms = AGAIN_MIN_MS;
    p->is_paced = verb == STATUS;
    p->operation[0] = '\0';
}

/* Do both the program and all controllers know the outcomes of the second contract? */
static bool has_outcomes(const struct pending_order *pending)
{
    return pending->actor->rules >= RULES_PROVIDERS &&
           provider_account_find(pending->actor, pending->provider->account) != NULL;
}

static void report_failure(struct pending_order *pending, Ephor__Result result)
{
    struct provider *p = pending->provider;
    char text[LINE_SIZE];
    text_format(text, sizeof(text), "%s: %s",
                p->verb == RELEASE ? "the provider did not release it" : "provider",
                p->problem[0] == '\0' ? "out of time" : p->problem);
    if (p->verb == RELEASE || p->reported != result)
        outbox_outcome(pending->actor, pending, result, text);
    p->reported = result;
    p->until_ms = 0;
}

/* A node has released its address whatever the provider says. An acquisition is repeated, because
 * the log may leave the address where it is. */
static void give_up(struct pending_order *pending)
{
    struct provider *p = pending->provider;
    if (p->verb == RELEASE) {
        report_failure(pending, p->result);
        rest_until(p, REST, 0);
    } else if (has_outcomes(pending)) {
        report_failure(pending, EPHOR__RESULT__RESULT_UNKNOWN);
    } else {
        report_failure(pending, EPHOR__RESULT__RESULT_FAILED);
    }
}

static void report_news(struct pending_order *pending, enum provider_news news, const char *text)
{
    if (pending->actor->rules >= RULES_PROVIDER_HEALTH && actor_may_act(pending->actor))
        outbox_news(pending, news, text);
}

static void report_health(struct pending_order *pending, const char *error)
{
    bool fails = error[0] != '\0';
    if (fails != (bool)pending->provider->order->provider_fails)
        report_news(pending, fails ? PROVIDER_NEWS_FAILS : PROVIDER_NEWS_WORKS, error);
}

/* An API may answer questions while it refuses changes, which only `validate` finds. */
static void status_answered(struct pending_order *pending)
{
    struct provider *p = pending->provider;
    if (p->is_suspect)
        provider_validations_repeat(pending->actor, pending->vip);
    p->is_suspect = false;
    p->has_status = true;
    report_health(pending, provider_validation_outage(pending->actor, pending->vip));
}

/* An error does not mean that the address leads elsewhere. A program of the first contract may fail
 * because it has no `status`, and a flaw of the holder must not keep the service there. */
static void status_failed(struct pending_order *pending, const struct provider_end *end)
{
    struct provider *p = pending->provider;
    bool counts = (p->has_status || has_outcomes(pending) || end->code < 0) &&
                  end->reply.outcome != PROVIDER_NOT_THIS_NODE;
    bool is_unconfirmed = counts && !p->is_suspect && !p->order->provider_fails;
    int64_t pause_ms = counts ? FAILING_MS : WATCH_MS;
    rest_until(p, STATUS, later(is_unconfirmed ? CONFIRM_MS : pause_ms, end->reply.after_ms));
    p->is_paced = !is_unconfirmed;
    p->is_suspect = counts;
    if (!is_unconfirmed)
        report_health(pending, counts ? end->problem : "");
}

/* The way back of a planned move needs no provider, unless the API has accepted the change. */
static void limit_retries(struct pending_order *pending, enum provider_outcome outcome)
{
    struct provider *p = pending->provider;
    bool is_back = strcmp(p->order->routed, pending->node) == 0;
    if (outcome == PROVIDER_IN_PROGRESS && !p->is_accepted) {
        report_news(pending, PROVIDER_NEWS_ACCEPTED, "");
        p->is_accepted = true;
    }
    if (p->order->can_undo && !p->is_accepted && p->until_ms > 0 && has_outcomes(pending) &&
        (is_back || p->due_ms > p->began_ms + UNDO_MS))
        p->until_ms = now_mono_ms();
}

static void failed(struct pending_order *pending, const struct provider_end *end)
{
    struct provider *p = pending->provider;
    enum provider_outcome outcome = end->reply.outcome;
    if (strcmp(p->problem, end->problem) != 0 && outcome != PROVIDER_IN_PROGRESS)
        log_warning("provider", "%s: %s of %s@%s on %s: %s", pending->vip, verbs[p->verb],
                    p->order->address, p->order->interface, pending->node, end->problem);
    text_copy(p->problem, sizeof(p->problem), end->problem);
    if (p->verb == STATUS) {
        status_failed(pending, end);
        return;
    }
    if (end->code >= 0)
        text_copy(p->operation, sizeof(p->operation), end->reply.operation);
    bool is_final = outcome == PROVIDER_PERMANENT || outcome == PROVIDER_NOT_THIS_NODE;
    int64_t pause_ms = is_final ? WATCH_MS : p->pause_ms;
    if (outcome == PROVIDER_IN_PROGRESS && p->until_ms > 0)
        pause_ms = PROGRESS_MS;
    else
        p->pause_ms = p->pause_ms * 2 > AGAIN_MAX_MS ? AGAIN_MAX_MS : p->pause_ms * 2;
    p->due_ms = now_mono_ms() + later(pause_ms, end->reply.after_ms);
    p->is_paced = is_final;
    if (p->verb == ACQUIRE)
        limit_retries(pending, outcome);
    if (outcome == PROVIDER_NOT_THIS_NODE && p->verb == ACQUIRE && has_outcomes(pending) &&
        actor_may_act(pending->actor))
        report_failure(pending, EPHOR__RESULT__RESULT_DECLINED);
    else if (is_final && p->until_ms > 0)
        p->until_ms = now_mono_ms();
}

/* Does the log wait for the success of the program? */
static bool is_awaited(const struct pending_order *pending)
{
    const struct provider *p = pending->provider;
    if (pending->kind == EPHOR__ORDER_KIND__RELEASE)
        return !pending->is_reported || pending_was_denied(pending);
    if (p->is_displaced)
        return true;
    if (!pending->acquire)
        return p->order->unpublished || p->reported == EPHOR__RESULT__RESULT_UNKNOWN;
    return p->verb == ACQUIRE &&
           (!pending->is_reported || pending->told != EPHOR__RESULT__RESULT_DONE);
}

static void succeeded(struct pending_order *pending, const struct provider_end *end)
{
    struct provider *p = pending->provider;
    if (is_awaited(pending))
        outbox_outcome(pending->actor, pending, p->result, "");
    p->problem[0] = '\0';
    p->reported = EPHOR__RESULT__RESULT_DONE;
    p->is_displaced = false;
    if (p->verb == STATUS) {
        status_answered(pending);
        rest_until(p, STATUS, later(WATCH_MS, end->reply.after_ms));
        return;
    }
    log_info("provider", "%s: %s of %s@%s on %s is done", pending->vip, verbs[p->verb],
             p->order->address, p->order->interface, pending->node);
    rest_until(p, p->verb == ACQUIRE ? STATUS : REST, later(SETTLE_MS, end->reply.after_ms));
    p->is_paced = false; /* A late request is most likely now. */
}

static void on_end(void *owner, const struct provider_end *end)
{
    struct pending_order *pending = owner;
    struct provider *p = pending->provider;
    p->run = NULL;
    if (end->is_canceled)
        return;
    if (end->code == 0) {
        provider_validations_warn(pending->actor, pending->vip, pending->node, end->reply.warning);
        succeeded(pending, end);
    } else if (end->code == EXIT_ELSEWHERE && p->verb == STATUS) {
        log_warning("provider", "%s: the provider does not report %s@%s on %s: acquiring it again",
                    pending->vip, p->order->address, p->order->interface, pending->node);
        status_answered(pending);
        report_news(pending, PROVIDER_NEWS_DISPLACED, "");
        p->is_displaced = pending->actor->rules >= RULES_PROVIDER_HEALTH;
        rest_until(p, ACQUIRE, 0);
        if (has_outcomes(pending))
            p->until_ms = p->due_ms + p->order->provider->timeout_ms;
    } else {
        failed(pending, end);
    }
}

/* ---------------------------------------------------------------- what is pending */

static void begin(struct pending_order *pending)
{
    struct provider *p = pending->provider;
    struct provider_end end = {.code = -1};
    const struct provider_call call = {
        .program = p->order->provider,
        .verb = verbs[p->verb],
        .vip = pending->vip,
        .address = p->order->address,
        .interface = node_links_find(actor_find_node(pending->actor, pending->node),
                                     p->order->address, p->order->interface),
        .service = pending->service,
        .node = pending->node,
        .previous = p->order->from,
        .leads_to_previous = pending->acquire && strcmp(p->order->routed, p->order->from) == 0 &&
                             strcmp(p->order->from, pending->node) != 0,
        .operation = p->operation,
        .epoch = pending_epoch(pending),
        .timeout_ms = p->until_ms > 0 ? later(1, p->until_ms - now_mono_ms())
                                      : p->order->provider->timeout_ms,
        .on_end = on_end,
        .owner = pending};
    p->run = provider_call_start(pending->actor, &call, end.problem);
    if (p->run == NULL)
        failed(pending, &end);
}

static bool is_busy(const struct pending_order *pending)
{
    return provider_runs_have(pending->actor, pending->provider->order->address);
}

/* Paced calls run in the order in which they became due, and take turns with validations, so that a
 * rate limit starves none. */
static void begin_paced(struct actor *actor, struct pending_order *first)
{
    if (first == NULL || !provider_account_find(actor, first->provider->account)->has_validated)
        provider_validations_run(actor);
    if (first != NULL && !is_busy(first) &&
        !provider_account_is_quiet(actor, first->provider->account))
        begin(first);
}

void providers_run(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    int running = provider_runs_sweep(actor);
    struct pending_order *first = NULL;
    for (struct pending_order *pending = actor->pending; pending != NULL && actor_may_act(actor);
         pending = pending->next) {
        struct provider *p = pending->provider;
        if (p == NULL || p->verb == REST || p->run != NULL)
            continue;
        if (p->until_ms > 0 && later(p->due_ms, now_ms) >= p->until_ms) {
            give_up(pending);
        } else if (now_ms < p->due_ms || is_busy(pending)) {
            if (now_ms >= p->due_ms && !p->is_paced)
                provider_runs_make_way(actor, p->order->address);
        } else if (p->is_paced && provider_account_find(actor, p->account) != NULL) {
            if ((first == NULL || p->due_ms < first->provider->due_ms) &&
                !provider_account_is_quiet(actor, p->account))
                first = pending;
        } else if (running < (p->verb == STATUS ? RUNNING_MAX / 2 : RUNNING_MAX)) {
            begin(pending);
            running += p->run != NULL;
        }
    }
    if (running < RUNNING_MAX / 2 && actor_may_act(actor))
        begin_paced(actor, first);
}

bool provider_report(struct pending_order *pending, Ephor__Result result)
{
    struct provider *p = pending->provider;
    if (p == NULL)
        return false;
    pending->since_ms = now_mono_ms(); /* Its node is reachable, however long this takes. */
    enum provider_verb verb = pending->kind == EPHOR__ORDER_KIND__HOLD ? ACQUIRE : RELEASE;
    if (p->verb == verb)
        return true;
    provider_run_abandon(p->run);
    p->run = NULL;
    rest_until(p, verb, 0);
    p->until_ms = p->due_ms + p->order->provider->timeout_ms;
    /* An earlier leader may have used most of the time of the move. */
    if (p->move_until_ms > 0 && p->move_until_ms < p->until_ms)
        p->until_ms = later(p->move_until_ms, p->due_ms + TRY_MIN_MS);
    p->result = result;
    p->began_ms = p->due_ms;
    providers_run(pending->actor);
    return true;
}

void provider_take(struct pending_order *pending, const Ephor__Order *order)
{
    struct provider *p = pending->provider;
    if (order->provider == NULL) {
        provider_forget(pending);
        return;
    }
    if (p == NULL) {
        p = pending->provider = calloc(1, sizeof(*p));
        PRE(p != NULL);
    }
    if (p->verb == REST && pending->kind == EPHOR__ORDER_KIND__HOLD && !pending->acquire)
        rest_until(p, order->unpublished ? ACQUIRE : STATUS, 0);
    ephor__order__free_unpacked(p->order, NULL);
    p->order = message_copy(order);
    p->account = provider_account_key(order->provider);
    p->move_until_ms = order->left_ms > 0 ? now_mono_ms() + order->left_ms - ORDER_SLACK_MS : 0;
}

void provider_forget(struct pending_order *pending)
{
    struct provider *p = pending->provider;
    if (p == NULL)
        return;
    provider_run_abandon(p->run);
    ephor__order__free_unpacked(p->order, NULL);
    free(p);
    pending->provider = NULL;
}

void providers_close(struct actor *actor)
{
    provider_validations_cancel(actor);
    provider_accounts_close(actor);
}
