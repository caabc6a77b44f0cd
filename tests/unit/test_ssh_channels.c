/* Commands over a session with a real sshd, which allows two at a time. */
#include "actions/channel.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/ssh/ssh.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <libssh2.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

enum { DEADLINE_MS = 60000, RUNS = 6 };

static struct loop *loop;
static struct ssh *ssh;
static struct timer *tick;
static int64_t end_ms;
static char dir[64], key[4096], known_hosts[4096];
static size_t key_size;
static uint16_t port;
static pid_t sshd;
static bool is_closed;

static struct run {
    struct ssh_channel *channel;
    int status;
    bool is_ended;
    char text[128], output[64];
} runs[RUNS];

/* ---- Interposed: what libssh2 was asked, and a call that stops in the middle of sending. */

#define REAL(function) ((__typeof__(&function))dlsym(RTLD_NEXT, #function))

static size_t refused;
static bool has_eof, stops_next_read, is_stopped, is_repeated;

LIBSSH2_CHANNEL *libssh2_channel_open_ex(LIBSSH2_SESSION *session, const char *type, unsigned size,
                                         unsigned window, unsigned packet, const char *message,
                                         unsigned message_size)
{
    LIBSSH2_CHANNEL *channel =
        REAL(libssh2_channel_open_ex)(session, type, size, window, packet, message, message_size);
    refused += channel == NULL && libssh2_session_last_errno(session) != LIBSSH2_ERROR_EAGAIN;
    return channel;
}

int libssh2_channel_eof(LIBSSH2_CHANNEL *channel)
{
    int eof = REAL(libssh2_channel_eof)(channel);
    has_eof |= eof == 1;
    return eof;
}

ssize_t libssh2_channel_read_ex(LIBSSH2_CHANNEL *channel, int stream, char *bytes, size_t size)
{
    if (is_stopped) {
        ck_assert_int_eq(stream, SSH_EXTENDED_DATA_STDERR);
        is_stopped = false;
        is_repeated = true;
    } else if (stops_next_read && stream == SSH_EXTENDED_DATA_STDERR) {
        stops_next_read = false;
        is_stopped = true;
        ck_assert(ssh_write(runs[0].channel, "b\n", 2));
        return LIBSSH2_ERROR_EAGAIN;
    }
    return REAL(libssh2_channel_read_ex)(channel, stream, bytes, size);
}

ssize_t libssh2_channel_write_ex(LIBSSH2_CHANNEL *channel, int stream, const char *bytes,
                                 size_t size)
{
    ck_assert_msg(!is_stopped, "the read that was stopped is not repeated first");
    return REAL(libssh2_channel_write_ex)(channel, stream, bytes, size);
}

int libssh2_session_block_directions(LIBSSH2_SESSION *session)
{
    return is_stopped ? LIBSSH2_SESSION_BLOCK_OUTBOUND
                      : REAL(libssh2_session_block_directions)(session);
}

/* ---- The server. */

static void start(const char *const *argv, bool waits)
{
    pid_t pid = fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        execvp(argv[0], (char *const *)(uintptr_t)argv);
        _exit(127);
    }
    int status = 0;
    if (waits)
        ck_assert(waitpid(pid, &status, 0) == pid && status == 0);
    else
        sshd = pid;
}

static size_t read_file(const char *name, char *text, size_t size)
{
    char path[128];
    text_format(path, sizeof(path), "%s/%s", dir, name);
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    size_t used = fread(text, 1, size - 1, file);
    fclose(file);
    text[used] = '\0';
    return used;
}

static void make_key(const char *name)
{
    char path[128];
    const char *const argv[] = {"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path, NULL};
    text_format(path, sizeof(path), "%s/%s", dir, name);
    start(argv, true);
}

static uint16_t find_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    close(fd);
    return ntohs(address.sin_port);
}

static void start_sshd(void)
{
    char path[128], public[1024];
    const char *const argv[] = {"/usr/sbin/sshd", "-D", "-e", "-f", path, NULL};
    make_key("host");
    make_key("user");
    key_size = read_file("user", key, sizeof(key));
    read_file("host.pub", public, sizeof(public));
    text_format(known_hosts, sizeof(known_hosts), "127.0.0.1 %s", public);
    port = find_port();
    text_format(path, sizeof(path), "%s/conf", dir);
    FILE *file = fopen(path, "w");
    fprintf(file,
            "ListenAddress 127.0.0.1:%u\nHostKey %s/host\nAuthorizedKeysFile %s/user.pub\n"
            "StrictModes no\nUsePAM no\nPidFile none\nPermitRootLogin yes\nMaxSessions 2\n"
            "LogLevel ERROR\n",
            port, dir, dir);
    fclose(file);
    if (geteuid() == 0)
        mkdir("/run/sshd", 0755); /* it wants it */
    start(argv, false);
}

/* ---- The session. */

static void on_tick(void *data)
{
    (void)data;
    ck_assert_msg(now_mono_ms() < end_ms, MISSED_DEADLINE "it took too long");
    loop_stop(loop);
}

static void on_ready(void *data)
{
    (void)data;
}

static void on_close(void *data, int err, const char *text)
{
    (void)data, (void)err, (void)text;
    is_closed = true;
}

static void connect_ssh(void)
{
    static const struct ssh_ops ops = {on_ready, on_close};
    const struct ssh_params params = {.host = "127.0.0.1",
                                      .port = port,
                                      .user = getpwuid(geteuid())->pw_name,
                                      .key = key,
                                      .key_size = key_size,
                                      .known_hosts = known_hosts,
                                      .known_hosts_size = strlen(known_hosts),
                                      .timeout_ms = DEADLINE_MS};
    is_closed = true;
    while (!ssh_is_ready(ssh)) { /* it may not listen yet */
        if (is_closed) {
            ssh_free(ssh);
            is_closed = false;
            ssh = ssh_connect(loop, &params, &ops, NULL);
        }
        loop_run(loop);
    }
}

