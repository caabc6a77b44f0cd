/* Writes the state of the machine as a snapshot, and restores it. */
#include "orchestrator/machine/machine.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/machine/adoption.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

struct messages { /* what a snapshot points to */
    Ephor__Author authors[AUTHORS_MAX], *author_pointers[AUTHORS_MAX];
    Ephor__PastPolicy past[HISTORY_MAX], *past_pointers[HISTORY_MAX];
    struct registry_messages registry;
};

static void add_authors(const struct machine *machine, struct messages *messages,
                        Ephor__Snapshot *snapshot)
{
    snapshot->authors = messages->author_pointers;
    for (uint32_t i = 0; i < AUTHORS_MAX; i++) {
        if (machine->authors[i].id == 0)
            continue;
        Ephor__Author *author = &messages->authors[snapshot->n_authors];
        ephor__author__init(author);
        author->id = machine->authors[i].id;
        author->run = machine->authors[i].run;
        author->sequence = machine->authors[i].sequence;
        author->run_before = machine->authors[i].run_before;
        author->heard_index = machine->authors[i].heard_index;
        snapshot->authors[snapshot->n_authors++] = author;
    }
}

/* A cluster that never had an observer has the snapshots that earlier versions make, too. */
static void add_observers(const struct machine *machine, struct messages *messages,
                          Ephor__Snapshot *snapshot)
{
    if (machine->registry.next_id == OBSERVER_ID_FIRST)
        return;
    registry_to_messages(&machine->registry, &messages->registry);
    snapshot->observers = messages->registry.pointers;
    snapshot->n_observers = machine->registry.count;
    snapshot->next_observer = machine->registry.next_id;
}

/* Returns false if there is no memory. */
static bool add_recent_past(const struct machine *machine, Ephor__Snapshot *snapshot)
{
    if (machine->core->rules < RULES_TIMELINE)
        return true;
    snapshot->timeline = timeline_to_message(machine);
    return snapshot->timeline != NULL && moves_to_snapshot(&machine->moves, snapshot);
}

static uint8_t *pack_snapshot(const struct machine *machine, const ProtobufCBinaryData *policy,
                              size_t *size)
{
    Ephor__Snapshot snapshot = EPHOR__SNAPSHOT__INIT;
    struct messages *messages = malloc(sizeof(*messages));
    uint8_t *out = NULL;
    bool is_whole = false;
    snapshot.policy_index = machine->policy_index;
    snapshot.appended_nodes = machine->appended.nodes;
    snapshot.appended_checks = machine->appended.checks;
    snapshot.previous_policy_index = machine->previous_policy_index;
    snapshot.previous_checks = (uint32_t *)(uintptr_t)machine->previous_checks.pairs;
    snapshot.n_previous_checks = machine->previous_checks.size;
    snapshot.sources = (Ephor__SourceState **)(uintptr_t)machine->sources.list;
    snapshot.parked = machine->sources.parked;
    snapshot.n_sources = machine->sources.count;
    if (machine->written_policy != NULL)
        snapshot.written_policy = machine->written_policy->bytes;
    snapshot.policy = *policy;
    snapshot.policy_digest = (char *)(uintptr_t)machine->policy_digest;
    snapshot.core.len = snapshot_size(machine->core);
    snapshot.core.data = malloc(snapshot.core.len);
    if (snapshot.core.data != NULL && messages != NULL) {
        snapshot_write(machine->core, snapshot.core.data);
        add_authors(machine, messages, &snapshot);
        add_observers(machine, messages, &snapshot);
        snapshot.dropped = machine->dropped;
        snapshot.problems = machine->problems.list;
        snapshot.n_problems = machine->problems.count;
        snapshot.passive_waits = machine->passive_waits.list;
        snapshot.n_passive_waits = machine->passive_waits.count;
        snapshot.fresh_logins = machine->logins.list;
        snapshot.n_fresh_logins = machine->logins.count;
        snapshot.changed_index = machine->changed_index;
        snapshot.roll = machine->rolling.roll;
        snapshot.roll_cluster = machine->rolling.cluster;
        announcements_to_snapshot(&machine->announcements, &snapshot);
        snapshot.spent_tickets = (uint64_t *)(uintptr_t)machine->spent_tickets.ids;
        snapshot.n_spent_tickets = machine->spent_tickets.count;
        snapshot.revoked_tokens = machine->revocations.keys;
        snapshot.n_revoked_tokens = machine->revocations.count;
        snapshot.token_lists = (Ephor__TokenList **)(uintptr_t)machine->token_lists.lists;
        snapshot.n_token_lists = machine->token_lists.count;
        snapshot.stored_files = (Ephor__StoredFiles **)(uintptr_t)machine->files.list;
        snapshot.n_stored_files = machine->files.count;
        is_whole = notifications_to_snapshot(&machine->notifications, &snapshot) &&
                   add_recent_past(machine, &snapshot) &&
                   former_definitions_to_snapshot(machine, &snapshot);
        snapshot.history = messages->past_pointers;
        snapshot.n_history =
            history_to_messages(&machine->history, messages->past, messages->past_pointers);
        *size = ephor__snapshot__get_packed_size(&snapshot);
        out = is_whole ? malloc(*size) : NULL;
    }
    if (out != NULL)
        ephor__snapshot__pack(&snapshot, out);
    notifications_free_snapshot(&snapshot);
    free(snapshot.timeline);
    free(snapshot.moves);
    free(snapshot.former_definitions);
    free(snapshot.core.data);
    free(messages);
    return out;
}

