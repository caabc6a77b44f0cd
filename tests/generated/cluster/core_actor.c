/* A sketch of the actor and of the programs on the nodes. Each order that the core lists becomes a
 * job, which ends with the outcome that the real actor would report. */
#include "tests/generated/cluster/core_cluster.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/recovery/probe.h"
#include "orchestrator/core/replication/replication.h"

#include <stdlib.h>
#include <string.h>

enum { JOBS = 256 };
enum { ANSWER_MS = 20, UNREACHABLE_MS = 1500, UNKNOWN_MS = 5000, FENCE_MS = 3000, HOOK_MS = 200 };
enum { POSITIONS_MS = 200, MARGIN_MS = 100, STOP_LEASE_MS = 20000 };

struct job {
    struct order order;
    int32_t service, address; /* These are the world's numbers. */
    char object[NAME_SIZE];
    bool is_listed, is_begun, is_over, is_reported;
    bool was_unreachable; /* That was reported, and the job goes on when the node is back. */
    uint32_t boots;
    int64_t due_ms, silent_ms; /* Its node has been silent since silent_ms, or that is GEN_NEVER. */
    enum order_result result;
    const char *text;
};

static struct {
    struct job jobs[JOBS];
    int32_t job_count;
    uint64_t index; /* The jobs are those of this entry. */
    struct sketched_lease {
        int64_t ends_ms; /* It is GEN_NEVER while it is extended. */
        uint32_t lease_ms;
        bool is_wanted;
    } leases[GEN_ADDRESSES][GEN_NODES];
} actor;

void core_actor_open(void)
{
    actor.job_count = 0;
    actor.index = 0;
    memset(actor.leases, 0, sizeof(actor.leases));
}

/* ---------------------------------------------------------------- the list of jobs */

static void list_order(void *data, const struct order *o)
{
    const struct core_cluster *c = data;
    const struct core *core = c->machine.core;
    const char *object = core_node(core, o->node)->name;
    if (o->vip != NONE || o->service != NONE)
        object = o->vip != NONE ? core_vip(core, o->vip)->name
                                : service_name(core_service(core, o->service));
    struct job *job = actor.jobs;
    while (job < actor.jobs + actor.job_count &&
           (job->order.id != o->id || job->order.kind != o->kind || job->order.node != o->node ||
            strcmp(job->object, object) != 0))
        job++;
    if (job == actor.jobs + actor.job_count) {
        PRE(actor.job_count++ < JOBS);
        *job = (struct job){.service = object[0] == 's' ? object[1] - '1' : GEN_NONE,
                            .address = o->vip != NONE ? gen_address_of(c->w, object) : GEN_NONE,
                            .due_ms = c->w->now_ms + ANSWER_MS,
                            .silent_ms = GEN_NEVER};
        text_copy(job->object, sizeof(job->object), object);
    }
    job->order = *o;
    job->is_listed = true;
    if (o->kind != ORDER_HOLD)
        return;
    actor.leases[job->address][o->node].is_wanted = true;
    actor.leases[job->address][o->node].lease_ms = core_vip(core, o->vip)->granted_lease_ms;
}

/* What has begun on a node goes on, whether or not anything waits for it. */
static void list_jobs(struct core_cluster *c)
{
    int32_t kept = 0;
    actor.index = c->machine.index;
    for (int32_t i = 0; i < actor.job_count; i++) {
        struct job *job = &actor.jobs[i];
        if (job->order.kind == ORDER_HOLD)
            actor.leases[job->address][job->order.node].is_wanted = false;
        job->is_listed = false;
    }
    core_orders(c->machine.core, list_order, c);
    for (int32_t i = 0; i < actor.job_count; i++)
        if (actor.jobs[i].is_listed || (actor.jobs[i].is_begun && !actor.jobs[i].is_over))
            actor.jobs[kept++] = actor.jobs[i];
    actor.job_count = kept;
}

