#include "orchestrator/machine/discovery/comparison.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/machine/discovery/departures.h"
#include "orchestrator/machine/discovery/discovered_services.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

enum {
    CHANGE_SIZE_MAX = 512 << 10,
    CHANGE_NODES_MAX = 4000, /* The journal has room for a line about each. */
    LARGE_NODES = 2000,
    COLLECT_MS = 15000,
    REUSE_MS = 60000, /* Another source may report a new instance this much earlier. */
    ALIASES_MAX = 16,
    RENEW_MS = 60000,
    PAUSE_MIN_MS = 250,
    OBJECTS_PER_PAUSE_MS = 10,
};

struct absentee { /* It was already absent, and has not announced its departure. */
    Ephor__Target target;
    int32_t node;
};

struct comparison {
    const struct machine *machine;
    const Ephor__Source *source;
    Ephor__SourceChange change;
    size_t size;
    bool *is_listed; /* by node */
    struct absentee *absentees;
    size_t absentee_count;
    char refusal[LINE_SIZE];
};

static bool has_room(const struct comparison *c)
{
    return c->size < CHANGE_SIZE_MAX && c->change.n_targets + c->change.n_absent < CHANGE_NODES_MAX;
}

static void add_target(struct comparison *c, Ephor__Target *target)
{
    c->size += ephor__target__get_packed_size(target);
    c->change.targets[c->change.n_targets++] = target;
}

static void compare_target(struct comparison *c, Ephor__Target *target, size_t *room)
{
    char reason[LINE_SIZE];
    int32_t node;
    enum target_effect effect =
        discovery_judge_target(c->machine, c->source, target, room, &node, reason);
    bool differs = effect == TARGET_NEW || effect == TARGET_CHANGED;
    if (effect == TARGET_REFUSED && c->change.refused++ == 0)
        text_copy(c->refusal, sizeof(c->refusal), reason);
    if (node != NONE) {
        const Ephor__AbsentNode *absence = discovery_absence(c->machine, node);
        c->is_listed[node] = true;
        differs |= target->leaving ? absence == NULL || !absence->leaving : absence != NULL;
        if (absence != NULL && absence->relabelled != NULL)
            differs = !message_equals(absence->relabelled, target);
        else if (c->machine->core->rules >= RULES_MEMBERSHIP && !target->leaving)
            differs |= departures_condition(target) !=
                       core_node(c->machine->core, node)->listing.condition;
    }
    if (differs && has_room(c))
        add_target(c, target);
}

static int compare_places(const void *one, const void *other)
{
    const Ephor__Target *a = one, *b = other;
    return a->port == b->port ? strcmp(a->address, b->address) : a->port < b->port ? -1 : 1;
}

static void compare_unlisted(struct comparison *c, int32_t node)
{
    const Ephor__AbsentNode *absence = discovery_absence(c->machine, node);
    const Ephor__Node *own = c->machine->policy->nodes[node];
    if (absence == NULL || absence->relabelled != NULL)
        c->change.absent[c->change.n_absent++] = own->name;
    else if (!absence->leaving)
        c->absentees[c->absentee_count++] = (struct absentee){discovery_target_of(own), node};
}

static int32_t first_service(const struct core *core, const struct node *node)
{
    return node->members == NONE ? NONE : core_member(core, node->members)->service;
}

/* One instance may be listed for several services, so only a newcomer takes it from another. One
 * that belongs to no service may be the same instance without its labels. */
