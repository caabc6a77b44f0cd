/* Parses the replies of a node on its lease channel, and completes the orders that they confirm. */
#include "orchestrator/actor/lease.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/lease_ports.h"
#include "orchestrator/actor/lease_promises.h"
#include "orchestrator/actor/lease_short.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/providers/providers.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    LOST_AGAIN_MS = 5000, /* an address that is lost, and that the log still has there */
    UNABLE_MS = 3000,     /* a node cannot have an address for so long before that is told */
    QUICK_MS = 100,       /* a node that answers within this time is no longer slow ... */
    RECOVERED_MS = 5000,  /* ... once its session has lasted for so long */
    CHATTER_MAX = 3,      /* lines in the log for what a node says beside the protocol, a channel */
};

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int by_name(const void *name, const void *reported)
{
    return node_links_compare(name, *(const char *const *)reported);
}

static bool node_holds(const struct actor_node *node, const char *address)
{
    return node->held_count > 0 &&
           bsearch(address, node->held, node->held_count, sizeof(char *), by_name) != NULL;
}

static void keep_held(struct actor_node *node, const char *words)
{
    size_t room = 1, size = strlen(words) + 1;
    char *save = NULL;
    for (const char *at = words; (at = strchr(at, ' ')) != NULL; at++)
        room++;
    free(node->held);
    node->held = malloc(room * sizeof(char *) + size);
    PRE(node->held != NULL);
    node->held_count = 0;
    node->seen_epoch = node->actor->term;
    node->has_held = true;
    char *copy = memcpy(node->held + room, words, size);
    for (char *word = strtok_r(copy, " ", &save); word != NULL; word = strtok_r(NULL, " ", &save))
        node->held[node->held_count++] = word;
    qsort(node->held, node->held_count, sizeof(char *), by_text);
}

void lease_reply_done(struct outcomes *outcomes, struct pending_order *pending,
                      Ephor__Result result)
{
    if (!provider_report(pending, result))
        outcomes_add(outcomes, pending, result);
}

/* It is gone: since nobody extended it in time, or did somebody take it away? It was there in each
 * answer until then. */
static Ephor__Result how_lost(const struct pending_order *pending)
{
    int64_t unseen_ms = now_mono_ms() - pending->held_ms;
    int64_t lease_ms = pending->least_lease_ms > 0 ? pending->least_lease_ms : pending->lease_ms;
    bool ran_out = !pending->is_kept && unseen_ms >= lease_ms * 3 / 4;
    return ran_out ? EPHOR__RESULT__RESULT_ENDED : EPHOR__RESULT__RESULT_LOST;
}

/* It is not there any more; or is it, though not by Ephor? That was said before this answer. */
static void judge_release(struct outcomes *outcomes, struct pending_order *pending, uint64_t seq)
{
    if (pending->foreign_seq != seq && (!pending->is_reported || pending_was_denied(pending)))
        lease_reply_done(outcomes, pending, EPHOR__RESULT__RESULT_DONE);
}

static void judge_held(struct outcomes *outcomes, struct actor_node *node,
                       struct pending_order *pending)
{
    if (!pending->is_held)
        leases_confirm(node, pending);
    if (pending->provider == NULL && !pending->is_marker &&
        (!pending->is_held || pending->announced == 0))
        announce_now(node, pending);
    pending->is_held = true;
    pending->held_ms = node->received_ms;
    pending->least_lease_ms = pending->sent_lease_ms;
    /* Also if its node could not be reached before: a steady service's grant waits on. */
    if (pending->acquire && !pending->is_repair &&
        (!pending->is_reported || pending->told != EPHOR__RESULT__RESULT_DONE))
        lease_reply_done(outcomes, pending, EPHOR__RESULT__RESULT_DONE);
}

