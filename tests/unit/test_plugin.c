/* Plugins: good ones, Debian's, and every way to misbehave. */
#include "checks/cause.h"
#include "checks/perfdata.h"
#include "orchestrator/base/network_plugins.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/unit/observe_fixture.h"

#include <stdio.h>

static struct observe t;

static void set_up(void)
{
    observe_init(&t);
}

static void tear_down(void)
{
    observe_close(&t);
    ck_assert_int_eq(waitpid(-1, NULL, WNOHANG), -1);
}

static bool is_script; /* the check's exit_status */

/* Run argv (ends with NULL) as a plugin. */
static const struct observation *run(uint32_t timeout_ms, Ephor__State timeout_state,
                                     const char *const *argv)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__PLUGIN;
    check.timeout_ms = timeout_ms;
    check.timeout_state = timeout_state;
    check.is_script = is_script;
    check.argv = (char **)(uintptr_t)argv; /* the message's type lacks the const */
    while (argv[check.n_argv] != NULL)
        check.n_argv++;
    return observe(&t, &check);
}

#define RUN(...) run(8000, EPHOR__STATE__STATE_CRITICAL, (const char *const[]){__VA_ARGS__, NULL})

static char plugins[] = TEST_PLUGINS;

static char *plugin(const char *name)
{
    static char path[512];
    snprintf(path, sizeof(path), "%s/%s", plugins, name);
    return path;
}

static const struct observation *run_with(const char *name, const char *first, const char *second)
{
    const char *argv[] = {plugin(name), first, second, NULL};
    return run(8000, EPHOR__STATE__STATE_CRITICAL, argv);
}

TEST(exit_status_is_the_state)
{
    static const struct {
        const char *status;
        Ephor__State state;
    } cases[] = {{"0", EPHOR__STATE__STATE_OK},
                 {"1", EPHOR__STATE__STATE_WARNING},
                 {"2", EPHOR__STATE__STATE_CRITICAL},
                 {"3", EPHOR__STATE__STATE_UNKNOWN}};
    for (int i = 0; i < 4; i++) {
        const struct observation *o =
            run_with("exit_with.sh", cases[i].status, "WORD | a=1\nmore | b=2");
        ck_assert_int_eq(o->state, cases[i].state);
        ck_assert_str_eq(o->reason, "");
        ck_assert_str_eq(o->output, "WORD\nmore");
        ck_assert_str_eq(o->perfdata, "a=1 b=2");
        ck_assert(!o->is_truncated);
    }
}

TEST(other_exits_are_unknown)
{
    ASSERT_OBSERVED(run_with("exit_with.sh", "4", "four"), UNKNOWN, "bad-exit",
                    "exit status 4 is not one of 0 to 3: four");
    ASSERT_OBSERVED(run_with("exit_with.sh", "255", ""), UNKNOWN, "bad-exit", "255");
    ASSERT_OBSERVED(run_with("exit_with.sh", "126", ""), UNKNOWN, "not-executable", "126");
    ASSERT_OBSERVED(run_with("exit_with.sh", "127", ""), UNKNOWN, "not-found", "127");
}

TEST(scripts_succeed_or_fail)
{
    is_script = true;
    ASSERT_OBSERVED(run_with("exit_with.sh", "0", "fine"), OK, "", "fine");
    ASSERT_OBSERVED(run_with("exit_with.sh", "1", "one"), CRITICAL, "script", "exit status 1: one");
    ASSERT_OBSERVED(run_with("exit_with.sh", "3", ""), CRITICAL, "script", "exit status 3");
    ASSERT_OBSERVED(run_with("exit_with.sh", "200", ""), CRITICAL, "script", "exit status 200");
    ASSERT_OBSERVED(run_with("exit_with.sh", "127", ""), UNKNOWN, "not-found", "127");
    is_script = false;
}

