/* Two controllers: what a controller may do while it blocks the quorum, and the scenario "pair".
 * That stages the failure of the standby, which clients must not notice, and the coincidences on
 * which the safety of keeping addresses depends. */
#include "tests/sim/whole_pair.h"

#include "tests/sim/whole_check.h"
#include "tests/sim/whole_repairs.h"

#include <string.h>

enum { STEP_MS = 10 };

/* A copy of a controller is a third voter, of which the others do not know. */
bool whole_is_pair(const struct whole *whole)
{
    return whole->controllers_count == 2 && !whole->profile.is_external && !whole->profile.has_copy;
}

void whole_pair_note_own_term(struct whole_controller *c, uint64_t term)
{
    if (c->own[0].term != term && c->own[0].until_ms == INT64_MAX)
        c->own[0].until_ms = whole_local_ms(c) + c->server->params.election_ms;
    if (term == 0)
        return;
    if (c->own[0].term != term)
        memmove(&c->own[1], &c->own[0], sizeof(c->own) - sizeof(c->own[0]));
    c->own[0].term = term;
    c->own[0].until_ms = INT64_MAX;
}

/* With a gateway, the other controller has to have sent its last line by then. One that is chosen
 * only after the takeover does not count: the other controller cannot know of it. */
void whole_pair_note_leader(struct whole_controller *c, uint64_t term)
{
    const Ephor__Membership *m = whole_members_of(c);
    if (m->alone_wall_ms != 0 && m->gateway[0] == '\0')
        c->whole->alone_by_hand_ms = m->alone_wall_ms;
    if (m->alone_wall_ms == 0 || m->alone_wall_ms == c->whole->alone_by_hand_ms)
        return;
    c->whole->unrivalled.controller = c->id;
    c->whole->unrivalled.term = term;
}

bool whole_pair_is_formed(const struct whole *whole)
{
    return whole_members_of(&whole->controllers[1])->is_pair &&
           whole_members_of(&whole->controllers[2])->is_pair &&
           whole_members_of(&whole->controllers[1])->marked_only == 0 &&
           whole_members_of(&whole->controllers[2])->marked_only == 0;
}

bool whole_pair_may_extend(const struct whole_controller *c, uint64_t epoch)
{
    bool may_be_pair = whole_is_pair(c->whole) || c->whole->profile.scenario == WHOLE_VOTES;
    for (size_t i = 0; may_be_pair && i < sizeof(c->own) / sizeof(c->own[0]); i++)
        if (c->own[i].term == epoch && whole_local_ms(c) < c->own[i].until_ms)
            return true;
    return false;
}

bool whole_pair_log_ends(const struct whole *whole, int32_t vip, int32_t node)
{
    for (uint32_t id = 1; id <= 2; id++) {
        const struct process *process = &whole->controllers[id].quorum;
        const struct quorum *q = process->is_up ? process->data : NULL;
        if (q == NULL || !q->pair.is_leaderless || q->pair.ahead == NULL)
            continue;
        const struct core *core = q->pair.ahead->core;
        const struct vip *ahead = core_vip(core, vip);
        if (node != NONE && (ahead->holder != node || core_node(core, node)->fence != FENCE_IDLE ||
                             (ahead->phase != VIP_HELD && ahead->phase != VIP_GRANTED)))
            return true;
    }
    return false;
}

/* ---- tools */

void stage_watch(const struct stage *s, int64_t ms, const char *what)
{
    for (int64_t at = 0; at < ms && s->whole->world->violated == NULL; at += STEP_MS) {
        stage_run_for(s, STEP_MS);
        if (!whole_node_holds(s->active, 0))
            sim_broken(s->whole->world, "NO-HARM", "%s loses v1 %lld ms after %s", s->active->name,
                       (long long)at, what);
    }
}

static void make_leader(const struct stage *s, const struct whole_controller *c)
{
    if (whole_leader(s->whole) != NULL && whole_leader(s->whole) != c)
        engine_transfer(whole_leader(s->whole)->engine, c->id);
    stage_run_for(s, stage_between(s, 1500, 2500));
}

bool stage_arrange(struct stage *s)
{
    struct whole *whole = s->whole;
    whole_get_well(whole);
    s->active = whole_server_of(whole, 0);
    if (whole->world->violated != NULL || s->active == NULL || !whole_is_pair(whole))
        return false;
    s->standby = &whole->nodes[1 - s->active->index];
    s->near = &whole->controllers[1 + s->active->index];
    s->far = &whole->controllers[2 - s->active->index];
    make_leader(s, stage_between(s, 0, 1) == 0 ? s->near : s->far);
    return true;
}

static void cut_log(const struct stage *s, bool is_cut)
{
    sim_net_heal(s->whole->world);
    s->whole->world->cut[1][2] = s->whole->world->cut[2][1] = is_cut;
}

static void cut_path(const struct stage *s, const struct whole_controller *c, bool is_cut)
{
    s->whole->cut_to[c->id][s->active->index] = s->whole->cut_from[c->id][s->active->index] =
        is_cut;
}

void stage_restart(const struct stage *s, struct whole_controller *c)
{
    whole_controller_power_off(c);
    stage_run_for(s, stage_between(s, 1, 50));
    sim_server_start(s->whole->world, c->server);
}

/* ---- NO-HARM */

