#include "tests/sim/whole_sites.h"

#include "orchestrator/simulation/site_failures.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"

#include <stdio.h>
#include <string.h>

enum { WAIT_MS = 8000, SETTLED_MS = 35000, ONE_WAY_US = 20000 };
enum drill { SITE_LOST, LINK_CUT, NODE_LOST, BRIEF_CUT, DRAIN, DRILLS };

static char names[][8] = {"", "east", "west", "third"};

struct whole_sites {
    struct {
        uint8_t site;    /* in which it was last steady */
        bool is_well;    /* after the previous entry */
        bool is_leaving; /* likewise */
        int64_t well_ms; /* until when it was well */
    } services[WHOLE_SERVICES];
};

static bool has_sites(const struct whole *whole)
{
    return whole->profile.scenario == WHOLE_SITES || whole->profile.scenario == WHOLE_CUTS ||
           whole->profile.scenario == WHOLE_LATE_RESTART;
}

static uint8_t site_of_node(int32_t node)
{
    return node < 2 ? EAST : WEST;
}

static uint8_t site_of_id(int32_t controller)
{
    return (uint8_t)((controller - 1) % 3 + 1);
}

bool whole_sites_forbid(const struct whole *whole, int32_t vip, int32_t node)
{
    return has_sites(whole) && vip > 0 && vip != site_of_node(node);
}

bool whole_sites_separate(const struct whole_node *a, const struct whole_node *b)
{
    return has_sites(a->whole) && a->whole->cut_between[a->index][b->index];
}

void whole_sites_fill_policy(struct whole *whole, Ephor__Policy *policy)
{
    static char ids[][4] = {"c1", "c4", "c2", "c5", "c3"};
    static char *controllers[] = {ids[0], ids[1], ids[2], ids[3], ids[4]};
    if (!has_sites(whole))
        return;
    policy->sites = (Ephor__Site **)whole_alloc(whole, THIRD * sizeof(Ephor__Site *));
    for (size_t i = 0; i < THIRD; i++) {
        Ephor__Site *site = policy->sites[policy->n_sites++] = whole_alloc(whole, sizeof(*site));
        ephor__site__init(site);
        site->name = names[i + 1];
        site->controllers = &controllers[2 * i];
        site->n_controllers = i + 1 == THIRD ? 1 : 2;
    }
    for (size_t i = 0; i < policy->n_nodes; i++)
        policy->nodes[i]->site = names[site_of_node((int32_t)i)];
    for (size_t i = 0; i < policy->n_vips; i++)
        policy->vips[i]->site = names[i];
    for (size_t i = 0; i < policy->n_services; i++) {
        policy->services[i]->site_wait_ms = WAIT_MS;
        policy->services[i]->site_moves_max = 1;
    }
}

/* ---- SITE-FIRST */

static bool is_drained(const struct core *core, const struct service *s, uint8_t site)
{
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        if (site_of_node(core_member(core, i)->node) == site &&
            !core_node_of(core, i)->in_maintenance)
            return false;
    return true;
}

void whole_sites_check_step(struct whole *whole, const struct core *core)
{
    for (int32_t i = 0; has_sites(whole) && i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        __typeof__(whole->sites->services[0]) *known = &whole->sites->services[i];
        bool is_steady = s->phase == PHASE_STEADY && s->active != NONE;
        bool has_begun = s->phase != PHASE_STEADY && s->from != NONE && s->target != NONE;
        /* One entry may end its move and stop it for a service that it requires. */
        bool is_stopped = s->cause == RULE_ORDERED && s->from != NONE && s->target == NONE;
        if (is_steady || has_begun || is_stopped)
            known->site = site_of_node(core_member(core, is_steady ? s->active : s->from)->node);
        bool is_leaving = s->phase != PHASE_STEADY && s->target != NONE && known->site != NO_SITE &&
                          site_of_node(core_member(core, s->target)->node) != known->site;
        bool has_failed = s->cause == RULE_MOVE || s->cause == RULE_OUT_OF_REACH ||
                          s->cause == RULE_DENIED || s->cause == RULE_PLACE;
        known->well_ms = known->is_well ? core->at_ms : known->well_ms;
        if (is_leaving && !known->is_leaving && has_failed &&
            core->at_ms < known->well_ms + WAIT_MS && !is_drained(core, s, known->site))
            sim_broken(whole->world, "SITE-FIRST", "s%d leaves the %s %lld ms after it was well",
                       i + 1, names[known->site], (long long)(core->at_ms - known->well_ms));
        known->is_leaving = is_leaving;
        known->is_well = is_steady && s->rule == RULE_HEALTHY && s->verdict != STATE_CRITICAL;
    }
}

