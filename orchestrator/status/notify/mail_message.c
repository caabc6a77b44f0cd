#include "orchestrator/status/notify/mail_message.h"

#include "orchestrator/status/notify/notice_text.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

enum { LINE_MAX_BYTES = 76, WORD_MAX_BYTES = 70, HEADER_MAX = 78 };

bool mail_is_address(const char *text)
{
    size_t size = strlen(text);
    if (size == 0 || size > 254)
        return false;
    for (const char *c = text; *c != '\0'; c++)
        if ((unsigned char)*c <= ' ' || *c == 0x7f || strchr("<>,;:\"\\()", *c) != NULL)
            return false;
    return true;
}

/* ---------------------------------------------------------------- headers */

static bool is_plain(const char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || (unsigned char)*text > '~')
            return false;
    return true;
}

/* RFC 2047: pieces of whole characters, each in a line of its own. */
static void add_encoded(struct buf *out, const char *text)
{
    static const char begin[] = "=?UTF-8?Q?";
    size_t used = 0;
    while (*text != '\0') {
        size_t size = 1;
        while (((unsigned char)text[size] & 0xc0) == 0x80)
            size++;
        if (used == 0 || used + 3 * size > WORD_MAX_BYTES - 12) {
            buf_text(out, used == 0 ? begin : "?=\r\n =?UTF-8?Q?");
            used = sizeof(begin);
        }
        for (size_t i = 0; i < size; i++) {
            unsigned char c = (unsigned char)text[i];
            bool is_self = c < 128 && isalnum(c);
            buf_format(out, is_self ? "%c" : "=%02X", c);
            used += is_self ? 1 : 3;
        }
        text += size;
    }
    buf_text(out, used > 0 ? "?=" : "");
}

/* Words that go into the next line where they do not fit into this one. */
static void add_words(struct buf *out, size_t used, const char *text)
{
    while (*text != '\0') {
        size_t size = strcspn(text + 1, " ") + 1; /* with the space before it */
        if (used + size > HEADER_MAX && *text == ' ') {
            buf_text(out, "\r\n");
            used = 0;
        }
        buf_append(out, text, size);
        used += size;
        text += size;
    }
}

static void add_subject(struct buf *out, const struct notice *notice)
{
    char title[TITLE_SIZE];
    notice_title(notice, title);
    buf_text(out, "Subject: ");
    if (is_plain(title))
        add_words(out, 9, title);
    else
        add_encoded(out, title);
    buf_text(out, "\r\n");
}

/* The same for the same notice, whoever sends it: nothing of this machine is in it. */
static void add_id(struct buf *out, const char *key, const char *origin)
{
    const char *at = strchr(origin, '@');
    buf_text(out, "<");
    for (; *key != '\0'; key++)
        buf_format(out, "%c", isalnum((unsigned char)*key) ? *key : '-');
    buf_format(out, ".ephor@%s>\r\n", at != NULL ? at + 1 : "ephor.invalid");
}

static void add_date(struct buf *out, int64_t wall_ms)
{
    static const char days[] = "SunMonTueWedThuFriSat",
                      months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL)
        return;
    buf_format(out, "Date: %.3s, %02d %.3s %d %02d:%02d:%02d +0000\r\n", days + 3 * tm.tm_wday,
               tm.tm_mday, months + 3 * tm.tm_mon, tm.tm_year + 1900, tm.tm_hour, tm.tm_min,
               tm.tm_sec);
}

static void add_headers(struct buf *out, const struct notice *notice, const char *from,
                        const char *origin, char *const *to, size_t to_count)
{
    buf_format(out, "From: Ephor <%s>\r\nTo: ", from);
    for (size_t i = 0; i < to_count; i++)
        buf_format(out, "%s%s", i > 0 ? ",\r\n " : "", to[i]);
    buf_text(out, "\r\n");
    add_subject(out, notice);
    add_date(out, notice->wall_ms);
    if (notice->key[0] != '\0') {
        buf_text(out, "Message-ID: ");
        add_id(out, notice->key, origin);
    }
    /* Nobody has ever sent that one: what refers to it stands together nevertheless. */
    for (int i = 0; i < 2 && notice->incident[0] != '\0'; i++) {
        buf_text(out, i == 0 ? "In-Reply-To: " : "References: ");
        add_id(out, notice->incident, origin);
    }
    buf_text(out, "Auto-Submitted: auto-generated\r\n");
    if (notice->kind != NOTICE_RECOVERY && notice->kind != NOTICE_ACKNOWLEDGEMENT &&
        notice->item_count > 0 && notice->items[0].state == STATE_CRITICAL)
        buf_text(out, "Importance: high\r\n");
    buf_text(out, "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
                  "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
}

/* ---------------------------------------------------------------- body */

/* Quoted-printable: what is ASCII stays readable, and no line is too long for anybody. */
static void add_quoted(struct buf *out, const char *text)
{
    size_t used = 0;
    for (; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;
        if (c == '\n') {
            buf_text(out, "\r\n");
            used = 0;
            continue;
        }
        bool ends = text[1] == '\n' || text[1] == '\0'; /* a space there might get lost */
        bool is_self = c != '=' && c <= '~' && (c > ' ' || (c == ' ' && !ends));
        size_t size = is_self ? 1 : 3;
        if (used + size >= LINE_MAX_BYTES) {
            buf_text(out, "=\r\n");
            used = 0;
        }
        buf_format(out, is_self ? "%c" : "=%02X", c);
        used += size;
    }
}

void mail_write(const struct notice *notice, const char *from, const char *origin, char *const *to,
                size_t to_count, struct buf *out)
{
    struct buf details;
    buf_init(&details, DETAILS_MAX);
    notice_word(notice, NULL, "details", &details);
    add_headers(out, notice, from, origin, to, to_count);
    add_quoted(out, buf_string(&details));
    buf_close(&details);
}