uint8_t *machine_snapshot(const struct machine *machine, size_t *size)
{
    return machine->core == NULL ? NULL
                                 : pack_snapshot(machine, &machine->shared_policy->bytes, size);
}

uint8_t *machine_state(const struct machine *machine, size_t *size)
{
    const ProtobufCBinaryData none = {.data = NULL};
    return machine->core == NULL ? NULL : pack_snapshot(machine, &none, size);
}

/* A snapshot without a history contains only the active policy. */
static int restore_history(const Ephor__Snapshot *snapshot, struct history *history)
{
    struct past_policy policy = {.index = snapshot->policy_index};
    if (snapshot->n_history > 0)
        return history_from_messages(history, snapshot->history, snapshot->n_history);
    text_copy(policy.digest, sizeof(policy.digest), snapshot->policy_digest);
    *history = (struct history){.count = 0};
    history_add(history, &policy, NULL);
    return ERR_OK;
}

static int validate_records(const Ephor__Snapshot *snapshot, struct errbuf *e)
{
    if (!registry_is_sound(snapshot->observers, snapshot->n_observers, snapshot->next_observer))
        return err_set(e, ERR_CORRUPT, "the snapshot's observers make no sense");
    if (!rolling_is_valid(snapshot))
        return err_set(e, ERR_CORRUPT, "the snapshot contains an invalid roll");
    if (!announcements_are_valid(snapshot))
        return err_set(e, ERR_CORRUPT, "the snapshot contains an invalid announcement");
    return ERR_OK;
}

