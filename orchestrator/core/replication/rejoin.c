#include "orchestrator/core/replication/rejoin.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/command_limit.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/rules/decide.h"
#include "orchestrator/core/rules/restart_pace.h"
#include "orchestrator/core/rules/shutdown.h"
#include "orchestrator/core/verdicts/verdict.h"

/* A rejoin may discard data, so the new primary must have been promoted. After an abandoned detach
 * its commits hang, so it need not be reachable over SSH. */
static bool has_primary(const struct core *core, const struct service *s,
                        const struct replica *replica)
{
    return ledger_progress(s) >= GOAL_STARTED && s->active != NONE && !s->is_observed &&
           core_member(core, s->active)->verdict != STATE_CRITICAL &&
           (node_takes_commands(core_node_of(core, s->active)) ||
            (replica->link >= LINK_UNKNOWN &&
             core_member(core, s->active)->verdict <= STATE_WARNING));
}

/* The first try belongs to the move, also if that was a drain or was requested during a pause:
 * synchronous replication needs its standbys. A rejoin starts and stops the server, so it must not
 * run next to the command of a roll, which waits for it afterwards, or during a shutdown. */
static bool is_allowed(const struct core *core, const struct replication *r, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct node *node = core_node(core, m->node);
    struct decision d = {.wake_ms = NEVER_MS};
    const struct replica *replica = replication_replica(core, r, member);
    bool is_of_move =
        replica->rejoin_ms != 0 && replica->rejoin_tries == 0 &&
        (replica->link >= LINK_UNKNOWN || core->at_ms < r->promoted_ms + REJOIN_OF_MOVE_MS);
    if (r->lost.is_known || data_hold_spares(core, member)) /* It may have the only copy. */
        return false;
    if (!node_takes_commands(node) || core_member_more(core, m)->unconfirmed_stop_ms != 0 ||
        decide_is_held(core, m->node, m->service, NULL, &d))
        return false;
    if (node->roll == NODE_ROLL_COMMAND || shutdown_has_begun(node))
        return false;
    /* Its server still runs despite the maintenance, and commits wait for a standby. */
    bool is_needed = core->rules >= RULES_PLANNER && m->verdict <= STATE_WARNING &&
                     replica->rejoin_tries > 0 && replication_takes_no_writes(core, m->service);
    bool is_left_alone = node->in_maintenance && node->roll != NODE_ROLL_WAITS && !is_needed;
    return is_of_move || (!is_left_alone && decide_is_allowed(core, m->service, NULL, &d));
}

/* Returns when a standby that asks for a rejoin gets one, or 0. It may reconnect by itself
 * meanwhile. One with writes of its own is left to a person, and standbys take turns, because
 * commits may wait for one of them. */
static int64_t find_repair_ms(const struct core *core, const struct replication *r, int32_t member)
{
    const struct service *s = core_service(core, r->service);
    const struct replica *replica = replication_replica(core, r, member);
    if (replica->troubled_ms == 0 || !server_needs_command(replica->server) ||
        replication_lag(core, member) == POSITION_UNKNOWN ||
        position_has_diverged(&replica->position, &r->seen) ||
        replication_drop_errant(core, r, member, NULL) || ledger_is_moving(s))
        return 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_running(core_member(core, i)) == COMMAND_REJOIN)
            return 0;
    bool is_down = core_member(core, member)->verdict == STATE_CRITICAL;
    int64_t due_ms = replica->troubled_ms + (is_down ? 0 : r->patience_ms);
    bool is_relapse =
        replica->repaired_ms != 0 && due_ms < replica->repaired_ms + REJOIN_RELAPSE_MS;
    return is_relapse ? replica->repaired_ms + REJOIN_RELAPSE_MS : due_ms;
}