static void report(struct core_cluster *c, const struct job *job, enum order_result result,
                   const char *text)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    char node[16];
    text_format(node, sizeof(node), "n%d", job->order.node + 1);
    outcome.kind = (Ephor__OrderKind)job->order.kind;
    outcome.order = job->order.id;
    outcome.object = TEXT(job->object);
    outcome.node = node;
    outcome.result = (Ephor__Result)result;
    outcome.text = TEXT(text);
    fact.body_case = EPHOR__FACT__BODY_OUTCOME;
    fact.outcome = &outcome;
    core_cluster_take(c, &fact);
}

static void end(struct job *job, enum order_result result, const char *text)
{
    job->is_over = true;
    job->result = result;
    job->text = text;
}

/* ---------------------------------------------------------------- leases */

static int64_t follow_lease(struct core_cluster *c, int32_t address, int32_t node)
{
    struct sketched_lease *lease = &actor.leases[address][node];
    bool is_held = gen_has(c->w->holders[address], node),
         is_reached = core_cluster_reaches(c, node);
    bool is_stopped = gen_has(c->w->now.controllers[0], ON_STOP) && c->down_ms == c->w->now_ms;
    if (is_held && is_reached && lease->is_wanted)
        lease->ends_ms = GEN_NEVER;
    else if (lease->ends_ms == GEN_NEVER && lease->lease_ms > 0)
        lease->ends_ms = c->w->now_ms + (is_stopped ? STOP_LEASE_MS : lease->lease_ms);
    if (is_held && lease->ends_ms <= c->w->now_ms)
        gen_world_set_address(c->w, address, node, false);
    return is_held ? lease->ends_ms : GEN_NEVER;
}

static void release(struct core_cluster *c, struct job *job)
{
    int32_t node = job->order.node;
    if (core_vip(c->machine.core, job->order.vip)->role.dismisses)
        gen_role_dismiss(c->w, job->service, node);
    gen_world_set_address(c->w, job->address, node, false);
    end(job, RESULT_DONE, "");
}

/* ---------------------------------------------------------------- commands */

int32_t core_actor_read_definition(const Ephor__Service *service)
{
    const Ephor__Action *action =
        service->stop != NULL && service->stop->n_argv > 0 ? service->stop : service->restart;
    action = action != NULL && action->n_argv > 0 ? action : service->demote;
    const char *word = action->n_params > 0 ? action->params[0] : action->argv[action->n_argv - 1];
    return (int32_t)strtol(word + strlen("dir="), NULL, 10);
}

static int32_t definition_for(const struct core_cluster *c, const struct job *job)
{
    Ephor__Service *service = machine_service_for(&c->machine, &job->order);
    int32_t definition = core_actor_read_definition(service);
    ephor__service__free_unpacked(service, NULL);
    return definition;
}

static const char *probe(const struct core_cluster *c, const struct job *job)
{
    const struct gen_service *service = &c->w->in.services[job->service];
    if (!gen_is(service, TRAIT_AGENT))
        return PROBE_NO_MONITOR;
    int status = gen_probe(c->w, job->service, job->order.node, definition_for(c, job));
    if (status == 0 || status == 7)
        return status == 0 && gen_is(service, TRAIT_ACTIVE_ONLY) ? PROBE_ACTIVE : "";
    return status == 8 ? PROBE_ACTIVE : PROBE_BROKEN;
}

static enum gen_verb verb_of(const struct core_cluster *c, const struct job *job)
{
    static const enum gen_verb verbs[ORDER_KIND_COUNT] = {
        [ORDER_START] = DO_START,     [ORDER_STOP] = DO_STOP,     [ORDER_RESTART] = DO_RESTART,
        [ORDER_PROMOTE] = DO_PROMOTE, [ORDER_DEMOTE] = DO_DEMOTE, [ORDER_REJOIN] = DO_REJOIN,
        [ORDER_DETACH] = DO_DETACH};
    const struct gen_service *settings = &c->w->in.services[job->service];
    int32_t active = core_service(c->machine.core, job->order.service)->active;
    bool is_promoted = gen_is(settings, TRAIT_AGENT) && gen_is(settings, TRAIT_ROLES) &&
                       active != NONE &&
                       core_member(c->machine.core, active)->node == job->order.node;
    return job->order.kind == ORDER_RESTART && is_promoted ? DO_RESTART_PROMOTED
                                                           : verbs[job->order.kind];
}

