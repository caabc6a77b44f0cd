/* Each command is judged when it begins on its node, by what runs at that moment: ONE-PRIMARY,
 * PROBE-FIRST, FENCE-FIRST, ONE-RECOVERY, ORDERED, RESUME, JOURNALED and OBSERVE. */
#include "tests/generated/judge/judge.h"

#include "orchestrator/base/text.h"

enum { NOTICED_MS = 1000, LISTED_MS = 10000, PROBED_MS = 30000, EPOCHS_OF_A_HISTORY = 500 };

void gen_instances_review(struct gen_judge *j, int32_t s)
{
    struct gen_record *r = &j->records[s];
    uint32_t nodes = gen_active_nodes(j->w, s);
    gen_note_until(j, &r->active_ms, nodes != 0);
    FOR_EACH_BIT (n, j->w->in.services[s].members)
        gen_note_until(j, &r->instance_ms[n], gen_has(nodes, n));
    if (j->w->now_ms == 0)
        r->first_node = nodes == 0 ? GEN_NONE : __builtin_ctz(nodes);
    if (nodes != 0) {
        r->active_node = __builtin_ctz(nodes);
        r->is_end_known = false;
    }
    r->failed_stops &= nodes;
    r->commanded &= ~nodes;
}

void gen_instances_note_end(struct gen_judge *j, const struct gen_command *c)
{
    struct gen_record *r = &j->records[c->service];
    bool is_end = c->verb == DO_STOP || c->verb == DO_DEMOTE;
    if (is_end && c->status != 0)
        r->failed_stops |= GEN_BIT(c->node);
    if (c->verb == DO_STOP)
        r->failed_halts =
            (r->failed_halts & ~GEN_BIT(c->node)) | (c->status != 0 ? GEN_BIT(c->node) : 0);
    if (is_end && c->status == 0 && gen_is_reached(j, c->node))
        r->claims &= ~GEN_BIT(c->node);
    if (c->verb == DO_DEMOTE && c->status != 0 && gen_is_active(j->w, c->service, c->node))
        r->demoted_node = GEN_NONE;
    r->is_start_failed = gen_activates(j->w, c) && c->status != 0;
    r->is_end_known |= c->node == r->active_node;
    r->commanded |= GEN_BIT(c->node);
}

/* ---------------------------------------------------------------- one instance */

/* A node that its source has dropped is unknown to Ephor until it is listed and reached again. */
static bool is_unlisted(const struct gen_judge *j, int32_t node)
{
    return gen_is_discovered(&j->w->in, node) && gen_is_recent(j, j->omitted_ms, LISTED_MS);
}

static bool is_followed(const struct gen_world *w, int32_t s, int32_t primary)
{
    FOR_EACH_BIT (n, w->in.services[s].members)
        if (w->instances[s][n].copy.source == primary)
            return true;
    return false;
}

static bool is_second_excused(struct gen_judge *j, int32_t s, int32_t other)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    const struct gen_instance *instance = &w->instances[s][other];
    bool is_leased = instance->is_armed, has_booted = w->boots[other] > 0;
    bool is_new = gen_is_recent(j, j->nodes[other].reached_ms, PROBED_MS);
    return gen_excuse(j, EXCEPTION_CLOSED_PORTS, instance->is_expired) ||
           gen_excuse(j, EXCEPTION_PAUSED_PRIMARY,
                      is_leased && gen_is_recent(j, j->nodes[other].frozen_ms, 10000)) ||
           gen_excuse(j, EXCEPTION_DETACHED,
                      gen_is(service, TRAIT_DETACH) && !is_followed(w, s, other)) ||
           gen_excuse(j, EXCEPTION_SELF_STARTED,
                      instance->is_self_started &&
                          ((has_booted && is_new) || is_unlisted(j, other))) ||
           gen_excuse(j, EXCEPTION_PAIR_PRIMARIES,
                      is_leased && gen_is_recent(j, j->apart_ms, PROBED_MS));
}

static void check_alone(struct gen_judge *j, const struct gen_command *c)
{
    const struct gen_world *w = j->w;
    int32_t s = c->service;
    for (int32_t n = 0; n < w->in.nodes; n++) {
        const struct gen_instance *other = &w->instances[s][n];
        uint32_t definitions = other->definitions & ~(n == c->node ? GEN_BIT(c->definition) : 0);
        bool is_starting = other->command.status == 0 && gen_activates(w, &other->command);
        bool is_active = definitions != 0 && gen_is_active(w, s, n);
        if (!(is_active || is_starting) || is_second_excused(j, s, n))
            continue;
        enum gen_breach breach = other->is_self_started ? BREACH_UNPROBED : BREACH_SECOND_START;
        if (!is_active)
            breach = BREACH_TWO_STARTS;
        else if (gen_is(&w->in.services[s], TRAIT_FENCING_REQUIRED) && gen_is_unreached(j, n))
            breach = BREACH_UNFENCED;
        gen_blame(j, breach, s,
                  definitions == GEN_BIT(c->definition) || !is_active ? "" : "other-definition",
                  "s%d is started on n%d while it is %s on n%d", s + 1, c->node + 1,
                  is_active ? "active" : "being started", n + 1);
    }
}