TEST(what_cannot_start_is_unknown)
{
    ASSERT_OBSERVED(run_with("missing.sh", NULL, NULL), UNKNOWN, "not-found", "missing.sh");
    ASSERT_OBSERVED(run_with("no_interpreter.txt", NULL, NULL), UNKNOWN, "not-found",
                    "interpreter '/no/such/interpreter' is not installed");
    ASSERT_OBSERVED(run_with("not_executable.sh", NULL, NULL), UNKNOWN, "not-executable",
                    "Permission denied");
    ASSERT_OBSERVED(run_with("no_format.txt", NULL, NULL), UNKNOWN, "not-executable",
                    "byte order mark");
    const char *none[] = {NULL};
    ASSERT_OBSERVED(run(1000, EPHOR__STATE__STATE_CRITICAL, none), UNKNOWN, "unsupported", "0");
}

TEST(timeout_has_the_state_of_the_policy)
{
    const char *hang[] = {plugin("hang.sh"), NULL};
    clock_use_virtual();
    const struct observation *o = run(200, EPHOR__STATE__STATE_CRITICAL, hang);
    ck_assert_int_eq(o->duration_us, 200000);
    ASSERT_OBSERVED(o, CRITICAL, "timeout", "no answer within 200ms: HANG begun");
    o = run(200, EPHOR__STATE__STATE_UNKNOWN, hang);
    ASSERT_OBSERVED(o, UNKNOWN, "timeout", "no answer within 200ms");
}

TEST(signals_are_unknown)
{
    ASSERT_OBSERVED(run_with("by_signal.sh", "SEGV", NULL), UNKNOWN, "signal:SEGV", "dying");
    ASSERT_OBSERVED(run_with("by_signal.sh", "KILL", NULL), UNKNOWN, "signal:KILL", "KILL");
}

TEST(nothing_on_standard_output)
{
    ASSERT_OBSERVED(run_with("only_stderr.sh", NULL, NULL), CRITICAL, "",
                    "(no output on standard output) standard error: library not found");
    ASSERT_OBSERVED(run_with("exit_with.sh", "0", ""), OK, "", "(no output returned from plugin)");
}

TEST(flood_is_cut)
{
    const struct observation *o = run_with("flood.sh", NULL, NULL);
    ASSERT_OBSERVED(o, OK, "", "FLOOD begins\nxxxx");
    ck_assert(o->is_truncated);
    ck_assert_str_eq(o->perfdata, "");
    /* 64 KiB end behind "b=12" */
    o = RUN("/bin/sh", "-c", "echo; head -c 65525 /dev/zero | tr '\\0' x; echo '| a=1 b=1234'");
    ck_assert(o->is_truncated);
    ck_assert_str_eq(o->perfdata, "a=1");
}

TEST(binary_garbage_becomes_text)
{
    const struct observation *o = run_with("binary.sh", NULL, NULL);
    const char *perfdata = o->perfdata;
    struct perfdata_item item;
    int good = 0;
    ASSERT_OBSERVED(o, WARNING, "", "B\xef\xbf\xbd\xef\xbf\xbd IN");
    ck_assert_ptr_null(strstr(o->output, "hidden"));
    while (perfdata_next(&perfdata, &item))
        good++;
    ck_assert_int_eq(good, 2);
}

TEST(grandchild_that_holds_the_pipe)
{
    char path[64];
    snprintf(path, sizeof(path), "/tmp/ephor-test-plugin-%ld", (long)getpid());
    const struct observation *o = run_with("grandchild.sh", path, NULL);
    unlink(path);
    ASSERT_OBSERVED(o, OK, "pipe-held", "PARENT OK");
    ck_assert_str_eq(o->perfdata, "left=1");
}

TEST(cancel_comes_back_once)
{
    char *argv[] = {plugin("hang.sh")};
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.timeout_ms = 10000;
    check.n_argv = 1;
    check.argv = argv;
    struct check_run *hanging = observe_start(&t, &check);
    check_cancel(hanging);
    check_cancel(hanging);
    ASSERT_OBSERVED(observe_end(&t), UNKNOWN, "canceled", "canceled");
}

