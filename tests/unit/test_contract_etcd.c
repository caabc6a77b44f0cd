/* The contract of engine.h with the etcd in PATH, and what only etcd has: logins, certificates,
 * several members, compaction. */
#include "tests/unit/engine_world.h"

#include "orchestrator/base/text.h"
#include "orchestrator/consensus/external/etcd/etcd.h"
#include "orchestrator/consensus/external/etcd/etcd_client.h"
#include "orchestrator/sys/base64.h"
#include "tests/harness/harness.h"
#include "tests/unit/engine_server.h"

#include <signal.h>

enum { MEMBERS_MAX = 3, PATH_SIZE = 128, PEM_SIZE = 4096 };

static struct member {
    pid_t pid;
    char url[40], peer[40];
} members[MEMBERS_MAX];
static uint32_t member_count;
static char *endpoints[MEMBERS_MAX];
static bool has_tls;
static const char *bcrypt_cost = "4", *token_kind = "simple";
static unsigned generation; /* of the data directories */
static struct backend_settings admin_settings;
static struct etcd_client *admin;
static struct controller *const first = &world.controllers[1];

static char *text(const char *constant)
{
    return (char *)(uintptr_t)constant;
}

static const char *path_of(const char *name, char path[PATH_SIZE])
{
    text_format(path, PATH_SIZE, "%s/%s", world.dir, name);
    return path;
}

/* ---------------------------------------------------------------- as an operator */

struct asked {
    bool is_there;
    json_t *reply;
};
static struct asked asked;

static void on_reply(void *data, int slot, int err, const json_t *reply, const char *why)
{
    (void)data, (void)slot, (void)err, (void)why;
    asked = (struct asked){true, json_deep_copy(reply)};
}

/* Until it succeeds. The reply is valid until the next question. */
static const json_t *ask(const char *path, json_t *body)
{
    int64_t deadline_ms = now_mono_ms() + WORLD_DEADLINE_MS;
    json_decref(asked.reply);
    for (asked.reply = NULL; asked.reply == NULL;) {
        asked.is_there = false;
        etcd_client_call(admin, 0, &(struct etcd_call){path, json_incref(body), 5000, on_reply});
        for (int turns = 0; !asked.is_there || (asked.reply == NULL && turns < 20); turns++)
            world_turn(deadline_ms, path);
    }
    json_decref(body);
    return asked.reply;
}

static json_t *key(const char *plain)
{
    struct buf coded;
    buf_init(&coded, 256);
    base64_encode(&coded, plain, strlen(plain));
    json_t *value = json_string(buf_string(&coded));
    buf_close(&coded);
    return value;
}

static json_t *all_keys(void)
{
    return json_pack("{s:o, s:o}", "key", key("/t/"), "range_end", key("/t0"));
}

static void start_member(uint32_t i)
{
    char name[8], data[PATH_SIZE], log[PATH_SIZE], cert[PATH_SIZE], pem[PATH_SIZE], all[160] = "";
    text_format(name, sizeof(name), "m%u", i);
    text_format(data, sizeof(data), "%s/etcd-%u-%u", world.dir, generation, i);
    for (uint32_t j = 0; j < member_count; j++)
        text_format(all + strlen(all), sizeof(all) - strlen(all), "%sm%u=%s", j == 0 ? "" : ",", j,
                    members[j].peer);
    path_of("cert.pem", cert);
    /* clang-format off */
    members[i].pid = server_start(path_of("etcd.log", log), (const char *[]){
        "etcd", "--name", name, "--data-dir", data, "--initial-cluster", all,
        "--listen-client-urls", members[i].url, "--advertise-client-urls", members[i].url,
        "--listen-peer-urls", members[i].peer, "--initial-advertise-peer-urls", members[i].peer,
        "--heartbeat-interval", world_is_measured() ? "100" : "20",
        "--election-timeout", world_is_measured() ? "1000" : "200",
        "--bcrypt-cost", bcrypt_cost, "--auth-token", token_kind,
        has_tls ? "--client-cert-auth" : NULL, "--trusted-ca-file", cert, "--cert-file", cert,
        "--key-file", path_of("key.pem", pem), NULL});
    /* clang-format on */
}

static void set_down(bool is_down)
{
    for (uint32_t i = 0; i < member_count; i++) {
        server_kill(&members[i].pid);
        if (!is_down)
            start_member(i);
    }
}

/* A new cluster in place of the one that runs. */
static void start_cluster(uint32_t count)
{
    set_down(true);
    generation++;
    member_count = count;
    for (uint32_t i = 0; i < count; i++) {
        text_format(members[i].url, sizeof(members[i].url), "%s://127.0.0.1:%u",
                    has_tls ? "https" : "http", free_port());
        text_format(members[i].peer, sizeof(members[i].peer), "http://127.0.0.1:%u", free_port());
        admin_settings.endpoints[i] = endpoints[i] = members[i].url;
    }
    world.setup.n_endpoints = admin_settings.endpoint_count = count;
    set_down(false);
    ask("kv/range", all_keys());
}

