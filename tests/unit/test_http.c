/* HTTP checks against nginx, and against sockets that misbehave. */
#include "checks/cause.h"
#include "checks/json_value.h"
#include "orchestrator/sys/http/http_proxy.h"
#include "orchestrator/sys/http/http_steps.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/nginx_fixture.h"

#include <curl/curlver.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

TEST(good_answer)
{
    const struct observation *o = ask("/");
    ASSERT_OBSERVED(o, OK, "", "HTTP 200 in ");
    ck_assert_ptr_nonnull(strstr(o->output, " ms, 12 bytes"));
    ck_assert_double_eq(perfdata_value(o, "status"), 200);
    ck_assert_double_eq(perfdata_value(o, "size"), 12);
    ck_assert_double_gt(perfdata_value(o, "time"), 0);
    ck_assert_double_gt(perfdata_value(o, "time_connect"), 0);
    ck_assert_double_gt(perfdata_value(o, "time_firstbyte"), 0);
    ck_assert_ptr_nonnull(strstr(o->perfdata, " time_tls=0.000000s;;;0 "));
    ck_assert_ptr_nonnull(strstr(o->perfdata, ".000 time_resolve=")); /* behind the timeout */
}

TEST(status_must_be_in_the_range)
{
    ASSERT_OBSERVED(ask("/bad"), CRITICAL, "status", "HTTP 502, wanted 200-399");
    ASSERT_OBSERVED(ask("/nothing"), CRITICAL, "status", "HTTP 404, wanted 200-399");
    ASSERT_OBSERVED(ask("/move"), OK, "", "HTTP 301"); /* not followed: nobody is at port 1 */
    Ephor__Check check = check_of("http", port, "/bad");
    check.http_status_max = 599;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 502");
}

TEST(body_must_contain_the_text)
{
    Ephor__Check check = check_of("http", port, "/");
    char wanted[] = "is well";
    char missing[] = "is bad";
    check.http_body = wanted;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    check.http_body = missing;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "body", "'is bad' is not in the first 12 bytes");
}

TEST(large_body_is_cut)
{
    const struct observation *o = ask("/big");
    ASSERT_OBSERVED(o, OK, "", "65536+ bytes");
}

TEST(virtual_host)
{
    char host[] = "www.example.org:81";
    Ephor__Check check = check_of("http", port, "/host");
    char wanted[] = "host=www.example.org:81";
    check.http_host = host;
    check.http_body = wanted;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    check = check_of("https", tls_port, "/");
    char name[] = "www.example.org";
    char sni[] = "name=www.example.org";
    check.http_host = name;
    check.http_body = sni;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    char wrong[] = "wrong.example.org"; /* the certificate has no such name */
    check.http_host = wrong;
    check.http_body = (char *)(uintptr_t)"";
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
    char bad[] = "no host name/at all";
    check.http_host = bad;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "is not a host name");
}

/* nginx tells what it was asked. */
TEST(requests_of_all_kinds)
{
    char method[] = "method=PUT", send[] = "send={}", headers[] = "headers=X-A: 1\nX-B: 2";
    char user[] = "user=me", *params[] = {method, send, headers, user};
    char wanted[] = "PUT 2 1 2 Basic bWU6aHVzaA==", bearer[] = "PUT 2 1 2 Bearer hush";
    char path[] = "/etc/ephor/http.secret";
    const struct check_secret secret = {path, "hush"};
    Ephor__Check check = check_of("http", port, "/asked");
    check.params = params;
    check.n_params = 4;
    check.secret_file = path;
    check.http_body = wanted;
    t.context.secrets = &secret;
    t.context.n_secrets = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    check.n_params = 3;
    check.http_body = bearer;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
}

TEST(redirects_are_followed)
{
    char redirects[] = "redirects=1", *params[] = {redirects};
    Ephor__Check check = check_of("http", port, "/there");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 302");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    check = check_of("http", port, "/circle");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "protocol", "");
}

static const struct observation *ask_for(const char *path, const char *wanted, char **params,
                                         size_t count)
{
    Ephor__Check check = check_of("http", port, path);
    check.http_body = (char *)(uintptr_t)wanted;
    check.params = params;
    check.n_params = count;
    return observe(&t, &check);
}

