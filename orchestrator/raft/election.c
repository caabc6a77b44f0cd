#include "orchestrator/raft/election.h"

#include "orchestrator/raft/election_timer.h"
#include "orchestrator/raft/log_terms.h"
#include "orchestrator/raft/membership.h"
#include "orchestrator/raft/progress.h"
#include "orchestrator/raft/replication.h"
#include "orchestrator/raft/update.h"

/* The election restriction (§3.6.1): a vote only for a log that is at least as complete; also as
 * what this one has lost. */
static bool is_complete(const struct raft *raft, const struct raft_message *m)
{
    return log_terms_reaches(m->index, m->index_term, log_terms_last(raft),
                             log_terms_last_term(raft)) &&
           log_terms_reaches(m->index, m->index_term, raft->lost_index, raft->lost_term);
}

static bool may_campaign(const struct raft *raft)
{
    return membership_has_vote(raft) && !log_terms_is_full(raft, 1) && raft->lost_index == 0;
}

/* ---- candidates */

/* Asks only that voter, or all of them if `only` is 0. */
static void ask(struct raft *raft, struct raft_update *update, enum raft_message_type type,
                uint32_t only)
{
    const struct raft_membership *members = &raft->config.membership;
    for (uint32_t i = 0; i < members->count; i++) {
        if (!membership_votes(members, i) || members->members[i].id == raft->params.id ||
            (only != 0 && members->members[i].id != only))
            continue;
        struct raft_message *m = update_message(raft, update, type, members->members[i].id);
        if (m == NULL)
            return;
        m->term = type == RAFT_PREVOTE ? raft->term + 1 : raft->term;
        m->index = log_terms_last(raft);
        m->index_term = log_terms_last_term(raft);
        m->is_transfer = raft->is_transfer;
        m->after = type == RAFT_PREVOTE ? 0 : raft->hard_write;
    }
}

static void lead(struct raft *raft, struct raft_update *update)
{
    raft->role = RAFT_LEADER;
    raft->leader = raft->params.id;
    raft->is_transfer = false;
    raft->transfer_to = 0;
    raft->transfer_is_sent = false;
    raft->elected_ms = raft->now_ms;
    replication_lead(raft, update);
}

/* A real candidacy: a new term, and the own vote for it, durable before anybody is asked. */
static void campaign(struct raft *raft, struct raft_update *update, bool is_transfer)
{
    raft->role = RAFT_CANDIDATE;
    raft->term++;
    raft->voted_for = raft->params.id;
    raft->leader = 0;
    raft->votes = 0;
    raft->is_transfer = is_transfer;
    update_hard(raft, update);
    election_arm(raft);
    ask(raft, update, RAFT_VOTE, 0);
}

static bool has_quorum(const struct raft *raft)
{
    const struct raft_membership *members = &raft->config.membership;
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++)
        count += membership_votes(members, i) && (raft->votes >> i & 1) != 0;
    return count >= membership_quorum(members);
}

static void count_votes(struct raft *raft, struct raft_update *update)
{
    if (!has_quorum(raft))
        return;
    if (raft->role == RAFT_PRECANDIDATE)
        campaign(raft, update, false);
    else if (raft->role == RAFT_CANDIDATE)
        lead(raft, update);
}

static void count_vote_of(struct raft *raft, struct raft_update *update, uint32_t id)
{
    uint32_t i = membership_find(&raft->config.membership, id);
    if (i == NOT_A_MEMBER)
        return;
    raft->votes |= UINT64_C(1) << i;
    count_votes(raft, update);
}

/* The only voter needs no other vote than its own. If its disk takes longer for that than a timeout
 * lasts, one new term after the other would keep it from ever leading. */
static bool awaits_only_its_disk(const struct raft *raft)
{
    return raft->role == RAFT_CANDIDATE && raft->durable < raft->hard_write &&
           membership_quorum(&raft->config.membership) == 1;
}

/* Ask first whether an election could be won, changing nothing (§9.6): a server that was cut off
 * comes back without a higher term that would unseat a leader who works. */
void election_tick(struct raft *raft, struct raft_update *update)
{
    if (raft->yields || !membership_has_vote(raft))
        raft->leader = 0; /* It gives its leader up all the same. */
    if (!may_campaign(raft) || raft->yields || awaits_only_its_disk(raft)) {
        election_arm(raft);
        return;
    }
    raft->role = RAFT_PRECANDIDATE;
    raft->leader = 0;
    raft->votes = 0;
    raft->is_transfer = false;
    election_arm(raft);
    ask(raft, update, RAFT_PREVOTE, 0);
    count_vote_of(raft, update, raft->params.id);
}

/* The candidate that has just received this server's vote gets the time to use it. */
static bool has_heard_lately(const struct raft *raft)
{
    int64_t heard_ms = raft->received_ms > raft->voted_ms ? raft->received_ms : raft->voted_ms;
    return raft->now_ms < heard_ms + election_patience_ms(raft);
}

/* Answers come over links of their own, which may be a moment later, so it soon asks once more. */
void election_retry(struct raft *raft, struct raft_update *update)
{
    if (raft->leader != 0 || raft->role == RAFT_CANDIDATE || membership_is_witness(raft) ||
        has_heard_lately(raft))
        return;
    election_tick(raft, update);
    if (raft->role == RAFT_PRECANDIDATE)
        raft->deadline_ms = raft->now_ms + raft->params.heartbeat_ms;
}

