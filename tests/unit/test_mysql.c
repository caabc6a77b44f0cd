/* Checks of type mysql against a real MariaDB: as a stranger, as a user, of a replica, and in the
 * states in which it takes nobody. */
#include "tests/harness/harness.h"
#include "tests/unit/database_fixture.h"

#include <openssl/err.h>
#include <sched.h>
#include <sys/mount.h>

static struct database t;
static char data[80], ca[96], key[96];

static void make_data(void)
{
    char option[96];
    database_make_folder(&t, "mysql");
    database_make_certificate(&t);
    snprintf(ca, sizeof(ca), "%s/server.pem", t.folder);
    snprintf(key, sizeof(key), "%s/server.key", t.folder);
    snprintf(data, sizeof(data), "%s/data", t.folder);
    snprintf(option, sizeof(option), "--datadir=%s", data);
    const char *const argv[] = {"mariadb-install-db",
                                "--no-defaults",
                                option,
                                "--skip-test-db",
                                "--auth-root-authentication-method=normal",
                                NULL};
    database_run(&t, argv);
}

static void remove_data(void)
{
    database_remove_folder(&t);
}

static void set_up(void)
{
    database_init(&t);
}

static void tear_down(void)
{
    database_close(&t);
}

/* option: "--name=value", or NULL. */
static pid_t start_mariadb(const char *folder, uint16_t port, const char *option)
{
    char datadir[96], at[24], socket_path[96], id[32], ssl_cert[112], ssl_key[112];
    snprintf(datadir, sizeof(datadir), "--datadir=%s", folder);
    snprintf(at, sizeof(at), "--port=%u", (unsigned)port);
    snprintf(socket_path, sizeof(socket_path), "--socket=%s/socket", folder);
    snprintf(id, sizeof(id), "--server-id=%u", (unsigned)port);
    snprintf(ssl_cert, sizeof(ssl_cert), "--ssl-cert=%s", ca);
    snprintf(ssl_key, sizeof(ssl_key), "--ssl-key=%s", key);
    const char *const argv[] = {"mariadbd",
                                "--no-defaults",
                                datadir,
                                at,
                                socket_path,
                                id,
                                ssl_cert,
                                ssl_key,
                                "--bind-address=127.0.0.1",
                                "--log-bin=log",
                                "--innodb-buffer-pool-size=8M",
                                "--innodb-log-file-size=4M",
                                "--innodb-flush-log-at-trx-commit=0",
                                option,
                                NULL};
    return database_start(&t, argv);
}

static uint16_t port_of(const struct question *q)
{
    return (uint16_t)q->check.port;
}

/* What the administrator says. */
static void tell(struct question *q, const char *query)
{
    char text[512];
    snprintf(text, sizeof(text), "query=%s", query);
    QUESTION(q, "mysql", port_of(q), "user=root", text);
    ASSERT_OBSERVED(observe(&t.observe, &q->check), OK, "", "it answers nothing");
}

/* One that is there, and has the user ephor. */
static pid_t start_with_user(struct question *q, const char *folder, const char *option)
{
    QUESTION(q, "mysql", free_port(), NULL);
    pid_t pid = start_mariadb(folder, port_of(q), option);
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &q->check), OK, "", "it answers");
    tell(q, "CREATE OR REPLACE USER ephor@localhost IDENTIFIED BY 'hush'");
    tell(q, "GRANT REPLICA MONITOR ON *.* TO ephor@localhost");
    return pid;
}

TEST(a_stranger_is_answered)
{
    struct question q;
    QUESTION(&q, "mysql", free_port(), NULL);
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "refused", "connection refused");
    pid_t pid = start_mariadb(data, port_of(&q), "--skip-ssl");
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &q.check), OK, "", "it answers");
    QUESTION(&q, "mysql", port_of(&q), "tls=start");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "wrong", "it has no TLS");
    QUESTION(&q, "mysql", port_of(&q), "tls=start", "user=root");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "wrong", "it has no TLS");
    server_pause(pid);
    for (int i = 0; i < 2; i++) {
        QUESTION(&q, "mysql", port_of(&q), i == 0 ? NULL : "user=ephor");
        q.check.timeout_ms = 200;
        ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "hung",
                        "connected, but no answer");
    }
    kill(pid, SIGCONT);
    database_stop(pid, SIGKILL);
    q.check.timeout_ms = 5000;
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "refused", "Connection refused");
}