/* Bare requests keep the options of their handle. */
TEST(a_request_inherits_nothing_from_the_previous_one)
{
    char params[][32] = {"method=PUT", "send={}", "headers=X-A: 17", "user=me"};
    const char *const signs[] = {"PUT", "POST", "17", "Basic"};
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++) {
        ASSERT_OBSERVED(ask("/bad"), CRITICAL, "status", "HTTP 502");
        ASSERT_OBSERVED(ask_for("/asked", signs[i], (char *[]){params[i]}, 1), OK, "", "HTTP 200");
        ASSERT_OBSERVED(ask_for("/asked", signs[i], NULL, 0), CRITICAL, "body", "HTTP 200");
    }
}

/* As curl and browsers do it. */
TEST(redirects_are_followed_to_the_end)
{
    char redirects[] = "redirects=3", post[] = "method=POST", *params[] = {redirects, post};
    char name[] = "www.example.org", wanted[] = "elsewhere";
    ASSERT_OBSERVED(ask_for("/cookie", "welcome", params, 1), OK, "", "HTTP 200");
    ASSERT_OBSERVED(ask_for("/cookie", "welcome", params, 0), CRITICAL, "body", "HTTP 302");
    ASSERT_OBSERVED(ask_for("/asked", "POST 0 ", params, 2), OK, "", "HTTP 200");
    ASSERT_OBSERVED(ask_for("/sent", "GET ", params, 2), OK, "", "HTTP 200");
    Ephor__Check check = check_of("http", port, "/elsewhere");
    check.http_host = name;
    check.http_body = wanted;
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
}

TEST(a_refused_login_says_nothing_about_the_site)
{
    char user[] = "user=me", *params[] = {user};
    ASSERT_OBSERVED(ask_for("/closed", "", params, 1), UNKNOWN, "refusal", "it refuses the login");
    ASSERT_OBSERVED(ask_for("/closed", "", params, 0), UNKNOWN, "refusal", "it wants a login");
    ASSERT_OBSERVED(ask_for("/certificate", "", params, 0), UNKNOWN, "refusal",
                    "HTTP 400: it wants another client certificate");
    Ephor__Check check = check_of("http", port, "/closed");
    check.http_status_max = 401;
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 401");
}

TEST(a_server_that_asks_for_fewer_requests_serves)
{
    ASSERT_OBSERVED(ask_for("/limited", "", NULL, 0), WARNING, "status", "HTTP 429");
}

TEST(the_whole_page_is_searched)
{
    ASSERT_OBSERVED(ask_for("/big", "Imprint", NULL, 0), OK, "", "HTTP 200");
    ASSERT_OBSERVED(ask_for("/packed", "Imprint", NULL, 0), OK, "", "HTTP 200");
    ASSERT_OBSERVED(ask_for("/packed", "imprint", NULL, 0), CRITICAL, "body", "is not in the");
}

TEST(values_in_json)
{
    char place[64] = "json=nodes.1.role", other[64] = "expect=leader", *params[] = {place, other};
    Ephor__Check check = check_of("http", port, "/json");
    check.params = params;
    check.n_params = 2;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "nodes.1.role is leader");
    snprintf(other, sizeof(other), "expect=follower");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "body", "is 'leader', wanted follower");
    snprintf(place, sizeof(place), "json=lag");
    snprintf(other, sizeof(other), "warning=5");
    ASSERT_OBSERVED(observe(&t, &check), WARNING, "threshold", "lag is 7, wanted at most 5");
    ck_assert_double_eq(perfdata_value(&t.seen.o, "value"), 7);
    snprintf(other, sizeof(other), "critical=6");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "threshold", "lag is 7, wanted at most 6");
    snprintf(place, sizeof(place), "json=nodes.2");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "body", "there is no 'nodes.2'");
    check = check_of("http", port, "/");
    check.params = params;
    check.n_params = 2;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "body", "the body is not JSON");
}

static void assert_value(const char *json, const char *path, const char *wanted)
{
    char value[64];
    ck_assert_msg(json_value_find(json, strlen(json), path, value, sizeof(value)), "%s", value);
    ck_assert_str_eq(value, wanted);
}

