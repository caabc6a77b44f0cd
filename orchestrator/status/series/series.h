/* Time series for graphs: the response time and the performance data of each check, as this
 * controller measured them. Like an RRD, each series is kept in several resolutions (tiers) with a
 * fixed number of buckets. */
#ifndef STATUS_SERIES_SERIES_H
#define STATUS_SERIES_SERIES_H

#include "checks/perfdata.h"
#include "checks/range.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/core/core.h"

enum {
    SERIES_TIERS = 5,
    SERIES_DAY_TIER = SERIES_TIERS - 1,
    SERIES_DAY_S = 86400,
    SERIES_RANGES = 6,
    SERIES_POINTS_MAX = 400,       /* of a line */
    SERIES_CHECKS_MAX = 100,       /* of a query */
    SERIES_LINES_MAX = 6,          /* of a chart; further lines get another chart */
    SERIES_CHARTS_MAX = 1000,      /* of one check */
    SERIES_SHARED_CHARTS_MAX = 64, /* of several checks */
    SERIES_MOVES_MAX = 100,
};

/* The label of the response time. Plugins use it for the same purpose. */
#define SERIES_TIME "time"

struct series_tier {
    int32_t step_s;
    int32_t buckets; /* 0: as many as history.keep has days */
};
extern const struct series_tier series_tiers[SERIES_TIERS];

struct series_range {
    const char *name; /* in URLs */
    int32_t span_s;
};
extern const struct series_range series_ranges[SERIES_RANGES];

/* "": the default. NULL: there is no such range. */
const struct series_range *series_find_range(const char *name);

struct series_point { /* one bucket, in seconds, bytes, percent, per second, or as printed */
    float min, avg, max;
    uint16_t minutes; /* in which there were values; 0: a gap */
};

struct series_grid { /* the buckets of an answer */
    int64_t from_s;
    int32_t step_s;
    uint32_t count, tier;
};

/* The finest grid that is still kept for a range that ends at until_ms, or now if that is later. */
struct series_grid series_choose_grid(int32_t span_s, int64_t until_ms, int64_t now_ms);

static inline int64_t series_grid_time(const struct series_grid *grid, uint32_t point)
{
    return grid->from_s + (int64_t)point * grid->step_s;
}

struct series_answer;

struct series_query {
    /* Formats the answer into its text on the worker, since that takes long. May be NULL. */
    void (*write)(struct series_answer *answer);
    struct series_grid grid;
    uint32_t chart;          /* only the charts with this key; 0: all */
    uint32_t charts_max;     /* further charts are listed without points */
    char service[NAME_SIZE]; /* whose moves are wanted; "": none */
    char node[NAME_SIZE];    /* likewise, from or to it */
    bool is_cut;             /* the object has more checks */
    bool omits_details;      /* the phases and the status of HTTP are listed without points */
    uint32_t count;
    struct series_source {
        char check[ID_SIZE];
        bool is_of_host, is_request; /* Its type is host or icmp; it measures a response time. */
        char name[NAME_SIZE];        /* of its lines */
    } sources[];
};

/* The query for all charts of a "check", "service" or "node", without a grid. The caller frees it.
 * NULL: there is no such object, or no memory. */
struct series_query *series_query(const struct core *core, const char *kind, const char *name);
struct series_query *series_query_check(const struct core *core, int32_t check);

/* A key as URLs have it: eight hexadecimal digits. 0: it is none. */
uint32_t series_parse_key(const char *text);

struct series_line {
    const struct series_source *source;
    struct series_point *points; /* grid.count of them; NULL: the chart is only listed */
    bool has_warning, has_critical;
    struct range warning, critical; /* the latest ones, in the unit of the points */
    double limit;                   /* the maximum that the check states; NAN: none */
    uint32_t slot;                  /* this and since_s: where the points are in the file */
    int64_t since_s;
};

struct series_chart { /* one label of the checks of one name */
    uint32_t key;
    char check_name[NAME_SIZE];
    char label[PERFDATA_LABEL_SIZE];
    char unit[PERFDATA_UNIT_SIZE]; /* of PERFDATA_PLAIN */
    enum perfdata_kind kind;
    uint32_t line_count;
    struct series_line lines[SERIES_LINES_MAX];
};

struct series_move {
    int64_t wall_ms;
    char service[NAME_SIZE], from[NAME_SIZE], to[NAME_SIZE];
};

struct series_answer {
    const struct series_query *query; /* NULL with trouble */
    const char *trouble;              /* why there are no charts; NULL: they were read */
    bool is_cut;                      /* there are more checks or charts */
    uint32_t chart_count, move_count;
    struct series_chart *charts;
    struct series_move *moves; /* the latest ones in the grid, newest first */
    struct buf text;           /* see series_query.write */
};

void series_answer_close(struct series_answer *answer);

bool series_is_response_time(const struct series_chart *chart);

/* "s", "B", "%", "1/s", or what the check printed. */
const char *series_unit(const struct series_chart *chart);

#endif
