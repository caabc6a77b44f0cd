/* When will a value reach its limit? A pure function of its last 30 days. */
#ifndef STATUS_SERIES_TREND_H
#define STATUS_SERIES_TREND_H

#include "orchestrator/status/series/series.h"

enum { TREND_DAYS = 30 };

struct trend {
    double days;  /* INFINITY: not at the current trend, or the history is too short */
    bool is_full; /* the limit is its maximum; otherwise its critical threshold */
};

/* The grid ends now, and has a whole number of buckets a day. */
struct trend trend_extrapolate(const struct series_chart *chart, const struct series_line *line,
                               const struct series_grid *grid);

#endif
