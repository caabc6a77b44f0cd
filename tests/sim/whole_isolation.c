/* Even seeds are drills in a quiet cluster: something happens that Ephor has to get over, and then
 * the active machine is lost for good. Odd seeds lose it first, and strike again whenever the move
 * enters another phase. */
#include "tests/sim/whole_isolation.h"

#include "orchestrator/simulation/failure_outcome.h"
#include "tests/sim/whole_database.h"
#include "tests/sim/whole_pair.h"
#include "tests/sim/whole_ports.h"

enum { STEP_MS = 20, STORM_MS = 7000, REPLACED_MS = 20000, HARMLESS_MS = 3500 };
enum { POLICY_WITHOUT = 1, POLICY_WITH = 2 }; /* All later ones have the method, too. */

static int64_t between(struct whole *whole, int64_t least, int64_t most)
{
    return sim_between(&whole->world->random, least, most);
}

static bool chance(struct whole *whole, uint32_t percent)
{
    return sim_percent(&whole->world->random, percent);
}

static bool goes_on(const struct whole *whole)
{
    return whole->world->violated == NULL;
}

static void run_for(struct whole *whole, int64_t ms)
{
    sim_world_run_until(whole->world, whole->world->now_us + 1000 * ms);
}

static void offer(struct whole *whole, int64_t policy)
{
    if (whole_leader(whole) != NULL)
        whole_policy_offer(whole_leader(whole), (int)policy);
}

static void ask(struct whole *whole, enum verb verb)
{
    if (whole_leader(whole) != NULL)
        whole_ask(whole_leader(whole), (struct whole_request){.verb = verb});
}

static bool is_hosted_pair(const struct whole *whole)
{
    return whole->controllers_count == 2 && whole->profile.is_hosted;
}

/* ---- faults */

/* The cut spares replication and clients. A paused machine is beyond what a lease can do, so there
 * only its processes hang. */
static void lose(struct whole_node *node)
{
    struct whole *whole = node->whole;
    int64_t kind = between(whole, 0, is_hosted_pair(whole) ? 1 : 4);
    if (kind == 0)
        whole_node_crash(node);
    else if (kind == 1)
        whole_machine_set_unplugged(node, true);
    else if (kind == 2 && whole->profile.has_role_lease)
        whole_node_hang(node);
    else if (kind == 2)
        whole_node_pause(node);
    else
        whole_cut_off(node, kind == 3 || chance(whole, 50));
}

static void bring_back(struct whole_node *node)
{
    struct whole *whole = node->whole;
    whole_trace(whole, "%s is back", node->name);
    for (int32_t c = 1; c <= whole->controllers_count; c++)
        whole->cut_to[c][node->index] = whole->cut_from[c][node->index] = false;
    node->is_ssh_cut = false;
    whole_database_set_stalled(node, false);
    whole_machine_set_unplugged(node, false);
    whole_node_continue(node);
    if (node->is_down)
        whole_node_boot(node);
}

static void on_return(struct whole_call *call)
{
    bring_back(call->data);
}

static void return_within(struct whole_node *node, int64_t ms)
{
    whole_call_in(node->whole, 1000 * between(node->whole, 100, ms), NULL, NULL, on_return, node);
}

static void reboot(struct whole_node *node)
{
    node->whole->totals->reboots++;
    whole_node_crash(node);
    whole_node_boot(node);
}

/* ---- storms */

static void lose_briefly(struct whole_node *node)
{
    lose(node);
    return_within(node, STORM_MS);
}

static void lose_ssh(struct whole_node *node)
{
    whole_trace(node->whole, "%s: SSH fails", node->name);
    node->is_ssh_cut = true;
    return_within(node, STORM_MS);
}

static void stall(struct whole_node *node)
{
    whole_database_set_stalled(node, true);
    return_within(node, STORM_MS);
}

static void kill_server(struct whole_node *node)
{
    whole_trace(node->whole, "%s: s1 dies", node->name);
    node->services[0] = WHOLE_DEAD;
}

static void kill_controller(struct whole_node *node)
{
    struct whole *whole = node->whole;
    struct whole_controller *controller = whole_some_controller(whole);
    if (whole_controller_is_usable(controller))
        sim_server_crash(whole->world, controller->server, 1000 * between(whole, 100, 3000));
}

static void reload(struct whole_node *node)
{
    offer(node->whole, between(node->whole, POLICY_WITHOUT, POLICY_WITH + 1));
}

static void switch_over(struct whole_node *node)
{
    ask(node->whole, VERB_FAILOVER);
}

static void restart(struct whole_node *node)
{
    ask(node->whole, VERB_RESTART);
}

static void strike(struct whole_node *node)
{
    static void (*const faults[])(struct whole_node *node) = {
        lose_briefly, lose_briefly,    lose_ssh,          bring_back,        reboot, stall,
        kill_server,  kill_controller, whole_holder_kill, whole_warden_kill, reload, reload,
        switch_over,  restart};
    faults[sim_below(&node->whole->world->random, sizeof(faults) / sizeof(faults[0]))](node);
}

