/* Remote checks from one end to the other: a checker's end, an actor's end over a real link, and
 * the program for nodes, running here. What comes of a plugin has to be the same as without all
 * that.
 */
#include "checks/agent.h"
#include "checks/cause.h"
#include "checks/remote_check.h"
#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"
#include "tests/unit/observe_fixture.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

enum { BEAT_MS = 100 };

static struct observe t;
static struct actor actor;
static struct actor_node node;
static struct link *link_to_actor;
static struct timer *beat;
static int fds_idle;
static Ephor__Policy policy;
static Ephor__Node policy_node;
static Ephor__Check check;
static Ephor__Node *policy_nodes[] = {&policy_node};
static Ephor__Check *checks[] = {&check};

static void on_beat(void *data)
{
    remote_checks_run(data);
}

static void on_message(void *data, const Ephor__Message *m, int fd)
{
    ck_assert_int_eq(fd, -1);
    ck_assert_int_eq(m->body_case, EPHOR__MESSAGE__BODY_REMOTE_CHECK_DONE);
    remote_checks_take(data, m->remote_check_done);
}

static void on_close(void *data, const char *reason)
{
    (void)reason;
    remote_checks_set_link(data, NULL);
}

static void connect_both(void)
{
    static const struct link_ops ops = {on_message, on_close};
    int ends[2];
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    remote_checks_add_checker(&actor, 0, ends[0]);
    link_to_actor = link_new(t.context.loop, ends[1], &ops, t.context.remote_checks);
    remote_checks_set_link(t.context.remote_checks, link_to_actor);
}

static void set_up(void)
{
    clock_use_virtual();
    observe_init(&t);
    fds_idle = count_fds();
    memset(&actor, 0, sizeof(actor));
    memset(&node, 0, sizeof(node));
    ephor__policy__init(&policy);
    ephor__node__init(&policy_node);
    ephor__check__init(&check);
    policy_node.name = (char *)(uintptr_t)"n1";
    policy.nodes = policy_nodes;
    policy.checks = checks;
    policy.n_nodes = policy.n_checks = 1;
    check.id = (char *)(uintptr_t)"node/n1/own";
    check.kind = EPHOR__CHECK_KIND__NODE_PLUGIN;
    check.scope = EPHOR__SCOPE__NODE;
    check.timeout_ms = HANG_MS;
    check.timeout_state = EPHOR__STATE__STATE_CRITICAL;
    actor.loop = t.context.loop;
    actor.nodes = &node;
    actor.policy = &policy; /* and its bytes, see ask() */
    node.actor = &actor;
    node.phase = NODE_WARM;
    node.is_local = true;
    text_copy(node.name, sizeof(node.name), "n1");
    t.context.remote_checks = remote_checks_new();
    connect_both();
    beat = timer_new(t.context.loop, on_beat, &actor);
    timer_start(beat, BEAT_MS, BEAT_MS);
}

/* What starts programs keeps one descriptor for the loop's life. */
static bool is_quiet(void *data)
{
    return count_fds() <= *(const int *)data + 1;
}

static void tear_down(void)
{
    remote_checks_cancel(&node);
    remote_checks_close(&actor);
    free(actor.policy_bytes.data);
    timer_free(beat);
    link_free(link_to_actor);
    wait_until(t.context.loop, is_quiet, &fds_idle, 10000); /* the program ends */
    remote_checks_free(t.context.remote_checks);
    observe_close(&t);
}

static const struct observation *ask(const char *const *argv, size_t count)
{
    check.argv = (char **)(uintptr_t)argv;
    check.n_argv = count;
    free(actor.policy_bytes.data);
    actor.policy_bytes.data = malloc(ephor__policy__get_packed_size(&policy));
    ck_assert_ptr_nonnull(actor.policy_bytes.data);
    actor.policy_bytes.len = ephor__policy__pack(&policy, actor.policy_bytes.data);
    remote_checks_adopt(&actor);
    return observe(&t, &check);
}

