/* The configuration and files: what is looked at on this machine, includes, what is no file, and
 * how large things may be. */
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

enum { OBJECTS = 1000 };

static struct conf_test t;
static size_t addresses_read;

static void set_up(void)
{
    conf_test_init(&t);
}

static void tear_down(void)
{
    conf_test_close(&t);
}

static void write_text(const char *name, const char *text, mode_t mode)
{
    conf_test_write(&t, name, text, strlen(text), mode);
}

static void load(const char *name)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", t.directory, name);
    conf_test_load(&t, path, 0);
}

static void must_load(const char *name)
{
    load(name);
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    ck_assert_ptr_nonnull(t.conf);
}

/* The only error has these words. */
static void must_say(const char *name, const char *words)
{
    load(name);
    ck_assert_ptr_null(t.conf);
    ck_assert_msg(strstr(buf_string(&t.report.errors), words) != NULL, "'%s' is not in:\n%s", words,
                  buf_string(&t.report.errors));
    ck_assert_uint_eq(t.report.error_count, 1);
}

/* ---------------------------------------------------------------- plugins */

static void write_plugins(void)
{
    write_text("t.conf",
               "name = \"t\"; plugins : { path = [ \"none\", \"first\", \"second\" ]; };\n"
               "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; transport = \"local\"; }; };\n"
               "checks : { c : { scope = \"node\"; command = [ \"check_x\" ]; }; };\n",
               0600);
    snprintf(t.path, sizeof(t.path), "%s/first", t.directory);
    ck_assert_int_eq(mkdir(t.path, 0700), 0);
    snprintf(t.path, sizeof(t.path), "%s/second", t.directory);
    ck_assert_int_eq(mkdir(t.path, 0700), 0);
}

TEST(plugins_are_searched)
{
    char wanted[256];
    write_plugins();
    must_say("t.conf",
             ":3: checks.c.command[0]: 'check_x' is not in any directory of plugins.path");
    write_text("first/check_x", "#!/bin/sh\n", 0600);
    must_say("t.conf", "/first/check_x is not executable; run: chmod +x ");
    write_text("second/check_x", "#!/bin/sh\n", 0700);
    must_load("t.conf");
    snprintf(wanted, sizeof(wanted), "%s/second/check_x", t.directory);
    ck_assert_str_eq(conf_policy(t.conf)->checks[0]->argv[0], wanted);
    write_text("first/check_x", "#!/bin/sh\n", 0700);
    must_load("t.conf");
    snprintf(wanted, sizeof(wanted), "%s/first/check_x", t.directory);
    ck_assert_str_eq(conf_policy(t.conf)->checks[0]->argv[0], wanted);
}

TEST(plugins_with_a_path_must_be_there)
{
    write_text("t.conf",
               "name = \"t\";\n"
               "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; transport = \"local\"; }; };\n"
               "checks : { c : { scope = \"node\"; command = [ \"./x\" ]; }; };\n",
               0600);
    must_say("t.conf", "/./x: No such file or directory");
    write_text("x", "", 0700);
    must_load("t.conf");
}

/* ---------------------------------------------------------------- keys */

static void write_node(const char *ssh)
{
    char text[512];
    snprintf(text, sizeof(text),
             "name = \"t\"; %s\n"
             "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; };\n"
             "          b : { address = \"b\"; checks = [ \"c\" ]; }; };\n"
             "checks : { c : { scope = \"node\"; type = \"tcp\"; port = 1; }; };\n",
             ssh);
    write_text("t.conf", text, 0600);
}

TEST(keys_must_be_there_and_private)
{
    write_node("ssh : { key = \"key\"; known_hosts = \"hosts\"; };");
    write_text("hosts", "", 0644);
    must_say("t.conf", "/key: No such file or directory; make one with: ssh-keygen");
    write_text("key", "", 0640);
    must_say("t.conf", ":1: ssh.key: ");
    must_say("t.conf", "/key: other users can read it (mode 0640); run: chmod 600 ");
    write_text("key", "", 0604);
    must_say("t.conf", "(mode 0604)");
    write_text("key", "", 0600);
    must_load("t.conf");
    ck_assert_uint_eq(conf_local(t.conf)->ssh_count, 1);
    snprintf(t.path, sizeof(t.path), "%s/hosts", t.directory);
    ck_assert_int_eq(unlink(t.path), 0);
    must_say("t.conf", "/hosts: No such file or directory; run 'ephorctl node add NODE'");
}

