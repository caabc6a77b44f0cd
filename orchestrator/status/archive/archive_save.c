/* From the memory into a batch for the file. */
#include "orchestrator/status/archive/archive_memory.h"

void save_change(struct archive *archive, uint64_t object, const struct change *change)
{
    struct batch_change saved = {.object = object,
                                 .wall_ms = change->wall_ms,
                                 .state = change->state,
                                 .is_planned = change->is_planned,
                                 .failing_percent = change->failing_percent};
    if (change->holder > 0 && change->holder <= archive->holders.count)
        saved.holder = archive->holders.list[change->holder - 1];
    buf_append(&archive->batch->changes, &saved, sizeof(saved));
}

/* The newest time, which goes on. */
void save_times(struct archive *archive)
{
    const struct known *known = &archive->known;
    if (archive->batch != NULL && known->count > 0) {
        buf_clear(&archive->batch->times);
        buf_append(&archive->batch->times, &known->list[known->count - 1], sizeof(known->list[0]));
    }
}

void save_service_times(struct archive *archive)
{
    const struct known *known = &archive->service_known;
    if (archive->batch == NULL)
        return;
    buf_clear(&archive->batch->service_times);
    buf_append(&archive->batch->service_times, known->list, known->count * sizeof(known->list[0]));
}
