/* Each entry goes to both histories, to the other one in its own words: numbers of checks are those
 * of its policy, and a policy is nothing but time that goes on. Before that it lives through the
 * time since the entry before. */
#include "orchestrator/machine/replay.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/machine/discovery/source_facts.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/plan_facts.h"
#include "orchestrator/machine/replay_policy.h"

#include <stdlib.h>
#include <string.h>

enum {
    STEPS_MAX = 1000, /* between two entries; more would be a loop */
    AFTERWARDS_MS = 15 * 60 * 1000,
};

static const struct forecast nothing_assumed = {.count = 0};

/* ---------------------------------------------------------------- what both decide */

static void add_lines(struct replay *r, enum compared side, const struct effects *effects)
{
    for (uint32_t i = 0; i < effects->count; i++)
        decision_diff_add(&r->comparison, side, effects_line(effects, i), r->at_ms, r->wall_ms);
}

static void on_played_line(void *data, int64_t after_ms, const struct journal_line *line)
{
    struct replay *r = data;
    int64_t at_ms = r->simulation.core->at_ms;
    (void)after_ms;
    decision_diff_add(&r->comparison, COMPARED_NEW, line, at_ms, r->wall_ms + at_ms - r->at_ms);
}

int replay_open(struct replay *r, const Ephor__Policy *policy, int64_t since_wall_ms,
                comparison_fn *on_decision, void *data)
{
    *r = (struct replay){.policy = policy, .since_wall_ms = since_wall_ms};
    machine_init(&r->made);
    machine_init(&r->other);
    r->other.plans_itself = true;
    r->effects = calloc(1, sizeof(*r->effects));
    r->simulation = (struct simulation){.forecast = &nothing_assumed,
                                        .effects = calloc(1, sizeof(*r->effects)),
                                        .on_line = on_played_line,
                                        .data = r};
    int err = decision_diff_open(&r->comparison, on_decision, data);
    if (err == ERR_OK && r->effects != NULL && r->simulation.effects != NULL)
        return ERR_OK;
    replay_close(r);
    return ERR_NOMEM;
}

void replay_close(struct replay *r)
{
    machine_close(&r->made);
    machine_close(&r->other);
    decision_diff_close(&r->comparison);
    free(r->effects);
    free(r->simulation.effects);
    free(r->numbers);
    free(r->are_apart);
    *r = (struct replay){.has_begun = false};
}

/* ---------------------------------------------------------------- the other policy */

/* The checks of both may have changed, and the services too unless discovery was the cause. */
static int link_both(struct replay *r, bool is_discovery, struct errbuf *e)
{
    uint32_t count = r->made.core->shape.checks;
    uint32_t *numbers = calloc(count + 1, sizeof(numbers[0]));
    bool *are_apart = calloc(r->other.core->shape.services + 1, sizeof(are_apart[0]));
    if (numbers == NULL || are_apart == NULL) {
        free(numbers);
        free(are_apart);
        return err_set(e, ERR_NOMEM, "out of memory");
    }
    for (uint32_t i = 0; i < count; i++)
        numbers[i] = (uint32_t)core_find_check(
            r->other.core, core_check_id(r->made.core, core_check(r->made.core, (int32_t)i)));
    if (is_discovery)
        memcpy(are_apart, r->are_apart, r->other.core->shape.services * sizeof(are_apart[0]));
    free(r->numbers);
    free(r->are_apart);
    r->numbers = numbers;
    r->number_count = count;
    r->are_apart = are_apart;
    r->simulation.core = r->other.core;
    return ERR_OK;
}

/* The other policy comes into force beside that of the log. What was under way there ends first: it
 * is known by its numbers. */
