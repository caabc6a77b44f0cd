/* HTTP checks with TLS: who is trusted, and what the certificate shows. */
#include "orchestrator/sys/tls/tls_sessions.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"
#include "tests/unit/nginx_fixture.h"

#include <poll.h>
#include <sched.h>
#include <sys/inotify.h>
#include <sys/mount.h>

TEST(tls_is_verified)
{
    Ephor__Check check = check_of("https", tls_port, "/");
    const struct observation *o = observe(&t, &check);
    ASSERT_OBSERVED(o, OK, "", "HTTP 200");
    ck_assert_double_gt(perfdata_value(o, "time_tls"), 0);
    char system_ca[] = "";
    check.tls_ca = system_ca; /* does not know our certificate */
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
    check.tls_verify = false;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    check = check_of("https", strange_tls_port, "/");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
    char missing[] = "/no/such/ca.pem";
    check.tls_ca = missing;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "/no/such/ca.pem");
    check = check_of("https", port, "/"); /* no TLS there */
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "protocol",
                    "no TLS: the server answers without it");
}

static void in_dir(const char *command)
{
    char whole[1024];
    snprintf(whole, sizeof(whole), "cd %s && %s", dir, command);
    run_shell(whole);
}

TEST(cas_are_read_once_and_after_a_change)
{
    char events[4096];
    Ephor__Check check = check_of("https", tls_port, "/");
    snprintf(ca, sizeof(ca), "%s/changing.pem", dir);
    in_dir("cp a.pem changing.pem");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    int opens = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    ck_assert_int_ge(inotify_add_watch(opens, ca, IN_OPEN), 0);
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    ck_assert_int_eq(read(opens, events, sizeof(events)), -1);
    close(opens);
    in_dir("cp b.pem changing.pem && touch -d yesterday changing.pem");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
    in_dir("rm changing.pem");
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "changing.pem");
}

TEST(a_trusted_certificate_need_not_be_a_root)
{
    Ephor__Check check = check_of("https", strange_tls_port, "/");
    snprintf(ca, sizeof(ca), "%s/b.pem", dir);
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
}

/* People add their CA to either of them. */
TEST(the_systems_bundle_and_folder_are_trusted)
{
    static const char system_cas[] = "/etc/ssl/certs";
    in_dir("mkdir certs && cp a.pem certs/ca-certificates.crt && "
           "cp root.pem certs/$(openssl x509 -noout -hash -in root.pem).0");
    snprintf(ca, sizeof(ca), "%s/certs", dir);
    if (access("/etc/debian_version", F_OK) != 0 || unshare(CLONE_NEWNS) != 0 ||
        mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount(ca, system_cas, NULL, MS_BIND, NULL) != 0) {
        fprintf(stderr, "skipped: needs Debian's folders and the right to mount\n");
        return;
    }
    for (int i = 0; i < 2; i++) {
        Ephor__Check check = check_of("https", i == 0 ? tls_port : strange_tls_port, "/");
        ca[0] = '\0';
        ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    }
    ck_assert_int_eq(umount(system_cas), 0);
}

TEST(a_kept_connection_is_not_for_other_cas)
{
    Ephor__Check check = check_of("https", tls_port, "/");
    check.keepalive = true;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    snprintf(ca, sizeof(ca), "%s/b.pem", dir);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
    ca[0] = '\0';
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
}

TEST(a_redirect_to_tls_is_verified)
{
    char redirects[] = "redirects=1", *params[] = {redirects};
    Ephor__Check check = check_of("http", port, "/secure");
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    snprintf(ca, sizeof(ca), "%s/b.pem", dir);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
}

TEST(http2_is_spoken_on_request)
{
    char first[] = " HTTP/1.1", second[] = " HTTP/2.0", http2[] = "http2=1", *params[] = {http2};
    Ephor__Check check = check_of("https", tls_port, "/");
    check.http_body = first;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    check.params = params;
    check.n_params = 1;
    check.http_body = second;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
}

TEST(http2_alone_is_not_grpc)
{
    char type[] = "grpc", host[] = "127.0.0.1", tls[] = "tls=yes", *params[] = {tls};
    Ephor__Check check = check_of("https", tls_port, "/");
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.port = tls_port;
    check.params = params;
    check.n_params = 1;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "protocol", "this is not gRPC: HTTP 200");
    check.port = strange_tls_port;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "protocol", "the required version of HTTP");
}

