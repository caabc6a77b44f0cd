#include "orchestrator/machine/discovery/source_facts.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/membership.h"
#include "orchestrator/machine/adoption.h"
#include "orchestrator/machine/discovery/departures.h"
#include "orchestrator/machine/discovery/discovered_services.h"
#include "orchestrator/machine/discovery/discovery.h"
#include "orchestrator/machine/discovery/saved_downtimes.h"
#include "orchestrator/machine/fact_message.h"

#include <stdlib.h>
#include <string.h>

enum { EVENTS_MAX = 20 };

/* The adoption frees the active policy and clears the effects, so texts are copied to the arena and
 * reported afterwards. */
struct change {
    struct machine *machine;
    const Ephor__Fact *fact;
    const Ephor__Source *source;
    struct arena arena;
    Ephor__SourceState state;
    struct source_entry *entries;
    const Ephor__Target **added;
    Ephor__SourceEvent **events; /* The first state.n_events are from earlier facts. */
    size_t added_count, event_count;
    uint32_t accepted_losses;
    bool changes_nodes;
};

static void *take(struct change *c, size_t count, size_t size)
{
    void *memory = arena_take(&c->arena, count * size + 1);
    PRE(memory != NULL);
    return memory;
}

static char *keep_text(struct change *c, const char *text)
{
    char clean[LINE_SIZE];
    size_t size = text_sanitize(clean, sizeof(clean), text, strlen(text));
    return memcpy(take(c, size, 1), clean, size);
}

static void note(struct change *c, const char *node, const char *text)
{
    Ephor__SourceEvent *event = take(c, 1, sizeof(*event));
    ephor__source_event__init(event);
    event->node = keep_text(c, node);
    event->text = keep_text(c, text);
    event->wall_ms = c->fact->wall_ms;
    c->events[c->event_count++] = event;
}

static void set_absent(struct change *c, int32_t node, int64_t since_ms, bool is_leaving)
{
    Ephor__AbsentNode *absence = &c->entries[node].absence;
    if (absence->name == NULL) {
        ephor__absent_node__init(absence);
        absence->name = keep_text(c, core_node(c->machine->core, node)->name);
        absence->since_ms = since_ms;
    }
    absence->leaving |= is_leaving;
    absence->relabelled = NULL;
}

static int32_t find_own(const struct change *c, const char *name)
{
    int32_t node = core_find_node(c->machine->core, name);
    return node != NONE && discovery_owns(c->source, c->machine->policy->nodes[node]) ? node : NONE;
}

static void begin(struct change *c, size_t targets)
{
    size_t nodes = c->machine->policy->n_nodes;
    c->state = *discovery_state(c->machine, c->source->name);
    c->state.name = keep_text(c, c->source->name);
    c->entries = take(c, nodes, sizeof(*c->entries));
    c->added = take(c, targets, sizeof(void *));
    c->events = take(c, c->state.n_events + 2 * nodes + targets, sizeof(void *));
    for (size_t i = 0; i < c->state.n_events; i++)
        c->events[c->event_count++] = c->state.events[i];
    for (size_t i = 0; i < c->state.n_absent; i++) {
        const Ephor__AbsentNode *absence = c->state.absent[i];
        int32_t node = find_own(c, absence->name);
        if (node == NONE)
            continue;
        set_absent(c, node, absence->since_ms, absence->leaving);
        c->entries[node].absence.relabelled = absence->relabelled;
    }
}

/* ---------------------------------------------------------------- what the facts say */

static void set_problem(struct change *c, const char *problem)
{
    if (c->state.problem[0] == '\0' || problem[0] == '\0')
        c->state.problem_since_ms = problem[0] == '\0' ? 0 : c->fact->at_ms;
    c->state.problem = keep_text(c, problem);
}

static bool has_memberships(const struct change *c)
{
    return c->machine->core->rules >= RULES_MEMBERSHIP;
}

static void note_target(struct change *c, const Ephor__Target *target, const char *verb)
{
    char text[LINE_SIZE];
    c->changes_nodes = true;
    text_format(text, sizeof(text), "%s, with the address %s", verb, target->address);
    note(c, target->name, text);
}

