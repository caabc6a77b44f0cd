/* The journal records when an incident of a service begins and ends, in lines of EVENT_INCIDENT. A
 * line of SEVERITY_INFO ends one, and any other begins one.
 *
 * An incident lasts while the service fails some or all of its clients, or is moved automatically.
 * While the service is not measured, it neither begins nor ends. */
#ifndef MACHINE_INCIDENT_LINES_H
#define MACHINE_INCIDENT_LINES_H

#include "orchestrator/machine/timeline.h"

/* Writes the lines for what has changed since `last`. Returns whether an incident is open now. */
bool incident_lines_note(const struct core *core, int32_t service,
                         const struct service_status *last, struct effects *effects);

/* Is this service being placed for the first time? It has had no clients yet. */
bool incident_lines_is_first_start(const struct core *core, const struct service *s);

#endif
