/* Decides which parts of secret files and URLs are secrets. The files of providers have no fixed
 * format, so lines of shell, YAML and JSON are understood as far as they resemble "name=value". */
#include "orchestrator/base/mask.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/escapes.h"
#include "orchestrator/base/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { WORD_SIZE = 32 };

enum meaning { MEANING_UNKNOWN, MEANING_SECRET, MEANING_PUBLIC };

/* A name is secret if it contains one of a few words, and public if it ends with one of others. */
static enum meaning meaning_of(const char *name)
{
    static const char *const secret[] = {"pass", "pw",     "secret",    "token",      "key",
                                         "auth", "cookie", "community", "credential", "signature"};
    static const char public[] =
        " account addr address ca channel datacenter dir domain email file from host hostname id"
        " interface ip ipaddr ipport login name node nodename path plug port project region room"
        " script server tenant to topic user username uuid vm zone ";
    char last[WORD_SIZE];
    for (size_t i = 0; i < sizeof(secret) / sizeof(secret[0]); i++)
        if (strcasestr(name, secret[i]) != NULL)
            return MEANING_SECRET;
    size_t end = strlen(name);
    while (end > 0 && !isalpha((unsigned char)name[end - 1]))
        end--;
    size_t begin = end;
    while (begin > 0 && isalpha((unsigned char)name[begin - 1]))
        begin--;
    bool fits = text_format(last, sizeof(last), " %.*s ", (int)(end - begin), name + begin);
    return fits && strcasestr(public, last) != NULL ? MEANING_PUBLIC : MEANING_UNKNOWN;
}

static void add_by_meaning(enum meaning meaning, const char *value, size_t size)
{
    if (meaning == MEANING_SECRET ||
        (meaning == MEANING_UNKNOWN && !mask_is_like_name(value, size)))
        mask_add(value, size);
}

/* ---------------------------------------------------------------- URLs */

static bool is_url(const char *text)
{
    return text_starts_with(text + strspn(text, "abcdefghijklmnopqrstuvwxyz"), "://");
}

/* A server sees the part of a URL after decoding it. */
static void add_url_part(enum meaning meaning, const char *part, size_t size)
{
    char *decoded = malloc(size + 1);
    PRE(decoded != NULL);
    add_by_meaning(meaning, part, size);
    add_by_meaning(meaning, decoded, escapes_decode(ESCAPES_URL, part, size, decoded, NULL));
    explicit_bzero(decoded, size);
    free(decoded);
}

void mask_add_url(const char *url)
{
    const char *scheme_end = strstr(url, "://");
    const char *host = scheme_end == NULL ? url : scheme_end + 3;
    const char *at = host + strcspn(host, "/?");
    const char *login_end = memrchr(host, '@', (size_t)(at - host));
    if (login_end != NULL) { /* without a password, the user may be a token */
        const char *colon = memchr(host, ':', (size_t)(login_end - host));
        const char *begin = colon == NULL ? host : colon + 1;
        add_url_part(colon == NULL ? MEANING_UNKNOWN : MEANING_SECRET, begin,
                     (size_t)(login_end - begin));
    }
    mask_add(at, strlen(at));
    for (enum meaning meaning = MEANING_UNKNOWN; *at != '\0';) {
        char name[WORD_SIZE];
        at += strspn(at, "/?&=:");
        size_t size = strcspn(at, "/?&=:");
        add_url_part(meaning, at, size);
        text_format(name, sizeof(name), "%.*s", (int)size, at);
        at += size;
        meaning = *at == '=' ? meaning_of(name) : MEANING_UNKNOWN;
    }
}

/* ---------------------------------------------------------------- lines */

static char *trim(char *text)
{
    size_t size = strlen(text);
    while (size > 0 && isblank((unsigned char)text[size - 1]))
        text[--size] = '\0';
    return text + strspn(text, " \t");
}

/* Ends the name and returns the value. NULL: the line has none, or only the padding of base64. */
static char *split(char *line)
{
    char *sign = line + strcspn(line, "=:");
    if (sign[strspn(sign, "=:")] == '\0' || text_starts_with(sign, "://"))
        return NULL;
    *sign = '\0';
    return trim(sign + 1);
}

/* Servers repeat the token of "Bearer TOKEN", "Token token=TOKEN" or "session=TOKEN; theme=dark"
 * without the words around it. */
static void add_header_words(enum meaning meaning, const char *value)
{
    static const char separators[] = " \t,;\"";
    for (const char *at = value; *at != '\0'; at += strspn(at, separators)) {
        size_t size = strcspn(at, separators), name_size = strcspn(at, "=");
        bool is_scheme = at == value && at[size] == ' ' && mask_is_like_name(at, size);
        bool has_name = name_size + strspn(at + name_size, "=") < size;
        if (has_name)
            add_by_meaning(meaning, at + name_size + 1, size - name_size - 1);
        else if (!is_scheme)
            add_by_meaning(meaning, at, size);
        at += size;
    }
}

static void add_value(enum meaning meaning, char *value)
{
    char *quote_end = *value == '"' || *value == '\'' ? strchr(value + 1, *value) : NULL;
    if (quote_end != NULL) {
        if (meaning == MEANING_SECRET) /* to receivers the quotes are part of the password */
            mask_add(value, strlen(value));
        *quote_end = '\0';
        value++;
    }
    if (is_url(value))
        mask_add_url(value);
    else
        add_by_meaning(meaning, value, strlen(value));
    if (strncasecmp(value, "Bearer ", strlen("Bearer ")) == 0)
        add_header_words(meaning, value);
}

static void add_header(char *header)
{
    char *value = split(header);
    if (value == NULL)
        return;
    enum meaning meaning = meaning_of(header);
    add_header_words(meaning, value);
    if (meaning == MEANING_SECRET)
        mask_add(value, strlen(value));
}

/* Such as "password=" or "credentials:". */
static bool is_empty_setting(const char *line)
{
    size_t size = strcspn(line, "=:");
    return line[size] != '\0' && mask_is_like_name(line, size);
}

static void add_line(char *line, bool is_alone)
{
    size_t size = strlen(line);
    if (text_starts_with(line, "-----") || (line[0] == '#' && strpbrk(line, " \t") != NULL))
        return; /* the frame of a key, or a comment */
    char *whole = strdup(line), *value = split(line);
    PRE(whole != NULL);
    enum meaning meaning = meaning_of(line);
    if (value == NULL && is_url(line)) {
        mask_add_url(line);
    } else if (value == NULL) {
        if (!is_empty_setting(line))
            add_value(MEANING_SECRET, line);
    } else if (strcmp(trim(line), "header") == 0) {
        add_header(value);
    } else {
        if (is_alone && meaning == MEANING_UNKNOWN && !is_url(value))
            mask_add(whole, size); /* a bare password may contain '=' or ':' */
        add_value(meaning, value);
    }
    explicit_bzero(whole, size);
    free(whole);
}

void mask_add_lines(const char *text)
{
    size_t size = strlen(text), first_size = strcspn(text, "\r\n");
    bool is_alone = first_size + strspn(text + first_size, "\r\n") == size;
    char *copy = strdup(text), *rest = NULL;
    PRE(copy != NULL);
    for (char *line = strtok_r(copy, "\r\n", &rest); line != NULL;
         line = strtok_r(NULL, "\r\n", &rest))
        add_line(trim(line), is_alone);
    explicit_bzero(copy, size);
    free(copy);
}
