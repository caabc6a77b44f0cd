/* Names in, a history out; or two, of which the second begins when the first is over. */
#include "orchestrator/status/simulate.h"

#include "orchestrator/base/jsonw.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/ledger/stop_request.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/fit.h"
#include "orchestrator/simulation/failure_blame.h"
#include "orchestrator/simulation/forecast.h"
#include "orchestrator/simulation/interruptions.h"
#include "orchestrator/simulation/site_failures.h"
#include "orchestrator/status/view/simulator.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum { LINES_TOLD_MAX = 500, LIST_SIZE = 1024, ANSWER_MAX = 32 << 20 };

struct plan {
    struct forecast first, then; /* then: none, or moves that an operator asks for afterwards */
};

struct told { /* as it is written */
    struct jsonw w;
    uint32_t count;
    bool is_cut;
};

static void on_line(void *data, int64_t after_ms, const struct journal_line *line)
{
    struct told *h = data;
    if (h->count == LINES_TOLD_MAX) {
        h->is_cut = true;
        return;
    }
    h->count++;
    jsonw_object(&h->w, NULL);
    jsonw_int(&h->w, "after_ms", after_ms);
    jsonw_text(&h->w, "severity", severity_name(line->severity));
    jsonw_text(&h->w, "event", event_name(line->event));
    jsonw_text(&h->w, "object", line->object);
    jsonw_text(&h->w, "text", line->text);
    jsonw_object_end(&h->w);
}

/* ---------------------------------------------------------------- wishes */

static int find_node(const struct core *core, const char *name, int32_t *node, struct errbuf *e)
{
    *node = core_find_node(core, name);
    return *node != NONE ? ERR_OK : err_set(e, ERR_INVALID, "there is no node '%.60s'", name);
}

/* SERVICE, or SERVICE@NODE */
static int find_service(const struct core *core, char *word, struct forecast_wish *wish,
                        struct errbuf *e)
{
    char *at = strchr(word, '@');
    if (at != NULL)
        *at++ = '\0';
    wish->service = core_find_service(core, word);
    if (wish->service == NONE)
        return err_set(e, ERR_INVALID, "there is no service '%.60s'", word);
    if (at == NULL)
        return ERR_OK;
    if (find_node(core, at, &wish->node, e) != ERR_OK)
        return ERR_INVALID;
    if (dependency_member_on(core, wish->service, wish->node) == NONE)
        return err_set(e, ERR_INVALID, "%s has no member on %s", word, at);
    return ERR_OK;
}

static int find_sites(const struct core *core, const char *word, struct forecast_wish *wish,
                      struct errbuf *e)
{
    struct failure failure;
    bool is_down = wish->kind == FORECAST_DOWN;
    if (!site_failure_parse(core, word, &failure) || (!is_down && failure.kind == FAILURE_LINK))
        return err_set(
            e, ERR_INVALID,
            "there is no '%.100s': expected site/SITE%s, with names from the setting 'sites'", word,
            is_down ? " or link/SITE/SITE" : "");
    wish->node = failure.index;
    if (is_down)
        wish->kind = failure.kind == FAILURE_LINK ? FORECAST_LINK_DOWN : FORECAST_SITE_DOWN;
    else if (wish->kind == FORECAST_MAINTENANCE)
        wish->kind = FORECAST_SITE_DRAIN;
    return ERR_OK;
}

static int fill_wish(const struct core *core, char *word, struct forecast_wish *wish,
                     struct errbuf *e)
{
    bool takes_sites = wish->kind == FORECAST_DOWN || wish->kind == FORECAST_MAINTENANCE;
    if (wish->kind == FORECAST_SITE_RETURN || (takes_sites && strchr(word, '/') != NULL))
        return find_sites(core, word, wish, e);
    bool is_of_stop = wish->kind == FORECAST_STOP || wish->kind == FORECAST_START;
    if (is_of_stop && core->rules < RULES_PLANNER)
        return err_set(e, ERR_INVALID, "this is possible once all controllers have been upgraded");
    if (is_of_stop && strchr(word, '@') != NULL)
        return err_set(e, ERR_INVALID, "a service is stopped on all nodes: name none in '%.60s'",
                       word);
    bool is_of_service = wish->kind == FORECAST_FAIL || wish->kind == FORECAST_FAILOVER ||
                         wish->kind == FORECAST_RESTART || is_of_stop;
    int err =
        is_of_service ? find_service(core, word, wish, e) : find_node(core, word, &wish->node, e);
    if (err != ERR_OK || wish->kind != FORECAST_FAIL || wish->node != NONE)
        return err;
    int32_t active = core_service(core, wish->service)->active;
    if (active == NONE && core_service(core, wish->service)->is_stopped)
        return err_set(e, ERR_INVALID, "%s is stopped on request, so it cannot fail", word);
    if (active == NONE)
        return err_set(e, ERR_INVALID,
                       "%s has no active member: specify where it fails, as %s@NODE", word, word);
    wish->node = core_member(core, active)->node;
    return ERR_OK;
}

