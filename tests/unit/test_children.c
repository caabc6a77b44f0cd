/* Which processes the supervisor considers hanging, and what it accepts from them. Nothing is
 * started: the test is at the other end of each control link. Signals are counted. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/sys/link.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/conf_fixture.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>

enum { PID = 4711, LONG_MS = 3600000 };

static struct supervisor s;
static int kills, applied, refused, replies;
static int controls[CONF_ROLES]; /* the ends of the processes */

int kill(pid_t pid, int signal_)
{
    ck_assert(pid == PID && signal_ == SIGKILL);
    kills++;
    return 0;
}

/* ---- what the rest of the supervisor would do */

void supervisor_apply(struct supervisor *supervisor, const Ephor__PolicyApply *apply)
{
    (void)supervisor, (void)apply;
    applied++;
}

void offer_send(struct supervisor *supervisor, const struct conf *conf, bool asked,
                const Ephor__PolicyApply *apply)
{
    (void)supervisor, (void)conf, (void)asked, (void)apply;
}

void logins_on_result(struct supervisor *supervisor, const Ephor__LoginResult *result)
{
    (void)supervisor;
    (void)result;
    ck_abort_msg("no login test was started");
}

void offer_require_restart(struct supervisor *supervisor, const Ephor__PolicyApply *apply,
                           const char *setting)
{
    offer_refuse(supervisor, apply, setting);
}

void offer_refuse(struct supervisor *supervisor, const Ephor__PolicyApply *apply, const char *text)
{
    (void)supervisor, (void)apply, (void)text;
    refused++;
}

pid_t programs_start(const struct supervisor *supervisor, Ephor__Role role, uint32_t instance,
                     const char *user, int control_fd)
{
    (void)supervisor, (void)instance, (void)user;
    controls[role] = fcntl(control_fd, F_DUPFD_CLOEXEC, 0);
    return PID;
}

void offer_on_new_policy(struct supervisor *supervisor)
{
    (void)supervisor;
}

void offer_on_reply(struct supervisor *supervisor, const Ephor__PolicyReply *reply)
{
    (void)supervisor, (void)reply;
    replies++;
}

void offer_share(struct supervisor *supervisor, int fd)
{
    (void)supervisor, (void)fd;
}

/* ---- */

TEST(who_gives_no_sign_of_life_is_ended)
{
    s.child_count = 1;
    s.children[0] = (struct child){.supervisor = &s, .role = EPHOR__ROLE__STATUS, .pid = PID};
    s.children[0].alive_ms = now_mono_ms() - LONG_MS;
    s.watched_ms = now_mono_ms();
    children_watch(&s);
    ck_assert_int_eq(kills, 1);
}

/* The signs may wait to be read: a directory service was slow, or the machine stood still. */
TEST(nobody_is_judged_by_a_supervisor_that_was_held_up)
{
    s.child_count = 1;
    s.children[0] = (struct child){.supervisor = &s, .role = EPHOR__ROLE__STATUS, .pid = PID};
    s.children[0].alive_ms = s.watched_ms = now_mono_ms() - LONG_MS;
    children_watch(&s);
    children_watch(&s);
    ck_assert_int_eq(kills, 0);
}

static void ignore_message(void *data, const Ephor__Message *m, int fd)
{
    (void)data, (void)m;
    if (fd >= 0)
        close(fd);
}

static void ignore_close(void *data, const char *reason)
{
    (void)data, (void)reason;
}

/* A process sends a request to apply the file, with a token or a connection as proof, and a reply
 * of the quorum process, which marks the end of what it sent. */
