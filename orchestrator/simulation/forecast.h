/* What would be done if: the rules played on a copy of the state. What fails stays failed, every
 * order that can be carried out is, after a plausible time; nothing else happens. Pure: the copy is
 * the caller's, and is changed. */
#ifndef SIMULATION_FORECAST_H
#define SIMULATION_FORECAST_H

#include "orchestrator/core/core.h"

enum forecast_kind {
    FORECAST_FAIL,        /* the service fails on this node; NONE: on its active one */
    FORECAST_DOWN,        /* the node is silent */
    FORECAST_STUCK,       /* commands on the node fail */
    FORECAST_MAINTENANCE, /* an operator takes the node away */
    FORECAST_FAILOVER,    /* an operator moves the service; NONE: to its best fit member */
    FORECAST_RESTART,     /* an operator restarts the service; NONE: on its active node */
    FORECAST_STOP,        /* an operator stops the service */
    FORECAST_START,       /* an operator ends that */
    /* With the remaining kinds, `node` is the index of a failure of site_failures.h. */
    FORECAST_SITE_DOWN,
    FORECAST_LINK_DOWN,
    FORECAST_SITE_DRAIN,
    FORECAST_SITE_RETURN,
};

struct forecast_wish {
    enum forecast_kind kind;
    int32_t service, node; /* NONE where the kind has none */
};

enum { FORECAST_WISHES_MAX = 8 };

struct forecast {
    struct forecast_wish wishes[FORECAST_WISHES_MAX];
    uint32_t count;
    bool restart_helps; /* what was restarted works again */
    bool is_planned;    /* its failovers do not declare a service stopped */
    bool allows_outage; /* its maintenance may take a needed synchronous standby */
};

/* after_ms: since the beginning. line is borrowed. */
typedef void forecast_line_fn(void *data, int64_t after_ms, const struct journal_line *line);

struct failure_world;

/* Play until nothing happens any more, or a quarter of an hour is over. False: it did not come to
 * an end. The world's scenario says whether restarts help. Further forecasts in the same world may
 * only contain requests. */
bool forecast_play(struct failure_world *world, const struct forecast *forecast,
                   forecast_line_fn *on_line, void *data);

/* The same in a new world with Raft, for callers that need only the state. effects is scratch. */
bool forecast_run(struct core *copy, const struct forecast *forecast, struct effects *effects,
                  forecast_line_fn *on_line, void *data);

#endif
