/* What a position command says of its server, apart from the data. The numbers are in the log. */
#ifndef CORE_REPLICATION_SERVER_STATE_H
#define CORE_REPLICATION_SERVER_STATE_H

#include <stdbool.h>

enum server_state {
    SERVER_UNTOLD,
    SERVER_BUSY,    /* It is alive, although it may refuse clients for now. */
    SERVER_STOPPED, /* A command of Ephor has stopped it, and promote or rejoin starts it. */
    SERVER_BROKEN,  /* It has crashed, or is a standby that needs a rejoin. */
    SERVER_WARNING, /* It needs a person. */
    SERVER_STATE_COUNT
};

static inline bool server_needs_command(enum server_state state)
{
    return state == SERVER_STOPPED || state == SERVER_BROKEN;
}

#endif
