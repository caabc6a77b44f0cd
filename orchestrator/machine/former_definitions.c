#include "orchestrator/machine/former_definitions.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/state/names.h"
#include "orchestrator/machine/consequences.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/policy/definition.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- the list */

void former_definitions_close(struct former_definitions *set)
{
    for (size_t i = 0; i < set->count; i++)
        ephor__former_definition__free_unpacked(set->list[i].message, NULL);
    free(set->list);
    *set = (struct former_definitions){.list = NULL};
}

static void append(struct former_definitions *set, int32_t service,
                   const Ephor__FormerDefinition *message)
{
    if (set->count == set->capacity) {
        set->capacity = 2 * set->capacity + 4;
        struct former_definition *list = realloc(set->list, set->capacity * sizeof(*list));
        PRE(list != NULL);
        set->list = list;
    }
    set->list[set->count++] = (struct former_definition){service, message_copy(message)};
}

static int by_service_and_index(const void *a, const void *b)
{
    const struct former_definition *left = a, *right = b;
    if (left->service != right->service)
        return left->service < right->service ? -1 : 1;
    return left->message->policy_index < right->message->policy_index
               ? -1
               : left->message->policy_index > right->message->policy_index;
}

static const Ephor__Service *find(const struct former_definitions *set, const struct core *core,
                                  int32_t member)
{
    Ephor__FormerDefinition wanted = {.policy_index =
                                          ledger_instance_of(core, member)->former_index};
    const struct former_definition key = {core_member(core, member)->service, &wanted};
    if (wanted.policy_index == 0 || set->count == 0)
        return NULL;
    const struct former_definition *found =
        bsearch(&key, set->list, set->count, sizeof(key), by_service_and_index);
    return found == NULL ? NULL : found->message->service;
}

static bool is_used(const struct core *core, const struct former_definition *former)
{
    const struct service *s = core_service(core, former->service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (ledger_instance_of(core, i)->former_index == former->message->policy_index)
            return true;
    return false;
}

const Ephor__Service *former_definition_of(const struct machine *machine, int32_t member)
{
    return find(&machine->former_definitions, machine->core, member);
}

/* ---------------------------------------------------------------- a new policy */

static bool has_same_bytes(const struct policy_part *a, const struct policy_part *b)
{
    return a->whole.len == b->whole.len && memcmp(a->whole.data, b->whole.data, a->whole.len) == 0;
}

static Ephor__Service *unpack(const struct policy_part *part)
{
    Ephor__Service *service = part_unpack(part, &ephor__service__descriptor, &message_allocator);
    PRE(service != NULL);
    return service;
}

struct adoption {
    struct machine *machine;
    const struct core *fresh;
    struct former_definitions added; /* with the numbers of the active policy */
    uint8_t *fates;
};

struct change {
    const Ephor__Service *old, *fresh;
    bool differs, can_stop, is_clone;
};

static bool has_failed_stop(const struct core *core, int32_t member)
{
    const struct member_more *more = core_member_more(core, core_member(core, member));
    return more->failed_stops > 0 || more->instance.failed_halts > 0;
}

/* Ends the mark if the new policy takes back the change, or corrects a stop that has failed.
 * Returns what becomes of the instance unless it is marked after this. */
static enum instance_fate review_mark(struct machine *machine, int32_t member,
                                      const struct change *change)
{
    const Ephor__Service *former = former_definition_of(machine, member);
    bool has_other_stop = definition_has_other_stop(change->old, change->fresh);
    if (former == NULL)
        return change->differs ? FATE_ORPHANED
               : has_other_stop || definition_has_other_start(change->old, change->fresh)
                   ? FATE_CORRECTED
                   : FATE_NONE;
    bool is_taken_back = !definition_differs(former, change->fresh);
    if (is_taken_back || !change->can_stop ||
        (has_other_stop && has_failed_stop(machine->core, member) &&
         (!change->differs || change->is_clone)))
        ledger_forget_definition(machine->core, member);
    return is_taken_back ? FATE_RESTORED : FATE_ORPHANED;
}

static void keep_definition(struct adoption *adoption, int32_t service, const Ephor__Service *old)
{
    Ephor__FormerDefinition message = EPHOR__FORMER_DEFINITION__INIT;
    Ephor__Service kept = *old;
    kept.n_ties = 0; /* They have the numbers of that policy. */
    message.policy_index = adoption->machine->core->policy_index;
    message.service = &kept;
    append(&adoption->added, service, &message);
}

static void mark_instances(struct adoption *adoption, int32_t service, const struct change *change)
{
    struct core *core = adoption->machine->core;
    const struct service *s = core_service(core, service);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        adoption->fates[i] = (uint8_t)review_mark(adoption->machine, i, change);
    if (change->can_stop && change->differs &&
        ledger_note_redefinition(core, service, core->policy_index))
        keep_definition(adoption, service, change->old);
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        if (adoption->fates[i] == FATE_RESTORED)
            ledger_forget_definition(core, i);
        if (ledger_is_outdated(core, i))
            adoption->fates[i] = FATE_OUTDATED;
    }
}

