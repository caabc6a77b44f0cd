/* Facts out of their messages. The core's enums and the messages' have the same numbers; what is
 * out of range is refused here, so that the core can rely on them. */
#include "orchestrator/machine/fact_message.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/steps.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum { FACT_POLICY = 10, ADOPTED_POLICY = 1 }; /* numbers of fields */

/* The message without one of its fields. */
static void *unpack_without(const ProtobufCMessageDescriptor *type,
                            const ProtobufCBinaryData *bytes, const struct field *field)
{
    size_t before = (size_t)(field->start - bytes->data), size = bytes->len - field->size;
    uint8_t *rest = malloc(size + 1);
    PRE(rest != NULL);
    memcpy(rest, bytes->data, before);
    memcpy(rest + before, field->start + field->size, size - before);
    void *message = message_unpack(type, size, rest);
    free(rest);
    return message;
}

Ephor__Fact *fact_unpack(const void *bytes, size_t size, ProtobufCBinaryData *policy)
{
    const ProtobufCBinaryData whole = {.data = (uint8_t *)(uintptr_t)bytes, .len = size};
    struct field_walk walk = field_walk(&whole);
    struct field body, said;
    *policy = (ProtobufCBinaryData){.data = NULL};
    if (!field_find(&walk, FACT_POLICY, &body) || !body.is_sized)
        return message_unpack(&ephor__fact__descriptor, size, bytes);
    walk = field_walk(&body.data);
    if (!field_find(&walk, ADOPTED_POLICY, &said) || !said.is_sized)
        return message_unpack(&ephor__fact__descriptor, size, bytes);
    Ephor__Fact *fact = unpack_without(&ephor__fact__descriptor, &whole, &body);
    Ephor__PolicyAdopted *adopted =
        unpack_without(&ephor__policy_adopted__descriptor, &body.data, &said);
    bool is_whole = fact != NULL && adopted != NULL &&
                    fact->body_case == EPHOR__FACT__BODY__NOT_SET && adopted->policy.len == 0;
    if (is_whole) {
        fact->body_case = EPHOR__FACT__BODY_POLICY;
        fact->policy = adopted;
        *policy = said.data;
        return fact;
    }
    ephor__fact__free_unpacked(fact, NULL);
    ephor__policy_adopted__free_unpacked(adopted, NULL);
    return message_unpack(&ephor__fact__descriptor, size, bytes); /* it says something twice */
}

static bool opinions_from_message(const Ephor__Opinions *m, struct fact *fact,
                                  struct opinion_change changes[OPINIONS_MAX])
{
    if (m->n_changes > OPINIONS_MAX)
        return false;
    for (size_t i = 0; i < m->n_changes; i++) {
        if ((unsigned)m->changes[i]->state > STATE_UNKNOWN)
            return false;
        if ((unsigned)m->changes[i]->suspect > STATE_UNKNOWN ||
            (unsigned)m->changes[i]->cause >= CAUSE_REPORTED)
            return false;
        changes[i].suspect = (enum state)m->changes[i]->suspect;
        changes[i].attempts = m->changes[i]->attempts;
        changes[i].cause = (enum cause)m->changes[i]->cause;
        changes[i].check = m->changes[i]->check;
        changes[i].state = (enum state)m->changes[i]->state;
        changes[i].is_renumbered = false;
        changes[i].text = m->changes[i]->text;
        changes[i].items =
            (struct item_set){m->changes[i]->item_bits,
                              m->changes[i]->item_count,
                              m->changes[i]->worst_items,
                              {m->changes[i]->failing_items, m->changes[i]->critical_items}};
        changes[i].holder = m->changes[i]->holder;
        changes[i].is_provisional = m->changes[i]->provisional;
        changes[i].resource = m->changes[i]->resource;
        changes[i].offender_size = m->changes[i]->offender_size;
        changes[i].is_urgent = m->changes[i]->urgent;
        changes[i].is_reported = m->changes[i]->reported;
        changes[i].is_secondary = m->changes[i]->secondary;
        changes[i].failing_percent = m->changes[i]->failing_percent;
        changes[i].failing = m->changes[i]->failing;
        changes[i].failure_cause = m->changes[i]->failure_cause;
        changes[i].failure = m->changes[i]->failure;
    }
    fact->kind = FACT_OPINIONS;
    fact->opinions.controller = m->controller;
    fact->opinions.policy_index = m->policy_index;
    fact->opinions.changes = changes;
    fact->opinions.count = (uint32_t)m->n_changes;
    return true;
}