#define ASK(...)                            \
    ask((const char *const[]){__VA_ARGS__}, \
        sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))

/* ---------------------------------------------------------------- plugins */

static const char *const plugins[][4] = {
    {"/exit_with.sh", "0", "FINE - a b | x=1;2;3"},
    {"/exit_with.sh", "1", "'quoted' \"twice\" $HOME `id` \\n *"},
    {"/exit_with.sh", "2", " blanks at both ends "},
    {"/exit_with.sh", "3", ""},
    {"/exit_with.sh", "4", "said"},
    {"/exit_with.sh", "127", "said"},
    {"/exit_with.sh", "2", "one\ntwo | a=1\nthree | b=2\nc=3"},
    {"/only_stderr.sh"},
    {"/by_signal.sh", "SEGV"},
    {"/by_signal.sh", "KILL"},
};

/* All but the line break: a word that has one cannot be sent. */
static bool can_be_sent(const char *const *words)
{
    return words[2] == NULL || strchr(words[2], '\n') == NULL;
}

TEST(plugins_are_judged_as_if_they_ran_here, .rows = COUNT_OF(plugins))
{
    const char *const *words = plugins[_i];
    char path[512];
    size_t count = 1;
    while (count < 4 && words[count] != NULL)
        count++;
    text_format(path, sizeof(path), "%s%s", TEST_PLUGINS, words[0]);
    const char *argv[] = {path, words[1], words[2], NULL};
    check.kind = EPHOR__CHECK_KIND__PLUGIN;
    struct observation here = *ask(argv, count);
    check.kind = EPHOR__CHECK_KIND__NODE_PLUGIN;
    const struct observation *there = ask(argv, count);
    if (!can_be_sent(words)) {
        ASSERT_OBSERVED(there, UNKNOWN, "unasked", "line break");
        return;
    }
    ck_assert_int_eq(there->state, here.state);
    ck_assert_str_eq(there->reason, here.reason);
    ck_assert_str_eq(there->output, here.output);
    ck_assert_str_eq(there->perfdata, here.perfdata);
    ck_assert_int_eq(there->is_truncated, here.is_truncated);
}

/* The node's timeout(1) keeps real time, so a plugin waits for this lock instead. */
static int lock_new_file(char *template)
{
    int fd = mkostemp(template, O_CLOEXEC);
    ck_assert_int_eq(flock(fd, LOCK_EX), 0);
    return fd;
}

static void unlock_file(void *data)
{
    close(*(const int *)data);
}

static void expire_and_unlock(void *data)
{
    clock_advance(check.timeout_ms);
    unlock_file(data);
}

TEST(a_timeout_that_the_node_notices_first_is_one)
{
    /* It finds the timeout(1) of await_command, prints that, and sends it the signal of its timer.
     */
    static const char script[] =
        "up() { cut -d' ' -f4 /proc/$(cut -d' ' -f4 /proc/$1/stat)/stat; }; flock $0 true; "
        "for t in $(grep -ls '^[0-9]* (timeout)' /proc/[0-9]*/stat | cut -d/ -f3); do "
        "[ $t != $PPID ] && [ \"$(up $t 2>/dev/null)\" = $(up $PPID) ] && break; t=; done; "
        "tr '\\0' ' ' </proc/$t/cmdline; kill -ALRM $t; exec sleep 1000";
    char path[] = "/tmp/ephor-remote-XXXXXX";
    int fd = lock_new_file(path);
    struct timer *expiry = timer_new(t.context.loop, expire_and_unlock, &fd);
    clock_use_idle(); /* The node sleeps in real time while it ends the processes. */
    ASSERT_OBSERVED(ASK("/bin/sh", "-c", "exit 124"), UNKNOWN, "bad-exit", "exit status 124");
    timer_stop(beat);
    timer_start(expiry, BEAT_MS, 0);
    ASSERT_OBSERVED(ASK("/bin/sh", "-c", script, path), CRITICAL, "hung", "timeout 60 cat");
    timer_free(expiry);
    unlink(path);
}