bool rejoin_begin(struct core *core, int32_t member, int64_t *wake_ms, struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct service *s = core_service(core, m->service);
    const struct replication *r = replication_of(core, m->service);
    struct decision d = {.wake_ms = NEVER_MS};
    char name[ID_SIZE];
    if (r == NULL || r->rejoin_timeout_ms == 0 || member == s->active)
        return false;
    struct replica *replica = replication_replica(core, r, member);
    int64_t repair_ms = replica->rejoin_ms == 0 ? find_repair_ms(core, r, member) : 0;
    if ((replica->rejoin_ms == 0 && repair_ms == 0) || !has_primary(core, s, replica) ||
        !is_allowed(core, r, member))
        return false;
    if (repair_ms > core->at_ms) {
        *wake_ms = repair_ms < *wake_ms ? repair_ms : *wake_ms;
        return false;
    }
    if (repair_ms != 0)
        replica->rejoin_ms = replica->repaired_ms = core->at_ms;
    /* The next reading shows whether the new primary has applied what it had received. */
    int64_t read_ms = s->since_ms + r->interval_ms + r->position_timeout_ms;
    if (replication_is_unproven(core, r) && core->at_ms < read_ms) {
        *wake_ms = read_ms < *wake_ms ? read_ms : *wake_ms;
        return false;
    }
    /* The pause after a failed try ends when this server or the primary has come back. */
    bool is_back =
        m->since_ms == core->at_ms || core_member(core, s->active)->since_ms == core->at_ms;
    if (core->rules >= RULES_PLANNER && is_back && m->verdict <= STATE_WARNING &&
        replica->rejoin_ms > core->at_ms + REJOIN_AGAIN_MS)
        replica->rejoin_ms = core->at_ms;
    if (replica->rejoin_ms <= core->at_ms && !command_limit_has_room(core, m->node, NULL, &d))
        replica->rejoin_ms = core->at_ms + REJOIN_AGAIN_MS;
    if (replica->rejoin_ms > core->at_ms) {
        *wake_ms = replica->rejoin_ms < *wake_ms ? replica->rejoin_ms : *wake_ms;
        return false;
    }
    replica->rejoin_ms = 0; /* a promotion in the meantime sets it again */
    replica->link = LINK_ATTACHED;
    ledger_open(core, m, COMMAND_REJOIN, r->rejoin_timeout_ms);
    if (core->rules >= RULES_PATIENCE)
        replica->rejoin_end_ms = m->wake_ms;
    replica->is_excluded = false;
    journal_add(effects, SEVERITY_INFO, EVENT_ORDER, journal_member(core, member, name),
                "rejoin it as a standby of %s%s%s", core_node_of(core, s->active)->name,
                repair_ms != 0 ? ", because " : "", repair_ms != 0 ? replica->problem : "");
    return true;
}

bool rejoin_is_superseded(const struct core *core, int32_t member)
{
    const struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    return ledger_running(m) == COMMAND_REJOIN && r != NULL &&
           (replication_replica(core, r, member)->rejoin_ms != 0 || r->lost.is_known ||
            core_member_more(core, m)->order < core->parting.term_index);
}

/* failure: NULL if it succeeded. */
static void end_rejoin(struct core *core, int32_t member, const char *failure,
                       struct effects *effects)
{
    struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    char name[ID_SIZE];
    ledger_close(m);
    journal_add(effects, failure == NULL ? SEVERITY_INFO : SEVERITY_ERROR, EVENT_OUTCOME,
                journal_member(core, member, name), "rejoin: %s%s",
                failure == NULL ? "done" : "failed: ", failure == NULL ? "" : failure);
    if (failure == NULL && r != NULL && core->rules >= RULES_HEALTH) {
        replication_replica(core, r, member)->rejoined_ms = core->at_ms;
        replication_replica(core, r, member)->is_stalled = false;
        replication_replica(core, r, member)->troubled_ms = 0;
        replication_replica(core, r, member)->rejoin_tries = 0;
    }
    if (failure == NULL) {
        verdict_ask(core, m->checks, effects);
    } else if (r != NULL && replication_replica(core, r, member)->rejoin_ms == 0) {
        struct replica *replica = replication_replica(core, r, member);
        int64_t pause_ms = (int64_t)REJOIN_AGAIN_MS << replica->rejoin_tries;
        if (core->rules >= RULES_PLANNER && pause_ms > OUTAGE_PAUSE_MS &&
            replication_takes_no_writes(core, m->service))
            pause_ms = OUTAGE_PAUSE_MS;
        replica->rejoin_ms = core->at_ms + pause_ms;
        replica->rejoin_tries += replica->rejoin_tries < REJOIN_DOUBLINGS_MAX;
    }
}

bool rejoin_advance(struct core *core, int32_t member, struct effects *effects)
{
    const struct member *m = core_member(core, member);
    const struct replication *r = replication_of(core, m->service);
    if (r == NULL || r->primary == 0)
        end_rejoin(core, member, "the policy has changed", effects);
    else if (!node_takes_commands(core_node(core, m->node)))
        end_rejoin(core, member, "its node is unreachable", effects);
    else if (core->at_ms >= m->wake_ms)
        end_rejoin(core, member, "no answer in time", effects);
    return !ledger_is_busy(m);
}

void rejoin_outcome(struct core *core, int32_t member, const struct fact *f,
                    struct effects *effects)
{
    char name[ID_SIZE];
    const char *why = f->outcome.text[0] != '\0' ? f->outcome.text : result_name(f->outcome.result);
    const struct replication *r = replication_of(core, core_member(core, member)->service);
    bool has_ended = f->outcome.result == RESULT_DONE || f->outcome.result == RESULT_FAILED;
    if (core->rules >= RULES_PATIENCE && r != NULL && has_ended)
        replication_replica(core, r, member)->rejoin_end_ms = core->at_ms;
    end_rejoin(core, member, f->outcome.result == RESULT_DONE ? NULL : why, effects);
    if (core->rules >= RULES_ISOLATION && f->outcome.result == RESULT_DONE &&
        f->outcome.text[0] != '\0')
        journal_add(effects, SEVERITY_WARNING, EVENT_OUTCOME, journal_member(core, member, name),
                    "the rejoin %s", f->outcome.text);
}