/* A list of words, with commas between them. */
static int add_wishes(const struct core *core, const char *list, enum forecast_kind kind,
                      struct forecast *forecast, struct errbuf *e)
{
    char copy[LIST_SIZE];
    char *save = NULL;
    if (!text_copy(copy, sizeof(copy), list))
        return err_set(e, ERR_INVALID, "that is too long");
    for (char *word = strtok_r(copy, ",", &save); word != NULL; word = strtok_r(NULL, ",", &save)) {
        if (forecast->count == FORECAST_WISHES_MAX)
            return err_set(e, ERR_INVALID, "at most %d assumptions are possible at once",
                           FORECAST_WISHES_MAX);
        struct forecast_wish *wish = &forecast->wishes[forecast->count++];
        *wish = (struct forecast_wish){kind, NONE, NONE};
        if (fill_wish(core, word, wish, e) != ERR_OK)
            return ERR_INVALID;
    }
    return ERR_OK;
}

static bool has_value(const struct http_request *request, const char *name, const char *value)
{
    const char *given = http_query(request, name);
    return given != NULL && strcmp(given, value) == 0;
}

/* The parameter may be repeated. */
static int add_parameter(const struct core *core, const struct http_request *request,
                         const char *name, enum forecast_kind kind, struct forecast *forecast,
                         struct errbuf *e)
{
    const char *list;
    for (size_t i = 0; (list = http_query_at(request, name, i)) != NULL; i++)
        if (add_wishes(core, list, kind, forecast, e) != ERR_OK)
            return ERR_INVALID;
    return ERR_OK;
}

static int read_wishes(const struct core *core, const struct http_request *request,
                       struct forecast *forecast, struct errbuf *e)
{
    static const struct {
        const char *name;
        enum forecast_kind kind;
    } lists[] = {{"fail", FORECAST_FAIL},          {"down", FORECAST_DOWN},
                 {"stuck", FORECAST_STUCK},        {"maintenance", FORECAST_MAINTENANCE},
                 {"return", FORECAST_SITE_RETURN}, {"restart", FORECAST_RESTART},
                 {"failover", FORECAST_FAILOVER},  {"stop", FORECAST_STOP},
                 {"start", FORECAST_START}};
    *forecast = (struct forecast){.restart_helps = has_value(request, "restart_helps", "1"),
                                  .is_planned = has_value(request, "stopped", "0"),
                                  .allows_outage = has_value(request, "allow_outage", "1")};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        if (add_parameter(core, request, lists[i].name, lists[i].kind, forecast, e) != ERR_OK)
            return ERR_INVALID;
    return forecast->count > 0
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "specify what to simulate: fail, down, stuck, maintenance or failover");
}

/* ---------------------------------------------------------------- the answer */

/* Changes with the state of a service, with its active nodes, and with what clients get. Its lowest
 * bit says whether the service is stopped on request. */
static uint64_t digest_service(const struct failure_world *world, int32_t service)
{
    const struct core *core = world->simulation.core;
    char nodes[LINE_SIZE] = "";
    core_active_nodes(core, service, nodes);
    uint64_t hash = XXH3_64bits_withSeed(nodes, strlen(nodes),
                                         2U * core_service(core, service)->verdict +
                                             failure_world_is_up(world, service));
    return hash << 1 | core_service(core, service)->is_stopped;
}

/* The core does not know of every outage: without a quorum, for example, it learns nothing. */
static void write_service(struct jsonw *w, const struct failure_world *world, int32_t i,
                          bool was_stopped)
{
    const struct core *core = world->simulation.core;
    const struct service *s = core_service(core, i);
    struct failure_outcome *outcome = &world->outcomes[i];
    struct explanation list[EXPLANATIONS_MAX];
    char nodes[LINE_SIZE] = "";
    bool has_quorum = world->quorum_lost_by == 0;
    bool is_unnoticed = !s->is_stopped && !failure_world_is_up(world, i) &&
                        (s->verdict != STATE_CRITICAL || !has_quorum);
    uint32_t count = core_explain(core, i, list);
    enum rule rule = count == 0 ? RULE_NONE : list[count - 1].rule;
    const char *reason = count == 0 ? "" : list[count - 1].text;
    if (is_unnoticed) {
        failure_blame(world, i, outcome);
        rule = outcome->rule;
        reason = outcome->reason;
    }
    bool is_nowhere = is_unnoticed && (!has_quorum || s->is_observed);
    jsonw_object(w, NULL);
    jsonw_text(w, "name", service_name(s));
    jsonw_text(w, "state", state_name(is_unnoticed ? STATE_CRITICAL : (enum state)s->verdict));
    jsonw_text(w, "active", is_nowhere ? NULL : core_active_nodes(core, i, nodes));
    jsonw_text(w, "phase", core_service_phase(core, i));
    if (s->is_stopped || was_stopped) {
        int32_t asked = stop_request_find(core, i);
        jsonw_text(w, "stopped_with",
                   asked == NONE ? NULL : service_name(core_service(core, asked)));
        jsonw_text(w, "stop_means",
                   !stop_request_has_command(s)          ? "release"
                   : s->run == RUN_ACTIVE || s->is_clone ? "stop"
                                                         : "demote");
        jsonw_bool(w, "was_stopped", was_stopped);
    }
    jsonw_bool(w, "has_spare", has_quorum && fit_best(core, i, s->active) != NONE);
    jsonw_int(w, "rule", rule);
    jsonw_text(w, "rule_name", rule == RULE_NONE ? "" : rule_name(rule));
    jsonw_text(w, "reason", reason);
    jsonw_object_end(w);
}

