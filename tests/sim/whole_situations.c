/* The scenario "health": one lasting fault in a quiet cluster with the default limits. The seed
 * chooses the situation, the kind of service and the timing; whole_clients.c is the judge. */
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_health.h"

/* ---- tools */

static uint32_t between(struct whole *whole, uint32_t least, uint32_t most)
{
    return (uint32_t)sim_between(&whole->world->random, least, most);
}

static bool chance(struct whole *whole, uint32_t percent)
{
    return sim_percent(&whole->world->random, percent);
}

static void run_for(struct whole *whole, uint32_t least_s, uint32_t most_s)
{
    whole_clients_run(whole, between(whole, 1000 * least_s, 1000 * most_s));
}

static struct whole_ailments *ailments_of(struct whole *whole)
{
    return &whole->health->ailments[0];
}

static void set_errors(struct whole *whole, uint32_t percent)
{
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        ailments_of(whole)->error_percent[n] = percent;
}

static void set_all(struct whole *whole, enum whole_service_state state, bool is_broken)
{
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        whole->nodes[n].services[0] = state;
        whole->nodes[n].is_broken[0] = is_broken;
    }
}

static void choose_plain(struct whole *whole)
{
    whole->profile.is_spread[0] = chance(whole, 25);
}

/* With three nodes, rule 21 would hold all actions for a minute. */
static void choose_two(struct whole *whole)
{
    choose_plain(whole);
    whole->profile.nodes = 2;
}

/* ---- checks that fail although their members serve */

/* A person has to learn of it, and it must not prevent the recovery from a real failure. */
static void lose_holder_later(struct whole *whole, struct whole_node *holder)
{
    whole_clients_await_notice(whole);
    whole_node_crash(holder);
    run_for(whole, 1, 1);
}

static void run_certificate(struct whole *whole, struct whole_node *holder)
{
    ailments_of(whole)->certificate_expires = true;
    lose_holder_later(whole, holder);
}

static bool is_rolled_back(const struct whole *whole)
{
    return whole->world->seed % 2 == 1;
}

static void choose_typo(struct whole *whole)
{
    choose_plain(whole);
    if (is_rolled_back(whole)) /* With three nodes, rule 21 would hold the restarts. */
        whole->profile.nodes = 2;
    whole->profile.has_policies = true;
    whole->profile.has_address_checks = chance(whole, 50);
}

static void run_typo(struct whole *whole, struct whole_node *holder)
{
    whole->health->has_typo = true;
    whole_policy_offer(whole_some_controller(whole), POLICY_WITH_TYPO);
    if (!is_rolled_back(whole)) {
        lose_holder_later(whole, holder);
        return;
    }
    run_for(whole, 1, 8);
    if (chance(whole, 70))
        set_all(whole, WHOLE_DEAD, false);
    whole_policy_offer(whole_some_controller(whole), 0);
    run_for(whole, 5, 5);
}

/* The new port is the right one, so the check has to get its power. */
static void run_changed_check(struct whole *whole, struct whole_node *holder)
{
    whole_policy_offer(whole_some_controller(whole), POLICY_WITH_TYPO);
    run_for(whole, 5, 10);
    holder->services[0] = WHOLE_DEAD;
    run_for(whole, 1, 1);
}

static void run_unmeasured(struct whole *whole, struct whole_node *holder)
{
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        ailments_of(whole)->is_unmeasured[n] = true;
    lose_holder_later(whole, holder);
}

/* ---- intermittent errors */

static void run_rare_errors(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    set_errors(whole, 1);
    run_for(whole, 60, 60);
    if (whole->health->clients.is_notified)
        sim_broken(whole->world, "TRUTHFUL", "rare_errors: a person is notified");
}

static void run_bad_member(struct whole *whole, struct whole_node *holder)
{
    ailments_of(whole)->error_percent[holder->index] = between(whole, 25, 40);
    whole_clients_await_notice(whole);
}

static void run_bad_members(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    set_errors(whole, between(whole, 20, 35));
    run_for(whole, 125, 125);
}

static void run_overload(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    ailments_of(whole)->load_error_percent = between(whole, 25, 35);
    run_for(whole, 150, 150);
}

/* A single controller cannot know that the errors are its own. */
static void run_bad_vantage(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    ailments_of(whole)->link_error_percent = whole->controllers_count > 1 ? 40 : 0;
    run_for(whole, 60, 60);
}

/* ---- shared failures */

static void run_backend(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    ailments_of(whole)->is_backend_down = true;
    whole_clients_await_notice(whole);
    run_for(whole, 0, 60);
    ailments_of(whole)->is_backend_down = false;
    ailments_of(whole)->backend_back_us = whole->world->now_us;
    run_for(whole, 15, 15);
}