TEST(several_lines_come_as_they_are)
{
    const struct observation *o =
        ASK("/bin/sh", "-c", "echo 'one | a=1'; echo two; echo; echo 'three | b=2'; echo c=3");
    ASSERT_OBSERVED(o, OK, "", "one\ntwo\n\nthree");
    ck_assert_str_eq(o->perfdata, "a=1 b=2 c=3");
}

TEST(what_hangs_is_critical_and_not_begun_twice)
{
    char count[] = "/tmp/ephor-errand-XXXXXX", script[256];
    int fd = lock_new_file(count);
    text_format(script, sizeof(script), "echo begun | tee -a %s; trap '' TERM; flock %s true",
                count, count);
    for (int i = 0; i < 2;
         i++) /* for the second time it waits for its turn in vain, and hangs, too */
        ASSERT_OBSERVED(ASK("/bin/sh", "-c", script), CRITICAL, "hung", "no answer within 1m");
    char text[64] = "";
    ck_assert_int_gt(read(fd, text, sizeof(text) - 1), 0);
    close(fd);
    unlink(count);
    ck_assert_str_eq(text, "begun\n");
}

/* ---------------------------------------------------------------- figures */

TEST(figures_are_judged)
{
    char *params[] = {(char *)(uintptr_t)"warning=~:-1"};
    check.kind = EPHOR__CHECK_KIND__NODE_FIGURE;
    check.type = (char *)(uintptr_t)"load";
    ASSERT_OBSERVED(ASK("load"), OK, "", "load ");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(ASK("load"), WARNING, "threshold", "load ");
    ASSERT_OBSERVED(ASK("disk", "/"), WARNING, "threshold", "/ is ");
    ASSERT_OBSERVED(ASK("disk", "/", "/no/such"), CRITICAL, "threshold", "No such file");
    ASSERT_OBSERVED(ASK("memory"), WARNING, "threshold", "of memory in use");
    ASSERT_OBSERVED(ASK("process", "no such"), WARNING, "threshold", "0 processes");
    ASSERT_OBSERVED(ASK("file", "/no/such"), CRITICAL, "threshold", "there is no /no/such");
}

/* ---------------------------------------------------------------- secrets */

static void on_position(void *data, const Ephor__RemoteCheckDone *done)
{
    ck_assert_str_eq((const char *)done->out.data, "primary 12345678\n");
    ck_assert_str_eq((const char *)done->err.data, "PIN *");
    *(bool *)data = true;
}

static bool is_true(void *data)
{
    return *(const bool *)data;
}

TEST(secrets_are_masked_only_in_what_is_not_parsed)
{
    const char *const argv[] = {"/bin/sh", "-c", "echo primary 12345678; echo PIN 12345678 >&2"};
    bool is_answered = false;
    mask_add("12345678", 8);
    const struct observation *o = ASK("/bin/echo", "PIN 12345678 | sent=12345678");
    ck_assert_str_eq(o->output, "PIN *");
    ck_assert_str_eq(o->perfdata, "sent=12345678");
    check.argv = (char **)(uintptr_t)argv;
    check.n_argv = 3;
    remote_checks_ask(&node, &check, 1, on_position, &is_answered);
    ck_assert(wait_until(t.context.loop, is_true, &is_answered, 10000));
}

/* ---------------------------------------------------------------- resource agents */