/* Counts by state; those at the end that are 0 may be left out. */
static bool counts_from_message(const uint32_t *from, size_t count, uint32_t counts[3])
{
    for (size_t i = 0; i < 3; i++)
        counts[i] = i < count ? from[i] : 0;
    return count <= 3;
}

static bool census_from_message(const Ephor__Census *m, struct fact *fact,
                                struct census_change changes[CENSUS_MAX])
{
    if (m->n_checks > CENSUS_MAX)
        return false;
    for (size_t i = 0; i < m->n_checks; i++) {
        const Ephor__CensusCheck *from = m->checks[i];
        struct census_change *to = &changes[i];
        *to = (struct census_change){.check = from->check,
                                     .watchers = from->watchers,
                                     .urgent = from->urgent,
                                     .silent = from->silent,
                                     .unconfirmed = from->unconfirmed};
        to->failing_percent = from->failing_percent;
        to->items = (struct item_set){.bits = from->item_bits, .count = from->item_count};
        to->item_state = from->item_state;
        if ((from->n_failing > 0 &&
             !counts_from_message(from->failing, from->n_failing, to->failing)) ||
            !counts_from_message(from->votes, from->n_votes, to->votes) ||
            !counts_from_message(from->newest, from->n_newest, to->newest) ||
            !counts_from_message(from->answers, from->n_answers, to->answers))
            return false;
    }
    fact->kind = FACT_CENSUS;
    fact->census.policy_index = m->policy_index;
    fact->census.changes = changes;
    fact->census.count = (uint32_t)m->n_checks;
    return true;
}

static bool ready_from_message(const Ephor__Readiness *m, struct fact *fact,
                               struct member_ready members[READY_MAX])
{
    if (m->n_members > READY_MAX)
        return false;
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__MemberWarning *warning = m->members[i]->warning;
        if (m->members[i]->bgp > BGP_ANNOUNCED)
            return false;
        members[i] = (struct member_ready){.service = m->members[i]->service,
                                           .text = m->members[i]->text,
                                           .is_of_setup = m->members[i]->of_setup,
                                           .has_address = m->members[i]->has_address,
                                           .bgp = (enum bgp_state)m->members[i]->bgp,
                                           .is_hint = warning != NULL && warning->is_hint,
                                           .warning = warning == NULL ? NULL : warning->text};
        const Ephor__AgentScore *score = m->members[i]->score;
        if (score == NULL)
            continue;
        if (score->copies > COPIES_REPLICATED)
            return false;
        members[i].is_of_agent = true;
        members[i].has_led = score->has_led;
        members[i].score = score->score;
        members[i].copies = (enum copies)score->copies;
    }
    fact->kind = FACT_READY;
    fact->ready.controller = m->controller;
    fact->ready.node = m->node;
    fact->ready.members = members;
    fact->ready.count = (uint32_t)m->n_members;
    return true;
}

static bool is_age(int64_t ms)
{
    return ms >= 0 && ms <= TIME_MAX_MS;
}

static bool positions_from_message(const Ephor__Positions *m, struct fact *fact,
                                   struct member_position members[REPLICAS_MAX])
{
    if (m->n_members > REPLICAS_MAX || !is_age(m->age_ms))
        return false;
    for (size_t i = 0; i < m->n_members; i++) {
        const Ephor__MemberPosition *from = m->members[i];
        if (!is_age(from->written_age_ms))
            return false;
        members[i] = (struct member_position){from->node,    from->position,       from->problem,
                                              from->written, from->written_age_ms, from->server,
                                              from->remark,  from->excluded};
    }
    fact->kind = FACT_POSITIONS;
    fact->positions.controller = m->controller;
    fact->positions.service = m->service;
    fact->positions.order = m->order;
    fact->positions.age_ms = m->age_ms;
    fact->positions.term = m->term;
    fact->positions.members = members;
    fact->positions.count = (uint32_t)m->n_members;
    return true;
}

static bool outcome_from_message(const Ephor__Outcome *m, struct fact *fact)
{
    if ((unsigned)m->kind >= ORDER_KIND_COUNT || (unsigned)m->result > RESULT_DECLINED ||
        m->news > PROVIDER_NEWS_ACCEPTED || m->n_more_orders != m->n_more_objects ||
        m->n_more_orders >= OUTCOMES_MAX)
        return false;
    fact->kind = FACT_OUTCOME;
    fact->outcome.more_count = (uint32_t)m->n_more_orders;
    fact->outcome.more_orders = m->more_orders;
    fact->outcome.more_objects = m->more_objects;
    fact->outcome.kind = (enum order_kind)m->kind;
    fact->outcome.order = m->order;
    fact->outcome.object = m->object;
    fact->outcome.node = m->node;
    fact->outcome.result = (enum order_result)m->result;
    fact->outcome.text = m->text;
    fact->outcome.news = (enum provider_news)m->news;
    return true;
}