static int adopt(struct replay *r, struct errbuf *e)
{
    while (simulation_next_ms(&r->simulation) != NEVER_MS)
        simulation_next(&r->simulation);
    r->simulation.count = 0;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    bool is_adopted;
    adopted.policy.data = replay_fit_policy(r->policy, r->made.core, &adopted.policy.len);
    if (adopted.policy.data == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    fact.at_ms = r->other.core->at_ms;
    fact.wall_ms = r->other.core->wall_ms;
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    machine_take(&r->other, r->made.index, r->made.term, &fact, r->simulation.effects, &is_adopted);
    free(adopted.policy.data);
    if (!is_adopted)
        return err_set(e, ERR_REFUSED, "%s", r->simulation.effects->reply);
    add_lines(r, COMPARED_NEW, r->simulation.effects);
    return ERR_OK;
}

/* ---------------------------------------------------------------- where a service is active */

static const char *active_node(const struct core *core, int32_t service)
{
    int32_t active = core_service(core, service)->active;
    return active == NONE ? "" : core_node(core, core_member(core, active)->node)->name;
}

/* Is this service of the other history active elsewhere than in the log, or was it until it has
 * settled there? */
static bool is_apart(const struct replay *r, int32_t service)
{
    const struct service *s = core_service(r->other.core, service);
    int32_t o = s->run == RUN_ACTIVE ? core_find_service(r->made.core, service_name(s)) : NONE;
    if (o == NONE)
        return false;
    return strcmp(active_node(r->made.core, o), active_node(r->other.core, service)) != 0 ||
           (r->are_apart[service] && ledger_is_moving(core_service(r->made.core, o)));
}

/* The service of a member's check, or NONE. */
static int32_t service_of(const struct core *core, int32_t check)
{
    const struct check *c = core_check(core, check);
    return c->scope == SCOPE_MEMBER ? core_member(core, c->target)->service : NONE;
}

/* The record speaks for it again, and also says what came meanwhile. */
static void catch_up(struct replay *r, int32_t service)
{
    for (int32_t i = 0; i < core_check_count(r->other.core); i++) {
        struct check *to = core_check(r->other.core, i);
        int32_t o = service_of(r->other.core, i) == service
                        ? core_find_check(r->made.core, core_check_id(r->other.core, to))
                        : NONE;
        if (o == NONE)
            continue;
        const struct check *from = core_check(r->made.core, o);
        for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
            *core_change_opinion(r->other.core, to, seat) = *core_opinion(r->made.core, from, seat);
        if (from->has_more || to->has_more)
            *core_change_check(r->other.core, to) = *core_check_more(r->made.core, from);
    }
    core_mark_all_stale(r->other.core);
}

static void look_where_active(struct replay *r)
{
    for (int32_t i = 0; i < core_service_count(r->other.core); i++) {
        bool was_apart = r->are_apart[i];
        r->are_apart[i] = is_apart(r, i);
        if (was_apart && !r->are_apart[i])
            catch_up(r, i);
    }
}

/* ---------------------------------------------------------------- orders */

struct search { /* for an order of the other history among those of the log */
    const struct replay *r;
    const struct order *order;
    bool is_found;
};

static const char *object_of(const struct core *core, const struct order *order)
{
    return order->vip != NONE ? core_vip(core, order->vip)->name
                              : service_name(core_service(core, order->service));
}

static void compare_order(void *data, const struct order *made)
{
    struct search *s = data;
    const struct core *core = s->r->made.core, *other = s->r->other.core;
    if (made->id == s->order->id && made->kind == s->order->kind &&
        strcmp(core_node(core, made->node)->name, core_node(other, s->order->node)->name) == 0 &&
        strcmp(object_of(core, made), object_of(other, s->order)) == 0)
        s->is_found = true;
}

/* What the log ordered as well ends as it did there. */
static void on_order(void *data, const struct order *order)
{
    struct replay *r = data;
    struct search search = {.r = r, .order = order};
    if (order->kind == ORDER_HOLD && !order->acquire)
        return;
    core_orders(r->made.core, compare_order, &search);
    if (!search.is_found)
        simulation_order(&r->simulation, order);
}

/* Whatever begins or ends is told, so that without a line there is nothing new. */
static void follow_up(struct replay *r, bool is_told)
{
    if (!is_told && simulation_next_ms(&r->simulation) == NEVER_MS)
        return;
    look_where_active(r);
    core_orders(r->other.core, on_order, r);
}

/* ---------------------------------------------------------------- what the log says */

/* An opinion in the words of the other history. What it says of a member that was not active here
 * but is there counts for nothing; but what was forgotten there is taken to work. */
static void translate_opinion(const struct replay *r, uint32_t seat, Ephor__OpinionChange *change)
{
    uint32_t number = change->check < r->number_count ? r->numbers[change->check] : UINT32_MAX;
    const struct core *core = r->other.core;
    int32_t service = number == UINT32_MAX ? NONE : service_of(core, (int32_t)number);
    change->check = number;
    if (change->holder[0] != '\0')
        change->holder[0] = '\0'; /* of a VIP, which may be elsewhere in the other history */
    if (service == NONE || !r->are_apart[service] || seat < 1 || seat > CONTROLLERS_MAX)
        return;
    if (core_opinion(core, core_check(core, (int32_t)number), seat)->is_known)
        change->check = UINT32_MAX;
    change->state = EPHOR__STATE__STATE_OK;
    change->attempts = change->failing = change->failing_percent = 0;
    change->cause = EPHOR__CAUSE__CAUSE_NONE;
}

static void translate_count(const struct replay *r, Ephor__CensusCheck *count)
{
    uint32_t number = count->check < r->number_count ? r->numbers[count->check] : UINT32_MAX;
    int32_t service = number == UINT32_MAX ? NONE : service_of(r->other.core, (int32_t)number);
    count->check = service != NONE && r->are_apart[service] ? UINT32_MAX : number;
}

/* Numbers of checks are meant for the policy that was in force. */
static uint64_t translate_index(const struct replay *r, uint64_t policy_index)
{
    return policy_index == r->made.core->policy_index ? r->other.core->policy_index : 0;
}

static void translate(const struct replay *r, Ephor__Fact *message)
{
    if (message->body_case == EPHOR__FACT__BODY_OPINIONS) {
        Ephor__Opinions *opinions = message->opinions;
        if (machine_is_previous_policy(&r->made, opinions->policy_index)) {
            for (size_t i = 0; i < opinions->n_changes; i++)
                opinions->changes[i]->check = machine_renumber_check(
                    &r->made, opinions->policy_index, opinions->changes[i]->check);
            opinions->policy_index = r->made.policy_index;
        }
        opinions->policy_index = translate_index(r, opinions->policy_index);
        for (size_t i = 0; i < opinions->n_changes; i++)
            translate_opinion(r, opinions->controller, opinions->changes[i]);
    } else if (message->body_case == EPHOR__FACT__BODY_CENSUS) {
        Ephor__Census *census = message->census;
        census->policy_index = translate_index(r, census->policy_index);
        for (size_t i = 0; i < census->n_checks; i++)
            translate_count(r, census->checks[i]);
    }
}

/* Simulated orders follow their nodes to the new numbers. Those for retired VIPs begin again. */
static void apply_discovery(struct replay *r, uint64_t index, uint64_t term,
                            const Ephor__Fact *entry)
{
    struct simulation *s = &r->simulation;
    char names[PLAY_ORDERS_MAX][NAME_SIZE];
    uint32_t count = s->count, vips = r->other.core->shape.vips;
    for (uint32_t i = 0; i < count; i++)
        text_copy(names[i], NAME_SIZE, core_node(r->other.core, s->orders[i].node)->name);
    machine_take(&r->other, index, term, entry, s->effects, NULL);
    s->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct simulated_order order = s->orders[i];
        order.node = core_find_node(r->other.core, names[i]);
        if (order.node != NONE &&
            (vips == r->other.core->shape.vips || order.vip < (int32_t)r->other.policy->n_vips))
            s->orders[s->count++] = order;
    }
}

