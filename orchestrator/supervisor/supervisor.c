/* The supervisor's life: start, watch, reload (SIGHUP), stop (SIGTERM, SIGINT; a second one ends
 * at once). */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/supervisor/file_access.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/process/own_dir.h"
#include "orchestrator/sys/process/privileges.h"
#include "orchestrator/sys/results.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WATCH_MS = 1000 };

enum exit_status {
    EXIT_UNAVAILABLE = 69,
    EXIT_OS_ERROR = 71,
    EXIT_CANNOT_CREATE = 73,
    EXIT_TRY_LATER = 75,
    EXIT_CONFIG = 78,
};

/* ---------------------------------------------------------------- telling others */

/* ---------------------------------------------------------------- signals */

static void on_signal(void *data, int signo)
{
    struct supervisor *s = data;
    if (signo == SIGCHLD) {
        children_reap(s);
        supervisor_end_if_gone(s);
    } else if (signo == SIGHUP && s->wait_reason[0] != '\0') {
        log_error("reload", "not reloaded: %s", s->wait_reason);
    } else if (signo == SIGHUP) {
        supervisor_apply(s, NULL);
    } else if (s->is_stopping) {
        children_kill(s);
    } else {
        log_info("stop", "signal %d: stopping", signo);
        supervisor_stop(s, true);
    }
}

static void on_watch(void *data)
{
    struct supervisor *s = data;
    children_reap(s);
    if (!s->is_stopping) {
        children_watch(s);
        offer_compare(s);
        key_watch_compare(s);
        token_watch_compare(s);
        logins_watch(s);
        if (!s->is_ready_reported)
            supervisor_on_change(s);
    }
    memory_tidy(&s->memory);
}

static void on_watchdog(void *data)
{
    struct supervisor *s = data;
    notify_send(&s->notify, "WATCHDOG=1");
}

/* ---------------------------------------------------------------- start */

/* Of the process that writes into it. What is in there goes with it: a log that root restored, or
 * what was before these processes had different users. */
static int make_dir(const struct supervisor *s, const char *path, Ephor__Role role,
                    struct errbuf *e)
{
    const char *user = s->users[role];
    uid_t uid;
    gid_t gid;
    int fd = own_dir_open(path, 0750, e);
    if (fd < 0)
        return fd;
    int err = ERR_OK;
    if (geteuid() == 0 && user[0] != '\0')
        err = privileges_find_user(user, &uid, &gid, e);
    if (err == ERR_OK && geteuid() == 0 && user[0] != '\0') {
        err = own_dir_give(fd, uid, gid);
        if (err != ERR_OK)
            err_set(e, err, "cannot give %s to %s: %s", path, user, err_text(err));
    }
    close(fd);
    return err;
}

/* What was is the status process's, which may be another user: then it has to get through to its
 * directory. Without one ephord works as well. */
static int make_state_dir(const struct supervisor *s, struct errbuf *e)
{
    const struct conf_local *local = conf_local(s->conf);
    struct errbuf trouble;
    int err = make_dir(s, local->state_dir, EPHOR__ROLE__QUORUM, e);
    if (err != ERR_OK)
        return err;
    if (geteuid() == 0 &&
        strcmp(s->users[EPHOR__ROLE__QUORUM], s->users[EPHOR__ROLE__STATUS]) != 0 &&
        chmod(local->state_dir, 0751) != 0)
        log_warning("archive", "%s: %s", local->state_dir, strerror(errno));
    if (make_dir(s, local->history.dir, EPHOR__ROLE__STATUS, &trouble) != ERR_OK)
        log_warning("archive", "%s", trouble.text);
    return ERR_OK;
}

/* One ephord a state directory. */
static int take_lock(struct supervisor *s, struct errbuf *e)
{
    char path[300];
    text_format(path, sizeof(path), "%s/ephord.lock", conf_local(s->conf)->state_dir);
    s->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (s->lock_fd < 0)
        return err_set(e, err_from_errno(errno), "cannot open %s: %s", path, strerror(errno));
    if (flock(s->lock_fd, LOCK_EX | LOCK_NB) != 0)
        return err_set(e, ERR_AGAIN, "another ephord uses %s (%s is locked)",
                       conf_local(s->conf)->state_dir, path);
    return ERR_OK;
}

