/* Checks of type etcd against the real server: alone, with alarms, in a cluster without a quorum,
 * as a learner; and what is told of servers that are none. */
#include "orchestrator/sys/pki/pki.h"
#include "tests/harness/harness.h"
#include "tests/unit/proxy_fixture.h"

static struct observe t;
static char folder[] = "/tmp/test_etcd.XXXXXX";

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

static Ephor__Check check_of(uint16_t port)
{
    static char host[] = "127.0.0.1", type[] = "etcd";
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.port = port;
    check.timeout_ms = 5000;
    return check;
}

struct member {
    char name[8];
    uint16_t client_port, peer_port;
    bool has_tls;   /* for clients, with a certificate that it makes for itself */
    bool asks_back; /* for theirs: it has server.pem, server.key and ca.pem */
};

static struct member member_new(const char *name)
{
    struct member m = {.client_port = free_port(), .peer_port = free_port()};
    snprintf(m.name, sizeof(m.name), "%s", name);
    return m;
}

/* `cluster` is like "a=http://127.0.0.1:1,b=http://127.0.0.1:2". */
static pid_t start_member(const struct member *m, const char *cluster, const char *state)
{
    char data[96], log[96], client[64], peer[64];
    snprintf(data, sizeof(data), "%s/%s", folder, m->name);
    snprintf(log, sizeof(log), "%s/%s.log", folder, m->name);
    snprintf(client, sizeof(client), "http%s://127.0.0.1:%u", m->has_tls || m->asks_back ? "s" : "",
             m->client_port);
    snprintf(peer, sizeof(peer), "http://127.0.0.1:%u", m->peer_port);
    char cert[96], key[96], ca[96];
    snprintf(cert, sizeof(cert), "%s/server.pem", folder);
    snprintf(key, sizeof(key), "%s/server.key", folder);
    snprintf(ca, sizeof(ca), "%s/ca.pem", folder);
    const char *const argv[] = {"etcd",
                                "--name",
                                m->name,
                                "--data-dir",
                                data,
                                "--listen-client-urls",
                                client,
                                "--advertise-client-urls",
                                client,
                                "--listen-peer-urls",
                                peer,
                                "--initial-advertise-peer-urls",
                                peer,
                                "--initial-cluster",
                                cluster,
                                "--initial-cluster-state",
                                state,
                                m->has_tls     ? "--auto-tls"
                                : m->asks_back ? "--client-cert-auth"
                                               : NULL,
                                m->asks_back ? "--cert-file" : NULL,
                                cert,
                                "--key-file",
                                key,
                                "--trusted-ca-file",
                                ca,
                                NULL};
    return server_start(argv, log);
}

static pid_t start_alone(const struct member *m)
{
    char cluster[64];
    snprintf(cluster, sizeof(cluster), "%s=http://127.0.0.1:%u", m->name, m->peer_port);
    return start_member(m, cluster, "new");
}

struct told {
    bool is_over;
    int status;
};

static void on_told(void *data, const struct http_answer *answer)
{
    *(struct told *)data = (struct told){true, answer->status};
}

static bool is_told(void *data)
{
    return ((struct told *)data)->is_over;
}

static void tell(const struct member *m, const char *path, const char *body)
{
    struct told told = {false, 0};
    struct http_call *call;
    struct errbuf e;
    char url[128];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u%s", m->client_port, path);
    struct http_request request = {.url = url,
                                   .body = body,
                                   .body_size = strlen(body),
                                   .timeout_ms = 10000,
                                   .body_max = 65536};
    ck_assert_int_eq(http_start(&call, t.context.http, &request, on_told, &told, &e), ERR_OK);
    ck_assert(wait_until(t.context.loop, is_told, &told, 15000));
    ck_assert_int_eq(told.status, 200);
}

TEST(a_member_answers, .omit = !need_program("etcd", "etcd-server"))
{
    char figure[] = "critical=@0:1000";
    char *params[] = {figure};
    struct member m = member_new("a");
    Ephor__Check check = check_of(m.client_port);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "refused", "connection refused");
    pid_t pid = start_alone(&m);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it is healthy, as the leader");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " raft_index="));
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " lag="));
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " db_size="));
    ASSERT_OBSERVED(observe_paced(&t, &check, PACE_BYTES), OK, "", "it is healthy, as the leader");
    ASSERT_OBSERVED(observe_paced(&t, &check, PACE_BREAK), CRITICAL, "closed", "");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "threshold", "lag is ");
    check.n_params = 0;
    check.timeout_ms = 200;
    server_pause(pid);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "hung", "connected, but no answer");
    server_stop(pid);
}

