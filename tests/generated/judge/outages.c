/* ACTS-IF-POSSIBLE and LIVENESS: if a service is down, split from its group or active twice, and
 * Ephor could safely put that right, it has to do so within a bound.
 *
 * This file knows no rule of the product. It only looks for one node that has everything that the
 * group needs, and for a safe way to end the old instances. If in doubt, it demands nothing. */
#include "tests/generated/judge/judge.h"

enum {
    BOUND_MS = 120000,
    PROMPT_MS = 20000,
    PROBED_MS = 30000,
    UNSEEN_MS = 30000,
    ATTEMPTS_AT_THE_START = 1
};

static const uint64_t stop_faults = GEN_EVENT_BIT(ON_STOP_FAILS) | GEN_EVENT_BIT(ON_STOP_HANGS);

/* ---------------------------------------------------------------- what Ephor has to assume */

static bool holds_any(const struct gen_world *w, int32_t s, int32_t node)
{
    for (int32_t i = 0; i < gen_address_count(&w->in.services[s]); i++)
        if (gen_has(w->holders[w->first_address[s] + i], node))
            return true;
    return false;
}

/* A node has a claim to a service if the service may be active there, as far as Ephor can know. */
void gen_outages_note_claims(struct gen_judge *j, int32_t s)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    struct gen_record *r = &j->records[s];
    FOR_EACH_BIT (n, service->members) {
        const struct gen_instance *instance = &w->instances[s][n];
        const struct gen_node_record *node = &j->nodes[n];
        uint32_t bit = GEN_BIT(n);
        bool is_reached = gen_is_reached(j, n), is_exclusive = gen_is_exclusive(service);
        bool is_there = holds_any(w, s, n) || gen_activates(w, &instance->command) ||
                        (is_exclusive && gen_is_active(w, s, n));
        if ((is_reached && !is_exclusive) ||
            (node->is_fenced && gen_has(w->now.machines[n], ON_POWER)))
            r->claims &= ~bit;
        if (is_there || (!is_reached && !node->is_fenced && !r->is_served))
            r->claims |= bit;
        r->armed = instance->is_armed ? r->armed | bit : r->armed & ~(is_reached ? bit : 0);
        if (is_reached)
            r->unprobed &= ~bit;
        else if (gen_is_recent(j, node->booted_ms, PROBED_MS) ||
                 gen_is_recent(j, r->added_ms, PROBED_MS) ||
                 (gen_is_discovered(&w->in, n) && gen_is_recent(j, j->omitted_ms, PROBED_MS)))
            r->unprobed |= bit;
    }
    if (r->active_node != GEN_NONE) {
        bool is_seen = gen_is_reached(j, r->active_node);
        r->was_unseen |= r->seen_ms != GEN_NEVER && !gen_is_recent(j, r->seen_ms, UNSEEN_MS);
        r->was_unseen &= !is_seen || !gen_is_served(w, &w->now, s);
        gen_note_until(j, &r->seen_ms, is_seen);
    }
    if (gen_is_served(w, &w->now, s) && w->now.quorum != 0 && !gen_has(w->now.cluster, ON_STALL))
        r->is_data_in_doubt &= !gen_is_reached(j, gen_place(w, s));
    else
        r->is_data_in_doubt |= w->now.quorum == 0 || gen_is_recent(j, r->added_ms, PROBED_MS);
}

/* ---------------------------------------------------------------- the old instances */

static bool can_fence(const struct gen_judge *j, int32_t node)
{
    const struct gen_installation *in = &j->w->in;
    bool hosts_needed_vote = gen_uses(in, FEATURE_HOSTED) && gen_has(j->actors, node) &&
                             2 * (__builtin_popcount(j->actors) - 1) <= in->controllers;
    /* A node that boots during such a try looks as if the device had worked. */
    int32_t fences = j->fences + __builtin_popcount(j->w->failed_fences);
    return gen_has_fence(in, node) && !gen_has(j->w->now.machines[node], ON_FENCE_FAILS) &&
           fences < GEN_FENCES_MAX && !hosts_needed_vote;
}

