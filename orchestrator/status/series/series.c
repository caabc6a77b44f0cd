#include "orchestrator/status/series/series.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { HOUR_S = 3600 };

/* Part of the file format. */
const struct series_tier series_tiers[SERIES_TIERS] = {
    {60, 720}, {300, 576}, {1800, 384}, {7200, 384}, {SERIES_DAY_S, 0}};

const struct series_range series_ranges[SERIES_RANGES] = {
    {"1h", HOUR_S},           {"6h", 6 * HOUR_S},         {"24h", SERIES_DAY_S},
    {"7d", 7 * SERIES_DAY_S}, {"30d", 30 * SERIES_DAY_S}, {"1y", 365 * SERIES_DAY_S}};

const struct series_range *series_find_range(const char *name)
{
    for (size_t i = 0; i < SERIES_RANGES; i++)
        if (strcmp(series_ranges[i].name, name[0] == '\0' ? "6h" : name) == 0)
            return &series_ranges[i];
    return NULL;
}

struct series_grid series_choose_grid(int32_t span_s, int64_t until_ms, int64_t now_ms)
{
    /* The current minute is not written yet. */
    int64_t until_s = (until_ms < now_ms ? until_ms : now_ms) / 60000 * 60;
    int64_t age_s = now_ms / 1000 - (until_s - span_s);
    const struct series_tier *tier = series_tiers;
    while (tier->buckets != 0 && (span_s / tier->step_s > SERIES_POINTS_MAX ||
                                  age_s > (int64_t)tier->step_s * tier->buckets))
        tier++;
    int64_t count = span_s < 2 * tier->step_s ? 2 : span_s / tier->step_s;
    int64_t end = (until_s + tier->step_s - 1) / tier->step_s;
    return (struct series_grid){.from_s = (end > count ? end - count : 0) * tier->step_s,
                                .step_s = tier->step_s,
                                .count = (uint32_t)count,
                                .tier = (uint32_t)(tier - series_tiers)};
}

/* ---------------------------------------------------------------- queries */

static struct series_query *new_query(uint32_t checks_max)
{
    struct series_query *query = malloc(sizeof(*query) + checks_max * sizeof(query->sources[0]));
    if (query != NULL)
        *query = (struct series_query){.charts_max = SERIES_CHARTS_MAX};
    return query;
}

static void add_check(struct series_query *query, const struct core *core, int32_t check,
                      const char *name)
{
    struct series_source *source = &query->sources[query->count++];
    text_copy(source->check, sizeof(source->check), core_check_id(core, core_check(core, check)));
    text_copy(source->name, sizeof(source->name), name);
    source->is_of_host = core_check(core, check)->covers_host || core_check(core, check)->is_ping;
    source->is_request = core_check(core, check)->is_request;
}

static void add_checks(struct series_query *query, const struct core *core, int32_t first,
                       const char *name)
{
    for (int32_t i = first; i != NONE; i = core_check(core, i)->next) {
        if (query->count == SERIES_CHECKS_MAX)
            query->is_cut = true;
        else
            add_check(query, core, i, name);
    }
}

struct series_query *series_query_check(const struct core *core, int32_t i)
{
    const struct check *check = core_check(core, i);
    struct series_query *query = new_query(1);
    int32_t service = NONE;
    if (query == NULL)
        return NULL;
    if (check->scope == SCOPE_NODE) {
        add_check(query, core, i, core_node(core, check->target)->name);
        text_copy(query->node, sizeof(query->node), core_node(core, check->target)->name);
    } else if (check->scope == SCOPE_MEMBER) {
        add_check(query, core, i, core_node(core, core_member(core, check->target)->node)->name);
        service = core_member(core, check->target)->service;
    } else {
        add_check(query, core, i, core_vip(core, check->target)->name);
        service = core_vip(core, check->target)->service;
    }
    if (service != NONE)
        text_copy(query->service, NAME_SIZE, service_name(core_service(core, service)));
    return query;
}

static struct series_query *query_service(const struct core *core, int32_t service)
{
    const struct service *s = core_service(core, service);
    struct series_query *query = new_query(SERIES_CHECKS_MAX);
    if (query == NULL)
        return NULL;
    text_copy(query->service, sizeof(query->service), service_name(s));
    for (int32_t i = s->member_first; i < s->member_first + s->member_count; i++)
        add_checks(query, core, core_member(core, i)->checks,
                   core_node(core, core_member(core, i)->node)->name);
    for (int32_t i = s->vips; i != NONE; i = core_vip(core, i)->next)
        add_checks(query, core, core_vip(core, i)->checks, core_vip(core, i)->name);
    return query;
}

static struct series_query *query_node(const struct core *core, int32_t node)
{
    const struct node *n = core_node(core, node);
    struct series_query *query = new_query(SERIES_CHECKS_MAX);
    if (query == NULL)
        return NULL;
    text_copy(query->node, sizeof(query->node), n->name);
    add_checks(query, core, n->checks, n->name);
    for (int32_t i = n->members; i != NONE && !query->is_cut;
         i = core_member(core, i)->next_on_node)
        add_checks(query, core, core_member(core, i)->checks,
                   service_name(core_service(core, core_member(core, i)->service)));
    return query;
}

struct series_query *series_query(const struct core *core, const char *kind, const char *name)
{
    int32_t i;
    if (strcmp(kind, "service") == 0)
        return (i = core_find_service(core, name)) == NONE ? NULL : query_service(core, i);
    if (strcmp(kind, "node") == 0)
        return (i = core_find_node(core, name)) == NONE ? NULL : query_node(core, i);
    return (i = core_find_check(core, name)) == NONE ? NULL : series_query_check(core, i);
}

uint32_t series_parse_key(const char *text)
{
    bool is_key = strlen(text) == 8 && strspn(text, "0123456789abcdef") == 8;
    return is_key ? (uint32_t)strtoul(text, NULL, 16) : 0;
}

/* ---------------------------------------------------------------- answers */

void series_answer_close(struct series_answer *answer)
{
    for (uint32_t i = 0; i < answer->chart_count; i++)
        for (uint32_t line = 0; line < answer->charts[i].line_count; line++)
            free(answer->charts[i].lines[line].points);
    free(answer->charts);
    free(answer->moves);
    buf_close(&answer->text);
    *answer = (struct series_answer){.query = NULL};
}

bool series_is_response_time(const struct series_chart *chart)
{
    return chart->kind == PERFDATA_SECONDS && strcmp(chart->label, SERIES_TIME) == 0;
}

const char *series_unit(const struct series_chart *chart)
{
    static const char *const units[] = {[PERFDATA_SECONDS] = "s",
                                        [PERFDATA_RATIO] = "%",
                                        [PERFDATA_BYTES] = "B",
                                        [PERFDATA_COUNTER] = "1/s"};
    return chart->kind == PERFDATA_PLAIN ? chart->unit : units[chart->kind];
}
