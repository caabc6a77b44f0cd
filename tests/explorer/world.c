/* The world: its first state, and what can happen in it next. */
#include "tests/explorer/world.h"

#include "tests/explorer/replicas.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/questions.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

int32_t world_services(const struct plan *plan)
{
    return plan->tie == DEPENDENCY_NONE && plan->capacity == 0 ? 1 : 2;
}

bool world_has_runner(const struct plan *plan)
{
    return plan->run == RUN_ACTIVE || plan->has_roles;
}

bool world_is_silent(const struct world *world, int32_t node)
{
    return world->is_cut[node] || world->is_off[node];
}

bool world_is_frozen(const struct core *core, int32_t i)
{
    return i < core_node_count(core) ? core_node(core, i)->frozen[0] != '\0'
                                     : core->controllers[core->leader - 1].frozen[0] != '\0';
}

static struct core_shape shape_of(const struct plan *plan)
{
    uint32_t members = (uint32_t)(plan->nodes * world_services(plan));
    return (struct core_shape){.nodes = (uint32_t)plan->nodes,
                               .services = (uint32_t)world_services(plan),
                               .members = members,
                               .checks = members,
                               .vips = (uint32_t)plan->vips,
                               .replications = plan->is_replicated,
                               .replicas = plan->is_replicated ? members : 0};
}

static size_t core_at(void)
{
    return (sizeof(struct world) + 15) / 16 * 16;
}

size_t world_size(const struct plan *plan)
{
    struct core_shape shape = shape_of(plan);
    return core_at() + core_size(&shape);
}

struct system world_system(void *block, const struct plan *plan)
{
    (void)plan;
    return (struct system){.world = block,
                           .core = (struct core *)(void *)((char *)block + core_at())};
}

static void fill_service(struct core *core, const struct plan *plan, int32_t i)
{
    struct service *s = core_service(core, i);
    const struct service_settings settings = {
        .before_timeout_ms = plan->has_hooks ? 1000 : 0,
        .after_timeout_ms = plan->has_hooks ? 1000 : 0,
        .flaps_max = plan->flaps_max,
        .flaps_window_ms = plan->flaps_max > 0 ? 20000 : 0,
        .restart_timeout_ms = 1000,
        .start_timeout_ms = 1000,
        .stop_timeout_ms = 1000,
        .restart_tries = 1,
        .restart_budget = 1,
        .restart_window_ms = plan->is_unlimited ? 1 : 60000,
        .restart_grace_ms = 2000,
        .hold_down_ms = 5000,
        .failback_after_ms = 6000,
        .moves_max = 2,
        .moves_window_ms = plan->is_unlimited ? 1 : 70000,
    };
    core_set_service_name(core, i, i == 0 ? "web" : "db");
    core_set_settings(core, i, &settings);
    s->is_spread = plan->is_spread;
    s->can_promote = s->can_demote = plan->has_roles;
    s->fencing = (uint8_t)plan->fencing;
    s->is_observed = plan->is_observed;
    if (i > 0 && plan->tie != DEPENDENCY_NONE)
        core_change_service(core, s)->ties[0] =
            (struct tie){.kind = (uint8_t)plan->tie, .other = 0};
    s->run = (uint8_t)plan->run;
    s->can_restart = plan->can_restart;
    s->failback_auto = plan->failback_auto;
    s->member_first = i * plan->nodes;
    s->member_count = plan->nodes;
    for (int32_t n = 0; n < plan->nodes; n++) {
        struct member *m = core_member(core, s->member_first + n);
        struct check *check = core_check(core, s->member_first + n);
        m->service = i;
        m->node = n;
        m->priority = (int32_t)(10 * (plan->nodes - n));
        m->capacity = 1;
        char id[ID_SIZE];
        text_format(id, ID_SIZE, "%s/n%d/c", service_name(s), n + 1);
        core_set_check_id(core, s->member_first + n, id);
        check->failover = true;
        check->target = s->member_first + n;
        check->fall = check->rise = plan->may & MAY_COUNT ? 2 : 0;
        check->observers = plan->may & MAY_COUNT ? 2 : 0;
    }
}

static void fill_node(struct core *core, const struct plan *plan, int32_t i)
{
    text_format(core_node(core, i)->name, NAME_SIZE, "n%d", i + 1);
    core_node(core, i)->fence_timeout_ms = plan->has_fences ? 1000 : 0;
    core_node(core, i)->capacity = plan->capacity;
}