static void run_reboot(const struct stage *s)
{
    s->standby->is_destroyed = true;
    whole_node_crash(s->standby);
    stage_watch(s, stage_between(s, 100, 12000), "the standby lost power");
    s->standby->is_destroyed = false;
    whole_node_boot(s->standby);
    stage_watch(s, 8000, "the standby booted");
}

static void run_cable(const struct stage *s)
{
    whole_machine_set_unplugged(s->standby, true);
    stage_watch(s, stage_between(s, 100, 12000), "the standby was unplugged");
    whole_machine_set_unplugged(s->standby, false);
    stage_watch(s, 8000, "the standby was plugged in");
}

static void run_restart(const struct stage *s)
{
    whole_controller_power_off(s->far);
    stage_watch(s, stage_between(s, 2000, 4000), "the other controller stopped");
    stage_restart(s, s->near);
    stage_watch(s, 6000, "the last controller restarted");
}

/* Both reach the holder, and the one that it obeys stops. The other one outbids it within 8 s, so
 * only a longer lease is watched. */
static void run_duel(const struct stage *s)
{
    cut_log(s, true);
    stage_watch(s, stage_between(s, 1000, 6000), "the controllers were separated");
    whole_controller_power_off(&s->whole->controllers[s->active->who]);
    if (s->whole->profile.guarded_lease_ms > 10000)
        stage_watch(s, 20000, "one of two separated controllers stopped");
}

/* ---- WAIT-OUT */

/* The leader loses the holder and the other controller, which keeps the address. Then the leader is
 * back and wants to move it: it must not count from its own last line. */
static void run_return(const struct stage *s)
{
    struct whole_controller *old = whole_leader(s->whole);
    if (old == NULL)
        return;
    cut_path(s, old, true);
    cut_log(s, true);
    stage_run_for(s, stage_between(s, 400, 6000));
    cut_path(s, &s->whole->controllers[3 - old->id], true);
    cut_log(s, false);
    stage_run_for(s, 8000);
}

/* The release is committed, and the leader is gone before the other controller learns that. The
 * leader has seen the lease end when it is back. */
static void run_release(const struct stage *s)
{
    struct whole_controller *old = whole_leader(s->whole);
    if (old == NULL)
        return;
    cut_path(s, old, true);
    whole_ask(old, (struct whole_request){.verb = VERB_FAILOVER});
    for (int i = 0; i < 20000 && core_vip(whole_machine_of(old)->core, 0)->phase == VIP_HELD; i++)
        sim_world_run_until(s->whole->world, s->whole->world->now_us + 50);
    cut_log(s, true);
    stage_run_for(s, s->whole->profile.lease_ms + 3000);
    if (core_vip(whole_machine_of(old)->core, 0)->phase == VIP_RELEASING &&
        whole_node_holds(s->active, 0))
        sim_broken(s->whole->world, "WAIT-OUT", "v1 is extended although its release is committed");
}

/* ---- the list */

static const struct kind {
    const char *name;
    void (*run)(const struct stage *s);
    bool is_hosted;
} kinds[] = {{"reboot", run_reboot, true},
             {"cable", run_cable, true},
             {"restart", run_restart, true},
             {"repairs", whole_repairs_run, true},
             {"duel", run_duel, false},
             {"return", run_return, false},
             {"release", run_release, false},
             {"takeover", takeover_run_tie_breaker, true},
             {"by hand", takeover_run_by_hand, true},
             {"no takeover", takeover_run_harmless, true},
             {"storm", takeover_run_storm, true},
             {"storm", takeover_run_storm, true}};

static const struct kind fenced_kinds[] = {{"takeover", takeover_run_tie_breaker, true},
                                           {"no takeover", takeover_run_harmless, true},
                                           {"storm", takeover_run_storm, true},
                                           {"storm", takeover_run_storm, true}};

static const struct kind *kind_of(const struct whole *whole)
{
    static const struct kind sole_disk = {"sole disk", takeover_run_sole_disk, true};
    if (whole->profile.scenario == WHOLE_SOLE_DISK)
        return &sole_disk;
    if (whole->profile.scenario == WHOLE_FENCED_PAIR)
        return &fenced_kinds[whole->world->seed % (sizeof(fenced_kinds) / sizeof(fenced_kinds[0]))];
    return &kinds[whole->world->seed % (sizeof(kinds) / sizeof(kinds[0]))];
}

void whole_pair_choose(struct whole *whole)
{
    whole_profile_quiet(whole);
    whole->world->profile.heartbeat_ms = 50;
    whole->profile.is_hosted = kind_of(whole)->is_hosted;
    whole->profile.has_node_checks = sim_percent(&whole->world->random, 50);
    whole->profile.has_fences = whole->profile.scenario == WHOLE_FENCED_PAIR;
    whole->profile.guarded_lease_ms = 1000;
    whole->profile.lease_ms = 3000;
    if (kind_of(whole)->run == whole_repairs_run) {
        whole->profile.has_restart = true;
        whole->profile.restart_budget = 2;
    }
    if (kind_of(whole)->run == run_duel && sim_percent(&whole->world->random, 50))
        whole->profile.guarded_lease_ms = whole->profile.lease_ms = 15000;
}

void whole_pair_run(struct whole *whole)
{
    struct stage s = {.whole = whole};
    if (!stage_arrange(&s))
        return;
    whole_trace(whole, "%s begins; v1 is on %s", kind_of(whole)->name, s.active->name);
    kind_of(whole)->run(&s);
}