static void run_storm(struct whole_node *active)
{
    struct whole *whole = active->whole;
    int64_t lost_ms = chance(whole, 50) ? 0 : STEP_MS * between(whole, 1, 100);
    uint8_t phase = PHASE_STEADY;
    whole->is_responsive = chance(whole, 40);
    whole->isolation->arming_fails = chance(whole, 15);
    if (lost_ms > 0)
        strike(active);
    for (int64_t ms = 0; ms < lost_ms + STORM_MS && goes_on(whole); ms += STEP_MS) {
        const struct whole_controller *leader = whole_leader(whole);
        bool is_new = false;
        if (leader != NULL) {
            const struct service *s = core_service(whole_machine_of(leader)->core, 0);
            is_new = s->phase != phase;
            phase = s->phase;
            active = s->active == NONE ? active : &whole->nodes[s->active];
        }
        if (ms == lost_ms)
            lose(active);
        else if (is_new ? chance(whole, 30) : between(whole, 0, STORM_MS / STEP_MS) == 0)
            strike(chance(whole, 40) ? active : whole_some_node(whole));
        run_for(whole, STEP_MS);
    }
    whole->isolation->arming_fails = false;
}

/* ---- drills */

static void expect_no_harm(struct whole_node *active, const char *what)
{
    struct whole *whole = active->whole;
    for (int ms = 0; ms < HARMLESS_MS && goes_on(whole); ms += STEP_MS) {
        run_for(whole, STEP_MS);
        if (whole_isolation_server(whole) != active)
            sim_broken(whole->world, "NO-HARM", "%s interrupts s1 on %s", what, active->name);
    }
}

static void change_settings(struct whole_node *active)
{
    offer(active->whole, POLICY_WITH);
    expect_no_harm(active, "a change of the settings");
}

static void remove_settings(struct whole_node *active)
{
    struct whole *whole = active->whole;
    offer(whole, POLICY_WITHOUT);
    if (chance(whole, 50))
        expect_no_harm(active, "the removal of the settings");
    else
        run_for(whole, between(whole, 20, 300));
    change_settings(active);
}

static void kill_controllers(struct whole_node *active)
{
    struct whole *whole = active->whole;
    if (whole->profile.programs < 100) /* There are no promises. */
        return;
    run_for(whole, 1500); /* The nodes test their ports first. */
    for (int32_t id = 1; id <= whole->controllers_count; id++)
        whole_controller_power_off(&whole->controllers[id]);
    expect_no_harm(active, "the loss of all controllers");
    for (int32_t id = 1; id <= whole->controllers_count; id++)
        sim_server_start(whole->world, whole->controllers[id].server);
    expect_no_harm(active, "the return of the controllers");
}

static void kill_holder(struct whole_node *active)
{
    whole_holder_kill(active);
    expect_no_harm(active, "the end of ephor-node");
}

static void black_out(struct whole_node *active)
{
    for (int32_t n = 0; n < active->whole->profile.nodes; n++)
        reboot(&active->whole->nodes[n]);
}

/* The lease may end while no other node can take over. */
static void cut_off_all(struct whole_node *active)
{
    struct whole *whole = active->whole;
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        whole_machine_set_unplugged(&whole->nodes[n], true);
    run_for(whole, between(whole, 1000, 4000));
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        bring_back(&whole->nodes[n]);
}

static void expect_replacement(struct whole_node *lost)
{
    struct whole *whole = lost->whole;
    struct failure_scenario scenario = {.failures = {{FAILURE_NODE, lost->index}}, .count = 1};
    struct failure_outcome outcome;
    failure_play(whole_drill_copy_state(whole_leader(whole)), &scenario,
                 whole_alloc(whole, sizeof(struct effects)), &outcome);
    whole->totals->predictions++;
    lose(lost);
    uint32_t life = lost->life; /* Its watchdog may bring it back. */
    bool is_served = false;
    int64_t limit_ms = REPLACED_MS + whole_policy_patience_ms(whole);
    for (int ms = 0; ms < limit_ms && goes_on(whole) && !is_served; ms += STEP_MS) {
        run_for(whole, STEP_MS);
        const struct whole_node *server = whole_isolation_server(whole);
        is_served =
            server != NULL && (server != lost || lost->life != life) && whole_is_served(whole, 0);
    }
    if (!is_served)
        sim_broken(whole->world, "ACTS-IF-POSSIBLE", "no node has replaced %s", lost->name);
    else if (outcome.result != OUTCOME_MOVED)
        sim_broken(whole->world, "PREDICTED", "s1 has moved, but the analysis said %s: %.120s",
                   failure_result_name(outcome.result), outcome.reason);
}

/* Commits need two of three standbys. The only one that has confirmed the last writes dies after it
 * was detached. Another one could not be detached, and receives them after the comparison. */
