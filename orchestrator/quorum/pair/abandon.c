/* Of two histories the lighter one is abandoned. Its controller keeps a copy of the log and a
 * report of what it drops, restarts, and receives the log of the winner. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/lineage.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/consensus/store/store.h"
#include "orchestrator/machine/log_forks.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/saved_controllers.h"
#include "orchestrator/quorum/pair/dropped_file.h"
#include "orchestrator/quorum/quorum.h"

#include <stdlib.h>
#include <string.h>

enum { WINNER_SILENCE_MS = 4000 }; /* A winner without a leader may yield for 3 s. */

/* ---------------------------------------------------------------- the weight */

/* The result is empty unless the core knows that this controller decides without its partner. */
static struct parting find_own_parting(const struct quorum *q)
{
    const struct core *core = quorum_newest(q)->core;
    bool has_parted =
        core != NULL && core->parting.partner != 0 && core->parting.partner != q->seat;
    return has_parted ? core->parting : (struct parting){.stake = STAKE_NONE};
}

/* Returns the first entry that the partner may lack, or 0. A takeover commits the entries that were
 * waiting before the core learns of it. */
static uint64_t find_alone_index(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    if (find_own_parting(q).partner != 0)
        return find_own_parting(q).index;
    bool is_sole_voter = m->alone_wall_ms != 0 && cluster_is_alone(q);
    return is_sole_voter && lineage_newest(m) != NULL ? lineage_newest(m)->first_index : 0;
}

/* After an accepted loss, this log may serve a primary that the other one has replaced. For that
 * one it is like a promotion. */
static uint32_t find_stake(const struct quorum *q)
{
    const struct parting parting = find_own_parting(q);
    return parting.is_accepted ? STAKE_PROMOTED : parting.stake;
}

static bool has_changes(const struct quorum *q, uint64_t alone_index)
{
    return alone_index != 0 && quorum_newest(q)->changed_index >= alone_index;
}

/* With equal stakes, the weight prefers the controller that is most likely to serve now. */
uint32_t takeover_weight(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    const Ephor__ClusterMember *self = roster_find(m, q->controller);
    if (self == NULL || self->kind != EPHOR__MEMBER_KIND__VOTER)
        return WEIGHT_LEARNER;
    uint32_t weight = lineage_is_stale(m)     ? WEIGHT_STAND_IN
                      : m->alone_wall_ms != 0 ? WEIGHT_SOLE_VOTER
                                              : WEIGHT_VOTER;
    return weight + find_stake(q) * (uint32_t)WEIGHT_STAKE +
           (has_changes(q, find_alone_index(q)) ? WEIGHT_CHANGES : 0);
}

static void count_entry(void *data, uint64_t index, uint64_t term, const void *bytes, size_t size)
{
    (void)index, (void)term, (void)bytes, (void)size;
    (*(uint64_t *)data)++;
}

/* After a restart the stakes are known only once the whole log has been applied. A history that
 * several controllers are continuing cannot be abandoned by one of them. */
static uint32_t find_claimed_weight(const struct quorum *q, const struct engine_status *status)
{
    uint64_t unapplied = 0;
    uint32_t weight = takeover_weight(q);
    bool has_leader = status->leader != 0 && now_mono_ms() - status->contact_ms < RIVAL_SILENCE_MS;
    if (has_leader && status->members_index <= status->commit_index &&
        roster_voters(engine_members(q->engine)) > 1)
        return WEIGHT_SHARED;
    if (weight == WEIGHT_LEARNER)
        return has_leader ? 0 : weight;
    if (q->is_leading)
        return q->machine.term == q->term ? weight : 0;
    bool is_read = roster_voters(engine_members(q->engine)) > 1 &&
                   engine_read_ahead(q->engine, quorum_newest(q)->index, count_entry, &unapplied);
    return is_read && unapplied == 0 ? weight : 0;
}

/* ---------------------------------------------------------------- the report */

static bool is_decision(const struct journal_row *row)
{
    static const enum event events[] = {EVENT_POLICY, EVENT_OPERATOR, EVENT_FENCE, EVENT_ORDER};
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++)
        if (strcmp(row->event, event_name(events[i])) == 0)
            return true;
    return false;
}

void abandon_note_row(void *quorum, const struct journal_row *row)
{
    const struct pair *pair = &((struct quorum *)quorum)->pair;
    Ephor__DroppedHistory *report = pair->abandoned;
    char line[LINE_SIZE];
    if (report == NULL || row->index < pair->fork_index || !is_decision(row))
        return;
    if (report->n_decisions == DROPPED_DECISIONS_MAX) {
        free(report->decisions[0]);
        memmove(report->decisions, report->decisions + 1, --report->n_decisions * sizeof(char *));
        report->omitted++;
    }
    text_format_words(line, sizeof(line), "%s %s: %s", row->event, row->object, row->text);
    char *copy = strdup(line);
    PRE(copy != NULL);
    report->decisions[report->n_decisions++] = copy;
}

/* Returns how many are left, which fit into one entry of the log. */
static size_t limit_alerts(const Ephor__Snapshot *alerts)
{
    enum { ALERTS_MAX = 1000 };
    size_t count = 0;
    for (size_t i = 0; i < alerts->n_told; i++) {
        if (alerts->told[i]->n_problems > ALERTS_MAX - count)
            alerts->told[i]->n_problems = ALERTS_MAX - count;
        count += alerts->told[i]->n_problems;
    }
    return count;
}