/* Is the leader about to log steps? The other history then plans in that entry, so that equal
 * orders get equal numbers. */
static bool awaits_steps(struct replay *r)
{
    struct plan_draft *draft = plan_facts_draft(r->made.core);
    bool is_due = draft != NULL;
    free(draft);
    return is_due;
}

/* The other history takes an entry; a policy and steps say to it only how late it is. */
static void apply_entry(struct replay *r, uint64_t index, uint64_t term, Ephor__Fact *message)
{
    Ephor__Tick tick = EPHOR__TICK__INIT;
    translate(r, message);
    Ephor__Fact entry = *message;
    bool has_steps = entry.body_case == EPHOR__FACT__BODY_STEPS;
    /* Steps that another entry has overtaken were not taken, and the leader logs new ones. */
    bool has_planned = has_steps && entry.steps->index >= r->made.core->directed_index;
    /* This look also tells when the leader will plan next, so it is never skipped. */
    r->other.plans_itself = !awaits_steps(r) || has_planned;
    if (has_steps || (r->policy != NULL && entry.body_case == EPHOR__FACT__BODY_POLICY)) {
        entry.body_case = EPHOR__FACT__BODY_TICK;
        entry.tick = &tick;
    }
    if (source_facts_include(&entry))
        apply_discovery(r, index, term, &entry);
    else
        machine_take(&r->other, index, term, &entry, r->simulation.effects, NULL);
}

