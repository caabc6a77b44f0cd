/* NEVER-WORSE: Ephor needs a reason to interrupt an instance that serves. Such a reason is a
 * request, or a failure that outlasts the patience, of the service or of one that it follows or
 * requires.
 *
 * Without one, the harmless event that came before names the invariant: PATIENT for a brief fault,
 * NO-HARM for one of Ephor itself, and QUORUM-ACTS for the view of a single controller. */
#include "tests/generated/judge/judge.h"

enum { DELAY_MS = 20000, LAPSE_MS = 15000, CAUSE_MS = 60000, SETTLED_MS = 30000 };
enum { BRIDGED_MS = 300 };     /* A lease has to outlast this gap, with TCP's repetition. */
enum { REGAIN_MS = 500 };      /* A client's own TCP needs about as long to go on after a gap. */
enum { SLOW_ANSWER_MS = 300 }; /* A slow node adds this to the login after a gap. */
enum { RESTART_WINDOW_MS = 600000, MOVES_WINDOW_MS = 3600000 };

/* ---------------------------------------------------------------- reasons */

static bool is_drained(const struct gen_judge *j, int32_t node)
{
    return gen_has(j->w->now.machines[node], ON_DRAIN) || gen_has(j->status.drained, node);
}

static bool is_misplaced(const struct gen_judge *j, int32_t s, int32_t place)
{
    const struct gen_installation *in = &j->w->in;
    const struct gen_service *service = &in->services[s];
    if (service->together != GEN_NONE && gen_place(j->w, service->together) != place)
        return true;
    /* Two services cannot stay on one node where Ephor has found them, or where one had to join its
     * dependant. */
    FOR_EACH_BIT (other, gen_apart(j, s))
        if (gen_place(j->w, other) == place &&
            (gen_has(j->records[s].required, other) ||
             j->w->instances[other][place].is_self_started ||
             (j->records[other].first_node == place && j->records[s].first_node == place)))
            return true;
    FOR_EACH_BIT (n, gen_is(service, TRAIT_FAILBACK) ? service->members : 0)
        if (gen_priority(in, s, n) > gen_priority(in, s, place))
            return true;
    return is_drained(j, place);
}

/* It does not show from outside which member of such a service is the active one. */
static bool has_any_trouble(const struct gen_judge *j, int32_t s)
{
    const struct gen_world *w = j->w;
    FOR_EACH_BIT (n, w->in.services[s].members)
        if (!gen_works(w, &w->lasting, s, n) || w->lasting.machines[n] != 0 || is_drained(j, n))
            return true;
    return gen_is_exclusive(&w->in.services[s]) || gen_is(&w->in.services[s], TRAIT_FAILBACK) ||
           w->in.services[s].together != GEN_NONE;
}

static bool has_own_reason(const struct gen_judge *j, int32_t s)
{
    const struct gen_world *w = j->w;
    if (!gen_is_served(w, &w->lasting, s))
        return true;
    FOR_EACH_BIT (n, w->in.services[s].members)
        if ((w->instances[s][n].definitions & ~GEN_BIT(w->in.services[s].definition)) != 0)
            return true;
    /* Its addresses are spread again after every failure, and at the beginning. */
    if (gen_is(&w->in.services[s], TRAIT_SPREAD) && gen_is(&w->in.services[s], TRAIT_TWO_ADDRESSES))
        return true;
    int32_t place = gen_place(w, s);
    if (gen_has_hidden_role(j, s)) /* ONE-PRIMARY and ORDERED demand certainty. */
        return true;
    /* ORDERED: an instance of a clone has to make up for the stop that has failed. */
    if (!gen_is_exclusive(&w->in.services[s]) && place != GEN_NONE &&
        gen_has(j->records[s].failed_stops, place))
        return true;
    return place == GEN_NONE ? has_any_trouble(j, s) : is_misplaced(j, s, place);
}

