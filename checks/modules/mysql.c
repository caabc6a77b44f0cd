/* MySQL and MariaDB as a user: logs in with libmariadb and asks a query. A shared object, so that
 * ephord does not bring along what that needs.
 *
 * The library waits for the server wherever it has to; its functions that do not are no way out,
 * since they do in a TLS handshake. So it gets a stack of its own, which is left where it would
 * wait, and entered again when the socket is ready. */
#include "checks/kinds/sql.h"
#include "checks/kinds/stranger.h"
#include "checks/modules/client.h"

#include <errmsg.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <mysql.h>
#include <openssl/err.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <ucontext.h>
#include <unistd.h>

/* The header for plugins of the library has to follow its main one. */
#include <ma_pvio.h>

#ifndef CR_PLUGIN_NOT_ALLOWED /* since libmariadb 3.2 */
#define CR_PLUGIN_NOT_ALLOWED 5010
#define CR_ERR_LOAD_PLUGIN 5012
#endif

/* No others: one asks on a terminal, one would send the password in clear. */
#define LOGINS "mysql_native_password,client_ed25519,caching_sha2_password,sha256_password"

enum { STACK_SIZE = 256 << 10, GUARD_SIZE = 64 << 10, PACKET_MAX = 16 << 20, HOST_SIZE = 256 };

struct mysql {
    char *region; /* in which the stack is */
    ucontext_t outside, inside;
    char host[HOST_SIZE];
    struct client_files files;
    int socket_copy;   /* outlives the library's socket, for has_unread_alert; -1: none */
    bool is_over;      /* the inside is */
    bool gives_up;     /* nothing is waited for any more */
    bool has_received; /* the greeting */
};

/* ---------------------------------------------------------------- the stack */

/* It is aligned to its size. At its upper end is who it belongs to: the library does not tell the
 * function that waits. */
static struct ephor_talk **owner_of(const void *frame)
{
    uintptr_t bottom = (uintptr_t)frame & ~(uintptr_t)(STACK_SIZE - 1);
    return (struct ephor_talk **)(bottom + STACK_SIZE - 64);
}

/* What it connects to is an address, but the certificate has a name: the library looks at its host
 * again after the greeting, and has waited for the connection by then. */
static void set_name(struct ephor_talk *talk)
{
    struct mysql *mysql = talk->own;
    const char *name = ephor_setting(talk, "tls_name");
    snprintf(mysql->host, sizeof(mysql->host), "%s",
             name[0] == '\0' ? ephor_setting(talk, "host") : name);
}

/* The library tells errno when there is no connection, and does not set it. */
static bool is_connected(int fd)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof(peer), error_size = sizeof(int);
    int error = 0;
    if (getpeername(fd, (struct sockaddr *)&peer, &size) == 0)
        return true;
    getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &error_size);
    errno = error;
    return error == 0;
}

/* The library makes a socket wait in the kernel again once it is connected, and only TLS minds. If
 * the greeting is there before anybody waited for it, the handshake begins like that: then the
 * timeouts end it after a tick of the clock. */
static void forbid_waiting(int fd)
{
    const struct timeval tick = {.tv_usec = 1};
    fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &tick, sizeof(tick));
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &tick, sizeof(tick));
}

static void leave_until(struct ephor_talk *talk, my_socket fd, bool is_read)
{
    struct mysql *mysql = talk->own;
    ephor_watch(talk, fd, is_read ? EPHOR_READ : EPHOR_WRITE);
    swapcontext(&mysql->inside, &mysql->outside);
}

/* The library would only say that the connection is lost. So the greeting is looked at before. */
static void look_at_greeting(struct ephor_talk *talk, my_socket fd, bool is_there)
{
    struct mysql *mysql = talk->own;
    char bytes[STRANGER_WORDS_SIZE] = "";
    mysql->has_received = true;
    if (!is_there)
        leave_until(talk, fd, true);
    ssize_t size =
        mysql->gives_up ? 0 : recv(fd, bytes, sizeof(bytes) - 1, MSG_PEEK | MSG_DONTWAIT);
    if (size < 4 || (bytes[2] == 0 && bytes[3] == 0)) /* a short packet, and the first one */
        return;
    stranger_end(talk, "MySQL", bytes, (size_t)size);
    mysql->gives_up = true;
}

