#include "tests/access/controller.h"

#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/peers/message_permissions.h"
#include "orchestrator/status/status.h"
#include "orchestrator/supervisor/supervisor.h"
#include "orchestrator/sys/http/http_server_state.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/wrapped.h"
#include "tests/unit/conf_fixture.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/syscall.h>
#include <sys/un.h>

enum { TIMERS_MAX = 256, CONTROL_FD = 900, QUORUM_FD, BEGIN_S = 20000 * 86400 };
enum { TURNS = 64 }; /* libmicrohttpd 1.0 reads the end of a long header in small steps. */

struct test_controller controller;
static struct supervisor supervisor = {.conf_path = "", .checkers = 1};
static Ephor__Setup *setups[CONF_ROLES];
static struct visit visitor;

/* ---------------------------------------------------------------- time */

WRAPPED(now_mono_ms);
WRAPPED(now_wall_ms);
WRAPPED(timer_new);
WRAPPED(timer_start);
WRAPPED(timer_stop);
WRAPPED(timer_free);
WRAPPED(timer_set_slack);
WRAPPED(loop_run);

static struct timer {
    timer_cb *cb;
    void *data;
    bool repeats;
} timers[TIMERS_MAX];
static int timer_count;
static sem_t has_started;

int64_t __wrap_now_mono_ms(void)
{
    return ONE_DAY_MS + controller.passed_ms;
}

int64_t __wrap_now_wall_ms(void)
{
    return BEGIN_S * INT64_C(1000) + controller.passed_ms;
}

struct timer *__wrap_timer_new(struct loop *loop, timer_cb *cb, void *data)
{
    (void)loop;
    PRE(timer_count < TIMERS_MAX);
    timers[timer_count] = (struct timer){cb, data, false};
    return &timers[timer_count++];
}

void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    (void)delay_ms;
    timer->repeats = repeat_ms > 0;
}

void __wrap_timer_stop(struct timer *timer)
{
    timer->repeats = false;
}

void __wrap_timer_free(struct timer *timer)
{
    if (timer != NULL)
        timer->repeats = false;
}

void __wrap_timer_set_slack(struct timer *timer, int64_t slack_ms)
{
    (void)timer, (void)slack_ms;
}

void controller_tick(void)
{
    for (int i = 0; i < timer_count; i++)
        if (timers[i].repeats)
            timers[i].cb(timers[i].data);
}

/* The thread of the process stops here for good, and the test calls its callbacks. */
void __wrap_loop_run(struct loop *loop)
{
    (void)loop;
    sem_post(&has_started);
    while (pause() < 0)
        continue;
}

/* ---------------------------------------------------------------- the other processes */

WRAPPED(link_new);
WRAPPED(link_send);

static struct link {
    const struct link_ops *ops;
    void *data;
} control, quorum, to_children[CONF_ROLES];

struct link *__wrap_link_new(struct loop *loop, int fd, const struct link_ops *ops, void *data)
{
    struct link *link = fd == CONTROL_FD ? &control : &quorum;
    (void)loop;
    *link = (struct link){ops, data};
    return link;
}

void __wrap_link_send(struct link *link, const Ephor__Message *m, int fd)
{
    const struct callers *callers = &supervisor.callers;
    struct errbuf e = {.text = ""};
    if (m->body_case == EPHOR__MESSAGE__BODY_SETUP) {
        ephor__setup__free_unpacked(setups[link - to_children], NULL);
        setups[link - to_children] = message_copy(m->setup);
    } else if (m->caller != NULL) {
        int err = link == &control
                      ? callers_judge(callers, m->caller, fd, TOKEN_ADMIN, true, &e)
                      : message_check_permission(callers, EPHOR__ROLE__STATUS, m, fd, &e);
        ck_assert_msg(err == ERR_OK, "%s was passed on, but %s", visitor.line, e.text);
        controller.sent = message_copy(m);
    }
}

static void deliver(const struct link *link, const Ephor__Message *m, int fd)
{
    link->ops->on_message(link->data, m, fd);
}

void controller_commit(Ephor__Fact *fact)
{
    static uint64_t index;
    Ephor__FeedFact feed = EPHOR__FEED_FACT__INIT;
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    fact->at_ms = now_mono_ms();
    fact->wall_ms = now_wall_ms();
    feed.index = state.commit_index = state.applied_index = ++index;
    feed.term = state.term = 1;
    feed.fact.data = malloc(ephor__fact__get_packed_size(fact));
    feed.fact.len = ephor__fact__pack(fact, feed.fact.data);
    state.leading = state.storage_ok = state.calm = true;
    controller.routes->feed->machine.plans_itself = true; /* No leader logs any steps here. */
    deliver(&quorum, MESSAGE_OF(FEED_FACT, feed_fact, &feed), -1);
    deliver(&quorum, MESSAGE_OF(FEED_STATE, feed_state, &state), -1);
    free(feed.fact.data);
}

/* ---------------------------------------------------------------- clients */

WRAPPED(getpeername);
WRAPPED(getsockname);
WRAPPED(http_server_new);
WRAPPED(http_server_new_secure);