TEST(certificates_are_judged, .omit = !need_program("etcd", "etcd-server"))
{
    char tls[] = "tls=yes";
    char *params[] = {tls};
    struct member m = member_new("a");
    Ephor__Check check = check_of(m.client_port);
    check.params = params;
    check.n_params = 1;
    m.has_tls = true;
    pid_t pid = start_alone(&m);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it is healthy");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " certificate=36"));
    check.tls_critical_days = 3000;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", " expires in 36");
    check.tls_verify = true;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
    server_stop(pid);
}

static void write_file(const char *name, const char *text)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
}

static struct pki_pair issue(const struct pki_pair *ca, int64_t until_wall_s)
{
    struct errbuf e;
    struct pki_pair pair;
    struct pki_request request = {.name = "ephor",
                                  .valid_from_wall_s = until_wall_s == 0 ? 0 : until_wall_s - 60,
                                  .valid_until_wall_s = until_wall_s};
    ck_assert_int_eq(pki_issue(ca, &request, &pair, &e), ERR_OK);
    return pair;
}

static void show(struct check_secret secrets[2], const struct pki_pair *pair)
{
    secrets[0].text = pair->cert_pem;
    secrets[1].text = pair->key_pem;
}

TEST(it_wants_to_know_who_asks, .omit = !need_program("etcd", "etcd-server"))
{
    char tls[] = "tls=yes", cert[] = "tls_cert=/c.pem", key[] = "tls_key=/c.key";
    char *params[] = {tls, cert, key};
    struct check_secret secrets[] = {{"/c.pem", ""}, {"/c.key", ""}};
    struct errbuf e;
    struct pki_pair ca, other_ca;
    struct member m = member_new("a");
    ck_assert_int_eq(pki_create_ca("test", &ca, &e), ERR_OK);
    ck_assert_int_eq(pki_create_ca("other", &other_ca, &e), ERR_OK);
    struct pki_pair own = issue(&ca, 0), strange = issue(&other_ca, 0),
                    old = issue(&ca, now_wall_ms() / 1000 - 10);
    write_file("ca.pem", ca.cert_pem);
    write_file("server.pem", own.cert_pem);
    write_file("server.key", own.key_pem);
    m.asks_back = true;
    pid_t pid = start_alone(&m);
    Ephor__Check check = check_of(m.client_port);
    check.params = params;
    check.n_params = 3;
    t.context.secrets = secrets;
    t.context.n_secrets = 2;
    show(secrets, &own);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it is healthy, as the leader");
    show(secrets, &strange);
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "by a CA that the server trusts");
    show(secrets, &old);
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "which has expired: renew the file");
    secrets[1].text = own.key_pem;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "");
    secrets[1].text = "";
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "local", "'/c.key' of the client certificate is");
    secrets[0].text = "";
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "local", "'/c.pem' cannot be used");
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "set tls_cert and tls_key");
    server_stop(pid);
    pki_pair_close(&ca);
    pki_pair_close(&other_ca);
    pki_pair_close(&own);
    pki_pair_close(&strange);
    pki_pair_close(&old);
}

TEST(alarms_are_told, .omit = !need_program("etcd", "etcd-server"))
{
    struct member m = member_new("a");
    Ephor__Check check = check_of(m.client_port);
    pid_t pid = start_alone(&m);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "it is healthy");
    tell(&m, "/v3/maintenance/alarm",
         "{\"action\":\"ACTIVATE\",\"memberID\":\"255\",\"alarm\":\"NOSPACE\"}");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "alarm NOSPACE of member ff: ");
    tell(&m, "/v3/maintenance/alarm",
         "{\"action\":\"DEACTIVATE\",\"memberID\":\"255\",\"alarm\":\"NOSPACE\"}");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "it is healthy");
    tell(&m, "/v3/maintenance/alarm",
         "{\"action\":\"ACTIVATE\",\"memberID\":\"255\",\"alarm\":\"CORRUPT\"}");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "the data of member ff differ");
    server_stop(pid);
}

