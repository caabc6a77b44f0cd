/* Programs: how they start, end, are cut short and cleaned up. */
#include "orchestrator/sys/process/exec.h"

#include "orchestrator/sys/process/launcher.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/checks_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/times.h>
#include <sys/wait.h>

struct outcome {
    int calls;
    enum exec_end end;
    int code;
    char out[100000];
    size_t out_size;
    char err[4096];
    bool is_out_truncated, is_pipe_held;
    int64_t duration_us;
    int64_t work_us;
    char streamed[4096];
    size_t streamed_size;
    struct exec *exec;
    const char *answer; /* written when something was streamed */
};

static struct loop *loop;
static int fds_before;
static struct outcome outcome;

static void set_up(void)
{
    clock_use_virtual();
    signal(SIGPIPE, SIG_IGN);
    loop_free(loop_new()); /* libuv keeps a pipe for the process from its first loop on */
    fds_before = count_fds();
    loop = loop_new();
    memset(&outcome, 0, sizeof(outcome));
}

static void tear_down(void)
{
    loop_free(loop);
    ck_assert_int_eq(count_fds(), fds_before);
    ck_assert_int_eq(waitpid(-1, NULL, WNOHANG), -1); /* every child was reaped */
}

static void on_done(void *data, const struct exec_result *result)
{
    struct outcome *o = data;
    o->calls++;
    o->end = result->end;
    o->code = result->code;
    o->out_size = result->out_size;
    memcpy(o->out, result->out, result->out_size + 1);
    memcpy(o->err, result->err, result->err_size + 1);
    o->is_out_truncated = result->is_out_truncated;
    o->is_pipe_held = result->is_pipe_held;
    o->duration_us = result->duration_us;
    o->work_us = result->work_us;
}

static void on_output(void *data, const char *bytes, size_t size)
{
    struct outcome *o = data;
    ck_assert_uint_lt(o->streamed_size + size, sizeof(o->streamed));
    memcpy(o->streamed + o->streamed_size, bytes, size);
    o->streamed_size += size;
    if (o->answer != NULL) {
        ck_assert_int_eq(exec_write(o->exec, o->answer, strlen(o->answer)), ERR_OK);
        exec_close_input(o->exec);
        o->answer = NULL;
    }
}

static bool is_done(void *data)
{
    return ((struct outcome *)data)->calls > 0;
}

static bool has_streamed(void *data)
{
    return ((struct outcome *)data)->streamed_size > 0;
}

static struct exec_params params_for(const char *const *argv)
{
    return (struct exec_params){
        .argv = argv, .out_max = 65536, .err_max = 4000, .on_done = on_done, .data = &outcome};
}

static void start(const struct exec_params *params)
{
    struct errbuf e = {.text = ""};
    ck_assert_msg(exec_start(&outcome.exec, loop, params, NULL, &e) == ERR_OK, "%s", e.text);
    ck_assert_int_eq(outcome.calls, 0);
}

static void run(const char *const *argv, int64_t timeout_ms)
{
    struct exec_params params = params_for(argv);
    params.timeout_ms = timeout_ms;
    start(&params);
    ck_assert(wait_until(loop, is_done, &outcome, 15000));
    ck_assert_int_eq(outcome.calls, 1);
}

/* Reads the number of a process from a file, and removes the file. */
static pid_t take_pid(const char *path)
{
    char text[32] = "";
    FILE *f = fopen(path, "re");
    ck_assert_ptr_nonnull(f);
    ck_assert_ptr_nonnull(fgets(text, sizeof(text), f));
    fclose(f);
    unlink(path);
    pid_t pid = (pid_t)strtol(text, NULL, 10);
    ck_assert_int_gt(pid, 0);
    return pid;
}

static void assert_ends_by(pid_t orphan, int signo)
{
    int status = 0;
    ASSERT_EVENTUALLY(loop, waitpid(orphan, &status, WNOHANG) == orphan);
    ck_assert_int_eq(WTERMSIG(status), signo);
    prctl(PR_SET_CHILD_SUBREAPER, 0);
}

/* The test adopts it, so that the clock waits for it. Its number will be in `path`. */
static void expect_orphan(char *path, size_t size)
{
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    snprintf(path, size, "/tmp/ephor-test-exec-%ld", (long)getpid());
}

#define BY_LAUNCHER .setup = set_up_launcher, .teardown = tear_down_launcher

