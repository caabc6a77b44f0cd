/* This file replaces the functions of the C library that read a clock or wait with a timeout. */
#undef _FORTIFY_SOURCE /* It would define poll as well. */
#include "tests/harness/clock.h"

#include "orchestrator/base/contract.h"
#include "tests/harness/idle.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define FOR_LIBRARIES __attribute__((visibility("default")))
#define FOREVER INT64_MAX

enum {
    SLEEPERS_MAX = 64,
    WAKE_SIGNAL = SIGURG,
    BUSY_PAUSE_MIN_US = 50,
    PAUSE_MAX_US = 10000,
};

/* A thread other than the driver, which waits for the clock. */
struct sleeper {
    _Atomic pid_t thread, process; /* The thread is 0 if the entry is free. */
    _Atomic int64_t due_us;
};

/* Forked children share this. It is NULL in real time. */
static struct shared_clock {
    enum time_kind kind;
    pid_t driver; /* Only this thread moves the clock. */
    pid_t root;   /* This process and its descendants have to sleep. */
    _Atomic int64_t now_us;
    _Atomic int64_t wall_offset_us; /* It is 0 while the wall clock is real. */
    struct sleeper sleepers[SLEEPERS_MAX];
} *shared;

static pid_t main_process;

__attribute__((constructor)) static void note_main_process(void)
{
    main_process = getpid();
}

/* ---------------------------------------------------------------- reading */

static struct timespec to_timespec(int64_t us)
{
    return (struct timespec){.tv_sec = us / 1000000, .tv_nsec = (long)(us % 1000000 * 1000)};
}

static int read_real(clockid_t id, struct timespec *now)
{
#ifdef SYS_clock_gettime64
    return (int)syscall(SYS_clock_gettime64, id, now);
#else
    return (int)syscall(SYS_clock_gettime, id, now);
#endif
}

FOR_LIBRARIES int clock_gettime(clockid_t id, struct timespec *now)
{
    bool is_monotonic = id == CLOCK_BOOTTIME || id == CLOCK_MONOTONIC ||
                        id == CLOCK_MONOTONIC_COARSE || id == CLOCK_MONOTONIC_RAW;
    if (shared == NULL || !(is_monotonic || (id == CLOCK_REALTIME && shared->wall_offset_us != 0)))
        return read_real(id, now);
    /* Checks report how long each phase took, where 0 means that it did not happen. */
    if (shared->kind == TIME_IDLE)
        shared->now_us++;
    *now = to_timespec(shared->now_us + (is_monotonic ? 0 : shared->wall_offset_us));
    return 0;
}

