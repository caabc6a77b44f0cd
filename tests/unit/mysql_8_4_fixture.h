/* A stand-in for MySQL 8.4, of which Debian has no package: what it sends to a client that
 * connects, logs in and asks for its role. It follows MySQL 8.4.10: the description of the
 * client/server protocol at dev.mysql.com/doc/dev/mysql-server, and in the source
 * - sql/auth/sha2_password.cc, caching_sha2_password_authenticate(): the login,
 * - sql/auth/sql_authentication.cc, do_auth_once(): an account whose plugin is not loaded,
 * - sql/protocol_classic.cc, net_send_error(): errors before the greeting have no SQL state,
 * - sql/rpl_replica.cc, show_slave_status_metadata(): the columns of SHOW REPLICA STATUS. */
#ifndef TESTS_MYSQL_8_4_FIXTURE_H
#define TESTS_MYSQL_8_4_FIXTURE_H

#include "tests/unit/database_fixture.h"

#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>

#define MYSQL_PASSWORD "hush"
#define MYSQL_NONCE "abcdefghijklmnopqrst"
#define MYSQL_PLUGIN "caching_sha2_password"

enum { MYSQL_PACKET_SIZE = 4096, MYSQL_NONCE_SIZE = 20, MYSQL_CAN_DEPRECATE_EOF = 1 << 24 };

struct mysql_server {
    bool is_full;            /* max_connections is reached */
    bool has_cached;         /* the account has logged in since the server started */
    bool has_native_account; /* of mysql_native_password, which 8.4 does not load by default */
    bool is_super_read_only;
    const char *receives, *applies, *lag; /* in SHOW REPLICA STATUS; receives is NULL: no row */
};

struct mysql_wire {
    int fd;
    SSL *ssl; /* NULL: without TLS */
    unsigned char sequence;
    unsigned flags; /* of the client */
    unsigned char in[MYSQL_PACKET_SIZE], out[MYSQL_PACKET_SIZE];
    size_t in_size, out_size;
};

/* ---------------------------------------------------------------- packets */

static inline void mysql_read(struct mysql_wire *wire, void *bytes, size_t size)
{
    for (size_t used = 0; used < size;) {
        char *rest = (char *)bytes + used;
        ssize_t n = wire->ssl == NULL ? read(wire->fd, rest, size - used)
                                      : SSL_read(wire->ssl, rest, (int)(size - used));
        if (n <= 0)
            _exit(0); /* the client has left */
        used += (size_t)n;
    }
}

static inline void mysql_receive(struct mysql_wire *wire)
{
    unsigned char head[4];
    mysql_read(wire, head, sizeof(head));
    wire->in_size = (size_t)head[0] | (size_t)head[1] << 8 | (size_t)head[2] << 16;
    wire->sequence = (unsigned char)(head[3] + 1);
    if (wire->in_size >= sizeof(wire->in))
        _exit(1);
    mysql_read(wire, wire->in, wire->in_size);
    wire->in[wire->in_size] = '\0';
}

static inline void mysql_add(struct mysql_wire *wire, const void *bytes, size_t size)
{
    if (wire->out_size + size > sizeof(wire->out))
        _exit(1);
    memcpy(wire->out + wire->out_size, bytes, size);
    wire->out_size += size;
}

/* With its size before it. NULL: the SQL value. */
static inline void mysql_add_text(struct mysql_wire *wire, const char *text)
{
    unsigned char size = text == NULL ? 0xfb : (unsigned char)strlen(text);
    mysql_add(wire, &size, 1);
    if (text != NULL)
        mysql_add(wire, text, size);
}

static inline void mysql_send(struct mysql_wire *wire)
{
    unsigned char packet[4 + MYSQL_PACKET_SIZE] = {
        (unsigned char)wire->out_size, (unsigned char)(wire->out_size >> 8), 0, wire->sequence++};
    size_t size = 4 + wire->out_size;
    memcpy(packet + 4, wire->out, wire->out_size);
    wire->out_size = 0;
    ssize_t sent = wire->ssl == NULL ? send(wire->fd, packet, size, MSG_NOSIGNAL)
                                     : SSL_write(wire->ssl, packet, (int)size);
    if (sent != (ssize_t)size)
        _exit(0);
}

#define MYSQL_SEND(wire, bytes) (mysql_add(wire, bytes, sizeof(bytes) - 1), mysql_send(wire))

/* state: "#" and five characters; "": the client has not said yet that it knows them. */
static inline void mysql_send_error(struct mysql_wire *wire, unsigned code, const char *state,
                                    const char *text)
{
    const unsigned char head[] = {0xff, (unsigned char)code, (unsigned char)(code >> 8)};
    mysql_add(wire, head, sizeof(head));
    mysql_add(wire, state, strlen(state));
    mysql_add(wire, text, strlen(text));
    mysql_send(wire);
}