bool fact_from_request(const Ephor__Request *m, struct fact *fact)
{
    if ((unsigned)m->verb >= VERB_COUNT)
        return false;
    fact->kind = FACT_REQUEST;
    fact->request.verb = (enum verb)m->verb;
    fact->request.service = m->service;
    fact->request.node = m->node;
    fact->request.author = m->author;
    fact->request.reason = m->reason;
    fact->request.accepts_loss = m->accept_loss;
    fact->request.is_stopped = m->stopped;
    fact->request.is_assumed = m->assumed;
    fact->request.allows_outage = m->allow_outage;
    fact->request.is_done = m->done;
    fact->request.for_ms = m->for_ms < 0 || m->for_ms > SWITCH_MAX_MS ? SWITCH_MAX_MS : m->for_ms;
    return true;
}

static bool controller_list_from_message(const Ephor__ControllerList *m, struct fact *fact,
                                         struct seat seats[CONTROLLERS_MAX])
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        seats[i] = (struct seat){.name = ""};
    for (size_t i = 0; i < m->n_seats; i++) {
        const Ephor__Seat *from = m->seats[i];
        if (from->seat < 1 || from->seat > CONTROLLERS_MAX || seats[from->seat - 1].is_taken)
            return false;
        seats[from->seat - 1] = (struct seat){
            .is_taken = true, .looks = from->looks, .votes = from->votes, .name = from->name};
    }
    fact->kind = FACT_CONTROLLER_LIST;
    fact->controller_list.seats = seats;
    return true;
}

bool fact_has_times(const Ephor__Fact *m)
{
    return m->at_ms >= 0 && m->at_ms <= TIME_MAX_MS && m->wall_ms >= 0 && m->wall_ms <= TIME_MAX_MS;
}

uint64_t fact_digest(const char *text)
{
    return text[0] == '\0' ? 0 : XXH3_64bits(text, strlen(text));
}

/* 0: it is out of reach, or does not say it. */
static uint64_t digest_boot(const Ephor__Reach *reach)
{
    return reach->reachable ? fact_digest(reach->boot) : 0;
}

static bool read_step(const void *source, uint32_t i, struct plan_step *step)
{
    const Ephor__PlanStep *from = ((const Ephor__PlanSteps *)source)->steps[i];
    if (from->action >= ACTION_COUNT || from->rule >= RULE_COUNT ||
        (from->service | from->target | from->vip | from->ask) > INT32_MAX)
        return false;
    *step = (struct plan_step){.action = (enum action)from->action,
                               .service = (int32_t)from->service,
                               .decision = {.rule = (enum rule)from->rule,
                                            .acts = from->acts,
                                            .target = (int32_t)from->target - 1,
                                            .ask = (int32_t)from->ask,
                                            .wake_ms = NEVER_MS},
                               .vip = (int32_t)from->vip,
                               .digest = from->digest};
    text_copy(step->decision.text, sizeof(step->decision.text), from->text);
    return true;
}

static bool read_steps(const Ephor__PlanSteps *message, struct fact *fact)
{
    fact->kind = FACT_STEPS;
    fact->steps.index = message->index;
    fact->steps.count = (uint32_t)message->n_steps;
    fact->steps.read = read_step;
    fact->steps.source = message;
    return message->n_steps <= PLAN_STEPS_MAX;
}

