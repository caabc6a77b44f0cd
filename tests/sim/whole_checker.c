/* The checker of a controller: the product's jobs, schedule, damping and reporter; a run is
 * answered by the simulated target, if the path there and back lets it. */
#include "checks/check_ops.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/jobs.h"
#include "orchestrator/checker/link_probe.h"
#include "orchestrator/checker/reporter.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_model.h"

#include <stdlib.h>
#include <string.h>

struct checker { /* as orchestrator/checker/checker.c has it */
    struct process *process;
    struct reporter reporter;
    struct jobs jobs;
    struct link *quorum;
    struct link_probe *link_probe;
    struct timer *beat;
    int64_t beat_ms;
    uint32_t beats;
    struct run *runs; /* that are not answered yet */
    struct run *spare;
};

enum { BEAT_MS = 200, LATE_MS = 250, BEATS_PER_STATE = 5, RUNNING_MAX = 100 };

/* ---- a run */

struct run {
    struct check_run base;     /* the product's type */
    struct run *next, **place; /* `place` points to it in the list. */
    struct whole_controller *controller;
    uint32_t number; /* of the check */
    struct whole_call *call;
    struct observation observation;
    bool is_canceled;
};

static void answer(struct run *run)
{
    struct checker *checker = run->controller->checker.data;
    *run->place = run->next;
    if (run->next != NULL)
        run->next->place = run->place;
    if (!run->is_canceled)
        whole_check_observed(run->controller, run->number,
                             (uint8_t)observation_vote(&run->observation));
    run->base.cb(run->base.data, &run->observation);
    run->next = checker->spare;
    checker->spare = run;
}

static void on_answer(struct whole_call *call)
{
    answer(call->data);
}

static uint32_t number_of(const struct whole *whole, const char *id)
{
    int32_t nodes = whole->profile.nodes;
    int32_t members = whole->profile.services * nodes - whole->profile.has_switch;
    if (id[0] == 'v')
        return (uint32_t)(members + (whole->profile.has_node_checks ? nodes : 0) + id[5] - '1');
    if (id[0] == 'n')
        return (uint32_t)(members + id[6] - '1');
    return (uint32_t)((id[1] - '1') * nodes + id[4] - '1');
}

struct check_run *check_start(struct check_context *context, const Ephor__Check *check,
                              observation_cb *cb, void *data)
{
    struct process *process = (struct process *)context->loop;
    struct checker *checker = process->data;
    struct run *run =
        checker->spare != NULL ? checker->spare : whole_alloc(process->whole, sizeof(*run));
    checker->spare = run->next;
    *run = (struct run){.base = {.cb = cb, .data = data}};
    run->controller = process->controller;
    run->number = number_of(process->whole, check->id);
    process->whole->model->observe(run->controller, check, &run->observation);
    run->call =
        whole_call_in(process->whole, run->observation.duration_us, process, NULL, on_answer, run);
    run->next = checker->runs;
    run->place = &checker->runs;
    if (run->next != NULL)
        run->next->place = &run->next;
    checker->runs = run;
    return &run->base;
}

void check_cancel(struct check_run *base)
{
    struct run *run = (struct run *)base;
    run->call->run = NULL;
    run->is_canceled = true;
    run->observation.state = EPHOR__STATE__STATE_UNKNOWN;
    text_copy(run->observation.reason, sizeof(run->observation.reason), "canceled");
    run->call =
        whole_call_in(run->controller->whole, 0, &run->controller->checker, NULL, on_answer, run);
}

/* ---- the process */

static void report_state(struct checker *checker, int64_t late_ms)
{
    Ephor__CheckerState state = EPHOR__CHECKER_STATE__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    Ephor__Canary canary = EPHOR__CANARY__INIT, *canaries = &canary;
    char name[] = "gateway";
    canary.name = name;
    canary.proven = true;
    canary.up = !whole_controller_is_unplugged(checker->process->controller);
    state.has_canaries = checker->process->whole->profile.has_canary;
    state.canaries = &canaries;
    state.n_canaries = checker->process->whole->profile.has_canary;
    state.late_ms = late_ms;
    m.body_case = EPHOR__MESSAGE__BODY_CHECKER_STATE;
    m.checker_state = &state;
    link_send(checker->quorum, &m, -1);
}

