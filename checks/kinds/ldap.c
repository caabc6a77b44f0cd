/* LDAP: a bind, as nobody or as a user, then a question that only a directory in order answers: for
 * its own entry (the root DSE), or for the one of `base`. How far replication has come stands in
 * contextCSN of the entry at the top of OpenLDAP's databases. */
#include "checks/kinds/ber.h"
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"

#include <time.h>

enum {
    BIND = 0x60,
    BIND_RESULT = 0x61,
    UNBIND = 0x42,
    SEARCH = 0x63,
    SEARCH_ENTRY = 0x64,
    SEARCH_RESULT = 0x65,
    SEARCH_REFERENCE = 0x73,
    EXTENDED = 0x77,
    EXTENDED_RESULT = 0x78,
    SIMPLE = 0x80, /* in BIND: the password */
    NAME = 0x80,   /* in EXTENDED */
    PRESENT = 0x87 /* in SEARCH: a filter */
};

enum { SAID_SIZE = 512, QUOTE_MAX = 200, NO_SUCH_ENTRY = 32 };

struct ldap {
    int asked; /* the request that waits for its result; its number is that, too */
    bool has_entry;
    double changed_s;     /* the newest of contextCSN */
    char said[SAID_SIZE]; /* all of them */
};

/* ---------------------------------------------------------------- questions */

static size_t open_request(struct ephor_talk *talk, struct ber_out *out, int request)
{
    struct ldap *ldap = talk->own;
    size_t start = ber_open(out, BER_SEQUENCE);
    ldap->asked = request;
    ber_put_number(out, BER_INTEGER, (unsigned char)request);
    return start;
}

static void send_request(struct ephor_talk *talk, struct ber_out *out, size_t start)
{
    ber_close(out, start);
    if (out->is_full)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "user, password or base is too long");
    else
        ephor_send(talk, out->bytes, out->size);
}

static void ask_tls(struct ephor_talk *talk)
{
    struct ber_out out = {.size = 0};
    size_t start = open_request(talk, &out, EXTENDED);
    size_t request = ber_open(&out, EXTENDED);
    ber_put_text(&out, NAME, "1.3.6.1.4.1.1466.20037");
    ber_close(&out, request);
    send_request(talk, &out, start);
}

static void ask_bind(struct ephor_talk *talk)
{
    struct ber_out out = {.size = 0};
    size_t start = open_request(talk, &out, BIND);
    size_t request = ber_open(&out, BIND);
    ber_put_number(&out, BER_INTEGER, 3);
    ber_put_text(&out, BER_TEXT, ephor_setting(talk, "user"));
    ber_put_text(&out, SIMPLE, ephor_setting(talk, "password"));
    ber_close(&out, request);
    send_request(talk, &out, start);
}

static void ask_search(struct ephor_talk *talk)
{
    const char *base = ephor_setting(talk, "base");
    struct ber_out out = {.size = 0};
    size_t start = open_request(talk, &out, SEARCH);
    size_t request = ber_open(&out, SEARCH);
    ber_put_text(&out, BER_TEXT, base);
    ber_put_number(&out, BER_ENUM, 0);    /* the entry itself */
    ber_put_number(&out, BER_ENUM, 0);    /* aliases are not followed */
    ber_put_number(&out, BER_INTEGER, 0); /* as many as there are */
    ber_put_number(&out, BER_INTEGER, 0); /* time has the check */
    ber_put_number(&out, 0x01, 0);        /* values, too */
    ber_put_text(&out, PRESENT, "objectClass");
    size_t attributes = ber_open(&out, BER_SEQUENCE);
    ber_put_text(&out, BER_TEXT, base[0] == '\0' ? "1.1" : "contextCSN"); /* 1.1: none */
    ber_close(&out, attributes);
    ber_close(&out, request);
    send_request(talk, &out, start);
}