TEST(unknown_kind_is_told)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = (Ephor__CheckKind)99;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "99");
}

/* Every item of the performance data can be read. */
static void assert_perfdata(const struct observation *o, int wanted)
{
    const char *cursor = o->perfdata;
    struct perfdata_item item;
    int found = 0;
    while (perfdata_next(&cursor, &item))
        found++;
    ck_assert_msg(found >= wanted, "%d items in '%s'", found, o->perfdata);
}

#define NAGIOS "/usr/lib/nagios/plugins/"

/* What plugins of Debian 12 print, word for word. */
TEST(causes_from_what_plugins_print)
{
    static const struct {
        Ephor__State state;
        const char *reason, *output;
        Ephor__Cause cause;
    } cases[] = {
        {0, "", "PING OK - Packet loss = 0%, RTA = 0.04 ms", EPHOR__CAUSE__CAUSE_NONE},
        {2, "", "connect to address 127.0.0.1 and port 1: Connection refused",
         EPHOR__CAUSE__CAUSE_REFUSED},
        {2, "", "connect to address 10.0.0.9 and port 1: No route to host",
         EPHOR__CAUSE__CAUSE_UNREACHABLE},
        {2, "", "CRITICAL - Host Unreachable (10.0.0.9)", EPHOR__CAUSE__CAUSE_UNREACHABLE},
        {2, "", "PING CRITICAL - Packet loss = 100%", EPHOR__CAUSE__CAUSE_SILENT},
        {2, "", "CRITICAL - 10.0.0.9: rta nan, lost 100%", EPHOR__CAUSE__CAUSE_SILENT},
        {1, "", "PING WARNING - Packet loss = 40%, RTA = 0.04 ms", EPHOR__CAUSE__CAUSE_LOSS},
        {1, "", "PING WARNING - Packet loss = 37.5%, RTA = 0.04 ms", EPHOR__CAUSE__CAUSE_LOSS},
        {1, "", "PING WARNING - Packet loss = 0%, RTA = 612.4 ms", EPHOR__CAUSE__CAUSE_SLOW},
        {2, "", "CRITICAL - Socket timeout after 10 seconds", EPHOR__CAUSE__CAUSE_SILENT},
        {2, "timeout", "no answer within 10s: SSH OK - certificate", EPHOR__CAUSE__CAUSE_SILENT},
        {2, "", "TCP CRITICAL - Invalid hostname, address or socket: nosuch",
         EPHOR__CAUSE__CAUSE_NAME},
        {3, "", "Name or service not known", EPHOR__CAUSE__CAUSE_NAME},
        {2, "", "CRITICAL - Certificate 'a' expired on 2026-11-01 10:00 +0000.",
         EPHOR__CAUSE__CAUSE_CERTIFICATE},
        {1, "", "HTTP WARNING: HTTP/1.1 200 OK - 230 bytes in 2.345 second response time",
         EPHOR__CAUSE__CAUSE_SLOW},
        {2, "",
         "HTTP CRITICAL: HTTP/1.1 500 Internal Server Error - 9 bytes in 0.001 second "
         "response time",
         EPHOR__CAUSE__CAUSE_WRONG},
        {2, "",
         "HTTP CRITICAL: HTTP/1.1 200 OK - string 'x' not found on 'http://a/' - 9 bytes in "
         "0.001 second response time",
         EPHOR__CAUSE__CAUSE_WRONG},
        {1, "", "TCP WARNING - 1.023 second response time on 10.0.0.1 port 80",
         EPHOR__CAUSE__CAUSE_SLOW},
        {2, "", "[CRITICAL] - ok=0, critical=1\n\tConnection refused", EPHOR__CAUSE__CAUSE_REFUSED},
        {2, "body", "HTTP 200, but 'refused' is not in the body", EPHOR__CAUSE__CAUSE_WRONG},
        {3, "refusal", "HTTP 401", EPHOR__CAUSE__CAUSE_WRONG},
        {3, "not-found", "no such program", EPHOR__CAUSE__CAUSE_LOCAL},
        {3, "", "UNKNOWN: usage", EPHOR__CAUSE__CAUSE_REPORTED},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct observation o = {.state = cases[i].state, .has_known_words = true};
        text_copy(o.reason, sizeof(o.reason), cases[i].reason);
        text_copy(o.output, sizeof(o.output), cases[i].output);
        ck_assert_msg(cause_of(&o) == cases[i].cause, "'%s' is cause %d", o.output, cause_of(&o));
        o.has_known_words = false;
        bool could_be_any = text_starts_with(o.output, "Name or") || o.output[0] == '[';
        ck_assert_int_eq(cause_of(&o),
                         could_be_any ? EPHOR__CAUSE__CAUSE_REPORTED : cases[i].cause);
        o.has_run_on_node = true;
        ck_assert_int_ne(cause_of(&o), EPHOR__CAUSE__CAUSE_LOCAL);
    }
}

