/* Checks over TCP that say something, and over TLS: certificates that are not trusted, of another
 * name, about to end; and servers that speak no TLS. */
#include "orchestrator/core/limits.h"
#include "tests/harness/harness.h"
#include "tests/unit/server_fixture.h"

static struct observe t;
static char folder[] = "/tmp/test_talk.XXXXXX";
static char log_path[64], cert[64], key[64];
static char host[] = "127.0.0.1";

static void run(const char *const *argv)
{
    int status;
    pid_t pid = server_start(argv, log_path);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

static void make_certificate(const char *subject, const char *names)
{
    const char *const argv[] = {
        "openssl", "req",   "-x509", "-newkey", "ec",    "-pkeyopt", "ec_paramgen_curve:P-256",
        "-nodes",  "-days", "10",    "-subj",   subject, "-addext",  names,
        "-keyout", key,     "-out",  cert,      NULL};
    run(argv);
}

static void set_up(void)
{
    observe_init(&t);
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(log_path, sizeof(log_path), "%s/log", folder);
    snprintf(cert, sizeof(cert), "%s/cert.pem", folder);
    snprintf(key, sizeof(key), "%s/key.pem", folder);
    make_certificate("/CN=x", "subjectAltName=DNS:www.example");
}

static void tear_down(void)
{
    observe_close(&t);
    unlink(log_path);
    unlink(cert);
    unlink(key);
    rmdir(folder);
}

static Ephor__Check check_of(char *type, char **params, size_t count)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.timeout_ms = 2000;
    check.params = params;
    check.n_params = count;
    return check;
}

TEST(certificates)
{
    char type[] = "tls", name[] = "tls_name=www.example", other[] = "tls_name=mail.example",
         port[8];
    char *params[] = {name};
    Ephor__Check check = check_of(type, params, 1);
    check.port = free_port();
    snprintf(port, sizeof(port), "%u", check.port);
    const char *const argv[] = {"openssl", "s_server", "-accept", port,   "-cert",
                                cert,      "-key",     key,       "-www", NULL};
    pid_t pid = server_start(argv, log_path);
    check.tls_ca = cert;
    check.tls_verify = true;
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "connected to port");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " certificate="));
    check.tls_warning_days = 13; /* The default would shrink with the lifetime. */
    ASSERT_OBSERVED(observe(&t, &check), WARNING, "certificate",
                    "the certificate of x expires in 9 days, on 20");
    check.tls_critical_days = 11;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "critical below 11");
    params[0] = other;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "the server's certificate");
    check.tls_verify = false;
    check.tls_warning_days = check.tls_critical_days = 0;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "connected to port");
    check.tls_verify = true;
    check.tls_ca = (char *)(uintptr_t)protobuf_c_empty_string; /* the system's do not know it */
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "certificate", "the server's certificate");
    check.tls_ca = key;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "no CA certificates in");
    server_stop(pid);
}

TEST(the_stored_line_has_the_name_and_the_whole_date)
{
    char type[] = "tls", port[8];
    Ephor__Check check = check_of(type, NULL, 0);
    make_certificate("/O=no common name", "subjectAltName=IP:127.0.0.1,DNS:a-very-long-name.in-a-"
                                          "long-zone.of-a-large-company.example");
    check.port = free_port();
    snprintf(port, sizeof(port), "%u", check.port);
    const char *const argv[] = {"openssl", "s_server", "-accept", port,   "-cert",
                                cert,      "-key",     key,       "-www", NULL};
    pid_t pid = server_start(argv, log_path);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "connected to port");
    check.tls_warning_days = 13; /* The default would shrink with the lifetime. */
    const struct observation *o = observe(&t, &check);
    server_stop(pid);
    ASSERT_OBSERVED(o, WARNING, "certificate", "the certificate of a-very-long-name.in-");
    size_t size = strcspn(o->output, "\n");
    ck_assert_uint_lt(size, TEXT_SIZE);
    ck_assert_int_eq(o->output[size - 1], 'Z');
}