/* ---------------------------------------------------------------- the login */

static inline void mysql_start_tls(struct mysql_wire *wire, const struct database *t)
{
    char certificate[96], key[96];
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    snprintf(certificate, sizeof(certificate), "%s/server.pem", t->folder);
    snprintf(key, sizeof(key), "%s/server.key", t->folder);
    if (SSL_CTX_use_certificate_file(context, certificate, SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) != 1)
        _exit(1);
    SSL *ssl = SSL_new(context);
    SSL_set_fd(ssl, wire->fd);
    if (SSL_accept(ssl) != 1)
        _exit(1);
    wire->ssl = ssl;
}

/* XOR(SHA256(password), SHA256(SHA256(SHA256(password)), nonce)) */
static inline bool mysql_is_scramble(const unsigned char *bytes, size_t size)
{
    unsigned char once[SHA256_DIGEST_LENGTH], twice[SHA256_DIGEST_LENGTH + MYSQL_NONCE_SIZE];
    unsigned char mask[SHA256_DIGEST_LENGTH];
    SHA256((const unsigned char *)MYSQL_PASSWORD, strlen(MYSQL_PASSWORD), once);
    SHA256(once, sizeof(once), mask);
    memcpy(twice, mask, sizeof(mask));
    memcpy(twice + sizeof(mask), MYSQL_NONCE, MYSQL_NONCE_SIZE);
    SHA256(twice, sizeof(twice), mask);
    for (size_t i = 0; i < sizeof(mask); i++)
        mask[i] ^= once[i];
    return size == sizeof(mask) && memcmp(bytes, mask, sizeof(mask)) == 0;
}

/* Without TLS the client asks for a public key, and encrypts the password with it. */
static inline void mysql_receive_encrypted(struct mysql_wire *wire)
{
    char *pem;
    unsigned char plain[512];
    size_t size = sizeof(plain);
    EVP_PKEY *key = EVP_RSA_gen(2048);
    BIO *text = BIO_new(BIO_s_mem());
    if (wire->in_size != 1 || wire->in[0] != 2 || PEM_write_bio_PUBKEY(text, key) != 1)
        _exit(1);
    size_t pem_size = (size_t)BIO_get_mem_data(text, &pem);
    mysql_add(wire, "\1", 1);
    mysql_add(wire, pem, pem_size);
    mysql_send(wire);
    mysql_receive(wire);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
    if (EVP_PKEY_decrypt_init(context) != 1 ||
        EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_OAEP_PADDING) != 1 ||
        EVP_PKEY_decrypt(context, plain, &size, wire->in, wire->in_size) != 1)
        _exit(1);
    for (size_t i = 0; i < size; i++)
        wire->in[i] = plain[i] ^ (unsigned char)MYSQL_NONCE[i % MYSQL_NONCE_SIZE];
    wire->in_size = size;
}

/* What the client has sent for the password is in wire->in, from `at` on. */
static inline bool mysql_is_password_right(const struct mysql_server *server,
                                           struct mysql_wire *wire, size_t at, size_t size)
{
    if (size == 0)
        return false;
    if (server->has_cached && mysql_is_scramble(wire->in + at, size)) {
        MYSQL_SEND(wire, "\1\3");
        return true;
    }
    MYSQL_SEND(wire, "\1\4");
    mysql_receive(wire);
    if (wire->ssl == NULL)
        mysql_receive_encrypted(wire);
    return wire->in_size == sizeof(MYSQL_PASSWORD) &&
           memcmp(wire->in, MYSQL_PASSWORD, sizeof(MYSQL_PASSWORD)) == 0;
}

static inline bool mysql_accepts_login(const struct mysql_server *server, struct mysql_wire *wire)
{
    size_t user = 32, at = user + strlen((char *)wire->in + user) + 2, size = wire->in[at - 1];
    wire->flags = (unsigned)wire->in[0] | (unsigned)wire->in[1] << 8 | (unsigned)wire->in[2] << 16 |
                  (unsigned)wire->in[3] << 24;
    if (server->has_native_account) {
        mysql_send_error(wire, 1524, "#HY000", "Plugin 'mysql_native_password' is not loaded");
        return false;
    }
    if (memmem(wire->in + at, wire->in_size - at, MYSQL_PLUGIN, strlen(MYSQL_PLUGIN)) == NULL) {
        MYSQL_SEND(wire, "\xfe" MYSQL_PLUGIN "\0" MYSQL_NONCE "\0");
        mysql_receive(wire);
        at = 0;
        size = wire->in_size;
    }
    if (mysql_is_password_right(server, wire, at, size)) {
        MYSQL_SEND(wire, "\0\0\0\2\0\0\0");
        return true;
    }
    mysql_send_error(wire, 1045, "#28000",
                     size == 0
                         ? "Access denied for user 'ephor'@'localhost' (using password: NO)"
                         : "Access denied for user 'ephor'@'localhost' (using password: YES)");
    return false;
}