/* Every listener is really an abstract Unix socket without TLS. */
static struct door {
    char name[96];
    struct sockaddr_un address;
    socklen_t size;
    struct http_server *server;
    const struct http_certificate *certificate;
} doors[SERVERS_MAX], *door;

static int pretend_address(const char *text, __SOCKADDR_ARG to, socklen_t *size)
{
    struct sockaddr_storage address = {.ss_family = AF_UNIX};
    if (strcmp(visitor.listener, "ctl") == 0)
        text_copy(((struct sockaddr_un *)&address)->sun_path,
                  sizeof((struct sockaddr_un){0}.sun_path), supervisor.callers.socket_path);
    else
        ck_assert(loop_parse_address(text, 7480, &address) > 0);
    memcpy(to.__sockaddr__, &address, *size);
    return 0;
}

int __wrap_getpeername(int fd, __SOCKADDR_ARG address, socklen_t *size)
{
    (void)fd;
    return pretend_address(visitor.from, address, size);
}

int __wrap_getsockname(int fd, __SOCKADDR_ARG address, socklen_t *size)
{
    (void)fd;
    return pretend_address(visitor.to, address, size);
}

/* This one is replaced instead of wrapped, because its symbol has another name on 32 bits. */
int getsockopt(int fd, int level, int name, void *value, socklen_t *size)
{
    const gid_t groups[] = {70001, visitor.second_gid, 70002};
    if (level != SOL_SOCKET || (name != SO_PEERCRED && name != SO_PEERGROUPS))
        return (int)syscall(SYS_getsockopt, fd, level, name, value, size);
    if (name == SO_PEERCRED) {
        *(struct ucred *)value = (struct ucred){1, visitor.uid, visitor.gid};
    } else if (*size >= sizeof(groups)) {
        memcpy(value, groups, sizeof(groups));
    } else if (visitor.second_gid != 0) {
        *size = sizeof(groups);
        errno = ERANGE;
        return -1;
    }
    return 0;
}

struct http_server *__wrap_http_server_new(struct loop *loop, int fd,
                                           const struct http_limits *limits, http_request_cb *cb,
                                           void *data, struct errbuf *e)
{
    if (cb == routes_answer)
        controller.routes = data;
    door->server = __real_http_server_new(loop, fd, limits, cb, data, e);
    return door->server;
}

struct http_server *__wrap_http_server_new_secure(struct loop *loop, int fd,
                                                  const struct http_certificate *certificate,
                                                  const struct http_limits *limits,
                                                  http_request_cb *cb, void *data, struct errbuf *e)
{
    door->certificate = certificate;
    return __wrap_http_server_new(loop, fd, limits, cb, data, e);
}

static void choose_door(void)
{
    Ephor__Listen m = EPHOR__LISTEN__INIT;
    char name[sizeof(door->name)];
    text_format(name, sizeof(name), "%s %s", visitor.listener, visitor.to);
    for (door = doors; door->server != NULL; door++)
        if (strcmp(door->name, name) == 0)
            return;
    *door = (struct door){.address.sun_family = AF_UNIX, .size = sizeof(door->address)};
    text_copy(door->name, sizeof(door->name), name);
    struct sockaddr *address = (struct sockaddr *)&door->address;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    ck_assert(bind(fd, address, sizeof(sa_family_t)) == 0 && listen(fd, 1) == 0 &&
              __real_getsockname(fd, address, &door->size) == 0);
    m.name = (char *)(uintptr_t)visitor.listener;
    m.is_local = strcmp(m.name, "ctl") == 0;
    deliver(&control, MESSAGE_OF(LISTEN, listen, &m), fd);
}

static void serve(const struct http_certificate *certificate)
{
    door->server->certificate = certificate;
    door->server->turn_end_ms = INT64_MAX;
    for (int turn = 0; turn < TURNS; turn++)
        MHD_run(door->server->mhd);
}

static const char *or_else(const char *text, const char *fallback)
{
    return text != NULL ? text : fallback;
}

int controller_visit(struct visit visit)
{
    visitor = visit;
    visitor.listener = or_else(visit.listener, "http");
    visitor.to = or_else(visit.to, "0.0.0.0");
    visitor.from = or_else(visit.from, "127.0.0.1");
    ephor__message__free_unpacked(controller.sent, NULL);
    controller.sent = NULL;
    if (controller.client > 0)
        close(controller.client);
    choose_door();
    int fd = controller.client = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&door->address, door->size), 0);
    serve(NULL);
    dprintf(fd, "%s HTTP/1.1\r\nHost: %s\r\nContent-Length: %zu\r\n%s\r\n%s", visit.line,
            or_else(visit.host, "localhost"), strlen(or_else(visit.body, "")),
            or_else(visit.headers, ""), or_else(visit.body, ""));
    serve(door->certificate);
    ssize_t size = read(fd, controller.answer, sizeof(controller.answer) - 1);
    controller.answer[size < 0 ? 0 : size] = '\0';
    if (controller.sent == NULL)
        return size <= 0 ? 0 : (int)strtol(controller.answer + strlen("HTTP/1.1"), NULL, 10);
    requests_link(controller.routes->requests, &quorum); /* This frees the place of the request. */
    return PASSED_ON;
}