static Ephor__DroppedHistory *make_report(struct quorum *q)
{
    Ephor__DroppedHistory report = EPHOR__DROPPED_HISTORY__INIT;
    report.id = q->proposals.run;
    report.controller = q->controller_name;
    Ephor__Snapshot alerts = EPHOR__SNAPSHOT__INIT;
    if (notifications_to_snapshot(&q->machine.notifications, &alerts) &&
        limit_alerts(&alerts) > 0) {
        report.told = alerts.told;
        report.n_told = alerts.n_told;
    }
    Ephor__DroppedHistory *copy = message_copy(&report);
    notifications_free_snapshot(&alerts);
    copy->decisions = calloc(DROPPED_DECISIONS_MAX, sizeof(char *));
    PRE(copy->decisions != NULL);
    return copy;
}

/* The engine commits what is waiting when it closes, so the stakes are read only afterwards. Under
 * earlier rules they are not known, and the log is copied in any case. */
static int keep_report(struct quorum *q, char copy[PATH_MAX], struct errbuf *e)
{
    const struct core *core = quorum_newest(q)->core;
    Ephor__DroppedHistory *report = q->pair.abandoned;
    report->stake = find_stake(q);
    report->was_serving = find_own_parting(q).is_serving;
    report->has_changes = has_changes(q, q->pair.alone_index);
    bool has_value = report->stake != STAKE_NONE || report->has_changes;
    if (has_value || core == NULL || core->rules < RULES_ALONE)
        dropped_file_name_copy(q->pair.state_dir, copy);
    if (q->pair.alone_index == 0 || (!has_value && report->n_told == 0))
        return ERR_OK;
    message_set_text(&report->file, copy);
    log_forks_add(&q->pair.unreported, report);
    return dropped_file_prepare(q->pair.state_dir, q->pair.unreported, e);
}

/* ---------------------------------------------------------------- losing */

/* The previous run may have met another history a moment ago. */
void abandon_open(struct quorum *q)
{
    if (lineage_newest(engine_members(q->engine)) != NULL)
        beacon_note_doubt(&q->pair.beacons.view, now_mono_ms());
    q->pair.undo_since_ms = store_has_undo(q->pair.state_dir) ? now_mono_ms() : 0;
}

/* Without any log this controller could not stand in for a winner that fails just now. It has not
 * helped to commit anything since, and its report keeps the services with data held. */
static void await_winner(struct quorum *q, const struct engine_status *status)
{
    struct pair *pair = &q->pair;
    int64_t since_ms =
        status->heard_ms > pair->undo_since_ms ? status->heard_ms : pair->undo_since_ms;
    if (status->lost_index == 0 && q->leader != 0 && q->machine.term == status->term) {
        store_drop_undo(pair->state_dir);
        pair->undo_since_ms = 0;
    } else if (status->lost_index == 1 && now_mono_ms() - since_ms >= WINNER_SILENCE_MS) {
        log_warning("pair",
                    "the other controller has not sent its log: this one returns to its own");
        pair->is_undoing = true;
        process_restart(q->process);
    }
}

/* The leases of the abandoned history go on while the winner's log arrives. The loser, or a keeper
 * that has won, may lead right after that, and then has to probe like a sole voter. */
void abandon_work(struct quorum *q)
{
    struct engine_status status;
    engine_status(q->engine, &status);
    engine_set_weight(q->engine, find_claimed_weight(q, &status));
    if (status.lost_index == 1 || status.rival_weight != 0)
        beacon_note_doubt(&q->pair.beacons.view, now_mono_ms());
    if (q->pair.undo_since_ms != 0)
        await_winner(q, &status);
    if (status.rival_term == 0 || q->pair.rival_term != 0)
        return;
    log_warning("pair", "both controllers went on alone, and the other one wins: this one abandons "
                        "its decisions, which stay in its journal");
    q->pair.rival_term = status.rival_term;
    q->pair.alone_index = find_alone_index(q);
    q->pair.fork_index = q->pair.alone_index != 0 ? q->pair.alone_index : status.members_index;
    q->pair.keeps_undo = engine_members(q->engine)->uses_beacons;
    q->pair.abandoned = make_report(q);
    engine_journal_read(q->engine, STORE_JOURNAL_MAX, abandon_note_row, q);
    saved_controllers_save(q->pair.state_dir, engine_members(q->engine));
    process_restart(q->process);
}

/* If this fails, the next run meets the winner again. */
static int abandon(struct quorum *q, struct errbuf *e)
{
    const struct pair *pair = &q->pair;
    char copy[PATH_MAX] = "";
    store_drop_undo(pair->state_dir);
    int err = keep_report(q, copy, e);
    if (err == ERR_OK && pair->keeps_undo)
        err = store_keep_undo(pair->state_dir, e);
    return err != ERR_OK ? err
                         : store_abandon(pair->state_dir, q->controller, pair->fork_index,
                                         pair->rival_term, copy, e);
}

void abandon_close(struct quorum *q)
{
    struct pair *pair = &q->pair;
    struct errbuf e = {.text = ""};
    if (pair->rival_term != 0 && abandon(q, &e) != ERR_OK)
        log_error("pair", "the log cannot be abandoned: %s", e.text);
    if (pair->is_undoing && store_undo(pair->state_dir, q->controller, &e) != ERR_OK)
        log_error("pair", "the abandoned log cannot be put back: %s", e.text);
    ephor__dropped_history__free_unpacked(pair->abandoned, NULL);
    ephor__dropped_histories__free_unpacked(pair->unreported, NULL);
}