static void judge_missing(struct outcomes *outcomes, struct pending_order *pending)
{
    bool was_reported =
        pending->lost_reported_ms > 0 && now_mono_ms() - pending->lost_reported_ms <= LOST_AGAIN_MS;
    if (pending->is_repair) /* It stays open until the quorum process has seen the address. */
        pending->is_held = false;
    if ((pending->acquire && !pending->is_held) || !actor_may_act(pending->actor) || was_reported)
        return;
    pending->lost_reported_ms = now_mono_ms();
    outcomes_add(outcomes, pending, how_lost(pending));
}

static void report_cutover(struct pending_order *pending, Ephor__Result result, const char *text)
{
    if (!actor_may_act(pending->actor) ||
        (pending->is_reported && strncmp(pending->output, text, sizeof(pending->output) - 1) == 0))
        return;
    text_copy(pending->output, sizeof(pending->output), text);
    outbox_outcome(pending->actor, pending, result, pending->output);
}

/* The shell loop is not asked, and earlier versions of ephor-node answer without a report. */
static void judge_cutover(const struct actor_node *node, struct pending_order *pending,
                          uint64_t seq)
{
    if (!node->has_program || (pending->first_seq != 0 && pending->foreign_seq != seq))
        report_cutover(pending, EPHOR__RESULT__RESULT_REFUSED,
                       "it needs ephor-node 0.4 or later; see \"Installation\" in ephor-node(8)");
}

/* What a `held` that answers line `seq` says about the orders of this node. */
static void judge_orders(struct actor_node *node, uint64_t seq)
{
    struct outcomes outcomes = {.first = NULL};
    bool has_progressed = false, has_more = false;
    FOR_EACH_ORDER (node, pending) {
        if (strcmp(pending->node, node->name) != 0 || seq < pending->first_seq)
            continue;
        if (pending->kind == EPHOR__ORDER_KIND__ASK && !pending->is_reported)
            lease_reply_done(&outcomes, pending, EPHOR__RESULT__RESULT_DONE);
        if (pending->kind == EPHOR__ORDER_KIND__CUTOVER)
            judge_cutover(node, pending, seq);
        if (pending->first_seq == 0)
            continue;
        bool holds = node_holds(node, pending->address);
        pending->is_absent = !holds;
        if (pending->kind == EPHOR__ORDER_KIND__RELEASE) {
            has_progressed |= !holds && !pending->is_reported;
            has_more |= holds;
            if (!holds)
                judge_release(&outcomes, pending, seq);
        } else if (pending->kind == EPHOR__ORDER_KIND__HOLD && holds) {
            has_progressed |= !pending->is_held;
            judge_held(&outcomes, node, pending);
        } else if (pending->kind == EPHOR__ORDER_KIND__HOLD) {
            judge_missing(&outcomes, pending);
        }
    }
    outcomes_send(&outcomes);
    /* With many addresses a node does only a part of the work for each line. */
    if (has_progressed && (has_more || node_takes_address(node)))
        node->has_news = true;
}

/* Not told yet, or otherwise. */
static bool is_news(const struct pending_order *pending, Ephor__Result result)
{
    return !pending->is_reported || pending->told == EPHOR__RESULT__RESULT_UNREACHABLE ||
           (pending_was_denied(pending) && pending->told != result);
}

static void refuse_holds(struct actor_node *node, const char *address, Ephor__Result result,
                         const char *text)
{
    struct actor *actor = node->actor;
    for (struct pending_order *pending = actor->pending; pending != NULL && actor_may_act(actor);
         pending = pending->next)
        if (pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD) && pending->acquire &&
            !pending->is_held && is_news(pending, result) &&
            (address == NULL || node_links_compare(pending->address, address) == 0))
            outbox_outcome(actor, pending, result, text);
}

static void refuse_unguarded_ports(struct actor_node *node)
{
    FOR_EACH_ORDER (node, pending) {
        const char *problem = pending->acquire ? lease_ports_problem(node, pending) : NULL;
        if (problem != NULL && pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD))
            refuse_holds(node, pending->address, EPHOR__RESULT__RESULT_REFUSED, problem);
    }
}