TEST(default_keys_are_told_at_the_first_node)
{
    write_node("ssh : { known_hosts = \"hosts\"; };");
    write_text("hosts", "", 0644);
    if (access(EPHOR_SYSCONFDIR "/ssh_key", F_OK) != 0)
        must_say("t.conf", ":2: nodes.a.ssh.key: " EPHOR_SYSCONFDIR "/ssh_key: ");
}

TEST(keys_are_not_needed_for_local_nodes)
{
    write_text("t.conf",
               "name = \"t\"; ssh : { key = \"none\"; known_hosts = \"none\"; };\n"
               "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; transport = \"local\"; }; };\n"
               "checks : { c : { scope = \"node\"; type = \"tcp\"; port = 1; }; };\n",
               0600);
    must_load("t.conf");
    ck_assert_uint_eq(conf_local(t.conf)->ssh_count, 0);
}

TEST(certificates_must_be_there)
{
    write_text("t.conf",
               "name = \"t\";\n"
               "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; transport = \"local\"; }; };\n"
               "checks : { c : { scope = \"node\"; type = \"http\"; url = \"https://x/\";\n"
               "  tls_ca = \"ca.pem\"; }; };\n",
               0600);
    must_say("t.conf", ":4: checks.c.tls_ca: ");
    write_text("ca.pem", "", 0644);
    must_load("t.conf");
}

TEST(certificates_that_checks_show_are_secrets)
{
    char cert[300], key[300];
    write_text("t.conf",
               "name = \"t\";\n"
               "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; transport = \"local\"; }; };\n"
               "checks : { c : { scope = \"node\"; type = \"etcd\"; tls = \"yes\";\n"
               "  tls_cert = \"c.pem\"; tls_key = \"c.key\"; }; };\n",
               0600);
    write_text("c.key", "", 0600);
    must_say("t.conf", ":4: checks.c.tls_cert: ");
    write_text("c.pem", "", 0644);
    write_text("c.key", "", 0644);
    must_say("t.conf", "/c.key: other users can read it (mode 0644); run: chmod 600 ");
    write_text("c.key", "", 0600);
    must_load("t.conf");
    const struct conf_local *local = conf_local(t.conf);
    snprintf(cert, sizeof(cert), "%s/c.pem", t.directory);
    snprintf(key, sizeof(key), "%s/c.key", t.directory);
    ck_assert_uint_eq(local->check_secret_count, 2);
    ck_assert_str_eq(local->check_secrets[0], cert);
    ck_assert_str_eq(local->check_secrets[1], key);
}

TEST(passwords_of_checks_must_be_there_and_private)
{
    write_text("t.conf",
               "name = \"t\"; templates : { checks : { r : { type = \"redis\";\n"
               "  secret_file = \"redis.secret\"; }; }; };\n"
               "nodes : { a : { address = \"a\"; checks = [ \"c\" ]; transport = \"local\"; }; };\n"
               "checks : { c : { use = [ \"r\" ]; scope = \"node\"; }; };\n",
               0600);
    must_say("t.conf", ":2: templates.checks.r.secret_file: ");
    must_say("t.conf", "/redis.secret: No such file or directory; make it with: install -m 600 ");
    write_text("redis.secret", "x", 0644);
    must_say("t.conf", "/redis.secret: other users can read it (mode 0644); run: chmod 600 ");
    write_text("redis.secret", "x", 0600);
    must_load("t.conf");
    snprintf(t.path, sizeof(t.path), "%s/redis.secret", t.directory);
    ck_assert_int_eq(unlink(t.path), 0);
    ck_assert_int_eq(mkdir(t.path, 0700), 0);
    must_say("t.conf", "/redis.secret: is not a file");
}

/* Services are guarded also without the page, and whoever cannot be told. */
TEST(what_is_missing_for_people_is_a_warning)
{
    write_text("t.conf",
               "name = \"t\"; http : { passive_secret_file = \"p\"; tls_cert = \"c\"; tls_key = "
               "\"k\"; };\n"
               "nodes : { a : { address = \"a\"; transport = \"local\"; }; };\n"
               "receivers : { r : { to = [ \"a@b\" ]; secret = \"s\"; }; };\n",
               0600);
    must_load("t.conf");
    const char *warnings = buf_string(&t.report.warnings);
    ck_assert_ptr_nonnull(strstr(warnings, ":1: warning: http.passive_secret_file: "));
    ck_assert_ptr_nonnull(strstr(warnings, ":1: warning: http.tls_cert: "));
    ck_assert_ptr_nonnull(strstr(warnings, ":1: warning: http.tls_key: "));
    ck_assert_ptr_nonnull(strstr(warnings, ":3: warning: receivers.r.secret: "));
    write_text("p", "", 0600);
    write_text("c", "", 0600);
    write_text("k", "", 0640); /* as Debian's group ssl-cert wants it */
    write_text("s", "", 0600);
    must_load("t.conf");
    ck_assert_ptr_null(strstr(buf_string(&t.report.warnings), "No such file"));
}

