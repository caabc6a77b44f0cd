/* Measures the turns of the status process's loop. If EPHOR_STAGE_TURNS names a file of eight
 * bytes, it holds the cost of the longest turn, until its reader resets it. The cost is processor
 * time in microseconds, or with COUNT_WORK the number of basic blocks that the loop's thread ran.
 *
 * Chance decides which timers fire next to a request, so each counts as a turn of its own. Periodic
 * ones do not count, because no request causes their work. */
#include "orchestrator/base/contract.h"
#include "orchestrator/sys/loop/loop_state.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static pid_t stage_pid;
static volatile int64_t *longest;

__attribute__((constructor)) static void note_stage(void)
{
    stage_pid = getpid();
}

#ifdef COUNT_WORK
/* The shipped program is about this fast. The C library does not count its blocks, but formatting
 * takes most of the time of long answers. */
enum { BLOCKS_PER_MS = 2500000, BLOCKS_PER_FORMAT = 200 };

static _Thread_local int64_t blocks;
static _Thread_local int64_t begin_ms; /* It is 0 except in the thread of the measured loop. */

void __sanitizer_cov_trace_pc(void);
int64_t __real_now_mono_ms(void);
int64_t __wrap_now_mono_ms(void);
int __real_vsnprintf(char *to, size_t size, const char *format, va_list arguments);
int __wrap_vsnprintf(char *to, size_t size, const char *format, va_list arguments);

/* Code that was compiled with -fsanitize-coverage=trace-pc calls this in each basic block. */
void __sanitizer_cov_trace_pc(void)
{
    blocks++;
}

int __wrap_vsnprintf(char *to, size_t size, const char *format, va_list arguments)
{
    blocks += BLOCKS_PER_FORMAT;
    return __real_vsnprintf(to, size, format, arguments);
}

/* Slices end by this clock. It advances with the work, so they are equally long on any machine. */
int64_t __wrap_now_mono_ms(void)
{
    return begin_ms == 0 ? __real_now_mono_ms() : begin_ms + blocks / BLOCKS_PER_MS;
}

static int64_t read_cost(void)
{
    if (begin_ms == 0)
        begin_ms = __real_now_mono_ms();
    return blocks;
}
#else
static int64_t read_cost(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}
#endif

static void end_turn(bool counts)
{
    static int64_t before;
    int64_t cost = read_cost();
    if (counts && cost - before > *longest)
        *longest = cost - before;
    before = cost;
}

static void on_turn(uv_prepare_t *handle)
{
    (void)handle;
    end_turn(true);
}

/* The newest comes first, so it hides a freed timer that had the same address. */
static struct measured_timer {
    struct measured_timer *next;
    struct timer *timer;
    timer_cb *cb;
    void *data;
    bool is_periodic;
} *timers;

static void on_timer(void *data)
{
    const struct measured_timer *t = data;
    end_turn(true);
    t->cb(t->data);
    end_turn(!t->is_periodic);
}

struct timer *__real_timer_new(struct loop *loop, timer_cb *cb, void *data);
struct timer *__wrap_timer_new(struct loop *loop, timer_cb *cb, void *data);
void __real_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms);
void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms);

struct timer *__wrap_timer_new(struct loop *loop, timer_cb *cb, void *data)
{
    if (longest == NULL)
        return __real_timer_new(loop, cb, data);
    struct measured_timer *t = malloc(sizeof(*t));
    PRE(t != NULL);
    *t = (struct measured_timer){.next = timers, .cb = cb, .data = data};
    t->timer = __real_timer_new(loop, on_timer, t);
    timers = t;
    return t->timer;
}

void __wrap_timer_start(struct timer *timer, int64_t delay_ms, int64_t repeat_ms)
{
    struct measured_timer *t = timers;
    while (t != NULL && t->timer != timer)
        t = t->next;
    if (t != NULL)
        t->is_periodic = repeat_ms > 0;
    __real_timer_start(timer, delay_ms, repeat_ms);
}

struct loop *__real_loop_new(void);
struct loop *__wrap_loop_new(void);
void __real_loop_free(struct loop *loop);
void __wrap_loop_free(struct loop *loop);

static uv_prepare_t turn;

struct loop *__wrap_loop_new(void)
{
    struct loop *loop = __real_loop_new();
    const char *path = getenv("EPHOR_STAGE_TURNS");
    if (loop == NULL || path == NULL || getpid() == stage_pid)
        return loop;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    longest = mmap(NULL, sizeof(*longest), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    PRE(longest != MAP_FAILED);
    close(fd);
    uv_prepare_init(&loop->uv, &turn);
    uv_prepare_start(&turn, on_turn);
    uv_unref((uv_handle_t *)&turn);
    return loop;
}

void __wrap_loop_free(struct loop *loop)
{
    if (longest != NULL)
        uv_close((uv_handle_t *)&turn, NULL);
    __real_loop_free(loop);
}
