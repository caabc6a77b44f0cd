/* Checks of type postgres against the real server: as a stranger, as a user, of a replica, and in
 * the states in which it takes nobody. */
#include "tests/harness/harness.h"
#include "tests/unit/database_fixture.h"

static struct database t;
static char data[80], ca[96];

/* Strangers are asked for a password; the administrator is let in. */
static void make_cluster(void)
{
    char path[96];
    static const char rules[] = "host all postgres samehost trust\n"
                                "host replication postgres samehost trust\n"
                                "hostssl all known samehost trust clientcert=verify-ca\n"
                                "host all all samehost scram-sha-256\n";
    database_make_folder(&t, "postgres");
    database_make_certificate(&t);
    snprintf(ca, sizeof(ca), "%s/server.pem", t.folder);
    snprintf(data, sizeof(data), "%s/data", t.folder);
    const char *const argv[] = {"initdb",    "-D", data,   "-U",         "postgres",
                                "--no-sync", "-E", "UTF8", "--locale=C", NULL};
    database_run(&t, argv);
    snprintf(path, sizeof(path), "%s/pg_hba.conf", data);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(rules, file), 0);
    fclose(file);
}

static void remove_cluster(void)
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

/* option: "name=value", or NULL. */
static pid_t start_postgres(const char *folder, uint16_t port, const char *option)
{
    char number[8];
    snprintf(number, sizeof(number), "%u", (unsigned)port);
    const char *const argv[] = {"postgres", "-D",
                                folder,     "-p",
                                number,     "-k",
                                "",         "-F",
                                "-c",       "listen_addresses=localhost",
                                "-c",       "shared_buffers=1MB",
                                "-c",       option == NULL ? "max_connections=20" : option,
                                NULL};
    return database_start(&t, argv);
}

static uint16_t port_of(const struct question *q)
{
    return (uint16_t)q->check.port;
}

/* One that is there, and has the user ephor. */
static pid_t start_with_user(struct question *q)
{
    QUESTION(q, "postgres", free_port(), NULL);
    pid_t pid = start_postgres(data, port_of(q), NULL);
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &q->check), OK, "", "it answers");
    QUESTION(q, "postgres", port_of(q), "user=postgres",
             "query=DROP ROLE IF EXISTS ephor; CREATE ROLE ephor LOGIN PASSWORD 'hush'");
    ASSERT_OBSERVED(observe(&t.observe, &q->check), OK, "", "it answers nothing");
    return pid;
}

/* Later tests use the same data. */
static void reset_standby_names(struct question *q)
{
    QUESTION(q, "postgres", port_of(q), "user=postgres",
             "query=ALTER SYSTEM RESET synchronous_standby_names");
    ASSERT_OBSERVED(observe(&t.observe, &q->check), OK, "", "it answers");
}

TEST(a_stranger_is_answered)
{
    struct question q;
    QUESTION(&q, "postgres", free_port(), NULL);
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "refused", "connection refused");
    pid_t pid = start_postgres(data, port_of(&q), NULL);
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &q.check), OK, "", "it answers");
    QUESTION(&q, "postgres", port_of(&q), "tls=start");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "wrong", "it has no TLS");
    server_pause(pid);
    QUESTION(&q, "postgres", port_of(&q), NULL);
    q.check.timeout_ms = 200;
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "hung", "connected, but no answer");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor");
    q.check.timeout_ms = 200;
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "hung", "connected, but no answer");
    kill(pid, SIGCONT);
    database_stop(pid, SIGQUIT);
    q.check.timeout_ms = 5000;
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "refused", "Connection refused");
}

TEST(a_user_asks)
{
    struct question q;
    pid_t pid = start_with_user(&q);
    QUESTION(&q, "postgres", port_of(&q), "user=ephor");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers yes");
    ASSERT_OBSERVED(ask_with(&t, &q, "hash"), UNKNOWN, "refusal",
                    "it refuses the login: password authentication failed for user \"ephor\"");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "database=shop");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "\"shop\" does not exist");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT 6 * 7", "expect=42");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers 42");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT 6 * 7", "expect=4");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "wrong", "it answers 42, wanted 4");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT 6 * 7", "warning=40");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), WARNING, "threshold",
                    "value is 42, wanted at most 40");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT 'x'", "warning=40");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "unsupported", "x, which is no number");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT * FROM orders");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "\"orders\" does not exist");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT generate_series(1, 9999999)");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers 1");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT repeat('x', 9999999)");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "protocol", "the answer is too long");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT pg_sleep(60)");
    q.check.timeout_ms = 500;
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "hung", "connected, but no answer");
    database_stop(pid, SIGQUIT);
}

