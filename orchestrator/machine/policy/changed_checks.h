/* Which checks does a new policy change so that their earlier results say nothing about them? */
#ifndef MACHINE_POLICY_CHANGED_CHECKS_H
#define MACHINE_POLICY_CHANGED_CHECKS_H

#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

/* Could `fresh` fail where `old` passes? Pace, damping and a longer timeout make no difference. */
bool changed_checks_differ(const Ephor__Check *old, const Ephor__Check *fresh);

/* Prepares `fresh` for core_adopt. A check that could fail where it passed gets PROBATION_CHANGED,
 * and its previous definition as `trusted`. One that returns to its trusted definition gets
 * keeps_power. Both policies are valid. */
void changed_checks_mark(struct core *fresh, const ProtobufCBinaryData *fresh_policy,
                         const struct core *old, const ProtobufCBinaryData *old_policy);

#endif
