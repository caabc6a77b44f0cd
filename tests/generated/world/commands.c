/* What commands do to an instance, and what its checks and its monitor get. A command that fails
 * or hangs has no effect, except that a restart may fail after its stop, and that half of the
 * starts, promotions and failing stops go wrong only after their work. */
#include "tests/generated/world/world.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { QUICK_MS = 300, SLOW_STOP_MS = GEN_TIMEOUT_MS * 3 / 4, OUT_OF_TIME = 124 };
enum { OCF_RUNS = 0, OCF_FAILS = 1, OCF_STOPPED = 7, OCF_LEADS = 8, OCF_LEADS_AND_FAILS = 9 };

#define WORD(name, word) word,
const char *const gen_verb_words[DO_VERBS] = {GEN_VERB_LIST(WORD)};
#undef WORD

struct gen_command gen_command_parse(const char *const *words, int32_t count)
{
    struct gen_command command = {.primary = GEN_NONE};
    for (int verb = 0; verb < DO_VERBS && count > 1; verb++)
        if (strcmp(words[1], gen_verb_words[verb]) == 0)
            command.verb = (enum gen_verb)verb;
    PRE(command.verb != DO_NONE);
    if (command.verb == DO_REJOIN)
        command.primary = words[2][1] - '1';
    else if (count > 2 && text_starts_with(words[2], "dir="))
        command.definition = (int32_t)strtol(words[2] + strlen("dir="), NULL, 10);
    return command;
}

/* ---------------------------------------------------------------- processes */

void gen_instance_kill(struct gen_world *w, int32_t service, int32_t node)
{
    w->instances[service][node].definitions = 0;
    w->instances[service][node].is_self_started &= w->instances[service][node].is_promoted;
    gen_world_cure(w, ON_HANG, service, node);
}

static bool can_run(const struct gen_world *w, int32_t service, int32_t node)
{
    return !gen_has(w->now.instances[service][node], ON_BREAK);
}

/* Only Ephor starts what has an agent. A database that starts by itself keeps its role. */
void gen_instance_boot(struct gen_world *w, int32_t s, int32_t node)
{
    const struct gen_service *service = &w->in.services[s];
    struct gen_instance *instance = &w->instances[s][node];
    bool starts_itself = gen_is(service, TRAIT_SELF_STARTING);
    bool is_enabled = !gen_is(service, TRAIT_ACTIVE_ONLY) && !gen_is(service, TRAIT_AGENT);
    gen_world_cure(w, ON_HANG, s, node);
    instance->is_promoted &= starts_itself;
    instance->is_parked = false;
    if (gen_has(service->members, node) && can_run(w, s, node) && (starts_itself || is_enabled))
        instance->definitions = GEN_BIT(service->definition);
    instance->is_self_started = gen_is_exclusive(service) && gen_is_active(w, s, node);
}

/* ---------------------------------------------------------------- commands */

static bool stops(enum gen_verb verb)
{
    return verb == DO_STOP || verb == DO_DEMOTE || verb == DO_RESTART ||
           verb == DO_RESTART_PROMOTED;
}

static bool starts(enum gen_verb verb)
{
    return verb != DO_STOP && verb != DO_DEMOTE && verb != DO_DETACH;
}

static void end_role(struct gen_instance *instance)
{
    instance->is_armed = instance->is_expired = false;
    instance->warden_ms = GEN_NEVER;
}

/* Returns how long the first half of the command takes, and sets the status if it fails. */
static int64_t begin_stop(struct gen_world *w, struct gen_command *command)
{
    const struct gen_service *service = &w->in.services[command->service];
    struct gen_instance *instance = &w->instances[command->service][command->node];
    uint64_t faults = w->now.instances[command->service][command->node];
    bool has_work = gen_has(instance->definitions, command->definition) &&
                    (command->verb != DO_DEMOTE || instance->is_promoted);
    if (!has_work)
        return QUICK_MS;
    if (gen_has(faults, ON_STOP_HANGS) || gen_has(faults, ON_STOP_FAILS)) {
        command->status = gen_has(faults, ON_STOP_HANGS) ? OUT_OF_TIME : 1;
        instance->is_halting = command->status == 1 &&
                               (command->service + command->node) % 2 == 1 &&
                               (command->verb == DO_STOP || command->verb == DO_DEMOTE);
        return QUICK_MS;
    }
    instance->is_halting = true;
    return gen_is(service, TRAIT_SLOW) ? SLOW_STOP_MS : service->stop_ms;
}