static void run_late_confirmation(struct whole_node *active)
{
    struct whole *whole = active->whole;
    struct whole_node *behind = &whole->nodes[(active->index + 1) % 4];
    struct whole_node *ahead = &whole->nodes[(active->index + 2) % 4];
    struct whole_node *attached = &whole->nodes[(active->index + 3) % 4];
    whole->database->copies[attached->index].stays_attached = true;
    whole_database_set_stalled(behind, true);
    whole_database_set_stalled(attached, true);
    whole_cut_off(active, true);
    for (int ms = 0; ms < STORM_MS && goes_on(whole) && whole->database->chosen == active; ms++) {
        run_for(whole, 1);
        if (whole->database->copies[ahead->index].is_detached)
            ahead->services[0] = WHOLE_DEAD;
    }
    whole_database_set_stalled(attached, false);
    run_for(whole, 500);
}

/* The analysis cannot know that a controller is about to log in again. */
static bool awaits_login(struct whole *whole)
{
    const struct core *core = whole_machine_of(whole_leader(whole))->core;
    for (int32_t n = 0; n < core_node_count(core); n++)
        for (int32_t seat = 1; seat <= whole->controllers_count; seat++)
            if (core_node(core, n)->reach_by[seat - 1] == REACH_DOWN)
                return true;
    return false;
}

static void run_drill(struct whole_node *active)
{
    static void (*const events[])(struct whole_node *active) = {
        change_settings, remove_settings, kill_controllers, kill_holder, switch_over,
        restart,         kill_server,     reboot,           black_out,   cut_off_all};
    struct whole *whole = active->whole;
    uint64_t count = sizeof(events) / sizeof(events[0]),
             event = whole->world->seed / 2 % (count + 3);
    if (event == count && whole->profile.synchronous == 2 && whole->profile.nodes == 4) {
        run_late_confirmation(active);
        return;
    }
    if (is_hosted_pair(whole)) {
        takeover_set_up_tie_breaker(&(struct stage){.whole = whole, .active = active});
    } else if (event < count) {
        events[event](active);
        whole_get_well(whole);
        for (int ms = 0; ms < REPLACED_MS && goes_on(whole) && awaits_login(whole); ms += STEP_MS) {
            run_for(whole, STEP_MS);
            whole_get_well(whole);
        }
    }
    whole_trace(whole, "the active machine is lost after event %d", (int)event);
    if (goes_on(whole))
        expect_replacement(whole_isolation_server(whole));
}

/* ---- the scenarios */

static bool is_drill(const struct whole *whole)
{
    return whole->world->seed % 2 == 0;
}

static void choose_database(struct whole *whole, bool is_synchronous)
{
    struct whole_profile *p = &whole->profile;
    p->is_replicated = p->has_roles[0] = true;
    p->has_timelines = chance(whole, 75);
    p->checks_role = chance(whole, 50);
    p->boots_standby = (is_drill(whole) && p->has_role_lease) || chance(whole, 75);
    p->max_lag = 1000;
    p->catch_up_ms = 2000;
    if (!is_synchronous)
        return;
    p->synchronous = chance(whole, 60) ? 1 : 2;
    p->nodes = (int32_t)p->synchronous + 2 + chance(whole, 15);
}

static void choose_policies(struct whole *whole)
{
    const struct whole_profile *p = &whole->profile;
    for (int i = 0; i < WHOLE_POLICIES; i++) {
        struct whole_methods *m = &whole->isolation->policies[i];
        if (i == POLICY_WITHOUT)
            continue;
        m->leases = p->has_role_lease;
        m->detaches = p->synchronous > 0 && (!m->leases || chance(whole, 70));
        m->has_watchdog = chance(whole, 25);
        m->duration_ms = chance(whole, 75) ? 2000 : 3000;
        m->grace_ms = chance(whole, 75) ? 1000 : 3000;
    }
}

void whole_isolation_choose(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    whole_profile_quiet(whole);
    whole->isolation = whole_alloc(whole, sizeof(*whole->isolation));
    p->has_role_lease = p->scenario == WHOLE_ROLE_LEASE;
    p->nodes = (int32_t)between(whole, 2, 3);
    p->vips = chance(whole, 70) + p->has_role_lease;
    p->programs = p->has_role_lease || chance(whole, 20) ? 100 : 0;
    p->guarded_lease_ms = 2000;
    p->has_policies = true;
    p->has_restart = chance(whole, 50);
    p->has_one_network = chance(whole, 50);
    p->is_active_only[0] = p->has_role_lease && chance(whole, 40);
    if (!p->is_active_only[0])
        choose_database(whole, !p->has_role_lease || chance(whole, 25));
    p->is_hosted = whole->controllers_count > 2 && p->nodes > 2 && chance(whole, 50);
    p->is_hosted |=
        whole->controllers_count == 2 && p->nodes == 2 && p->vips == 2 && is_drill(whole);
    choose_policies(whole);
}

void whole_isolation_run(struct whole *whole)
{
    whole_get_well(whole);
    struct whole_node *active = whole_isolation_server(whole);
    if (goes_on(whole))
        (is_drill(whole) ? run_drill : run_storm)(active);
}