TEST(thresholds_are_explained_with_units)
{
    static const struct {
        double value;
        const char *unit, *range, *text;
    } cases[] = {
        {15728640, "B", "16777216:", "x is 15 MiB, wanted at least 16 MiB"},
        {-0.0488, "s", "-0.01:0.8", "x is -48.8 ms, wanted at least -10 ms"},
        {90, "s", "30", "x is 90 s, wanted at most 30 s"},
        {100.0 / 3, "%", "~:30", "x is 33.333%, wanted at most 30%"},
        {15728640, "c", "@1000000:", "x is 15728640, wanted less than 1000000"},
        {1, "", "@~:2", "x is 1, wanted more than 2"},
        {3, "", "@2:4", "x is 3, wanted less than 2 or more than 4"},
        {0, "", "@0", "x is 0, wanted any other value"},
    };
    char text[100];
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        ck_assert_str_eq(check_format_violation(text, sizeof(text), "x", cases[i].value,
                                                cases[i].unit, cases[i].range),
                         cases[i].text);
}

TEST(it_speaks_tls_both_ways)
{
    char type[] = "tcp", tls[] = "tls=yes", send[] = "send=GET / HTTP/1.0\r\n\r\n";
    char expect[] = "expect=HTTP/1.0 200 ok", wrong[] = "expect=HTTP/3", port[8];
    char *params[] = {tls, send, expect};
    Ephor__Check check = check_of(type, params, 3);
    check.port = free_port();
    snprintf(port, sizeof(port), "%u", check.port);
    const char *const argv[] = {"openssl", "s_server", "-accept", port,   "-cert",
                                cert,      "-key",     key,       "-www", NULL};
    pid_t pid = server_start(argv, log_path);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "answered 'HTTP/1.0 200 ok'");
    params[2] = wrong;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "'HTTP/3' was not received");
    server_stop(pid);
}

static char *read_text(const char *path)
{
    char text[8192];
    FILE *file = fopen(path, "re");
    ck_assert_ptr_nonnull(file);
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    fclose(file);
    return strdup(text);
}

TEST(a_server_wants_a_certificate)
{
    char type[] = "tcp", tls[] = "tls=yes", send[] = "send=GET / HTTP/1.0\r\n\r\n", port[8];
    char expect[] = "expect=HTTP/1.0 200 ok", own[] = "tls_cert=c", own_key[] = "tls_key=k";
    char *params[] = {tls, send, expect, own, own_key};
    char *cert_text = read_text(cert), *key_text = read_text(key);
    struct check_secret secrets[] = {{"c", cert_text}, {"k", key_text}};
    Ephor__Check check = check_of(type, params, 5);
    check.port = free_port();
    snprintf(port, sizeof(port), "%u", check.port);
    const char *const argv[] = {
        "openssl", "s_server", "-accept", port,      "-cert", cert,   "-key",
        key,       "-CAfile",  cert,      "-Verify", "1",     "-www", "-verify_return_error",
        NULL};
    t.context.secrets = secrets;
    t.context.n_secrets = 2;
    pid_t pid = server_start(argv, log_path);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "answered 'HTTP/1.0 200 ok'");
    secrets[1].text = cert_text;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "unsupported", "not a private key");
    check.n_params = 3;
    ASSERT_OBSERVED(observe(&t, &check), UNKNOWN, "refusal", "set tls_cert and tls_key");
    server_stop(pid);
    free(cert_text);
    free(key_text);
}

TEST(what_a_server_says)
{
    char type[] = "tcp", send[] = "send=QUIT\r\n", expect[] = "expect=bye";
    char *params[] = {send, expect};
    Ephor__Check check = check_of(type, params, 2);
    ASSERT_OBSERVED(observe_said(&t, &check, "QUIT", "221 bye\r\n", false), OK, "",
                    "answered 'bye'");
    ASSERT_OBSERVED(
        observe_said(&t, &check, "QUIT", "500 what?", false), CRITICAL, "wrong",
        "'bye' was not received; the server sent '500 what?' and closed the connection");
    check.timeout_ms = 300;
    ASSERT_OBSERVED(observe_said(&t, &check, "QUIT", "221 b", true), CRITICAL, "hung",
                    "connected, but no answer within 300ms: only '221 b' came");
    ASSERT_OBSERVED(observe_said(&t, &check, "QUIT", "221 good\r\n", true), CRITICAL, "wrong",
                    "only '221 good' came, wanted 'bye'");
}

TEST(no_tls_at_all)
{
    char type[] = "tls";
    Ephor__Check check = check_of(type, NULL, 0);
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "220 mail ready\r\n", false), CRITICAL,
                    "protocol", "no TLS: the server answers without it");
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "", false), CRITICAL, "protocol",
                    "no TLS: the server closed the connection");
}

static bool prepare_suite(void)
{
    return need_program("openssl", "openssl");
}

SUITE(.prepare = prepare_suite, .setup = set_up, .teardown = tear_down);
