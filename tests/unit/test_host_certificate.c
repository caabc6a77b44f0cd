/* Logins to a real sshd that has a certificate from ssh-keygen. */
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/ssh/host_certificate.h"
#include "orchestrator/sys/ssh/ssh.h"
#include "tests/harness/harness.h"

#include <arpa/inet.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>

enum { DEADLINE_MS = 60000, FILE_SIZE = 8192 };

static const struct trial {
    const char *script; /* It has the keys ca, host and user, and known_hosts trusts ca. */
    const char *outcome;
} trials[] = {
    {"sign -h -n web1,127.0.0.1 -V -1h:+1h", "ready"},
    {"key ca ecdsa 384; trust '[127.*]:*'; key host ecdsa; sign -h -n '127.0.*';"
     "echo HostKey $PWD/user >>conf; echo KexAlgorithms ecdh-sha2-nistp256 >>conf",
     "ready"},
    {"key ca rsa 1024; trust 127.0.0.1; good", "ready"},
    {"echo 127.0.0.1 $(cat host.pub) >>known_hosts", "ready"},
    {"good; echo 127.0.0.1 $(cat user.pub) >>known_hosts", "host key changed"},
    {"true", "no host certificate"},
    {"sign -h -n 127.0.0.11", "ssh-keygen -n 127.0.0.1"},
    {"sign -h", "lacks a principal"},
    {"good -V -2h:-1h", "has expired"},
    {"good -V +1h:+2h", "not valid yet"},
    {"good -O critical:x=y", "critical options"},
    {"key ca; good", "not from a @cert-authority"},
    {"good; trust '*,!*127.0.0.1*'", "not in known_hosts"},
    {"good; revoke ca", "authority that is @revoked"},
    {"good; revoke host", "key that is @revoked"},
    {"good; revoke host-cert", "certificate is @revoked"},
    {"key ca rsa 1024; trust '*'; good -t ssh-rsa", "unsupported signature"},
    {"good; echo KexAlgorithms diffie-hellman-group14-sha256 >>conf", "in KexAlgorithms"},
    /* The server of the login does not own the certified key. */
    {"good; sed '/Certificate/d; s,/host$,/user,' conf >next", "host key changed"},
};

static char dir[64], outcome[ERR_TEXT_SIZE], known_hosts[FILE_SIZE];
static struct loop *loop;

#ifdef __SANITIZE_ADDRESS__
/* OpenSSL has no frame pointers, so only whole stacks show whether a leak is libssh2's or ours. */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "fast_unwind_on_malloc=0";
}
#endif

static pid_t start(const char *script, int connection)
{
    pid_t pid = fork();
    if (pid != 0)
        return pid;
    if (connection < 0 || (dup2(connection, 0) == 0 && dup2(connection, 1) == 1))
        execl("/bin/sh", "sh", "-ec", script, dir, NULL);
    _exit(127);
}

static void run(const char *script)
{
    int status = -1;
    waitpid(start(script, -1), &status, 0);
    ck_assert_msg(status == 0, "%s", script);
}

static size_t read_file(const char *name, char text[FILE_SIZE])
{
    FILE *file = fopen(name, "r");
    ck_assert_ptr_nonnull(file);
    size_t size = fread(text, 1, FILE_SIZE - 1, file);
    fclose(file);
    text[size] = '\0';
    return size;
}

static void prepare(const char *script)
{
    char text[FILE_SIZE];
    text_copy(dir, sizeof(dir), "/tmp/test_host_certificate.XXXXXX");
    ck_assert(mkdtemp(dir) != NULL && chdir(dir) == 0);
    text_format(text, sizeof(text),
                "key() { rm -f $1; ssh-keygen -q -N '' -f $1 -t ${2:-ed25519} -b ${3:-256}; }\n"
                "trust() { echo \"@cert-authority $1 $(cat ca.pub)\" >known_hosts; }\n"
                "revoke() { echo \"@revoked * $(cat $1.pub)\" >>known_hosts; }\n"
                "sign() { ssh-keygen -q -s ca -I id \"$@\" host.pub\n"
                "  echo HostCertificate $PWD/host-cert.pub >>conf; }\n"
                "good() { sign -h -n 127.0.0.1 \"$@\"; }\n"
                "echo \"HostKey $PWD/host\nAuthorizedKeysFile $PWD/user.pub\nStrictModes no\n"
                "UsePAM no\nPermitRootLogin yes\nLogLevel ERROR\" >conf\n"
                "key ca; key host; key user; trust '127.0.0.*'; %s",
                script);
    run(text);
    read_file("known_hosts", known_hosts);
}

