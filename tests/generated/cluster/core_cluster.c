/* One controller, of which only the state machine is real. Every fact is committed at once. */
#include "tests/generated/cluster/core_cluster.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/machine/controller_hosts.h"
#include "orchestrator/machine/plan_facts.h"
#include "tests/harness/leader.h"

#include <stdlib.h>
#include <string.h>

enum { FIRST_CORE_MS = 1000000, ROUNDS_MAX = 10000, TWIN_SEEDS = 16, SNAPSHOT_MAX = 1 << 18 };
static const int64_t first_wall_ms = 1600000000000;

const struct gen_cluster_type gen_cluster_type = {.name = "generated_core",
                                                  .has_one_controller = true,
                                                  .histories = 8,
                                                  .seeds = 400,
                                                  .look_ms = 5000};

static struct core_cluster cluster;

static int64_t core_ms(const struct core_cluster *c)
{
    return FIRST_CORE_MS + c->w->now_ms - c->lost_ms;
}

static int64_t wall_ms(const struct core_cluster *c)
{
    return first_wall_ms + c->w->now_ms + gen_clock_error_ms(c->w, 0);
}

/* SAME: the state must not depend on which objects a controller has marked for another look. */
static void compare_with_twin(struct core_cluster *c, Ephor__Fact *fact)
{
    static struct effects effects;
    static uint8_t own[SNAPSHOT_MAX], other[SNAPSHOT_MAX];
    if (c->twin.core != NULL)
        core_mark_all_stale(c->twin.core);
    machine_take(&c->twin, c->machine.index, c->term, fact, &effects, NULL);
    size_t size = snapshot_write(c->machine.core, own);
    PRE(size <= SNAPSHOT_MAX);
    if (snapshot_write(c->twin.core, other) != size || memcmp(own, other, size) != 0)
        gen_judge_note_violation(c->judge, "SAME",
                                 "a second look at all objects changes the state");
}

static void commit(void *data, Ephor__Fact *fact)
{
    struct core_cluster *c = data;
    static struct effects effects;
    uint64_t index = c->machine.index + 1;
    fact->at_ms = core_ms(c);
    fact->wall_ms = wall_ms(c);
    machine_take(&c->machine, index, c->term, fact, &effects, NULL);
    for (uint32_t i = 0; i < effects.count; i++)
        gen_judge_note_row(c->judge, 0, index, effects_line(&effects, i)->object,
                           effects_line(&effects, i)->text);
    c->has_rechecks |= effects.has_rechecks;
    if (c->machine.core != NULL)
        core_checker_note_effects(c->machine.core, &effects);
    if (c->w->seed % TWIN_SEEDS == 0 && c->judge->finding.kind[0] == '\0')
        compare_with_twin(c, fact);
}

void core_cluster_take(struct core_cluster *c, Ephor__Fact *fact)
{
    char hold[LINE_SIZE];
    Ephor__Fact judged = *fact;
    plan_facts_judge(c->machine.core, &judged, hold);
    commit(c, &judged);
    if (c->is_up)
        leader_log_steps(&c->machine, commit, c);
}

/* Every second start follows a reboot, after which only the wall clock tells the time. */
static Ephor__Gap measure_gap(const struct core_cluster *c)
{
    Ephor__Gap gap = EPHOR__GAP__INIT;
    const struct core *core = c->machine.core;
    int64_t guess_ms = wall_ms(c) - core->wall_ms - (core_ms(c) - core->at_ms);
    gap.is_bound = c->term == 1 || (c->w->seed + c->term) % 2 == 0;
    gap.length_ms = gap.is_bound ? c->w->now_ms - c->down_ms : guess_ms > 0 ? guess_ms : 0;
    return gap;
}

