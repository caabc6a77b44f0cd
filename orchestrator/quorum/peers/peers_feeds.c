/* What the other processes of this ephord are sent: policy, assignments, verdicts, and
 * the whole state for the status process. peers_lead.c and peers_orders.c send the rest. */
#include "orchestrator/quorum/peers/peers.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/rules/better_member.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/core/verdicts/partial.h"
#include "orchestrator/core/verdicts/verdict.h"
#include "orchestrator/diagnosis/outage.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

enum {
    JOURNAL_FEED = 2000,
    JOURNAL_BATCH = 200,
};

/* ---------------------------------------------------------------- who looks at what */

struct assignments {
    Ephor__Assignment message;
    Ephor__CheckAssignment *list;
};

static void assignments_free(struct assignments *assignments)
{
    free(assignments->list);
    free(assignments->message.others);
    free(assignments->message.duties.data);
}

/* Left out if no check is distributed. */
static void list_duties(const struct quorum *q, ProtobufCBinaryData *duties)
{
    const struct core *core = q->machine.core;
    for (int32_t i = 0; i < core_check_count(core); i++) {
        enum duty duty = distribution_duty(core, core_check(core, i), q->seat);
        if (duty == DUTY_NONE)
            continue;
        duties->data[i] = (uint8_t)duty;
        duties->len = (size_t)i + 1;
    }
}

/* The assignment of most checks is that of the first one on which all look; the others are listed.
 */
static bool assignments_make(const struct quorum *q, struct assignments *assignments)
{
    const struct core *core = q->machine.core;
    Ephor__Assignment *m = &assignments->message;
    bool has_common = false;
    ephor__assignment__init(m);
    assignments->list = calloc((size_t)core->shape.checks + 1, sizeof(assignments->list[0]));
    m->others = calloc((size_t)core->shape.checks + 1, sizeof(m->others[0]));
    m->duties.data = calloc((size_t)core->shape.checks + 1, 1);
    if (assignments->list == NULL || m->others == NULL || m->duties.data == NULL) {
        assignments_free(assignments);
        return false;
    }
    m->policy_index = q->machine.policy_index;
    list_duties(q, &m->duties);
    for (int32_t i = 0; i < core_check_count(core); i++) {
        bool is_common = core_check(core, i)->vantage == VANTAGE_ALL;
        struct assignment assignment;
        if (is_common && has_common)
            continue;
        core_may_run_check(core, i, q->seat, &assignment);
        if (is_common) {
            m->rank = assignment.rank;
            m->count = assignment.count;
            has_common = true;
            continue;
        }
        Ephor__CheckAssignment *to = &assignments->list[m->n_others];
        ephor__check_assignment__init(to);
        to->check = (uint32_t)i;
        to->rank = assignment.rank;
        to->count = assignment.count;
        m->others[m->n_others++] = to;
    }
    return true;
}

static void send_policy(struct quorum *q, struct peer *peer, bool is_graft)
{
    Ephor__Adopted adopted = EPHOR__ADOPTED__INIT;
    struct assignments assignments;
    const struct machine *machine =
        peer->role == EPHOR__ROLE__ACTOR ? quorum_newest(q) : &q->machine;
    const struct shared_bytes *policy = machine->shared_policy;
    if (machine->core == NULL || peer->link == NULL || q->catch_up.is_running)
        return;
    if (peer->role == EPHOR__ROLE__CHECKER && assignments_make(q, &assignments))
        adopted.assignment = &assignments.message;
    adopted.index = machine->policy_index;
    if (is_graft && machine == &q->machine)
        adopted.grafted_on = machine->previous_policy_index;
    if (policy->fd < 0)
        adopted.policy = policy->bytes;
    link_send(peer->link, MESSAGE_OF(ADOPTED, adopted, &adopted), policy->fd);
    if (peer->role == EPHOR__ROLE__ACTOR) {
        q->roles_digest = 0; /* it has forgotten them */
        peers_send_former_agents(q);
    }
    if (adopted.assignment != NULL)
        assignments_free(&assignments);
}

void peers_send_policy_to(struct quorum *q, struct peer *peer)
{
    send_policy(q, peer, false);
}

void peers_send_assignment(struct quorum *q)
{
    struct assignments assignments;
    bool is_changed = q->effects->controller_list_changed || q->effects->touched_all;
    if (q->machine.core == NULL || !is_changed || !assignments_make(q, &assignments))
        return;
    Ephor__Message *m = MESSAGE_OF(ASSIGNMENT, assignment, &assignments.message);
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        link_send(q->checkers[i].link, m, -1);
    assignments_free(&assignments);
}

struct verdict_batch {
    struct quorum *quorum;
    Ephor__Verdicts message;
    Ephor__CheckVerdict list[EFFECTS_MAX], *pointers[EFFECTS_MAX];
};

