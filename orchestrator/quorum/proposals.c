#include "orchestrator/quorum/proposals.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/machine/plan_facts.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/policy/forwarded_policy.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>

enum {
    COUNT_MAX = 4096,
    WAIT_MAX_MS = 8000, /* less than an operator's request waits for its answer */
    RESEND_MS =
        1000, /* a leader may drop what it is given, such as before it knows that it leads */
    TAIL_MAX = 80 + LINE_SIZE,
};

struct proposal {
    struct proposal *next;
    enum proposal_kind kind;
    struct peer *peer; /* NULL: nobody waits */
    uint64_t generation;
    uint64_t peer_sequence;
    proposal_then *then;
    bool *is_pending; /* NULL: nobody asks */
    uint64_t sequence;
    uint64_t epoch; /* in which it was sent last */
    int64_t made_ms, sent_ms;
    uint8_t *bytes; /* the packed fact, and room for what is said anew each time: see complete */
    size_t size;
    bool is_request;
};

struct early {
    struct early *next;
    uint32_t from;
    Ephor__Fact *fact;
};

/* ---------------------------------------------------------------- ends */

static void report_peer(const struct proposal *p, int err, uint64_t index)
{
    if (p->peer == NULL || p->peer->link == NULL || p->peer->generation != p->generation)
        return;
    Ephor__Proposed proposed = EPHOR__PROPOSED__INIT;
    proposed.sequence = p->peer_sequence;
    proposed.index = index;
    proposed.err = err;
    proposed.text = (char *)(uintptr_t)(err == ERR_OK ? "" : err_text(err));
    link_send(p->peer->link, MESSAGE_OF(PROPOSED, proposed, &proposed), -1);
}

/* Unlinks it first: what it calls may propose again. */
static void finish(struct quorum *q, uint64_t sequence, int err, uint64_t index)
{
    struct proposals *all = &q->proposals;
    struct proposal *before = NULL;
    struct proposal *p = all->head;
    for (; p != NULL && p->sequence != sequence; p = p->next)
        before = p;
    if (p == NULL)
        return;
    if (before == NULL)
        all->head = p->next;
    else
        before->next = p->next;
    if (all->tail == p)
        all->tail = before;
    all->count--;
    report_peer(p, err, index);
    if (p->is_pending != NULL)
        *p->is_pending = false;
    if (p->then != NULL)
        p->then(q, err, index);
    free(p->bytes);
    free(p);
}

/* ---------------------------------------------------------------- sending */

struct ticket { /* of one call of the engine */
    struct quorum *quorum;
    uint64_t sequence; /* 0: another controller's */
};

static struct proposal *find(struct quorum *q, uint64_t sequence)
{
    struct proposal *p = q->proposals.head;
    while (p != NULL && p->sequence != sequence)
        p = p->next;
    return p;
}

/* Success is told by proposals_applied. A failure that another leader may mend waits for one. */
static void on_engine_answer(void *data, int err, uint64_t index)
{
    struct ticket *ticket = data;
    struct proposal *p = ticket->sequence == 0 ? NULL : find(ticket->quorum, ticket->sequence);
    (void)index;
    if (p != NULL && err != ERR_OK) {
        bool may_wait = (err == ERR_AGAIN || err == ERR_CANCELED) &&
                        p->kind == PROPOSAL_FORWARDED && !cluster_is_alone(ticket->quorum);
        if (may_wait)
            p->epoch = 0;
        else
            finish(ticket->quorum, p->sequence, err, 0);
    }
    free(ticket);
}

static void propose_here(struct quorum *q, const uint8_t *bytes, size_t size, uint64_t sequence)
{
    struct ticket *ticket = malloc(sizeof(*ticket));
    PRE(ticket != NULL);
    *ticket = (struct ticket){q, sequence};
    engine_propose(q->engine, bytes, size, on_engine_answer, ticket);
}

static bool forward(struct quorum *q, uint8_t *bytes, size_t size)
{
    Ephor__Forward forward = EPHOR__FORWARD__INIT;
    forward.fact = (ProtobufCBinaryData){.data = bytes, .len = size};
    return cluster_talk(q, q->leader, TALK_OF(FORWARD, forward, &forward)) == ERR_OK;
}

