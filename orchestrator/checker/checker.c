/* The checker process: messages in, messages out. The work is in jobs.c and reporter.c.
 *   control   Setup: share and limits       ResultsTable [memory]       Stop
 *   quorum    Adopted: the policy           Proposed: an answer to opinions
 *   actor     RemoteCheckDone: what a node answered
 * Without a quorum link the last policy stays and checks go on; opinions wait. */
#include "orchestrator/checker/checker.h"

#include "checks/kinds.h"
#include "checks/remote_check.h"
#include "checks/resident.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/checker/canaries.h"
#include "orchestrator/checker/host_watch.h"
#include "orchestrator/checker/jobs.h"
#include "orchestrator/checker/link_probe.h"
#include "orchestrator/checker/reporter.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/net/bystanders.h"
#include "orchestrator/sys/net/known_names.h"
#include "orchestrator/sys/net/macs.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/launcher.h"
#include "orchestrator/sys/process/process.h"
#include "orchestrator/sys/tls/tls_trust.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A quarter of these descriptors is for idle connections of checks with keepalive. */
enum { FILES_MAX = 8000 };

struct checker {
    uint32_t instance;
    struct process *process;
    struct http_client *http;
    struct reporter reporter;
    struct jobs jobs;
    struct results *results;
    struct link *quorum, *actor, *monitor;
    struct launcher *launcher; /* NULL: plugins have the user of this process */
    bool is_started;
    struct check_secret *secrets; /* their texts are behind them, in one piece */
    size_t secrets_size;
    struct canaries *canaries;     /* NULL: another checker's business */
    struct link_probe *link_probe; /* NULL while it stops */
    struct host_watch *host_watch; /* NULL while it stops */
    struct timer *beat, *end;
    int64_t beat_ms; /* when it came last */
    uint32_t beats;
};

/* ---------------------------------------------------------------- its own state */

enum { BEAT_MS = 200, LATE_MS = 250, BEATS_PER_STATE = 5 };

static void report_state(struct checker *checker, int64_t late_ms)
{
    Ephor__CheckerState state = EPHOR__CHECKER_STATE__INIT;
    Ephor__Canary list[CANARIES_MAX];
    Ephor__Canary *pointers[CANARIES_MAX];
    state.late_ms = late_ms;
    if (checker->canaries != NULL) {
        state.has_canaries = true;
        state.n_canaries = canaries_list(checker->canaries, list);
        for (size_t i = 0; i < state.n_canaries; i++)
            pointers[i] = &list[i];
        state.canaries = pointers;
    }
    link_send(checker->quorum, MESSAGE_OF(CHECKER_STATE, checker_state, &state), -1);
}

/* A checker that did not get to run takes answers that wait for it to be late. */
static void on_beat(void *data)
{
    struct checker *checker = data;
    int64_t now_ms = now_mono_ms();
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
    link_send(checker->quorum, MESSAGE_OF(LINK_PROBED, link_probed, result), -1);
}

static void on_hosts_returned(void *data, Ephor__Hosts *returned)
{
    struct checker *checker = data;
    link_send(checker->quorum, MESSAGE_OF(HOSTS_RETURNED, hosts_returned, returned), -1);
}

/* This covers all nodes, because any check may be assigned to this controller later. */
static void expect_nodes(struct known_names *names, const ProtobufCBinaryData *policy)
{
    struct field_walk nodes = field_walk(policy);
    struct field node, address;
    char host[DNS_NAME_SIZE];
    known_names_release(names);
    while (field_find(&nodes, POLICY_NODES, &node)) {
        struct field_walk fields = field_walk(&node.data);
        if (field_find(&fields, NODE_ADDRESS, &address) &&
            text_format(host, sizeof(host), "%.*s", (int)address.data.len,
                        (const char *)address.data.data))
            known_names_expect(names, host);
    }
}

static void on_adopted(struct checker *checker, const Ephor__Adopted *adopted, int fd)
{
    struct shared_bytes *policy = shared_bytes_take(&adopted->policy, fd);
    if (policy != NULL && adopted->grafted_on == 0 && adopted->index != checker->jobs.policy_index)
        expect_nodes(loop_names(checker->jobs.context.loop), &policy->bytes);
    int err = policy == NULL
                  ? ERR_NOMEM
                  : jobs_adopt(&checker->jobs, policy, adopted->index, adopted->assignment);
    shared_bytes_drop(policy);
    if (err != ERR_OK)
        log_error("policy", "policy %llu: %s, keeping the old one",
                  (unsigned long long)adopted->index, err_text(err));
    else if (adopted->grafted_on == 0)
        log_info("policy", "policy %llu: %zu of %zu checks run here",
                 (unsigned long long)adopted->index, checker->jobs.count,
                 checker->jobs.check_count);
}