TEST(a_user_asks)
{
    struct question q;
    pid_t pid = start_with_user(&q, data, NULL);
    QUESTION(&q, "mysql", port_of(&q), "user=ephor");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers yes");
    ASSERT_OBSERVED(ask_with(&t, &q, "hash"), UNKNOWN, "refusal",
                    "it refuses the login: Access denied for user 'ephor'");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "database=shop");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "'shop'");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "query=SELECT 6 * 7", "expect=42");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers 42");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "query=SELECT 6 * 7", "expect=4");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "wrong", "it answers 42, wanted 4");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "query=SELECT 6 * 7", "warning=40");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), WARNING, "threshold",
                    "value is 42, wanted at most 40");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "query=SELEKT 1");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "it refuses the question");
    QUESTION(&q, "mysql", port_of(&q), "user=root", "query=SELECT seq FROM seq_1_to_9999999",
             "database=mysql");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), OK, "", "it answers 1");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "query=SELECT repeat('x', 9999999)");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "protocol", "");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "query=SELECT sleep(60)");
    q.check.timeout_ms = 500;
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "hung", "connected, but no answer");
    database_stop(pid, SIGKILL);
}

static void show_certificates(struct question *q, const struct clients *clients)
{
    QUESTION(q, "mysql", port_of(q), "tls=start", "user=known");
    ASSERT_OBSERVED(observe(&t.observe, &q->check), UNKNOWN, "refusal", "it refuses the login: ");
    QUESTION(q, "mysql", port_of(q), "tls=start", "user=known", "tls_cert=c", "tls_key=k");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->own), OK, "", "it answers yes");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->strange), UNKNOWN, "refusal", "the client certificate");
    QUESTION(q, "mysql", port_of(q), "tls=start", "tls_cert=c", "tls_key=k");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->own), OK, "", "it answers");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->strange), UNKNOWN, "refusal",
                    "the server rejects the client certificate (unknown ca)");
}

TEST(a_server_without_tls_is_well)
{
    struct question q;
    pid_t pid = start_with_user(&q, data, "--skip-ssl");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers yes");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "tls=start");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "wrong", "TLS");
    database_stop(pid, SIGKILL);
}

static void leave_error(void *unused, const char *text)
{
    (void)unused, (void)text;
    ERR_raise(ERR_LIB_SSL, ERR_R_UNSUPPORTED);
}

/* The first row exceeds the buffer of the server, so the library has to wait for its rest. */
static void ask_amid_errors_of_other_checks(struct question *q)
{
    QUESTION(q, "mysql", port_of(q), "tls=start", "user=ephor",
             "query=SELECT SLEEP(0.1), REPEAT('x', 20000) UNION ALL SELECT SLEEP(0.2), ''");
    t.observe.context.on_step = leave_error;
    ASSERT_OBSERVED(ask_with(&t, q, "hush"), OK, "", "it answers 0");
    t.observe.context.on_step = NULL;
}

TEST(certificates)
{
    struct question q;
    struct clients clients;
    char trusted[112];
    database_make_clients(&t, &clients);
    snprintf(trusted, sizeof(trusted), "--ssl-ca=%s", clients.ca_path);
    pid_t pid = start_with_user(&q, data, trusted);
    tell(&q, "CREATE OR REPLACE USER known@localhost REQUIRE X509");
    for (int i = 0; i < 2; i++) { /* without and with a login */
        const char *user = i == 0 ? "database=" : "user=ephor";
        QUESTION(&q, "mysql", port_of(&q), "tls=start", user, "tls_name=db.example.org.");
        q.check.tls_ca = ca;
        q.check.tls_verify = true;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers");
        QUESTION(&q, "mysql", port_of(&q), "tls=start", user, "tls_name=db.example.org.");
        q.check.tls_ca = ca;
        q.check.tls_verify = true;
        q.check.tls_warning_days = 100000;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), WARNING, "certificate", " expires in ");
        QUESTION(&q, "mysql", port_of(&q), "tls=start", user, "tls_name=other.example.org");
        q.check.tls_ca = ca;
        q.check.tls_verify = true;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "certificate", "");
        q.check.tls_ca = (char *)(uintptr_t)protobuf_c_empty_string; /* those of the system */
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "certificate", "");
        q.check.tls_verify = false;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers");
    }
    ask_amid_errors_of_other_checks(&q);
    show_certificates(&q, &clients);
    database_free_clients(&clients);
    database_stop(pid, SIGKILL);
}