void proposals_stamp(const struct quorum *q, Ephor__Fact *fact, Ephor__Gap *gap)
{
    fact->at_ms = quorum_at_ms(q);
    fact->gap = NULL;
    if (q->machine.core != NULL && q->machine.core->gaps.term == q->term)
        return;
    ephor__gap__init(gap);
    gap->length_ms = q->gap.ms;
    gap->is_bound = q->gap.is_known;
    gap->clock = q->gap_meter.clock;
    gap->offset_ms = q->base_mono_ms - q->base_at_ms;
    fact->gap = gap;
}

/* Behind the fact stands what another time of sending says otherwise: two messages in a row are
 * one. Returns the size of both. */
static size_t complete(const struct quorum *q, struct proposal *p, uint64_t previous)
{
    Ephor__Fact tail = EPHOR__FACT__INIT;
    Ephor__Gap gap;
    char hold[LINE_SIZE];
    tail.previous = previous;
    if (q->is_leading)
        proposals_stamp(q, &tail, &gap);
    if (q->is_leading && p->is_request) {
        Ephor__Fact *request = message_unpack(&ephor__fact__descriptor, p->size, p->bytes);
        plan_facts_judge(q->machine.core, request, hold);
        tail.hold = hold;
        request->hold = NULL;
        ephor__fact__free_unpacked(request, NULL);
    }
    PRE(ephor__fact__get_packed_size(&tail) <= TAIL_MAX);
    return p->size + ephor__fact__pack(&tail, p->bytes + p->size);
}

/* In order: the first that cannot be sent holds back the others. */
static void flush(struct quorum *q)
{
    struct proposals *all = &q->proposals;
    uint64_t previous = 0;
    for (struct proposal *p = all->head; p != NULL; previous = p->sequence, p = p->next) {
        if (p->epoch == all->epoch)
            continue;
        size_t size = complete(q, p, previous);
        if (q->is_leading)
            propose_here(q, p->bytes, size, p->sequence);
        else if (q->leader == 0 || q->leader == q->controller || !forward(q, p->bytes, size))
            return;
        p->epoch = all->epoch;
        p->sent_ms = now_mono_ms();
    }
}

/* ---------------------------------------------------------------- this controller's clock */

/* Level-triggered: what could not be said while nobody led is said later. */
void proposals_report_clock(struct quorum *q)
{
    Ephor__Calm calm = EPHOR__CALM__INIT;
    if (q->machine.core == NULL || q->is_lag_proposed || q->leader == 0 ||
        q->machine.core->controllers[q->seat - 1].is_lagging == !q->clock_health.is_responsive)
        return;
    calm.controller = q->seat;
    calm.calm = q->clock_health.is_responsive;
    calm.reason = q->clock_health.text;
    proposals_add_state(q, PROPOSAL_FORWARDED, FACT_OF(CALM, calm, &calm), &q->is_lag_proposed);
}

void proposals_check_clock(struct quorum *q)
{
    struct clocks now = {now_mono_ms(), now_suspended_ms(), now_wall_ms()};
    if (clock_health_beat(&q->clock_health, &now))
        proposals_report_clock(q);
}

void proposals_note_lag(struct quorum *q, int64_t late_ms, const char *what)
{
    if (clock_health_note_lag(&q->clock_health, now_mono_ms(), late_ms, what))
        proposals_report_clock(q);
}

/* ---------------------------------------------------------------- from other controllers */

/* What a controller says of itself is said of its own seat. */
static void stamp_seat(Ephor__Fact *fact, uint32_t seat)
{
    if (fact->body_case == EPHOR__FACT__BODY_OPINIONS)
        fact->opinions->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_CONNECTIVITY)
        fact->connectivity->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_CALM)
        fact->calm->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_REACH)
        fact->reach->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_FRESH_LOGIN)
        fact->fresh_login->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_READY)
        fact->ready->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_POSITIONS)
        fact->positions->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_FREEZE)
        fact->freeze->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_OVERLOAD)
        fact->overload->controller = seat;
    else if (fact->body_case == EPHOR__FACT__BODY_PRESENCE && fact->presence->there)
        fact->presence->controller = seat;
}