static void check_apart(struct gen_judge *j, const struct gen_command *c)
{
    const struct gen_service *services = j->w->in.services;
    FOR_EACH_BIT (other, gen_apart(j, c->service)) {
        if (gen_is_judged(j, other) && gen_is_exclusive(&services[other]) &&
            gen_is_active(j->w, other, c->node) &&
            !j->w->instances[other][c->node].is_self_started &&
            !gen_excuse(j, EXCEPTION_CLOSED_PORTS, j->w->instances[other][c->node].is_expired))
            gen_blame(j, BREACH_NOT_APART, c->service, "", "s%d is started on n%d next to s%d",
                      c->service + 1, c->node + 1, other + 1);
    }
}

/* ---------------------------------------------------------------- the order */

static const char *distance(const struct gen_judge *j, int32_t dependant, int32_t required)
{
    return gen_has(j->w->in.services[dependant].required, required) ? "direct" : "indirect";
}

static bool has_crashed(const struct gen_judge *j, int32_t s, int32_t node)
{
    const struct gen_record *r = &j->records[s];
    return !gen_has(r->commanded, node) && j->nodes[node].booted_ms < r->instance_ms[node];
}

/* Returns why Ephor has to know that the service has no active instance, or NULL. */
static const char *find_proof(const struct gen_judge *j, int32_t s)
{
    const struct gen_record *r = &j->records[s];
    if (r->active_node == GEN_NONE)
        return "never-started";
    const struct gen_node_record *node = &j->nodes[r->active_node];
    FOR_EACH_BIT (n, j->w->in.services[s].members) /* Another instance has only just ended. */
        if (r->instance_ms[n] != GEN_NEVER &&
            gen_is_recent(j, r->instance_ms[n], gen_notice_ms(j, s)) &&
            (gen_is_exclusive(&j->w->in.services[s])
                 ? n != r->active_node && gen_has(r->claims, n)
                 : !gen_is_reached(j, n) || has_crashed(j, s, n)))
            return NULL;
    if (r->active_ms == GEN_NEVER)
        return "stopping";
    if (r->is_end_known)
        return "stopped";
    if (node->is_fenced)
        return "fenced";
    /* A controller that has just started repeats an open order before any check has run. */
    if (gen_is_recent(j, j->unmanned_ms, NOTICED_MS))
        return NULL;
    if (node->booted_ms >= r->active_ms && gen_is_reached(j, r->active_node))
        return "booted";
    return gen_is_recent(j, r->active_ms, gen_notice_ms(j, s)) ? NULL : "long-dead";
}

static void check_required(struct gen_judge *j, const struct gen_command *c)
{
    FOR_EACH_BIT (required, j->records[c->service].required) {
        uint32_t nodes = gen_active_nodes(j->w, required), halting = 0;
        char details[GEN_KIND_SIZE];
        FOR_EACH_BIT (n, nodes)
            halting |= j->w->instances[required][n].is_halting ? GEN_BIT(n) : 0;
        if (nodes != halting)
            continue;
        const char *proof = find_proof(j, required);
        if (gen_excuse(j, EXCEPTION_UNNOTICED, proof == NULL))
            continue;
        text_format(details, sizeof(details), "%s %s by-%s", distance(j, c->service, required),
                    proof, gen_verb_words[c->verb]);
        gen_blame(j, BREACH_EARLY_START, c->service, details,
                  "s%d is started on n%d without s%d, which it requires (%s)", c->service + 1,
                  c->node + 1, required + 1, proof);
    }
}

static const char *describe_dependant(const struct gen_judge *j, int32_t s, int32_t node)
{
    if (gen_has(j->records[s].failed_stops, node))
        return "stop-failed";
    if (j->w->instances[s][node].command.verb != DO_NONE)
        return "stopping";
    return gen_is_reached(j, node) ? "running" : "unreachable";
}

/* Detaching is the fence that the user has chosen for a primary whose node cannot be reached. */
static bool is_isolated(const struct gen_judge *j, int32_t s, int32_t node)
{
    return gen_is(&j->w->in.services[s], TRAIT_DETACH) && !is_followed(j->w, s, node) &&
           gen_is_recent(j, j->nodes[node].reached_ms, NOTICED_MS);
}

