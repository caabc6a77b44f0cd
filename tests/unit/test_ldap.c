/* Checks of type ldap against OpenLDAP: as nobody and as a user, with TLS, for an entry, and for
 * how far replication has come; and what directories say in trouble. */
#include "tests/harness/harness.h"
#include "tests/unit/box_fixture.h"

static struct observe t;
static struct box box;
static uint16_t port;

static void set_up(void)
{
    observe_init(&t);
    box_init(&box, "test_ldap");
    port = free_port();
}

static void tear_down(void)
{
    observe_close(&t);
    box_remove(&box);
}

static pid_t start_slapd(void)
{
    char url[64];
    const char *const add[] = {"slapadd", "-w", "-f", "slapd.conf", "-l", "top.ldif", NULL};
    const char *const serve[] = {"slapd", "-d", "0", "-f", "slapd.conf", "-h", url, NULL};
    snprintf(url, sizeof(url), "ldap://127.0.0.1:%u", (unsigned)port);
    box_certify(&box);
    box_write(&box, "slapd.conf",
              "include /etc/ldap/schema/core.schema\nmodulepath /usr/lib/ldap\n"
              "moduleload back_mdb\nmoduleload syncprov\npidfile ~/pid\n"
              "TLSCertificateFile ~/cert.pem\nTLSCertificateKeyFile ~/key.pem\n"
              "database mdb\ndirectory ~\nsuffix dc=example,dc=org\n"
              "rootdn cn=ephor,dc=example,dc=org\nrootpw hush\noverlay syncprov\n");
    box_write(&box, "top.ldif",
              "dn: dc=example,dc=org\nobjectClass: dcObject\nobjectClass: organization\n"
              "o: example\ndc: example\n");
    box_run(&box, add);
    pid_t pid = box_start(&box, serve);
    box_wait(&t, &box, port);
    return pid;
}

static const struct observation *ask(const char *tls, const char *user, const char *base)
{
    char texts[3][64], secret_file[] = "secret";
    char *params[] = {texts[0], texts[1], texts[2]};
    Ephor__Check check = box_check(&box, "ldap", port);
    snprintf(texts[0], sizeof(texts[0]), "tls=%s", tls);
    snprintf(texts[1], sizeof(texts[1]), "user=%s", user);
    snprintf(texts[2], sizeof(texts[2]), "base=%s", base);
    check.params = params;
    check.n_params = 3;
    check.secret_file = secret_file;
    return observe(&t, &check);
}

TEST(a_directory_answers,
     .omit = !(need_program("slapd", "slapd") & need_program("openssl", "openssl")))
{
    static const char top[] = "dc=example,dc=org", user[] = "cn=ephor,dc=example,dc=org";
    char path[] = "secret";
    const struct check_secret right = {path, "hush"}, wrong = {path, "hash"};
    pid_t pid = start_slapd();
    ASSERT_OBSERVED(ask("no", "", ""), OK, "", "it answers");
    ASSERT_OBSERVED(ask("start", "", ""), OK, "", "it answers");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, "certificate="));
    ASSERT_OBSERVED(ask("no", "", top), OK, "", "it has 'dc=example,dc=org', contextCSN 20");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " changed="));
    ASSERT_OBSERVED(ask("no", "", "dc=example,dc=com"), UNKNOWN, "refusal",
                    "or shows it only after a login");
    ASSERT_OBSERVED(ask("no", user, ""), UNKNOWN, "refusal", "there is no password");
    t.context.n_secrets = 1;
    t.context.secrets = &right;
    ASSERT_OBSERVED(ask("start", user, top), OK, "", "it has 'dc=example,dc=org'");
    ASSERT_OBSERVED(ask("no", user, "dc=example,dc=com"), CRITICAL, "wrong", "has no such entry");
    t.context.secrets = &wrong;
    ASSERT_OBSERVED(ask("no", user, ""), UNKNOWN, "refusal", "wrong user or password");
    server_stop(pid);
}

static const struct observation *ask_one_that_says(const char *say, size_t size, bool hangs)
{
    pid_t pid = server_say(&port, NULL, say, size, hangs);
    Ephor__Check check = box_check(&box, "ldap", port);
    check.timeout_ms = hangs ? 200 : check.timeout_ms;
    const struct observation *o = observe(&t, &check);
    server_stop(pid);
    return o;
}

#define SAYS(bytes, hangs) ask_one_that_says(bytes, sizeof(bytes) - 1, hangs)

/* A result: its size, number, kind, code and text. */
#define RESULT(size, id, kind, kind_size, code, text_size, text) \
    "\x30" size "\x02\x01" id kind kind_size "\x0a\x01" code "\x04\0\x04" text_size text

TEST(trouble_is_told)
{
    ASSERT_OBSERVED(SAYS("HTTP/1.1 400\r\n", false), CRITICAL, "protocol", "this is not LDAP");
    ASSERT_OBSERVED(SAYS("\x30\x80xx", false), CRITICAL, "protocol", "this is not LDAP");
    ASSERT_OBSERVED(SAYS("\x30\x0c\x02\x01", false), CRITICAL, "closed", "closed");
    ASSERT_OBSERVED(SAYS("\x30\x0c\x02\x01", true), CRITICAL, "hung", "no answer within 200ms");
    ASSERT_OBSERVED(SAYS(RESULT("\x10", "\x60", "\x61", "\x0b", "\x33", "\x04", "full"), false),
                    CRITICAL, "wrong", "bind fails: it is busy (51): full");
    ASSERT_OBSERVED(SAYS(RESULT("\x0c", "\0", "\x78", "\x07", "\x34", "\0", ""), false), CRITICAL,
                    "wrong", "it is shutting down");
    ASSERT_OBSERVED(SAYS(RESULT("\x0c", "\x60", "\x65", "\x07", "\0", "\0", ""), false), CRITICAL,
                    "protocol", "this is not LDAP");
}

SUITE(.setup = set_up, .teardown = tear_down);
