/* IMAP: the greeting and what it can do; STARTTLS; a login, if there is a user. */
#include "checks/kinds/lines.h"
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"

enum step { GREETING, CAPABILITY, START, LOGIN };

struct imap {
    enum step step;
    bool can_tls, wants_tls; /* what it says: STARTTLS, LOGINDISABLED */
};

static bool ask(struct ephor_talk *talk, enum step step, const char *command)
{
    struct imap *imap = talk->own;
    imap->step = step;
    lines_send(talk, "e%d %s\r\n", (int)step, command);
    return true;
}

static bool leave(struct ephor_talk *talk, const char *text)
{
    lines_send(talk, "e9 LOGOUT\r\n");
    ephor_end(talk, EPHOR_OK, "", "%s", text);
    return false;
}

static bool fail(struct ephor_talk *talk, const char *what, const char *line, size_t size)
{
    ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s: '%.*s'", what, lines_quote(size), line);
    return false;
}

static bool end_stranger(struct ephor_talk *talk, const char *line, size_t size)
{
    stranger_end(talk, "IMAP", line, size);
    return false;
}

/* As a quoted string. What does not fit is cut, which lines_send tells. */
static void quote(char text[LINES_SEND_MAX], const char *from)
{
    size_t used = 0;
    text[used++] = '"';
    for (; *from != '\0' && used + 3 < LINES_SEND_MAX; from++) {
        if (*from == '"' || *from == '\\')
            text[used++] = '\\';
        text[used++] = *from;
    }
    text[used++] = '"';
    text[used] = '\0';
}

static bool log_in_or_leave(struct ephor_talk *talk)
{
    struct imap *imap = talk->own;
    char user[LINES_SEND_MAX], password[LINES_SEND_MAX];
    if (ephor_setting(talk, "user")[0] == '\0')
        return leave(talk, "it answers");
    if (imap->wants_tls && !lines_has_tls(talk)) {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it accepts passwords only over TLS: set tls = \"start\"");
        return false;
    }
    imap->step = LOGIN;
    quote(user, ephor_setting(talk, "user"));
    quote(password, ephor_setting(talk, "password"));
    lines_send(talk, "e%d LOGIN %s %s\r\n", LOGIN, user, password);
    return true;
}

static void begin(struct ephor_talk *talk)
{
    const struct imap *imap = talk->own;
    if (imap->step == START)
        log_in_or_leave(talk);
}

/* Lines that begin with "* ". */
static bool read_line(struct ephor_talk *talk, const char *line, size_t size)
{
    struct imap *imap = talk->own;
    if (lines_begin(line, size, "* BYE"))
        return fail(talk, "it does not accept clients at the moment", line, size);
    if (lines_begin(line, size, "* CAPABILITY")) {
        imap->can_tls = memmem(line, size, " STARTTLS", 9) != NULL;
        imap->wants_tls = memmem(line, size, " LOGINDISABLED", 14) != NULL;
    }
    if (imap->step != GREETING)
        return true;
    if (!lines_begin(line, size, "* OK") && !lines_begin(line, size, "* PREAUTH"))
        return end_stranger(talk, line, size);
    return ask(talk, CAPABILITY, "CAPABILITY");
}

/* It may refuse a user, or have trouble of its own with all of them. */
static bool refuse_login(struct ephor_talk *talk, const char *line, size_t size)
{
    if (memmem(line, size, "[UNAVAILABLE]", 13) != NULL ||
        memmem(line, size, "[SERVERBUG]", 11) != NULL)
        return fail(talk, "no user can log in at the moment", line, size);
    ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses user '%s': '%.*s'",
              ephor_setting(talk, "user"), lines_quote(size), line);
    return false;
}

static bool on_line(struct ephor_talk *talk, const char *line, size_t size)
{
    const struct imap *imap = talk->own;
    char tag[8];
    snprintf(tag, sizeof(tag), "e%d ", (int)imap->step);
    if (lines_begin(line, size, "* "))
        return read_line(talk, line, size);
    if (imap->step == GREETING || !lines_begin(line, size, tag))
        return end_stranger(talk, line, size);
    line += strlen(tag);
    size -= strlen(tag);
    bool is_ok = lines_begin(line, size, "OK");
    if (imap->step == LOGIN)
        return is_ok ? leave(talk, "it answers, and the user can log in")
                     : refuse_login(talk, line, size);
    if (!is_ok)
        return fail(talk,
                    imap->step == START ? "STARTTLS fails" : "it sends a greeting, then fails",
                    line, size);
    if (imap->step == START) {
        ephor_secure(talk);
        return false;
    }
    if (!lines_starts_tls(talk))
        return log_in_or_leave(talk);
    if (imap->can_tls)
        return ask(talk, START, "STARTTLS");
    ephor_end(talk, EPHOR_CRITICAL, "wrong", "it does not support STARTTLS");
    return false;
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    return lines_take(talk, bytes, size, on_line);
}

const struct ephor_kind kind_imap = {
    .api = EPHOR_CHECK_API,
    .name = "imap",
    .way = EPHOR_STREAM,
    .port = 143,
    .tls_port = 993,
    .own_size = sizeof(struct imap),
    .starts_tls = true,
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_imap = {.takes = "user|secret_file|tls|tls_cert|tls_key"};