static void begin_command(struct core_cluster *c, struct job *job)
{
    const struct core *core = c->machine.core;
    const struct gen_instance *instance = &c->w->instances[job->service][job->order.node];
    struct gen_command command = {.verb = verb_of(c, job),
                                  .service = job->service,
                                  .node = job->order.node,
                                  .definition = definition_for(c, job),
                                  .order = job->order.id};
    PRE(command.verb != DO_NONE);
    if (instance->command.verb != DO_NONE) { /* It waits for the lock. */
        job->due_ms = c->w->now_ms + HOOK_MS;
        return;
    }
    if (job->order.is_superseded ||
        (instance->is_expired && command.verb != DO_STOP && command.verb != DO_DEMOTE)) {
        end(job, job->order.is_superseded ? RESULT_TOO_LATE : RESULT_REFUSED,
            "the role has expired");
        return;
    }
    if (command.verb == DO_REJOIN)
        command.primary =
            core_member(core, replication_primary(core, replication_of(core, job->order.service)))
                ->node;
    job->is_begun = true;
    job->boots = c->w->boots[command.node];
    job->due_ms = c->w->now_ms + gen_command_begin(c->w, command);
}

static void arm(struct core_cluster *c, struct job *job)
{
    const char *answer = gen_role_arm(c->w, job->service, job->order.node);
    if (text_starts_with(answer, "refused"))
        end(job, RESULT_REFUSED, answer);
    else
        end(job, strcmp(answer, "expired") == 0 ? RESULT_DECLINED : RESULT_DONE, "");
}

/* ---------------------------------------------------------------- the course of a job */

static bool is_local(enum order_kind kind)
{
    return kind == ORDER_FENCE || kind == ORDER_POWER || kind == ORDER_BEFORE ||
           kind == ORDER_AFTER || kind == ORDER_POSITIONS;
}

static void begin_local(struct core_cluster *c, struct job *job)
{
    enum order_kind kind = job->order.kind;
    job->due_ms = c->w->now_ms + (kind == ORDER_FENCE ? FENCE_MS : HOOK_MS);
    job->is_begun = kind != ORDER_POSITIONS;
    job->result = RESULT_DONE;
    if (kind == ORDER_POSITIONS)
        core_checker_read_positions(c, job->service, job->order.id);
    else if (kind == ORDER_FENCE && !gen_world_begin_fence(c->w, 0, job->order.node))
        job->result = RESULT_FAILED;
    else if (kind == ORDER_POWER && !gen_has(c->w->now.machines[job->order.node], ON_POWER))
        job->result = RESULT_FAILED;
}

static void begin_on_node(struct core_cluster *c, struct job *job)
{
    enum order_kind kind = job->order.kind;
    if (kind == ORDER_HOLD) {
        gen_world_set_address(c->w, job->address, job->order.node, true);
        end(job, RESULT_DONE, "");
    } else if (kind == ORDER_RELEASE) {
        release(c, job);
    } else if (kind == ORDER_PROBE || kind == ORDER_ASK) {
        end(job, RESULT_DONE, kind == ORDER_PROBE ? probe(c, job) : "");
    } else if (kind == ORDER_ARM) {
        arm(c, job);
    } else {
        begin_command(c, job);
    }
}

/* Returns when it has to be looked at again. */
static int64_t wait_for_node(struct core_cluster *c, struct job *job)
{
    enum order_kind kind = job->order.kind;
    if (kind == ORDER_PROBE || kind == ORDER_ASK || job->was_unreachable || job->order.is_strict)
        return GEN_NEVER;
    job->silent_ms = core_cluster_earlier(job->silent_ms, c->w->now_ms);
    int64_t due_ms = job->silent_ms + (job->is_begun ? UNKNOWN_MS : UNREACHABLE_MS);
    if (kind == ORDER_RELEASE) {
        due_ms = actor.leases[job->address][job->order.node].ends_ms;
        due_ms += due_ms == GEN_NEVER ? 0 : MARGIN_MS;
    }
    if (due_ms > c->w->now_ms)
        return due_ms;
    job->was_unreachable = kind == ORDER_HOLD;
    job->is_reported = kind != ORDER_HOLD;
    if (kind == ORDER_RELEASE)
        report(c, job, RESULT_ENDED, "");
    else
        report(c, job, job->is_begun ? RESULT_UNKNOWN : RESULT_UNREACHABLE, "no answer");
    return GEN_NEVER;
}

