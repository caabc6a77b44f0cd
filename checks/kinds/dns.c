/* DNS (RFC 1035): does a server answer a question, and with what is expected? */
#include "checks/kinds/list.h"
#include "checks/match.h"
#include "orchestrator/base/dns_name.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

enum {
    PACKET_MAX = 512,
    HEADER_SIZE = 12,
    NAME_MAX_SIZE = 256,
    VALUE_SIZE = 4097, /* keys for DKIM have many hundred bytes */
    ANSWERS_SHOWN_SIZE = 600,
    LABEL_MAX = 63,
    JUMPS_MAX = 32,
};

static const struct {
    const char *name;
    uint16_t type;
} records[] = {{"A", 1},   {"NS", 2},   {"CNAME", 5}, {"SOA", 6},  {"PTR", 12},
               {"MX", 15}, {"TXT", 16}, {"AAAA", 28}, {"SRV", 33}, {"CAA", 257}};

enum type { A = 1, SOA = 6, PTR = 12, MX = 15, TXT = 16, AAAA = 28, SRV = 33, CAA = 257 };

struct dns {
    uint16_t id;
    bool is_tcp; /* its answer is too long for a datagram */
};

struct reader { /* of a whole packet */
    const uint8_t *bytes;
    size_t size, at;
    bool is_broken;
};

static uint32_t take_number(struct reader *r, size_t size)
{
    uint32_t number = 0;
    if (r->is_broken || r->size - r->at < size) {
        r->is_broken = true;
        return 0;
    }
    for (size_t i = 0; i < size; i++)
        number = number << 8 | r->bytes[r->at++];
    return number;
}

/* A name, perhaps with pointers to others before it. */
static void take_name(struct reader *r, char name[NAME_MAX_SIZE])
{
    size_t at = r->at, used = 0, end = 0;
    for (int jumps = 0; !r->is_broken;) {
        uint8_t size = at < r->size ? r->bytes[at++] : 0xff;
        if (size == 0)
            break;
        if (size >= 0xc0 && at < r->size && jumps++ < JUMPS_MAX) {
            end = end == 0 ? at + 1 : end;
            at = (size_t)(size & 0x3f) << 8 | r->bytes[at];
        } else if (size <= LABEL_MAX && r->size - at >= size && used + size + 2 < NAME_MAX_SIZE) {
            for (uint8_t i = 0; i < size; i++, at++)
                name[used++] = r->bytes[at] > ' ' && r->bytes[at] < 127 ? (char)r->bytes[at] : '?';
            name[used++] = '.';
        } else {
            r->is_broken = true;
        }
    }
    name[used > 0 ? used - 1 : 0] = '\0'; /* without the last dot */
    r->at = end == 0 ? at : end;
}

static uint16_t type_of(const char *record)
{
    for (size_t i = 0; i < sizeof(records) / sizeof(records[0]); i++)
        if (strcasecmp(records[i].name, record) == 0)
            return records[i].type;
    return 1;
}

/* ---------------------------------------------------------------- the question */

/* The labels of a name behind each other. 0: it is none. */
static size_t put_name(uint8_t *packet, size_t at, const char *name)
{
    if (!dns_name_is_ascii(name))
        return 0;
    name += strcmp(name, ".") == 0; /* The root has no label. */
    while (*name != '\0') {
        size_t size = strcspn(name, ".");
        if (size == 0 || size > LABEL_MAX || at + size + 8 > PACKET_MAX)
            return 0;
        packet[at++] = (uint8_t)size;
        memcpy(packet + at, name, size);
        at += size;
        name += size + (name[size] == '.');
    }
    packet[at++] = 0;
    return at;
}

static void begin(struct ephor_talk *talk)
{
    struct dns *dns = talk->own;
    const char *name = ephor_setting(talk, "query");
    uint8_t message[2 + PACKET_MAX] = {0}, *packet = message + 2;
    dns->id = (uint16_t)(ephor_now_us(talk) >> 3);
    packet[0] = (uint8_t)(dns->id >> 8);
    packet[1] = (uint8_t)dns->id;
    packet[2] = 1; /* recursion desired */
    packet[5] = 1; /* one question */
    char room[DNS_NAME_SIZE];
    uint16_t type = type_of(ephor_setting(talk, "record"));
    bool is_address = type == PTR && dns_name_reverse(name, room);
    size_t size = put_name(packet, HEADER_SIZE, is_address ? room : dns_name_encode(name, room));
    if (size == 0) {
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "'%.100s' is not a DNS name", name);
        return;
    }
    packet[size] = (uint8_t)(type >> 8);
    packet[size + 1] = (uint8_t)type;
    packet[size + 3] = 1; /* Internet */
    size += 4;
    message[0] = (uint8_t)(size >> 8); /* TCP has the length before it */
    message[1] = (uint8_t)size;
    ephor_send(talk, dns->is_tcp ? message : packet, dns->is_tcp ? size + 2 : size);
}

/* ---------------------------------------------------------------- what is expected */