static int64_t begin_start(struct gen_world *w, struct gen_command *command)
{
    uint64_t faults = w->now.instances[command->service][command->node];
    bool is_redundant =
        gen_has(w->instances[command->service][command->node].definitions, command->definition) &&
        (command->verb == DO_START ||
         (command->verb == DO_PROMOTE && gen_is_active(w, command->service, command->node)));
    if (is_redundant)
        return QUICK_MS;
    if (gen_has(faults, ON_START_HANGS))
        command->status = OUT_OF_TIME;
    else if (gen_has(faults, ON_START_FAILS) || gen_has(faults, ON_BREAK))
        command->status = 1;
    return command->status != 0 ? QUICK_MS : w->in.services[command->service].start_ms;
}

int64_t gen_command_begin(struct gen_world *w, struct gen_command command)
{
    int64_t takes_ms = 0;
    gen_data_write(w);
    gen_tell(w, "s%d on n%d: %s", command.service + 1, command.node + 1,
             gen_verb_words[command.verb]);
    w->observer.on_command(w->observer.data, &command);
    if (stops(command.verb))
        takes_ms += begin_stop(w, &command);
    if (starts(command.verb) && command.status == 0)
        takes_ms += begin_start(w, &command);
    w->instances[command.service][command.node].command = command;
    gen_world_changed(w);
    return command.status == OUT_OF_TIME ? GEN_TIMEOUT_MS : takes_ms + 1;
}

static void end_stop(struct gen_world *w, const struct gen_command *command)
{
    struct gen_instance *instance = &w->instances[command->service][command->node];
    if (command->verb == DO_DEMOTE && gen_data_tells_state(w, command->service) &&
        (instance->is_promoted || instance->definitions == 0)) {
        instance->definitions = 0;
        instance->is_parked = true;
    }
    /* A restart by a plain command keeps the role, as that of a database does. */
    if (command->verb != DO_RESTART || gen_is(&w->in.services[command->service], TRAIT_AGENT))
        instance->is_promoted = false;
    if (command->verb != DO_DEMOTE)
        instance->definitions &= ~GEN_BIT(command->definition);
    instance->is_self_started &= instance->is_promoted;
    gen_world_cure(w, ON_HANG, command->service, command->node);
}

/* Returns false if it fails after all. */
static bool end_start(struct gen_world *w, const struct gen_command *command)
{
    int32_t s = command->service, n = command->node;
    struct gen_instance *instance = &w->instances[s][n];
    if (!can_run(w, s, n) ||
        (command->verb == DO_PROMOTE && !gen_runs(w, s, n) && !gen_data_tells_state(w, s)))
        return false;
    instance->is_parked = false;
    instance->is_self_started &= instance->is_promoted && command->verb != DO_PROMOTE;
    instance->definitions |= GEN_BIT(command->definition);
    if (command->verb == DO_REJOIN)
        return gen_data_rejoin(w, s, n, command->primary);
    if (command->verb == DO_PROMOTE || command->verb == DO_RESTART_PROMOTED) {
        instance->is_promoted = true;
        gen_data_promote(w, s, n);
    }
    return true;
}

/* Such a start has launched its daemon, and then waited in vain for it to become ready. */
static bool fails_after_its_work(const struct gen_command *command)
{
    return (command->verb == DO_START || command->verb == DO_PROMOTE) && command->status != 0 &&
           (command->service + command->node) % 2 == 1;
}

