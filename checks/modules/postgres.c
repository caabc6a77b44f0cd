/* PostgreSQL as a user: logs in with libpq and asks a query. A shared object, so that ephord does
 * not bring along what libpq needs. */
#include "checks/kinds/sql.h"
#include "checks/kinds/stranger.h"
#include "checks/modules/client.h"

#include <libpq-fe.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <sys/socket.h>

#define NOWHERE "/dev/null/none"                        /* nothing of a home directory */
#define SYSTEM_CAS "/etc/ssl/certs/ca-certificates.crt" /* libpq 15 does not find them itself */

/* A replica that has applied all that came is not late, however long ago the last change was. After
 * a restart it receives from the beginning of a segment, and has applied more than that. */
#define LAG                                                                                      \
    "CASE WHEN NOT pg_is_in_recovery() OR pg_last_wal_receive_lsn() <= pg_last_wal_replay_lsn()" \
    " THEN 0 ELSE extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) END"

/* That the user of the check may only read says nothing about other clients. */
#define IS_READ_ONLY                                                                        \
    "CASE WHEN current_setting('transaction_read_only') = 'on' AND NOT pg_is_in_recovery()" \
    " THEN (SELECT source NOT IN ('user', 'database user') FROM pg_settings"                \
    " WHERE name = 'default_transaction_read_only') ELSE false END"

/* Only privileged users see the state of a standby, but all see its name. */
#define LACKS_STANDBY                                                                       \
    "(SELECT names <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local')" \
    " AND coalesce(substring(names FROM '^ *(?:any|first)? *([0-9]+) *[(]')::int, 1) >"     \
    " (SELECT count(*) FROM pg_stat_replication WHERE strpos(names, '*') > 0"               \
    " OR strpos(names, '\"' || lower(application_name) || '\"') > 0"                        \
    " OR lower(application_name) = ANY (regexp_split_to_array(names, '[[:space:],()]+')))"  \
    " FROM lower(current_setting('synchronous_standby_names')) AS names)"

#define ROLE_QUERY                                                                                 \
    "SELECT pg_is_in_recovery(), EXISTS (SELECT FROM pg_stat_wal_receiver WHERE pid IS NOT NULL)," \
    " " IS_READ_ONLY ", " LAG ", " LACKS_STANDBY

enum { HASHINGS_MAX = 100000 }; /* a tenth of a second; PostgreSQL wants 4096 */
enum hashing { FINE, NOT_YET, TOO_MUCH };

struct postgres {
    PGconn *connection;
    PGresult *row; /* the first one */
    struct client_files files;
    const char *alert; /* of the server; NULL: none */
    size_t awaited;    /* bytes of a message, before the socket is ready */
    bool has_received; /* the first answer */
    bool has_asked;
};

static void ignore_notice(void *data, const char *text)
{
    (void)data, (void)text;
}

static PGconn *start_connecting(const struct ephor_talk *talk)
{
    const struct postgres *postgres = talk->own;
    const struct client_files *files = &postgres->files;
    bool wants_tls = strcmp(ephor_setting(talk, "tls"), "start") == 0;
    bool verifies = strcmp(ephor_setting(talk, "tls_verify"), "true") == 0;
    const char *name = ephor_setting(talk, "tls_name"), *ca = ephor_setting(talk, "tls_ca");
    const char *database = ephor_setting(talk, "database");
    const char *const settings[][2] = {
        {"hostaddr", ephor_setting(talk, "address")},
        {"host", name[0] == '\0' ? ephor_setting(talk, "host") : name},
        {"port", ephor_setting(talk, "port")},
        {"user", ephor_setting(talk, "user")},
        {"password", ephor_setting(talk, "password")},
        {"dbname", database[0] == '\0' ? "postgres" : database},
        {"application_name", "ephor"},
        {"client_encoding", "UTF8"},
        {"passfile", NOWHERE},
        {"gssencmode", "disable"}, /* that would ask a server of its own, and wait */
        {"sslmode", !wants_tls ? "disable"
                    : verifies ? "verify-full"
                               : "require"},
        {"sslrootcert", !verifies       ? NOWHERE
                        : ca[0] == '\0' ? SYSTEM_CAS
                                        : ca},
        {"sslcert", files->cert[0] == '\0' ? NOWHERE : files->cert},
        {"sslkey", files->cert[0] == '\0' ? NOWHERE : files->key},
    };
    enum { COUNT = sizeof(settings) / sizeof(settings[0]) };
    const char *names[COUNT + 1] = {NULL}, *values[COUNT + 1] = {NULL};
    for (size_t i = 0; i < COUNT; i++) {
        names[i] = settings[i][0];
        values[i] = settings[i][1];
    }
    return PQconnectStartParams(names, values, 0);
}

static void begin(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    if (!client_files_open(&postgres->files, talk))
        return;
    postgres->connection = start_connecting(talk);
    if (postgres->connection == NULL) {
        ephor_end(talk, EPHOR_UNKNOWN, "local", "out of memory");
        return;
    }
    PQsetNoticeProcessor(postgres->connection, ignore_notice, NULL); /* else it prints them */
    PQsetErrorVerbosity(postgres->connection, PQERRORS_VERBOSE);     /* tells the state */
    if (PQstatus(postgres->connection) == CONNECTION_BAD)
        client_lost(talk, PQerrorMessage(postgres->connection));
    else
        ephor_watch(talk, PQsocket(postgres->connection), EPHOR_WRITE);
}