static bool replaces(const struct comparison *c, int32_t listed, int32_t absent)
{
    const struct core *core = c->machine->core;
    const struct node *fresh = core_node(core, listed), *old = core_node(core, absent);
    const Ephor__TargetUrl *url = c->machine->policy->nodes[absent]->discovered->url;
    if (url != NULL &&
        (url->scheme[0] != '\0' || url->path[0] != '\0')) /* A server has many URLs. */
        return false;
    if (discovery_owns(c->source, c->machine->policy->nodes[listed])) {
        if (!c->is_listed[listed] || core->rules < RULES_MEMBERSHIP)
            return c->is_listed[listed];
        if (first_service(core, fresh) == first_service(core, old))
            return true;
    }
    return fresh->members != NONE && fresh->listing.joined_ms > old->listing.joined_ms &&
           fresh->listing.joined_ms + c->source->interval_ms + REUSE_MS >=
               discovery_absence(c->machine, absent)->since_ms;
}

/* A pod is a node for each of its services, so the neighbours may have the same place. */
static void replace_around(struct comparison *c, int32_t listed, size_t found)
{
    size_t i = found > ALIASES_MAX ? found - ALIASES_MAX : 0;
    for (; i <= found + ALIASES_MAX && i < c->absentee_count && has_room(c); i++) {
        struct absentee *old = &c->absentees[i];
        if (old->target.leaving || compare_places(old, &c->absentees[found]) != 0 ||
            !replaces(c, listed, old->node))
            continue;
        old->target.leaving = true;
        add_target(c, &old->target);
    }
}

/* The checks of an absent node would never fail if a new instance has taken over its address. */
static void find_replaced(struct comparison *c)
{
    const Ephor__Policy *policy = c->machine->policy;
    qsort(c->absentees, c->absentee_count, sizeof(*c->absentees), compare_places);
    for (int32_t i = 0; i < (int32_t)policy->n_nodes && has_room(c); i++) {
        if (policy->nodes[i]->discovered == NULL)
            continue;
        const Ephor__Target place = discovery_target_of(policy->nodes[i]);
        struct absentee *old =
            bsearch(&place, c->absentees, c->absentee_count, sizeof(*old), compare_places);
        if (old != NULL && discovery_absence(c->machine, i) == NULL)
            replace_around(c, i, (size_t)(old - c->absentees));
    }
}

static void compare_lists(struct comparison *c, const Ephor__SourceAnswer *answer)
{
    const Ephor__Policy *policy = c->machine->policy;
    size_t room = discovery_room(policy, c->source);
    c->change.listed = (uint32_t)answer->n_targets;
    for (size_t i = 0; i < answer->n_targets; i++)
        if (!answer->is_partial ||
            core_find_node(c->machine->core, answer->targets[i]->name) == NONE)
            compare_target(c, answer->targets[i], &room);
    if (c->change.refused == 0)
        text_sanitize(c->refusal, sizeof(c->refusal), answer->loss, strlen(answer->loss));
    for (size_t i = 0; i < policy->n_nodes && has_room(c) && !answer->is_partial; i++)
        if (!c->is_listed[i] && discovery_owns(c->source, policy->nodes[i]))
            compare_unlisted(c, (int32_t)i);
    if (c->absentee_count > 0)
        find_replaced(c);
    c->change.changed_ms = answer->changed_ms;
    c->change.read_ms = has_room(c) && !answer->is_partial ? answer->read_ms : 0;
}

/* The nodes of a wave fail one by one. In a large policy they are removed together, unless a
 * service seems to be down because of them. health_of_service would give the same answer, but
 * reads all members each time. */
static bool can_wait(const struct core *core, int32_t node, int64_t at_ms)
{
    for (int32_t i = core_node(core, node)->members; i != NONE;
         i = core_member(core, i)->next_on_node)
        if (core_service(core, core_member(core, i)->service)->verdict == STATE_CRITICAL)
            return false;
    return core->shape.nodes >= LARGE_NODES &&
           at_ms - discovery_failing_ms(core, node) < COLLECT_MS;
}