static void send_verdicts(struct verdict_batch *batch)
{
    struct quorum *q = batch->quorum;
    Ephor__Verdicts *verdicts = &batch->message;
    if (verdicts->n_verdicts == 0 && !verdicts->forget)
        return;
    verdicts->policy_index = q->machine.policy_index;
    verdicts->verdicts = batch->pointers;
    verdicts->has_duties = true;
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        link_send(q->checkers[i].link, MESSAGE_OF(VERDICTS, verdicts, verdicts), -1);
    verdicts->has_duties = false;
    observers_send_verdicts(q->observers, verdicts);
    ephor__verdicts__init(verdicts);
}

static void add_verdict(struct verdict_batch *batch, int32_t check, bool is_outdated)
{
    const struct core *core = batch->quorum->machine.core;
    if (batch->message.n_verdicts == EFFECTS_MAX)
        send_verdicts(batch);
    Ephor__CheckVerdict *v = &batch->list[batch->message.n_verdicts];
    ephor__check_verdict__init(v);
    v->check = (uint32_t)check;
    v->state = (Ephor__State)partial_plain_vote(core, core_check(core, check));
    v->doubted = core_is_doubted(core, check);
    v->outdated = is_outdated;
    v->duty = distribution_duty(core, core_check(core, check), batch->quorum->seat);
    batch->pointers[batch->message.n_verdicts++] = v;
}

static void add_recheck(void *data, int32_t check)
{
    add_verdict(data, check, true);
}

static void add_compared(void *data, int32_t check)
{
    struct verdict_batch *batch = data;
    add_verdict(batch, check, false);
    batch->list[batch->message.n_verdicts - 1].compared = true;
}

static void add_requested(struct verdict_batch *batch, const struct recheck *recheck)
{
    const struct core *core = batch->quorum->machine.core;
    for (uint32_t i = 0; i < recheck->count; i++)
        add_recheck(batch, recheck->checks[i]);
    for (int32_t i = 0; recheck->count == 0 && i < core_check_count(core); i++) {
        if (!recheck_includes(core, &recheck->object, i))
            continue;
        add_verdict(batch, i, true);
        batch->list[batch->message.n_verdicts - 1].requested = true;
    }
}

static void request_login(struct quorum *q, const struct recheck *recheck)
{
    Ephor__RecheckLogin request = EPHOR__RECHECK_LOGIN__INIT;
    int32_t node =
        recheck->count > 0 ? NONE : recheck_login_node(q->machine.core, &recheck->object);
    if (node == NONE)
        return;
    request.index = recheck->index;
    request.node = core_node(q->machine.core, node)->name;
    link_send(q->actor.link, MESSAGE_OF(RECHECK_LOGIN, recheck_login, &request), -1);
}

/* What the last entry changed of the verdicts, and which checks should run at once. Changes that
 * did not fit into its effects are left out: the checkers then come to the same by their own
 * answers. */
void peers_send_verdicts(struct quorum *q)
{
    struct verdict_batch batch;
    const struct core *core = q->machine.core;
    if (core == NULL || q->catch_up.is_running)
        return;
    batch.quorum = q;
    ephor__verdicts__init(&batch.message);
    batch.message.forget = q->effects->touched_all;
    for (uint32_t i = 0; i < q->effects->touched_count; i++) {
        int32_t check = (int32_t)q->effects->touched[i];
        if (q->effects->touched[i] < core->shape.checks)
            add_verdict(&batch, check, verdict_is_outdated(core, check));
    }
    uint32_t count = q->effects->touched_all ? core->shape.checks : q->effects->touched_count;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t check = q->effects->touched_all ? i : q->effects->touched[i];
        if (check < core->shape.checks)
            better_member_list_peers(core, (int32_t)check, add_compared, &batch);
    }
    if (q->effects->has_rechecks)
        outage_list_rechecks(core, add_recheck, &batch);
    if (q->machine.recheck.index == q->machine.index) {
        add_requested(&batch, &q->machine.recheck);
        request_login(q, &q->machine.recheck);
    }
    send_verdicts(&batch);
}

static void send_policy_to_all(struct quorum *q, bool is_graft)
{
    for (uint32_t i = 0; i < QUORUM_CHECKERS_MAX; i++)
        send_policy(q, &q->checkers[i], is_graft);
    send_policy(q, &q->actor, is_graft);
}

void peers_send_policy(struct quorum *q)
{
    send_policy_to_all(q, false);
}

void peers_send_graft(struct quorum *q)
{
    send_policy_to_all(q, true);
}

/* ---------------------------------------------------------------- feeds of the status process */

struct journal_batch {
    struct quorum *quorum;
    Ephor__JournalLine lines[JOURNAL_BATCH];
    Ephor__JournalLine *pointers[JOURNAL_BATCH];
    size_t count;
};

static void free_line(Ephor__JournalLine *line)
{
    free(line->event);
    free(line->object);
    free(line->text);
}

static void flush_batch(struct journal_batch *batch)
{
    Ephor__FeedJournal feed = EPHOR__FEED_JOURNAL__INIT;
    feed.lines = batch->pointers;
    feed.n_lines = batch->count;
    link_send(batch->quorum->status.link, MESSAGE_OF(FEED_JOURNAL, feed_journal, &feed), -1);
    for (size_t i = 0; i < batch->count; i++)
        free_line(&batch->lines[i]);
    batch->count = 0;
}