void world_init(struct system sys, const struct plan *plan, struct effects *effects)
{
    struct core_shape shape = shape_of(plan);
    struct core *core = core_init(sys.core, &shape);
    memset(sys.world, 0, sizeof(*sys.world));
    core->rules = core_rules_max;
    core->fence_after_ms = 2000;
    core->fences_max = 2;
    core->fences_window_ms = 60000;
    core->failed_nodes_max = plan->failed_nodes_max;
    core->failed_nodes_window_ms = plan->failed_nodes_max > 0 ? 30000 : 0;
    for (int32_t i = 0; i < plan->nodes; i++)
        fill_node(core, plan, i);
    for (int32_t i = 0; i < world_services(plan); i++)
        fill_service(core, plan, i);
    for (int32_t i = 0; i < plan->vips; i++) {
        struct vip *vip = core_vip(core, i);
        text_format(vip->name, NAME_SIZE, "v%d", i + 1);
        text_format(vip->address, ADDRESS_SIZE, "10.%d", i + 1);
        vip->service = 0;
        vip->lease_ms = 1000;
        vip->is_kept = plan->is_kept;
        vip->load = 1;
    }
    if (plan->fencing == FENCING_LEASE) {
        text_copy(core_vip(core, 0)->address, ADDRESS_SIZE, ROLE_PREFIX "w");
        core_vip(core, 0)->role_grace_ms = 1000;
    }
    replicas_init(sys, plan);
    for (int32_t i = 0; i < core_member_count(core); i++) /* The simulator covers other starts. */
        if (probe_applies(core, core_member(core, i)->service))
            core_change_member(core, core_member(core, i))->probe.instance = INSTANCE_ABSENT;
    stale_link(core);
    core->at_ms = WORLD_START_MS;
    core->index = WORLD_ORDER;
    core->term = core->leader = 1;
    text_copy(core->leader_name, sizeof(core->leader_name), "c1");
    act_tick(sys, core->at_ms, effects);
    sys.world->accidents = plan->accidents;
    sys.world->runs[0][0] = plan->run == RUN_ACTIVE;
}

static void collect(void *data, const struct order *order)
{
    struct owed *owed = data;
    PRE(owed->count < ORDERS_MAX);
    owed->orders[owed->count++] = *order;
}

void world_owed(const struct core *core, struct owed *owed)
{
    owed->count = 0;
    core_orders(core, collect, owed);
}

/* ---------------------------------------------------------------- what can happen */

struct menu {
    struct action *actions;
    uint32_t count;
    uint32_t accidents; /* left */
};

static void add(struct menu *menu, enum act act, int32_t a, int32_t b, int32_t c)
{
    PRE(menu->count < ACTIONS_MAX);
    menu->actions[menu->count++] =
        (struct action){.act = (uint8_t)act, .a = (uint8_t)a, .b = (uint8_t)b, .c = (uint8_t)c};
}

/* What is an accident costs one; act_do counts it by the mark. */
static void add_accident(struct menu *menu, enum act act, int32_t a, int32_t b, int32_t c)
{
    if (menu->accidents == 0)
        return;
    add(menu, act, a, b, c);
    menu->actions[menu->count - 1].is_accident = true;
}

static void add_toggle(struct menu *menu, bool is_on, enum act act, int32_t a)
{
    if (is_on)
        add(menu, act, a, 0, 0); /* healing is free */
    else
        add_accident(menu, act, a, 0, 0);
}

static void add_opinions(struct menu *menu, const struct core *core, const struct plan *plan,
                         int32_t check)
{
    for (int32_t c = 0; c < plan->controllers; c++) {
        const struct opinion *opinion =
            core_opinion(core, core_check(core, check), (uint32_t)c + 1);
        bool is_ok = opinion->is_known && opinion->state == STATE_OK;
        if (!is_ok)
            add(menu, ACT_OPINION, check, c, STATE_OK);
        if (!opinion->is_known || opinion->state != STATE_CRITICAL)
            add_accident(menu, ACT_OPINION, check, c, STATE_CRITICAL);
        if ((plan->may & MAY_DOUBT) && (!opinion->is_known || opinion->state != STATE_UNKNOWN))
            add_accident(menu, ACT_OPINION, check, c, STATE_UNKNOWN);
    }
}

