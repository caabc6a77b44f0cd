/* The contract of engine.h with Debian's ZooKeeper, and what only ZooKeeper has: logins, sessions,
 * several servers. */
#include "tests/unit/engine_world.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/external/zookeeper/zookeeper.h"
#include "orchestrator/consensus/external/zookeeper/zookeeper_session.h"
#include "tests/harness/harness.h"
#include "tests/unit/engine_server.h"

#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define JAR "/usr/share/java/zookeeper.jar"

enum { SERVERS_MAX = 3, PATH_SIZE = 128 };

static struct server {
    pid_t pid;
    char endpoint[24], config[PATH_SIZE];
    uint16_t port, peer_port, election_port;
} servers[SERVERS_MAX];
static uint32_t server_count;
static char *endpoints[SERVERS_MAX + 1];
static unsigned generation; /* of the data directories */
static struct backend_settings admin_settings = {.session_ms = 10000, .user = "", .password = ""};
static struct zookeeper_session *admin;
static struct controller *const first = &world.controllers[1];

static char *text(const char *constant)
{
    return (char *)(uintptr_t)constant;
}

/* A session that works. Each use blocks the loop for a moment. */
static zhandle_t *handle(void)
{
    for (int64_t deadline_ms = now_mono_ms() + WORLD_DEADLINE_MS;;) {
        if (admin == NULL)
            admin = zookeeper_session_new(&admin_settings);
        zhandle_t *zh = zookeeper_session_handle(admin, NULL);
        for (int turns = 0; turns < 200 && zoo_state(zh) != ZOO_CONNECTED_STATE; turns++)
            world_turn(deadline_ms, "ZooKeeper answers");
        if (zoo_state(zh) == ZOO_CONNECTED_STATE && zoo_exists(zh, "/", 0, NULL) == ZOK)
            return zh;
        zookeeper_session_drop(admin);
        admin = NULL;
    }
}

static void configure(uint32_t i)
{
    char dir[PATH_SIZE], id[PATH_SIZE];
    text_format(dir, sizeof(dir), "%s/zookeeper-%u-%u", world.dir, generation, i);
    text_format(id, sizeof(id), "%s/myid", dir);
    text_format(servers[i].config, PATH_SIZE, "%s/zoo.cfg", dir);
    mkdir(dir, 0700);
    FILE *file = fopen(id, "w");
    fprintf(file, "%u\n", i + 1);
    fclose(file);
    file = fopen(servers[i].config, "w");
    fprintf(file,
            "dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%u\ntickTime=%d\ninitLimit=40\n"
            "syncLimit=5\nadmin.enableServer=false\npreAllocSize=1024\n",
            dir, servers[i].port, world_is_measured() ? 2000 : 500);
    for (uint32_t j = 0; j < server_count && server_count > 1; j++)
        fprintf(file, "server.%u=127.0.0.1:%u:%u\n", j + 1, servers[j].peer_port,
                servers[j].election_port);
    fclose(file);
}

static void start_server(uint32_t i)
{
    char log[PATH_SIZE];
    text_format(log, sizeof(log), "%s/zookeeper.log", world.dir);
    /* clang-format off */
    servers[i].pid = server_start(log, (const char *[]){
        "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData",
        world_is_measured() ? "-XX:TieredStopAtLevel=4" : "-XX:TieredStopAtLevel=1", "-cp", JAR,
        "org.apache.zookeeper.server.quorum.QuorumPeerMain", servers[i].config, NULL});
    /* clang-format on */
}

static void set_down(bool is_down)
{
    for (uint32_t i = 0; i < server_count; i++) {
        server_kill(&servers[i].pid);
        if (!is_down)
            start_server(i);
    }
}

static void lose_data(void)
{
    generation++;
    for (uint32_t i = 0; i < server_count; i++)
        configure(i);
    set_down(false);
}

/* A new ensemble in place of the one that runs. */
static void start_ensemble(uint32_t count)
{
    set_down(true);
    server_count = count;
    for (uint32_t i = 0; i < count; i++) {
        servers[i].port = free_port();
        servers[i].peer_port = free_port();
        servers[i].election_port = free_port();
        text_format(servers[i].endpoint, sizeof(servers[i].endpoint), "127.0.0.1:%u",
                    servers[i].port);
        admin_settings.endpoints[i] = endpoints[i] = servers[i].endpoint;
    }
    world.setup.n_endpoints = admin_settings.endpoint_count = count;
    lose_data();
    handle();
}

static void prepare(Ephor__EngineSetup *setup, const char *dir)
{
    (void)dir;
    setup->endpoints = endpoints;
    setup->prefix = text("/ephor/t");
    if (world_is_measured())
        setup->session_ms = 4000;
    start_ensemble(world_is_measured() ? 3 : 1);
}

static void clean_up(void)
{
    zookeeper_session_drop(admin);
    set_down(true);
}

/* What ZooKeeper does when it ends the holder's session. */
static void end_hold(void)
{
    zoo_delete(handle(), "/ephor/t/lock", -1);
}

static uint64_t count_records(void)
{
    struct Stat stat;
    ck_assert_int_eq(zoo_exists(handle(), "/ephor/t/log", 0, &stat), ZOK);
    return (uint64_t)stat.numChildren;
}

/* ---------------------------------------------------------------- ZooKeeper's own */

