/* Finds the objects that an external command calls by their names in Nagios. */
#ifndef STATUS_NAGIOS_EXTERNAL_OBJECTS_H
#define STATUS_NAGIOS_EXTERNAL_OBJECTS_H

#include "orchestrator/status/nagios/external_command.h"
#include "orchestrator/status/view/feed.h"

#include <jansson.h>

/* Adds the name of each object to `objects` as a key, with the name of its node as the value. There
 * may be none, as for the services of a host that has none. The feed must have a policy. */
int external_find_objects(const struct feed *feed, const struct external_command *command,
                          json_t *objects, struct errbuf *e);

#endif
