/* From a query to charts: series with the same check name, label and unit share one. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/series/series_file.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

static void copy_column(char *dst, size_t size, sqlite3_stmt *s, int column)
{
    const char *text = (const char *)sqlite3_column_text(s, column);
    text_sanitize(dst, size, text == NULL ? "" : text, (size_t)sqlite3_column_bytes(s, column));
}

static bool read_range(sqlite3_stmt *s, int column, double scale, struct range *range)
{
    const char *text = (const char *)sqlite3_column_text(s, column);
    if (text == NULL || text[0] == '\0' || !range_parse(text, range) || !(scale > 0))
        return false;
    range->start *= scale;
    range->end *= scale;
    return range->start <= range->end;
}

/* NULL: there are too many. */
static struct series_chart *find_chart(struct series_answer *answer,
                                       const struct series_chart *like)
{
    for (uint32_t i = 0; i < answer->chart_count; i++)
        if (answer->charts[i].key == like->key && answer->charts[i].line_count < SERIES_LINES_MAX)
            return &answer->charts[i];
    struct series_chart *charts =
        answer->chart_count ==
                (answer->query->count == 1 ? SERIES_CHARTS_MAX : SERIES_SHARED_CHARTS_MAX)
            ? NULL
            : realloc(answer->charts, (answer->chart_count + 1) * sizeof(*charts));
    if (charts == NULL)
        return NULL;
    answer->charts = charts;
    charts[answer->chart_count] = *like;
    return &charts[answer->chart_count++];
}

static void add_line(struct series_answer *answer, const struct series_source *source,
                     sqlite3_stmt *s)
{
    struct series_chart like = {.kind = PERFDATA_PLAIN};
    char identity[NAME_SIZE + PERFDATA_LABEL_SIZE + PERFDATA_UNIT_SIZE];
    const char *slash = strrchr(source->check, '/');
    int kind = sqlite3_column_int(s, 2);
    int64_t slot = sqlite3_column_int64(s, 7);
    double scale = sqlite3_column_double(s, 5);
    if (kind < PERFDATA_PLAIN || kind > PERFDATA_COUNTER || slot < 0 || slot >= COLLECTOR_SLOTS_MAX)
        return;
    like.kind = (enum perfdata_kind)kind;
    text_copy(like.check_name, sizeof(like.check_name), slash == NULL ? source->check : slash + 1);
    copy_column(like.label, sizeof(like.label), s, 0);
    copy_column(like.unit, sizeof(like.unit), s, 1);
    text_format(identity, sizeof(identity), "%s/%s=%s", like.check_name, like.label, like.unit);
    like.key = (uint32_t)ids_of(identity, kind) | 1;
    if (answer->query->chart != 0 && answer->query->chart != like.key)
        return;
    struct series_chart *chart = find_chart(answer, &like);
    if (chart == NULL) {
        answer->is_cut = true;
        return;
    }
    struct series_line *line = &chart->lines[chart->line_count++];
    *line = (struct series_line){.source = source,
                                 .limit = sqlite3_column_type(s, 6) == SQLITE_NULL
                                              ? NAN
                                              : sqlite3_column_double(s, 6) * scale,
                                 .slot = (uint32_t)slot,
                                 .since_s = sqlite3_column_int64(s, 8)};
    line->has_warning = read_range(s, 3, scale, &line->warning);
    line->has_critical = read_range(s, 4, scale, &line->critical);
}

/* A series that ended before the day on which the grid begins has no chart. A response time is
 * first, except that the load matters more than how long it took to measure it. One's own checks
 * precede those that every host has. */
static int read_lines(sqlite3 *db, struct series_answer *answer)
{
    const struct series_query *query = answer->query;
    sqlite3_stmt *s = NULL;
    int rc = sqlite3_prepare_v2(db,
                                "SELECT label, unit, kind, warning, critical, scale, maximum, slot,"
                                " since_s FROM series WHERE check_id = ?1 AND seen_s > ?2"
                                " AND (?3 AND label = '" SERIES_TIME "') = ?4"
                                " ORDER BY label != '" SERIES_TIME "', slot LIMIT ?5",
                                -1, &s, NULL);
    enum { OWN, OF_HOST, DURATIONS };
    for (int pass = OWN; pass <= DURATIONS; pass++)
        for (uint32_t i = 0; i < query->count && rc == SQLITE_OK; i++) {
            const char *check = query->sources[i].check;
            if (pass != DURATIONS && query->sources[i].is_of_host != (pass == OF_HOST))
                continue;
            sqlite3_bind_text(s, 1, check, -1, SQLITE_STATIC);
            sqlite3_bind_int64(s, 2, query->grid.from_s - SERIES_DAY_S);
            sqlite3_bind_int(s, 3,
                             text_starts_with(check, "node/") && !query->sources[i].is_request);
            sqlite3_bind_int(s, 4, pass == DURATIONS);
            sqlite3_bind_int(s, 5, SERIES_CHARTS_MAX + 1);
            while (sqlite3_step(s) == SQLITE_ROW)
                add_line(answer, &query->sources[i], s);
            rc = sqlite3_reset(s);
        }
    sqlite3_finalize(s);
    return rc;
}

