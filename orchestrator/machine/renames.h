/* A policy does not say what it renames. It is taken to rename a node or service if it removes that
 * one and adds another with the same addresses and the same names of checks. The core treats that
 * as a new object, but what operators and passive checks have said still applies to it. */
#ifndef MACHINE_RENAMES_H
#define MACHINE_RENAMES_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

struct machine;

/* Runs before `next` replaces the core of the machine, and returns whether it renames anything.
 * Silences, passive waits and the last verdicts of checks get the new names, and records of
 * problems their successors. Effects may be NULL. */
bool renames_follow(struct machine *machine, struct core *next, struct effects *effects);

/* Does the same for receivers, which are alike if they deliver in the same way to the same place.
 */
void renames_follow_receivers(struct machine *machine, const Ephor__Policy *next);

#endif