static void take_target(struct change *c, const Ephor__Target *target, size_t *room)
{
    char text[LINE_SIZE];
    int32_t node;
    enum target_effect effect =
        discovery_judge_target(c->machine, c->source, target, room, &node, text);
    if (node != NONE && target->leaving)
        set_absent(c, node, c->fact->at_ms, true);
    else if (node != NONE)
        c->entries[node].absence.name = NULL;
    if (node != NONE && !target->leaving)
        c->entries[node].listed = target;
    if (effect == TARGET_NEW) {
        c->added[c->added_count++] = target;
        note_target(c, target, "added");
    } else if (effect == TARGET_CHANGED) {
        c->entries[node].update = target;
        if (!has_memberships(c))
            note_target(c, target, "changed");
    }
}

static void take_change(struct change *c, const Ephor__SourceChange *change)
{
    size_t room = discovery_room(c->machine->policy, c->source);
    set_problem(c, change->problem);
    if (change->problem[0] != '\0')
        return;
    if (c->state.refused == 0 || change->refused == 0)
        c->state.refused_since_ms = change->refused == 0 ? 0 : c->fact->at_ms;
    c->state.answered_wall_ms =
        change->answered_wall_ms > 0 && change->answered_wall_ms < TIME_MAX_MS
            ? change->answered_wall_ms
            : c->fact->wall_ms;
    if (has_memberships(c) && change->read_ms > 0)
        c->state.read_ms = change->read_ms < c->fact->at_ms ? change->read_ms : c->fact->at_ms;
    c->state.listed = change->listed;
    c->changes_nodes |= change->n_empty_groups + change->n_ended_services > 0;
    c->state.refused = change->refused;
    c->state.refusal = keep_text(c, change->refusal);
    for (size_t i = 0; i < change->n_targets; i++)
        take_target(c, change->targets[i], &room);
    for (size_t i = 0; i < change->n_absent; i++) {
        int32_t node = find_own(c, change->absent[i]);
        if (node != NONE)
            set_absent(c, node, c->fact->at_ms, false);
    }
}

static bool take_acceptance(struct change *c, const Ephor__AcceptAbsence *accept,
                            struct effects *effects)
{
    for (size_t i = 0; i < accept->n_nodes; i++) {
        int32_t node = find_own(c, accept->nodes[i]);
        int32_t service = core_find_service(c->machine->core, accept->nodes[i]);
        if (node == NONE && service != NONE && has_memberships(c) &&
            source_may_supply(c->machine, c->source, service))
            continue;
        if (node == NONE || c->entries[node].absence.name == NULL) {
            journal_reply(effects, false,
                          "'%.60s' is not an absent node of source %s; see 'ephorctl discover'",
                          accept->nodes[i], c->source->name);
            return false;
        }
        c->entries[node].absence.leaving = true;
    }
    for (size_t i = 0; accept->n_nodes == 0 && i < c->machine->policy->n_nodes; i++)
        c->entries[i].absence.leaving = true;
    return true;
}

/* ---------------------------------------------------------------- what follows from them */

static void accept_losses(struct change *c, const Ephor__AcceptAbsence *accept)
{
    struct core *core = c->machine->core;
    for (size_t i = 0; i < (accept->n_nodes > 0 ? accept->n_nodes : core->shape.services); i++) {
        int32_t service =
            accept->n_nodes > 0 ? core_find_service(core, accept->nodes[i]) : (int32_t)i;
        if (service != NONE && pool_of(core, core_service(core, service))->vacant > 0 &&
            source_may_supply(c->machine, c->source, service))
            c->accepted_losses += departures_accept(core, service);
        /* The graft ends an empty service that is named. */
        c->changes_nodes |=
            accept->n_nodes > 0 && discovered_service_at(c->machine, service) != NULL;
    }
}

/* Returns until when the previous list is known to have been valid. */
static int64_t find_listed_ms(const struct change *c)
{
    int64_t read_ms = discovery_state(c->machine, c->state.name)->read_ms;
    if (c->fact->body_case != EPHOR__FACT__BODY_SOURCE_CHANGE || read_ms <= 0)
        return c->fact->at_ms;
    int64_t changed_ms = c->fact->source_change->changed_ms;
    return changed_ms > read_ms ? changed_ms : read_ms;
}

