/* The past of each object in memory, and how a change is added to it. */
#include "orchestrator/status/archive/archive_memory.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/election.h"
#include "orchestrator/core/verdicts/health.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/status/archive/archive.h"

#include <stdlib.h>
#include <string.h>

struct archive *archive_new(void)
{
    return calloc(1, sizeof(struct archive));
}

void objects_close(struct objects *objects)
{
    for (uint32_t i = 0; i < objects->ids.count; i++)
        past_close(&objects->pasts[i]);
    free(objects->pasts);
    ids_close(&objects->ids);
    *objects = (struct objects){0};
}

void archive_free_memory(struct archive *archive)
{
    if (archive == NULL)
        return;
    for (enum archive_kind kind = 0; kind < ARCHIVE_KINDS; kind++)
        objects_close(&archive->kinds[kind]);
    rings_close(&archive->rings);
    ids_close(&archive->holders);
    free(archive->holder_names);
    batch_free(archive->batch);
    free(archive);
}

uint32_t archive_count(const struct core *core, enum archive_kind kind)
{
    const uint32_t counts[ARCHIVE_KINDS] = {core->shape.services, core->shape.nodes,
                                            core->shape.vips, core->shape.checks,
                                            core->shape.members};
    return counts[kind];
}

const char *archive_name(const struct core *core, enum archive_kind kind, int32_t i,
                         char text[ID_SIZE])
{
    if (kind == ARCHIVE_SERVICE)
        return service_name(core_service(core, i));
    if (kind == ARCHIVE_NODE)
        return core_node(core, i)->name;
    if (kind == ARCHIVE_VIP)
        return core_vip(core, i)->name;
    if (kind == ARCHIVE_CHECK)
        return core_check_id(core, core_check(core, i));
    const struct member *member = core_member(core, i);
    text_format(text, ID_SIZE, "%s/%s", service_name(core_service(core, member->service)),
                core_node(core, member->node)->name);
    return text;
}

uint32_t archive_holder(struct archive *archive, const char *name)
{
    struct ids *holders = &archive->holders;
    uint64_t id = ids_of(name, ARCHIVE_NODE);
    int64_t number = ids_find(holders, id, 0);
    if (number != IDS_NONE)
        return (uint32_t)(number + 1);
    void *names =
        realloc(archive->holder_names, (holders->count + 1) * sizeof(*archive->holder_names));
    if (names == NULL)
        return 0;
    archive->holder_names = names;
    text_copy(archive->holder_names[holders->count], NAME_SIZE, name);
    return (uint32_t)(ids_add(holders, id) + 1);
}

static uint32_t holder_of(struct archive *archive, const struct core *core, int32_t node)
{
    return node == NONE ? 0 : archive_holder(archive, core_node(core, node)->name);
}

static struct change look_at_vip(struct archive *archive, const struct core *core, int32_t i)
{
    const struct vip *vip = core_vip(core, i);
    if (vip->is_retired || vip->service == NONE)
        return (struct change){.state = PAST_GONE};
    if (vip->phase == VIP_HELD && !vip_is_missing(core, vip))
        return (struct change){.holder = holder_of(archive, core, vip->holder)};
    bool is_unused = core_service(core, vip->service)->is_observed || site_vip_is_unused(core, vip);
    return (struct change){.state = is_unused ? STATE_UNKNOWN : STATE_CRITICAL};
}

static struct change change_of(struct health health, uint8_t verdict)
{
    return (struct change){.state = (uint8_t)health_recorded_state(health, (enum state)verdict),
                           .failing_percent = health.failing_percent};
}

/* What an object is now. */
static struct change look_at(struct archive *archive, const struct machine *machine,
                             enum archive_kind kind, int32_t i)
{
    const struct core *core = machine->core;
    struct object object = OBJECT_NONE;
    struct change c = {0};
    if (kind == ARCHIVE_VIP) {
        c = look_at_vip(archive, core, object.vip = i);
    } else if (kind == ARCHIVE_SERVICE) {
        const struct service *s = core_service(core, object.service = i);
        c.state = machine->timeline.statuses[i].state;
        c.failing_percent = machine->timeline.statuses[i].failing_percent;
        c.holder =
            s->active == NONE ? 0 : holder_of(archive, core, core_member(core, s->active)->node);
    } else if (kind == ARCHIVE_NODE) {
        /* The share of a node includes its outages, which are already counted. */
        c.state = (uint8_t)health_uptime_state(core, object.node = i);
    } else if (kind == ARCHIVE_CHECK) {
        c.state = (uint8_t)election_check_state(core, core_check(core, object.check = i));
    } else if (!election_excuses_member(core, i)) {
        c = change_of(health_of_member(core, i), core_member(core, object.member = i)->verdict);
    }
    c.is_planned = (c.state == STATE_CRITICAL || c.failing_percent > 0) &&
                   timeline_is_planned(machine, object, archive->wall_ms);
    return c;
}

void archive_add_change(struct archive *archive, enum archive_kind kind, int32_t i,
                        const struct change *change)
{
    struct objects *objects = &archive->kinds[kind];
    struct change added;
    if ((uint32_t)i < objects->ids.count &&
        past_add(&objects->pasts[i], change, archive_known(archive, kind)) &&
        archive->batch != NULL && past_newest(&objects->pasts[i], &added))
        save_change(archive, objects->ids.list[i], &added);
}

void archive_see(struct archive *archive, const struct machine *machine, enum archive_kind kind,
                 int32_t i, int64_t wall_ms)
{
    if (i < 0 || (uint32_t)i >= archive->kinds[kind].ids.count)
        return;
    struct change change = look_at(archive, machine, kind, i);
    change.wall_ms = wall_ms;
    archive_add_change(archive, kind, i, &change);
}

/* Two objects of one name (an address that left and came back) do not share their past. */
int64_t objects_add_id(struct ids *ids, const char *name, enum archive_kind kind)
{
    uint64_t id = ids_of(name, (int)kind);
    uint32_t number = ids->count;
    int64_t added = ids_add(ids, id);
    while (added != IDS_NONE && added != number)
        added = ids_add(ids, ++id);
    return added;
}

struct past *objects_add(struct objects *objects, uint64_t id)
{
    uint32_t before = objects->ids.count;
    if ((before & (before - 1)) == 0) { /* it is full, at each power of two */
        void *pasts = realloc(objects->pasts,
                              (before == 0 ? 1 : 2 * (size_t)before) * sizeof(*objects->pasts));
        if (pasts == NULL)
            return NULL;
        objects->pasts = pasts;
    }
    int64_t number = ids_add(&objects->ids, id);
    if (number == IDS_NONE)
        return NULL;
    if (number == before)
        objects->pasts[number] = (struct past){0};
    return &objects->pasts[number];
}

void archive_restore(struct archive *archive, struct archive *from)
{
    memcpy(archive->kinds, from->kinds, sizeof(archive->kinds));
    archive->rings = from->rings;
    archive->known = from->known;
    archive->service_known = from->service_known;
    archive->loaded_ms = known_end_ms(&from->known);
    archive->holders = from->holders;
    archive->holder_names = from->holder_names;
    *from = (struct archive){0};
}
