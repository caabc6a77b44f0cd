/* The notifier has a courier for each receiver. */
#ifndef STATUS_NOTIFY_COURIERS_H
#define STATUS_NOTIFY_COURIERS_H

#include "orchestrator/status/notify/notifier_state.h"

/* Follows the policy. The courier of a removed receiver finishes what it is sending. */
void couriers_match(struct notifier *n);

/* Returns how many have a message on its way. */
uint32_t couriers_count_busy(const struct notifier *n);

/* These return NULL if there is none. */
struct courier *courier_of(struct notifier *n, const char *receiver);
const Ephor__Receiver *courier_receiver(const struct notifier *n, struct courier *courier);

/* The search begins at *place, which then is that of the result. */
const Ephor__Receiver *notifier_find_receiver(const struct notifier *n, const char *name,
                                              size_t *place);

/* Returns false if too many messages are on their way. */
bool courier_start(struct notifier *n, struct courier *courier, const Ephor__Receiver *receiver,
                   const struct notice *notice);

/* Has it no message, and no pause that still lasts? */
bool courier_is_free(const struct courier *courier);

/* Drops its message. */
void courier_release(struct courier *courier);

static inline bool courier_is_busy(const struct courier *courier)
{
    return courier->step == COURIER_ANNOUNCES || courier->step == COURIER_SENDS;
}

#endif
