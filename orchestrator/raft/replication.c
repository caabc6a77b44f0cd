#include "orchestrator/raft/replication.h"

#include "orchestrator/raft/chunks.h"
#include "orchestrator/raft/election_timer.h"
#include "orchestrator/raft/log_terms.h"
#include "orchestrator/raft/membership.h"
#include "orchestrator/raft/progress.h"
#include "orchestrator/raft/raft.h"
#include "orchestrator/raft/transfer.h"
#include "orchestrator/raft/update.h"

/* Room that no proposal may take: for the no-ops of coming terms and for configurations. And what
 * is not committed may not fill the log, for only what is can leave it. */
enum { RESERVED_PART = 8, UNCOMMITTED_PART = 4 };

/* ---- commit */

static void leave_if_removed(struct raft *raft, struct raft_update *update)
{
    if (raft->config.index > raft->commit || membership_has_vote(raft))
        return;
    transfer_farewell(raft, update); /* a leader that was removed goes when that is sure (§4.2.2) */
    election_follow(raft, update, raft->term, 0);
}

void replication_commit(struct raft *raft, struct raft_update *update)
{
    if (raft->role == RAFT_LEADER) {
        uint64_t match = membership_quorum_match(raft, raft->persisted);
        /* Only entries of the leader's own term are committed by counting; older ones are with
         * them, never by themselves (§3.6.2, figure 8 of the paper). */
        if (match > raft->commit && log_terms_term(raft, match) == raft->term)
            raft->commit = match;
        leave_if_removed(raft, update);
    }
    uint64_t ready = raft->commit < raft->persisted ? raft->commit : raft->persisted;
    /* Entries that a snapshot stands for are applied by it, once it is durable. */
    if (ready > raft->applied && ready >= raft->snapshot.index)
        raft->applied = ready;
    update->apply_to = raft->applied;
}

/* ---- sending */

/* How many entries from `next` on go into one message: at least one, if there is one. */
static uint32_t fitting(const struct raft *raft, uint64_t next)
{
    uint64_t bytes = 0;
    uint32_t count = 0;
    for (uint64_t i = next; i <= log_terms_last(raft); i++) {
        bytes += log_terms_slot(raft, i)->size;
        if (count > 0 && bytes > raft->params.append_bytes_max)
            break;
        count++;
    }
    return count;
}

static void send_append(struct raft *raft, struct raft_update *update, uint32_t i, uint32_t count)
{
    struct progress *p = &raft->progress[i];
    struct raft_message *m =
        update_message(raft, update, RAFT_APPEND, raft->config.membership.members[i].id);
    if (m == NULL)
        return;
    m->index = p->next - 1;
    m->index_term = log_terms_term(raft, m->index);
    m->commit = raft->commit;
    m->sent_ms = raft->now_ms;
    m->flight = p->flight;
    m->has_lost = progress_must_remind(raft, p);
    m->count = count;
    /* If this leader lost the entry that leaves it the only voter, it would need the vote of a
     * server that has a longer log, and that cannot campaign itself. */
    if (raft->config.index > raft->persisted && membership_quorum(&raft->config.membership) == 1)
        m->after = raft->write;
    progress_sent(raft, p, count);
}

/* Entries go out before they are durable here (§10.2.1) and without waiting for answers (§10.2.2),
 * within a window for each, so that a slow member holds back nobody. */
void replication_send(struct raft *raft, struct raft_update *update, uint32_t i)
{
    struct progress *p = &raft->progress[i];
    if (raft->config.membership.members[i].id == raft->params.id)
        return;
    while (progress_may_send(raft, p) && update_has_room(update)) {
        if (p->next < raft->first) {
            chunks_begin(raft, update, i);
            return;
        }
        send_append(raft, update, i, fitting(raft, p->next));
    }
}

static void send_to_all(struct raft *raft, struct raft_update *update)
{
    for (uint32_t i = 0; i < raft->config.membership.count; i++)
        replication_send(raft, update, i);
}

void replication_heartbeat(struct raft *raft, struct raft_update *update)
{
    int64_t haste_ms = raft->haste.heartbeat_ms;
    raft->heartbeat_due_ms = raft->now_ms + (haste_ms > 0 ? haste_ms : raft->params.heartbeat_ms);
    for (uint32_t i = 0; i < raft->config.membership.count; i++) {
        struct progress *p = &raft->progress[i];
        uint32_t before = update->message_count;
        replication_send(raft, update, i);
        if (raft->config.membership.members[i].id == raft->params.id ||
            update->message_count > before)
            continue;
        if (p->flow == FLOW_SNAPSHOT)
            chunks_heartbeat(raft, update, i);
        else if (p->next < raft->first)
            chunks_begin(raft, update, i);
        else
            send_append(raft, update, i, 0);
    }
}

