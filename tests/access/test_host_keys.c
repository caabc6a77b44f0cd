/* The actor offers its key only to a node with a known host key. The test replaces the two steps of
 * libssh2 that need a server. */
#include "orchestrator/sys/ssh/ssh_hosts.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"

#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#define KEY(end) \
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA" end
#define SHOWN KEY("A")
#define OTHER KEY("B")

WRAPPED(libssh2_session_handshake);
WRAPPED(libssh2_session_hostkey);
WRAPPED(libssh2_userauth_publickey_frommemory);
static bool has_offered_key;

int __wrap_libssh2_session_handshake(LIBSSH2_SESSION *session, libssh2_socket_t fd)
{
    (void)session, (void)fd;
    return 0;
}

const char *__wrap_libssh2_session_hostkey(LIBSSH2_SESSION *session, size_t *size, int *type)
{
    static const char shown[51] = "\0\0\0\13ssh-ed25519\0\0\0\40";
    (void)session;
    *size = sizeof(shown);
    *type = LIBSSH2_HOSTKEY_TYPE_ED25519;
    return shown;
}

int __wrap_libssh2_userauth_publickey_frommemory(LIBSSH2_SESSION *session, const char *user,
                                                 size_t user_size, const char *public,
                                                 size_t public_size, const char *key,
                                                 size_t key_size, const char *passphrase)
{
    (void)session, (void)user, (void)user_size, (void)public, (void)public_size;
    (void)key, (void)key_size, (void)passphrase;
    has_offered_key = true;
    return LIBSSH2_ERROR_AUTHENTICATION_FAILED;
}

static void on_close(void *loop, int err, const char *text)
{
    ck_assert_msg(err == ERR_DENIED, "%s", text);
    loop_stop(loop);
}

static const struct {
    const char *known_hosts, *of_policy;
    bool is_trusted;
} hosts[] = {
    {"", NULL, false},
    {"127.0.0.1 " SHOWN, NULL, true},
    {"127.0.0.2 " SHOWN, "", false},
    {"127.0.0.1 " OTHER, "", false},
    {"", SHOWN, true},
    {"", OTHER, false},
    {"* " OTHER, SHOWN, true},
    {"* " SHOWN, OTHER, true},
    {"@revoked * " SHOWN, SHOWN, false},
    {"@revoked 127.0.0.1 " SHOWN, SHOWN, false},
    {"* " SHOWN "\n@revoked * " SHOWN, "", false},
    {"@revoked * " OTHER, SHOWN, true},
};

TEST(a_host_key_is_known_and_not_revoked, .rows = COUNT_OF(hosts))
{
    static const struct ssh_ops ops = {.on_close = on_close};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert(bind(fd, (struct sockaddr *)&address, size) == 0 && listen(fd, 4) == 0 &&
              getsockname(fd, (struct sockaddr *)&address, &size) == 0);
    struct ssh_params params = {.host = "127.0.0.1",
                                .port = ntohs(address.sin_port),
                                .user = "u",
                                .key = "",
                                .known_hosts = hosts[_i].known_hosts,
                                .known_hosts_size = strlen(hosts[_i].known_hosts),
                                .host_key = hosts[_i].of_policy,
                                .timeout_ms = INT32_MAX};
    struct loop *loop = loop_new();
    struct ssh *ssh = ssh_connect(loop, &params, &ops, loop);
    loop_run(loop);
    ck_assert_int_eq(has_offered_key, hosts[_i].is_trusted);
    ssh_free(ssh);
    loop_free(loop);
    close(fd);
}
