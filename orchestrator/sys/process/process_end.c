#include "orchestrator/sys/process/process_end.h"

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* The kernel's struct rusage. That of libc differs where a long has 32 bits and a time 64. */
struct kernel_usage {
    long user_s, user_us, system_s, system_us;
    long others[14];
};

/* The system call reports the processor time used, waitid(3) does not. */
bool process_end_read(pid_t pid, struct process_end *end)
{
    struct kernel_usage usage = {.user_s = 0};
    siginfo_t info = {.si_pid = 0};
    if (syscall(SYS_waitid, P_PID, pid, &info, WEXITED | WNOHANG | WNOWAIT, &usage) != 0 ||
        info.si_pid != pid)
        return false;
    *end = (struct process_end){.code = info.si_code,
                                .status = info.si_status,
                                .work_us = ((int64_t)usage.user_s + usage.system_s) * 1000000 +
                                           usage.user_us + usage.system_us};
    return true;
}
