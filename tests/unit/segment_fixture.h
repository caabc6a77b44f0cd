/* For tests of what is asked of a link: machines as network namespaces on a bridge, which is this
 * process's own interface br0 (10.9.0.1, fd09::1). Each test is a process of its own, and has to
 * have the right to make namespaces. */
#ifndef TESTS_SEGMENT_FIXTURE_H
#define TESTS_SEGMENT_FIXTURE_H

#include "tests/unit/checks_fixture.h"

#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>

/* Run a shell command in the network of process `where` (0: ours); it must succeed. */
static inline void run_in(pid_t where, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static inline void run_in(pid_t where, const char *fmt, ...)
{
    char command[1024], target[32];
    int status;
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(command, sizeof(command), fmt, ap);
    va_end(ap);
    /* A new IPv6 address answers only after a worker of the kernel has activated it. */
    if (where != 0 && strstr(command, "addr add fd") != NULL)
        snprintf(
            command + strlen(command), sizeof(command) - strlen(command),
            "\nwhile ip -6 addr show scope global tentative | grep -q inet6; do sleep 0.01; done");
    snprintf(target, sizeof(target), "%d", (int)(where == 0 ? getpid() : where));
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid == 0) {
        execlp("nsenter", "nsenter", "-n", "-t", target, "sh", "-ec", command, (char *)NULL);
        _exit(127);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(status == 0, "%s", command);
}

/* False: not allowed here, so that the test has nothing to show. */
static inline bool segment_init(void)
{
    if (unshare(CLONE_NEWNET) != 0) {
        fprintf(stderr, "skipped: needs the right to make a network namespace\n");
        return false;
    }
    run_in(0, "echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad\n"
              "ip link set lo up\n"
              "ip link add br0 type bridge stp_state 0 forward_delay 0\n"
              "ip addr add 10.9.0.1/24 dev br0; ip addr add fd09::1/64 dev br0\n"
              "ip link set br0 up");
    return true;
}

/* One more machine on the link, with 10.9.0.N and fd09::N. It lives as long as the test. */
static inline pid_t machine_new(int n)
{
    int ready[2];
    char byte;
    ck_assert_int_eq(pipe2(ready, O_CLOEXEC), 0);
    pid_t pid = fork();
    if (pid < 0) /* An assertion that passes would make both processes write to the same file. */
        ck_abort_msg("fork failed");
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
        if (unshare(CLONE_NEWNET) == 0 && write(ready[1], "", 1) == 1)
            pause();
        _exit(1);
    }
    ck_assert_int_eq(read(ready[0], &byte, 1), 1);
    close(ready[0]);
    close(ready[1]);
    run_in(0,
           "ip link add port%d type veth peer name eth0 netns %d\n"
           "ip link set port%d master br0 up",
           n, (int)pid, n);
    run_in(pid,
           "echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad\n"
           "echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad\n"
           "ip link set lo up; ip link set eth0 up\n"
           "ip addr add 10.9.0.%d/24 dev eth0; ip addr add fd09::%d/64 dev eth0",
           n, n);
    return pid;
}

#endif
