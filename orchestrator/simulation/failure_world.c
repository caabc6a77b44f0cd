#include "orchestrator/simulation/failure_world.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/addresses/carrier.h"
#include "orchestrator/core/addresses/partners.h"
#include "orchestrator/core/addresses/vips.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/recovery/role_lease.h"
#include "orchestrator/core/replication/replication.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/mass_failure.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/controllers.h"
#include "orchestrator/core/verdicts/distribution.h"
#include "orchestrator/simulation/site_failures.h"

enum { PARENT_DEPTH_MAX = 16 };

/* ---------------------------------------------------------------- what has failed */

static bool has_failed(const struct failure_world *w, enum failure_kind kind, int32_t index)
{
    for (uint32_t i = 0; i < w->happened; i++) {
        const struct failure *f = &w->failures[i];
        if (f->kind == kind && f->index == index && !w->is_cured[i])
            return true;
    }
    return false;
}

/* It failed, or the scenario took the last of its parents. */
static bool is_cut_off(const struct failure_world *w, int32_t i, int depth)
{
    const struct core *core = w->simulation.core;
    const struct node *node = core_node(core, i);
    bool is_behind = false;
    if (has_failed(w, FAILURE_NODE, i) || (w->unreached_sites & site_bit(node->site)) != 0)
        return true;
    for (int p = 0; p < PARENTS_MAX && node->parents[p] != NONE && depth < PARENT_DEPTH_MAX; p++) {
        if (is_cut_off(w, node->parents[p], depth + 1))
            is_behind = true;
        else if (!mass_failure_is_down(core, node->parents[p]))
            return false;
    }
    return is_behind;
}

static bool is_node_lost(const struct failure_world *w, int32_t node)
{
    return node_is_off(core_node(w->simulation.core, node)) || is_cut_off(w, node, 0);
}

bool failure_world_is_hit(const struct failure_world *w, int32_t member)
{
    const struct member *m = core_member(w->simulation.core, member);
    return has_failed(w, FAILURE_MEMBER, member) || is_node_lost(w, m->node) ||
           w->outcomes[m->service].track.unstartable == member;
}

static bool works(const struct failure_world *w, int32_t member)
{
    if (member == NONE)
        return false;
    const struct member *m = core_member(w->simulation.core, member);
    if (w->counts_commands &&
        (ledger_running(m) == COMMAND_RESTART || ledger_running(m) == COMMAND_REJOIN ||
         ledger_running(m) == COMMAND_HALT ||
         ledger_instance_of(w->simulation.core, member)->is_halted))
        return false;
    return m->verdict != STATE_CRITICAL && !failure_world_is_hit(w, member);
}

static bool is_running(const struct failure_world *w, uint32_t seat)
{
    const struct controller_state *c = &w->simulation.core->controllers[seat - 1];
    return c->is_member && c->presence != PRESENCE_ABSENT && (w->failed_seats >> seat & 1) == 0;
}

/* Of a pair of which one controller has failed, the seat of that one; otherwise 0. The other one
 * then extends the leases. */
static uint32_t find_lost_half(const struct failure_world *w)
{
    const struct core *core = w->simulation.core;
    uint32_t voters = 0, running = 0, lost = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        if (c->is_member && !c->looks) /* a witness */
            return 0;
        if (!c->is_member || !c->votes)
            continue;
        voters++;
        running += is_running(w, seat);
        lost = is_running(w, seat) ? lost : seat;
    }
    return core->rules >= RULES_PAIR && voters == 2 && running == 1 ? lost : 0;
}

bool failure_world_renews(const struct failure_world *w, const struct vip *vip)
{
    const struct core *core = w->simulation.core;
    uint32_t lost = w->quorum_lost_by == 0 ? 0 : find_lost_half(w);
    bool is_kept = lost != 0 && !core->controllers[lost - 1].lacks_gateway;
    if ((w->quorum_lost_by == 0 || is_kept) && vip->holder != NONE &&
        !node_is_unreachable(core_node(core, vip->holder)))
        return true;
    for (uint8_t i = 0; i < vip->partner_count; i++)
        if (is_node_lost(w, vip->partners[i]))
            return false;
    return partners_would_keep(core, vip);
}

