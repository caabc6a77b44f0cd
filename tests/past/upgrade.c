/* With this file, each seed of the simulator begins under released rules, and its controllers come
 * to support the newest ones at a random entry. All judges stay at work, so the switch must keep
 * what is under way. The linker passes the functions below through here.
 *
 * Older rules than these two, and pairs before the last ones, have faults that the judges would
 * find before the upgrade. record.c plays their upgrades without a judge. */
#define core_rules_first first_rules
#define core_rules_max newest_rules
#include "orchestrator/core/rules/rules.c" /* NOLINT(bugprone-suspicious-include) */
#undef core_rules_first
#undef core_rules_max

#include "orchestrator/machine/machine.h"
#include "tests/past/rules.h"
#include "tests/raft/sim_suite.h"

enum { UPGRADE_WITHIN = 200 };

static uint64_t upgrade_index;

__typeof__(sim_world_begin) __real_sim_world_begin, __wrap_sim_world_begin;
__typeof__(machine_take) __real_machine_take, __wrap_machine_take;

void __wrap_sim_world_begin(struct sim_world *world, uint64_t seed, uint32_t servers)
{
    struct sim_random random = {sim_mix(~seed)};
    bool is_older = servers != 2 && sim_percent(&random, 25);
    past_rules_begin(is_older ? PAST_RULES_LAST - 1 : PAST_RULES_LAST);
    upgrade_index = (uint64_t)sim_between(&random, 1, UPGRADE_WITHIN);
    __real_sim_world_begin(world, seed, servers);
}

void __wrap_machine_take(struct machine *machine, uint64_t index, uint64_t term,
                         const Ephor__Fact *message, struct effects *effects, bool *adopted)
{
    if (index >= upgrade_index)
        past_rules_limit(newest_rules);
    __real_machine_take(machine, index, term, message, effects, adopted);
}