static void add_crowds(struct menu *menu, const struct core *core, int32_t check)
{
    for (enum crowd crowd = CROWD_AWAY; crowd < CROWD_COUNT; crowd++) {
        if (act_is_said(core, (uint32_t)check, crowd))
            continue;
        if (crowd == CROWD_OK)
            add(menu, ACT_CENSUS, check, 0, (int32_t)crowd);
        else
            add_accident(menu, ACT_CENSUS, check, 0, (int32_t)crowd);
    }
}

/* The outcome of this order is under way already; once more would be a repeat. */
static bool is_told(const struct world *world, const struct order *o)
{
    for (uint32_t i = 0; i < world->note_count; i++)
        if (world->notes[i].order == o->id && world->notes[i].kind == (uint8_t)o->kind &&
            world->notes[i].node == o->node && (o->vip == NONE || world->notes[i].object == o->vip))
            return true;
    return false;
}

/* Is there nothing that the actor could do at once? Then time goes on without an accident. */
static bool is_idle(struct system sys)
{
    struct owed owed;
    world_owed(sys.core, &owed);
    for (uint32_t i = 0; i < owed.count; i++) {
        const struct order *o = &owed.orders[i];
        bool is_extension = o->kind == ORDER_HOLD && !o->acquire;
        if (!is_extension && !is_told(sys.world, o))
            return false;
    }
    return sys.world->note_count == 0;
}

static void add_facts(struct menu *menu, struct system sys, const struct plan *plan)
{
    const struct core *core = sys.core;
    bool is_due = core_next_deadline(core) != NEVER_MS;
    add_toggle(menu, is_idle(sys), is_due ? ACT_TICK : ACT_LATER, 0);
    for (int32_t i = 0; i < core_member_count(core); i++) {
        add_opinions(menu, core, plan, i);
        if (plan->may & MAY_COUNT)
            add_crowds(menu, core, i);
        if (plan->may & MAY_READY)
            add_toggle(menu, core_member_more(core, core_member(core, i))->unready[0] != '\0',
                       ACT_READY, i);
    }
    for (int32_t i = 0; i < plan->nodes; i++) {
        if (core_node(core, i)->reach != (world_is_silent(sys.world, i) ? REACH_DOWN : REACH_UP))
            add(menu, ACT_REACH, i, 0, 0);
        if ((plan->may & MAY_BREAK) || sys.world->is_off[i])
            add_toggle(menu, sys.world->is_off[i], ACT_POWER, i);
        if ((plan->may & MAY_BREAK) && sys.world->is_off[i] &&
            core_node(core, i)->reach == REACH_DOWN && core_node(core, i)->fence != FENCE_DONE)
            add(menu, ACT_OFF, i, 0, 0);
        if (plan->may & MAY_CUT)
            add_toggle(menu, sys.world->is_cut[i], ACT_CUT, i);
        if (plan->may & MAY_DENY)
            add_toggle(menu, sys.world->is_unable[i], ACT_DENY, i);
        if (plan->may & MAY_MAINTAIN)
            add_toggle(menu, core_node(core, i)->in_maintenance, ACT_MAINTAIN, i);
        for (int32_t s = 0; s < world_services(plan) && (plan->may & MAY_FAILOVER); s++) {
            add_accident(menu, ACT_FAILOVER, i, s, 0);
            if (core_skippable_stop(core, s) != NULL)
                add_accident(menu, ACT_FAILOVER, i, s, 1);
        }
    }
    for (int32_t i = 0; i <= plan->nodes && (plan->may & MAY_FREEZE); i++)
        if (i == plan->nodes || !world_is_silent(sys.world, i))
            add_toggle(menu, world_is_frozen(core, i), ACT_FREEZE, i);
    if (plan->may & MAY_PAUSE)
        add_toggle(menu, core->is_paused, ACT_PAUSE, 0);
    if (plan->may & MAY_LEAD)
        add_accident(menu, ACT_LEAD, 0, 0, 0);
    if (plan->may & MAY_LAG)
        add_toggle(menu, core->controllers[core->leader - 1].is_lagging, ACT_LAG, 0);
}

