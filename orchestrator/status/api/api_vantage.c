/* Where a check runs, and what each controller and the observers say about it. */
#include "orchestrator/status/api/api.h"

#include "orchestrator/status/view/placement.h"

/* What each controller thinks of a check. */
static void write_opinions(struct jsonw *w, const struct view *view, int32_t check)
{
    jsonw_array(w, "opinions");
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(view->core, core_check(view->core, check), seat);
        struct assignment assignment;
        if (!core_runs_check(view->core, check, seat, &assignment) ||
            (!view->core->is_controller_list_known && !o->is_known))
            continue;
        jsonw_object(w, NULL);
        jsonw_text(w, "controller", view->core->controllers[seat - 1].name);
        jsonw_text(w, "state", o->is_known ? state_name(vote_shown(o->state, o->is_urgent)) : NULL);
        if (o->is_known && o->attempts > 0) {
            jsonw_text(w, "suspect", state_name(vote_shown(o->suspect, o->is_urgent)));
            jsonw_int(w, "attempts", o->attempts);
        }
        if (o->failing_percent > 0)
            jsonw_int(w, "failing_percent", o->failing_percent);
        jsonw_text(w, "cause", cause_name((enum cause)o->cause));
        jsonw_bool(w, "counts", o->is_known && core_sees(view->core, seat));
        jsonw_object_end(w);
    }
    jsonw_array_end(w);
}

static void write_placement(struct jsonw *w, const struct view *view, int32_t check)
{
    struct check_placement placement;
    if (!view_placement(view, check, &placement))
        return;
    jsonw_object(w, "placement");
    jsonw_text(w, "mode", placement.mode);
    jsonw_array(w, "runs_on");
    for (uint32_t i = 0; i < placement.count; i++)
        jsonw_text(w, NULL, placement.names[i]);
    jsonw_array_end(w);
    jsonw_text(w, "reason", placement.reason);
    jsonw_object_end(w);
}

/* What the observers say of it, by their newest answers; nothing if none look. */
static void write_census(struct jsonw *w, const struct census *census)
{
    char text[LINE_SIZE];
    if (census->watchers == 0)
        return;
    core_census_text(census, text);
    jsonw_object(w, "census");
    jsonw_int(w, "seers", census->watchers);
    for (enum state s = STATE_OK; s <= STATE_CRITICAL; s++)
        jsonw_int(w, state_name(s), census_shown(census, s));
    jsonw_int(w, "silent", census->silent);
    jsonw_int(w, "doubters", census->unconfirmed);
    jsonw_text(w, "text", text);
    jsonw_object_end(w);
}

void api_write_vantage(struct jsonw *w, const struct view *view, int32_t check)
{
    write_placement(w, view, check);
    write_opinions(w, view, check);
    write_census(w, &core_check_more(view->core, core_check(view->core, check))->census);
}