static void prepare(Ephor__EngineSetup *setup, const char *dir)
{
    (void)dir;
    setup->endpoints = endpoints;
    setup->prefix = text("/t");
    admin_settings = (struct backend_settings){.session_ms = 5000,
                                               .user = "",
                                               .password = "",
                                               .tls_ca = "",
                                               .tls_cert = "",
                                               .tls_key = ""};
    admin = etcd_client_new(world.loop, &admin_settings, NULL);
    if (world_is_measured())
        setup->session_ms = 2000;
    start_cluster(world_is_measured() ? 3 : 1);
}

static void clean_up(void)
{
    etcd_client_free(admin);
    json_decref(asked.reply);
    set_down(true);
}

/* Whatever it answers. */
static void ask_once(const char *path, json_t *body)
{
    json_decref(asked.reply);
    asked = (struct asked){.is_there = false};
    etcd_client_call(admin, 0, &(struct etcd_call){path, body, 5000, on_reply});
    AWAIT(asked.is_there);
}

static void end_hold(void)
{
    const json_t *reply = ask("kv/range", json_pack("{s:o}", "key", key("/t/log/lock")));
    json_t *lease = json_object_get(json_array_get(json_object_get(reply, "kvs"), 0), "lease");
    if (lease != NULL)
        ask_once("lease/revoke", json_pack("{s:O}", "ID", lease));
}

/* The alarm that etcd raises when it reaches its quota. */
static void set_full(bool is_full)
{
    const json_t *header = json_object_get(ask("kv/range", all_keys()), "header");
    ask_once("maintenance/alarm",
             json_pack("{s:s, s:s, s:O}", "action", is_full ? "ACTIVATE" : "DEACTIVATE", "alarm",
                       "NOSPACE", "memberID", json_object_get(header, "member_id")));
}

static void lose_data(void)
{
    ask("kv/deleterange", all_keys());
}

static uint64_t count_records(void)
{
    json_t *body = all_keys();
    json_object_set(body, "count_only", json_true());
    return (uint64_t)etcd_reply_number(ask("kv/range", body), "count") - 2;
}

/* ---------------------------------------------------------------- etcd's own */

static void await_trouble(int err, const char *words)
{
    AWAIT(first->storage_err == err && strstr(first->storage_text, words) != NULL);
}

static void add_user(const char *name, const char *prefix, const char *end)
{
    ask("auth/user/add", json_pack("{s:s, s:s}", "name", name, "password", "right"));
    ask("auth/role/add", json_pack("{s:s}", "name", name));
    ask("auth/role/grant", json_pack("{s:s, s:{s:s, s:o, s:o}}", "name", name, "perm", "permType",
                                     "READWRITE", "key", key(prefix), "range_end", key(end)));
    ask("auth/user/grant", json_pack("{s:s, s:s}", "user", name, "role", name));
}

static void log_in_as(const char *user, const char *password)
{
    world.setup.user = text(user);
    world.setup.password = text(password);
    if (first->engine != NULL)
        engine_reload(first->engine, &world.setup);
}

TEST(a_login_is_needed_and_can_be_mended_by_a_reload)
{
    add_user("root", "/", "0");
    add_user("ephor", "/t/", "/t0");
    add_user("other", "/o/", "/o0");
    log_in_as("ephor", "right");
    world_start(1);
    world_commit(1, 1); /* before it is needed */
    ask("auth/enable", json_object());
    world_commit(3 * WORLD_TRAILING, 1);
    set_down(false); /* which forgets its tokens */
    world_commit(1, 1);

    world_stop(1);
    log_in_as("", "");
    world_start(1);
    await_trouble(ERR_DENIED, "set quorum.user");
    log_in_as("ephor", "wrong");
    await_trouble(ERR_DENIED, "authentication failed");
    log_in_as("other", "right");
    await_trouble(ERR_DENIED, "permission denied");
    log_in_as("ephor", "right");
    world_commit(1, 1);
    AWAIT(first->storage_err == ERR_OK);
}

/* The operator's client becomes that of the user root, with this session. */
static void require_login(uint32_t session_ms)
{
    start_cluster(1);
    add_user("root", "/", "0");
    ask("auth/enable", json_object());
    etcd_client_free(admin);
    admin_settings.user = "root";
    admin_settings.password = "right";
    admin_settings.session_ms = session_ms;
    admin = etcd_client_new(world.loop, &admin_settings, NULL);
}

TEST(a_token_is_renewed_before_it_expires)
{
    char kind[2 * PATH_SIZE], path[PATH_SIZE];
    FILE *file = fopen(path_of("jwt.key", path), "w");
    fputs("the key of this test\n", file);
    fclose(file);
    text_format(kind, sizeof(kind), "jwt,priv-key=%s,sign-method=HS256,ttl=4s", path);
    token_kind = kind;
    require_login(5000);
    for (int64_t end_ms = now_mono_ms() + 7000; now_mono_ms() < end_ms;) {
        ask_once("kv/range", all_keys());
        ck_assert_ptr_nonnull(asked.reply);
        int64_t next_ms = now_mono_ms() + 50;
        AWAIT(now_mono_ms() >= next_ms);
    }
}

