#include "orchestrator/status/view/placement.h"

#include "orchestrator/base/translate.h"
#include "orchestrator/core/verdicts/distribution.h"

static const char *const reasons[PLACEMENT_COUNT] = {
    [PLACEMENT_FIXED] = N_("as its setting vantage or its type requires"),
    [PLACEMENT_ONCE] = N_("it cannot trigger a failover; all controllers confirm a failure"),
    [PLACEMENT_SEVERAL] = N_("it can trigger a failover; all controllers confirm a failure"),
    [PLACEMENT_TYPE] = N_("checks of its type are not distributed"),
    [PLACEMENT_LOCAL] = N_("its node is the controller itself"),
    [PLACEMENT_AGREE] = N_("its setting agree lets a minority decide"),
    [PLACEMENT_UNCONFIRMED] = N_("it has confirm = false"),
    [PLACEMENT_OBSERVERS] = N_("observers vote on it"),
    [PLACEMENT_COMPARED] = N_("another check compares its results"),
    [PLACEMENT_UNADDRESSED] =
        N_("its command does not name the node, and may measure the controller"),
};

static const char *observer_name(const struct view *view, uint32_t id)
{
    const struct observer *observer = registry_find(&view->feed->machine.registry, id);
    return observer == NULL ? "a former observer" : observer->name;
}

/* The log only counts them: they are the first of those that are connected. */
static void add_observers(const struct view *view, const struct check *check, uint32_t wanted,
                          struct check_placement *to)
{
    const Ephor__FeedState *state = view->feed->state;
    uint32_t ids[OBSERVERS_MAX];
    size_t count = 0;
    for (size_t i = 0; state != NULL && i < state->n_observers && count < OBSERVERS_MAX; i++)
        if (state->observers[i]->sees)
            ids[count++] = state->observers[i]->id;
    for (size_t i = 0; i < count && to->count < RUNNERS_MAX; i++)
        if (distribution_rank(check->hash, ids[i], ids, count) < wanted)
            to->names[to->count++] = observer_name(view, ids[i]);
}

static bool has_several_machines(const struct view *view)
{
    uint32_t count = view->feed->machine.registry.count;
    for (uint32_t i = 0; i < CONTROLLERS_MAX; i++)
        count += view->core->controllers[i].is_member && view->core->controllers[i].looks;
    return view->core->is_controller_list_known && count > 1;
}

static void explain(const struct core *core, const struct check *check,
                    const struct distribution *distribution, struct check_placement *to)
{
    to->reason = reasons[check->placement];
    if (distribution != NULL && distribution->is_escalated) {
        to->mode = "escalated";
        to->reason = N_("all controllers run it while a result is not OK");
    } else if (distribution != NULL) {
        to->mode = check->placement == PLACEMENT_ONCE ? "once" : "several";
    } else {
        to->mode = check->placement == PLACEMENT_FIXED ? "fixed" : "all";
        if (distribution_places((enum placement)check->placement, 1) > 0 &&
            core->rules < RULES_SAFE)
            to->reason = N_("checks are distributed once all controllers are upgraded");
        else if (check->placement == PLACEMENT_ONCE)
            to->reason = N_("no other machine can take a share at present");
        else if (check->placement == PLACEMENT_SEVERAL)
            to->reason = N_("it can trigger a failover, so up to three machines run it");
    }
}

bool view_placement(const struct view *view, int32_t i, struct check_placement *to)
{
    const struct core *core = view->core;
    const struct check *check = core_check(core, i);
    struct distribution distribution;
    struct assignment assignment;
    if (!has_several_machines(view))
        return false;
    to->count = 0;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++)
        if (!core->controllers[seat - 1].is_missed && core_runs_check(core, i, seat, &assignment))
            to->names[to->count++] = core->controllers[seat - 1].name;
    bool is_distributed = distribution_find(core, check, &distribution);
    if (is_distributed && distribution.observers > 0)
        add_observers(view, check, distribution.observers, to);
    explain(core, check, is_distributed ? &distribution : NULL, to);
    return true;
}

const char *view_result_origin(const struct view *view, const struct observed *result)
{
    if (result->origin == 0)
        return NULL;
    if (result->origin > CONTROLLERS_MAX)
        return observer_name(view, result->origin);
    const struct controller_state *c = &view->core->controllers[result->origin - 1];
    return c->is_member ? c->name : "a former controller";
}
