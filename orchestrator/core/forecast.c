/* The future is a list of inputs with their times: what was wished for, outcomes of the orders that
 * the state owes (simulation.c), and ticks when it asks for them. */
#include "orchestrator/core/forecast.h"

#include "orchestrator/core/simulation.h"
#include "orchestrator/core/stale.h"

enum {
    STEPS_MAX = 200000, /* more than COMMANDS_MAX commands at a time need until the horizon */
    HORIZON_MS = 15 * 60 * 1000,
};

static void silence(struct simulation *p, int32_t node)
{
    simulation_lose_node(p, node, p->start_ms + SIMULATED_REACH_LOST_MS);
    simulation_silence_node(p, node, p->start_ms + SIMULATED_SILENT_MS);
}

static void ask(struct simulation *p, enum verb verb, int32_t service, int32_t node)
{
    const char *name = service == NONE ? "" : service_name(core_service(p->core, service));
    const char *node_name = node == NONE ? "" : core_node(p->core, node)->name;
    simulation_take(p, (struct fact){.kind = FACT_REQUEST,
                                     .at_ms = p->start_ms,
                                     .request = {.verb = verb,
                                                 .service = name,
                                                 .node = node_name,
                                                 .author = "you",
                                                 .reason = "",
                                                 .is_stopped = !p->forecast->is_planned,
                                                 .allows_outage = p->forecast->allows_outage}});
}

/* In the order of their times: what operators ask for, what fails, what falls silent. */
static void begin(struct simulation *p)
{
    const struct forecast *f = p->forecast;
    for (uint32_t i = 0; i < f->count; i++)
        if (f->wishes[i].kind == FORECAST_MAINTENANCE)
            ask(p, VERB_MAINTENANCE_ON, NONE, f->wishes[i].node);
        else if (f->wishes[i].kind == FORECAST_FAILOVER)
            ask(p, VERB_FAILOVER, f->wishes[i].service, f->wishes[i].node);
    for (uint32_t i = 0; i < f->count; i++)
        if (f->wishes[i].kind == FORECAST_FAIL && f->wishes[i].node != NONE)
            simulation_report_member(p, f->wishes[i].service, f->wishes[i].node, STATE_CRITICAL,
                                     p->start_ms);
    for (uint32_t i = 0; i < f->count; i++)
        if (f->wishes[i].kind == FORECAST_DOWN)
            silence(p, f->wishes[i].node);
}

/* One input. False: none comes any more. */
static bool advance(struct simulation *p)
{
    core_orders(p->core, simulation_order, p);
    int64_t order_ms = simulation_next_ms(p);
    int64_t tick_ms = core_next_deadline(p->core);
    int64_t next_ms = tick_ms < order_ms ? tick_ms : order_ms;
    if (next_ms > p->start_ms + HORIZON_MS)
        return false;
    if (next_ms == order_ms)
        simulation_next(p);
    else
        simulation_take(p, (struct fact){.kind = FACT_TICK, .at_ms = next_ms});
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

bool forecast_run(struct core *copy, const struct forecast *forecast, struct effects *effects,
                  forecast_line_fn *on_line, void *data)
{
    struct simulation p = {.core = copy,
                           .forecast = forecast,
                           .effects = effects,
                           .on_line = on_line,
                           .data = data,
                           .start_ms = copy->at_ms};
    begin(&p);
    for (int step = 0; step < STEPS_MAX && !copy->is_abandoned; step++) {
        if (advance(&p))
            continue;
        end_running_orders(&p);
        return true;
    }
    return false;
}