static const struct {
    const char *argv[2];
    bool is_known;
} programs[] = {{{"/usr/lib/nagios/plugins/check_tcp", "-p"}, true},
                {{"/usr/bin/sudo", "/usr/lib/nagios/plugins/check_icmp"}, true},
                {{"/usr/lib/nagios/plugins/check_nrpe", "check_ping"}, false},
                {{"/usr/local/bin/check_tcp_backlog", "-w"}, false}};

TEST(only_network_plugins_have_known_words, .rows = COUNT_OF(programs))
{
    char *argv[] = {strdupa(programs[_i].argv[0]), strdupa(programs[_i].argv[1])};
    ck_assert_int_eq(network_plugin_find(argv, 2) != NETWORK_PLUGIN_NONE, programs[_i].is_known);
}

TEST(debian_plugins_run_unchanged,
     .omit = !need_file(NAGIOS "check_load", "monitoring-plugins-basic"))
{
    uint16_t port;
    char port_text[16];
    int fd = listen_anywhere(&port);
    snprintf(port_text, sizeof(port_text), "%u", (unsigned)port);
    const struct observation *o =
        RUN(NAGIOS "check_load", "-w", "1000,1000,1000", "-c", "2000,2000,2000");
    ASSERT_OBSERVED(o, OK, "", "load average");
    assert_perfdata(o, 3);
    o = RUN(NAGIOS "check_tcp", "-H", "127.0.0.1", "-p", port_text);
    ASSERT_OBSERVED(o, OK, "", "TCP OK");
    assert_perfdata(o, 1);
    close(fd);
    o = RUN(NAGIOS "check_tcp", "-H", "127.0.0.1", "-p", port_text);
    ASSERT_OBSERVED(o, CRITICAL, "", "refused");
    o = RUN(NAGIOS "check_ping", "-H", "127.0.0.1", "-w", "60000,50%", "-c", "60000,80%", "-p",
            "1");
    ASSERT_OBSERVED(o, OK, "", "PING OK");
    assert_perfdata(o, 2);
    o = RUN(NAGIOS "check_http", "-I", "127.0.0.1", "-p", port_text);
    ASSERT_OBSERVED(o, CRITICAL, "", "refused");
    o = RUN(NAGIOS "check_dummy", "1", "so so");
    ASSERT_OBSERVED(o, WARNING, "", "WARNING: so so");
    o = RUN(NAGIOS "check_disk", "--help");
    ck_assert_int_eq(o->state, EPHOR__STATE__STATE_UNKNOWN);
    ck_assert(!o->is_truncated &&
              strstr(o->output, "Send email to") != NULL); /* its last paragraph */
}

SUITE(.setup = set_up, .teardown = tear_down);
