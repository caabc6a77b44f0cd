#include "orchestrator/machine/renames.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/verdicts/onset.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- what is renamed */

struct renames {
    const struct core *old;
    struct core *next;
    const char **names; /* Each old node, and then each old service, has its new name or NULL. */
};

struct candidate { /* Only one of the two policies has it. */
    uint64_t likeness;
    const char *name;
    int32_t place; /* in the array of new names; NONE: It is new. */
};

static uint64_t mix(uint64_t likeness, const char *text)
{
    return likeness * UINT64_C(0x100000001b3) + notifications_hash(text);
}

static uint64_t mix_place(const struct core *core, uint64_t likeness, int32_t node, int32_t checks)
{
    likeness = mix(likeness, core_node(core, node)->address);
    for (int32_t i = checks; i != NONE; i = core_check(core, i)->next)
        likeness = mix(likeness, core_check_name(core, core_check(core, i)));
    return likeness;
}

static uint64_t likeness_of_node(const struct core *core, int32_t node)
{
    return mix_place(core, 0, node, core_node(core, node)->checks);
}

static uint64_t likeness_of_service(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    uint64_t likeness = 1;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        likeness =
            mix_place(core, likeness, core_member(core, i)->node, core_member(core, i)->checks);
    return likeness;
}

static int compare_candidates(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;
    if (x->likeness != y->likeness)
        return x->likeness > y->likeness ? 1 : -1;
    return (x->place > y->place) - (x->place < y->place);
}

/* Lists what `core` has and `other` lacks, and returns how many those are. */
static size_t list_candidates(const struct core *core, const struct core *other, bool is_old,
                              struct candidate *list)
{
    size_t count = 0;
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_find_node(other, core_node(core, i)->name) == NONE)
            list[count++] = (struct candidate){likeness_of_node(core, i), core_node(core, i)->name,
                                               is_old ? i : NONE};
    for (int32_t i = 0; i < core_service_count(core); i++)
        if (core_find_service(other, service_name(core_service(core, i))) == NONE)
            list[count++] = (struct candidate){likeness_of_service(core, i),
                                               service_name(core_service(core, i)),
                                               is_old ? core_node_count(core) + i : NONE};
    return count;
}

/* A likeness counts if exactly one old and one new object have it. Returns whether any does. */
static bool pair_candidates(struct candidate *list, size_t count, const char **names)
{
    bool is_any = false;
    qsort(list, count, sizeof(*list), compare_candidates);
    for (size_t i = 0, end = 0; i < count; i = end) {
        while (end < count && list[end].likeness == list[i].likeness)
            end++;
        if (end - i != 2 || list[i].place != NONE || list[i + 1].place == NONE)
            continue;
        names[list[i + 1].place] = list[i].name;
        is_any = true;
    }
    return is_any;
}

static bool find_renames(struct renames *r)
{
    size_t room = (size_t)r->old->shape.nodes + r->old->shape.services + 1;
    struct candidate *list =
        calloc(room + r->next->shape.nodes + r->next->shape.services, sizeof(*list));
    r->names = (const char **)calloc(room, sizeof(*r->names));
    PRE(list != NULL && r->names != NULL); /* A controller that went on without it would differ. */
    size_t count = list_candidates(r->old, r->next, true, list);
    if (count > 0)
        count += list_candidates(r->next, r->old, false, list + count);
    bool is_any = pair_candidates(list, count, r->names);
    free(list);
    return is_any;
}

/* Writes the new form of a name that object_find takes. Returns the new name of its service or else
 * of its node, or NULL if neither is renamed. */
static const char *rename_object(const struct renames *r, const char *name, char renamed[ID_SIZE])
{
    struct object o;
    if (!object_find(r->old, name, &o) || o.vip != NONE || o.seat != 0)
        return NULL;
    const char *node = o.node == NONE ? NULL : r->names[o.node];
    const char *service = o.service == NONE ? NULL : r->names[core_node_count(r->old) + o.service];
    const char *successor = service != NULL ? service : node;
    if (successor == NULL)
        return NULL;
    if (node == NULL && o.node != NONE)
        node = core_node(r->old, o.node)->name;
    if (service == NULL)
        service = o.service == NONE ? "node" : service_name(core_service(r->old, o.service));
    if (o.check != NONE)
        text_format(renamed, ID_SIZE, "%s/%s/%s", service, node,
                    core_check_name(r->old, core_check(r->old, o.check)));
    else if (o.member != NONE)
        text_format(renamed, ID_SIZE, strstr(name, " on ") != NULL ? "%s on %s" : "%s/%s", service,
                    node);
    else
        text_copy(renamed, ID_SIZE, successor);
    return successor;
}

/* ---------------------------------------------------------------- what follows it */

static void move_silences(const struct renames *r, struct notifications *notifications,
                          struct effects *effects)
{
    char name[ID_SIZE];
    for (uint32_t i = 0; i < notifications->silence_count; i++) {
        struct silence *silence = &notifications->silences[i];
        if (rename_object(r, silence->object, name) == NULL)
            continue;
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, name,
                    "it keeps the %s by %s, which it had as %s",
                    silence->kind == SILENCE_DOWNTIME ? "downtime" : "acknowledgement",
                    silence->author, silence->object);
        text_copy(silence->object, sizeof(silence->object), name);
    }
    if (notifications->silence_count > 0)
        notifications_index(notifications);
}