static bool is_named(const struct forecast *forecast, int32_t service)
{
    for (uint32_t i = 0; i < forecast->count; i++)
        if (forecast->wishes[i].service == service)
            return true;
    return false;
}

/* The interruption by a failure includes its detection, which is not simulated. */
static bool has_only_requests(const struct forecast *forecast)
{
    for (uint32_t i = 0; i < forecast->count; i++) {
        enum forecast_kind kind = forecast->wishes[i].kind;
        if (kind == FORECAST_FAIL || kind == FORECAST_DOWN || kind == FORECAST_SITE_DOWN ||
            kind == FORECAST_LINK_DOWN)
            return false;
    }
    return true;
}

static void write_interruption(struct jsonw *w, const struct interruption *it, const char *service)
{
    char text[INTERRUPTION_TEXT_SIZE];
    jsonw_object(w, NULL);
    jsonw_text(w, "service", service);
    jsonw_int(w, "count", it->count);
    jsonw_int(w, "duration_ms", it->duration_ms);
    jsonw_bool(w, "was_down", it->was_down);
    jsonw_bool(w, "stays_down", it->is_down);
    jsonw_bool(w, "partial", it->is_partial);
    jsonw_bool(w, "awaits_provider", it->awaits_provider);
    jsonw_text(w, "requires", it->required);
    jsonw_text(w, "text", interruption_describe(it, service, text));
    jsonw_object_end(w);
}

/* Services that stay down come first, since a page shows only the start of a long list. */
static void write_interruptions(struct jsonw *w, struct failure_world *world,
                                const struct forecast *forecast)
{
    const struct core *core = world->simulation.core;
    interruptions_end(world);
    jsonw_array(w, "interruptions");
    for (int pass = 0; pass < 2; pass++)
        for (int32_t i = 0; i < core_service_count(core); i++) {
            const struct interruption *it = &world->interruptions[i];
            bool is_listed = interruption_is_news(it) || (it->is_down && is_named(forecast, i));
            if (is_listed && it->is_down == (pass == 0))
                write_interruption(w, it, service_name(core_service(core, i)));
        }
    jsonw_array_end(w);
}

/* Services that would not be as they are. */
static void write_services(struct jsonw *w, const uint64_t *digests,
                           const struct failure_world *world, const struct forecast *forecast)
{
    jsonw_array(w, "services");
    for (int32_t i = 0; i < core_service_count(world->simulation.core); i++) {
        if (is_named(forecast, i) || digest_service(world, i) != digests[i])
            write_service(w, world, i, (digests[i] & 1) != 0);
    }
    jsonw_array_end(w);
}

static void write_answer(const uint64_t *digests, struct failure_world *world,
                         const struct plan *plan, struct buf *out)
{
    const struct core *copy = world->simulation.core;
    int64_t start_ms = copy->at_ms;
    struct told h = {.count = 0};
    jsonw_init(&h.w, out);
    jsonw_object(&h.w, NULL);
    jsonw_array(&h.w, "lines");
    bool is_over = forecast_play(world, &plan->first, on_line, &h);
    jsonw_array_end(&h.w);
    if (plan->then.count > 0) {
        jsonw_array(&h.w, "then");
        is_over = forecast_play(world, &plan->then, on_line, &h) && is_over;
        jsonw_array_end(&h.w);
    }
    jsonw_bool(&h.w, "is_cut", h.is_cut);
    jsonw_bool(&h.w, "ends", is_over);
    jsonw_int(&h.w, "lasts_ms", copy->at_ms - start_ms);
    write_services(&h.w, digests, world, &plan->first);
    if (is_over && world->interruptions != NULL)
        write_interruptions(&h.w, world, &plan->first);
    jsonw_object_end(&h.w);
    buf_text(out, "\n");
}