int gen_command_end(struct gen_world *w, int32_t s, int32_t n)
{
    struct gen_instance *instance = &w->instances[s][n];
    struct gen_command command = instance->command;
    bool is_end = command.verb == DO_STOP || command.verb == DO_DEMOTE;
    gen_data_write(w);
    if (instance->is_halting || (command.verb == DO_DEMOTE && command.status == 0))
        end_stop(w, &command);
    if (is_end && command.status == 0)
        end_role(instance);
    if (fails_after_its_work(&command))
        end_start(w, &command);
    if (command.verb == DO_DETACH && (gen_runs(w, s, n) || gen_data_tells_state(w, s)) &&
        !instance->is_promoted)
        instance->copy.source = GEN_NONE;
    else if (command.verb == DO_DETACH ||
             (command.status == 0 && !is_end && !end_start(w, &command)))
        command.status = 1;
    instance->is_halting = false;
    instance->command.verb = DO_NONE;
    gen_tell(w, "s%d on n%d: the %s %s", s + 1, n + 1, gen_verb_words[command.verb],
             command.status == 0 ? "is done" : "has failed");
    w->observer.on_command_end(w->observer.data, &command);
    gen_world_changed(w);
    return command.status;
}

/* ---------------------------------------------------------------- the lease of a role */

const char *gen_role_arm(struct gen_world *w, int32_t service, int32_t node)
{
    struct gen_instance *instance = &w->instances[service][node];
    if (instance->is_expired)
        return "expired";
    if (gen_uses(&w->in, FEATURE_SHELL))
        return "refused it needs ephor-node";
    if (!gen_has(w->holders[w->role_address[service]], node))
        return "refused it has no lease";
    instance->is_armed = true;
    return "exit 0";
}

void gen_role_dismiss(struct gen_world *w, int32_t service, int32_t node)
{
    if (!w->instances[service][node].is_armed)
        return;
    gen_data_write(w);
    end_role(&w->instances[service][node]);
    gen_world_changed(w);
}

/* ---------------------------------------------------------------- checks */

enum gen_answer gen_ask(const struct gen_world *w, const struct gen_conditions *c,
                        int32_t controller, int32_t service, int32_t node)
{
    if (!gen_has(c->links[gen_machine_of(&w->in, controller)], node) ||
        gen_has(c->blind[controller], node))
        return ANSWER_SILENT;
    if (service == GEN_NONE)
        return ANSWER_OK;
    const struct gen_instance *instance = &w->instances[service][node];
    if (instance->definitions == 0 || instance->is_expired ||
        (instance->is_halting && instance->command.verb != DO_DEMOTE))
        return ANSWER_REFUSED;
    if (gen_has(c->instances[service][node], ON_HANG))
        return ANSWER_HUNG;
    return gen_works(w, c, service, node) ? ANSWER_OK : ANSWER_ERROR;
}

/* A monitor looks at its own instance, and not at what that requires. */
static int find_status(const struct gen_instance *instance, uint64_t faults, int32_t definition)
{
    if (!gen_has(instance->definitions, definition))
        return OCF_STOPPED;
    if (gen_has(faults, ON_HANG))
        return GEN_MONITOR_HANGS;
    if (gen_has(faults, ON_ERRORS))
        return instance->is_promoted ? OCF_LEADS_AND_FAILS : OCF_FAILS;
    return instance->is_promoted ? OCF_LEADS : OCF_RUNS;
}

int gen_monitor(const struct gen_world *w, int32_t service, int32_t node, int32_t definition)
{
    return find_status(&w->instances[service][node], w->now.instances[service][node], definition);
}

int gen_probe(const struct gen_world *w, int32_t service, int32_t node, int32_t definition)
{
    uint64_t brief_hang = GEN_EVENT_BIT(ON_HANG) & ~w->lasting.instances[service][node];
    return find_status(&w->instances[service][node], w->now.instances[service][node] & ~brief_hang,
                       definition);
}
