/* The warden runs the stop command of an expired role, until the service is certain to stay
 * stopped. */
#include "actions/node/roles.h"

#include "orchestrator/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

enum { AGAIN_MS = 500, NO_SUCH_PROGRAM = 127 };

/* order.sh takes its lock and records its kind before it checks whether the role has expired. An
 * order that is not seen here will therefore be refused. */
static bool may_be_starting(const struct node_role *role)
{
    char path[LINE_SIZE], kind[NAME_SIZE];
    text_format(path, sizeof(path), FOLDER "/order.%s.lock", role->service);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
    if (fd < 0)
        return false;
    bool is_running = flock(fd, LOCK_SH | LOCK_NB) != 0;
    close(fd);
    text_format(path, sizeof(path), FOLDER "/order.%s@kind", role->service);
    memory_read_line(AT_FDCWD, path, kind, sizeof(kind));
    return is_running && strcmp(kind, "ends") != 0;
}

/* The command may start the service as a standby, which must inherit nothing of the warden. */
static _Noreturn void run_script(const struct node_role *role)
{
    sigset_t none;
    setsid();
    privileges_become_ordinary();
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execle("/bin/sh", "sh", "--", role_path_of(role->service, role->file).text, NULL,
           (char *[]){NULL});
    _exit(NO_SUCH_PROGRAM);
}

static void begin(struct node_role *role, int64_t now_ms)
{
    role->is_stop_final = !may_be_starting(role);
    pid_t pid = fork();
    if (pid == 0)
        run_script(role);
    if (pid < 0)
        warden_log("%s: cannot start the stop command: %s", role->service, strerror(errno));
    role->stop_pid = pid < 0 ? 0 : pid;
    role->stop_ms = now_ms + (pid < 0 ? AGAIN_MS : role->timeout_s * 1000);
}

void role_stop_cancel(struct node_role *role)
{
    if (role->stop_pid == 0)
        return;
    kill(role->stop_pid, SIGKILL); /* It may not have its own group yet. */
    kill(-role->stop_pid, SIGKILL);
    role->stop_ms = INT64_MAX;
}

bool role_stop_advance(struct node_role *role, int64_t now_ms)
{
    int status = -1;
    if (role->stop_pid != 0 && waitpid(role->stop_pid, &status, WNOHANG) != 0) {
        role->stop_pid = 0;
        role->stop_ms = now_ms + AGAIN_MS;
        if (status != 0)
            warden_log("%s: the stop command has ended with %s %d, and is repeated", role->service,
                       WIFEXITED(status) ? "status" : "signal",
                       WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
    } else if (now_ms >= role->stop_ms && role->stop_pid == 0) {
        begin(role, now_ms);
    } else if (now_ms >= role->stop_ms) {
        warden_log("%s: the stop command is out of time", role->service);
        role_stop_cancel(role);
    }
    return status == 0 && role->is_stop_final;
}
