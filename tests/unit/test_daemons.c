/* Checks of types ssh, ftp and memcached against OpenSSH, vsftpd and memcached; and what they say
 * in trouble. */
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/box_fixture.h"

static struct observe t;
static struct box box;
static uint16_t port;

static void set_up(void)
{
    observe_init(&t);
    box_init(&box, "test_daemons");
    port = free_port();
}

static void tear_down(void)
{
    observe_close(&t);
    box_remove(&box);
}

/* With up to two settings; NULL: no more. */
static const struct observation *ask(const char *type, const char *first, const char *second)
{
    char path[] = "secret";
    char *params[] = {(char *)(uintptr_t)first, (char *)(uintptr_t)second};
    const struct check_secret secret = {path, "hush"};
    Ephor__Check check = box_check(&box, type, port);
    check.params = params;
    check.n_params = first == NULL ? 0 : second == NULL ? 1 : 2;
    check.secret_file = path;
    t.context.secrets = &secret;
    t.context.n_secrets = 1;
    const struct observation *o = observe(&t, &check);
    t.context.n_secrets = 0;
    return o;
}

/* Sooner or later. */
static void assert_logged(const char *text)
{
    char log[16384] = "";
    int64_t end_ms = now_mono_ms() + SERVER_START_MS;
    while (strstr(log, text) == NULL) {
        FILE *file = fopen(box.log, "r");
        ck_assert_ptr_nonnull(file);
        log[fread(log, 1, sizeof(log) - 1, file)] = '\0';
        fclose(file);
        ck_assert_msg(now_mono_ms() < end_ms, MISSED_DEADLINE "'%s' is not in the log: %s", text,
                      log);
        run_for(NULL, 5);
    }
}

TEST(sshd_answers, .omit = !need_program("sshd", "openssh-server"))
{
    static const char *const keygen[] = {"ssh-keygen", "-q", "-t",  "ed25519", "-N",
                                         "",           "-f", "key", NULL};
    char key[BOX_PATH_SIZE], port_text[8];
    const char *const sshd[] = {"/usr/sbin/sshd",
                                "-D",
                                "-e",
                                "-f",
                                "/dev/null",
                                "-h",
                                key,
                                "-p",
                                port_text,
                                "-o",
                                "ListenAddress=127.0.0.1",
                                "-o",
                                "PidFile=none",
                                NULL};
    snprintf(key, sizeof(key), "%s/key", box.path);
    snprintf(port_text, sizeof(port_text), "%u", (unsigned)port);
    box_run(&box, keygen);
    pid_t pid = box_start(&box, sshd);
    box_wait(&t, &box, port);
    ASSERT_OBSERVED(ask("ssh", NULL, NULL), OK, "", "it answers: 'SSH-2.0-OpenSSH");
    ASSERT_OBSERVED(ask("ssh", "expect=OpenSSH", NULL), OK, "", "it answers");
    ASSERT_OBSERVED(ask("ssh", "expect=dropbear", NULL), CRITICAL, "wrong", "wanted 'dropbear'");
    assert_logged("Received disconnect from 127.0.0.1");
    server_stop(pid);
}

TEST(sshd_is_in_trouble)
{
    Ephor__Check check = box_check(&box, "ssh", 0);
    ASSERT_OBSERVED(observe_said(&t, &check, "SSH-2.0-", "Exceeded MaxStartups\r\n", false),
                    CRITICAL, "wrong", "it sent 'Exceeded MaxStartups' and closed");
    ASSERT_OBSERVED(observe_said(&t, &check, "SSH-2.0-", "Not allowed at this time\r\n", false),
                    UNKNOWN, "refusal", "PerSourcePenaltyExemptList");
    ck_assert_ptr_nonnull(strstr(t.seen.o.output, "MaxStartups")); /* it says the same then */
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "SSH-1.5-old\n", false), CRITICAL, "wrong",
                    "only an old protocol: 'SSH-1.5-old'");
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "SSH-2.0-x\r\nHTTP/1.1 400\r\n", false),
                    CRITICAL, "protocol", "does not exchange keys");
    ASSERT_OBSERVED(
        observe_said(&t, &check, NULL, "* For us only *\r\nSSH-2.0-x\r\nHTTP/1.1\r\n", false),
        CRITICAL, "protocol", "does not exchange keys"); /* a banner is allowed */
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "", false), CRITICAL, "closed", "closed");
    ASSERT_OBSERVED(observe_said(&t, &check, "SSH-2.0-", "SSH-2.0-x\r\n", false), CRITICAL,
                    "closed", "it sent 'SSH-2.0-x' and closed");
    check.timeout_ms = 200;
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "SSH-2.0-x\r\n", true), CRITICAL, "hung",
                    "no answer within 200ms");
}

static pid_t start_vsftpd(const char *options)
{
    static const char *const argv[] = {"vsftpd", "vsftpd.conf", NULL};
    box_certify(&box);
    box_write(&box, "vsftpd.conf",
              "listen=YES\nlisten_address=127.0.0.1\nlisten_port=%u\nbackground=NO\n"
              "run_as_launching_user=YES\nanonymous_enable=YES\nssl_enable=YES\n"
              "allow_anon_ssl=YES\nrsa_cert_file=~/cert.pem\nrsa_private_key_file=~/key.pem\n"
              "anon_root=~\nsecure_chroot_dir=~\n%s",
              (unsigned)port, options);
    pid_t pid = box_start(&box, argv);
    box_wait(&t, &box, port);
    return pid;
}