/* ---------------------------------------------------------------- the job */

struct job {
    struct simulator_job job;
    struct routes *routes; /* these two are not for the worker */
    struct http_request *request;
    struct plan plan;
    enum forecast_kind kind; /* of a preview */
    char wish[LIST_SIZE];    /* likewise */
    int err;
    struct errbuf e;
    struct buf body;
};

static bool begin(void *data, const struct machine *machine)
{
    struct job *j = data;
    j->err = read_wishes(machine->core, j->request, &j->plan.first, &j->e);
    j->plan.then.is_planned = j->plan.first.is_planned;
    if (j->err == ERR_OK)
        j->err = add_parameter(machine->core, j->request, "then", FORECAST_FAILOVER, &j->plan.then,
                               &j->e);
    return j->err == ERR_OK;
}

static void play(void *data, struct core *copy, struct effects *scratch)
{
    struct job *j = data;
    const struct failure_scenario scenario = {
        .commands = j->plan.first.restart_helps ? COMMANDS_RESTART_HELPS : COMMANDS_SUCCEED,
        .has_external_quorum = j->job.has_external_quorum};
    struct failure_world world;
    uint64_t *digests = calloc(copy->shape.services + 1, sizeof(*digests));
    struct failure_outcome *outcomes = calloc(copy->shape.services + 1, sizeof(*outcomes));
    struct interruption *interruptions = calloc(copy->shape.services + 1, sizeof(*interruptions));
    if (digests == NULL || outcomes == NULL || interruptions == NULL) {
        j->err = err_set(&j->e, ERR_NOMEM, "out of memory");
    } else {
        failure_world_open(&world, copy, &scenario, scratch, outcomes);
        for (int32_t i = 0; i < core_service_count(copy); i++)
            digests[i] = digest_service(&world, i);
        if (has_only_requests(&j->plan.first))
            interruptions_begin(&world, interruptions);
        write_answer(digests, &world, &j->plan, &j->body);
    }
    free(digests);
    free(outcomes);
    free(interruptions);
}

static void on_done(void *data, const char *trouble)
{
    struct job *j = data;
    struct http_counts *counts = &j->routes->counts;
    if (j->err == ERR_INVALID)
        reply_error(counts, HANDLER_SIMULATE, j->request, 400, "bad_request", j->e.text);
    else if (j->err != ERR_OK || trouble != NULL)
        reply_error(counts, HANDLER_SIMULATE, j->request, 503, "unavailable",
                    trouble != NULL ? trouble : j->e.text);
    else
        reply_send(counts, HANDLER_SIMULATE, j->request, 200, TYPE_JSON, false, &j->body);
    buf_close(&j->body);
    free(j);
}

/* Returns NULL after it has answered with an error. */
static struct job *new_job(struct context *c)
{
    struct job *j = malloc(sizeof(*j));
    if (j == NULL) {
        context_error(c, 503, "unavailable", "out of memory");
        return NULL;
    }
    *j = (struct job){.job = {.begin = begin, .play = play, .done = on_done, .data = j},
                      .routes = c->routes,
                      .request = c->request};
    buf_init(&j->body, ANSWER_MAX);
    return j;
}

void simulate_start(struct context *c)
{
    struct job *j = new_job(c);
    if (j != NULL)
        simulator_add(c->routes->simulator, &j->job);
}

/* ---------------------------------------------------------------- for a page */

static bool begin_preview(void *data, const struct machine *machine)
{
    struct job *j = data;
    j->plan.first =
        (struct forecast){.is_planned = true, .restart_helps = j->kind == FORECAST_RESTART};
    j->err = add_wishes(machine->core, j->wish, j->kind, &j->plan.first, &j->e);
    return j->err == ERR_OK;
}

static void on_previewed(void *data, const char *trouble)
{
    struct job *j = data;
    json_t *preview = json_loadb(buf_string(&j->body), j->body.size, 0, NULL);
    if (j->err == ERR_INVALID)
        context_refuse(j->routes, j->request, HANDLER_ACTION, 404, "not_found", j->e.text);
    else if (preview == NULL || trouble != NULL)
        context_refuse(j->routes, j->request, HANDLER_ACTION, 503, "unavailable",
                       trouble != NULL ? trouble : "out of memory");
    else
        j->routes->resume(
            &(struct context){.routes = j->routes, .request = j->request, .preview = preview});
    json_decref(preview);
    buf_close(&j->body);
    free(j);
}

void simulate_preview(struct context *c, enum forecast_kind kind, const char *wish)
{
    struct job *j = new_job(c);
    if (j == NULL)
        return;
    j->job.begin = begin_preview;
    j->job.done = on_previewed;
    j->kind = kind;
    text_copy(j->wish, sizeof(j->wish), wish);
    simulator_add(c->routes->simulator, &j->job);
}