static void set_file(struct question *q, const char *setting, const char *name)
{
    char query[256];
    snprintf(query, sizeof(query), "query=ALTER SYSTEM SET %s = '%s/%s'", setting, t.folder, name);
    QUESTION(q, "postgres", port_of(q), "user=postgres", query);
    ASSERT_OBSERVED(observe(&t.observe, &q->check), OK, "", "it answers");
}

/* In trust of the CA of one client. */
static pid_t start_with_tls(struct question *q, struct clients *clients)
{
    database_make_clients(&t, clients);
    pid_t pid = start_with_user(q);
    QUESTION(q, "postgres", port_of(q), "user=postgres",
             "query=DROP ROLE IF EXISTS known; CREATE ROLE known LOGIN");
    ASSERT_OBSERVED(observe(&t.observe, &q->check), OK, "", "it answers");
    set_file(q, "ssl_cert_file", "server.pem");
    set_file(q, "ssl_key_file", "server.key");
    set_file(q, "ssl_ca_file", "clients.pem");
    database_stop(pid, SIGQUIT);
    return start_postgres(data, port_of(q), "ssl=on");
}

static void show_certificates(struct question *q, const struct clients *clients)
{
    QUESTION(q, "postgres", port_of(q), "tls=start", "user=known");
    ASSERT_OBSERVED(observe(&t.observe, &q->check), UNKNOWN, "refusal",
                    "connection requires a valid client certificate");
    QUESTION(q, "postgres", port_of(q), "tls=start", "user=known", "tls_cert=c", "tls_key=k");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->own), OK, "", "it answers yes");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->strange), UNKNOWN, "refusal", "the client certificate");
    QUESTION(q, "postgres", port_of(q), "tls=start", "tls_cert=c", "tls_key=k");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->own), OK, "", "it answers");
    ASSERT_OBSERVED(ask_as(&t, q, &clients->strange), UNKNOWN, "refusal",
                    "the server rejects the client certificate (unknown ca)");
}

TEST(certificates)
{
    struct question q;
    struct clients clients;
    pid_t pid = start_with_tls(&q, &clients);
    for (int i = 0; i < 2; i++) { /* without and with a login */
        const char *user = i == 0 ? "database=" : "user=ephor";
        QUESTION(&q, "postgres", port_of(&q), "tls=start", user, "tls_name=db.example.org.");
        q.check.tls_ca = ca;
        q.check.tls_verify = true;
        ask_with(&t, &q, "hush");
        ASSERT_OBSERVED(observe_until_ok(&t.observe, &q.check), OK, "", "it answers");
        QUESTION(&q, "postgres", port_of(&q), "tls=start", user, "tls_name=db.example.org.");
        q.check.tls_ca = ca;
        q.check.tls_verify = true;
        q.check.tls_warning_days = 100000;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), WARNING, "certificate", " expires in ");
        QUESTION(&q, "postgres", port_of(&q), "tls=start", user, "tls_name=other.example.org");
        q.check.tls_ca = ca;
        q.check.tls_verify = true;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "certificate", "");
        q.check.tls_ca = (char *)(uintptr_t)protobuf_c_empty_string; /* those of the system */
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "certificate", "");
        q.check.tls_verify = false;
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "it answers");
    }
    show_certificates(&q, &clients);
    database_free_clients(&clients);
    database_stop(pid, SIGQUIT);
}

