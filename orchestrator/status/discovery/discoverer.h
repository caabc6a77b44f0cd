/* While this controller leads, it reads the sources of the active policy, and proposes the
 * differences between their latest answers and the state. */
#ifndef STATUS_DISCOVERY_DISCOVERER_H
#define STATUS_DISCOVERY_DISCOVERER_H

#include "orchestrator/status/api/requests.h"

struct discoverer;

/* Returns NULL if there is no memory. The other functions accept NULL. */
struct discoverer *discoverer_new(struct loop *loop, const struct feed *feed,
                                  struct requests *requests);

/* Frees it when its programs have ended, and then calls `done`, perhaps inside this call. */
void discoverer_stop(struct discoverer *discoverer, void (*done)(void *data), void *data);

void discoverer_set_secrets(struct discoverer *discoverer, const Ephor__Setup *setup);

/* Call this whenever the feed has changed. */
void discoverer_settle(struct discoverer *discoverer);
void discoverer_note_proposed(struct discoverer *discoverer, const Ephor__Proposed *proposed);

#endif
