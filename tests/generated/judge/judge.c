/* What all parts of the judge share: the findings, the ties, and who can reach whom. */
#include "tests/generated/judge/judge.h"

#include "orchestrator/base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { CHECK_TIMEOUT_MS = 5000, FALL = 3, CALM_MS = 30000 };

/* ---------------------------------------------------------------- findings */

static void add_word(struct gen_finding *finding, const char *word, bool applies)
{
    size_t used = strlen(finding->circumstances);
    if (applies && word[0] != '\0')
        text_format(finding->circumstances + used, GEN_CIRCUMSTANCES_SIZE - used, "%s%s ",
                    used == 0 ? " " : "", word);
}

static void describe(struct gen_judge *j, int32_t s, const char *details)
{
    const struct gen_installation *in = &j->w->in;
    const struct gen_record *r = &j->records[s];
    struct gen_finding *f = &j->finding;
    uint64_t events = 0;
    add_word(f, details, true);
    add_word(f, r->rule, true);
    FOR_EACH_BIT (other, r->component)
        events |= j->records[other].events;
    FOR_EACH_BIT (kind, events)
        add_word(f, gen_event_types[kind].word, true);
    add_word(f, "group", r->group != GEN_BIT(s));
    add_word(f, "requires", r->required != 0);
    add_word(f, "required", r->dependants != 0);
    add_word(f, "after", in->services[s].after != 0);
    add_word(f, "no-address", !gen_is(&in->services[s], TRAIT_ADDRESS));
    add_word(f, "everywhere", !gen_is_exclusive(&in->services[s]));
    FOR_EACH_BIT (trait, in->services[s].traits)
        add_word(f, gen_traits[trait].word, true);
    add_word(f, "alone", in->controllers == 1);
    add_word(f, "pair", in->controllers == 2);
    FOR_EACH_BIT (feature, in->features)
        add_word(f, gen_features[feature].word, true);
}

static void record_finding(struct gen_judge *j, const char *kind, int32_t service,
                           const char *details, const char *text)
{
    gen_tell(j->w, "WRONG: %s: %s", kind, text);
    if (j->finding.kind[0] != '\0')
        return;
    text_copy(j->finding.kind, GEN_KIND_SIZE, kind);
    text_copy(j->finding.text, GEN_TEXT_SIZE, text);
    describe(j, service, details);
}

void gen_blame(struct gen_judge *j, enum gen_breach breach, int32_t service, const char *details,
               const char *format, ...)
{
#define WORD(name, invariant, word) invariant " " word,
    static const char *const kinds[] = {GEN_BREACH_LIST(WORD)};
#undef WORD
    char text[GEN_TEXT_SIZE];
    va_list args;
    if ((j->told >> breach & 1) != 0)
        return;
    j->told |= UINT64_C(1) << breach;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    record_finding(j, kinds[breach], service, details, text);
}

void gen_judge_note_violation(struct gen_judge *j, const char *invariant, const char *text)
{
    char kind[GEN_KIND_SIZE];
    text_format(kind, sizeof(kind), "%s protocol", invariant);
    record_finding(j, kind, 0, strstr(text, " journals ") != NULL ? "journal" : "", text);
}

bool gen_excuse(struct gen_judge *j, enum exception exception, bool applies)
{
    if (exception_applies(j->exceptions, exception, applies && !j->has_applied[exception]))
        gen_tell(j->w, "excused: %s", exception_rows[exception].word);
    j->has_applied[exception] |= applies;
    return applies;
}

/* ---------------------------------------------------------------- ties */

bool gen_is_judged(const struct gen_judge *j, int32_t s)
{
    return j->w->in.services[s].is_there && !gen_is(&j->w->in.services[s], TRAIT_OBSERVED);
}

static uint32_t follow(const uint32_t *edges, uint32_t from)
{
    for (uint32_t before = 0; before != from;) {
        before = from;
        FOR_EACH_BIT (s, before)
            from |= edges[s];
    }
    return from;
}

