#include "orchestrator/status/notify/nagios_macros.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/notice_text.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

enum { MACRO_SIZE = 40 };

/* A notice is about a service, unless a node alone is what is wrong. */
struct about {
    const Ephor__Receiver *receiver;
    const struct notice *notice;
    char service[NAME_SIZE], node[NAME_SIZE];
    enum state state;
};

static struct about about_of(const Ephor__Receiver *receiver, const struct notice *notice)
{
    struct about about = {.receiver = receiver, .notice = notice};
    if (notice->item_count > 0)
        notice_place(&notice->items[0], about.service, about.node);
    if (about.node[0] == '\0')
        text_copy(about.node, sizeof(about.node), notice->past.node);
    if (about.node[0] == '\0') /* scripts want a host: that which tells it */
        text_copy(about.node, sizeof(about.node), notice->controller);
    about.state = notice->kind == NOTICE_RECOVERY || notice->kind == NOTICE_TEST ? STATE_OK
                  : notice->item_count > 0 ? notice->items[0].state
                                           : STATE_CRITICAL;
    return about;
}

static void add_upper(struct buf *out, const char *text)
{
    for (; *text != '\0'; text++)
        buf_format(out, "%c", toupper((unsigned char)*text));
}

static void add_word(struct buf *out, const struct about *a, const char *word)
{
    notice_word(a->notice, NULL, word, out);
}

static struct tm time_of(const struct notice *notice)
{
    time_t seconds = (time_t)(notice->wall_ms / 1000);
    struct tm tm = {.tm_mday = 1};
    localtime_r(&seconds, &tm);
    return tm;
}

/* Only a node can be that, and in these words it is all that one can be. */
static bool is_down(const struct about *a, enum state state)
{
    return state == STATE_CRITICAL && a->service[0] == '\0';
}

static int64_t lasted_s(const struct about *a)
{
    const struct notice *n = a->notice;
    return n->item_count == 0 ? 0 : (n->wall_ms - n->items[0].since_wall_ms) / 1000;
}

/* The compiler wants to see the format. */
#define ADD_TIME(out, a, format)                           \
    do {                                                   \
        char text[64];                                     \
        struct tm tm = time_of((a)->notice);               \
        if (strftime(text, sizeof(text), format, &tm) > 0) \
            buf_text(out, text);                           \
    } while (0)

#define MACRO(name) static void macro_##name(const struct about *a, struct buf *out)

/* clang-format off */
MACRO(HOSTNAME) { buf_text(out, a->node); }
MACRO(HOSTADDRESS) { buf_text(out, a->notice->past.address[0] != '\0' ? a->notice->past.address : a->node); }
MACRO(SERVICEDESC) { buf_text(out, a->service); }
MACRO(SERVICESTATE) { add_upper(out, state_name(a->state)); }
MACRO(SERVICESTATEID) { buf_format(out, "%d", (int)a->state); }
MACRO(HOSTSTATE) { buf_text(out, is_down(a, a->state) ? "DOWN" : "UP"); }
MACRO(HOSTSTATEID) { buf_format(out, "%d", is_down(a, a->state)); }
MACRO(SERVICEOUTPUT) { add_word(out, a, "summary"); }
MACRO(LONGSERVICEOUTPUT) { add_word(out, a, "details"); }
MACRO(SERVICEPERFDATA) { buf_text(out, a->notice->past.figures); }
MACRO(SERVICESTATETYPE) { (void)a; buf_text(out, "HARD"); } /* of others nobody is told */
MACRO(SERVICEATTEMPT) { buf_format(out, "%u", a->notice->past.attempts + (a->notice->past.attempts == 0)); }
MACRO(SERVICEDURATIONSEC) { buf_format(out, "%lld", (long long)lasted_s(a)); }
MACRO(LASTSERVICESTATE) { add_upper(out, state_name(a->notice->past.before)); }
MACRO(LASTHOSTSTATE) { buf_text(out, is_down(a, a->notice->past.before) ? "DOWN" : "UP"); }
MACRO(NOTIFICATIONNUMBER) { buf_format(out, "%u", a->notice->past.times + (a->notice->past.times == 0)); }
MACRO(NOTIFICATIONCOMMENT) { add_word(out, a, "advice"); }
MACRO(SERVICENOTES) { add_word(out, a, "description"); }
MACRO(SERVICENOTESURL) { add_word(out, a, "runbook"); }
MACRO(SERVICENOTIFICATIONID) { add_word(out, a, "key"); }
MACRO(SERVICEPROBLEMID) { add_word(out, a, "incident"); }
MACRO(TOTALSERVICEPROBLEMS) { add_word(out, a, "count"); }
MACRO(CONTACTNAME) { buf_text(out, a->receiver->name); }
MACRO(TIMET) { buf_format(out, "%lld", (long long)(a->notice->wall_ms / 1000)); }
MACRO(LONGDATETIME) { ADD_TIME(out, a, "%a %b %e %H:%M:%S %Z %Y"); }
MACRO(SHORTDATETIME) { ADD_TIME(out, a, "%Y-%m-%d %H:%M:%S"); }
MACRO(DATE) { ADD_TIME(out, a, "%Y-%m-%d"); }
MACRO(TIME) { ADD_TIME(out, a, "%H:%M:%S"); }
/* clang-format on */

MACRO(NOTIFICATIONTYPE)
{
    enum notice_kind kind = a->notice->kind;
    buf_text(out, kind == NOTICE_RECOVERY                      ? "RECOVERY"
                  : kind == NOTICE_ACKNOWLEDGEMENT             ? "ACKNOWLEDGEMENT"
                  : kind == NOTICE_TEST || kind == NOTICE_MOVE ? "CUSTOM"
                                                               : "PROBLEM");
}

