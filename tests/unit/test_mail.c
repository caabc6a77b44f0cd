/* Checks of types smtp, imap and pop3 against Dovecot, which speaks all of them; and what servers
 * say in trouble. */
#include "tests/harness/harness.h"
#include "tests/unit/dovecot_fixture.h"

enum { SMTP = DOVECOT_SMTP, IMAP = DOVECOT_IMAP, POP3 = DOVECOT_POP3, KINDS = DOVECOT_SERVICES };

static const char *const types[KINDS] = {"smtp", "imap", "pop3"};
static struct observe t;
static struct box box;
static uint16_t ports[KINDS], tls_ports[KINDS];
static char host[] = "127.0.0.1";

static void set_up(void)
{
    observe_init(&t);
    box_init(&box, "test_mail");
    box_certify(&box);
    for (int i = 0; i < KINDS; i++) {
        ports[i] = free_port();
        tls_ports[i] = free_port();
    }
}

static void tear_down(void)
{
    observe_close(&t);
    box_remove(&box);
}

/* ssl: "no" or "yes" */
static pid_t start_dovecot(const char *ssl)
{
    static const char *const argv[] = {"dovecot", "-F", "-c", "dovecot.conf", NULL};
    dovecot_write(&box, ssl, ports, tls_ports);
    pid_t pid = box_start(&box, argv);
    for (int i = 0; i < KINDS; i++)
        box_wait(&t, &box, ports[i]);
    return pid;
}

static const struct observation *ask(int kind, uint16_t port, const char *tls, const char *user)
{
    char tls_param[32], user_param[32];
    char *params[] = {tls_param, user_param};
    char secret_file[] = "secret";
    Ephor__Check check = box_check(&box, types[kind], port);
    snprintf(tls_param, sizeof(tls_param), "tls=%s", tls);
    snprintf(user_param, sizeof(user_param), "user=%s", user);
    check.host = host;
    check.params = params;
    check.n_params = 2;
    check.secret_file = secret_file;
    return observe(&t, &check);
}

TEST(servers_answer, .omit = !box_need_dovecot())
{
    pid_t pid = start_dovecot("yes");
    for (int i = 0; i < KINDS; i++) {
        ASSERT_OBSERVED(ask(i, ports[i], "no", ""), OK, "", "it answers");
        ck_assert_ptr_null(strstr(t.seen.o.perfdata, "certificate="));
        ASSERT_OBSERVED(ask(i, ports[i], "start", ""), OK, "", "it answers");
        ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, "certificate="));
        ASSERT_OBSERVED(ask(i, tls_ports[i], "yes", ""), OK, "", "it answers");
    }
    server_stop(pid);
}

static void use_password(const char *password)
{
    static char path[] = "secret";
    static struct check_secret secret;
    secret = (struct check_secret){path, password};
    t.context.secrets = &secret;
    t.context.n_secrets = 1;
}

TEST(users_log_in, .omit = !box_need_dovecot())
{
    pid_t pid = start_dovecot("yes");
    for (int i = IMAP; i < KINDS; i++) {
        use_password("hu\"\\sh");
        ASSERT_OBSERVED(ask(i, ports[i], "no", "joe"), OK, "", "and the user can log in");
        ASSERT_OBSERVED(ask(i, ports[i], "start", "joe"), OK, "", "and the user can log in");
        use_password("wrong");
        ASSERT_OBSERVED(ask(i, ports[i], "no", "joe"), UNKNOWN, "refusal",
                        "it refuses user 'joe': '");
    }
    server_stop(pid);
}

TEST(passwords_need_tls, .omit = !box_need_dovecot())
{
    pid_t pid = start_dovecot("yes");
    host[strlen(host) - 1] = '2'; /* not where we come from: Dovecot takes that for a secure way */
    use_password("hu\"\\sh");
    for (int i = IMAP; i < KINDS; i++) {
        ASSERT_OBSERVED(ask(i, ports[i], "no", "joe"), UNKNOWN, "refusal",
                        "it accepts passwords only over TLS");
        ASSERT_OBSERVED(ask(i, ports[i], "start", "joe"), OK, "", "and the user can log in");
    }
    server_stop(pid);
}

TEST(starttls_is_missing, .omit = !box_need_dovecot())
{
    pid_t pid = start_dovecot("no");
    for (int i = 0; i < KINDS; i++)
        ASSERT_OBSERVED(ask(i, ports[i], "start", ""), CRITICAL, "wrong", "it does not support ST");
    server_stop(pid);
}