TEST(agents_are_judged_by_their_status)
{
    static const struct {
        int status;
        Ephor__State state;
        const char *err, *text;
    } rows[] = {
        {0, EPHOR__STATE__STATE_OK, "Dec 9 INFO: fine", "running"},
        {8, EPHOR__STATE__STATE_OK, "", "running as promoted"},
        {190, EPHOR__STATE__STATE_WARNING, "disk", "running, but degraded: disk"},
        {7, EPHOR__STATE__STATE_CRITICAL, "Dec 9 INFO: not there", "not running"},
        {1, EPHOR__STATE__STATE_CRITICAL, "no answer\nmore", "failed: no answer"},
        {5, EPHOR__STATE__STATE_UNKNOWN, "no nginx", "not installed: no nginx"},
        {6, EPHOR__STATE__STATE_UNKNOWN, "line 3", "not configured: line 3"},
        {2, EPHOR__STATE__STATE_UNKNOWN, "", "wrong parameters"},
        {99, EPHOR__STATE__STATE_UNKNOWN, "", "exit 99"},
    };
    struct observation o;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct exec_result result = {
            .code = rows[i].status, .err = rows[i].err, .err_size = strlen(rows[i].err)};
        agent_judge(&result, EPHOR__AGENT_ROLE__ROLE_ANY, &o);
        ck_assert_int_eq(o.state, rows[i].state);
        ck_assert_str_eq(o.output, rows[i].text);
    }
    check.kind = EPHOR__CHECK_KIND__NODE_AGENT;
    ASSERT_OBSERVED(ASK("agent", "web", "ocf:x:nosuch"), UNKNOWN, "unasked", "no resource agent");
}

TEST(a_degraded_service_is_not_taken_for_a_signal, .rows = 2,
     .omit = !need_file("/usr/lib/ocf/resource.d", "resource-agents"))
{
    char path[] = "/tmp/ephor-agent-XXXXXX", name[64];
    int fd = mkstemp(path);
    ck_assert_int_gt(dprintf(fd, "#!/bin/sh\nexit %d\n", 190 + _i), 0);
    ck_assert_int_eq(fchmod(fd, 0755), 0);
    close(fd);
    text_format(name, sizeof(name), "ocf:../../../../tmp:%s", strrchr(path, '/') + 1);
    check.kind = EPHOR__CHECK_KIND__NODE_AGENT;
    ASSERT_OBSERVED(ASK("agent", "web", name), WARNING, "agent", "degraded");
    unlink(path);
}

TEST(agents_are_judged_by_their_role)
{
    static const struct {
        Ephor__AgentRole role;
        int status;
        Ephor__State state;
        const char *text;
    } rows[] = {
        {EPHOR__AGENT_ROLE__ROLE_STOPPED, 7, EPHOR__STATE__STATE_CRITICAL, "not running"},
        {EPHOR__AGENT_ROLE__ROLE_STOPPED, 0, EPHOR__STATE__STATE_WARNING, "active on another node"},
        {EPHOR__AGENT_ROLE__ROLE_STANDBY, 0, EPHOR__STATE__STATE_OK, "running"},
        {EPHOR__AGENT_ROLE__ROLE_STANDBY, 8, EPHOR__STATE__STATE_WARNING,
         "although it is promoted on another node"},
        {EPHOR__AGENT_ROLE__ROLE_PROMOTED, 8, EPHOR__STATE__STATE_OK, "running as promoted"},
        {EPHOR__AGENT_ROLE__ROLE_PROMOTED, 0, EPHOR__STATE__STATE_WARNING, "but not promoted"},
        {EPHOR__AGENT_ROLE__ROLE_STILL_PROMOTED, 0, EPHOR__STATE__STATE_CRITICAL,
         "but not promoted"},
        {EPHOR__AGENT_ROLE__ROLE_STILL_PROMOTED, 191, EPHOR__STATE__STATE_WARNING, "degraded"},
        {EPHOR__AGENT_ROLE__ROLE_STILL_PROMOTED, 5, EPHOR__STATE__STATE_UNKNOWN, "not installed"},
    };
    struct observation o;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct exec_result result = {.code = rows[i].status, .err = ""};
        agent_judge(&result, rows[i].role, &o);
        ck_assert_msg(o.state == rows[i].state, "row %zu", i);
        ck_assert_msg(strstr(o.output, rows[i].text) != NULL, "row %zu: %s", i, o.output);
        ck_assert_int_eq(strcmp(o.reason, "role") == 0, strchr(o.output, ',') != NULL && i != 7);
    }
}