static void begin(struct ephor_talk *talk)
{
    const struct ldap *ldap = talk->own;
    if (ephor_setting(talk, "user")[0] != '\0' && ephor_setting(talk, "password")[0] == '\0') {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", /* LDAP takes that for nobody, and lets it in */
                  "there is no password for '%.200s': set secret_file",
                  ephor_setting(talk, "user"));
        return;
    }
    if (ldap->asked != EXTENDED && strcmp(ephor_setting(talk, "tls"), "start") == 0)
        ask_tls(talk);
    else
        ask_bind(talk);
}

/* ---------------------------------------------------------------- contextCSN */

/* "20261218162445.123456Z#000000#001#000000" in seconds since 1970; 0: it is something else. */
static double parse_csn(const char *text, size_t size)
{
    struct tm tm = {0};
    int *const fields[] = {&tm.tm_year, &tm.tm_mon, &tm.tm_mday,
                           &tm.tm_hour, &tm.tm_min, &tm.tm_sec};
    if (size < 14)
        return 0;
    for (size_t i = 0, at = 0; i < 6; i++)
        for (size_t digits = i == 0 ? 4 : 2; digits > 0; digits--, at++) {
            if (text[at] < '0' || text[at] > '9')
                return 0;
            *fields[i] = *fields[i] * 10 + text[at] - '0';
        }
    tm.tm_year -= 1900;
    tm.tm_mon -= 1;
    return (double)timegm(&tm);
}

static void keep_csn(struct ldap *ldap, const struct ber *value)
{
    const char *text = (const char *)value->at;
    size_t used = strlen(ldap->said);
    double changed_s = parse_csn(text, value->size);
    if (changed_s > ldap->changed_s)
        ldap->changed_s = changed_s;
    if (changed_s > 0 && value->size + 1 < sizeof(ldap->said) - used)
        snprintf(ldap->said + used, sizeof(ldap->said) - used, " %.*s", (int)value->size, text);
}

/* Of an entry nothing but contextCSN was asked for. False: it is broken. */
static bool take_entry(struct ldap *ldap, struct ber *entry)
{
    struct ber name, attributes, attribute, type, values, value;
    ldap->has_entry = true;
    if (!ber_take(entry, BER_TEXT, &name) || !ber_take(entry, BER_SEQUENCE, &attributes))
        return false;
    while (attributes.size > 0) {
        if (!ber_take(&attributes, BER_SEQUENCE, &attribute) ||
            !ber_take(&attribute, BER_TEXT, &type) || !ber_take(&attribute, 0x31, &values))
            return false;
        while (values.size > 0) {
            if (!ber_take(&values, BER_TEXT, &value))
                return false;
            keep_csn(ldap, &value);
        }
    }
    return true;
}

/* ---------------------------------------------------------------- answers */

/* Results that tell of the directory, not of who asks. */
static const char *trouble(int code)
{
    static const struct {
        int code;
        const char *text;
    } troubles[] = {
        {2, "it does not understand the request"},
        {3, "it took too long"},
        {10, "another server has this entry"},
        {NO_SUCH_ENTRY, "it has no such entry"},
        {51, "it is busy"},
        {52, "it is unavailable"},
        {80, "an internal error"},
    };
    for (size_t i = 0; i < sizeof(troubles) / sizeof(troubles[0]); i++)
        if (troubles[i].code == code)
            return troubles[i].text;
    return NULL;
}