/* "connection to server at ..., port 5432 failed: FATAL:  57P03: the database system is starting up
 * LOCATION: ..." */
static void judge_failure(struct ephor_talk *talk, const char *text)
{
    char state[6] = "", line[EPHOR_TEXT_SIZE];
    const char *why = strstr(text, "failed: ");
    why = why == NULL ? text : why + 8;
    snprintf(line, sizeof(line), "%.*s", (int)strcspn(why, "\n"), why);
    if (strstr(line, "no password supplied") != NULL) {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it requires a password: set secret_file");
        return;
    }
    const char *at = strstr(line, ":  ");
    if (at == NULL || strcspn(at + 3, ":") != 5 || strncmp(at + 8, ": ", 2) != 0) {
        client_lost(talk, text);
        return;
    }
    memcpy(state, at + 3, 5);
    sql_judge_error(talk, state, at + 3 + 5 + 2);
}

static void ask(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    const char *query = ephor_setting(talk, "query");
    if (ephor_setting(talk, "role")[0] != '\0')
        query = ROLE_QUERY;
    postgres->has_asked = true;
    ephor_certificate(talk, PQsslStruct(postgres->connection, "OpenSSL"));
    PQsetnonblocking(postgres->connection, 1);
    if (PQsendQuery(postgres->connection, query[0] == '\0' ? "SELECT 'yes'" : query) != 1)
        client_lost(talk, PQerrorMessage(postgres->connection));
    PQsetSingleRowMode(postgres->connection); /* the rest of a large answer does not matter */
}

static bool is_true(const PGresult *row, int column)
{
    return PQgetvalue(row, 0, column)[0] == 't';
}

static void judge(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    const PGresult *row = postgres->row;
    if (ephor_setting(talk, "role")[0] == '\0') {
        bool is_null = row == NULL || PQnfields(row) == 0 || PQgetisnull(row, 0, 0);
        client_judge_value(talk, is_null ? NULL : PQgetvalue(row, 0, 0));
        return;
    }
    if (row == NULL || PQnfields(row) < 4) {
        ephor_end(talk, EPHOR_CRITICAL, "protocol", "it does not report its role");
        return;
    }
    const struct client_role role = {
        .is_replica = is_true(row, 0),
        .is_linked = is_true(row, 1),
        .is_read_only = is_true(row, 2),
        .lacks_standby = PQnfields(row) > 4 && is_true(row, 4),
        .lag_s = PQgetisnull(row, 0, 3) ? -1 : strtod(PQgetvalue(row, 0, 3), NULL),
    };
    client_judge_role(talk, &role);
}

/* True: it is an error, and told. */
static bool judge_error(struct ephor_talk *talk, const PGresult *result)
{
    ExecStatusType status = PQresultStatus(result);
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    if (status == PGRES_SINGLE_TUPLE || status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK)
        return false;
    if (state != NULL && text != NULL)
        sql_judge_error(talk, state, text);
    else
        client_lost(talk, PQresultErrorMessage(result));
    return true;
}

/* One result a row, then one that ends them, then none. */
static void take_results(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    while (PQisBusy(postgres->connection) == 0) {
        PGresult *result = PQgetResult(postgres->connection);
        bool is_row = PQresultStatus(result) == PGRES_SINGLE_TUPLE;
        if (is_row && postgres->row == NULL) {
            postgres->row = result;
            continue;
        }
        bool is_over = result == NULL || is_row || judge_error(talk, result);
        if (result == NULL || is_row) /* further rows do not matter */
            judge(talk);
        PQclear(result);
        if (is_over)
            return;
    }
}

/* ---------------------------------------------------------------- the login */

/* What waits to be read; it stays there. Only an alert of TLS, by which the server ends it, does
 * not. */
static size_t peek(struct postgres *postgres, char *bytes, size_t size)
{
    PGconn *connection = postgres->connection;
    SSL *ssl = PQsslStruct(connection, "OpenSSL");
    ERR_clear_error();
    ssize_t n = ssl != NULL ? SSL_peek(ssl, bytes, (int)size)
                            : recv(PQsocket(connection), bytes, size, MSG_PEEK | MSG_DONTWAIT);
    if (n <= 0 && ERR_GET_REASON(ERR_peek_error()) > SSL_AD_REASON_OFFSET)
        postgres->alert = ERR_reason_error_string(ERR_peek_error());
    return n < 0 ? 0 : (size_t)n;
}

/* Have the socket tell of so many bytes only. */
static void await_bytes(PGconn *connection, size_t size)
{
    const int bytes = (int)size;
    setsockopt(PQsocket(connection), SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes));
}

/* The server says how often the password is hashed, and libpq does it, for an hour if need be,
 * while nothing else is checked. So its message is looked at before: whole, or not at all. */