static void learn_ties(struct gen_judge *j)
{
    uint32_t down[GEN_SERVICES] = {0}, up[GEN_SERVICES] = {0}, with[GEN_SERVICES] = {0};
    uint32_t upstream[GEN_SERVICES], any[GEN_SERVICES];
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        const struct gen_service *service = &j->w->in.services[s];
        for (int32_t other = 0; other < GEN_SERVICES && gen_is_judged(j, s); other++) {
            bool needs = gen_is_judged(j, other) && gen_has(service->required, other);
            bool follows = gen_is_judged(j, other) && service->together == other;
            down[s] |= needs ? GEN_BIT(other) : 0;
            up[other] |= needs ? GEN_BIT(s) : 0;
            with[s] |= follows ? GEN_BIT(other) : 0;
            with[other] |= follows ? GEN_BIT(s) : 0;
        }
    }
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        upstream[s] = down[s] | with[s];
        any[s] = upstream[s] | up[s];
    }
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        struct gen_record *r = &j->records[s];
        r->required = follow(down, down[s]);
        r->dependants = follow(up, up[s]);
        r->group = follow(with, GEN_BIT(s));
        r->upstream = follow(upstream, GEN_BIT(s));
        r->component = follow(any, GEN_BIT(s));
    }
}

/* ---------------------------------------------------------------- what the parts ask */

bool gen_activates(const struct gen_world *w, const struct gen_command *c)
{
    const struct gen_service *service = &w->in.services[c->service];
    if (c->verb == DO_RESTART && gen_is(service, TRAIT_ROLES))
        return w->instances[c->service][c->node].is_promoted && !gen_is(service, TRAIT_AGENT);
    if (c->verb == DO_START || c->verb == DO_RESTART)
        return gen_is(service, TRAIT_ACTIVE_ONLY);
    return c->verb == DO_PROMOTE || c->verb == DO_RESTART_PROMOTED;
}

bool gen_deactivates(const struct gen_world *w, const struct gen_command *c)
{
    return c->verb != DO_START && c->verb != DO_PROMOTE && c->verb != DO_DETACH &&
           gen_is_active(w, c->service, c->node) &&
           gen_has(w->instances[c->service][c->node].definitions, c->definition);
}

bool gen_is_reached(const struct gen_judge *j, int32_t node)
{
    FOR_EACH_BIT (c, j->actors)
        if (!gen_has(j->w->now.reached[c], node))
            return false;
    return j->actors != 0;
}

bool gen_is_unreached(const struct gen_judge *j, int32_t node)
{
    FOR_EACH_BIT (c, j->w->now.running)
        if (gen_has(j->w->now.reached[c], node))
            return false;
    return true;
}

uint32_t gen_apart(const struct gen_judge *j, int32_t s)
{
    uint32_t apart = j->w->in.services[s].apart;
    FOR_EACH_BIT (other, gen_services(&j->w->in))
        apart |= gen_has(j->w->in.services[other].apart, s) ? GEN_BIT(other) : 0;
    return apart & gen_services(&j->w->in);
}

bool gen_has_hidden_role(const struct gen_judge *j, int32_t s)
{
    const struct gen_service *service = &j->w->in.services[s];
    bool is_uncertain = j->records[s].is_start_failed || j->records[s].failed_stops != 0;
    FOR_EACH_BIT (n, gen_active_nodes(j->w, s))
        is_uncertain |= j->w->instances[s][n].is_self_started;
    return is_uncertain && gen_is(service, TRAIT_ROLES) && !gen_is(service, TRAIT_AGENT) &&
           !gen_is(service, TRAIT_REPLICATED);
}

bool gen_may_lack_place(const struct gen_judge *j, int32_t s)
{
    uint32_t apart = 0;
    FOR_EACH_BIT (other, j->records[s].group)
        apart |= gen_apart(j, other);
    int32_t place = gen_place(j->w, s);
    return (place == GEN_NONE || j->w->instances[s][place].is_self_started) &&
           (apart != 0 || j->status.drained != 0);
}