bool fact_from_message(const Ephor__Fact *m, uint64_t index, uint64_t term, struct fact *fact,
                       struct fact_parts *parts)
{
    struct opinion_change *changes = parts->changes;
    struct seat *seats = parts->seats;
    *fact = (struct fact){.index = index, .term = term, .at_ms = m->at_ms, .wall_ms = m->wall_ms};
    if (!fact_has_times(m))
        return false;
    if (m->body_case == EPHOR__FACT__BODY_OPINIONS)
        return opinions_from_message(m->opinions, fact, changes);
    if (m->body_case == EPHOR__FACT__BODY_OUTCOME)
        return outcome_from_message(m->outcome, fact);
    if (m->body_case == EPHOR__FACT__BODY_REQUEST) {
        fact->request.hold = m->hold;
        return fact_from_request(m->request, fact);
    }
    if (m->body_case == EPHOR__FACT__BODY_STEPS)
        return read_steps(m->steps, fact);
    if (m->body_case == EPHOR__FACT__BODY_CENSUS)
        return census_from_message(m->census, fact, parts->census);
    if (m->body_case == EPHOR__FACT__BODY_POSITIONS)
        return positions_from_message(m->positions, fact, parts->positions);
    if (m->body_case == EPHOR__FACT__BODY_READY)
        return ready_from_message(m->ready, fact, parts->members);
    if (m->body_case == EPHOR__FACT__BODY_TICK) {
        fact->kind = FACT_TICK;
    } else if (m->body_case == EPHOR__FACT__BODY_LEADER) {
        fact->kind = FACT_LEADER;
        fact->leader.controller = m->leader->controller;
        fact->leader.name = m->leader->name;
    } else if (m->body_case == EPHOR__FACT__BODY_CONNECTIVITY) {
        fact->kind = FACT_CONNECTIVITY;
        fact->connectivity.controller = m->connectivity->controller;
        fact->connectivity.sees = m->connectivity->sees;
        fact->connectivity.reason = m->connectivity->reason;
    } else if (m->body_case == EPHOR__FACT__BODY_REACH) {
        fact->kind = FACT_REACH;
        fact->reach.controller = m->reach->controller;
        fact->reach.node = m->reach->node;
        fact->reach.reachable = m->reach->reachable;
        fact->reach.text = m->reach->text;
        fact->reach.boot = digest_boot(m->reach);
        fact->reach.frozen = m->reach->frozen;
        fact->reach.is_leaving = m->reach->leaving;
        fact->reach.has_expired = m->reach->short_leases_expired;
        fact->reach.promising = (uint32_t)m->reach->promising <= PROMISING_WORKS
                                    ? (uint8_t)m->reach->promising
                                    : PROMISING_UNTOLD;
        fact->reach.keeping = (uint32_t)m->reach->keeping <= KEEPING_UNSEEN
                                  ? (uint8_t)m->reach->keeping
                                  : KEEPING_UNTOLD;
        fact->reach.unlinked = (const char *const *)m->reach->unlinked;
        fact->reach.unlinked_count = (uint32_t)m->reach->n_unlinked;
        fact->reach.is_own_host = m->reach->own_host;
        fact->reach.guard =
            m->reach->guard <= EPHOR__GUARD__GUARD_NFT ? (uint8_t)m->reach->guard : GUARD_UNTOLD;
    } else if (m->body_case == EPHOR__FACT__BODY_CALM) {
        fact->kind = FACT_CALM;
        fact->calm.controller = m->calm->controller;
        fact->calm.calm = m->calm->calm;
        fact->calm.reason = m->calm->reason;
    } else if (m->body_case == EPHOR__FACT__BODY_FREEZE) {
        fact->kind = FACT_FREEZE;
        fact->freeze.controller = m->freeze->controller;
        fact->freeze.text = m->freeze->text;
    } else if (m->body_case == EPHOR__FACT__BODY_OVERLOAD) {
        fact->kind = FACT_OVERLOAD;
        fact->overload.controller = m->overload->controller;
        fact->overload.reason = m->overload->reason;
    } else if (m->body_case == EPHOR__FACT__BODY_CONTROLLER_LIST) {
        return controller_list_from_message(m->controller_list, fact, seats);
    } else if (m->body_case == EPHOR__FACT__BODY_PRESENCE) {
        fact->kind = FACT_PRESENCE;
        fact->presence.controller = m->presence->controller;
        fact->presence.is_there = m->presence->there;
        fact->presence.run = m->presence->run;
        fact->presence.rules = m->presence->rules;
        fact->presence.fresh_ms = m->presence->fresh_ms;
        fact->presence.is_stopping = m->presence->stopping;
        fact->presence.stop_lease_ms = m->presence->stop_lease_ms;
        fact->presence.file = m->presence->file;
        fact->presence.text = m->presence->text;
        const Ephor__ResolverState *resolver = m->presence->resolver;
        bool has_resolver = resolver != NULL && (unsigned)resolver->state <= STATE_CRITICAL;
        fact->presence.unresolved = has_resolver ? resolver->name : NULL;
        fact->presence.resolver = has_resolver ? (enum state)resolver->state : STATE_OK;
    } else {
        return false;
    }
    return true;
}