/* ---- faults and requests */

void whole_sites_set_link(struct whole *whole, uint8_t one, uint8_t other, bool is_cut)
{
    uint32_t ends = site_bit(one) | site_bit(other);
    whole_trace(whole, "the link of %s and %s is %s", names[one], names[other],
                is_cut ? "cut" : "up");
    whole->totals->cuts += is_cut;
    for (int32_t c = 1; c <= whole->controllers_count; c++) {
        for (int32_t d = 1; d <= whole->controllers_count; d++)
            if ((site_bit(site_of_id(c)) | site_bit(site_of_id(d))) == ends && is_cut)
                whole->world->cut[c][d] = true;
        for (int32_t n = 0; n < whole->profile.nodes; n++)
            if ((site_bit(site_of_id(c)) | site_bit(site_of_node(n))) == ends)
                whole->cut_to[c][n] = whole->cut_from[c][n] = is_cut;
    }
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        for (int32_t m = 0; m < whole->profile.nodes; m++)
            if ((site_bit(site_of_node(n)) | site_bit(site_of_node(m))) == ends)
                whole->cut_between[n][m] = is_cut;
    if (!is_cut)
        sim_net_heal(whole->world);
}

static void set_isolated(struct whole *whole, uint8_t site, bool is_isolated)
{
    whole_sites_set_link(whole, EAST, WEST, is_isolated);
    whole_sites_set_link(whole, site, THIRD, is_isolated);
}

static void set_power(struct whole *whole, uint8_t site, bool is_on)
{
    whole_trace(whole, "the power of the %s is %s", names[site], is_on ? "on" : "off");
    for (struct whole_node *node = whole->nodes; node < whole->nodes + whole->profile.nodes;
         node++) {
        if (site_of_node(node->index) != site)
            continue;
        node->is_destroyed = !is_on;
        if (node->is_down == is_on)
            (is_on ? whole_node_boot : whole_node_crash)(node);
    }
    for (int32_t id = site; id <= whole->controllers_count; id += 3) {
        if (!is_on)
            whole_controller_power_off(&whole->controllers[id]);
        else if (whole->controllers[id].server->state == SIM_CRASHED)
            sim_server_start(whole->world, whole->controllers[id].server);
    }
}

static void set_drained(struct whole *whole, uint8_t site, bool is_on)
{
    Ephor__Request request = EPHOR__REQUEST__INIT;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    char object[16], author[] = "ann";
    snprintf(object, sizeof(object), "site/%s", names[site]);
    request.verb = is_on ? EPHOR__VERB__MAINTENANCE_ON : EPHOR__VERB__MAINTENANCE_OFF;
    request.node = object;
    request.author = author;
    fact.body_case = EPHOR__FACT__BODY_REQUEST;
    fact.request = &request;
    whole_propose(whole_some_controller(whole), &fact);
}

struct accident {
    uint8_t kind, site;
    bool begins;
};

/* One accident follows the end of the other. */
static void on_accident(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct sim_random *random = &whole->world->random;
    struct accident *a = call->data;
    if (whole->is_responsive)
        return;
    a->begins = !a->begins;
    if (a->begins)
        *a = (struct accident){(uint8_t)sim_below(random, 4), sim_percent(random, 60) ? EAST : WEST,
                               true};
    if (a->kind == 0)
        set_power(whole, a->site, !a->begins);
    else if (a->kind == 1)
        set_isolated(whole, a->site, a->begins);
    else if (a->kind == 2)
        whole_sites_set_link(whole, EAST, WEST, a->begins);
    else
        set_drained(whole, a->site, a->begins);
    whole_call_in(whole, 1000 * sim_between(random, 500, a->begins ? 2 * WAIT_MS : WAIT_MS / 2),
                  NULL, NULL, on_accident, a);
}

/* ---- drills */

static void run_for(struct whole *whole, int64_t ms)
{
    sim_world_run_until(whole->world, whole->world->now_us + 1000 * ms);
}

uint8_t whole_sites_serving(struct whole *whole)
{
    const struct whole_node *node = whole_server_of(whole, 0);
    if (node == NULL || whole_server_of(whole, site_of_node(node->index)) != node ||
        node->services[0] != WHOLE_RUNS ||
        (whole->profile.is_replicated && !whole_database_can_commit(node)))
        return NO_SITE;
    return site_of_node(node->index);
}

static void expect(struct whole *whole, const char *invariant, uint8_t site)
{
    run_for(whole, SETTLED_MS);
    if (whole_sites_serving(whole) != site)
        sim_broken(whole->world, invariant, "s1 is served in '%s' instead of '%s'",
                   names[whole_sites_serving(whole)], names[site]);
}

