/* Checks of type prometheus against the real server; one that cannot be asked says nothing about
 * what it was to tell of. */
#include "tests/harness/harness.h"
#include "tests/unit/proxy_fixture.h"

static struct observe t;
static char folder[] = "/tmp/test_prometheus.XXXXXX";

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
    static char host[] = "127.0.0.1", type[] = "prometheus";
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.port = port;
    check.timeout_ms = 5000;
    return check;
}

static pid_t start_prometheus(uint16_t port)
{
    char config[64], data[64], log[64], address[64];
    snprintf(config, sizeof(config), "--config.file=%s/conf", folder);
    snprintf(data, sizeof(data), "--storage.tsdb.path=%s/data", folder);
    snprintf(log, sizeof(log), "%s/log", folder);
    snprintf(address, sizeof(address), "--web.listen-address=127.0.0.1:%u", port);
    int fd = open(strchr(config, '/'), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    close(fd);
    const char *const argv[] = {"prometheus", config, data, address, NULL};
    return server_start(argv, log);
}

static const struct observation *ask(Ephor__Check *check, const char *wanted, const char *range,
                                     const char *meaning)
{
    char query[512], critical[64], no_data[64];
    char *params[] = {query, critical, no_data};
    snprintf(query, sizeof(query), "query=%s", wanted);
    snprintf(critical, sizeof(critical), "critical=%s", range);
    snprintf(no_data, sizeof(no_data), "no_data=%s", meaning);
    check->params = params;
    check->n_params = 3;
    const struct observation *o = observe(&t, check);
    check->params = NULL;
    check->n_params = 0;
    return o;
}

#define SERIES(name, value) "label_replace(vector(" value "),\"instance\",\"" name "\",\"\",\"\")"

static void judge_values(Ephor__Check check)
{
    ASSERT_OBSERVED(ask(&check, "vector(7) + 0.5", "", "unknown"), OK, "", "the value is 7.5");
    ASSERT_OBSERVED(ask(&check, "vector(7)", "0:7", "unknown"), OK, "", "the value is 7");
    ASSERT_OBSERVED(ask(&check, "7", "0:6", "unknown"), CRITICAL, "threshold",
                    "value is 7, wanted at most 6");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " value=7;;0:6"));
    ASSERT_OBSERVED(ask(&check, "vector(1)/0", "0:6", "unknown"), CRITICAL, "threshold",
                    "value is inf");
    ASSERT_OBSERVED(
        ask(&check, SERIES("web1:80", "3") " or " SERIES("web 2", "8"), "0:6", "unknown"), CRITICAL,
        "threshold", "web_2 is 8, wanted at most 6; 2 series have values");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " web1:80=3;;0:6 web_2=8;;0:6"));
}

static void ask_much(Ephor__Check check)
{
    char query[4000] = "1", *at = query + 1;
    while (at < query + sizeof(query) - 8)
        at = stpcpy(at, " + 0");
    char text[4100], *params[] = {text};
    snprintf(text, sizeof(text), "query=%s", query);
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "the value is 1");
}

static void judge_nothing(Ephor__Check check)
{
    ASSERT_OBSERVED(ask(&check, "vector(7) > 8", "5", "unknown"), UNKNOWN, "no-data",
                    "the query has no data");
    ASSERT_OBSERVED(ask(&check, "vector(0) / 0", "5", "unknown"), UNKNOWN, "no-data",
                    "the query has no data");
    ASSERT_OBSERVED(ask(&check, "0 / 0", "5", "critical"), CRITICAL, "no-data",
                    "the query has no data");
    ASSERT_OBSERVED(ask(&check, "ALERTS", "@~:", "ok"), OK, "", "the query has no data");
    ASSERT_OBSERVED(ask(&check, "vector(1)", "@~:", "ok"), CRITICAL, "threshold", "value is 1");
}