TEST(a_replica_needs_its_primary)
{
    struct question of_primary, of_replica;
    char copy[96], port[8];
    snprintf(copy, sizeof(copy), "%s/copy", t.folder);
    pid_t primary = start_with_user(&of_primary);
    snprintf(port, sizeof(port), "%u", of_primary.check.port);
    const char *const argv[] = {"pg_basebackup", "-h", "127.0.0.1", "-p", port, "-U",
                                "postgres",      "-D", copy,        "-R", "-c", "fast",
                                "--no-sync",     NULL};
    database_run(&t, argv);
    QUESTION(&of_primary, "postgres", port_of(&of_primary), "user=ephor", "role=primary");
    ASSERT_OBSERVED(ask_with(&t, &of_primary, "hush"), OK, "", "is a primary");
    QUESTION(&of_primary, "postgres", port_of(&of_primary), "user=ephor", "role=replica");
    ASSERT_OBSERVED(ask_with(&t, &of_primary, "hush"), CRITICAL, "wrong", "wanted a replica");

    /* It takes nobody yet, or, so that this lasts, never. */
    QUESTION(&of_replica, "postgres", free_port(), NULL);
    pid_t replica = start_postgres(copy, port_of(&of_replica), "hot_standby=off");
    const struct observation *o = observe(&t.observe, &of_replica.check);
    while (strcmp(o->reason, "refused") == 0)
        o = observe(&t.observe, &of_replica.check);
    ASSERT_OBSERVED(o, CRITICAL, "wrong", "it does not serve: the database system is");
    QUESTION(&of_replica, "postgres", port_of(&of_replica), "user=ephor");
    ASSERT_OBSERVED(observe(&t.observe, &of_replica.check), CRITICAL, "wrong",
                    "it does not serve: the database system is");
    database_stop(replica, SIGQUIT);

    replica = start_postgres(copy, port_of(&of_replica), NULL);
    QUESTION(&of_replica, "postgres", port_of(&of_replica), "user=ephor", "role=replica",
             "critical=1000000");
    ask_with(&t, &of_replica, "hush");
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &of_replica.check), OK, "", "is a replica");
    ck_assert_ptr_nonnull(strstr(t.observe.seen.o.perfdata, " lag=0s;;1000000"));

    /* It is connected, but not the one that commits wait for; then it is. */
    static const char *const settings[] = {
        "query=ALTER SYSTEM SET synchronous_standby_names = 'other'",
        "query=ALTER SYSTEM SET synchronous_standby_names = 'FIRST 1 (other, WalReceiver)'"};
    for (int i = 0; i < 2; i++) {
        QUESTION(&of_primary, "postgres", port_of(&of_primary), "user=postgres", settings[i]);
        ASSERT_OBSERVED(observe(&t.observe, &of_primary.check), OK, "", "it answers");
        kill(primary, SIGHUP);
        QUESTION(&of_primary, "postgres", port_of(&of_primary), "user=ephor", "role=primary");
        Ephor__State wanted = i == 0 ? EPHOR__STATE__STATE_WARNING : EPHOR__STATE__STATE_OK;
        for (int tries = 0; ask_with(&t, &of_primary, "hush")->state != wanted; tries++)
            ck_assert_int_lt(tries, 1000);
    }
    reset_standby_names(&of_primary);

    /* It receives from the beginning of a segment again, and has applied what was in it. */
    QUESTION(&of_primary, "postgres", port_of(&of_primary), "user=postgres",
             "query=CREATE TABLE after_copy ()");
    ASSERT_OBSERVED(observe(&t.observe, &of_primary.check), OK, "", "it answers");
    QUESTION(&of_replica, "postgres", port_of(&of_replica), "user=postgres",
             "query=SELECT count(*) FROM pg_class WHERE relname = 'after_copy'", "expect=1");
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &of_replica.check), OK, "", "it answers 1");
    database_stop(replica, SIGQUIT);
    replica = start_postgres(copy, port_of(&of_replica), NULL);
    QUESTION(&of_replica, "postgres", port_of(&of_replica), "user=postgres", "role=replica",
             "critical=1000000");
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &of_replica.check), OK, "", "is a replica");
    ck_assert_ptr_nonnull(strstr(t.observe.seen.o.perfdata, " lag=0s;;1000000"));
    database_stop(primary, SIGQUIT);
    o = observe(&t.observe, &of_replica.check);
    for (int i = 0; i < 1000 && o->state == EPHOR__STATE__STATE_OK; i++)
        o = observe(&t.observe, &of_replica.check);
    ASSERT_OBSERVED(o, CRITICAL, "wrong", "it is a replica without a connection to its");
    database_stop(replica, SIGQUIT);
}

TEST(a_primary_without_its_synchronous_standby_warns)
{
    struct question q;
    pid_t primary = start_with_user(&q);
    QUESTION(&q, "postgres", port_of(&q), "user=postgres",
             "query=ALTER ROLE ephor SET default_transaction_read_only = on");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), OK, "", "it answers");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "role=primary");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), OK, "", "is a primary");
    QUESTION(&q, "postgres", port_of(&q), "user=postgres",
             "query=ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (absent, \"a b\")'");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), OK, "", "it answers");
    QUESTION(&q, "postgres", port_of(&q), "user=postgres", "query=SELECT pg_reload_conf()");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), OK, "", "it answers");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "role=primary");
    const struct observation *o = ask_with(&t, &q, "hush");
    for (int i = 0; i < 1000 && o->state == EPHOR__STATE__STATE_OK; i++)
        o = ask_with(&t, &q, "hush");
    ASSERT_OBSERVED(o, WARNING, "threshold", "wait for a synchronous standby");
    reset_standby_names(&q);
    database_stop(primary, SIGQUIT);
}