static bool has_reason(const struct gen_judge *j, int32_t s)
{
    int64_t within_ms = DELAY_MS + gen_work_ms(j, s);
    FOR_EACH_BIT (other, j->records[s].upstream)
        if (gen_is_recent(j, j->records[other].reason_ms, within_ms) ||
            gen_is_recent(j, j->records[other].request_ms, 2 * within_ms))
            return true;
    return false;
}

/* What is under way waits for the next leader, and keeps its reason. */
void gen_harm_note_no_leader(struct gen_judge *j)
{
    FOR_EACH_BIT (s, gen_services(&j->w->in)) {
        struct gen_record *r = &j->records[s];
        int64_t within_ms = DELAY_MS + gen_work_ms(j, s);
        if (gen_is_recent(j, r->request_ms, 2 * within_ms))
            r->request_ms = j->w->now_ms;
        if (r->reason_ms != GEN_NEVER && gen_is_recent(j, r->reason_ms, within_ms))
            r->reason_ms = j->w->now_ms;
    }
}

/* ---------------------------------------------------------------- leases */

/* One controller of a pair extends leases by itself, unless it has lost its gateway too. */
static bool is_attended(const struct gen_world *w, int32_t node)
{
    const struct gen_conditions *c = &w->lasting;
    uint32_t reaching = 0;
    FOR_EACH_BIT (i, c->running)
        reaching |= gen_has(c->reached[i], node) ? GEN_BIT(i) : 0;
    if (w->in.controllers == 2 && c->quorum == 0)
        return reaching != 0 && !gen_has(c->cluster, ON_NO_GATEWAY);
    return c->quorum != 0 && (c->quorum & ~reaching) == 0;
}

/* Nothing but SSH could show that such a node is alive. */
static bool has_only_monitors(const struct gen_installation *in, int32_t node)
{
    FOR_EACH_BIT (s, gen_services(in))
        if (gen_has(in->services[s].members, node) && !gen_is(&in->services[s], TRAIT_MONITOR_ONLY))
            return false;
    return !gen_uses(in, FEATURE_PING);
}

static bool is_cut_off(const struct gen_world *w, int32_t node)
{
    const struct gen_conditions *c = &w->lasting;
    int32_t count = 0;
    if (gen_has(c->machines[node], ON_SSH) && has_only_monitors(&w->in, node))
        return true;
    for (int32_t i = 0; i < w->in.controllers; i++)
        count += !gen_has(c->links[gen_machine_of(&w->in, i)], node) || gen_has(c->blind[i], node);
    return 2 * count >= w->in.controllers && gen_has(c->open, node) &&
           (c->cluster & (GEN_EVENT_BIT(ON_FILTER) | GEN_EVENT_BIT(ON_SITE_CUT) |
                          GEN_EVENT_BIT(ON_BLIND) | GEN_EVENT_BIT(ON_CABLE))) != 0;
}

/* Promises come from the other members, and need all of them. One that has booted has to meet a
 * leader first. */
static bool is_promised(const struct gen_judge *j, int32_t s, int32_t node)
{
    FOR_EACH_BIT (n, j->w->in.services[s].members)
        if (gen_is_recent(j, j->nodes[n].unpromised_ms, SETTLED_MS))
            return false;
    return j->has_promises && j->w->in.services[s].members != GEN_BIT(node) &&
           !gen_uses(&j->w->in, FEATURE_SHELL) &&
           j->nodes[node].unattended_since_ms > j->records[s].served_ms + SETTLED_MS;
}

static void review_nodes(struct gen_judge *j)
{
    const uint64_t harmless =
        GEN_EVENT_BIT(ON_SSH) | GEN_EVENT_BIT(ON_FENCE_FAILS) | GEN_EVENT_BIT(ON_DRAIN);
    const struct gen_world *w = j->w;
    for (int32_t n = 0; n < w->in.nodes; n++) {
        struct gen_node_record *node = &j->nodes[n];
        bool is_away = (w->lasting.machines[n] & ~harmless) != 0 ||
                       gen_has(w->lasting.cluster, ON_FILTER) ||
                       gen_has(w->lasting.cluster, ON_SITE_CUT);
        if (node->unattended_ms != GEN_NEVER && !is_attended(w, n))
            node->unattended_since_ms = w->now_ms;
        gen_note_until(j, &node->unattended_ms, !is_attended(w, n));
        gen_note_until(j, &node->cut_off_ms, is_cut_off(w, n));
        gen_note_until(j, &node->unpromised_ms,
                       is_away || (node->unpromised_ms == GEN_NEVER && !gen_is_reached(j, n)));
    }
}