/* The members do not reconnect when their backend returns. */
static void run_stuck(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    ailments_of(whole)->is_backend_down = true;
    run_for(whole, 5, 40);
    ailments_of(whole)->is_backend_down = false;
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        ailments_of(whole)->is_stuck[n] = true;
    run_for(whole, 1, 1);
}

static void choose_dependency(struct whole *whole)
{
    whole->profile.nodes = whole->profile.services = whole->profile.vips = 2;
    whole->profile.tie = DEPENDENCY_INHIBITED_BY;
}

/* Without a cache, the dependent service may be seen to fail first. */
static void run_dependency(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    whole->health->ailments[1].has_cache = chance(whole, 30);
    set_all(whole, WHOLE_DEAD, true);
    run_for(whole, 2, 5);
    whole->health->ailments[1].has_cache = false;
    whole_clients_await_notice(whole);
    run_for(whole, 10, 20);
    set_all(whole, WHOLE_RUNS, false);
    run_for(whole, 15, 15);
}

/* The dependent service goes on serving, and then fails for a reason of its own. */
static void run_own_failure(struct whole *whole, struct whole_node *holder)
{
    bool hangs = chance(whole, 50);
    (void)holder;
    whole->health->ailments[1].has_cache = true;
    set_all(whole, WHOLE_DEAD, true);
    run_for(whole, hangs ? 40 : 5, 45);
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        whole->nodes[n].services[1] = hangs ? WHOLE_HUNG : WHOLE_DEAD;
    run_for(whole, 15, 15);
    set_all(whole, WHOLE_RUNS, false);
}

/* With the default timeout, a run can end long after the restart. */
static void choose_hang(struct whole *whole)
{
    choose_two(whole);
    if (whole->world->seed % 2 == 0)
        whole->health->interval_ms = whole->health->timeout_ms = 2000;
    /* The runs of several controllers then outlast the core's own wait for late results. */
    if (whole->world->seed % 4 == 0 && whole->controllers_count >= 3) {
        whole->profile.placement = PLACEMENT_FIXED;
        whole->health->interval_ms = whole->health->timeout_ms = 3000;
    }
}

/* They fail alike, and yet restarts are the cure. */
static void run_all_hang(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    set_all(whole, chance(whole, 70) ? WHOLE_HUNG : WHOLE_DEAD, false);
    run_for(whole, 15, 15);
}

/* ---- failures that only a check through the address sees */

static void choose_address_check(struct whole *whole)
{
    choose_plain(whole);
    whole->profile.is_active_only[0] = !whole->profile.is_spread[0] && chance(whole, 30);
    whole->profile.has_address_checks = true;
}

static void run_black_hole(struct whole *whole, struct whole_node *holder)
{
    ailments_of(whole)->drops_large[holder->index] = true;
    run_for(whole, 50, 50);
}

static void run_black_holes(struct whole *whole, struct whole_node *holder)
{
    (void)holder;
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        ailments_of(whole)->drops_large[n] = true;
    whole_clients_await_notice(whole);
    run_for(whole, 20, 20);
}

/* ---- faults between controllers and nodes, which clients do not share
 *
 * If the checks fail before SSH does, the release of the address is ordered. It cannot be
 * withdrawn, so that move ends when the node returns. */

/* The address stays without a lease, and SSH often returns before the next check runs. */
static void choose_link(struct whole *whole)
{
    whole->profile.is_kept = true;
    whole->profile.failback_auto = false;
    whole->profile.placement = PLACEMENT_FIXED;
    whole->profile.has_node_checks = chance(whole, 20); /* They mostly cause that move. */
    whole->health->interval_ms = 15000;
}

static void run_link(struct whole *whole, struct whole_node *holder)
{
    for (int i = 0; i < 3 && whole_server_of(whole, 0) == holder; i++) {
        whole_cut_off(holder, true);
        run_for(whole, 17, 22);
        whole_heal_racks(whole);
        run_for(whole, 15, 15);
    }
}

static void choose_switch(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    p->nodes = 3;
    p->is_kept = p->has_fences = p->has_node_checks = p->has_switch = true;
    p->failback_auto = false;
    whole->health->has_pings = true;
}

static void run_switch(struct whole *whole, struct whole_node *holder)
{
    whole_node_crash(&whole->nodes[2]);
    whole_cut_off(holder, true);
    whole_clients_await_notice(whole);
    run_for(whole, 0, 10);
    whole_node_boot(&whole->nodes[2]);
    whole_heal_racks(whole);
    run_for(whole, 15, 15);
}