/* A text as dig prints it: parts in quotes, with blanks between them. */
static void join_quoted(const char *text, char joined[VALUE_SIZE])
{
    size_t used = 0;
    bool is_inside = false;
    for (; *text != '\0' && used < VALUE_SIZE - 1; text++) {
        if (*text == '"') {
            is_inside = !is_inside;
        } else if (is_inside) {
            text += *text == '\\' && text[1] != '\0';
            joined[used++] = *text;
        }
    }
    joined[used] = '\0';
}

/* Compares words without regard to case, blanks and the spelling of the names in b. */
static bool is_same_words(const char *a, const char *b)
{
    for (;;) {
        a += strspn(a, " \t");
        b += strspn(b, " \t");
        size_t size = strcspn(a, " \t"), other = strcspn(b, " \t");
        if (size == 0 || other == 0) /* The root is empty in a, as in the MX record "0 .". */
            return size == other || strcmp(b, ".") == 0;
        char word[2 * DNS_NAME_SIZE], room[DNS_NAME_SIZE];
        snprintf(word, sizeof(word), "%.*s", (int)other, b);
        const char *name = dns_name_encode_bare(word, room);
        if (strlen(name) != size || strncasecmp(a, name, size) != 0)
            return false;
        a += size;
        b += other;
    }
}

/* Addresses, names and texts have several spellings. Each value here ends with a NUL. */
static bool is_same_name(const char *expect, const char *value, [[maybe_unused]] size_t size)
{
    uint8_t address[16], other[16];
    const char *target = strrchr(value, ' '); /* of MX and SRV, behind their numbers */
    if (inet_pton(AF_INET6, expect, other) == 1)
        return inet_pton(AF_INET6, value, address) == 1 && memcmp(address, other, 16) == 0;
    return is_same_words(value, expect) || (target != NULL && is_same_words(target, expect));
}

static bool is_same_text(const char *expect, const char *value, [[maybe_unused]] size_t size)
{
    char joined[VALUE_SIZE];
    if (expect[0] == '"')
        join_quoted(expect, joined);
    return strcasecmp(value, expect[0] == '"' ? joined : expect) == 0;
}

/* The whole record as dig prints it, or only the value in its quotes. */
static bool is_same_authority(const char *expect, const char *value, size_t size)
{
    char joined[VALUE_SIZE];
    join_quoted(value, joined);
    return strcasecmp(value, expect) == 0 || is_same_text(expect, joined, size);
}

/* ---------------------------------------------------------------- the answer */

static void take_text(struct reader *r, size_t end, char value[VALUE_SIZE])
{
    size_t used = 0;
    while (!r->is_broken && r->at < end)
        for (uint32_t left = take_number(r, 1); left > 0 && r->at < end; left--) {
            char c = (char)take_number(r, 1);
            if (used + 1 < VALUE_SIZE)
                value[used++] = c >= ' ' && c < 127 ? c : '?';
        }
    value[used] = '\0';
}

/* RFC 8659 has flags, a tag behind its length, and a value up to the end. */
static void take_authority(struct reader *r, size_t end, char value[VALUE_SIZE])
{
    size_t used = (size_t)snprintf(value, VALUE_SIZE, "%u ", take_number(r, 1));
    size_t tag_end = take_number(r, 1);
    tag_end += r->at;
    while (!r->is_broken && r->at < end && used + 5 < VALUE_SIZE) {
        char c = (char)take_number(r, 1);
        value[used++] = c >= ' ' && c < 127 ? c : '?';
        if (r->at == tag_end)
            used = (size_t)(stpcpy(value + used, " \"") - value);
    }
    stpcpy(value + used, "\"");
}

/* What an answer says, as people write it. */
static void take_value(struct ephor_talk *talk, struct reader *r, uint32_t type, size_t size,
                       char value[VALUE_SIZE])
{
    char name[NAME_MAX_SIZE];
    size_t end = r->at + size;
    value[0] = '\0';
    if ((type == A && size == 4) || (type == AAAA && size == 16)) {
        inet_ntop(type == A ? AF_INET : AF_INET6, r->bytes + r->at, value, VALUE_SIZE);
    } else if (type == TXT) {
        take_text(r, end, value);
    } else if (type == CAA) {
        take_authority(r, end, value);
    } else if (type == MX) {
        uint32_t preference = take_number(r, 2);
        take_name(r, name);
        snprintf(value, VALUE_SIZE, "%u %s", preference, name);
    } else if (type == SRV) {
        uint32_t priority = take_number(r, 2), weight = take_number(r, 2), port = take_number(r, 2);
        take_name(r, name);
        snprintf(value, VALUE_SIZE, "%u %u %u %s", priority, weight, port, name);
    } else if (type == SOA) {
        take_name(r, value);
        take_name(r, name);
        ephor_measure(talk, "serial", take_number(r, 4), "", "", "");
    } else {
        take_name(r, value);
    }
    r->at = end;
}

struct found {
    uint32_t count;
    struct match match;
    char all[ANSWERS_SHOWN_SIZE];
    char list[2 * MATCH_TERM_SIZE];
};

