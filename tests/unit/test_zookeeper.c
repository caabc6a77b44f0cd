/* Checks of type zookeeper against the real server: alone, and in an ensemble that gets its quorum
 * and loses a leader; and what is told of servers that are none, or older. */
#include "tests/harness/harness.h"
#include "tests/unit/proxy_fixture.h"

#include <sys/stat.h>

enum { MEMBERS = 3 };

static struct observe t;
static char folder[] = "/tmp/test_zookeeper.XXXXXX";

struct member {
    int id;
    uint16_t client_port, peer_port, election_port;
    pid_t pid;
};

static void set_up(void)
{
    observe_init(&t);
    ck_assert_ptr_nonnull(mkdtemp(folder));
}

static void tear_down(void)
{
    observe_close(&t);
    server_remove(folder);
}

/* Installed, or only unpacked. */
static bool has_server(void)
{
    static const char *const folders[] = {"/usr/share/java", "tools/usr/share/java",
                                          "../tools/usr/share/java"};
    char path[512];
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        snprintf(path, sizeof(path), "%s/zookeeper.jar", folders[i]);
        if (access(path, R_OK) != 0)
            continue;
        snprintf(path, sizeof(path),
                 "%1$s/zookeeper.jar:%1$s/zookeeper-jute.jar:%1$s/metrics-core.jar:"
                 "%1$s/slf4j-api.jar:%1$s/snappy-java.jar",
                 folders[i]);
        setenv("CLASSPATH", path, 1);
        return true;
    }
    return need_file("/usr/share/java/zookeeper.jar", "libzookeeper-java");
}

static Ephor__Check check_of(uint16_t port)
{
    static char host[] = "127.0.0.1", type[] = "zookeeper";
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.port = port;
    check.timeout_ms = 5000;
    return check;
}

static struct member member_new(int id)
{
    return (struct member){id, free_port(), free_port(), free_port(), 0};
}

/* Tells what is in `words`; `ensemble` is the end of its zoo.cfg. */
static void start(struct member *m, const char *words, const char *ensemble)
{
    char data[64], path[80], log[80];
    snprintf(data, sizeof(data), "%s/%d", folder, m->id);
    snprintf(log, sizeof(log), "%s.log", data);
    ck_assert_int_eq(mkdir(data, 0700), 0);
    snprintf(path, sizeof(path), "%s/myid", data);
    FILE *file = fopen(path, "we");
    fprintf(file, "%d\n", m->id);
    fclose(file);
    snprintf(path, sizeof(path), "%s/zoo.cfg", data);
    file = fopen(path, "we");
    fprintf(file,
            "dataDir=%s\nclientPortAddress=127.0.0.1\nclientPort=%u\nadmin.enableServer=false\n"
            "tickTime=100\ninitLimit=600\nsyncLimit=600\n4lw.commands.whitelist=%s\n%s",
            data, m->client_port, words, ensemble);
    fclose(file);
    const char *const argv[] = {"java", /* that starts soon, rather than running fast */
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Dreadonlymode.enabled=true",
                                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                path,
                                NULL};
    m->pid = server_start(argv, log);
}

TEST(a_server_answers, .omit = !(has_server() & need_program("java", "default-jre-headless")))
{
    char figure[] = "warning=@0";
    char *params[] = {figure};
    struct member m = member_new(1);
    Ephor__Check check = check_of(m.client_port);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "refused", "connection refused");
    start(&m, "srvr", "");
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it serves, mode standalone");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " outstanding=0;;"));
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " latency=0"));
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " zxid=0c;;"));
    ASSERT_OBSERVED(observe_paced(&t, &check, PACE_BYTES), OK, "", "it serves, mode standalone");
    ASSERT_OBSERVED(observe_paced(&t, &check, PACE_BREAK), CRITICAL, "closed",
                    "in the middle of its answer");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), WARNING, "threshold",
                    "outstanding is 0, wanted any other value; it serves, mode standalone");
    check.timeout_ms = 200;
    server_pause(m.pid);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "hung", "connected, but no answer within 200ms");
    server_stop(m.pid);
}

/* The first leader tells only srvr, the second one its followers, too. */
TEST(an_ensemble_has_a_quorum,
     .omit = !(has_server() & need_program("java", "default-jre-headless")))
{
    char warning[] = "followers_warning=2:", ensemble[256] = "";
    char *params[] = {warning};
    struct member m[MEMBERS];
    Ephor__Check of[MEMBERS];
    for (int i = 0; i < MEMBERS; i++) {
        size_t used = strlen(ensemble);
        m[i] = member_new(i + 1);
        of[i] = check_of(m[i].client_port);
        snprintf(ensemble + used, sizeof(ensemble) - used, "server.%d=127.0.0.1:%u:%u\n", i + 1,
                 m[i].peer_port, m[i].election_port);
    }
    start(&m[0], "srvr", ensemble);
    ASSERT_OBSERVED(observe_until(&t, &of[0], "it serves no requests"), CRITICAL, "wrong",
                    "it serves no requests: it has no quorum");
    ASSERT_OBSERVED(observe_until(&t, &of[0], "read-only"), CRITICAL, "wrong",
                    "it has no quorum and is read-only");
    start(&m[1], "srvr", ensemble); /* of two that know the same, the higher number leads */
    ASSERT_OBSERVED(observe_until_ok(&t, &of[1]), OK, "", "it serves, mode leader");
    ASSERT_OBSERVED(observe_until_ok(&t, &of[0]), OK, "", "it serves, mode follower");
    start(&m[2], "srvr,mntr", ensemble);
    ASSERT_OBSERVED(observe_until_ok(&t, &of[2]), OK, "", "it serves, mode follower");
    server_stop(m[1].pid);
    ASSERT_OBSERVED(observe_until(&t, &of[2], "1 followers"), OK, "",
                    "it serves, mode leader, 1 followers in sync");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " synced_followers=1;;"));
    of[2].params = params;
    of[2].n_params = 1;
    ASSERT_OBSERVED(observe(&t, &of[2]), WARNING, "threshold",
                    "synced_followers is 1, wanted at least 2");
    server_stop(m[2].pid);
    server_stop(m[0].pid);
}

TEST(others_are_told_apart)
{
    Ephor__Check check = check_of(0);
    ASSERT_OBSERVED(observe_said(&t, &check, "srvr", "-ERR unknown command\r\n", false), CRITICAL,
                    "protocol", "this is not ZooKeeper: '-ERR unknown command");
    ASSERT_OBSERVED(observe_said(&t, &check, "srvr",
                                 "srvr is not executed because it is not in the whitelist.\n",
                                 false),
                    UNKNOWN, "refusal", "add srvr to 4lw.commands.whitelist");
    ASSERT_OBSERVED(observe_said(&t, &check, "srvr", "", false), CRITICAL, "closed", "");
    check.timeout_ms = 200;
    ASSERT_OBSERVED(observe_said(&t, &check, "srvr", "Zookeeper ver", true), CRITICAL, "hung",
                    "connected, but no answer within 200ms");
}

SUITE(.setup = set_up, .teardown = tear_down, .timeout_s = 300);