/* It takes far longer than half of this session on any machine. */
TEST(a_slow_login_gets_more_time)
{
    bcrypt_cost = "11";
    require_login(40);
    int attempts = 0;
    do
        ask_once("kv/range", all_keys());
    while (asked.reply == NULL && ++attempts < 10);
    ck_assert_ptr_nonnull(asked.reply);
}

TEST(a_call_does_not_wait_for_a_login_beyond_its_own_limit)
{
    require_login(4 * WORLD_DEADLINE_MS);
    kill(members[0].pid, SIGSTOP);
    json_decref(asked.reply);
    asked = (struct asked){.is_there = false};
    etcd_client_call(admin, 0, &(struct etcd_call){"kv/range", all_keys(), 100, on_reply});
    AWAIT(asked.is_there);
    ck_assert_ptr_null(asked.reply);
}

static void read_file(const char *path, char content[PEM_SIZE])
{
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    content[fread(content, 1, PEM_SIZE - 1, file)] = '\0';
    fclose(file);
}

TEST(both_sides_show_certificates)
{
    static char cert_path[PATH_SIZE], cert[PEM_SIZE], pem[PEM_SIZE];
    char key_path[PATH_SIZE], log[PATH_SIZE];
    /* clang-format off */
    ck_assert(server_run(path_of("openssl.log", log), (const char *[]){
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", "/O=test", "-addext", "subjectAltName=IP:127.0.0.1",
        "-keyout", path_of("key.pem", key_path), "-out", path_of("cert.pem", cert_path), NULL}));
    /* clang-format on */
    read_file(cert_path, cert);
    read_file(key_path, pem);
    admin_settings.tls_ca = cert_path;
    admin_settings.tls_cert = cert;
    admin_settings.tls_key = pem;
    has_tls = true;
    start_cluster(1);

    world_start(1);
    await_trouble(ERR_UNREACHABLE, "certificate problem");
    world.setup.tls_ca = cert_path;
    world_stop(1);
    world_start(1);
    AWAIT(first->storage_err == ERR_UNREACHABLE);
    ck_assert(!first->is_leading);
    world.setup.tls_cert = cert;
    world.setup.tls_key = pem;
    engine_reload(first->engine, &world.setup);
    world_commit(2, 1);
}

/* One of them is the endpoint in use, and one etcd's leader. */
TEST(any_one_member_may_hang_or_die, .rows = 2)
{
    start_cluster(3);
    world_grow(2);
    for (uint32_t i = 0; i < 3; i++) {
        kill(members[i].pid, _i == 0 ? SIGSTOP : SIGKILL);
        world_commit(3, 1);
        AWAIT(world_agrees());
        server_kill(&members[i].pid);
        start_member(i);
    }
}

TEST(a_member_without_a_quorum_confirms_nothing)
{
    start_cluster(3);
    world_start(1);
    world_commit(1, 1);
    server_kill(&members[1].pid);
    server_kill(&members[2].pid);
    int64_t lost_ms = now_mono_ms();
    while (first->is_leading) {
        ck_assert_int_le(engine_fresh_since(first->engine), lost_ms);
        world_turn(lost_ms + WORLD_DEADLINE_MS, "it steps down");
    }
    await_trouble(ERR_UNREACHABLE, "http://127.0.0.1:");
    start_member(1);
    world_commit(1, 1);
}

TEST(compaction_costs_a_follower_nothing)
{
    world_grow(2);
    struct controller *behind = world_other(world_leader());
    behind->cut = CUT_BOTH;
    world_commit(3, 1);
    const json_t *header = json_object_get(ask("kv/range", all_keys()), "header");
    ask("kv/compaction",
        json_pack("{s:O, s:b}", "revision", json_object_get(header, "revision"), "physical", 1));
    behind->cut = CUT_NONE;
    world_commit(1, 1);
    AWAIT(world_agrees());
    ck_assert_uint_eq(behind->snapshots_restored, 0);
}

TEST(keys_of_others_are_named)
{
    ask("kv/put", json_pack("{s:o, s:o}", "key", key("/t/log/level"), "value", key("debug")));
    world_start(1);
    await_trouble(ERR_INVALID, "'/t/log/level' was not written by Ephor");
}

/* The session is far longer than the test may take. */
TEST(a_leader_that_ends_or_starts_again_is_not_waited_for)
{
    world.setup.session_ms = 10 * WORLD_DEADLINE_MS;
    world_grow(2);
    world_stop(world_leader()->id);
    struct controller *next = world_await_leader();
    set_down(true); /* the lock stays, as after a crash */
    world_stop(next->id);
    set_down(false);
    world_start(next->id);
    world_commit(1, 1);
}

const struct engine_kind engine_kind = {"etcd",    &etcd_backend, 1000,     prepare,
                                        clean_up,  end_hold,      set_down, set_full,
                                        lose_data, count_records, true,     true};

bool engine_kind_prepare(void)
{
    return need_program("etcd", "etcd-server") & need_program("openssl", "openssl");
}

SUITE(ENGINE_SUITE);
