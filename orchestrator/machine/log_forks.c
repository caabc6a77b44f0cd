#include "orchestrator/machine/log_forks.h"

#include "orchestrator/core/journal.h"
#include "orchestrator/proto/message_copy.h"

bool log_forks_contain(const Ephor__DroppedHistories *list, uint64_t id)
{
    for (size_t i = 0; list != NULL && i < list->n_list; i++)
        if (list->list[i]->id == id)
            return true;
    return false;
}

static size_t find_dispensable(const Ephor__DroppedHistories *list)
{
    for (size_t i = 0; i < list->n_list; i++)
        if (list->list[i]->is_cleared)
            return i;
    return 0;
}

void log_forks_add(Ephor__DroppedHistories **list, const Ephor__DroppedHistory *dropped)
{
    Ephor__DroppedHistories *old = *list, longer = EPHOR__DROPPED_HISTORIES__INIT;
    Ephor__DroppedHistory *pointers[DROPPED_MAX];
    size_t count = old == NULL ? 0 : old->n_list;
    size_t omitted = count < DROPPED_MAX ? SIZE_MAX : find_dispensable(old);
    for (size_t i = 0; i < count && longer.n_list < DROPPED_MAX - 1; i++)
        if (i != omitted)
            pointers[longer.n_list++] = old->list[i];
    pointers[longer.n_list++] = (Ephor__DroppedHistory *)(uintptr_t)dropped;
    longer.list = pointers;
    *list = message_copy(&longer);
    ephor__dropped_histories__free_unpacked(old, NULL);
}

static void step(struct machine *machine, const Ephor__Fact *fact, struct history_change change,
                 struct effects *effects)
{
    const struct fact f = {.kind = FACT_HISTORY,
                           .index = machine->index,
                           .term = machine->term,
                           .at_ms = fact->at_ms,
                           .wall_ms = fact->wall_ms,
                           .history = change};
    core_step(machine->core, &f, effects);
}

static void adopt_alerts(struct machine *machine, const Ephor__DroppedHistory *dropped)
{
    const Ephor__Snapshot snapshot = {.told = dropped->told, .n_told = dropped->n_told};
    struct notifications other;
    notifications_restore(&other, machine->core, &snapshot);
    for (uint32_t i = 0; i < other.receiver_count; i++)
        notifications_merge(&machine->notifications, &other.receivers[i]);
    notifications_close(&other);
    if (dropped->n_told > 0)
        notifications_adopt(&machine->notifications, machine->policy);
}

/* Two histories that have served the same primary lose no write. Such a report is kept as cleared,
 * so that its author sees that it has arrived. */
static void record_dropped(struct machine *machine, const Ephor__Fact *fact,
                           struct effects *effects)
{
    Ephor__DroppedHistory dropped = *fact->history_change->dropped;
    if (log_forks_contain(machine->dropped, dropped.id))
        return;
    if (dropped.stake > STAKE_PROMOTED)
        dropped.stake = STAKE_PROMOTED;
    if (dropped.n_decisions > DROPPED_DECISIONS_MAX)
        dropped.n_decisions = DROPPED_DECISIONS_MAX;
    bool is_replaced = machine->core->parting.stake == STAKE_PROMOTED;
    dropped.wall_ms = fact->wall_ms;
    dropped.is_cleared =
        !dropped.has_changes && dropped.stake < (is_replaced ? STAKE_SERVED : STAKE_FENCED);
    adopt_alerts(machine, &dropped);
    dropped.n_told = 0;
    log_forks_add(&machine->dropped, &dropped);
    step(machine, fact,
         (struct history_change){
             .kind = HISTORY_DROPPED, .stake = dropped.stake, .was_serving = dropped.was_serving},
         effects);
    if (dropped.is_cleared)
        return;
    journal_add(effects, SEVERITY_ERROR, EVENT_CONTROLLER, dropped.controller,
                "has dropped what it had decided alone, and keeps that in %s", dropped.file);
    for (size_t i = 0; i < dropped.n_decisions; i++)
        journal_add(effects, SEVERITY_WARNING, EVENT_CONTROLLER, dropped.controller, "dropped: %s",
                    dropped.decisions[i]);
}

static void clear_dropped(struct machine *machine, const char *author, struct effects *effects)
{
    bool has_cleared = false;
    for (size_t i = 0; machine->dropped != NULL && i < machine->dropped->n_list; i++) {
        has_cleared |= !machine->dropped->list[i]->is_cleared;
        machine->dropped->list[i]->is_cleared = true;
    }
    if (has_cleared)
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, author,
                    "cleared the list of dropped decisions");
    journal_reply(effects, true, "%s",
                  has_cleared ? "the list is cleared; the copies of the logs stay"
                              : "no dropped decisions are listed");
}

static struct history_change read_parting(const Ephor__Parting *m)
{
    return (struct history_change){.kind = HISTORY_PARTING,
                                   .generation = m->generation,
                                   .index = m->index,
                                   .run = m->run,
                                   .controller = m->controller,
                                   .partner = m->partner,
                                   .is_stale = m->origin == EPHOR__ORIGIN__ORIGIN_STALE,
                                   .is_presumed = m->origin == EPHOR__ORIGIN__ORIGIN_PRESUMED,
                                   .has_rival = m->has_rival,
                                   .uses_beacons = m->uses_beacons,
                                   .is_proven = m->is_proven};
}

void log_forks_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects)
{
    const Ephor__HistoryChange *m = fact->history_change;
    if (m->body_case == EPHOR__HISTORY_CHANGE__BODY_PARTING)
        step(machine, fact, read_parting(m->parting), effects);
    else if (m->body_case == EPHOR__HISTORY_CHANGE__BODY_REUNION)
        step(machine, fact,
             (struct history_change){.kind = HISTORY_REUNION, .generation = m->reunion}, effects);
    else if (m->body_case == EPHOR__HISTORY_CHANGE__BODY_ACCEPTED_BY)
        step(machine, fact,
             (struct history_change){.kind = HISTORY_ACCEPTED, .name = m->accepted_by}, effects);
    else if (m->body_case == EPHOR__HISTORY_CHANGE__BODY_DROPPED)
        record_dropped(machine, fact, effects);
    else if (m->body_case == EPHOR__HISTORY_CHANGE__BODY_CLEARED_BY)
        clear_dropped(machine, m->cleared_by, effects);
}

/* A recheck changes nothing, and a confirmed power-off is a stake of its own. */
static bool is_request(const Ephor__Fact *fact)
{
    if (fact->body_case == EPHOR__FACT__BODY_REQUEST)
        return fact->request->verb != EPHOR__VERB__RECHECK &&
               fact->request->verb != EPHOR__VERB__IS_OFF;
    return fact->body_case == EPHOR__FACT__BODY_SILENCE_REQUEST ||
           fact->body_case == EPHOR__FACT__BODY_ANNOUNCE ||
           fact->body_case == EPHOR__FACT__BODY_ROLL_REQUEST ||
           fact->body_case == EPHOR__FACT__BODY_OBSERVER;
}

void log_forks_note_entry(struct machine *machine, const Ephor__Fact *fact,
                          const struct effects *effects)
{
    if (machine->core == NULL || machine->core->rules < RULES_ALONE)
        return;
    if (machine_policy_number(machine) == machine->index ||
        (is_request(fact) && effects->has_reply && effects->is_accepted))
        machine->changed_index = machine->index;
}
