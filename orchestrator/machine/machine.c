#include "orchestrator/machine/machine.h"

#include "orchestrator/core/addresses/cutover.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/diagnosis/diagnose.h"
#include "orchestrator/machine/adoption.h"
#include "orchestrator/machine/discovery/source_facts.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/gap_facts.h"
#include "orchestrator/machine/label_downtimes.h"
#include "orchestrator/machine/log_forks.h"
#include "orchestrator/machine/policy/definition.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/repair_facts.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>

void machine_init(struct machine *machine)
{
    memset(machine, 0, sizeof(*machine));
    registry_init(&machine->registry);
}

void machine_close(struct machine *machine)
{
    free(machine->core);
    ephor__policy__free_unpacked(machine->policy, NULL);
    shared_bytes_drop(machine->shared_policy);
    shared_bytes_drop(machine->written_policy);
    source_states_close(&machine->sources);
    free(machine->service_places);
    free(machine->more_lines);
    history_close(&machine->history);
    rolling_close(&machine->rolling);
    announcements_close(&machine->announcements);
    notifications_close(&machine->notifications);
    problem_records_close(&machine->problems);
    passive_waits_close(&machine->passive_waits);
    timeline_close(&machine->timeline);
    moves_close(&machine->moves);
    revocations_close(&machine->revocations);
    token_lists_close(&machine->token_lists);
    stored_files_close(&machine->files);
    login_results_close(&machine->logins);
    former_definitions_close(&machine->former_definitions);
    ephor__dropped_histories__free_unpacked(machine->dropped, NULL);
    machine_init(machine);
}

ProtobufCBinaryData machine_policy_bytes(const struct machine *machine)
{
    const ProtobufCBinaryData none = {.data = NULL};
    return machine->core == NULL ? none : machine->shared_policy->bytes;
}

ProtobufCBinaryData machine_written_policy(const struct machine *machine)
{
    const ProtobufCBinaryData active = machine_policy_bytes(machine);
    return machine->written_policy != NULL ? machine->written_policy->bytes
                                           : policy_sections(&active).proposed;
}

int machine_policy_fd(const struct machine *machine)
{
    return machine->core == NULL ? -1 : machine->shared_policy->fd;
}

Ephor__Policy *machine_policy(const struct machine *machine)
{
    const ProtobufCBinaryData bytes = machine_policy_bytes(machine);
    return machine->core == NULL ? NULL : policy_unpack(&bytes, NULL);
}

Ephor__Service *machine_service(const struct machine *machine, int32_t service)
{
    return policy_service_at(&machine->shared_policy->bytes, machine->service_places,
                             (size_t)service);
}

Ephor__Service *machine_service_for(const struct machine *machine, const struct order *order)
{
    Ephor__Service *service = machine_service(machine, order->service);
    int32_t member = dependency_member_on(machine->core, order->service, order->node);
    const Ephor__Service *former = member == NONE ? NULL : former_definition_of(machine, member);
    if (service == NULL)
        return NULL;
    definition_complete(service);
    if (former != NULL)
        definition_restore(service, former);
    return service;
}

static bool is_earlier_graft(const struct machine *machine, uint64_t policy_index)
{
    return machine->written_policy != NULL && policy_index >= machine_policy_number(machine) &&
           policy_index < machine->policy_index;
}

bool machine_is_previous_policy(const struct machine *machine, uint64_t policy_index)
{
    return (policy_index != 0 && policy_index == machine->previous_policy_index) ||
           is_earlier_graft(machine, policy_index);
}

uint32_t machine_renumber_check(const struct machine *machine, uint64_t policy_index,
                                uint32_t check)
{
    if (policy_index != machine->previous_policy_index)
        return check < machine->written_checks ? check : UINT32_MAX;
    return renumbering_apply(machine->previous_checks.pairs, machine->previous_checks.size, check);
}

bool machine_is_same_check(const struct machine *machine, uint64_t policy_index, uint32_t check)
{
    return policy_index == machine->core->policy_index ||
           (is_earlier_graft(machine, policy_index) &&
            machine_renumber_check(machine, policy_index, check) == check);
}