static void add_row(void *data, const struct journal_row *row)
{
    struct journal_batch *batch = data;
    Ephor__JournalLine *line = &batch->lines[batch->count];
    ephor__journal_line__init(line);
    line->index = row->index;
    line->line = row->line;
    line->term = row->term;
    line->wall_ms = row->wall_ms;
    line->severity = row->severity;
    line->event = strdup(row->event);
    line->object = strdup(row->object);
    line->text = strdup(row->text);
    batch->pointers[batch->count++] = line;
    if (batch->count == JOURNAL_BATCH)
        flush_batch(batch);
}

void peers_send_journal(struct quorum *q)
{
    struct journal_batch *batch = calloc(1, sizeof(*batch));
    if (batch == NULL)
        return;
    batch->quorum = q;
    engine_journal_read(q->engine, JOURNAL_FEED, add_row, batch);
    flush_batch(batch);
    free(batch);
}

void peers_send_snapshot(struct quorum *q)
{
    if (q->status.link == NULL)
        return;
    Ephor__FeedSnapshot feed = EPHOR__FEED_SNAPSHOT__INIT;
    size_t size = 0;
    uint8_t *bytes = machine_state(&q->machine, &size);
    int fd = machine_policy_fd(&q->machine);
    feed.index = q->machine.index;
    feed.term = q->machine.term;
    if (bytes != NULL)
        feed.snapshot = ephor__snapshot__unpack(NULL, size, bytes);
    free(bytes);
    if (feed.snapshot != NULL && fd < 0)
        feed.snapshot->policy = machine_policy_bytes(&q->machine);
    link_send(q->status.link, MESSAGE_OF(FEED_SNAPSHOT, feed_snapshot, &feed), fd);
    if (feed.snapshot == NULL)
        return;
    feed.snapshot->policy = (ProtobufCBinaryData){.data = NULL};
    ephor__snapshot__free_unpacked(feed.snapshot, NULL);
}

static void send_fact(struct quorum *q, const ProtobufCBinaryData *fact, int fd)
{
    Ephor__FeedFact feed = EPHOR__FEED_FACT__INIT;
    feed.index = q->machine.index;
    feed.term = q->machine.term;
    feed.fact = *fact;
    link_send(q->status.link, MESSAGE_OF(FEED_FACT, feed_fact, &feed), fd);
}

void peers_send_fact(struct quorum *q, const void *bytes, size_t size)
{
    const ProtobufCBinaryData fact = {.data = (uint8_t *)(uintptr_t)bytes, .len = size};
    if (q->status.link != NULL)
        send_fact(q, &fact, -1);
}

void peers_send_adopted(struct quorum *q, const Ephor__Fact *fact)
{
    Ephor__Fact without = *fact;
    Ephor__PolicyAdopted adopted = *fact->policy;
    ProtobufCBinaryData bytes;
    int fd = machine_policy_fd(&q->machine);
    if (q->status.link == NULL)
        return;
    adopted.policy = (ProtobufCBinaryData){.data = NULL};
    adopted.patch = NULL;
    if (fd < 0)
        adopted.policy = machine_policy_bytes(&q->machine);
    without.policy = &adopted;
    bytes.data = malloc(ephor__fact__get_packed_size(&without) + 1);
    PRE(bytes.data != NULL);
    bytes.len = ephor__fact__pack(&without, bytes.data);
    send_fact(q, &bytes, fd);
    free(bytes.data);
}

/* Are the first entries after a power-off still being written? The status must not learn of the
 * new leader before them, or it would present the state from before the outage as current. */
static bool is_recording_power_off(const struct quorum *q)
{
    return q->pair.fence.proof[0] != '\0' && q->is_storage_ok &&
           engine_leader(q->engine) == q->controller &&
           (!q->is_leading || q->machine.core->leads_ms < q->base_at_ms);
}

void peers_send_state(struct quorum *q)
{
    Ephor__FeedState feed = EPHOR__FEED_STATE__INIT;
    q->is_state_withheld = is_recording_power_off(q);
    if (q->is_state_withheld)
        return;
    feed.leading = q->is_leading;
    feed.keeping =
        q->last_lead.keeping && q->last_lead.extend_until_ms > now_mono_ms() && q->pair.holds_all;
    feed.repairs = q->repairs.term != 0;
    feed.tie_breaker_problem = q->pair.problem;
    feed.term = q->term;
    feed.commit_index = q->engine == NULL ? 0 : engine_commit_index(q->engine);
    feed.applied_index = q->machine.index;
    feed.storage_ok = q->is_storage_ok;
    feed.storage_text = q->storage_text;
    feed.calm = q->clock_health.is_responsive;
    feed.calm_text = q->clock_health.text;
    feed.file_is_outdated = history_replaced(&q->machine.history, q->file_digest) != NULL;
    feed.file_differs = q->machine.core != NULL && q->file_digest[0] != '\0' &&
                        !digest_matches(q->file_digest, q->machine.policy_digest);
    if (q->engine != NULL)
        cluster_feed(q, &feed);
    link_send(q->status.link, MESSAGE_OF(FEED_STATE, feed_state, &feed), -1);
    cluster_feed_free(&feed);
}