static void on_quorum_message(void *data, const Ephor__Message *m, int fd)
{
    struct checker *checker = data;
    if (m->body_case == EPHOR__MESSAGE__BODY_ADOPTED)
        on_adopted(checker, m->adopted, fd);
    else if (fd >= 0)
        close(fd); /* nobody sends one with these */
    if (m->body_case == EPHOR__MESSAGE__BODY_ASSIGNMENT)
        jobs_set_assignment(&checker->jobs, m->assignment);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LIST_FAILED_CHECKS)
        jobs_send_failed(&checker->jobs, checker->quorum);
    else if (m->body_case == EPHOR__MESSAGE__BODY_VERDICTS)
        jobs_take_verdicts(&checker->jobs, m->verdicts);
    else if (m->body_case == EPHOR__MESSAGE__BODY_PASSIVE_RESULTS)
        jobs_take_passive(&checker->jobs, m->passive_results);
    else if (m->body_case == EPHOR__MESSAGE__BODY_RELAYED_RESULTS)
        jobs_take_relayed(&checker->jobs, m->relayed_results);
    else if (m->body_case == EPHOR__MESSAGE__BODY_FORECASTS)
        jobs_take_trends(&checker->jobs, m->forecasts);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LINK_PROBE && checker->link_probe != NULL)
        link_probe_start(checker->link_probe, m->link_probe);
    else if (m->body_case == EPHOR__MESSAGE__BODY_WATCH_HOSTS && checker->host_watch != NULL)
        host_watch_ask(checker->host_watch, m->watch_hosts);
    else if (m->body_case == EPHOR__MESSAGE__BODY_PROPOSED)
        reporter_on_proposed(&checker->reporter, m->proposed->sequence, m->proposed->err);
}

static void on_quorum_close(void *data, const char *reason)
{
    struct checker *checker = data;
    log_warning("quorum", "no link to the quorum process (%s), checks continue", reason);
    reporter_set_link(&checker->reporter, NULL);
}

static void on_actor_message(void *data, const Ephor__Message *m, int fd)
{
    struct checker *checker = data;
    if (fd >= 0)
        close(fd);
    if (m->body_case == EPHOR__MESSAGE__BODY_REMOTE_CHECK_DONE)
        remote_checks_take(checker->jobs.context.remote_checks, m->remote_check_done);
    else if (m->body_case == EPHOR__MESSAGE__BODY_CHECK_ROUTES)
        remote_checks_route(checker->jobs.context.remote_checks, m->check_routes);
}

static void on_actor_close(void *data, const char *reason)
{
    struct checker *checker = data;
    log_debug("actor", "no link to the actor process (%s)", reason);
    remote_checks_set_link(checker->jobs.context.remote_checks, NULL);
}

static void link_actor(struct checker *checker, int fd)
{
    static const struct link_ops ops = {on_actor_message, on_actor_close};
    remote_checks_set_link(checker->jobs.context.remote_checks, NULL);
    link_free(checker->actor);
    checker->actor = link_new(process_loop(checker->process), fd, &ops, checker);
    remote_checks_set_link(checker->jobs.context.remote_checks, checker->actor);
}

static void on_monitor_close(void *data, const char *reason)
{
    struct checker *checker = data;
    log_debug("actor", "no link to the actor of monitored hosts (%s)", reason);
    remote_checks_set_monitor(checker->jobs.context.remote_checks, NULL);
}

static void link_monitor(struct checker *checker, int fd)
{
    static const struct link_ops ops = {on_actor_message, on_monitor_close};
    remote_checks_set_monitor(checker->jobs.context.remote_checks, NULL);
    link_free(checker->monitor);
    checker->monitor = link_new(process_loop(checker->process), fd, &ops, checker);
    remote_checks_set_monitor(checker->jobs.context.remote_checks, checker->monitor);
}

/* It cannot start a program any more. */
static void on_launcher_gone(void *data)
{
    struct checker *checker = data;
    log_error("launcher", "the process that starts plugins has ended: restarting");
    process_restart(checker->process);
}