/* ---------------------------------------------------------------- the configuration */

static void write_files(struct conf_test *t, const char *conf)
{
    char name[64], text[4 * TOKEN_LINE_SIZE] = "", line[TOKEN_LINE_SIZE];
    const struct token tokens[] = {
        {"read", TOKEN_READ, {0}, 0, false, false},
        {"operate", TOKEN_OPERATE, {0}, 0, false, false},
        {"admin", TOKEN_ADMIN, {0}, 0, false, false},
        {"dated", TOKEN_ADMIN, {0}, BEGIN_S + ONE_DAY_MS / 1000, false, false}};
    for (int i = 0; i < COUNT_OF(tokens); i++) {
        struct token token = tokens[i];
        token_hash(token.name, token.hash);
        token_write_line(&token, line);
        text_format(text + strlen(text), TOKEN_LINE_SIZE, "%s\n", line);
    }
    conf_test_write(t, "tokens", text, strlen(text), 0600);
    for (const char *end = conf; (end = strstr(end + 1, ".secret")) != NULL;) {
        const char *begin = (const char *)memrchr(conf, '"', (size_t)(end - conf)) + 1;
        text_format(name, sizeof(name), "%.*s.secret", (int)(end - begin), begin);
        text_format(text, sizeof(text), SECRET("%.*s") "\n", (int)(end - begin), begin);
        conf_test_write(t, name, text, strlen(text), 0600);
    }
}

static void *run_process(void *data)
{
    status_main(0, CONTROL_FD);
    return data;
}

static void start(const struct conf *conf)
{
    Ephor__PeerLink peer = {.role = EPHOR__ROLE__QUORUM};
    Ephor__FeedSnapshot snapshot = EPHOR__FEED_SNAPSHOT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__Leader leader = EPHOR__LEADER__INIT;
    pthread_t thread;
    sem_init(&has_started, 0, 0);
    ck_assert_int_eq(pthread_create(&thread, NULL, run_process, NULL), 0);
    sem_wait(&has_started);
    deliver(&control, MESSAGE_OF(SETUP, setup, setups[EPHOR__ROLE__STATUS]), -1);
    deliver(&control, MESSAGE_OF(PEER_LINK, peer_link, &peer), QUORUM_FD);
    deliver(&quorum, MESSAGE_OF(FEED_SNAPSHOT, feed_snapshot, &snapshot), -1);
    ck_assert_int_eq(VISIT("GET /healthz"), 200);
    adopted.policy = *conf_packed(conf);
    controller_commit(FACT_OF(POLICY, policy, &adopted));
    controller.routes->feed->machine.core->rules = core_rules_max;
    leader.controller = 1;
    controller_commit(FACT_OF(LEADER, leader, &leader));
}

void controller_configure(const char *fmt, ...)
{
    char text[8192] =
        "name = \"test\"; ssh : { key = \"ssh.secret\"; known_hosts = \"hosts.secret\"; };"
        "nodes : { n1 : { address = \"127.0.0.1\"; }; };"
        "checks : { job : { type = \"passive\"; };"
        "           db : { type = \"redis\"; secret_file = \"check.secret\"; }; };"
        "vips : { v : { address = \"192.0.2.7\"; interface = \"eth0\";"
        "  provider : { command = [\"/bin/true\"]; secret_file = \"provider.secret\"; }; }; };"
        "services : { web : { checks = [\"job\", \"db\"]; members = ( { node = \"n1\"; } ); };"
        "  www : { checks = [\"db\"]; vips = [\"v\"]; members = ( { node = \"n1\"; } ); }; };";
    struct conf_test t;
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text + strlen(text), sizeof(text) - strlen(text), fmt, ap);
    va_end(ap);
    conf_test_init(&t);
    write_files(&t, text);
    int err = conf_test_load_text(&t, text, CONF_ELSEWHERE);
    ck_assert_msg(err == ERR_OK, "%s", buf_string(&t.report.errors));
    supervisor.conf = t.conf;
    supervisor.has_cluster = true;
    supervisor.cluster.self.id = 1;
    supervisor.cluster.ca_pem = supervisor.cluster.cert_pem = (char *)(uintptr_t)"";
    supervisor.cluster.key_pem = (char *)(uintptr_t)SECRET("cluster");
    setup_find_operators(&supervisor);
    for (Ephor__Role role = EPHOR__ROLE__CHECKER; role <= EPHOR__ROLE__STATUS; role++)
        setup_send(&(struct child){&supervisor, role, .control = &to_children[role]}, -1);
    message_set_text(&setups[EPHOR__ROLE__STATUS]->history_dir, "");
    if (control.ops == NULL)
        start(t.conf);
    else
        deliver(&control, MESSAGE_OF(SETUP, setup, setups[EPHOR__ROLE__STATUS]), -1);
    conf_test_close(&t);
}

const Ephor__Setup *controller_setup(Ephor__Role role)
{
    return setups[role];
}
