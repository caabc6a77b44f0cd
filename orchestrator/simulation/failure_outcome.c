/* Plays a scenario from one point in time to the next, and records the outages of each service. */
#include "orchestrator/simulation/failure_outcome.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/ledger/ledger.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/simulation/failure_blame.h"

enum {
    ROUNDS_MAX = 20000,
    HORIZON_MS = 15 * 60 * 1000, /* long enough for two automatic failbacks at the default */
};

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Changes when the service, or one of its addresses, is on another node. */
static uint32_t place_of(const struct core *core, const struct service *s)
{
    uint32_t place = (uint32_t)s->active;
    for (int32_t i = s->vips; i != NONE && s->is_spread; i = core_vip(core, i)->next)
        place = place * 31 + (uint32_t)core_vip(core, i)->holder;
    return place;
}

static void begin(const struct failure_world *w)
{
    const struct core *core = w->simulation.core;
    for (int32_t i = 0; i < core_service_count(core); i++) {
        struct failure_outcome *o = &w->outcomes[i];
        o->track.place = place_of(core, core_service(core, i));
        o->track.was_up = failure_world_is_up(w, i);
        if (o->track.was_up && !core_service(core, i)->is_stopped)
            continue;
        o->result = OUTCOME_ALREADY_DOWN;
        failure_blame(w, i, o);
    }
}

static bool awaits_turn(const struct core *core, const struct service *s)
{
    return s->rule == RULE_BUSY ||
           (s->active != NONE && core_member(core, s->active)->rule == RULE_BUSY);
}

/* Record how the service is now. Returns when it counts as down; NEVER_MS: it is up, or judged. */
static int64_t track(struct failure_world *w, int32_t service, int64_t now_ms)
{
    const struct core *core = w->simulation.core;
    const struct service *s = core_service(core, service);
    struct failure_outcome *o = &w->outcomes[service];
    bool is_down = !failure_world_is_up(w, service);
    if (is_down && !o->track.is_down) {
        o->outages++;
        o->track.down_ms = o->track.waited_ms = now_ms;
    } else if (!is_down && o->track.is_down) {
        o->after_ms += now_ms - o->track.down_ms;
        w->recovered_ms = now_ms;
    }
    o->track.is_down = is_down;
    o->track.was_up = !is_down;
    if (!is_down)
        return NEVER_MS;
    if (ledger_is_moving(s) && !ledger_was_moved_by(s, RULE_PLACE) && o->rule != RULE_FAILBACK)
        o->rule = ledger_goal(s).rule;
    /* Time in the queue of commands does not count while the queue recovers other services. A queue
     * of attempts that fail and are repeated never ends. */
    if (awaits_turn(core, s) && w->recovered_ms > o->track.waited_ms)
        o->track.waited_ms = w->recovered_ms;
    if (w->quorum_lost_by == 0 && now_ms < o->track.waited_ms + FAILURE_DOWN_MS)
        return o->track.waited_ms + FAILURE_DOWN_MS;
    o->result = OUTCOME_DOWN;
    failure_blame(w, service, o);
    return NEVER_MS;
}

struct prospect {
    int64_t judge_ms; /* when the next service counts as down */
    bool is_open;     /* a service that is not judged yet may still change */
};

static struct prospect track_all(struct failure_world *w, int64_t now_ms, int64_t end_ms)
{
    const struct core *core = w->simulation.core;
    struct prospect prospect = {.judge_ms = NEVER_MS};
    for (int32_t i = 0; i < core_service_count(core); i++) {
        const struct service *s = core_service(core, i);
        if (w->outcomes[i].result != OUTCOME_UNAFFECTED)
            continue;
        prospect.judge_ms = sooner(prospect.judge_ms, track(w, i, now_ms));
        if (w->outcomes[i].result == OUTCOME_UNAFFECTED)
            prospect.is_open |= ledger_is_moving(s) || sooner(s->wake_ms, s->plan_ms) < end_ms;
    }
    return prospect;
}

/* False: it did not come to an end. */
static bool play(struct failure_world *w)
{
    struct core *core = w->simulation.core;
    int64_t failure_ms = w->scenario->count > 0 ? core->at_ms : NEVER_MS;
    int64_t end_ms = core->at_ms + HORIZON_MS;
    for (int round = 0; round < ROUNDS_MAX && !core->is_abandoned; round++) {
        int64_t now_ms = core->at_ms;
        if (now_ms >= failure_ms) {
            failure_world_fail(w, &w->scenario->failures[w->happened], 1, now_ms);
            failure_ms = w->happened < w->scenario->count ? now_ms + FAILURE_GAP_MS : NEVER_MS;
        }
        struct prospect prospect = track_all(w, now_ms, end_ms);
        if (w->quorum_lost_by > 0 && failure_ms == NEVER_MS)
            return true;
        if (w->quorum_lost_by > 0) {
            failure_ms = now_ms;
            continue;
        }
        core_orders(core, simulation_order, &w->simulation);
        int64_t due_ms = sooner(prospect.judge_ms, failure_ms);
        int64_t next_ms = sooner(simulation_next_ms(&w->simulation), core_next_look(core));
        if (due_ms == NEVER_MS && (!prospect.is_open || next_ms > end_ms))
            return true;
        failure_world_advance(w, sooner(next_ms, due_ms));
    }
    return false;
}