TEST(providers_and_their_secrets_must_be_there)
{
    char text[1024];
    snprintf(text, sizeof(text),
             "name = \"t\";\n"
             "nodes : { a : { address = \"a\"; transport = \"local\"; }; };\n"
             "checks : { c : { type = \"tcp\"; port = 1; }; };\n"
             "vips : { v : { address = \"10.0.0.1\"; interface = \"eth0\";\n"
             "  provider : { command = [ \"%s/route\" ]; secret_file = \"token\"; }; }; };\n"
             "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"c\" ];\n"
             "  vips = [ \"v\" ]; }; };\n",
             t.directory);
    write_text("t.conf", text, 0600);
    write_text("token", "x", 0600);
    must_say("t.conf", ":5: vips.v.provider.command[0]: ");
    must_say("t.conf", "/route: No such file or directory");
    write_text("route", "#!/bin/sh\n", 0644);
    must_say("t.conf", "/route is not executable; run: chmod +x ");
    write_text("route", "#!/bin/sh\n", 0755);
    must_load("t.conf");
    write_text("token", "x", 0644);
    must_say("t.conf", ":5: vips.v.provider.secret_file: ");
    must_say("t.conf", "/token: other users can read it (mode 0644); run: chmod 600 ");
    snprintf(t.path, sizeof(t.path), "%s/token", t.directory);
    ck_assert_int_eq(unlink(t.path), 0);
    must_say("t.conf", "/token: No such file or directory");
}

/* ---------------------------------------------------------------- includes */

TEST(includes_are_sorted_and_merged)
{
    write_text("t.conf",
               "name = \"t\"; include = [ \"d*/[ab]?.conf\" ];\n"
               "nodes : { z : { address = \"z\"; transport = \"local\"; }; };\n",
               0600);
    snprintf(t.path, sizeof(t.path), "%s/d*", t.directory);
    ck_assert_int_eq(mkdir(t.path, 0700), 0);
    write_text("d*/b1.conf",
               "include = [ \"../c.conf\" ];\n"
               "nodes : { n2 : { address = \"b\"; transport = \"local\"; }; };\n",
               0600);
    write_text("d*/a2.conf",
               "nodes : { n1 : { address = \"a\"; transport = \"local\"; }; };\n"
               "local : { checkers = 2; };\n",
               0600);
    write_text("d*/c3.conf", "this is not read", 0600);
    write_text("c.conf",
               "local : { state_dir = \"s\"; };\n"
               "defaults : { check : { fall = 9; }; };\n",
               0600);
    must_load("t.conf");
    const Ephor__Policy *p = conf_policy(t.conf);
    ck_assert_uint_eq(p->n_nodes, 3);
    ck_assert_str_eq(p->nodes[0]->name, "z"); /* the including file first */
    ck_assert_str_eq(p->nodes[1]->name, "n1");
    ck_assert_str_eq(p->nodes[2]->name, "n2");
    ck_assert_uint_eq(conf_local(t.conf)->checkers, 2);
    snprintf(t.path, sizeof(t.path), "%s/d*/../s", t.directory); /* of the file that says so */
    ck_assert_str_eq(conf_local(t.conf)->state_dir + strlen(conf_local(t.conf)->state_dir) - 2,
                     "/s");
}

TEST(a_directory_of_strange_name_is_no_pattern)
{
    snprintf(t.path, sizeof(t.path), "%s/[x]", t.directory);
    ck_assert_int_eq(mkdir(t.path, 0700), 0);
    write_text("[x]/t.conf", "name = \"t\"; include = [ \"*.inc\" ];\n", 0600);
    write_text("[x]/1.inc", "local : { checkers = 3; };\n", 0600);
    must_load("[x]/t.conf");
    ck_assert_uint_eq(conf_local(t.conf)->checkers, 3);
}

TEST(what_is_no_file_is_refused)
{
    must_say("none.conf", "/none.conf: No such file or directory");
    must_say(".", "/.: is not a file");
    snprintf(t.path, sizeof(t.path), "%s/fifo", t.directory);
    ck_assert_int_eq(mkfifo(t.path, 0600), 0);
    must_say("fifo", "/fifo: is not a file"); /* and does not wait for a writer */
}

