/* Machines, the network and addresses. All conditions are derived from the list of faults, so
 * faults can overlap in any way. */
#include "tests/generated/world/world.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "tests/raft/sim_random.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { REBOOT_MS = 30000 };

void gen_tell(const struct gen_world *w, const char *format, ...)
{
    if (!w->tells)
        return;
    va_list args;
    printf("%8.1f  ", (double)w->now_ms / 1000);
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

void gen_world_changed(struct gen_world *w)
{
    w->changes++;
    w->observer.on_change(w->observer.data);
}

/* ---------------------------------------------------------------- conditions */

static void add_fault(struct gen_conditions *c, const struct gen_fault *f)
{
    enum gen_target target = gen_event_types[f->kind].target;
    uint64_t bit = GEN_EVENT_BIT(f->kind);
    if (target == AT_INSTANCE || target == AT_STANDBY)
        c->instances[f->service][f->node] |= bit;
    else if (target == AT_NODE)
        c->machines[f->node] |= bit;
    else if (target == AT_CONTROLLER)
        c->controllers[f->controller] |= bit;
    else if (target == AT_PATH)
        c->blind[f->controller] |= GEN_BIT(f->node);
    c->cluster |= bit;
    for (int32_t m = 0; m < GEN_MACHINES && target == AT_SITE; m++)
        if (gen_site_of(m) == gen_site_of(f->node))
            c->machines[m] |= f->kind == ON_SITE_POWER ? GEN_EVENT_BIT(ON_POWER) : bit;
}

static bool is_awake(const struct gen_conditions *c, int32_t machine)
{
    return (c->machines[machine] & (GEN_EVENT_BIT(ON_POWER) | GEN_EVENT_BIT(ON_FREEZE))) == 0;
}

static bool are_linked(const struct gen_conditions *c, int32_t a, int32_t b)
{
    uint64_t faults = c->machines[a] | c->machines[b];
    if (!is_awake(c, a) || !is_awake(c, b))
        return false;
    return a == b || (!gen_has(faults, ON_CABLE) && !gen_has(c->cluster, ON_FILTER) &&
                      (!gen_has(faults, ON_SITE_CUT) || gen_site_of(a) == gen_site_of(b)));
}

static void derive_controllers(const struct gen_installation *in, struct gen_conditions *c)
{
    for (int32_t i = 0; i < in->controllers; i++) {
        int32_t machine = gen_machine_of(in, i);
        if (c->controllers[i] != 0 || !is_awake(c, machine))
            continue;
        c->running |= GEN_BIT(i);
        for (int32_t n = 0; n < in->nodes; n++)
            if (gen_has(c->links[machine], n) && !gen_has(c->machines[n], ON_SSH) &&
                !gen_has(c->blind[i], n))
                c->reached[i] |= GEN_BIT(n);
    }
    FOR_EACH_BIT (i, c->running) {
        uint32_t linked = 0;
        FOR_EACH_BIT (other, c->running)
            if (gen_has(c->links[gen_machine_of(in, i)], gen_machine_of(in, other)))
                linked |= GEN_BIT(other);
        if (2 * __builtin_popcount(linked) > in->controllers)
            c->quorum = linked;
    }
}

static void derive(const struct gen_world *w, struct gen_conditions *c, bool has_brief)
{
    memset(c, 0, sizeof(*c));
    for (const struct gen_fault *f = w->faults; f < w->faults + w->fault_count; f++)
        if (has_brief || !f->is_brief)
            add_fault(c, f);
    for (int32_t a = 0; a < GEN_MACHINES; a++)
        for (int32_t b = 0; b < GEN_MACHINES; b++)
            c->links[a] |= are_linked(c, a, b) ? GEN_BIT(b) : 0;
    for (int32_t n = 0; n < w->in.nodes; n++)
        c->open |= is_awake(c, n) && !gen_has(c->machines[n], ON_CABLE) ? GEN_BIT(n) : 0;
    derive_controllers(&w->in, c);
}

static void switch_node(struct gen_world *w, int32_t node, bool is_on)
{
    w->boots[node] += is_on;
    for (int32_t a = 0; a < w->address_count; a++)
        w->holders[a] &= ~GEN_BIT(node);
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        struct gen_instance *instance = &w->instances[s][node];
        *instance = (struct gen_instance){
            .warden_ms = GEN_NEVER, .is_promoted = instance->is_promoted, .copy = instance->copy};
        if (is_on)
            gen_instance_boot(w, s, node);
    }
    if (is_on)
        gen_tell(w, "n%d boots", node + 1);
}

