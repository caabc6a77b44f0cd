/* The scenario "votes": controllers stop in order, lose their disks, or stay away, and their votes
 * follow. Each runs on a node. Three have a strict gateway, and two have one in half of the runs.
 */
#include "tests/sim/whole_votes.h"

#include "orchestrator/consensus/roster.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_pair.h"

enum { CHANGE_MS = 10000, STORM_STEPS = 20 };

static struct whole_controller *draw_controller(const struct stage *s)
{
    return &s->whole->controllers[stage_between(s, 1, s->whole->controllers_count)];
}

static struct whole_controller *next_to(const struct whole_controller *c)
{
    return &c->whole->controllers[c->id % (uint32_t)c->whole->controllers_count + 1];
}

static void stop_for(struct whole_controller *c, int64_t ms)
{
    if (whole_controller_is_usable(c) && c->stop_down_us == 0)
        whole_controller_stop(c, 1000 * ms);
}

/* Clients must notice nothing meanwhile. */
static void await_voters(const struct stage *s, const struct whole_controller *c, uint32_t count,
                         const char *what)
{
    for (int ms = 0; ms < CHANGE_MS && roster_voters(whole_members_of(c)) != count; ms += 10)
        stage_watch(s, 10, what);
    if (roster_voters(whole_members_of(c)) != count)
        sim_broken(s->whole->world, "LIVENESS", "there are not %u voters after %s", count, what);
    stage_watch(s, 1000, what);
}

static void run_until_alone(const struct stage *s, const struct whole_controller *c)
{
    for (int i = 0; i < 20 * CHANGE_MS && !whole_members_is_alone(c); i++)
        sim_world_run_until(s->whole->world, s->whole->world->now_us + 50);
}

/* ---- orderly stops */

static void run_restart(const struct stage *s)
{
    struct whole_controller *c = draw_controller(s);
    uint32_t all = (uint32_t)s->whole->controllers_count;
    stop_for(c, stage_between(s, 50, 4000));
    await_voters(s, next_to(c), all - 1, "an orderly stop");
    await_voters(s, next_to(c), all, "a restart");
}

static void run_all_stop(const struct stage *s)
{
    struct whole_controller *c = draw_controller(s);
    int64_t apart_ms = stage_between(s, 0, 1) == 0 ? 10 : 400;
    for (int32_t i = 0; i < s->whole->controllers_count; i++, c = next_to(c)) {
        stop_for(c, stage_between(s, 4000, 7000));
        stage_run_for(s, stage_between(s, 0, apart_ms));
    }
    stage_watch(s, 12000, "all controllers stopped");
}

/* The second one stops at about the time at which the first one returns. */
static void run_hasty_upgrade(const struct stage *s)
{
    struct whole_controller *c = draw_controller(s);
    stop_for(c, 1500);
    stage_watch(s, stage_between(s, 1400, 2400), "the first controller stopped");
    stop_for(next_to(c), 4000);
    stage_watch(s, 9000, "the second controller stopped");
}

/* The leader loses the entry that leaves it alone. The two still have to elect a leader. */
static void run_lost_entry(const struct stage *s)
{
    s->whole->world->profile.flush_us = 20000;
    stop_for(s->far, 1000);
    run_until_alone(s, s->near);
    stage_run_for(s, 1);
    stage_restart(s, s->near);
    stage_run_for(s, 6000);
}

/* ---- disks */

static void break_disk(const struct stage *s, const struct whole_controller *c)
{
    int64_t down_us = s->whole->world->profile.down_us;
    s->whole->world->profile.down_us = WHOLE_NEVER_US;
    sim_server_fail(s->whole->world, c->server);
    s->whole->world->profile.down_us = down_us;
}

static void run_disk(const struct stage *s)
{
    struct whole_controller *c = draw_controller(s);
    break_disk(s, c);
    await_voters(s, next_to(c), 1, "a disk failed");
    if (whole_members_of(next_to(c))->may_be_kept)
        sim_broken(s->whole->world, "LIVENESS", "leases are still not waited out");
    sim_server_start(s->whole->world, c->server);
    await_voters(s, next_to(c), 2, "the disk was repaired");
}

/* The controller of the holder forgets that it has given up, before its node learns of that. */
static void run_forgotten_consent(const struct stage *s)
{
    break_disk(s, s->near);
    run_until_alone(s, s->far);
    whole_machine_set_unplugged(s->active, whole_members_of(s->far)->gateway[0] != '\0');
    whole_machines_set_filtered(s->whole, true);
    stage_restart(s, s->near);
    stage_run_for(s, 12000);
}

/* ---- three machines */

static void run_shrink(const struct stage *s)
{
    struct whole_controller *third = next_to(s->near), *second = next_to(third);
    whole_node_crash(third->host);
    await_voters(s, s->near, 2, "the first standby failed");
    whole_node_crash(second->host);
    stage_watch(s, stage_between(s, 0, 1500), "the second standby failed");
    whole_node_boot(third->host);
    await_voters(s, s->near, 1, "the first standby returned");
    /* The two that are stale reach only each other. */
    whole_machine_set_unplugged(s->active, true);
    whole_node_boot(second->host);
    stage_watch(s, 6000, "the second standby returned");
    whole_machine_set_unplugged(s->active, false);
    await_voters(s, s->near, 3, "all were connected");
}

/* ---- anything; only safety counts until it is over */

static void run_storm(const struct stage *s)
{
    static const int64_t pauses_ms[] = {5, 200, 1500, 9000};
    for (int step = 0; step < STORM_STEPS && s->whole->world->violated == NULL; step++) {
        struct whole_controller *c = draw_controller(s);
        int64_t kind = stage_between(s, 0, 5);
        if (c->host->is_down || c->host->is_unplugged) {
            whole_machine_set_unplugged(c->host, false);
            if (c->host->is_down)
                whole_node_boot(c->host);
            stage_run_for(s, 250); /* A link that is up only between two probes is not assumed. */
        } else if (kind == 0) {
            whole_node_crash(c->host);
        } else if (kind == 1) {
            whole_machine_set_unplugged(c->host, true);
        } else if (kind <= 3) {
            stop_for(c, stage_between(s, 50, 3000));
        }
        stage_run_for(s, stage_between(s, 0, pauses_ms[stage_between(s, 0, 3)]));
    }
}

void whole_votes_choose(struct whole *whole)
{
    whole_profile_quiet(whole);
    whole->world->profile.heartbeat_ms = 50;
    whole->profile.is_hosted = true;
    whole->profile.nodes = whole->controllers_count == 3 ? 3 : 2;
}

void whole_votes_run(struct whole *whole)
{
    typedef void situation(const struct stage *s);
    static situation *const of_two[] = {
        run_restart,    run_all_stop, run_hasty_upgrade,    run_storm,
        run_lost_entry, run_disk,     run_forgotten_consent};
    static situation *const of_three[] = {run_restart, run_all_stop, run_hasty_upgrade, run_storm,
                                          run_shrink};
    struct stage s = {.whole = whole};
    uint64_t seed = whole->world->seed;
    if (stage_arrange(&s)) {
        if (stage_between(&s, 0, 1) == 0)
            takeover_set_up_tie_breaker(&s);
        of_two[seed % (sizeof(of_two) / sizeof(of_two[0]))](&s);
    } else if (whole->controllers_count == 3 && s.active != NULL) {
        s.near = &whole->controllers[1 + s.active->index];
        takeover_set_up_tie_breaker(&s);
        of_three[seed % (sizeof(of_three) / sizeof(of_three[0]))](&s);
    }
}