/* Opinions that were on their way while the policy changed count as if they had come before. */
static void renumber_opinions(const struct machine *machine, struct fact *fact,
                              struct fact_parts *parts)
{
    if (fact->kind != FACT_OPINIONS ||
        !machine_is_previous_policy(machine, fact->opinions.policy_index))
        return;
    for (uint32_t i = 0; i < fact->opinions.count; i++) {
        parts->changes[i].check =
            machine_renumber_check(machine, fact->opinions.policy_index, parts->changes[i].check);
        parts->changes[i].is_renumbered = true;
    }
    fact->opinions.policy_index = machine->policy_index;
}

/* The place of an author; a new one takes a free place, or that of the one longest unheard of. */
static struct author *place_of(struct machine *machine, uint32_t id)
{
    struct author *free_place = &machine->authors[0];
    for (uint32_t i = 0; i < AUTHORS_MAX; i++) {
        struct author *author = &machine->authors[i];
        if (author->id == id)
            return author;
        if (author->heard_index < free_place->heard_index)
            free_place = author;
    }
    *free_place = (struct author){.id = id};
    return free_place;
}

/* Is it the first time that the log has this? An author sends again, in order, what it has not
 * seen applied. */
static bool is_first_time(struct machine *machine, const Ephor__Fact *fact)
{
    machine->last =
        (struct author){.id = fact->author, .run = fact->run, .sequence = fact->sequence};
    if (fact->author == 0)
        return true;
    struct author *author = place_of(machine, fact->author);
    if (fact->previous > (author->run == fact->run ? author->sequence : 0)) {
        machine->last.id = 0; /* the one before it was lost: both are sent again, in order */
        return false;
    }
    author->heard_index = machine->index;
    if (author->run == fact->run && fact->sequence <= author->sequence)
        return false;
    if (author->run_before == fact->run && fact->run != 0)
        return false;
    if (author->run != fact->run)
        author->run_before = author->run;
    author->run = fact->run;
    author->sequence = fact->sequence;
    return true;
}

/* The core knows nothing of it, nor does its time go on. */
static void change_observers(struct machine *machine, const Ephor__Fact *fact,
                             struct effects *effects)
{
    if (fact_has_times(fact)) {
        registry_apply(&machine->registry, fact->observer, fact->wall_ms, effects);
        return;
    }
    journal_add(effects, SEVERITY_WARNING, EVENT_REFUSED, "observer", "its times are none");
    journal_reply(effects, false, "its times are none");
}

/* Two controllers may accept the same link at once, so only the log can decide which was first. */
static void request_silence(struct machine *machine, const Ephor__Fact *fact,
                            struct effects *effects)
{
    uint64_t ticket = machine->core->rules >= RULES_TICKETS ? fact->silence_request->ticket : 0;
    if (ticket != 0 && spent_tickets_have(&machine->spent_tickets, ticket)) {
        journal_reply(effects, false, "this link has already been used");
        return;
    }
    if (ticket != 0)
        spent_tickets_add(&machine->spent_tickets, ticket);
    if (!label_downtimes_apply(machine, fact->silence_request, fact->wall_ms, effects))
        notifications_apply(&machine->notifications, machine->core, fact->silence_request,
                            fact->wall_ms, effects);
}

/* What people know, and ask for. */
static void change_silence(struct machine *machine, const Ephor__Fact *fact,
                           struct effects *effects)
{
    if (!fact_has_times(fact))
        journal_reply(effects, false, "its times are none");
    else if (fact->body_case == EPHOR__FACT__BODY_SILENCE_REQUEST)
        request_silence(machine, fact, effects);
    else if (fact->body_case == EPHOR__FACT__BODY_ANNOUNCE)
        announcements_apply(&machine->announcements, machine->policy, fact->announce, fact->wall_ms,
                            effects);
    else if (fact->notification->n_problems > 0 && machine->core->rules >= RULES_PROBLEMS)
        problem_records_store(&machine->problems, &machine->notifications, fact->notification,
                              fact->wall_ms, effects);
    else if (fact->notification->n_waits > 0 && machine->core->rules >= RULES_PROBLEMS)
        passive_waits_store(&machine->passive_waits, machine->core, fact->notification->waits,
                            fact->notification->n_waits);
    else if (fact->notification->n_rechecks > 0)
        recheck_for_notifier(&machine->recheck, machine->core, machine->index, fact->notification);
    else
        notifications_report(&machine->notifications, machine->core->rules, fact->notification,
                             fact->wall_ms, effects);
}

