/* Who else is notified of the place of an address. */
#ifndef ACTOR_PROVIDERS_PROVIDERS_H
#define ACTOR_PROVIDERS_PROVIDERS_H

#include "orchestrator/actor/pending_order.h"

void providers_run(struct actor *actor); /* begin what is due, end what is not pending any more */
void providers_close(struct actor *actor);
void provider_take(struct pending_order *pending, const Ephor__Order *order); /* It is copied. */
void provider_forget(struct pending_order *pending);

/* The node has done its part, with this result. True: a provider is told now, and the outcome
 * follows. Harmless when called again. */
bool provider_report(struct pending_order *pending, Ephor__Result result);

#endif