/* ---------------------------------------------------------------- fence devices */

/* Its agent gets on standard input what it would get if the node had to be switched off. */
TEST(fence_devices_are_asked_here)
{
    char agent[] = "/tmp/ephor-fence-XXXXXX";
    char *options[] = {(char *)(uintptr_t)"ip=10.0.0.9", (char *)(uintptr_t)"plug=3 b"};
    Ephor__Fence fence = EPHOR__FENCE__INIT, *fences[] = {&fence};
    static const char script[] = "#!/bin/sh\nin=$(cat)\n[ \"$in\" = 'action=status\nip=10.0.0.9\n"
                                 "plug=3 b' ] || { echo \"$in\" >&2; exit 1; }\nexit 2\n";
    int fd = mkstemp(agent);
    ck_assert_int_eq(write(fd, script, sizeof(script) - 1), sizeof(script) - 1);
    ck_assert_int_eq(fchmod(fd, 0755), 0);
    close(fd);
    fence.name = (char *)(uintptr_t)"bmc";
    fence.agent = agent;
    fence.options = options;
    fence.n_options = 2;
    policy.fences = fences;
    policy.n_fences = 1;
    check.kind = EPHOR__CHECK_KIND__FENCE_DEVICE;
    node.phase = NODE_WAITING; /* the node itself has nothing to do with it */
    ASSERT_OBSERVED(ASK("bmc"), OK, "", "the node is off");
    fence.n_options = 1;
    ASSERT_OBSERVED(ASK("bmc"), CRITICAL, "agent", "it could not switch the node off: exit 1: ip=");
    fence.secret = (char *)(uintptr_t)"/no/such";
    ASSERT_OBSERVED(ASK("bmc"), UNKNOWN, "unasked", "/no/such is missing on this controller");
    ASSERT_OBSERVED(ASK("other"), UNKNOWN, "unasked", "the device is no longer in the policy");
    unlink(agent);
    policy.n_fences = 0;
}

/* As fence_kdump does. */
TEST(a_fence_agent_without_status_is_asked_otherwise)
{
    char agent[] = "/tmp/ephor-fence-XXXXXX";
    Ephor__Fence fence = EPHOR__FENCE__INIT, *fences[] = {&fence};
    static const char script[] =
        "#!/bin/sh\nread -r action\ncase $action in\n"
        "*=metadata) echo '<actions><action name=\"off\" /></actions>' ;;\n"
        "*=monitor) ;;\n*) echo no such action >&2; exit 1 ;;\nesac\n";
    int fd = mkstemp(agent);
    ck_assert_int_eq(write(fd, script, sizeof(script) - 1), sizeof(script) - 1);
    ck_assert_int_eq(fchmod(fd, 0755), 0);
    close(fd);
    fence.name = (char *)(uintptr_t)"kdump";
    fence.agent = agent;
    policy.fences = fences;
    policy.n_fences = 1;
    check.kind = EPHOR__CHECK_KIND__FENCE_DEVICE;
    ASSERT_OBSERVED(ASK("kdump"), OK, "", "it answers but does not report whether the node is on");
    unlink(agent);
    policy.n_fences = 0;
}

