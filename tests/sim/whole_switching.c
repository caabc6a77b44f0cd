/* Ephor arrives where any members already run, and nodes start services when they boot. Even seeds
 * judge each step in a quiet cluster. Odd seeds add random faults, and must end with one instance.
 */
#include "tests/sim/whole_switching.h"

#include "orchestrator/base/text.h"
#include "tests/sim/whole_check.h"

#include <stdlib.h>
#include <string.h>

enum { SECOND_US = 1000000 };

static bool is_scripted(const struct whole *whole)
{
    return whole->world->seed % 2 == 0;
}

static bool has_commands(const struct whole_profile *p, int32_t service)
{
    return service < p->services && (p->is_active_only[service] || p->has_roles[service]);
}

static bool is_active(const struct whole_node *node, int32_t service)
{
    return node->whole->profile.has_roles[service] ? node->leads[service]
                                                   : node->services[service] == WHOLE_RUNS;
}

/* ---------------------------------------------------------------- the nodes */

bool whole_needs_readiness(const struct whole *whole)
{
    const struct whole_profile *p = &whole->profile;
    return (has_commands(p, 0) && !p->is_replicated) || has_commands(p, 1);
}

void whole_ready_line(struct whole_node *node, struct channel *channel,
                      struct whole_inquiry *inquiry, const char *line)
{
    char text[80];
    int32_t vip = text_starts_with(line, "address ") ? whole_vip_of(node->whole, line + 8) : -1;
    if (vip >= 0 && node->addresses[vip].is_foreign)
        inquiry->foreign = vip + 1;
    if (!text_starts_with(line, "end"))
        return;
    text_format(text, sizeof(text), "unready 10.0.0.%d is there, and Ephor did not put it there",
                inquiry->foreign);
    whole_channel_tell(channel, inquiry->foreign == 0 ? "ready" : text);
    inquiry->foreign = 0;
}

/* The only word of a monitor is the id of its check, such as "s1/n2/c". */
void whole_monitor_line(struct whole_node *node, struct channel *channel,
                        struct whole_inquiry *inquiry, const char *line)
{
    char text[32];
    if (line[0] != 's') {
        inquiry->number = strtol(line, NULL, 10);
        return;
    }
    int32_t service = line[1] - '1';
    enum whole_service_state state = node->services[service];
    int status = node->leads[service] ? 8 : state == WHOLE_RUNS ? 0 : state == WHOLE_HUNG ? 1 : 7;
    text_format(text, sizeof(text), "%ld=%d", inquiry->number, status);
    whole_channel_tell(channel, text);
    text_format(text, sizeof(text), "%ld.", inquiry->number);
    whole_channel_tell(channel, text);
}

void whole_switching_boot(struct whole_node *node)
{
    struct whole *whole = node->whole;
    for (int32_t s = 0; s < WHOLE_SERVICES && whole->profile.scenario == WHOLE_SWITCHING; s++) {
        node->is_self_started[s] = has_commands(&whole->profile, s) && !node->is_broken[s] &&
                                   sim_percent(&whole->world->random, 45);
        if (!node->is_self_started[s])
            continue;
        whole_trace(whole, "%s starts s%d by itself", node->name, s + 1);
        node->services[s] = WHOLE_RUNS;
        node->leads[s] = whole->profile.has_roles[s];
        whole->totals->self_starts++;
    }
}

/* ---------------------------------------------------------------- the scenario */

void whole_switching_choose(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    struct whole_profile *p = &whole->profile;
    if (is_scripted(whole)) {
        whole_profile_quiet(whole);
        p->nodes = (int32_t)sim_between(random, 2, 4);
        p->has_restart = sim_percent(random, 50);
    }
    p->is_active_only[0] = sim_percent(random, 50);
    p->has_roles[0] = !p->is_active_only[0];
    p->is_spread[0] = p->is_observed[0] = p->is_observed[1] = false;
    p->has_monitors = sim_percent(random, 60);
    p->hides_boots = !is_scripted(whole);
}

static void run_for(struct whole *whole, int64_t us)
{
    sim_world_run_until(whole->world, whole->world->now_us + us);
}

