#include "orchestrator/machine/discovery/comparison.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

enum {
    CHANGE_SIZE_MAX = 512 << 10,
    CHANGE_NODES_MAX = 4000, /* The journal has room for a line about each. */
    LARGE_NODES = 2000,
    COLLECT_MS = 15000,
    RENEW_MS = 60000,
    PAUSE_MIN_MS = 250,
    OBJECTS_PER_PAUSE_MS = 10,
};

struct comparison {
    const struct machine *machine;
    const Ephor__Source *source;
    Ephor__SourceChange change;
    size_t size;
    bool *is_listed;               /* by node */
    const Ephor__Target **stayers; /* These are listed, and already in the policy. */
    size_t stayer_count;
    Ephor__Target *replaced; /* by their places in change.targets */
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
    if (effect == TARGET_SAME && !target->leaving)
        c->stayers[c->stayer_count++] = target;
    if (node != NONE) {
        const Ephor__AbsentNode *absence = discovery_absence(c->machine, node);
        c->is_listed[node] = true;
        differs |= target->leaving ? absence == NULL || !absence->leaving : absence != NULL;
    }
    if (differs && has_room(c))
        add_target(c, target);
}

static int compare_places(const void *one, const void *other)
{
    const Ephor__Target *a = *(Ephor__Target *const *)one, *b = *(Ephor__Target *const *)other;
    return a->port == b->port ? strcmp(a->address, b->address) : a->port < b->port ? -1 : 1;
}

/* The checks of an absent node would never fail if a new instance has taken over its address. */
static void compare_unlisted(struct comparison *c, int32_t node)
{
    const Ephor__AbsentNode *absence = discovery_absence(c->machine, node);
    Ephor__Target *target = &c->replaced[c->change.n_targets];
    *target = discovery_target_of(c->machine->policy->nodes[node]);
    target->leaving = true;
    if (absence == NULL)
        c->change.absent[c->change.n_absent++] = target->name;
    else if (!absence->leaving &&
             bsearch(&target, c->stayers, c->stayer_count, sizeof(void *), compare_places) != NULL)
        add_target(c, target);
}

static void compare_lists(struct comparison *c, const Ephor__SourceAnswer *answer)
{
    const Ephor__Policy *policy = c->machine->policy;
    size_t room = discovery_room(policy, c->source);
    c->change.listed = (uint32_t)answer->n_targets;
    for (size_t i = 0; i < answer->n_targets; i++)
        compare_target(c, answer->targets[i], &room);
    if (discovery_state(c->machine, c->source->name)->n_absent > 0)
        qsort(c->stayers, c->stayer_count, sizeof(void *), compare_places);
    for (size_t i = 0; i < policy->n_nodes && has_room(c); i++)
        if (!c->is_listed[i] && discovery_owns(c->source, policy->nodes[i]))
            compare_unlisted(c, (int32_t)i);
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
    return change->n_targets + change->n_absent > 0 || change->listed != state->listed ||
           change->refused != state->refused ||
           llabs(change->answered_wall_ms - state->answered_wall_ms) >= RENEW_MS;
}

Ephor__SourceChange *discovery_compare(const struct machine *machine, const Ephor__Source *source,
                                       const Ephor__SourceAnswer *answer, int64_t answered_wall_ms,
                                       int64_t at_ms)
{
    struct comparison c = {
        .machine = machine, .source = source, .change = EPHOR__SOURCE_CHANGE__INIT};
    char problem[LINE_SIZE];
    if (machine->core->rules < RULES_DISCOVERY)
        return NULL;
    text_sanitize(problem, sizeof(problem), answer->problem, strlen(answer->problem));
    c.change.source = source->name;
    c.change.problem = problem;
    c.change.refusal = c.refusal;
    c.change.answered_wall_ms = answered_wall_ms;
    c.change.targets = malloc(CHANGE_NODES_MAX * sizeof(void *));
    c.change.absent = malloc(CHANGE_NODES_MAX * sizeof(void *));
    c.replaced = malloc(CHANGE_NODES_MAX * sizeof(*c.replaced));
    c.stayers = calloc(answer->n_targets + 1, sizeof(void *));
    c.is_listed = calloc(machine->policy->n_nodes + 1, sizeof(bool));
    PRE(c.change.targets != NULL && c.change.absent != NULL && c.replaced != NULL &&
        c.stayers != NULL && c.is_listed != NULL);
    if (answer->problem[0] == '\0')
        compare_lists(&c, answer);
    Ephor__SourceChange *change = is_needed(&c, at_ms) ? message_copy(&c.change) : NULL;
    free(c.change.targets);
    free(c.change.absent);
    free(c.replaced);
    free(c.stayers);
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
        int64_t since_ms = discovery_failing_ms(machine->core, i);
        if (since_ms > latest_ms && discovery_owns(source, machine->policy->nodes[i]) &&
            discovery_absence(machine, i) == NULL)
            latest_ms = since_ms;
    }
    return latest_ms;
}
