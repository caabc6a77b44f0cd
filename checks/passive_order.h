/* Queues of senders may deliver an old passive result after a newer one. Checkers ignore it, and
 * the status process reports that to the sender. All times are seconds since 1970. */
#ifndef CHECKS_PASSIVE_ORDER_H
#define CHECKS_PASSIVE_ORDER_H

#include <stdbool.h>
#include <stdint.h>

/* This time marks a state from the log, which is older than any result. */
enum { PASSIVE_RESTORED_S = 1 };

/* A latest time in the future comes from a clock that has been corrected since, and means nothing.
 * time_s is 0 for a result without a timestamp. */
static inline bool passive_is_late(int64_t time_s, uint32_t latest_s, int64_t now_s)
{
    return time_s > 0 && time_s < latest_s && latest_s <= now_s;
}

/* Returns the time to remember for an accepted result. */
static inline uint32_t passive_found_s(int64_t time_s, int64_t now_s)
{
    enum { CLOCKS_DIFFER_S = 60 };
    int64_t known_s = time_s <= 0 ? now_s - CLOCKS_DIFFER_S : time_s;
    return (uint32_t)(known_s < now_s ? known_s : now_s);
}

#endif