static void compare_service(struct adoption *adoption, int32_t service,
                            const struct policy_part *old, const struct service *is,
                            const struct policy_part *fresh)
{
    Ephor__Service *before = unpack(old), *after = unpack(fresh);
    const struct change change = {.old = before,
                                  .fresh = after,
                                  .differs = definition_differs(before, after),
                                  .is_clone = is->is_clone,
                                  .can_stop = adoption->machine->core->rules >= RULES_PLANNER &&
                                              !is->is_observed &&
                                              (is->run == RUN_ACTIVE || is->is_clone)};
    mark_instances(adoption, service, &change);
    ephor__service__free_unpacked(before, NULL);
    ephor__service__free_unpacked(after, NULL);
}

/* Only services that have commands and other bytes are unpacked. */
static void compare_services(struct adoption *adoption, const ProtobufCBinaryData *policy)
{
    const struct core *old = adoption->machine->core, *fresh = adoption->fresh;
    struct policy_part part, *parts = calloc(old->shape.services + 1, sizeof(*parts));
    struct part_walk walk = part_walk(&adoption->machine->shared_policy->bytes, POLICY_SERVICES);
    PRE(parts != NULL);
    for (int32_t o = 0; o < core_service_count(old) && part_next(&walk, &part); o++)
        if (service_has_start(core_service(old, o)) || core_service(old, o)->is_clone)
            parts[o] = part;
    walk = part_walk(policy, POLICY_SERVICES);
    for (int32_t i = 0, o = NONE; i < core_service_count(fresh) && part_next(&walk, &part); i++) {
        o = core_find_same(old, fresh, NOUN_SERVICE, i, o + 1);
        if (o != NONE && parts[o].whole.data != NULL && !has_same_bytes(&parts[o], &part))
            compare_service(adoption, o, &parts[o], core_service(fresh, i), &part);
    }
    free(parts);
}

static void carry_used(struct former_definitions *to, const struct core *fresh,
                       struct former_definitions *from, const struct core *old)
{
    for (const struct former_definition *f = from->list; f != NULL && f < from->list + from->count;
         f++) {
        int32_t service = core_find_same(fresh, old, NOUN_SERVICE, f->service, f->service);
        if (service != NONE && is_used(old, f))
            append(to, service, f->message);
    }
    former_definitions_close(from);
}

uint8_t *former_definitions_adopt(struct machine *machine, const struct core *fresh,
                                  const ProtobufCBinaryData *policy)
{
    struct adoption adoption = {
        .machine = machine, .fresh = fresh, .fates = calloc(machine->core->shape.members + 1, 1)};
    struct former_definitions kept = {.list = NULL};
    PRE(adoption.fates != NULL);
    compare_services(&adoption, policy);
    carry_used(&kept, fresh, &machine->former_definitions, machine->core);
    carry_used(&kept, fresh, &adoption.added, machine->core);
    if (kept.count > 0)
        qsort(kept.list, kept.count, sizeof(*kept.list), by_service_and_index);
    machine->former_definitions = kept;
    return adoption.fates;
}

void former_definitions_release(struct machine *machine)
{
    struct former_definitions *set = &machine->former_definitions;
    while (set->count > 0 && !is_used(machine->core, &set->list[set->count - 1]))
        ephor__former_definition__free_unpacked(set->list[--set->count].message, NULL);
}

/* ---------------------------------------------------------------- snapshots */

bool former_definitions_to_snapshot(const struct machine *machine, Ephor__Snapshot *snapshot)
{
    const struct former_definitions *set = &machine->former_definitions;
    snapshot->former_definitions = calloc(set->count + 1, sizeof(void *));
    for (size_t i = 0; i < set->count && snapshot->former_definitions != NULL; i++)
        if (is_used(machine->core, &set->list[i]))
            snapshot->former_definitions[snapshot->n_former_definitions++] = set->list[i].message;
    return snapshot->former_definitions != NULL;
}

static bool restore_one(struct former_definitions *set, const struct core *core,
                        Ephor__FormerDefinition *message)
{
    const Ephor__Service *service = message->service;
    if (service == NULL || message->policy_index == 0 ||
        message->policy_index >= core->policy_index)
        return false;
    const struct former_definition next = {core_find_service(core, service->name), message};
    if (next.service == NONE ||
        (set->count > 0 && by_service_and_index(&set->list[set->count - 1], &next) >= 0))
        return false;
    append(set, next.service, message);
    return true;
}

bool former_definitions_restore(struct former_definitions *set, const struct core *core,
                                const Ephor__Snapshot *snapshot)
{
    bool is_valid = true;
    *set = (struct former_definitions){.list = NULL};
    for (size_t i = 0; i < snapshot->n_former_definitions && is_valid; i++)
        is_valid = restore_one(set, core, snapshot->former_definitions[i]);
    for (int32_t i = 0; i < core_member_count(core) && is_valid; i++)
        is_valid = !ledger_is_outdated(core, i) || find(set, core, i) != NULL;
    if (!is_valid)
        former_definitions_close(set);
    return is_valid;
}
