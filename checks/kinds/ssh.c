/* SSH: both sides say who they are, and the server begins the exchange of keys; then a polite end,
 * which leaves one quiet line in the server's log. No login: for that there are checks on nodes. */
#include "checks/kinds/lines.h"
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"

enum { HEAD_SIZE = 6, PACKET_MAX = 35000, KEXINIT = 20 };

struct ssh {
    bool has_version;
    char said[LINES_QUOTE_MAX + 1]; /* "SSH-2.0-OpenSSH_9.2p1 Debian-2", or the first line before */
};

static void begin(struct ephor_talk *talk)
{
    lines_send(talk, "SSH-2.0-Ephor\r\n");
}

/* Lines are allowed before the version, but not these of others, nor what is no text. */
static bool is_greeting(const char *line, size_t size)
{
    static const char *const greetings[] = {"HTTP/", "220 ", "220-", "* OK", "* PREAUTH",
                                            "* BYE", "+OK",  "-ERR", "ERROR"};
    for (size_t i = 0; i < sizeof(greetings) / sizeof(greetings[0]); i++)
        if (lines_begin(line, size, greetings[i]))
            return true;
    return memchr(line, '\0', size) != NULL;
}

/* False: that is the end. */
static bool on_line(struct ephor_talk *talk, const char *line, size_t size)
{
    struct ssh *ssh = talk->own;
    const char *expect = ephor_setting(talk, "expect");
    size -= size > 0 && line[size - 1] == '\r';
    ssh->has_version = lines_begin(line, size, "SSH-");
    if (ssh->has_version || ssh->said[0] == '\0')
        snprintf(ssh->said, sizeof(ssh->said), "%.*s", lines_quote(size), line);
    if (!ssh->has_version && is_greeting(line, size)) {
        stranger_end(talk, "SSH", line, size);
        return false;
    }
    if (!ssh->has_version)
        return true;
    bool is_new = lines_begin(line, size, "SSH-2.0-") || lines_begin(line, size, "SSH-1.99-");
    if (!is_new)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it supports only an old protocol: '%s'",
                  ssh->said);
    else if (strstr(ssh->said, expect) == NULL)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it is '%s', wanted '%.200s'", ssh->said, expect);
    return is_new && strstr(ssh->said, expect) != NULL;
}

/* SSH_MSG_DISCONNECT "by application", as packets are before there are keys: size, size of the
 * padding, kind, reason 11, a text, no language. */
static void leave(struct ephor_talk *talk)
{
    static const char packet[32] = "\0\0\0\x1c\x0a\x01\0\0\0\x0b\0\0\0\x04"
                                   "done";
    const struct ssh *ssh = talk->own;
    ephor_send(talk, packet, sizeof(packet));
    ephor_end(talk, EPHOR_OK, "", "it answers: '%s'", ssh->said);
}

/* All of the first packet has to be read: a connection closed before that is an error in its log.
 */
static size_t take_packet(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const unsigned char *head = (const unsigned char *)bytes;
    if (size < HEAD_SIZE)
        return 0;
    size_t length = (size_t)head[0] << 24 | (size_t)head[1] << 16 | (size_t)head[2] << 8 | head[3];
    if (length > PACKET_MAX || head[5] != KEXINIT) {
        ephor_end(talk, EPHOR_CRITICAL, "protocol",
                  "it sends a greeting but does not exchange keys");
        return size;
    }
    if (size - 4 < length)
        return 0;
    leave(talk);
    return size;
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct ssh *ssh = talk->own;
    size_t used = 0;
    while (!ssh->has_version) {
        const char *end = memchr(bytes + used, '\n', size - used);
        if (end == NULL)
            return used;
        size_t length = (size_t)(end - bytes) - used;
        if (!on_line(talk, bytes + used, length))
            return size;
        used += length + 1;
    }
    return used + take_packet(talk, bytes + used, size - used);
}

/* OpenSSH says why it does so. */
static void closed(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct ssh *ssh = talk->own;
    (void)bytes, (void)size;
    if (strstr(ssh->said, "Not allowed at this time") != NULL)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it refuses this connection: either too many others are logging in "
                  "(MaxStartups), or it penalises this controller (PerSourcePenaltyExemptList, "
                  "see sshd_config(5))");
    else if (ssh->said[0] != '\0')
        ephor_end(talk, EPHOR_CRITICAL, ssh->has_version ? "closed" : "wrong",
                  "it sent '%s' and closed the connection", ssh->said);
}

const struct ephor_kind kind_ssh = {
    .api = EPHOR_CHECK_API,
    .name = "ssh",
    .way = EPHOR_STREAM,
    .port = 22,
    .own_size = sizeof(struct ssh),
    .begin = begin,
    .take = take,
    .closed = closed,
};

const struct kind_settings settings_ssh = {.takes = "expect|tls"};