TEST(vsftpd_answers,
     .omit = !(need_program("vsftpd", "vsftpd") & need_program("openssl", "openssl")))
{
    pid_t pid = start_vsftpd("");
    ASSERT_OBSERVED(ask("ftp", NULL, NULL), OK, "", "it answers");
    ASSERT_OBSERVED(ask("ftp", "tls=start", NULL), OK, "", "it answers");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, "certificate="));
    ASSERT_OBSERVED(ask("ftp", "user=ftp", NULL), OK, "", "and the user can log in");
    ASSERT_OBSERVED(ask("ftp", "user=ftp", "tls=start"), OK, "", "and the user can log in");
    ASSERT_OBSERVED(ask("ftp", "user=joe", NULL), UNKNOWN, "refusal", "refuses user 'joe': '530");
    server_stop(pid);
    port = free_port();
    pid = start_vsftpd("ssl_enable=NO\nftpd_banner=a\n");
    ASSERT_OBSERVED(ask("ftp", "tls=start", NULL), CRITICAL, "wrong", "AUTH TLS fails: '530");
    server_stop(pid);
}

TEST(an_ftp_server_is_in_trouble)
{
    Ephor__Check check = box_check(&box, "ftp", 0);
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "421 There are too many\r\n", false), CRITICAL,
                    "wrong", "it does not accept clients at the moment: '421 There are too many'");
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "421 too many connections from you\r\n", false),
                    UNKNOWN, "refusal", "it refuses this controller: '421 too many");
    ASSERT_OBSERVED(
        observe_said(&t, &check, NULL, "220-Hello\r\n221 is\r\n220 all\r\n200 x\r\n", false), OK,
        "", "it answers");
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "220 x\r\n250 x\r\n502 EHLO?\r\n", false), OK,
                    "", "it answers"); /* odd, but no SMTP */
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "220 x\r\n421 too late\r\n", false), CRITICAL,
                    "wrong", "it does not accept clients at the moment: '421 too late'");
    ASSERT_OBSERVED(observe_said(&t, &check, NULL, "* OK\r\n", false), CRITICAL, "protocol",
                    "this is not FTP: '* OK'");
}

TEST(memcached_answers, .omit = !need_program("memcached", "memcached"))
{
    char port_text[8];
    const char *const argv[] = {"memcached", "-l",  "127.0.0.1", "-U",      "0",
                                "-c",        "100", "-p",        port_text, NULL};
    snprintf(port_text, sizeof(port_text), "%u", (unsigned)port);
    pid_t pid = box_start(&box, argv);
    box_wait(&t, &box, port);
    ASSERT_OBSERVED(ask("memcached", "warning=90", "critical=95"), OK, "", "it answers, version 1");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " connections="));
    ASSERT_OBSERVED(ask("memcached", "warning=0", "critical=95"), WARNING, "threshold",
                    "connections is ");
    kill(pid, SIGSTOP);
    Ephor__Check check = box_check(&box, "memcached", port);
    check.timeout_ms = 200;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "hung", "connected, but no answer within 200ms");
    server_stop(pid);
    ASSERT_OBSERVED(observe_said(&t, &check, "stats", "ERROR\r\n", false), CRITICAL, "protocol",
                    "this is not memcached: 'ERROR'");
    ASSERT_OBSERVED(observe_said(&t, &check, "stats", "CLIENT_ERROR unauthenticated\r\n", false),
                    UNKNOWN, "refusal", "unauthenticated");
}

/* Where SASL is on, it speaks the binary protocol only. */
TEST(memcached_wants_a_login, .omit = !need_program("memcached", "memcached"))
{
    char port_text[8];
    const char *const argv[] = {"memcached", "-S", "-l",      "127.0.0.1", "-U",
                                "0",         "-p", port_text, NULL};
    snprintf(port_text, sizeof(port_text), "%u", (unsigned)port);
    box_write(&box, "memcached.conf", "mech_list: plain\n");
    setenv("SASL_CONF_PATH", box.path, 1);
    pid_t pid = box_start(&box, argv);
    box_wait(&t, &box, port);
    ASSERT_OBSERVED(ask("memcached", NULL, NULL), OK, "", "it answers, version 1");
    server_stop(pid);
}

TEST(memcached_is_full, .omit = !need_program("memcached", "memcached"))
{
    enum { GUESTS = 40 };
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    char port_text[8];
    const char *const argv[] = {"memcached", "-l", "127.0.0.1", "-U",      "0",
                                "-c",        "30", "-p",        port_text, NULL};
    int guests[GUESTS];
    snprintf(port_text, sizeof(port_text), "%u", (unsigned)port);
    pid_t pid = box_start(&box, argv);
    box_wait(&t, &box, port);
    clock_await_idle(); /* If the server closed that connection later, a place would be free. */
    for (int i = 0; i < GUESTS; i++) {
        guests[i] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        ck_assert_int_eq(connect(guests[i], (struct sockaddr *)&address, sizeof(address)), 0);
    }
    Ephor__Check check = box_check(&box, "memcached", port);
    ASSERT_OBSERVED(observe_until(&t, &check, "full"), CRITICAL, "wrong", "it is full");
    for (int i = 0; i < GUESTS; i++)
        close(guests[i]);
    server_stop(pid);
}

SUITE(.setup = set_up, .teardown = tear_down);