static enum hashing look_at_hashing(struct postgres *postgres)
{
    enum { WELCOME = 0, SASL_CONTINUE = 11, SASL_FINAL = 12, HEAD_SIZE = 9 };
    PGconn *connection = postgres->connection;
    char message[2048] = "";
    uint64_t whole = HEAD_SIZE; /* up to 4 GiB, if it says so */
    size_t size = 0;
    if (PQstatus(connection) == CONNECTION_AWAITING_RESPONSE)
        size = peek(postgres, message, sizeof(message) - 1);
    if (size == 0 || message[0] != 'R')
        return FINE;
    if (size >= HEAD_SIZE) {
        const unsigned char *head = (const unsigned char *)message;
        whole = 1 + ((uint64_t)head[1] << 24 | (uint64_t)head[2] << 16 | (uint64_t)head[3] << 8 |
                     head[4]);
        if (head[8] != WELCOME && head[8] != SASL_FINAL && size > whole)
            return TOO_MUCH; /* it does not wait for what it asks: the next one is not seen here */
        if (memcmp(head + 5, "\0\0\0", 3) != 0 ||
            (head[8] != SASL_CONTINUE && head[8] != SASL_FINAL))
            return FINE;
    }
    if (whole > sizeof(message) - 1 || (size < whole && PQsslInUse(connection)))
        return TOO_MUCH; /* under TLS, a message is in one record */
    if (size < whole && postgres->awaited == whole)
        return FINE; /* it has ended: libpq will see that */
    postgres->awaited = size < whole ? (size_t)whole : 1;
    await_bytes(connection, postgres->awaited);
    if (size < whole)
        return NOT_YET;
    message[whole] = '\0';
    const char *count = strstr(message + HEAD_SIZE, ",i=");
    return count != NULL && strtol(count + 3, NULL, 10) > HASHINGS_MAX ? TOO_MUCH : FINE;
}

/* libpq names no more of it than a letter. An answer is one, and a number below 16 million; to the
 * question for TLS it is a letter alone. */
static bool hears_stranger(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    ConnStatusType status = PQstatus(postgres->connection);
    bool is_asked = status == CONNECTION_AWAITING_RESPONSE || status == CONNECTION_SSL_STARTUP;
    char bytes[STRANGER_WORDS_SIZE] = "";
    ssize_t size = 0;
    if (is_asked && !postgres->has_received)
        size =
            recv(PQsocket(postgres->connection), bytes, sizeof(bytes) - 1, MSG_PEEK | MSG_DONTWAIT);
    if (size <= 0)
        return false;
    postgres->has_received = true;
    if (memchr("ENRSv", bytes[0], 5) != NULL && (size == 1 || bytes[1] == 0))
        return false;
    stranger_end(talk, "PostgreSQL", bytes, (size_t)size);
    return true;
}

static void go_on_connecting(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    if (hears_stranger(talk))
        return;
    enum hashing hashing = look_at_hashing(postgres);
    if (hashing == NOT_YET)
        return;
    if (postgres->alert != NULL) {
        client_lost(talk, postgres->alert);
        return;
    }
    if (hashing == TOO_MUCH) {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "its login request is incomplete, or requires more than %d rounds of hashing",
                  HASHINGS_MAX);
        return;
    }
    if (postgres->awaited > 1) /* the next message may be shorter */
        await_bytes(postgres->connection, 1);
    postgres->awaited = 0;
    PostgresPollingStatusType status = PQconnectPoll(postgres->connection);
    if (status == PGRES_POLLING_FAILED)
        judge_failure(talk, PQerrorMessage(postgres->connection));
    else if (status == PGRES_POLLING_OK)
        ask(talk);
    else
        ephor_watch(talk, PQsocket(postgres->connection),
                    status == PGRES_POLLING_READING ? EPHOR_READ : EPHOR_WRITE);
}

static void ready(struct ephor_talk *talk, int events)
{
    struct postgres *postgres = talk->own;
    if (!postgres->has_asked)
        go_on_connecting(talk);
    if (!postgres->has_asked)
        return;
    int unsent = PQflush(postgres->connection);
    if (unsent < 0 || ((events & EPHOR_READ) != 0 && PQconsumeInput(postgres->connection) != 1)) {
        client_lost(talk, PQerrorMessage(postgres->connection));
        return;
    }
    ephor_watch(talk, PQsocket(postgres->connection), EPHOR_READ | (unsent > 0 ? EPHOR_WRITE : 0));
    take_results(talk);
}

static void drop(struct ephor_talk *talk)
{
    struct postgres *postgres = talk->own;
    PQclear(postgres->row);
    PQfinish(postgres->connection);
    client_files_close(&postgres->files);
}

ephor_kind_fn ephor_kind;

const struct ephor_kind *ephor_kind(void)
{
    static const struct ephor_kind kind = {
        .api = EPHOR_CHECK_API,
        .name = "postgres",
        .way = EPHOR_OWN,
        .port = 5432,
        .own_size = sizeof(struct postgres),
        .begin = begin,
        .ready = ready,
        .drop = drop,
    };
    return &kind;
}
