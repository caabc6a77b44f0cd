#include "orchestrator/status/notify/notify_audience.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/fleet/discovered.h"
#include "orchestrator/status/notify/source_audience.h"
#include "orchestrator/sys/process/process.h"

#include <string.h>

static bool has_listener(const struct machine *machine, const struct notify_problem *problem)
{
    for (size_t i = 0; machine->policy != NULL && i < machine->policy->n_receivers; i++) {
        const Ephor__Receiver *r = machine->policy->receivers[i];
        bool is_meant =
            notify_selects_ephor(r) ||
            (problem->sources != NULL &&
             source_audience_includes(machine, problem->object, problem->sources_ms, r));
        if (!is_meant || state_is_worse((enum state)(r->severity & 3), problem->state))
            continue;
        const struct notified_receiver *record =
            notifications_receiver(&machine->notifications, r->name);
        if (record == NULL || record->trouble[0] == '\0')
            return true;
    }
    return false;
}

static bool does_any_controller_see(const struct core *core)
{
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++) {
        const struct controller_state *c = &core->controllers[i];
        if (c->is_member && c->looks && c->presence != PRESENCE_ABSENT && !c->is_blind)
            return true;
    }
    return false;
}

/* A team must not take the absence of messages for health. */
static bool blinds_teams(const struct view *view, const struct finding *f, const char *key)
{
    for (uint32_t i = 0; i < view->feed->process_count; i++)
        if (strcmp(key, process_role_name(view->feed->processes[i].role)) == 0)
            return true;
    return strcmp(key, "notified problems") == 0 ||
           (f != NULL && f->about.seat != 0 && !does_any_controller_see(view->core));
}

/* These notes have names of their own, but belong to a service or a node. */
static bool find_concerned(const struct core *core, const char *key, struct object *object)
{
    static const char *const prefixes[] = {"data of ", "cut-over of ", "setup of "};
    *object = OBJECT_NONE;
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++)
        if (text_starts_with(key, prefixes[i]))
            return object_find(core, key + strlen(prefixes[i]), object);
    return false;
}

void notify_find_audience(const struct view *view, const struct finding *f,
                          struct notify_problem *problem)
{
    if (problem->service != NONE || problem->node != NONE || view->core == NULL)
        return;
    if (source_audience_applies(&view->feed->machine, problem->object))
        problem->sources = &view->feed->machine;
    problem->sources_ms = discovered_now_ms(view);
    bool is_limited = find_concerned(view->core, problem->object, &problem->concerns) ||
                      (problem->state == STATE_WARNING && !blinds_teams(view, f, problem->object));
    /* Each team gets its own part of a widespread failure. */
    problem->spares_teams =
        (f != NULL && f->is_summary) || (is_limited && has_listener(&view->feed->machine, problem));
}