static int restore(struct machine *machine, const Ephor__Snapshot *snapshot, struct errbuf *e)
{
    struct notifications notifications = {.silences = NULL};
    struct problem_records problems = {.list = NULL};
    struct former_definitions formers = {.list = NULL};
    struct history history;
    struct successor s;
    int err = successor_restore(&s, machine, snapshot, e);
    if (err == ERR_OK)
        err = validate_records(snapshot, e);
    if (err == ERR_OK && !notifications_restore(&notifications, s.core, snapshot))
        err = err_set(e, ERR_CORRUPT, "the snapshot contains an invalid record of receivers");
    if (err == ERR_OK && !problem_records_restore(&problems, snapshot))
        err = err_set(e, ERR_CORRUPT, "the snapshot contains an invalid record of a problem");
    if (err == ERR_OK && !former_definitions_restore(&formers, s.core, snapshot))
        err = err_set(e, ERR_CORRUPT, "the snapshot contains an invalid definition of a service");
    if (err == ERR_OK && restore_history(snapshot, &history) != ERR_OK)
        err = err_set(e, ERR_NOMEM, "out of memory");
    if (err != ERR_OK) {
        notifications_close(&notifications);
        problem_records_close(&problems);
        former_definitions_close(&formers);
        successor_close(&s);
        return ERR_CORRUPT;
    }
    shared_bytes_drop(successor_activate(machine, &s, snapshot->policy_digest));
    history_close(&machine->history);
    machine->history = history;
    notifications_close(&machine->notifications);
    machine->notifications = notifications;
    problem_records_close(&machine->problems);
    machine->problems = problems;
    passive_waits_close(&machine->passive_waits);
    passive_waits_store(&machine->passive_waits, machine->core, snapshot->passive_waits,
                        snapshot->n_passive_waits);
    former_definitions_close(&machine->former_definitions);
    machine->former_definitions = formers;
    machine->previous_policy_index = snapshot->previous_policy_index;
    renumbering_set(&machine->previous_checks, snapshot->previous_checks,
                    snapshot->n_previous_checks);
    source_states_close(&machine->sources);
    machine->sources.parked = snapshot->parked == NULL ? NULL : message_copy(snapshot->parked);
    for (size_t i = 0; i < snapshot->n_sources; i++)
        source_states_store(&machine->sources, snapshot->sources[i]);
    rolling_restore(&machine->rolling, snapshot);
    announcements_restore(&machine->announcements, snapshot);
    machine->spent_tickets.count = 0;
    for (size_t i = 0; i < snapshot->n_spent_tickets; i++)
        spent_tickets_add(&machine->spent_tickets, snapshot->spent_tickets[i]);
    revocations_close(&machine->revocations);
    revocations_add(&machine->revocations, snapshot->revoked_tokens, snapshot->n_revoked_tokens);
    token_lists_restore(&machine->token_lists, snapshot);
    stored_files_restore(&machine->files, snapshot);
    timeline_restore(machine, snapshot->timeline);
    ephor__dropped_histories__free_unpacked(machine->dropped, NULL);
    machine->dropped = snapshot->dropped == NULL ? NULL : message_copy(snapshot->dropped);
    machine->changed_index = snapshot->changed_index;
    moves_restore(&machine->moves, snapshot);
    login_results_restore(&machine->logins, snapshot);
    registry_restore(&machine->registry, snapshot->observers, snapshot->n_observers,
                     snapshot->next_observer);
    return ERR_OK;
}

static struct author author_from(const Ephor__Author *author)
{
    return (struct author){.id = author->id,
                           .run = author->run,
                           .sequence = author->sequence,
                           .run_before = author->run_before,
                           .heard_index = author->heard_index};
}

int machine_become(struct machine *machine, uint64_t index, uint64_t term,
                   const Ephor__Snapshot *snapshot, struct errbuf *e)
{
    if (snapshot == NULL)
        return err_set(e, ERR_CORRUPT, "the snapshot cannot be read");
    int err = restore(machine, snapshot, e);
    if (err != ERR_OK)
        return err;
    machine->index = index;
    machine->term = term;
    machine->wall_ms = machine->core->wall_ms;
    memset(machine->authors, 0, sizeof(machine->authors));
    for (size_t i = 0; i < snapshot->n_authors && i < AUTHORS_MAX; i++)
        machine->authors[i] = author_from(snapshot->authors[i]);
    return ERR_OK;
}

int machine_restore(struct machine *machine, uint64_t index, uint64_t term, const void *bytes,
                    size_t size, struct errbuf *e)
{
    Ephor__Snapshot *snapshot = ephor__snapshot__unpack(NULL, size, bytes);
    int err = machine_become(machine, index, term, snapshot, e);
    ephor__snapshot__free_unpacked(snapshot, NULL);
    return err;
}
