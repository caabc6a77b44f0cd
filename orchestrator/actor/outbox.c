/* Reports until they are in the log: each has a sequence number, is sent at once, and again until
 * the quorum process says that it was committed. */
#include "orchestrator/actor/outbox.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum { RESEND_MS = 200 };

/* The facts of a failover must not queue behind thousands of reports about monitored hosts. */
enum { MONITOR_WINDOW = 16 };

static void send_report(struct actor *actor, struct report *report)
{
    Ephor__Propose propose = EPHOR__PROPOSE__INIT;
    if (actor->quorum == NULL)
        return;
    propose.sequence = report->sequence;
    propose.fact = report->fact;
    link_send(actor->quorum, MESSAGE_OF(PROPOSE, propose, &propose), -1);
    report->is_sent = true;
    if (report->sequence > actor->sent_sequence)
        actor->sent_sequence = report->sequence;
}

static void fill_report(struct report *report, const Ephor__Fact *fact)
{
    report->fact = message_copy(fact);
    report->fact->wall_ms = now_wall_ms();
}

static void add_report(struct actor *actor, const Ephor__Fact *fact)
{
    struct report **end = actor->last_report == NULL ? &actor->reports : &actor->last_report->next;
    struct report *report = calloc(1, sizeof(*report));
    PRE(report != NULL);
    while (*end != NULL)
        end = &(*end)->next;
    *end = actor->last_report = report;
    report->sequence = ++actor->sequence;
    fill_report(report, fact);
    if (actor->is_monitor)
        outbox_send(actor, false);
    else
        send_report(actor, report);
}

static void add_outcome(struct actor *actor, Ephor__Outcome *outcome)
{
    add_report(actor, FACT_OF(OUTCOME, outcome, outcome));
}

static Ephor__Outcome make_outcome(struct pending_order *pending, Ephor__Result result)
{
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    bool is_vip = pending->vip[0] != '\0';
    outcome.kind = pending->kind;
    outcome.order = pending->id;
    bool is_device =
        pending->kind == EPHOR__ORDER_KIND__FENCE || pending->kind == EPHOR__ORDER_KIND__POWER;
    outcome.object = is_vip ? pending->vip : is_device ? pending->node : pending->service;
    outcome.node = pending->node;
    outcome.result = result;
    return outcome;
}

void outbox_outcome(struct actor *actor, struct pending_order *pending, Ephor__Result result,
                    const char *text)
{
    Ephor__Outcome outcome = make_outcome(pending, result);
    pending->is_reported = true;
    pending->told = result;
    outcome.text = (char *)(uintptr_t)text;
    add_outcome(actor, &outcome);
}

void outbox_news(struct pending_order *pending, enum provider_news news, const char *text)
{
    Ephor__Outcome outcome = make_outcome(pending, EPHOR__RESULT__RESULT_UNKNOWN);
    outcome.news = news;
    outcome.text = (char *)(uintptr_t)text;
    add_outcome(pending->actor, &outcome);
}

void outcomes_send(struct outcomes *outcomes)
{
    if (outcomes->first == NULL)
        return;
    Ephor__Outcome outcome = make_outcome(outcomes->first, outcomes->first->told);
    outcome.n_more_orders = outcome.n_more_objects = outcomes->more_count;
    outcome.more_orders = outcomes->orders;
    outcome.more_objects = outcomes->objects;
    add_outcome(outcomes->first->actor, &outcome);
    outcomes->first = NULL;
    outcomes->more_count = 0;
}

static bool may_share_fact(const struct outcomes *outcomes, const struct pending_order *pending)
{
    const struct pending_order *first = outcomes->first;
    return first != NULL && first->actor->rules >= RULES_MANY_ADDRESSES &&
           outcomes->more_count + 1 < OUTCOMES_MAX && pending->vip[0] != '\0' &&
           first->kind == pending->kind && first->told == pending->told &&
           strcmp(first->node, pending->node) == 0;
}

void outcomes_add(struct outcomes *outcomes, struct pending_order *pending, Ephor__Result result)
{
    pending->is_reported = true;
    pending->told = result;
    if (!may_share_fact(outcomes, pending)) {
        outcomes_send(outcomes);
        outcomes->first = pending;
        return;
    }
    outcomes->orders[outcomes->more_count] = pending->id;
    outcomes->objects[outcomes->more_count++] = pending->vip;
}

static void free_report(struct actor *actor, struct report *report)
{
    if (actor->last_report == report)
        actor->last_report = NULL;
    ephor__fact__free_unpacked(report->fact, NULL);
    free(report);
}

static const char *node_of(const Ephor__Fact *fact)
{
    return fact->body_case == EPHOR__FACT__BODY_REACH ? fact->reach->node : fact->fresh_login->node;
}

/* What was said of this node before and is not in the log yet must not come after the new. */
static void drop_reports(struct actor *actor, Ephor__Fact__BodyCase kind, const char *node)
{
    for (struct report **at = &actor->reports; *at != NULL;) {
        struct report *report = *at;
        if (report->fact->body_case != kind || strcmp(node_of(report->fact), node) != 0) {
            at = &report->next;
            continue;
        }
        *at = report->next;
        free_report(actor, report);
    }
}