static void follow_faults(struct gen_world *w)
{
    const struct gen_conditions before = w->now;
    derive(w, &w->now, true);
    derive(w, &w->lasting, false);
    for (int32_t n = 0; n < w->in.nodes; n++)
        if (gen_has(before.machines[n] ^ w->now.machines[n], ON_POWER))
            switch_node(w, n, gen_has(before.machines[n], ON_POWER));
    gen_world_changed(w);
}

/* ---------------------------------------------------------------- faults */

void gen_world_strike(struct gen_world *w, struct gen_fault fault)
{
    PRE(w->fault_count < GEN_FAULTS);
    gen_data_write(w);
    if (fault.kind == ON_CRASH || fault.kind == ON_BREAK)
        gen_instance_kill(w, fault.service, fault.node);
    if (fault.kind != ON_CRASH)
        w->faults[w->fault_count++] = fault;
    if (fault.until_ms < w->next_ms)
        w->next_ms = fault.until_ms;
    follow_faults(w);
}

static void remove_fault(struct gen_world *w, int32_t i)
{
    memmove(&w->faults[i], &w->faults[i + 1],
            (size_t)(--w->fault_count - i) * sizeof(w->faults[0]));
}

void gen_world_cure(struct gen_world *w, enum gen_event_kind kind, int32_t service, int32_t node)
{
    for (int32_t i = w->fault_count - 1; i >= 0; i--)
        if (w->faults[i].kind == kind && w->faults[i].service == service &&
            w->faults[i].node == node)
            remove_fault(w, i);
    w->now.instances[service][node] &= ~GEN_EVENT_BIT(kind);
    w->lasting.instances[service][node] &= ~GEN_EVENT_BIT(kind);
}

void gen_world_repair(struct gen_world *w)
{
    for (struct gen_fault *f = w->faults; f < w->faults + w->fault_count; f++)
        if (f->until_ms == GEN_NEVER)
            f->until_ms = w->now_ms;
}

static void run_wardens(struct gen_world *w)
{
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        for (int32_t n = 0; n < w->in.nodes && w->role_address[s] != GEN_NONE; n++) {
            struct gen_instance *instance = &w->instances[s][n];
            uint64_t stop_faults = GEN_EVENT_BIT(ON_STOP_FAILS) | GEN_EVENT_BIT(ON_STOP_HANGS);
            if (instance->warden_ms > w->now_ms)
                continue;
            instance->warden_ms = GEN_NEVER;
            if ((w->now.instances[s][n] & stop_faults) != 0)
                continue;
            gen_data_write(w);
            gen_tell(w, "s%d on n%d: the warden stops it", s + 1, n + 1);
            instance->is_promoted = false;
            if (!gen_is(&w->in.services[s], TRAIT_ROLES))
                gen_instance_kill(w, s, n);
            gen_world_changed(w);
        }
}

bool gen_world_advance(struct gen_world *w)
{
    int32_t count = w->fault_count;
    for (int32_t i = count - 1; i >= 0; i--) {
        if (w->faults[i].until_ms > w->now_ms)
            continue;
        gen_tell(w, "* the %s ends", gen_event_types[w->faults[i].kind].word);
        gen_data_write(w);
        remove_fault(w, i);
    }
    bool has_ended = w->fault_count < count;
    if (has_ended)
        follow_faults(w);
    run_wardens(w);
    return has_ended;
}

int64_t gen_world_next_ms(const struct gen_world *w)
{
    int64_t next_ms = GEN_NEVER;
    for (const struct gen_fault *f = w->faults; f < w->faults + w->fault_count; f++)
        next_ms = f->until_ms < next_ms ? f->until_ms : next_ms;
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        for (int32_t n = 0; n < w->in.nodes && w->role_address[s] != GEN_NONE; n++)
            next_ms =
                w->instances[s][n].warden_ms < next_ms ? w->instances[s][n].warden_ms : next_ms;
    return next_ms;
}

/* ---------------------------------------------------------------- fence devices */

/* A device has its own supply and uplink, so it only needs the controller's cable. */
bool gen_world_begin_fence(struct gen_world *w, int32_t controller, int32_t node)
{
    bool works = !gen_has(w->now.machines[node], ON_FENCE_FAILS) &&
                 !gen_has(w->now.machines[gen_machine_of(&w->in, controller)], ON_CABLE);
    gen_tell(w, "n%d is fenced%s", node + 1, works ? "" : ", which fails");
    w->failed_fences |= works ? 0 : GEN_BIT(node);
    if (works)
        w->observer.on_fence(w->observer.data, node);
    return works;
}

void gen_world_switch_off(struct gen_world *w, int32_t node)
{
    bool reboots = gen_uses(&w->in, FEATURE_REBOOTS);
    gen_world_strike(w,
                     (struct gen_fault){.kind = ON_POWER,
                                        .node = node,
                                        .until_ms = reboots ? w->now_ms + REBOOT_MS : GEN_NEVER});
}

