/* The leader commits an entry only after this server has stored it, so a message that tells of the
 * commit was sent after that. Later messages are dated from there by the leader's clock. */
#include "orchestrator/raft/dating.h"

#include "orchestrator/raft/log_terms.h"
#include "orchestrator/raft/membership.h"

enum { DRIFT_PART = 100 }; /* Clock rates differ by at most 1 %. */

static bool is_needed_for_commits(const struct raft *raft)
{
    uint32_t i = membership_find(&raft->config.membership, raft->params.id);
    return i != NOT_A_MEMBER && raft->config.membership.members[i].kind == RAFT_VOTER &&
           raft->lost_index == 0;
}

/* After a longer gap the other server may have given this one up, even if it sent more before. */
static bool has_lapsed(const struct raft *raft)
{
    return raft->dating.is_proven &&
           raft->now_ms - raft->dating.sent_ms > 3 * (int64_t)raft->params.election_ms / 2;
}

static void date(struct raft *raft, int64_t leader_ms)
{
    struct dating *d = &raft->dating;
    int64_t passed_ms;
    if (__builtin_sub_overflow(leader_ms, d->leader_ms, &passed_ms) || passed_ms < 0 ||
        passed_ms > INT64_MAX / 4)
        return;
    d->sent_ms = d->own_ms + passed_ms + passed_ms / DRIFT_PART;
    if (d->sent_ms < raft->now_ms)
        return;
    d->sent_ms = d->own_ms = raft->now_ms; /* No message so far was faster. */
    d->leader_ms = leader_ms;
}

void dating_on_append(struct raft *raft, const struct raft_message *m)
{
    struct dating *d = &raft->dating;
    if (d->term != raft->term || !is_needed_for_commits(raft) || has_lapsed(raft))
        *d = (struct dating){
            .term = raft->term, .index = log_terms_last(raft) + 1, .own_ms = raft->now_ms};
    if (d->is_proven) {
        date(raft, m->sent_ms);
    } else if (raft->persisted < d->index) {
        d->own_ms = raft->now_ms;
    } else if (m->commit >= d->index) {
        d->is_proven = true;
        d->sent_ms = d->own_ms;
        d->leader_ms = m->sent_ms;
    }
}
