/* The state's block. */
#include "orchestrator/core/core.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

static size_t array_at(size_t *end, size_t count, size_t size)
{
    size_t at = *end;
    *end += (count * size + 15) / 16 * 16;
    return at;
}

static size_t ids_size(const struct core_shape *shape)
{
    size_t most = (size_t)shape->checks * ID_SIZE + (size_t)shape->services * NAME_SIZE;
    return shape->ids_size > 0 ? shape->ids_size : most;
}

static size_t lay_out(struct core *core, const struct core_shape *shape)
{
    size_t end = (sizeof(*core) + 15) / 16 * 16;
    size_t checks = (size_t)shape->checks + shape->spare_checks;
    core->node_offset = array_at(&end, shape->nodes + shape->spare_nodes, sizeof(struct node));
    core->service_offset = array_at(&end, shape->services, sizeof(struct service));
    core->member_offset = array_at(&end, shape->members, sizeof(struct member));
    core->check_offset = array_at(&end, checks, sizeof(struct check));
    core->vip_offset = array_at(&end, shape->vips, sizeof(struct vip));
    core->replication_offset = array_at(&end, shape->replications, sizeof(struct replication));
    core->replica_offset = array_at(&end, shape->replicas, sizeof(struct replica));
    core->service_more_offset = array_at(&end, shape->services, sizeof(struct service_more));
    core->member_more_offset = array_at(&end, shape->members, sizeof(struct member_more));
    core->check_more_offset = array_at(&end, checks, sizeof(struct check_more));
    core->opinion_offset = array_at(&end, checks * CONTROLLERS_MAX, sizeof(struct opinion));
    core->settings_offset = array_at(&end, shape->services + 1, sizeof(struct service_settings));
    core->id_offset = array_at(&end, ids_size(shape), 1);
    core->mark_offset = array_at(&end, stale_words(shape), sizeof(uint64_t));
    core->name_offset = array_at(&end, names_slots(shape), sizeof(uint32_t));
    return end;
}

size_t core_size(const struct core_shape *shape)
{
    struct core head;
    return lay_out(&head, shape);
}

struct core *core_init(void *block, const struct core_shape *shape)
{
    memset(block, 0, core_size(shape));
    return core_init_zeroed(block, shape);
}

static void init_from(struct core *core, int32_t node, int32_t check)
{
    for (int32_t i = node; i < core_node_count(core); i++) {
        core_node(core, i)->fence_ms = NEVER_MS;
        for (int p = 0; p < PARENTS_MAX; p++)
            core_node(core, i)->parents[p] = NONE;
    }
    for (int32_t i = check; i < core_check_count(core); i++)
        core_check(core, i)->verdict = core_check(core, i)->told = STATE_UNKNOWN;
}

void core_grow(struct core *core, uint32_t nodes, uint32_t checks)
{
    int32_t first_node = core_node_count(core), first_check = core_check_count(core);
    PRE(nodes <= core->shape.spare_nodes && checks <= core->shape.spare_checks);
    core->shape.nodes += nodes;
    core->shape.spare_nodes -= nodes;
    core->shape.checks += checks;
    core->shape.spare_checks -= checks;
    init_from(core, first_node, first_check);
}

struct core *core_init_zeroed(void *block, const struct core_shape *shape)
{
    struct core *core = block;
    core->shape = *shape;
    lay_out(core, shape);
    core->rules = core_rules_first;
    core->plan_due_ms = NEVER_MS;
    for (int i = 0; i < BUDGET_MAX; i++)
        core->left[i].node = NONE;
    init_from(core, 0, 0);
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct service *s = core_service(core, i);
        s->active = s->from = s->target = NONE;
        s->deadline_ms = s->wake_ms = s->plan_ms = NEVER_MS;
        s->verdict = STATE_UNKNOWN;
    }
    for (int32_t i = 0; i < core_member_count(core); i++) {
        struct member *m = core_member(core, i);
        m->wake_ms = NEVER_MS;
        m->verdict = m->told = STATE_UNKNOWN;
    }
    for (int32_t i = 0; i < core_vip_count(core); i++) {
        {
            struct vip *vip = core_vip(core, i);
            vip->holder = vip->previous = vip->provider.routed = vip->provider.origin = NONE;
        }
        core_vip(core, i)->service = NONE;
    }
    return core;
}

/* ---- texts and settings */

static char *keep_id(struct core *core, const char *id, size_t size_max)
{
    size_t size = strlen(id) + 1;
    size_t room = core->mark_offset - core->id_offset - core->ids_end;
    char *kept = (char *)core + core->id_offset + core->ids_end;
    PRE(size <= size_max && size <= room);
    memcpy(kept, id, size);
    core->ids_end += (uint32_t)size;
    return kept;
}

void core_set_check_id(struct core *core, int32_t check, const char *id)
{
    core_check(core, check)->id = core->ids_end;
    keep_id(core, id, ID_SIZE);
}

void core_set_service_name(struct core *core, int32_t service, const char *name)
{
    struct service *s = core_service(core, service);
    s->name_at = (int32_t)(keep_id(core, name, NAME_SIZE) - (char *)s);
}

/* Services that are alike mostly stand together: only the newest settings are compared. */
enum { SETTINGS_SEARCHED = 32 };

void core_set_settings(struct core *core, int32_t service, const struct service_settings *settings)
{
    struct service *s = core_service(core, service);
    struct service_settings *first =
        (struct service_settings *)(void *)((char *)core + core->settings_offset);
    uint32_t end = core->settings_end;
    uint32_t oldest = end > SETTINGS_SEARCHED ? end - SETTINGS_SEARCHED : 0;
    uint32_t i = end;
    while (i > oldest && memcmp(&first[i - 1], settings, sizeof(*settings)) != 0)
        i--;
    if (i == oldest) { /* none is the same */
        PRE(end < core->shape.services);
        first[end] = *settings;
        i = ++core->settings_end;
    }
    s->settings_at = (int32_t)((char *)&first[i - 1] - (char *)s);
}

const char *core_check_name(const struct core *core, const struct check *check)
{
    const char *id = core_check_id(core, check);
    const char *slash = strrchr(id, '/');
    return slash == NULL ? id : slash + 1;
}

void check_clear_text(struct check_more *more)
{
    memset(more->text, 0, sizeof(more->text));
    more->is_of_observers = false;
    more->resource = RESOURCE_UNSTATED;
    more->offender_size = 0;
}