/* ---------------------------------------------------------------- questions */

static inline void mysql_end_part(struct mysql_wire *wire, bool is_last)
{
    if ((wire->flags & MYSQL_CAN_DEPRECATE_EOF) == 0)
        MYSQL_SEND(wire, "\xfe\0\0\2\0");
    else if (is_last)
        MYSQL_SEND(wire, "\xfe\0\0\2\0\0\0");
}

/* One row at most: values is NULL if there is none. */
static inline void mysql_send_result(struct mysql_wire *wire, unsigned char count,
                                     const char *const *names, const char *const *values)
{
    mysql_add(wire, &count, 1);
    mysql_send(wire);
    for (int i = 0; i < count; i++) {
        mysql_add(wire, "\3def\0\0\0", 7);
        mysql_add_text(wire, names[i]);
        mysql_add(wire, "\0\x0c\xff\0\0\4\0\0\xfd\0\0\0\0\0", 14);
        mysql_send(wire);
    }
    mysql_end_part(wire, false);
    for (int i = 0; values != NULL && i < count; i++)
        mysql_add_text(wire, values[i]);
    if (values != NULL)
        mysql_send(wire);
    mysql_end_part(wire, true);
}

static inline void mysql_answer(const struct mysql_server *server, struct mysql_wire *wire)
{
    static const char *const columns[] = {
        "Replica_IO_State",    "Source_Host",           "Replica_IO_Running",
        "Replica_SQL_Running", "Seconds_Behind_Source", "Channel_Name",
    };
    const char *const status[] = {"", "db1", server->receives, server->applies, server->lag, ""};
    const char *query = (char *)wire->in + 1;
    if (strcmp(query, "SELECT 'yes'") == 0)
        mysql_send_result(wire, 1, (const char *const[]){"yes"}, (const char *const[]){"yes"});
    else if (strcmp(query, "SELECT @@global.read_only") == 0) /* super_read_only sets it, too */
        mysql_send_result(wire, 1, (const char *const[]){"@@global.read_only"},
                          (const char *const[]){server->is_super_read_only ? "1" : "0"});
    else if (strcmp(query, "SHOW REPLICA STATUS") == 0)
        mysql_send_result(wire, sizeof(columns) / sizeof(columns[0]), columns,
                          server->receives == NULL ? NULL : status);
    else /* also SHOW SLAVE STATUS */
        mysql_send_error(wire, 1064, "#42000", "You have an error in your SQL syntax");
}

/* ---------------------------------------------------------------- the server */

static inline void mysql_serve(const struct mysql_server *server, const struct database *t, int fd)
{
    enum { QUERY = 3, TLS_REQUEST_SIZE = 32 };
    struct mysql_wire wire = {.fd = fd};
    if (server->is_full) {
        mysql_send_error(&wire, 1040, "", "Too many connections");
        return;
    }
    mysql_add(&wire,
              "\x0a"
              "8.4.10\0\7\0\0\0",
              12);
    mysql_add(&wire, MYSQL_NONCE, 8);
    mysql_add(&wire, "\0\xff\xff\xff\2\0\xff\xdf\x15\0\0\0\0\0\0\0\0\0\0", 19);
    mysql_add(&wire, MYSQL_NONCE "\0" MYSQL_PLUGIN + 8, 13 + sizeof(MYSQL_PLUGIN));
    mysql_send(&wire);
    mysql_receive(&wire);
    if (wire.in_size == TLS_REQUEST_SIZE) {
        mysql_start_tls(&wire, t);
        mysql_receive(&wire);
    }
    if (!mysql_accepts_login(server, &wire))
        return;
    for (mysql_receive(&wire); wire.in[0] == QUERY; mysql_receive(&wire))
        mysql_answer(server, &wire);
}

/* For one connection, in a process of its own. */
static inline pid_t mysql_start(const struct mysql_server *server, const struct database *t,
                                uint16_t *port)
{
    int listener = listen_anywhere(port);
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid > 0) {
        close(listener);
        return pid;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    int fd = accept(listener, NULL, NULL);
    mysql_serve(server, t, fd);
    shutdown(fd, SHUT_WR);
    (void)!read(fd, &(char){0}, 1);
    _exit(0);
}

#endif
