/* The kinds of files that settings name. The supervisor and the check of a configuration share
 * them, so that both find the same flaws. */
#ifndef CONFIG_FILE_KINDS_H
#define CONFIG_FILE_KINDS_H

#include "orchestrator/base/file.h"

/* A process receives all its files in one message, which LINK_FRAME_MAX limits. */
enum { CONF_FILES_TOTAL_MAX = 48 << 20 };

extern const struct file_kind conf_file_ssh_key, conf_file_ssh_certificate, conf_file_known_hosts,
    conf_file_tokens, conf_file_pem, conf_file_secrets, conf_file_password,
    conf_file_passive_secret, conf_file_login_key, conf_file_client_secret;

/* Adds the size of a file to the total, unless that would exceed CONF_FILES_TOTAL_MAX. */
int conf_file_count(const char *path, size_t size, size_t *total, struct errbuf *e);

#define SSH_CERTIFICATE_SUFFIX "-cert.pub" /* follows the name of the key, as for ssh(1) */

#endif