/* Every user must be known before anything is started. */
static int choose_users(struct supervisor *s, struct errbuf *e)
{
    const struct conf_local *local = conf_local(s->conf);
    struct errbuf warning;
    bool have_own = true;
    uid_t uid;
    gid_t gid;
    for (int role = 0; role < CONF_ROLES; role++) {
        char *user = s->users[role];
        have_own &= conf_choose_user(local, (Ephor__Role)role, user);
        int err =
            geteuid() != 0 || user[0] == '\0' ? ERR_OK : privileges_find_user(user, &uid, &gid, e);
        if (err != ERR_OK)
            return err;
    }
    if (geteuid() == 0 && !have_own)
        log_warning("start",
                    "plugins and processes share the user '%s', so each could read the data of the "
                    "others; 'systemd-sysusers ephor.conf' creates separate users",
                    s->users[EPHOR__ROLE__QUORUM]);
    else if (file_access_exposes_log(local, &warning))
        log_warning("start", "%s", warning.text);
    return ERR_OK;
}

static int exit_status_of(int err)
{
    if (err == ERR_OK)
        return 0;
    if (err == ERR_AGAIN)
        return EXIT_TRY_LATER;
    return err == ERR_NOT_FOUND ? EXIT_CONFIG : EXIT_CANNOT_CREATE;
}

static int watch_signals(struct supervisor *s)
{
    static const int signals[] = {SIGCHLD, SIGHUP, SIGTERM, SIGINT};
    signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++)
        if (loop_on_signal(s->loop, signals[i], on_signal, s) != ERR_OK)
            return ERR_IO;
    return ERR_OK;
}

static int prepare(struct supervisor *s, struct errbuf *e)
{
    int err = choose_users(s, e);
    if (err == ERR_OK)
        err = make_state_dir(s, e);
    if (err == ERR_OK)
        err = take_lock(s, e);
    if (err == ERR_OK)
        err = reload_open_cluster(s, e);
    if (err == ERR_OK)
        err = watch_signals(s);
    if (err == ERR_OK)
        err = address_wait_run(s, e);
    if (err != ERR_OK || s->is_stopping)
        return err;
    err = listeners_open(s, e);
    if (err != ERR_OK)
        return err;
    s->results_fd = results_create();
    if (s->results_fd < 0)
        return err_set(e, s->results_fd, "cannot make the results table");
    err = programs_open(s, e);
    if (err != ERR_OK)
        return err;
    /* For the children: libc keeps hundreds of KiB of larger blocks for each thread otherwise. */
    setenv("GLIBC_TUNABLES", "glibc.malloc.tcache_max=128", 0);
    return ERR_OK;
}

static void run_loop(struct supervisor *s)
{
    s->watch = timer_new(s->loop, on_watch, s);
    PRE(s->watch != NULL);
    timer_set_slack(s->watch, WATCH_MS / 4);
    timer_start(s->watch, WATCH_MS, WATCH_MS);
    key_watch_reset(s);
    token_watch_reset(s);
    children_init(s);
    reload_socket_open(s);
    children_start(s);
    loop_run(s->loop);
    reload_socket_close(s);
    logins_close(s);
    children_close(s);
    timer_free(s->watch);
}

/* These timers also serve while ephord waits for an address. */
static int prepare_and_run(struct supervisor *s, struct errbuf *e)
{
    struct timer *watchdog = timer_new(s->loop, on_watchdog, s);
    s->stop_limit = timer_new(s->loop, supervisor_on_stop_limit, s);
    PRE(watchdog != NULL && s->stop_limit != NULL);
    if (s->notify.watchdog_ms > 0)
        timer_start(watchdog, 0, s->notify.watchdog_ms);
    int err = prepare(s, e);
    if (err == ERR_OK && !s->is_stopping) {
        offer_check_access(s, s->conf);
        conf_settle(s->conf);
        run_loop(s);
    }
    timer_free(watchdog);
    timer_free(s->stop_limit);
    return err;
}

int supervisor_run(struct conf *conf, const char *conf_path, const char *build)
{
    struct errbuf e = {.text = ""};
    struct supervisor *s = calloc(1, sizeof(*s));
    if (s == NULL)
        return EXIT_OS_ERROR;
    s->conf = conf;
    s->conf_path = conf_path;
    s->build = build;
    s->lock_fd = s->results_fd = -1;
    s->last_reload_ok = true;
    s->last_reload_wall_ms = now_wall_ms();
    privileges_raise_session();
    notify_init(&s->notify);
    s->loop = loop_new();
    int err = s->loop == NULL ? ERR_NOMEM : prepare_and_run(s, &e);
    if (err != ERR_OK)
        log_error("start", "%s", e.text);
    listeners_close(s);
    loop_free(s->loop);
    notify_close(&s->notify);
    if (s->results_fd >= 0)
        close(s->results_fd);
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    programs_close(s);
    int status = err == ERR_OK ? s->status : exit_status_of(err);
    cluster_files_close(&s->cluster);
    secrets_past_close(&s->past);
    conf_free(s->conf);
    callers_close(&s->callers);
    free(s);
    return status;
}