/* What a node has started by itself, or has cut off from its clients, is not Ephor's doing. */
static void check_dependants(struct gen_judge *j, const struct gen_command *c,
                             enum gen_breach breach)
{
    FOR_EACH_BIT (dependant, j->records[c->service].dependants) {
        FOR_EACH_BIT (n, gen_active_nodes(j->w, dependant)) {
            const struct gen_instance *instance = &j->w->instances[dependant][n];
            const char *state = describe_dependant(j, dependant, n);
            char details[GEN_KIND_SIZE];
            if (is_unlisted(j, n) || is_isolated(j, dependant, n) ||
                gen_excuse(j, EXCEPTION_SELF_STARTED, instance->is_self_started) ||
                gen_excuse(j, EXCEPTION_CLOSED_PORTS, instance->is_expired) ||
                gen_excuse(j, EXCEPTION_LOST_CLONE,
                           !gen_is_exclusive(&j->w->in.services[dependant]) &&
                               (gen_is_recent(j, j->nodes[n].reached_ms, NOTICED_MS) ||
                                (breach == BREACH_START_UNDER &&
                                 gen_has(j->records[dependant].failed_stops, n)))))
                continue;
            text_format(details, sizeof(details), "%s %s by-%s", distance(j, dependant, c->service),
                        state, gen_verb_words[c->verb]);
            gen_blame(j, breach, c->service, details,
                      "s%d is %s on n%d while s%d, which requires it, is active on n%d (%s)",
                      c->service + 1, breach == BREACH_EARLY_STOP ? "stopped" : "started",
                      c->node + 1, dependant + 1, n + 1, state);
        }
    }
}

/* ---------------------------------------------------------------- every command */

static void check_order_id(struct gen_judge *j, const struct gen_command *c)
{
    struct gen_record *r = &j->records[c->service];
    /* After a takeover, which skips many epochs, another log gives its numbers to other orders. */
    int64_t id =
        (int64_t)(c->order << 24 | c->epoch / EPOCHS_OF_A_HISTORY << 8 | j->w->boots[c->node]);
    if (gen_excuse(j, EXCEPTION_LEADERLESS_REPAIR, c->order == 0))
        return;
    if (gen_times_count(&r->orders[c->node], id, id) > 0)
        gen_blame(j, BREACH_REPEATED, c->service, "", "n%d carries out order %llu once more",
                  c->node + 1, (unsigned long long)c->order);
    gen_times_add(&r->orders[c->node], id);
    if (gen_times_count(&r->named, (int64_t)c->order, (int64_t)c->order) == 0)
        gen_blame(j, BREACH_UNJOURNALED, c->service, "", "no journal tells of the %s of s%d on n%d",
                  gen_verb_words[c->verb], c->service + 1, c->node + 1);
}

void gen_instances_check_command(struct gen_judge *j, const struct gen_command *c)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[c->service];
    uint32_t active = gen_active_nodes(w, c->service);
    check_order_id(j, c);
    if (gen_is(service, TRAIT_OBSERVED))
        gen_blame(j, BREACH_TOUCHED, c->service, "", "s%d is only observed, and gets a %s",
                  c->service + 1, gen_verb_words[c->verb]);
    if (!gen_is_judged(j, c->service))
        return;
    bool ends = gen_deactivates(w, c);
    /* Of a service that runs everywhere, the other instances may only just have died. */
    bool is_surplus = w->instances[c->service][c->node].is_self_started &&
                      ((j->records[c->service].claims & ~GEN_BIT(c->node)) != 0 ||
                       gen_is_recent(j, j->nodes[c->node].booted_ms, PROBED_MS));
    bool is_replaced = gen_is(service, TRAIT_DETACH) && !is_followed(w, c->service, c->node) &&
                       (j->records[c->service].claims & ~GEN_BIT(c->node)) != 0;
    if (ends && active == GEN_BIT(c->node) && !is_replaced &&
        !gen_excuse(j, EXCEPTION_SELF_STARTED, is_surplus) &&
        (gen_is_exclusive(service) || service->members == active))
        check_dependants(j, c, BREACH_EARLY_STOP);
    bool is_redundant = !ends && gen_has(active, c->node) &&
                        gen_has(w->instances[c->service][c->node].definitions, c->definition);
    if (c->verb == DO_START && !gen_activates(w, c) && !gen_runs(w, c->service, c->node))
        check_required(j, c); /* of an instance of a clone */
    if (!gen_activates(w, c) || is_redundant)
        return;
    check_alone(j, c);
    if (c->verb == DO_START || c->verb == DO_PROMOTE)
        check_apart(j, c);
    check_required(j, c);
    if (!ends)
        check_dependants(j, c, BREACH_START_UNDER);
}