/* ---------------------------------------------------------------- addresses */

const char *gen_address_name(const struct gen_world *w, int32_t address, char name[16])
{
    int32_t s = w->owners[address];
    if (address == w->role_address[s])
        text_format(name, 16, "s%d.role", s + 1);
    else
        text_format(name, 16, "s%d%c", s + 1, 'a' + address - w->first_address[s]);
    return name;
}

int32_t gen_address_of(const struct gen_world *w, const char *name)
{
    int32_t s = name[1] - '1';
    if (text_starts_with(name + 2, ".role"))
        return w->role_address[s];
    return name[2] == 'a' || name[2] == 'b' ? w->first_address[s] + name[2] - 'a' : GEN_NONE;
}

void gen_world_set_address(struct gen_world *w, int32_t address, int32_t node, bool is_held)
{
    int32_t s = w->owners[address];
    struct gen_instance *instance = &w->instances[s][node];
    char name[16];
    if (gen_has(w->holders[address], node) == is_held)
        return;
    gen_data_write(w);
    gen_tell(w, "n%d %s %s", node + 1, is_held ? "acquires" : "loses",
             gen_address_name(w, address, name));
    w->observer.on_address(w->observer.data, address, node, is_held);
    w->holders[address] ^= GEN_BIT(node);
    if (address == w->role_address[s] && !is_held && instance->is_armed && !instance->is_expired) {
        instance->is_expired = true;
        instance->warden_ms = w->now_ms + GEN_GRACE_MS / 2;
        w->next_ms = instance->warden_ms < w->next_ms ? instance->warden_ms : w->next_ms;
    }
    gen_world_changed(w);
}

static void number_addresses(struct gen_world *w)
{
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        w->first_address[s] = w->address_count;
        for (int32_t i = 0; i < gen_address_count(&w->in.services[s]); i++)
            w->owners[w->address_count++] = s;
    }
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        bool has_role = gen_is(&w->in.services[s], TRAIT_ROLE_LEASE);
        w->role_address[s] = has_role ? w->address_count : GEN_NONE;
        if (has_role)
            w->owners[w->address_count++] = s;
    }
}

/* ---------------------------------------------------------------- the beginning */

static void open_service(struct gen_world *w, int32_t s, uint64_t seed)
{
    const struct gen_service *service = &w->in.services[s];
    int32_t first = (int32_t)(seed % (uint64_t)w->in.nodes);
    while (!gen_has(service->members, first))
        first = (first + 1) % w->in.nodes;
    for (int32_t n = 0; n < w->in.nodes; n++) {
        struct gen_instance *instance = &w->instances[s][n];
        bool is_first = n == first && !gen_is_discovered(&w->in, n) &&
                        (gen_is(service, TRAIT_RUNNING) || gen_is(service, TRAIT_REPLICATED));
        bool runs = !gen_is(service, TRAIT_ACTIVE_ONLY) &&
                    (!gen_is(service, TRAIT_AGENT) || gen_is(service, TRAIT_REPLICATED));
        instance->warden_ms = GEN_NEVER;
        instance->definitions = gen_has(service->members, n) && (runs || is_first);
        instance->is_promoted = is_first && gen_is(service, TRAIT_ROLES);
        instance->is_self_started = is_first;
    }
    if (gen_is(service, TRAIT_REPLICATED))
        gen_data_open(w, s, first);
}

/* A clock is right half of the time, and otherwise up to an hour off. Each is set at its own times.
 */
int64_t gen_clock_error_ms(const struct gen_world *w, int32_t controller)
{
    enum { PERIOD_MS = 70000, ERROR_MAX_MS = 3600000 };
    uint64_t clock = sim_mix(w->seed * GEN_CONTROLLERS + (uint64_t)controller);
    uint64_t drawn = sim_mix(clock + ((uint64_t)w->now_ms + clock % PERIOD_MS) / PERIOD_MS);
    if (!gen_uses(&w->in, FEATURE_WRONG_CLOCKS) || drawn % 2 == 0)
        return 0;
    return (int64_t)(drawn / 2 % (2 * (uint64_t)ERROR_MAX_MS)) - ERROR_MAX_MS;
}

void gen_world_open(struct gen_world *w, const struct gen_installation *in, uint64_t seed)
{
    *w = (struct gen_world){.in = *in, .seed = seed};
    number_addresses(w);
    derive(w, &w->now, true);
    w->lasting = w->now;
    for (int32_t s = 0; s < GEN_SERVICES; s++)
        open_service(w, s, seed);
}