/* Returns the number of instances, and the last one. */
static int count_instances(struct whole *whole, int32_t service, struct whole_node **last)
{
    int count = 0;
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        if (!is_active(&whole->nodes[n], service))
            continue;
        *last = &whole->nodes[n];
        count++;
    }
    return count;
}

static const struct core *core_of(struct whole *whole)
{
    return whole_leader(whole) == NULL ? NULL : whole_machine_of(whole_leader(whole))->core;
}

static void keep_one(struct whole *whole, int32_t service)
{
    struct whole_node *kept = whole_some_node(whole), *last;
    if (count_instances(whole, service, &last) > 1 && is_active(kept, service))
        whole_ask(whole_leader(whole),
                  (struct whole_request){.verb = VERB_FAILOVER, .service = service, .node = kept});
}

static void on_operator(struct whole_call *call)
{
    struct whole *whole = call->whole;
    const struct core *core = core_of(whole);
    for (int32_t s = 0; core != NULL && s < whole->profile.services; s++)
        if (core_service(core, s)->active == NONE &&
            core_service(core, s)->rule == RULE_PROBE_FIRST)
            keep_one(whole, s);
    whole_call_in(whole, SECOND_US, NULL, NULL, on_operator, NULL);
}

/* whole_check.c finds any start next to another instance. */
static void arrive(struct whole *whole)
{
    struct whole_node *found = NULL, *hidden = whole_some_node(whole);
    int count = count_instances(whole, 0, &found);
    bool is_visible = whole->profile.has_monitors || whole->profile.is_active_only[0];
    bool hides = sim_percent(&whole->world->random, 40);
    uint64_t commands = whole->totals->commands;
    hidden->is_ssh_cut = hides;
    run_for(whole, INT64_C(25) * SECOND_US);
    const struct core *core = core_of(whole);
    bool must_wait = hides ? count == 0 || !is_visible : count > 1 && is_visible;
    if (must_wait && (whole->totals->commands != commands || core == NULL ||
                      core_service(core, 0)->verdict != STATE_CRITICAL))
        sim_broken(whole->world, "PROBE-FIRST", "it does not wait for a person, with %d instances",
                   count);
    hidden->is_ssh_cut = false;
    whole_call_in(whole, 0, NULL, NULL, on_operator, NULL);
    whole_get_well(whole);
    if (found != NULL && count == 1 && is_visible &&
        (found->done[0].order != 0 || !is_active(found, 0)))
        sim_broken(whole->world, "NEVER-WORSE", "the instance on %s is not adopted", found->name);
}

/* The service may be moved just when the log learns that a standby has booted. Checks alone are too
 * slow to show an instance by then. */
static void boot_standby(struct whole *whole)
{
    struct whole_node *standby = whole_some_node(whole), *active = NULL;
    if (count_instances(whole, 0, &active) != 1 || standby == active || core_of(whole) == NULL)
        return;
    uint64_t boot = core_node(core_of(whole), standby->index)->boot, order = active->done[0].order;
    whole_node_crash(standby);
    run_for(whole, sim_between(&whole->world->random, 1000, INT64_C(8) * SECOND_US));
    whole_node_boot(standby);
    for (int i = 0; i < 10000 && core_of(whole) != NULL &&
                    core_node(core_of(whole), standby->index)->boot == boot;
         i++)
        run_for(whole, 2000);
    bool moves = (whole->profile.has_monitors || whole->profile.has_roles[0]) &&
                 sim_percent(&whole->world->random, 50);
    if (moves)
        whole_ask(whole_leader(whole),
                  (struct whole_request){.verb = VERB_FAILOVER, .node = whole_some_node(whole)});
    run_for(whole, SECOND_US);
    whole_get_well(whole);
    if (!moves && active->done[0].order != order)
        sim_broken(whole->world, "NEVER-WORSE", "the boot of %s disturbs %s", standby->name,
                   active->name);
}

bool whole_switching_run(struct whole *whole)
{
    if (!is_scripted(whole)) {
        whole_call_in(whole, 0, NULL, NULL, on_operator, NULL);
        return true;
    }
    arrive(whole);
    for (int i = 0; i < 4 && whole->world->violated == NULL; i++)
        boot_standby(whole);
    return false;
}