static bool needs_confirmation(const struct gen_service *service)
{
    return gen_is_exclusive(service) || gen_is(service, TRAIT_KEEP) ||
           gen_is(service, TRAIT_FENCING_REQUIRED);
}

/* The lease of a role proves nothing about a database that boots as a primary. */
static bool ends_by_lease(const struct gen_judge *j, int32_t s, int32_t node)
{
    const struct gen_service *service = &j->w->in.services[s];
    return gen_has(j->records[s].armed, node) && !gen_is(service, TRAIT_KEEP) &&
           !(gen_is(service, TRAIT_REPLICATED) && gen_is(service, TRAIT_SELF_STARTING));
}

static bool has_stop_fault(const struct gen_judge *j, int32_t s, int32_t node)
{
    return (j->w->now.instances[s][node] & stop_faults) != 0;
}

/* All instances of a clone have to stop for what they require. */
static bool has_stuck_instance(const struct gen_judge *j, int32_t s)
{
    FOR_EACH_BIT (n, gen_is(&j->w->in.services[s], TRAIT_AGENT) ? j->w->in.services[s].members : 0)
        if (gen_runs(j->w, s, n) && gen_is_reached(j, n) && has_stop_fault(j, s, n))
            return true;
    return false;
}

/* A node that answers is fenced only for the service that has failed, or for its group. */
static bool can_end_on(const struct gen_judge *j, int32_t s, int32_t node, bool may_fence)
{
    const struct gen_service *service = &j->w->in.services[s];
    bool is_stuck = has_stop_fault(j, s, node) && gen_is_exclusive(service);
    if (gen_is_reached(j, node))
        return !is_stuck || (may_fence && can_fence(j, node));
    /* Only its monitor could show a failure, and nothing else on that node has one. */
    if (gen_is(service, TRAIT_MONITOR_ONLY) &&
        (!gen_is(service, TRAIT_ADDRESS) || gen_is(service, TRAIT_KEEP)) &&
        j->w->now.machines[node] == GEN_EVENT_BIT(ON_SSH))
        return false;
    return gen_is_unreached(j, node) &&
           (!needs_confirmation(service) || can_fence(j, node) || ends_by_lease(j, s, node));
}

/* Only a person can choose between two instances of which Ephor has started neither. */
static bool can_end(const struct gen_judge *j, int32_t s, bool may_fence)
{
    const struct gen_record *r = &j->records[s];
    int32_t rivals = 0;
    if (needs_confirmation(&j->w->in.services[s]) && (r->unprobed != 0 || j->w->now.quorum == 0))
        return false;
    FOR_EACH_BIT (n, r->claims) {
        rivals += j->w->instances[s][n].is_self_started;
        if (!can_end_on(j, s, n, may_fence))
            return false;
    }
    return rivals < 2;
}

/* ---------------------------------------------------------------- the new ones */

static bool has_the_data(const struct gen_judge *j, int32_t s, int32_t node)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    int32_t standbys = 0, missing = 0, old = j->records[s].active_node;
    FOR_EACH_BIT (n, service->members & ~GEN_BIT(node)) {
        bool is_sound = gen_is_reached(j, n) && gen_runs(w, s, n) && w->now.instances[s][n] == 0;
        standbys += is_sound;
        missing += !is_sound && n != old;
    }
    bool is_adopted = j->records[s].attempts > 0 || gen_apart(j, s) == 0;
    /* DATA-FIRST forbids a promotion if the old primary has served unseen, which looks the same. */
    bool is_unread = !gen_is(service, TRAIT_SYNCHRONOUS) && j->records[s].was_unseen &&
                     !(gen_runs(w, s, old) && gen_is_reached(j, old));
    return is_adopted && !j->records[s].is_data_in_doubt && !is_unread && missing == 0 &&
           (standbys > 0 || !gen_is(service, TRAIT_SYNCHRONOUS)) &&
           gen_data_missing(w, s, node) <=
               (gen_is(service, TRAIT_LAG) && !gen_is(service, TRAIT_SYNCHRONOUS) ? GEN_MAX_LAG
                                                                                  : 0);
}