/* Names and addresses have no commas, so these separate several of them, as for check_dns. */
static void start_match(struct ephor_talk *talk, struct found *found)
{
    const char *expect = ephor_setting(talk, "expect");
    uint16_t type = type_of(ephor_setting(talk, "record"));
    if (type == TXT || type == CAA)
        found->match = (struct match){.wanted = expect,
                                      .compare = type == TXT ? is_same_text : is_same_authority};
    else
        found->match =
            (struct match){.wanted = match_split(expect, found->list, sizeof(found->list)),
                           .compare = is_same_name};
}

static void take_answers(struct ephor_talk *talk, struct reader *r, uint32_t count,
                         struct found *found)
{
    uint16_t wanted = type_of(ephor_setting(talk, "record"));
    char name[NAME_MAX_SIZE], value[VALUE_SIZE];
    for (uint32_t i = 0; i < count && !r->is_broken; i++) {
        take_name(r, name);
        uint32_t type = take_number(r, 2);
        take_number(r, 2);
        take_number(r, 4);
        uint32_t size = take_number(r, 2);
        if (r->is_broken || r->size - r->at < size) {
            r->is_broken = true;
            return;
        }
        size_t end = r->at + size;
        if (type == wanted) {
            take_value(talk, r, type, size, value);
            size_t used = strlen(found->all);
            snprintf(found->all + used, sizeof(found->all) - used, "%s%s", used > 0 ? ", " : "",
                     value);
            match_see(&found->match, value, strlen(value));
            found->count++;
        }
        r->at = end;
    }
}

static void judge(struct ephor_talk *talk, uint32_t code, const struct found *found)
{
    static const char *const codes[] = {"",
                                        "does not understand the query",
                                        "failed to find an answer (SERVFAIL)",
                                        "reports that there is no such name (NXDOMAIN)",
                                        "has no answers of that kind",
                                        "refuses to answer (REFUSED)"};
    const char *name = ephor_setting(talk, "query");
    const char *record = ephor_setting(talk, "record");
    char shown[MATCH_SHOWN_SIZE];
    struct match_term failed;
    if (code != 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s %s: the server %s", name, record,
                  code < 6 ? codes[code] : "answers with an unknown error");
    else if (found->count == 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s has no record %s", name, record);
    else if (found->match.has_given_up)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "%s", MATCH_GAVE_UP);
    else if (!match_has_all(&found->match, &failed))
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "%s %s is %s, wanted %s", name, record, found->all,
                  match_describe(found->match.wanted, "and", shown));
    else
        ephor_end(talk, EPHOR_OK, "", "%s %s is %s", name, record, found->all);
}

/* RFC 2181, section 9: what is missing may matter. */
static bool is_cut(struct ephor_talk *talk, uint32_t flags, const struct found *found)
{
    enum { TRUNCATED = 0x0200 };
    const struct dns *dns = talk->own;
    struct match_term failed;
    bool is_settled = found->count > 0 && !match_is_list(found->match.wanted) &&
                      match_has_all(&found->match, &failed);
    return (flags & TRUNCATED) != 0 && !dns->is_tcp && !is_settled;
}

static void take_message(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct dns *dns = talk->own;
    struct reader r = {.bytes = (const uint8_t *)bytes, .size = size};
    struct found found = {.count = 0};
    char name[NAME_MAX_SIZE];
    uint32_t id = take_number(&r, 2), flags = take_number(&r, 2);
    uint32_t questions = take_number(&r, 2), answers = take_number(&r, 2);
    take_number(&r, 4);
    if (r.is_broken || id != dns->id || (flags & 0x8000) == 0)
        return; /* not the answer to this question */
    for (uint32_t i = 0; i < questions && !r.is_broken; i++) {
        take_name(&r, name);
        take_number(&r, 4);
    }
    start_match(talk, &found);
    take_answers(talk, &r, answers, &found);
    if (is_cut(talk, flags, &found)) {
        dns->is_tcp = true;
        ephor_reconnect(talk);
    } else if (r.is_broken && found.count == 0) {
        ephor_end(talk, EPHOR_CRITICAL, "protocol", "the answer is damaged");
    } else {
        judge(talk, flags & 15, &found);
    }
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct dns *dns = talk->own;
    const uint8_t *head = (const uint8_t *)bytes;
    if (!dns->is_tcp) {
        take_message(talk, bytes, size);
        return size;
    }
    size_t length = size < 2 ? SIZE_MAX - 2 : (size_t)head[0] << 8 | head[1];
    if (size < length + 2)
        return 0;
    take_message(talk, bytes + 2, length);
    return length + 2;
}

const struct ephor_kind kind_dns = {
    .api = EPHOR_CHECK_API,
    .name = "dns",
    .way = EPHOR_DATAGRAM,
    .port = 53,
    .own_size = sizeof(struct dns),
    .begin = begin,
    .take = take,
};

const struct kind_settings settings_dns = {.takes = "query|record|expect", .needs = "query"};