TEST(keys_may_contain_dots)
{
    static const char json[] = "{\"db\": {\"up\": 1}, \"db.main\": [{\"tag.State\": 2}],"
                               " \"db.up\": 3, \".kibana\": {\"example.org.\": 4}}";
    char value[64];
    assert_value(json, "db.up", "1");
    assert_value(json, "db.main.0.tag.State", "2");
    assert_value(json, ".kibana.example.org.", "4");
    ck_assert(!json_value_find(json, strlen(json), "db.main.0.tag", value, sizeof(value)));
}

TEST(numbers_beyond_64_bits)
{
    static const char json[] =
        "{\"a \\\" 99999999999999999999\": [-1.5, 18446744073709551615, 1e999],"
        " \"up\": true, \"n\": 9}";
    assert_value(json, "up", "true");
    assert_value(json, "n", "9");
    assert_value(json, "a \" 99999999999999999999.0", "-1.5");
    assert_value(json, "a \" 99999999999999999999.1", "18446744073709551615");
    assert_value(json, "a \" 99999999999999999999.2", "1e999");
    assert_value("\xef\xbb\xbf{\"n\": 9}", "n", "9"); /* with a byte order mark */
}

TEST(connection_refused_or_closed)
{
    Ephor__Check check = check_of("http", free_port(), "/");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "refused", "connection refused");
    ASSERT_OBSERVED(ask("/close"), CRITICAL, "closed", "without an answer");
    ck_assert_double_gt(perfdata_value(&t.seen.o, "time_connect"), 0);
}

TEST(silent_server_times_out)
{
    uint16_t silent;
    int fd = listen_anywhere(&silent);
    Ephor__Check check = check_of("http", silent, "/");
    check.timeout_ms = 300;
    const struct observation *o = observe(&t, &check);
    ASSERT_OBSERVED(o, CRITICAL, "hung", "connected, but no answer within 300ms");
    ck_assert_int_eq(cause_of(o), EPHOR__CAUSE__CAUSE_HUNG);
    ck_assert_int_lt(o->duration_us, 400000);
    check = check_of("https", silent, "/");
    check.timeout_ms = 300;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "hung",
                    "connected, but the TLS handshake did not end within 300ms");
    ck_assert_double_gt(perfdata_value(&t.seen.o, "time_connect"), 0);
    ck_assert_double_gt(perfdata_value(&t.seen.o, "time_tls"), 0.2);
    ck_assert_double_eq(perfdata_value(&t.seen.o, "time_firstbyte"), 0);
    close(fd);
}

TEST(half_an_answer_hangs)
{
    static const char half[] = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf";
    uint16_t other;
    pid_t pid = server_say(&other, "\r\n\r\n", half, strlen(half), true);
    Ephor__Check check = check_of("http", other, "/");
    check.timeout_ms = 500;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "hung",
                    "the answer began, but did not end within 500ms");
    server_stop(pid);
}