static bool is_needed(const struct comparison *c, int64_t at_ms)
{
    const Ephor__SourceState *state = discovery_state(c->machine, c->source->name);
    const Ephor__SourceChange *change = &c->change;
    for (size_t i = 0; i < state->n_absent; i++) {
        int32_t node = core_find_node(c->machine->core, state->absent[i]->name);
        if (node != NONE && discovery_listing(c->machine, node, at_ms) == LISTING_GOING &&
            !can_wait(c->machine->core, node, at_ms))
            return true;
    }
    if (change->problem[0] != '\0' || state->problem[0] != '\0')
        return strcmp(change->problem, state->problem) != 0;
    if (c->machine->core->rules >= RULES_MEMBERSHIP && change->read_ms > state->read_ms &&
        change->read_ms >= discovery_reread_ms(c->machine, c->source))
        return true;
    return change->n_targets + change->n_absent > 0 || change->listed != state->listed ||
           change->refused != state->refused ||
           change->n_empty_groups + change->n_ended_services > 0 ||
           (change->refusal[0] == '\0') != (state->refusal[0] == '\0') ||
           llabs(change->answered_wall_ms - state->answered_wall_ms) >= RENEW_MS;
}

Ephor__SourceChange *discovery_compare(const struct machine *machine, const Ephor__Source *source,
                                       const Ephor__SourceAnswer *answer, int64_t answered_wall_ms,
                                       int64_t at_ms)
{
    struct comparison c = {
        .machine = machine, .source = source, .change = EPHOR__SOURCE_CHANGE__INIT};
    char problem[LINE_SIZE];
    if (machine->core->rules <
        (machine->policy->n_sources > EARLIER_SOURCES_MAX ? RULES_MANY_SOURCES : RULES_DISCOVERY))
        return NULL;
    text_sanitize(problem, sizeof(problem), answer->problem, strlen(answer->problem));
    c.change.source = source->name;
    c.change.problem = problem;
    c.change.refusal = c.refusal;
    c.change.answered_wall_ms = answered_wall_ms;
    c.change.targets = malloc(CHANGE_NODES_MAX * sizeof(void *));
    c.change.absent = malloc(CHANGE_NODES_MAX * sizeof(void *));
    c.absentees =
        calloc(discovery_state(machine, source->name)->n_absent + 1, sizeof(*c.absentees));
    c.is_listed = calloc(machine->policy->n_nodes + 1, sizeof(bool));
    PRE(c.change.targets != NULL && c.change.absent != NULL && c.absentees != NULL &&
        c.is_listed != NULL);
    if (answer->problem[0] == '\0')
        compare_lists(&c, answer);
    struct arena arena = {NULL};
    discovered_services_compare(machine, source, answer, at_ms, &arena, &c.change);
    Ephor__SourceChange *change = is_needed(&c, at_ms) ? message_copy(&c.change) : NULL;
    arena_close(&arena);
    free(c.change.targets);
    free(c.change.absent);
    free(c.absentees);
    free(c.is_listed);
    return change;
}

int64_t discovery_pause_ms(const struct machine *machine)
{
    const struct core_shape *shape = &machine->core->shape;
    return PAUSE_MIN_MS + (shape->nodes + shape->checks) / OBJECTS_PER_PAUSE_MS;
}

int64_t discovery_failed_ms(const struct machine *machine, const Ephor__Source *source)
{
    int64_t latest_ms = 0;
    for (int32_t i = 0; i < core_node_count(machine->core); i++) {
        if (!discovery_owns(source, machine->policy->nodes[i]))
            continue;
        int64_t since_ms = discovery_failing_ms(machine->core, i);
        if (since_ms > latest_ms && discovery_absence(machine, i) == NULL)
            latest_ms = since_ms;
    }
    return latest_ms;
}

int64_t discovery_reread_ms(const struct machine *machine, const Ephor__Source *source)
{
    int64_t next_ms = NEVER_MS;
    for (int32_t i = 0; i < core_node_count(machine->core); i++) {
        if (!discovery_owns(source, machine->policy->nodes[i]))
            continue;
        int64_t due_ms = departures_reread_ms(machine, i);
        next_ms = due_ms < next_ms ? due_ms : next_ms;
    }
    return next_ms;
}
