/* The files that settings name: which flaws are reported, and what the processes receive. */
#include "orchestrator/actor/identity.h"
#include "orchestrator/base/text.h"
#include "orchestrator/supervisor/secrets.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/ssh/known_hosts.h"
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

#define GOOD "<svg> is a logo, and long enough for a key"

enum flaw { MISSING, FIFO, GROUP_READS, OTHERS_READ, EMPTY, NEWLINE, TOO_LARGE, FLAWS };

/* Each flaw is an error (E), a warning (w) or accepted (-). The errors are those of the releases:
 * a new one would keep a controller from starting after its upgrade. */
static const struct {
    const char *name, *outcomes;
} settings[] = {
    {"ssh.key", "EEEEwww"},
    {"ssh.known_hosts", "EE----w"},
    {"quorum.secret_file", "EEEEwww"},
    {"quorum.tls_ca", "Ew--www"},
    {"quorum.tls_cert", "Ew--www"},
    {"quorum.tls_key", "EEEEwww"},
    {"http.tls_cert", "ww--www"},
    {"http.tls_key", "ww--www"},
    {"http.tokens_file", "ww----w"},
    {"http.passive_secret_file", "ww--www"},
    {"http.public_logo", "ww--www"},
    {"login.key_file", "wwwwwww"},
    {"login.proxy.secret_file", "wwwwwww"},
    {"login.oidc.secret_file", "wwwwwww"},
    {"login.oidc.tls_ca", "ww--www"},
    {"push.p.secret_file", "EEEEwww"},
    {"push.p.tls_ca", "Ew--www"},
    {"receivers.r.secret", "ww--www"},
    {"fences.f.secret", "EEEEwww"},
    {"checks.c.secret_file", "EEEEwww"},
    {"checks.c.tls_ca", "Ew--www"},
    {"checks.c.tls_cert", "Ew--www"},
    {"checks.c.tls_key", "EEEEwww"},
    {"checks.s.secret_file", "EEEEwww"},
    {"checks.s.privacy_secret_file", "EEEEwww"},
    {"vips.v.provider.secret_file", "EEEEwww"},
    {"discover.f.path", "ww----w"},
    {"discover.h.secret_file", "wwwwwww"},
    {"discover.h.token_file", "ww--www"},
    {"discover.h.tls_ca", "ww--www"},
};

static struct conf_test t;
static Ephor__Setup setup = EPHOR__SETUP__INIT;

static void set_up(void)
{
    struct buf text;
    conf_test_init(&t);
    conf_test_read(TEST_SRCDIR "/tests/secrets/all_files.conf", &text);
    ck_assert_int_eq(chdir(t.directory), 0);
    for (int i = 0; i < COUNT_OF(settings); i++)
        conf_test_write(&t, settings[i].name, GOOD, strlen(GOOD), 0600);
    conf_test_load_text(&t, text.data, 0);
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    buf_close(&text);
}

static void tear_down(void)
{
    secrets_free(&setup);
    conf_test_close(&t);
}

SUITE(.setup = set_up, .teardown = tear_down);

static void spoil(const char *name, enum flaw flaw)
{
    const char *text = flaw == EMPTY ? "" : flaw == NEWLINE ? "\n" : GOOD;
    unlink(name);
    if (flaw == FIFO)
        ck_assert_int_eq(mkfifo(name, 0600), 0);
    else if (flaw != MISSING)
        conf_test_write(&t, name, text, strlen(text),
                        flaw == GROUP_READS   ? 0640
                        : flaw == OTHERS_READ ? 0604
                                              : 0600);
    if (flaw == TOO_LARGE)
        ck_assert_int_eq(truncate(name, 1 << 30), 0);
}

static void read_for(Ephor__Role role)
{
    secrets_read(t.conf, &(struct secrets_past){.count = 0}, role, &setup);
}

TEST(flaws_are_reported_at_their_setting, .rows = COUNT_OF(settings))
{
    char outcomes[FLAWS + 1] = "-------", label[64];
    text_format(label, sizeof(label), " %s: ", settings[_i].name);
    for (enum flaw flaw = MISSING; flaw < FLAWS; flaw++) {
        spoil(settings[_i].name, flaw);
        conf_test_load(&t, "t.conf", 0);
        if (strstr(buf_string(&t.report.errors), label) != NULL)
            outcomes[flaw] = 'E';
        else if (strstr(buf_string(&t.report.warnings), label) != NULL)
            outcomes[flaw] = 'w';
        ck_assert((t.conf == NULL) == (outcomes[flaw] == 'E'));
    }
    ck_assert_str_eq(outcomes, settings[_i].outcomes);
}

static const struct {
    const char *text;
    bool is_cut;
} blocks[] = {
    {"-----BEGIN A-----\nAAAA\n-----END A-----", false},
    {"-----BEGIN A-----\r\nAAAA\r\n-----END A-----\r\na comment\r\n", false},
    {"-----BEGIN A-----\nAA", true},
    {"-----BEGIN A-----\nAAAA\n-----END A--", true},
    {"-----BEGIN A-----\nAAAA\n-----END A-----\n-----BEGIN A-----\nAAAA\n", true},
};

