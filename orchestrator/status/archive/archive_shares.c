/* For how much of a time objects were what, from the archive's file. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/archive/archive_query.h"
#include "orchestrator/status/archive/tallies.h"
#include "orchestrator/sys/now.h"

#include <string.h>

struct counter { /* walks through the changes of one object */
    struct query *q;
    struct tally *tally;
    struct tallies *list; /* that outages are added to; NULL: they are only counted */
    int kind;
    struct change change;
    int64_t at_ms;     /* up to which it has counted */
    int64_t outage_ms; /* of the one that lasts; what was planned does not count */
};

enum { RESULTS_GAP_MS = 60000 };

static void list_outage(const struct counter *c, bool is_new, int64_t until_ms)
{
    c->list->outage_count += is_new;
    struct outage *outage = &c->list->outages[(c->list->outage_count - 1) % OUTAGES_MAX];
    *outage = (struct outage){is_new ? c->at_ms : outage->from_ms, until_ms, c->outage_ms};
}

static void count_until(struct counter *c, int64_t until_ms)
{
    struct tally *t = c->tally;
    int64_t lasted_ms = query_watched(c->q, c->kind, c->at_ms, until_ms);
    shares_add(&t->shares, &c->change, lasted_ms);
    if (c->change.state != STATE_CRITICAL) {
        /* Results are missing for a moment after a restart, which does not end an outage. */
        bool is_gap = c->change.state == STATE_UNKNOWN && lasted_ms < RESULTS_GAP_MS;
        c->outage_ms = lasted_ms > 0 && !is_gap ? 0 : c->outage_ms;
    } else if (!c->change.is_planned && lasted_ms > 0) {
        bool is_new = c->outage_ms == 0;
        t->outages += is_new;
        c->outage_ms += lasted_ms;
        t->longest_ms = c->outage_ms > t->longest_ms ? c->outage_ms : t->longest_ms;
        if (c->list != NULL)
            list_outage(c, is_new, until_ms);
    }
    c->at_ms = until_ms;
}

static sqlite3_stmt *prepare_changes(struct query *q)
{
    return query_prepare(
        q, "SELECT at_ms, state, planned FROM changes WHERE object = ?1 AND at_ms < ?3 AND"
           " at_ms >= coalesce((SELECT max(at_ms) FROM changes WHERE object = ?1 AND"
           " at_ms <= ?2), 0) ORDER BY at_ms");
}

static struct tally tally_object(struct query *q, sqlite3_stmt *changes, int kind, int64_t object,
                                 struct known_time period, struct tallies *list)
{
    struct tally tally = {.outages = 0};
    struct counter c = {.q = q,
                        .tally = &tally,
                        .list = list,
                        .kind = kind,
                        .change.state = PAST_GONE,
                        .at_ms = period.from_ms};
    sqlite3_bind_int64(changes, 1, object);
    sqlite3_bind_int64(changes, 2, period.from_ms);
    sqlite3_bind_int64(changes, 3, period.until_ms);
    while (query_next_of_all(q, changes)) {
        int64_t at_ms = sqlite3_column_int64(changes, 0);
        if (at_ms > c.at_ms)
            count_until(&c, at_ms);
        c.change.state = query_state(changes, 1);
        batch_read_planned(&c.change, sqlite3_column_int(changes, 2));
    }
    count_until(&c, period.until_ms);
    sqlite3_reset(changes);
    return tally;
}

/* ---------------------------------------------------------------- as JSON */

static void write_shares(struct query *q, int kind, const char *name, const struct tally *t)
{
    const int64_t *ms = t->shares.state_ms;
    int64_t reported_ms = ms[STATE_OK] + ms[STATE_WARNING] + ms[STATE_CRITICAL] + ms[STATE_UNKNOWN];
    double uptime = shares_uptime(&t->shares);
    jsonw_object(&q->w, NULL);
    jsonw_text(&q->w, "kind", query_kind_name(kind));
    jsonw_text(&q->w, "name", name);
    if (uptime < 0)
        jsonw_null(&q->w, "uptime");
    else
        jsonw_double(&q->w, "uptime", uptime);
    jsonw_int(&q->w, "ok_ms", ms[STATE_OK]);
    jsonw_int(&q->w, "warning_ms", ms[STATE_WARNING]);
    jsonw_int(&q->w, "critical_ms", ms[STATE_CRITICAL] - t->shares.planned_ms);
    jsonw_int(&q->w, "planned_ms", t->shares.planned_ms);
    jsonw_int(&q->w, "unknown_ms", ms[STATE_UNKNOWN]);
    jsonw_int(&q->w, "not_watched_ms", q->ask->to_ms - q->ask->from_ms - reported_ms);
    jsonw_int(&q->w, "outages", t->outages);
    jsonw_int(&q->w, "longest_outage_ms", t->longest_ms);
    jsonw_object_end(&q->w);
}

