/* The priority and memory that leases need on a busy node, and the capabilities that remain. */
#include "actions/node/system.h"

#include "orchestrator/base/text.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/capability.h>
#include <linux/securebits.h>

enum { NICE = -19, ANCESTORS_MAX = 4, STACK_SIZE = 256 << 10 };

/* Some kernels and containers refuse these settings, and leases work without them. */
static void try_to_write(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        ssize_t written = write(fd, text, strlen(text));
        (void)written;
        close(fd);
    }
}

/* A locked stack cannot grow beyond the limit of locked memory, so it grows beforehand. */
__attribute__((noinline)) void privileges_lock_code(void)
{
    char stack[STACK_SIZE];
    explicit_bzero(stack, sizeof(stack));
    mlockall(MCL_CURRENT);
}

/* Pages are locked when they are first used. If the limit cannot be lifted, later allocations stay
 * unlocked, because they would fail once the capabilities are gone. */
void privileges_protect_memory(void)
{
    const struct rlimit unlimited = {RLIM_INFINITY, RLIM_INFINITY};
    mlockall(MCL_CURRENT | MCL_ONFAULT |
             (setrlimit(RLIMIT_MEMLOCK, &unlimited) == 0 ? MCL_FUTURE : 0));
    try_to_write("/proc/self/oom_score_adj", "-1000");
}

/* Where the kernel shares time among sessions, a session has a priority of its own. */
static void raise_process(pid_t pid)
{
    char path[NAME_SIZE];
    text_format(path, sizeof(path), "/proc/%d/autogroup", pid);
    try_to_write(path, "-19");
    setpriority(PRIO_PROCESS, (id_t)pid, NICE);
}

/* Lines pass through the sshd of this connection. Commands that it starts do not inherit this. */
void privileges_raise_priority(void)
{
    const struct sched_param ordinary = {.sched_priority = 0};
    char path[NAME_SIZE], stat[LINE_SIZE];
    pid_t pid = getppid();
    raise_process(getpid());
    for (int i = 0; i < ANCESTORS_MAX; i++) {
        text_format(path, sizeof(path), "/proc/%d/stat", pid);
        memory_read_line(AT_FDCWD, path, stat, sizeof(stat));
        const char *name = strchr(stat, '(');
        if (name != NULL && text_starts_with(name, "(sshd") &&
            sched_setscheduler(pid, SCHED_OTHER | SCHED_RESET_ON_FORK, &ordinary) == 0)
            raise_process(pid);
        if (name == NULL || !text_starts_with(name, "(sudo) "))
            return;
        pid = (pid_t)strtol(name + strlen("(sudo) S"), NULL, 10);
    }
}

void privileges_become_ordinary(void)
{
    try_to_write("/proc/self/oom_score_adj", "0");
    setpriority(PRIO_PROCESS, 0, 0);
}

/* Netlink checks CAP_NET_ADMIN for each request; the packet sockets are open already. The user
 * stays, because the files are root's. In a container, the bounding set may not be changed. */
bool privileges_drop(const struct system *system)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[2] = {{0}};
    struct stat folder;
    uint32_t kept = 1U << CAP_NET_ADMIN;
    if (fstat(system->folder_fd, &folder) != 0 || syscall(SYS_capget, &header, sets) != 0)
        return false;
    if (folder.st_uid != geteuid())
        kept |= 1U << CAP_DAC_OVERRIDE;
    prctl(PR_SET_SECUREBITS, SECBIT_NOROOT | SECBIT_NOROOT_LOCKED);
    for (unsigned long capability = 0; prctl(PR_CAPBSET_DROP, capability) == 0;)
        capability++;
    kept &= sets[0].permitted;
    sets[0] = (struct __user_cap_data_struct){.effective = kept, .permitted = kept};
    sets[1] = (struct __user_cap_data_struct){0};
    return syscall(SYS_capset, &header, sets) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}