/* ---------------------------------------------------------------- limits */

TEST(files_end_at_64_mib)
{
    size_t size = (64 << 20) + 1;
    char *text = malloc(size);
    memset(text, '\n', size);
    memcpy(text, "name = \"t\";", 11);
    conf_test_write(&t, "t.conf", text, size - 1, 0600);
    must_load("t.conf");
    conf_test_write(&t, "t.conf", text, size, 0600);
    must_say("t.conf", "/t.conf: is larger than 64 MiB");
    free(text);
}

/* Each service has each check. */
static void write_many(uint32_t nodes, uint32_t services, uint32_t members, uint32_t checks,
                       const char *command)
{
    struct buf text;
    buf_init(&text, OUTPUT_MAX);
    buf_text(&text, "name = \"t\"; nodes : {\n");
    for (uint32_t i = 0; i < nodes; i++)
        buf_format(&text, "n%u : { address = \"n%u\"; };\n", i, i);
    buf_text(&text, "};\nchecks : {\n");
    for (uint32_t i = 0; i < checks; i++)
        buf_format(&text, "c%u : { %s };\n", i, command);
    buf_text(&text, "};\nservices : {\n");
    for (uint32_t s = 0; s < services; s++) {
        buf_format(&text, "s%u : { checks = [ ", s);
        for (uint32_t i = 0; i < checks; i++)
            buf_format(&text, "%s\"c%u\"", i == 0 ? "" : ", ", i);
        buf_text(&text, " ]; members = (");
        for (uint32_t i = 0; i < members; i++)
            buf_format(&text, "%s { node = \"n%u\"; }", i == 0 ? "" : ",", i);
        buf_text(&text, "); };\n");
    }
    buf_text(&text, "};\n");
    conf_test_write(&t, "t.conf", text.data, text.size, 0600);
    buf_close(&text);
}

static void load_elsewhere(void)
{
    conf_test_load(&t, t.path, CONF_ELSEWHERE);
}

TEST(checks_of_targets_end_at_262144)
{
    write_many(128, 512, 128, 4, "type = \"tcp\"; port = 1;");
    load_elsewhere();
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    ck_assert_uint_eq(conf_policy(t.conf)->n_checks, 262144);
    write_many(128, 513, 128, 4, "type = \"tcp\"; port = 1;");
    load_elsewhere();
    ck_assert_ptr_null(t.conf);
    ck_assert_ptr_nonnull(
        strstr(buf_string(&t.report.errors), "there are 262656 checks for all targets together"));
}

TEST(maps_end_at_10000_but_services)
{
    write_many(10000, 20000, 1, 1, "type = \"tcp\"; port = 1;");
    load_elsewhere();
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    write_many(10001, 10001, 1, 1, "type = \"tcp\"; port = 1;");
    load_elsewhere();
    ck_assert_uint_eq(t.report.error_count, 1);
    ck_assert_ptr_nonnull(strstr(buf_string(&t.report.errors), "10001 entries are too many"));
}

TEST(members_end_at_100000)
{
    write_many(100, 1000, 100, 0, "");
    load_elsewhere();
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    write_many(100, 1001, 100, 0, "");
    load_elsewhere();
    ck_assert_ptr_null(t.conf);
    ck_assert_ptr_nonnull(
        strstr(buf_string(&t.report.errors), "100100 members of all services together"));
}

/* Each service waits for the next one. */
static void load_chain(uint32_t services)
{
    struct buf text;
    buf_init(&text, OUTPUT_MAX);
    buf_text(&text, "name = \"t\"; nodes : { n : { address = \"n\"; }; };\n"
                    "checks : { c : { type = \"tcp\"; port = 1; }; };\nservices : {\n");
    for (uint32_t i = 0; i < services; i++) {
        buf_format(&text, "s%u : { members = ( { node = \"n\"; } ); checks = [ \"c\" ]; ", i);
        if (i + 1 < services)
            buf_format(&text, "inhibited_by = [ \"s%u\" ]; ", i + 1);
        buf_text(&text, "};\n");
    }
    buf_text(&text, "};\n");
    conf_test_write(&t, "t.conf", text.data, text.size, 0600);
    buf_close(&text);
    load_elsewhere();
}