static void on_beat(void *data)
{
    struct checker *checker = data;
    int64_t now_ms = whole_local_ms(checker->process->controller);
    int64_t late_ms = checker->beat_ms == 0 ? 0 : now_ms - checker->beat_ms - BEAT_MS;
    checker->beat_ms = now_ms;
    if (late_ms > LATE_MS)
        report_state(checker, late_ms);
    else if (++checker->beats % BEATS_PER_STATE == 0)
        report_state(checker, 0);
}

static void on_link_probed(void *data, Ephor__LinkProbed *result)
{
    struct checker *checker = data;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    m.body_case = EPHOR__MESSAGE__BODY_LINK_PROBED;
    m.link_probed = result;
    link_send(checker->quorum, &m, -1);
}

static void adopt(struct checker *checker, const Ephor__Adopted *adopted)
{
    struct shared_bytes *policy = shared_bytes_take(&adopted->policy, -1);
    jobs_adopt(&checker->jobs, policy, adopted->index, adopted->assignment);
    shared_bytes_drop(policy);
}

static void on_quorum_message(void *data, const Ephor__Message *m, int fd)
{
    struct checker *checker = data;
    (void)fd;
    if (m->body_case == EPHOR__MESSAGE__BODY_ADOPTED)
        adopt(checker, m->adopted);
    else if (m->body_case == EPHOR__MESSAGE__BODY_ASSIGNMENT)
        jobs_set_assignment(&checker->jobs, m->assignment);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LIST_FAILED_CHECKS)
        jobs_send_failed(&checker->jobs, checker->quorum);
    else if (m->body_case == EPHOR__MESSAGE__BODY_VERDICTS)
        jobs_take_verdicts(&checker->jobs, m->verdicts);
    else if (m->body_case == EPHOR__MESSAGE__BODY_RELAYED_RESULTS)
        jobs_take_relayed(&checker->jobs, m->relayed_results);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LINK_PROBE)
        link_probe_start(checker->link_probe, m->link_probe);
    else if (m->body_case == EPHOR__MESSAGE__BODY_PROPOSED)
        reporter_on_proposed(&checker->reporter, m->proposed->sequence, m->proposed->err);
}

static void on_quorum_close(void *data, const char *reason)
{
    struct checker *checker = data;
    (void)reason;
    reporter_set_link(&checker->reporter, NULL);
}

static void on_peer(void *data, Ephor__Role role, uint32_t instance, int fd)
{
    static const struct link_ops ops = {on_quorum_message, on_quorum_close};
    struct checker *checker = data;
    (void)role;
    (void)instance;
    reporter_set_link(&checker->reporter, NULL);
    link_free(checker->quorum);
    checker->quorum = link_new(process_loop(checker->process), fd, &ops, checker);
    reporter_set_link(&checker->reporter, checker->quorum);
    jobs_report_all(&checker->jobs);
}

static int on_start(void *data, struct process *process, const Ephor__Setup *setup,
                    struct errbuf *e)
{
    struct checker *checker = data;
    struct loop *loop = process_loop(process);
    (void)e;
    checker->process = process;
    if (reporter_init(&checker->reporter, loop, setup->controller) != 0 ||
        jobs_init(&checker->jobs, loop, NULL, &checker->reporter) != 0)
        return ERR_NOMEM;
    checker->link_probe = sim_need(link_probe_new(loop, NULL, on_link_probed, checker));
    checker->beat = timer_new(loop, on_beat, checker);
    timer_start(checker->beat, BEAT_MS, BEAT_MS);
    return jobs_set_share(&checker->jobs, 0, 1, RUNNING_MAX);
}

static void on_drained(void *data)
{
    struct checker *checker = data;
    jobs_close(&checker->jobs);
    reporter_close(&checker->reporter);
    link_free(checker->quorum);
    process_done(checker->process);
}

/* What runs is answered at once, so that it can go. */
static void on_stop(void *data)
{
    struct checker *checker = data;
    timer_free(checker->beat);
    link_probe_free(checker->link_probe);
    jobs_stop(&checker->jobs, on_drained, checker);
    while (checker->runs != NULL)
        answer(checker->runs);
}

void whole_checker_begin(struct whole_controller *controller)
{
    static const struct process_ops ops = {
        .on_start = on_start, .on_peer = on_peer, .on_stop = on_stop};
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    setup.controller = controller->id;
    controller->checker.ops = &ops;
    controller->checker.data = whole_alloc(controller->whole, sizeof(struct checker));
    whole_process_begin(&controller->checker, NULL, &setup);
}
