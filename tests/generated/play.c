/* The history of a plan: Ephor starts, the events happen, everything comes to rest, the lasting
 * faults are repaired, and everything comes to rest again. The operator never vouches for a stop or
 * accepts a loss, so a history may rightly end with a service that waits for a person. */
#include "tests/generated/play.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "tests/generated/cluster/cluster.h"

#include <string.h>

enum {
    STARTED_MS = 35000, /* The first rest needs so long without a change for clients. */
    QUIET_MS = 20000,
    REST_MS = GEN_FAILBACK_MS + 30000, /* Each later one comes so long after the last event. */
    REST_MAX_MS = 900000,
    CONSEQUENCES_MS = 60000, /* A story goes on for so long after its first finding. */
    ADOPTION_MS = 1,
    STOPPED_MS = 45000,
    SEPARATE_MS = 10000, /* Brief faults that are closer together count as one longer fault. */
};

struct play {
    const struct gen_plan *plan;
    struct gen_world world;
    struct gen_judge judge;
    int64_t look_ms, disturbed_ms, brief_ms;
    int64_t end_ms; /* The history ends then, because of a finding. */
    int policy;     /* This is the number of the newest one. */
    bool is_offered;
    struct gen_installation offered;
    int64_t start_ms[GEN_SERVICES]; /* The operator has stopped it, and starts it then; or 0. */
    uint32_t timed_drains;          /* Ephor has to end these by itself. */
};

/* Most plans have the installation of the previous one. */
static const ProtobufCBinaryData *parse(const struct gen_installation *in)
{
    static struct gen_installation parsed;
    static struct conf *conf;
    char errors[GEN_ERRORS_SIZE];
    if (conf == NULL || memcmp(&parsed, in, sizeof(parsed)) != 0) {
        conf_free(conf);
        conf = gen_config_parse(in, errors);
        memcpy(&parsed, in, sizeof(parsed));
    }
    return conf == NULL ? NULL : conf_packed(conf);
}

/* ---------------------------------------------------------------- time */

static void notice_adoption(struct play *p)
{
    if (!p->is_offered || !gen_operator_is_adopted(p->policy))
        return;
    p->is_offered = false;
    gen_data_write(&p->world);
    p->world.in = p->offered;
    p->world.changes++;
    gen_cluster_distribute(p->policy);
    gen_judge_note_change(&p->judge);
}

/* The operator repeats the end of a drain or pause until the status shows it. */
static void look(struct play *p)
{
    const struct gen_world *w = &p->world;
    struct gen_status status = gen_operator_read_status();
    p->look_ms = w->now_ms + gen_cluster_type.look_ms;
    gen_judge_look(&p->judge, &status);
    gen_operator_read_source(w);
    if (status.is_paused && !gen_has(w->now.cluster, ON_PAUSE))
        gen_operator_request(VERB_RESUME, GEN_NONE, GEN_NONE, 0);
    FOR_EACH_BIT (s, gen_services(&w->in)) {
        if (p->start_ms[s] == 0)
            continue;
        p->disturbed_ms = p->judge.records[s].request_ms = w->now_ms;
        if (p->start_ms[s] > w->now_ms || !status.has_leader)
            continue;
        gen_operator_request(VERB_START, s, GEN_NONE, 0);
        p->start_ms[s] = gen_has(status.requested, s) ? p->start_ms[s] : 0;
    }
    FOR_EACH_BIT (n, status.drained & ~p->timed_drains)
        if (!gen_has(w->now.machines[n], ON_DRAIN))
            gen_operator_request(VERB_MAINTENANCE_OFF, GEN_NONE, n, 0);
}

static bool goes_on(struct play *p)
{
    if (p->end_ms == GEN_NEVER && p->judge.finding.kind[0] != '\0')
        p->end_ms = p->world.now_ms + (p->world.tells ? CONSEQUENCES_MS : 0);
    return p->world.now_ms < p->end_ms && !gen_cluster_has_failed();
}

static void run_until(struct play *p, int64_t until_ms)
{
    struct gen_world *w = &p->world;
    do {
        int64_t next_ms = gen_world_next_ms(w);
        next_ms = p->look_ms < next_ms ? p->look_ms : next_ms;
        next_ms =
            p->is_offered && w->now_ms + ADOPTION_MS < next_ms ? w->now_ms + ADOPTION_MS : next_ms;
        w->next_ms = until_ms < next_ms ? until_ms : next_ms;
        gen_cluster_run();
        notice_adoption(p);
        if (gen_world_next_ms(w) <= w->now_ms && gen_world_advance(w)) {
            gen_judge_note_end(&p->judge);
            gen_cluster_follow();
            p->disturbed_ms = w->now_ms;
        }
        if (p->look_ms <= w->now_ms)
            look(p);
    } while (w->now_ms < until_ms && goes_on(p));
}