int64_t gen_notice_ms(const struct gen_judge *j, int32_t service)
{
    return j->w->in.services[service].interval_ms + (FALL + 1) * CHECK_TIMEOUT_MS;
}

int64_t gen_work_ms(const struct gen_judge *j, int32_t s)
{
    const uint64_t hangs = GEN_EVENT_BIT(ON_START_HANGS) | GEN_EVENT_BIT(ON_STOP_HANGS);
    int64_t work_ms = 0;
    FOR_EACH_BIT (other, j->records[s].component) {
        const struct gen_service *service = &j->w->in.services[other];
        bool is_slow = gen_is(service, TRAIT_SLOW) || (j->records[other].events & hangs) != 0;
        work_ms += service->start_ms + (is_slow ? GEN_TIMEOUT_MS : service->stop_ms);
    }
    return work_ms;
}

void gen_times_add(struct gen_times *times, int64_t value)
{
    times->values[times->count++ % GEN_REMEMBERED] = value;
}

int32_t gen_times_count(const struct gen_times *times, int64_t least, int64_t most)
{
    int32_t count = 0;
    for (uint32_t i = 0; i < times->count && i < GEN_REMEMBERED; i++)
        count += times->values[i] >= least && times->values[i] <= most;
    return count;
}

/* ---------------------------------------------------------------- after each change */

/* With a gateway, one controller of a pair takes over when the other machine is gone. */
static uint32_t find_actors(const struct gen_world *w)
{
    const uint64_t gone = GEN_EVENT_BIT(ON_POWER) | GEN_EVENT_BIT(ON_CABLE);
    if (w->now.quorum != 0 || !gen_uses(&w->in, FEATURE_GATEWAY) ||
        gen_has(w->now.cluster, ON_NO_GATEWAY))
        return w->now.quorum;
    FOR_EACH_BIT (c, w->now.running)
        if (gen_has(w->now.open, c) && (w->now.machines[1 - c] & gone) != 0)
            return GEN_BIT(c);
    return 0;
}

static void review_machines(struct gen_judge *j)
{
    const struct gen_world *w = j->w;
    j->actors = find_actors(w);
    j->has_lost_gateway =
        w->now.quorum == 0 && (j->has_lost_gateway || gen_has(w->now.cluster, ON_NO_GATEWAY));
    gen_note_until(j, &j->omitted_ms, gen_has(w->now.cluster, ON_OMITTED));
    gen_note_until(j, &j->unmanned_ms, j->actors == 0);
    j->has_restarts |= w->now.running != GEN_BIT(w->in.controllers) - 1;
    for (int32_t n = 0; n < w->in.nodes; n++) {
        struct gen_node_record *node = &j->nodes[n];
        if (node->boots != w->boots[n]) {
            node->booted_ms = w->now_ms;
            node->is_fenced = false;
        }
        node->boots = w->boots[n];
        if (!gen_is_reached(j, n))
            node->reached_ms = GEN_NEVER;
        else if (node->reached_ms == GEN_NEVER)
            node->reached_ms = w->now_ms;
    }
}

static void on_change(void *data)
{
    struct gen_judge *j = data;
    const struct gen_world *w = j->w;
    review_machines(j);
    gen_addresses_review(j);
    FOR_EACH_BIT (s, gen_services(&w->in)) {
        struct gen_record *r = &j->records[s];
        gen_instances_review(j, s);
        gen_outages_note_claims(j, s);
        gen_harm_look(j, s);
        if (r->is_served == gen_is_served(w, &w->now, s))
            continue;
        r->is_served = !r->is_served;
        r->was_served = true;
        r->served_ms = w->now_ms;
        gen_tell(w, "clients %s s%d", r->is_served ? "get" : "lose", s + 1);
        if (!r->is_served)
            gen_harm_check_outage(j, s);
    }
    gen_harm_review(j);
    FOR_EACH_BIT (s, gen_services(&w->in))
        gen_outages_review(j, s);
}