/* 1: ready; -1: the library gives up, and lets go of everything. */
static int wait_ready(my_socket fd, my_bool is_read, int timeout)
{
    struct ephor_talk *talk = *owner_of(__builtin_frame_address(0));
    struct mysql *mysql = talk->own;
    (void)timeout;
    if (mysql->gives_up)
        return -1;
    set_name(talk);
    forbid_waiting(fd);
    leave_until(talk, fd, is_read);
    if (mysql->gives_up)
        return -1;
    if (mysql->has_received)
        return 1; /* After a reset, the library can still read the alert that explains it. */
    if (!is_connected(fd))
        return -1;
    if (mysql->files.cert[0] != '\0')
        mysql->socket_copy = fcntl(fd, F_DUPFD_CLOEXEC, 3);
    look_at_greeting(talk, fd, is_read);
    return mysql->gives_up ? -1 : 1;
}

static void converse(struct ephor_talk *talk);

static void run_inside(void)
{
    struct ephor_talk *talk = *owner_of(__builtin_frame_address(0));
    struct mysql *mysql = talk->own;
    converse(talk);
    mysql->is_over = true;
    setcontext(&mysql->outside);
}

static bool make_stack(struct ephor_talk *talk)
{
    struct mysql *mysql = talk->own;
    char *region =
        mmap(NULL, 2 * STACK_SIZE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (region == MAP_FAILED)
        return false;
    mysql->region = region;
    char *bottom = region + (STACK_SIZE - (uintptr_t)region % STACK_SIZE) % STACK_SIZE;
    if (mprotect(bottom + GUARD_SIZE, STACK_SIZE - GUARD_SIZE, PROT_READ | PROT_WRITE) != 0 ||
        getcontext(&mysql->inside) != 0)
        return false;
    *owner_of(bottom) = talk;
    mysql->inside.uc_stack.ss_sp = bottom + GUARD_SIZE;
    mysql->inside.uc_stack.ss_size = STACK_SIZE - GUARD_SIZE - 64;
    makecontext(&mysql->inside, run_inside, 0);
    return true;
}

/* All checks share OpenSSL's queue of errors. The library does not clear it, and would take the
 * error of another check for its own whenever it has to wait; see SSL_get_error(3). */
static void go_inside(struct mysql *mysql)
{
    ERR_clear_error();
    swapcontext(&mysql->outside, &mysql->inside);
}

/* ---------------------------------------------------------------- what goes wrong */

/* With TLS 1.3 the server judges the client certificate after the client has finished its
 * handshake. If the server is quick, the library fails to send its login and never reads the alert.
 * That is encrypted, but recognizable: a record of two bytes, their type and a tag (RFC 8446,
 * 5.2). A server that crashed leaves nothing, and one that accepted the certificate sends session
 * tickets first. */
static bool has_unread_alert(const struct mysql *mysql)
{
    enum { CONTENT_SIZE = 2 + 1 + 16 };
    static const char head[] = {0x17, 3, 3, 0, CONTENT_SIZE};
    char bytes[sizeof(head) + CONTENT_SIZE];
    return mysql->socket_copy >= 0 &&
           recv(mysql->socket_copy, bytes, sizeof(bytes), MSG_PEEK | MSG_DONTWAIT) ==
               sizeof(bytes) &&
           memcmp(bytes, head, sizeof(head)) == 0;
}

static void judge_failure(struct ephor_talk *talk, MYSQL *connection)
{
    unsigned code = mysql_errno(connection);
    const char *text = mysql_error(connection), *number = strrchr(text, '(');
    char line[EPHOR_TEXT_SIZE];
    bool is_local = (code >= CR_MIN_ERROR && code <= CR_MAX_ERROR) ||
                    (code >= CER_MIN_ERROR && code <= CER_MAX_ERROR);
    bool lacks_plugin = code == CR_AUTH_PLUGIN_CANNOT_LOAD || code == CR_AUTH_PLUGIN_ERR ||
                        code == CR_PLUGIN_NOT_ALLOWED || code == CR_ERR_LOAD_PLUGIN;
    if (lacks_plugin) {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "this user needs a login plugin that is not supported here: %s", text);
    } else if (code == CR_CONNECTION_ERROR && number != NULL) { /* "Can't connect to ... (111)" */
        snprintf(line, sizeof(line), "%.*s: %s", (int)(number - text - 1), text,
                 strerror((int)strtol(number + 1, NULL, 10)));
        client_lost(talk, line);
    } else if (is_local) {
        client_lost(talk, text);
    } else {
        sql_judge_mysql(talk, code, mysql_sqlstate(connection), text);
    }
}