/* held SEQ UPTIME BOOT EPOCH ADDR@DEV ...; "same" stands for the addresses of the previous one. */
static bool read_held(struct actor_node *node, char *rest, bool is_same)
{
    char *save = NULL;
    const char *words[4];
    int64_t seq, uptime_cs, epoch;
    for (int i = 0; i < 4; i++)
        words[i] = strtok_r(i == 0 ? rest : NULL, " ", &save);
    if (words[3] == NULL || !text_parse_int(words[0], 0, INT64_MAX, &seq) ||
        !text_parse_int(words[1], 0, INT64_MAX / 16, &uptime_cs) || strlen(words[2]) >= BOOT_SIZE)
        return false;
    int64_t now_ms = now_mono_ms();
    if (!is_same)
        keep_held(node, save);
    short_lease_note_answer(node, (uint64_t)seq >= node->seq);
    node_clock_compare(node, uptime_cs, words[2]);
    node->uptime_cs = uptime_cs;
    node->received_ms = now_ms;
    text_copy(node->boot, sizeof(node->boot), words[2]);
    if (node->sent_ms > 0)
        node->rtt_us = (now_ms - node->sent_ms) * 1000;
    if (node->sent_ms > 0 && now_ms - node->sent_ms < QUICK_MS && node->since_ms > 0 &&
        now_ms - node->since_ms >= RECOVERED_MS)
        node->slow = 0;
    bool is_last = (uint64_t)seq >= node->seq;
    node->sent_ms = is_last ? 0 : now_ms; /* who is behind and answers is not silent */
    node->answered_seq = (uint64_t)seq;
    node_obeys(node);
    judge_orders(node, (uint64_t)seq);
    refuse_unguarded_ports(node);
    /* After a line of an earlier term, another session may have led there and given promises. */
    if (is_last && text_parse_int(words[3], 0, INT64_MAX, &epoch) &&
        (uint64_t)epoch == node->actor->term) {
        node->obeyed_term = node->actor->term;
        promises_note_answer(node);
    }
    if (is_last && node->has_news && node->phase == NODE_OPEN)
        lease_sender_beat(node);
    lease_sender_resume(node->actor);
    return true;
}

/* nft|- [ephor-node|repeat] [WHY-NOT] */
static void read_guard(struct actor_node *node, const char *guard, const char *why)
{
    node->has_program = why != NULL && text_starts_with(why, "ephor-node");
    node->shell_repeats = why != NULL && strcmp(why, "repeat") == 0;
    if (lease_can_repeat(node)) {
        why += strcspn(why, " ");
        why += strspn(why, " ");
    }
    bool can = strcmp(guard, "nft") == 0;
    node->guard = can ? EPHOR__GUARD__GUARD_NFT : EPHOR__GUARD__GUARD_NONE;
    text_copy(node->guard_text, sizeof(node->guard_text), why == NULL ? "" : why);
}

/* ready UPTIME BOOT EPOCH GUARD, clock UPTIME BOOT EPOCH */
static bool read_clock(struct actor_node *node, char *rest)
{
    char *save = NULL;
    const char *uptime = strtok_r(rest, " ", &save);
    const char *boot = strtok_r(NULL, " ", &save);
    const char *epoch = strtok_r(NULL, " ", &save);
    const char *guard = strtok_r(NULL, " ", &save);
    int64_t uptime_cs, epoch_seen;
    if (epoch == NULL || strlen(boot) >= BOOT_SIZE ||
        !text_parse_int(uptime, 0, INT64_MAX / 16, &uptime_cs) ||
        !text_parse_int(epoch, 0, INT64_MAX, &epoch_seen))
        return false;
    node->is_watched &= guard == NULL; /* A gate of an earlier version starts the lease loop. */
    if (guard != NULL)
        read_guard(node, guard, save);
    if (guard != NULL && node->has_program)
        channel_send(node->lease, "key");
    short_lease_note_answer(node, false);
    node_clock_compare(node, uptime_cs, boot);
    node->uptime_cs = uptime_cs;
    node->received_ms = now_mono_ms();
    text_copy(node->boot, sizeof(node->boot), boot);
    if (node->phase == NODE_OPEN) { /* asked before; what waits for an answer is a hold line */
        if (node->answered_seq == node->seq)
            node->sent_ms = 0;
        if (node->is_stale) {
            node->is_stale = false;
            lease_sender_beat(node);
        }
        return true;
    }
    if (node->sent_ms > 0)
        node->rtt_us = (node->received_ms - node->sent_ms) * 1000;
    node->sent_ms = 0;
    node_answers(node, (uint64_t)epoch_seen);
    return true;
}