TEST(the_nodes_of_a_user_are_closed_to_others)
{
    char byte;
    world.setup.user = text("ephor");
    world.setup.password = text("right");
    world_start(1);
    world_commit(1, 1);
    ck_assert_int_eq(zoo_get(handle(), "/ephor/t/log/1", 0, &byte, &(int){1}, NULL), ZNOAUTH);
    ck_assert_int_eq(zoo_delete(handle(), "/ephor/t/lock", -1), ZNOAUTH);
    world.setup.password = text("wrong");
    engine_reload(first->engine, &world.setup);
    AWAIT(first->storage_err == ERR_DENIED);
    ck_assert_ptr_nonnull(strstr(first->storage_text, "quorum.secret_file"));
    world.setup.password = text("right");
    engine_reload(first->engine, &world.setup);
    world_commit(1, 1);
}

static const char *warning(void)
{
    struct engine_status status;
    engine_status(first->engine, &status);
    return status.warning;
}

TEST(a_prefix_that_any_client_may_change_is_reported)
{
    ck_assert_int_eq(zoo_create(handle(), "/ephor", "", 0, &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0), ZOK);
    ck_assert_int_eq(zoo_create(handle(), "/ephor/t", "", 0, &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0),
                     ZOK);
    world.setup.user = text("ephor");
    world.setup.password = text("right");
    world_start(1);
    world_commit(1, 1);
    AWAIT(strstr(warning(), "any client of ZooKeeper may change /ephor/t,") != NULL);
    zoo_add_auth(handle(), "digest", "ephor:right", (int)strlen("ephor:right"), NULL, NULL);
    ck_assert_int_eq(zoo_set_acl(handle(), "/ephor/t", -1, &ZOO_CREATOR_ALL_ACL), ZOK);
    AWAIT(warning()[0] == '\0');
}

/* Replaces the library's function: since ZooKeeper 3.8.4 it needs the right to read, as `get`
 * always did, but Debian 12 has 3.8.0. */
int zoo_exists(zhandle_t *zh, const char *path, int watch, struct Stat *stat)
{
    char byte;
    return zoo_get(zh, path, watch, &byte, &(int){1}, stat);
}

TEST(the_parent_of_the_prefix_need_not_be_readable)
{
    struct ACL create_only = {ZOO_PERM_CREATE, ZOO_ANYONE_ID_UNSAFE};
    const struct ACL_vector acl = {1, &create_only};
    ck_assert_int_eq(zoo_create(handle(), "/ephor", "", 0, &acl, 0, NULL, 0), ZOK);
    world_start(1);
    AWAIT(first->is_leading || first->storage_err == ERR_DENIED);
    ck_assert_msg(first->is_leading, "%s", first->storage_text);
}

/* Until then, the failure of another one would leave no majority. */
static void await_server(uint32_t i)
{
    zookeeper_session_drop(admin);
    admin = NULL;
    admin_settings.endpoints[0] = servers[i].endpoint;
    admin_settings.endpoint_count = 1;
    handle();
}

TEST(any_one_server_may_hang_or_die, .rows = 2)
{
    start_ensemble(3);
    world_grow(2);
    for (uint32_t i = 0; i < 3; i++) {
        for (uint32_t other = 0; other < 3; other++)
            await_server(other);
        kill(servers[i].pid, _i == 0 ? SIGSTOP : SIGKILL);
        world_commit(3, 1);
        AWAIT(world_agrees());
        server_kill(&servers[i].pid);
        start_server(i);
    }
}

/* It goes on answering reads until it notices. */
TEST(a_server_without_a_quorum_confirms_nothing, .rows = 3)
{
    start_ensemble(3);
    endpoints[0] = servers[_i].endpoint;
    world.setup.n_endpoints = 1;
    world_start(1);
    world_commit(1, 1);
    for (int i = 0; i < 3; i++) {
        if (i == _i)
            continue;
        kill(servers[i].pid, SIGSTOP);
        waitpid(servers[i].pid, NULL, WUNTRACED);
    }
    int64_t lost_ms = now_mono_ms();
    while (first->is_leading) {
        ck_assert_int_le(engine_fresh_since(first->engine), lost_ms);
        world_turn(lost_ms + WORLD_DEADLINE_MS, "it steps down");
    }
    for (int i = 0; i < 3; i++)
        kill(servers[i].pid, SIGCONT);
    world_commit(1, 1);
}

TEST(an_endpoint_without_an_address_is_passed_over)
{
    endpoints[0] = text("no port");
    endpoints[1] = servers[0].endpoint;
    world_start(1);
    AWAIT(first->storage_err == ERR_UNREACHABLE);
    ck_assert_ptr_nonnull(strstr(first->storage_text, "resolve 'no port'"));
    world_stop(1);
    world.setup.n_endpoints = 2;
    world_start(1);
    world_commit(1, 1);
}

TEST(more_records_than_a_transaction_takes_are_trimmed)
{
    first->state_size = 0;
    world_start(1);
    world_commit(300, 1);
    first->state_size = 64;
    world_commit(2, 1);
    AWAIT(count_records() < WORLD_TRAILING);
}

/* The library loses a few blocks for each transaction that a connection takes with it. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
    return "leak:zoo_amulti";
}

const struct engine_kind engine_kind = {.name = "zookeeper",
                                        .backend = &zookeeper_backend,
                                        .session_ms = 1000,
                                        .prepare = prepare,
                                        .clean_up = clean_up,
                                        .end_hold = end_hold,
                                        .set_down = set_down,
                                        .lose_data = lose_data,
                                        .count_records = count_records,
                                        .has_prefixes = true,
                                        .has_servers = true};

bool engine_kind_prepare(void)
{
    return need_program("java", "zookeeper") & need_file(JAR, "zookeeper");
}

SUITE(ENGINE_SUITE);
