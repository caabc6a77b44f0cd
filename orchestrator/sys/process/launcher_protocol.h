/* The messages between a launcher and the process for which it starts programs. */
#ifndef SYS_PROCESS_LAUNCHER_PROTOCOL_H
#define SYS_PROCESS_LAUNCHER_PROTOCOL_H

#include "orchestrator/sys/process/launcher.h"

#include <stdbool.h>
#include <stdint.h>

enum { PACKET_MAX = 160 << 10, WORDS_MAX = 512 }; /* more than a program may have in one word */

enum order_verb { ORDER_START, ORDER_SIGNAL, ORDER_FORGET };

struct launch_order { /* START: words and environment follow, each with its end; and 2 or 3
                         descriptors */
    uint32_t launch;
    uint32_t verb;
    uint32_t forgotten; /* START: a launch to forget first, plus 1; 0: none */
    int32_t signo;
    uint32_t word_count, env_count;
    bool has_input, may_gain, is_without_raw;
};

struct launch_report {
    uint32_t launch;
    struct launch_end end;
};

#endif