static bool is_at_rest(const struct play *p, int64_t rest_ms, int64_t quiet_ms)
{
    const struct gen_world *w = &p->world;
    FOR_EACH_BIT (s, gen_services(&w->in)) {
        if (p->judge.records[s].served_ms > w->now_ms - quiet_ms)
            return false;
        for (int32_t n = 0; n < w->in.nodes; n++)
            if (gen_is_exclusive(&w->in.services[s]) && w->instances[s][n].is_halting)
                return false;
    }
    return w->now_ms >= p->disturbed_ms + rest_ms && gen_world_next_ms(w) == GEN_NEVER &&
           !gen_judge_waits(&p->judge);
}

static void come_to_rest(struct play *p, int64_t rest_ms, int64_t quiet_ms)
{
    int64_t until_ms = p->world.now_ms + REST_MAX_MS;
    while (goes_on(p) && p->world.now_ms < until_ms && !is_at_rest(p, rest_ms, quiet_ms))
        run_until(p, p->look_ms);
    gen_judge_note_rest(&p->judge);
}

/* ---------------------------------------------------------------- events */

/* A service that is nowhere counts as being where it was. */
static int32_t choose_node(const struct play *p, const struct gen_event *event)
{
    uint32_t members = p->world.in.services[event->service].members;
    int32_t node = gen_place(&p->world, event->service);
    node = node != GEN_NONE ? node : p->judge.records[event->service].served_node;
    node = node != GEN_NONE ? node : __builtin_ctz(members);
    for (int32_t steps = 0; steps < event->step; steps += gen_has(members, node))
        node = (node + 1) % GEN_NODES;
    return node;
}

static void tell_event(const struct gen_world *w, const struct gen_fault *f)
{
    const struct gen_event_type *type = &gen_event_types[f->kind];
    char subject[48] = "", span[32] = "";
    if (type->target == AT_INSTANCE || type->target == AT_STANDBY)
        text_format(subject, sizeof(subject), "s%d on n%d ", f->service + 1, f->node + 1);
    else if (type->target == AT_SERVICE)
        text_format(subject, sizeof(subject), "s%d ", f->service + 1);
    else if (type->target == AT_CONTROLLER)
        text_format(subject, sizeof(subject), "c%d ", f->controller + 1);
    else if (type->target != AT_CLUSTER)
        text_format(subject, sizeof(subject), "%sn%d ",
                    type->target == AT_SITE ? "the site of " : "", f->node + 1);
    if (f->until_ms != GEN_NEVER && f->until_ms > w->now_ms)
        text_format(span, sizeof(span), ", for %.1f s", (double)(f->until_ms - w->now_ms) / 1000);
    gen_tell(w, "* %s%s%s", subject, type->text, span);
}

static void change_configuration(struct play *p, const struct gen_event *event)
{
    struct gen_installation changed = p->world.in;
    const ProtobufCBinaryData *policy =
        p->policy + 1 < GEN_POLICIES && gen_installation_change(&changed, event) ? parse(&changed)
                                                                                 : NULL;
    if (policy == NULL || gen_services(&changed) == 0) {
        gen_tell(&p->world, "that change is not possible");
        return;
    }
    p->offered = changed;
    p->is_offered = true;
    gen_cluster_offer(policy, ++p->policy);
    notice_adoption(p);
}

static void request(struct play *p, const struct gen_event *event, const struct gen_fault *f)
{
    bool is_timed = f->until_ms != GEN_NEVER;
    if (f->kind == ON_SWITCHOVER || f->kind == ON_RESTART) {
        gen_operator_request(f->kind == ON_RESTART ? VERB_RESTART : VERB_FAILOVER, f->service,
                             GEN_NONE, 0);
    } else if (f->kind == ON_HALT) {
        p->start_ms[f->service] = p->world.now_ms + STOPPED_MS;
        gen_operator_request(VERB_STOP, f->service, GEN_NONE, 0);
    } else if (f->kind == ON_PAUSE) {
        gen_operator_request(VERB_PAUSE, GEN_NONE, GEN_NONE, 0);
    } else if (f->kind == ON_DRAIN) {
        p->timed_drains = (p->timed_drains & ~GEN_BIT(f->node)) | (is_timed ? GEN_BIT(f->node) : 0);
        gen_operator_request(VERB_MAINTENANCE_ON, GEN_NONE, f->node, is_timed ? event->for_ms : 0);
    } else {
        change_configuration(p, event);
    }
}

static bool is_request(enum gen_event_kind kind)
{
    return gen_event_types[kind].target == AT_SERVICE || kind == ON_DRAIN || kind == ON_PAUSE;
}