/* The escalation of a critical problem counts from its beginning, and an acknowledgement covers a
 * problem only as grave as it was by then. The record knows of one of a cause, and the silences of
 * one that is newer than the record. */
static void continue_problems(const struct renames *r, struct machine *machine)
{
    Ephor__Notification m = EPHOR__NOTIFICATION__INIT;
    char name[ID_SIZE];
    m.problems = (Ephor__ProblemRecord **)calloc(machine->problems.count + 1,
                                                 sizeof(Ephor__ProblemRecord *));
    PRE(m.problems != NULL);
    for (uint32_t i = 0; i < machine->problems.count; i++) {
        Ephor__ProblemRecord *record = machine->problems.list[i];
        const char *successor =
            record->course->state == STATE_OK ? NULL : rename_object(r, record->key, name);
        if (successor == NULL)
            continue;
        message_set_text(&record->successor, successor);
        Ephor__ProblemRecord copy = EPHOR__PROBLEM_RECORD__INIT;
        copy.key = name;
        Ephor__ProblemCourse course = *record->course;
        course.alone_wall_ms = r->next->wall_ms; /* Its results return one by one. */
        copy.course = &course;
        if (course.state == STATE_CRITICAL || course.quiet == QUIET_ACKNOWLEDGED ||
            notifications_quiet(&machine->notifications, r->old, record->key, r->next->wall_ms,
                                NULL) == QUIET_ACKNOWLEDGED)
            m.problems[m.n_problems++] = message_copy(&copy);
    }
    problem_records_store(&machine->problems, &machine->notifications, &m, 0, NULL);
    for (size_t i = 0; i < m.n_problems; i++)
        ephor__problem_record__free_unpacked(m.problems[i], NULL);
    free((void *)m.problems);
}

static void move_waits(const struct renames *r, struct passive_waits *waits)
{
    struct passive_waits old = *waits;
    char name[ID_SIZE];
    *waits = (struct passive_waits){.list = NULL};
    for (size_t i = 0; i < old.count; i++)
        if (rename_object(r, old.list[i]->check, name) != NULL)
            message_set_text(&old.list[i]->check, name);
    passive_waits_store(waits, r->next, old.list, old.count);
    passive_waits_close(&old);
}

/* A check then awaits its next result as after a restart, which keeps its acknowledgement. */
static void keep_verdicts(const struct renames *r)
{
    char name[ID_SIZE];
    for (int32_t i = 0; i < core_check_count(r->old); i++) {
        const struct check *old = core_check(r->old, i);
        if (rename_object(r, core_check_id(r->old, old), name) == NULL ||
            core_find_check(r->next, name) == NONE)
            continue;
        struct check *check = core_check(r->next, core_find_check(r->next, name));
        check->told = old->told;
        onset_follow_rename(r->next, check, r->old, old);
        if (old->told != STATE_OK)
            text_copy(core_change_check(r->next, check)->text, TEXT_SIZE,
                      core_check_more(r->old, old)->text);
    }
}

bool renames_follow(struct machine *machine, struct core *next, struct effects *effects)
{
    struct renames r = {machine->core, next, NULL};
    bool is_any = r.old != NULL && r.old->rules >= RULES_PROBLEMS && find_renames(&r);
    if (is_any) {
        continue_problems(&r, machine);
        move_silences(&r, &machine->notifications, effects);
        move_waits(&r, &machine->passive_waits);
        keep_verdicts(&r);
    }
    free((void *)r.names);
    return is_any;
}

/* ---------------------------------------------------------------- receivers */

static uint64_t likeness_of_receiver(const Ephor__Receiver *r)
{
    uint64_t likeness = mix(mix(mix(r->kind, r->url), r->template_), r->secret);
    for (size_t i = 0; i < r->n_to; i++)
        likeness = mix(likeness, r->to[i]);
    for (size_t i = 0; i < r->n_command; i++)
        likeness = mix(likeness, r->command[i]);
    return likeness;
}

static size_t list_receivers(const Ephor__Policy *policy, const Ephor__Policy *other, bool is_old,
                             struct candidate *list)
{
    size_t count = 0;
    for (size_t i = 0; i < policy->n_receivers; i++) {
        const Ephor__Receiver *r = policy->receivers[i];
        size_t k = 0;
        while (k < other->n_receivers && strcmp(other->receivers[k]->name, r->name) != 0)
            k++;
        if (k == other->n_receivers)
            list[count++] =
                (struct candidate){likeness_of_receiver(r), r->name, is_old ? (int32_t)i : NONE};
    }
    return count;
}

void renames_follow_receivers(struct machine *machine, const Ephor__Policy *next)
{
    const Ephor__Policy *old = machine->policy;
    if (machine->core == NULL || machine->core->rules < RULES_PROBLEMS)
        return;
    struct candidate *list = calloc(old->n_receivers + next->n_receivers + 1, sizeof(*list));
    const char **names = (const char **)calloc(old->n_receivers + 1, sizeof(*names));
    PRE(list != NULL && names != NULL);
    size_t count = list_receivers(old, next, true, list);
    count += list_receivers(next, old, false, list + count);
    pair_candidates(list, count, names);
    for (size_t i = 0; i < old->n_receivers; i++)
        if (names[i] != NULL)
            notifications_rename_receiver(&machine->notifications, old->receivers[i]->name,
                                          names[i]);
    for (size_t i = 0; i < count; i++)
        if (list[i].place == NONE)
            notifications_add_receiver(&machine->notifications, list[i].name, machine->index);
    free((void *)names);
    free(list);
}
