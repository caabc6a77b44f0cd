/* The body of POST /api/v1/announce. */
#ifndef STATUS_ANNOUNCE_REQUEST_H
#define STATUS_ANNOUNCE_REQUEST_H

#include "orchestrator/base/err.h"
#include "orchestrator/machine/announcements.h"

#include <jansson.h>

struct announce_request {
    Ephor__Announce m; /* without an author; points into the fields below */
    char title[3 * ANNOUNCEMENT_TITLE_SIZE], text[3 * ANNOUNCEMENT_TEXT_SIZE];
    char names[PUBLIC_SERVICES_MAX][NAME_SIZE], *services[PUBLIC_SERVICES_MAX];
};

/* 0 or ERR_INVALID. */
int announce_request_read(struct announce_request *asked, json_t *json, int64_t now_ms,
                          struct errbuf *e);

#endif