static void on_command(void *data, const struct gen_command *command)
{
    struct gen_judge *j = data;
    struct gen_record *r = &j->records[command->service];
    j->command_ms = j->w->now_ms;
    gen_instances_check_command(j, command);
    gen_writes_check_command(j, command);
    gen_harm_check_command(j, command);
    if (gen_activates(j->w, command) || command->verb == DO_RESTART) {
        r->attempts++;
        r->retries += r->was_served || r->attempts > 1 || command->verb == DO_RESTART;
    }
}

static void on_command_end(void *data, const struct gen_command *command)
{
    gen_instances_note_end(data, command);
}

static void on_address(void *data, int32_t address, int32_t node, bool is_held)
{
    struct gen_judge *j = data;
    int32_t s = j->w->owners[address];
    gen_addresses_check(j, address, node, is_held);
    if (!is_held)
        gen_harm_check_loss(j, address, node);
    j->records[s].attempts += is_held && !gen_is_exclusive(&j->w->in.services[s]);
}

static void on_fence(void *data, int32_t node)
{
    struct gen_judge *j = data;
    gen_harm_check_fence(j, node);
    j->nodes[node].is_fenced = true;
    j->fences++;
    on_change(j);
}

static void on_position(void *data, int32_t service, int32_t node, int32_t controller)
{
    gen_writes_note_reading(data, service, node, controller);
}

/* ---------------------------------------------------------------- what the player reports */

void gen_judge_note_end(struct gen_judge *j)
{
    j->disturbances++;
    j->forecast_ms = GEN_NEVER;
}

void gen_judge_note_event(struct gen_judge *j, const struct gen_fault *event)
{
    enum gen_target target = gen_event_types[event->kind].target;
    bool is_of_service = target == AT_INSTANCE || target == AT_STANDBY || target == AT_SERVICE;
    bool is_calm = j->is_at_rest && !gen_is_recent(j, j->command_ms, CALM_MS);
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        j->records[s].events |=
            !is_of_service || s == event->service ? GEN_EVENT_BIT(event->kind) : 0;
        j->records[s].outages *= j->disturbances > 0;
    }
    /* A request for a follower concerns its head, also if the follower is only observed. */
    for (int32_t s = event->service;
         s != GEN_NONE && target == AT_SERVICE && event->kind != ON_RETUNE;
         s = j->w->in.services[s].together)
        j->records[s].request_ms = j->w->now_ms;
    if (j->disturbances == 0)
        j->first_disturbance = is_calm && j->w->fault_count == 0 ? event->kind : ON_KINDS;
    if (event->kind == ON_DRAIN) {
        j->nodes[event->node].drained_until_ms = event->until_ms == GEN_NEVER ? 0 : event->until_ms;
        j->nodes[event->node].was_drained = false;
    }
    j->was_paused_at_rest =
        event->kind == ON_PAUSE ? is_calm : j->was_paused_at_rest && target != AT_SERVICE;
    j->is_at_rest = false;
    if (event->is_brief) {
        j->brief_ms = j->w->now_ms;
        j->brief_end_ms = event->until_ms;
    } else {
        j->event_ms[event->kind] = j->w->now_ms;
    }
    gen_judge_note_end(j);
}

void gen_judge_note_change(struct gen_judge *j)
{
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        if (!j->w->in.services[s].is_there)
            j->records[s].added_ms = GEN_NEVER;
        else if (j->records[s].added_ms == GEN_NEVER)
            j->records[s].added_ms = j->w->now_ms;
    learn_ties(j);
    on_change(j);
}

void gen_judge_note_rest(struct gen_judge *j)
{
    j->is_at_rest = true;
    j->disturbances = 0;
    j->first_disturbance = ON_KINDS;
}

