/* A batch is a few buffers of records. */
#include "orchestrator/status/archive/archive_batch.h"

#include <stdlib.h>
#include <string.h>

enum { PARTS = 8 };

static void parts_of(struct batch *batch, struct buf *parts[PARTS])
{
    struct buf *all[PARTS] = {&batch->objects, &batch->names,        &batch->changes,
                              &batch->runs,    &batch->rings,        &batch->lines,
                              &batch->times,   &batch->service_times};
    memcpy(parts, all, sizeof(all));
}

struct batch *batch_new(void)
{
    struct batch *batch = calloc(1, sizeof(*batch));
    struct buf *parts[PARTS];
    if (batch == NULL)
        return NULL;
    parts_of(batch, parts);
    for (int i = 0; i < PARTS; i++)
        buf_init(parts[i], BATCH_MAX);
    return batch;
}

void batch_free(struct batch *batch)
{
    struct buf *parts[PARTS];
    if (batch == NULL)
        return;
    parts_of(batch, parts);
    for (int i = 0; i < PARTS; i++)
        buf_close(parts[i]);
    free(batch);
}

bool batch_failed(const struct batch *batch)
{
    return batch->objects.failed || batch->names.failed || batch->changes.failed ||
           batch->runs.failed || batch->rings.failed || batch->lines.failed;
}

bool batch_is_empty(const struct batch *batch)
{
    return batch->objects.size + batch->changes.size + batch->runs.size + batch->rings.size +
               batch->lines.size + batch->service_times.size ==
           0;
}

void batch_add_object(struct batch *batch, uint64_t id, int kind, const char *name)
{
    struct batch_object object = {id, (uint32_t)kind, (uint32_t)batch->names.size};
    buf_append(&batch->names, name, strlen(name) + 1);
    buf_append(&batch->objects, &object, sizeof(object));
}

void batch_cut(struct batch *batch, int64_t wall_ms)
{
    struct batch_change *change = (void *)batch->changes.data;
    for (size_t i = 0; i < batch->changes.size / sizeof(*change); i++)
        if (change[i].wall_ms > wall_ms)
            change[i].wall_ms = wall_ms;
    buf_clear(&batch->service_times);
    batch->cut_ms = wall_ms;
}