TEST(exit_status_and_both_outputs)
{
    struct tms unused;
    clock_t begin = times(&unused);
    const char *argv[] = {"/bin/sh", "-c", "echo out; echo err >&2; exit 7", NULL};
    run(argv, 5000);
    ck_assert_int_eq(outcome.end, EXEC_EXITED);
    ck_assert_int_eq(outcome.code, 7);
    ck_assert_str_eq(outcome.out, "out\n");
    ck_assert_str_eq(outcome.err, "err\n");
    ck_assert(!outcome.is_pipe_held && !outcome.is_out_truncated);
    ck_assert_int_gt(outcome.work_us, 0);
    /* Its processor time cannot exceed the real time, which times() counts. */
    int64_t ticks = times(&unused) - begin + 2;
    ck_assert_int_le(outcome.work_us, ticks * 1000000 / sysconf(_SC_CLK_TCK));
}

TEST(child_gets_a_clean_world)
{
    const char *argv[] = {TEST_PLUGINS "/environment.sh", "a b", "$(id)", NULL};
    const char *env[] = {"EPHOR_TEST=1", NULL};
    struct exec_params params = params_for(argv);
    int leaked = fcntl(0, F_DUPFD, 100); /* not close-on-exec */
    sigset_t set;
    char sid[64];
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, NULL);
    setenv("SECRET", "x", 1);
    params.env = env;
    start(&params);
    snprintf(sid, sizeof(sid), "sid:%lld:%lld\n", (long long)exec_pid(outcome.exec),
             (long long)exec_pid(outcome.exec));
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    close(leaked);
    unsetenv("SECRET");
    ck_assert_msg(strstr(outcome.out, "args:2:a b:$(id)\n") != NULL, "%s", outcome.out);
    ck_assert_ptr_nonnull(strstr(outcome.out, "EPHOR_TEST=1\n"));
    ck_assert_ptr_nonnull(strstr(outcome.out, "LC_ALL=C\n"));
    ck_assert_ptr_nonnull(strstr(outcome.out, "PATH=/usr/local/sbin:"));
    ck_assert_ptr_null(strstr(outcome.out, "SECRET"));
    ck_assert_ptr_nonnull(strstr(outcome.out, "pwd:/\n"));
    ck_assert_ptr_nonnull(strstr(outcome.out, "fds:0 1 2 3 \n")); /* 3 is ls reading the folder */
    ck_assert_ptr_null(strstr(outcome.out, "stdin:"));
    ck_assert_msg(strstr(outcome.out, sid) != NULL, "%s not in %s", sid, outcome.out);
    ck_assert_ptr_nonnull(strstr(outcome.out, "SigBlk:\t0000000000000000\n"));
    /* but for signals 32 and 33, which the C library keeps for itself */
    const char *ignored = strstr(outcome.out, "SigIgn:");
    ck_assert_ptr_nonnull(ignored);
    ck_assert_uint_eq(strtoull(ignored + strlen("SigIgn:"), NULL, 16) & ~(3ULL << 31), 0);
    ck_assert_ptr_nonnull(strstr(outcome.out, "oom:0\n"));
}

TEST(what_cannot_start_is_an_error)
{
    static const struct {
        const char *path;
        int err;
        int errno_value;
    } cases[] = {
        {"/no/such/program", ERR_NOT_FOUND, ENOENT},
        {TEST_PLUGINS "/no_interpreter.txt", ERR_NOT_FOUND, ENOENT},
        {TEST_PLUGINS "/not_executable.sh", ERR_DENIED, EACCES},
        {TEST_PLUGINS, ERR_DENIED, EACCES},
        {TEST_PLUGINS "/no_format.txt", ERR_INVALID, ENOEXEC},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *argv[] = {cases[i].path, NULL};
        struct exec_params params = params_for(argv);
        struct errbuf e = {.text = ""};
        int errno_value = 0;
        ck_assert_int_eq(exec_start(&outcome.exec, loop, &params, &errno_value, &e), cases[i].err);
        ck_assert_int_eq(errno_value, cases[i].errno_value);
        ck_assert_ptr_null(outcome.exec);
        ck_assert_ptr_nonnull(strstr(e.text, cases[i].path));
    }
    ck_assert_int_eq(outcome.calls, 0);
}

TEST(hanging_child_ends_at_its_deadline)
{
    const char *argv[] = {TEST_PLUGINS "/hang.sh", NULL};
    run(argv, 200);
    ck_assert_int_eq(outcome.end, EXEC_TIMEOUT);
    ck_assert_str_eq(outcome.out, "HANG begun\n");
    ck_assert_int_eq(outcome.duration_us, 200000); /* SIGTERM was enough */
}

