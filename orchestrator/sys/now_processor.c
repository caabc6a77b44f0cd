/* Simulations replace the clocks of now.c, and keep this one. */
#include "orchestrator/sys/now.h"

#include <time.h>

int64_t now_processor_us(void)
{
    struct timespec now = {};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}