void election_on_timeout_now(struct raft *raft, struct raft_update *update,
                             const struct raft_message *m)
{
    if (m->term != raft->term || raft->role != RAFT_FOLLOWER || !may_campaign(raft))
        return;
    campaign(raft, update, true);
}

/* It has heard of the term of a takeover, but lacks its entry. A term of its own would now outrank
 * the voter that went alone. A long series of its own campaigns is told apart by the vote. */
static bool has_missed_takeover(const struct raft *raft)
{
    return raft->voted_for != raft->params.id &&
           raft->term > log_terms_last_term(raft) + RAFT_ALONE_TERMS;
}

/* Of leaders, only a sole voter stands, since it wins at once. */
void election_stand(struct raft *raft, struct raft_update *update, uint64_t above)
{
    bool is_waiting =
        raft->role == RAFT_FOLLOWER && raft->voted_for != raft->params.id && has_heard_lately(raft);
    bool outbids = above >= raft->term && membership_quorum(&raft->config.membership) == 1;
    if ((raft->role == RAFT_LEADER && !outbids) || is_waiting || !may_campaign(raft) ||
        has_missed_takeover(raft))
        return;
    if (above > raft->term)
        raft->term = above;
    campaign(raft, update, false);
}

/* Each of two voters has every committed entry, so none is lost. The other voter accepts this log
 * as that of any later leader, unless it has committed entries alone; the driver has to detect
 * that. */
enum raft_result election_go_alone(struct raft *raft, struct raft_update *update,
                                   const struct raft_membership *m, uint32_t size,
                                   bool may_be_stale)
{
    bool is_only_voter =
        membership_quorum(m) == 1 && membership_votes(m, membership_find(m, raft->params.id));
    uint32_t voters = membership_voters(&raft->config.membership);
    bool is_one_of_two = voters == (membership_has_vote(raft) ? 2 : 1);
    bool is_up_to_date = membership_has_vote(raft) && !has_missed_takeover(raft);
    if (raft->role == RAFT_LEADER || raft->lost_index != 0 || log_terms_is_full(raft, 2) ||
        !is_only_voter || !is_one_of_two || !(is_up_to_date || may_be_stale))
        return RAFT_CHANGE_INVALID;
    raft->term += RAFT_ALONE_TERMS;
    log_terms_append(raft, raft->term + 1, size, RAFT_ENTRY_CONFIG);
    update_append(raft, update, log_terms_last(raft), 1);
    membership_adopt(raft, log_terms_last(raft), m);
    update->membership_changed = true;
    raft->yields = false;
    campaign(raft, update, false);
    return RAFT_OK;
}

void election_on_persisted(struct raft *raft, struct raft_update *update)
{
    if (raft->role == RAFT_CANDIDATE && raft->durable >= raft->hard_write)
        count_vote_of(raft, update, raft->params.id);
}

/* ---- votes */

static struct raft_message *reply(struct raft *raft, struct raft_update *update,
                                  enum raft_message_type type, const struct raft_message *m)
{
    struct raft_message *answer = update_message(raft, update, type, m->from);
    if (answer != NULL)
        answer->after = raft->hard_write;
    return answer;
}

/* Loyalty protects the leader, so it does not hold against its own next candidacy. After an outage,
 * its old heartbeats may arrive just before that. */
bool election_ignores(const struct raft *raft, const struct raft_message *m)
{
    return election_is_loyal(raft) && (m->from != raft->leader || m->term <= raft->term);
}

void election_on_prevote(struct raft *raft, struct raft_update *update,
                         const struct raft_message *m)
{
    if (election_ignores(raft, m))
        return;
    bool granted = m->term > raft->term && is_complete(raft, m);
    struct raft_message *answer = reply(raft, update, RAFT_PREVOTE_REPLY, m);
    if (answer == NULL)
        return;
    answer->granted = granted;
    answer->term = granted ? m->term : raft->term; /* a refusal tells the term to catch up with */
    if (raft->role != RAFT_PRECANDIDATE)
        return;
    /* When the network returns, all ask at once. The lower id goes on, or the votes would split. */
    if (granted && m->from < raft->params.id)
        election_follow(raft, update, raft->term, 0);
    else if (!is_complete(raft, m)) /* That server cannot win, but it is reachable now. */
        ask(raft, update, RAFT_PREVOTE, m->from);
}

/* m->term is this server's term by now. */
void election_on_vote(struct raft *raft, struct raft_update *update, const struct raft_message *m)
{
    bool is_free = raft->voted_for == 0 || raft->voted_for == m->from;
    bool granted = m->term == raft->term && raft->leader == 0 && is_free && is_complete(raft, m);
    if (granted && raft->voted_for == 0) {
        raft->voted_for = m->from;
        update_hard(raft, update);
    }
    if (granted) {
        election_follow(raft, update, raft->term, 0);
        election_arm(raft);
        raft->voted_ms = raft->now_ms;
    }
    struct raft_message *answer = reply(raft, update, RAFT_VOTE_REPLY, m);
    if (answer != NULL)
        answer->granted = granted;
}

/* m->term: of a vote, this server's term; of a question before it, one more. */
void election_on_reply(struct raft *raft, struct raft_update *update, const struct raft_message *m)
{
    bool is_asked = m->type == RAFT_PREVOTE_REPLY
                        ? raft->role == RAFT_PRECANDIDATE && m->term == raft->term + 1
                        : raft->role == RAFT_CANDIDATE && m->term == raft->term;
    if (is_asked && m->granted)
        count_vote_of(raft, update, m->from);
}
