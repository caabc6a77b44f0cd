/* A result as Icinga 2's API takes it (/v1/actions/process-check-result):
 *
 *   {"exit_status": 2, "plugin_output": "...", "performance_data": [...], "execution_end": 1.5e9}
 *
 * Performance data is a text, or a list of texts or of objects of type PerfdataValue. Pure. */
#ifndef STATUS_PASSIVE_PASSIVE_JSON_H
#define STATUS_PASSIVE_PASSIVE_JSON_H

#include "orchestrator/status/passive/passive_lines.h"

#include <stdbool.h>

bool passive_is_json(const char *body);

struct passive_query {   /* What the URL lacks is NULL, and may be in the body. */
    const char *service; /* "HOST!SERVICE" */
    const char *host, *filter;
};

/* ERR_INVALID: see e. */
int passive_from_json(const char *body, size_t size, const struct passive_query *query,
                      struct passive_line *line, struct errbuf *e);

#endif