/* Labels that were held back are judged again with each fact. */
static void take_memberships(struct change *c)
{
    struct machine *machine = c->machine;
    struct source_entry *end = c->entries + machine->policy->n_nodes;
    bool is_failing = c->state.problem[0] != '\0';
    if (c->fact->at_ms > machine->core->at_ms)
        machine->core->at_ms = c->fact->at_ms;
    for (struct source_entry *e = c->entries; e < end; e++)
        if (e->absence.name != NULL && e->absence.relabelled != NULL &&
            (!is_failing || e->absence.leaving))
            take_target(c, e->absence.relabelled, &(size_t){0});
    departures_guard_labels(machine, c->source, c->entries, c->fact->at_ms);
    for (const struct source_entry *e = c->entries; e < end; e++)
        if (e->update != NULL)
            note_target(c, e->update, "changed");
    departures_note(machine, c->source, c->entries, find_listed_ms(c), is_failing);
    if (c->fact->body_case == EPHOR__FACT__BODY_ACCEPT_ABSENCE)
        accept_losses(c, c->fact->accept_absence);
}

/* A graft has already been a step of the core, whose effects have to stay. */
static void settle_memberships(struct change *c, struct effects *effects)
{
    struct machine *machine = c->machine;
    const struct fact tick = {.kind = FACT_TICK,
                              .index = machine->index,
                              .term = machine->term,
                              .at_ms = c->fact->at_ms,
                              .wall_ms = c->fact->wall_ms};
    if (!c->changes_nodes) {
        core_step(machine->core, &tick, effects);
        return;
    }
    bool is_first_list = discovery_state(machine, c->state.name)->answered_wall_ms == 0;
    for (size_t i = 0; i < c->added_count; i++)
        departures_note_arrival(machine->core, c->added[i], is_first_list);
    saved_downtimes_restore(machine);
    core_settle(machine->core, effects);
}

static const char *why_removed(const struct change *c, int32_t node)
{
    if (!c->entries[node].absence.leaving)
        return discovery_failing_ms(c->machine->core, node) != 0
                   ? "removed, because it is absent and its checks fail"
                   : "removed, because it was absent for longer than keep_absent";
    return c->fact->body_case == EPHOR__FACT__BODY_ACCEPT_ABSENCE
               ? "removed, because an operator has accepted its absence"
               : "removed, because it has left or was replaced";
}

/* Returns true if the node stays. */
static bool settle_absence(struct change *c, int32_t node)
{
    Ephor__AbsentNode *absence = &c->entries[node].absence;
    bool was_absent = discovery_absence(c->machine, node) != NULL;
    if (absence->name == NULL) {
        if (was_absent && (c->entries[node].update == NULL || !has_memberships(c)))
            note(c, core_node(c->machine->core, node)->name, "listed again");
        return true;
    }
    enum listing_state listing =
        c->state.problem[0] != '\0' && !absence->leaving
            ? LISTING_KEPT
            : discovery_judge_absence(c->machine, node, absence, c->fact->at_ms);
    if (listing == LISTING_GOING) {
        note(c, absence->name, why_removed(c, node));
        c->state.removed++;
        c->changes_nodes = true;
        return false;
    }
    if (!was_absent)
        note(c, absence->name,
             absence->relabelled != NULL
                 ? "absent from a service by its labels, but kept until its checks fail"
             : listing == LISTING_KEPT ? "absent, but kept until its checks fail"
                                       : "absent, but kept until its services have moved");
    c->state.absent[c->state.n_absent++] = absence;
    return true;
}

static int compare_absences(const void *a, const void *b)
{
    return strcmp((*(Ephor__AbsentNode *const *)a)->name, (*(Ephor__AbsentNode *const *)b)->name);
}

