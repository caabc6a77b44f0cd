/* clone(2) as vfork(2) does it: the child borrows the parent's memory, on a stack of its own, and
 * the parent waits until it has executed the program. posix_spawn(3) does the same, but asks the
 * kernel about each of 64 signals, every time, and tells no pidfd. */
#include "orchestrator/sys/process/spawn.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/process/script_head.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STACK_SIZE = 16 << 10 };

/* The child leaves its stack by execve: what a sanitizer notes there would stay. */
#define IN_BORROWED_MEMORY __attribute__((no_sanitize("address", "undefined")))

struct spawner {
    int null_fd;
    bool is_scored; /* spared or chosen when memory is short; children are neither */
    size_t count;
    int signals[_NSIG]; /* those that are ignored or handled here */
};

struct child {
    const struct spawner *spawner;
    const struct spawn *spawn;
    int err;
};

static bool has_score(void)
{
    struct buf score;
    file_read("/proc/self/oom_score_adj", &file_of_system, &score, NULL);
    bool is_set = score.size > 0 && strcmp(score.data, "0\n") != 0;
    file_close(&score);
    return is_set;
}

struct spawner *spawner_new(void)
{
    struct spawner *spawner = calloc(1, sizeof(*spawner));
    if (spawner == NULL)
        return NULL;
    spawner->null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (spawner->null_fd < 0) {
        free(spawner);
        return NULL;
    }
    for (int signo = 1; signo < _NSIG; signo++) {
        struct sigaction action;
        if (sigaction(signo, NULL, &action) == 0 && action.sa_handler != SIG_DFL)
            spawner->signals[spawner->count++] = signo;
    }
    spawner->is_scored = has_score();
    return spawner;
}

void spawner_free(struct spawner *spawner)
{
    if (spawner == NULL)
        return;
    close(spawner->null_fd);
    free(spawner);
}

/* What a process does not hold is not ambient either, so its programs do not get it. */
IN_BORROWED_MEMORY static bool drop_raw_sockets(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, sets) != 0)
        return false;
    uint32_t others = ~(UINT32_C(1) << CAP_NET_RAW);
    if ((sets[0].permitted & ~others) == 0)
        return true;
    sets[0].effective &= others;
    sets[0].permitted &= others;
    sets[0].inheritable &= others;
    return syscall(SYS_capset, &header, sets) == 0;
}

/* In the child: system calls only. Signals are blocked until none has a handler any more. */
IN_BORROWED_MEMORY static int become_program(void *data)
{
    struct child *child = data;
    const struct spawner *spawner = child->spawner;
    const struct spawn *spawn = child->spawn;
    struct sigaction action = {.sa_handler = SIG_DFL};
    sigset_t none;
    for (size_t i = 0; i < spawner->count; i++)
        sigaction(spawner->signals[i], &action, NULL);
    sigemptyset(&none);
    if (spawn->is_bound && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && spawn->fence > 0)
        syscall(SYS_landlock_restrict_self, spawn->fence, 0);
    if ((!spawn->is_without_raw || drop_raw_sockets()) && setsid() >= 0 &&
        dup2(spawn->in >= 0 ? spawn->in : spawner->null_fd, 0) == 0 && dup2(spawn->out, 1) == 1 &&
        dup2(spawn->err, 2) == 2 && close_range(3, ~0U, 0) == 0 && chdir("/") == 0 &&
        sigprocmask(SIG_SETMASK, &none, NULL) == 0)
        /* it only reads them; its prototype predates const */
        execve(spawn->argv[0], (char *const *)(uintptr_t)spawn->argv,
               (char *const *)(uintptr_t)spawn->env);
    child->err = errno;
    _exit(127);
}

/* Scores are inherited: a child must not be spared (or chosen) because its parent is. */
static void reset_oom_score(pid_t pid)
{
    char path[64];
    text_format(path, sizeof(path), "/proc/%ld/oom_score_adj", (long)pid);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    ssize_t ignored = write(fd, "0", 1);
    (void)ignored; /* lowering it may need a right that we lack; nothing depends on it */
    close(fd);
}

static int start(const struct spawner *spawner, const struct spawn *spawn, pid_t *pid, int *pidfd)
{
    _Alignas(16) char stack[STACK_SIZE];
    struct child child = {spawner, spawn, 0};
    sigset_t all, before;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &before);
    *pid = clone(become_program, stack + sizeof(stack),
                 CLONE_VM | CLONE_VFORK | CLONE_PIDFD | SIGCHLD, &child, pidfd);
    int err = *pid < 0 ? errno : child.err;
    sigprocmask(SIG_SETMASK, &before, NULL);
    if (err == 0 && spawner->is_scored)
        reset_oom_score(*pid);
    if (err == 0 || *pid < 0)
        return err;
    close(*pidfd);
    while (waitpid(*pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    return err;
}

int spawner_start(const struct spawner *spawner, const struct spawn *spawn, pid_t *pid, int *pidfd)
{
    int err = start(spawner, spawn, pid, pidfd);
    if (err != ENOEXEC || !script_head_is_missing(spawn->argv[0]))
        return err;
    size_t count = 0;
    while (spawn->argv[count] != NULL)
        count++;
    const char **argv = calloc(count + 2, sizeof(*argv));
    if (argv == NULL)
        return ENOMEM;
    struct spawn by_shell = *spawn;
    by_shell.argv = argv;
    argv[0] = "/bin/sh";
    memcpy(argv + 1, spawn->argv, count * sizeof(*argv));
    err = start(spawner, &by_shell, pid, pidfd);
    free(argv);
    return err;
}