static void set_up(void)
{
    text_copy(dir, sizeof(dir), "/tmp/test_ssh_channels.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    start_sshd();
    loop = loop_new();
    end_ms = now_mono_ms() + DEADLINE_MS;
    tick = timer_new(loop, on_tick, NULL);
    timer_start(tick, 5, 5);
    connect_ssh();
}

static void tear_down(void)
{
    const char *const argv[] = {"rm", "-r", dir, NULL};
    ssh_free(ssh);
    timer_free(tick);
    loop_free(loop);
    kill(sshd, SIGTERM);
    waitpid(sshd, NULL, 0);
    start(argv, true);
}

/* ---- Commands. */

static void on_output(void *data, bool is_error, const char *bytes, size_t size)
{
    struct run *run = data;
    size_t used = strlen(run->output);
    (void)is_error;
    text_format(run->output + used, sizeof(run->output) - used, "%.*s", (int)size, bytes);
}

static void on_end(void *data, int status, const char *text)
{
    struct run *run = data;
    run->is_ended = true;
    run->status = status;
    text_copy(run->text, sizeof(run->text), text);
}

static void run(int i, const char *command)
{
    static const struct ssh_channel_ops ops = {on_output, on_end};
    runs[i].channel = ssh_exec(ssh, command, &ops, &runs[i]);
    ck_assert_ptr_nonnull(runs[i].channel);
}

static void assert_ends(int i, int status)
{
    while (!runs[i].is_ended)
        loop_run(loop);
    ck_assert_str_eq(runs[i].text, "");
    ck_assert_int_eq(runs[i].status, status);
}

TEST(a_command_waits_for_a_free_channel, .omit = !need_program("sshd", "openssh-server"))
{
    run(0, "read line; exit 10");
    run(1, "read line; exit 11");
    for (int i = 2; i < RUNS; i++)
        run(i, "exit 12");
    while (refused == 0)
        loop_run(loop);
    ck_assert(!ssh_channel_is_open(runs[RUNS - 1].channel));
    ssh_channel_close(runs[RUNS - 1].channel); /* one that was not begun */
    ssh_write(runs[0].channel, "\n", 1);
    assert_ends(0, 10);
    for (int i = 2; i < RUNS - 1; i++)
        assert_ends(i, 12);
    ssh_write(runs[1].channel, "\n", 1);
    assert_ends(1, 11);
    ck_assert(!runs[RUNS - 1].is_ended);
}

TEST(the_status_may_come_after_the_output_has_ended,
     .omit = !need_program("sshd", "openssh-server"))
{
    char path[128], command[256];
    text_format(path, sizeof(path), "%s/fifo", dir);
    ck_assert_int_eq(mkfifo(path, 0600), 0);
    text_format(command, sizeof(command), "exec >&- 2>&-; read line <%s; exit 3", path);
    run(0, command);
    while (!has_eof)
        loop_run(loop);
    int fd = open(path, O_WRONLY);
    ck_assert_int_eq(write(fd, "\n", 1), 1);
    close(fd);
    assert_ends(0, 3);
}

TEST(a_call_that_stopped_while_sending_is_repeated_first,
     .omit = !need_program("sshd", "openssh-server"))
{
    run(0, "read one; read two; echo $one $two");
    while (!ssh_channel_is_open(runs[0].channel))
        loop_run(loop);
    stops_next_read = true;
    ssh_write(runs[0].channel, "a\n", 2);
    assert_ends(0, 0);
    ck_assert(is_repeated);
    ck_assert_str_eq(runs[0].output, "a b\n");
}

/* ---- Programs. */

static void on_line(void *data, const char *line)
{
    on_output(data, false, line, strlen(line));
}

static void on_program_end(void *data, const char *text)
{
    on_end(data, 0, text);
}

/* tests/actor/test_logins.py has real login shells. The second program exceeds a command. */
TEST(a_program_arrives_as_it_is, .omit = !need_program("sshd", "openssh-server"))
{
    static const struct channel_ops ops = {on_line, on_program_end};
    static const char program[] = "# it's\nread -r one; read -r two\n"
                                  "printf '%s\\n' \"$0: $two $one $#\"'!\\\\'\n";
    static char padded[100000];
    memset(padded, '\n', sizeof(padded) - sizeof(program));
    memcpy(padded + sizeof(padded) - sizeof(program), program, sizeof(program));
    for (int i = 0; i < 2; i++) {
        struct channel *channel =
            channel_open(loop, ssh, "ephor-x-1", i == 0 ? program : padded, &ops, &runs[i]);
        ck_assert(channel_send(channel, "1") && channel_send(channel, "2"));
        while (!runs[i].is_ended)
            loop_run(loop);
        ck_assert_str_eq(runs[i].output, "ephor-x-1: 2 1 0!\\\\");
    }
}

TEST(the_gates_of_the_first_release_get_no_program_as_input)
{
    ck_assert(channel_fits_command(channel_order_program));
    ck_assert(channel_fits_command(channel_ready_program));
    ck_assert(channel_fits_command(channel_check_program));
    ck_assert(!channel_fits_command(channel_lease_program));
}

SUITE(.setup = set_up, .teardown = tear_down, .timeout_s = DEADLINE_MS / 1000 + 10);
