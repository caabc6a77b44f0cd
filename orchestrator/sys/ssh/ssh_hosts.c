/* Host keys. libssh2 negotiates by names of methods; the keys come from known_hosts. */
#include "orchestrator/sys/ssh/ssh_hosts.h"

#include "orchestrator/base/text.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

enum { METHODS_SIZE = 512, FINGERPRINT_SIZE = 64, KEY_SIZE_MAX = 2900 };

static const struct kind {
    const char *name, *type, *methods;
} kinds[] = {
    {"ED25519", "ssh-ed25519", "ssh-ed25519"},
    {"ECDSA", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp256"},
    {"ECDSA", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp384"},
    {"ECDSA", "ecdsa-sha2-nistp521", "ecdsa-sha2-nistp521"},
    /* libssh2 before 1.11 knows the last one alone */
    {"RSA", "ssh-rsa", "rsa-sha2-512,rsa-sha2-256,ssh-rsa"},
};
enum { KINDS = sizeof(kinds) / sizeof(kinds[0]) };

/* Each once, with commas. */
static void add_methods(char methods[METHODS_SIZE], const char *more)
{
    size_t used = strlen(methods);
    if (strstr(methods, more) == NULL)
        text_format(methods + used, METHODS_SIZE - used, "%s%s", used > 0 ? "," : "", more);
}

/* libssh2 leaves out what it does not know by itself, but copies over what it still has to read. */
static void leave_out_unknown(LIBSSH2_SESSION *session, char methods[METHODS_SIZE])
{
    const char **known = NULL;
    char kept[METHODS_SIZE] = "", *save = NULL;
    int count = libssh2_session_supported_algs(session, LIBSSH2_METHOD_HOSTKEY, &known);
    for (char *method = strtok_r(methods, ",", &save); method != NULL;
         method = strtok_r(NULL, ",", &save))
        for (int i = 0; i < count; i++)
            if (strcmp(known[i], method) == 0)
                add_methods(kept, method);
    if (count > 0)
        libssh2_free(session, known);
    text_copy(methods, METHODS_SIZE, kept);
}

void ssh_hosts_prefer(LIBSSH2_SESSION *session, const struct known_key *keys)
{
    char methods[METHODS_SIZE] = "";
    for (int with_port = 1; with_port >= 0; with_port--)
        for (int i = 0; i < KINDS; i++)
            if (known_hosts_has_type(keys, kinds[i].type, with_port))
                add_methods(methods, kinds[i].methods);
    for (int i = 0; i < KINDS; i++) /* the others: the error then names the key that is shown */
        add_methods(methods, kinds[i].methods);
    leave_out_unknown(session, methods);
    if (methods[0] != '\0')
        libssh2_session_method_pref(session, LIBSSH2_METHOD_HOSTKEY, methods);
}

static const char *fingerprint(const char *key, size_t key_size, char text[FINGERPRINT_SIZE])
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned char base64[96];
    unsigned digest_size = 0;
    if (EVP_Digest(key, key_size, digest, &digest_size, EVP_sha256(), NULL) != 1)
        return "?";
    int n = EVP_EncodeBlock(base64, digest, (int)digest_size);
    while (n > 0 && base64[n - 1] == '=')
        n--;
    text_format(text, FINGERPRINT_SIZE, "SHA256:%.*s", n, (const char *)base64);
    return text;
}

static const char *kind_of(const char *key, size_t size)
{
    for (int i = 0; i < KINDS; i++) {
        size_t type_size = strlen(kinds[i].type);
        if (size >= 4 + type_size && (unsigned char)key[3] == type_size &&
            memcmp(key + 4, kinds[i].type, type_size) == 0)
            return kinds[i].name;
    }
    return NULL;
}

struct ssh_host_key *ssh_hosts_describe(LIBSSH2_SESSION *session, const struct known_key *keys)
{
    size_t size = 0;
    int type;
    const char *key = libssh2_session_hostkey(session, &size, &type);
    if (key == NULL || size > KEY_SIZE_MAX || kind_of(key, size) == NULL)
        return NULL;
    size_t type_size = (unsigned char)key[3];
    struct ssh_host_key *shown = calloc(1, sizeof(*shown) + type_size + size / 3 * 4 + 6);
    if (shown == NULL)
        return NULL;
    enum known_verdict verdict = known_hosts_check(keys, key, size);
    shown->is_accepted = verdict == KNOWN_KEY;
    shown->has_changed = verdict == KNOWN_CHANGED;
    fingerprint(key, size, shown->fingerprint);
    memcpy(shown->text, key + 4, type_size);
    shown->text[type_size] = ' ';
    EVP_EncodeBlock((unsigned char *)shown->text + type_size + 1, (const unsigned char *)key,
                    (int)size);
    return shown;
}

/* Fingerprint and advice have to fit where the state keeps why a node is unreachable. */
int ssh_hosts_check(LIBSSH2_SESSION *session, const struct known_key *keys, struct errbuf *e)
{
    size_t size = 0;
    int type;
    char print[FINGERPRINT_SIZE];
    const char *key = libssh2_session_hostkey(session, &size, &type);
    const char *kind = key == NULL ? NULL : kind_of(key, size);
    if (kind == NULL)
        return err_set(e, ERR_PROTOCOL, "the server shows no host key");
    fingerprint(key, size, print);
    switch (known_hosts_check(keys, key, size)) {
    case KNOWN_KEY:
        return ERR_OK;
    case KNOWN_REVOKED:
        return err_set(e, ERR_DENIED, "host key %s %s is @revoked in known_hosts; replace it", kind,
                       print);
    case KNOWN_CHANGED:
        return err_set(e, ERR_DENIED,
                       "host key changed to %s %s; verify it: ephorctl node add NODE", kind, print);
    case KNOWN_AUTHORITY:
    case KNOWN_OTHER_TYPE:
    case KNOWN_NOT:
        break;
    }
    return err_set(e, ERR_DENIED, "not in known_hosts: %s %s; verify it: ephorctl node add NODE",
                   kind, print);
}