/* ---------------------------------------------------------------- budgets */

static void check_budget(struct gen_judge *j, int32_t s, struct gen_times *spent, int64_t window_ms,
                         int32_t most, const char *what)
{
    int64_t now_ms = j->w->now_ms;
    if (!gen_is(&j->w->in.services[s], TRAIT_BUDGETS) ||
        gen_is_recent(j, j->records[s].request_ms, window_ms))
        return;
    gen_times_add(spent, now_ms);
    /* The command follows its decision by the time that the dependants need. */
    if (gen_times_count(spent, now_ms - window_ms + DELAY_MS + gen_work_ms(j, s), now_ms) > most)
        gen_blame(j, BREACH_OVERSPENT, s, what, "s%d has more %s than its budget allows", s + 1,
                  what);
}

/* Moves are exempt if a node or a request forces them, or another service does. */
static void note_arrival(struct gen_judge *j, int32_t s, int32_t place)
{
    struct gen_record *r = &j->records[s];
    int32_t from = r->served_node;
    r->served_node = place;
    if (from != GEN_NONE && from != place && r->component == GEN_BIT(s) &&
        !gen_has(r->events, ON_DRAIN) &&
        j->nodes[from].reached_ms < r->served_ms - MOVES_WINDOW_MS / 60)
        check_budget(j, s, &r->moves, MOVES_WINDOW_MS, GEN_MOVES_MAX, "moves");
}

/* Nothing vouches for the state of an instance that may have run next to the active one. */
static void note_rivals(struct gen_judge *j, int32_t s)
{
    uint32_t active = gen_active_nodes(j->w, s), self_started = 0;
    FOR_EACH_BIT (n, active)
        self_started |= j->w->instances[s][n].is_self_started ? GEN_BIT(n) : 0;
    j->records[s].rivals =
        self_started &
        ((active | j->records[s].claims) != self_started ? active : j->records[s].rivals);
}

void gen_harm_review(struct gen_judge *j)
{
    review_nodes(j);
    FOR_EACH_BIT (s, gen_services(&j->w->in)) {
        struct gen_record *r = &j->records[s];
        int32_t place = gen_place(j->w, s);
        gen_note_until(j, &r->reason_ms, has_own_reason(j, s));
        note_rivals(j, s);
        if (place != GEN_NONE && r->request_ms > j->nodes[place].unattended_since_ms - DELAY_MS &&
            gen_is_recent(j, j->nodes[place].unattended_ms,
                          1)) /* The request waits for its node. */
            r->request_ms = j->w->now_ms;
        if (r->is_served && !r->is_start_failed && place != GEN_NONE &&
            !gen_is(&j->w->in.services[s], TRAIT_SPREAD))
            note_arrival(j, s, place);
    }
}

/* ---------------------------------------------------------------- interruptions */

static bool follows(const struct gen_judge *j, enum gen_event_kind kind)
{
    return gen_has(j->w->now.cluster, kind) || gen_is_recent(j, j->event_ms[kind], CAUSE_MS);
}

static enum gen_breach name_harm(const struct gen_judge *j)
{
    if (gen_is_recent(j, j->brief_ms, CAUSE_MS))
        return BREACH_IMPATIENT;
    if (follows(j, ON_KILL) || follows(j, ON_STOP) || follows(j, ON_RETUNE))
        return BREACH_OWN_FAULT;
    if (follows(j, ON_OMITTED))
        return BREACH_OBEYS_SOURCE;
    return follows(j, ON_BLIND) ? BREACH_MINORITY : BREACH_NEEDLESS;
}