static void add_order(struct menu *menu, struct system sys, const struct plan *plan,
                      const struct order *o, int32_t i)
{
    bool is_of_leader = o->kind == ORDER_FENCE || o->kind == ORDER_BEFORE || o->kind == ORDER_AFTER;
    bool is_cut = world_is_silent(sys.world, o->node) && !is_of_leader;
    if (o->kind == ORDER_HOLD && !o->acquire) { /* extended all the time; told when it is gone */
        if (!is_cut && !sys.world->holds[o->node][o->vip])
            add(menu, ACT_CARRY, i, 0, RESULT_DONE);
        return;
    }
    if (o->kind == ORDER_POSITIONS) /* add_data */
        return;
    if (o->kind == ORDER_ASK) { /* who does not answer is lost soon */
        if (!is_cut)
            add(menu, ACT_CARRY, i, 0, RESULT_DONE);
        return;
    }
    if (is_cut) {
        add(menu, ACT_FAIL, i, 0, RESULT_UNREACHABLE);
        if (o->kind == ORDER_RELEASE && !o->is_strict)
            add(menu, ACT_END, i, 0, 0);
        return;
    }
    add(menu, ACT_CARRY, i, 0, RESULT_DONE);
    if (o->kind == ORDER_RELEASE && (plan->may & MAY_DENY))
        add_accident(menu, ACT_FAIL, i, 0, RESULT_REFUSED);
    if (plan->may & MAY_FAIL) {
        if (o->kind != ORDER_RELEASE)
            add_accident(menu, ACT_FAIL, i, 0, RESULT_FAILED);
        add_accident(menu, ACT_CARRY, i, 0, RESULT_UNKNOWN);
    }
    if (o->kind == ORDER_HOLD && (plan->may & MAY_DELAY))
        add_accident(menu, ACT_DELAY, i, 0, 0);
}

static void add_orders(struct menu *menu, struct system sys, const struct plan *plan)
{
    struct owed owed;
    world_owed(sys.core, &owed);
    for (uint32_t i = 0; i < owed.count; i++)
        if (!is_told(sys.world, &owed.orders[i]))
            add_order(menu, sys, plan, &owed.orders[i], (int32_t)i);
}

static void add_accidents(struct menu *menu, struct system sys, const struct plan *plan)
{
    const struct world *world = sys.world;
    for (int32_t n = 0; n < plan->nodes; n++) {
        for (int32_t v = 0; v < plan->vips; v++) {
            if (world->late[n][v] != 0)
                add(menu, ACT_ARRIVE, n, v, 0);
            if (world->holds[n][v] && world_is_silent(world, n))
                add(menu, ACT_EXPIRE, n, v, 0);
            else if (world->holds[n][v] && (plan->may & MAY_LOSE))
                add_accident(menu, ACT_REMOVE, n, v, 0);
        }
    }
    for (uint32_t i = 0; i < world->note_count; i++) {
        add(menu, ACT_DELIVER, (int32_t)i, 0, 0);
        if ((plan->may & MAY_REPEAT) && !world->notes[i].is_repeated)
            add_accident(menu, ACT_REPEAT, (int32_t)i, 0, 0);
    }
    if (world->note_count > 0)
        add_accident(menu, ACT_FORGET, 0, 0, 0);
}

static void add_data(struct menu *menu, const struct world *world, const struct plan *plan)
{
    const struct replicas *r = &world->replicas;
    add(menu, ACT_POSITIONS, 0, 0, 0);
    for (int32_t n = 0; n < plan->nodes; n++) {
        bool can_follow = replicas_can_follow(world, plan, n);
        if (can_follow && r->data[n] != r->data[r->primary])
            add(menu, ACT_FOLLOW, n, 0, 0);
        if (world->runs[0][r->primary] && r->writes < WORLD_WRITES &&
            (can_follow || n == r->primary))
            add_toggle(menu, r->writes == 0, ACT_WRITE, n); /* the first one is free */
    }
}

uint32_t world_actions(struct system sys, const struct plan *plan,
                       struct action actions[ACTIONS_MAX])
{
    struct menu menu = {.actions = actions, .accidents = sys.world->accidents};
    add_facts(&menu, sys, plan);
    add_orders(&menu, sys, plan);
    add_accidents(&menu, sys, plan);
    if (plan->is_replicated)
        add_data(&menu, sys.world, plan);
    return menu.count;
}