bool failure_world_loses_role(const struct failure_world *w, const struct service *s)
{
    const struct vip *vip = role_lease_of(w->simulation.core, s);
    return vip != NULL && vip->holder != NONE && vip->role.arming >= ARMING_DONE &&
           !failure_world_renews(w, vip);
}

static bool has_addresses(const struct failure_world *w, int32_t service)
{
    const struct core *core = w->simulation.core;
    if (failure_world_loses_role(w, core_service(core, service)))
        return false;
    for (int32_t i = core_service(core, service)->vips; i != NONE; i = core_vip(core, i)->next) {
        const struct vip *vip = core_vip(core, i);
        if (site_vip_is_unused(core, vip))
            continue;
        /* A holder keeps its address while it is granted again with a different lease. */
        bool is_held = vip->phase == VIP_HELD ||
                       (vip->phase == VIP_GRANTED && w->outcomes[service].track.was_up);
        if (!is_held || vip_is_unpublished(vip) || route_vip_fault(core, vip) != NULL ||
            !works(w, dependency_member_on(core, service, vip->holder)))
            return false;
        if (vip->granted_lease_ms > 0 && !failure_world_renews(w, vip))
            return false;
    }
    return true;
}

uint32_t failure_world_count_needed(const struct failure_world *w, int32_t service)
{
    const struct replication *r = replication_of(w->simulation.core, service);
    return r == NULL ? 0 : replication_count_required(r, &r->seen);
}

static bool are_connected(const struct failure_world *w, int32_t member, int32_t other)
{
    const struct core *core = w->simulation.core;
    struct failure link =
        site_failure(core_node_of(core, member)->site, core_node_of(core, other)->site);
    return !has_failed(w, FAILURE_LINK, link.index);
}

bool failure_world_lacks_standbys(const struct failure_world *w, int32_t member)
{
    int32_t service = core_member(w->simulation.core, member)->service;
    const struct service *s = core_service(w->simulation.core, service);
    uint32_t needed = failure_world_count_needed(w, service), standbys = 0;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count && standbys < needed;
         i++)
        standbys += i != member && works(w, i) && are_connected(w, member, i);
    return standbys < needed;
}

static bool serves(const struct failure_world *w, int32_t member)
{
    const struct core *core = w->simulation.core;
    return works(w, member) && !failure_world_lacks_standbys(w, member) &&
           !replication_takes_no_writes(core, core_member(core, member)->service);
}

static bool is_only_cut_off(const struct failure_world *w, const struct service *s)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++) {
        const struct node *node = core_node_of(core, i);
        if ((w->unreached_sites & ~w->failed_sites & site_bit(node->site)) == 0 ||
            node_is_off(node) || has_failed(w, FAILURE_MEMBER, i) ||
            has_failed(w, FAILURE_NODE, core_member(core, i)->node))
            return false;
    }
    return true;
}

bool failure_world_is_up(const struct failure_world *w, int32_t service)
{
    const struct service *s = core_service(w->simulation.core, service);
    if (stop_request_stage(w->simulation.core, s) == STOP_STAGE_STOPPED)
        return false;
    if (w->outcomes[service].track.is_self_reliant && is_only_cut_off(w, s))
        return true;
    if (s->is_spread && s->member_count == 0 && s->verdict == STATE_OK) /* It is scaled to zero. */
        return true;
    if (s->is_spread) {
        uint32_t working = 0;
        for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
            working += works(w, i);
        return working >= dependency_count_needed(w->simulation.core, s) &&
               (s->is_observed || has_addresses(w, service));
    }
    if (s->is_observed) /* the core only pretends to move it */
        return serves(w, w->outcomes[service].track.origin);
    bool is_in_place = ledger_progress(s) == GOAL_SET || ledger_progress(s) >= GOAL_SERVING;
    return is_in_place && serves(w, s->active) && has_addresses(w, service);
}

/* ---------------------------------------------------------------- how orders end */

/* Would it fail under this assumption, and is that the one of the scenario? */
static bool fails_if(struct failure_world *w, enum failure_commands commands)
{
    w->commands |= 1U << commands;
    return w->scenario->commands == commands;
}