static bool is_upstream_cut_off(const struct gen_judge *j, int32_t s)
{
    int64_t within_ms = DELAY_MS + gen_work_ms(j, s);
    FOR_EACH_BIT (other, j->records[s].upstream) {
        int32_t place = gen_place(j->w, other);
        FOR_EACH_BIT (n, place == GEN_NONE ? j->w->in.services[other].members : GEN_BIT(place))
            if (gen_is_recent(j, j->nodes[n].cut_off_ms, within_ms))
                return true;
    }
    return false;
}

/* Ephor need not wait for the end of a lease that it can no longer extend. */
static bool is_lease_ending(const struct gen_judge *j, int32_t s)
{
    const struct gen_world *w = j->w;
    for (int32_t a = 0; a < w->address_count; a++)
        FOR_EACH_BIT (n, gen_has(j->records[s].required | GEN_BIT(s), w->owners[a]) ? w->holders[a]
                                                                                    : 0)
            if (j->nodes[n].unattended_ms == GEN_NEVER && !is_promised(j, w->owners[a], n))
                return true;
    return false;
}

static void check_interruption(struct gen_judge *j, int32_t s, int32_t node, const char *how)
{
    if (!gen_is_judged(j, s) || !gen_serves_on(j->w, &j->w->lasting, s, node) || has_reason(j, s) ||
        gen_excuse(j, EXCEPTION_UNEXTENDED, is_lease_ending(j, s)) ||
        gen_excuse(j, EXCEPTION_CUT_OFF, is_upstream_cut_off(j, s)) ||
        gen_excuse(j, EXCEPTION_SELF_STARTED, gen_has(j->records[s].rivals, node)))
        return;
    gen_blame(j, name_harm(j), s, how, "s%d serves on n%d, and is interrupted %s", s + 1, node + 1,
              how);
}

static void check_pause(struct gen_judge *j, int32_t s, const char *what)
{
    if (j->was_paused_at_rest && gen_has(j->w->now.cluster, ON_PAUSE) && j->status.is_paused)
        gen_blame(j, BREACH_UNPAUSED, s, what, "s%d gets a %s while Ephor is paused", s + 1, what);
}

void gen_harm_check_command(struct gen_judge *j, const struct gen_command *c)
{
    static const char *const ways[DO_VERBS] = {[DO_STOP] = "by-stop",
                                               [DO_RESTART] = "by-restart",
                                               [DO_DEMOTE] = "by-stop",
                                               [DO_REJOIN] = "by-stop",
                                               [DO_RESTART_PROMOTED] = "by-restart"};
    check_pause(j, c->service, gen_verb_words[c->verb]);
    if (gen_deactivates(j->w, c))
        check_interruption(j, c->service, c->node, ways[c->verb]);
    /* A node that its source has dropped comes back as a new one. */
    bool may_be_new =
        gen_is_discovered(&j->w->in, c->node) && gen_has(j->records[c->service].events, ON_OMITTED);
    uint64_t *counted = &j->records[c->service].restart_orders[c->node];
    if (c->order == 0 || may_be_new || (c->verb != DO_RESTART && c->verb != DO_RESTART_PROMOTED))
        return;
    if (c->order != *counted) /* A boot makes a node carry out an unfinished order again. */
        check_budget(j, c->service, &j->records[c->service].restarts[c->node], RESTART_WINDOW_MS,
                     GEN_RESTARTS_MAX, "restarts");
    *counted = c->order;
}

