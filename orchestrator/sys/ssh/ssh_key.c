/* What a private key is: its public half, and whether it can log in. OpenSSH's format is base64
 * between two lines, and in it: a magic word; cipher, key derivation and its options; how many
 * keys; the first one's public half, which begins with its type. Strings and numbers are those of
 * the SSH protocol. */
#include "orchestrator/sys/ssh/ssh_key.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/base64.h"

#include <libssh2.h> /* for its version: not all programs have the library */
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

enum {
    KEY_TEXT_MAX = 64 << 10,
    TYPE_MAX = 64,
    RSA_SHA2_VERSION = 0x010b00, /* of libssh2: it signs by SHA-256 and SHA-512 from 1.11 on */
};

static const char begin[] = "-----BEGIN OPENSSH PRIVATE KEY-----";
static const char magic[] = "openssh-key-v1"; /* with its NUL */

struct reader {
    const unsigned char *at;
    size_t left;
};

static bool read_bytes(struct reader *reader, size_t size, const unsigned char **bytes)
{
    if (size > reader->left)
        return false;
    *bytes = reader->at;
    reader->at += size;
    reader->left -= size;
    return true;
}

static bool take_number(struct reader *reader, uint32_t *number)
{
    const unsigned char *b;
    if (!read_bytes(reader, 4, &b))
        return false;
    *number = (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
    return true;
}

static bool take_string(struct reader *reader, struct reader *string)
{
    uint32_t size;
    if (!take_number(reader, &size) || !read_bytes(reader, size, &string->at))
        return false;
    string->left = size;
    return true;
}

/* The decoded file -> its cipher and its first public key. */
static bool find_public(struct reader file, struct reader *cipher, struct reader *key)
{
    const unsigned char *word;
    struct reader skipped;
    uint32_t count;
    return read_bytes(&file, sizeof(magic), &word) && memcmp(word, magic, sizeof(magic)) == 0 &&
           take_string(&file, cipher) && take_string(&file, &skipped) &&
           take_string(&file, &skipped) && take_number(&file, &count) && count > 0 &&
           take_string(&file, key);
}

static int append_key(struct reader key, struct buf *line)
{
    static const char type_bytes[] = "abcdefghijklmnopqrstuvwxyz0123456789-@.";
    struct reader rest = key, type;
    char name[TYPE_MAX + 1] = "";
    if (!take_string(&rest, &type) || type.left == 0 || type.left > TYPE_MAX)
        return ERR_INVALID;
    memcpy(name, type.at, type.left);
    if (strspn(name, type_bytes) != type.left)
        return ERR_INVALID;
    buf_format(line, "%s ", name);
    base64_encode(line, key.at, key.left);
    return line->failed ? ERR_LIMIT : ERR_OK;
}

/* ERR_INVALID: it is not in OpenSSH's format. */
static int read_key(const char *text, struct buf *line, bool *is_encrypted)
{
    const char *base64 = strstr(text, begin);
    size_t size = base64 == NULL ? 0 : strlen(base64 += sizeof(begin) - 1);
    unsigned char *bytes = size == 0 || size > KEY_TEXT_MAX ? NULL : malloc(size);
    EVP_ENCODE_CTX *decoder = EVP_ENCODE_CTX_new();
    struct reader key, cipher;
    int decoded = 0, err = ERR_INVALID;
    if (bytes != NULL && decoder != NULL) {
        EVP_DecodeInit(decoder); /* it ends by itself at the "-" of the last line */
        if (EVP_DecodeUpdate(decoder, bytes, &decoded, (const unsigned char *)base64, (int)size) >=
                0 &&
            find_public((struct reader){bytes, (size_t)decoded}, &cipher, &key)) {
            err = append_key(key, line);
            *is_encrypted = cipher.left != 4 || memcmp(cipher.at, "none", 4) != 0;
        }
        OPENSSL_cleanse(bytes, size);
    }
    EVP_ENCODE_CTX_free(decoder);
    free(bytes);
    return err;
}

int ssh_key_public(const char *text, struct buf *line)
{
    bool is_encrypted;
    return read_key(text, line, &is_encrypted);
}

int ssh_key_check(const char *text, struct errbuf *e)
{
    struct buf line;
    bool is_encrypted = strstr(text, "ENCRYPTED") != NULL; /* in a header of the older formats */
    buf_init(&line, KEY_TEXT_MAX);
    read_key(text, &line, &is_encrypted);
    const char *type = buf_string(&line);
    bool is_rsa = text_starts_with(type, "ssh-rsa ") || strstr(text, "BEGIN RSA PRIVATE KEY");
    bool is_token = text_starts_with(type, "sk-");
    buf_close(&line);
    if (text_starts_with(text, "PuTTY-"))
        return err_set(
            e, ERR_INVALID,
            "the key has PuTTY's format; convert it: puttygen FILE -O private-openssh -o NEW");
    if (text_starts_with(text, "ssh-") || text_starts_with(text, "ecdsa-"))
        return err_set(e, ERR_INVALID, "this is the public key; the private one has no .pub");
    if (is_encrypted)
        return err_set(e, ERR_INVALID,
                       "the key has a passphrase; remove it: ssh-keygen -p -N '' -f FILE");
    if (is_token)
        return err_set(e, ERR_INVALID,
                       "the key needs a security token; make another: ssh-keygen -t ed25519");
    if (is_rsa && LIBSSH2_VERSION_NUM < RSA_SHA2_VERSION)
        return err_set(e, ERR_UNSUPPORTED,
                       "RSA keys need libssh2 1.11 for OpenSSH 8.8 and later; make another: "
                       "ssh-keygen -t ed25519");
    return ERR_OK;
}
