/* SMTP and FTP, which answer alike: three digits and a text, the last line without a '-' behind
 * the digits. Asked is what every client asks before it has said who it is, and for FTP also a
 * login, if there is a user. */
#include "checks/kinds/lines.h"
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"

enum step { GREETING, NOOP, HELLO, OLD_HELLO, START, HELLO_SECURED, USER, PASSWORD };

struct replies {
    enum step step;
    int code;     /* of the reply that has begun; 0: none has */
    bool can_tls; /* EHLO says so */
    char greeting[LINES_QUOTE_MAX + 1];
};

static bool ask(struct ephor_talk *talk, enum step step, const char *command)
{
    struct replies *own = talk->own;
    own->step = step;
    lines_send(talk, "%s", command);
    return true;
}

/* Both know the same word for it. */
static bool leave(struct ephor_talk *talk, const char *text)
{
    lines_send(talk, "QUIT\r\n");
    ephor_end(talk, EPHOR_OK, "", "%s", text);
    return false;
}

static bool fail(struct ephor_talk *talk, const char *what, const char *line, size_t size)
{
    lines_send(talk, "QUIT\r\n");
    ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s: '%.*s'", what, lines_quote(size), line);
    return false;
}

/* 4xx concerns everybody, unless it limits this client: a policy (X.7 of RFC 3463), or, without
 * such a code, connections from one address. */
static bool is_limit_of_client(const char *line, size_t size)
{
    return (size > 6 && lines_begin(line + 4, size - 4, "4.7.")) ||
           memmem(line, size, "connections from", 16) != NULL;
}

/* 5xx before anything was asked: not us, by a list or for our name, which says nothing about how
 * others fare. */
static bool refuse(struct ephor_talk *talk, int code, const char *line, size_t size)
{
    if (code / 100 != 5 && !(code / 100 == 4 && is_limit_of_client(line, size)))
        return fail(talk,
                    code / 100 == 4 ? "it does not accept clients at the moment"
                                    : "it answers something else",
                    line, size);
    lines_send(talk, "QUIT\r\n");
    ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses this controller: '%.*s'",
              lines_quote(size), line);
    return false;
}

/* The code of a line; 0: it has none. */
static int code_of(const char *line, size_t size)
{
    int code = 0;
    if (size < 3 || (size > 3 && line[3] != ' ' && line[3] != '-'))
        return 0;
    for (int i = 0; i < 3; i++) {
        if (line[i] < '0' || line[i] > '9')
            return 0;
        code = code * 10 + line[i] - '0';
    }
    return code;
}

/* Whether more lines of a reply follow. Those between the first and the last need no code in FTP.
 */
static bool continues(struct replies *own, const char *line, size_t size)
{
    int code = code_of(line, size);
    if (own->greeting[0] == '\0')
        snprintf(own->greeting, sizeof(own->greeting), "%.*s", lines_quote(size), line);
    if (own->code == 0)
        own->code = code;
    bool is_last = code != 0 && code == own->code && (size == 3 || line[3] == ' ');
    return own->code != 0 && !is_last;
}

static bool is_stranger(struct ephor_talk *talk, const char *name, const char *line, size_t size)
{
    const struct replies *own = talk->own;
    if (own->code == 0)
        stranger_end(talk, name, line, size);
    return own->code == 0;
}

static const char hello[] = "EHLO ephor.invalid\r\n"; /* the name is for the server's log only */

/* ---------------------------------------------------------------- SMTP */

static void begin_smtp(struct ephor_talk *talk)
{
    const struct replies *own = talk->own;
    if (own->step == START)
        ask(talk, HELLO_SECURED, hello);
}

/* An old server does not know EHLO. One of FTP, which greets alike, knows neither. */
static bool answer_hello(struct ephor_talk *talk, int code, const char *line, size_t size)
{
    const struct replies *own = talk->own;
    bool is_unknown = code == 500 || code == 502 || code == 530;
    if (is_unknown && own->step == HELLO)
        return ask(talk, OLD_HELLO, "HELO ephor.invalid\r\n");
    if (is_unknown && own->step == OLD_HELLO && strstr(own->greeting, "SMTP") == NULL) {
        stranger_end(talk, "SMTP", own->greeting, strlen(own->greeting));
        return false;
    }
    if (code != 250)
        return refuse(talk, code, line, size);
    if (own->step == HELLO_SECURED || !lines_starts_tls(talk))
        return leave(talk, "it answers");
    if (own->can_tls)
        return ask(talk, START, "STARTTLS\r\n");
    ephor_end(talk, EPHOR_CRITICAL, "wrong", "it does not support STARTTLS");
    return false;
}