TEST(chains_of_services_end_at_100)
{
    load_chain(101);
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    load_chain(102);
    ck_assert_uint_eq(t.report.error_count, 1);
    ck_assert_ptr_nonnull(
        strstr(buf_string(&t.report.errors),
               "services.s0.inhibited_by[0]: the first of more than 100 services"));
    load_chain(50000); /* and is no work, and takes no room */
    ck_assert_uint_eq(t.report.error_count, 50000 - 101);
}

/* Counts how many addresses are read. */
int inet_pton(int family, const char *text, void *bytes)
{
    int (*next)(int, const char *, void *);
    *(void **)&next = dlsym(RTLD_NEXT, "inet_pton");
    addresses_read++;
    return next(family, text, bytes);
}

TEST(addresses_are_read_a_few_times)
{
    struct buf text;
    buf_init(&text, OUTPUT_MAX);
    buf_text(&text, "name = \"t\"; defaults : { vip : { interface = \"eth0\"; }; };\n"
                    "checks : { c : { type = \"tcp\"; port = 1; }; };\nnodes : {\n");
    for (int i = 0; i < OBJECTS; i++)
        buf_format(&text, "n%d : { address = \"10.0.%d.%d\"; };\n", i, i / 250, i % 250);
    buf_text(&text, "};\nvips : {\n");
    for (int i = 0; i < OBJECTS; i++)
        buf_format(&text, "v%d : { address = \"10.1.%d.%d\"; };\n", i, i / 250, i % 250);
    buf_text(&text, "};\nservices : { s : { checks = [ \"c\" ]; members = ( { node = \"n0\"; } );\n"
                    "vips = [ \"v0\"");
    for (int i = 1; i < OBJECTS; i++)
        buf_format(&text, ", \"v%d\"", i);
    buf_text(&text, " ]; }; };\n");
    conf_test_write(&t, "t.conf", text.data, text.size, 0600);
    buf_close(&text);
    load_elsewhere();
    ck_assert_str_eq(buf_string(&t.report.errors), "");
    ck_assert_uint_lt(addresses_read, 20 * OBJECTS);
}

TEST(guesses_end_at_20)
{
    struct buf text;
    size_t guesses = 0;
    buf_init(&text, OUTPUT_MAX);
    buf_text(&text,
             "name = \"t\"; checks : { port : { type = \"tcp\"; port = 1; }; };\nnodes : {\n");
    for (int i = 0; i < 30; i++)
        buf_format(&text, "n%d : { address = \"n%d\"; checks = [ \"prt\" ]; };\n", i, i);
    buf_text(&text, "};\n");
    conf_test_write(&t, "t.conf", text.data, text.size, 0600);
    buf_close(&text);
    load_elsewhere();
    for (const char *at = buf_string(&t.report.errors); (at = strstr(at, "did you mean")) != NULL;
         at++)
        guesses++;
    ck_assert_uint_eq(guesses, 20);
    ck_assert_uint_eq(t.report.error_count, 30);
}

TEST(policies_end_at_256_mib)
{
    struct buf command;
    buf_init(&command, OUTPUT_MAX);
    buf_text(&command, "command = [ \"x\"");
    for (int i = 0; i < 3; i++)
        buf_format(&command, ", \"%04000d\"", i);
    buf_text(&command, " ];");
    write_many(128, 500, 128, 1, buf_string(&command));
    buf_close(&command);
    load_elsewhere();
    ck_assert_ptr_null(t.conf);
    ck_assert_uint_eq(t.report.error_count, 1);
    ck_assert_ptr_nonnull(strstr(buf_string(&t.report.errors), "larger than 256 MiB"));
}

/* Services that are alike are packed short, but some are given the policy written out. */
TEST(large_commands_count_for_each_service)
{
    struct buf text;
    buf_init(&text, OUTPUT_MAX);
    buf_text(&text, "name = \"t\"; nodes : { n : { address = \"n\"; }; };\n"
                    "templates : { services : { t : { members = ( { node = \"n\"; } ); "
                    "restart = [ \"x\"");
    for (int i = 0; i < 3; i++)
        buf_format(&text, ", \"%04000d\"", i);
    buf_text(&text, " ]; }; }; };\nservices : {\n");
    for (int i = 0; i < 30000; i++)
        buf_format(&text, "s%d : { use = [ \"t\" ]; };\n", i);
    buf_text(&text, "};\n");
    conf_test_write(&t, "t.conf", text.data, text.size, 0600);
    buf_close(&text);
    load_elsewhere();
    ck_assert_ptr_null(t.conf);
    ck_assert_ptr_nonnull(strstr(buf_string(&t.report.errors), "larger than 256 MiB"));
}

SUITE(.setup = set_up, .teardown = tear_down);