/* ---------------------------------------------------------------- the way through the log */

static int begin(struct replay *r, struct errbuf *e)
{
    size_t size;
    uint8_t *bytes = machine_snapshot(&r->made, &size);
    if (bytes == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    int err = machine_restore(&r->other, r->made.index, r->made.term, bytes, size, e);
    free(bytes);
    r->at_ms = r->made.core->at_ms;
    r->wall_ms = r->made.wall_ms;
    if (err == ERR_OK && r->policy != NULL)
        err = adopt(r, e);
    if (err == ERR_OK)
        err = link_both(r, false, e);
    r->has_begun = err == ERR_OK;
    if (r->has_begun)
        follow_up(r, true);
    return err;
}

/* What the other history comes to by itself before the next entry. Where the log's own was due as
 * early, whoever led saw to both. */
static void pass_time(struct replay *r, int64_t until_ms)
{
    int64_t made_ms = core_next_deadline(r->made.core);
    for (int step = 0; step < STEPS_MAX; step++) {
        int64_t order_ms = simulation_next_ms(&r->simulation);
        int64_t tick_ms = core_next_deadline(r->other.core);
        if (tick_ms >= made_ms)
            tick_ms = NEVER_MS;
        if (order_ms >= until_ms && tick_ms >= until_ms)
            return;
        if (order_ms <= tick_ms)
            simulation_next(&r->simulation);
        else
            simulation_take(&r->simulation, (struct fact){.kind = FACT_TICK, .at_ms = tick_ms});
        follow_up(r, r->simulation.effects->count > 0);
    }
}

static int go_on(struct replay *r, uint64_t index, uint64_t term, Ephor__Fact *message,
                 struct errbuf *e)
{
    bool is_adopted;
    if (fact_has_times(message))
        pass_time(r, message->at_ms);
    machine_take(&r->made, index, term, message, r->effects, &is_adopted);
    r->at_ms = r->made.core->at_ms;
    r->wall_ms = r->made.wall_ms;
    apply_entry(r, index, term, message);
    add_lines(r, COMPARED_GONE, r->effects);
    add_lines(r, COMPARED_NEW, r->simulation.effects);
    bool is_told = r->effects->count > 0 || r->simulation.effects->count > 0;
    bool is_discovery = source_facts_include(message); /* It may change either history alone. */
    int err = is_adopted && !is_discovery && r->policy != NULL ? adopt(r, e) : ERR_OK;
    if (err == ERR_OK && (is_adopted || is_discovery))
        err = link_both(r, is_discovery, e);
    if (err == ERR_OK)
        follow_up(r, is_told);
    decision_diff_advance(&r->comparison, r->at_ms);
    return err;
}

/* What newer rules make of the log is not known here. */
static int check_rules(const struct replay *r, struct errbuf *e)
{
    const struct core *core = r->made.core;
    if (core == NULL || core->rules <= core_rules_max)
        return ERR_OK;
    return err_set(e, ERR_UNSUPPORTED,
                   "the log uses decision rules %u, but this version supports only up to %u: use "
                   "the version of the controllers",
                   core->rules, core_rules_max);
}

int replay_apply(struct replay *r, uint64_t index, uint64_t term, const void *bytes, size_t size,
                 struct errbuf *e)
{
    Ephor__Fact *message = ephor__fact__unpack(NULL, size, bytes);
    int err = ERR_OK;
    if (message == NULL)
        return err_set(e, ERR_CORRUPT, "entry %llu is not a fact", (unsigned long long)index);
    if (!r->has_begun && r->made.core != NULL && message->wall_ms >= r->since_wall_ms)
        err = begin(r, e);
    if (err == ERR_OK && r->has_begun)
        err = go_on(r, index, term, message, e);
    else if (err == ERR_OK)
        machine_take(&r->made, index, term, message, r->effects, NULL);
    ephor__fact__free_unpacked(message, NULL);
    return err == ERR_OK ? check_rules(r, e) : err;
}

void replay_end(struct replay *r)
{
    /* If the log ends just before the leader's steps, what follows has nothing to compare with. */
    if (r->has_begun && !awaits_steps(r))
        pass_time(r, r->at_ms + AFTERWARDS_MS);
    decision_diff_advance(&r->comparison, NEVER_MS);
}