/* outranked SEQ EPOCH TEXT */
static bool read_outranked(struct actor_node *node, char *rest)
{
    char *text = strchr(rest, ' ');
    char *end = NULL;
    if (text == NULL)
        return false;
    uint64_t epoch = strtoull(text + 1, &end, 10);
    if (*end != ' ')
        return false;
    node->answered_seq = strtoull(rest, NULL, 10); /* A later term must not wait for this line. */
    if (node->phase == NODE_OPEN)                  /* else the line is of an earlier time */
        node_outranked(node, epoch, end + 1);
    return true;
}

/* refused SEQ TEXT: an old date, mostly. The time there mends that. */
static void read_refused(struct actor_node *node, char *rest)
{
    char *text = strchr(rest, ' ');
    int64_t seq = 0;
    if (text != NULL)
        *text++ = '\0';
    if (text_parse_int(rest, 0, INT64_MAX, &seq) && (uint64_t)seq >= node->seq)
        node->sent_ms = 0;
    node->answered_seq = (uint64_t)seq;
    if (text != NULL && text_starts_with(text, "too late")) {
        log_info("lease", "%s received a line too late", node->name);
        if (node->phase == NODE_OPEN)
            lease_sender_ask_first(node);
        return;
    }
    log_warning("lease", "%s refused a line: %s", node->name, text == NULL ? "" : text);
    if (text == NULL || !text_starts_with(text, "another session"))
        refuse_holds(node, NULL, EPHOR__RESULT__RESULT_REFUSED, text == NULL ? "refused" : text);
    node_lost(node, text == NULL ? "it rejected a line" : text); /* a new session, a new clock */
}

/* Whoever is to get it would not be alone with it. */
static void refuse_releases(struct actor_node *node, uint64_t seq, const char *address,
                            const char *text)
{
    FOR_EACH_ORDER (node, pending) {
        if (!pending_is_for_node(pending, node, EPHOR__ORDER_KIND__RELEASE) ||
            node_links_compare(pending->address, address) != 0)
            continue;
        pending->foreign_seq = seq;
        if (!pending->is_reported && actor_may_act(node->actor))
            outbox_outcome(node->actor, pending, EPHOR__RESULT__RESULT_REFUSED, text);
    }
}

/* foreign SEQ ADDR@DEV */
static void read_foreign(struct actor_node *node, char *rest)
{
    char text[TEXT_SIZE];
    char *address = strchr(rest, ' ');
    int64_t seq;
    if (address == NULL)
        return;
    *address++ = '\0';
    text_format(
        text, sizeof(text),
        "it has %s, although Ephor did not add it; remove it there, or see 'ephorctl adopt'",
        address);
    refuse_holds(node, address, EPHOR__RESULT__RESULT_REFUSED, text);
    if (text_parse_int(rest, 1, INT64_MAX, &seq))
        refuse_releases(node, (uint64_t)seq, address, text);
}

/* SEQ ADDR@DEV TEXT: its address and text; NULL: it is not that. */
static char *read_reason(char *rest, char **text)
{
    char *address = strchr(rest, ' ');
    *text = address == NULL ? NULL : strchr(address + 1, ' ');
    if (*text == NULL)
        return NULL;
    *(*text)++ = '\0';
    return address + 1;
}

