/* Tries one simplification after the other, and keeps each with which the plan still fails, until
 * none is left. Services and events go first, because each of them makes all later tries slower. */
#include "tests/generated/play.h"

#include "orchestrator/config/config.h"

#include <string.h>

struct shrinker {
    struct gen_plan *best;
    struct gen_plan trial; /* It is equal to the best one, except between a change and its try. */
    bool (*still_fails)(void *data, const struct gen_plan *plan);
    void *data;
    bool has_shrunk;
};

static bool is_acceptable(const struct gen_installation *in)
{
    char errors[GEN_ERRORS_SIZE];
    struct conf *conf = gen_services(in) == 0 ? NULL : gen_config_parse(in, errors);
    conf_free(conf);
    return conf != NULL;
}

static void try_change(struct shrinker *s)
{
    gen_plan_normalize(&s->trial);
    if (memcmp(&s->trial, s->best, sizeof(s->trial)) != 0 &&
        is_acceptable(&s->trial.installation) && s->still_fails(s->data, &s->trial)) {
        memcpy(s->best, &s->trial, sizeof(s->trial));
        s->has_shrunk = true;
    }
    memcpy(&s->trial, s->best, sizeof(s->trial));
}

static void try_value(struct shrinker *s, int32_t *field, int32_t value)
{
    *field = value;
    try_change(s);
}

static void try_less(struct shrinker *s, int32_t *field, int32_t value)
{
    if (*field > value)
        try_value(s, field, value);
}

static void try_fewer(struct shrinker *s, uint32_t *bits)
{
    FOR_EACH_BIT (i, *bits) {
        *bits &= ~GEN_BIT(i);
        try_change(s);
    }
}

/* The time of the removed event passes before the next one, so the later ones keep their times. */
static void drop_events(struct shrinker *s)
{
    for (int32_t i = s->best->event_count - 1; i >= 0; i--) {
        struct gen_event *events = s->trial.events;
        if (i >= s->trial.event_count)
            continue;
        if (i + 1 < s->trial.event_count)
            events[i + 1].after_ms += events[i].after_ms;
        memmove(&events[i], &events[i + 1],
                (size_t)(--s->trial.event_count - i) * sizeof(events[0]));
        try_change(s);
    }
}

/* The second try lets the others inherit the ties and events of the service. */
static void drop_service(struct shrinker *s, int32_t dropped, bool has_heir)
{
    struct gen_service *services = s->trial.installation.services;
    if (!services[dropped].is_there)
        return;
    services[dropped].is_there = false;
    uint32_t others = gen_services(&s->trial.installation);
    for (int32_t i = 0; i < GEN_SERVICES && has_heir; i++)
        services[i].required |=
            gen_has(services[i].required, dropped) ? services[dropped].required : 0;
    for (int32_t i = 0; i < s->trial.event_count && has_heir && others != 0; i++)
        if (s->trial.events[i].service == dropped)
            s->trial.events[i].service = 31 - __builtin_clz(others);
    try_change(s);
}

static void simplify_service(struct shrinker *s, struct gen_service *service)
{
    try_value(s, &service->together, GEN_NONE);
    try_fewer(s, &service->required);
    try_fewer(s, &service->after);
    try_fewer(s, &service->apart);
    if (gen_is(service, TRAIT_ROLES)) {
        service->traits ^= GEN_BIT(TRAIT_ROLES) | GEN_BIT(TRAIT_ACTIVE_ONLY);
        try_change(s);
    }
    try_fewer(s, &service->traits);
    try_value(s, &service->preferred, GEN_NONE);
    try_value(s, &service->interval_ms, 5000);
    try_value(s, &service->start_ms, 1000);
    try_value(s, &service->stop_ms, 1000);
}

static void simplify_event(struct shrinker *s, struct gen_event *event)
{
    try_less(s, &event->repeats, 0);
    try_less(s, &event->repeats, event->repeats - 1 > 0 ? event->repeats - 1 : 0);
    try_less(s, &event->step, 0);
    try_less(s, &event->controller, 0);
    try_less(s, &event->after_ms, 0);
    try_less(s, &event->after_ms, event->after_ms / 1000 * 1000);
    if (event->for_ms > GEN_PATIENCE_MS)
        try_value(s, &event->for_ms, GEN_LASTING);
}

void gen_shrink(struct gen_plan *plan, bool (*still_fails)(void *data, const struct gen_plan *plan),
                void *data)
{
    struct shrinker shrinker = {.best = plan, .still_fails = still_fails, .data = data},
                    *s = &shrinker;
    struct gen_installation *in = &s->trial.installation;
    memcpy(&s->trial, plan, sizeof(*plan));
    do {
        s->has_shrunk = false;
        drop_events(s);
        for (int32_t i = GEN_SERVICES - 1; i >= 0; i--) {
            drop_service(s, i, false);
            drop_service(s, i, true);
        }
        for (int32_t count = 1; count < GEN_CONTROLLERS; count += 2)
            try_less(s, &in->controllers, count);
        for (int32_t count = 1; count < GEN_NODES; count++)
            try_less(s, &in->nodes, count);
        try_fewer(s, &in->features);
        FOR_EACH_BIT (i, gen_services(in))
            simplify_service(s, &in->services[i]);
        for (int32_t i = 0; i < s->best->event_count; i++)
            simplify_event(s, &s->trial.events[i]);
    } while (s->has_shrunk);
}
