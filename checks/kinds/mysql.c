/* MySQL and MariaDB without a login: it greets, and sends a stranger away. It has to come to that:
 * who hangs up before is blocked after a while (max_connect_errors). With a user, modules/mysql.c
 * does it. */
#include "checks/kinds/list.h"
#include "checks/kinds/sql.h"
#include "checks/kinds/stranger.h"

#include <string.h>

enum { HEAD_SIZE = 4, TEXT_SIZE = 400, VERSION_SIZE = 64, CAN_TLS = 0x0800 };
enum step { GREETING, SECURING, ANSWERED };

struct mysql {
    enum step step;
    unsigned char sequence; /* of the next packet */
    char version[VERSION_SIZE];
};

static unsigned short_at(const char *bytes)
{
    return (unsigned)(unsigned char)bytes[0] | (unsigned)(unsigned char)bytes[1] << 8;
}

static void send_packet(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct mysql *mysql = talk->own;
    const char head[HEAD_SIZE] = {(char)size, 0, 0, (char)mysql->sequence++};
    ephor_send(talk, head, sizeof(head));
    ephor_send(talk, bytes, size);
}

/* What we can, the largest packet, UTF-8, and nothing 23 times: as the request for TLS, and as the
 * beginning of the answer. It names a user without a password. */
static void answer(struct ephor_talk *talk, bool asks_tls)
{
    static const char packet[] =
        "\x01\x82\x08\0\0\0\x10\0\x21\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
        "\0\0\0\0ephor\0\0mysql_native_password";
    _Static_assert(sizeof(packet) == 32 + 6 + 1 + 22,
                   "user, no password, and how it would be sent");
    char copy[sizeof(packet)];
    memcpy(copy, packet, sizeof(packet));
    if (strcmp(ephor_setting(talk, "tls"), "start") == 0)
        copy[1] = (char)(copy[1] | CAN_TLS >> 8);
    send_packet(talk, copy, asks_tls ? 32 : sizeof(copy));
}

static void begin(struct ephor_talk *talk)
{
    struct mysql *mysql = talk->own;
    if (mysql->step != SECURING)
        return; /* it speaks first */
    mysql->step = ANSWERED;
    answer(talk, false);
}

static void take_error(struct ephor_talk *talk, const char *body, size_t size)
{
    unsigned code = size < 3 ? 0 : short_at(body + 1);
    char state[6] = "", text[TEXT_SIZE];
    size_t at = size > 9 && body[3] == '#' ? 9 : size < 3 ? size : 3;
    if (at == 9)
        memcpy(state, body + 4, 5);
    snprintf(text, sizeof(text), "%.*s", (int)(size - at), body + at);
    sql_judge_mysql(talk, code, state, text);
}

/* Version 10, the server's version, 13 bytes, and the lower half of what it can. */
static void take_greeting(struct ephor_talk *talk, const char *body, size_t size)
{
    struct mysql *mysql = talk->own;
    const char *version = body + 1;
    size_t length = strnlen(version, size - 1);
    if (body[0] != 10 || length + 17 > size) {
        ephor_end(talk, EPHOR_CRITICAL, "protocol",
                  "it does not send a greeting of MySQL or MariaDB");
        return;
    }
    if (strncmp(version, "5.5.5-", 6) == 0)
        version += 6; /* so that old replicas take MariaDB for a MySQL */
    snprintf(mysql->version, sizeof(mysql->version), "%s", version);
    bool wants_tls = strcmp(ephor_setting(talk, "tls"), "start") == 0;
    if (wants_tls && (short_at(body + 1 + length + 14) & CAN_TLS) == 0) {
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it has no TLS, version %s", mysql->version);
        return;
    }
    mysql->step = wants_tls ? SECURING : ANSWERED;
    answer(talk, wants_tls);
    if (wants_tls)
        ephor_secure(talk);
}

static void take_packet(struct ephor_talk *talk, const char *body, size_t size)
{
    static const char quit[] = {1};
    struct mysql *mysql = talk->own;
    if (body[0] == (char)0xff) {
        take_error(talk, body, size);
    } else if (mysql->step == SECURING) {
        ephor_end(talk, EPHOR_CRITICAL, "protocol",
                  "it continues without TLS, which it had offered");
    } else if (mysql->step == GREETING) {
        take_greeting(talk, body, size);
    } else if (body[0] == 0) { /* it takes anybody */
        mysql->sequence = 0;
        send_packet(talk, quit, sizeof(quit));
        ephor_end(talk, EPHOR_OK, "", "it answers, version %s", mysql->version);
    } else {
        send_packet(talk, "", 0); /* it asks for a password in another way: there is none */
    }
}

/* Returns how much it used; 0: the rest has to come. */
static size_t take_one(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct mysql *mysql = talk->own;
    if (size <= HEAD_SIZE)
        return 0;
    size_t length = short_at(bytes);
    if (length == 0 || bytes[2] != 0 || (mysql->step == GREETING && bytes[3] != 0)) {
        stranger_end(talk, "MySQL", bytes, size);
        return size;
    }
    if (size < HEAD_SIZE + length)
        return 0;
    mysql->sequence = (unsigned char)(bytes[3] + 1);
    take_packet(talk, bytes + HEAD_SIZE, length);
    return HEAD_SIZE + length;
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    size_t used = 0, more = 1;
    while (more > 0 && used < size) {
        more = take_one(talk, bytes + used, size - used);
        used += more;
    }
    return used;
}

const struct ephor_kind kind_mysql = {
    .api = EPHOR_CHECK_API,
    .name = "mysql",
    .way = EPHOR_STREAM,
    .port = 3306,
    .own_size = sizeof(struct mysql),
    .starts_tls = true,
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_mysql = {
    .takes = "query|expect|role|database|user|secret_file|warning|critical|tls|tls_cert|tls_key"};