/* cutover SEQ ADDR@DEV found SIGN...; or "unable" and a reason */
static void read_cutover(struct actor_node *node, char *rest)
{
    uint64_t seq = strtoull(rest, NULL, 10);
    char *text, *address = read_reason(rest, &text);
    FOR_EACH_ORDER (node, pending) {
        if (address == NULL || pending->kind != EPHOR__ORDER_KIND__CUTOVER ||
            node_links_compare(pending->address, address) != 0 || pending->first_seq == 0 ||
            seq < pending->first_seq)
            continue;
        pending->foreign_seq = seq;
        if (text_starts_with(text, "unable "))
            report_cutover(pending, EPHOR__RESULT__RESULT_REFUSED, text + 7);
        else
            report_cutover(pending, EPHOR__RESULT__RESULT_DONE, text);
    }
}

/* forbidden SEQ ADDR@DEV TEXT, by the node's gate */
static void read_forbidden(struct actor_node *node, char *rest)
{
    char *text, *address = read_reason(rest, &text);
    if (address != NULL)
        refuse_holds(node, address, EPHOR__RESULT__RESULT_REFUSED, text);
}

/* unable SEQ ADDR@DEV TEXT. Devices go and come while a network is set up anew, and a service may
 * make its own: that is no outcome before it has lasted. */
static void read_unable(struct actor_node *node, char *rest)
{
    char advice[TEXT_SIZE], *text, *address = read_reason(rest, &text);
    if (address != NULL && strstr(text, "Operation not permitted") != NULL) {
        text_format(advice, sizeof(advice), "%.24s " CHANNEL_ROOT_ADVICE,
                    node->is_local ? "ephord" : node->user);
        text = advice;
    }
    const char *device = address == NULL ? NULL : strchr(address, '@');
    if (device != NULL && lease_follows_route(device + 1)) {
        node_links_explain(node, address, advice);
        text = advice;
    } else if (device != NULL &&
               strcmp(text, "Cannot find device") == 0) { /* ephor-node omits which. */
        text_format(advice, sizeof(advice), "Cannot find device \"%s\"", device + 1);
        text = advice;
    }
    for (struct pending_order *pending = node->actor->pending; address != NULL && pending != NULL;
         pending = pending->next) {
        if (!pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD) ||
            node_links_compare(pending->address, address) != 0)
            continue;
        pending->unable_ms = now_mono_ms();
        if (pending->unable_ms - pending->since_ms > UNABLE_MS)
            refuse_holds(node, address, EPHOR__RESULT__RESULT_DECLINED, text);
    }
}

/* taken ADDR@DEV MAC */
static void read_taken(struct actor_node *node, char *rest)
{
    char text[TEXT_SIZE];
    char *mac = strchr(rest, ' ');
    if (mac == NULL)
        return;
    *mac++ = '\0';
    text_format(text, sizeof(text), "%.20s answers for it there; remove it from that machine", mac);
    refuse_holds(node, rest, EPHOR__RESULT__RESULT_REFUSED, text);
}

/* contested ADDR@DEV MAC: this node holds it, and somebody else answers for it. */
static void read_contested(struct actor_node *node, char *rest)
{
    char text[TEXT_SIZE];
    char *mac = strchr(rest, ' ');
    if (mac == NULL)
        return;
    *mac++ = '\0';
    text_format(text, sizeof(text), "%.20s answers for it, too; remove it from that machine", mac);
    FOR_EACH_ORDER (node, pending) {
        if (!pending_is_for_node(pending, node, EPHOR__ORDER_KIND__HOLD) || !pending->is_held ||
            node_links_compare(pending->address, rest) != 0 || !actor_may_act(node->actor))
            continue;
        outbox_outcome(node->actor, pending, EPHOR__RESULT__RESULT_DONE, text);
        pending->announced = 0; /* for those who believe the other one */
    }
}