static void refuse_questions(Ephor__Check check)
{
    ASSERT_OBSERVED(ask(&check, "sum(", "", "unknown"), UNKNOWN, "refusal",
                    "Prometheus reports: invalid parameter");
    ASSERT_OBSERVED(ask(&check, "\"x\"", "", "unknown"), UNKNOWN, "unsupported",
                    "the query has a string");
    ASSERT_OBSERVED(ask(&check, "vector(1)[5m:1m]", "", "unknown"), UNKNOWN, "unsupported",
                    "the query has a matrix, wanted a scalar or instant vector");
}

TEST(queries_are_judged, .omit = !need_program("prometheus", "prometheus"))
{
    char query[] = "query=1";
    char *params[] = {query};
    Ephor__Check check = check_of(free_port());
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal",
                    "prometheus at 127.0.0.1 cannot be checked: connection refused, port ");
    pid_t pid = start_prometheus((uint16_t)check.port);
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "the value is 1");
    ASSERT_OBSERVED(observe_paced(&t, &check, PACE_BYTES), OK, "", "the value is 1");
    ASSERT_OBSERVED(observe_paced(&t, &check, PACE_BREAK), UNKNOWN, "refusal",
                    "cannot be checked: ");
    judge_values(check);
    judge_nothing(check);
    ask_much(check);
    refuse_questions(check);
    check.timeout_ms = 200;
    server_pause(pid);
    ASSERT_OBSERVED(ask(&check, "1", "", "unknown"), UNKNOWN, "refusal",
                    "connected, but no answer within 200ms");
    server_stop(pid);
}

/* As Thanos and Mimir are asked, below a path. */
TEST(an_incomplete_answer_says_nothing)
{
    char query[4200], path[] = "path=/prometheus", *params[] = {query, path};
    Ephor__Check check = check_of(0);
    snprintf(query, sizeof(query), "query=up");
    check.params = params;
    check.n_params = 2;
    ASSERT_OBSERVED(
        observe_said(&t, &check, "GET /prometheus/api/v1/query?query=up ",
                     "HTTP/1.0 200 OK\r\n\r\n{\"status\":\"success\",\"warnings\":[\"no "
                     "store matched\"],\"data\":{\"resultType\":\"vector\",\"result\":[]}}",
                     false),
        UNKNOWN, "refusal", "the answer may be incomplete: no store matched");
    memset(query + strlen(query), '1', 4000); /* more than an address may have */
    query[4006] = '\0';
    ASSERT_OBSERVED(observe_said(&t, &check, "query=up111",
                                 "HTTP/1.0 200 OK\r\n\r\n{\"status\":\"success\",\"data\":{"
                                 "\"resultType\":\"scalar\",\"result\":[1,\"7\"]}}",
                                 false),
                    OK, "", "the value is 7");
}

TEST(others_are_told_apart)
{
    Ephor__Check check = check_of(0);
    ASSERT_OBSERVED(observe_said(&t, &check, "GET ", "HTTP/1.0 404 No\r\n\r\nNot here", false),
                    UNKNOWN, "protocol", "this is not Prometheus: HTTP 404, 'Not here'");
    ASSERT_OBSERVED(observe_said(&t, &check, "GET ", "HTTP/1.0 401 No\r\n\r\nUnauthorized", false),
                    UNKNOWN, "refusal", "it rejects the login");
    char path[] = "/secret", user[] = "user=me", *params[] = {user};
    const struct check_secret secret = {path, "hush"};
    t.context.secrets = &secret;
    t.context.n_secrets = 1;
    check.secret_file = path;
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe_said(&t, &check, "Authorization: Basic bWU6aHVzaA==",
                                 "HTTP/1.0 404 No\r\n\r\n", false),
                    UNKNOWN, "protocol", "HTTP 404");
    ASSERT_OBSERVED(observe_said(&t, &check, "GET ", "HTTP/1.0 200 OK\r\n\r\n{\"data\":[]}", false),
                    UNKNOWN, "unsupported", "the query has a nothing");
}

SUITE(.setup = set_up, .teardown = tear_down);