TEST(a_replica_needs_its_primary)
{
    struct question of_primary, of_replica;
    char copy[96], source[160];
    snprintf(copy, sizeof(copy), "%s/copy", t.folder);
    const char *const argv[] = {"cp", "-r", data, copy, NULL};
    database_run(&t, argv);
    pid_t primary = start_with_user(&of_primary, data, NULL);
    pid_t replica = start_with_user(&of_replica, copy, NULL);
    QUESTION(&of_primary, "mysql", port_of(&of_primary), "user=ephor", "role=primary");
    ASSERT_OBSERVED(ask_with(&t, &of_primary, "hush"), OK, "", "is a primary");
    tell(&of_primary, "SET GLOBAL rpl_semi_sync_master_enabled = ON");
    QUESTION(&of_primary, "mysql", port_of(&of_primary), "user=ephor", "role=primary");
    ASSERT_OBSERVED(ask_with(&t, &of_primary, "hush"), WARNING, "threshold", "commits wait");
    tell(&of_primary, "SET GLOBAL rpl_semi_sync_master_enabled = OFF");
    snprintf(source, sizeof(source),
             "CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT=%u, MASTER_USER='root', "
             "MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos",
             of_primary.check.port);
    tell(&of_replica, source);
    tell(&of_replica, "START SLAVE");
    QUESTION(&of_replica, "mysql", port_of(&of_replica), "user=root", "role=replica",
             "critical=1000000");
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &of_replica.check), OK, "", "is a replica");
    ck_assert_ptr_nonnull(strstr(t.observe.seen.o.perfdata, " lag="));
    QUESTION(&of_replica, "mysql", port_of(&of_replica), "user=root", "role=primary");
    ASSERT_OBSERVED(observe(&t.observe, &of_replica.check), CRITICAL, "secondary",
                    "wanted a primary");
    database_stop(primary, SIGKILL);
    QUESTION(&of_replica, "mysql", port_of(&of_replica), "user=root", "role=replica");
    const struct observation *o = observe(&t.observe, &of_replica.check);
    for (int i = 0; i < 1000 && o->state == EPHOR__STATE__STATE_OK; i++)
        o = observe(&t.observe, &of_replica.check);
    ASSERT_OBSERVED(o, CRITICAL, "wrong", "it is a replica without a connection to its");

    /* Promoted, it keeps a status in which nothing runs. */
    tell(&of_replica, "STOP SLAVE");
    QUESTION(&of_replica, "mysql", port_of(&of_replica), "user=root", "role=primary");
    ASSERT_OBSERVED(observe(&t.observe, &of_replica.check), OK, "", "is a primary");
    tell(&of_replica, "RESET SLAVE ALL");
    tell(&of_replica, "SET GLOBAL read_only = 1");
    QUESTION(&of_replica, "mysql", port_of(&of_replica), "user=root", "role=primary");
    ASSERT_OBSERVED(observe(&t.observe, &of_replica.check), CRITICAL, "wrong", "but read-only");
    database_stop(replica, SIGKILL);
}