static void fail(struct ephor_talk *talk, int code, const struct ber *text)
{
    const struct ldap *ldap = talk->own;
    const char *what = ldap->asked == EXTENDED ? "STARTTLS"
                       : ldap->asked == BIND   ? "bind"
                                               : "search";
    bool may_be_hidden = code == NO_SUCH_ENTRY && ephor_setting(talk, "user")[0] == '\0';
    const char *why = may_be_hidden ? NULL : trouble(code);
    int size = text->size > QUOTE_MAX ? QUOTE_MAX : (int)text->size;
    const char *blank = size > 0 ? ": " : "";
    if (may_be_hidden) /* RFC 4511: so that nobody learns what there is */
        ephor_end(
            talk, EPHOR_UNKNOWN, "refusal",
            "it has no such entry (%d), or shows it only after a login: set user and secret_file",
            code);
    else if (why != NULL || ldap->asked == EXTENDED)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s fails: %s (%d)%s%.*s", what,
                  why == NULL ? "it refuses" : why, code, blank, size, (const char *)text->at);
    else
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it refuses the %s%s (%d)%s%.*s", what,
                  code == 49 ? ", wrong user or password" : "", code, blank, size,
                  (const char *)text->at);
}

static void leave(struct ephor_talk *talk)
{
    static const unsigned char unbind[] = {BER_SEQUENCE, 5, BER_INTEGER, 1, UNBIND, UNBIND, 0};
    const struct ldap *ldap = talk->own;
    const char *base = ephor_setting(talk, "base");
    if (ldap->changed_s > 0)
        ephor_measure(talk, "changed", ldap->changed_s, "s", "", "");
    ephor_send(talk, unbind, sizeof(unbind));
    if (!ldap->has_entry)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it answers, but does not show '%.200s'", base);
    else if (base[0] == '\0')
        ephor_end(talk, EPHOR_OK, "", "it answers");
    else
        ephor_end(talk, EPHOR_OK, "", "it has '%.200s'%s%s", base,
                  ldap->said[0] == '\0' ? "" : ", contextCSN", ldap->said);
}

/* False: it is broken, or answers something else. */
static bool take_result(struct ephor_talk *talk, int tag, struct ber *result)
{
    const struct ldap *ldap = talk->own;
    struct ber name, text;
    int code = ber_take_number(result, BER_ENUM);
    if (code < 0 || !ber_take(result, BER_TEXT, &name) || !ber_take(result, BER_TEXT, &text))
        return false;
    if (tag != (ldap->asked == SEARCH ? SEARCH_RESULT : ldap->asked + 1))
        return false;
    if (code != 0)
        fail(talk, code, &text);
    else if (ldap->asked == EXTENDED)
        ephor_secure(talk);
    else if (ldap->asked == BIND)
        ask_search(talk);
    else
        leave(talk);
    return true;
}

static bool take_message(struct ephor_talk *talk, struct ber *message)
{
    struct ldap *ldap = talk->own;
    struct ber in;
    int tag, id = ber_take_number(message, BER_INTEGER);
    if (id < 0 || ber_next(message, &tag, &in) != BER_OK)
        return false;
    if (id == 0) { /* nobody asked: it tells that it closes the connection */
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it is shutting down");
        return true;
    }
    if (id != ldap->asked)
        return false;
    if (ldap->asked == SEARCH && tag == SEARCH_REFERENCE)
        return true;
    if (ldap->asked == SEARCH && tag == SEARCH_ENTRY)
        return take_entry(ldap, &in);
    return take_result(talk, tag, &in);
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct ber all = {(const unsigned char *)bytes, size}, message;
    int tag = BER_SEQUENCE;
    enum ber_result result;
    while ((result = ber_next(&all, &tag, &message)) == BER_OK)
        if (tag != BER_SEQUENCE || !take_message(talk, &message))
            break;
    if (result != BER_SHORT || (all.size > 0 && all.at[0] != BER_SEQUENCE))
        stranger_end(talk, "LDAP", bytes, size);
    return size - all.size;
}

const struct ephor_kind kind_ldap = {
    .api = EPHOR_CHECK_API,
    .name = "ldap",
    .way = EPHOR_STREAM,
    .port = 389,
    .tls_port = 636,
    .own_size = sizeof(struct ldap),
    .starts_tls = true,
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_ldap = {.takes = "base|user|secret_file|tls|tls_cert|tls_key"};