/* ---- appending, as leader */

static void append_own(struct raft *raft, struct raft_update *update, uint32_t size,
                       enum raft_entry_kind kind)
{
    log_terms_append(raft, raft->term, size, kind);
    update_append(raft, update, log_terms_last(raft), 1);
}

void replication_lead(struct raft *raft, struct raft_update *update)
{
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        progress_init(raft, &raft->progress[i]);
    raft->term_start = log_terms_last(raft) + 1;
    append_own(raft, update, 0, RAFT_ENTRY_NOOP);
    replication_heartbeat(raft, update);
}

static enum raft_result judge_leader(const struct raft *raft, uint64_t count)
{
    if (raft->role != RAFT_LEADER || membership_is_witness(raft))
        return RAFT_NOT_LEADER;
    if (raft->transfer_to != 0)
        return RAFT_TRANSFERRING;
    return log_terms_is_full(raft, count) ? RAFT_FULL : RAFT_OK;
}

enum raft_result replication_propose(struct raft *raft, struct raft_update *update,
                                     const uint32_t *sizes, uint32_t count)
{
    uint64_t reserved = raft->params.log_max / RESERVED_PART;
    enum raft_result result = judge_leader(raft, count + reserved);
    if (result != RAFT_OK)
        return result;
    if (log_terms_last(raft) + count - raft->commit > raft->params.log_max / UNCOMMITTED_PART)
        return RAFT_FULL;
    for (uint32_t i = 0; i < count; i++)
        append_own(raft, update, sizes[i], RAFT_ENTRY_DATA);
    send_to_all(raft, update);
    return RAFT_OK;
}

enum raft_result replication_change(struct raft *raft, struct raft_update *update,
                                    const struct raft_membership *m, uint32_t size)
{
    enum raft_result result = judge_leader(raft, 2);
    if (result == RAFT_OK)
        result = membership_judge(raft, m);
    if (result != RAFT_OK)
        return result;
    append_own(raft, update, size, RAFT_ENTRY_CONFIG);
    membership_adopt(raft, log_terms_last(raft), m);
    update->membership_changed = true;
    replication_heartbeat(raft, update);
    return RAFT_OK;
}

/* ---- following */

static void accept_entry(struct raft *raft, struct raft_update *update, uint64_t index,
                         const struct raft_entry *entry)
{
    log_terms_append(raft, entry->term, entry->size, entry->kind);
    update_append(raft, update, index, 1);
    if (entry->kind != RAFT_ENTRY_CONFIG)
        return;
    membership_adopt(raft, index, entry->membership);
    update->membership_changed = true;
}

/* Entries that conflict with the leader's go, with all that follow them (§3.5). */
static void drop_from(struct raft *raft, struct raft_update *update, uint64_t index)
{
    update_write(raft, update);
    update->truncate_from = index;
    log_terms_truncate(raft, index);
    update->membership_changed |= raft->config.index >= index;
    membership_truncate(raft, index);
}

/* The last index of the message that is in the log now. */
static uint64_t take_entries(struct raft *raft, struct raft_update *update,
                             const struct raft_message *m)
{
    for (uint32_t i = 0; i < m->count; i++) {
        uint64_t index = m->index + 1 + i;
        const struct raft_entry *entry = &m->entries[i];
        if (index < raft->first || log_terms_term(raft, index) == entry->term)
            continue;
        if (index <= log_terms_last(raft))
            drop_from(raft, update, index);
        if (log_terms_is_full(raft, 1))
            return index - 1;
        accept_entry(raft, update, index, entry);
    }
    return m->index + m->count;
}

/* Where may the logs agree? Before the conflicting term, and no further than this log goes. */
static void refuse(struct raft *raft, struct raft_message *answer, const struct raft_message *m)
{
    answer->refused = m->index;
    answer->has_lost = raft->lost_index != 0;
    if (m->index > log_terms_last(raft)) {
        answer->index = log_terms_last(raft);
        answer->index_term = log_terms_last_term(raft);
        return;
    }
    answer->index = log_terms_last_not_above(raft, m->index, m->index_term);
    answer->index_term = log_terms_term(raft, answer->index);
}

static bool agrees(const struct raft *raft, const struct raft_message *m)
{
    if (m->index + 1 < raft->first) /* in a snapshot: committed, the same everywhere */
        return true;
    return log_terms_has(raft, m->index) && log_terms_term(raft, m->index) == m->index_term;
}