static int64_t read_us(clockid_t id)
{
    struct timespec now = {0};
    clock_gettime(id, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

FOR_LIBRARIES time_t time(time_t *copy)
{
    time_t now = read_us(CLOCK_REALTIME) / 1000000;
    if (copy != NULL)
        *copy = now;
    return now;
}

#if __TIMESIZE == 32
/* The headers have renamed the functions above. Libraries with a time_t of 32 bits call these. */
FOR_LIBRARIES int clock_gettime32(clockid_t id, long now[2]) __asm__("clock_gettime");
FOR_LIBRARIES long time32(long *copy) __asm__("time");

int clock_gettime32(clockid_t id, long now[2])
{
    struct timespec wide = {0};
    int status = clock_gettime(id, &wide);
    now[0] = (long)wide.tv_sec;
    now[1] = wide.tv_nsec;
    return status;
}

long time32(long *copy)
{
    long now = (long)time(NULL);
    if (copy != NULL)
        *copy = now;
    return now;
}
#endif

/* ---------------------------------------------------------------- moving */

static void on_wake(int signo)
{
    (void)signo;
}

static void use_clock(enum time_kind kind, pid_t root)
{
    struct shared_clock *fresh =
        mmap(NULL, sizeof(*fresh), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    PRE(fresh != MAP_FAILED);
    fresh->kind = kind;
    fresh->driver = gettid();
    fresh->root = root;
    /* libuv counts whole milliseconds. */
    fresh->now_us = (read_us(CLOCK_BOOTTIME) / 1000 + 1) * 1000;
    sigaction(WAKE_SIGNAL, &(struct sigaction){.sa_handler = on_wake, .sa_flags = SA_RESTART},
              NULL);
    shared = fresh;
}

void clock_use_virtual(void)
{
    use_clock(TIME_VIRTUAL, getpid());
    clock_set_wall(read_us(CLOCK_REALTIME) / 1000);
}

void clock_use_idle(void)
{
    use_clock(TIME_IDLE, main_process);
}

enum time_kind clock_kind(void)
{
    return shared == NULL ? TIME_REAL : shared->kind;
}

void clock_set_wall(int64_t wall_ms)
{
    PRE(shared != NULL);
    shared->wall_offset_us = wall_ms * 1000 - shared->now_us;
}

static void advance_us(int64_t us)
{
    shared->now_us += us;
    for (struct sleeper *s = shared->sleepers; s < shared->sleepers + SLEEPERS_MAX; s++) {
        pid_t thread = s->thread;
        if (thread != 0 && s->due_us <= shared->now_us)
            tgkill(s->process, thread, WAKE_SIGNAL);
    }
}

void clock_advance(int64_t ms)
{
    PRE(shared != NULL && ms >= 0);
    advance_us(ms * 1000);
}

/* ---------------------------------------------------------------- waiting */

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int poll_real(struct pollfd *fds, nfds_t count, int64_t us)
{
    const struct timespec timeout = to_timespec(us);
    return ppoll(fds, count, us < 0 ? NULL : &timeout, NULL);
}

/* Returns 0 when all others sleep and have left no descriptor ready, and otherwise what poll does.
 */
static int poll_until_idle(struct pollfd *fds, nfds_t count)
{
    for (int64_t us = BUSY_PAUSE_MIN_US; !others_are_idle(shared->root);
         us = least(2 * us, PAUSE_MAX_US)) {
        int ready = poll_real(fds, count, us);
        if (ready != 0)
            return ready;
    }
    return poll_real(fds, count, 0);
}

void clock_await_idle(void)
{
    PRE(shared != NULL);
    while (poll_until_idle(NULL, 0) != 0)
        continue;
}

static int64_t first_due_us(int64_t due_us)
{
    for (const struct sleeper *s = shared->sleepers; s < shared->sleepers + SLEEPERS_MAX; s++)
        if (s->thread != 0 && s->due_us > shared->now_us)
            due_us = least(due_us, s->due_us);
    return due_us;
}

static int drive_clock(struct pollfd *fds, nfds_t count, int64_t due_us)
{
    for (int64_t left_us; (left_us = due_us - shared->now_us) > 0;) {
        bool may_jump = shared->kind == TIME_VIRTUAL && first_due_us(due_us) != FOREVER;
        int64_t pause_us = may_jump ? 0 : least(left_us, PAUSE_MAX_US);
        int ready = poll_real(fds, count, pause_us);
        if (ready == 0)
            ready = poll_until_idle(fds, count);
        if (ready != 0)
            return ready;
        int64_t next_us = first_due_us(due_us);
        if (shared->kind == TIME_IDLE)
            advance_us(pause_us);
        else if (next_us != FOREVER)
            advance_us(next_us - shared->now_us);
    }
    return 0;
}

static struct sleeper *add_sleeper(int64_t due_us)
{
    struct sleeper *s = shared->sleepers;
    while (!atomic_compare_exchange_strong(&s->thread, &(pid_t){0}, gettid())) {
        s++;
        PRE(s < shared->sleepers + SLEEPERS_MAX);
    }
    s->process = getpid();
    s->due_us = due_us;
    return s;
}

/* The signal is blocked outside ppoll, so that it cannot arrive between the test and the sleep. */
static int follow_clock(struct pollfd *fds, nfds_t count, int64_t due_us)
{
    sigset_t mask, before;
    int ready = 0;
    sigemptyset(&mask);
    sigaddset(&mask, WAKE_SIGNAL);
    pthread_sigmask(SIG_BLOCK, &mask, &before);
    mask = before;
    sigdelset(&mask, WAKE_SIGNAL);
    struct sleeper *sleeper = add_sleeper(due_us);
    while (ready == 0 && shared->now_us < due_us) {
        ready = ppoll(fds, count, NULL, &mask);
        if (ready < 0 && errno == EINTR)
            ready = 0;
    }
    sleeper->thread = 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return ready;
}

FOR_LIBRARIES int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    int64_t us = (int64_t)timeout_ms * 1000;
    if (shared != NULL && us != 0 && gettid() == shared->driver)
        return drive_clock(fds, count, us < 0 ? FOREVER : shared->now_us + us);
    if (shared != NULL && us > 0)
        return follow_clock(fds, count, shared->now_us + us);
    return poll_real(fds, count, us);
}

FOR_LIBRARIES int epoll_pwait(int fd, struct epoll_event *events, int max, int timeout_ms,
                              const sigset_t *mask)
{
    if (shared == NULL || timeout_ms == 0)
        return (int)syscall(SYS_epoll_pwait, fd, events, max, timeout_ms, mask, _NSIG / 8);
    for (;;) {
        int ready = poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, timeout_ms);
        if (ready <= 0)
            return ready;
        ready = (int)syscall(SYS_epoll_pwait, fd, events, max, 0, mask, _NSIG / 8);
        if (ready != 0)
            return ready;
    }
}

FOR_LIBRARIES int epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms)
{
    return epoll_pwait(fd, events, max, timeout_ms, NULL);
}

/* The clock would stand still meanwhile, and no test loses the page cache, so a test in virtual
 * time cannot observe whether SQLite has waited for the disk. Tests of failing disks replace this.
 */
FOR_LIBRARIES __attribute__((weak)) int fdatasync(int fd)
{
    return clock_kind() == TIME_VIRTUAL ? 0 : (int)syscall(SYS_fdatasync, fd);
}