static void apply_revocation(struct revocations *set, const Ephor__Revocation *fact,
                             struct effects *effects)
{
    size_t before = set->count;
    revocations_add(set, fact->keys, fact->n_keys);
    if (set->count == before)
        return;
    if (fact->n_keys == 1)
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, fact->controller,
                    "revoked the token %08x%s%s", (unsigned)(fact->keys[0] >> 32),
                    fact->name[0] == '\0' ? "" : " of ", fact->name);
    else
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, fact->controller,
                    "revoked %zu tokens%s%s", fact->n_keys,
                    fact->name[0] == '\0' ? "" : ", including one of ", fact->name);
}

/* These facts say who may get in, and what there is to edit. No decision depends on them. */
static bool is_for_people(const struct core *core, const Ephor__Fact *fact)
{
    return (fact->body_case == EPHOR__FACT__BODY_LOGOUT && core->rules >= RULES_TICKETS) ||
           (fact->body_case == EPHOR__FACT__BODY_REVOCATION && core->rules >= RULES_REVOCATIONS) ||
           (fact->body_case == EPHOR__FACT__BODY_TOKEN_LIST &&
            core->rules >= RULES_SHARED_TOKENS) ||
           (fact->body_case == EPHOR__FACT__BODY_STORED_FILES && core->rules >= RULES_FILES);
}

static void store_for_people(struct machine *machine, const Ephor__Fact *fact,
                             struct effects *effects)
{
    if (fact->body_case == EPHOR__FACT__BODY_LOGOUT) {
        spent_tickets_add(&machine->spent_tickets, fact->logout->ticket);
        journal_reply(effects, true, "logged out");
    } else if (fact->body_case == EPHOR__FACT__BODY_REVOCATION) {
        apply_revocation(&machine->revocations, fact->revocation, effects);
    } else if (fact->body_case == EPHOR__FACT__BODY_TOKEN_LIST) {
        token_lists_store(&machine->token_lists, fact->token_list);
    } else {
        stored_files_add(&machine->files, &machine->history, fact->stored_files);
    }
}

static bool has_verb(const Ephor__Fact *message, Ephor__Verb verb)
{
    return message->body_case == EPHOR__FACT__BODY_REQUEST && message->request->verb == verb;
}

/* All controllers have to skip what those of an earlier version skip. */
static bool is_too_new(const struct core *core, const Ephor__Fact *message)
{
    if (has_verb(message, EPHOR__VERB__STOP_SERVICE) ||
        has_verb(message, EPHOR__VERB__START_SERVICE))
        return core->rules < RULES_PLANNER;
    if (has_verb(message, EPHOR__VERB__ADOPT) || has_verb(message, EPHOR__VERB__HAND_BACK))
        return core->rules < RULES_CUTOVER;
    return core->rules < RULES_RESTART_RECHECK && (has_verb(message, EPHOR__VERB__RESTART_MEMBER) ||
                                                   has_verb(message, EPHOR__VERB__RECHECK));
}

static void follow_step(struct machine *machine, const Ephor__Fact *message,
                        struct effects *effects)
{
    if (has_verb(message, EPHOR__VERB__RECHECK))
        recheck_apply(&machine->recheck, machine->core, message->request, effects);
    else if (message->body_case == EPHOR__FACT__BODY_REACH)
        login_results_note_reach(&machine->logins, message->reach);
}