void gen_harm_check_loss(struct gen_judge *j, int32_t address, int32_t node)
{
    int32_t s = j->w->owners[address];
    const struct gen_instance *instance = &j->w->instances[s][node];
    /* The fence that is switching its node off has been judged already. */
    if ((address == j->w->role_address[s] && !instance->is_armed) || j->nodes[node].is_fenced)
        return;
    if (gen_serves_on(j->w, &j->w->lasting, s, node) &&
        gen_excuse(j, EXCEPTION_UNEXTENDED,
                   gen_is_recent(j, j->nodes[node].unattended_ms, LAPSE_MS) &&
                       !is_promised(j, s, node)))
        return;
    /* No lease outlasts every gap. PATIENT limits what the gap costs clients. */
    int64_t regain_ms = j->brief_end_ms + REGAIN_MS +
                        (gen_uses(&j->w->in, FEATURE_SLOW_ANSWERS) ? SLOW_ANSWER_MS : 0);
    if (address != j->w->role_address[s] && j->w->now_ms < regain_ms &&
        j->brief_end_ms - j->brief_ms > BRIDGED_MS &&
        gen_serves_on(j->w, &j->w->lasting, s, node) && !has_reason(j, s)) {
        j->records[s].regain_ms = regain_ms;
        j->records[s].lapsed_node = node;
        return;
    }
    check_interruption(j, s, node, "by-lapse");
}

static bool has_further_fault(const struct gen_judge *j)
{
    for (int32_t kind = 0; kind < ON_KINDS; kind++)
        if (gen_is_recent(j, j->event_ms[kind], LAPSE_MS))
            return true;
    return false;
}

void gen_harm_look(struct gen_judge *j, int32_t s)
{
    struct gen_record *r = &j->records[s];
    bool is_late = j->w->now_ms > r->regain_ms;
    if (r->regain_ms == 0 || (!is_late && (j->w->now_ms < j->brief_end_ms ||
                                           !gen_serves_on(j->w, &j->w->now, s, r->lapsed_node))))
        return;
    r->regain_ms = 0;
    if (is_late && gen_is_judged(j, s) && !has_further_fault(j) &&
        !gen_excuse(j, EXCEPTION_STRICT_GAP, j->has_lost_gateway))
        gen_blame(j, BREACH_IMPATIENT, s, "by-lapse",
                  "s%d has lost its address on n%d for longer than the fault", s + 1,
                  r->lapsed_node + 1);
}

/* A reason of one service on the node is enough, for its safety comes before the others. */
void gen_harm_check_fence(struct gen_judge *j, int32_t node)
{
    FOR_EACH_BIT (s, gen_services(&j->w->in))
        if (gen_has(j->records[s].claims | j->records[s].failed_stops | j->records[s].failed_halts,
                    node) &&
            has_reason(j, s))
            return;
    FOR_EACH_BIT (s, gen_services(&j->w->in))
        check_interruption(j, s, node, "by-fence");
}

static bool lacks_observed_base(const struct gen_judge *j, int32_t s)
{
    FOR_EACH_BIT (base, j->w->in.services[s].required)
        if (gen_is(&j->w->in.services[base], TRAIT_OBSERVED) && !j->records[base].is_served)
            return true;
    return false;
}

/* One ordinary event in a healthy installation costs each service at most one outage. */
void gen_harm_check_outage(struct gen_judge *j, int32_t s)
{
    const uint64_t ordinary = GEN_EVENT_BIT(ON_SWITCHOVER) | GEN_EVENT_BIT(ON_RESTART) |
                              GEN_EVENT_BIT(ON_DRAIN) | GEN_EVENT_BIT(ON_POWER);
    const uint32_t restless =
        GEN_BIT(TRAIT_FAILBACK) | GEN_BIT(TRAIT_SPREAD) | GEN_BIT(TRAIT_SELF_STARTING);
    FOR_EACH_BIT (other, j->records[s].component)
        if ((j->w->in.services[other].traits & restless) != 0 || lacks_observed_base(j, other))
            return;
    /* Its address has only bridged the time until the loss of what it requires was noticed. */
    FOR_EACH_BIT (base, gen_is_exclusive(&j->w->in.services[s]) ? 0 : j->records[s].required)
        if (j->records[s].outages == 1 && j->records[base].outages == 1 &&
            !j->records[base].is_served)
            return;
    if (++j->records[s].outages > 1 && j->disturbances == 1 && gen_is_judged(j, s) &&
        j->first_disturbance != ON_KINDS && gen_has(ordinary, j->first_disturbance))
        gen_blame(j, BREACH_TWO_OUTAGES, s, "", "one %s interrupts s%d a second time",
                  gen_event_types[j->first_disturbance].word, s + 1);
}
