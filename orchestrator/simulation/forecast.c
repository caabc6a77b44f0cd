/* The future is a list of inputs with their times: requests, failures (failure_world.c), outcomes
 * of pending orders (simulation.c), and ticks when the state asks for them. */
#include "orchestrator/simulation/forecast.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"
#include "orchestrator/simulation/interruptions.h"

enum {
    STEPS_MAX = 200000, /* more than COMMANDS_MAX commands at a time need until the horizon */
    HORIZON_MS = 15 * 60 * 1000,
};

/* Some refusals are only a reply, but a preview has to show them all. */
static void report_refusal(const struct simulation *p, const char *name)
{
    struct journal_line line = {.severity = SEVERITY_INFO, .event = EVENT_REFUSED};
    if (p->on_line == NULL || !p->effects->has_reply || p->effects->is_accepted)
        return;
    for (uint32_t i = 0; i < p->effects->count; i++)
        if (effects_line(p->effects, i)->event == EVENT_REFUSED)
            return;
    text_copy(line.object, sizeof(line.object), name);
    text_copy(line.text, sizeof(line.text), p->effects->reply);
    p->on_line(p->data, 0, &line);
}

static void ask(struct simulation *p, const struct forecast *f, const struct forecast_wish *wish)
{
    const char *name =
        wish->service == NONE ? "" : service_name(core_service(p->core, wish->service));
    enum verb verb = wish->kind == FORECAST_FAILOVER      ? VERB_FAILOVER
                     : wish->kind == FORECAST_RESTART     ? VERB_RESTART
                     : wish->kind == FORECAST_STOP        ? VERB_STOP
                     : wish->kind == FORECAST_START       ? VERB_START
                     : wish->kind == FORECAST_SITE_RETURN ? VERB_MAINTENANCE_OFF
                                                          : VERB_MAINTENANCE_ON;
    char node_name[NAME_SIZE] = "";
    if (wish->kind >= FORECAST_SITE_DRAIN)
        text_format(node_name, sizeof(node_name), SITE_PREFIX "%s",
                    site_name(p->core, (uint8_t)__builtin_ctz((uint32_t)wish->node)));
    else if (wish->node != NONE)
        text_copy(node_name, sizeof(node_name), core_node(p->core, wish->node)->name);
    simulation_take(p, (struct fact){.kind = FACT_REQUEST,
                                     .at_ms = p->start_ms,
                                     .request = {.verb = verb,
                                                 .service = name,
                                                 .node = node_name,
                                                 .author = "you",
                                                 .reason = "",
                                                 .is_stopped = !f->is_planned,
                                                 .allows_outage = f->allows_outage}});
    if (wish->service != NONE)
        report_refusal(p, name);
}

/* What operators ask for comes before what fails. */
static void begin(struct failure_world *w, const struct forecast *f)
{
    struct simulation *p = &w->simulation;
    struct failure failures[FORECAST_WISHES_MAX];
    uint32_t count = 0;
    for (const struct forecast_wish *wish = f->wishes; wish < f->wishes + f->count; wish++) {
        if (wish->kind == FORECAST_STUCK)
            w->forecast.wishes[w->forecast.count++] = *wish;
        else if (wish->kind == FORECAST_DOWN)
            failures[count++] = (struct failure){FAILURE_NODE, wish->node};
        else if (wish->kind == FORECAST_FAIL && wish->node != NONE)
            failures[count++] = (struct failure){
                FAILURE_MEMBER, dependency_member_on(p->core, wish->service, wish->node)};
        else if (wish->kind == FORECAST_SITE_DOWN)
            failures[count++] = (struct failure){FAILURE_SITE, wish->node};
        else if (wish->kind == FORECAST_LINK_DOWN)
            failures[count++] = (struct failure){FAILURE_LINK, wish->node};
        else if (wish->kind != FORECAST_FAIL && w->quorum_lost_by == 0)
            ask(p, f, wish);
    }
    failure_world_fail(w, failures, count, p->start_ms);
}

/* The inputs of one moment. False: none comes any more. */
static bool advance(struct failure_world *w)
{
    struct simulation *p = &w->simulation;
    if (w->quorum_lost_by > 0)
        return false;
    core_orders(p->core, simulation_order, p);
    int64_t order_ms = simulation_next_ms(p);
    int64_t tick_ms = core_next_deadline(p->core);
    int64_t next_ms = tick_ms < order_ms ? tick_ms : order_ms;
    if (next_ms > p->start_ms + HORIZON_MS)
        return false;
    failure_world_advance(w, next_ms);
    return true;
}

/* The horizon may fall into an attempt that is bound to fail, during which the service counts as
 * active on its target. Running orders therefore end, while a pause keeps new ones from beginning.
 */
static void end_running_orders(struct simulation *p)
{
    bool was_paused = p->core->is_paused;
    if (simulation_next_ms(p) == NEVER_MS)
        return;
    p->on_line = NULL;
    p->core->is_paused = true;
    while (simulation_next_ms(p) != NEVER_MS)
        simulation_next(p);
    p->core->is_paused = was_paused;
    stale_services(p->core);
}

bool forecast_play(struct failure_world *w, const struct forecast *forecast,
                   forecast_line_fn *on_line, void *data)
{
    struct simulation *p = &w->simulation;
    p->on_line = on_line;
    p->data = data;
    p->start_ms = p->core->at_ms;
    begin(w, forecast);
    for (int step = 0; step < STEPS_MAX && !p->core->is_abandoned; step++) {
        interruptions_track(w);
        if (advance(w))
            continue;
        if (w->quorum_lost_by == 0)
            end_running_orders(p);
        interruptions_track(w);
        return true;
    }
    return false;
}

bool forecast_run(struct core *copy, const struct forecast *forecast, struct effects *effects,
                  forecast_line_fn *on_line, void *data)
{
    const struct failure_scenario scenario = {
        .commands = forecast->restart_helps ? COMMANDS_RESTART_HELPS : COMMANDS_SUCCEED};
    struct failure_world world;
    failure_world_open(&world, copy, &scenario, effects, NULL);
    return forecast_play(&world, forecast, on_line, data);
}