static bool on_smtp(struct ephor_talk *talk, const char *line, size_t size)
{
    struct replies *own = talk->own;
    if (size >= 12 && lines_begin(line + 4, size - 4, "STARTTLS"))
        own->can_tls = true;
    if (continues(own, line, size))
        return true;
    if (is_stranger(talk, "SMTP", line, size))
        return false;
    int code = own->code;
    own->code = 0;
    if (own->step == HELLO || own->step == OLD_HELLO || own->step == HELLO_SECURED)
        return answer_hello(talk, code, line, size);
    if (code != 220)
        return own->step == START ? fail(talk, "STARTTLS fails", line, size)
                                  : refuse(talk, code, line, size);
    if (own->step == GREETING)
        return ask(talk, HELLO, hello);
    ephor_secure(talk);
    return false;
}

static size_t take_smtp(struct ephor_talk *talk, const char *bytes, size_t size)
{
    return lines_take(talk, bytes, size, on_smtp);
}

const struct ephor_kind kind_smtp = {
    .api = EPHOR_CHECK_API,
    .name = "smtp",
    .way = EPHOR_STREAM,
    .port = 25,
    .tls_port = 465,
    .own_size = sizeof(struct replies),
    .starts_tls = true,
    .begin = begin_smtp,
    .take = take_smtp,
};

/* ---------------------------------------------------------------- FTP */

static bool log_in(struct ephor_talk *talk, enum step step, const char *word, const char *setting)
{
    struct replies *own = talk->own;
    own->step = step;
    lines_send(talk, "%s %s\r\n", word, ephor_setting(talk, setting));
    return true;
}

static bool log_in_or_leave(struct ephor_talk *talk)
{
    if (ephor_setting(talk, "user")[0] == '\0')
        return leave(talk, "it answers");
    return log_in(talk, USER, "USER", "user");
}

static void begin_ftp(struct ephor_talk *talk)
{
    const struct replies *own = talk->own;
    if (own->step == START)
        log_in_or_leave(talk);
}

static bool answer_login(struct ephor_talk *talk, int code, const char *line, size_t size)
{
    const struct replies *own = talk->own;
    if (code == 230)
        return leave(talk, "it answers, and the user can log in");
    if (code == 331 && own->step == USER)
        return log_in(talk, PASSWORD, "PASS", "password");
    if (code / 100 == 4)
        return fail(talk, "no user can log in at the moment", line, size);
    lines_send(talk, "QUIT\r\n");
    ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses user '%s': '%.*s'",
              ephor_setting(talk, "user"), lines_quote(size), line);
    return false;
}

/* What SMTP answers to NOOP means something else in FTP, which does not know EHLO. */
static bool tell_apart(struct ephor_talk *talk, int code, const char *line, size_t size)
{
    const struct replies *own = talk->own;
    if (code / 100 == 4)
        return refuse(talk, code, line, size);
    if (code != 250)
        return lines_starts_tls(talk) ? ask(talk, START, "AUTH TLS\r\n") : log_in_or_leave(talk);
    if (own->step == NOOP)
        return ask(talk, HELLO, hello);
    ephor_end(talk, EPHOR_CRITICAL, "protocol", "this is not FTP but SMTP: '%s'", own->greeting);
    return false;
}

static bool on_ftp(struct ephor_talk *talk, const char *line, size_t size)
{
    struct replies *own = talk->own;
    if (continues(own, line, size))
        return true;
    if (is_stranger(talk, "FTP", line, size))
        return false;
    int code = own->code;
    own->code = 0;
    if (code / 100 == 1) /* it will say more in a moment */
        return true;
    if (own->step == USER || own->step == PASSWORD)
        return answer_login(talk, code, line, size);
    if (own->step == GREETING && code != 220)
        return refuse(talk, code, line, size);
    if (own->step == GREETING)
        return ask(talk, NOOP, "NOOP\r\n");
    if (own->step == NOOP || own->step == HELLO)
        return tell_apart(talk, code, line, size);
    if (code != 234)
        return fail(talk, "AUTH TLS fails", line, size);
    ephor_secure(talk);
    return false;
}

static size_t take_ftp(struct ephor_talk *talk, const char *bytes, size_t size)
{
    return lines_take(talk, bytes, size, on_ftp);
}

const struct ephor_kind kind_ftp = {
    .api = EPHOR_CHECK_API,
    .name = "ftp",
    .way = EPHOR_STREAM,
    .port = 21,
    .tls_port = 990,
    .own_size = sizeof(struct replies),
    .starts_tls = true,
    .begin = begin_ftp,
    .take = take_ftp,
};

const struct kind_settings settings_ftp = {.takes = "user|secret_file|tls|tls_cert|tls_key"};

const struct kind_settings settings_smtp = {.takes = "tls|tls_cert|tls_key", .timeout_ms = 10000};