/* A listener whose backlog is full: nobody accepts, so that it is silent and not hung. */
TEST(without_a_connection_it_is_silent)
{
    uint16_t full;
    int fd = listen_anywhere(&full);
    int waiting[8];
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(full), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    ck_assert_int_eq(listen(fd, 0), 0);
    for (int i = 0; i < 8; i++) {
        waiting[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        (void)!connect(waiting[i], (struct sockaddr *)&address, sizeof(address));
    }
    Ephor__Check check = check_of("http", full, "/");
    check.timeout_ms = 300;
    const struct observation *o = observe(&t, &check);
    ASSERT_OBSERVED(o, CRITICAL, "timeout", "no connection within 300ms");
    ck_assert_int_eq(cause_of(o), EPHOR__CAUSE__CAUSE_SILENT);
    for (int i = 0; i < 8; i++)
        close(waiting[i]);
    close(fd);
}

static const struct observation *observe_late(const Ephor__Check *check, int64_t delay_ms)
{
    kill(nginx, SIGSTOP);
    observe_start(&t, check);
    run_for(t.context.loop, delay_ms);
    kill(nginx, SIGCONT);
    return observe_end(&t);
}

TEST(slow_answers_are_a_warning)
{
    Ephor__Check check = check_of("http", port, "/");
    check.slow_ms = 60000;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200 in");
    check.slow_ms = 100;
    const struct observation *o = observe_late(&check, 150);
    ASSERT_OBSERVED(o, WARNING, "slow", "more than 100ms");
    ck_assert_int_eq(cause_of(o), EPHOR__CAUSE__CAUSE_SLOW);
    check = check_of("http", port, "/bad"); /* what is wrong is not slow */
    check.slow_ms = 1;
    ASSERT_OBSERVED(observe_late(&check, 10), CRITICAL, "status", "HTTP 502");
}

/* What no server should say, and one that dies in the middle of it. */
TEST(half_an_answer_is_none)
{
    static const struct {
        const char *say, *reason, *output;
    } cases[] = {
        {"SSH-2.0-x\r\n", "protocol", "this is not HTTP: 'SSH-2.0-x'"},
        {"HTTP/1.1 2\r\n\r\n", "protocol", ""},
        {"HTTP/1.1 200 OK\r\nServer: na", "closed", "in the middle of the headers"},
        {"SSH-2.0-x\r\n", "protocol", "this is not HTTP: 'SSH-2.0-x'"}, /* after an answer */
        {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", "closed",
         "in the middle of the answer"},
        {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nha", "closed",
         "in the middle of the answer"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint16_t other;
        pid_t pid = server_say(&other, "\r\n\r\n", cases[i].say, strlen(cases[i].say), false);
        Ephor__Check check = check_of("http", other, "/");
        const struct observation *o = observe(&t, &check);
        ck_assert_msg(o->state == EPHOR__STATE__STATE_CRITICAL &&
                          strcmp(o->reason, cases[i].reason) == 0 &&
                          strstr(o->output, cases[i].output) != NULL,
                      "%zu: %s, %s", i, o->reason, o->output);
        server_stop(pid);
    }
}

TEST(a_redirect_to_a_stranger_is_no_answer)
{
    static const char stranger[] = "SSH-2.0-x\r\n";
    uint16_t first, second;
    char say[128], redirects[] = "redirects=1", *params[] = {redirects};
    pid_t there = server_say(&second, "\r\n\r\n", stranger, strlen(stranger), false);
    int size = snprintf(say, sizeof(say),
                        "HTTP/1.1 302 Found\r\nContent-Length: 0\r\nLocation: "
                        "http://127.0.0.1:%u/\r\n\r\n",
                        second);
    pid_t pid = server_say(&first, "\r\n\r\n", say, (size_t)size, false);
    Ephor__Check check = check_of("http", first, "/");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "protocol", "");
    server_stop(pid);
    server_stop(there);
}

static void add_step(void *data, const char *text)
{
    char *told = data;
    snprintf(told + strlen(told), 100 - strlen(told), "%s|", text);
}

/* Curl says a login in more than one form. */
TEST(steps_tell_no_login)
{
    char told[100] = "", text[] = "h2h3 [authorization: Basic eDp5]\nh2h3 [accept: */*]\n";
    struct http_steps steps = {add_step, told};
    http_steps_debug(NULL, CURLINFO_TEXT, text, strlen(text), &steps);
    ck_assert_str_eq(told, "h2h3 [accept: */*]|");
}

struct kept {
    bool is_over, is_new;
};

static void on_kept(void *data, const struct http_answer *answer)
{
    ck_assert_int_eq(answer->err, ERR_OK);
    *(struct kept *)data = (struct kept){true, answer->is_connected};
}

static bool is_over(void *data)
{
    return ((struct kept *)data)->is_over;
}

/* Otherwise the certificate of its beginning would count for ever. */
TEST(a_kept_connection_is_replaced)
{
    int made = 0, asked = 0;
    int64_t end_ms = now_mono_ms() + 10000;
    for (; made < 2 && now_mono_ms() < end_ms; asked++) {
        struct kept kept = {false, false};
        struct http_call *call;
        struct errbuf e;
        snprintf(url, sizeof(url), "http://127.0.0.1:%u/", (unsigned)port);
        struct http_request request = {
            .url = url, .keepalive_s = 1, .timeout_ms = 5000, .body_max = 100};
        ck_assert_int_eq(http_start(&call, t.context.http, &request, on_kept, &kept, &e), ERR_OK);
        ck_assert(wait_until(t.context.loop, is_over, &kept, 10000));
        made += kept.is_new;
        clock_advance(100);
    }
    ck_assert_int_eq(made, 2);
    ck_assert_int_gt(asked, 2);
}

TEST(connections_are_reused_only_on_request, .rows = 2)
{
    Ephor__Check check = check_of("http", port, _i == 0 ? "/" : "/big");
    for (int round = 0; round < 3; round++) { /* in the last there is a connection to be had */
        check.keepalive = round == 1;
        ck_assert_int_eq(observe(&t, &check)->state, EPHOR__STATE__STATE_OK);
        double connect_s = perfdata_value(observe(&t, &check), "time_connect");
        ck_assert_msg((connect_s == 0.0) == check.keepalive, "connected in %f s", connect_s);
    }
}

/* Like the checker, this program has no locale. libcurl resolves names below localhost itself,
 * from 7.85 on. Before that, its error shows the encoded name. */
TEST(hosts_may_be_international)
{
    char wanted[] = "host=xn--bcher-kva.localhost:";
    Ephor__Check check = check_of("http", port, "/");
    snprintf(url, sizeof(url), "http://bücher.localhost:%u/host", (unsigned)port);
    check.http_body = wanted;
    const struct observation *o = observe(&t, &check);
    if (CURL_AT_LEAST_VERSION(7, 85, 0) || o->state == EPHOR__STATE__STATE_OK)
        ASSERT_OBSERVED(o, OK, "", "HTTP 200");
    else
        ASSERT_OBSERVED(o, UNKNOWN, "resolve", "xn--bcher-kva.localhost");
}

TEST(cookies_of_steps_end_with_the_run)
{
    char steps[128], wanted[] = "welcome", *params[] = {steps};
    snprintf(steps, sizeof(steps), "steps=url=http://127.0.0.1:%u/cookie\nstatus=302\n\n",
             (unsigned)port);
    Ephor__Check check = check_of("http", port, "/cookie");
    check.params = params;
    check.n_params = 1;
    check.http_body = wanted;
    for (int round = 0; round < 3; round++)
        ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    ASSERT_OBSERVED(ask("/cookie"), OK, "", "HTTP 302");
}

TEST(bad_urls_are_told)
{
    static const char *const urls[] = {"ftp://127.0.0.1/", "http://", "not a url",
                                       "file:///etc/passwd"};
    for (int i = 0; i < 4; i++) {
        Ephor__Check check = check_of("http", port, "/");
        check.url = (char *)(uintptr_t)urls[i];
        const struct observation *o = observe(&t, &check);
        ck_assert_msg(o->state == EPHOR__STATE__STATE_UNKNOWN, "%s: %s", urls[i], o->output);
        ck_assert_msg(o->output[0] != '\0', "%s", urls[i]);
    }
}

TEST(proxies_of_the_environment_are_ignored)
{
    setenv("http_proxy", "http://127.0.0.1:1/", 1);
    setenv("all_proxy", "http://127.0.0.1:1/", 1);
    ASSERT_OBSERVED(ask("/"), OK, "", "HTTP 200");
    /* This spelling of the address is not among those that bypass a proxy. */
    Ephor__Check check = check_of("http", port, "/");
    snprintf(url, sizeof(url), "http://127.1:%u/", port);
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
}

static const struct {
    const char *url, *no_proxy;
    bool is_direct;
} routes[] = {
    {"http://LOCALHOST.:81", "", true},
    {"http://a:b@127.1.2.3/", "", true},
    {"https://[::1]:8443/", "", true},
    {"http://[fe80::1%25eth0]/", "", true},
    {"http://localhost@a.test/localhost", ",, .", false},
    {"http://127.0.0.1.a.test/", "", false},
    {"http://a.test/", "b.test, *", true},
    {"http://a.test?q", "b.test .A.test\r", true},
    {"http://www.a.test/", "*.a.test", true},
    {"http://ba.test/", "a.test", false},
    {"https://a.test/", "a.test:443", true},
    {"http://a.test/", "a.test:443", false},
    {"http://192.0.2.7:81/", "192.0.2.0/29", true},
    {"http://192.0.2.8/", "192.0.2.0/29,2.8", false},
    {"http://[2001:db8::1]/", "2001:db8::/32", true},
    {"http://[2001:db8::1]/", "[2001:db8:0::1]:80", true},
};

TEST(the_proxy_is_bypassed_for_this_machine_and_for_no_proxy)
{
    struct http_proxy proxy;
    struct errbuf e;
    setenv("all_proxy", "127.0.0.1:1", 1);
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        setenv("no_proxy", routes[i].no_proxy, 1);
        ck_assert_int_eq(http_proxy_choose(routes[i].url, true, &proxy, &e), ERR_OK);
        ck_assert_msg((proxy.url[0] == '\0') == routes[i].is_direct, "row %zu", i);
    }
}

