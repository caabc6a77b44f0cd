#include "orchestrator/config/file_kinds.h"

#include "orchestrator/sys/callers.h"

#define HOW_TO_HIDE "make it with: install -m 600 /dev/null FILE, and write the secret into it"

enum { ONE_LINE = FILE_FIRST_LINE | FILE_PLAIN };

const struct file_kind conf_file_ssh_key = {
    .size_max = FILE_SECRET_MAX,
    .how_to_make = "make one with: ssh-keygen -t ed25519 -N '' -f FILE"};

const struct file_kind conf_file_ssh_certificate = {
    .size_max = FILE_SECRET_MAX, .flags = FILE_OPTIONAL | FILE_MAY_BE_EMPTY | FILE_PLAIN};

/* This suffices for the output of ssh-keyscan for 35,000 hosts. Nodes with a host_key need none. */
const struct file_kind conf_file_known_hosts = {
    .size_max = 32 << 20,
    .flags = FILE_OPTIONAL | FILE_MAY_BE_EMPTY | FILE_PLAIN,
    .how_to_make =
        "run 'ephorctl node add NODE', or: ssh-keyscan NODE >> FILE, and compare the keys"};

/* Revoking the last token leaves an empty file. */
const struct file_kind conf_file_tokens = {.size_max = FILE_SECRET_MAX,
                                           .flags = FILE_MAY_BE_EMPTY | FILE_PLAIN,
                                           .how_to_make =
                                               "make it with: ephorctl token new NAME --out FILE"};

const struct file_kind conf_file_pem = {.size_max = FILE_SECRET_MAX};

const struct file_kind conf_file_secrets = {.size_max = FILE_SECRET_MAX,
                                            .how_to_make = HOW_TO_HIDE};

const struct file_kind conf_file_password = {
    .size_max = FILE_SECRET_MAX, .flags = ONE_LINE, .how_to_make = HOW_TO_HIDE};

const struct file_kind conf_file_passive_secret = {
    .size_max = FILE_SECRET_MAX,
    .flags = ONE_LINE,
    .line_max = sizeof(((struct callers *)NULL)->passive_secret) - 1,
    .how_to_make = HOW_TO_HIDE};

/* A secret of logins that others can read or guess is not used, which turns its feature off. */
const struct file_kind conf_file_login_key = {
    .size_max = FILE_SECRET_MAX,
    .flags = ONE_LINE | FILE_TRIMMED | FILE_PRIVATE,
    .line_min = 32,
    .how_to_make = "make it with: (umask 077; openssl rand -hex 32 > FILE)"};

const struct file_kind conf_file_client_secret = {.size_max = FILE_SECRET_MAX,
                                                  .flags = ONE_LINE | FILE_TRIMMED | FILE_PRIVATE,
                                                  .how_to_make = HOW_TO_HIDE};

int conf_file_count(const char *path, size_t size, size_t *total, struct errbuf *e)
{
    if (size > CONF_FILES_TOTAL_MAX - *total)
        return err_set(e, ERR_LIMIT,
                       "%.400s: keys, secrets and known hosts together are larger than %d MiB; "
                       "shorten the largest files",
                       path, CONF_FILES_TOTAL_MAX >> 20);
    *total += size;
    return ERR_OK;
}