/* Of all services or nodes from `after` on, or of all objects that have this name. What one answer
 * has no time for is left to the next one: each object is added up to its end. */
void query_write_shares(struct query *q)
{
    const struct known_time period = {q->ask->from_ms, q->ask->to_ms};
    char last[ID_SIZE] = "";
    uint32_t left = q->ask->count;
    bool is_one = q->ask->object[0] != '\0';
    sqlite3_stmt *objects = query_prepare(
        q, is_one
               ? "SELECT id, kind, name FROM objects WHERE name = ?1 ORDER BY kind"
               : "SELECT id, kind, name FROM objects WHERE kind = ?2 AND name > ?1 ORDER BY name");
    sqlite3_stmt *changes = prepare_changes(q);
    sqlite3_bind_text(objects, 1, is_one ? q->ask->object : q->ask->after, -1, SQLITE_STATIC);
    if (!is_one)
        sqlite3_bind_int(objects, 2, (int)q->ask->kind);
    jsonw_array(&q->w, "objects");
    while (!q->is_cut && query_next_of_all(q, objects)) {
        int kind = sqlite3_column_int(objects, 1);
        struct tally tally =
            tally_object(q, changes, kind, sqlite3_column_int64(objects, 0), period, NULL);
        const int64_t *ms = tally.shares.state_ms;
        if (ms[STATE_OK] + ms[STATE_WARNING] + ms[STATE_CRITICAL] + ms[STATE_UNKNOWN] > 0)
            write_shares(q, kind, query_text(objects, 2), &tally);
        text_copy(last, sizeof(last), query_text(objects, 2));
        q->is_cut = !is_one && (--left == 0 || now_mono_ms() > q->deadline_ms);
    }
    jsonw_array_end(&q->w);
    jsonw_text(&q->w, "next", q->is_cut ? last : NULL);
    sqlite3_finalize(objects);
    sqlite3_finalize(changes);
}

/* ---------------------------------------------------------------- for pages */

static void add_row(struct query *q, sqlite3_stmt *changes, int64_t object, const char *name,
                    int kind, struct tallies *head, struct buf *out)
{
    const struct archive_tallies_ask *ask = &q->ask->tallies;
    struct tally_row row = {.kind = kind};
    text_copy(row.name, sizeof(row.name), name);
    buf_append(out, &row, sizeof(row));
    for (uint32_t i = 0; i < ask->period_count; i++) {
        const struct known_time period = {ask->periods[i].from_ms, ask->periods[i].to_ms};
        struct tally tally = tally_object(q, changes, kind, object, period,
                                          i == 0 && ask->wants_outages ? head : NULL);
        buf_append(out, &tally, sizeof(tally));
    }
    head->row_count++;
}

void query_answer_tallies(struct query *q, struct buf *out)
{
    struct tallies head = {.ask = q->ask->tallies};
    sqlite3_stmt *changes = prepare_changes(q);
    sqlite3_stmt *objects = query_prepare(
        q, head.ask.name_count > 0
               ? "SELECT id FROM objects WHERE kind = ?2 AND name = ?1"
               : "SELECT id, name, kind FROM objects WHERE kind <= 1 ORDER BY kind, name");
    buf_append(out, &head, sizeof(head));
    while (head.ask.name_count == 0 && query_next(q, objects))
        add_row(q, changes, sqlite3_column_int64(objects, 0), query_text(objects, 1),
                sqlite3_column_int(objects, 2), &head, out);
    for (uint32_t i = 0; i < head.ask.name_count; i++) {
        sqlite3_bind_text(objects, 1, head.ask.names[i], -1, SQLITE_STATIC);
        sqlite3_bind_int(objects, 2, head.ask.kinds[i]);
        int64_t object = query_next(q, objects) ? sqlite3_column_int64(objects, 0) : -1;
        sqlite3_reset(objects);
        add_row(q, changes, object, head.ask.names[i], head.ask.kinds[i], &head, out);
    }
    head.is_cut = q->is_cut;
    if (!out->failed)
        memcpy(out->data, &head, sizeof(head));
    sqlite3_finalize(objects);
    sqlite3_finalize(changes);
}