static uint8_t predict(struct whole *whole, struct failure failure)
{
    const struct core *core = whole_machine_of(whole_leader(whole))->core;
    struct core *copy = whole_alloc(whole, core_size(&core->shape));
    struct failure_scenario scenario = {.failures = {failure}, .count = 1};
    struct failure_outcome outcome;
    memcpy(copy, core, core_size(&core->shape));
    failure_play(copy, &scenario, whole_alloc(whole, sizeof(struct effects)), &outcome);
    whole->totals->predictions++;
    whole_trace(whole, "predicted: %s %s", failure_result_name(outcome.result), outcome.reason);
    if (outcome.result == OUTCOME_DOWN)
        return NO_SITE;
    return outcome.result == OUTCOME_MOVED ? site_of_node(outcome.node)
                                           : whole_sites_serving(whole);
}

static void run_drill(struct whole *whole, enum drill drill)
{
    uint8_t home = whole_sites_serving(whole), away = home == EAST ? WEST : EAST;
    if (drill == SITE_LOST) {
        uint8_t lost = sim_percent(&whole->world->random, 70) ? home : away;
        uint8_t predicted = predict(whole, site_failure(lost, lost));
        set_power(whole, lost, false);
        expect(whole, "PREDICTED", predicted);
    } else if (drill == LINK_CUT) {
        uint8_t predicted = predict(whole, site_failure(EAST, WEST));
        whole_sites_set_link(whole, EAST, WEST, true);
        expect(whole, "PREDICTED", predicted);
    } else if (drill == NODE_LOST) {
        whole_server_of(whole, 0)->is_destroyed = true;
        whole_node_crash(whole_server_of(whole, 0));
        expect(whole, "SITE-FIRST", home);
    } else if (drill == BRIEF_CUT) {
        set_isolated(whole, home, true);
        run_for(whole, sim_between(&whole->world->random, 500, WAIT_MS / 4));
        set_isolated(whole, home, false);
        expect(whole, "SITE-FIRST", home);
    } else {
        set_drained(whole, home, true);
        expect(whole, "LIVENESS", away);
        set_drained(whole, home, false);
        expect(whole, "LIVENESS", home);
    }
}

/* ---- the seeds: drills with even numbers, random faults with odd ones */

static bool is_drill(const struct whole *whole)
{
    return whole->world->seed % 2 == 0 || whole->profile.scenario != WHOLE_SITES;
}

static enum drill drill_of(const struct whole *whole)
{
    return (enum drill)(whole->world->seed / 2 % DRILLS);
}

void whole_sites_choose(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    whole->sites = whole_alloc(whole, sizeof(*whole->sites));
    if (is_drill(whole))
        whole_profile_quiet(whole);
    if (sim_percent(&whole->world->random, 50))
        whole_scenario_draw_database(whole, 4);
    p->nodes = 4;
    p->vips = 3;
    memset(p->is_spread, 0, sizeof(p->is_spread));
    memset(p->is_observed, 0, sizeof(p->is_observed));
    if (!is_drill(whole)) {
        p->fault_us *= 3; /* Otherwise few waits would run out. */
        return;
    }
    p->path_us = whole->world->profile.delay_us = ONE_WAY_US;
    p->guarded_lease_ms = 2500;
    p->has_fences = p->has_restart = true;
    p->max_lag = 1000;
    p->catch_up_ms = 10000;
    /* Otherwise the data may be only in the other site, or be needed there. */
    p->synchronous = drill_of(whole) <= LINK_CUT ? p->synchronous : 0;
}

void whole_sites_settle(struct whole *whole)
{
    whole_get_well(whole);
    if (whole->world->violated == NULL && sim_percent(&whole->world->random, 50)) {
        /* There it has the lowest priority, so that only its site keeps it from the east. */
        whole_ask(whole_leader(whole),
                  (struct whole_request){.verb = VERB_FAILOVER, .node = &whole->nodes[3]});
        expect(whole, "LIVENESS", WEST);
    }
    run_for(whole, sim_between(&whole->world->random, 3000, 5000));
}

bool whole_sites_run(struct whole *whole)
{
    if (!is_drill(whole)) {
        whole_call_in(whole, 4000000, NULL, NULL, on_accident,
                      whole_alloc(whole, sizeof(struct accident)));
        return true;
    }
    whole_sites_settle(whole);
    if (whole->world->violated == NULL)
        run_drill(whole, drill_of(whole));
    return false;
}