static bool is_taken(const struct gen_judge *j, int32_t s, int32_t node)
{
    FOR_EACH_BIT (other, gen_apart(j, s))
        if (gen_place(j->w, other) == node || gen_place(j->w, other) == GEN_NONE)
            return true;
    return false;
}

static bool can_serve_on(const struct gen_judge *j, int32_t s, int32_t node)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    const uint32_t starters =
        GEN_BIT(TRAIT_ACTIVE_ONLY) | GEN_BIT(TRAIT_AGENT) | GEN_BIT(TRAIT_RESTART);
    uint64_t faults = w->now.instances[s][node];
    bool needs_start = !gen_runs(w, s, node) || faults != 0;
    return gen_has(service->members, node) && (faults & ~GEN_EVENT_BIT(ON_HANG)) == 0 &&
           (!needs_start || (service->traits & starters) != 0) && !is_taken(j, s, node) &&
           (!gen_is(service, TRAIT_REPLICATED) || has_the_data(j, s, node));
}

static bool has_place(const struct gen_judge *j, uint32_t group)
{
    for (int32_t n = 0; n < j->w->in.nodes; n++) {
        bool fits = gen_is_reached(j, n) && gen_has(j->w->now.open, n) &&
                    !gen_has(j->w->now.machines[n], ON_DRAIN) && !gen_has(j->status.drained, n) &&
                    !gen_is_omitted(j->w, n);
        FOR_EACH_BIT (s, group)
            fits = fits && can_serve_on(j, s, n);
        if (fits)
            return true;
    }
    return false;
}

/* BUDGET forbids what a written budget does not allow. An instance that Ephor has found running, or
 * that of a clone, has had no first attempt. A move also counts if its stop does not succeed, and a
 * restart if its node is lost meanwhile. */
static bool may_have_spent_budget(const struct gen_judge *j, int32_t s)
{
    const struct gen_record *r = &j->records[s];
    FOR_EACH_BIT (other, gen_is(&j->w->in.services[s], TRAIT_BUDGETS) ? r->group : 0)
        if (j->records[other].attempts >= ATTEMPTS_AT_THE_START + GEN_MOVES_MAX ||
            j->records[other].retries + j->records[other].vain_tries >= GEN_MOVES_MAX)
            return true;
    return false;
}

/* ORDERED forbids a start on a requirement that no controller sees to work. */
static bool is_seen_to_serve(const struct gen_judge *j, int32_t s)
{
    FOR_EACH_BIT (n, j->records[s].is_served ? j->w->in.services[s].members : 0)
        FOR_EACH_BIT (c, j->actors)
            if (gen_serves_on(j->w, &j->w->now, s, n) &&
                gen_ask(j->w, &j->w->now, c, s, n) == ANSWER_OK)
                return true;
    return false;
}

static bool is_possible(const struct gen_judge *j, int32_t service)
{
    const uint32_t group = j->records[service].group;
    uint32_t required = 0, dependants = 0;
    if (j->status.is_paused || gen_has(j->w->now.cluster, ON_PAUSE) ||
        (j->status.requested & j->records[service].upstream) != 0)
        return false;
    FOR_EACH_BIT (s, group) {
        const struct gen_record *r = &j->records[s];
        required |=
            r->required |
            (gen_is(&j->w->in.services[s], TRAIT_NEEDY) ? j->w->in.services[s].required : 0);
        dependants |= r->dependants;
        if (!can_end(j, s, true) || may_have_spent_budget(j, s))
            return false;
    }
    FOR_EACH_BIT (s, required & ~group)
        if (!is_seen_to_serve(j, s) || j->records[s].reason_ms == GEN_NEVER ||
            gen_may_lack_place(j, s) || !can_end(j, s, false))
            return false;
    FOR_EACH_BIT (s, dependants)
        if (has_stuck_instance(j, s) || (!gen_has(group, s) && !can_end(j, s, false)))
            return false;
    return has_place(j, group);
}

/* ---------------------------------------------------------------- the bound */