static void judge_failed_login(struct ephor_talk *talk, MYSQL *connection)
{
    unsigned code = mysql_errno(connection);
    if ((code == CR_SERVER_LOST || code == CR_SSL_CONNECTION_ERROR) && has_unread_alert(talk->own))
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "the server rejects the client certificate: the one in tls_cert must be valid, "
                  "and issued for clients by a CA that the server trusts");
    else
        judge_failure(talk, connection);
}

/* ---------------------------------------------------------------- questions */

/* The first row, or NULL: there is none, or it has failed. */
static MYSQL_ROW ask(struct ephor_talk *talk, MYSQL *connection, const char *query,
                     MYSQL_RES **result)
{
    *result = NULL;
    if (mysql_real_query(connection, query, strlen(query)) == 0)
        *result = mysql_use_result(connection);
    MYSQL_ROW row = *result == NULL ? NULL : mysql_fetch_row(*result);
    if (row != NULL) /* so that the checker looks how much has come */
        ephor_watch(talk, mysql_get_socket(connection), EPHOR_READ);
    return row;
}

/* What is left of a large answer is not read: there is no question after it. */
static void forget(MYSQL *connection, MYSQL_RES *result)
{
    if (result != NULL && mysql_fetch_row(result) != NULL)
        connection->status = MYSQL_STATUS_READY;
    mysql_free_result(result);
}

static void ask_query(struct ephor_talk *talk, MYSQL *connection)
{
    struct mysql *mysql = talk->own;
    const char *query = ephor_setting(talk, "query");
    MYSQL_RES *result;
    MYSQL_ROW row = ask(talk, connection, query[0] == '\0' ? "SELECT 'yes'" : query, &result);
    if (row == NULL && mysql_errno(connection) != 0)
        judge_failure(talk, connection);
    else
        client_judge_value(talk, row == NULL ? NULL : row[0]);
    mysql->gives_up = true;
    forget(connection, result);
}

/* Of one connection to a primary. MariaDB says Slave_IO_Running and Seconds_Behind_Master, MySQL
 * Replica_ and _Source. MySQL's group replication has channels of its own, which may rest. */
static void read_connection(MYSQL_RES *result, MYSQL_ROW row, struct client_role *role)
{
    bool hears = false, applies = false, may_rest = false;
    const MYSQL_FIELD *fields = mysql_fetch_fields(result);
    for (unsigned i = 0; i < mysql_num_fields(result); i++) {
        const char *value = row[i] == NULL ? "" : row[i], *name = fields[i].name;
        if (strcmp(name, "Slave_IO_Running") == 0 || strcmp(name, "Replica_IO_Running") == 0)
            hears = strcmp(value, "Yes") == 0;
        if (strcmp(name, "Slave_SQL_Running") == 0 || strcmp(name, "Replica_SQL_Running") == 0)
            applies = strcmp(value, "Yes") == 0;
        if (strcmp(name, "Channel_Name") == 0)
            may_rest = strncmp(value, "group_replication_", 18) == 0;
        if (strncmp(name, "Seconds_Behind_", 15) == 0 && value[0] != '\0')
            role->lag_s = fmax(role->lag_s, strtod(value, NULL));
    }
    role->is_replica = role->is_replica || hears || applies || role->is_read_only;
    role->is_linked = role->is_linked && (may_rest || (hears && applies));
}

/* The status of all connections: SHOW REPLICA STATUS has them all in MySQL, in MariaDB only the one
 * without a name. Old servers know other words, and MySQL 8.4 knows the old ones no more. */