TEST(each_primary_is_heard)
{
    struct question q;
    pid_t pid = start_with_user(&q, data, NULL);
    tell(&q, "CHANGE MASTER 'east' TO MASTER_HOST='127.0.0.1', MASTER_PORT=1, MASTER_USER='root'");
    tell(&q, "START SLAVE 'east'");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "role=replica");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "wrong",
                    "it is a replica without a connection to its");
    tell(&q, "STOP SLAVE 'east'");
    tell(&q, "RESET SLAVE 'east' ALL");
    tell(&q, "REVOKE REPLICA MONITOR ON *.* FROM ephor@localhost");
    QUESTION(&q, "mysql", port_of(&q), "user=ephor", "role=replica");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "SLAVE MONITOR");
    database_stop(pid, SIGKILL);
}

TEST(errors_that_concern_one_user)
{
    static const struct {
        const char *change, *text;
    } accounts[] = {
        {"ALTER USER ephor@localhost ACCOUNT LOCK", "locked"},
        {"ALTER USER ephor@localhost ACCOUNT UNLOCK PASSWORD EXPIRE", "SET PASSWORD"},
        {"CREATE OR REPLACE USER ephor@localhost IDENTIFIED VIA pam", "plugin"},
        {"CREATE OR REPLACE USER ephor@localhost IDENTIFIED BY 'hush' REQUIRE SSL",
         "Access denied"},
    };
    struct question q;
    /* With auth_pam, MariaDB 10.11 may kill itself if it cannot start that plugin's helper. */
    pid_t pid = start_with_user(&q, data, "--plugin-load-add=auth_pam_v1");
    for (size_t i = 0; i < sizeof(accounts) / sizeof(accounts[0]); i++) {
        tell(&q, accounts[i].change);
        QUESTION(&q, "mysql", port_of(&q), "user=ephor");
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", accounts[i].text);
    }
    database_stop(pid, SIGKILL);
}

/* Who was greeted has a place; one more is there for an administrator. */
TEST(a_full_one_says_so)
{
    struct question q;
    enum { PLACES = 11 };
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int guests[PLACES];
    char byte;
    pid_t pid = start_with_user(&q, data, NULL);
    tell(&q, "SET GLOBAL max_connections = 10");
    address.sin_port = htons(port_of(&q));
    for (int i = 0; i < PLACES; i++) {
        guests[i] = socket(AF_INET, SOCK_STREAM, 0);
        ck_assert_int_eq(connect(guests[i], (struct sockaddr *)&address, sizeof(address)), 0);
        ck_assert_int_eq(read(guests[i], &byte, 1), 1);
    }
    for (int i = 0; i < 2; i++) {
        QUESTION(&q, "mysql", port_of(&q), i == 0 ? NULL : "user=ephor");
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "wrong", "Too many connections");
    }
    for (int i = 0; i < PLACES; i++)
        close(guests[i]);
    database_stop(pid, SIGKILL);
}

static void run_as_root(const char *const *argv)
{
    int status;
    pid_t pid = server_start(argv, t.log_path);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

/* A host whose connections break off is shut out, whoever it is. Only one with a name, and not
 * localhost: it needs a network and a list of hosts of its own. */
TEST(a_stranger_is_not_shut_out)
{
    struct question q;
    char host[] = "10.99.0.1";
    const char *const up[] = {"ip", "link", "set", "lo", "up", NULL};
    const char *const add[] = {"ip", "addr", "add", "10.99.0.1/32", "dev", "lo", NULL};
    char hosts[96];
    if (unshare(CLONE_NEWNET | CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0) {
        puts("SKIPPED: a_stranger_is_not_shut_out needs root and network namespaces");
        return;
    }
    snprintf(hosts, sizeof(hosts), "%s/hosts", t.folder);
    FILE *file = fopen(hosts, "w");
    ck_assert_ptr_nonnull(file);
    fputs("127.0.0.1 localhost\n10.99.0.1 controller.example.org\n", file);
    fclose(file);
    ck_assert_int_eq(mount(hosts, "/etc/hosts", NULL, MS_BIND, NULL), 0);
    run_as_root(up);
    run_as_root(add);
    QUESTION(&q, "mysql", free_port(), NULL);
    pid_t pid = start_mariadb(data, port_of(&q), "--bind-address=0.0.0.0");
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &q.check), OK, "", "it answers");
    tell(&q, "CREATE OR REPLACE USER somebody@'%' IDENTIFIED BY 'hush'");
    tell(&q, "SET GLOBAL max_connect_errors = 3");
    QUESTION(&q, "mysql", port_of(&q), NULL);
    q.check.host = host;
    for (int i = 0; i < 10; i++)
        ASSERT_OBSERVED(observe(&t.observe, &q.check), OK, "", "it answers");
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port_of(&q))};
    ck_assert_int_eq(inet_pton(AF_INET, host, &address.sin_addr), 1);
    const struct observation *o = &t.observe.seen.o;
    for (int i = 0; i < 100 && o->state == EPHOR__STATE__STATE_OK;
         i++) { /* as others would do it */
        char byte;
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
        ck_assert_int_eq(read(fd, &byte, 1), 1);
        close(fd);
        if (i % 10 == 9)
            o = observe(&t.observe, &q.check);
    }
    ASSERT_OBSERVED(o, UNKNOWN, "refusal", "it has blocked us");
    database_stop(pid, SIGKILL);
}

