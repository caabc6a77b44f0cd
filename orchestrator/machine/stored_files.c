#include "orchestrator/machine/stored_files.h"

#include "orchestrator/proto/message_copy.h"

#include <string.h>

const Ephor__StoredFiles *stored_files_find(const struct stored_files *stored, const char *digest)
{
    for (size_t i = 0; i < stored->count; i++)
        if (strcmp(stored->list[i]->digest, digest) == 0)
            return stored->list[i];
    return NULL;
}

static bool is_remembered(const struct history *history, const char *digest)
{
    for (uint32_t i = 0; i < history->count; i++)
        if (strcmp(history->policies[i].digest, digest) == 0)
            return true;
    return false;
}

static void remove_at(struct stored_files *stored, size_t at)
{
    ephor__stored_files__free_unpacked(stored->list[at], NULL);
    stored->count--;
    for (size_t i = at; i < stored->count; i++)
        stored->list[i] = stored->list[i + 1];
}

void stored_files_add(struct stored_files *stored, const struct history *history,
                      const Ephor__StoredFiles *files)
{
    size_t sum = files->compressed.len;
    if (sum > STORED_FILES_MAX || !is_remembered(history, files->digest))
        return;
    for (size_t i = stored->count; i-- > 0;) {
        const Ephor__StoredFiles *older = stored->list[i];
        bool is_needed =
            strcmp(older->digest, files->digest) != 0 && is_remembered(history, older->digest);
        sum += is_needed ? older->compressed.len : 0;
        if (!is_needed || sum > STORED_FILES_MAX)
            remove_at(stored, i);
    }
    if (stored->count == HISTORY_MAX) /* Only a damaged snapshot has one digest twice. */
        remove_at(stored, 0);
    stored->list[stored->count++] = message_copy(files);
}

void stored_files_restore(struct stored_files *stored, const Ephor__Snapshot *snapshot)
{
    stored_files_close(stored);
    for (size_t i = 0; i < snapshot->n_stored_files && i < HISTORY_MAX; i++)
        stored->list[stored->count++] = message_copy(snapshot->stored_files[i]);
}

void stored_files_close(struct stored_files *stored)
{
    while (stored->count > 0)
        remove_at(stored, stored->count - 1);
}
