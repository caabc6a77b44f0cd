/* Incidents of services, found in the lines of a view.
 *
 * The journal records their beginning and end (machine/incident_lines.h), and the record of the
 * problem adds why one has ended without a recovery. For the time before these existed, incidents
 * are inferred from other events. The number of an incident is that of its first entry in
 * the log; several services may fall with the same one. */
#ifndef STATUS_VIEW_INCIDENTS_H
#define STATUS_VIEW_INCIDENTS_H

#include "orchestrator/status/view/view.h"

enum { INCIDENTS_MAX = 100 };

struct incident {
    int32_t service; /* NONE: It has left the policy. */
    char name[NAME_SIZE];
    uint64_t number;
    int64_t seen_wall_ms, decided_wall_ms, over_wall_ms; /* 0: not (yet) */
    const char *object, *cause, *end;                    /* borrowed from the lines */
    int64_t last_wall_ms;                                /* of its newest line */
    bool is_outage;                                      /* It began with no client being served. */
    bool is_moving; /* Ephor has decided about the whole service, and has not finished. */
};

struct incidents { /* the newest, oldest first */
    struct incident list[INCIDENTS_MAX];
    uint32_t count;
};

void incidents_find(struct incidents *incidents, const struct view *view);

/* Can it begin or end one? For lines that are looked for. */
bool incidents_need(const struct line_wish *wish, const struct line *line);

/* Does a line belong to its timeline: in its time, about the service, its notification or all
 * services? */
bool incidents_has(const struct view *view, const struct incident *incident,
                   const struct line *line);

#endif
