/* PostgreSQL and what speaks like it (PgBouncer), without a login: it takes connections as soon as
 * it asks who we are. With a user, modules/postgres.c does it. */
#include "checks/kinds/list.h"
#include "checks/kinds/sql.h"
#include "checks/kinds/stranger.h"

#include <string.h>

enum { MESSAGE_MAX = 1 << 20, HEAD_SIZE = 5, FIELD_SIZE = 400 };
enum step { FIRST, SECURING, STARTED };

struct postgres {
    enum step step;
};

static uint32_t number_at(const char *bytes)
{
    const unsigned char *b = (const unsigned char *)bytes;
    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}

/* The server logs each refusal by pg_hba.conf, but not a client that leaves when it is asked for a
 * password. A name of its own lets a line there ask this check for one, without admitting anyone.
 */
static void send_startup(struct ephor_talk *talk)
{
    const char *database = ephor_setting(talk, "database");
    const char *name = database[0] != '\0' ? database : "postgres";
    char message[200] = {0, 0, 0, 0, 0, 3, 0, 0};
    int size = 8 + 1 +
               snprintf(message + 8, sizeof(message) - 8,
                        "user%c%.63s%cdatabase%c%.63s%capplication_name%cephor%c", 0, name, 0, 0,
                        name, 0, 0, 0);
    message[3] = (char)size;
    ephor_send(talk, message, (size_t)size);
}

/* Called again when TLS is there. */
static void begin(struct ephor_talk *talk)
{
    static const char ask_tls[] = {0, 0, 0, 8, 4, (char)210, 22, 47};
    struct postgres *postgres = talk->own;
    if (postgres->step == FIRST && strcmp(ephor_setting(talk, "tls"), "start") == 0) {
        postgres->step = SECURING;
        ephor_send(talk, ask_tls, sizeof(ask_tls));
        return;
    }
    postgres->step = STARTED;
    send_startup(talk);
}

/* Fields of an error: a letter, and a text that ends with a NUL. */
static void take_error(struct ephor_talk *talk, const char *at, const char *end)
{
    char state[6] = "", text[FIELD_SIZE] = "it gives no reason";
    while (at < end && *at != '\0') {
        const char *value = at + 1;
        size_t size = strnlen(value, (size_t)(end - value));
        if (*at == 'C')
            snprintf(state, sizeof(state), "%.*s", (int)size, value);
        else if (*at == 'M')
            snprintf(text, sizeof(text), "%.*s", (int)size, value);
        at = value + size + 1;
    }
    sql_judge_error(talk, state, text);
}

/* A message with its head. It takes us once it asks for a password; if it wants none, a session
 * begins, and is ended in order when it is ready, so that nobody finds complaints in its log. */
static void take_message(struct ephor_talk *talk, const char *message, size_t size)
{
    static const char terminate[] = {'X', 0, 0, 0, 4};
    bool asks = message[0] == 'R' && size >= HEAD_SIZE + 4 && number_at(message + HEAD_SIZE) != 0;
    if (message[0] == 'E')
        take_error(talk, message + HEAD_SIZE, message + size);
    if (message[0] == 'Z')
        ephor_send(talk, terminate, sizeof(terminate));
    if (message[0] == 'Z' || asks)
        ephor_end(talk, EPHOR_OK, "", "it answers");
}

/* Returns how much it used; 0: the rest has to come. */
static size_t take_one(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct postgres *postgres = talk->own;
    if (postgres->step == SECURING && bytes[0] == 'S' && size == 1) { /* SSH says more */
        ephor_secure(talk);
        return size;
    }
    if (postgres->step == SECURING && bytes[0] == 'N') {
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it has no TLS: its ssl is off");
        return size;
    }
    bool is_known = strchr("EKNRSZv", bytes[0]) != NULL && bytes[0] != '\0';
    if (is_known && size < HEAD_SIZE)
        return 0;
    size_t length = is_known ? number_at(bytes + 1) : 0; /* without the letter */
    if (length < 4 || length > MESSAGE_MAX) {
        stranger_end(talk, "PostgreSQL", bytes, size);
        return size;
    }
    if (size < length + 1)
        return 0;
    take_message(talk, bytes, length + 1);
    return length + 1;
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

const struct ephor_kind kind_postgres = {
    .api = EPHOR_CHECK_API,
    .name = "postgres",
    .way = EPHOR_STREAM,
    .port = 5432,
    .own_size = sizeof(struct postgres),
    .starts_tls = true,
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_postgres = {
    .takes = "query|expect|role|database|user|secret_file|warning|critical|tls|tls_cert|tls_key"};
