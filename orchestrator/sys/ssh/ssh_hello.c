#include "orchestrator/sys/ssh/ssh_hello.h"

#include "orchestrator/base/text.h"

#include <string.h>

enum {
    KEXINIT = 20,
    LISTS_AT = 4 + 1 + 1 + 16, /* behind the packet's length, its padding, the type, the cookie */
    LIST_SIZE = 2048,
};

/* In the order of the message. */
static const struct category {
    int method;
    const char *name, *advice;
} categories[] = {
    {LIBSSH2_METHOD_KEX, "key exchange", "add ecdh-sha2-nistp256 to KexAlgorithms"},
    {LIBSSH2_METHOD_HOSTKEY, "type of host key", "make all types (ssh-keygen -A)"},
    {LIBSSH2_METHOD_CRYPT_CS, "cipher", "add aes256-ctr to Ciphers"},
    {LIBSSH2_METHOD_CRYPT_SC, "cipher", "add aes256-ctr to Ciphers"},
    {LIBSSH2_METHOD_MAC_CS, "MAC", "add hmac-sha2-256 to MACs"},
    {LIBSSH2_METHOD_MAC_SC, "MAC", "add hmac-sha2-256 to MACs"},
};

/* The version line; lines before it are for people. NULL: it has not come. */
static const char *find_version(const struct buf *said)
{
    const char *line = buf_string(said), *end = line + said->size;
    while (line < end && strncmp(line, "SSH-", 4) != 0) {
        const char *newline = memchr(line, '\n', (size_t)(end - line));
        line = newline == NULL ? end : newline + 1;
    }
    return line < end ? line : NULL;
}

/* The next list of names, as text. False: it is cut. */
static bool take_list(const unsigned char **at, const unsigned char *end, char list[LIST_SIZE])
{
    if (end - *at < 4)
        return false;
    const unsigned char *b = *at;
    size_t size = (size_t)b[0] << 24 | (size_t)b[1] << 16 | (size_t)b[2] << 8 | b[3];
    if (size > (size_t)(end - *at) - 4 || size >= LIST_SIZE)
        return false;
    memcpy(list, b + 4, size);
    list[size] = '\0';
    *at += 4 + size;
    return strlen(list) == size;
}

static bool has_name(const char *list, const char *name)
{
    size_t size = strlen(name);
    for (const char *at = list; *at != '\0'; at += strcspn(at, ","), at += *at == ',')
        if (strcspn(at, ",") == size && memcmp(at, name, size) == 0)
            return true;
    return false;
}

static bool has_common(LIBSSH2_SESSION *session, int method, const char *list)
{
    const char **ours = NULL;
    int count = libssh2_session_supported_algs(session, method, &ours);
    bool is_common = count <= 0; /* not known */
    for (int i = 0; i < count; i++)
        is_common |= has_name(list, ours[i]);
    if (count > 0)
        libssh2_free(session, ours);
    return is_common;
}

static int explain_algorithms(LIBSSH2_SESSION *session, const unsigned char *at,
                              const unsigned char *end, struct errbuf *e)
{
    char list[LIST_SIZE], shown[LIST_SIZE];
    if (end - at < LISTS_AT || at[5] != KEXINIT)
        return ERR_OK;
    at += LISTS_AT;
    for (size_t i = 0; i < sizeof(categories) / sizeof(categories[0]); i++) {
        if (!take_list(&at, end, list))
            return ERR_OK;
        if (has_common(session, categories[i].method, list))
            continue;
        text_sanitize(shown, sizeof(shown), list, strlen(list));
        return err_set(e, ERR_UNSUPPORTED, "no common %s: %s in its sshd_config; it allows %s",
                       categories[i].name, categories[i].advice, shown);
    }
    return ERR_OK;
}

int ssh_hello_explain(LIBSSH2_SESSION *session, const struct buf *said, struct errbuf *e)
{
    char words[128];
    const char *version = find_version(said), *end = buf_string(said) + said->size;
    if (version != NULL) {
        const char *newline = memchr(version, '\n', (size_t)(end - version));
        return newline == NULL ? ERR_OK
                               : explain_algorithms(session, (const unsigned char *)newline + 1,
                                                    (const unsigned char *)end, e);
    }
    if (said->size == 0)
        return ERR_OK;
    text_sanitize(words, sizeof(words), said->data, strcspn(said->data, "\r\n"));
    if (strstr(words, "Not allowed at this time") != NULL) /* drop_connection() of sshd */
        return err_set(
            e, ERR_AGAIN,
            "sshd rejects this address at the moment (PerSourcePenalties or MaxStartups)");
    return err_set(e, ERR_AGAIN, "it refuses the connection: '%s'", words);
}
