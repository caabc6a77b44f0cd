/* Writes the state of the machine as a snapshot. machine.c restores it. */
#include "orchestrator/machine/machine.h"

#include "orchestrator/core/state/snapshot.h"

#include <stdlib.h>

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
    snapshot->timeline = timeline_to_message(&machine->timeline);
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
    snapshot.policy = *policy;
    snapshot.policy_digest = (char *)(uintptr_t)machine->policy_digest;
    snapshot.core.len = snapshot_size(machine->core);
    snapshot.core.data = malloc(snapshot.core.len);
    if (snapshot.core.data != NULL && messages != NULL) {
        snapshot_write(machine->core, snapshot.core.data);
        add_authors(machine, messages, &snapshot);
        add_observers(machine, messages, &snapshot);
        snapshot.roll = machine->rolling.roll;
        snapshot.roll_cluster = machine->rolling.cluster;
        announcements_to_snapshot(&machine->announcements, &snapshot);
        is_whole = notifications_to_snapshot(&machine->notifications, &snapshot) &&
                   add_recent_past(machine, &snapshot);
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