static void end_with_status(struct job *job, int status)
{
    end(job, status == 0 ? RESULT_DONE : RESULT_FAILED,
        status == 0     ? ""
        : status == 124 ? "exit 124"
                        : "exit 1");
}

static void finish(struct core_cluster *c, struct job *job)
{
    int32_t node = job->order.node;
    if (job->order.kind == ORDER_FENCE && job->result == RESULT_DONE)
        gen_world_switch_off(c->w, node);
    if (is_local(job->order.kind))
        end(job, job->result, "as it says");
    else if (job->boots != c->w->boots[node] || gen_has(c->w->now.machines[node], ON_POWER))
        end(job, RESULT_UNKNOWN, "the node was restarted");
    else
        end_with_status(job, gen_command_end(c->w, job->service, node));
}

/* A holder that is reachable again without its address has lost it. */
static void watch_hold(struct core_cluster *c, struct job *job)
{
    job->is_over = true;
    if (job->result == RESULT_LOST || gen_has(c->w->holders[job->address], job->order.node) ||
        !core_checker_has_logged_in(c, job->order.node))
        return;
    job->result = RESULT_LOST;
    report(c, job, RESULT_LOST, "its lease has expired");
}

static int64_t follow_job(struct core_cluster *c, struct job *job)
{
    int64_t now_ms = c->w->now_ms;
    bool is_frozen =
        !is_local(job->order.kind) && gen_has(c->w->now.machines[job->order.node], ON_FREEZE);
    if (job->is_begun && !job->is_over && job->due_ms <= now_ms && !is_frozen)
        finish(c, job);
    int64_t due_ms = job->is_over || is_frozen ? GEN_NEVER : job->due_ms;
    bool is_held = job->order.kind == ORDER_HOLD && !job->order.acquire;
    if (c->is_up && is_held)
        watch_hold(c, job);
    if (!c->is_up || !job->is_listed || job->is_reported || is_held)
        return job->is_begun ? due_ms : GEN_NEVER;
    if (!is_local(job->order.kind) && !core_checker_has_logged_in(c, job->order.node))
        return core_cluster_earlier(job->is_begun ? due_ms : GEN_NEVER, wait_for_node(c, job));
    job->silent_ms = GEN_NEVER;
    /* The node has forgotten an answer that no controller fetched before its boot. */
    if (job->is_begun && job->is_over && job->result != RESULT_UNKNOWN &&
        !is_local(job->order.kind) && job->boots != c->w->boots[job->order.node])
        job->is_begun = job->is_over = false;
    if (!job->is_begun && !job->is_over && job->due_ms <= now_ms)
        (is_local(job->order.kind) ? begin_local : begin_on_node)(c, job);
    if (!job->is_over)
        return job->due_ms;
    job->is_reported = true;
    report(c, job, job->result, job->text);
    return GEN_NEVER;
}

int64_t core_actor_work(struct core_cluster *c)
{
    int64_t due_ms = GEN_NEVER;
    if (actor.index != c->machine.index)
        list_jobs(c);
    for (int32_t a = 0; a < c->w->address_count; a++)
        FOR_EACH_BIT (n, c->w->in.services[c->w->owners[a]].members)
            due_ms = core_cluster_earlier(due_ms, follow_lease(c, a, n));
    /* After an outcome, the other orders may have changed. */
    for (int32_t i = 0; i < actor.job_count && actor.index == c->machine.index; i++)
        due_ms = core_cluster_earlier(due_ms, follow_job(c, &actor.jobs[i]));
    return due_ms;
}