MACRO(SERVICEDURATION)
{
    int64_t s = lasted_s(a);
    buf_format(out, "%lldd %lldh %lldm %llds", (long long)(s / 86400), (long long)(s / 3600 % 24),
               (long long)(s / 60 % 60), (long long)(s % 60));
}

MACRO(CONTACTEMAIL)
{
    for (size_t i = 0; i < a->receiver->n_to; i++)
        buf_format(out, "%s%s", i > 0 ? "," : "", a->receiver->to[i]);
}

/* X(name, function): several names may mean the same. */
#define MACRO_LIST(X)                               \
    X(HOSTNAME, HOSTNAME)                           \
    X(HOSTNOTES, SERVICENOTES)                      \
    X(HOSTNOTESURL, SERVICENOTESURL)                \
    X(SERVICENOTES, SERVICENOTES)                   \
    X(SERVICENOTESURL, SERVICENOTESURL)             \
    X(HOSTALIAS, HOSTNAME)                          \
    X(HOSTDISPLAYNAME, HOSTNAME)                    \
    X(HOSTADDRESS, HOSTADDRESS)                     \
    X(HOSTSTATE, HOSTSTATE)                         \
    X(HOSTSTATEID, HOSTSTATEID)                     \
    X(HOSTSTATETYPE, SERVICESTATETYPE)              \
    X(HOSTATTEMPT, SERVICEATTEMPT)                  \
    X(LASTHOSTSTATE, LASTHOSTSTATE)                 \
    X(HOSTOUTPUT, SERVICEOUTPUT)                    \
    X(LONGHOSTOUTPUT, LONGSERVICEOUTPUT)            \
    X(HOSTPERFDATA, SERVICEPERFDATA)                \
    X(SERVICEDESC, SERVICEDESC)                     \
    X(SERVICEDISPLAYNAME, SERVICEDESC)              \
    X(SERVICESTATE, SERVICESTATE)                   \
    X(SERVICESTATEID, SERVICESTATEID)               \
    X(SERVICESTATETYPE, SERVICESTATETYPE)           \
    X(SERVICEATTEMPT, SERVICEATTEMPT)               \
    X(MAXSERVICEATTEMPTS, SERVICEATTEMPT)           \
    X(SERVICEDURATION, SERVICEDURATION)             \
    X(SERVICEDURATIONSEC, SERVICEDURATIONSEC)       \
    X(LASTSERVICESTATE, LASTSERVICESTATE)           \
    X(SERVICEOUTPUT, SERVICEOUTPUT)                 \
    X(LONGSERVICEOUTPUT, LONGSERVICEOUTPUT)         \
    X(SERVICEPERFDATA, SERVICEPERFDATA)             \
    X(SERVICEPROBLEMID, SERVICEPROBLEMID)           \
    X(SERVICENOTIFICATIONID, SERVICENOTIFICATIONID) \
    X(NOTIFICATIONTYPE, NOTIFICATIONTYPE)           \
    X(NOTIFICATIONNUMBER, NOTIFICATIONNUMBER)       \
    X(NOTIFICATIONCOMMENT, NOTIFICATIONCOMMENT)     \
    X(TOTALSERVICEPROBLEMS, TOTALSERVICEPROBLEMS)   \
    X(CONTACTNAME, CONTACTNAME)                     \
    X(CONTACTALIAS, CONTACTNAME)                    \
    X(CONTACTEMAIL, CONTACTEMAIL)                   \
    X(CONTACTPAGER, CONTACTEMAIL)                   \
    X(LONGDATETIME, LONGDATETIME)                   \
    X(SHORTDATETIME, SHORTDATETIME)                 \
    X(DATE, DATE)                                   \
    X(TIME, TIME)                                   \
    X(TIMET, TIMET)
#define MACRO_NAME(name, function) #name,
#define MACRO_FN(name, function) macro_##function,

static const char *const names[] = {MACRO_LIST(MACRO_NAME) NULL};
static void (*const macros[])(const struct about *, struct buf *) = {MACRO_LIST(MACRO_FN)};

const char *const *nagios_macro_names(void)
{
    return names;
}

int nagios_macro(const Ephor__Receiver *receiver, const struct notice *notice, const char *name,
                 struct buf *out)
{
    struct about about = about_of(receiver, notice);
    for (size_t i = 0; names[i] != NULL; i++) {
        if (strcmp(names[i], name) != 0)
            continue;
        macros[i](&about, out);
        return ERR_OK;
    }
    return ERR_NOT_FOUND;
}

int nagios_expand(const Ephor__Receiver *receiver, const struct notice *notice, const char *word,
                  struct buf *out, struct errbuf *e)
{
    while (*word != '\0') {
        size_t size = strcspn(word, "$");
        char name[MACRO_SIZE];
        buf_append(out, word, size);
        word += size;
        if (*word == '\0')
            break;
        const char *end = strchr(word + 1, '$');
        if (end == NULL)
            return err_set(e, ERR_INVALID, "'%.80s': a '$' alone is written '$$'", word);
        text_format(name, sizeof(name), "%.*s", (int)(end - word - 1), word + 1);
        if (name[0] == '\0')
            buf_text(out, "$");
        else if (nagios_macro(receiver, notice, name, out) != ERR_OK)
            return err_set(e, ERR_INVALID,
                           "there is no $%s$ for messages; see notifications.md in Ephor's "
                           "documentation",
                           name);
        word = end + 1;
    }
    return out->failed ? err_set(e, ERR_LIMIT, "the command becomes too long") : ERR_OK;
}