void replication_on_append(struct raft *raft, struct raft_update *update,
                           const struct raft_message *m)
{
    struct raft_message *answer = update_message(raft, update, RAFT_APPEND_REPLY, m->from);
    if (answer == NULL)
        return;
    /* The answer has this server's term. What an earlier leader asked says nothing about it. */
    answer->sent_ms = m->term == raft->term ? m->sent_ms : INT64_MIN;
    answer->flight = m->flight;
    answer->after = raft->hard_write;
    if (m->term < raft->term || !agrees(raft, m)) {
        refuse(raft, answer, m);
        return;
    }
    /* What is acknowledged is exactly what was compared: the entries of the request and the one
     * before them, never what else this log may hold (§3.5). */
    uint64_t checked = take_entries(raft, update, m);
    if (m->count > 0)
        answer->after = raft->write;
    uint64_t known = checked < m->commit ? checked : m->commit;
    if (known > raft->commit)
        raft->commit = known;
    answer->granted = true;
    answer->index = m->count > 0 || checked < raft->persisted ? checked : raft->persisted;
    answer->wants_snapshot = membership_is_witness(raft) && raft->count > raft->params.log_max / 2;
    replication_commit(raft, update);
}

/* ---- answers */

/* A server that answered a request of this term was not yet in a newer one when that request was
 * sent or later; any newer leader needs the vote of one of a quorum, and loyalty keeps that vote
 * for the minimum election timeout. A transfer ends it at once. */
int64_t raft_fresh_since(const struct raft *raft, int64_t now_ms)
{
    if (raft->role != RAFT_LEADER || raft->transfer_to != 0)
        return INT64_MIN;
    return membership_quorum_answered(raft, now_ms);
}

/* An answer that was repeated after a loss says nothing about the distance. */
static void note_round_trip(struct raft *raft, int64_t trip_ms)
{
    if (trip_ms <= raft->round_trip_ms)
        raft->round_trip_ms = trip_ms;
    else if (trip_ms <= raft->params.election_ms / 2)
        raft->round_trip_ms++;
}

struct progress *replication_answered(struct raft *raft, const struct raft_message *m)
{
    uint32_t i = membership_find(&raft->config.membership, m->from);
    if (raft->role != RAFT_LEADER || i == NOT_A_MEMBER || m->term != raft->term)
        return NULL;
    struct progress *p = &raft->progress[i];
    int64_t since_ms = raft_fresh_since(raft, raft->now_ms);
    /* Unlike a follower's gap, this one includes a round trip, which is no sign of losses. */
    int64_t usual_ms = raft_is_distant(raft) ? raft->params.election_ms / 4 : 0;
    if (since_ms >= raft->elected_ms)
        election_note_gap(raft, raft->now_ms - since_ms - usual_ms);
    if (m->sent_ms > p->answered_ms && m->sent_ms <= raft->now_ms)
        p->answered_ms = m->sent_ms;
    int64_t confirmed_ms = raft_fresh_since(raft, raft->now_ms);
    if (confirmed_ms > since_ms && confirmed_ms >= raft->elected_ms)
        note_round_trip(raft, raft->now_ms - confirmed_ms);
    return p;
}

bool raft_is_distant(const struct raft *raft)
{
    enum { DISTANT_MS = 10 };
    return raft->round_trip_ms >= DISTANT_MS;
}

/* The follower's log ends its part of the story at (index, index_term): go back to the last own
 * entry that can agree with it. */
static uint64_t hint_of(const struct raft *raft, const struct raft_message *m)
{
    return m->index_term == 0 ? m->index : log_terms_last_not_above(raft, m->index, m->index_term);
}

/* It cannot say itself that its disk was set back or lost writes. */
static void report_reverted(struct raft_update *update, struct progress *p,
                            const struct raft_message *m, uint64_t hint)
{
    update->reverted = m->from;
    update->reverted_first = hint + 1;
    update->reverted_last = p->match;
    if (p->match > p->reverted)
        p->reverted = p->match;
}

void replication_on_reply(struct raft *raft, struct raft_update *update,
                          const struct raft_message *m)
{
    struct progress *p = replication_answered(raft, m);
    if (p == NULL)
        return;
    uint32_t i = (uint32_t)(p - raft->progress);
    if (!m->granted) {
        uint64_t hint = hint_of(raft, m);
        if (!progress_has_lost(p, m, hint)) {
            progress_refused(p, m->flight, m->refused, hint);
        } else {
            if (!m->has_lost)
                report_reverted(update, p, m, hint);
            progress_lost(p, m->refused, hint);
        }
    } else if (m->index <= log_terms_last(raft) && progress_matched(raft, p, m->flight, m->index)) {
        replication_commit(raft, update);
    }
    if (raft->role != RAFT_LEADER)
        return;
    if (m->wants_snapshot && p->flow == FLOW_REPLICATE && raft->snapshot.index > p->installed)
        chunks_begin(raft, update, i);
    replication_send(raft, update, i);
    transfer_continue(raft, update);
}