static void cure(struct failure_world *w, int32_t member)
{
    for (uint32_t i = 0; i < w->happened; i++) {
        const struct failure *f = &w->failures[i];
        if (f->kind == FAILURE_MEMBER && f->index == member && fails_if(w, COMMANDS_RESTART_HELPS))
            w->is_cured[i] = true;
    }
}

static enum order_result start_result(struct failure_world *w, const struct simulated_order *o,
                                      int32_t member)
{
    if (w->happened > 0 && fails_if(w, COMMANDS_START_FAILS)) {
        int32_t *unstartable = &w->outcomes[o->service].track.unstartable;
        if (*unstartable == NONE)
            *unstartable = member;
        if (*unstartable == member)
            return RESULT_FAILED;
    }
    if (o->kind == ORDER_START)
        cure(w, member);
    return RESULT_DONE;
}

static enum order_result member_result(struct failure_world *w, const struct simulated_order *o,
                                       int32_t member)
{
    const struct core *core = w->simulation.core;
    const struct service *s = core_service(core, o->service);
    bool is_start = o->kind == ORDER_START || o->kind == ORDER_PROMOTE;
    bool is_stop = o->kind == ORDER_STOP || o->kind == ORDER_DEMOTE || o->kind == ORDER_RESTART;
    bool takes_over = is_start || (o->kind == ORDER_HOLD && !service_has_start(s));
    if (takes_over && core_member_more(core, core_member(core, member))->unready[0] != '\0')
        return RESULT_DECLINED;
    if (is_start)
        return start_result(w, o, member);
    if (is_stop && has_failed(w, FAILURE_MEMBER, member) && fails_if(w, COMMANDS_STOP_FAILS)) {
        w->outcomes[o->service].track.has_stop_failed |= o->kind != ORDER_RESTART;
        return RESULT_FAILED;
    }
    if (o->kind == ORDER_RESTART)
        cure(w, member);
    return RESULT_DONE;
}

static enum order_result result_of(void *data, const struct simulated_order *o)
{
    struct failure_world *w = data;
    if (o->kind == ORDER_FENCE) {
        if (fails_if(w, COMMANDS_FENCE_FAILS))
            return RESULT_FAILED;
        w->fenced = o->node;
        return RESULT_DONE;
    }
    if (o->kind == ORDER_HOLD &&
        (w->unreached_sites & site_bit(core_vip(w->simulation.core, o->vip)->provider_site)) != 0)
        return RESULT_UNKNOWN;
    if (o->kind == ORDER_BEFORE && fails_if(w, COMMANDS_HOOK_FAILS)) {
        w->outcomes[o->service].track.has_hook_failed = true;
        return RESULT_FAILED;
    }
    int32_t member =
        o->service == NONE ? NONE : dependency_member_on(w->simulation.core, o->service, o->node);
    return member == NONE ? RESULT_DONE : member_result(w, o, member);
}

void failure_world_open(struct failure_world *w, struct core *core,
                        const struct failure_scenario *scenario, struct effects *scratch,
                        struct failure_outcome *outcomes)
{
    for (int32_t i = 0; outcomes != NULL && i < core_service_count(core); i++)
        outcomes[i] = (struct failure_outcome){
            .node = NONE, .track = {.origin = core_service(core, i)->active, .unstartable = NONE}};
    *w = (struct failure_world){
        .simulation = {.core = core,
                       .forecast = &w->forecast,
                       .effects = scratch,
                       .result_of = result_of,
                       .result_data = w,
                       .start_ms = core->at_ms},
        .forecast = {.restart_helps = scenario->commands == COMMANDS_RESTART_HELPS},
        .scenario = scenario,
        .outcomes = outcomes,
        .fenced = NONE};
}

/* ---------------------------------------------------------------- controllers */

/* Without beacons, a tie-breaker notices only the loss of a whole machine. */
static bool is_tie_broken(struct failure_world *w)
{
    const struct core *core = w->simulation.core;
    uint32_t lost = find_lost_half(w);
    if (lost == 0 || !core->controllers[lost - 1].may_take_over)
        return false;
    if (core->controllers[lost - 1].uses_beacons)
        return true;
    int32_t node = controllers_node(core, lost);
    if (node == NONE || !is_node_lost(w, node))
        return false;
    return !core->controllers[lost - 1].needs_fence ||
           (core_node(core, node)->fence_timeout_ms > 0 && core->fences_max > 0 &&
            !fails_if(w, COMMANDS_FENCE_FAILS));
}