/* Who is asked for a password has a place. */
TEST(a_full_one_says_so)
{
    struct question q;
    enum { PLACES = 4 };
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    static const char startup[] = "\0\0\0\x14\0\3\0\0user\0ephor\0";
    int guests[PLACES];
    char byte;
    pid_t pid = start_with_user(&q);
    database_stop(pid, SIGQUIT);
    pid = start_postgres(data, port_of(&q), "max_connections=4");
    QUESTION(&q, "postgres", port_of(&q), NULL);
    ASSERT_OBSERVED(observe_until_ok(&t.observe, &q.check), OK, "", "it answers");
    address.sin_port = htons(port_of(&q));
    for (int i = 0; i < PLACES; i++) {
        guests[i] = socket(AF_INET, SOCK_STREAM, 0);
        ck_assert_int_eq(connect(guests[i], (struct sockaddr *)&address, sizeof(address)), 0);
        ck_assert_int_eq(write(guests[i], startup, sizeof(startup)), sizeof(startup));
        ck_assert_int_eq(read(guests[i], &byte, 1), 1);
    }
    ASSERT_OBSERVED(observe(&t.observe, &q.check), CRITICAL, "wrong", "too many clients");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "wrong", "too many clients");
    for (int i = 0; i < PLACES; i++)
        close(guests[i]);
    database_stop(pid, SIGQUIT);
}

/* PgBouncer 1.25 (its send_pooler_error) has this state for everything. */
#define POOLER_ERROR(size, text) "E\0\0\0" size "SFATAL\0C08P01\0M" text "\0"
#define FULL_ERROR(size, text) "E\0\0\0" size "SFATAL\0C53300\0M" text "\0"

static const struct observation *ask_pooler(const char *say, size_t size, const char *user)
{
    struct question q;
    uint16_t port;
    pid_t pid = server_say(&port, "user", say, size, false);
    QUESTION(&q, "postgres", port, user);
    const struct observation *o = observe(&t.observe, &q.check);
    server_stop(pid);
    return o;
}

TEST(errors_that_concern_one_user)
{
    static const char stranger[] = POOLER_ERROR("\x21", "no such user");
    static const char expired[] =
        POOLER_ERROR("\x44", "server login has been failing: user \"ephor\" ...");
    static const char limited[] = POOLER_ERROR("\x3a", "too many connections for role \"ephor\"");
    static const char full[] = POOLER_ERROR("\x21", "max_client_c");
    ASSERT_OBSERVED(ask_pooler(stranger, sizeof(stranger), NULL), OK, "", "it answers");
    ASSERT_OBSERVED(ask_pooler(stranger, sizeof(stranger), "user=ephor"), UNKNOWN, "refusal",
                    "it refuses the login: no such user");
    ASSERT_OBSERVED(ask_pooler(expired, sizeof(expired), "user=ephor"), UNKNOWN, "refusal",
                    "it refuses the login: server login");
    ASSERT_OBSERVED(ask_pooler(expired, sizeof(expired), "user=else"), CRITICAL, "wrong",
                    "it does not serve: server login");
    ASSERT_OBSERVED(ask_pooler(limited, sizeof(limited), "user=ephor"), UNKNOWN, "refusal",
                    "it refuses the login: too many connections");
    ASSERT_OBSERVED(ask_pooler(full, sizeof(full), "user=ephor"), CRITICAL, "wrong",
                    "it does not serve: max_client_c");
    /* PostgreSQL 16 and later: the places that are left are not for this user, nor any other */
    static const char reserved[] =
        FULL_ERROR("\x44", "reserved for roles with the SUPERUSER attribute");
    ASSERT_OBSERVED(ask_pooler(reserved, sizeof(reserved), "user=ephor"), CRITICAL, "wrong",
                    "it does not serve: reserved for roles");
    struct question q;
    pid_t pid = start_with_user(&q);
    QUESTION(&q, "postgres", port_of(&q), "user=postgres",
             "query=ALTER ROLE ephor CONNECTION LIMIT 0");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), OK, "", "it answers");
    QUESTION(&q, "postgres", port_of(&q), "user=ephor");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "too many connections for role");
    database_stop(pid, SIGQUIT);
}