TEST(a_half_written_key_or_certificate_is_reported, .rows = 2 * COUNT_OF(blocks))
{
    const char *text = blocks[_i / 2].text;
    conf_test_write(&t, _i % 2 == 0 ? "ssh.key" : "http.tls_cert", text, strlen(text), 0600);
    ck_assert_int_eq(conf_test_load(&t, "t.conf", 0), ERR_OK);
    bool is_reported = strstr(buf_string(&t.report.warnings), "is incomplete") != NULL;
    ck_assert(is_reported == blocks[_i / 2].is_cut);
}

/* Files may change after the configuration was checked. */
TEST(unusable_secrets_arrive_empty, .rows = FLAWS)
{
    for (int i = 0; i < COUNT_OF(settings); i++)
        spoil(settings[i].name, (enum flaw)_i);
    read_for(EPHOR__ROLE__STATUS);
    const char *expected = _i == GROUP_READS || _i == OTHERS_READ ? GOOD : "";
    ck_assert_str_eq(setup.pushes[0]->secret, expected);
    ck_assert_str_eq(setup.passive_secret, expected);
    ck_assert(setup.http->login->key[0] == '\0');
    ck_assert(setup.http->login->proxy_secret[0] == '\0');
    ck_assert(setup.http->login->client_secret[0] == '\0');
    ck_assert_uint_eq(setup.http->n_tokens, 0);
}

static const struct {
    size_t written, login, passive;
} lengths[] = {{31, 0, 31}, {32, 32, 32}, {255, 255, 255}, {256, 256, 0}};

TEST(secrets_of_a_wrong_length_are_not_used, .rows = COUNT_OF(lengths))
{
    char text[256];
    memset(text, 'x', sizeof(text));
    for (int i = 0; i < COUNT_OF(settings); i++)
        conf_test_write(&t, settings[i].name, text, lengths[_i].written, 0600);
    read_for(EPHOR__ROLE__STATUS);
    ck_assert_uint_eq(strlen(setup.http->login->key), lengths[_i].login);
    ck_assert_uint_eq(strlen(setup.http->login->proxy_secret), lengths[_i].login);
    ck_assert_uint_eq(strlen(setup.passive_secret), lengths[_i].passive);
}

/* The actor does not run an agent whose secret has no bytes, and this one may need no password. */
TEST(a_blank_secret_does_not_stop_fencing)
{
    spoil("fences.f.secret", NEWLINE);
    read_for(EPHOR__ROLE__ACTOR);
    ck_assert_uint_eq(setup.secrets[0]->bytes.len, 1);
}

/* Each of 16 nodes has its own key, and one of `files` known_hosts with 5 MiB. Only the last line
 * lists n15, after many other names. */
static void load_fleet(int files)
{
    struct buf text;
    char key[16], hosts[16];
    buf_init(&text, OUTPUT_MAX);
    while (text.size < 5 << 20)
        buf_format(&text, "\nother%0800zu ssh-rsa AAAA", text.size);
    buf_format(&text, "\n%020000d,n15 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAA29uZQ==\n", 0);
    conf_test_write(&t, "ssh.known_hosts", text.data, text.size, 0600);
    buf_clear(&text);
    buf_text(&text, "name = \"t\"; nodes : {");
    for (int i = 0; i < 16; i++) {
        text_format(key, sizeof(key), "key%d", i);
        text_format(hosts, sizeof(hosts), "hosts%d", i % files);
        ck_assert(link("ssh.key", key) == 0 && (i >= files || link("ssh.known_hosts", hosts) == 0));
        buf_format(&text,
                   "n%d : { address = \"n%d\"; ssh : { key = \"%s\"; known_hosts = \"%s\"; }; };",
                   i, i, key, hosts);
    }
    buf_text(&text, "};");
    ck_assert_int_eq(conf_test_load_text(&t, text.data, 0), ERR_OK);
    buf_close(&text);
}

TEST(many_keys_share_a_large_known_hosts)
{
    load_fleet(2);
    ck_assert_ptr_null(strstr(buf_string(&t.report.warnings), "known_hosts"));
    spoil("hosts0", EMPTY);
    read_for(EPHOR__ROLE__ACTOR);
    ck_assert_uint_lt(ephor__setup__get_packed_size(&setup), 6 << 20);
    struct identity *all = identities_copy(setup.ssh, setup.n_ssh);
    const struct identity *last = identity_find(all, "n15");
    struct known_key *keys =
        known_hosts_read((const char *)last->known_hosts, last->known_hosts_size, "n15", 22);
    ck_assert(known_hosts_has_type(keys, "ssh-ed25519", true));
    ck_assert_uint_eq(identity_find(all, "n14")->known_hosts_size, 0);
    ck_assert(identity_equal(last, identity_find(all, "n1")));
    setup.ssh[1]->known_hosts.data[1]++;
    struct identity *changed = identities_copy(setup.ssh, setup.n_ssh);
    ck_assert(!identity_equal(last, identity_find(changed, "n15")));
    known_hosts_free(keys);
    identities_free(changed);
    identities_free(all);
}

TEST(all_files_together_fit_into_a_message)
{
    load_fleet(16);
    ck_assert_ptr_nonnull(
        strstr(buf_string(&t.report.warnings), "together are larger than 48 MiB"));
    read_for(EPHOR__ROLE__ACTOR);
    ck_assert_uint_lt(ephor__setup__get_packed_size(&setup), LINK_FRAME_MAX);
}