static void send_as(Ephor__Role role, const char *token, int proof)
{
    static const struct link_ops ops = {ignore_message, ignore_close};
    struct link *link = link_new(s.loop, fcntl(controls[role], F_DUPFD_CLOEXEC, 0), &ops, NULL);
    Ephor__PolicyApply apply = EPHOR__POLICY_APPLY__INIT;
    Ephor__PolicyReply reply = EPHOR__POLICY_REPLY__INIT;
    Ephor__Caller caller = EPHOR__CALLER__INIT;
    Ephor__Alive alive = EPHOR__ALIVE__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    struct child *child = s.children;
    while (child->role != role)
        child++;
    caller.token = (char *)(uintptr_t)(token == NULL ? "" : token);
    m.caller = token == NULL ? NULL : &caller;
    m.body_case = EPHOR__MESSAGE__BODY_POLICY_APPLY;
    m.policy_apply = &apply;
    link_send(link, &m, proof);
    m.caller = NULL;
    m.body_case = EPHOR__MESSAGE__BODY_POLICY_REPLY;
    m.policy_reply = &reply;
    link_send(link, &m, -1);
    alive.errors = child->errors + 1;
    m.body_case = EPHOR__MESSAGE__BODY_ALIVE;
    m.alive = &alive;
    link_send(link, &m, -1);
    ASSERT_EVENTUALLY(s.loop, child->errors == alive.errors);
    link_free(link);
}

/* One end of a connection: to our socket, or of a pair that a process made for itself. */
static int connect_to(const char *path, int *listener)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int client = socket(AF_UNIX, SOCK_STREAM, 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    *listener = socket(AF_UNIX, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(*listener, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(*listener, 1), 0);
    ck_assert_int_eq(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    return client;
}

/* What a compromised process can make the supervisor do: see SECURITY.md. */
TEST(only_the_status_process_with_an_administrator_applies_the_file)
{
    struct conf_test t;
    char text[512], path[100];
    int pair[2], listener;
    conf_test_init(&t);
    snprintf(path, sizeof(path), "%s/ctl.sock", t.directory);
    snprintf(
        text, sizeof(text),
        "name = \"t\"; local : { user = \"\"; operator_group = \"\"; checkers = 1; "
        "socket = \"%s\"; state_dir = \"%s/absent\"; canaries = []; }; http : { listen = []; };\n",
        path, t.directory);
    conf_test_must_load_text(&t, text);
    s = (struct supervisor){.loop = loop_new(), .conf = t.conf, .results_fd = -1};
    children_init(&s);
    children_start(&s);
    applied = refused = replies = 0;

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
    send_as(EPHOR__ROLE__STATUS, NULL, -1);
    send_as(EPHOR__ROLE__STATUS, "ephor_0123", -1);
    send_as(EPHOR__ROLE__STATUS, NULL, pair[0]); /* root's, but nobody asked through it */
    ck_assert_int_eq(refused, 3);
    send_as(EPHOR__ROLE__CHECKER, NULL, -1);
    send_as(EPHOR__ROLE__ACTOR, NULL, -1);
    ck_assert_int_eq(refused, 3);
    ck_assert_int_eq(replies, 0);
    send_as(EPHOR__ROLE__QUORUM, NULL, -1);
    ck_assert_int_eq(replies, 1);
    ck_assert_int_eq(applied, 0);

    int client = connect_to(path, &listener), served = accept(listener, NULL, NULL);
    send_as(EPHOR__ROLE__QUORUM, NULL, served);
    ck_assert_int_eq(applied, 0);
    send_as(EPHOR__ROLE__STATUS, NULL, served); /* whoever started ephord may */
    ck_assert_int_eq(applied, 1);
    close(client);
    send_as(EPHOR__ROLE__STATUS, NULL, served); /* that one has gone */
    ck_assert_int_eq(applied, 1);

    const int fds[] = {pair[0], pair[1], listener, served};
    for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
        close(fds[i]);
    for (int role = 0; role < CONF_ROLES; role++)
        if (controls[role] > 0)
            close(controls[role]);
    children_close(&s);
    loop_free(s.loop);
    conf_test_close(&t);
}

SUITE(.setup = clock_use_virtual);
