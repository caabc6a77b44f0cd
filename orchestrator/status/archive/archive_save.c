/* From the memory into a batch for the file. */
#include "orchestrator/status/archive/archive_parts.h"

void save_change(struct archive *archive, uint64_t object, const struct change *change)
{
    struct batch_change saved = {.object = object,
                                 .wall_ms = change->wall_ms,
                                 .state = change->state,
                                 .is_planned = change->is_planned};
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

void save_all(struct archive *archive, const struct core *core)
{
    char text[ID_SIZE];
    for (int kind = 0; kind < ARCHIVE_KINDS; kind++) {
        const struct objects *objects = &archive->kinds[kind];
        for (uint32_t i = 0; i < objects->ids.count; i++) {
            const struct past *past = &objects->pasts[i];
            batch_add_object(archive->batch, objects->ids.list[i], kind,
                             archive_name(core, (enum archive_kind)kind, (int32_t)i, text));
            for (uint32_t c = 0; c < past_count(past); c++) {
                struct change change = past_change(past, c);
                save_change(archive, objects->ids.list[i], &change);
            }
        }
    }
    buf_clear(&archive->batch->times);
    buf_append(&archive->batch->times, archive->known.list,
               archive->known.count * sizeof(archive->known.list[0]));
    save_service_times(archive);
}
