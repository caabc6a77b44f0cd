/* The sender of a message, and the keys by which receivers recognize a repeated one. */
#ifndef STATUS_NOTIFY_NOTICE_IDENTITY_H
#define STATUS_NOTIFY_NOTICE_IDENTITY_H

#include "orchestrator/status/notify/notifier_state.h"

/* The message borrows the notifier's items. */
struct notice notice_begin(const struct notifier *n, enum notice_kind kind);

/* Every controller of a cluster computes the same hash for a name and a number. That of a receiver
 * stays the same when it is renamed. */
uint64_t notice_hash(const struct notifier *n, const char *name, uint64_t number);
uint64_t notice_hash_for(const struct notifier *n, const char *receiver, uint64_t number);
uint64_t notice_hash_more(uint64_t hash, const void *bytes, size_t size);

/* Sets `incident` and `key`. The latter also depends on the kind and the items. */
void notice_sign(struct notice *notice, uint64_t incident, uint64_t key);

#endif