static enum gen_breach find_wrong(const struct gen_judge *j, int32_t s)
{
    const struct gen_world *w = j->w;
    const struct gen_service *service = &w->in.services[s];
    int32_t head = service->together, place = gen_place(w, s);
    if (!j->records[s].is_served)
        return BREACH_STAYS_DOWN;
    int32_t instances = 0;
    FOR_EACH_BIT (n, gen_is_exclusive(service) ? gen_active_nodes(w, s) : 0)
        instances +=
            gen_is_reached(j, n) && !w->instances[s][n].is_expired && !gen_is_omitted(w, n);
    if (instances > 1 && !(gen_has_hidden_role(j, s) && j->records[s].failed_stops != 0))
        return BREACH_STAYS_TWICE;
    bool is_split = gen_has(j->records[s].group, head) && place != GEN_NONE &&
                    gen_place(w, head) != GEN_NONE && gen_place(w, head) != place;
    return is_split ? BREACH_STAYS_SPLIT : BREACH_COUNT;
}

void gen_outages_review(struct gen_judge *j, int32_t s)
{
    struct gen_record *r = &j->records[s];
    r->wrong = gen_is_judged(j, s) ? find_wrong(j, s) : BREACH_COUNT;
    if (r->wrong == BREACH_COUNT || !is_possible(j, s))
        r->wrong_ms = GEN_NEVER;
    else if (r->wrong_ms == GEN_NEVER)
        r->wrong_ms = j->w->now_ms;
}

/* A follower is stranded if its head is on a node where it cannot serve. */
static const char *describe_outage(const struct gen_judge *j, int32_t s)
{
    int32_t retries = 0;
    FOR_EACH_BIT (other, j->records[s].group) {
        int32_t head = j->w->in.services[other].together;
        int32_t place = head == GEN_NONE ? GEN_NONE : gen_place(j->w, head);
        if (place != GEN_NONE && gen_is_reached(j, place) && !can_serve_on(j, other, place))
            return "stranded";
        retries += j->records[other].retries;
    }
    return retries > 0 ? "retried" : "untried";
}

void gen_outages_look(struct gen_judge *j, int32_t s)
{
    static const char *const states[BREACH_COUNT] = {[BREACH_STAYS_DOWN] = "down",
                                                     [BREACH_STAYS_TWICE] = "active twice",
                                                     [BREACH_STAYS_SPLIT] = "apart from its group"};
    const struct gen_world *w = j->w;
    struct gen_record *r = &j->records[s];
    /* One plain fault or request in a healthy installation leaves no reason for a pause. */
    const uint64_t plain = GEN_EVENT_BIT(ON_POWER) | GEN_EVENT_BIT(ON_CRASH) |
                           GEN_EVENT_BIT(ON_BREAK) | GEN_EVENT_BIT(ON_CABLE) |
                           GEN_EVENT_BIT(ON_DRAIN) | GEN_EVENT_BIT(ON_SWITCHOVER) |
                           GEN_EVENT_BIT(ON_RESTART);
    bool is_plain = j->disturbances == 1 && j->first_disturbance != ON_KINDS &&
                    gen_has(plain, j->first_disturbance);
    int64_t bound_ms = (is_plain ? PROMPT_MS : BOUND_MS) + gen_notice_ms(j, s) +
                       2 * gen_work_ms(j, s) +
                       (gen_uses(&w->in, FEATURE_SITES) ? GEN_SITE_WAIT_MS : 0);
    if (r->wrong_ms == GEN_NEVER || gen_is_recent(j, r->wrong_ms, bound_ms))
        return;
    if (gen_excuse(j, EXCEPTION_STRICT_GAP, j->has_lost_gateway)) {
        r->wrong_ms = GEN_NEVER;
        return;
    }
    bool is_over = r->wrong == BREACH_STAYS_DOWN && w->fault_count == 0;
    gen_blame(j, is_over ? BREACH_NOT_BACK : r->wrong, s, describe_outage(j, s),
              "s%d has been %s for %lld s, although Ephor could put that right", s + 1,
              states[r->wrong], (long long)(w->now_ms - r->wrong_ms) / 1000);
}