static void start_controller(struct core_cluster *c)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    Ephor__Seat seat = EPHOR__SEAT__INIT, *seats = &seat;
    Ephor__ControllerList list = EPHOR__CONTROLLER_LIST__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    c->is_up = true;
    c->lost_ms += c->w->now_ms - c->down_ms;
    Ephor__Gap gap = measure_gap(c);
    fact.gap = &gap;
    leader.controller = seat.seat = presence.controller = 1;
    leader.name = seat.name = TEXT("c1");
    seat.looks = seat.votes = presence.there = true;
    list.seats = &seats;
    list.n_seats = 1;
    presence.run = ++c->term;
    presence.rules = core_rules_max;
    presence.fresh_ms = 300;
    fact.body_case = EPHOR__FACT__BODY_LEADER;
    fact.leader = &leader;
    core_cluster_take(c, &fact);
    fact.body_case = EPHOR__FACT__BODY_CONTROLLER_LIST;
    fact.controller_list = &list;
    core_cluster_take(c, &fact);
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    core_cluster_take(c, &fact);
    core_checker_open();
}

void gen_cluster_open(struct gen_judge *judge, const ProtobufCBinaryData *policy, uint64_t seed,
                      bool has_trace)
{
    (void)seed, (void)has_trace;
    cluster = (struct core_cluster){.judge = judge, .w = judge->w, .term = 1};
    machine_init(&cluster.machine);
    machine_init(&cluster.twin);
    core_actor_open();
    gen_cluster_offer(policy, 0);
    PRE(cluster.machine.core != NULL);
    start_controller(&cluster);
}

void gen_cluster_close(void)
{
    machine_close(&cluster.machine);
    machine_close(&cluster.twin);
}

void gen_cluster_follow(void)
{
    bool is_up = cluster.w->now.running != 0;
    if (is_up && !cluster.is_up)
        start_controller(&cluster);
    if (!is_up && cluster.is_up)
        cluster.down_ms = cluster.w->now_ms;
    cluster.is_up = is_up;
}

static int64_t tick(struct core_cluster *c)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Tick body = EPHOR__TICK__INIT;
    int64_t due_ms = core_next_deadline(c->machine.core);
    if (due_ms > core_ms(c))
        return due_ms == NEVER_MS ? GEN_NEVER : due_ms - core_ms(c) + c->w->now_ms;
    fact.body_case = EPHOR__FACT__BODY_TICK;
    fact.tick = &body;
    core_cluster_take(c, &fact);
    return c->w->now_ms;
}

/* Each part may have given the others work, so time advances only after a round without a change.
 * The player looks much more often than anything happens, and those rounds are skipped. */
void gen_cluster_run(void)
{
    struct core_cluster *c = &cluster;
    struct gen_world *w = c->w;
    for (int rounds = 0;; rounds++) {
        uint64_t version = c->machine.index + w->changes;
        PRE(rounds < ROUNDS_MAX);
        if (version != c->version || c->due_ms <= w->now_ms) {
            c->version = version;
            c->due_ms = core_actor_work(c);
            if (c->is_up)
                c->due_ms = core_cluster_earlier(
                    c->due_ms, core_cluster_earlier(core_checker_work(c), tick(c)));
            continue;
        }
        w->now_ms = core_cluster_earlier(c->due_ms, w->next_ms);
        if (w->now_ms == w->next_ms)
            return;
    }
}

bool gen_cluster_has_failed(void)
{
    return false;
}

int32_t gen_cluster_leader(void)
{
    return cluster.is_up ? 0 : GEN_NONE;
}

const struct machine *gen_cluster_machine(void)
{
    return cluster.is_up ? &cluster.machine : NULL;
}

void gen_cluster_propose(Ephor__Fact *fact)
{
    if (cluster.is_up)
        core_cluster_take(&cluster, fact);
}

void gen_cluster_offer(const ProtobufCBinaryData *policy, int number)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    char digest[] = {'d', (char)('1' + number), '\0'};
    adopted.policy = *policy;
    adopted.digest = digest;
    adopted.rules = core_rules_max;
    adopted.author = TEXT("ann");
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    core_cluster_take(&cluster, &fact);
}

void gen_cluster_distribute(int number)
{
    (void)number;
}

struct core *gen_cluster_copy_state(void)
{
    size_t size = core_size(&cluster.machine.core->shape);
    struct core *copy = malloc(size);
    PRE(copy != NULL);
    memcpy(copy, cluster.machine.core, size);
    controller_hosts_locate(copy, NULL);
    return copy;
}