TEST(trouble_is_told)
{
    struct question q;
    for (int i = 0; i < 2; i++) {
        QUESTION(&q, "postgres", 0, i == 0 ? NULL : "user=ephor");
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, "user", "SSH-2.0-x\r\n", false),
                        CRITICAL, "protocol", "this is not PostgreSQL: 'SSH-2.0-x'");
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, "user", "R", false), CRITICAL, "closed",
                        "closed");
        q.check.timeout_ms = 200;
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, "user", "R", true), CRITICAL, "hung",
                        "connected, but no answer within 200ms");
        QUESTION(&q, "postgres", 0, "tls=start", i == 0 ? NULL : "user=ephor");
        q.check.timeout_ms = 200; /* yes to TLS, and nothing more */
        ASSERT_OBSERVED(observe_said(&t.observe, &q.check, "\x04\xd2\x16\x2f", "S", true), CRITICAL,
                        "hung", "within 200ms");
    }
}

/* A login as in the real one, up to how often the password is to be hashed: piece by piece, since
 * libpq must not see that first. Ends with 0 if no answer to it came. */
static pid_t serve_login(uint16_t *port, char type, const char *iterations)
{
    static const char offer[] = "R\0\0\0\x17\0\0\0\x0aSCRAM-SHA-256\0";
    char heard[1024], said[512], *body = said + 9;
    int listener = listen_anywhere(port);
    pid_t pid = fork();
    if (pid > 0) {
        close(listener);
        return pid;
    }
    int fd = accept(listener, NULL, NULL);
    if (read(fd, heard, sizeof(heard)) <= 0 || write(fd, offer, sizeof(offer)) != sizeof(offer))
        _exit(2);
    ssize_t size = read(fd, heard, sizeof(heard) - 1);
    heard[size < 0 ? 0 : size] = '\0';
    const char *nonce = memmem(heard, (size_t)size, "r=", 2);
    if (nonce == NULL)
        _exit(3);
    int length = snprintf(body, sizeof(said) - 9, "%sx,s=c2FsdA==,i=%s", nonce, iterations);
    memcpy(said, "R\0\0\0\0\0\0\0\x0b", 9);
    said[4] = (char)(length + 8);
    said[8] = type;
    for (int i = 0; i < 9 + length; i += 7) {
        size_t piece = 9 + length - i < 7 ? (size_t)(9 + length - i) : 7;
        if (send(fd, said + i, piece, MSG_NOSIGNAL) != (ssize_t)piece)
            _exit(4);
        usleep(1000);
    }
    _exit(read(fd, heard, sizeof(heard)) > 0 ? 5 : 0);
}

TEST(hashing_has_a_limit)
{
    struct question q;
    uint16_t port;
    int status;
    pid_t pid;
    for (char type = 11; type <= 12; type++) { /* libpq begins also if it comes as the end */
        pid = serve_login(&port, type, "2000000000");
        QUESTION(&q, "postgres", port, "user=ephor");
        ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "refusal", "more than 100000 rounds");
        waitpid(pid, &status, 0);
        ck_assert_int_eq(status, 0);
    }
    pid = serve_login(&port, 11, "4096"); /* is answered */
    QUESTION(&q, "postgres", port, "user=ephor");
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), CRITICAL, "closed", "closed");
    waitpid(pid, &status, 0);
    ck_assert_int_eq(WEXITSTATUS(status), 5);
}

TEST(a_name_is_resolved_and_a_run_given_up)
{
    struct question q;
    char name[] = "localhost", nobody[] = "nobody.invalid";
    pid_t pid = start_with_user(&q);
    QUESTION(&q, "postgres", port_of(&q), "user=ephor", "query=SELECT pg_sleep(60)");
    q.check.host = nobody;
    ASSERT_OBSERVED(ask_with(&t, &q, "hush"), UNKNOWN, "resolve", "'nobody.invalid'");
    q.check.host = name;
    for (int i = 0; i < 20; i++) { /* at any step */
        struct check_run *run = observe_start(&t.observe, &q.check);
        for (int turn = 0; turn < i; turn++)
            observe_step(&t.observe);
        ck_assert_msg(t.observe.seen.calls == 0, "turn %d: %s", i, t.observe.seen.o.output);
        check_cancel(run);
        ASSERT_OBSERVED(observe_end(&t.observe), UNKNOWN, "canceled", "canceled");
    }
    database_stop(pid, SIGQUIT);
}

TEST(without_the_library)
{
    struct question q;
    kinds_free(t.observe.context.kinds);
    t.observe.context.kinds = kinds_new(t.folder);
    QUESTION(&q, "postgres", free_port(), "user=ephor");
    ASSERT_OBSERVED(observe(&t.observe, &q.check), UNKNOWN, "unsupported",
                    "install the package ephor-database-checks");
}

static bool prepare_suite(void)
{
    return server_need_postgres() & need_program("openssl", "openssl");
}

SUITE(.prepare = prepare_suite, .setup_once = make_cluster, .teardown_once = remove_cluster,
      .setup = set_up, .teardown = tear_down);