TEST(certificate_age)
{
    Ephor__Check check = check_of("https", tls_port, "/");
    check.tls_warning_days = 14;
    check.tls_critical_days = 3;
    const struct observation *o = observe(&t, &check);
    ASSERT_OBSERVED(o, OK, "", "HTTP 200");
    ck_assert_double_gt(perfdata_value(o, "certificate"), 29.9);
    ck_assert_double_lt(perfdata_value(o, "certificate"), 30.1);
    check.tls_warning_days = 40;
    ASSERT_OBSERVED(observe(&t, &check), WARNING, "certificate", "expires in 29 days");
    check.tls_critical_days = 35;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "expires in 29 days");
    ck_assert(o->serves && o->item_count == 1 && strstr(o->items[0].name, "certificate") != NULL);
    check = check_of("https", strange_tls_port, "/");
    check.tls_verify = false; /* age is looked at even so */
    check.tls_warning_days = 14;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200"); /* It lasts only five days. */
    check.tls_warning_days = 13;
    ASSERT_OBSERVED(observe(&t, &check), WARNING, "certificate", "expires in 4 days");
    check.http_status_min = 500;
    check.http_status_max = 599; /* the worse news wins */
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "status", "HTTP 200, wanted 500-599");
    check.http_status_max = 500;
    ck_assert_ptr_null(strstr(observe(&t, &check)->output, "500-500"));
}

/* A resumed session shows no certificate, and would hide that it was replaced or revoked. */
TEST(a_single_run_resumes_no_session)
{
    Ephor__Check check = check_of("https", tls_port, "/resumed");
    char wanted[] = "resumed=.";
    check.http_body = wanted;
    for (int round = 0; round < 6; round++) {
        check.tls_verify = round % 2 == 0;
        ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    }
}

TEST(a_kept_connection_has_a_certificate)
{
    Ephor__Check check = check_of("https", tls_port, "/");
    check.tls_warning_days = 40;
    check.keepalive = true;
    for (int round = 0; round < 3; round++) {
        ASSERT_OBSERVED(observe(&t, &check), WARNING, "certificate", "expires in 29 days");
        ck_assert_int_eq(perfdata_value(&t.seen.o, "time_connect") == 0, round > 0);
    }
}

TEST(a_failure_on_a_kept_connection_is_repeated_on_a_new_one, .rows = 4)
{
    char json[] = "json=connection", http2[] = "http2=1", *params[] = {json, http2};
    Ephor__Check check = check_of("https", tls_port, "/stale");
    size_t size = strlen(url);
    check.keepalive = true;
    check.timeout_ms = 500;
    check.slow_ms = 200;
    check.params = params;
    check.n_params = 1 + (size_t)_i % 2;
    double first = perfdata_value(observe(&t, &check), "value");
    snprintf(url + size, sizeof(url) - size, "?%s=%.0f", _i < 2 ? "old" : "mute", first);
    int64_t deadline_ms = now_mono_ms() + check.timeout_ms;
    for (int round = 0; round < 3; round++) {
        ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
        ck_assert_double_eq(perfdata_value(&t.seen.o, "value"), first + 1);
    }
    ck_assert_msg(now_mono_ms() < deadline_ms, MISSED_DEADLINE "it waited for the timeout");
    check.http_status_min = check.http_status_max = 204;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "status", "HTTP 200");
}

/* nginx numbers its connections. */
TEST(only_idempotent_requests_use_a_kept_connection, .rows = 4)
{
    char ways[][16] = {"method=PUT", "method=POST", "method=PATCH", "send=x"};
    char json[] = "json=connection", *params[] = {json, ways[_i]};
    Ephor__Check check = check_of("https", tls_port, "/stale");
    check.keepalive = true;
    check.params = params;
    check.n_params = 1;
    double kept = perfdata_value(observe(&t, &check), "value");
    check.n_params = 2;
    for (int round = 1; round <= 2; round++)
        ck_assert_double_eq(perfdata_value(observe(&t, &check), "value"),
                            _i == 0 ? kept : kept + round);
}

/* Between a check and nginx, for one connection: damages the client's goodbye, a record of 24
 * bytes, so that the server ends TLS with an alert. */
static pid_t damage_goodbye(uint16_t *own_port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(tls_port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int listener = listen_anywhere(own_port);
    pid_t pid = fork();
    if (pid != 0) {
        close(listener);
        return pid;
    }
    struct pollfd fds[] = {{.events = POLLIN}, {.events = POLLIN}};
    char bytes[4096];
    ssize_t size = 1;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    fds[0].fd = accept(listener, NULL, NULL);
    fds[1].fd = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(fds[1].fd, (struct sockaddr *)&address, sizeof(address)) != 0)
        _exit(1);
    while (size > 0 && poll(fds, 2, -1) > 0) {
        int from = fds[1].revents != 0 ? 1 : 0;
        size = read(fds[from].fd, bytes, sizeof(bytes));
        if (from == 0 && size == 24)
            bytes[23] ^= 1;
        if (size > 0 && write(fds[1 - from].fd, bytes, (size_t)size) != size)
            break;
    }
    _exit(0);
}