static void take_fact(struct machine *machine, uint64_t index, uint64_t term,
                      const Ephor__Fact *message, struct effects *effects, bool *adopted)
{
    struct fact_parts parts;
    struct fact fact;
    effects_clear(effects);
    if (adopted != NULL)
        *adopted = false;
    timeline_begin_entry(machine, index, term, message);
    machine->index = index;
    machine->term = term;
    machine->last.id = 0;
    if (message == NULL) {
        journal_add(effects, SEVERITY_ERROR, EVENT_REFUSED, "log", "entry %llu is not a fact",
                    (unsigned long long)index);
        return;
    }
    if (fact_has_times(message))
        machine->wall_ms = message->wall_ms;
    if (!is_first_time(machine, message))
        return;
    if (message->body_case == EPHOR__FACT__BODY_POLICY) {
        bool is_new = adoption_apply(machine, message, effects);
        if (adopted != NULL)
            *adopted = is_new;
    } else if (machine->core == NULL) {
        journal_reply(effects, false, "there is no policy yet");
    } else if (message->body_case == EPHOR__FACT__BODY_OBSERVER) {
        change_observers(machine, message, effects);
    } else if (message->body_case == EPHOR__FACT__BODY_SILENCE_REQUEST ||
               message->body_case == EPHOR__FACT__BODY_NOTIFICATION ||
               (message->body_case == EPHOR__FACT__BODY_ANNOUNCE &&
                machine->core->rules >= RULES_SAFE)) {
        change_silence(machine, message, effects);
    } else if (is_for_people(machine->core, message)) {
        store_for_people(machine, message, effects);
    } else if (message->body_case == EPHOR__FACT__BODY_REPAIR &&
               machine->core->rules >= RULES_ALONE) {
        repair_facts_apply(machine->core, message->repair, effects);
    } else if (source_facts_include(message) && machine->core->rules >= RULES_DISCOVERY) {
        bool is_new = source_facts_apply(machine, message, effects);
        if (adopted != NULL)
            *adopted = is_new;
    } else if (message->body_case == EPHOR__FACT__BODY_HISTORY_CHANGE &&
               machine->core->rules >= RULES_ALONE && fact_has_times(message)) {
        log_forks_apply(machine, message, effects);
    } else if (message->body_case == EPHOR__FACT__BODY_FRESH_LOGIN &&
               machine->core->rules >= RULES_ALONE) {
        login_results_store(&machine->logins, machine->core, message->fresh_login);
    } else if (rolling_takes(message)) {
        rolling_apply(&machine->rolling, machine->core, machine->policy, index, term, message,
                      effects);
    } else if (!is_too_new(machine->core, message) &&
               fact_from_message(message, index, term, &fact, &parts)) {
        renumber_opinions(machine, &fact, &parts);
        core_step(machine->core, &fact, effects);
        follow_step(machine, message, effects);
    } else {
        journal_add(effects, SEVERITY_WARNING, EVENT_REFUSED, "log",
                    "entry %llu is not known to this version", (unsigned long long)index);
    }
    if (machine->notifications.silence_count > 0)
        notifications_settle(&machine->notifications, machine->core,
                             fact_has_times(message) ? message->at_ms : machine->core->at_ms,
                             machine->wall_ms, effects);
    log_forks_note_entry(machine, message, effects);
    timeline_end_entry(machine, message, effects);
    moves_note(&machine->moves, machine->core, effects, index, machine->timeline.wall_ms);
}

/* One entry may move all services of a node, and the journal has to name each of them. */
static void lend_lines(struct machine *machine, struct effects *effects)
{
    const struct core *core = machine->core;
    if (machine->more_lines == NULL && core != NULL &&
        (core->shape.members + core->shape.vips > EFFECTS_MAX / 8 ||
         machine->written_policy != NULL))
        machine->more_lines = malloc(ENTRY_LINES_MAX * sizeof(*machine->more_lines));
    effects->more_lines = machine->more_lines;
    effects->more_max = machine->more_lines == NULL ? 0 : ENTRY_LINES_MAX - EFFECTS_MAX - 1;
}

void machine_take(struct machine *machine, uint64_t index, uint64_t term,
                  const Ephor__Fact *message, struct effects *effects, bool *adopted)
{
    effects->diagnoser = &journal_diagnoser;
    effects->is_logged = !machine->plans_itself;
    lend_lines(machine, effects);
    uint32_t rules = gap_facts_begin_entry(machine, term, message);
    take_fact(machine, index, term, message, effects, adopted);
    gap_facts_end_entry(machine, rules, message);
    former_definitions_release(machine);
    effects->more_max += machine->more_lines != NULL;
    if (effects->dropped > 0)
        journal_add(effects, SEVERITY_WARNING, EVENT_REFUSED, "journal",
                    "%u more lines of this entry are left out", effects->dropped);
    effects->more_max = 0;
    effects->is_logged = false;
}

void machine_apply(struct machine *machine, uint64_t index, uint64_t term, const void *bytes,
                   size_t size, struct effects *effects, bool *adopted)
{
    Ephor__Fact *message = message_unpack(&ephor__fact__descriptor, size, bytes);
    machine_take(machine, index, term, message, effects, adopted);
    ephor__fact__free_unpacked(message, NULL);
}