TEST(child_that_ignores_sigterm_is_killed)
{
    const char *argv[] = {TEST_PLUGINS "/ignore_term.sh", NULL};
    run(argv, 200);
    ck_assert_int_eq(outcome.end, EXEC_TIMEOUT);
    ck_assert_int_eq(outcome.duration_us, (200 + EXEC_KILL_MS) * 1000);
}

TEST(stopped_child_ends_at_its_deadline)
{
    const char *argv[] = {TEST_PLUGINS "/by_signal.sh", "STOP", NULL};
    run(argv, 200);
    ck_assert_int_eq(outcome.end, EXEC_TIMEOUT);
    ck_assert_int_eq(outcome.duration_us, 200000);
}

TEST(whole_group_ends_at_the_deadline)
{
    char path[64];
    expect_orphan(path, sizeof(path));
    const char *argv[] = {TEST_PLUGINS "/children.sh", path, NULL};
    run(argv, 300);
    ck_assert_int_eq(outcome.end, EXEC_TIMEOUT);
    assert_ends_by(take_pid(path), SIGKILL);
}

TEST(output_is_capped_and_drained)
{
    const char *argv[] = {TEST_PLUGINS "/flood.sh", NULL};
    run(argv, 10000);
    ck_assert_int_eq(outcome.end, EXEC_EXITED);
    ck_assert_int_eq(outcome.code, 0);
    ck_assert_uint_eq(outcome.out_size, 65536);
    ck_assert(outcome.is_out_truncated);
    ck_assert_int_eq(strncmp(outcome.out, "FLOOD begins\nxxxx", 17), 0);
}

TEST(output_of_exactly_the_cap_is_whole)
{
    const char *argv[] = {"/bin/sh", "-c", "head -c 65536 /dev/zero | tr '\\0' y", NULL};
    run(argv, 10000);
    ck_assert_uint_eq(outcome.out_size, 65536);
    ck_assert(!outcome.is_out_truncated);
}

TEST(endless_output_ends_at_the_deadline)
{
    const char *argv[] = {TEST_PLUGINS "/flood_forever.sh", NULL};
    struct exec_params params = params_for(argv);
    params.timeout_ms = 100;
    start(&params);
    /* It fills its pipe before each turn, and would never let the clock move by itself. */
    ASSERT_EVENTUALLY(loop, is_done(&outcome));
    ck_assert_int_eq(outcome.end, EXEC_TIMEOUT);
    ck_assert(outcome.is_out_truncated);
}

TEST(signal_is_told)
{
    const char *argv[] = {TEST_PLUGINS "/by_signal.sh", "SEGV", NULL};
    run(argv, 5000);
    ck_assert_int_eq(outcome.end, EXEC_SIGNALED);
    ck_assert_int_eq(outcome.code, SIGSEGV);
    ck_assert_str_eq(outcome.out, "dying\n");
}

TEST(grandchild_that_holds_the_pipe_is_killed)
{
    char path[64];
    expect_orphan(path, sizeof(path));
    const char *argv[] = {TEST_PLUGINS "/grandchild.sh", path, NULL};
    run(argv, 10000);
    ck_assert_int_eq(outcome.end, EXEC_EXITED);
    ck_assert_int_eq(outcome.code, 0);
    ck_assert(outcome.is_pipe_held);
    ck_assert_str_eq(outcome.out, "PARENT OK | left=1\n");
    ck_assert_int_eq(outcome.duration_us, EXEC_GRACE_MS * 1000);
    assert_ends_by(take_pid(path), SIGKILL);
}

TEST(grandchild_that_left_the_group_does_not_hold_us_up)
{
    char path[64];
    expect_orphan(path, sizeof(path));
    const char *argv[] = {TEST_PLUGINS "/grandchild_setsid.sh", path, NULL};
    run(argv, 10000);
    ck_assert_int_eq(outcome.end, EXEC_EXITED);
    ck_assert(outcome.is_pipe_held);
    ck_assert_int_eq(outcome.duration_us, EXEC_GRACE_MS * 1000);
    pid_t orphan = take_pid(path);
    kill(orphan, SIGTERM);
    assert_ends_by(orphan, SIGTERM);
}

TEST(cancel_leads_to_the_callback)
{
    const char *argv[] = {TEST_PLUGINS "/hang.sh", NULL};
    struct exec_params params = params_for(argv);
    start(&params);
    exec_cancel(outcome.exec);
    exec_cancel(outcome.exec); /* twice is as good as once */
    ck_assert_int_eq(outcome.calls, 0);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    ck_assert_int_eq(outcome.calls, 1);
    ck_assert_int_eq(outcome.end, EXEC_CANCELED);
}