TEST(trouble_is_told)
{
    struct question q;
    static const char blocked[] = "\x0a\0\0\0\xff\x69\x04"
                                  "blocked";
    uint16_t port;
    for (int i = 0; i < 2; i++) {
        QUESTION(&q, "mysql", 0, i == 0 ? NULL : "user=ephor");
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, NULL, "SSH-2.0-x\r\n", false), CRITICAL,
                        "protocol", "this is not MySQL: 'SSH-2.0-x'");
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, NULL, "J", false), CRITICAL, "closed",
                        "");
        q.check.timeout_ms = 200;
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, NULL, "J", true), CRITICAL, "hung",
                        "connected, but no answer within 200ms");
        q.check.timeout_ms = 5000;
        pid_t pid = server_say(&port, NULL, blocked, sizeof(blocked) - 1, false);
        QUESTION(&q, "mysql", port, i == 0 ? NULL : "user=ephor");
        ASSERT_OBSERVED(observe(&t.observe, &q.check), UNKNOWN, "refusal", "flush-hosts");
        server_stop(pid);
    }
}

/* It greets and says nothing to TLS: nobody waits for that but the check. */
TEST(a_handshake_may_stop)
{
    struct question q;
    static const char greeting[] = "\x45\0\0\0\x0a" /* 69 bytes, version 10 */
                                   "1\0....12345678\0\xff\xff\x21\2\0\x0f\0\x15\0\0\0\0\0\0\0\0\0\0"
                                   "123456789012\0mysql_native_password";
    uint16_t port;
    ck_assert_int_eq(sizeof(greeting), 4 + greeting[0]);
    for (int i = 0; i < 2; i++) {
        pid_t pid = server_say(&port, NULL, greeting, sizeof(greeting), true);
        QUESTION(&q, "mysql", port, "tls=start", i == 0 ? NULL : "user=ephor");
        q.check.timeout_ms = 300;
        ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "hung", "within 300ms");
        server_stop(pid);
    }
}

TEST(a_run_is_given_up)
{
    struct question q;
    pid_t pid = start_with_user(&q, data, NULL);
    QUESTION(&q, "mysql", port_of(&q), "user=root", "query=SELECT sleep(60)", "tls=start");
    for (int i = 0; i < 20; i++) { /* at any step */
        struct check_run *run = observe_start(&t.observe, &q.check);
        for (int turn = 0; turn < i; turn++)
            observe_step(&t.observe);
        ck_assert_msg(t.observe.seen.calls == 0, "turn %d: %s", i, t.observe.seen.o.output);
        check_cancel(run);
        ASSERT_OBSERVED(observe_end(&t.observe), UNKNOWN, "canceled", "canceled");
    }
    database_stop(pid, SIGKILL);
}

static bool prepare_suite(void)
{
    return need_program("mariadbd", "mariadb-server") & need_program("openssl", "openssl");
}

SUITE(.prepare = prepare_suite, .setup_once = make_data, .teardown_once = remove_data,
      .setup = set_up, .teardown = tear_down);
