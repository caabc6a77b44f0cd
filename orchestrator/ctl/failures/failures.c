/* The analysis runs here and not in ephord, which only provides a copy of its state. */
#include "orchestrator/ctl/failures/failures.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/config/cluster_state.h"
#include "orchestrator/ctl/failures/report.h"
#include "orchestrator/ctl/failures/start_state.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/weak_points.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    REPORT_MS = 2000,   /* after the time limit: for the last scenario, and the report */
    PATIENCE_MS = 1000, /* after that a message explains the wait */
    CHUNK_SIZE = 65536,
};

/* ---------------------------------------------------------------- the state of the cluster */

/* `active` stays empty if the file contains the active policy. */
static int start_from_cluster(const struct ctl *ctl, const struct conf *conf, struct machine *fresh,
                              struct machine *active, struct errbuf *e)
{
    struct cluster_state c = {.snapshot = NULL};
    char digest[DIGEST_SIZE];
    policy_digest(conf_packed(conf), digest);
    int err = cluster_state_fetch(ctl, &c, e);
    if (err == ERR_OK)
        err = cluster_state_restore(&c, fresh, e);
    if (err == ERR_OK && ctl->wants_failures &&
        strcmp(fresh->core->name, conf_policy(conf)->name) != 0)
        err = err_set(e, ERR_REFUSED, "ephord runs another cluster, '%s'", fresh->core->name);
    bool differs = err == ERR_OK && strcmp(digest_of_expansion(digest),
                                           digest_of_expansion(fresh->policy_digest)) != 0;
    if (differs)
        err = cluster_state_restore(&c, active, e);
    if (err == ERR_OK)
        err = start_state_make(fresh, differs ? conf_packed(conf) : NULL, e);
    if (err == ERR_OK && differs)
        err = start_state_make(active, NULL, e);
    cluster_state_close(&c);
    return err;
}

/* ---------------------------------------------------------------- in the child */

static void *run_analysis(void *analysis)
{
    return analysis_run(analysis) ? analysis : NULL;
}

/* Both policies at once, so that neither uses up the time of the other. */
static json_t *compare(struct analysis *fresh, struct analysis *active)
{
    pthread_t thread;
    void *before = NULL;
    bool has_thread =
        active->core != NULL && pthread_create(&thread, NULL, run_analysis, active) == 0;
    bool is_done = analysis_run(fresh);
    if (has_thread)
        pthread_join(thread, &before);
    else if (active->core != NULL)
        before = run_analysis(active);
    is_done = is_done && (active->core == NULL || before != NULL);
    json_t *report = is_done ? failures_report(fresh, before) : NULL;
    analysis_close(fresh);
    analysis_close(active);
    return report;
}

static json_t *report_weak_points(const struct machine *machine, const char *engine)
{
    struct weak_point points[WEAK_POINTS_MAX];
    uint32_t count = weak_points_find(machine, machine->rolling.cluster,
                                      engine[0] == '\0' ? NULL : engine, points);
    json_t *list = json_array();
    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(list, json_pack("{s:i, s:s}", "services", (int)points[i].services,
                                              "text", points[i].text));
    return list;
}

static json_t *make_report(const struct ctl *ctl, const struct conf *conf, int64_t deadline_ms)
{
    struct machine fresh, active;
    struct errbuf why = {.text = ""}, e = {.text = "out of memory"};
    json_t *report = NULL;
    machine_init(&fresh);
    machine_init(&active);
    bool is_current = start_from_cluster(ctl, conf, &fresh, &active, &why) == ERR_OK;
    if (!is_current) {
        machine_close(&fresh);
        machine_close(&active);
        machine_init(&fresh);
        machine_init(&active);
    }
    if (is_current || start_state_make(&fresh, conf_packed(conf), &e) == ERR_OK) {
        struct analysis analysis = {.core = fresh.core,
                                    .has_external_quorum =
                                        conf_local(conf)->engine.place.name[0] != '\0',
                                    .deadline_ms = deadline_ms};
        struct analysis before = analysis;
        before.core = active.core;
        report = compare(&analysis, &before);
    }
    if (report != NULL && is_current) /* Only a daemon knows what the nodes run. */
        json_object_set_new(report, "weak_points",
                            report_weak_points(&fresh, conf_local(conf)->engine.place.name));
    machine_close(&fresh);
    machine_close(&active);
    if (report == NULL)
        return json_pack("{s:s}", "error", e.text);
    json_object_set_new(report, "start", json_string(is_current ? "current" : "healthy"));
    json_object_set_new(report, "start_reason", is_current ? json_null() : json_string(why.text));
    return report;
}

static _Noreturn void run_child(const struct ctl *ctl, const struct conf *conf, int64_t deadline_ms,
                                int fd)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    json_t *report = make_report(ctl, conf, deadline_ms);
    _exit(report != NULL && json_dumpfd(report, fd, JSON_COMPACT) == 0 ? 0 : 1);
}

/* ---------------------------------------------------------------- in the parent */

/* False: the child was not done in time. */
static bool read_until(int fd, int64_t end_ms, struct buf *text)
{
    for (int64_t left_ms; (left_ms = end_ms - now_mono_ms()) > 0;) {
        struct pollfd readable = {.fd = fd, .events = POLLIN};
        char chunk[CHUNK_SIZE];
        if (poll(&readable, 1, left_ms < 60000 ? (int)left_ms : 60000) <= 0)
            continue;
        ssize_t size = read(fd, chunk, sizeof(chunk));
        if (size == 0 || (size < 0 && errno != EINTR))
            return true;
        if (size > 0)
            buf_append(text, chunk, (size_t)size);
    }
    return false;
}

static json_t *await_report(const struct ctl *ctl, pid_t child, int fd, int64_t end_ms)
{
    struct buf text;
    json_error_t error;
    buf_init(&text, API_BODY_MAX);
    bool is_in_time = read_until(fd, now_mono_ms() + PATIENCE_MS, &text);
    if (!is_in_time && !ctl->wants_failures && has_terminal())
        fputs("Analysing failures; in an emergency press Ctrl-C and add --no-failures.\n", stderr);
    is_in_time = is_in_time || read_until(fd, end_ms, &text);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
    json_t *report = is_in_time ? ctl_read(buf_string(&text), text.size, &error) : NULL;
    buf_close(&text);
    if (report != NULL)
        return report;
    return json_pack("{s:s}", "error",
                     is_in_time ? "it ended without a report"
                                : "it did not end within the time limit; raise --time-limit");
}

json_t *failures_analyse(const struct ctl *ctl, const struct conf *conf, int64_t usual_limit_ms)
{
    int64_t limit_ms = ctl->time_limit_ms == 0              ? usual_limit_ms
                       : ctl->time_limit_ms == SPAN_FOREVER ? SWITCH_MAX_MS
                                                            : ctl->time_limit_ms;
    int64_t start_ms = now_mono_ms();
    int fds[2];
    if (pipe(fds) != 0)
        return json_pack("{s:s}", "error", strerror(errno));
    fflush(stdout);
    pid_t child = fork();
    if (child == 0)
        run_child(ctl, conf, start_ms + limit_ms, fds[1]);
    json_t *report = child < 0 ? json_pack("{s:s}", "error", strerror(errno)) : NULL;
    close(fds[1]);
    if (child > 0)
        report = await_report(ctl, child, fds[0], start_ms + limit_ms + REPORT_MS);
    close(fds[0]);
    json_object_set_new(report, "elapsed_ms", json_integer(now_mono_ms() - start_ms));
    json_object_set_new(report, "time_limit_ms", json_integer(limit_ms));
    return report;
}
