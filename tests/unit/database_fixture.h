/* For the tests of checks of databases: a real server with its data in a temporary folder, under a
 * user of its own where it refuses root; and a context that finds the shared objects that log in.
 */
#ifndef TESTS_DATABASE_FIXTURE_H
#define TESTS_DATABASE_FIXTURE_H

#include "checks/kinds.h"
#include "orchestrator/sys/pki/pki.h"
#include "tests/unit/server_fixture.h"

#include <pwd.h>

enum { PARAMS_MAX = 8, WORDS_MAX = 48 };

struct database {
    struct observe observe;
    char folder[64], log_path[80], secret_path[80];
    const char *user; /* of the server, if we are root */
};

/* argv ends with NULL. A changed user would not hear of our end, unless setpriv asks anew. */
static inline pid_t database_start(const struct database *t, const char *const *argv)
{
    const char *words[WORDS_MAX] = {"setpriv", "--reuid",        t->user,       "--regid",
                                    t->user,   "--clear-groups", "--pdeathsig", "QUIT"};
    size_t used = getuid() == 0 ? 8 : 0;
    while (*argv != NULL && used + 1 < WORDS_MAX)
        words[used++] = *argv++;
    words[used] = NULL;
    return server_start(words, t->log_path);
}

static inline void database_run(const struct database *t, const char *const *argv)
{
    int status;
    pid_t pid = database_start(t, argv);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(status == 0, "%s: status %d, see %s", argv[0], status, t->log_path);
}

/* In order, so that nothing of it stays in shared memory. */
static inline void database_stop(pid_t pid, int signo)
{
    kill(pid, signo);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
}

/* Once for all tests of a program: each of them runs in a process of its own. */
static inline void database_make_folder(struct database *t, const char *user)
{
    char template[] = "/tmp/test_database.XXXXXX";
    const struct passwd *owner = getpwnam(user);
    ck_assert_ptr_nonnull(mkdtemp(template));
    t->user = user;
    snprintf(t->folder, sizeof(t->folder), "%s", template);
    setenv("TMPDIR", t->folder, 1); /* where a MariaDB that starts removes what others have there */
    snprintf(t->log_path, sizeof(t->log_path), "%s/log", template);
    if (getuid() == 0) {
        ck_assert_msg(owner != NULL, "no user %s: ./quickstart test deep installs it", user);
        ck_assert_int_eq(chown(template, owner->pw_uid, owner->pw_gid), 0);
    }
}

/* server.pem and server.key for a name that no test connects to. */
static inline void database_make_certificate(const struct database *t)
{
    char certificate[96], key[96];
    snprintf(certificate, sizeof(certificate), "%s/server.pem", t->folder);
    snprintf(key, sizeof(key), "%s/server.key", t->folder);
    const char *const argv[] = {"openssl",
                                "req",
                                "-x509",
                                "-newkey",
                                "ec",
                                "-pkeyopt",
                                "ec_paramgen_curve:prime256v1",
                                "-nodes",
                                "-days",
                                "30",
                                "-subj",
                                "/CN=db.example.org",
                                "-addext",
                                "subjectAltName=DNS:db.example.org",
                                "-keyout",
                                key,
                                "-out",
                                certificate,
                                NULL};
    database_run(t, argv);
}

static inline void database_remove_folder(struct database *t)
{
    const char *const argv[] = {"rm", "-rf", t->folder, NULL};
    pid_t pid = server_start(argv, "/dev/null");
    waitpid(pid, NULL, 0);
}

static inline void database_init(struct database *t)
{
    observe_init(&t->observe);
    t->observe.context.kinds = kinds_new(TEST_MODULES);
}

static inline void database_close(struct database *t)
{
    observe_close(&t->observe);
    kinds_free(t->observe.context.kinds);
}

struct clients { /* who show a certificate: the server trusts the CA of the first one */
    struct pki_pair own, strange;
    char ca_path[96];
};

static inline struct pki_pair database_make_client(const char *ca_path)
{
    struct errbuf e;
    struct pki_pair ca, pair;
    struct pki_request request = {.name = "ephor"};
    FILE *file = fopen(ca_path, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(pki_create_ca("clients", &ca, &e), ERR_OK);
    ck_assert_int_eq(pki_issue(&ca, &request, &pair, &e), ERR_OK);
    ck_assert_int_ge(fputs(ca.cert_pem, file), 0);
    fclose(file);
    pki_pair_close(&ca);
    return pair;
}

/* Before the server starts, which reads ca_path. */
static inline void database_make_clients(const struct database *t, struct clients *clients)
{
    snprintf(clients->ca_path, sizeof(clients->ca_path), "%s/clients.pem", t->folder);
    clients->strange = database_make_client("/dev/null");
    clients->own = database_make_client(clients->ca_path);
}

static inline void database_free_clients(struct clients *clients)
{
    pki_pair_close(&clients->own);
    pki_pair_close(&clients->strange);
}

struct question { /* a check and what it points to */
    Ephor__Check check;
    char *params[PARAMS_MAX];
    struct check_secret secret;
};

/* A check with these params as well, "tls_cert=c" and "tls_key=k", and this certificate. */
static inline const struct observation *ask_as(struct database *t, struct question *q,
                                               const struct pki_pair *client)
{
    const struct check_secret secrets[] = {{"c", client->cert_pem}, {"k", client->key_pem}};
    t->observe.context.secrets = secrets;
    t->observe.context.n_secrets = 2;
    const struct observation *o = observe(&t->observe, &q->check);
    t->observe.context.n_secrets = 0;
    return o;
}

/* params: "name=value" each, at most PARAMS_MAX, and NULL. */
static inline void question_fill(struct question *q, const char *type, uint16_t port,
                                 const char *const *params)
{
    static char host[] = "127.0.0.1";
    memset(q, 0, sizeof(*q));
    q->check = (Ephor__Check)EPHOR__CHECK__INIT;
    q->check.kind = EPHOR__CHECK_KIND__TALK;
    q->check.type = (char *)(uintptr_t)type;
    q->check.host = host;
    q->check.port = port;
    q->check.timeout_ms = 5000;
    q->check.params = q->params;
    while (params[q->check.n_params] != NULL) {
        q->params[q->check.n_params] = (char *)(uintptr_t)params[q->check.n_params];
        q->check.n_params++;
    }
}

/* With these params; NULL: none. */
#define QUESTION(q, type, port, ...) \
    question_fill(q, type, port, (const char *const[]){__VA_ARGS__, NULL})

static inline const struct observation *ask_with(struct database *t, struct question *q,
                                                 const char *password)
{
    static char path[] = "/etc/ephor/database.secret";
    q->secret = (struct check_secret){path, password};
    q->check.secret_file = path;
    t->observe.context.secrets = &q->secret;
    t->observe.context.n_secrets = 1;
    return observe(&t->observe, &q->check);
}

#endif