static MYSQL_ROW ask_status(struct ephor_talk *talk, MYSQL *connection, MYSQL_RES **result)
{
    enum { SYNTAX_ERROR = 1064 };
    static const char *const queries[2][2] = {
        {"SHOW REPLICA STATUS", "SHOW SLAVE STATUS"},
        {"SHOW ALL REPLICAS STATUS", "SHOW ALL SLAVES STATUS"}};
    const char *const *query = queries[mariadb_connection(connection) != 0];
    MYSQL_ROW row = ask(talk, connection, query[0], result);
    return mysql_errno(connection) == SYNTAX_ERROR ? ask(talk, connection, query[1], result) : row;
}

/* Semi-synchronous replication is on until its timeout, which may be for ever. */
static bool lacks_replica(struct ephor_talk *talk, MYSQL *connection)
{
    MYSQL_RES *result;
    bool is_on = false, has_none = false;
    MYSQL_ROW row = ask(talk, connection, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%s'", &result);
    for (; row != NULL && mysql_num_fields(result) == 2; row = mysql_fetch_row(result)) {
        if (row[0] == NULL || row[1] == NULL ||
            (strstr(row[0], "_master_") == NULL && strstr(row[0], "_source_") == NULL))
            continue;
        is_on |= strstr(row[0], "_status") != NULL && strcmp(row[1], "ON") == 0;
        has_none |= strstr(row[0], "_clients") != NULL && strcmp(row[1], "0") == 0;
    }
    forget(connection, result);
    return is_on && has_none;
}

/* One that was promoted may keep a status in which nothing runs. */
static void ask_role(struct ephor_talk *talk, MYSQL *connection)
{
    const struct mysql *mysql = talk->own;
    struct client_role role = {.lag_s = -1};
    MYSQL_RES *result;
    MYSQL_ROW row = ask(talk, connection, "SELECT @@global.read_only", &result);
    role.is_read_only = row != NULL && row[0] != NULL && strcmp(row[0], "0") != 0;
    forget(connection, result);
    if (mysql_errno(connection) == 0)
        row = ask_status(talk, connection, &result);
    role.is_linked = row != NULL;
    for (; row != NULL && !mysql->gives_up; row = mysql_fetch_row(result))
        read_connection(result, row, &role);
    bool has_failed = mysql_errno(connection) != 0;
    if (has_failed)
        judge_failure(talk, connection);
    mysql_free_result(result);
    if (has_failed)
        return;
    role.lacks_standby = !role.is_replica && !role.is_read_only && !mysql->gives_up &&
                         lacks_replica(talk, connection);
    client_judge_role(talk, &role);
}

/* ---------------------------------------------------------------- the conversation */

static bool wants_tls(const struct ephor_talk *talk)
{
    return strcmp(ephor_setting(talk, "tls"), "start") == 0;
}

static bool wants_verification(const struct ephor_talk *talk)
{
    return wants_tls(talk) && strcmp(ephor_setting(talk, "tls_verify"), "true") == 0;
}

/* Since 3.4 libmariadb also accepts a certificate of an unknown CA, where the password proves to
 * it who the server is. */
static bool is_certificate_trusted(MYSQL *connection)
{
#ifdef MARIADB_TLS_VERIFY_OK
    unsigned status = MARIADB_TLS_VERIFY_OK;
    return mariadb_get_infov(connection, MARIADB_TLS_VERIFY_STATUS, &status) == 0 &&
           status == MARIADB_TLS_VERIFY_OK;
#else
    (void)connection;
    return true;
#endif
}

/* The library has no function that returns the chain of certificates. Returns NULL without TLS, and
 * if it was built with another library than OpenSSL. */
static const void *find_ssl(MYSQL *connection)
{
    const char *library = NULL;
    /* This is how MARIADB_TLS begins. Since 3.4 its header needs one that is not installed. */
    const struct {
        const void *data, *pvio, *ssl;
    } *tls = connection->net.pvio->ctls;
    mariadb_get_infov(connection, MARIADB_TLS_LIBRARY, (void *)&library);
    bool is_openssl = library != NULL && strstr(library, "OpenSSL") != NULL;
    return is_openssl && tls != NULL && tls->pvio == connection->net.pvio ? tls->ssl : NULL;
}

static void set_options(struct ephor_talk *talk, MYSQL *connection)
{
    const struct mysql *mysql = talk->own;
    const struct client_files *files = &mysql->files;
    const unsigned off = 0;
    const unsigned long packet_max = PACKET_MAX;
    const my_bool on = 1, verifies = wants_verification(talk);
    const char *ca = ephor_setting(talk, "tls_ca");
    mysql_optionsv(connection, MARIADB_OPT_IO_WAIT, wait_ready);
    mysql_optionsv(connection, MYSQL_OPT_LOCAL_INFILE, &off); /* else it may ask for our files */
    mysql_optionsv(connection, MYSQL_OPT_MAX_ALLOWED_PACKET, &packet_max);
    mysql_optionsv(connection, MARIADB_OPT_RESTRICTED_AUTH, LOGINS);
    mysql_optionsv(connection, MYSQL_SET_CHARSET_NAME, "utf8mb4");
    /* also without TLS: since 3.4 the library demands TLS if this is not switched off */
    mysql_optionsv(connection, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    if (!wants_tls(talk))
        return;
    mysql_optionsv(connection, MYSQL_OPT_SSL_ENFORCE, &on);
    if (verifies && ca[0] != '\0')
        mysql_optionsv(connection, MYSQL_OPT_SSL_CA, ca);
    if (files->cert[0] != '\0') {
        mysql_optionsv(connection, MYSQL_OPT_SSL_CERT, files->cert);
        mysql_optionsv(connection, MYSQL_OPT_SSL_KEY, files->key);
    }
}

static void converse(struct ephor_talk *talk)
{
    struct mysql *mysql = talk->own;
    const char *database = ephor_setting(talk, "database");
    const char *role = ephor_setting(talk, "role");
    unsigned port = (unsigned)strtoul(ephor_setting(talk, "port"), NULL, 10);
    MYSQL *connection = mysql_init(NULL);
    if (connection == NULL) {
        ephor_end(talk, EPHOR_UNKNOWN, "local", "out of memory");
        return;
    }
    set_options(talk, connection);
    snprintf(mysql->host, sizeof(mysql->host), "%s", ephor_setting(talk, "address"));
    bool has_login =
        mysql_real_connect(connection, mysql->host, ephor_setting(talk, "user"),
                           ephor_setting(talk, "password"), database[0] == '\0' ? NULL : database,
                           port, NULL, 0) != NULL;
    if (has_login) {
        forbid_waiting(mysql_get_socket(connection));
        ephor_certificate(talk, find_ssl(connection));
    }
    if (!has_login)
        judge_failed_login(talk, connection);
    else if (wants_tls(talk) && mysql_get_ssl_cipher(connection) == NULL)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it has no TLS");
    else if (wants_verification(talk) && !is_certificate_trusted(connection))
        ephor_end(talk, EPHOR_CRITICAL, "certificate",
                  "its certificate is not signed by a CA that is trusted here");
    else if (role[0] != '\0')
        ask_role(talk, connection);
    else
        ask_query(talk, connection);
    mysql->gives_up = true;
    mysql_close(connection);
}

/* ---------------------------------------------------------------- the kind */

static void begin(struct ephor_talk *talk)
{
    struct mysql *mysql = talk->own;
    mysql->socket_copy = -1;
    if (!client_files_open(&mysql->files, talk))
        return;
    if (make_stack(talk))
        go_inside(mysql);
    else
        ephor_end(talk, EPHOR_UNKNOWN, "local", "out of memory");
}

static void ready(struct ephor_talk *talk, int events)
{
    (void)events;
    go_inside(talk->own);
}

static void drop(struct ephor_talk *talk)
{
    struct mysql *mysql = talk->own;
    mysql->gives_up = true;
    client_files_close(&mysql->files);
    if (mysql->socket_copy >= 0)
        close(mysql->socket_copy);
    if (mysql->region == NULL)
        return;
    if (!mysql->is_over && mysql->inside.uc_stack.ss_sp != NULL)
        go_inside(mysql);
    munmap(mysql->region, 2 * STACK_SIZE);
}

ephor_kind_fn ephor_kind;

const struct ephor_kind *ephor_kind(void)
{
    static const struct ephor_kind kind = {
        .api = EPHOR_CHECK_API,
        .name = "mysql",
        .way = EPHOR_OWN,
        .port = 3306,
        .own_size = sizeof(struct mysql),
        .begin = begin,
        .ready = ready,
        .drop = drop,
    };
    return &kind;
}
