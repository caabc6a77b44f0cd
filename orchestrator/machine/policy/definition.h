/* The definition of a service is the agent or the commands that start and stop its instances. */
#ifndef MACHINE_POLICY_DEFINITION_H
#define MACHINE_POLICY_DEFINITION_H

#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>

/* Does it run everywhere, in instances that Ephor can start and stop one by one? */
bool definition_is_clone(const Ephor__Service *service);

/* Returns one of its actions that the agent carries out, or NULL. */
const Ephor__Action *definition_find_agent(const Ephor__Service *service);

/* Would the stop of `fresh` miss an instance that `old` has started? That is assumed if the agent
 * or its parameters differ, or both the start and the stop command. A single changed command is a
 * correction. */
bool definition_differs(const Ephor__Service *old, const Ephor__Service *fresh);

bool definition_has_other_start(const Ephor__Service *old, const Ephor__Service *fresh);
bool definition_has_other_stop(const Ephor__Service *old, const Ephor__Service *fresh);

/* The policy has only the restart of an agent that runs everywhere. This adds the start and the
 * stop to a service that owns its memory. */
void definition_complete(Ephor__Service *service);

/* Gives a service that owns its memory the commands of `former` for its instances. It keeps its
 * hooks, and its timeouts, on which the deadlines of orders are based. */
void definition_restore(Ephor__Service *service, const Ephor__Service *former);

#endif
