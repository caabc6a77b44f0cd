/* What operators switch off and on, and what goes on again by itself after a time: everything that
 * Ephor does by itself (pause), that for one object, and the use of a node (maintenance). */
#ifndef CORE_RULES_PAUSE_H
#define CORE_RULES_PAUSE_H

#include "orchestrator/core/core.h"

void pause_set(struct core *core, const struct fact *fact, struct effects *effects);
void pause_set_object(struct core *core, const struct fact *fact, struct effects *effects);
void pause_set_maintenance(struct core *core, const struct fact *fact, struct effects *effects);

/* The pause of this service, or of one that moves with it; NULL: it has none. */
const struct pause *pause_of(const struct core *core, int32_t service);

/* The pause of this member or its node; NULL: there is none. For a node: with NONE. */
const struct pause *pause_on(const struct core *core, int32_t node, int32_t service);

/* "web is paused by ann: because" */
const char *pause_text(const struct core *core, const struct pause *pause, char text[TEXT_SIZE]);

/* What is over ends, and is told. */
void pause_end_expired(struct core *core, struct effects *effects);

/* When the next one does; NEVER_MS. */
int64_t pause_next_ms(const struct core *core);

#endif