static void link_launcher(struct checker *checker, int fd)
{
    launcher_free(checker->launcher);
    checker->launcher = launcher_new(process_loop(checker->process), fd, on_launcher_gone, checker);
}

static void on_peer(void *data, Ephor__Role role, uint32_t instance, int fd)
{
    static const struct link_ops ops = {on_quorum_message, on_quorum_close};
    struct checker *checker = data;
    if (role == EPHOR__ROLE__LAUNCHER && checker->is_started) {
        link_launcher(checker, fd);
        return;
    }
    if (role == EPHOR__ROLE__ACTOR && checker->is_started) {
        if (instance == MONITOR_INSTANCE)
            link_monitor(checker, fd);
        else
            link_actor(checker, fd);
        return;
    }
    if (role != EPHOR__ROLE__QUORUM || !checker->is_started) {
        close(fd);
        return;
    }
    reporter_set_link(&checker->reporter, NULL);
    link_free(checker->quorum);
    checker->quorum = link_new(process_loop(checker->process), fd, &ops, checker);
    if (checker->quorum == NULL) {
        log_error("quorum", "no link to the quorum process: %s", err_text(ERR_NOMEM));
        return;
    }
    reporter_set_link(&checker->reporter, checker->quorum);
    jobs_report_all(&checker->jobs);
}

static void on_table(struct checker *checker, int fd)
{
    struct results *results = results_open(fd, true);
    close(fd);
    if (results == NULL) {
        log_error("results", "the results table cannot be mapped");
        return;
    }
    results_set_checker(results, checker->instance);
    if (checker->is_started)
        jobs_set_results(&checker->jobs, results);
    results_close(checker->results);
    checker->results = results;
}

static void on_message(void *data, const Ephor__Message *m, int fd)
{
    if (m->body_case == EPHOR__MESSAGE__BODY_RESULTS_TABLE && fd >= 0)
        on_table(data, fd);
    else if (fd >= 0)
        close(fd);
}

static void drop_secrets(struct checker *checker)
{
    if (checker->secrets != NULL)
        explicit_bzero(checker->secrets, checker->secrets_size);
    free(checker->secrets);
    checker->secrets = NULL;
    checker->jobs.context.secrets = NULL;
    checker->jobs.context.n_secrets = 0;
}

static char *put_bytes(char **at, const void *bytes, size_t size)
{
    char *text = *at;
    if (size > 0)
        memcpy(text, bytes, size);
    text[size] = '\0';
    *at += size + 1;
    return text;
}

/* Passwords, and certificates that are shown to servers. */
static void keep_secrets(struct checker *checker, const Ephor__Setup *setup)
{
    size_t size = setup->n_secrets * sizeof(struct check_secret);
    drop_secrets(checker);
    for (size_t i = 0; i < setup->n_secrets; i++)
        size += strlen(setup->secrets[i]->path) + setup->secrets[i]->bytes.len + 2;
    checker->secrets = calloc(1, size + 1);
    if (checker->secrets == NULL)
        return; /* checks with passwords are refused by their servers until the next setup */
    checker->secrets_size = size;
    char *at = (char *)(checker->secrets + setup->n_secrets);
    for (size_t i = 0; i < setup->n_secrets; i++) {
        const Ephor__Secret *from = setup->secrets[i];
        char *path = put_bytes(&at, from->path, strlen(from->path));
        char *text = put_bytes(&at, from->bytes.data, from->bytes.len);
        check_secret_trim(text);
        checker->secrets[i] = (struct check_secret){path, text};
    }
    checker->jobs.context.secrets = checker->secrets;
    checker->jobs.context.n_secrets = setup->n_secrets;
}

static void on_setup(void *data, const Ephor__Setup *setup)
{
    struct checker *checker = data;
    keep_secrets(checker, setup);
    checker->reporter.controller = setup->controller;
    if (checker->canaries != NULL)
        canaries_set(checker->canaries, setup->canaries, setup->n_canaries);
    jobs_repeat_failed(&checker->jobs);
    int err = jobs_set_share(&checker->jobs, setup->checker_index, setup->checker_count,
                             setup->checks_running_max);
    if (err != ERR_OK)
        log_error("setup", "share %u of %u: %s, keeping the old one", setup->checker_index,
                  setup->checker_count, err_text(err));
}