static void tear_down(void)
{
    while (wait(NULL) > 0)
        continue;
    run("rm -r \"$0\"");
}

static void on_arrival(void *data, int events)
{
    int fd = accept(*(int *)data, NULL, NULL);
    (void)events;
    start("cp conf conf.$$; [ ! -f next ] || mv next conf; exec /usr/sbin/sshd -i -e -f conf.$$",
          fd);
    close(fd);
}

static void on_close(void *data, int err, const char *text)
{
    (void)data, (void)err;
    text_copy(outcome, sizeof(outcome), text);
    loop_stop(loop);
}

static void on_ready(void *data)
{
    on_close(data, ERR_OK, "ready");
}

TEST(a_login_needs_a_valid_certificate, .rows = COUNT_OF(trials),
     .omit = !need_program("sshd", "openssh-server"))
{
    static const struct ssh_ops ops = {on_ready, on_close};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    char key[FILE_SIZE];
    prepare(trials[_i].script);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert(fd >= 0 && bind(fd, (struct sockaddr *)&address, size) == 0 && listen(fd, 2) == 0 &&
              getsockname(fd, (struct sockaddr *)&address, &size) == 0);
    loop = loop_new();
    struct watch *arrivals = watch_new(loop, fd, on_arrival, &fd);
    watch_set(arrivals, WATCH_READ);
    const struct ssh_params params = {.host = "127.0.0.1",
                                      .port = ntohs(address.sin_port),
                                      .user = getpwuid(geteuid())->pw_name,
                                      .key = key,
                                      .key_size = read_file("user", key),
                                      .known_hosts = known_hosts,
                                      .known_hosts_size = strlen(known_hosts),
                                      .timeout_ms = DEADLINE_MS};
    struct ssh *ssh = ssh_connect(loop, &params, &ops, NULL);
    loop_run(loop);
    ssh_free(ssh);
    watch_close(arrivals);
    loop_free(loop);
    ck_assert_msg(strstr(outcome, trials[_i].outcome) != NULL, "%s", outcome);
}

static bool is_accepted(const char *bytes, size_t size)
{
    struct errbuf e;
    struct known_key *keys = known_hosts_read(known_hosts, strlen(known_hosts), "127.0.0.1", 22);
    struct ssh_wire wire = {(const unsigned char *)bytes, size, false};
    int err = host_certificate_accept(&keys, wire, "127.0.0.1", now_wall_ms(), &e);
    known_hosts_free(keys);
    return err == ERR_OK;
}

/* sshd refuses to load these. */
TEST(damaged_certificates_and_those_of_users_are_refused, .rows = 4,
     .omit = !need_program("sshd", "openssh-server"))
{
    static const char *const scripts[] = {"good", "key ca ecdsa; trust '*'; good",
                                          "key ca rsa 1024; trust '*'; good -t rsa-sha2-256",
                                          "sign -n 127.0.0.1"};
    char bytes[FILE_SIZE];
    prepare(scripts[_i]);
    run("cut -d ' ' -f 2 host-cert.pub | base64 -d >bytes");
    size_t size = read_file("bytes", bytes);
    ck_assert(is_accepted(bytes, size) == (_i < 3));
    for (size_t i = 0; i < size; i += 3) {
        ck_assert(!is_accepted(bytes, i));
        bytes[i] ^= 1;
        ck_assert_msg(!is_accepted(bytes, size), "byte %zu", i);
        bytes[i] ^= 1;
    }
}

static bool prepare_suite(void)
{
    if (geteuid() == 0)
        mkdir("/run/sshd", 0755);
    return true;
}

SUITE(.prepare = prepare_suite, .teardown = tear_down);
