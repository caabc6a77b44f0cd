/* POP3: the greeting and what it can do; STLS; a login, if there is a user. */
#include "checks/kinds/lines.h"
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"

enum step { GREETING, CAPABILITY, LIST, START, USER, PASSWORD };

struct pop3 {
    enum step step;
    bool has_list, can_tls, can_user; /* what it says of itself: STLS, USER */
};

static bool ask(struct ephor_talk *talk, enum step step, const char *command, const char *word)
{
    struct pop3 *pop3 = talk->own;
    pop3->step = step;
    lines_send(talk, "%s%s\r\n", command, word);
    return true;
}

static bool leave(struct ephor_talk *talk, const char *text)
{
    lines_send(talk, "QUIT\r\n");
    ephor_end(talk, EPHOR_OK, "", "%s", text);
    return false;
}

static bool fail(struct ephor_talk *talk, const char *what, const char *line, size_t size)
{
    ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s: '%.*s'", what, lines_quote(size), line);
    return false;
}

static bool log_in_or_leave(struct ephor_talk *talk)
{
    const struct pop3 *pop3 = talk->own;
    const char *user = ephor_setting(talk, "user");
    if (user[0] == '\0')
        return leave(talk, "it answers");
    if (lines_has_tls(talk) || pop3->can_user || !pop3->has_list)
        return ask(talk, USER, "USER ", user);
    ephor_end(talk, EPHOR_UNKNOWN, "refusal",
              "it accepts passwords only over TLS: set tls = \"start\"");
    return false;
}

static void begin(struct ephor_talk *talk)
{
    const struct pop3 *pop3 = talk->own;
    if (pop3->step == START)
        log_in_or_leave(talk);
}

static bool after_capabilities(struct ephor_talk *talk)
{
    const struct pop3 *pop3 = talk->own;
    if (!lines_starts_tls(talk))
        return log_in_or_leave(talk);
    if (pop3->can_tls || !pop3->has_list)
        return ask(talk, START, "STLS", "");
    ephor_end(talk, EPHOR_CRITICAL, "wrong", "it does not support STLS, its STARTTLS");
    return false;
}

/* It may refuse a user, or have trouble of its own with all of them. */
static bool refuse_login(struct ephor_talk *talk, const char *line, size_t size)
{
    if (memmem(line, size, "[SYS/", 5) != NULL)
        return fail(talk, "no user can log in at the moment", line, size);
    ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses user '%s': '%.*s'",
              ephor_setting(talk, "user"), lines_quote(size), line);
    return false;
}

static bool on_ok(struct ephor_talk *talk)
{
    struct pop3 *pop3 = talk->own;
    switch (pop3->step) {
    case GREETING:
        return ask(talk, CAPABILITY, "CAPA", "");
    case CAPABILITY:
        pop3->step = LIST;
        pop3->has_list = true;
        return true;
    case START:
        ephor_secure(talk);
        return false;
    case USER:
        return ask(talk, PASSWORD, "PASS ", ephor_setting(talk, "password"));
    case LIST:
    case PASSWORD:
        break;
    }
    return leave(talk, "it answers, and the user can log in");
}

static bool on_line(struct ephor_talk *talk, const char *line, size_t size)
{
    struct pop3 *pop3 = talk->own;
    if (pop3->step == LIST) {
        pop3->can_tls |= size == 4 && lines_begin(line, size, "STLS");
        pop3->can_user |= size == 4 && lines_begin(line, size, "USER");
        return size == 1 && line[0] == '.' ? after_capabilities(talk) : true;
    }
    if (lines_begin(line, size, "+OK"))
        return on_ok(talk);
    if (!lines_begin(line, size, "-ERR")) {
        stranger_end(talk, "POP3", line, size);
        return false;
    }
    if (pop3->step == GREETING)
        return fail(talk, "it does not accept clients at the moment", line, size);
    if (pop3->step == CAPABILITY) /* old ones do not know the question */
        return after_capabilities(talk);
    if (pop3->step == START)
        return fail(talk, "STLS fails", line, size);
    return refuse_login(talk, line, size);
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    return lines_take(talk, bytes, size, on_line);
}

const struct ephor_kind kind_pop3 = {
    .api = EPHOR_CHECK_API,
    .name = "pop3",
    .way = EPHOR_STREAM,
    .port = 110,
    .tls_port = 995,
    .own_size = sizeof(struct pop3),
    .starts_tls = true,
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_pop3 = {.takes = "user|secret_file|tls|tls_cert|tls_key"};
