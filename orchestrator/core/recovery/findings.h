/* What the probes of recovery/probe.h and the positions have shown of a member. */
#ifndef CORE_RECOVERY_FINDINGS_H
#define CORE_RECOVERY_FINDINGS_H

#include "orchestrator/core/core.h"

/* Does one of its members become active by a command, so that another one might be active, too? */
bool findings_matter(const struct core *core, const struct service *s);

/* Are its members probed? Those of a replicated service report their roles with their positions. */
bool probe_applies(const struct core *core, int32_t service);

enum instance_state findings_of(const struct core *core, int32_t member);
bool findings_await_probe(const struct core *core, int32_t member);

/* The comparison of positions deals with the other primaries, which no stop is due for. */
bool findings_show_stray_primary(const struct core *core, int32_t member);

/* Is this member seen to be active, although Ephor has not made it so? */
bool findings_show_active(const struct core *core, int32_t member);

/* Is it about to be known whether this member of a service without a place is active? */
bool findings_are_pending(const struct core *core, int32_t member);

#endif