/* A value with a threshold matters to the person who set it, so it is never a detail. */
static bool is_detail(const struct series_chart *chart)
{
    static const char *const labels[] = {"time_resolve",  "time_connect",   "time_tls",
                                         "time_ssl",      "time_firstbyte", "time_headers",
                                         "time_transfer", "status"};
    for (uint32_t l = 0; l < chart->line_count; l++)
        if (chart->lines[l].has_warning || chart->lines[l].has_critical)
            return false;
    for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++)
        if (strcmp(chart->label, labels[i]) == 0)
            return true;
    return false;
}

/* Time is the outer loop: the rows of one bucket are adjacent in the file. */
static int read_points(sqlite3 *db, struct series_answer *answer)
{
    const struct series_grid *grid = &answer->query->grid;
    struct series_line *lines[SERIES_CHARTS_MAX * SERIES_LINES_MAX];
    struct series_point row[SERIES_BLOCK];
    size_t count = 0;
    int64_t row_key = -1;
    for (uint32_t i = 0, read = 0; i < answer->chart_count && read < answer->query->charts_max;
         i++) {
        if (answer->query->omits_details && is_detail(&answer->charts[i]))
            continue;
        read++;
        for (uint32_t l = 0; l < answer->charts[i].line_count; l++) {
            struct series_line *line = lines[count++] = &answer->charts[i].lines[l];
            line->points = calloc(grid->count, sizeof(*line->points));
            if (line->points == NULL)
                return SQLITE_NOMEM;
        }
    }
    sqlite3_stmt *s = NULL;
    int rc = sqlite3_prepare_v2(db, SERIES_SELECT_ROW, -1, &s, NULL);
    for (uint32_t i = 0; i < grid->count; i++)
        for (size_t l = 0; l < count && rc == SQLITE_OK; l++) {
            int64_t at_s = series_grid_time(grid, i);
            int64_t key = series_row_key(grid->tier, at_s, lines[l]->slot / SERIES_BLOCK);
            if (key != row_key)
                rc = series_row_read(s, row_key = key, row);
            if (at_s >= lines[l]->since_s)
                lines[l]->points[i] = row[lines[l]->slot % SERIES_BLOCK];
        }
    sqlite3_finalize(s);
    return rc;
}

static int read_moves(sqlite3 *db, struct series_answer *answer)
{
    const struct series_query *query = answer->query;
    sqlite3_stmt *s = NULL;
    if (query->service[0] == '\0' && query->node[0] == '\0')
        return SQLITE_OK;
    answer->moves = malloc(SERIES_MOVES_MAX * sizeof(*answer->moves));
    if (answer->moves == NULL)
        return SQLITE_NOMEM;
    int rc = sqlite3_prepare_v2(db,
                                "SELECT * FROM moves WHERE at_ms >= ?1 AND at_ms < ?2 AND (service"
                                " = ?3 OR from_node = ?4 OR to_node = ?4) ORDER BY at_ms DESC",
                                -1, &s, NULL);
    if (rc != SQLITE_OK)
        return rc;
    sqlite3_bind_int64(s, 1, query->grid.from_s * 1000);
    sqlite3_bind_int64(s, 2, series_grid_time(&query->grid, query->grid.count) * 1000);
    sqlite3_bind_text(s, 3, query->service, -1, SQLITE_STATIC);
    sqlite3_bind_text(s, 4, query->node, -1, SQLITE_STATIC);
    while (answer->move_count < SERIES_MOVES_MAX && sqlite3_step(s) == SQLITE_ROW) {
        struct series_move *move = &answer->moves[answer->move_count++];
        move->wall_ms = sqlite3_column_int64(s, 0);
        copy_column(move->service, sizeof(move->service), s, 1);
        copy_column(move->from, sizeof(move->from), s, 2);
        copy_column(move->to, sizeof(move->to), s, 3);
    }
    return sqlite3_finalize(s);
}

int series_file_read(struct series_file *file, const struct series_query *query,
                     struct series_answer *answer, struct errbuf *e)
{
    *answer = (struct series_answer){.query = query, .is_cut = query->is_cut};
    int rc = sqlite3_exec(file->db, "BEGIN", NULL, NULL, NULL); /* one lock for all rows */
    if (rc == SQLITE_OK)
        rc = read_lines(file->db, answer);
    if (rc == SQLITE_OK)
        rc = read_points(file->db, answer);
    if (rc == SQLITE_OK)
        rc = read_moves(file->db, answer);
    int err = series_file_error(file, rc, e);
    sqlite3_exec(file->db, "ROLLBACK", NULL, NULL, NULL);
    return err;
}