TEST(trouble_is_told)
{
    static const struct {
        int kind;
        Ephor__State state;
        const char *say, *reason, *text;
    } cases[] = {
        {SMTP, EPHOR__STATE__STATE_CRITICAL, "421 too many\r\n", "wrong",
         "at the moment: '421 too many'"},
        {SMTP, EPHOR__STATE__STATE_UNKNOWN, "421 4.7.0 Error: too many from 192.0.2.1\r\n",
         "refusal", "this controller: '421 4.7.0"},
        {SMTP, EPHOR__STATE__STATE_UNKNOWN, "554-go\r\n554 away\r\n", "refusal",
         "this controller: '554 away'"},
        {SMTP, EPHOR__STATE__STATE_UNKNOWN, "220 x\r\n550 who?\r\n", "refusal",
         "this controller: '550 who?'"},
        {SMTP, EPHOR__STATE__STATE_CRITICAL, "220 x\r\n421 later\r\n", "wrong",
         "at the moment: '421 later'"},
        {SMTP, EPHOR__STATE__STATE_OK, "220 x\r\n500 EHLO?\r\n250 x\r\n", "", "it answers"},
        {SMTP, EPHOR__STATE__STATE_UNKNOWN, "220 x ESMTP\r\n502 no\r\n502 no\r\n", "refusal",
         "this controller: '502 no'"},
        {SMTP, EPHOR__STATE__STATE_CRITICAL, "+OK\r\n", "protocol", "this is not SMTP: '+OK'"},
        {SMTP, EPHOR__STATE__STATE_CRITICAL, "220-wait\r\n", "closed", "closed"},
        {IMAP, EPHOR__STATE__STATE_CRITICAL, "* BYE full\r\n", "wrong",
         "it does not accept clients at the moment"},
        {IMAP, EPHOR__STATE__STATE_CRITICAL, "220 x\r\n", "protocol", "this is not IMAP: '220 x'"},
        {IMAP, EPHOR__STATE__STATE_CRITICAL, "* OK", "closed", "closed"},
        {POP3, EPHOR__STATE__STATE_CRITICAL, "-ERR full\r\n", "wrong",
         "at the moment: '-ERR full'"},
        {POP3, EPHOR__STATE__STATE_CRITICAL, "* OK\r\n", "protocol", "this is not POP3: '* OK'"},
        {POP3, EPHOR__STATE__STATE_CRITICAL, "+OK\r\n", "closed", "closed"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        Ephor__Check check = box_check(&box, types[cases[i].kind], 0);
        const struct observation *o = observe_said(&t, &check, NULL, cases[i].say, false);
        assert_observed(o, cases[i].state, cases[i].reason, cases[i].text, (int)i);
    }
    for (int i = 0; i < KINDS; i++) {
        Ephor__Check check = box_check(&box, types[i], 0);
        check.timeout_ms = 200;
        ASSERT_OBSERVED(observe_said(&t, &check, NULL, "", true), CRITICAL, "hung", "no answer");
    }
}

/* Of a server with trouble of its own nobody may think that only the password is wrong. */
TEST(logins_fail_for_all)
{
    char user[] = "user=joe";
    char *params[] = {user};
    Ephor__Check imap = box_check(&box, "imap", 0), pop3 = box_check(&box, "pop3", 0);
    imap.params = pop3.params = params;
    imap.n_params = pop3.n_params = 1;
    ASSERT_OBSERVED(observe_said(&t, &imap, NULL,
                                 "* OK\r\ne1 OK\r\ne3 NO [UNAVAILABLE] no database\r\n", false),
                    CRITICAL, "wrong", "no user can log in at the moment: 'NO [UNAVAILABLE]");
    ASSERT_OBSERVED(observe_said(&t, &pop3, NULL,
                                 "+OK\r\n-ERR what?\r\n+OK\r\n-ERR [SYS/TEMP] no database\r\n",
                                 false),
                    CRITICAL, "wrong", "no user can log in at the moment: '-ERR [SYS/TEMP]");
}

/* Told by who refuses; a machine with a mail server of its own tells nothing here. */
TEST(ports_are_known)
{
    static const char *const wanted[KINDS][2] = {
        {"port 25", "port 465"}, {"port 143", "port 993"}, {"port 110", "port 995"}};
    for (int i = 0; i < KINDS; i++)
        for (int has_tls = 0; has_tls < 2; has_tls++) {
            const struct observation *o = ask(i, 0, has_tls ? "yes" : "no", "");
            if (strcmp(o->reason, "refused") == 0)
                ck_assert_ptr_nonnull(strstr(o->output, wanted[i][has_tls]));
        }
}

/* Somebody on the way could have said it, as much of it as they like. */
TEST(nothing_counts_between_starttls_and_tls)
{
    static const char *const begins[KINDS] = {"220 x\r\n250 STARTTLS\r\n220 go\r\n",
                                              "* OK\r\n* CAPABILITY STARTTLS\r\ne1 OK\r\ne2 OK\r\n",
                                              "+OK\r\n+OK\r\nSTLS\r\n.\r\n+OK\r\n"};
    char tls[] = "tls=start", say[40000];
    char *params[] = {tls};
    for (int i = 0; i < KINDS; i++) {
        Ephor__Check check = box_check(&box, types[i], 0);
        check.params = params;
        check.n_params = 1;
        snprintf(say, sizeof(say), "%s%*s", begins[i], 30000, "\r\n250 x\r\ne2 NO\r\n-ERR\r\n");
        ASSERT_OBSERVED(observe_said(&t, &check, NULL, say, true), CRITICAL, "protocol", "no TLS");
    }
}

static bool prepare_suite(void)
{
    return need_program("openssl", "openssl");
}

SUITE(.prepare = prepare_suite, .setup = set_up, .teardown = tear_down);