/* An operator needs a leader, and does one thing to an object at a time. */
static bool can_happen(const struct play *p, const struct gen_fault *f)
{
    const struct gen_world *w = &p->world;
    if (!w->in.services[f->service].is_there && f->kind != ON_ADD)
        return false;
    if (f->kind == ON_DRAIN &&
        (gen_has(w->now.machines[f->node], ON_DRAIN) || gen_has(p->judge.status.drained, f->node)))
        return false;
    return !is_request(f->kind) || (gen_cluster_leader() != GEN_NONE && !p->is_offered);
}

static bool are_all_served(const struct play *p)
{
    FOR_EACH_BIT (s, gen_services(&p->world.in))
        if (!p->judge.records[s].is_served)
            return false;
    return true;
}

static void happen(struct play *p, const struct gen_event *event)
{
    struct gen_world *w = &p->world;
    struct gen_forecast forecasts[GEN_SERVICES];
    bool is_short = event->for_ms > 0 && event->for_ms <= GEN_PATIENCE_MS;
    int32_t leader = gen_cluster_leader();
    struct gen_fault fault = {
        .kind = event->kind,
        .service = event->service,
        .node = choose_node(p, event),
        .controller = ((leader == GEN_NONE ? 0 : leader) + event->controller) % w->in.controllers,
        .until_ms = event->for_ms == GEN_LASTING ? GEN_NEVER : w->now_ms + event->for_ms,
        .is_brief = is_short && w->now_ms >= p->brief_ms + SEPARATE_MS};
    if (!can_happen(p, &fault))
        return;
    bool is_predicted = fault.kind == ON_POWER && fault.until_ms == GEN_NEVER &&
                        p->judge.is_at_rest && w->fault_count == 0 && are_all_served(p) &&
                        gen_operator_simulate_power_loss(fault.node, forecasts);
    tell_event(w, &fault);
    gen_judge_note_event(&p->judge, &fault);
    if (is_predicted)
        gen_reports_expect(&p->judge, forecasts);
    p->brief_ms = is_short ? w->now_ms : p->brief_ms;
    p->disturbed_ms = w->now_ms;
    if (gen_event_types[fault.kind].target != AT_SERVICE)
        gen_world_strike(w, fault);
    gen_cluster_follow();
    if (is_request(fault.kind))
        request(p, event, &fault);
}

/* Repetitions of one event overlap with the following events. */
static void play_events(struct play *p)
{
    const struct gen_plan *plan = p->plan;
    int64_t due_ms[GEN_EVENTS] = {0}, at_ms = p->world.now_ms;
    int32_t left[GEN_EVENTS] = {0};
    for (int32_t i = 0; i < plan->event_count; i++) {
        due_ms[i] = at_ms += plan->events[i].after_ms;
        left[i] = plan->events[i].repeats;
    }
    while (goes_on(p)) {
        int32_t next = 0;
        for (int32_t i = 1; i < plan->event_count; i++)
            next = due_ms[i] < due_ms[next] ? i : next;
        if (plan->event_count == 0 || due_ms[next] == GEN_NEVER)
            return;
        run_until(p, due_ms[next]);
        if (goes_on(p))
            happen(p, &plan->events[next]);
        due_ms[next] = left[next]-- > 0 ? due_ms[next] + GEN_REPEAT_MS : GEN_NEVER;
    }
}

struct gen_finding gen_play(const struct gen_plan *plan, enum gen_telling telling,
                            struct exception_counts *exceptions)
{
    static struct play play;
    struct play *p = &play;
    const ProtobufCBinaryData *policy = parse(&plan->installation);
    PRE(policy != NULL);
    memset(p, 0, sizeof(*p));
    p->plan = plan;
    p->end_ms = GEN_NEVER;
    p->brief_ms = GEN_LONG_AGO;
    gen_world_open(&p->world, &plan->installation, plan->seed);
    p->world.tells = telling >= TELLS_STORY;
    gen_judge_open(&p->judge, &p->world, exceptions);
    p->judge.tells_journal = telling >= TELLS_JOURNAL;
    p->judge.has_promises = gen_cluster_type.has_promises;
    gen_cluster_open(&p->judge, policy, plan->seed, telling == TELLS_TRACE);
    if (!gen_uses(&plan->installation, FEATURE_EARLY))
        come_to_rest(p, STARTED_MS, STARTED_MS);
    play_events(p);
    come_to_rest(p, REST_MS, QUIET_MS);
    if (p->world.fault_count > 0 && goes_on(p)) {
        gen_world_repair(&p->world);
        come_to_rest(p, REST_MS, QUIET_MS);
    }
    if (telling >= TELLS_JOURNAL)
        gen_operator_tell_why(&p->world);
    gen_cluster_close();
    return p->judge.finding;
}