static void propose_forwarded(struct quorum *q, uint32_t from, Ephor__Fact *fact)
{
    if (!forwarded_policy_is_good(q, from, fact))
        return;
    proposals_check_clock(q);
    stamp_seat(fact, cluster_seat_of(q, from));
    Ephor__Fact stamped = *fact;
    Ephor__Gap gap;
    char hold[LINE_SIZE];
    proposals_stamp(q, &stamped, &gap);
    plan_facts_judge(q->machine.core, &stamped, hold);
    ProtobufCBinaryData bytes = message_to_bytes(&stamped);
    propose_here(q, bytes.data, bytes.len, 0);
    free(bytes.data);
}

/* The others know of an election before the one elected has committed anything. What they send at
 * once must not be dropped: they would not know, and what they send later would make it too late.
 */
static void keep_early(struct quorum *q, uint32_t from, Ephor__Fact *fact)
{
    struct early **end = &q->proposals.early;
    struct early *early = calloc(1, sizeof(*early));
    PRE(early != NULL);
    while (*end != NULL)
        end = &(*end)->next;
    *early = (struct early){.from = from, .fact = fact};
    *end = early;
    q->proposals.early_count++;
}

static void take_early(struct quorum *q, bool proposes)
{
    while (q->proposals.early != NULL) {
        struct early *early = q->proposals.early;
        q->proposals.early = early->next;
        q->proposals.early_count--;
        if (proposes)
            propose_forwarded(q, early->from, early->fact);
        ephor__fact__free_unpacked(early->fact, NULL);
        free(early);
    }
}

void proposals_on_leading(struct quorum *q)
{
    q->proposals.epoch++;
}

void proposals_go_on(struct quorum *q)
{
    if (q->is_leading || q->leader != q->controller)
        take_early(q, q->is_leading);
    flush(q);
}

void proposals_restart(struct quorum *q)
{
    q->proposals.epoch++;
    proposals_go_on(q);
}

/* ---------------------------------------------------------------- the interface */

static int refusal(const struct quorum *q, enum proposal_kind kind)
{
    if (q->proposals.count >= COUNT_MAX)
        return ERR_LIMIT;
    if (!q->is_leading && (kind == PROPOSAL_OF_LEADER || cluster_is_alone(q)))
        return ERR_AGAIN;
    return ERR_OK;
}

/* What happens when it ends, the caller has filled in. */
static void add(struct quorum *q, Ephor__Fact *fact, struct proposal end)
{
    struct proposals *all = &q->proposals;
    proposals_check_clock(q);
    struct proposal *p = calloc(1, sizeof(*p));
    PRE(p != NULL);
    if (fact->wall_ms == 0)
        fact->wall_ms = now_wall_ms();
    /* The leader also reports the presence of witnesses. */
    if (end.kind != PROPOSAL_OF_LEADER || fact->body_case != EPHOR__FACT__BODY_PRESENCE)
        stamp_seat(fact, q->seat);
    fact->author = q->controller;
    fact->run = all->run;
    fact->sequence = ++all->sequence;
    Ephor__Fact unstamped = *fact;
    unstamped.gap = NULL;
    unstamped.hold = NULL;
    size_t size = ephor__fact__get_packed_size(&unstamped);
    *p = end;
    p->sequence = fact->sequence;
    p->made_ms = now_mono_ms();
    p->bytes = malloc(size + TAIL_MAX);
    p->size = size;
    p->is_request = fact->body_case == EPHOR__FACT__BODY_REQUEST;
    PRE(p->bytes != NULL);
    message_pack(&unstamped, p->bytes);
    int err = refusal(q, p->kind);
    if (all->tail == NULL)
        all->head = p;
    else
        all->tail->next = p;
    all->tail = p;
    all->count++;
    if (err != ERR_OK)
        finish(q, p->sequence, err, 0);
    else
        flush(q);
}