/* Nodes keep their order, so that most of them keep their numbers. */
static bool settle(struct change *c, struct effects *effects, char refusal[LINE_SIZE])
{
    const Ephor__Policy *policy = c->machine->policy;
    struct instance *instances = take(c, policy->n_nodes + c->added_count, sizeof(*instances));
    size_t count = 0;
    c->state.absent = take(c, policy->n_nodes, sizeof(void *));
    c->state.n_absent = 0;
    for (size_t i = 0; i < policy->n_nodes; i++) {
        const Ephor__Node *node = policy->nodes[i];
        if (node->discovered == NULL ||
            (discovery_owns(c->source, node) && !settle_absence(c, (int32_t)i)))
            continue;
        instances[count].source = discovery_find_source(policy, node->discovered->source);
        instances[count++].target =
            c->entries[i].update != NULL ? *c->entries[i].update : discovery_target_of(node);
    }
    for (size_t i = 0; i < c->added_count; i++)
        instances[count++] = (struct instance){c->source, *c->added[i]};
    c->state.added += c->added_count;
    qsort(c->state.absent, c->state.n_absent, sizeof(void *), compare_absences);
    return !c->changes_nodes ||
           adoption_graft(c->machine, instances, count, c->fact, effects, refusal);
}

static void report(const struct change *c, struct effects *effects)
{
    const Ephor__SourceState *old = discovery_state(c->machine, c->state.name), *now = &c->state;
    if (now->problem[0] != '\0' && old->problem[0] == '\0')
        journal_add(effects, SEVERITY_WARNING, EVENT_DISCOVERY, now->name,
                    "the source fails, and its nodes stay: %s", now->problem);
    else if (now->problem[0] == '\0' && old->problem[0] != '\0')
        journal_add(effects, SEVERITY_INFO, EVENT_DISCOVERY, now->name, "the source works again");
    if (now->refused > old->refused)
        journal_add(effects, SEVERITY_WARNING, EVENT_DISCOVERY, now->name,
                    "%u of %u targets refused: %s", now->refused, now->listed, now->refusal);
    if (c->fact->body_case == EPHOR__FACT__BODY_ACCEPT_ABSENCE)
        journal_add(effects, SEVERITY_INFO, EVENT_DISCOVERY, now->name,
                    "%s has accepted the absence of nodes", c->fact->accept_absence->author);
    for (size_t i = old->n_events; i < c->event_count; i++)
        journal_add(effects, SEVERITY_INFO, EVENT_DISCOVERY, c->events[i]->node, "%s (source %s)",
                    c->events[i]->text, now->name);
    char losses[TEXT_SIZE] = "";
    if (c->accepted_losses > 0)
        text_format(losses, sizeof(losses), ", %u lost and no longer expected", c->accepted_losses);
    journal_reply(effects, true, "%llu removed, %zu still absent%s",
                  (unsigned long long)(now->removed - old->removed), now->n_absent, losses);
}

static void finish(struct change *c, struct effects *effects)
{
    char refusal[LINE_SIZE];
    if (has_memberships(c))
        take_memberships(c);
    if (!settle(c, effects, refusal)) {
        c->event_count = 0;
        begin(c, 0);
        c->changes_nodes = false;
        set_problem(c, refusal);
    }
    if (has_memberships(c))
        settle_memberships(c, effects);
    report(c, effects);
    c->state.n_events = c->event_count < EVENTS_MAX ? c->event_count : EVENTS_MAX;
    c->state.events = c->events + (c->event_count - c->state.n_events);
    source_states_store(&c->machine->sources, &c->state);
}

bool source_facts_include(const Ephor__Fact *fact)
{
    return fact->body_case == EPHOR__FACT__BODY_SOURCE_CHANGE ||
           fact->body_case == EPHOR__FACT__BODY_ACCEPT_ABSENCE;
}

bool source_facts_apply(struct machine *machine, const Ephor__Fact *fact, struct effects *effects)
{
    bool is_change = fact->body_case == EPHOR__FACT__BODY_SOURCE_CHANGE;
    const char *name = is_change ? fact->source_change->source : fact->accept_absence->source;
    struct change c = {
        .machine = machine, .fact = fact, .source = discovery_find_source(machine->policy, name)};
    if (c.source == NULL || machine->written_policy == NULL || !fact_has_times(fact)) {
        journal_reply(effects, false, "there is no source '%.60s'; see 'ephorctl discover'", name);
        return false;
    }
    begin(&c, is_change ? fact->source_change->n_targets : 0);
    if (is_change)
        take_change(&c, fact->source_change);
    if (is_change || take_acceptance(&c, fact->accept_absence, effects))
        finish(&c, effects);
    arena_close(&c.arena);
    return c.changes_nodes;
}