/* "... (rule 9, restart-first)". The judge only quotes it. */
static void note_rule(struct gen_record *r, const char *text)
{
    const char *name = strstr(text, "(rule ");
    name = name == NULL ? NULL : strpbrk(name, ",)");
    if (name != NULL && name[0] == ',')
        text_format(r->rule, sizeof(r->rule), "why-%.*s", (int)strcspn(name + 2, " ,)"), name + 2);
}

void gen_judge_note_row(struct gen_judge *j, int32_t controller, uint64_t index, const char *object,
                        const char *text)
{
    bool is_new = index > j->index || (index == j->index && controller == j->index_controller);
    int32_t s = object[0] == 's' ? object[1] - '1' : GEN_NONE;
    if (is_new) {
        j->index = index;
        j->index_controller = controller;
    }
    if (is_new && j->tells_journal)
        gen_tell(j->w, "    journal: %s: %s", object, text);
    if (s < 0 || s >= GEN_SERVICES)
        return;
    if (gen_times_count(&j->records[s].named, (int64_t)index, (int64_t)index) == 0)
        gen_times_add(&j->records[s].named, (int64_t)index);
    gen_addresses_note_row(j, controller, is_new, object, text);
    if (!is_new)
        return;
    note_rule(&j->records[s], text);
    j->records[s].vain_tries += text_starts_with(text, "not moved (rule 16)") ||
                                text_starts_with(text, "restart abandoned");
    gen_writes_check_row(j, controller, s, text);
}

void gen_judge_look(struct gen_judge *j, const struct gen_status *status)
{
    bool has_changed = status->has_leader && (status->is_paused != j->status.is_paused ||
                                              status->drained != j->status.drained);
    if (!status->has_leader)
        j->leader_ms = GEN_NEVER;
    else if (j->leader_ms == GEN_NEVER)
        j->leader_ms = j->w->now_ms;
    if (status->has_leader)
        j->status = *status;
    else
        gen_harm_note_no_leader(j);
    if (has_changed)
        on_change(j);
    FOR_EACH_BIT (s, gen_services(&j->w->in)) {
        gen_harm_look(j, s);
        gen_outages_look(j, s);
    }
    gen_addresses_look(j);
    gen_reports_look(j);
}

bool gen_judge_waits(const struct gen_judge *j)
{
    FOR_EACH_BIT (s, gen_services(&j->w->in))
        if (j->records[s].wrong_ms != GEN_NEVER || j->records[s].misreported_ms != GEN_NEVER)
            return true;
    return j->forecast_ms != GEN_NEVER;
}

void gen_judge_open(struct gen_judge *j, struct gen_world *w, struct exception_counts *exceptions)
{
    *j = (struct gen_judge){.w = w,
                            .exceptions = exceptions,
                            .leader_ms = GEN_NEVER,
                            .apart_ms = GEN_LONG_AGO,
                            .brief_ms = GEN_LONG_AGO,
                            .omitted_ms = GEN_LONG_AGO,
                            .forecast_ms = GEN_NEVER};
    w->observer = (struct gen_observer){on_command,  on_command_end, on_address, on_fence,
                                        on_position, on_change,      j};
    for (int32_t kind = 0; kind < ON_KINDS; kind++)
        j->event_ms[kind] = GEN_LONG_AGO;
    for (int32_t n = 0; n < GEN_NODES; n++) {
        struct gen_node_record *node = &j->nodes[n];
        node->frozen_ms = node->unattended_ms = node->unpromised_ms = node->cut_off_ms =
            GEN_LONG_AGO;
    }
    memset(j->grants, GEN_NONE, sizeof(j->grants));
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        struct gen_record *r = &j->records[s];
        r->active_ms = r->unseen_ms = r->reason_ms = r->request_ms = GEN_LONG_AGO;
        r->wrong_ms = r->misreported_ms = GEN_NEVER;
        r->active_node = r->served_node = r->demoted_node = GEN_NONE;
    }
    gen_judge_note_change(j);
}
