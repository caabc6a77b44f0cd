/* The monitor is a second instance of the actor, at a lower priority. It has the sessions of hosts
 * that are only monitored, so that their logins and checks cannot delay a lease. It gets no orders,
 * its nodes never pass the phase WARM, and it reaches the quorum and status processes only through
 * the actor (delegation.h). */
#ifndef ACTOR_MONITORED_HOSTS_H
#define ACTOR_MONITORED_HOSTS_H

#include <stdint.h>

enum {
    MONITOR_HEARTBEAT_MS = 15000,           /* at most, between an answer and the next question */
    MONITOR_GAP_MS = 6000,                  /* A shorter gap in the network is no failure. */
    MONITOR_SILENT_MS = 2 * MONITOR_GAP_MS, /* TCP's back-off can double a gap. */
    MONITOR_RETRY_MS = 1000,
    MONITOR_LOAN_MS = 15000, /* The actor keeps a borrowed node so long after its last use. */
    MONITOR_LED_MAX = 16,    /* So many nodes with a former lease loop are lent within that time. */
};

/* The monitor numbers its reports from here on, and the actor its own from 1. */
#define MONITOR_SEQUENCES (UINT64_C(1) << 63)

int monitor_main(int control_fd);

#endif