/* Without ephor-node, no promise bridges a late line. */
static void choose_lossy_ssh(struct whole *whole)
{
    choose_two(whole);
    whole->profile.programs = 0;
    whole->profile.failback_auto = false;
}

static void run_lossy_ssh(struct whole *whole, struct whole_node *holder)
{
    for (int32_t n = 0; n < whole->profile.nodes; n++)
        whole->nodes[n].ssh_loss_percent = 5;
    for (int burst = 0; burst < 10; burst++) {
        struct whole_node *node = &whole->nodes[(holder->index + burst) % 2];
        node->ssh_loss_percent = 100;
        run_for(whole, 2, 3);
        node->ssh_loss_percent = 5;
        run_for(whole, 5, 8);
    }
    if (whole->health->clients.futile_moves >= 3)
        whole_clients_await_notice(whole);
}

/* ---- the list */

static const struct staging {
    const char *name;
    void (*choose)(struct whole *whole);
    void (*run)(struct whole *whole, struct whole_node *holder);
    struct whole_terms terms;
} situations[] = {
    {"rare_errors", choose_plain, run_rare_errors, {0}},
    {"certificate", choose_plain, run_certificate, {0}},
    {"typo", choose_typo, run_typo, {0}},
    {"changed_check", choose_typo, run_changed_check, {0}},
    {"unmeasured", choose_plain, run_unmeasured, {0}},
    {"bad_member", choose_plain, run_bad_member, {.help_s = 120}},
    {"bad_members", choose_plain, run_bad_members, {0}},
    {"overload", choose_two, run_overload, {.futile_moves = 1}},
    {"bad_vantage", choose_plain, run_bad_vantage, {0}},
    {"backend", choose_plain, run_backend, {.futile_restarts = 6}},
    {"dependency", choose_dependency, run_dependency, {0}},
    {"all_hang", choose_hang, run_all_hang, {0}},
    {"black_hole", choose_address_check, run_black_hole, {.help_s = 20}},
    {"black_holes", choose_address_check, run_black_holes, {.futile_moves = 2}},
    {"link_returns", choose_link, run_link, {.futile_moves = 1, .is_cut_off = true}},
    {"dead_switch", choose_switch, run_switch, {.futile_moves = 1, .is_cut_off = true}},
    {"lossy_ssh",
     choose_lossy_ssh,
     run_lossy_ssh,
     {.futile_moves = 5, .is_cut_off = true, .lost_s = 15}},
};

/* A variant gets every second seed of its situation, so that recorded seeds keep their meaning. */
static const struct {
    void (*of)(struct whole *whole, struct whole_node *holder);
    struct staging situation;
} variants[] = {
    {run_backend, {"stuck", choose_two, run_stuck, {.futile_restarts = 4, .help_s = 50}}},
    {run_dependency, {"own_failure", choose_dependency, run_own_failure, {0}}},
};

static const struct staging *situation_of(const struct whole *whole)
{
    uint64_t seed = whole->world->seed, count = sizeof(situations) / sizeof(situations[0]);
    for (size_t i = 0; i < sizeof(variants) / sizeof(variants[0]); i++)
        if (variants[i].of == situations[seed % count].run && seed / count % 2 == 1)
            return &variants[i].situation;
    return &situations[seed % count];
}

void whole_situation_choose(struct whole *whole)
{
    struct whole_profile *p = &whole->profile;
    whole_profile_quiet(whole);
    whole->health = whole_alloc(whole, sizeof(*whole->health));
    whole->health->has_pings = chance(whole, 50);
    p->nodes = (int32_t)between(whole, 2, 3);
    p->fall = 3;
    p->has_restart = p->confirm = true;
    p->has_node_checks = chance(whole, 50);
    p->failback_auto = chance(whole, 30);
    p->placement = chance(whole, 50) ? PLACEMENT_SEVERAL : PLACEMENT_FIXED;
    situation_of(whole)->choose(whole);
}

void whole_situation_run(struct whole *whole)
{
    const struct staging *situation = situation_of(whole);
    whole_get_well(whole);
    /* A failback is over by then, and the nodes no longer count as just returned. */
    sim_world_run_until(whole->world, whole->world->now_us + between(whole, 8000000, 10000000));
    if (whole->world->violated != NULL)
        return;
    struct whole_node *holder = whole_clients_begin(whole, situation->name, situation->terms);
    whole_trace(whole, "the situation %s begins on %s", situation->name, holder->name);
    situation->run(whole, holder);
    whole_clients_end(whole);
}