TEST(the_quorum_is_lost, .omit = !need_program("etcd", "etcd-server"))
{
    char cluster[128];
    struct member a = member_new("a"), b = member_new("b");
    Ephor__Check of_a = check_of(a.client_port), of_b = check_of(b.client_port);
    snprintf(cluster, sizeof(cluster), "a=http://127.0.0.1:%u,b=http://127.0.0.1:%u", a.peer_port,
             b.peer_port);
    pid_t first = start_member(&a, cluster, "new"), second = start_member(&b, cluster, "new");
    ASSERT_OBSERVED(observe_until_ok(&t, &of_a), OK, "", "it is healthy, as ");
    ASSERT_OBSERVED(observe_until_ok(&t, &of_b), OK, "", "it is healthy, as ");
    server_stop(second);
    ASSERT_OBSERVED(observe_until(&t, &of_a, "leader:"), CRITICAL, "wrong", "it knows no leader");
    server_stop(first);
}

TEST(a_learner_serves_nobody, .omit = !need_program("etcd", "etcd-server"))
{
    char cluster[128], body[128];
    struct member a = member_new("a"), b = member_new("b");
    Ephor__Check of_a = check_of(a.client_port), of_b = check_of(b.client_port);
    pid_t first = start_alone(&a);
    ASSERT_OBSERVED(observe_until_ok(&t, &of_a), OK, "", "it is healthy");
    snprintf(body, sizeof(body), "{\"peerURLs\":[\"http://127.0.0.1:%u\"],\"isLearner\":true}",
             b.peer_port);
    tell(&a, "/v3/cluster/member/add", body);
    snprintf(cluster, sizeof(cluster), "a=http://127.0.0.1:%u,b=http://127.0.0.1:%u", a.peer_port,
             b.peer_port);
    pid_t second = start_member(&b, cluster, "existing");
    ASSERT_OBSERVED(observe_until(&t, &of_b, "learner"), WARNING, "wrong", "it is a learner");
    server_stop(second);
    server_stop(first);
}

TEST(others_are_told_apart)
{
    Ephor__Check check = check_of(0);
    ASSERT_OBSERVED(observe_said(&t, &check, "{}", "HTTP/1.0 200 OK\r\n\r\n<html>", false),
                    CRITICAL, "protocol", "this is not etcd: HTTP 200, '<html>'");
    ASSERT_OBSERVED(observe_said(&t, &check, "{}", "HTTP/1.0 200 OK\r\n\r\n{\"a\":1}", false),
                    CRITICAL, "protocol", "its status has no raftIndex");
    ASSERT_OBSERVED(
        observe_said(&t, &check, "{}", "HTTP/1.0 500 No\r\n\r\n{\"error\":\"out of luck\"}", false),
        CRITICAL, "wrong", "it does not report its status: out of luck");
    ASSERT_OBSERVED(
        observe_said(&t, &check, "{}", "HTTP/1.0 200 OK\r\nContent-Length: 9\r\n\r\n{", false),
        CRITICAL, "closed", "");
}

/* With authentication on, as 3.5.28 answers. */
TEST(a_status_that_needs_a_login)
{
    static const char *const answers[] = {
        "HTTP/1.1 400 Bad Request\r\n\r\n{\"error\":\"etcdserver: user name is empty\",\"code\":3,"
        "\"message\":\"etcdserver: user name is empty\"}",
        "HTTP/1.1 200 OK\r\n\r\n{\"health\":\"true\",\"reason\":\"\"}",
        "HTTP/1.1 403 Forbidden\r\n\r\n{\"error\":\"etcdserver: permission denied\",\"code\":7}",
        "HTTP/1.1 503 Service Unavailable\r\n\r\n{\"health\":\"false\",\"reason\":\"NO LEADER\"}",
        NULL};
    uint16_t port;
    pid_t pid = server_answer_each(&port, answers);
    Ephor__Check check = check_of(port);
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "it is healthy");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "it is not healthy: NO LEADER");
    server_stop(pid);
}

SUITE(.setup = set_up, .teardown = tear_down);