/* Since 8.9 curl waits for the server's goodbye when the request is over and its memory free: what
 * uses that is found by the address sanitizer. */
TEST(an_alert_may_come_after_the_answer)
{
    uint16_t between;
    Ephor__Check check = check_of("https", tls_port, "/");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    int fds = count_fds();
    pid_t pid = damage_goodbye(&between);
    check = check_of("https", between, "/");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    ck_assert(wait_until(t.context.loop, has_fds, &fds, 10000));
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

static char resumed[] = "resumed=r", in_full[] = "resumed=.";

static const struct observation *expect_handshake(Ephor__Check *check, char *wanted)
{
    check->http_body = wanted;
    const struct observation *o = observe(&t, check);
    ASSERT_OBSERVED(o, OK, "", "HTTP 200");
    return o;
}

static void expect_full_handshakes(Ephor__Check *check, char *wanted)
{
    for (int i = 0; i < TLS_FULL_HANDSHAKES; i++)
        expect_handshake(check, wanted);
}

TEST(a_frequent_check_resumes_for_half_a_minute)
{
    clock_use_idle();
    Ephor__Check check = check_of("https", tls_port, "/resumed");
    check.interval_ms = 5000;
    check.tls_warning_days = 14;
    expect_full_handshakes(&check, in_full);
    for (int round = 0; round < 2; round++) {
        clock_advance(12000);
        ck_assert_double_gt(perfdata_value(expect_handshake(&check, resumed), "certificate"), 29.9);
    }
    clock_advance(6000);
    expect_full_handshakes(&check, in_full);
    expect_handshake(&check, resumed);
    check.interval_ms = 30000;
    expect_handshake(&check, in_full);
}

TEST(a_resumed_handshake_offers_only_the_group_that_the_server_chose)
{
    char list[] = ":";
    Ephor__Check check = check_of("https", tls_port, "/groups");
    check.interval_ms = 5000;
    expect_full_handshakes(&check, list);
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "body", "HTTP 200");
}

TEST(a_session_is_not_for_other_demands)
{
    Ephor__Check check = check_of("https", tls_port, "/resumed");
    check.interval_ms = 5000;
    snprintf(ca, sizeof(ca), "%s/replaced.pem", dir);
    in_dir("cp a.pem replaced.pem");
    expect_full_handshakes(&check, in_full);
    expect_handshake(&check, resumed);
    in_dir("cp b.pem replaced.pem && touch -d yesterday replaced.pem");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "");
}

static void relay(int client, uint16_t to)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(to), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct pollfd fds[] = {{client, POLLIN, 0}, {socket(AF_INET, SOCK_STREAM, 0), POLLIN, 0}};
    char bytes[4096];
    bool is_open = connect(fds[1].fd, (struct sockaddr *)&address, sizeof(address)) == 0;
    while (is_open && poll(fds, 2, -1) > 0) {
        int from = fds[1].revents != 0 ? 1 : 0;
        ssize_t size = read(fds[from].fd, bytes, sizeof(bytes));
        is_open = size > 0 && write(fds[1 - from].fd, bytes, (size_t)size) == size;
    }
    close(fds[0].fd);
    close(fds[1].fd);
}

/* The connection that is closed is the first one that offers a session. */
TEST(a_server_that_fails_to_resume_is_no_failure)
{
    uint16_t between;
    int listener = listen_anywhere(&between);
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (int i = 0; i < 3 * TLS_FULL_HANDSHAKES; i++) {
            if (i == TLS_FULL_HANDSHAKES)
                close(accept(listener, NULL, NULL));
            relay(accept(listener, NULL, NULL), tls_port);
        }
        _exit(0);
    }
    close(listener);
    Ephor__Check check = check_of("https", between, "/resumed");
    check.interval_ms = 5000;
    for (int round = 0; round < 3; round++)
        expect_full_handshakes(&check, in_full);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

/* A balancer has once led to a server with another certificate. */
TEST(servers_with_different_certificates_are_not_resumed)
{
    uint16_t between;
    int listener = listen_anywhere(&between);
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (int i = 0; i <= 2 * TLS_FULL_HANDSHAKES; i++)
            relay(accept(listener, NULL, NULL), i == 0 ? strange_tls_port : tls_port);
        _exit(0);
    }
    close(listener);
    Ephor__Check check = check_of("https", between, "/resumed");
    check.interval_ms = 5000;
    check.tls_verify = false;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "HTTP 200");
    for (int round = 0; round < 2; round++)
        expect_full_handshakes(&check, in_full);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}