/* Of three controllers with a tie-breaker, two are a pair long before the next failure. */
static void shrink_to_pair(struct failure_world *w)
{
    struct controller_state *controllers = w->simulation.core->controllers;
    uint32_t running = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        running += controllers[seat - 1].votes && is_running(w, seat);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && running == 2; seat++)
        if (controllers[seat - 1].may_take_over && !is_running(w, seat))
            controllers[seat - 1].votes = false;
}

/* A controller without an opinion gets the same answers as the failed one: it takes over a check
 * that only some run, or it has just been restarted. */
static void hand_over_checks(struct core *core, uint32_t failed)
{
    for (int32_t i = 0; i < core_check_count(core); i++) {
        struct check *check = core_check(core, i);
        struct opinion opinion = *core_opinion(core, check, failed);
        if (!opinion.is_known ||
            (check->vantage == VANTAGE_NAMES && !distribution_is_quiet(core, check)))
            continue;
        for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
            if (core->controllers[seat - 1].looks && !core_opinion(core, check, seat)->is_known)
                *core_change_opinion(core, check, seat) = opinion;
    }
}

static void report_presence(struct failure_world *w, uint32_t seat, bool is_there)
{
    const struct controller_state *c = &w->simulation.core->controllers[seat - 1];
    simulation_take(&w->simulation, (struct fact){.kind = FACT_PRESENCE,
                                                  .at_ms = w->simulation.start_ms,
                                                  .presence = {.controller = seat,
                                                               .is_there = is_there,
                                                               .run = c->run,
                                                               .rules = c->rules,
                                                               .fresh_ms = c->fresh_ms,
                                                               .file = c->file,
                                                               .text = ""}});
}

/* The core cannot report this, since it gets no further facts. */
static void report_lost_quorum(const struct failure_world *w, uint32_t seats)
{
    const struct simulation *simulation = &w->simulation;
    struct journal_line line = {.severity = SEVERITY_ERROR, .event = EVENT_CONTROLLER};
    char name[NAME_SIZE];
    text_copy(line.text, sizeof(line.text),
              w->unreached_sites != 0 ? "is lost with its site: no quorum is left"
                                      : "fails with its node: no quorum is left");
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && simulation->on_line != NULL; seat++) {
        if ((seats >> seat & 1) == 0)
            continue;
        text_copy(line.object, sizeof(line.object), controllers_name(simulation->core, seat, name));
        simulation->on_line(simulation->data, simulation->core->at_ms - simulation->start_ms,
                            &line);
    }
}

static void fail_controllers(struct failure_world *w, uint32_t seats)
{
    struct core *core = w->simulation.core;
    if (seats == 0)
        return;
    w->failed_seats |= seats;
    bool is_one_enough = w->scenario->has_external_quorum || is_tie_broken(w);
    uint32_t leader = controllers_elect(core, w->failed_seats, is_one_enough);
    uint32_t running = 0;
    if (leader == 0) {
        w->quorum_lost_by = w->happened > 0 ? w->happened : 1;
        report_lost_quorum(w, seats);
        return;
    }
    shrink_to_pair(w);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        running |= (uint32_t)is_running(w, seat) << seat;
    bool is_elected = leader != core->leader;
    if (is_elected) {
        core->term++;
        simulation_take(&w->simulation,
                        (struct fact){.kind = FACT_LEADER,
                                      .at_ms = w->simulation.start_ms,
                                      .leader = {leader, core->controllers[leader - 1].name}});
    }
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        bool is_new = (seats >> seat & 1) != 0;
        if (is_new)
            hand_over_checks(core, seat);
        if (core->controllers[seat - 1].is_member && (is_new || is_elected))
            report_presence(w, seat, (running >> seat & 1) != 0);
    }
}