TEST(a_fence_device_says_what_is_wrong_with_it, .rows = 5)
{
    static const struct {
        const char *script;
        uint32_t takes_ms, timeout_ms;
        Ephor__State state;
        const char *output;
    } rows[] = {
        {"", 11000, 30000, EPHOR__STATE__STATE_WARNING, "took 11 s"},
        {"", 11000, 60000, EPHOR__STATE__STATE_OK, "the node is on"},
        {"", 2000, 3000, EPHOR__STATE__STATE_OK, "the node is on"},
        {"printf \"ERROR: no ipmitool\\n\\nERROR: Please use '-h' for usage\\n\\n\" >&2; exit 1", 1,
         30000, EPHOR__STATE__STATE_CRITICAL, "exit 1: ERROR: no ipmitool"},
        {"printf 'a:3: DeprecationWarning: b\\n  import b\\n' >&2; echo no route; exit 1", 1, 30000,
         EPHOR__STATE__STATE_CRITICAL, "exit 1: no route"},
    };
    char agent[] = "/tmp/ephor-fence-XXXXXX";
    Ephor__Fence fence = EPHOR__FENCE__INIT, *fences[] = {&fence};
    int fd = mkstemp(agent);
    ck_assert_int_gt(dprintf(fd, "#!/bin/sh\nflock \"$0\" true\n%s\n", rows[_i].script), 0);
    ck_assert_int_eq(fchmod(fd, 0755), 0);
    close(fd);
    fd = open(agent, O_RDONLY | O_CLOEXEC);
    ck_assert_int_eq(flock(fd, LOCK_EX), 0);
    struct timer *delay = timer_new(actor.loop, unlock_file, &fd);
    timer_start(delay, rows[_i].takes_ms, 0);
    fence.name = fence.agent = agent;
    fence.timeout_ms = rows[_i].timeout_ms;
    policy.fences = fences;
    policy.n_fences = 1;
    check.kind = EPHOR__CHECK_KIND__FENCE_DEVICE;
    const struct observation *o = ASK(agent);
    ck_assert_msg(o->state == rows[_i].state && strstr(o->output, rows[_i].output), "%s",
                  o->output);
    timer_free(delay);
    unlink(agent);
    policy.n_fences = 0;
}

/* ---------------------------------------------------------------- no answer */

TEST(without_a_session_it_is_unknown)
{
    node.phase = NODE_WAITING;
    node.told = REACH_TOLD_DOWN;
    text_copy(node.reported_text, sizeof(node.reported_text), "no route to it");
    ASSERT_OBSERVED(ASK("/bin/true"), UNKNOWN, "unasked", "no route to it");
    ck_assert_int_eq(cause_of(&t.seen.o), EPHOR__CAUSE__CAUSE_NONE);
    node.silence = EPHOR__CAUSE__CAUSE_UNREACHABLE;
    ck_assert_int_eq(cause_of(ASK("/bin/true")), EPHOR__CAUSE__CAUSE_UNREACHABLE);
    node.told = REACH_UNTOLD; /* it is being connected */
    check.timeout_ms = 100;
    ASSERT_OBSERVED(ASK("/bin/true"), UNKNOWN, "unasked", "no SSH session");
    actor.nodes = NULL; /* as with one that is only looked at */
    check.timeout_ms = HANG_MS;
    ASSERT_OBSERVED(ASK("/bin/true"), UNKNOWN, "unasked", "commands cannot run on this node");
    actor.nodes = &node;
}

TEST(only_what_the_policy_asks_is_asked)
{
    ASSERT_OBSERVED(ASK("/bin/true"), OK, "", "");
    char *other[] = {(char *)(uintptr_t)"/bin/false"};
    check.argv = other; /* the actor's policy is read anew only by remote_checks_adopt */
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unasked", "no policy with this check");
}

TEST(without_an_actor_it_is_unknown)
{
    link_free(actor.checkers[0].link);
    actor.checkers[0].link = NULL;
    check.timeout_ms = 100;
    ASSERT_OBSERVED(ASK("/bin/true"), UNKNOWN, "unasked", "actor process");
    ASSERT_OBSERVED(ASK("/bin/true"), UNKNOWN, "unasked", "is not running");
    check.timeout_ms = HANG_MS;
    check_cancel(observe_start(&t, &check));
    ASSERT_OBSERVED(observe_end(&t), UNKNOWN, "canceled", "");
    struct remote_checks *remote_checks = t.context.remote_checks;
    t.context.remote_checks = NULL;
    ASSERT_OBSERVED(ASK("/bin/true"), UNKNOWN, "unsupported", "run there: /bin/true");
    t.context.remote_checks = remote_checks;
}

SUITE(.setup = set_up, .teardown = tear_down);