void proposals_add(struct quorum *q, enum proposal_kind kind, Ephor__Fact *fact, struct peer *peer,
                   uint64_t sequence, proposal_then *then)
{
    add(q, fact,
        (struct proposal){.kind = kind,
                          .peer = peer,
                          .generation = peer == NULL ? 0 : peer->generation,
                          .peer_sequence = sequence,
                          .then = then});
}

void proposals_add_state(struct quorum *q, enum proposal_kind kind, Ephor__Fact *fact,
                         bool *is_pending)
{
    *is_pending = true;
    add(q, fact, (struct proposal){.kind = kind, .is_pending = is_pending});
}

void proposals_applied(struct quorum *q, const Ephor__Fact *fact)
{
    const struct author *author = &q->machine.last;
    bool is_own = author->id == q->controller && author->run == q->proposals.run;
    const struct proposal *p = is_own ? find(q, author->sequence) : NULL;
    if (p == NULL)
        return;
    gap_meter_note_own(&q->gap_meter, fact->at_ms, p->made_ms);
    finish(q, p->sequence, ERR_OK, q->machine.index);
}

void proposals_refused(struct quorum *q, uint64_t sequence)
{
    finish(q, sequence, ERR_REFUSED, 0);
}

/* The leader's own business is not another controller's to propose. */
static bool may_forward(const Ephor__Fact *fact, uint32_t from)
{
    return fact->author == from && fact->sequence > 0 &&
           fact->body_case != EPHOR__FACT__BODY_TICK &&
           fact->body_case != EPHOR__FACT__BODY_STEPS &&
           fact->body_case != EPHOR__FACT__BODY_LEADER &&
           fact->body_case != EPHOR__FACT__BODY_CONTROLLER_LIST &&
           fact->body_case != EPHOR__FACT__BODY_OBSERVER &&
           fact->body_case != EPHOR__FACT__BODY_CENSUS &&
           fact->body_case != EPHOR__FACT__BODY_ROLL_CLUSTER &&
           fact->body_case != EPHOR__FACT__BODY_ROLL_STEP &&
           (fact->body_case != EPHOR__FACT__BODY_PRESENCE ||
            (fact->presence->there && fact->presence->rules != 0)) &&
           (fact->body_case != EPHOR__FACT__BODY_HISTORY_CHANGE ||
            fact->history_change->body_case != EPHOR__HISTORY_CHANGE__BODY_PARTING) &&
           fact->body_case != EPHOR__FACT__BODY__NOT_SET;
}

void proposals_on_forward(struct quorum *q, uint32_t from, const Ephor__Forward *forward)
{
    Ephor__Fact *fact = ephor__fact__unpack(NULL, forward->fact.len, forward->fact.data);
    if (fact == NULL || !may_forward(fact, from)) {
        log_warning("peer", "controller %u forwarded a fact that it may not send", from);
    } else if (q->is_leading) {
        propose_forwarded(q, from, fact);
    } else if (engine_leader(q->engine) == q->controller && q->proposals.early_count < COUNT_MAX) {
        keep_early(q, from, fact);
        return;
    } /* otherwise it sends it again to whoever leads */
    ephor__fact__free_unpacked(fact, NULL);
}

void proposals_expire(struct quorum *q)
{
    int64_t now_ms = now_mono_ms();
    while (q->proposals.head != NULL && q->proposals.head->made_ms + WAIT_MAX_MS <= now_ms)
        finish(q, q->proposals.head->sequence, ERR_TIMEOUT, 0);
    const struct proposal *head = q->proposals.head;
    if (head != NULL && !q->is_leading && head->epoch == q->proposals.epoch &&
        now_ms - head->sent_ms >= RESEND_MS)
        proposals_restart(q);
    flush(q);
}

void proposals_close(struct quorum *q)
{
    take_early(q, false);
    while (q->proposals.head != NULL) {
        struct proposal *p = q->proposals.head;
        q->proposals.head = p->next;
        free(p->bytes);
        free(p);
    }
    q->proposals.tail = NULL;
}