static uint32_t seats_on_lost_nodes(const struct failure_world *w)
{
    const struct core *core = w->simulation.core;
    uint32_t seats = 0, in_sites = site_failure_seats(core, w->unreached_sites);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        int32_t node = is_running(w, seat) ? controllers_node(core, seat) : NONE;
        if ((node != NONE && is_node_lost(w, node)) ||
            (is_running(w, seat) && (in_sites >> seat & 1) != 0))
            seats |= 1U << seat;
    }
    return seats;
}

/* ---------------------------------------------------------------- failures */

static void silence_nodes(struct failure_world *w, int64_t at_ms)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (is_cut_off(w, i, 0))
            simulation_lose_node(&w->simulation, i, at_ms + SIMULATED_REACH_LOST_MS);
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (is_cut_off(w, i, 0))
            simulation_silence_node(&w->simulation, i, at_ms + SIMULATED_SILENT_MS);
}

/* A service whose members are all beyond a cut goes on there if its addresses need no leader. */
static void note_self_reliant(struct failure_world *w)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = 0; w->outcomes != NULL && i < core_service_count(core); i++) {
        bool goes_on = failure_world_is_up(w, i);
        for (int32_t v = core_service(core, i)->vips; v != NONE; v = core_vip(core, v)->next)
            goes_on &= core_vip(core, v)->granted_lease_ms == 0 ||
                       partners_would_keep(core, core_vip(core, v));
        w->outcomes[i].track.is_self_reliant = goes_on;
    }
}

static void lose_site(struct failure_world *w, const struct failure *f)
{
    if (f->kind == FAILURE_LINK)
        note_self_reliant(w);
    else
        w->failed_sites |= (uint32_t)f->index;
    w->unreached_sites |= site_failure_unreached(w->simulation.core, f, w->failed_seats,
                                                 w->scenario->has_external_quorum);
}

static void add_failure(struct failure_world *w, const struct failure *f)
{
    struct forecast *forecast = &w->forecast;
    w->failures[w->happened++] = *f;
    if (f->kind >= FAILURE_SITE) {
        lose_site(w, f);
    } else if (f->kind == FAILURE_NODE) {
        forecast->wishes[forecast->count++] = (struct forecast_wish){FORECAST_DOWN, NONE, f->index};
    } else if (f->kind == FAILURE_MEMBER) {
        const struct member *m = core_member(w->simulation.core, f->index);
        forecast->wishes[forecast->count++] =
            (struct forecast_wish){FORECAST_FAIL, m->service, m->node};
    }
}

void failure_world_fail(struct failure_world *w, const struct failure *failures, uint32_t count,
                        int64_t at_ms)
{
    uint32_t seats = 0;
    bool has_node = false;
    for (const struct failure *f = failures; f < failures + count; f++) {
        add_failure(w, f);
        seats |= f->kind == FAILURE_CONTROLLER ? 1U << f->index : 0;
        has_node |= f->kind == FAILURE_NODE || f->kind >= FAILURE_SITE;
    }
    if (w->quorum_lost_by > 0)
        return; /* nothing is committed */
    w->simulation.start_ms = at_ms;
    fail_controllers(w, seats | (has_node ? seats_on_lost_nodes(w) : 0));
    for (const struct failure *f = failures; f < failures + count && w->quorum_lost_by == 0; f++) {
        const struct member *m =
            f->kind == FAILURE_MEMBER ? core_member(w->simulation.core, f->index) : NULL;
        if (m != NULL && !is_node_lost(w, m->node))
            simulation_report_member(&w->simulation, m->service, m->node, STATE_CRITICAL, at_ms);
    }
    if (has_node && w->quorum_lost_by == 0)
        silence_nodes(w, at_ms);
}

void failure_world_advance(struct failure_world *w, int64_t at_ms)
{
    struct simulation *simulation = &w->simulation;
    if (simulation_next_ms(simulation) > at_ms)
        simulation_tick(simulation, at_ms);
    while (simulation_next_ms(simulation) <= at_ms && w->quorum_lost_by == 0) {
        simulation_next(simulation);
        if (w->fenced == NONE)
            continue;
        simulation_silence_node(simulation, w->fenced, at_ms);
        fail_controllers(w, seats_on_lost_nodes(w));
        w->fenced = NONE;
    }
}