TEST(child_that_nobody_listens_to_ends_by_itself)
{
    const char *argv[] = {"/bin/sh", "-c", "cat; exit 3", NULL};
    struct exec_params params = params_for(argv);
    params.has_input = true;
    params.on_output = on_output;
    start(&params);
    exec_leave(outcome.exec);
    exec_leave(outcome.exec);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    ck_assert_int_eq(outcome.end, EXEC_EXITED);
    ck_assert_int_eq(outcome.code, 3);
}

TEST(child_with_input_and_streamed_output)
{
    const char *argv[] = {"/bin/sh", "-c", "echo ready; read -r x; echo got $x; cat; exit 3", NULL};
    struct exec_params params = params_for(argv);
    params.has_input = true;
    params.on_output = on_output;
    outcome.answer = "one\ntwo\n";
    start(&params);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    outcome.streamed[outcome.streamed_size] = '\0';
    ck_assert_str_eq(outcome.streamed, "ready\ngot one\ntwo\n");
    ck_assert_int_eq(outcome.code, 3);
    ck_assert_uint_eq(outcome.out_size, 0);
}

TEST(input_is_bounded_and_its_end_is_told)
{
    const char *argv[] = {"/bin/sh", "-c", "exec <&-; echo closed; sleep 600", NULL};
    static const char piece[16384] = {0};
    struct exec_params params = params_for(argv);
    int err = ERR_OK;
    params.has_input = true;
    params.on_output = on_output;
    start(&params);
    ck_assert(wait_until(loop, has_streamed, &outcome, 5000));
    ck_assert_int_eq(exec_write(outcome.exec, "x", 1), ERR_OK); /* finds out here */
    ck_assert_int_eq(exec_write(outcome.exec, "x", 1), ERR_CLOSED);
    exec_cancel(outcome.exec);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));

    const char *deaf[] = {"/bin/sleep", "600", NULL};
    memset(&outcome, 0, sizeof(outcome));
    params.argv = deaf;
    start(&params);
    for (size_t sent = 0; sent < (size_t)2 * EXEC_INPUT_MAX && err == ERR_OK; sent += sizeof(piece))
        err = exec_write(outcome.exec, piece, sizeof(piece));
    ck_assert_int_eq(err, ERR_LIMIT);
    exec_cancel(outcome.exec);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
}

static int many_done;
static int many_bad;

static void on_one_of_many(void *data, const struct exec_result *result)
{
    (void)data;
    many_done++;
    many_bad += result->end != EXEC_EXITED || result->code != 0 || result->out_size != 3;
}

static bool all_done(void *data)
{
    return many_done == *(int *)data;
}

TEST(many_at_once)
{
    const char *argv[] = {"/bin/echo", "ok", NULL};
    struct exec_params params = params_for(argv);
    int count = 200;
    params.on_done = on_one_of_many;
    for (int i = 0; i < count; i++) {
        struct exec *exec;
        ck_assert_int_eq(exec_start(&exec, loop, &params, NULL, NULL), ERR_OK);
    }
    ck_assert(wait_until(loop, all_done, &count, 20000));
    ck_assert_int_eq(many_bad, 0);
}

/* ---------------------------------------------------------------- by a launcher */

static struct launcher *launcher;
static pid_t launcher_pid;
static int gone;

static void on_gone(void *data)
{
    (void)data;
    gone++;
}

static void set_up_launcher(void)
{
    int ends[2];
    set_up();
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends), 0);
    launcher_pid = fork();
    if (launcher_pid == 0) {
        close(ends[0]);
        _exit(launcher_serve(ends[1]));
    }
    close(ends[1]);
    launcher = launcher_new(loop, ends[0], on_gone, NULL);
    ck_assert_ptr_nonnull(launcher);
}

static void tear_down_launcher(void)
{
    launcher_free(launcher);
    ck_assert_int_eq(waitpid(launcher_pid, NULL, 0), launcher_pid);
    tear_down();
}

TEST(a_launcher_tells_what_cannot_start, BY_LAUNCHER)
{
    const char *argv[] = {"/no/such/program", NULL};
    run(argv, 5000);
    ck_assert_int_eq(outcome.end, EXEC_NOT_STARTED);
    ck_assert_int_eq(exec_err_of(outcome.code), ERR_NOT_FOUND);
    ck_assert_str_eq(outcome.err, "start '/no/such/program': No such file or directory");
}