TEST(cancel_comes_back_once)
{
    uint16_t silent;
    int fd = listen_anywhere(&silent);
    Ephor__Check check = check_of("http", silent, "/");
    struct check_run *run = observe_start(&t, &check);
    check_cancel(run);
    check_cancel(run);
    ASSERT_OBSERVED(observe_end(&t), UNKNOWN, "canceled", "canceled");
    close(fd);
}

/* Answers each query with NXDOMAIN (RFC 1035, section 4.1.1). */
static void deny_name(void *data, int events)
{
    const int *fd = data;
    uint8_t bytes[512];
    struct sockaddr_in from;
    socklen_t from_size = sizeof(from);
    (void)events;
    ssize_t size = recvfrom(*fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&from, &from_size);
    ck_assert_int_ge(size, 4);
    bytes[2] |= 0x80;
    bytes[3] = 0x83;
    sendto(*fd, bytes, (size_t)size, 0, (struct sockaddr *)&from, from_size);
}

/* A name server that is silent, in a mount namespace of this test only: neither the check nor
 * the loop waits for it. */
TEST(dead_resolver_does_not_block_the_loop)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(53)};
    char path[128];
    inet_pton(AF_INET, "127.0.0.253", &address.sin_addr);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(path, sizeof(path), "%s/resolv.conf", dir);
    FILE *f = fopen(path, "we");
    fputs("nameserver 127.0.0.253\noptions timeout:30 attempts:2\n", f);
    fclose(f);
    if (unshare(CLONE_NEWNS) != 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
        mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount(path, "/etc/resolv.conf", NULL, MS_BIND, NULL) != 0) {
        fprintf(stderr, "skipped: needs the right to mount\n");
        close(fd);
        return;
    }
    Ephor__Check check = check_of("http", port, "/");
    check.url = (char *)(uintptr_t)"http://slow.example.org/";
    check.timeout_ms = 300;
    ASSERT_OBSERVED(ask("/"), OK, "", "HTTP 200"); /* with the first question libcurl comes */
    int fds = count_fds();
    const struct observation *o = observe(&t, &check);
    ck_assert_int_eq(o->state, EPHOR__STATE__STATE_UNKNOWN);
    ck_assert_str_eq(o->reason, "resolve");
    ck_assert_int_lt(o->duration_us, 400000);
    ASSERT_OBSERVED(ask("/"), OK, "", "HTTP 200");
    ck_assert_msg(count_fds() > fds, "the loop has waited for the resolver");
    struct watch *queries = watch_new(t.context.loop, fd, deny_name, &fd);
    watch_set(queries, WATCH_READ);
    ck_assert(wait_until(t.context.loop, has_fds, &fds, 10000)); /* the resolver's thread ended */
    watch_close(queries);
}

TEST(name_that_does_not_resolve)
{
    Ephor__Check check = check_of("http", port, "/");
    check.url = (char *)(uintptr_t)"http://no-such-host.invalid/";
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "resolve", "no-such-host.invalid");
    snprintf(url, sizeof(url), "http://localhost:%u/", (unsigned)port);
    check.url = url;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200"); /* ::1 refuses, 127.0.0.1 answers */
}

static struct {
    int left;
    int good;
} many;

static void on_one_of_many(void *data, const struct observation *o)
{
    (void)data;
    many.left--;
    many.good += o->state == EPHOR__STATE__STATE_OK;
}

static bool all_done(void *data)
{
    (void)data;
    return many.left == 0;
}

TEST(many_at_once)
{
    Ephor__Check check = check_of("http", port, "/");
    many.left = 50;
    for (int i = 0; i < 50; i++)
        ck_assert_ptr_nonnull(check_start(&t.context, &check, on_one_of_many, NULL));
    ck_assert(wait_until(t.context.loop, all_done, NULL, 15000));
    ck_assert_int_eq(many.good, 50);
}
