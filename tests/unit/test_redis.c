/* Checks of type redis against the real server: alone, with a password, as a replica; and what it
 * says in trouble. */
#include "orchestrator/base/mask.h"
#include "tests/harness/harness.h"
#include "tests/unit/server_fixture.h"

static struct observe t;
static char folder[] = "/tmp/test_redis.XXXXXX";
static char log_path[64];

static void set_up(void)
{
    observe_init(&t);
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(log_path, sizeof(log_path), "%s/log", folder);
}

static void tear_down(void)
{
    observe_close(&t);
    server_remove(folder);
}

static Ephor__Check check_of(uint16_t port)
{
    static char host[] = "127.0.0.1", type[] = "redis";
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.port = port;
    check.timeout_ms = 2000;
    return check;
}

static pid_t start_redis(uint16_t port, const char *option, const char *value)
{
    char text[8];
    snprintf(text, sizeof(text), "%u", (unsigned)port);
    const char *const argv[] = {"redis-server", "--port", text,  "--bind",
                                "127.0.0.1",    "--save", "",    "--dir",
                                folder,         option,   value, NULL};
    return server_start(argv, log_path);
}

TEST(a_server_answers, .omit = !need_program("redis-server", "redis-server"))
{
    char role[] = "role=master", wrong[] = "role=replica";
    char *params[] = {role};
    Ephor__Check check = check_of(free_port());
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "refused", "connection refused");
    pid_t pid = start_redis((uint16_t)check.port, NULL, NULL);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it answers");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "is a master");
    params[0] = wrong;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "it is a master, wanted a replica");
    server_stop(pid);
}

TEST(a_password_is_needed, .omit = !need_program("redis-server", "redis-server"))
{
    char path[] = "/etc/ephor/redis.secret";
    const struct check_secret right = {path, "hush"}, wrong = {path, "hash"};
    Ephor__Check check = check_of(free_port());
    pid_t pid = start_redis((uint16_t)check.port, "--requirepass", "hush");
    check.secret_file = path;
    t.context.secrets = &right;
    t.context.n_secrets = 1;
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it answers");
    t.context.secrets = &wrong;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "WRONGPASS");
    t.context.n_secrets = 0;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "NOAUTH");
    server_stop(pid);
}

TEST(a_replica_needs_its_master, .omit = !need_program("redis-server", "redis-server"))
{
    char role[] = "role=replica", figure[] = "critical=1000000";
    char *params[] = {role, figure};
    char master[32];
    Ephor__Check of_master = check_of(free_port()), of_replica = check_of(free_port());
    snprintf(master, sizeof(master), "127.0.0.1 %u", of_master.port);
    pid_t first = start_redis((uint16_t)of_master.port, NULL, NULL);
    ck_assert_int_eq(observe_until_ok(&t, &of_master)->state, EPHOR__STATE__STATE_OK);
    pid_t second = start_redis((uint16_t)of_replica.port, "--replicaof", master);
    of_replica.params = params;
    of_replica.n_params = 2;
    ASSERT_OBSERVED(observe_until_ok(&t, &of_replica), OK, "", "is a replica");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " lag="));
    server_stop(first);
    const struct observation *o = observe(&t, &of_replica);
    for (int i = 0; i < 1000 && o->state == EPHOR__STATE__STATE_OK; i++)
        o = observe(&t, &of_replica);
    ASSERT_OBSERVED(o, CRITICAL, "wrong", "it is a replica without a connection to its master");
    server_stop(second);
}

TEST(a_full_one_says_so, .omit = !need_program("redis-server", "redis-server"))
{
    Ephor__Check check = check_of(free_port());
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)check.port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    pid_t pid = start_redis((uint16_t)check.port, "--maxclients", "1");
    ck_assert_int_eq(observe_until_ok(&t, &check)->state, EPHOR__STATE__STATE_OK);
    int guest = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(guest, (struct sockaddr *)&address, sizeof(address)), 0);
    ASSERT_OBSERVED(observe_until(&t, &check, "full"), CRITICAL, "wrong", "it is full");
    close(guest);
    server_stop(pid);
}

TEST(half_a_password_is_not_told_either)
{
    char text[] = "'correct horse' and 'correct hor', not corn";
    mask_text_with(text, "correct horse");
    ck_assert_str_eq(text, "'*' and '*', not corn");
}

/* It repeats what it does not know. */
TEST(a_password_is_not_told, .omit = !need_program("redis-server", "redis-server"))
{
    char path[] = "secret";
    const struct check_secret secret = {path, "hush"};
    Ephor__Check check = check_of(free_port());
    pid_t pid = start_redis((uint16_t)check.port, "--rename-command AUTH", "");
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it answers");
    check.secret_file = path;
    t.context.secrets = &secret;
    t.context.n_secrets = 1;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "unknown command 'AUTH'");
    ck_assert_ptr_null(strstr(t.seen.o.output, "hush"));
    server_stop(pid);
}

TEST(trouble_is_told)
{
    Ephor__Check check = check_of(0);
    ASSERT_OBSERVED(observe_said(&t, &check, "PING", "-LOADING it is\r\n", false), CRITICAL,
                    "wrong", "still loading");
    /* as Redis 7.0 words it (its processCommand) */
    ASSERT_OBSERVED(observe_said(&t, &check, "PING",
                                 "-MISCONF Redis is configured to save RDB snapshots, but\r\n",
                                 false),
                    CRITICAL, "wrong", "it accepts no writes");
    ASSERT_OBSERVED(observe_said(&t, &check, "PING", "-BUSY Redis is busy running\r\n", false),
                    CRITICAL, "wrong", "a script or function blocks it");
    ASSERT_OBSERVED(observe_said(&t, &check, "PING", "SSH-2.0-x\r\n", false), CRITICAL, "protocol",
                    "this is not Redis: 'SSH-2.0-x'");
    ASSERT_OBSERVED(observe_said(&t, &check, "PING", "+PO", false), CRITICAL, "closed", "closed");
    check.timeout_ms = 200;
    ASSERT_OBSERVED(observe_said(&t, &check, "PING", "+PO", true), CRITICAL, "hung",
                    "connected, but no answer within 200ms");
}

SUITE(.setup = set_up, .teardown = tear_down);