TEST(only_who_may_gains_privileges, BY_LAUNCHER)
{
    const char *argv[] = {"/bin/grep", "NoNewPrivs", "/proc/self/status", NULL};
    struct exec_params params = params_for(argv);
    run(argv, 5000);
    ck_assert_str_eq(outcome.out, "NoNewPrivs:\t1\n");
    memset(&outcome, 0, sizeof(outcome));
    params.may_gain = true;
    start(&params);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    ck_assert_str_eq(outcome.out, "NoNewPrivs:\t0\n");
}

/* One has a secret on its standard input, the other one is of the same user and looks. */
TEST(programs_do_not_read_each_other, BY_LAUNCHER)
{
    char script[64], dir[32];
    const char *waits[] = {"/bin/sh", "-c", "echo $$; read -r secret", NULL};
    const char *looks[] = {"/bin/sh", "-c", script, NULL};
    struct outcome first;
    struct exec_params params = params_for(waits);
    params.on_output = on_output;
    params.has_input = true;
    start(&params);
    ck_assert(wait_until(loop, has_streamed, &outcome, 5000));
    snprintf(dir, sizeof(dir), "/proc/%ld", strtol(outcome.streamed, NULL, 10));
    first = outcome;
    snprintf(script, sizeof(script), "cat %s/fd/0", dir);
    struct exec_params look = params_for(looks);
    struct outcome other = {.calls = 0};
    look.data = &other;
    look.timeout_ms = 2000; /* it would wait for the secret */
    struct exec *exec;
    struct errbuf e;
    ck_assert_int_eq(exec_start(&exec, loop, &look, NULL, &e), ERR_OK);
    ck_assert(wait_until(loop, is_done, &other, 10000));
    exec_close_input(first.exec);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    ck_assert_int_eq(other.end, EXEC_EXITED);
    ck_assert_msg(strstr(other.err, "fd/0: Permission denied") != NULL, "%s", other.err);
}

/* What keeps them apart leaves files alone. */
TEST(programs_move_files_as_ever, BY_LAUNCHER)
{
    const char *argv[] = {"/bin/sh", "-c",
                          "d=$(mktemp -d) && cd $d && mkdir a b && touch a/x && ln a/x b/y && "
                          "mv a/x b && ls b; rm -r $d",
                          NULL};
    run(argv, 5000);
    ck_assert_str_eq(outcome.err, "");
    ck_assert_str_eq(outcome.out, "x\ny\n");
}

TEST(a_launcher_that_ends_takes_nobody_along, BY_LAUNCHER)
{
    const char *argv[] = {"/bin/sleep", "20", NULL};
    struct exec_params params = params_for(argv);
    start(&params);
    /* Until its exec the child shares the launcher's socket, and the clock waits for no orphan. */
    clock_await_idle();
    kill(launcher_pid, SIGKILL);
    ck_assert(wait_until(loop, is_done, &outcome, 5000));
    ck_assert_int_eq(outcome.end, EXEC_NOT_STARTED);
    ck_assert_int_eq(gone, 1);
    struct exec *exec;
    struct errbuf e;
    ck_assert_int_ne(exec_start(&exec, loop, &params, NULL, &e), ERR_OK);
}

#define ALSO_BY_LAUNCHER(name) TEST_VARIANT(launched_##name, name, BY_LAUNCHER)
ALSO_BY_LAUNCHER(exit_status_and_both_outputs);
ALSO_BY_LAUNCHER(hanging_child_ends_at_its_deadline);
ALSO_BY_LAUNCHER(child_that_ignores_sigterm_is_killed);
ALSO_BY_LAUNCHER(stopped_child_ends_at_its_deadline);
ALSO_BY_LAUNCHER(whole_group_ends_at_the_deadline);
ALSO_BY_LAUNCHER(output_is_capped_and_drained);
ALSO_BY_LAUNCHER(output_of_exactly_the_cap_is_whole);
ALSO_BY_LAUNCHER(endless_output_ends_at_the_deadline);
ALSO_BY_LAUNCHER(signal_is_told);
ALSO_BY_LAUNCHER(grandchild_that_holds_the_pipe_is_killed);
ALSO_BY_LAUNCHER(grandchild_that_left_the_group_does_not_hold_us_up);
ALSO_BY_LAUNCHER(cancel_leads_to_the_callback);
ALSO_BY_LAUNCHER(child_that_nobody_listens_to_ends_by_itself);
ALSO_BY_LAUNCHER(child_with_input_and_streamed_output);
ALSO_BY_LAUNCHER(many_at_once);

SUITE(.setup = set_up, .teardown = tear_down);