/* Its partners get it with their next lines. */
static void read_key(struct actor_node *node, const char *text)
{
    char *key = node->promises.key;
    unsigned char bytes[PROMISE_KEY_SIZE / 2];
    if (strcmp(key, text) == 0)
        return;
    text_copy(key, PROMISE_KEY_SIZE, text_parse_hex(text, bytes, sizeof(bytes)) ? text : "");
    if (node->actor->is_leading)
        lease_sender_beat_all(node->actor);
}

static void read_links(struct actor_node *node, char *words)
{
    if (node_links_read(node, words))
        announce_changed_link(node);
    node_report_news(node);
}

static void read_error(struct actor_node *node, const char *text)
{
    text_copy(node->problem, sizeof(node->problem), text);
    log_warning("lease", "%s: %s", node->name, node->problem);
}

static void read_unknown(struct actor_node *node)
{
    if (!node_links_note_unknown_line(node) && !lease_ports_note_unknown_line(node))
        node_has_old_gate(node); /* It was the line that names the cluster. */
}

void lease_reply_parse(struct actor_node *node, const char *line)
{
    char *copy = strdup(line);
    PRE(copy != NULL);
    bool is_good = true;
    if (text_starts_with(copy, "held "))
        is_good = read_held(node, copy + 5, false);
    else if (text_starts_with(copy, "same "))
        is_good = lease_can_repeat(node) && node->has_held && read_held(node, copy + 5, true);
    else if (text_starts_with(copy, "ready "))
        is_good = node->phase == NODE_OPENING && read_clock(node, copy + 6);
    else if (text_starts_with(copy, "clock "))
        is_good = read_clock(node, copy + 6);
    else if (text_starts_with(copy, "outranked "))
        is_good = read_outranked(node, copy + 10);
    else if (text_starts_with(copy, "refused "))
        read_refused(node, copy + 8);
    else if (text_starts_with(copy, "foreign "))
        read_foreign(node, copy + 8);
    else if (text_starts_with(copy, "forbidden "))
        read_forbidden(node, copy + 10);
    else if (text_starts_with(copy, "cutover "))
        read_cutover(node, copy + 8);
    else if (text_starts_with(copy, "unable "))
        read_unable(node, copy + 7);
    else if (text_starts_with(copy, "taken "))
        read_taken(node, copy + 6);
    else if (text_starts_with(copy, "contested "))
        read_contested(node, copy + 10);
    else if (text_starts_with(copy, "frozen "))
        node_frozen(node, copy + 7);
    else if (strcmp(copy, "thawed") == 0)
        node_frozen(node, "");
    else if (strcmp(copy, "leaving") == 0 || strcmp(copy, "staying") == 0)
        node_note_leaving(node, copy[0] == 'l');
    else if (text_starts_with(copy, "claimed "))
        node_claimed(node, copy + 8);
    else if (text_starts_with(copy, "key "))
        read_key(node, copy + 4);
    else if (text_starts_with(copy, "promised "))
        promises_read_promised(node, copy + 9);
    else if (text_starts_with(copy, "keeps "))
        promises_read_keeps(node, copy + 6);
    else if (text_starts_with(copy, "unheard"))
        promises_read_unheard(node, copy + 7);
    else if (text_starts_with(copy, "restored "))
        node_note_repair(node, copy + 9);
    else if (text_starts_with(copy, "guardless "))
        node_guardless(node, copy + 10);
    else if (strcmp(copy, "links") == 0 || text_starts_with(copy, "links "))
        read_links(node, copy + 5);
    else if (text_starts_with(copy, "ports "))
        lease_ports_read_reply(node, copy + 6);
    else if (strcmp(copy, "error unknown line") == 0)
        read_unknown(node);
    else if (text_starts_with(copy, "error "))
        read_error(node, copy + 6);
    else if (node->chatter++ < CHATTER_MAX)
        log_warning("lease", "%s sent an unexpected line: %.200s", node->name, copy);
    free(copy);
    if (!is_good)
        node_lost(node, "its lease channel does not speak the protocol");
}
