#include "tests/unit/engine_server.h"

#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

pid_t server_start(const char *log, const char *const argv[])
{
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid > 0)
        return pid;
    int fd = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(fd, STDOUT_FILENO);
    dup2(fd, STDERR_FILENO);
    close_range(STDERR_FILENO + 1, ~0U, 0);
    execvp(argv[0], (char *const *)(uintptr_t)argv);
    _exit(127);
}

void server_kill(pid_t *pid)
{
    if (*pid == 0)
        return;
    kill(*pid, SIGKILL);
    waitpid(*pid, NULL, 0);
    *pid = 0;
}

bool server_run(const char *log, const char *const argv[])
{
    int status = 1;
    waitpid(server_start(log, argv), &status, 0);
    return status == 0;
}