static void conclude(const struct failure_world *w, int32_t service)
{
    const struct core *core = w->simulation.core;
    const struct service *s = core_service(core, service);
    struct failure_outcome *o = &w->outcomes[service];
    if (o->result != OUTCOME_UNAFFECTED || o->outages == 0)
        return;
    bool has_moved = place_of(core, s) != o->track.place;
    o->result = has_moved ? OUTCOME_MOVED : OUTCOME_RESTARTED;
    if (has_moved && s->active != NONE)
        o->node = core_member(core, s->active)->node;
    if (o->rule == RULE_NONE)
        o->rule = has_moved ? (s->is_spread ? RULE_SPREAD : RULE_MOVE) : RULE_RESTART_FIRST;
    if (o->outages <= w->scenario->count + 1)
        return;
    o->result = OUTCOME_REPEATED;
    o->setting = o->rule == RULE_FAILBACK   ? BLAME_FAILBACK
                 : o->rule == RULE_ORDERED  ? BLAME_REQUIRES
                 : o->rule == RULE_TOGETHER ? BLAME_TOGETHER
                                            : BLAME_OTHER;
    text_format(o->reason, sizeof(o->reason), _("it is interrupted %u times in %d minutes"),
                o->outages, HORIZON_MS / 60000);
}

/* The core leaves a service running while one that it requires is stuck, but it is of no use.
 * Returns whether the outcome changed. */
static bool inherit_outage(const struct failure_world *w, int32_t service)
{
    const struct core *core = w->simulation.core;
    struct failure_outcome *o = &w->outcomes[service];
    bool was_down = o->result == OUTCOME_DOWN;
    if (o->result == OUTCOME_ALREADY_DOWN || o->is_unavoidable ||
        (was_down && o->setting != BLAME_REQUIRES))
        return false;
    for (int32_t i = NONE; (i = dependency_next(core, service, DEPENDENCY_REQUIRES, i)) != NONE;) {
        if (w->outcomes[i].result != OUTCOME_DOWN)
            continue;
        o->result = OUTCOME_DOWN;
        o->rule = RULE_ORDERED;
        o->setting = BLAME_REQUIRES;
        /* To require a service that has no standby is a matter of the configuration. */
        o->is_unavoidable |=
            w->outcomes[i].is_unavoidable && core_service(core, i)->member_count > 1;
        text_format(o->reason, sizeof(o->reason), _("it requires %s, which is down"),
                    service_name(core_service(core, i)));
    }
    return o->is_unavoidable || was_down != (o->result == OUTCOME_DOWN);
}

/* A head moves with each attempt to start a follower, so both have the same cause. */
static void explain_by_follower(const struct failure_world *w, int32_t head)
{
    const struct core *core = w->simulation.core;
    struct failure_outcome *o = &w->outcomes[head];
    for (int32_t i = NONE; (i = dependency_next_follower(core, head, i)) != NONE;) {
        if (o->result != OUTCOME_REPEATED || w->outcomes[i].result != OUTCOME_DOWN)
            continue;
        o->setting = w->outcomes[i].setting;
        o->is_unavoidable = w->outcomes[i].is_unavoidable;
        text_format(o->reason, sizeof(o->reason), _("it moves with each attempt to start %s"),
                    service_name(core_service(core, i)));
    }
}

struct failure_summary failure_play(struct core *copy, const struct failure_scenario *scenario,
                                    struct effects *scratch, struct failure_outcome *outcomes)
{
    struct failure_world world;
    copy->is_muted = true;
    failure_world_open(&world, copy, scenario, scratch, outcomes);
    begin(&world);
    bool is_complete = play(&world);
    for (int32_t i = 0; i < core_service_count(copy); i++)
        conclude(&world, i);
    for (bool is_spreading = true; is_spreading;) {
        is_spreading = false;
        for (int32_t i = 0; i < core_service_count(copy); i++)
            is_spreading |= inherit_outage(&world, i);
    }
    for (int32_t i = 0; i < core_service_count(copy); i++)
        explain_by_follower(&world, i);
    return (struct failure_summary){.is_complete = is_complete, .commands = world.commands};
}