static int init_jobs(struct checker *checker, struct loop *loop, const char *modules_dir)
{
    struct check_context *context = &checker->jobs.context;
    int err = jobs_init(&checker->jobs, loop, checker->http, &checker->reporter);
    http_client_keep(checker->http, process_raise_files(FILES_MAX) / 4);
    context->neighbours = neighbours_new(loop);
    context->macs = macs_new(loop, context->neighbours);
    context->bystanders = bystanders_new(loop, context->neighbours);
    context->remote_checks = remote_checks_new();
    context->trust = tls_trust_new();
    context->kinds = kinds_new(modules_dir);
    context->residents = residents_new(loop);
    return context->neighbours == NULL || context->macs == NULL || context->bystanders == NULL ||
                   context->remote_checks == NULL || context->trust == NULL ||
                   context->kinds == NULL || context->residents == NULL
               ? ERR_NOMEM
               : err;
}

static void on_end(void *data)
{
    struct checker *checker = data;
    timer_free(checker->end);
    bystanders_free(checker->jobs.context.bystanders);
    macs_free(checker->jobs.context.macs);
    neighbours_free(checker->jobs.context.neighbours);
    tls_trust_free(checker->jobs.context.trust);
    kinds_free(checker->jobs.context.kinds);
    drop_secrets(checker);
    remote_checks_free(checker->jobs.context.remote_checks);
    jobs_close(&checker->jobs);
    reporter_close(&checker->reporter);
    link_free(checker->quorum);
    link_free(checker->actor);
    link_free(checker->monitor);
    http_client_free(checker->http);
    launcher_free(checker->launcher);
    results_close(checker->results);
    process_done(checker->process);
}

static int on_start(void *data, struct process *process, const Ephor__Setup *setup,
                    struct errbuf *e)
{
    struct checker *checker = data;
    struct loop *loop = process_loop(process);
    checker->process = process;
    checker->http = http_client_new(loop);
    if (checker->http == NULL || reporter_init(&checker->reporter, loop, setup->controller) != 0 ||
        init_jobs(checker, loop, setup->modules_dir) != 0)
        return err_set(e, ERR_NOMEM, "start the checker: %s", err_text(ERR_NOMEM));
    checker->beat = timer_new(loop, on_beat, checker);
    checker->end = timer_new(loop, on_end, checker);
    if (setup->checker_index == 0)
        checker->canaries = canaries_new(&checker->jobs.context);
    checker->link_probe =
        link_probe_new(loop, checker->jobs.context.neighbours, on_link_probed, checker);
    checker->host_watch =
        host_watch_new(loop, checker->jobs.context.neighbours, on_hosts_returned, checker);
    if (checker->beat == NULL || checker->end == NULL || checker->link_probe == NULL ||
        checker->host_watch == NULL || (setup->checker_index == 0 && checker->canaries == NULL))
        return err_set(e, ERR_NOMEM, "start the checker: %s", err_text(ERR_NOMEM));
    timer_set_slack(checker->beat, BEAT_MS / 4);
    timer_start(checker->beat, BEAT_MS, BEAT_MS);
    checker->is_started = true;
    on_setup(checker, setup);
    jobs_set_results(&checker->jobs, checker->results);
    process_ready(process);
    return ERR_OK;
}

/* The callers of the last check's callback still use what is freed at the end. */
static void on_all_gone(void *data)
{
    struct checker *checker = data;
    timer_start(checker->end, 0, 0);
}

static void on_drained(void *data)
{
    struct checker *checker = data;
    residents_stop(checker->jobs.context.residents, on_all_gone, checker);
}

static void on_stop(void *data)
{
    struct checker *checker = data;
    timer_free(checker->beat);
    checker->beat = NULL;
    canaries_free(checker->canaries);
    checker->canaries = NULL;
    link_probe_free(checker->link_probe);
    checker->link_probe = NULL;
    host_watch_free(checker->host_watch);
    checker->host_watch = NULL;
    jobs_stop(&checker->jobs, on_drained, checker);
}

int checker_main(uint32_t instance, int control_fd)
{
    static const struct process_ops ops = {on_start, on_setup, on_peer, on_message, on_stop};
    struct checker checker = {.instance = instance};
    return process_run(EPHOR__ROLE__CHECKER, instance, control_fd, &ops, &checker);
}