void outbox_drop_reach(struct actor_node *node)
{
    const struct report *oldest = node->actor->reports;
    if (oldest != NULL && oldest->sequence <= node->reach_sequence)
        drop_reports(node->actor, EPHOR__FACT__BODY_REACH, node->name);
}

void outbox_reach(struct actor_node *node, bool reachable, const char *text)
{
    Ephor__Reach reach = EPHOR__REACH__INIT;
    reach.node = node->name;
    reach.guard = node->guard;
    reach.frozen = node->frozen;
    reach.leaving = node->is_leaving;
    reach.fresh_login_fails = node->fresh.error[0] != '\0';
    reach.boot = node->boot;
    reach.reachable = reachable;
    reach.short_leases_expired = !reachable && node->short_leases.expired_ms > 0;
    reach.promising = reachable ? node_promising(node) : EPHOR__PROMISING__PROMISING_UNTOLD;
    reach.keeping = reachable ? EPHOR__KEEPING__KEEPING_UNTOLD : node->promises.keeping;
    reach.text = (char *)(uintptr_t)text;
    if (node->actor->is_monitor && node->reach_sequence > node->actor->sent_sequence) {
        ephor__fact__free_unpacked(node->reach_report->fact, NULL);
        fill_report(node->reach_report, FACT_OF(REACH, reach, &reach));
        return;
    }
    outbox_drop_reach(node);
    node_links_list_unlinked(node, &reach);
    add_report(node->actor, FACT_OF(REACH, reach, &reach));
    free(reach.unlinked);
    node->reach_sequence = node->actor->sequence;
    node->reach_report = node->actor->last_report;
}

void outbox_ready(struct actor *actor, Ephor__Readiness *ready)
{
    add_report(actor, FACT_OF(READY, ready, ready));
}

void outbox_repair(struct actor *actor, Ephor__Repair *repair)
{
    add_report(actor, FACT_OF(REPAIR, repair, repair));
}

size_t outbox_count_repairs(const struct actor *actor, const char *node)
{
    size_t count = 0;
    for (const struct report *report = actor->reports; report != NULL; report = report->next)
        count += report->fact->body_case == EPHOR__FACT__BODY_REPAIR &&
                 strcmp(report->fact->repair->node, node) == 0;
    return count;
}

void outbox_roll(struct actor *actor, Ephor__RollReport *report)
{
    add_report(actor, FACT_OF(ROLL_REPORT, roll_report, report));
}

/* Newer positions replace those that are not in the log yet. */
void outbox_positions(struct actor *actor, Ephor__Positions *positions)
{
    for (struct report **at = &actor->reports; *at != NULL; at = &(*at)->next) {
        struct report *report = *at;
        if (report->fact->body_case == EPHOR__FACT__BODY_POSITIONS &&
            strcmp(report->fact->positions->service, positions->service) == 0) {
            *at = report->next;
            free_report(actor, report);
            break;
        }
    }
    add_report(actor, FACT_OF(POSITIONS, positions, positions));
}

/* A newer result replaces one that is not in the log yet. */
void outbox_fresh_login(struct actor *actor, Ephor__FreshLogin *result)
{
    drop_reports(actor, EPHOR__FACT__BODY_FRESH_LOGIN, result->node);
    add_report(actor, FACT_OF(FRESH_LOGIN, fresh_login, result));
}

bool outbox_has_ready(const struct actor *actor, const char *node)
{
    for (const struct report *report = actor->reports; report != NULL; report = report->next)
        if (report->fact->body_case == EPHOR__FACT__BODY_READY &&
            strcmp(report->fact->ready->node, node) == 0)
            return true;
    return false;
}

static struct actor_node *note_boot(struct actor *actor, const Ephor__Fact *fact)
{
    struct actor_node *node = fact->body_case != EPHOR__FACT__BODY_REACH || !fact->reach->reachable
                                  ? NULL
                                  : actor_find_node(actor, fact->reach->node);
    if (node == NULL || strcmp(node->logged_boot, fact->reach->boot) == 0)
        return NULL;
    text_copy(node->logged_boot, sizeof(node->logged_boot), fact->reach->boot);
    return node;
}

struct actor_node *outbox_on_proposed(struct actor *actor, const Ephor__Proposed *proposed)
{
    struct report **at = &actor->reports;
    while (*at != NULL && (*at)->sequence != proposed->sequence)
        at = &(*at)->next;
    struct report *report = *at;
    if (report == NULL)
        return NULL;
    if (proposed->err != ERR_OK) { /* not now: the storage fails, or nobody leads */
        report->is_sent = false;
        timer_start(actor->resend, RESEND_MS, 0);
        return NULL;
    }
    *at = report->next;
    struct actor_node *node = note_boot(actor, report->fact);
    free_report(actor, report);
    return node;
}

void outbox_send(struct actor *actor, bool again)
{
    size_t room = actor->is_monitor ? MONITOR_WINDOW : SIZE_MAX;
    for (struct report *report = actor->reports; report != NULL && room-- > 0;
         report = report->next)
        if (again || !report->is_sent)
            send_report(actor, report);
}

void outbox_close(struct actor *actor)
{
    while (actor->reports != NULL) {
        struct report *report = actor->reports;
        actor->reports = report->next;
        free_report(actor, report);
    }
}
