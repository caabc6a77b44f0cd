/* The public half of a private key, out of a file that is whole, cut anywhere, or none of ours.
 * What ssh-keygen makes is in tests/ctl/test_ctl.sh. */
#include "orchestrator/sys/ssh/ssh_key.h"
#include "tests/harness/harness.h"

#include <libssh2.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Strings behind their lengths, numbers: as in a file without a passphrase. */
static const char file[] = "openssh-key-v1\0\0\0\0\4none\0\0\0\4none\0\0\0\0\0\0\0\1"
                           "\0\0\0\x12\0\0\0\7ssh-abc\0\0\0\3key"
                           "and what is secret";
enum { PUBLIC_END = 15 + 8 + 8 + 4 + 4 + 4 + 18 };

/* What is read from the first size bytes, wrapped as in a file; NULL: ERR_INVALID. */
static const char *read_key(const char *bytes, size_t size, const char *before)
{
    static struct buf line;
    struct buf text;
    unsigned char base64[256];
    buf_close(&line);
    buf_init(&line, 4096);
    buf_init(&text, 4096);
    EVP_EncodeBlock(base64, (const unsigned char *)bytes, (int)size);
    buf_format(&text, "%s%s\n-----END OPENSSH PRIVATE KEY-----\n", before, (const char *)base64);
    int err = ssh_key_public(buf_string(&text), &line);
    buf_close(&text);
    ck_assert(err == ERR_OK || err == ERR_INVALID);
    return err == ERR_OK ? buf_string(&line) : NULL;
}

static const char begin[] = "-----BEGIN OPENSSH PRIVATE KEY-----\n";

TEST(test_a_cut_file_gives_a_whole_key_or_none)
{
    static const char key[] = "ssh-abc AAAAB3NzaC1hYmMAAAADa2V5";
    for (size_t size = 0; size < sizeof(file); size++) {
        const char *line = read_key(file, size, begin);
        if (size < PUBLIC_END)
            ck_assert_ptr_null(line);
        else
            ck_assert_str_eq(line, key);
    }
}

TEST(lines_may_end_as_on_windows)
{
    ck_assert_ptr_nonnull(read_key(file, sizeof(file), "-----BEGIN OPENSSH PRIVATE KEY----- \r\n"));
}

TEST(test_lies_about_lengths_are_noticed)
{
    char bytes[sizeof(file)];
    for (size_t i = 0; i < PUBLIC_END; i++) {
        memcpy(bytes, file, sizeof(file));
        bytes[i] = '\xff';
        read_key(bytes, sizeof(bytes), begin); /* whatever it is: nothing beyond is read */
    }
    memcpy(bytes, file, sizeof(file));
    memcpy(bytes + PUBLIC_END - 14, "s\n#", 3); /* a type that would break the line */
    ck_assert_ptr_null(read_key(bytes, sizeof(bytes), begin));
}

TEST(test_other_formats_are_refused)
{
    ck_assert_ptr_null(read_key(file, sizeof(file), "-----BEGIN RSA PRIVATE KEY-----\n"));
    ck_assert_ptr_null(read_key("", 0, ""));
}

static int check(const char *text, const char *advice)
{
    struct errbuf e = {.text = ""};
    int err = ssh_key_check(text, &e);
    ck_assert_msg(strstr(e.text, advice) != NULL, "'%s'", e.text);
    return err;
}

TEST(test_keys_that_cannot_log_in_are_told)
{
    char bytes[sizeof(file)], text[512];
    unsigned char base64[256];
    static const char *const ciphers[] = {"none", "aes0"};
    for (int i = 0; i < 2; i++) {
        memcpy(bytes, file, sizeof(file));
        memcpy(bytes + sizeof("openssh-key-v1") + 4, ciphers[i], 4);
        EVP_EncodeBlock(base64, (const unsigned char *)bytes, sizeof(bytes));
        snprintf(text, sizeof(text), "%s%s\n-----END OPENSSH PRIVATE KEY-----\n", begin,
                 (const char *)base64);
        ck_assert_int_eq(check(text, i == 0 ? "" : "ssh-keygen -p -N '' -f FILE"),
                         i == 0 ? ERR_OK : ERR_INVALID);
    }
    ck_assert_int_eq(check("-----BEGIN ENCRYPTED PRIVATE KEY-----\n", "passphrase"), ERR_INVALID);
    ck_assert_int_eq(
        check("-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n", "passphrase"),
        ERR_INVALID);
    ck_assert_int_eq(check("ssh-ed25519 AAAA root@n1\n", "public key"), ERR_INVALID);
    ck_assert_int_eq(check("PuTTY-User-Key-File-3: ssh-ed25519\n", "puttygen"), ERR_INVALID);
    ck_assert_int_eq(check("", ""), ERR_OK);
    bool signs_with_sha2 = LIBSSH2_VERSION_NUM >= 0x010b00;
    ck_assert_int_eq(check("-----BEGIN RSA PRIVATE KEY-----\n",
                           signs_with_sha2 ? "" : "make another: ssh-keygen -t ed25519"),
                     signs_with_sha2 ? ERR_OK : ERR_UNSUPPORTED);
}
